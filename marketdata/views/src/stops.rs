//! The times in which an instrument did not trade because of its status. They have no candles.

use core::ops::Range;
use std::collections::VecDeque;

use protocol::{InstrumentStatus, Stamp};

use crate::interval::Calendar;
use crate::trades::push_bounded;

/// The number of stops that are kept per instrument. The time of an older one has candles without trades.
const STOPS_MAX: usize = 5_000;

part! {
    pub struct Stop {
        pub from: Stamp,
        /// `NEVER` while it lasts.
        pub until: Stamp,
    }
}

/// The newest stops. **Invariants:** each begins at or after the end of the one before it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Stops(VecDeque<Stop>);

impl Stops {
    /// Begins or ends a stop if the status requires it. An auction is not a stop.
    pub(crate) fn enter(&mut self, status: InstrumentStatus, stamp: Stamp) {
        let is_stopped = status != InstrumentStatus::Trading && !status.is_auction();
        match (self.0.back_mut(), is_stopped) {
            (Some(last), false) if last.until == Stamp::NEVER => last.until = stamp.max(last.from),
            (Some(last), true) if last.until == Stamp::NEVER => {}
            (last, true) => {
                let from = last.map_or(stamp, |last| stamp.max(last.until));
                self.push(Stop { from, until: Stamp::NEVER });
            }
            (_, false) => {}
        }
    }

    /// Divides the current stop at a trade, so that its period has a candle.
    pub(crate) fn interrupt(&mut self, stamp: Stamp) {
        if self.since().is_some_and(|since| since < stamp) {
            self.enter(InstrumentStatus::Trading, stamp);
            self.enter(InstrumentStatus::Halt, stamp);
        }
    }

    /// Appends a stop. Returns false and changes nothing unless it follows the others.
    pub(crate) fn push(&mut self, stop: Stop) -> bool {
        let follows = self.0.back().is_none_or(|last| last.until <= stop.from);
        let fits = follows && stop.from <= stop.until;
        if fits {
            push_bounded(&mut self.0, stop, STOPS_MAX);
        }
        fits
    }

    /// Replaces the stops before `end` with those of a history that ends then.
    pub(crate) fn replace_before(&mut self, end: Stamp, earlier: Stops) {
        let own = core::mem::replace(self, earlier);
        for stop in own.iter().filter(|stop| stop.until > end) {
            match self.0.back_mut().filter(|last| last.until == end && stop.from <= end) {
                Some(last) => last.until = stop.until,
                None => _ = self.push(Stop { from: stop.from.max(end), until: stop.until }),
            }
        }
    }

    /// When the current stop began; `None` if the instrument is not stopped.
    pub(crate) fn since(&self) -> Option<Stamp> {
        self.0.back().filter(|last| last.until == Stamp::NEVER).map(|last| last.from)
    }

    /// Since when the instrument has not been stopped: `NEVER` while it is.
    pub(crate) fn last_end(&self) -> Stamp {
        self.0.back().map_or(Stamp(0), |last| last.until)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Stop> {
        self.0.iter()
    }

    /// Returns the numbers of the periods that lie completely within a stop, ascending.
    pub(crate) fn periods(&self, calendar: &Calendar) -> Vec<Range<u64>> {
        let within = |stop: &Stop| match stop.until {
            Stamp::NEVER => calendar.index(stop.from) + 1..u64::MAX,
            until => calendar.index(stop.from) + 1..calendar.index(until),
        };
        self.0.iter().map(within).filter(|periods| !periods.is_empty()).collect()
    }
}
