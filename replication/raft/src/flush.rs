//! Flushing of the command log to disk, and the record of how far it is durable.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use store::segment::Tail;
use store::writer::Syncer;
use store::{ClusterFacts, Durable, DurableFacts, Error};

protocol::text_enum! {
    /// What a response waits for. The control block stores the index of the variant.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Durability {
        /// Nothing: the log survives the process, not the machine.
        Memory = "memory",
        /// The page cache: at most the interval is lost when the power goes, never a hole.
        Async = "async",
        /// The disk.
        Sync = "sync",
    }
}

/// How often the log is synced so that at most `interval` is lost: what is written just after a sync
/// began waits for the next one to begin and to end.
pub(crate) fn sync_period(durability: Durability, interval: Duration) -> Duration {
    match durability {
        // Only the durable position and a simulated market are left for this thread.
        Durability::Sync => FACTS_INTERVAL.max(interval / 2),
        Durability::Memory | Durability::Async => interval / 2,
    }
}

/// The durable position is stored at most this often.
pub(crate) const FACTS_INTERVAL: Duration = Duration::from_millis(100);

/// A busy writer is this far ahead of the frames that are synced, so that they share no page, not even a large one.
const WRITER_LEAD_BYTES: u32 = 16 << 10;
/// A sync waits for that lead for at most this part of its period.
const LEAD_WAIT_PART: u32 = 8;
const LEAD_WAIT_MIN: Duration = Duration::from_millis(1);

/// Returns how long a writer needs for its lead if it writes this much per period; `None` if that is too long.
fn time_for_lead(period: Duration, bytes: u64) -> Option<Duration> {
    let time = (period * WRITER_LEAD_BYTES).checked_div(bytes.try_into().unwrap_or(u32::MAX))?;
    Some(time.max(LEAD_WAIT_MIN)).filter(|time| *time <= period / LEAD_WAIT_PART)
}

/// The end of a frame.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FrameEnd {
    pub index: u64,
    pub position: u64,
    /// The last command up to there.
    pub sequence: u64,
}

impl FrameEnd {
    #[inline]
    pub(crate) fn of(tail: &Tail) -> FrameEnd {
        FrameEnd { index: tail.index, position: tail.position, sequence: tail.sequence }
    }
}

/// Makes the log durable and records the durable position.
pub(crate) struct Flusher {
    syncer: Syncer,
    durable: Mutex<Durable>,
    written: Mutex<WriteProgress>,
}

/// The last frame written, durable or not.
#[derive(Clone, Copy)]
struct WriteProgress {
    end: FrameEnd,
    /// In a cluster: the last frame known to be committed.
    committed: Option<FrameEnd>,
    /// The number of truncations. An end recorded before a truncation says nothing about the log after it.
    truncations: u64,
}

/// How far a sync has made the log durable.
#[derive(Clone, Copy)]
pub(crate) struct SyncProgress(WriteProgress);

impl Flusher {
    pub(crate) fn new(syncer: Syncer, durable: Durable, end: FrameEnd) -> Flusher {
        let written = WriteProgress { end, committed: None, truncations: 0 };
        Flusher { syncer, durable: Mutex::new(durable), written: Mutex::new(written) }
    }

    /// Records how far the writer has written.
    pub(crate) fn note_written(&self, end: FrameEnd) {
        let mut written = self.written.lock();
        assert!(end.position >= written.end.position, "the log got shorter without a cut");
        written.end = end;
    }

    /// Records how far the cluster has committed.
    pub(crate) fn note_committed(&self, end: FrameEnd) {
        let mut written = self.written.lock();
        let is_later = written.committed.is_none_or(|before| before.index <= end.index);
        assert!(is_later, "what is committed stays committed");
        written.committed = Some(end);
    }

    pub(crate) fn facts(&self) -> DurableFacts {
        *self.durable.lock().facts()
    }

    /// Makes the log durable up to what was written when this was called.
    pub(crate) fn sync(&self) -> Result<SyncProgress, Error> {
        let written = *self.written.lock();
        self.syncer.sync()?;
        Ok(SyncProgress(written))
    }

    /// Like [`Flusher::sync`], for the thread that syncs once per period. A writer would wait for a page that is being
    /// synced, so a busy one first gets time to leave it. `position` is the end of the previous sync, and is updated.
    fn sync_behind_writer(
        &self,
        period: Duration,
        position: &mut u64,
    ) -> Result<SyncProgress, Error> {
        let written = *self.written.lock();
        let before = std::mem::replace(position, written.end.position);
        let Some(time) = time_for_lead(period, position.saturating_sub(before)) else {
            return self.sync();
        };
        thread::park_timeout(time);
        self.syncer.sync_up_to(*position)?;
        Ok(SyncProgress(written))
    }

    /// Records that the log is durable up to `synced`, and the event log up to `events_position` if given. The
    /// position of a sync that preceded a truncation is ignored.
    pub(crate) fn store(
        &self,
        synced: SyncProgress,
        events_position: Option<u64>,
    ) -> Result<(), Error> {
        let mut durable = self.durable.lock();
        let before = *durable.facts();
        let mut facts = before;
        facts.events_position = events_position.unwrap_or(before.events_position);
        let SyncProgress(WriteProgress { end, committed, truncations }) = synced;
        if truncations == self.written.lock().truncations {
            facts.index = before.index.max(end.index);
            facts.position = before.position.max(end.position);
        }
        // Never above the durable index, so that the next start finds that frame in the log.
        if let (Some(cluster), Some(committed)) = (&mut facts.cluster, committed)
            && committed.index > cluster.committed_index
            && committed.index <= facts.index
        {
            cluster.committed_index = committed.index;
            cluster.committed_position = committed.position;
        }
        if facts == before { Ok(()) } else { durable.store(&facts) }
    }

    /// Lowers the recorded durable position to `end`. Call it before the log is truncated there.
    pub(crate) fn lower(&self, end: FrameEnd) -> Result<(), Error> {
        {
            let mut written = self.written.lock();
            let is_behind = written.committed.is_none_or(|committed| committed.index <= end.index);
            assert!(is_behind, "committed frames are never cut");
            written.truncations += 1;
            written.end = end;
        }
        let mut durable = self.durable.lock();
        let before = *durable.facts();
        if before.position <= end.position {
            return Ok(());
        }
        durable.store(&DurableFacts { index: end.index, position: end.position, ..before })
    }

    /// Durably stores the cluster's members.
    pub(crate) fn store_cluster(&self, cluster: ClusterFacts) -> Result<(), Error> {
        let mut durable = self.durable.lock();
        let facts = DurableFacts { cluster: Some(cluster), ..*durable.facts() };
        durable.store(&facts)
    }
}

/// A thread that flushes at an interval.
pub(crate) struct FlushThread {
    stop: Arc<AtomicBool>,
    failure: Arc<Mutex<Option<Error>>>,
    thread: Option<JoinHandle<()>>,
}

impl FlushThread {
    pub(crate) fn start(flusher: Arc<Flusher>, period: Duration) -> std::io::Result<FlushThread> {
        let stop = Arc::new(AtomicBool::new(false));
        let failure = Arc::new(Mutex::new(None));
        let (should_stop, failed) = (Arc::clone(&stop), Arc::clone(&failure));
        let run = move || {
            let mut stored = Instant::now();
            let mut due = Instant::now();
            let mut position = flusher.syncer.written();
            while !should_stop.load(Ordering::Acquire) {
                due += period;
                thread::park_timeout(due.saturating_duration_since(Instant::now()));
                let store_due = stored.elapsed() >= FACTS_INTERVAL;
                let synced = flusher.sync_behind_writer(period, &mut position);
                let flushed = synced.and_then(|end| match store_due {
                    true => flusher.store(end, None),
                    false => Ok(()),
                });
                if store_due {
                    stored = Instant::now();
                }
                // If the disk is slower than the period, missed flushes are not made up for.
                due = due.max(Instant::now().checked_sub(period).unwrap_or(due));
                if let Err(error) = flushed {
                    *failed.lock() = Some(error);
                    return;
                }
            }
        };
        let thread = thread::Builder::new().name("flush".to_owned()).spawn(run)?;
        Ok(FlushThread { stop, failure, thread: Some(thread) })
    }

    /// Takes the error that ended the thread, if any.
    pub(crate) fn take_failure(&self) -> Option<Error> {
        self.failure.lock().take()
    }
}

impl Drop for FlushThread {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
        if let Some(thread) = self.thread.take() {
            thread.thread().unpark();
            // A panic there was printed by its own hook; there is nothing to add.
            let _ = thread.join();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;
    use store::segment::{Identity, LogKind};
    use store::writer::{LogOptions, Spares};
    use store::{SimDisk, Writer};

    #[test]
    fn what_was_synced_before_a_cut_is_not_stored_after_it() {
        let (disk, folder) = (SimDisk::new(), Path::new("/log"));
        let identity = Identity { cluster: 1, node: 1 };
        let durable = Durable::create(&disk, folder, &DurableFacts::default()).unwrap();
        let mut options = LogOptions::new(LogKind::Commands, identity, protocol::COMMAND_SCHEMA);
        options.spares = Spares::Inline;
        let (writer, _) = Writer::open(disk.shared(), folder, options).unwrap();
        let end = |index| FrameEnd { index, position: 100 * index, sequence: index };
        let flusher = Flusher::new(writer.syncer(), durable, end(0));
        flusher.note_written(end(9));
        let synced = flusher.sync().unwrap();
        flusher.store(synced, None).unwrap();
        assert_eq!(flusher.facts().index, 9);
        let synced = flusher.sync().unwrap();
        flusher.lower(end(7)).unwrap();
        flusher.store(synced, None).unwrap();
        assert_eq!((flusher.facts().index, flusher.facts().position), (7, 700));
        flusher.note_written(end(8));
        let synced = flusher.sync().unwrap();
        flusher.store(synced, None).unwrap();
        assert_eq!(flusher.facts().index, 8);
    }

    #[test]
    fn a_sync_waits_only_for_a_writer_that_soon_leaves_its_pages() {
        let period = Duration::from_millis(80);
        let wait = |leads: u64| time_for_lead(period, leads * u64::from(WRITER_LEAD_BYTES));
        assert_eq!(wait(0), None);
        assert_eq!(wait(7), None);
        assert_eq!(wait(8), Some(Duration::from_millis(10)));
        assert_eq!(wait(40), Some(Duration::from_millis(2)));
        assert_eq!(wait(1 << 30), Some(LEAD_WAIT_MIN));
        assert_eq!(time_for_lead(Duration::from_micros(500), u64::MAX), None);
    }
}
