//! Syncs of a log's segments, from the writer's thread or another.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::segment_file::SegmentFile;
use super::write_behind::WriteBehind;
use crate::error::Error;
use crate::options::{Backing, LogOptions};
use crate::recovery::LastSegment;
use crate::storage::Storage;

/// Makes a log durable from another thread than the writer's.
#[derive(Clone)]
pub struct Syncer {
    pub(super) syncing: Arc<SyncState>,
}

impl Syncer {
    /// Makes everything written before this call durable, and returns the durable position.
    ///
    /// `Error::NoSpace`: cached frames could not be written; try again when there is room. Any other
    /// error stops the writer too and must stop the node: it is never retried.
    pub fn sync(&self) -> Result<u64, Error> {
        self.syncing.sync(None)
    }

    /// Like [`Syncer::sync`], but only up to `position`, which is the end of a frame. It keeps off the later pages, so
    /// a writer that has moved on to those does not wait.
    pub fn sync_up_to(&self, position: u64) -> Result<u64, Error> {
        self.syncing.sync(Some(position))
    }

    /// What the writer has written, durable or not.
    pub fn written(&self) -> u64 {
        self.syncing.written.load(Ordering::Acquire)
    }
}

/// State shared by the writer and its syncers.
pub(super) struct SyncState {
    storage: Arc<dyn Storage>,
    directory: PathBuf,
    backing: Backing,
    /// Advanced by the writer after each write. Data below it is in the files of `state`, or queued in `behind`.
    pub(super) written: AtomicU64,
    /// On disk up to here. Advanced only while `sync_lock` is held.
    pub(super) durable: AtomicU64,
    stopped: AtomicBool,
    /// One sync at a time.
    sync_lock: Mutex<()>,
    state: Mutex<UnsyncedFiles>,
    behind: Option<Arc<WriteBehind>>,
}

struct UnsyncedFiles {
    /// Full segments that have not been synced since.
    closed: Vec<Arc<SegmentFile>>,
    current: Arc<SegmentFile>,
    /// A new segment's name is not durable yet.
    names_changed: bool,
}

impl SyncState {
    pub(super) fn new(
        storage: &Arc<dyn Storage>,
        directory: &Path,
        options: &LogOptions,
        last: &LastSegment,
        behind: Option<Arc<WriteBehind>>,
    ) -> SyncState {
        let position = last.tail.position;
        let state = UnsyncedFiles {
            closed: Vec::new(),
            current: SegmentFile::of(last),
            names_changed: false,
        };
        SyncState {
            storage: Arc::clone(storage),
            directory: directory.to_owned(),
            backing: options.backing,
            written: AtomicU64::new(position),
            durable: AtomicU64::new(position),
            stopped: AtomicBool::new(false),
            sync_lock: Mutex::new(()),
            state: Mutex::new(state),
            behind,
        }
    }

    fn lock(&self) -> MutexGuard<'_, UnsyncedFiles> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Full segments that wait to be synced.
    pub(super) fn unsynced_segments(&self) -> usize {
        self.lock().closed.len()
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.stopped.load(Ordering::Acquire)
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        if self.is_stopped() { Err(Error::Stopped) } else { Ok(()) }
    }

    pub(super) fn stop_if_fatal(&self, error: &Error) {
        if error.is_fatal() {
            self.stopped.store(true, Ordering::Release);
        }
    }

    pub(super) fn roll_over(&self, next: &Arc<SegmentFile>) {
        let mut state = self.lock();
        let full = std::mem::replace(&mut state.current, Arc::clone(next));
        if self.backing == Backing::File {
            // Stays open until it is synced.
            state.closed.push(full);
            state.names_changed = true;
        }
    }

    /// Records that the log now ends at `position` in `current`. Files that needed a sync still need one.
    pub(super) fn truncate(&self, current: &Arc<SegmentFile>, position: u64) {
        let _guard = self.sync_lock.lock().unwrap_or_else(PoisonError::into_inner);
        let mut state = self.lock();
        let old = std::mem::replace(&mut state.current, Arc::clone(current));
        state.closed.push(old);
        self.durable.fetch_min(position, Ordering::Release);
        self.written.store(position, Ordering::Release);
    }

    pub(super) fn sync(&self, limit: Option<u64>) -> Result<u64, Error> {
        self.check()?;
        let _guard = self.sync_lock.lock().unwrap_or_else(PoisonError::into_inner);
        // Another sync may have failed while this one waited for the lock.
        self.check()?;
        let written = self.written.load(Ordering::Acquire).min(limit.unwrap_or(u64::MAX));
        if let Some(behind) = &self.behind {
            behind.store_up_to(written).inspect_err(|error| self.stop_if_fatal(error))?;
        }
        let Some(job) = self.take_job(written) else {
            return Ok(self.durable.load(Ordering::Acquire));
        };
        if self.backing == Backing::File {
            self.sync_files(&job, limit.map(|_| written))
                .inspect_err(|error| self.stop_if_fatal(error))?;
        }
        Ok(self.durable.fetch_max(written, Ordering::AcqRel).max(written))
    }

    /// Takes the pending sync work. Its files hold everything below `written`, because the writer registers a
    /// new segment before writing to it.
    fn take_job(&self, written: u64) -> Option<UnsyncedFiles> {
        let mut state = self.lock();
        let durable = self.durable.load(Ordering::Acquire);
        if written <= durable && state.closed.is_empty() && !state.names_changed {
            return None;
        }
        Some(UnsyncedFiles {
            closed: std::mem::take(&mut state.closed),
            current: Arc::clone(&state.current),
            names_changed: std::mem::take(&mut state.names_changed),
        })
    }

    fn sync_files(&self, job: &UnsyncedFiles, below: Option<u64>) -> Result<(), Error> {
        for segment in &job.closed {
            segment.sync(None)?;
        }
        if job.names_changed {
            let synced = self.storage.sync_directory(&self.directory);
            synced.map_err(Error::sync(&self.directory))?;
        }
        job.current.sync(below)
    }
}
