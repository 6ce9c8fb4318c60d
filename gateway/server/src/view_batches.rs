//! While events keep coming, the view thread collects them for a while instead of being woken for each.

use std::time::Duration;

use tokio::time::Instant;

const LOADED_INTERVAL: Duration = Duration::from_millis(1);
const UNWATCHED_INTERVAL: Duration = Duration::from_millis(5);
/// A long batch uses each book and account many times while it is in the CPU cache.
const UNREAD_INTERVAL: Duration = Duration::from_millis(20);
/// A query waits for the whole batch, so batches are long only if there has been none for this long.
const UNREAD_AFTER: Duration = Duration::from_millis(500);

/// Who needs the views.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Demand {
    /// A recording's player or a query waits for them now.
    pub(crate) is_awaited: bool,
    pub(crate) has_subscribers: bool,
    /// There was a query since the last batch.
    pub(crate) was_read: bool,
    pub(crate) is_under_load: bool,
}

pub(crate) struct ViewBatches {
    position: u64,
    moved_at: Instant,
    read_at: Instant,
    interval: Option<Duration>,
}

impl ViewBatches {
    pub(crate) fn new(now: Instant) -> ViewBatches {
        ViewBatches { position: 0, moved_at: now, read_at: now, interval: None }
    }

    /// Returns how long to collect the events after `position`, or `None` if the next one must wake the thread.
    pub(crate) fn next(
        &mut self,
        now: Instant,
        position: u64,
        demand: impl FnOnce() -> Demand,
    ) -> Option<Duration> {
        let last_interval = self.interval.take().unwrap_or_default();
        if position == self.position {
            return None;
        }
        if now - self.moved_at < 2 * last_interval.max(UNWATCHED_INTERVAL) {
            self.interval = self.interval_for(demand(), now);
        }
        self.position = position;
        self.moved_at = now;
        self.interval
    }

    fn interval_for(&mut self, demand: Demand, now: Instant) -> Option<Duration> {
        if demand.was_read || demand.has_subscribers {
            self.read_at = now;
        }
        if demand.is_awaited {
            None
        } else if demand.is_under_load {
            // A long batch would keep the order thread from a shared core.
            Some(LOADED_INTERVAL)
        } else if now - self.read_at >= UNREAD_AFTER {
            Some(UNREAD_INTERVAL)
        } else if demand.has_subscribers {
            None
        } else {
            Some(UNWATCHED_INTERVAL)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_are_long_only_until_somebody_needs_the_views() {
        let nobody = Demand::default();
        let loaded = Demand { is_under_load: true, ..nobody };
        for (demand, expected) in [
            (nobody, Some(UNREAD_INTERVAL)),
            (Demand { was_read: true, ..nobody }, Some(UNWATCHED_INTERVAL)),
            (loaded, Some(LOADED_INTERVAL)),
            (Demand { has_subscribers: true, ..nobody }, None),
            (Demand { has_subscribers: true, ..loaded }, Some(LOADED_INTERVAL)),
            (Demand { is_awaited: true, ..loaded }, None),
        ] {
            let mut now = Instant::now();
            let mut batches = ViewBatches::new(now);
            for position in 1..200 {
                now += batches.next(now, position, || nobody).unwrap();
            }
            assert_eq!(batches.next(now, 200, || demand), expected, "{demand:?}");
            assert_eq!(batches.next(now, 200, || nobody), None, "no further events have come");
        }
    }
}
