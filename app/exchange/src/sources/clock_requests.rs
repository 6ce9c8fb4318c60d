//! The requests of clients to move the clock of a recorded market, for a program that embeds the exchange.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

use marketdata::mirror::{ClockCallback, ClockRequest};
use mirror::MirrorStatus;

#[derive(Default)]
pub struct ClockRequests {
    count: AtomicU64,
    /// `None` while requests are executed.
    unanswered: Mutex<Option<Vec<ClockCallback>>>,
}

impl ClockRequests {
    pub(crate) fn handle(
        &self,
        player: &MirrorStatus,
        request: ClockRequest,
        response: ClockCallback,
    ) {
        self.count.fetch_add(1, Ordering::Relaxed);
        match &mut *self.unanswered.lock().unwrap_or_else(PoisonError::into_inner) {
            Some(unanswered) => unanswered.push(response),
            None => player.move_clock(request, response),
        }
    }

    pub fn count(&self) -> u64 {
        self.count.load(Ordering::Relaxed)
    }

    /// Leaves all later requests without a response. The caller must stop the exchange soon after the first one.
    pub fn block(&self) {
        self.unanswered.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert_default();
    }
}
