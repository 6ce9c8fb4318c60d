//! The CME replay: submits the rows to the engine, and keeps its book equal to the exchange's.
//!
//! The actions are submitted as follows:
//!
//! - A (add): LIMIT GTC.
//! - M (modify): a smaller size at the same price: amend, the order keeps its place. An order that was filled
//!   completely (the next slice of an iceberg): LIMIT GTC. Anything else: replace, it goes behind all others.
//! - C (cancel): cancel; of a part: amend.
//! - T (trade): LIMIT IOC of the aggressor's side, at the trade's price, for its size.
//! - F (fill): what the engine's fills are compared with; a fill of the aggressor's own order is left out.
//! - R (clear): the book is emptied.
//!
//! If an order crosses others and rests, and the same event cancels all that it crosses, it is entered after
//! those cancels and counted separately. Where an order crosses the book and stays, the engine's book is
//! emptied, and entered again after the first event that leaves it uncrossed.

use super::super::report::Problems;
use super::super::venue::Venue;
use super::auction::{self, AuctionResult, Cross};
use super::causes::Cause;
use super::format::{Action, Event, Order, Print, Row, RowLocation, quantity};
use super::opening::{OpeningInputs, opening};
use super::queues::{Queues, RestingOrder};
use super::shown::DisplayedBook;
use anyhow::{Result, bail};
use marketdata::crosses;
use protocol::{OrderId, Price, Side, Stamp};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// The maximum number of orders that rest at one time.
const ORDERS_MAX: usize = 2_000_000;
/// An order of the engine that has traded more lots than this is re-entered instead of replaced.
const EXECUTED_MAX: u64 = 1_000_000_000;
/// The maximum number of auctions that the engine replays; each one enters the full book.
const AUCTIONS_HELD_MAX: u64 = 16;

#[derive(Debug, Default)]
pub(super) struct Tally {
    /// Rows of actions A, M, C, T, F, R.
    pub(super) rows: [u64; 6],
    pub(super) snapshot_rows: u64,
    /// Orders that were shown again after they were completely filled.
    pub(super) slices: u64,
    /// Orders that first appear in a modification, and adds of orders that already rest.
    pub(super) first_modified: u64,
    pub(super) added_again: u64,
    pub(super) unknown_cancels: u64,
    /// Orders that would have traded, except that their event cancels the opposite orders unfilled.
    pub(super) quiet_self_matches: u64,
    /// The number of times that the exchange left the book crossed, and of events while it was.
    pub(super) suspensions: u64,
    pub(super) suspended_events: u64,
    pub(super) suspended_trades: u64,
    pub(super) auctions: Auctions,
    /// Trades that name no aggressor in continuous trading.
    pub(super) without_aggressor: u64,
    pub(super) judged: u64,
    pub(super) exact: u64,
    /// Of the trades that are not exact, those with the same total quantity.
    pub(super) same_total: u64,
    pub(super) causes: BTreeMap<Vec<Cause>, u64>,
    pub(super) unexplained: Problems,
    /// Engine trades of orders that rested at the exchange without trading.
    pub(super) unprinted: Problems,
    pub(super) events: u64,
    pub(super) events_compared: u64,
    pub(super) levels_compared: u64,
    pub(super) levels_differ: Problems,
    pub(super) levels_reentered: u64,
    /// Orders whose next row after a fill shows the same remainder as the engine has.
    pub(super) remainders_equal: u64,
    pub(super) remainders_differ: Problems,
}

/// Auctions that the exchange printed, and the engine's results for them.
#[derive(Debug, Default)]
pub(super) struct Auctions {
    pub(super) printed: Problems,
    pub(super) held: u64,
    /// With the exchange's price and quantity.
    pub(super) equal: u64,
    /// An order's side is not known.
    pub(super) not_judged: u64,
    /// Orders that the exchange or the engine filled, and those with the same quantity by both.
    pub(super) orders: usize,
    pub(super) orders_equal: usize,
    pub(super) lines: Problems,
    pub(super) differ: Problems,
}

#[derive(Default)]
pub(super) struct Replay {
    pub(super) venue: Venue,
    pub(super) queues: Queues,
    /// The exchange's id of each of the engine's orders.
    pub(super) ids: HashMap<OrderId, u64>,
    /// Levels that this event changed.
    pub(super) touched: BTreeSet<(Side, u64)>,
    /// Long queues, with the number of events that touched them since they were last compared.
    pub(super) waiting: HashMap<(Side, u64), usize>,
    /// Orders that this event cancels and does not fill.
    pub(super) canceled: BTreeSet<u64>,
    pub(super) icebergs: HashSet<u64>,
    /// Orders that first appeared in a modification, until another one moves them to the back of the queue.
    pub(super) unplaced: HashSet<u64>,
    /// Orders that this event fills while they rest, and how many lots.
    filled: BTreeMap<u64, u64>,
    /// Whether the engine has the book. It does not before the first event has ended, or while the exchange's
    /// book is crossed.
    pub(super) is_entered: bool,
    pub(super) tally: Tally,
    pub(super) shown: DisplayedBook,
}

impl Replay {
    pub(super) fn open() -> Result<Replay> {
        let venue = Venue::open("CONTRACT", "CONTRACT", "DOLLAR")?;
        Ok(Replay { venue, ..Replay::default() })
    }

    pub(super) fn advance(&mut self, event: &Event) -> Result<()> {
        self.look_ahead(&event.rows);
        let mut is_printed = false;
        let mut rows = event.rows.as_slice();
        while let Some((row, rest)) = rows.split_first() {
            self.venue.at(Stamp(row.received_ns));
            let mut after = rest;
            match row.action {
                Action::Add(order) => self.add(order),
                Action::Modify(order) => self.modify(order, row.location),
                Action::Cancel(order) => self.cancel(order, row.location),
                Action::Fill(fill) => self.reduce(fill.id, fill.size),
                Action::Clear => self.clear(),
                Action::Trade(print) => {
                    if !self.is_entered && print.side.is_none() && !is_printed {
                        is_printed = true;
                        self.auction(row.location, &opening(&self.queues, rows))?;
                    }
                    let fills;
                    (fills, after) = leading_fills(rest);
                    self.trade(row.location, print, &fills);
                }
            }
            rows = after;
        }
        if let Some(last) = event.rows.last().filter(|_| event.is_complete) {
            self.settle(last.location);
        }
        if self.shown.len() > ORDERS_MAX {
            bail!("more than {ORDERS_MAX} orders rest at one time");
        }
        Ok(())
    }

    /// Replays an auction of the exchange, with the queues as they were before its fills. It runs in a
    /// separate venue; this one gets the book when the event has ended.
    fn auction(&mut self, location: RowLocation, inputs: &OpeningInputs) -> Result<()> {
        self.note_print(location, inputs);
        let auctions = &mut self.tally.auctions;
        if auctions.held == AUCTIONS_HELD_MAX {
            return Ok(());
        }
        auctions.held += 1;
        let held = auction::run_auction(inputs)?;
        let printed = Cross { price: inputs.reported.price, lots: inputs.reported.quantity };
        match inputs.unknown.is_empty() {
            true => auctions.equal += u64::from(held.uncrossed == printed && held.is_sound),
            false => auctions.not_judged += u64::from(held.is_sound),
        }
        let (orders, differ) = held.compare(inputs);
        auctions.orders += orders;
        auctions.orders_equal += orders - differ.len();
        auctions.lines.add(|| {
            let AuctionResult { limits_only: limits_alone, with_markets, uncrossed, .. } = &held;
            format!(
                "{location}: indicated by the limit orders alone {limits_alone}, with the orders that \
                 never rested {with_markets}; uncrossed {uncrossed}"
            )
        });
        for it in differ {
            auctions.differ.add(|| format!("{location}: {it}"));
        }
        Ok(())
    }

    fn note_print(&mut self, location: RowLocation, inputs: &OpeningInputs) {
        self.tally.auctions.printed.add(|| {
            let sum = |side| -> u64 {
                let of_side = inputs.markets.iter().filter(|market| market.1 == side);
                of_side.map(|market| market.2).sum()
            };
            let unknown = match inputs.unknown.iter().map(|(_, size)| size).sum() {
                0u64 => String::new(),
                lots => format!(", {lots} of unknown side"),
            };
            let reported = &inputs.reported;
            format!(
                "{location}: {} at {}, {} fills; {} limit orders rest before it; {} filled orders \
                 never rested: {} to buy, {} to sell{unknown}",
                reported.quantity,
                reported.price,
                reported.fills.len(),
                inputs.limits.len(),
                inputs.markets.len() + inputs.unknown.len(),
                sum(Side::Buy),
                sum(Side::Sell),
            )
        });
    }

    fn look_ahead(&mut self, rows: &[Row]) {
        self.filled.clear();
        self.canceled.clear();
        self.tally.events += 1;
        let (mut aggressor, mut aggressors) = (None, Vec::new());
        for row in rows {
            let at = match row.action {
                Action::Add(_) => 0,
                Action::Modify(_) => 1,
                Action::Cancel(order) => {
                    self.canceled.insert(order.id);
                    2
                }
                Action::Trade(print) => {
                    aggressor = print.side;
                    3
                }
                Action::Fill(fill) => {
                    match fill.side.is_some() && fill.side == aggressor {
                        true => aggressors.push(fill.id),
                        false => *self.filled.entry(fill.id).or_default() += fill.size,
                    }
                    4
                }
                Action::Clear => 5,
            };
            self.tally.rows[at] += 1;
            self.tally.snapshot_rows += u64::from(row.is_snapshot);
        }
        for id in self.filled.keys().chain(&aggressors) {
            self.canceled.remove(id);
        }
        for row in rows {
            if let Action::Modify(order) = row.action
                && let Some(filled) = self.filled.get(&order.id)
                && self.queues.level_of(order.id) == Some((order.side, order.price.0))
                && let Some(before) = self.queues.get(order.id)
                && order.size + filled > before.remaining
            {
                self.icebergs.insert(order.id);
            }
        }
    }

    fn add(&mut self, order: Order) {
        self.tally.added_again += u64::from(self.shown.get(order.id).is_some());
        self.set(order);
    }

    fn modify(&mut self, order: Order, location: RowLocation) {
        let rests = self.queues.level_of(order.id);
        if rests.is_none_or(|rests| rests == (order.side, order.price.0)) {
            self.compare_remainder(order.id, order.size, location);
        }
        if self.shown.get(order.id).is_none() {
            self.tally.first_modified += 1;
            self.unplaced.insert(order.id);
        } else if self.queues.level_of(order.id).is_none() {
            self.tally.slices += 1;
            self.icebergs.insert(order.id);
        }
        self.set(order);
    }

    fn set(&mut self, order: Order) {
        let Order { id, side, price, size } = order;
        let shown = self.shown.get(id);
        self.touched.extend(shown.map(|before| (before.side, before.price.0)));
        self.touched.insert((side, price.0));
        self.shown.set(order);
        let keeps_priority = self.queues.level_of(id) == Some((side, price.0));
        match self.queues.get(id).copied() {
            Some(before) if keeps_priority && size <= before.remaining => self.shrink(id, size),
            Some(before) => self.move_order(order, before),
            None => self.enter(order),
        }
    }

    fn cancel(&mut self, order: Order, location: RowLocation) {
        self.compare_remainder(order.id, 0, location);
        let Some(shown) = self.shown.get(order.id) else {
            self.tally.unknown_cancels += 1;
            return;
        };
        self.touched.insert((shown.side, shown.price.0));
        match self.shown.cancel(order.id, order.size) {
            None | Some(0) => self.remove(order.id),
            Some(rest) => self.shrink(order.id, rest),
        }
    }

    /// Checks that the row of an order that this event filled shows the remainder after the fills. No row
    /// shows the true remainder of an iceberg or of an order from before the recording.
    fn compare_remainder(&mut self, id: u64, rest: u64, location: RowLocation) {
        let is_known = self.shown.get(id).is_some() && !self.icebergs.contains(&id);
        if !self.is_entered || !is_known || !self.filled.contains_key(&id) {
            return;
        }
        let left = self.queues.get(id).map_or(0, |resting| resting.remaining);
        match left == rest {
            true => self.tally.remainders_equal += 1,
            false => self
                .tally
                .remainders_differ
                .add(|| format!("{location}: {left} left, {rest} shown")),
        }
    }

    fn clear(&mut self) {
        self.suspend();
        self.queues.clear();
        self.shown = DisplayedBook::default();
        self.touched.clear();
    }

    /// Enters a new order at the back of the queue.
    fn enter(&mut self, order: Order) {
        let Order { id, side, price, size } = order;
        self.make_room(side, price);
        let placed = match self.is_entered {
            true => self.place(side, price, size),
            false => OrderId::NONE,
        };
        self.put(
            order,
            RestingOrder { id, order: placed, remaining: size, executed: 0, arrival: 0 },
        );
    }

    /// Moves an order to another price, another size, or the other side.
    fn move_order(&mut self, order: Order, before: RestingOrder) {
        let Order { id, side, price, size } = order;
        self.unplaced.remove(&id);
        if self.queues.level_of(id).is_none_or(|location| location.0 != side) {
            self.remove(id);
            return self.enter(order);
        }
        if before.executed > EXECUTED_MAX {
            self.remove(id);
            return self.enter(order);
        }
        self.queues.remove(id);
        self.make_room(side, price);
        if self.is_entered {
            self.venue.replace(before.order, price, quantity(size));
            self.note_unprinted();
        }
        self.put(order, RestingOrder { remaining: size, ..before });
    }

    fn put(&mut self, order: Order, resting: RestingOrder) {
        self.queues.push(order.side, order.price.0, resting);
        if self.is_entered {
            self.ids.insert(resting.order, resting.id);
        }
    }

    /// Handles an order that would trade but does not. Either the event cancels the opposite orders, which
    /// have the same owner, or there is no continuous trading.
    fn make_room(&mut self, side: Side, price: Price) {
        if !self.is_entered || !self.queues.would_trade(side, price.0) {
            return;
        }
        if self.remove_canceled(side.opposite(), price) > 0 {
            self.tally.quiet_self_matches += 1;
        }
        if self.queues.would_trade(side, price.0) {
            self.suspend();
        }
    }

    /// Removes the orders that the event cancels unfilled, from the best price to this one.
    fn remove_canceled(&mut self, side: Side, price: Price) -> usize {
        let canceled = self.canceled_up_to(side, price);
        for id in &canceled {
            self.remove(*id);
        }
        canceled.len()
    }

    pub(super) fn canceled_up_to(&self, side: Side, price: Price) -> Vec<u64> {
        let is_reached = |location: (Side, u64)| {
            location.0 == side && crosses(side.opposite(), price.0, location.1)
        };
        let canceled = self.canceled.iter().copied();
        canceled.filter(|id| self.queues.level_of(*id).is_some_and(is_reached)).collect()
    }

    /// Removes the order from the queues and from the engine.
    pub(super) fn remove(&mut self, id: u64) {
        self.touched.extend(self.queues.level_of(id));
        let Some(resting) = self.queues.remove(id) else { return };
        if self.is_entered {
            self.ids.remove(&resting.order);
            self.venue.cancel(self.venue.maker, resting.order);
        }
    }

    /// Reduces the order's remainder to at most `rest`. It keeps its queue position.
    fn shrink(&mut self, id: u64, rest: u64) {
        let Some(resting) = self.queues.get_mut(id) else { return };
        if rest >= resting.remaining {
            return;
        }
        resting.remaining = rest;
        let (order, total) = (resting.order, resting.executed + rest);
        if self.is_entered {
            self.venue.amend(self.venue.maker, order, quantity(total));
        }
    }

    /// Applies a fill without matching it in the engine.
    pub(super) fn reduce(&mut self, id: u64, filled: u64) {
        self.touched.extend(self.queues.level_of(id));
        match self.queues.get(id).map(|resting| resting.remaining.saturating_sub(filled)) {
            None => (),
            Some(0) => self.remove(id),
            Some(rest) => self.shrink(id, rest),
        }
    }

    /// Enters a resting order into the engine.
    pub(super) fn place(&mut self, side: Side, price: Price, size: u64) -> OrderId {
        let placed = self.venue.place(self.venue.maker, side, price, quantity(size));
        self.note_unprinted();
        placed.unwrap_or(OrderId::NONE)
    }

    fn note_unprinted(&mut self) {
        for trade in self.venue.last_trades() {
            self.tally.unprinted.add(|| format!("{} at {}", trade.quantity, trade.price));
        }
    }
}

/// Splits off the fills that follow a trade from the rows after them.
fn leading_fills(rows: &[Row]) -> (Vec<Print>, &[Row]) {
    let fill = |row: &Row| match row.action {
        Action::Fill(fill) => Some(fill),
        _ => None,
    };
    let fills: Vec<Print> = rows.iter().map_while(fill).collect();
    let after = rows.get(fills.len()..).unwrap_or(&[]);
    (fills, after)
}
