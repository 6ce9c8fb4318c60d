//! The candle history of one symbol while it is downloaded: what it needs next, and what can be served.
//!
//! Trades between the first download and the first mirrored trade would be missing. So once the mirror follows its
//! source, the newest candles are requested again. The history then ends at a candle boundary, and only mirrored
//! trades after it count.

use std::collections::BTreeMap;

use marketdata::{CandleState, Interval, MissingCandles, Past, WantedCandles};
use protocol::{MINUTE_NS, SECOND_NS, Stamp};

use super::series::Series;
use crate::candles::{Page, PageError, PageRequest};
use crate::venue::Venue;

/// The number of candles to get of each interval: as many as one `klines` request returns.
const CANDLES: usize = 1_000;
/// A series from which a longer interval is built has at most this many times more.
const FACTOR_MAX: u64 = 3;
/// The number of one-minute candles: the longest window of a ticker is seven days.
const MINUTES: usize = 7 * 24 * 60 + 2;
/// The window of the usual ticker, which begins with a full minute.
const TICKER_WINDOW_NS: u64 = (24 * 60 + 1) * MINUTE_NS;
/// How long after its end a candle is requested, so that the venue has completed it.
const CLOSE_DELAY_NS: u64 = 2 * SECOND_NS;
/// An older boundary is given up, because the views keep only so many seconds of mirrored trades.
const BOUNDARY_AGE_MAX_NS: u64 = 10 * MINUTE_NS;

/// For each interval, the time from which its candles are needed.
pub(super) type Demand = BTreeMap<Interval, Stamp>;

#[derive(Debug)]
pub(super) struct CandleHistory {
    /// From the shortest interval to the longest.
    series: Vec<Series>,
    end: Stamp,
    /// Where the history will end for good.
    boundary: Option<Stamp>,
    wanted: WantedCandles,
    /// What clients wait for.
    pub(super) demand: Demand,
    has_changed: bool,
    published: Option<Progress>,
}

/// Each change of this is published. Other pages wait for that or for a client, because each publication copies
/// the whole history.
#[derive(Debug, PartialEq, Eq)]
struct Progress {
    has_recent: bool,
    /// Whether only the failing series are incomplete.
    has_all: bool,
    is_joined: bool,
    failing: Vec<Interval>,
}

impl CandleHistory {
    pub(super) fn new(venue: &dyn Venue, symbol: &str) -> CandleHistory {
        let series = Interval::ALL.into_iter().filter_map(|interval| {
            Some(Series::new(interval, venue.candle_request(symbol, interval)?))
        });
        let mut history = CandleHistory {
            series: series.collect(),
            end: Stamp(0),
            boundary: None,
            wanted: WantedCandles::default(),
            demand: Demand::new(),
            has_changed: true,
            published: None,
        };
        history.set_counts();
        history
    }

    /// The series that the tickers and the open candles still need: seconds, a day of minutes, and a page of hours.
    /// If one fails, the nearest interval is used instead.
    pub(super) fn lacking_recent(&self, now: Stamp) -> impl Iterator<Item = &Series> {
        let mut working =
            self.series.iter().filter(|series| !series.is_unavailable && !series.is_failing());
        let seconds = working.clone().find(|series| series.interval == Interval::Seconds1);
        let minutes = working.find(|series| series.interval >= Interval::Minutes1);
        let hours = working.rfind(|series| series.interval <= Interval::Hours1);
        let day_ago = Stamp(now.0.saturating_sub(TICKER_WINDOW_NS));
        let needed = [(minutes, day_ago), (hours, Stamp::NEVER), (seconds, Stamp::NEVER)];
        needed.into_iter().filter_map(|(series, from)| series.filter(|series| series.lacks(from)))
    }

    /// The series that have not reached what is demanded.
    pub(super) fn lacking<'a>(&'a self, demand: &'a Demand) -> impl Iterator<Item = &'a Series> {
        demand.iter().filter_map(|(interval, from)| {
            self.source_of(*interval).filter(|series| series.lacks(*from))
        })
    }

    pub(super) fn incomplete(&self) -> impl Iterator<Item = &Series> {
        self.series.iter().filter(|series| !series.is_complete())
    }

    /// The series whose newest page must be requested again now.
    pub(super) fn outdated(&self, now: Stamp) -> impl Iterator<Item = &Series> {
        let due = self.boundary.map(|boundary| Stamp(boundary.0 + CLOSE_DELAY_NS));
        let seconds = self.loaded().find(|series| series.interval == Interval::Seconds1);
        let minutes = self.loaded().find(|series| series.interval >= Interval::Minutes1);
        let shortest = minutes.into_iter().chain(seconds);
        shortest.filter(move |series| due.is_some_and(|due| series.requested < due && due <= now))
    }

    pub(super) fn is_complete(&self) -> bool {
        self.incomplete().next().is_none() && (self.is_joined() || self.loaded().next().is_none())
    }

    /// Takes note of what clients wait for, and chooses the boundary once the mirror follows its source.
    pub(super) fn poll(&mut self, is_following: bool, now: Stamp) {
        for interval in Interval::ALL {
            if let Some(from) = self.wanted.take(interval) {
                add_demand(&mut self.demand, interval, from);
            }
        }
        let is_recent = |boundary: Stamp| now.0 < boundary.0 + BOUNDARY_AGE_MAX_NS;
        if self.is_joined() || self.boundary.is_some_and(is_recent) {
            return;
        }
        let shortest = self.shortest_interval().filter(|_| is_following);
        self.boundary = shortest.map(|interval| interval.next_open(now, 0));
    }

    pub(super) fn handle_sent(&mut self, interval: Interval) {
        if let Some(series) = self.series_mut(interval) {
            series.is_in_flight = true;
        }
    }

    /// Returns a warning.
    pub(super) fn handle_response(
        &mut self,
        request: &PageRequest,
        response: Result<Page, PageError>,
        now: Stamp,
    ) -> Option<String> {
        let shortest = self.shortest_interval();
        let series = self.series_mut(request.interval)?;
        series.is_in_flight = false;
        // The series has started over meanwhile.
        if request.is_older && series.bars.is_empty() {
            return None;
        }
        let warning = match response {
            Ok(page) if request.is_older => series.add(page, true),
            Ok(page) if series.has_gap_before(&page) => {
                self.start_over(request.interval);
                None
            }
            Ok(page) => {
                series.requested = request.time;
                series.add(page, false)
            }
            Err(error) => series.fail(error, request.is_older, now),
        };
        if self.shortest_interval() != shortest {
            // The open candle comes from the shortest interval, so the history reaches as far as that one.
            self.end = Interval::Seconds1.open_time(now, 0);
            self.boundary = None;
        } else if let Some(boundary) = self.boundary
            && self.outdated(Stamp::NEVER).next().is_none()
        {
            self.end = boundary;
        }
        self.set_counts();
        self.has_changed = true;
        warning
    }

    /// Returns the state for the views, if they need a new one.
    pub(super) fn poll_state(&mut self, now: Stamp) -> Option<CandleState> {
        let has_recent = self.lacking_recent(now).next().is_none();
        let is_awaited = has_recent && !self.demand.is_empty();
        if is_awaited && self.lacking(&self.demand).all(Series::is_failing) {
            self.demand.clear();
        }
        if !self.has_changed {
            return None;
        }
        let failing = self.incomplete().filter(|series| series.is_failing());
        let progress = Some(Progress {
            has_recent,
            has_all: self.incomplete().all(Series::is_failing),
            is_joined: self.is_joined(),
            failing: failing.map(|series| series.interval).collect(),
        });
        if progress == self.published && !is_awaited {
            return None;
        }
        self.published = progress;
        self.has_changed = false;
        let bars =
            self.loaded().map(|series| (series.interval, series.bars.values().copied().collect()));
        let past = self.shortest_interval().map(|_| Past::of_candles(bars.collect(), self.end));
        Some(CandleState { past, missing: self.missing(has_recent) })
    }

    fn missing(&self, has_recent: bool) -> MissingCandles {
        let mut missing =
            MissingCandles { wanted: self.wanted.clone(), ..MissingCandles::default() };
        for interval in Interval::ALL {
            let incomplete = self.source_of(interval).filter(|series| !series.is_complete());
            if !has_recent {
                missing.before.insert(interval, Stamp::NEVER);
            } else if let Some(series) = incomplete {
                missing.before.insert(interval, series.oldest().unwrap_or(Stamp::NEVER));
            }
            if incomplete.is_some_and(Series::is_failing) {
                missing.failing.push(interval);
            }
        }
        missing.is_starting = !has_recent && missing.failing.is_empty();
        missing
    }

    /// The interval's own series, or else the longest one from which it can be built.
    fn source_of(&self, interval: Interval) -> Option<&Series> {
        self.series
            .iter()
            .rfind(|series| !series.is_unavailable && interval.is_tiled_by(series.interval))
    }

    fn set_counts(&mut self) {
        for interval in Interval::ALL {
            let source = self.source_of(interval).map(|series| series.interval);
            let Some(series) = source.and_then(|source| self.series_mut(source)) else { continue };
            let count = match (interval.length_ns(), series.interval.length_ns()) {
                _ if interval == Interval::Minutes1 => MINUTES,
                (Some(built), Some(own)) => CANDLES * FACTOR_MAX.min(built / own) as usize,
                _ => CANDLES,
            };
            series.count = series.count.max(count);
        }
    }

    /// Drops what is too old to be continued. The minutes bridge a gap in the seconds, and nothing bridges theirs.
    fn start_over(&mut self, outdated: Interval) {
        for series in &mut self.series {
            if outdated != Interval::Seconds1 || series.interval == outdated {
                series.clear();
            }
        }
    }

    fn is_joined(&self) -> bool {
        self.boundary == Some(self.end)
    }

    fn shortest_interval(&self) -> Option<Interval> {
        self.loaded().next().map(|series| series.interval)
    }

    fn loaded(&self) -> impl Iterator<Item = &Series> {
        self.series.iter().filter(|series| !series.bars.is_empty())
    }

    fn series_mut(&mut self, interval: Interval) -> Option<&mut Series> {
        self.series.iter_mut().find(|series| series.interval == interval)
    }
}

pub(super) fn add_demand(demand: &mut Demand, interval: Interval, from: Stamp) {
    let earliest = demand.entry(interval).or_insert(from);
    *earliest = from.min(*earliest);
}
