//! The owner of each of the newest orders. That tells an order that was evicted from one that an account never had,
//! because all accounts and instruments share one sequence of order ids.

use history_files::{Row, RowList};
use protocol::{AccountId, InstrumentId, OrderId, Stamp};

use crate::order::Order;

part! {
    pub struct Placement {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub placed: Stamp,
    }
}

impl Row for Placement {
    const LENGTH: usize = 24;
}

/// What is known about an order id.
pub(crate) enum IdUse {
    Placed(Placement),
    Unused,
    /// It is older than the oldest placement that is kept.
    Unknown,
}

/// **Invariants:** the rows ascend by id, and every order after the first row has one.
#[derive(Debug, Clone)]
pub(crate) struct Placements {
    pub(crate) rows: RowList<Placement>,
    /// The highest id that is known to be used, also if it has no row.
    pub(crate) newest: OrderId,
}

impl Placements {
    pub(crate) const fn new(rows_max: usize) -> Placements {
        Placements { rows: RowList::new(rows_max), newest: OrderId::NONE }
    }

    /// Ignores an order that is older than the last one, as those restored from a snapshot may be.
    #[inline]
    pub(crate) fn push(&mut self, order: &Order) {
        if order.id > self.newest {
            self.newest = order.id;
            let Order { id, account, instrument, created, .. } = *order;
            self.rows.push(&Placement { order: id, account, instrument, placed: created });
        }
    }

    pub(crate) fn find(&self, id: OrderId) -> IdUse {
        if id == OrderId::NONE || id > self.newest {
            return IdUse::Unused;
        }
        let index = self.rows.partition_point(|row| row.order < id);
        match self.rows.get(index) {
            Some(row) if row.order == id => IdUse::Placed(row),
            _ if index == 0 => IdUse::Unknown,
            _ => IdUse::Unused,
        }
    }

    /// Makes all ids so far unknown.
    pub(crate) fn clear(&mut self) {
        self.rows = RowList::new(self.rows.rows_max());
    }
}
