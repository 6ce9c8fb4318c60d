//! The timers of a session: Heartbeat, TestRequest, and the timeout for its response.

use std::time::Duration;

use fix::{msg_type, tag};
use tokio::time::Instant;

use super::sender::Sender;

#[derive(Debug)]
pub(super) struct Heartbeats {
    pub(super) interval: Duration,
    pub(super) last_received: Instant,
    /// The latest time at which a message is known to have been sent.
    last_sent: Instant,
    /// The number of TestRequests so far, which is the id of the last one.
    test_requests: u64,
    /// When the TestRequest that has no response yet was sent.
    tested_at: Option<Instant>,
}

impl Heartbeats {
    pub(super) const fn new(interval: Duration, now: Instant) -> Heartbeats {
        Heartbeats {
            interval,
            last_received: now,
            last_sent: now,
            test_requests: 0,
            tested_at: None,
        }
    }

    /// Handles a client's Heartbeat. Only one with the right TestReqID is a response.
    pub(super) fn handle_heartbeat(&mut self, id: Option<&[u8]>) {
        if id.and_then(fix::parse_number) == Some(self.test_requests) {
            self.tested_at = None;
        }
    }

    pub(super) fn next_timeout(&self) -> Instant {
        self.tested_at.unwrap_or(self.last_received).min(self.last_sent) + self.interval
    }

    /// Sends the message that is due.
    pub(super) fn handle_timer(&mut self, sender: &Sender, now: Instant) {
        self.last_sent = self.last_sent.max(sender.last_sent());
        let is_over = |since: Instant| now >= since + self.interval;
        if self.tested_at.is_some_and(is_over) {
            sender.log_out("No Heartbeat arrived in response to the TestRequest.");
        } else if self.tested_at.is_none() && is_over(self.last_received) {
            (self.test_requests, self.tested_at) = (self.test_requests + 1, Some(now));
            let id = self.test_requests;
            sender.send(msg_type::TEST_REQUEST, |fields| _ = fields.number(tag::TEST_REQ_ID, id));
        } else if is_over(self.last_sent) {
            sender.send(msg_type::HEARTBEAT, |_| {});
        } else {
            return;
        }
        self.last_sent = now;
    }
}
