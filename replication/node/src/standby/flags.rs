//! State shared between the node's stages and the threads of the standby links: the engine's epochs, and a queue of
//! frames and commands for the log.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use engine::Engine;
use parking_lot::Mutex;
use protocol::epoch::{Epochs, Fence, Promote, PromotionCause};
use protocol::{Command, Envelope, Stamp};
use replication::{NodeId, ProposeError, Replication};
use status::SiteRole;

use super::messages::LogPoint;
use super::retention_holds::RetentionHolds;

/// A request may be lost on its way to the leader, so its sender repeats it. It is proposed at most this often.
const REQUEST_INTERVAL: Duration = Duration::from_millis(300);

#[derive(Debug, Default)]
pub(crate) struct SiteFlags {
    /// Not 0 if the node runs as a standby. That lasts until its next start.
    pub(crate) standby_id: AtomicU64,
    epochs: Mutex<Epochs>,
    is_fenced: AtomicBool,
    pub(crate) is_split: AtomicBool,
    /// The time of the last executed command.
    pub(super) stamp: AtomicU64,
    pub(super) wants_hash: AtomicBool,
    /// A command, and the hash of all events up to it.
    pub(super) hash: Mutex<(u64, u64)>,
    pub(super) inbox: Mutex<Inbox>,
    pub(crate) retention_holds: Mutex<RetentionHolds>,
    has_work: AtomicBool,
}

/// What waits for the first stage.
#[derive(Debug, Default)]
pub(super) struct Inbox {
    /// Whole frames of the primary.
    pub(super) frames: Vec<u8>,
    /// The end of the log, without `frames`.
    pub(super) end: LogPoint,
    /// The node is stopping or being promoted, so nothing of the primary may reach its folder any more.
    pub(super) is_closed: bool,
    request: Option<Request>,
    requested_at: Option<Instant>,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Request {
    Fence { epoch: u64, successor: u64 },
    Promote { epoch: u64, cause: PromotionCause },
}

impl SiteFlags {
    #[inline]
    pub(super) fn standby_id(&self) -> Option<u64> {
        Some(self.standby_id.load(Ordering::Acquire)).filter(|id| *id != 0)
    }

    #[inline]
    pub(crate) fn role(&self) -> SiteRole {
        if self.standby_id().is_some() {
            SiteRole::Standby
        } else if self.is_fenced.load(Ordering::Acquire) {
            SiteRole::Fenced
        } else {
            SiteRole::Primary
        }
    }

    pub(super) fn epochs(&self) -> Epochs {
        self.epochs.lock().clone()
    }

    /// Call this before the applied cursor moves, so that whoever sees a command also sees its fence.
    pub(crate) fn publish_epochs(&self, epochs: &Epochs) {
        self.epochs.lock().clone_from(epochs);
        self.is_fenced.store(epochs.fence.is_some(), Ordering::Release);
    }

    /// Call this after the applied cursor has moved. `events_hash` is `None` while events are unwritten.
    #[inline]
    pub(crate) fn publish_progress(&self, engine: &Engine, events_hash: impl Fn() -> Option<u64>) {
        self.stamp.store(engine.now().0, Ordering::Release);
        if self.wants_hash.load(Ordering::Relaxed)
            && let Some(hash) = events_hash()
        {
            self.wants_hash.store(false, Ordering::Relaxed);
            *self.hash.lock() = (engine.last_sequence().0, hash);
        }
    }

    /// Fences this site, unless it is fenced or its log has that epoch. Returns whether it was still trading.
    pub(crate) fn fence_for(&self, successor: u64) -> bool {
        let epochs = self.epochs();
        let is_needed = self.role() == SiteRole::Primary && !epochs.contains(successor);
        if is_needed {
            self.request(Request::Fence { epoch: epochs.current(), successor });
        }
        is_needed
    }

    pub(super) fn request(&self, request: Request) {
        let mut inbox = self.inbox.lock();
        if inbox.requested_at.is_none_or(|at| at.elapsed() >= REQUEST_INTERVAL) {
            inbox.request = Some(request);
            inbox.requested_at = Some(Instant::now());
            self.announce_work();
        }
    }

    pub(crate) fn close_inbox(&self) {
        self.inbox.lock().is_closed = true;
    }

    pub(crate) fn announce_work(&self) {
        self.has_work.store(true, Ordering::Release);
    }

    #[inline]
    pub(crate) fn has_work(&self) -> bool {
        self.has_work.load(Ordering::Acquire)
    }

    /// Moves the waiting frames, and then the requested command, into the log.
    pub(crate) fn deliver(&self, log: &mut dyn Replication) -> Result<()> {
        let mut inbox = self.inbox.lock();
        self.has_work.store(false, Ordering::Release);
        if !inbox.frames.is_empty() {
            log.step(NodeId::default(), &inbox.frames)?;
            inbox.frames.clear();
        }
        inbox.end = LogPoint::of_status(&log.status());
        let envelope = Envelope::INTERNAL;
        let command: Command = match inbox.request.take() {
            None => return Ok(()),
            Some(Request::Fence { epoch, successor }) => {
                Fence { envelope, epoch, successor }.into()
            }
            Some(Request::Promote { epoch, cause }) => {
                Promote { envelope, epoch, cause, complete_until: Stamp(inbox.end.stamp) }.into()
            }
        };
        let mut record = Vec::new();
        command.encode(&mut record);
        if let Err(ProposeError::Failed(error)) = log.propose(&record, 1) {
            bail!(error);
        }
        Ok(())
    }
}
