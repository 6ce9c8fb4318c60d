//! Types that the replays share when they produce market updates instead of a report.

use cli_support::progress::Progress;
use protocol::MILLISECOND_NS;

use crate::captures::venue::Venue;

/// The tolerance for a recorder's clock being set back, or for its lines being out of order.
const JITTER_MS_MAX: u64 = 2_000;
const ROWS_PER_PROGRESS: u64 = 256;

/// An event of the exchange that a tapped venue has just processed.
pub(super) struct ReplayedEvent<'a> {
    pub(super) listing: usize,
    pub(super) time_ns: u64,
    pub(super) venue: &'a mut Venue,
    /// The reason why there is no continuous trading, if there is none.
    pub(super) lost: Option<&'static str>,
}

pub(super) type EventCallback<'a> = &'a mut dyn FnMut(ReplayedEvent<'_>);

/// Replays the next rows of a recording. Returns false at its end.
pub(super) type ReplayStep = Box<dyn FnMut(EventCallback<'_>) -> anyhow::Result<bool> + Send>;

/// The first pass over a recording, which shows its progress and finds its last time.
pub(super) struct Scan {
    progress: Progress,
    rows: u64,
    pub(super) end_ns: u64,
}

impl Scan {
    pub(super) fn new() -> Scan {
        Scan { progress: Progress::new("reading", true), rows: 0, end_ns: 0 }
    }

    pub(super) fn add(&mut self, time_ns: u64) {
        (self.rows, self.end_ns) = (self.rows + 1, self.end_ns.max(time_ns));
        if self.rows.is_multiple_of(ROWS_PER_PROGRESS) {
            self.progress.count(self.rows, "rows");
        }
    }
}

/// The latest time of a recording so far.
#[derive(Debug, Default)]
pub(super) struct Clock(u64);

impl Clock {
    pub(super) fn advance(&mut self, time_ns: u64) -> Result<(), String> {
        self.0 = self.0.max(time_ns);
        match (self.0 - time_ns) / MILLISECOND_NS {
            ..=JITTER_MS_MAX => Ok(()),
            back_ms => Err(format!(
                "the clock jumps back by {back_ms} ms; name files in order of time, or cut this one here"
            )),
        }
    }
}
