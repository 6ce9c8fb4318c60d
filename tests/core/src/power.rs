//! Tests of power cuts, in which the disk keeps what was synced and a random subset of later sectors.
//!
//! A simulation runs in lockstep on an in-memory disk. At random iterations the power is cut on a copy of the
//! disk, and a node is started on the copy. Its events hash must equal the live node's at the same sequence.
//! So what survives is always a prefix of the log, without holes.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use node::{Node, NodeOptions};
use protocol::event::CommandBegan;
use protocol::random::Random;
use replication::{Durability, VirtualClock};
use simulation::{Lockstep, ResponseLine};
use store::SimDisk;

use crate::support::{for_each_event, parse_response, simulated, small};

/// Cuts of one simulation before a new one is started.
const CUTS_PER_SIMULATION: u64 = 10;
const ASYNC_INTERVAL_NS: u64 = 20_000_000;

/// The responses so far, as the checker writes them.
#[derive(Clone, Default)]
struct ResponseLog(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for ResponseLog {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

impl ResponseLog {
    fn last(&self) -> Option<ResponseLine> {
        let text = self.0.lock().unwrap();
        let text = std::str::from_utf8(&text).unwrap();
        parse_response(text.split_inclusive('\n').next_back()?)
    }
}

/// Small enough that a segment rolls over in every other iteration.
fn small_segments(options: NodeOptions) -> NodeOptions {
    NodeOptions { segment_bytes: 64 << 10, frame_bytes_max: 16 << 10, ..options }
}

/// The data that a cut has lost.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
struct Loss {
    /// Acknowledged commands that were lost.
    commands: u64,
    /// Log time between the first of them and the last.
    nanoseconds: u64,
}

/// One simulation on its disk.
struct Victim {
    disk: SimDisk,
    responses: ResponseLog,
    lockstep: Lockstep,
    durability: Durability,
    /// The log time of each sequence seen at the end of an iteration.
    stamps: Vec<(u64, u64)>,
    /// The events hashes as of the last time at which the power was known to be on.
    hashes: HashMap<u64, u64>,
    applied: u64,
}

impl Victim {
    fn new(seed: u64, durability: Durability) -> Victim {
        let (disk, acknowledged) = (SimDisk::new(), ResponseLog::default());
        let options = small_segments(simulated(disk.shared(), durability));
        let responses = Box::new(acknowledged.clone());
        let lockstep = Lockstep::open(&small(seed, u64::MAX), &options, Some(responses)).unwrap();
        let (stamps, hashes) = (Vec::new(), HashMap::new());
        Victim { disk, responses: acknowledged, lockstep, durability, stamps, hashes, applied: 0 }
    }

    fn poll(&mut self) {
        self.lockstep.poll().unwrap();
        self.note_stamp();
    }

    fn note_stamp(&mut self) {
        let engine = self.lockstep.node.apply.engine();
        self.stamps.push((engine.last_sequence().0, engine.now().0));
    }

    fn note(&mut self) {
        self.hashes = self.hashes();
        self.applied = self.lockstep.sequence();
    }

    /// Cuts the power on a copy of the disk, starts a node on the copy, and returns what was lost.
    fn cut(&self, seed: u64) -> Result<Loss, String> {
        let after = self.disk.cut(seed);
        let options = small_segments(simulated(after.shared(), self.durability));
        let clock = VirtualClock::starting_at(0);
        let (mut node, recovered) = Node::open(&options, Box::new(clock.clone()))
            .map_err(|error| format!("does not start: {error:#}"))?;
        node.apply.engine().check_invariants();
        go_on(&mut node, &clock, &after, seed, &options)?;
        let is_new = recovered.sequence == 0;
        let expected = self.hashes.get(&recovered.sequence).copied();
        // Commands that were appended in the last iteration had not been applied when the power failed.
        let is_unknown = recovered.sequence > self.applied;
        if !is_new && !is_unknown && expected != Some(recovered.events_hash) {
            return Err(format!("sequence {} is not what it was", recovered.sequence));
        }
        let Some(last) = self.responses.last() else { return Ok(Loss::default()) };
        let commands = last.sequence.saturating_sub(recovered.sequence);
        let stamp_of = |sequence| {
            let at = self.stamps.partition_point(|(last, _)| *last < sequence);
            self.stamps[at].1
        };
        let nanoseconds = match commands {
            0 => 0,
            _ => stamp_of(last.sequence) - stamp_of(recovered.sequence + 1),
        };
        Ok(Loss { commands, nanoseconds })
    }

    /// The live events hash at the end of each command, consequences included.
    fn hashes(&self) -> HashMap<u64, u64> {
        let readers = self.lockstep.node.readers();
        let published = readers.cursors.position(store::CursorKind::Published);
        let (mut hashes, mut open, mut last) = (HashMap::new(), None, 0);
        for_each_event(
            readers.event_frames(store::ReadFrom::Start, published).unwrap(),
            published,
            |view, before, after| {
                if view.is::<CommandBegan>() {
                    let sequence = view.decode::<CommandBegan>().unwrap().sequence.0;
                    hashes.extend(open.replace(sequence).map(|ended| (ended, before)));
                }
                last = after;
            },
        );
        hashes.extend(open.map(|ended| (ended, last)));
        hashes
    }

    /// Crashes the process without a power cut, starts a node on the same disk, and then cuts the power.
    /// Everything that this start recovered and exposed must survive.
    fn crash_start_and_cut(self, seed: u64) {
        let Victim { disk, lockstep, durability, .. } = self;
        drop(lockstep);
        let start = |disk: &SimDisk| {
            let options = small_segments(simulated(disk.shared(), durability));
            let clock = VirtualClock::starting_at(0);
            let (_, found) = Node::open(&options, Box::new(clock)).unwrap();
            (found.sequence, found.events_hash)
        };
        let shown = start(&disk);
        assert_eq!(start(&disk.cut(seed)), shown, "cut {seed} after a start");
    }

    /// Cuts the power within an iteration, between two disk operations.
    fn poll_until_power_fails(&mut self, operations: u64) {
        self.disk.power_off_after(Some(operations));
        while self.lockstep.poll().is_ok() {
            self.note_stamp();
        }
        self.note_stamp();
    }
}

/// Continues with a node that was started after a cut. Another start must read back what it adds, event by
/// event, and the power may fail again.
fn go_on(
    node: &mut Node,
    clock: &VirtualClock,
    disk: &SimDisk,
    seed: u64,
    options: &NodeOptions,
) -> Result<(), String> {
    let recovered = (node.apply.engine().last_sequence().0, node.apply.events_hash());
    let at_once = disk.cut(seed ^ 2);
    for _ in 0..3 {
        clock.advance(2_000_000_000);
        while node.poll().map_err(|error| format!("does not go on: {error:#}"))? {}
    }
    let added = (node.apply.engine().last_sequence().0, node.apply.events_hash());
    if recovered.0 > 0 && added.0 != recovered.0 + 3 {
        return Err(format!("{} ticks were expected after {}", added.0, recovered.0));
    }
    let again = |options: &NodeOptions| {
        Node::open(options, Box::new(clock.clone()))
            .map(|(_, found)| (found.sequence, found.events_hash))
            .map_err(|error| format!("does not start again: {error:#}"))
    };
    if again(options)? != added {
        return Err(format!("another start does not find {added:?}"));
    }
    // A start makes what it recovered durable before it exposes any of it.
    for (second_cut, shown) in [(at_once, recovered), (disk.cut(seed ^ 1), added)] {
        let found = again(&NodeOptions { storage: second_cut.shared(), ..options.clone() })?;
        if found != shown {
            return Err(format!("a second cut left {found:?} of {shown:?}"));
        }
    }
    Ok(())
}

/// Cuts many simulations many times, and returns the losses.
fn cut_often(durability: Durability, cuts: u64, lie: bool) -> Vec<Loss> {
    let mut random = Random::new(0x0ff);
    let mut losses = Vec::new();
    while (losses.len() as u64) < cuts {
        let seed = random.number();
        let mut victim = Victim::new(seed, durability);
        victim.disk.set_syncs_lie(lie);
        for at in 1..=CUTS_PER_SIMULATION {
            for _ in 0..=random.below(30) {
                victim.poll();
            }
            if random.below(8) == 0 {
                victim.lockstep.node.apply.snapshot().unwrap();
            }
            victim.note();
            if at == CUTS_PER_SIMULATION && !lie && seed.is_multiple_of(2) {
                victim.crash_start_and_cut(seed);
                break;
            }
            if at == CUTS_PER_SIMULATION {
                victim.poll_until_power_fails(random.below(12));
            }
            let cut = random.number();
            match victim.cut(cut) {
                Ok(loss) => losses.push(loss),
                Err(_) if lie => losses.push(Loss { commands: u64::MAX, nanoseconds: u64::MAX }),
                Err(what) => panic!("seed {seed} cut {cut}: {what}"),
            }
        }
    }
    losses
}

/// The number of cuts for each durability.
fn cuts() -> u64 {
    if test_support::is_soak() { 2_000 } else { 70 }
}

#[test]
fn sync_loses_nothing_acknowledged_when_the_power_goes() {
    let losses = cut_often(Durability::Sync, cuts(), false);
    assert_eq!(losses.iter().max_by_key(|loss| loss.commands), Some(&Loss::default()));
}

#[test]
fn async_loses_at_most_its_interval_and_never_leaves_a_hole() {
    let losses = cut_often(Durability::Async, cuts(), false);
    let longest = losses.iter().map(|loss| loss.nanoseconds).max().unwrap();
    let lost = losses.iter().filter(|loss| loss.commands > 0).count();
    println!("{lost} of {} cuts lost something, at most {longest} ns of it", losses.len());
    assert!(lost > 0, "nothing was ever lost: the cuts do not cut");
    assert!(longest <= ASYNC_INTERVAL_NS, "{longest} ns were lost");
}

/// Shows that the test above can fail: on a disk that only pretends to sync, acknowledged orders are lost.
#[test]
fn without_fdatasync_sync_loses_acknowledged_orders() {
    let losses = cut_often(Durability::Sync, CUTS_PER_SIMULATION, true);
    assert!(losses.iter().any(|loss| loss.commands > 0), "a lying disk went unnoticed");
}
