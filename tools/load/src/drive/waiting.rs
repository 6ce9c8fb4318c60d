//! The load generator's wait for socket input, or for the time of the next order.

use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};

use super::LoadDriver;

/// The sleep between two polls of the sockets. It is part of every latency.
const POLL_INTERVAL: Duration = Duration::from_micros(100);

impl LoadDriver {
    pub(super) fn sleep(&self) {
        if self.options.wakes_for_responses {
            // After a failure the caller reads all sockets, and finds the cause.
            let _ = poll(&mut self.sockets(), Timespec::try_from(self.idle_time()).ok().as_ref());
        } else {
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// The time until the next order is due. If something waits for the server instead, it is the usual sleep.
    fn idle_time(&self) -> Duration {
        let is_blocked = self.receiver.in_flight >= self.options.in_flight_max as u64
            || self.connections.iter().any(|connection| !connection.out.is_empty());
        if is_blocked || self.next >= self.total {
            return POLL_INTERVAL;
        }
        Duration::from_nanos(self.schedule.intended_ns(self.next).saturating_sub(self.elapsed_ns()))
    }

    fn sockets(&self) -> Vec<PollFd<'_>> {
        let sockets = self.connections.iter().map(|connection| connection.stream.socket());
        sockets.map(|socket| PollFd::new(socket, PollFlags::IN)).collect()
    }

    /// Returns the connections that have input, with one system call.
    pub(super) fn readable(&self) -> Vec<usize> {
        let mut sockets = self.sockets();
        // TLS may hold input that the socket no longer shows.
        let is_tls = match &self.options.fix {
            Some(fix) => fix.address.is_tls(),
            None => self.options.ws.starts_with("wss"),
        };
        let reads_all = is_tls || poll(&mut sockets, Some(&Timespec::default())).is_err();
        (0..sockets.len()).filter(|at| reads_all || !sockets[*at].revents().is_empty()).collect()
    }
}
