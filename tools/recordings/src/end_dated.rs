//! Moves the candles of a market without sessions to their own times, if they are dated by their end.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use protocol::{DAY_NS, MILLISECOND_NS, Stamp};

use crate::candle_dates::{Period, is_daily_or_longer, midnight_of_coin};

/// The candles of one listing that play before their recorded times.
#[derive(Debug, Clone)]
pub(crate) struct EndDated {
    /// The first and the last time of each such week or month, by its recorded time.
    periods: Arc<BTreeMap<Stamp, Range<Stamp>>>,
    /// The time of each candle of less than a day is its end.
    has_shorter_candles: bool,
    /// The last time of the updates so far.
    played_until: Stamp,
}

impl EndDated {
    /// `None` if no candle moves.
    pub(crate) fn new(periods: &[Period], has_shorter_candles: bool) -> Option<EndDated> {
        let mut times = BTreeMap::new();
        let mut previous: Option<(&Period, u64)> = None;
        for period in periods.iter().filter(|period| period.is_dated_by_last) {
            let end = midnight_of_coin(period.recorded).0 + DAY_NS;
            let start = match previous {
                // A local day may have 23 or 25 hours.
                Some((before, its_end)) if before.last + 1 == period.first => its_end,
                _ => end.saturating_sub(u64::from(period.last + 1 - period.first) * DAY_NS),
            };
            times.insert(period.recorded, Stamp(start)..Stamp(end - MILLISECOND_NS));
            previous = Some((period, end));
        }
        if times.is_empty() && !has_shorter_candles {
            return None;
        }
        Some(EndDated { periods: Arc::new(times), has_shorter_candles, played_until: Stamp(0) })
    }

    /// Takes the first and the last recorded time of each update in turn, and returns those at which it is played.
    /// `None` if more detailed data has been played for a part of that time.
    pub(crate) fn place(&mut self, recorded: Range<Stamp>) -> Option<Range<Stamp>> {
        let played = self.times(&recorded).unwrap_or(recorded.clone());
        if played != recorded && played.start < self.played_until {
            return None;
        }
        self.played_until = played.end;
        Some(played)
    }

    fn times(&self, recorded: &Range<Stamp>) -> Option<Range<Stamp>> {
        if recorded.is_empty() {
            return None;
        }
        if !self.has_shorter_candles || is_daily_or_longer(recorded.start, recorded.end) {
            return self.periods.get(&recorded.start).cloned();
        }
        let last = recorded.start.0.checked_sub(MILLISECOND_NS)?;
        let first = last.checked_sub(recorded.end.0 - recorded.start.0)?;
        Some(Stamp(first)..Stamp(last))
    }
}
