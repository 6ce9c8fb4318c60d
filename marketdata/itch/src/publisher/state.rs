//! The state that the feed's threads share.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use bus::Waker;

use status::ItchState;

use crate::resend::ResendBuffer;
use crate::translator::Translator;

/// The messages up to the end of a command, and the book that they build.
#[derive(Debug, Default)]
pub(super) struct FeedState {
    pub(super) translator: Translator,
    pub(super) messages: ResendBuffer,
}

#[derive(Default)]
pub(super) struct Shared {
    /// Empty while the feed catches up with the log.
    state: Mutex<FeedState>,
    pub(super) metrics: Metrics,
    pub(super) waker: Waker,
    pub(super) wants_save: AtomicBool,
    pub(super) is_stopping: AtomicBool,
    /// The stop is a clean one.
    pub(super) finishes: AtomicBool,
}

impl Shared {
    pub(super) fn state(&self) -> MutexGuard<'_, FeedState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Acquire)
    }
}

/// The feed's counters and gauges.
#[derive(Debug, Default)]
pub struct Metrics {
    /// This node sends the packets.
    pub is_sending: AtomicBool,
    /// The last command that was translated, and the number of the session's last message.
    pub sequence: AtomicU64,
    pub last_message: AtomicU64,
    /// Packets of all lines: sent, omitted by `drop_percent`, and refused by the system.
    pub packets: AtomicU64,
    pub dropped_packets: AtomicU64,
    pub failed_packets: AtomicU64,
    /// Orders, trades and auction results that do not fit into ITCH.
    pub left_out: AtomicU64,
    /// Retransmission requests, by their result.
    pub resent: AtomicU64,
    pub malformed: AtomicU64,
    pub too_old: AtomicU64,
    pub too_new: AtomicU64,
    pub too_frequent: AtomicU64,
    /// Connections of the snapshot service, by their result.
    pub snapshots: AtomicU64,
    pub failed_snapshots: AtomicU64,
    problem: Mutex<Option<String>>,
}

impl Metrics {
    /// Why no packet can be sent.
    pub(super) fn problem(&self) -> MutexGuard<'_, Option<String>> {
        self.problem.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn state(&self) -> ItchState {
        ItchState {
            is_sending: self.is_sending.load(Relaxed),
            sequence: self.sequence.load(Relaxed),
            last_message: self.last_message.load(Relaxed),
            left_out: self.left_out.load(Relaxed),
            problem: self.problem().clone(),
            packets: vec![
                ("sent", self.packets.load(Relaxed)),
                ("dropped", self.dropped_packets.load(Relaxed)),
                ("failed", self.failed_packets.load(Relaxed)),
            ],
            requests: vec![
                ("resent", self.resent.load(Relaxed)),
                ("malformed", self.malformed.load(Relaxed)),
                ("too_old", self.too_old.load(Relaxed)),
                ("too_new", self.too_new.load(Relaxed)),
                ("too_frequent", self.too_frequent.load(Relaxed)),
            ],
            snapshots: vec![
                ("sent", self.snapshots.load(Relaxed)),
                ("failed", self.failed_snapshots.load(Relaxed)),
            ],
        }
    }
}

pub(super) fn count(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}
