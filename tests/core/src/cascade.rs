//! Tests of stop cascades. A command stops running triggered orders after 10,000 events (docs/internals/rules.md §8).
//! Its event buffer does the counting, so every owner of one must stop at the same event.

use bus::{ExecutionTracker, Slot};
use node::Node;
use node::offline::Folder;
use protocol::command::Genesis;
use protocol::{Envelope, Event};
use replication::{Durability, SystemClock};
use story::StoryParser;

use crate::support::{attach, on_disk};

/// Each stop order emits two events when it is triggered.
const STOPS: usize = 6_000;

struct Client {
    node: Node,
    slot: Slot,
    language: StoryParser,
}

impl Client {
    /// Sends a story line as a command. Returns the command's sequence number and its events.
    fn send(&mut self, line: &str) -> (u64, Vec<Event>) {
        let Client { node, slot, language } = self;
        let Ok(Some(mut step)) = language.parse(line) else { panic!("{line}") };
        slot.add(&mut step.command, protocol::Stamp::NEVER).unwrap();
        let (mut executions, origin) = (ExecutionTracker::of(slot), slot.origin());
        let (mut sequence, mut events) = (None, Vec::new());
        while sequence.is_none() {
            node.poll().unwrap();
            let polled = slot.poll(|seen| {
                language.observe(seen.event);
                events.extend((seen.command.origin == origin).then(|| seen.event.clone()));
                sequence = executions.observe(&seen).map(|_| seen.command.sequence.0).or(sequence);
                Ok(())
            });
            polled.unwrap();
        }
        (sequence.unwrap(), events)
    }
}

#[test]
fn a_node_its_next_start_and_replays_stop_a_cascade_at_the_same_event() {
    let folder = tempfile::tempdir().unwrap();
    let options = on_disk(folder.path(), Durability::Async);
    let open = || Node::open(&options, Box::new(SystemClock::default())).unwrap();
    let mut node = open().0;
    let mut slot = attach(&mut node, 1);
    let genesis = Genesis { envelope: Envelope::INTERNAL, seed: 1, rules: engine::RULES_VERSION };
    slot.join_after(&[genesis.into()], 1, || node.poll().map(drop)).unwrap();
    let mut client = Client { node, slot, language: StoryParser::new(engine::RULES_VERSION) };
    let venue = ["instrument BTCUSDT", "account alice", "account bob"];
    let funds = ["deposit alice 1000000 USDT", "deposit bob 1000000 BTC", "bob sell 1 @ 100"];
    let stops = ["alice stop_loss_limit buy 1 @ 5 stop 100"; STOPS];
    venue.iter().chain(&funds).chain(&stops).for_each(|line| drop(client.send(line)));

    // They fill several frames of the event log.
    let (sequence, events) = client.send("alice buy 1 @ 100");
    assert!((10_000..10_010).contains(&events.len()), "{} events", events.len());
    // Stop as if killed. With a final snapshot nothing would be replayed.
    let node = client.node;
    let live = (node.apply.engine().last_sequence().0, node.apply.events_hash());
    drop(node);

    let replayed = inspect::replay::replay(&options.data, u64::MAX, true, &mut Vec::new()).unwrap();
    assert_eq!((replayed.sequence, replayed.events_hash), live);

    let then = Folder::open(&options.data).unwrap().at(sequence).unwrap();
    let ran = events.iter().filter(|event| matches!(event, Event::OrderTriggered(_))).count();
    assert_eq!(then.open_orders().iter().filter(|order| order.is_waiting).count(), STOPS - ran);

    let recovered = open().1;
    assert_eq!((recovered.replayed, recovered.events_hash), live);
}
