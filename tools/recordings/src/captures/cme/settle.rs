//! The check at the end of an event: the engine's book is compared with the book in the rows, and levels are
//! re-entered where necessary.
//!
//! After each event three queues must be equal at every level that it touched:
//!
//! - the engine's;
//! - the one that follows from the rows and the exchange's fills, in order;
//! - a book of the rows A, M and C alone, which knows no fills (`shown.rs`).
//!
//! All levels are compared at the end. The first row of an order after its fill must show the remaining
//! quantity that the engine has, unless it is an iceberg or from before the recording.

use super::format::{RowLocation, quantity};
use super::queues::RestingOrder;
use super::replay::Replay;
use protocol::{Amount, OrderId, Price, Quantity, Side, notional};
use std::collections::BTreeMap;

/// The comparison budget, in orders, for each event that touches a level. A queue of n thousand orders is
/// compared after every n events, so that the cost is linear in the number of rows.
const ORDERS_PER_EVENT: usize = 1_000;

impl Replay {
    /// Empties the engine's book until the exchange resumes continuous trading.
    pub(super) fn suspend(&mut self) {
        if !self.is_entered {
            return;
        }
        self.is_entered = false;
        self.tally.suspensions += 1;
        self.ids.clear();
        self.venue.cancel_all();
    }

    /// Checks at the end of an event that the engine's book equals the exchange's.
    pub(super) fn settle(&mut self, location: RowLocation) {
        if !self.is_entered {
            if self.queues.is_crossed() {
                self.tally.suspended_events += 1;
                self.touched.clear();
                return;
            }
            self.enter_all();
            self.touch_all();
        }
        self.tally.events_compared += 1;
        self.compare(location, ORDERS_PER_EVENT);
    }

    fn enter_all(&mut self) {
        self.is_entered = true;
        for (side, price, resting) in self.queues.by_arrival() {
            self.reenter(side, price, resting);
        }
    }

    fn touch_all(&mut self) {
        for side in [Side::Buy, Side::Sell] {
            self.touched.extend(self.shown.prices(side).map(|price| (side, price)));
            self.touched.extend(self.queues.levels(side).map(|(price, _)| (side, price)));
            self.touched.extend(self.venue.book.levels(side).map(|(price, _)| (side, price)));
        }
    }

    /// Compares the whole book once more.
    pub(super) fn finish(&mut self, location: RowLocation) {
        if self.is_entered {
            self.touch_all();
            self.waiting.clear();
            self.compare(location, usize::MAX);
        }
        self.venue.check_invariants();
    }

    fn compare(&mut self, location: RowLocation, orders_per_event: usize) {
        for (side, price) in std::mem::take(&mut self.touched) {
            if !self.is_entered {
                break;
            }
            let waited = self.waiting.remove(&(side, price)).unwrap_or(0_usize) + 1;
            if self.queues.count(side, price) > waited.saturating_mul(orders_per_event) {
                self.waiting.insert((side, price), waited);
                continue;
            }
            self.tally.levels_compared += 1;
            let actual = self.venue.queue(side, Price(price));
            let orders = self.queues.queue(side, price);
            let expected = orders.map(|it| (it.order, quantity(it.remaining)));
            let is_equal =
                expected.eq(actual.iter().copied()) && self.is_shown(side, price, &actual);
            if !is_equal {
                self.tally.levels_differ.add(|| format!("{location}: {side} {}", Price(price)));
                self.adopt(side, price);
            }
        }
        self.touched.clear();
    }

    /// Whether these are the orders in the rows, and their total is the level quantity in the engine's events.
    fn is_shown(&self, side: Side, price: u64, actual: &[(OrderId, Quantity)]) -> bool {
        let of_exchange = |(order, quantity): &(OrderId, Quantity)| {
            self.ids.get(order).map(|id| (*id, *quantity))
        };
        let mut ours: Vec<_> = actual.iter().map(of_exchange).collect();
        ours.sort_unstable();
        let shown = self.shown.level(side, price).into_iter().flatten();
        let sum = actual.iter().fold(Amount::ZERO, |sum, it| sum + it.1.into());
        let level = self.venue.book.get(side, price).copied().unwrap_or(Amount::ZERO);
        ours.into_iter().eq(shown.map(|(id, size)| Some((*id, quantity(*size))))) && level == sum
    }

    /// Resets the level from the rows, so that each difference is reported only once.
    fn adopt(&mut self, side: Side, price: u64) {
        let queued: Vec<u64> = self.queues.queue(side, price).map(|it| it.id).collect();
        let removed = queued.iter().filter_map(|id| self.queues.remove(*id));
        let known: BTreeMap<u64, OrderId> = removed.map(|it| (it.id, it.order)).collect();
        let shown = self.shown.level(side, price).cloned().unwrap_or_default();
        let others = shown.keys().copied().filter(|id| !known.contains_key(id));
        for id in queued.iter().copied().chain(others) {
            if let Some(&size) = shown.get(&id) {
                self.remove(id);
                let order = known.get(&id).copied().unwrap_or(OrderId::NONE);
                let resting = RestingOrder { id, order, remaining: size, executed: 0, arrival: 0 };
                self.queues.push(side, price, resting);
            }
        }
        match self.queues.is_crossed() {
            true => self.suspend(),
            false => self.enter_level(side, price),
        }
    }

    /// Re-enters the level into the engine from the queues.
    pub(super) fn enter_level(&mut self, side: Side, price: u64) {
        if !self.is_entered {
            return;
        }
        self.tally.levels_reentered += 1;
        for (order, _) in self.venue.queue(side, Price(price)) {
            self.ids.remove(&order);
            self.venue.cancel(self.venue.maker, order);
        }
        let queue: Vec<RestingOrder> = self.queues.queue(side, price).copied().collect();
        for resting in queue {
            self.reenter(side, price, resting);
        }
    }

    /// Returns the expected holds of the open orders, in base and quote.
    pub(super) fn held(&self) -> (Amount, Amount) {
        let (mut base, mut quote) = (Amount::ZERO, Amount::ZERO);
        for (side, price, resting) in self.queues.by_arrival() {
            match side {
                _ if !self.is_entered => (),
                Side::Sell => base += quantity(resting.remaining).into(),
                Side::Buy => quote += notional(Price(price), quantity(resting.remaining)),
            }
        }
        (base, quote)
    }

    /// Enters an order of the queues that the engine does not have.
    fn reenter(&mut self, side: Side, price: u64, resting: RestingOrder) {
        let order = self.place(side, Price(price), resting.remaining);
        self.venue.inherit(order, resting.order);
        self.ids.insert(order, resting.id);
        if let Some(resting) = self.queues.get_mut(resting.id) {
            (resting.order, resting.executed) = (order, 0);
        }
    }
}
