//! The history of a mirrored market from before the exchange began to follow it: the part of a recording before
//! the replay, or the candles of a live venue. It never passes through the engine, and is in no log.

mod builder;
pub(crate) mod saved;

use std::sync::Arc;

use history_files::{Blocks, RowList};
use protocol::{Price, Stamp};

use crate::bar::Bar;
use crate::interval::{Calendar, Interval};
use crate::stops::Stops;
use crate::trades::TradeRow;
pub use builder::{PastBuilder, PastLimits};

/// One instrument's history, for [`Market::set_past`](crate::Market::set_past).
#[derive(Debug, Clone)]
pub struct Past {
    pub(crate) candles: Arc<PastCandles>,
    /// The newest trades, oldest first. Their ids count from 1.
    pub(crate) trades: Vec<TradeRow>,
    pub(crate) stops: Stops,
}

/// **Invariants:** the series are sorted from the longest interval to the shortest, and none goes beyond `end`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PastCandles {
    /// The history covers the time before this.
    pub(crate) end: Stamp,
    /// The time of the last trade, or `end` if only candles are known.
    pub(crate) last_stamp: Stamp,
    pub(crate) series: Vec<Series>,
}

/// The bars of one interval. **Invariants:** they are sorted, and each begins with its period in UTC.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Series {
    pub(crate) interval: Interval,
    /// All trades from this time on are in the bars. 0 if the market has no earlier trades.
    pub(crate) from: Stamp,
    /// The end of the last complete period, or the end of the history.
    pub(crate) until: Stamp,
    pub(crate) bars: RowList<Bar>,
}

impl Past {
    /// Builds a history up to `end` from a venue's candles, which must be sorted by time and begin with their periods.
    ///
    /// The intervals were requested at different moments, so their open candles disagree. Only that of the
    /// shortest interval is used.
    pub fn of_candles(mut intervals: Vec<(Interval, Vec<Bar>)>, end: Stamp) -> Past {
        intervals.sort_by_key(|(interval, _)| core::cmp::Reverse(*interval));
        let shortest = intervals.iter().rfind(|it| !it.1.is_empty()).map(|it| it.0);
        let series = intervals.into_iter().filter_map(|(interval, mut bars)| {
            let from = bars.first()?.open_stamp;
            let until = match Some(interval) == shortest {
                true => end,
                false => bars.last()?.open_stamp.min(interval.open_time(end, 0)),
            };
            bars.retain(|bar| bar.open_stamp < until);
            Some(Series { interval, from, until, bars: bars.into_iter().collect() })
        });
        let candles = PastCandles { end, last_stamp: end, series: series.collect() };
        Past { candles: Arc::new(candles), trades: Vec::new(), stops: Stops::default() }
    }

    /// The number of all its trades, including those that are not kept. Later trades have higher ids.
    pub fn trade_count(&self) -> u64 {
        self.trades.last().map_or(0, |last| last.id.0)
    }

    pub fn last_price(&self) -> Option<Price> {
        self.candles.price_before(Stamp::NEVER)
    }
}

impl PastCandles {
    /// Whether it was made of a venue's candles. The exchange may then have older trades of its own.
    pub(crate) fn is_of_venue(&self) -> bool {
        self.last_stamp == self.end
    }

    pub(crate) fn lists(&mut self) -> impl Iterator<Item = &mut Blocks> {
        self.series.iter_mut().map(|series| series.bars.blocks())
    }

    /// Lets each series begin after the bars that were lost with a file. Returns whether there were any.
    pub(crate) fn repair(&mut self) -> bool {
        let mut lacks_bars = false;
        for series in self.series.iter_mut().filter(|series| series.bars.lost() > 0) {
            series.from = series.bars.front().map_or(series.until, |first| first.open_stamp);
            lacks_bars = true;
        }
        lacks_bars
    }

    /// Returns the first period of the calendar whose trades are all known.
    pub(crate) fn first_period(&self, calendar: &Calendar) -> Option<u64> {
        let usable = self.series.iter().filter(|series| calendar.is_tiled_by(series.interval));
        let first = usable.filter_map(|series| {
            // Of a new symbol a venue has only the open candle, which is built from shorter series.
            let first_bar = series.bars.front().map(|bar| bar.open_stamp);
            let first_traded =
                calendar.index(first_bar.or(self.is_of_venue().then_some(series.from))?);
            Some(first_traded.max(calendar.index_from(series.from)))
        });
        first.min()
    }

    /// Returns the price of the last trade before `stamp`.
    pub(crate) fn price_before(&self, stamp: Stamp) -> Option<Price> {
        let closes = self.series.iter().filter_map(|series| {
            let count = series.position(self.round_down(series, stamp));
            let bar = series.bars.get(count.checked_sub(1)?)?;
            let ends = series.interval.next_open(bar.open_stamp, 0).min(self.end);
            Some((ends, bar.close))
        });
        closes.max_by_key(|(ends, _)| *ends).map(|(_, close)| close)
    }

    /// Merges the trades from `open` until before `end`. A part that no series resolves is left out.
    pub(crate) fn bar(&self, open: Stamp, end: Stamp) -> Option<Bar> {
        let bar = self.merged(&self.series, open, end.min(self.end))?;
        Some(Bar { open_stamp: open, ..bar })
    }

    /// Takes as much as possible from the longest interval, and what remains on both sides from shorter ones.
    fn merged(&self, series: &[Series], open: Stamp, end: Stamp) -> Option<Bar> {
        let (longest, shorter) = series.split_first().filter(|_| open < end)?;
        let calendar = Calendar::new(longest.interval, 0);
        let from = calendar.open(calendar.index_from(open.max(longest.from)));
        let until = self.round_down(longest, end);
        if from >= until {
            return self.merged(shorter, open, end);
        }
        let within = longest.bars.range(longest.position(from)..longest.position(until));
        let (before, after) = (self.merged(shorter, open, from), self.merged(shorter, until, end));
        Bar::merged(before.into_iter().chain(within).chain(after))
    }

    /// Returns the latest time up to `stamp` at which a bar of the series ends.
    fn round_down(&self, series: &Series, stamp: Stamp) -> Stamp {
        match stamp.min(series.until) {
            stamp if stamp == self.end => stamp,
            stamp => series.interval.open_time(stamp, 0),
        }
    }
}

impl Series {
    /// The number of bars that begin before `stamp`.
    fn position(&self, stamp: Stamp) -> usize {
        self.bars.partition_point(|bar| bar.open_stamp < stamp)
    }
}
