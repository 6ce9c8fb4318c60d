//! Finds the gaps in a recording: the times in which a symbol has no data, although the recording goes on.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::iter::Fuse;

use anyhow::{Error, Result};
use feed::update::{Change, Detail, Listing, MarketUpdate};
use protocol::{HOUR_NS, MILLISECOND_NS, MINUTE_NS, Stamp};

use crate::part::UpdateIterator;

/// The next candle may be late by half its length, and at most by this. A local day can have 25 hours.
const CANDLE_DELAY_MAX_NS: u64 = HOUR_NS + MINUTE_NS;
/// Without candles, a gap begins after this many mean pauses without an update.
const MEAN_PAUSES: u64 = 200;
/// That timeout is at least this long for trades, for a book, and while the mean is of few pauses.
const TRADES_TIMEOUT_MIN_NS: u64 = MINUTE_NS;
const BOOK_TIMEOUT_MIN_NS: u64 = 10 * MINUTE_NS;
const FIRST_TIMEOUT_MIN_NS: u64 = HOUR_NS;
const FEW_PAUSES: u64 = 100;
/// The most updates that are read ahead in search of a symbol's next candle.
const AHEAD_MAX: usize = 1_000_000;

/// Recorded updates, with a [`Change::Gap`] at the start of each gap.
pub(crate) struct WithGaps {
    recorded: Fuse<UpdateIterator>,
    ahead: VecDeque<MarketUpdate>,
    /// The error that follows `ahead`.
    damage: Option<Error>,
    symbols: Vec<Symbol>,
    /// The times at which listings are checked. One that is not its listing's `check_at` is outdated.
    checks: BinaryHeap<Reverse<(Stamp, usize)>>,
    /// The end of the latest candle.
    candles_end: Stamp,
}

#[derive(Default)]
struct Symbol {
    timeout_min_ns: u64,
    /// The times of its updates in `ahead`.
    ahead: VecDeque<Stamp>,
    /// The time of its last update, unless that was a candle.
    last: Option<Stamp>,
    pauses: u64,
    paused_ns: u64,
    /// A gap begins at `valid_until`, unless the next update comes by `deadline`.
    valid_until: Stamp,
    deadline: Stamp,
    check_at: Option<Stamp>,
}

impl WithGaps {
    pub(crate) fn new(recorded: UpdateIterator, listings: &[Listing]) -> WithGaps {
        let symbols = listings.iter().map(|it| {
            let has_book = it.detail != Detail::Trades;
            let timeout_ns = if has_book { BOOK_TIMEOUT_MIN_NS } else { TRADES_TIMEOUT_MIN_NS };
            Symbol { timeout_min_ns: timeout_ns.max(it.candle_ns), ..Symbol::default() }
        });
        WithGaps {
            recorded: recorded.fuse(),
            ahead: VecDeque::new(),
            damage: None,
            symbols: symbols.collect(),
            checks: BinaryHeap::new(),
            candles_end: Stamp(0),
        }
    }

    /// Reads one more update into `ahead`, if there is one.
    fn read(&mut self) -> Option<()> {
        if self.damage.is_some() || self.ahead.len() == AHEAD_MAX {
            return None;
        }
        let update = self.recorded.next()?.map_err(|it| self.damage = Some(it)).ok()?;
        if !update.is_of_contract() {
            self.symbols[update.listing].ahead.push_back(update.time);
        }
        self.ahead.push_back(update);
        Some(())
    }

    fn schedule_check(&mut self, listing: usize) {
        let symbol = &mut self.symbols[listing];
        if symbol.check_at.is_none_or(|it| symbol.valid_until < it) {
            symbol.check_at = Some(symbol.valid_until);
            self.checks.push(Reverse((symbol.valid_until, listing)));
        }
    }

    fn begins_gap(&mut self, listing: usize, time: Stamp) -> bool {
        let symbol = &mut self.symbols[listing];
        let deadline = symbol.deadline;
        if symbol.check_at.take_if(|it| *it == time).is_none() {
            return false;
        }
        if time < symbol.valid_until {
            self.schedule_check(listing);
            return false;
        }
        while self.symbols[listing].ahead.is_empty()
            && self.ahead.back().is_none_or(|it| it.time <= deadline)
            && self.read().is_some()
        {}
        self.symbols[listing].ahead.front().is_none_or(|next| *next > deadline)
    }

    fn follow(&mut self, update: &MarketUpdate) {
        let (symbol, time) = (&mut self.symbols[update.listing], update.time);
        symbol.ahead.pop_front();
        if let Some(Change::Candle(candle)) = update.changes.last() {
            // The gap begins in the candle's last nanosecond, so that the next period lies completely in it.
            let end = (candle.until.max(time).0 / MILLISECOND_NS + 1) * MILLISECOND_NS - 1;
            let delay = CANDLE_DELAY_MAX_NS.min((end - time.0) / 2);
            (symbol.last, symbol.valid_until, symbol.deadline) =
                (None, Stamp(end), Stamp(end + delay));
            self.candles_end = self.candles_end.max(candle.until);
        } else {
            symbol.deadline = Stamp(time.0.saturating_add(symbol.timeout_after(time)));
            symbol.valid_until = symbol.deadline;
        }
        self.schedule_check(update.listing);
    }
}

impl Symbol {
    /// Counts the pause before an update, and returns how long the next one may last.
    fn timeout_after(&mut self, time: Stamp) -> u64 {
        if let Some(last) = self.last.replace(time).filter(|it| *it < time) {
            self.pauses += 1;
            self.paused_ns += time.min(self.deadline).0 - last.0;
        }
        let at_first = if self.pauses < FEW_PAUSES { FIRST_TIMEOUT_MIN_NS } else { 0 };
        let usual = (self.paused_ns / self.pauses.max(1)).saturating_mul(MEAN_PAUSES);
        usual.min(24 * HOUR_NS).max(at_first).max(self.timeout_min_ns)
    }
}

impl Iterator for WithGaps {
    type Item = Result<MarketUpdate>;

    fn next(&mut self) -> Option<Result<MarketUpdate>> {
        if self.ahead.is_empty() {
            self.read();
        }
        let next = self.ahead.front().map_or(self.candles_end, |it| it.time);
        while let Some(&Reverse((time, listing))) = self.checks.peek().filter(|it| it.0.0 < next) {
            self.checks.pop();
            if self.begins_gap(listing, time) {
                return Some(Ok(MarketUpdate::gap(listing, time)));
            }
        }
        let Some(update) = self.ahead.pop_front() else { return self.damage.take().map(Err) };
        if !update.is_of_contract() {
            self.follow(&update);
        }
        Some(Ok(update))
    }
}
