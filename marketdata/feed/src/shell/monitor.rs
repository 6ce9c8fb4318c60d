//! The periodic work for one session: it publishes counters and freshness, and decides when to read the venue's clock
//! and when to replace the secondary connection.

use std::rc::Rc;

use protocol::feed::FeedChannel;
use protocol::{FeedEvent, FeedState, MILLISECOND_NS, SECOND_NS};
use tokio::sync::Notify;

use crate::session::Session;

const INTERVAL_NS: u64 = 500 * MILLISECOND_NS;
/// While data is stale, the venue's clock is read this often: it may be our own clock that has changed.
const CLOCK_INTERVAL_NS: u64 = 5 * SECOND_NS;
/// A secondary connection that never recovers gets twice as much time with each attempt, this many times.
const DOUBLINGS_MAX: u32 = 5;

#[derive(Default)]
pub(super) struct Monitor {
    /// The signal that replaces the secondary connection, and how long its marks may be stale.
    secondary: Option<(Rc<Notify>, u64)>,
    checked_ns: u64,
    /// The last records of all sources and channels.
    published: Vec<FeedEvent>,
    clock_read_ns: u64,
    marks_stale_since: Option<u64>,
    reconnects: u32,
}

impl Monitor {
    pub(super) fn new(secondary: Option<(Rc<Notify>, u64)>) -> Monitor {
        Monitor { secondary, ..Monitor::default() }
    }

    pub(super) fn wake_ns(&self) -> u64 {
        self.checked_ns.saturating_add(INTERVAL_NS)
    }

    pub(super) fn is_due(&self, now: u64) -> bool {
        now.abs_diff(self.checked_ns) >= INTERVAL_NS
    }

    /// Appends the records that have changed. Returns whether the venue's clock should be read.
    pub(super) fn check(&mut self, session: &Session, now: u64, out: &mut Vec<FeedEvent>) -> bool {
        self.checked_ns = now;
        let channels = Vec::from_iter(session.channels(now));
        let statuses = session.sources().iter().map(|it| FeedEvent::from(it.status()));
        let records = Vec::from_iter(statuses.chain(channels.iter().map(|it| (*it).into())));
        let changed =
            records.iter().enumerate().filter(|(at, it)| self.published.get(*at) != Some(it));
        out.extend(changed.map(|it| it.1.clone()));
        self.published = records;

        let marks = channels.iter().filter(|it| it.channel == FeedChannel::Mark);
        let has = |state| marks.clone().any(|it| it.state == state);
        self.check_secondary(has(FeedState::Synced) && !has(FeedState::Stale), now);

        let reads_clock = channels.iter().any(|it| it.state == FeedState::Stale)
            && now.abs_diff(self.clock_read_ns) >= CLOCK_INTERVAL_NS;
        if reads_clock {
            self.clock_read_ns = now;
        }
        reads_clock
    }

    fn check_secondary(&mut self, are_marks_fresh: bool, now: u64) {
        let Some((reconnect, timeout_ns)) = self.secondary.as_ref().filter(|_| !are_marks_fresh)
        else {
            (self.marks_stale_since, self.reconnects) = (None, 0);
            return;
        };
        let lasted_ns = now.saturating_sub(*self.marks_stale_since.get_or_insert(now));
        if lasted_ns >= timeout_ns << self.reconnects.min(DOUBLINGS_MAX) {
            reconnect.notify_waiters();
            (self.marks_stale_since, self.reconnects) = (None, self.reconnects + 1);
        }
    }
}
