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
fn nothing_runs_inline_off_the_engines_core_or_with_separate_stages() {
    for threads in [Threads { cores: vec![0], ..fused() }, Threads { is_fused: false, ..fused() }] {
        let (running, [mut slot, _]) =
            start(&simulated(SimDisk::new().shared(), Durability::Async), &threads);
        assert!((0..200).all(|_| !send(&mut slot, 2)), "{:?}", threads.cores);
        running.stop().unwrap();
    }
}

#[test]
fn a_thread_on_the_engines_core_runs_it_inline_or_takes_it_over() {
    let core = platform::cores::allowed()[0];
    let options = simulated(SimDisk::new().shared(), Durability::Async);
    let (running, [mut own, mut other]) =
        start(&options, &Threads { cores: vec![core], ..fused() });
    let node = running.handle();
    assert!(node.take_over_stages().is_none(), "this thread is not pinned");
    let pinned = move || {
        platform::cores::pin_thread(core).unwrap();
        until("a turn of its own", || send(&mut own, 1));
        let mut stages = node.take_over_stages().unwrap();
        assert_eq!(node.engine_thread().map(|thread| thread.id), platform::cores::thread_id());
        other.poll(|_| Ok(())).unwrap();
        other.send(command(), Stamp::NEVER).unwrap();
        until("the loop executes it", || {
            stages.poll();
            other.has_new_events()
        });
        drop(stages);
        assert!(!send(&mut own, 100), "the node's thread goes on");
    };
    thread::spawn(pinned).join().unwrap();
    running.stop().unwrap();
}

#[test]
fn a_failure_in_a_polling_loop_ends_the_node() {
    let disk = SimDisk::new();
    let (running, [mut slot, _]) = start(&simulated(disk.shared(), Durability::Sync), &fused());
    let mut stages = running.handle().take_over_stages().unwrap();
    disk.power_off_after(Some(0));
    slot.send(command(), Stamp::NEVER).unwrap();
    until("the end", || {
        stages.poll();
        !running.is_running()
    });
    let Err(error) = running.stop() else { panic!("it ended well") };
    assert!(error.downcast_ref().is_some_and(store::Error::is_fatal), "{error:#}");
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
