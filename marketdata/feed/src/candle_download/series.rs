//! The download of one interval of one symbol, in pages from the newest to the oldest.

use std::collections::BTreeMap;

use marketdata::{Bar, Interval};
use protocol::{MINUTE_NS, SECOND_NS, Stamp};

use crate::candles::{CandleRequest, Page, PageError};

/// The most pages of one series.
const PAGES_MAX: usize = 12;
/// Clients wait for this many attempts at a page, if its errors are temporary.
const PAGE_TRIES: u32 = 3;
/// The pause after a failed request doubles from the first to the second.
const RETRY_PAUSE_MIN_NS: u64 = SECOND_NS / 2;
const RETRY_PAUSE_MAX_NS: u64 = MINUTE_NS;

#[derive(Debug)]
pub(super) struct Series {
    pub(super) interval: Interval,
    pub(super) request: CandleRequest,
    pub(super) bars: BTreeMap<Stamp, Bar>,
    /// The number of candles to get.
    pub(super) count: usize,
    /// When the newest page was requested.
    pub(super) requested: Stamp,
    /// Whether the interval must be built from a shorter one.
    pub(super) is_unavailable: bool,
    pub(super) is_in_flight: bool,
    has_oldest: bool,
    /// Whether the venue has rejected the last request.
    was_rejected: bool,
    pages: usize,
    failures: u32,
    retry_at: Stamp,
}

impl Series {
    pub(super) fn new(interval: Interval, request: CandleRequest) -> Series {
        Series {
            interval,
            request,
            bars: BTreeMap::new(),
            count: 0,
            requested: Stamp(0),
            is_unavailable: false,
            is_in_flight: false,
            has_oldest: false,
            was_rejected: false,
            pages: 0,
            failures: 0,
            retry_at: Stamp(0),
        }
    }

    pub(super) fn clear(&mut self) {
        *self = Series {
            is_in_flight: self.is_in_flight,
            ..Series::new(self.interval, self.request.clone())
        };
    }

    pub(super) fn oldest(&self) -> Option<Stamp> {
        self.bars.keys().next().copied()
    }

    pub(super) fn is_complete(&self) -> bool {
        self.is_unavailable
            || self.has_oldest
            || self.pages >= PAGES_MAX
            || self.bars.len() >= self.count
    }

    /// Whether candles from this time on are still to come.
    pub(super) fn lacks(&self, from: Stamp) -> bool {
        !self.is_complete() && self.oldest().is_none_or(|oldest| from < oldest)
    }

    pub(super) fn is_failing(&self) -> bool {
        self.failures >= PAGE_TRIES
    }

    pub(super) fn may_request(&self, now: Stamp) -> bool {
        !self.is_in_flight && self.retry_at <= now
    }

    /// Whether candles may be missing between the known ones and this newer page.
    pub(super) fn has_gap_before(&self, page: &Page) -> bool {
        let first = page.bars.iter().map(|bar| bar.open_stamp).min();
        self.bars.keys().next_back().is_some_and(|newest| Some(*newest) < first)
    }

    /// Adds the newest page, or the one before the oldest candle. Returns a warning.
    pub(super) fn add(&mut self, page: Page, is_older: bool) -> Option<String> {
        let interval = self.interval;
        let is_refresh = !is_older && !self.bars.is_empty();
        let oldest = self.oldest();
        let (aligned, misaligned): (Vec<Bar>, Vec<Bar>) =
            page.bars.into_iter().partition(|bar| interval.opens_at(bar.open_stamp));
        let invalid = page.rows - aligned.len();
        self.bars.extend(aligned.into_iter().map(|bar| (bar.open_stamp, bar)));
        self.failures = 0;
        self.was_rejected = false;
        if !is_refresh {
            self.pages += 1;
            // A venue may leave out the candle at `endTime`.
            self.has_oldest = page.rows + 1 < self.request.rows_max || self.oldest() == oldest;
        }
        // One such row is a bad row. Several show that the venue's periods began at other times then.
        if misaligned.len() > 1 {
            let newest = misaligned.iter().map(|bar| bar.open_stamp).max();
            self.bars.retain(|open, _| Some(*open) > newest);
            self.is_unavailable = true;
            return Some(format!(
                "{} candles of {interval} open at unusual times, so they are built from shorter ones",
                misaligned.len()
            ));
        }
        self.is_unavailable |= self.bars.is_empty();
        (invalid > 0).then(|| {
            format!("invalid candles of {interval} count as periods without trades: {invalid}")
        })
    }

    /// Returns a warning, unless the same has been said before.
    pub(super) fn fail(&mut self, error: PageError, is_older: bool, now: Stamp) -> Option<String> {
        let interval = self.interval;
        let was_failing = self.is_failing();
        let was_rejected = std::mem::take(&mut self.was_rejected);
        let cause = match error {
            // A venue may reject a time before its oldest candle. It then does so again.
            PageError::Rejected(cause) if is_older && was_rejected => {
                self.has_oldest = true;
                self.failures = 0;
                let count = self.bars.len();
                return Some(format!(
                    "the history has only the last {count} candles of {interval}: {cause}"
                ));
            }
            PageError::Rejected(cause) if is_older => {
                self.was_rejected = true;
                self.failures += 1;
                cause
            }
            // Minutes cannot be built from anything else, so they are retried.
            PageError::Rejected(cause)
                if self.bars.is_empty() && interval != Interval::Minutes1 =>
            {
                self.is_unavailable = true;
                return (interval != Interval::Seconds1).then(|| {
                    format!("candles of {interval} are built from shorter ones: {cause}")
                });
            }
            PageError::Temporary(cause) => {
                self.failures += 1;
                cause
            }
            PageError::Rejected(cause) | PageError::Lasting(cause) => {
                self.failures = PAGE_TRIES.max(self.failures + 1);
                cause
            }
        };
        let pause_ns = RETRY_PAUSE_MIN_NS.saturating_mul(2_u64.saturating_pow(self.failures - 1));
        self.retry_at = Stamp(now.0 + pause_ns.min(RETRY_PAUSE_MAX_NS));
        (self.is_failing() && !was_failing)
            .then(|| format!("candles of {interval} are missing until a retry gets them: {cause}"))
    }
}
