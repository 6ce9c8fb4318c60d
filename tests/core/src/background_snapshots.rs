//! Tests of snapshots that are written in the background while the exchange runs.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::{Receiver, channel};

use node::offline::Folder;
use node::{Node, NodeOptions, ReplayMismatch, RunningNode, Threads};
use replication::{Durability, SystemClock};
use simulation::Lockstep;
use store::SnapshotFacts;
use test_support::{TIMEOUT, until};

use crate::support::{fused, on_disk, small};

struct Reporter(std::sync::mpsc::Sender<SnapshotFacts>);

impl node::SnapshotObserver for Reporter {
    fn written(
        &self,
        facts: &SnapshotFacts,
        _: &engine::Engine,
        _: &AtomicBool,
    ) -> anyhow::Result<()> {
        self.0.send(*facts).unwrap();
        Ok(())
    }
}

/// Runs the node, and reports each snapshot on the channel.
fn run(node: Node) -> (RunningNode, Receiver<SnapshotFacts>) {
    let (sender, taken) = channel();
    let threads = Threads { on_snapshot: Some(Arc::new(Reporter(sender))), ..fused() };
    (RunningNode::start(node, &threads).unwrap(), taken)
}

/// An exchange that has executed commands both before and after a snapshot.
fn begun(options: &NodeOptions) -> (Node, SnapshotFacts) {
    let mut lockstep = Lockstep::open(&small(3, u64::MAX), options, None).unwrap();
    let poll_until = |lockstep: &mut Lockstep, sequence: u64| {
        while lockstep.sequence() < sequence {
            lockstep.poll().unwrap();
        }
    };
    poll_until(&mut lockstep, 500);
    let facts = lockstep.node.apply.snapshot().unwrap();
    poll_until(&mut lockstep, 1_500);
    (lockstep.node, facts)
}

#[test]
fn a_start_goes_on_from_a_snapshot_that_was_made_beside_the_exchange() {
    let folder = tempfile::tempdir().unwrap();
    let options = on_disk(folder.path(), Durability::Async);
    let (node, before) = begun(&options);
    let (running, taken) = run(node);
    running.request_snapshot();
    let facts = taken.recv_timeout(TIMEOUT).unwrap();
    assert!(facts.sequence >= 1_500 && facts.events_position > before.events_position);
    // Stop as if killed, without a final snapshot.
    let node = running.stop().unwrap();
    let live = (node.apply.engine().last_sequence().0, node.apply.events_hash());
    drop(node);
    let (_, recovered) = Node::open(&options, Box::new(SystemClock::default())).unwrap();
    assert_eq!(recovered.snapshot_sequence, facts.sequence);
    assert_eq!((recovered.sequence, recovered.events_hash), live);
}

#[test]
fn an_exchange_that_has_done_something_else_stops_and_keeps_both_states() {
    let folder = tempfile::tempdir().unwrap();
    let options = on_disk(folder.path(), Durability::Async);
    let (node, before) = begun(&options);
    // The events belong to another history, so executing the commands again gives another hash.
    let snapshots = Folder::open(&options.data).unwrap().snapshots;
    let (facts, state) = snapshots.read(before.sequence).unwrap();
    let events_hash = facts.events_hash ^ 1;
    snapshots.write(&SnapshotFacts { events_hash, ..facts }, &state).unwrap();
    let (running, taken) = run(node);
    running.request_snapshot();
    until("the end", || !running.is_running());
    let Err(error) = running.stop() else { panic!("it ended well") };
    let differs = error.downcast_ref::<ReplayMismatch>().unwrap();
    assert_eq!(differs.from, before.sequence);
    assert!(taken.recv().is_err(), "there is a snapshot");
    for whose in ["replayed", "live"] {
        let kept = options.data.join("differs").join(whose);
        assert_eq!(kept.read_dir().unwrap().count(), 1, "{whose}");
    }
}
