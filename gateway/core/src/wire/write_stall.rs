//! Tells a client that reads nothing from one that reads slowly.
//!
//! A full socket becomes writable only after a large part of its buffer has drained. So a write can be blocked for
//! long although the client reads all the time.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep};

/// A client that reads nothing of its pending output for this long is disconnected.
pub(super) const WRITE_STALL_MAX: Duration = Duration::from_secs(5);
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// A write that is blocked.
pub(super) struct WriteStall {
    next_check: Pin<Box<Sleep>>,
    /// The unread output at the last check.
    unread_bytes: Option<usize>,
    last_read: Instant,
}

impl WriteStall {
    pub(super) fn begin() -> WriteStall {
        let next_check = Box::pin(sleep(CHECK_INTERVAL));
        WriteStall { next_check, unread_bytes: None, last_read: Instant::now() }
    }

    /// Completes when the client's unread output has not changed for [`WRITE_STALL_MAX`].
    pub(super) fn poll_timeout(
        &mut self,
        context: &mut Context<'_>,
        unread_output: impl Fn() -> usize,
    ) -> Poll<()> {
        loop {
            ready!(self.next_check.as_mut().poll(context));
            let now = Instant::now();
            if self.is_timed_out(unread_output(), now) {
                return Poll::Ready(());
            }
            self.next_check.as_mut().reset(now + CHECK_INTERVAL);
        }
    }

    fn is_timed_out(&mut self, unread_bytes: usize, now: Instant) -> bool {
        if self.unread_bytes.replace(unread_bytes) != Some(unread_bytes) {
            self.last_read = now;
        }
        now >= self.last_read + WRITE_STALL_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_a_client_that_reads_nothing_times_out() {
        let mut stall = WriteStall::begin();
        let mut now = Instant::now();
        for unread_bytes in (1_000..2_000).rev() {
            now += Duration::from_secs(1);
            assert!(!stall.is_timed_out(unread_bytes, now));
        }
        assert!(!stall.is_timed_out(1_000, now + WRITE_STALL_MAX - CHECK_INTERVAL));
        assert!(stall.is_timed_out(1_000, now + WRITE_STALL_MAX));
    }
}
