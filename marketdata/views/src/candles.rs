//! Candles of every interval. Only periods with trades are stored; the others are filled in when they are read,
//! unless the instrument was stopped.

use crate::bar::{Bar, Candle};
use crate::earlier::Earlier;
use crate::interval::{Calendar, Interval};
use crate::past::PastCandles;
use crate::pauses::Pauses;
use crate::periods::{Periods, Selection};
use crate::recent::Recent;
use crate::stops::Stops;
use crate::trades::TradeRow;
use core::ops::Range;
use history_files::{Blocks, RowList};
use protocol::{Price, Stamp};
use std::sync::Arc;

/// The minimum numbers of minute and hour bars: those that a seven-day ticker needs, plus a margin.
const MINUTES_MIN: usize = 7 * 24 * 60 + 60;
const HOURS_MIN: usize = 7 * 24 + 2;

/// The remaining data of the newest bar that was evicted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct EvictedBar {
    pub(crate) open_stamp: Stamp,
    pub(crate) close: Price,
}

/// One interval's newest bars, in UTC. **Invariants:** open stamps rise.
#[derive(Debug, Clone, Eq)]
pub(crate) struct Ring {
    interval: Interval,
    bars: Recent<Bar>,
    /// The end of the newest bar.
    next_open: Stamp,
    /// What was evicted when the ring was loaded.
    evicted_earlier: Option<EvictedBar>,
}

impl PartialEq for Ring {
    fn eq(&self, other: &Ring) -> bool {
        self.interval == other.interval
            && self.bars == other.bars
            && self.evicted() == other.evicted()
    }
}

impl Ring {
    pub(crate) fn new(interval: Interval, bars_max: usize) -> Ring {
        let least = match interval {
            Interval::Minutes1 => MINUTES_MIN,
            Interval::Hours1 => HOURS_MIN,
            _ => 1,
        };
        let bars = Recent::new(bars_max.max(least));
        Ring { interval, bars, next_open: Stamp(0), evicted_earlier: None }
    }

    /// Adds a bar of a shorter interval, which must not be earlier than those already added.
    pub(crate) fn add(&mut self, bar: &Bar) {
        match &mut self.bars.last {
            Some(last) if bar.open_stamp < self.next_open => last.merge(bar),
            _ => {
                let open_stamp = self.interval.open_time(bar.open_stamp, 0);
                self.push(Bar { open_stamp, ..*bar });
            }
        }
    }

    fn push(&mut self, bar: Bar) {
        self.next_open = self.interval.next_open(bar.open_stamp, 0);
        self.bars.push(bar);
    }

    fn repair(&mut self, rebuilt: &Ring) -> bool {
        // The first rebuilt bar may lack the trades before the log's beginning.
        let lacks_bars = self.bars.repair(&rebuilt.bars, 1);
        if let Some(first) = self.bars.get(0).filter(|_| lacks_bars) {
            let before = Stamp(first.open_stamp.0.saturating_sub(1));
            let open_stamp = self.interval.open_time(before, 0);
            self.evicted_earlier = Some(EvictedBar { open_stamp, close: first.open });
        }
        lacks_bars
    }

    /// Merges the bars into those of a longer interval. A period that was evicted in part counts as evicted.
    fn merged_into(&self, interval: Interval) -> Ring {
        let mut ring = Ring::new(interval, self.bars.rows_max());
        ring.evicted_earlier = self.evicted().map(|evicted| EvictedBar {
            open_stamp: interval.open_time(evicted.open_stamp, 0),
            ..evicted
        });
        for bar in self.bars.range(0..usize::MAX) {
            match &mut ring.evicted_earlier {
                Some(evicted) if evicted.open_stamp == interval.open_time(bar.open_stamp, 0) => {
                    evicted.close = bar.close;
                }
                _ => ring.add(&bar),
            }
        }
        ring
    }

    pub(crate) const fn last_bar(&self) -> Option<Bar> {
        self.bars.last
    }

    pub(crate) fn into_bars(self) -> RowList<Bar> {
        self.bars.range(0..usize::MAX).collect()
    }

    pub(crate) fn evicted(&self) -> Option<EvictedBar> {
        let evicted = self.bars.last_evicted();
        evicted
            .map(|bar| EvictedBar { open_stamp: bar.open_stamp, close: bar.close })
            .or(self.evicted_earlier)
    }
}

/// One instrument's candles.
///
/// The bar of the current second is kept separately, and enters the rings when the next second begins. So
/// most trades update one bar instead of sixteen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Candles {
    current_second: Option<Bar>,
    /// Stamp of the newest trade.
    latest: Stamp,
    rings: [Ring; Interval::ALL.len()],
    pub(crate) stops: Stops,
    pub(crate) pauses: Pauses,
    /// The candles from before the first trade.
    pub(crate) earlier: Option<Earlier>,
}

impl Candles {
    pub(crate) fn new(bars_max: usize) -> Candles {
        let rings = Interval::ALL.map(|interval| Ring::new(interval, bars_max));
        Candles {
            current_second: None,
            latest: Stamp(0),
            rings,
            stops: Stops::default(),
            pauses: Pauses::default(),
            earlier: None,
        }
    }

    /// Candles, oldest first; the last one may be unfinished. A period has none if it lies before everything that
    /// is known, if its trades are no longer kept, or if the instrument was stopped throughout.
    ///
    /// `start` and `end` select by open stamp, both inclusive. With a start, returns the first `limit` from
    /// it; without one, the last `limit` up to the end, or up to `now`. The offset is the time zone's, east
    /// of UTC. A `now` before the newest trade counts as that trade's stamp.
    pub fn candles(
        &self,
        interval: Interval,
        start: Option<Stamp>,
        end: Option<Stamp>,
        limit: usize,
        now: Stamp,
        offset_minutes: i32,
    ) -> Vec<Candle> {
        let selection = self.select(interval, (start, end), limit, now, offset_minutes);
        let source = selection.calendar.source();
        let Some((periods, needed)) = self.periods(selection) else { return Vec::new() };
        let close = self.close_before(source, needed.start);
        let bars = self.bars_from(source, needed.start);
        periods.candles(self.earlier.as_ref(), &self.pauses, close, bars).collect()
    }

    /// Like [`Candles::candles`], with copies of all that the candles are made of.
    pub(crate) fn detach(
        &self,
        selection: Selection,
        pauses: &Pauses,
    ) -> impl Iterator<Item = Candle> + Send + use<> {
        let source = selection.calendar.source();
        let detach = |(periods, needed): (Periods, Range<Stamp>)| {
            let close = self.close_before(source, needed.start);
            let bars = self.bars_from(source, needed.start);
            let bars = Vec::from_iter(bars.take_while(|bar| bar.open_stamp < needed.end));
            periods.candles(self.earlier.clone(), pauses.clone(), close, bars.into_iter())
        };
        self.periods(selection).map(detach).into_iter().flatten()
    }

    /// Returns the selected periods that have a candle, and the time whose bars they need.
    fn periods(&self, mut selection: Selection) -> Option<(Periods, Range<Stamp>)> {
        let (calendar, source) = (selection.calendar, selection.calendar.source());
        let first_traded = self.first_index(source, &calendar);
        let first_earlier = self.earlier.as_ref().and_then(|it| it.first_period(&calendar));
        let first = first_earlier.or(first_traded)?;
        let mut known_from = Stamp(0);
        if let (Some(earlier), Some(first_traded)) = (&self.earlier, first_traded)
            && self.kept_from(source).is_some()
        {
            selection.gaps.push(calendar.index(earlier.ends()).min(first_traded)..first_traded);
            selection.gaps.sort_unstable_by_key(|gap| gap.start);
            known_from = calendar.open(first_traded);
        }
        let periods = selection.periods(first);
        let (open, end) = periods.span()?;
        Some((periods, open.max(known_from)..end))
    }

    /// Converts the arguments of [`Candles::candles`] to the numbers of periods.
    pub(crate) fn select(
        &self,
        interval: Interval,
        (start, end): (Option<Stamp>, Option<Stamp>),
        limit: usize,
        now: Stamp,
        offset_minutes: i32,
    ) -> Selection {
        let (calendar, now) = (Calendar::new(interval, offset_minutes), now.max(self.latest));
        let mut gaps = self.stops.periods(&calendar);
        if let Some(Earlier::Synthetic(history)) = &self.earlier {
            gaps.extend(history.closed_periods(&calendar));
            gaps.sort_by_key(|gap| gap.start);
        }
        Selection {
            calendar,
            start: start.map(|start| calendar.index_from(start)),
            until: calendar.index(end.map_or(now, |end| end.min(now))) + 1,
            limit: limit as u64,
            gaps,
        }
    }

    /// Returns the interval in UTC of which [`Candles::candles`] makes its result, and the time from which it needs
    /// that. `None` if no period is selected.
    pub fn needed(
        &self,
        interval: Interval,
        span: (Option<Stamp>, Option<Stamp>),
        limit: usize,
        now: Stamp,
        offset_minutes: i32,
    ) -> Option<(Interval, Stamp)> {
        let selection = self.select(interval, span, limit, now, offset_minutes);
        let (from, _) = selection.periods(0).span()?;
        Some((selection.calendar.source(), from))
    }

    /// Returns the newest candle as of `now`, if there is any.
    pub fn current(&self, interval: Interval, now: Stamp, offset_minutes: i32) -> Option<Candle> {
        self.candles(interval, None, None, 1, now, offset_minutes).pop()
    }

    /// Returns the time from which all bars of an interval are kept, or `None` if no older bar is missing.
    pub(crate) fn kept_from(&self, interval: Interval) -> Option<Stamp> {
        if let Some(evicted) = self.ring(interval).evicted() {
            return Some(interval.next_open(evicted.open_stamp, 0));
        }
        match self.bars_from(interval, Stamp(0)).next() {
            _ if self.past().is_some() => None,
            Some(first) if first.first_trade.0 <= 1 => None,
            // Trades before the first one that was seen may belong to its period.
            Some(first) => Some(interval.next_open(first.open_stamp, 0)),
            None => Some(Stamp::NEVER),
        }
    }

    pub(crate) fn past(&self) -> Option<&PastCandles> {
        self.earlier.as_ref()?.past()
    }

    /// Makes `past` the source of all candles before its end. The bars of that time are dropped, so that no
    /// trade counts twice. The bars of later trades are rebuilt from those of one second.
    pub(crate) fn set_past(&mut self, past: Arc<PastCandles>) {
        // Further series of a venue may come when the seconds since their end are no longer all kept.
        if self.past().is_some_and(|known| known.is_of_venue() && known.end == past.end) {
            self.earlier = Some(Earlier::Past(past));
            return;
        }
        let from = Interval::Seconds1.open_time(past.end, 0);
        let seconds = self.ring(Interval::Seconds1).bars.range(0..usize::MAX);
        let seconds: Vec<Bar> = seconds.filter(|bar| bar.open_stamp >= from).collect();
        for ring in &mut self.rings {
            *ring = Ring::new(ring.interval, ring.bars.rows_max());
            seconds.iter().for_each(|second| ring.add(second));
        }
        self.current_second.take_if(|second| second.open_stamp < from);
        self.pauses = Pauses::default();
        self.earlier = Some(Earlier::Past(past));
    }

    /// Drops all candles, and the stops before `end`.
    pub(crate) fn clear(&mut self, end: Stamp) {
        for ring in &mut self.rings {
            *ring = Ring::new(ring.interval, ring.bars.rows_max());
        }
        self.current_second = None;
        self.stops.replace_before(end, Stops::default());
        self.pauses = Pauses::default();
        self.earlier = None;
    }

    /// Stamp of the newest trade; 0 before the first.
    pub fn latest(&self) -> Stamp {
        self.latest
    }

    /// Returns the first period whose trades are all known.
    fn first_index(&self, source: Interval, calendar: &Calendar) -> Option<u64> {
        match self.ring(source).evicted() {
            Some(evicted) => Some(calendar.index_from(source.next_open(evicted.open_stamp, 0))),
            None => Some(calendar.index(self.bars_from(source, Stamp(0)).next()?.open_stamp)),
        }
    }

    /// The kept bars that begin at `from` or later, the unfinished one included.
    pub(crate) fn bars_from(&self, interval: Interval, from: Stamp) -> impl Iterator<Item = Bar> {
        let bars = &self.ring(interval).bars;
        let (finished, newest) = self.newest(interval);
        let start = bars.partition_point(|bar| bar.open_stamp < from).min(finished);
        let newest = newest.filter(|bar| bar.open_stamp >= from);
        bars.range(start..finished).chain(newest)
    }

    /// Returns the price of the last trade before `stamp`, which is the start of a bar. `None` if unknown.
    pub(crate) fn close_before(&self, interval: Interval, stamp: Stamp) -> Option<Price> {
        let ring = self.ring(interval);
        if let Some(newest) = self.newest(interval).1.filter(|bar| bar.open_stamp < stamp) {
            return Some(newest.close);
        }
        let before = ring.bars.partition_point(|bar| bar.open_stamp < stamp);
        let bar = before.checked_sub(1).and_then(|at| ring.bars.get(at));
        bar.map(|bar| bar.close).or_else(|| {
            ring.evicted().filter(|evicted| evicted.open_stamp < stamp).map(|evicted| evicted.close)
        })
    }

    /// Returns the number of finished bars in the ring, and the bar that may still change.
    fn newest(&self, interval: Interval) -> (usize, Option<Bar>) {
        let ring = self.ring(interval);
        let Some(second) = self.current_second else {
            return (ring.bars.len(), None);
        };
        match &ring.bars.last {
            Some(last) if second.open_stamp < ring.next_open => {
                let mut bar = *last;
                bar.merge(&second);
                (ring.bars.len() - 1, Some(bar))
            }
            _ => {
                let open_stamp = interval.open_time(second.open_stamp, 0);
                (ring.bars.len(), Some(Bar { open_stamp, ..second }))
            }
        }
    }

    fn ring(&self, interval: Interval) -> &Ring {
        &self.rings[interval as usize]
    }

    pub(crate) fn apply(&mut self, row: &TradeRow) {
        let bar = Bar::of(row);
        self.latest = self.latest.max(row.stamp);
        let second_ns = protocol::SECOND_NS;
        match &mut self.current_second {
            Some(second) if row.stamp.0.saturating_sub(second.open_stamp.0) < second_ns => {
                second.merge(&bar);
            }
            _ => {
                self.finish_second();
                let open_stamp = Stamp(row.stamp.0 - row.stamp.0 % second_ns);
                self.current_second = Some(Bar { open_stamp, ..bar });
            }
        }
    }

    fn finish_second(&mut self) {
        if let Some(second) = self.current_second.take() {
            for ring in &mut self.rings {
                ring.add(&second);
            }
        }
    }

    pub(crate) fn rings(&self) -> &[Ring] {
        &self.rings
    }

    /// The order of the lists is part of the saved format.
    pub(crate) fn lists(&mut self) -> impl Iterator<Item = &mut Blocks> {
        let past = match &mut self.earlier {
            Some(Earlier::Past(past)) => Some(Arc::make_mut(past).lists()),
            _ => None,
        };
        self.rings.iter_mut().map(|ring| ring.bars.blocks()).chain(past.into_iter().flatten())
    }

    /// Like [`Candles::lists`], for a contract's prices. Their earlier history is set at each start, and is not saved.
    pub(crate) fn ring_lists(&mut self) -> impl Iterator<Item = &mut Blocks> {
        self.rings.iter_mut().map(|ring| ring.bars.blocks())
    }

    /// See [`Recent::is_sorted_by`].
    pub(crate) fn is_sorted(&self) -> bool {
        self.rings
            .iter()
            .all(|ring| ring.bars.is_sorted_by(|bar, next| bar.open_stamp < next.open_stamp))
    }

    /// Takes bars that were rebuilt from the log in place of those that were lost with a file. Returns whether bars
    /// are still missing.
    pub(crate) fn repair(&mut self, rebuilt: &Candles) -> bool {
        let mut lacks_bars = false;
        for (ring, rebuilt) in self.rings.iter_mut().zip(&rebuilt.rings) {
            lacks_bars |= ring.repair(rebuilt);
        }
        if let Some(Earlier::Past(past)) = &mut self.earlier {
            lacks_bars |= Arc::make_mut(past).repair();
        }
        lacks_bars
    }

    pub(crate) fn current_second(&self) -> Option<Bar> {
        self.current_second
    }

    pub(crate) fn last_finished_second(&self) -> Option<Bar> {
        self.ring(Interval::Seconds1).last_bar()
    }

    /// Restores the state other than the rings from a snapshot.
    pub(crate) fn restore(&mut self, latest: Stamp, current_second: Option<Bar>) {
        self.latest = latest;
        self.current_second = current_second;
    }

    /// Appends a bar from a snapshot. Returns false unless it starts exactly at a later period.
    pub(crate) fn restore_bar(&mut self, interval: u8, bar: Bar) -> bool {
        let Some(ring) = self.rings.get_mut(usize::from(interval)) else {
            return false;
        };
        let is_aligned = ring.interval.fits_saved_bar(bar.open_stamp);
        let fits = is_aligned && (ring.bars.last.is_none() || bar.open_stamp >= ring.next_open);
        if fits {
            ring.push(bar);
        }
        fits
    }

    /// Replaces loaded bars of `3d` that begin on other days than Binance's. The daily bars have the same trades.
    pub(crate) fn realign_three_days(&mut self) {
        let is_misaligned = |bar: Bar| !Interval::Days3.opens_at(bar.open_stamp);
        if self.ring(Interval::Days3).last_bar().is_some_and(is_misaligned) {
            self.rings[Interval::Days3 as usize] =
                self.ring(Interval::Days1).merged_into(Interval::Days3);
        }
        if let Some(Earlier::Past(past)) = &mut self.earlier {
            Arc::make_mut(past).series.retain(|series| {
                series.interval != Interval::Days3 || !series.bars.back().is_some_and(is_misaligned)
            });
        }
    }

    /// Sets a snapshot's evicted bar; false if there is no such interval.
    pub(crate) fn restore_evicted(&mut self, interval: u8, evicted: EvictedBar) -> bool {
        match self.rings.get_mut(usize::from(interval)) {
            Some(ring) => {
                ring.evicted_earlier = Some(evicted);
                true
            }
            None => false,
        }
    }
}
