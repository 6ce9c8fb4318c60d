//! The LOBSTER replay: submits the messages to the engine, and keeps its book equal to the exchange's.
//!
//! A new order (type 1) becomes LIMIT GTC, a partial cancel (2) an amend, and a deletion (3) a cancel. Hidden
//! executions, crosses and halts (5 to 7) send nothing, but their rows are compared.
//!
//! What the recording lacks is treated as follows:
//!
//! - Orders that rested before the recording: row 1 is entered as one order per level, older than all others.
//! - Changes below the N-th level: when a level empties, the one behind it comes into view without a message.
//!   It is taken from the row as one order of unknown arrival, and the row counts as "equal with a level that
//!   came into view". This is accepted only on a side that was full in the previous row, and only behind all
//!   known levels.
//! - Levels that leave the view: they are canceled; when they return, they come from the row.
//! - Messages of orders whose arrival was not seen: they reduce the level's order of unknown arrival. If an
//!   aggressor fills that order in several pieces, it is first split into those pieces, and the level is
//!   re-entered in the same sequence.
//! - Levels that come into view during an aggressor: they are entered before it, and shown from their row on.
//! - Order ids that return after their deletion: ids need to be unique only within a level.
//!
//! After a mismatch the book is reloaded from the row. One error therefore affects one line, or the remaining
//! lines of one aggressor.

use super::super::report::Problems;
use super::super::venue::Venue;
use super::format::{Kind, OrderChange, Row, Step, price, quantity};
use super::judge::{BookChecker, Outcome};
use super::queues::{KnownQueues, Queue, RestingOrder};
use anyhow::Result;
use marketdata::rank;
use protocol::{Amount, Side, Stamp, notional};

/// The queues are compared with the engine's at this interval of rows, and at the end.
const QUEUES_EVERY: u64 = 10_000;

/// The counters other than those of book rows.
#[derive(Debug, Default)]
pub(super) struct Tally {
    /// Messages of types 1 to 7.
    pub(super) messages: [u64; 7],
    pub(super) executions: u64,
    pub(super) at_best: u64,
    /// Executions of orders whose arrival was seen, and those of them that were oldest.
    pub(super) seen: u64,
    pub(super) seen_oldest: u64,
    /// Executions of quantity that rested before it was seen, where that was oldest.
    pub(super) unseen_oldest: u64,
    pub(super) exceptions: Problems,
    pub(super) aggressors: u64,
    pub(super) fills_expected: u64,
    pub(super) fills_equal: u64,
    pub(super) fills_differ: Problems,
    /// Engine trades of orders that rested at the exchange without trading.
    pub(super) unprinted: Problems,
    pub(super) queues: Problems,
    pub(super) queues_compared: u64,
    /// Rows of a halt's crossed book.
    pub(super) auction_rows: u64,
}

/// The reason why the engine's book temporarily does not follow the recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Suspension {
    /// Orders may cross each other during a halt, before the auction that ends it. The replay does not
    /// run that auction: it seeds the book again afterwards.
    Auction,
    /// The row is not a valid book for continuous trading.
    Impossible,
}

pub(super) struct Replay {
    pub(super) venue: Venue,
    pub(super) queues: KnownQueues,
    pub(super) checker: BookChecker,
    pub(super) tally: Tally,
    depth: usize,
    halted: bool,
    suspended: Option<Suspension>,
}

impl Replay {
    pub(super) fn open(symbol: &str, depth: usize) -> Result<Replay> {
        let venue = Venue::open(symbol, symbol, "DOLLAR")?;
        Ok(Replay {
            venue,
            queues: KnownQueues::default(),
            checker: BookChecker::new(depth),
            tally: Tally::default(),
            depth,
            halted: false,
            suspended: None,
        })
    }

    /// Seeds the book from row 1. Of all orders in it, only that of message 1 is known.
    pub(super) fn start(&mut self, first: &Step) {
        self.note(first);
        self.seed(first);
    }

    /// One message, or the executions of one aggressor.
    pub(super) fn advance(&mut self, run: &[Step]) {
        for step in run {
            self.note(step);
        }
        match (self.suspended, run) {
            (Some(suspension), _) => run.iter().for_each(|step| self.wait(step, suspension)),
            (None, [step]) if step.execution().is_none() => self.single(step),
            (None, _) => self.run(run),
        }
    }

    /// Returns the reason why there is no continuous trading, if there is none.
    pub(super) fn lost(&self) -> Option<&'static str> {
        self.halted.then_some("trading is halted").or(self.suspended.map(|_| "the book is crossed"))
    }

    fn note(&mut self, step: &Step) {
        self.venue.at(Stamp(step.message.time.nanoseconds()));
        let kind = match step.message.kind {
            Kind::Add(_) => 0,
            Kind::Reduce(_) => 1,
            Kind::Delete(_) => 2,
            Kind::Execute(_) => 3,
            Kind::ExecuteHidden => 4,
            Kind::Cross => 5,
            Kind::Halt | Kind::Resume => 6,
        };
        self.tally.messages[kind] += 1;
        match step.message.kind {
            Kind::Halt => self.halted = true,
            Kind::Resume => self.halted = false,
            _ => (),
        }
        if step.line.is_multiple_of(QUEUES_EVERY) {
            self.compare_queues();
        }
    }

    fn single(&mut self, step: &Step) {
        match step.message.kind {
            Kind::Add(change) if self.halted && self.would_trade(change) => {
                self.suspended = Some(Suspension::Auction);
                self.tally.auction_rows += 1;
                return;
            }
            Kind::Add(change) => self.add(change, Some(change.name), step),
            Kind::Reduce(change) | Kind::Delete(change) => self.reduce(change),
            Kind::Execute(_) | Kind::ExecuteHidden | Kind::Cross | Kind::Halt | Kind::Resume => {}
        }
        let outcome = self.checker.row(&self.venue.book, step);
        self.settle(step, &outcome);
    }

    fn would_trade(&self, change: OrderChange) -> bool {
        self.queues.would_trade(change.side, change.price)
    }

    /// Adds the levels that the row shows and no message has announced. Seeds the book again after a mismatch.
    pub(super) fn settle(&mut self, step: &Step, outcome: &Outcome) {
        match outcome {
            Outcome::Mismatch => return self.seed(step),
            Outcome::Equal => (),
            Outcome::Revealed(levels) => {
                for &(side, price, size) in levels {
                    self.add(OrderChange { name: 0, side, price, size }, None, step);
                }
            }
        }
        self.drop_below_window(&step.row);
    }

    /// Removes the orders behind the last level of a full row, because the recording no longer covers them.
    fn drop_below_window(&mut self, row: &Row) {
        for side in [Side::Buy, Side::Sell] {
            let Some(&(last, _)) = row.side(side).last() else { continue };
            if row.side(side).len() < self.depth {
                continue;
            }
            let behind = |price: &u64| rank(side, *price) > rank(side, last);
            let levels = self.queues.levels(side).rev().map(|(price, _)| price);
            let behind: Vec<u64> = levels.take_while(behind).collect();
            for price in behind {
                self.cancel_level(side, price);
            }
        }
    }

    pub(super) fn cancel_level(&mut self, side: Side, price: u64) -> Queue {
        let queue = self.queues.remove_level(side, price);
        for resting in &queue {
            self.venue.cancel(self.venue.maker, resting.order);
        }
        queue
    }

    /// Empties the book and fills it from a row.
    pub(super) fn seed(&mut self, step: &Step) {
        self.venue.cancel_all();
        self.queues = KnownQueues::default();
        self.checker.reset(&step.row);
        self.suspended = (!step.row.is_possible()).then_some(Suspension::Impossible);
        if self.suspended.is_some() {
            return;
        }
        let added = match step.message.kind {
            Kind::Add(change) => Some(change),
            _ => None,
        };
        for side in [Side::Buy, Side::Sell] {
            for &(price, size) in step.row.side(side) {
                let seen = added.filter(|it| it.side == side && it.price == price);
                let seen_size = seen.map_or(0, |it| it.size.min(size));
                if size > seen_size {
                    self.add(
                        OrderChange { name: 0, side, price, size: size - seen_size },
                        None,
                        step,
                    );
                }
                if let Some(seen) = seen {
                    self.add(OrderChange { size: seen_size, ..seen }, Some(seen.name), step);
                }
            }
        }
    }

    fn wait(&mut self, step: &Step, suspension: Suspension) {
        match suspension {
            Suspension::Auction => self.tally.auction_rows += 1,
            Suspension::Impossible => self.checker.reject(&self.venue.book, step),
        }
        if step.row.is_possible() {
            self.seed(step);
        }
    }

    /// Enters a resting order; without a name its arrival was not seen.
    pub(super) fn add(&mut self, change: OrderChange, name: Option<i64>, step: &Step) {
        let maker = self.venue.maker;
        let order =
            self.venue.place(maker, change.side, price(change.price), quantity(change.size));
        for trade in self.venue.last_trades() {
            let (price, quantity) = (trade.price, trade.quantity);
            self.tally.unprinted.add(|| format!("line {}: {quantity} at {price}", step.line));
        }
        if let Some(order) = order {
            let resting = RestingOrder { name, order, remaining: change.size, executed: 0 };
            self.queues.add(change.side, change.price, resting);
        }
    }

    /// Takes the size off the order, or off unseen quantity where the order is not known.
    pub(super) fn reduce(&mut self, change: OrderChange) {
        let mut size = change.size;
        while size > 0 {
            let reduced = self.queues.reduce(change.side, change.price, change.name, size);
            // Nothing is left at that price. The comparison with the row will report it.
            let Some((now, taken)) = reduced else { return };
            match now.remaining {
                0 => self.venue.cancel(self.venue.maker, now.order),
                rest => {
                    self.venue.amend(self.venue.maker, now.order, quantity(now.executed + rest))
                }
            }
            size -= taken;
        }
    }

    /// Compares every queue with the engine's: the same orders, with the same remainders, in the same order.
    pub(super) fn compare_queues(&mut self) {
        for side in [Side::Buy, Side::Sell] {
            for (level, queue) in self.queues.levels(side) {
                let expected = queue.iter().map(|it| (it.order, quantity(it.remaining)));
                self.tally.queues_compared += 1;
                if !expected.eq(self.venue.queue(side, price(level))) {
                    self.tally.queues.add(|| format!("{side} {}", price(level)));
                }
            }
        }
    }

    /// Returns the expected holds of the open orders, in base and quote.
    pub(super) fn held(&self) -> (Amount, Amount) {
        let orders = |side| {
            let levels = self.queues.levels(side);
            levels.flat_map(|(at, queue)| queue.iter().map(move |it| (at, it.remaining)))
        };
        let base = orders(Side::Sell).map(|(_, size)| Amount::from(quantity(size)));
        let quote = orders(Side::Buy).map(|(at, size)| notional(price(at), quantity(size)));
        (base.sum(), quote.sum())
    }
}
