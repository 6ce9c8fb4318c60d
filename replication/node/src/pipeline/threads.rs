//! Starts and stops the threads of the stages.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Result, anyhow};
use bus::Waker;
use platform::thread_names;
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
use super::sync_gate::SyncGate;
use super::watchdog;
use crate::cluster::outgoing_snapshot::SnapshotSource;
use crate::cluster::status::ClusterStatus;
use crate::node::Node;
use crate::shared::Shared;
use crate::snapshot::snapshot_engine::ReplayMismatch;

/// The thread that syncs is woken for all of its work, so it need not poll.
const SYNC_PARK_TIMEOUT: Duration = Duration::from_secs(1);

/// A node whose stages run on threads of their own.
pub struct RunningNode {
    handle: NodeHandle,
    apply_waker: Waker,
    sync_waker: Waker,
    stages: Stages,
    /// The background thread that takes snapshots.
    snapshots: JoinHandle<Result<()>>,
    /// The thread that syncs the commands whose events wait for that.
    syncs: Option<JoinHandle<Result<()>>>,
    watchdog: JoinHandle<Result<()>>,
    folder_watch: FolderWatch,
    pub(crate) shared: Shared,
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
        let cluster_status = ingest.links().is_some().then(Arc::<ClusterStatus>::default);
        let waker = ingest.waker();
        let [apply_waker, snapshot_waker, sync_waker] = <[Waker; 3]>::default();
        let requests = Arc::new(Requests::default());
        if let Some(cluster_status) = &cluster_status {
            let (requests, waker) = (Arc::clone(&requests), snapshot_waker.clone());
            let request_snapshot = Arc::new(move || {
                requests.snapshot.store(true, Ordering::Release);
                waker.wake();
            });
            let storage = Arc::clone(&shared.storage);
            let source =
                SnapshotSource { storage, data_dir: shared.data_dir.clone(), request_snapshot };
            ingest.report_to(cluster_status, source);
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
        let snapshot_writer = apply.snapshot_writer().clone();
        let syncs = apply.hand_over_syncs(&sync_waker).map(|gate| {
            let stage = Stage::new("sync", None, threads, &sync_waker, &requests);
            stage.spawn(move |stage| run_syncs(&gate, stage))
        });
        let syncs = syncs.transpose()?;
        let mut weak_fused = Weak::new();
        // A cluster member must send its messages on time, however long execution takes.
        let (stages, engine_thread) = if threads.is_fused && ingest.links().is_none() {
            let name = thread_names::NODE;
            let stage = Stage::new(name, threads.engine_core(), threads, &waker, &requests);
            let fused = FusedStages::new(ingest, apply, stage.clone());
            weak_fused = Arc::downgrade(&fused);
            waker.set_inline_runner(&fused);
            let runs_inline = threads.cores.is_empty();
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
        let background = Stage::new("snapshot", None, threads, &snapshot_waker, &requests);
        let on_snapshot = threads.on_snapshot.clone();
        let flags = Arc::clone(&shared.flags);
        let run = move |stage: &Stage| {
            platform::process::lower_thread_priority();
            SnapshotThread { writer: &snapshot_writer, stage, flags: &flags, on_snapshot }.run()
        };
        let snapshots = background.spawn(run)?;
        let flags = Arc::clone(&shared.flags);
        let watchdog = Stage::new("watchdog", None, threads, &Waker::default(), &requests);
        let watchdog = watchdog.spawn(move |stage| {
            watchdog::run(stage, &flags);
            Ok(())
        })?;
        let handle = NodeHandle {
            requests,
            flags: Arc::clone(&shared.flags),
            waker,
            snapshot_waker,
            cursors,
            cluster_status,
            engine_thread,
            fused: weak_fused,
        };
        Ok(RunningNode {
            handle,
            apply_waker,
            sync_waker,
            stages,
            snapshots,
            syncs,
            watchdog,
            folder_watch: FolderWatch::new(&shared),
            shared,
        })
    }

    /// Wakes the first stage; for producers.
    pub fn waker(&self) -> Waker {
        self.handle.waker.clone()
    }

    /// Asks for a snapshot; it is made while the exchange goes on.
    pub fn request_snapshot(&self) {
        self.handle.request_snapshot();
    }

    /// A handle for queries and requests from other threads.
    pub fn handle(&self) -> NodeHandle {
        self.handle.clone()
    }

    /// Checks that the data folder and the log are still there. It must be called periodically, and may block.
    pub fn check_folder(&mut self) {
        self.folder_watch.check(&self.shared, &self.handle.requests);
    }

    /// The incarnation that has joined one of this node's slots last.
    pub fn incarnation(&self, slot: u8) -> u32 {
        self.shared.executed.slot(slot).incarnation
    }

    /// False when a stage has ended, by a failure.
    pub fn is_running(&self) -> bool {
        if self.snapshots.is_finished() || self.syncs.as_ref().is_some_and(JoinHandle::is_finished)
        {
            return false;
        }
        match &self.stages {
            Stages::Fused(stage) => !stage.is_finished(),
            Stages::Separate(ingest, apply) => !ingest.is_finished() && !apply.is_finished(),
        }
    }

    pub fn cursors(&self) -> &CursorsReader {
        &self.handle.cursors
    }

    /// Stops both stages where they are, and returns the node.
    pub fn stop(self) -> Result<Node> {
        let handle = &self.handle;
        handle.requests.stop.store(true, Ordering::Release);
        for waker in [&handle.waker, &self.apply_waker, &handle.snapshot_waker, &self.sync_waker] {
            waker.wake();
        }
        if let Some(fused) = handle.fused.upgrade() {
            fused.hand_back();
        }
        self.watchdog.thread().unpark();
        join(self.watchdog)?;
        let snapshots = join(self.snapshots);
        let stages = self.stages.join();
        // A failed sync stops the stages too, so its error comes first.
        self.syncs.map_or(Ok(()), join)?;
        let (ingest, mut apply) = stages?;
        apply.take_back_syncs()?;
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

impl Stages {
    fn join(self) -> Result<(Ingest, Apply)> {
        match self {
            Stages::Fused(stage) => join(stage),
            Stages::Separate(ingest, apply) => {
                // The second stage may have failed first: its error is the one that matters.
                let (mut ingest, apply) = (join(ingest), join(apply));
                if let (Ok(ingest), Err(_)) = (&mut ingest, &apply) {
                    // `close` records a disk failure, so that the next start does not trust the log.
                    let _ = ingest.close();
                }
                let apply = apply?;
                Ok((ingest?, apply))
            }
        }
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
        if busy && !apply.awaits_sync() {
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

fn run_syncs(gate: &SyncGate, stage: &Stage) -> Result<()> {
    while !stage.is_stopped() {
        if gate.sync()? {
            stage.notify_readers();
        } else {
            stage.waker.park(|| gate.needs_sync() || stage.is_stopped(), SYNC_PARK_TIMEOUT);
        }
    }
    Ok(())
}
