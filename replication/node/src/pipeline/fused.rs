//! Both stages on one thread. While that thread sleeps, a producer of the same process may run them inline:
//! executing a few commands is faster than waking a thread (docs/internals/decisions/pipeline.md). A producer that polls
//! can take them over, and the thread then sleeps until it gets them back.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, TryLockError};
use std::thread::{self, Thread};

use anyhow::{Result, anyhow};
use bus::InlineRunner;
use platform::cores;

use super::apply::Apply;
use super::idle::IdleWaiter;
use super::ingest::Ingest;
use super::stage::{APPLY, INGEST, Stage};

/// **Invariants:** the stage's thread holds the lock unless it sleeps; other threads only try to lock it. If the stage
/// has a core, the stages run only on threads that are pinned to it.
pub(super) struct FusedStages {
    stage: Stage,
    /// `None` after the stage's thread has ended.
    stages: Mutex<Option<Box<Stages>>>,
    thread: OnceLock<Thread>,
    /// A [`PolledStages`] runs them, on the thread with this id.
    is_taken_over: AtomicBool,
    poller_id: AtomicU32,
}

struct Stages {
    ingest: Ingest,
    apply: Apply,
    /// The error of an inline run. The stage's thread ends with it, and no further iteration runs.
    failure: Option<anyhow::Error>,
}

impl FusedStages {
    pub(super) fn new(ingest: Ingest, apply: Apply, stage: Stage) -> Arc<FusedStages> {
        Arc::new(FusedStages {
            stage,
            stages: Mutex::new(Some(Box::new(Stages { ingest, apply, failure: None }))),
            thread: OnceLock::new(),
            is_taken_over: AtomicBool::new(false),
            poller_id: AtomicU32::new(0),
        })
    }

    /// Runs the stage's thread until it is stopped or an iteration fails.
    pub(super) fn run(&self) -> Result<(Ingest, Apply)> {
        self.thread.get_or_init(thread::current);
        let mut idle = IdleWaiter::new(self.stage.waiting, true);
        loop {
            let mut held = self.lock()?;
            let mut stages = held.take().expect("only this thread takes the stages");
            self.poll_until_idle(&mut stages, &mut idle)?;
            if self.stage.is_stopped() {
                return Ok((stages.ingest, stages.apply));
            }
            if self.is_taken_over() {
                cores::unpin_thread();
                *held = Some(stages);
                drop(held);
                self.wait_for_hand_back()?;
                continue;
            }
            // This closure owns the guard, so the lock is released before the thread sleeps.
            let has_work = move || held.insert(stages).ingest.has_work() || self.stage.is_stopped();
            self.stage.park(has_work);
        }
    }

    /// Polls until it is time to sleep or to stop.
    fn poll_until_idle(&self, stages: &mut Stages, idle: &mut IdleWaiter) -> Result<()> {
        if let Some(failure) = stages.failure.take() {
            return Err(failure);
        }
        let mut sequence = stages.ingest.committed().sequence;
        while !self.stage.is_stopped() && !self.is_taken_over() {
            if stages.poll(&self.stage)? {
                let before = std::mem::replace(&mut sequence, stages.ingest.committed().sequence);
                idle.busy();
                idle.record_commands(sequence - before);
            } else if idle.wait() {
                break;
            }
        }
        Ok(())
    }

    /// Producers do not know of this sleep, so none of them spends a system call on a wake-up.
    fn wait_for_hand_back(&self) -> Result<()> {
        while self.is_taken_over() {
            thread::park();
        }
        self.stage.pin()
    }

    fn lock(&self) -> Result<MutexGuard<'_, Option<Box<Stages>>>> {
        let panicked = |_| anyhow!("a stage panicked: this is a bug; the data folder is intact");
        self.stages.lock().map_err(panicked)
    }

    fn is_taken_over(&self) -> bool {
        self.is_taken_over.load(Ordering::SeqCst)
    }

    /// The kernel's id of the thread that has taken the stages over.
    pub(super) fn poller_id(&self) -> Option<u32> {
        self.is_taken_over().then(|| self.poller_id.load(Ordering::Relaxed))
    }

    #[inline]
    fn may_run_here(&self) -> bool {
        self.stage.core.is_none() || self.stage.core == cores::pinned_core()
    }

    /// Moves the stages to the calling thread. Returns `None` if they have a core to which it is not pinned.
    pub(super) fn take_over(self: Arc<Self>) -> Option<PolledStages> {
        if !self.may_run_here() {
            return None;
        }
        self.poller_id.store(cores::thread_id().unwrap_or(0), Ordering::Relaxed);
        let was_taken_over = self.is_taken_over.swap(true, Ordering::SeqCst);
        assert!(!was_taken_over, "two threads poll the stages");
        self.stage.waker.wake();
        // Waits until the stage's thread has let go.
        drop(self.lock());
        Some(PolledStages(self))
    }

    pub(super) fn hand_back(&self) {
        if self.is_taken_over.swap(false, Ordering::SeqCst)
            && let Some(thread) = self.thread.get()
        {
            thread.unpark();
        }
    }

    /// Runs one iteration, unless another thread is running one.
    #[inline]
    fn try_poll(&self) -> Iteration {
        let mut held = match self.stages.try_lock() {
            Ok(held) => held,
            Err(TryLockError::WouldBlock) => return Iteration::WorkRemains,
            // An inline run has panicked, which may have ended only the task of one connection.
            Err(TryLockError::Poisoned(_)) => return Iteration::Ended,
        };
        let Some(stages) = held.as_mut().filter(|stages| stages.failure.is_none()) else {
            return Iteration::Ended;
        };
        stages.failure = stages.poll(&self.stage).err();
        let Stages { ingest, apply, failure } = &**stages;
        if failure.is_some() {
            Iteration::Ended
        } else if ingest.is_stalled() || apply.is_stalled() || ingest.has_work() {
            Iteration::WorkRemains
        } else {
            Iteration::Done
        }
    }
}

/// The result of an iteration on a producer's thread.
#[derive(PartialEq, Eq)]
enum Iteration {
    Done,
    WorkRemains,
    /// The stages have failed or stopped.
    Ended,
}

impl InlineRunner for FusedStages {
    fn poll_once(&self) -> bool {
        self.may_run_here() && self.try_poll() == Iteration::Done
    }
}

/// The stages of a node, for the thread that has taken them over. Nothing is executed unless it polls them, or a producer
/// runs them inline. The node's own thread goes on when this is dropped.
pub struct PolledStages(Arc<FusedStages>);

impl PolledStages {
    /// Sequences the commands in all rings, executes them, and publishes their events.
    pub fn poll(&mut self) {
        assert!(self.0.may_run_here(), "the engine has left its core");
        if self.0.try_poll() == Iteration::Ended {
            // The node's thread reports the failure.
            self.0.hand_back();
        }
    }
}

impl Drop for PolledStages {
    fn drop(&mut self) {
        self.0.hand_back();
    }
}

impl Stages {
    /// Runs one iteration. Returns true if there was work.
    fn poll(&mut self, stage: &Stage) -> Result<bool> {
        let Stages { ingest, apply, .. } = self;
        let ingested = ingest.poll()?;
        let applied = apply.poll()?;
        if applied && !apply.awaits_sync() {
            stage.notify_readers();
        }
        stage.set_disk_status(INGEST, ingest.is_stalled(), ingest.is_low_on_space());
        stage.set_disk_status(APPLY, apply.is_stalled(), apply.is_low_on_space());
        Ok(ingested | applied)
    }
}
