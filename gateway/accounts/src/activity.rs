//! The orders and fills of one account on one instrument.

use std::borrow::Cow;
use std::cell::RefCell;

use history_files::{Blocks, Row, RowList};
use protocol::command::ClientOrderId;
use protocol::event::{MatchPrevented, OrderAmended};
use protocol::{
    AccountId, Amount, AssetId, InstrumentId, OrderId, OrderListId, Price, Quantity, Side, Stamp,
    TradeId,
};
use rustc_hash::FxHashMap;

use crate::closed::ClosedOrders;
use crate::closed_key::NameHash;
use crate::fill_index::FillIndex;
use crate::futures::account::FillOutcome;
use crate::index::Orders;
use crate::order::Order;
use crate::page::Page;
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
    /// When the newest evicted order that may have had fills was placed.
    pub placed_with_fills: Stamp,
}

impl Gone {
    /// Marks everything before `stamp` as evicted.
    pub(crate) const fn before(stamp: Stamp) -> Gone {
        Gone { placed: stamp, closed: stamp, filled: stamp, placed_with_fills: stamp }
    }
}

/// The orders and fills of an account on one instrument.
#[derive(Debug, Clone)]
pub struct Activity {
    pub(crate) open: FxHashMap<OrderId, NameHash>,
    /// The closed orders without fills, except those of the current command. After a load of views up to version 0.11
    /// it also has some of `filled`.
    pub(crate) unfilled: ClosedOrders,
    /// The closed orders with fills. They have their own limit, so that no number of cancels evicts them.
    pub(crate) filled: ClosedOrders,
    pub fills: RowList<Fill>,
    pub(crate) fill_index: RefCell<FillIndex>,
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
            unfilled: ClosedOrders::new(owner, kept.closed_orders_max, kept.closed_orders_max),
            filled: ClosedOrders::new(owner, kept.filled_orders_max(), kept.closed_orders_max),
            fills: RowList::new(kept.fills_max),
            fill_index: RefCell::default(),
            outcomes: RowList::new(kept.fills_max),
            is_contract: false,
            prevented: RowList::new(kept.closed_orders_max),
            amendments: RowList::new(kept.closed_orders_max),
            missing,
        }
    }

    /// Returns the ids of the open orders, ascending.
    pub fn open(&self) -> impl Iterator<Item = OrderId> + '_ {
        let mut open = Vec::from_iter(self.open.keys().copied());
        open.sort_unstable();
        open.into_iter()
    }

    pub(crate) const fn closed(&self) -> [&ClosedOrders; 2] {
        [&self.unfilled, &self.filled]
    }

    pub(crate) const fn closed_mut(&mut self) -> [&mut ClosedOrders; 2] {
        [&mut self.unfilled, &mut self.filled]
    }

    /// Whether it is certain that no order from this id on was evicted.
    pub fn has_orders_from(&self, id: OrderId) -> bool {
        let evicted = self.gone().placed;
        let mut later = self.closed().into_iter().filter_map(|list| list.id_placed_after(evicted));
        later.any(|later| later <= id)
    }

    pub fn open_count(&self) -> usize {
        self.open.len()
    }

    /// Returns the extent of the evicted history.
    pub(crate) fn gone(&self) -> Gone {
        let mut gone = self.missing;
        if let Some(key) = self.filled.keys().last_evicted() {
            gone.placed_with_fills = gone.placed_with_fills.max(key.last_placed);
        }
        for key in self.closed().into_iter().filter_map(|list| list.keys().last_evicted()) {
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
            self.closed()[usize::from(is_fill)].usual_lists().into_iter().for_each(prefetch);
        }
        if is_fill {
            prefetch(self.fills.fields());
        }
    }

    /// Loads the memory to which closing an order writes, and with `is_fill` that of a fill.
    #[inline]
    pub(crate) fn prefetch_history(&self, is_fill: bool) {
        self.closed()[usize::from(is_fill)].next_rows().into_iter().for_each(prefetch);
        if is_fill {
            prefetch(self.fills.next_row());
        }
    }

    /// Returns a page of the kept orders, by ascending id.
    pub(crate) fn orders_in<'a>(&self, page: &Page, orders: &'a Orders) -> Vec<Cow<'a, Order>> {
        let open = self.open.keys().filter_map(|id| orders.get(*id));
        let open = open.filter(|order| page.holds(order.id.0, order.created));
        let closed = self.closed().into_iter().flat_map(|list| list.page(page));
        let mut found = Vec::from_iter(open.map(Cow::Borrowed).chain(closed.map(Cow::Owned)));
        found.sort_unstable_by_key(|order| order.id);
        found.dedup_by_key(|order| order.id);
        page.cut(found.into_iter())
    }

    pub(crate) fn find_closed(&self, id: OrderId) -> Option<Order> {
        self.closed().into_iter().find_map(|list| list.find(id))
    }

    /// Returns the order with this client order id that was closed last.
    pub(crate) fn find_closed_named(&self, name: &ClientOrderId) -> Option<Order> {
        let unfilled = self.unfilled.find_named(name, Stamp(0));
        let since = unfilled.as_ref().map_or(Stamp(0), |order| order.updated);
        let filled = self.filled.find_named(name, since);
        unfilled.into_iter().chain(filled).max_by_key(|order| (order.updated, order.id))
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
    pub(crate) fn lists(&mut self, with_filled: bool) -> impl Iterator<Item = &mut Blocks> {
        let filled = self.filled.lists().filter(move |_| with_filled);
        self.unfilled.lists().chain(filled).chain([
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
            // That may have renumbered the rows.
            self.fill_index.take();
            self.outcomes.repair_from(&rebuilt.outcomes);
            self.prevented.repair_from(&rebuilt.prevented);
            self.amendments.repair_from(&rebuilt.amendments);
        }
        let lost_until = |list: &mut ClosedOrders, rebuilt: Option<&ClosedOrders>| {
            list.repair(rebuilt).then(|| list.keys().front().map_or(now, |first| first.closed))
        };
        let unfilled = lost_until(&mut self.unfilled, rebuilt.map(|rebuilt| &rebuilt.unfilled));
        let filled = lost_until(&mut self.filled, rebuilt.map(|rebuilt| &rebuilt.filled));
        if let Some(until) = unfilled.max(filled) {
            self.missing.placed = self.missing.placed.max(until);
            self.missing.closed = self.missing.closed.max(until);
        }
        if let Some(until) = filled {
            self.missing.placed_with_fills = until;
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
        unfilled.or(filled).is_some()
            || lost.iter().any(|count| *count > 0)
            || self.lists(true).any(|list| list.has_holes())
    }

    /// Call it after a load of views up to version 0.11, which have one list for all closed orders.
    pub(crate) fn separate_filled_orders(&mut self) {
        let gone = self.gone();
        if !self.fills.is_empty() || gone.filled > Stamp(0) {
            self.missing.placed_with_fills = gone.placed;
            self.filled.copy_filled_from(&self.unfilled);
        }
    }

    /// Replaces every time in the lists that is after `now` with `now`.
    pub(crate) fn set_time_back(&mut self, now: Stamp) {
        self.closed_mut().into_iter().for_each(|list| list.set_time_back(now));
        self.fills.change_all(|row| row.stamp = row.stamp.min(now));
        // They have no time, but must leave the files like the others.
        self.outcomes.change_all(|_| {});
        self.prevented.change_all(|row| row.stamp = row.stamp.min(now));
        self.amendments.change_all(|row| row.stamp = row.stamp.min(now));
    }
}
