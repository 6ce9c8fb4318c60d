//! A stage's thread: its core, the requests to it, and its notifications.

use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use bus::Waker;
use engine::Engine;
use status::WaitStrategy;
use store::SnapshotFacts;
use tracing::{error, warn};

use super::times::StageTimes;

/// A parked stage polls again after this long: ticks are due, and a wake-up may have been missed.
pub(crate) const PARK_TIMEOUT: Duration = Duration::from_millis(5);

/// One bit for each stage, set while it waits for disk space.
pub(crate) const INGEST: u8 = 1;
pub(crate) const APPLY: u8 = 2;
/// The same bits, shifted by this much, are set while the stage has space only for cancels.
const LOW_SPACE_SHIFT: u8 = 2;
/// All of those bits.
pub(crate) const FULL: u8 = 0b1111;
/// The disk hangs.
pub(crate) const HUNG: u8 = 1 << 4;
/// The data folder or the log is missing.
pub(crate) const MISSING: u8 = 1 << 5;

/// Called when events were published; it must be quick and must not wait.
pub type OnPublished = Arc<dyn Fn() + Send + Sync>;

/// State that belongs with a snapshot but not to the node. Its functions run on the snapshot thread. They may take
/// long, but must return once `stop` is set.
pub trait SnapshotObserver: Send + Sync {
    /// Returns the position of the event log at which the snapshot must be taken, if that matters. It must have been
    /// the published position.
    fn choose_position(&self, _stop: &AtomicBool) -> Option<u64> {
        None
    }

    /// Called after a snapshot was written. A failure is logged and does not stop the node.
    fn written(&self, facts: &SnapshotFacts, engine: &Engine, stop: &AtomicBool) -> Result<()>;
}

/// The thread layout of the stages.
#[derive(Clone)]
pub struct Threads {
    /// One thread for all stages, for machines with few cores. Otherwise each stage has its own.
    pub is_fused: bool,
    pub waiting: WaitStrategy,
    /// OS numbers of cores: one for the engine, or one for the first stage and a second for the engine.
    pub cores: Vec<usize>,
    /// Failing to pin a stage is an error, not a warning.
    pub strict_pinning: bool,
    /// Wakes sleeping readers.
    pub on_published: Option<OnPublished>,
    /// Saves state that belongs with a snapshot but not to the node.
    pub on_snapshot: Option<Arc<dyn SnapshotObserver>>,
    /// Where to record stage times. `None` if latency is not measured.
    pub times: Option<StageTimes>,
}

impl Threads {
    pub fn engine_core(&self) -> Option<usize> {
        self.cores.get(1).or(self.cores.first()).copied()
    }

    pub(crate) fn ingest_core(&self) -> Option<usize> {
        self.cores.first().copied().filter(|_| self.cores.len() > 1)
    }

    /// Tries each core on a thread of its own, because an isolated core is available without being listed as allowed.
    pub(crate) fn check_cores(&self) -> Result<()> {
        for &core in self.cores.iter().filter(|_| self.strict_pinning) {
            let tried = thread::spawn(move || platform::cores::pin_thread(core)).join();
            if let Ok(Err(cause)) = tried {
                bail!("cannot pin a stage to core {core}; {cause}");
            }
        }
        Ok(())
    }
}

/// The thread that runs the engine.
#[derive(Debug, Clone, Copy)]
pub struct EngineThread {
    pub name: &'static str,
    /// The kernel's id of the thread.
    pub id: u32,
    /// Producers may run the engine on their own threads too, on any core.
    pub runs_inline: bool,
}

/// Flags shared between the stages and other threads.
#[derive(Debug, Default)]
pub(crate) struct Requests {
    pub(crate) stop: AtomicBool,
    pub(crate) snapshot: AtomicBool,
    /// Set by a stage that has ended.
    pub(crate) ended: AtomicBool,
    /// The disk status: two bits for each stage, [`HUNG`] and [`MISSING`].
    pub(crate) disk: AtomicU8,
}

/// The context of a stage's thread.
#[derive(Clone)]
pub(crate) struct Stage {
    name: &'static str,
    pub(crate) core: Option<usize>,
    strict_pinning: bool,
    pub(crate) waiting: WaitStrategy,
    pub(crate) waker: Waker,
    pub(crate) requests: Arc<Requests>,
    on_published: Option<OnPublished>,
}

impl Stage {
    pub(crate) fn new(
        name: &'static str,
        core: Option<usize>,
        threads: &Threads,
        waker: &Waker,
        requests: &Arc<Requests>,
    ) -> Stage {
        Stage {
            name,
            core,
            strict_pinning: threads.strict_pinning,
            waiting: threads.waiting,
            waker: waker.clone(),
            requests: Arc::clone(requests),
            on_published: threads.on_published.clone(),
        }
    }

    /// Publishes the disk status of the stage with this bit.
    pub(crate) fn set_disk_status(&self, bit: u8, is_stalled: bool, is_low_on_space: bool) {
        let (disk, of_stage) = (&self.requests.disk, bit | bit << LOW_SPACE_SHIFT);
        let bits =
            (u8::from(is_stalled) * bit) | (u8::from(is_low_on_space) * (bit << LOW_SPACE_SHIFT));
        let before = disk.load(Ordering::Relaxed) & of_stage;
        if before != bits {
            disk.fetch_xor(before ^ bits, Ordering::Relaxed);
            if is_low_on_space && before == 0 {
                error!("the disk is full: only cancels and queries go on until there is room");
            }
        }
    }

    /// Sleeps for a while, unless work arrived in the meantime.
    pub(crate) fn park(&self, has_work: impl FnOnce() -> bool) {
        self.waker.park(has_work, PARK_TIMEOUT);
    }

    /// Wakes sleeping readers. Call it after an iteration that published something.
    pub(crate) fn notify_readers(&self) {
        if let Some(notify) = &self.on_published {
            notify();
        }
    }

    pub(crate) fn spawn<T: Send + 'static>(
        self,
        run: impl FnOnce(&Stage) -> Result<T> + Send + 'static,
    ) -> Result<JoinHandle<Result<T>>> {
        self.spawn_with_id(run).map(|(handle, _)| handle)
    }

    /// Returns once the thread is pinned, with the kernel's id of it if the system has one.
    pub(crate) fn spawn_with_id<T: Send + 'static>(
        self,
        run: impl FnOnce(&Stage) -> Result<T> + Send + 'static,
    ) -> Result<(JoinHandle<Result<T>>, Option<u32>)> {
        let (send_id, id) = mpsc::channel();
        let thread = thread::Builder::new().name(self.name.to_owned());
        let run = move || {
            self.waker.adopt_current_thread();
            let pinned = self.pin();
            // The receiver waits until this arrives.
            let _ = send_id.send(platform::cores::thread_id());
            let outcome = pinned.and_then(|()| run(&self));
            self.requests.ended.store(true, Ordering::Release);
            outcome
        };
        let handle = thread.spawn(run).context("cannot start a thread")?;
        Ok((handle, id.recv().ok().flatten()))
    }

    pub(crate) fn pin(&self) -> Result<()> {
        let Some(core) = self.core else { return Ok(()) };
        let Err(cause) = platform::cores::pin_thread(core) else { return Ok(()) };
        let what = format!("cannot pin stage {} to core {core}", self.name);
        if self.strict_pinning {
            return Err(anyhow!("{what}; {cause}"));
        }
        warn!("{what}; it runs anywhere; {cause}");
        Ok(())
    }

    pub(crate) fn is_stopped(&self) -> bool {
        self.requests.stop.load(Ordering::Acquire)
    }

    pub(crate) fn take_snapshot_request(&self) -> bool {
        self.requests.snapshot.load(Ordering::Relaxed)
            && self.requests.snapshot.swap(false, Ordering::AcqRel)
    }
}
