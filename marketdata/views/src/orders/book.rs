//! One instrument's order-by-order book, and the effect of each event on it.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use protocol::command::OrderRequest;
use protocol::event::{BookChanged, Trade};
use protocol::synthetic::SyntheticBook;
use protocol::{
    Amount, Event, InstrumentId, OrderId, Price, Quantity, Sequence, Side, TimeInForce,
};
use rustc_hash::FxHashMap;

use super::change::{
    ChangeList, DisplayedOrder, IdSource, OrderChange, PublicTrade, SyntheticOrders,
};

part! {
    /// A limit order that rests, or that may rest later.
    pub struct TrackedOrder {
        pub side: Side,
        pub price: Price,
        pub remaining: Quantity,
        /// Its executed and its prevented quantity.
        pub consumed: Quantity,
        pub iceberg: Quantity,
        pub is_contingent: bool,
        /// Its place in the queue, where a lower number comes first. 0 while it does not rest.
        pub priority: u64,
        pub shown: Quantity,
        /// Its latest public id; 0 if it was never displayed.
        pub id: u64,
    }
}

impl TrackedOrder {
    fn next_part(&self) -> Quantity {
        if self.iceberg.is_zero() { self.remaining } else { self.iceberg.min(self.remaining) }
    }

    fn displayed(&self) -> DisplayedOrder {
        DisplayedOrder { id: self.id, side: self.side, price: self.price, quantity: self.shown }
    }

    fn take_id(&mut self, order: OrderId, ids: &mut IdSource) {
        self.id = if self.id == 0 { order.0 } else { ids.take(1) };
    }
}

/// An open limit order that may rest, as a snapshot of the engine has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RestoredOrder {
    pub order: OrderId,
    pub instrument: InstrumentId,
    pub side: Side,
    pub price: Price,
    pub remaining: Quantity,
    /// Its executed and its prevented quantity.
    pub consumed: Quantity,
    pub iceberg: Quantity,
    pub is_contingent: bool,
    /// Its displayed quantity. `None` if it waits for its trigger or its list.
    pub shown: Option<Quantity>,
}

/// The displayed quantity and the number of orders of each price level.
#[derive(Debug, Clone, Default)]
pub(super) struct Levels(BTreeMap<(Side, Price), (Amount, u32)>);

impl Levels {
    pub(super) fn add(&mut self, order: &TrackedOrder) {
        let (quantity, count) = self.0.entry((order.side, order.price)).or_default();
        (*quantity, *count) = (*quantity + order.shown.into(), count.saturating_add(1));
    }

    /// Takes displayed quantity and a number of orders from an order's level.
    fn take(&mut self, order: &TrackedOrder, quantity: Quantity, orders: u32) {
        if let Entry::Occupied(mut level) = self.0.entry((order.side, order.price)) {
            let (total, count) = *level.get();
            match count.saturating_sub(orders) {
                0 => drop(level.remove()),
                count => *level.get_mut() = (total - quantity.into(), count),
            }
        }
    }

    fn get(&self, side: Side, price: Price) -> (Amount, u32) {
        self.0.get(&(side, price)).copied().unwrap_or_default()
    }
}

/// One instrument's book.
///
/// **Invariants:** `levels` is the sum of the resting orders. Nothing is displayed while an auction collects.
#[derive(Debug, Clone, Default)]
pub struct Book {
    pub(super) orders: FxHashMap<OrderId, TrackedOrder>,
    pub(super) levels: Levels,
    /// The orders that the engine is matching. No event says that one of them rests, except that a
    /// `BookChanged` of its level counts one more order.
    incoming: Vec<OrderId>,
    pub(super) last_priority: u64,
    pub(super) synthetic: SyntheticOrders,
    pub(super) is_collecting: bool,
    /// The quantity that the running uncross has yet to trade.
    uncross_left: Amount,
    pub(super) last_change: Sequence,
    pub(super) is_wrong: bool,
}

/// The displayed orders of a book at one moment. Taking the copy is cheap; sorting it is not.
#[derive(Debug, Clone, Default)]
pub struct BookCopy(Vec<(u64, DisplayedOrder)>);

impl BookCopy {
    /// Returns the bids and then the asks, each in priority order.
    pub fn into_sorted(mut self) -> Vec<DisplayedOrder> {
        self.0.sort_unstable_by_key(|(priority, order)| rank(order.side, order.price, *priority));
        self.0.into_iter().map(|(_, order)| order).collect()
    }
}

fn rank(side: Side, price: Price, priority: u64) -> (bool, u64, u64) {
    (side == Side::Sell, if side == Side::Buy { !price.0 } else { price.0 }, priority)
}

/// Returns the instrument of an event that can change a book.
#[inline]
pub(super) fn instrument_of(event: &Event) -> Option<InstrumentId> {
    Some(match event {
        Event::InstrumentDefined(it) => it.instrument,
        Event::InstrumentStatusSet(it) => it.instrument,
        Event::OrderAccepted(it) => it.request.instrument,
        Event::OrderAcceptedWithTerms(it) => it.request.instrument,
        Event::OrderTriggered(it) => it.instrument,
        Event::OrderActivated(it) => it.instrument,
        Event::OrderPegged(it) => it.instrument,
        Event::OrderReplaced(it) => it.instrument,
        Event::OrderAmended(it) => it.instrument,
        Event::OrderRequeued(it) => it.instrument,
        Event::OrderClosed(it) => it.instrument,
        Event::IcebergRefilled(it) => it.instrument,
        Event::MatchPrevented(it) => it.instrument,
        Event::Trade(it) => it.instrument,
        Event::SourceTraded(it) => it.instrument,
        Event::BookChanged(it) => it.instrument,
        Event::SyntheticBookSet(it) => it.instrument,
        Event::AuctionUncrossed(it) => it.instrument,
        _ => return None,
    })
}

impl Book {
    /// Whether an auction collects orders. That lasts until its uncross, also through a halt.
    pub fn is_collecting(&self) -> bool {
        self.is_collecting
    }

    /// The newest command that changed the book. It can be a later one in a book that was restored.
    pub fn last_change(&self) -> Sequence {
        self.last_change
    }

    /// Whether a level has ever differed from the engine's. That is a bug, and such a book must not be
    /// published.
    pub fn is_wrong(&self) -> bool {
        self.is_wrong
    }

    pub fn copy(&self) -> BookCopy {
        if self.is_collecting {
            return BookCopy::default();
        }
        let real = self.orders.values().filter(|it| it.priority != 0 && !it.shown.is_zero());
        let real = real.map(|it| (it.priority, it.displayed()));
        BookCopy(real.chain(self.synthetic.iter().map(|it| (u64::MAX, it))).collect())
    }

    pub(super) fn apply(&mut self, event: &Event, ids: &mut IdSource, out: &mut ChangeList) {
        match event {
            Event::InstrumentDefined(it) if it.definition.status.is_auction() => self.collect(out),
            Event::InstrumentStatusSet(it) if it.status.is_auction() => self.collect(out),
            Event::OrderAccepted(it) => self.accept(it.order, &it.request, |_| true),
            Event::OrderAcceptedWithTerms(it) => self.accept(it.order, &it.request, |order| {
                order.iceberg = it.terms.iceberg;
                set_peg(order, it.pegged_price);
                !it.is_pending
            }),
            Event::OrderTriggered(it) => self.restart(it.order, out, |_| true),
            Event::OrderActivated(it) => self.restart(it.order, out, |order| {
                order.remaining = it.quantity;
                set_peg(order, it.pegged_price);
                !order.is_contingent
            }),
            Event::OrderPegged(it) => self.restart(it.order, out, |order| {
                order.price = it.price;
                true
            }),
            Event::OrderReplaced(replaced) => {
                // A stop, or an order for the close, can be changed while it waits outside the book.
                let rests =
                    self.orders.get(&replaced.order).is_some_and(|order| order.priority != 0);
                self.restart(replaced.order, out, |order| {
                    order.price = replaced.price;
                    order.remaining = less(replaced.quantity, order.consumed);
                    rests
                });
            }
            Event::OrderAmended(it) => self.shrink(it.order, out, |order| {
                order.remaining = less(it.quantity, order.consumed);
            }),
            Event::MatchPrevented(it) => {
                self.shrink(it.maker_order, out, |order| consume(order, it.maker_prevented));
                self.shrink(it.taker_order, out, |order| consume(order, it.taker_prevented));
            }
            Event::OrderRequeued(it) => {
                let shown = self.orders.get(&it.order).map(|order| order.shown);
                self.leave(it.order, out);
                self.rest(it.order, shown, ids, out);
            }
            Event::IcebergRefilled(it) => {
                self.leave(it.order, out);
                self.rest(it.order, Some(it.quantity), ids, out);
            }
            Event::OrderClosed(it) => self.remove(it.order, out),
            Event::Trade(trade) => self.trade(trade, ids, out),
            Event::SourceTraded(it) => it.each().for_each(|it| self.trade(&it.1, ids, out)),
            Event::BookChanged(changed) if !self.is_collecting => {
                self.level_changed(changed, ids, out)
            }
            Event::SyntheticBookSet(it) => self.set_synthetic(it.book, ids, out),
            Event::AuctionUncrossed(it) => {
                self.uncross_left = it.quantity;
                self.end_uncross(ids, out);
            }
            _ => {}
        }
    }

    /// Tracks a new order if it can ever rest. `complete` adds its options and says whether it is active.
    fn accept(
        &mut self,
        id: OrderId,
        request: &OrderRequest,
        complete: impl FnOnce(&mut TrackedOrder) -> bool,
    ) {
        if !request.kind.is_limit() || !request.time_in_force.may_rest() {
            return;
        }
        let mut order = TrackedOrder {
            side: request.side,
            price: request.price,
            remaining: request.quantity,
            consumed: Quantity::ZERO,
            iceberg: Quantity::ZERO,
            is_contingent: request.kind.is_contingent(),
            priority: 0,
            shown: Quantity::ZERO,
            id: 0,
        };
        let is_active = complete(&mut order)
            && !order.is_contingent
            && request.time_in_force != TimeInForce::AtClose;
        self.orders.insert(id, order);
        if is_active {
            self.begin(id);
        }
    }

    /// Takes an order out of the book and changes it. `change` says whether it is matched next.
    fn restart(
        &mut self,
        id: OrderId,
        out: &mut ChangeList,
        change: impl FnOnce(&mut TrackedOrder) -> bool,
    ) {
        self.leave(id, out);
        if self.orders.get_mut(&id).is_some_and(change) {
            self.begin(id);
        }
    }

    /// An order is matched, or joins an auction at once.
    fn begin(&mut self, id: OrderId) {
        match self.is_collecting {
            true => drop(self.enqueue(id, None)),
            false => self.incoming.push(id),
        }
    }

    /// Puts an order at the back of its level. It shows its next part unless `shown` is given.
    fn enqueue(&mut self, id: OrderId, shown: Option<Quantity>) -> Option<&mut TrackedOrder> {
        let order = self.orders.get_mut(&id)?;
        self.last_priority = self.last_priority.saturating_add(1);
        (order.priority, order.shown) = (self.last_priority, shown.unwrap_or(order.next_part()));
        self.levels.add(order);
        Some(order)
    }

    fn rest(
        &mut self,
        id: OrderId,
        shown: Option<Quantity>,
        ids: &mut IdSource,
        out: &mut ChangeList,
    ) {
        let is_displayed = !self.is_collecting;
        let Some(order) = self.enqueue(id, shown).filter(|_| is_displayed) else { return };
        order.take_id(id, ids);
        let order = order.displayed();
        out.push(OrderChange::Added(order));
        // A synthetic level is behind the real orders of its price, so it has to be added again.
        if !self.synthetic.book.quantity_at(order.side, order.price).is_zero() {
            self.set_synthetic(self.synthetic.book, ids, out);
        }
    }

    /// Takes an order out of its level, or out of the incoming orders.
    fn leave(&mut self, id: OrderId, out: &mut ChangeList) {
        let Some(order) = self.orders.get_mut(&id) else { return };
        if order.priority == 0 {
            return self.incoming.retain(|it| *it != id);
        }
        if !self.is_collecting && !order.shown.is_zero() {
            out.push(OrderChange::Deleted(order.displayed()));
        }
        self.levels.take(order, order.shown, 1);
        (order.priority, order.shown) = (0, Quantity::ZERO);
    }

    fn remove(&mut self, id: OrderId, out: &mut ChangeList) {
        self.leave(id, out);
        self.orders.remove(&id);
    }

    /// Lowers an order's remaining quantity. If none is left, the order's `OrderClosed` follows.
    fn shrink(
        &mut self,
        id: OrderId,
        out: &mut ChangeList,
        change: impl FnOnce(&mut TrackedOrder),
    ) {
        let Some(order) = self.orders.get_mut(&id) else { return };
        change(order);
        let lost = less(order.shown, order.remaining);
        if lost.is_zero() || order.remaining.is_zero() {
            return;
        }
        order.shown = order.remaining;
        self.levels.take(order, lost, 0);
        if !self.is_collecting {
            out.push(OrderChange::Reduced(DisplayedOrder { quantity: lost, ..order.displayed() }));
        }
    }

    fn trade(&mut self, event: &Trade, ids: &mut IdSource, out: &mut ChangeList) {
        let Trade { trade, price, quantity, .. } = *event;
        let trade = PublicTrade { trade, maker_side: event.taker_side.opposite(), price, quantity };
        let maker = self.orders.get(&event.maker_order);
        out.push(match maker.filter(|it| it.priority != 0 && !self.is_collecting) {
            Some(maker) => OrderChange::Executed { id: maker.id, trade },
            None => OrderChange::Traded { trade, is_auction: self.is_collecting },
        });
        for id in [event.maker_order, event.taker_order] {
            self.fill(id, quantity, out);
        }
        if !self.uncross_left.is_zero() {
            self.uncross_left -= self.uncross_left.min(quantity.into());
            self.end_uncross(ids, out);
        }
    }

    fn fill(&mut self, id: OrderId, quantity: Quantity, out: &mut ChangeList) {
        let Some(order) = self.orders.get_mut(&id) else { return };
        consume(order, quantity);
        if order.priority != 0 {
            // In an auction an iceberg shows its next part at once, and keeps its place.
            let shown =
                if self.is_collecting { order.next_part() } else { less(order.shown, quantity) };
            self.levels.add(&TrackedOrder { shown, ..*order });
            self.levels.take(order, order.shown, 1);
            order.shown = shown;
        }
        if order.remaining.is_zero() {
            self.remove(id, out);
        }
    }

    fn level_changed(&mut self, changed: &BookChanged, ids: &mut IdSource, out: &mut ChangeList) {
        let BookChanged { side, price, .. } = *changed;
        let mut level = self.levels.get(side, price);
        if changed.orders > level.1 {
            let is_there = |id: &OrderId| {
                self.orders.get(id).is_some_and(|it| (it.side, it.price) == (side, price))
            };
            if let Some(at) = self.incoming.iter().position(is_there) {
                let id = self.incoming.remove(at);
                self.rest(id, None, ids, out);
                level = self.levels.get(side, price);
            }
        }
        self.is_wrong |= level != (changed.quantity.into(), changed.orders);
    }

    fn set_synthetic(&mut self, book: SyntheticBook, ids: &mut IdSource, out: &mut ChangeList) {
        let before = std::mem::replace(&mut self.synthetic, SyntheticOrders::new(book, ids));
        if !self.is_collecting {
            out.synthetic_deleted = Some(before).filter(|it| !it.book.is_empty());
            out.synthetic_added = Some(self.synthetic).filter(|it| !it.book.is_empty());
        }
    }

    /// Begins an auction: all orders leave the display, and an interrupted taker joins its level.
    fn collect(&mut self, out: &mut ChangeList) {
        self.copy().into_sorted().into_iter().for_each(|it| out.push(OrderChange::Deleted(it)));
        self.is_collecting = true;
        std::mem::take(&mut self.incoming).into_iter().for_each(|id| self.begin(id));
    }

    /// Displays all orders again, if the uncross has traded its quantity.
    fn end_uncross(&mut self, ids: &mut IdSource, out: &mut ChangeList) {
        if !self.uncross_left.is_zero() {
            return;
        }
        self.is_collecting = false;
        let mut resting: Vec<_> = self.orders.iter_mut().filter(|it| it.1.priority != 0).collect();
        resting.sort_unstable_by_key(|(_, it)| rank(it.side, it.price, it.priority));
        for (id, order) in resting {
            order.take_id(*id, ids);
            out.push(OrderChange::Added(order.displayed()));
        }
        self.synthetic = SyntheticOrders::new(self.synthetic.book, ids);
        out.synthetic_added = Some(self.synthetic).filter(|it| !it.book.is_empty());
    }

    pub(super) fn reset_ids(&mut self, ids: &mut IdSource) {
        for (id, order) in &mut self.orders {
            order.id = if order.priority == 0 || self.is_collecting { 0 } else { id.0 };
        }
        self.synthetic = SyntheticOrders::new(self.synthetic.book, ids);
    }

    pub(super) fn restore(&mut self, restored: &RestoredOrder) {
        let RestoredOrder {
            order, side, price, remaining, consumed, iceberg, is_contingent, ..
        } = *restored;
        let id = if restored.shown.is_none() || self.is_collecting { 0 } else { order.0 };
        let (priority, shown) = (0, Quantity::ZERO);
        let tracked = TrackedOrder {
            side,
            price,
            remaining,
            consumed,
            iceberg,
            is_contingent,
            priority,
            shown,
            id,
        };
        self.orders.insert(order, tracked);
        if restored.shown.is_some() {
            self.enqueue(order, restored.shown);
        }
    }
}

fn set_peg(order: &mut TrackedOrder, pegged_price: Price) {
    if !pegged_price.is_zero() {
        order.price = pegged_price;
    }
}

fn consume(order: &mut TrackedOrder, quantity: Quantity) {
    order.remaining = less(order.remaining, quantity);
    order.consumed = Quantity(order.consumed.0.saturating_add(quantity.0));
}

fn less(quantity: Quantity, by: Quantity) -> Quantity {
    Quantity(quantity.0.saturating_sub(by.0))
}
