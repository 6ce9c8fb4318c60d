//! The orders and fills of one account on one instrument.

use std::borrow::Cow;

use history_files::{Blocks, Row, RowList};
use protocol::command::ClientOrderId;
use protocol::event::{MatchPrevented, OrderAmended};
use protocol::{
    AccountId, Amount, AssetId, InstrumentId, OrderId, OrderListId, Price, Quantity, Side, Stamp,
    TradeId,
};
use rustc_hash::FxHashMap;

use crate::closed::{ClosedOrders, NameHash};
use crate::futures::account::FillOutcome;
use crate::index::Orders;
use crate::order::Order;
use crate::prefetch::prefetch;
use crate::retention::Kept;

part! {
    /// One side's view of a trade, for its owner.
    pub struct Fill {
        pub trade: TradeId,
        pub order: OrderId,
        /// The order's list; `NONE` if it is in no list.
        pub list: OrderListId,
        pub price: Price,
        pub quantity: Quantity,
        pub quote: Amount,
        pub commission: Amount,
        pub commission_asset: AssetId,
        pub side: Side,
        pub is_maker: bool,
        pub stamp: Stamp,
    }
}

part! {
    pub struct Prevented {
        pub event: MatchPrevented,
        pub stamp: Stamp,
    }
}

part! {
    pub struct Amendment {
        pub event: OrderAmended,
        pub stamp: Stamp,
    }
}

impl Row for Fill {
    const LENGTH: usize = 86;
}

impl Row for Prevented {
    const LENGTH: usize = 105;
}

impl Row for Amendment {
    const LENGTH: usize = 122;
}

/// The extent of the evicted history of an account on an instrument. 0 means that nothing was evicted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Gone {
    /// When the newest evicted order was placed.
    pub placed: Stamp,
    /// When the last evicted order was closed.
    pub closed: Stamp,
    /// The time of the newest evicted fill.
    pub filled: Stamp,
}

impl Gone {
    /// Marks everything before `stamp` as evicted.
    pub(crate) const fn before(stamp: Stamp) -> Gone {
        Gone { placed: stamp, closed: stamp, filled: stamp }
    }
}

/// The orders and fills of an account on one instrument.
#[derive(Debug, Clone)]
pub struct Activity {
    pub(crate) open: FxHashMap<OrderId, NameHash>,
    /// Without those of the current command.
    pub(crate) closed: ClosedOrders,
    pub fills: RowList<Fill>,
    /// On a contract, one for each of `fills`.
    pub(crate) outcomes: RowList<FillOutcome>,
    /// Set by the first order on a contract.
    pub(crate) is_contract: bool,
    pub prevented: RowList<Prevented>,
    pub amendments: RowList<Amendment>,
    /// The history that was missing when the views began, or were loaded.
    pub(crate) missing: Gone,
}

impl Activity {
    pub(crate) fn new(owner: (AccountId, InstrumentId), kept: Kept, missing: Gone) -> Activity {
        Activity {
            open: FxHashMap::default(),
            closed: ClosedOrders::new(owner, kept.closed_orders_max),
            fills: RowList::new(kept.fills_max),
            outcomes: RowList::new(kept.fills_max),
            is_contract: false,
            prevented: RowList::new(kept.fills_max),
            amendments: RowList::new(kept.fills_max),
            missing,
        }
    }

    /// Returns the ids of the open orders, ascending.
    pub fn open(&self) -> impl Iterator<Item = OrderId> + '_ {
        sorted(self.open.keys().copied())
    }

    /// Returns the ids of all kept orders, ascending.
    pub fn orders(&self) -> impl DoubleEndedIterator<Item = OrderId> + '_ {
        sorted(self.open.keys().copied().chain(self.closed.keys().iter().map(|key| key.order)))
    }

    /// Returns the fills on a contract, oldest first.
    pub fn contract_fills(&self) -> impl DoubleEndedIterator<Item = (Fill, FillOutcome)> {
        // The lists end together, but a lost file may have shortened one of them.
        let count = self.fills.len().min(self.outcomes.len());
        (1..=count).rev().filter_map(|from_end| {
            let fill = self.fills.get(self.fills.len() - from_end)?;
            Some((fill, self.outcomes.get(self.outcomes.len() - from_end)?))
        })
    }

    pub fn open_count(&self) -> usize {
        self.open.len()
    }

    /// Returns the extent of the evicted history.
    pub(crate) fn gone(&self) -> Gone {
        let mut gone = self.missing;
        if let Some(key) = self.closed.keys().last_evicted() {
            gone.placed = gone.placed.max(key.last_placed);
            gone.closed = gone.closed.max(key.closed);
        }
        if let Some(fill) = self.fills.last_evicted() {
            gone.filled = gone.filled.max(fill.stamp);
        }
        gone
    }

    /// Loads the fields that an event changes.
    #[inline]
    pub(crate) fn prefetch_fields(&self, may_close: bool, is_fill: bool) {
        prefetch(&raw const self.open);
        if may_close {
            self.closed.usual_lists().into_iter().for_each(prefetch);
        }
        if is_fill {
            prefetch(self.fills.fields());
        }
    }

    /// Loads the memory to which closing an order writes, and with `is_fill` that of a fill.
    #[inline]
    pub(crate) fn prefetch_history(&self, is_fill: bool) {
        self.closed.next_rows().into_iter().for_each(prefetch);
        if is_fill {
            prefetch(self.fills.next_row());
        }
    }

    /// Returns all kept orders by ascending id.
    pub(crate) fn all<'a>(
        &'a self,
        orders: &'a Orders,
    ) -> impl DoubleEndedIterator<Item = Cow<'a, Order>> {
        let keys = self.closed.keys();
        let mut places = Vec::with_capacity(keys.len() + self.open.len());
        keys.iter()
            .enumerate()
            .for_each(|(index, key)| places.push((key.order, Some(index as u32))));
        places.extend(self.open.keys().map(|id| (*id, None)));
        places.sort_unstable_by_key(|(id, _)| *id);
        places.into_iter().filter_map(|(id, index)| match index {
            Some(index) => self.closed.order(&keys.get(index as usize)?).map(Cow::Owned),
            None => orders.get(id).map(Cow::Borrowed),
        })
    }

    /// Returns the newest open order with this client order id.
    pub(crate) fn find_open<'a>(
        &self,
        name: &ClientOrderId,
        orders: &'a Orders,
    ) -> Option<&'a Order> {
        let hash = NameHash::of(name);
        let candidates = self.open.iter().filter(|(_, other)| **other == hash);
        let candidates = candidates.filter_map(|(id, _)| orders.get(*id));
        candidates.filter(|order| order.client_order_id == *name).max_by_key(|order| order.id)
    }

    /// The order of the lists is part of the saved format.
    pub(crate) fn lists(&mut self) -> impl Iterator<Item = &mut Blocks> {
        self.closed.lists().chain([
            self.fills.blocks(),
            self.outcomes.blocks(),
            self.prevented.blocks(),
            self.amendments.blocks(),
        ])
    }

    /// Takes what was rebuilt from the log up to `now` in place of rows that were lost with a file. Returns whether
    /// rows are still missing.
    pub(crate) fn repair(&mut self, rebuilt: Option<&Activity>, now: Stamp) -> bool {
        if let Some(rebuilt) = rebuilt {
            self.fills.repair_from(&rebuilt.fills);
            self.outcomes.repair_from(&rebuilt.outcomes);
            self.prevented.repair_from(&rebuilt.prevented);
            self.amendments.repair_from(&rebuilt.amendments);
        }
        let lacks_orders = self.closed.repair(rebuilt.map(|rebuilt| &rebuilt.closed));
        if lacks_orders {
            let until = self.closed.keys().front().map_or(now, |first| first.closed);
            self.missing.placed = until;
            self.missing.closed = until;
        }
        if self.fills.lost() > 0 {
            self.missing.filled = self.fills.front().map_or(now, |first| first.stamp);
        }
        let lost = [
            self.fills.lost(),
            self.outcomes.lost(),
            self.prevented.lost(),
            self.amendments.lost(),
        ];
        lacks_orders
            || lost.iter().any(|count| *count > 0)
            || self.lists().any(|list| list.has_holes())
    }

    /// Replaces every time in the lists that is after `now` with `now`.
    pub(crate) fn set_time_back(&mut self, now: Stamp) {
        self.closed.set_time_back(now);
        self.fills.change_all(|row| row.stamp = row.stamp.min(now));
        // They have no time, but must leave the files like the others.
        self.outcomes.change_all(|_| {});
        self.prevented.change_all(|row| row.stamp = row.stamp.min(now));
        self.amendments.change_all(|row| row.stamp = row.stamp.min(now));
    }
}

fn sorted<T: Ord>(items: impl Iterator<Item = T>) -> std::vec::IntoIter<T> {
    let mut items = Vec::from_iter(items);
    items.sort_unstable();
    items.into_iter()
}
