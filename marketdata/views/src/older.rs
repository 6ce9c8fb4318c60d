//! Candle requests that reach further back than the bars in memory. The bars in memory are copied, and older
//! bars from another source are prepended.

use core::ops::Range;

use protocol::{Price, Stamp};

use crate::bar::{Bar, Candle};
use crate::candles::Candles;
use crate::earlier::Earlier;
use crate::interval::Interval;
use crate::pauses::Pauses;
use crate::periods::{Periods, Selection};

/// A page of requested candles whose older bars are still missing.
#[derive(Debug)]
pub struct CandlePage {
    selection: Selection,
    earlier: Option<Earlier>,
    pauses: Pauses,
    /// Bars before this time are missing.
    kept_from: Stamp,
    kept: Vec<Bar>,
    /// A venue's history replaces the older bars of this time.
    replaced: Range<Stamp>,
}

impl Candles {
    /// Returns a page for the same request as [`Candles::candles`], or `None` if it needs no older bars.
    pub fn older_page(
        &self,
        interval: Interval,
        span: (Option<Stamp>, Option<Stamp>),
        limit: usize,
        now: Stamp,
        offset_minutes: i32,
    ) -> Option<CandlePage> {
        let selection = self.select(interval, span, limit, now, offset_minutes);
        let (calendar, source) = (selection.calendar, selection.calendar.source());
        let replaced = self.past().filter(|past| past.is_of_venue()).map(|past| {
            let end = source.open_time(past.end, 0);
            past.first_period(&calendar).map_or(end, |first| calendar.open(first))..end
        });
        let (complete_from, kept_from) = match (self.kept_from(source), &replaced) {
            (Some(kept_from), _) => (kept_from, kept_from),
            (None, Some(replaced)) => (replaced.start, replaced.end),
            (None, None) => return None,
        };
        selection.periods(0).span().filter(|(open, _)| *open < complete_from)?;
        // The page ends latest if it begins with the first bar that is kept.
        let latest = selection.periods(calendar.index(kept_from)).span();
        let end = latest.map_or(kept_from, |(_, end)| end);
        let kept = self.bars_from(source, kept_from).take_while(|bar| bar.open_stamp < end);
        Some(CandlePage {
            selection,
            earlier: self.earlier.clone(),
            pauses: self.pauses.clone(),
            kept_from,
            kept: kept.collect(),
            replaced: replaced.unwrap_or_default(),
        })
    }
}

impl CandlePage {
    /// Bars of this interval or a finer one fill the periods.
    pub fn source(&self) -> Interval {
        self.selection.calendar.source()
    }

    /// Trades before this moment are missing.
    pub const fn kept_from(&self) -> Stamp {
        self.kept_from
    }

    /// Returns the time range whose bars are missing, end excluded. `first` is the stamp of the first trade in
    /// the other source. `None` if there is nothing older.
    pub fn missing(&self, first: Option<Stamp>) -> Option<(Stamp, Stamp)> {
        let (open, end) = self.periods(Some(first?))?.span()?;
        (open < self.kept_from).then_some((open, end.min(self.kept_from)))
    }

    /// Returns all candles. `close` is the last price before the missing range, and `older` are its bars.
    pub fn whole(self, first: Option<Stamp>, close: Option<Price>, older: Vec<Bar>) -> Vec<Candle> {
        let first = first.or_else(|| self.kept.first().map(|bar| bar.open_stamp));
        let Some(periods) = self.periods(first) else { return Vec::new() };
        let older = older.into_iter().filter(|bar| !self.replaced.contains(&bar.open_stamp));
        periods
            .candles(self.earlier.as_ref(), &self.pauses, close, older.chain(self.kept))
            .collect()
    }

    fn periods(&self, first_trade: Option<Stamp>) -> Option<Periods> {
        let calendar = &self.selection.calendar;
        let first = self.earlier.as_ref().and_then(|it| it.first_period(calendar));
        let first = first.into_iter().chain(first_trade.map(|it| calendar.index(it))).min()?;
        Some(self.selection.periods(first))
    }
}
