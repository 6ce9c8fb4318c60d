//! Which thread runs which stage, and how it is stopped.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::{self, JoinHandle};

use anyhow::{Result, anyhow};
use bus::Waker;
use replication::{Durability, NodeId};
use store::{CursorKind, CursorsReader, Error};

use super::apply::Apply;
use super::fused::Fused;
use super::idle::Idle;
use super::ingest::Ingest;
use super::stage::{APPLY, INGEST, OnSnapshot, PARK, Requests, Stage, Threads};
use crate::cluster::fetch::Giver;
use crate::cluster::health::Health;
use crate::cluster::standing::Standing;
use crate::cluster::view::View;
use crate::node::Node;
use crate::shared::Shared;
use crate::snapshot::shadow::{Differs, Shadow};

/// A node whose stages run on threads of their own.
pub struct Running {
    waker: Waker,
    apply_waker: Waker,
    snapshot_waker: Waker,
    requests: Arc<Requests>,
    cursors: CursorsReader,
    stages: Option<Stages>,
    /// Makes snapshots beside them.
    snapshots: Option<JoinHandle<Result<()>>>,
    shared: Shared,
    standing: Option<Standing>,
}

/// A running node, as other threads see it.
#[derive(Clone)]
pub struct NodeHandle {
    requests: Arc<Requests>,
    waker: Waker,
    snapshot_waker: Waker,
    pub cursors: CursorsReader,
    /// None: it is alone.
    standing: Option<Standing>,
}

impl NodeHandle {
    /// How it stands among others; none: it is alone.
    pub fn standing(&self) -> Option<View> {
        self.standing.as_ref().map(Standing::view)
    }

    /// What the other nodes have told of themselves.
    pub fn others(&self) -> BTreeMap<NodeId, Health> {
        self.standing.as_ref().map(Standing::others).unwrap_or_default()
    }

    /// The others are told what the configuration of the venue comes to.
    pub fn tell_venue(&self, venue: u64) {
        if let Some(standing) = &self.standing {
            standing.tell_venue(venue);
        }
    }

    /// Have all nodes the same configuration of the venue, as far as was told?
    pub fn is_same_venue(&self) -> bool {
        self.standing.as_ref().is_none_or(Standing::is_same_venue)
    }

    /// The state has come to this after that command; the others are asked whether theirs has, too.
    pub fn note_state(&self, sequence: u64, hash: u64) {
        if let Some(standing) = &self.standing {
            standing.note_state((sequence, hash));
        }
    }

    /// Asks how far the log goes now, all nodes considered. Gives the question's number for
    /// [`NodeHandle::has_all`].
    pub fn ask(&self) -> u64 {
        let question = self.standing.as_ref().map_or(0, Standing::ask);
        self.waker.wake();
        question
    }

    /// Is everything published here that any node had answered before this question?
    pub fn has_all(&self, question: u64) -> bool {
        let Some(standing) = &self.standing else { return true };
        let applied = self.cursors.place(CursorKind::Applied).sequence;
        standing.answer(question).is_some_and(|sequence| applied >= sequence)
    }

    /// Has nobody led for a second?
    pub fn is_leaderless(&self) -> bool {
        self.standing.as_ref().is_some_and(Standing::is_leaderless)
    }

    /// Asks for another leader. Whether it comes about is seen in the standing.
    pub fn hand_over(&self, to: NodeId) {
        if let Some(standing) = &self.standing {
            standing.hand_over(to);
            self.waker.wake();
        }
    }

    /// Does a stage wait for room on the disk?
    pub fn is_stalled(&self) -> bool {
        self.requests.disk.load(Ordering::Relaxed) & (INGEST | APPLY) != 0
    }

    /// Is the disk full, and the room that is left to be kept for cancels?
    pub fn is_short(&self) -> bool {
        self.requests.disk.load(Ordering::Relaxed) != 0
    }

    /// False when a stage has ended.
    pub fn is_running(&self) -> bool {
        !self.requests.ended.load(Ordering::Acquire)
    }

    /// Asks for a snapshot; it is made while the exchange goes on.
    pub fn request_snapshot(&self) {
        self.requests.snapshot.store(true, Ordering::Release);
        self.snapshot_waker.wake();
    }
}

enum Stages {
    Fused(JoinHandle<Result<(Ingest, Apply)>>),
    Apart(JoinHandle<Result<Ingest>>, JoinHandle<Result<Apply>>),
}

impl Running {
    /// Starts the stages of a node.
    pub fn start(node: Node, threads: &Threads) -> Result<Running> {
        let Node { mut ingest, mut apply, shared } = node;
        let standing = ingest.links().is_some().then(Standing::default);
        if let Some(standing) = &standing {
            let giver = Giver::new(Arc::clone(&shared.storage), shared.place.clone());
            ingest.report_to(standing, giver);
            apply.stand_among(standing);
        }
        if let Some(times) = &threads.times {
            ingest.note_in(times);
            apply.note_in(times);
        }
        let (waker, [apply_waker, snapshot_waker]) = (ingest.waker(), <[Waker; 2]>::default());
        let requests = Arc::new(Requests::default());
        let cursors = shared.cursors.reader();
        if let Some(links) = ingest.links() {
            let alarm = links.waker();
            waker.set_alarm(move || alarm.wake());
        }
        let shadow = Shadow::new(apply.keeper().clone());
        // A node among others must speak in time, whatever it executes.
        let stages = if threads.is_fused && ingest.links().is_none() {
            let stage = Stage::new("node", 0, threads, &waker, &requests);
            let fused = Fused::new(ingest, apply, stage.clone());
            // A producer never waits for a sync, and an engine that is pinned stays on its core.
            if shared.durability != Durability::Sync && threads.cores.is_empty() {
                waker.set_stand_in(&fused);
            }
            Stages::Fused(stage.spawn(move |_| fused.run())?)
        } else {
            let first = Stage::new("ingest", 0, threads, &waker, &requests);
            let second = Stage::new("apply", 1, threads, &apply_waker, &requests);
            let wake_apply = apply_waker.clone();
            let (seen, yields) = (cursors.clone(), threads.is_fused);
            Stages::Apart(
                first.spawn(move |stage| run_ingest(ingest, stage, &wake_apply))?,
                second.spawn(move |stage| run_apply(apply, stage, &seen, yields))?,
            )
        };
        let beside = Stage::beside("snapshot", &snapshot_waker, &requests);
        let on_snapshot = threads.on_snapshot.clone();
        let run = move |stage: &Stage| make_snapshots(&shadow, stage, on_snapshot.as_ref());
        let snapshots = Some(beside.spawn(run)?);
        Ok(Running {
            waker,
            apply_waker,
            snapshot_waker,
            requests,
            cursors,
            stages: Some(stages),
            snapshots,
            shared,
            standing,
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

    /// For those who ask from other threads while it runs.
    pub fn handle(&self) -> NodeHandle {
        NodeHandle {
            requests: Arc::clone(&self.requests),
            waker: self.waker.clone(),
            snapshot_waker: self.snapshot_waker.clone(),
            cursors: self.cursors.clone(),
            standing: self.standing.clone(),
        }
    }

    /// False when a stage has ended, by a failure.
    pub fn is_running(&self) -> bool {
        if self.snapshots.as_ref().is_none_or(JoinHandle::is_finished) {
            return false;
        }
        match &self.stages {
            Some(Stages::Fused(stage)) => !stage.is_finished(),
            Some(Stages::Apart(ingest, apply)) => !ingest.is_finished() && !apply.is_finished(),
            None => false,
        }
    }

    pub fn cursors(&self) -> &CursorsReader {
        &self.cursors
    }

    /// Stops both stages where they are and gives the node back.
    pub fn stop(mut self) -> Result<Node> {
        self.requests.stop.store(true, Ordering::Release);
        for waker in [&self.waker, &self.apply_waker, &self.snapshot_waker] {
            waker.wake();
        }
        let snapshots = self.snapshots.take().map_or(Ok(()), join);
        let (ingest, apply) = match self.stages.take() {
            Some(Stages::Fused(stage)) => join(stage)?,
            Some(Stages::Apart(ingest, apply)) => {
                // The second stage may have failed first: its error is the one that matters.
                let (mut ingest, apply) = (join(ingest), join(apply));
                if let (Ok(ingest), Err(_)) = (&mut ingest, &apply) {
                    // A disk that has failed must not be trusted at the next start: it notes that.
                    let _ = ingest.close();
                }
                let apply = apply?;
                (ingest?, apply)
            }
            None => return Err(anyhow!("the node was stopped before")),
        };
        if let Err(error) = snapshots {
            if error.is::<Differs>() {
                apply.keeper().keep_evidence("live", &apply.facts(), apply.engine())?;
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

/// Makes a snapshot whenever one is asked for.
fn make_snapshots(shadow: &Shadow, stage: &Stage, on_snapshot: Option<&OnSnapshot>) -> Result<()> {
    lower_priority();
    while !stage.is_stopped() {
        if !stage.takes_snapshot() {
            let is_wanted = || stage.requests.snapshot.load(Ordering::Relaxed);
            stage.waker.sleep(|| is_wanted() || stage.is_stopped(), thread::park);
            continue;
        }
        if stage.requests.disk.load(Ordering::Relaxed) != 0 {
            eprintln!("outcry: no snapshot: the disk is full; make room and try again");
            continue;
        }
        let stop = &stage.requests.stop;
        let made = match shadow.snapshot(stop) {
            Err(error) if error.downcast_ref().is_some_and(Error::is_retryable) => {
                eprintln!("outcry: {error:#}");
                continue;
            }
            made => made?,
        };
        if let Some((tell, (facts, engine))) = on_snapshot.zip(made)
            && let Err(error) = tell(&facts, &engine, stop)
            && !stage.is_stopped()
        {
            eprintln!("outcry: {error:#}");
        }
    }
    Ok(())
}

/// For threads whose work can wait: whoever serves clients goes first where both want the same core.
pub fn lower_priority() {
    const NICE: i32 = 10;
    // It works without, too.
    let _ = rustix::process::nice(NICE);
}

fn run_ingest(mut ingest: Ingest, stage: &Stage, next: &Waker) -> Result<Ingest> {
    let mut idle = Idle::new(stage.waiting, false);
    let mut committed = 0;
    while !stage.is_stopped() {
        let busy = ingest.poll()?;
        stage.tell_disk(INGEST, ingest.is_stalled(), ingest.is_short());
        if ingest.has_told() {
            stage.tell();
        }
        let now_committed = ingest.committed().position;
        if now_committed != std::mem::replace(&mut committed, now_committed) {
            next.wake();
        }
        if busy {
            idle.busy();
        } else if let Some(links) = ingest.links() {
            let has_work = || ingest.has_work() || stage.is_stopped();
            stage.waker.sleep(has_work, || links.wait(PARK)).transpose()?;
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
    let mut idle = Idle::new(stage.waiting, yields);
    while !stage.is_stopped() {
        let busy = apply.poll()?;
        if busy {
            stage.tell();
        }
        stage.tell_disk(APPLY, apply.is_stalled(), apply.is_short());
        if busy {
            idle.busy();
        } else if idle.wait() {
            let applied = cursors.position(CursorKind::Applied);
            let has_work = || cursors.position(CursorKind::Committed) != applied;
            stage.park(|| has_work() || stage.is_stopped());
        }
    }
    Ok(apply)
}
