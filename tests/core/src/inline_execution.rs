//! Tests of inline execution, in which a producer runs a sleeping node's stages on its own thread.

use std::thread;

use bus::{ExecutionTracker, LoggedEvent, Slot};
use node::{Node, NodeOptions, RunningNode, Threads};
use protocol::command::{Genesis, MassCancel};
use protocol::{AccountId, Command, Envelope, InstrumentId, MassCancelCause, Stamp};
use replication::{Durability, SystemClock};
use store::SimDisk;
use test_support::until;

use crate::support::{attach, fused, on_disk, simulated};

/// A node that runs, and two producers that have joined.
fn start(options: &NodeOptions, threads: &Threads) -> (RunningNode, [Slot; 2]) {
    let (mut node, _) = Node::open(options, Box::new(SystemClock::default())).unwrap();
    let mut slots = [1, 2].map(|slot| attach(&mut node, slot));
    let genesis = Genesis { envelope: Envelope::INTERNAL, seed: 1, rules: engine::RULES_VERSION };
    for slot in &mut slots {
        slot.join_after(&[genesis.into()], 1, || node.poll().map(drop)).unwrap();
    }
    let running = RunningNode::start(node, threads).unwrap();
    slots.iter_mut().for_each(|slot| slot.set_waker(running.waker()));
    (running, slots)
}

fn command() -> Command {
    let (account, instrument) = (AccountId::NONE, InstrumentId::NONE);
    let cause = MassCancelCause::Administrator;
    MassCancel { envelope: Envelope::INTERNAL, account, instrument, cause }.into()
}

/// Sends `count` commands and reads their responses, each once and in order. Returns true if they ran inline.
fn send(slot: &mut Slot, count: u64) -> bool {
    let (mut responded, mut executions) = (slot.sent(), ExecutionTracker::of(slot));
    (0..count).for_each(|_| slot.add(&mut command(), Stamp::NEVER).unwrap());
    let (stood_in, last) = (slot.deliver(), slot.sent());
    until("the answers", || {
        let polled = slot.poll(|seen| {
            if let Some(number) = executions.observe(&seen) {
                responded += 1;
                assert_eq!(number, responded);
            }
            Ok(())
        });
        polled.unwrap();
        assert!(responded == last || !stood_in, "its own turn has left {last} unanswered");
        responded == last
    });
    stood_in
}

#[test]
fn producers_and_the_node_alternate_and_write_a_log_that_replays() {
    let folder = tempfile::tempdir().unwrap();
    let options = on_disk(folder.path(), Durability::Async);
    let (running, slots) = start(&options, &fused());
    thread::scope(|scope| {
        for mut slot in slots {
            scope.spawn(move || {
                for _ in 0..50 {
                    until("a turn of its own", || send(&mut slot, 1));
                    send(&mut slot, 7);
                    assert!(!send(&mut slot, 100), "many commands are the node's");
                }
            });
        }
    });
    let node = running.stop().unwrap();
    let live = (node.apply.engine().last_sequence().0, node.apply.events_hash());
    drop(node);
    let (_, recovered) = Node::open(&options, Box::new(SystemClock::default())).unwrap();
    assert_eq!((recovered.replayed, recovered.events_hash), live);
}

#[test]
fn nothing_runs_inline_with_sync_a_pinned_engine_or_separate_stages() {
    for (durability, threads) in [
        (Durability::Sync, fused()),
        (Durability::Async, Threads { cores: vec![0], ..fused() }),
        (Durability::Async, Threads { is_fused: false, ..fused() }),
    ] {
        let (running, [mut slot, _]) =
            start(&simulated(SimDisk::new().shared(), durability), &threads);
        assert!((0..200).all(|_| !send(&mut slot, 2)), "{durability:?}, {:?}", threads.cores);
        running.stop().unwrap();
    }
}

#[test]
fn the_node_finishes_an_inline_run_that_a_full_disk_has_blocked() {
    let disk = SimDisk::new();
    let (running, [mut slot, _]) = start(&simulated(disk.shared(), Durability::Async), &fused());
    until("a turn of its own", || send(&mut slot, 1));
    disk.fail_writes_after(Some(0));
    slot.add(&mut command(), Stamp::NEVER).unwrap();
    assert!(!slot.deliver());
    until("the stall", || running.handle().is_stalled());
    disk.fail_writes_after(None);
    let (mut executions, mut responded, last) = (ExecutionTracker::of(&slot), None, slot.sent());
    until("the answer", || {
        let on_event = |seen: LoggedEvent<'_>| {
            responded = executions.observe(&seen).or(responded);
            Ok(())
        };
        slot.poll(on_event).unwrap();
        responded == Some(last)
    });
    running.stop().unwrap();
}

#[test]
fn a_failure_in_an_inline_run_ends_the_node() {
    let disk = SimDisk::new();
    let (running, [mut slot, _]) = start(&simulated(disk.shared(), Durability::Async), &fused());
    until("a turn of its own", || send(&mut slot, 1));
    disk.power_off_after(Some(0));
    for _ in 0..2 {
        slot.add(&mut command(), Stamp::NEVER).unwrap();
        assert!(!slot.deliver());
    }
    until("the end", || !running.is_running());
    let Err(error) = running.stop() else { panic!("it ended well") };
    assert!(error.downcast_ref().is_some_and(store::Error::is_fatal), "{error:#}");
}
