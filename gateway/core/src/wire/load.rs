//! Detects that the gateway is under load. It then gives up a little latency for throughput: it executes the
//! orders of several connections as one batch, holds events back for the next response, and updates the views
//! in batches.

use std::time::Duration;

use tokio::time::Instant;

/// The gateway is under load after this many requests in one window: 20,000 a second.
const BUSY_REQUESTS: usize = 200;
const WINDOW: Duration = Duration::from_millis(10);
/// It then counts as under load for this long.
const BUSY_FOR: Duration = Duration::from_millis(30);

/// Counts the requests that follow those of another connection. So a lone client is no load, however fast it is.
#[derive(Debug, Default)]
pub(super) struct LoadMeter {
    /// Every request counts as one under load.
    assumes_load: bool,
    window_ends: Option<Instant>,
    requests: usize,
    last_connection: Option<u64>,
    busy_until: Option<Instant>,
}

impl LoadMeter {
    pub(super) fn new(assumes_load: bool) -> LoadMeter {
        LoadMeter { assumes_load, ..LoadMeter::default() }
    }

    pub(super) fn is_busy(&self, now: Instant) -> bool {
        self.assumes_load || self.busy_until.is_some_and(|until| now < until)
    }

    /// Counts the requests that were read from a connection at once. Returns when the load ends, if there is one.
    pub(super) fn record(
        &mut self,
        connection: u64,
        requests: usize,
        now: Instant,
    ) -> Option<Instant> {
        if self.assumes_load {
            return Some(now + BUSY_FOR);
        }
        if self.window_ends.is_none_or(|end| now >= end) {
            (self.window_ends, self.requests) = (Some(now + WINDOW), 0);
        }
        if requests > 0
            && self.last_connection.replace(connection).is_some_and(|it| it != connection)
        {
            self.requests += requests;
            if self.requests >= BUSY_REQUESTS {
                self.busy_until = Some(now + BUSY_FOR);
            }
        }
        self.busy_until.filter(|until| now < *until)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Does the load ever show in a second of these reads?
    fn is_ever_busy(connections: u64, requests: usize, interval_us: u64) -> bool {
        let (mut meter, start) = (LoadMeter::default(), Instant::now());
        (0..1_000_000 / interval_us).any(|read| {
            let now = start + Duration::from_micros(read * interval_us);
            meter.record(read % connections, requests, now).is_some()
        })
    }

    #[test]
    fn only_many_requests_of_several_connections_are_load() {
        for (connections, requests, interval_us, expected) in [
            (1, 1, 5, false),
            (1, 1_000, 100, false),
            (2, 1, 100, false),
            (64, 0, 5, false),
            (2, 1, 25, true),
            (8, 13, 160, true),
        ] {
            let found = is_ever_busy(connections, requests, interval_us);
            assert_eq!(
                found, expected,
                "{connections} connections, {requests} every {interval_us} µs"
            );
        }
    }

    #[test]
    fn the_load_ends_soon_after_the_others_have_stopped() {
        let (mut meter, now) = (LoadMeter::default(), Instant::now());
        meter.record(1, 1, now);
        assert_eq!(meter.record(2, BUSY_REQUESTS, now), Some(now + BUSY_FOR));
        assert_eq!(meter.record(2, 1, now + WINDOW / 2), Some(now + BUSY_FOR));
        assert_eq!(meter.record(2, BUSY_REQUESTS, now + BUSY_FOR), None);
    }
}
