//! The Bitstamp replay: submits the traders' creates and cancels to the engine, and records its fills.
//!
//! The exchange's own actions (changes, fills) are only compared with. They are inputs only for orders that
//! the engine does not know, or still has after the exchange filled them.
//!
//! Orders from before the log come from the first snapshot. At each level, the quantity beyond the orders
//! seen so far becomes one order, which has priority over them. An order that is created after its deletion
//! is entered and canceled.

use super::super::venue::Venue;
use super::format::{Entry, Order, Record, Snapshot, Trade};
use super::outcomes::Outcomes;
use anyhow::Result;
use marketdata::{crosses, rank};
use protocol::{AccountId, Amount, OrderId, Price, Quantity, Side, Stamp, event, notional};
use std::collections::{HashMap, HashSet};

const NANOSECONDS: u64 = protocol::MILLISECOND_NS;
/// The number of ids that a replay without a report remembers. An order's lines are far closer together.
const IDS_MAX: usize = 1 << 21;

/// A fill of the engine.
#[derive(Debug, Clone, Copy)]
pub(super) struct Fill {
    /// Line of the create that caused it.
    pub(super) line: u64,
    pub(super) received_ms: u64,
    pub(super) price: Price,
    pub(super) quantity: Quantity,
    /// The exchange's ids; an order from before the log has none.
    pub(super) maker: Option<u64>,
    pub(super) taker: u64,
}

/// A trade as the exchange printed it.
#[derive(Debug, Clone)]
pub(super) struct PrintedTrade {
    pub(super) line: u64,
    pub(super) received_ms: u64,
    pub(super) trade: Trade,
}

#[derive(Debug, Clone, Copy)]
struct RestingOrder {
    id: Option<u64>,
    side: Side,
    price: Price,
    remaining: Quantity,
    executed: Quantity,
}

#[derive(Debug, Default)]
pub(super) struct Tally {
    pub(super) created: u64,
    pub(super) canceled: u64,
    /// Canceled with a different remainder than the engine had.
    pub(super) canceled_other_rest: u64,
    pub(super) filled: u64,
    /// Filled by the exchange but still open in the engine, and therefore removed.
    pub(super) filled_still_open: u64,
    /// Canceled by the owner, filled already by the engine.
    pub(super) canceled_but_filled: u64,
    pub(super) from_before: u64,
    pub(super) before_create: u64,
    pub(super) not_enterable: u64,
    pub(super) snapshots: u64,
    pub(super) snapshots_best_equal: u64,
    pub(super) levels: u64,
    pub(super) levels_equal: u64,
}

#[derive(Default)]
pub(super) struct Replay {
    pub(super) venue: Venue,
    pub(super) tally: Tally,
    pub(super) fills: Vec<Fill>,
    pub(super) printed: Vec<PrintedTrade>,
    pub(super) outcomes: Outcomes,
    pub(super) price_places: u32,
    pub(super) lines: u64,
    open: HashMap<OrderId, RestingOrder>,
    by_id: HashMap<u64, OrderId>,
    /// The quantity that rested before the log, as one order per level of the first snapshot.
    before: HashMap<(Side, Price), OrderId>,
    seen: HashSet<u64>,
    deleted_unseen: HashSet<u64>,
    seeded: bool,
    /// For each side, the worst price that a snapshot has shown.
    deepest: [Option<Price>; 2],
}

impl Replay {
    pub(super) fn open() -> Result<Replay> {
        Ok(Replay { venue: Venue::open("BTCUSD", "BTC", "USD")?, ..Replay::default() })
    }

    pub(super) fn advance(&mut self, record: Record) {
        self.lines = record.line;
        self.price_places = self.price_places.max(record.price_places);
        self.venue.at(Stamp(record.received_ms * NANOSECONDS));
        self.outcomes.note(&record);
        let (line, received_ms) = (record.line, record.received_ms);
        match record.entry {
            Entry::Created(order) => self.created(order, line, received_ms),
            Entry::Deleted(order) => self.deleted(order),
            Entry::Changed(_) => (),
            Entry::Trade(trade) => self.printed.push(PrintedTrade { line, received_ms, trade }),
            Entry::Snapshot(snapshot) if !self.seeded => self.seed(&snapshot),
            Entry::Snapshot(snapshot) => self.compare(&snapshot),
        }
    }

    /// Drops the data that only a report needs, and the older half of the ids if there are too many.
    pub(super) fn trim_history(&mut self) {
        self.fills.clear();
        self.printed.clear();
        self.outcomes = Outcomes::default();
        for ids in [&mut self.seen, &mut self.deleted_unseen] {
            if ids.len() > IDS_MAX {
                let mut all: Vec<u64> = ids.drain().collect();
                ids.extend(all.select_nth_unstable(IDS_MAX / 2).2.iter());
            }
        }
    }

    fn created(&mut self, order: Order, line: u64, received_ms: u64) {
        let Order { id, side, price, amount } = order;
        self.tally.created += 1;
        self.seen.insert(id);
        if price.is_zero() || amount.is_zero() {
            self.tally.not_enterable += 1;
            return;
        }
        let placed = self.place(side, price, amount);
        let mut remaining = amount;
        for trade in Vec::from_iter(self.venue.last_trades().copied()) {
            let event::Trade { maker_order, price, quantity, .. } = trade;
            remaining = Quantity(remaining.0.saturating_sub(quantity.0));
            let maker = self.fill(maker_order, quantity);
            self.fills.push(Fill { line, received_ms, price, quantity, maker, taker: id });
        }
        let Some(placed) = placed.filter(|_| !remaining.is_zero()) else { return };
        let executed = Quantity(amount.0 - remaining.0);
        self.open.insert(placed, RestingOrder { id: Some(id), side, price, remaining, executed });
        if let Some(older) = self.by_id.insert(id, placed) {
            self.cancel(older);
        }
        if self.deleted_unseen.remove(&id) {
            self.tally.before_create += 1;
            self.cancel(placed);
        }
    }

    fn place(&mut self, side: Side, price: Price, quantity: Quantity) -> Option<OrderId> {
        self.venue.place(self.account(side), side, price, quantity)
    }

    /// One account buys, the other sells.
    fn account(&self, side: Side) -> AccountId {
        match side {
            Side::Buy => self.venue.maker,
            Side::Sell => self.venue.taker,
        }
    }

    fn fill(&mut self, maker: OrderId, quantity: Quantity) -> Option<u64> {
        let resting = self.open.get_mut(&maker)?;
        let id = resting.id;
        resting.executed = Quantity(resting.executed.0 + quantity.0);
        resting.remaining = Quantity(resting.remaining.0.saturating_sub(quantity.0));
        if resting.remaining.is_zero() {
            self.forget(maker);
        }
        id
    }

    fn forget(&mut self, order: OrderId) -> Option<RestingOrder> {
        let resting = self.open.remove(&order)?;
        let level_key = (resting.side, resting.price);
        match resting.id {
            Some(id) if self.by_id.get(&id) == Some(&order) => drop(self.by_id.remove(&id)),
            None if self.before.get(&level_key) == Some(&order) => {
                self.before.remove(&level_key);
            }
            _ => (),
        }
        Some(resting)
    }

    fn cancel(&mut self, order: OrderId) -> Option<RestingOrder> {
        let resting = self.forget(order)?;
        self.venue.cancel(self.account(resting.side), order);
        Some(resting)
    }

    fn deleted(&mut self, deleted: Order) {
        let was_filled = deleted.amount.is_zero();
        if let Some(order) = self.by_id.get(&deleted.id).copied() {
            let rest = self.cancel(order).map(|resting| resting.remaining);
            match (was_filled, rest == Some(deleted.amount)) {
                (true, _) => self.tally.filled_still_open += 1,
                (false, true) => self.tally.canceled += 1,
                (false, false) => self.tally.canceled_other_rest += 1,
            }
        } else if self.seen.contains(&deleted.id) {
            self.tally.filled += u64::from(was_filled);
            self.tally.canceled_but_filled += u64::from(!was_filled);
        } else {
            self.deleted_unseen.insert(deleted.id);
            self.tally.from_before += 1;
            self.reduce_before(deleted);
        }
    }

    /// Removes an order from before the log. It was part or all of the order that represents its level.
    fn reduce_before(&mut self, deleted: Order) {
        let Some(order) = self.before.get(&(deleted.side, deleted.price)).copied() else { return };
        let Some(resting) = self.open.get_mut(&order) else { return };
        if deleted.amount.is_zero() || deleted.amount >= resting.remaining {
            self.cancel(order);
            return;
        }
        resting.remaining = Quantity(resting.remaining.0 - deleted.amount.0);
        let quantity = Quantity(resting.executed.0 + resting.remaining.0);
        self.venue.amend(self.account(deleted.side), order, quantity);
    }

    /// Takes from a later snapshot what the orders of the log cannot tell: the levels beyond the depth of the
    /// earlier snapshots, and that a level from before the log is gone.
    pub(super) fn merge(&mut self, snapshot: &Snapshot) {
        let is_gone = |&(side, price): &(Side, Price)| {
            let levels = snapshot.side(side);
            levels.last().is_some_and(|last| rank(side, price.0) < rank(side, last.0.0))
                && levels.iter().all(|level| level.0 != price)
        };
        let mut gone: Vec<OrderId> =
            self.before.iter().filter(|it| is_gone(it.0)).map(|it| *it.1).collect();
        gone.sort_unstable();
        for order in gone {
            self.cancel(order);
        }
        self.seed(snapshot);
    }

    /// Enters the quantity that rested before the log, at the prices that no earlier snapshot has reached. It
    /// has priority over the orders seen since.
    fn seed(&mut self, snapshot: &Snapshot) {
        self.seeded = true;
        for side in [Side::Buy, Side::Sell] {
            for &(price, amount) in snapshot.side(side) {
                let deepest = &mut self.deepest[side as usize];
                if deepest.is_some_and(|it| rank(side, price.0) <= rank(side, it.0)) {
                    continue;
                }
                *deepest = Some(price);
                let best = self.venue.book.best(side.opposite());
                let would_trade = best.is_some_and(|best| crosses(side, price.0, best));
                let known = self.venue.book.get(side, price.0).map_or(0, |level| level.0);
                let unseen = i128::from(amount.0) - known;
                let unseen = u64::try_from(unseen).unwrap_or(0);
                if !would_trade && unseen > 0 {
                    self.seed_level(side, price, Quantity(unseen));
                }
            }
        }
    }

    fn seed_level(&mut self, side: Side, price: Price, unseen: Quantity) {
        let younger: Vec<_> =
            self.venue.queue(side, price).iter().filter_map(|(it, _)| self.cancel(*it)).collect();
        let executed = Quantity::ZERO;
        if let Some(order) = self.place(side, price, unseen) {
            self.before.insert((side, price), order);
            self.open
                .insert(order, RestingOrder { id: None, side, price, remaining: unseen, executed });
        }
        for resting in younger {
            if let Some(order) = self.place(side, price, resting.remaining) {
                self.open.insert(order, RestingOrder { executed, ..resting });
                resting.id.map(|id| self.by_id.insert(id, order));
            }
        }
    }

    fn compare(&mut self, snapshot: &Snapshot) {
        let mut best_equal = true;
        for side in [Side::Buy, Side::Sell] {
            let levels = snapshot.side(side);
            let best = self.venue.book.levels(side).next();
            let best = best.map(|(price, amount)| (price, *amount));
            let theirs = levels.first().map(|(price, amount)| (price.0, Amount::from(*amount)));
            best_equal &= best == theirs;
            self.tally.levels += levels.len() as u64;
            let same = |(price, amount): &&(Price, Quantity)| {
                self.venue.book.get(side, price.0) == Some(&Amount::from(*amount))
            };
            self.tally.levels_equal += levels.iter().filter(same).count() as u64;
        }
        self.tally.snapshots += 1;
        self.tally.snapshots_best_equal += u64::from(best_equal);
    }

    /// Returns the expected holds of the open orders, in base and quote.
    pub(super) fn held(&self) -> (Amount, Amount) {
        let (mut base, mut quote) = (Amount::ZERO, Amount::ZERO);
        for resting in self.open.values() {
            match resting.side {
                Side::Sell => base += resting.remaining.into(),
                Side::Buy => quote += notional(resting.price, resting.remaining),
            }
        }
        (base, quote)
    }
}
