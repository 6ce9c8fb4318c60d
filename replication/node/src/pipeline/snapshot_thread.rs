//! The background thread that takes snapshots and applies retention.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;
use store::Error;
use tracing::{error, warn};

use super::stage::{FULL, SnapshotObserver, Stage};
use crate::flags::Flags;
use crate::snapshot::retention::Urgency;
use crate::snapshot::writer::SnapshotWriter;

/// The pause before retention is tried again, beside a backup or on a full disk. It doubles up to the maximum.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60);

pub(super) struct SnapshotThread<'a> {
    pub(super) writer: &'a SnapshotWriter,
    pub(super) stage: &'a Stage,
    pub(super) flags: &'a Flags,
    pub(super) on_snapshot: Option<Arc<dyn SnapshotObserver>>,
}

impl SnapshotThread<'_> {
    pub(super) fn run(&self) -> Result<()> {
        let stage = self.stage;
        let (mut is_put_off, mut retry_at, mut pause) = (false, Instant::now(), RETRY_MIN);
        while !stage.is_stopped() {
            let (is_requested, disk) =
                (stage.take_snapshot_request(), stage.requests.disk.load(Ordering::Relaxed));
            let needs_retry = is_put_off || disk != 0;
            if disk & !FULL != 0 {
                if is_requested {
                    warn!("no snapshot: the disk is not available; try again when /readyz is 200");
                }
            } else if is_requested || needs_retry && Instant::now() >= retry_at {
                match self.work(is_requested, disk != 0) {
                    Err(error) if error.downcast_ref().is_some_and(Error::is_retryable) => {
                        error!("{error:#}")
                    }
                    is_done => is_put_off = !is_done?,
                }
                (retry_at, pause) = (Instant::now() + pause, RETRY_MAX.min(2 * pause));
            } else if !needs_retry {
                (retry_at, pause) = (Instant::now(), RETRY_MIN);
            }
            let has_work = || stage.requests.snapshot.load(Ordering::Relaxed) || stage.is_stopped();
            stage.waker.sleep(has_work, || thread::park_timeout(RETRY_MIN));
        }
        Ok(())
    }

    /// Returns false if retention is put off.
    fn work(&self, is_requested: bool, is_disk_full: bool) -> Result<bool> {
        let retention = &self.writer.retention;
        let stop = &self.stage.requests.stop;
        if is_disk_full {
            // This may make room for the snapshot, which lets more go.
            retention.run(Urgency::DiskFull, stop)?;
        }
        if is_requested || is_disk_full && retention.is_above_limit()? {
            self.take_snapshot()?;
        }
        retention.run(if is_disk_full { Urgency::DiskFull } else { Urgency::Normal }, stop)
    }

    fn take_snapshot(&self) -> Result<()> {
        let stop = &self.stage.requests.stop;
        let position =
            self.on_snapshot.as_ref().and_then(|observer| observer.choose_position(stop));
        let made = match self.writer.write_by_replay(position, stop) {
            Err(error) if error.downcast_ref().is_some_and(is_damage) => {
                error!("{error:#}; the engine pauses to write a snapshot after the damage");
                self.flags.needs_live_snapshot.store(true, Ordering::Relaxed);
                None
            }
            made => made?,
        };
        if let Some((observer, (facts, engine))) = self.on_snapshot.as_ref().zip(made)
            && let Err(error) = observer.written(&facts, &engine, stop)
            && !self.stage.is_stopped()
        {
            error!("{error:#}");
        }
        Ok(())
    }
}

fn is_damage(error: &Error) -> bool {
    matches!(error, Error::Corrupt { .. } | Error::MissingSegment { .. } | Error::Truncated { .. })
}
