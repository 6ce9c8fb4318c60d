use std::path::Path;
use std::time::Duration;

use bus::{ExecutionTracker, Slot, Waker};
use protocol::command::*;
use protocol::instrument::{AssetName, Symbol};
use protocol::random::Random;
use protocol::*;
use replication::{ClockReading, CommandLogOptions, Durability, NodeId, SingleNode, VirtualClock};
use store::segment::Identity;
use store::{Error, SimDisk};

use super::*;
use crate::{Node, NodeOptions, venue};

const SEEDS: u64 = 8;
const GATEWAYS: u8 = 3;
const COMMANDS: u64 = 400;
const POLL_NS: u64 = 100_000;
/// A simulated minute.
const POLLS_MAX: u64 = 60_000_000_000 / POLL_NS;

/// Takes every batch, and loses, repeats and reorders them on the way into the log, as links and
/// changes of leader do. Joins are sent once, so they are lost at most.
struct LossyReplication {
    log: Box<dyn Replication>,
    random: Random,
    delayed: Vec<(Vec<u8>, u32)>,
}

impl LossyReplication {
    fn arrive(&mut self, records: &[u8], count: u32) -> Result<(), ProposeError> {
        self.log.propose(records, count)
    }
}

impl Replication for LossyReplication {
    fn payload_length_max(&self) -> usize {
        self.log.payload_length_max()
    }

    fn tick(&mut self, now: ClockReading) -> Result<(), Error> {
        self.log.tick(now)
    }

    fn propose(&mut self, records: &[u8], count: u32) -> Result<(), ProposeError> {
        let has_join = Records::new(records)
            .map(|view| Command::decode(&view.unwrap()).unwrap())
            .any(|command| command.envelope().origin.number == 0);
        match self.random.below(10) {
            0 | 1 => return Ok(()),
            _ if has_join => self.arrive(records, count)?,
            2 => self.delayed.push((records.to_vec(), count)),
            3 => {
                self.arrive(records, count)?;
                self.delayed.push((records.to_vec(), count));
            }
            _ => self.arrive(records, count)?,
        }
        if !self.delayed.is_empty() && self.random.chance(30, 100) {
            let at = self.random.below(self.delayed.len() as u64) as usize;
            let (records, count) = self.delayed.swap_remove(at);
            self.arrive(&records, count)?;
        }
        Ok(())
    }

    fn step(&mut self, _: NodeId, _: &[u8]) -> Result<(), Error> {
        Ok(())
    }

    fn advance(&mut self, send: &mut dyn FnMut(NodeId, &[u8])) -> Result<(), Error> {
        self.log.advance(send)
    }

    fn status(&self) -> Status {
        self.log.status()
    }

    fn durable_position(&self) -> u64 {
        self.log.durable_position()
    }

    fn close(&mut self) -> Result<(), Error> {
        self.log.close()
    }
}

fn open(clock: &VirtualClock, seed: u64) -> Node {
    let options = NodeOptions {
        data: "/node".into(),
        durability: Durability::Async,
        async_interval: Duration::from_millis(20),
        segment_bytes: 1 << 20,
        frame_bytes_max: 64 << 10,
        uncommitted_bytes_max: 4 << 20,
        snapshots_kept: 2,
        retention_bytes_max: 0,
        reader_behind_bytes_max: 1 << 30,
        archive: crate::Archive::Off,
        cluster: 7,
        cluster_config: None,
        storage: SimDisk::new().shared(),
        shared_memory: "/dev/shm".into(),
        regenerates_events: false,
        is_simulated: true,
    };
    let (mut node, _) = Node::open(&options, Box::new(clock.clone())).unwrap();
    let (elsewhere, folder) = (SimDisk::new().shared(), Path::new("/elsewhere"));
    let log = CommandLogOptions {
        flush_thread: false,
        ..CommandLogOptions::new(Identity { cluster: 7, node: 1 })
    };
    let (unused, _) = SingleNode::open(elsewhere, folder, folder, &log, clock.read()).unwrap();
    let log = std::mem::replace(&mut node.ingest.replication, Box::new(unused));
    let (random, delayed) = (Random::new(seed), Vec::new());
    node.ingest.replication = Box::new(LossyReplication { log, random, delayed });
    node
}

fn deposit() -> Transfer {
    Transfer {
        envelope: Envelope::INTERNAL,
        transfer: TransferId::EMPTY,
        account: AccountName::new("alice").unwrap(),
        asset: AssetName::new("USDT").unwrap(),
        direction: TransferDirection::Deposit,
        amount: Amount(1),
    }
}

/// The commands of a venue with one account and the asset of these deposits.
fn venue_of(deposit: &Transfer) -> Vec<Command> {
    let envelope = Envelope::INTERNAL;
    let [symbol, base] = ["BTCUSDT", "BTC"];
    let (symbol, base) = (Symbol::new(symbol).unwrap(), AssetName::new(base).unwrap());
    let definition = InstrumentDefinition::open(symbol, base, deposit.asset);
    let permissions = account_permission::ALL;
    vec![
        Genesis { envelope, seed: 1, rules: engine::RULES_VERSION }.into(),
        DefineInstrument { envelope, definition }.into(),
        DefineAccount { envelope, name: deposit.account, trade_group: 0, permissions }.into(),
    ]
}

/// A gateway that deposits, and the responses that it has received.
struct Depositor {
    slot: Slot,
    executions: ExecutionTracker,
    responded: u64,
}

impl Depositor {
    fn deposit(&mut self, like: &Transfer) {
        let id = format!("{}-{}", self.slot.origin().slot, self.slot.sent() + 1);
        let transfer = Transfer { transfer: TransferId::new(&id).unwrap(), ..*like };
        // What does not fit is sent later.
        let _ = self.slot.send(Command::from(transfer), Stamp::NEVER);
    }

    fn listen(&mut self) {
        let Depositor { slot, executions, responded } = self;
        let origin = slot.origin();
        let mut rejected = None;
        slot.poll(|seen| {
            match seen.event {
                Event::CommandBegan(_) => rejected = None,
                Event::CommandRefused(it) => rejected = Some(it.reason),
                _ => {}
            }
            if let Some(number) = executions.observe(&seen) {
                assert_eq!((number, rejected), (*responded + 1, None), "of slot {}", origin.slot);
                *responded = number;
            }
            assert_ne!(rejected, Some(RejectReason::StaleIncarnation));
            Ok(())
        })
        .unwrap();
    }
}

#[test]
fn what_is_lost_repeated_or_reordered_on_its_way_is_executed_once_and_in_order() {
    let mut gaps = 0;
    for seed in 0..SEEDS {
        let clock = VirtualClock::starting_at(1_767_225_600_000_000_000);
        let mut node = open(&clock, seed);
        let readers = node.readers();
        let mut attach = |slot| {
            let (slot, consumer) = Slot::new(slot, 1 << 16, &readers, Waker::default()).unwrap();
            node.ingest.attach(consumer);
            slot
        };
        let (admin, slots) = (attach(0), (1..=GATEWAYS).map(attach).collect::<Vec<_>>());
        let mut turn = || {
            clock.advance(POLL_NS);
            node.poll().map(drop)
        };
        let like = deposit();
        venue::set_up(admin, seed, &venue_of(&like), &mut turn).unwrap();
        let mut depositors: Vec<Depositor> = Vec::new();
        for mut slot in slots {
            slot.join(seed, &mut turn).unwrap();
            let executions = ExecutionTracker::of(&slot);
            depositors.push(Depositor { slot, executions, responded: 0 });
        }
        let mut turns = 0;
        while depositors.iter().any(|it| it.responded < COMMANDS) {
            let unsent = depositors.iter_mut().filter(|it| it.slot.sent() < COMMANDS);
            unsent.for_each(|it| it.deposit(&like));
            turn().unwrap();
            depositors.iter_mut().for_each(Depositor::listen);
            turns += 1;
            assert!(turns < POLLS_MAX, "seed {seed}: a command was lost for good");
        }
        gaps += node.ingest.executed.gaps();
    }
    assert!(gaps > SEEDS, "nothing was lost");
}
