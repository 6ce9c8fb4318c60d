//! The periods that a request for candles selects, and the candles of those periods.

use core::borrow::Borrow;
use core::ops::Range;

use protocol::{Price, Stamp};

use crate::bar::{Bar, Candle};
use crate::earlier::Earlier;
use crate::interval::Calendar;
use crate::pauses::Pauses;

/// A request for candles, in the numbers of periods.
#[derive(Debug, Clone)]
pub(crate) struct Selection {
    pub(crate) calendar: Calendar,
    /// With a start, the first `limit` periods from it are selected, otherwise the last ones before `until`.
    pub(crate) start: Option<u64>,
    pub(crate) until: u64,
    pub(crate) limit: u64,
    /// The periods that have no candle, sorted by their beginning.
    pub(crate) gaps: Vec<Range<u64>>,
}

impl Selection {
    /// Returns the selected periods, if none before `first` has a candle.
    pub(crate) fn periods(&self, first: u64) -> Periods {
        let (mut from, mut ranges) = (first.max(self.start.unwrap_or(0)), Vec::new());
        for gap in &self.gaps {
            ranges.push(from..gap.start.min(self.until));
            from = from.max(gap.end);
        }
        ranges.push(from..self.until);
        ranges.retain(|range| !range.is_empty());
        let mut left = self.limit;
        let mut take = |range: &Range<u64>| {
            let count = left.min(range.end - range.start);
            left -= count;
            count
        };
        match self.start {
            Some(_) => ranges.iter_mut().for_each(|it| it.end = it.start + take(it)),
            None => ranges.iter_mut().rev().for_each(|it| it.start = it.end - take(it)),
        }
        ranges.retain(|range| !range.is_empty());
        Periods { calendar: self.calendar, ranges }
    }
}

/// Periods of one calendar. **Invariants:** the ranges ascend, and none is empty.
#[derive(Debug)]
pub(crate) struct Periods {
    calendar: Calendar,
    ranges: Vec<Range<u64>>,
}

impl Periods {
    /// The start of the first period and the end of the last; `None` if there is none.
    pub(crate) fn span(&self) -> Option<(Stamp, Stamp)> {
        let (first, last) = (self.ranges.first()?, self.ranges.last()?);
        Some((self.calendar.open(first.start), self.calendar.open(last.end)))
    }

    /// Returns the candle of each period. `bars` have the same or a shorter interval, and `close` is the price of
    /// the last trade before them. `earlier` has the candles before the first trade.
    /// A generated candle is computed when it is taken, which can take a millisecond.
    pub(crate) fn candles(
        self,
        earlier: Option<impl Borrow<Earlier>>,
        pauses: impl Borrow<Pauses>,
        mut close: Option<Price>,
        bars: impl Iterator<Item = Bar>,
    ) -> impl Iterator<Item = Candle> {
        let Periods { calendar, ranges } = self;
        let mut bars = bars.peekable();
        let first_earlier = earlier.as_ref().and_then(|it| it.borrow().first_period(&calendar));
        ranges.into_iter().flatten().filter_map(move |index| {
            let earlier: Option<&Earlier> = earlier.as_ref().map(Borrow::borrow);
            let (open, next_open) = (calendar.open(index), calendar.open(index + 1));
            while let Some(skipped) = bars.next_if(|bar| bar.open_stamp < open) {
                close = Some(skipped.close);
            }
            let traded = core::iter::from_fn(|| bars.next_if(|bar| bar.open_stamp < next_open));
            let traded = pauses.borrow().complete(Bar::merged(traded), open, next_open);
            close = traded.map(|bar| bar.close).or(close);
            let is_earlier = first_earlier.is_some_and(|first| first <= index)
                && earlier.is_some_and(|it| open <= it.ends());
            let before = earlier.filter(|_| is_earlier).and_then(|it| it.bar(open, next_open));
            let bar = Bar::merged(before.into_iter().chain(traded));
            let bar = bar.or_else(|| {
                let close =
                    close.filter(|_| !is_earlier).or_else(|| earlier?.price_before(open))?;
                Some(Bar::without_trades(open, close))
            });
            bar.map(|bar| bar.candle(open, next_open))
        })
    }
}
