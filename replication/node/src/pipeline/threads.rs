//! Starts and stops the threads of the stages.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Result, anyhow};
use bus::Waker;
use platform::thread_names;
use replication::Durability;
use status::WaitStrategy;
use store::{CursorKind, CursorsReader};

use super::apply::Apply;
use super::folder_watch::FolderWatch;
use super::fused::FusedStages;
use super::handle::NodeHandle;
use super::idle::IdleWaiter;
use super::ingest::Ingest;
use super::snapshot_thread::SnapshotThread;
use super::stage::{APPLY, EngineThread, INGEST, PARK_TIMEOUT, Requests, Stage, Threads};
use super::watchdog;
use crate::cluster::snapshot_transfer::{SnapshotSender, SnapshotSource};
use crate::cluster::status::ClusterStatus;
use crate::node::Node;
use crate::shared::Shared;
use crate::snapshot::snapshot_engine::{ReplayMismatch, SnapshotEngine};

/// A node whose stages run on threads of their own.
pub struct RunningNode {
    waker: Waker,
    apply_waker: Waker,
    snapshot_waker: Waker,
    requests: Arc<Requests>,
    cursors: CursorsReader,
    stages: Option<Stages>,
    engine_thread: Option<EngineThread>,
    /// Never alive if the stages have separate threads.
    fused: Weak<FusedStages>,
    /// The background thread that takes snapshots.
    snapshots: Option<JoinHandle<Result<()>>>,
    watchdog: JoinHandle<Result<()>>,
    folder_watch: FolderWatch,
    pub(crate) shared: Shared,
    pub(crate) cluster_status: Option<ClusterStatus>,
}

enum Stages {
    Fused(JoinHandle<Result<(Ingest, Apply)>>),
    Separate(JoinHandle<Result<Ingest>>, JoinHandle<Result<Apply>>),
}

impl RunningNode {
    /// Starts the stages of a node.
    pub fn start(node: Node, threads: &Threads) -> Result<RunningNode> {
        threads.check_cores()?;
        let Node { mut ingest, mut apply, shared } = node;
        let cluster_status = ingest.links().is_some().then(ClusterStatus::default);
        let (waker, [apply_waker, snapshot_waker]) = (ingest.waker(), <[Waker; 2]>::default());
        let requests = Arc::new(Requests::default());
        if let Some(cluster_status) = &cluster_status {
            let (requests, waker) = (Arc::clone(&requests), snapshot_waker.clone());
            let request_snapshot = Arc::new(move || {
                requests.snapshot.store(true, Ordering::Release);
                waker.wake();
            });
            let storage = Arc::clone(&shared.storage);
            let snapshot_sender = SnapshotSender::new(SnapshotSource {
                storage,
                data_dir: shared.data_dir.clone(),
                request_snapshot,
            });
            ingest.report_to(cluster_status, snapshot_sender);
            apply.set_cluster_status(cluster_status);
        }
        if let Some(times) = &threads.times {
            ingest.record_times_in(times);
            apply.record_times_in(times);
        }
        let cursors = shared.cursors.reader();
        if let Some(links) = ingest.links() {
            let alarm = links.waker();
            waker.set_alarm(move || alarm.wake());
        }
        let snapshot_engine = SnapshotEngine::new(apply.snapshot_writer().clone());
        let mut weak_fused = Weak::new();
        // A cluster member must send its messages on time, however long execution takes.
        let (stages, engine_thread) = if threads.is_fused && ingest.links().is_none() {
            let name = thread_names::NODE;
            let stage = Stage::new(name, threads.engine_core(), threads, &waker, &requests);
            let fused = FusedStages::new(ingest, apply, stage.clone());
            weak_fused = Arc::downgrade(&fused);
            // Otherwise each producer would wait for a sync of its own.
            let may_run_inline = shared.durability != Durability::Sync;
            if may_run_inline {
                waker.set_inline_runner(&fused);
            }
            let runs_inline = may_run_inline && threads.cores.is_empty();
            let (thread, id) = stage.spawn_with_id(move |_| fused.run())?;
            (Stages::Fused(thread), id.map(|id| EngineThread { name, id, runs_inline }))
        } else {
            if threads.is_fused {
                ingest.enable_batch_delay();
            }
            let first = Stage::new("ingest", threads.ingest_core(), threads, &waker, &requests);
            let name = "apply";
            let second = Stage::new(name, threads.engine_core(), threads, &apply_waker, &requests);
            let wake_apply = apply_waker.clone();
            let (seen, yields) = (cursors.clone(), threads.is_fused);
            let first = first.spawn(move |stage| run_ingest(ingest, stage, &wake_apply))?;
            let (second, id) =
                second.spawn_with_id(move |stage| run_apply(apply, stage, &seen, yields))?;
            (
                Stages::Separate(first, second),
                id.map(|id| EngineThread { name, id, runs_inline: false }),
            )
        };
        let background = Stage::background("snapshot", &snapshot_waker, &requests);
        let on_snapshot = threads.on_snapshot.clone();
        let flags = Arc::clone(&shared.flags);
        let run = move |stage: &Stage| {
            platform::process::lower_thread_priority();
            SnapshotThread { engine: &snapshot_engine, stage, flags: &flags, on_snapshot }.run()
        };
        let snapshots = Some(background.spawn(run)?);
        let flags = Arc::clone(&shared.flags);
        let watchdog =
            Stage::background("watchdog", &Waker::default(), &requests).spawn(move |stage| {
                watchdog::run(stage, &flags);
                Ok(())
            })?;
        Ok(RunningNode {
            waker,
            apply_waker,
            snapshot_waker,
            requests,
            cursors,
            stages: Some(stages),
            engine_thread,
            fused: weak_fused,
            snapshots,
            watchdog,
            folder_watch: FolderWatch::new(&shared),
            shared,
            cluster_status,
        })
    }

    /// Wakes the first stage; for producers.
    pub fn waker(&self) -> Waker {
        self.waker.clone()
    }

    /// Asks for a snapshot; it is made while the exchange goes on.
    pub fn request_snapshot(&self) {
        self.handle().request_snapshot();
    }

    /// A handle for queries and requests from other threads.
    pub fn handle(&self) -> NodeHandle {
        NodeHandle {
            requests: Arc::clone(&self.requests),
            flags: Arc::clone(&self.shared.flags),
            waker: self.waker.clone(),
            snapshot_waker: self.snapshot_waker.clone(),
            cursors: self.cursors.clone(),
            cluster_status: self.cluster_status.clone(),
            engine_thread: self.engine_thread,
            fused: self.fused.clone(),
        }
    }

    /// Checks that the data folder and the log are still there. It must be called periodically, and may block.
    pub fn check_folder(&mut self) {
        self.folder_watch.check(&self.shared, &self.requests);
    }

    /// The incarnation that has joined one of this node's slots last.
    pub fn incarnation(&self, slot: u8) -> u32 {
        self.shared.executed.slot(slot).incarnation
    }

    /// False when a stage has ended, by a failure.
    pub fn is_running(&self) -> bool {
        if self.snapshots.as_ref().is_none_or(JoinHandle::is_finished) {
            return false;
        }
        match &self.stages {
            Some(Stages::Fused(stage)) => !stage.is_finished(),
            Some(Stages::Separate(ingest, apply)) => !ingest.is_finished() && !apply.is_finished(),
            None => false,
        }
    }

    pub fn cursors(&self) -> &CursorsReader {
        &self.cursors
    }

    /// Stops both stages where they are, and returns the node.
    pub fn stop(mut self) -> Result<Node> {
        self.requests.stop.store(true, Ordering::Release);
        for waker in [&self.waker, &self.apply_waker, &self.snapshot_waker] {
            waker.wake();
        }
        if let Some(fused) = self.fused.upgrade() {
            fused.hand_back();
        }
        self.watchdog.thread().unpark();
        join(self.watchdog)?;
        let snapshots = self.snapshots.take().map_or(Ok(()), join);
        let (ingest, apply) = match self.stages.take() {
            Some(Stages::Fused(stage)) => join(stage)?,
            Some(Stages::Separate(ingest, apply)) => {
                // The second stage may have failed first: its error is the one that matters.
                let (mut ingest, apply) = (join(ingest), join(apply));
                if let (Ok(ingest), Err(_)) = (&mut ingest, &apply) {
                    // `close` records a disk failure, so that the next start does not trust the log.
                    let _ = ingest.close();
                }
                let apply = apply?;
                (ingest?, apply)
            }
            None => return Err(anyhow!("the node was stopped before")),
        };
        if let Err(error) = snapshots {
            if error.is::<ReplayMismatch>() {
                apply.snapshot_writer().save_for_diagnosis(
                    "live",
                    &apply.facts(),
                    apply.engine(),
                )?;
            }
            return Err(error);
        }
        Ok(Node { ingest, apply, shared: self.shared })
    }
}

fn join<T>(stage: JoinHandle<Result<T>>) -> Result<T> {
    stage
        .join()
        .map_err(|_| anyhow!("a stage panicked: this is a bug; the data folder is intact"))?
}

fn run_ingest(mut ingest: Ingest, stage: &Stage, next: &Waker) -> Result<Ingest> {
    let mut idle = IdleWaiter::new(stage.waiting, false);
    let mut committed = 0;
    while !stage.is_stopped() {
        let busy = ingest.poll()?;
        stage.set_disk_status(INGEST, ingest.is_stalled(), ingest.is_low_on_space());
        if ingest.has_status_change() {
            stage.notify_readers();
        }
        let now_committed = ingest.committed().position;
        if now_committed != std::mem::replace(&mut committed, now_committed) {
            next.wake();
        }
        if let Some(links) = ingest.links() {
            if stage.waiting != WaitStrategy::Park {
                links.wait(Duration::ZERO)?;
                if stage.waiting == WaitStrategy::Yield && !busy {
                    thread::yield_now();
                }
            } else if ingest.batch_delay().is_zero() {
                let has_work = || ingest.has_work() || stage.is_stopped();
                stage.waker.sleep(has_work, || links.wait(PARK_TIMEOUT)).transpose()?;
            } else {
                // Producers need not wake this thread, because their commands would wait anyway.
                links.wait(ingest.batch_delay())?;
            }
        } else if busy {
            idle.busy();
        } else if idle.wait() {
            stage.park(|| ingest.has_work() || stage.is_stopped());
        }
    }
    Ok(ingest)
}

fn run_apply(
    mut apply: Apply,
    stage: &Stage,
    cursors: &CursorsReader,
    yields: bool,
) -> Result<Apply> {
    let mut idle = IdleWaiter::new(stage.waiting, yields);
    while !stage.is_stopped() {
        let busy = apply.poll()?;
        if busy {
            stage.notify_readers();
        }
        stage.set_disk_status(APPLY, apply.is_stalled(), apply.is_low_on_space());
        if busy {
            idle.busy();
        } else if idle.wait() {
            let applied = cursors.position(CursorKind::Applied);
            let has_work = || cursors.position(CursorKind::Committed) != applied;
            stage.park(|| has_work() && apply.halted_at().is_none() || stage.is_stopped());
        }
    }
    Ok(apply)
}
