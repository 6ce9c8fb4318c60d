//! Logs that a test writes through a node, and what `outcry explain` says about them.

use std::path::PathBuf;

use bus::{LoggedEvent, Slot};
use core_tests::support::on_disk;
use engine::RULES_VERSION;
use inspect::explain::{ExplainOptions, explain, explain_json};
use node::Node;
use protocol::command::{GatewayJoined, Genesis};
use protocol::*;
use random_log::slots;
use replication::{Durability, VirtualClock};
use serde_json::Value;
use story::{SlotTracker, Step, StoryParser};

pub const NOBODY: Envelope = Envelope::INTERNAL;

pub const VENUE: &str = "
    instrument BTCUSDT price 1..1000/0.01 lot 0.1../0.1 min_notional 5
    account alice
    account bob
    account carol
    deposit alice 100 BTC
    deposit alice 10000 USDT
    deposit bob 100 BTC
    deposit bob 10000 USDT
    deposit carol 100 BTC
    deposit carol 10000 USDT";

/// A log that is being written through a node, with its events.
pub struct Writer {
    folder: tempfile::TempDir,
    node: Node,
    clock: VirtualClock,
    ring: Slot,
    slots: SlotTracker,
    now: Stamp,
    pub language: StoryParser,
    pub events: Vec<Event>,
}

impl Writer {
    /// An empty log.
    pub fn new() -> Writer {
        let folder = tempfile::tempdir().unwrap();
        let first = Step::new(command::Tick { envelope: NOBODY });
        let (beginning, _) = slots().resolve(&first);
        let clock = VirtualClock::starting_at(beginning.0);
        let options = on_disk(folder.path(), Durability::Async);
        let (mut node, _) = Node::open(&options, Box::new(clock.clone())).unwrap();
        let readers = node.readers();
        let (ring, consumer) = Slot::new(0, 1 << 16, &readers, Default::default()).unwrap();
        node.ingest.attach(consumer);
        Writer {
            folder,
            node,
            clock,
            ring,
            slots: slots(),
            now: beginning,
            language: StoryParser::new(engine::RULES_VERSION),
            events: Vec::new(),
        }
    }

    /// A log with its genesis and one joined gateway.
    pub fn begun() -> Writer {
        let mut writer = Writer::new();
        let envelope = NOBODY;
        writer.step(&Step::new(Genesis { envelope, seed: 1, rules: RULES_VERSION }));
        writer.step(&Step::new(GatewayJoined { envelope, nonce: 1 }));
        writer
    }

    pub fn step(&mut self, step: &Step) -> usize {
        let (stamp, command) = self.slots.resolve(step);
        let passed = stamp.0 - self.now.0;
        self.now = stamp;
        self.clock.advance(passed);
        self.ring.push(&command).unwrap();
        while self.node.poll().unwrap() {}
        let first = self.events.len();
        let Writer { ring, events, .. } = self;
        let mut on_event = |seen: LoggedEvent<'_>| {
            events.push(seen.event.clone());
            Ok(())
        };
        while ring.poll(&mut on_event).unwrap() {}
        self.events[first..].iter().for_each(|event| self.language.observe(event));
        first
    }

    /// Sends each story line as a command.
    pub fn send(&mut self, lines: &str) {
        for line in lines.lines().map(str::trim).filter(|line| !line.is_empty()) {
            let step = self.language.parse(line).unwrap_or_else(|wrong| panic!("{line}: {wrong}"));
            if let Some(step) = step {
                self.step(&step);
            }
        }
    }

    pub fn snapshot(&mut self) {
        self.node.apply.snapshot().unwrap();
    }

    pub fn finish(mut self) -> Log {
        self.node.drain().unwrap();
        drop(self.ring);
        self.node.close().unwrap();
        Log { data: self.folder.path().join("data"), events: self.events, _folder: self.folder }
    }
}

/// A finished log and its events.
pub struct Log {
    _folder: tempfile::TempDir,
    pub data: PathBuf,
    pub events: Vec<Event>,
}

impl Log {
    /// A log of these story lines, on a venue where alice, bob and carol have ample funds.
    pub fn of(lines: &str) -> Log {
        let mut writer = Writer::begun();
        writer.send(VENUE);
        writer.send(lines);
        writer.finish()
    }

    pub fn text(&self, order: &str) -> String {
        self.text_as(order, ExplainOptions::default())
    }

    pub fn text_as(&self, order: &str, form: ExplainOptions) -> String {
        let mut out = Vec::new();
        explain(&self.data, order, form, &mut out).unwrap();
        String::from_utf8(out).unwrap()
    }

    pub fn error(&self, order: &str) -> String {
        format!("{:#}", explain_json(&self.data, order, None).unwrap_err())
    }

    pub fn json(&self, order: &str) -> Value {
        serde_json::from_str(&explain_json(&self.data, order, None).unwrap()).unwrap()
    }

    /// The audit trail of the only matching order.
    pub fn trail(&self, order: &str) -> Value {
        let document = self.json(order);
        let trails = document["orders"].as_array().unwrap();
        assert_eq!(trails.len(), 1, "{document:#}");
        trails[0].clone()
    }
}
