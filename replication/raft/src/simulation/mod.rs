//! A deterministic simulation of three nodes in one thread, with virtual time, links that delay, stall and
//! close, and seeded faults. Each process is the cluster member under test on a `SimDisk`; `host` has the
//! rest.
//!
//! Every committed frame is checked as it is applied, and so is every read index. At the end all faults heal.
//! Then every command with a response must be executed once on each node, every waiting client must get a
//! response, and each node must be a voter.

mod host;
mod networks;
mod scenarios;
mod slow_disks;
mod tests;

use std::collections::{BTreeMap, VecDeque};

use protocol::random::Random;

use crate::fault_injection::{Fault, FaultInjector};
use crate::{Durability, NodeId, Replication};
use host::{Host, HostBug, MS, Oracle, Violation};

const NODES: usize = 3;

/// The parameters of a run.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Plan {
    pub(crate) seed: u64,
    pub(crate) milliseconds: u64,
    pub(crate) durability: Durability,
    pub(crate) fault: Option<Fault>,
    pub(crate) bug: Option<HostBug>,
}

impl Plan {
    pub(crate) fn new(seed: u64) -> Plan {
        let durability = match seed % 4 {
            0 => Durability::Sync,
            1 => Durability::Memory,
            _ => Durability::Async,
        };
        Plan { seed, milliseconds: 4_000, durability, fault: None, bug: None }
    }
}

/// How often each fault occurred. A run without a fault proves nothing about it.
#[derive(Debug, Default, Clone, Copy)]
pub(crate) struct Counts {
    pub(crate) kills: u64,
    pub(crate) pauses: u64,
    pub(crate) partitions: u64,
    pub(crate) power_cuts: u64,
    pub(crate) new_disks: u64,
    pub(crate) old_copies: u64,
    pub(crate) full_disks: u64,
    pub(crate) failed_syncs: u64,
    pub(crate) moves: u64,
}

/// One direction of a link between two nodes.
#[derive(Default)]
struct Link {
    queue: VecDeque<(u64, Vec<u8>)>,
    /// Messages are held until then, as in TCP: they arrive when the partition heals, unless the link closes.
    held_until: u64,
}

pub(crate) struct World {
    pub(crate) now: u64,
    pub(crate) random: Random,
    pub(crate) hosts: Vec<Host>,
    links: BTreeMap<(usize, usize), Link>,
    /// For each pair of nodes: `Ok` if linked, or else the time when they may link again.
    linked: BTreeMap<(usize, usize), Result<(), u64>>,
    pub(crate) oracle: Oracle,
    pub(crate) plan: Plan,
    /// How much longer messages to each node take, in milliseconds.
    delay_to: [u64; NODES],
    /// For how many milliseconds an iteration that writes to the disk blocks each node.
    sync_time: [u64; NODES],
    is_healed: bool,
    is_quiet: bool,
    /// A node's index, and a copy of its folder taken after a clean shutdown.
    backup: Option<(usize, store::SimDisk)>,
    pub(crate) counts: Counts,
    /// A hash of all messages. The same seed gives the same hash.
    pub(crate) trace: u64,
}

impl World {
    pub(crate) fn new(plan: Plan) -> World {
        let mut random = Random::new(plan.seed);
        let mut hosts: Vec<Host> =
            (1..=NODES as u32).map(|node| Host::new(node, plan.durability)).collect();
        for host in &mut hosts {
            host.bug = plan.bug;
            // Some clocks are hours ahead.
            host.clock_ahead = random.below(3) * random.below(4_000_000) * MS;
        }
        hosts[0].run_single_node().unwrap();
        hosts[0].begin(random.number());
        World {
            now: 1,
            random,
            hosts,
            links: BTreeMap::new(),
            linked: BTreeMap::new(),
            oracle: Oracle::default(),
            plan,
            delay_to: [0; NODES],
            sync_time: [0; NODES],
            is_healed: false,
            is_quiet: false,
            backup: None,
            counts: Counts::default(),
            trace: 0,
        }
    }

    fn fault_injector(&mut self) -> FaultInjector {
        // Now and then a process crashes between two steps of processing a `Ready`.
        let ends = !self.is_healed && self.random.chance(30, 100);
        let crashes_after = ends.then(|| self.random.below(3_000));
        FaultInjector { fault: self.plan.fault, crashes_after }
    }

    pub(crate) fn step(&mut self) -> Result<(), Violation> {
        self.now += 1;
        self.connect();
        for at in 0..NODES {
            let was_up = self.hosts[at].cluster.is_some();
            if !was_up {
                if self.now >= self.hosts[at].back_at {
                    let (random, faults) = (self.random.number(), self.fault_injector());
                    self.hosts[at].start(self.now, random, faults, &mut self.oracle)?;
                }
                continue;
            }
            if self.now < self.hosts[at].paused_until {
                continue;
            }
            self.poll_host(at)?;
            if self.hosts[at].cluster.is_none() {
                self.unlink(at);
            }
        }
        Ok(())
    }

    fn poll_host(&mut self, at: usize) -> Result<(), Violation> {
        let mut messages = Vec::new();
        for from in 0..NODES {
            let Some(link) = self.links.get_mut(&(from, at)) else { continue };
            while link.queue.front().is_some_and(|message| message.0 <= self.now)
                && let Some((_, message)) = link.queue.pop_front()
            {
                messages.push((NodeId(from as u32 + 1), message));
            }
        }
        let (loses, is_quiet, at_now) = (!self.is_healed, self.is_quiet, self.now);
        let disk = self.hosts[at].disk.clone();
        let operations = disk.operations();
        let sync_time = self.sync_time[at];
        let blocked_for = || if disk.operations() == operations { 0 } else { sync_time };
        let World { hosts, links, linked, random, now, trace, oracle, delay_to, .. } = self;
        let mut send = |to: NodeId, message: &[u8]| {
            let to = to.0 as usize - 1;
            let mark = message.iter().fold(*now, |sum, byte| sum.rotate_left(5) ^ u64::from(*byte));
            *trace = Random::new(*trace ^ mark).number();
            let is_linked = linked.get(&(at.min(to), at.max(to))) == Some(&Ok(()));
            // Every message may be lost: a host drops what a peer does not take.
            if !is_linked || loses && random.below(400) == 0 {
                return;
            }
            let link = links.entry((at, to)).or_default();
            let last = link.queue.back().map_or(0, |message| message.0);
            let due =
                (*now + blocked_for()).max(link.held_until) + 1 + random.below(3) + delay_to[to];
            link.queue.push_back((due.max(last), message.to_vec()));
        };
        let polled = hosts[at].poll_once(at_now, is_quiet, &messages, oracle, &mut send);
        if blocked_for() > 0 {
            hosts[at].paused_until = at_now + blocked_for();
        }
        polled
    }

    /// Links the nodes that are running, and notifies both sides.
    fn connect(&mut self) {
        for (a, b) in [(0, 1), (0, 2), (1, 2)] {
            let state = self.linked.entry((a, b)).or_insert(Err(0));
            let Err(again_at) = *state else { continue };
            if self.now < again_at || [a, b].iter().any(|at| self.hosts[*at].cluster.is_none()) {
                continue;
            }
            *state = Ok(());
            self.notify_link(a, b, true);
        }
    }

    fn notify_link(&mut self, a: usize, b: usize, is_up: bool) {
        for (at, peer) in [(a, b), (b, a)] {
            // One side may see it before the other.
            let due = self.now + if is_up { 0 } else { self.random.below(4) };
            let due = self.hosts[at].notices.back().map_or(due, |notice| notice.0.max(due));
            self.hosts[at].notices.push_back((due, NodeId(peer as u32 + 1), is_up));
        }
    }

    /// Closes a link and drops the messages in flight.
    pub(crate) fn end_link(&mut self, a: usize, b: usize) {
        let (a, b) = (a.min(b), a.max(b));
        if self.linked.get(&(a, b)) == Some(&Ok(())) {
            self.linked.insert((a, b), Err(self.now + 5 + self.random.below(20)));
            self.links.remove(&(a, b));
            self.links.remove(&(b, a));
            self.notify_link(a, b, false);
        }
    }

    /// Closes all links of a process that has exited.
    fn unlink(&mut self, at: usize) {
        for other in (0..NODES).filter(|other| *other != at) {
            self.end_link(at, other);
        }
        self.hosts[at].notices.clear();
    }

    pub(crate) fn kill(&mut self, at: usize, time: u64) {
        self.hosts[at].stop(self.now + time);
        self.unlink(at);
    }

    pub(crate) fn leader(&self) -> Option<usize> {
        self.hosts.iter().position(Host::is_leader)
    }

    /// All nodes are voters, can reach each other and follow one leader, so one of them may safely lose state.
    fn is_healthy(&self) -> bool {
        let is_held = self.links.values().any(|link| link.held_until > self.now);
        let is_up = |host: &Host| host.is_settled() && host.paused_until <= self.now;
        let mut leaderships = self.hosts.iter().map(Host::leadership);
        let first = leaderships.next().flatten();
        !is_held
            && self.hosts.iter().all(is_up)
            && leaderships.all(|leadership| leadership == first)
    }

    /// Holds what goes from one node to the other.
    pub(crate) fn hold(&mut self, from: usize, to: usize, time: u64) {
        self.links.entry((from, to)).or_default().held_until = self.now + time;
    }

    fn fault(&mut self) {
        let at = self.random.below(NODES as u64) as usize;
        let leader = self.leader().filter(|_| self.random.chance(50, 100)).unwrap_or(at);
        let other = (at + 1 + self.random.below(2) as usize) % NODES;
        let time = 10 + self.random.below(400);
        match self.random.below(12) {
            0..3 => {
                self.counts.kills += 1;
                self.kill(leader, time);
            }
            3 => {
                self.counts.pauses += 1;
                self.hosts[leader].paused_until = self.now + time;
            }
            4 | 5 => {
                self.counts.partitions += 1;
                self.hold(at, other, time);
                if self.random.chance(60, 100) {
                    self.hold(other, at, time);
                }
                if self.random.chance(30, 100) {
                    self.end_link(at, other);
                }
            }
            6 => self.end_link(at, other),
            7 => {
                self.counts.moves += 1;
                if let Some(leader) = self.leader()
                    && let Some(cluster) = &mut self.hosts[leader].cluster
                {
                    let _ = cluster.lead(NodeId(at as u32 + 1));
                }
            }
            8 => {
                self.counts.full_disks += 1;
                let until = if self.random.chance(50, 100) { Some(0) } else { None };
                self.hosts[leader].disk.set_capacity(until);
            }
            _ => self.lose_something(leader, time),
        }
    }

    /// Simulates a power failure, a dead disk or a restored old folder. Without `sync`, one node at a time.
    fn lose_something(&mut self, at: usize, time: u64) {
        let is_sync = self.plan.durability == Durability::Sync;
        match self.random.below(5) {
            0 if self.is_healthy() => {
                self.counts.new_disks += 1;
                self.kill(at, time);
                self.hosts[at].put_disk(store::SimDisk::new());
            }
            1 if self.is_healthy() => {
                self.hosts[at].close(self.now + time);
                self.unlink(at);
                self.backup = Some((at, self.hosts[at].disk_after_cut(1)));
            }
            2 if self.is_healthy() && self.backup.is_some() => {
                let Some((at, disk)) = self.backup.take() else { return };
                self.counts.old_copies += 1;
                self.kill(at, time);
                self.hosts[at].put_disk(disk);
            }
            3 if self.is_healthy() && self.plan.durability != Durability::Memory => {
                self.counts.failed_syncs += 1;
                self.hosts[at].fail_one_sync();
            }
            _ if is_sync || self.is_healthy() => {
                self.counts.power_cuts += 1;
                self.kill(at, time);
                let seed = self.random.number();
                self.hosts[at].cut_power(seed);
            }
            _ => {}
        }
    }

    /// Heals all faults.
    pub(crate) fn heal(&mut self) {
        self.is_healed = true;
        for host in &mut self.hosts {
            host.paused_until = 0;
            host.disk.set_capacity(None);
            if let Some(cluster) = &mut host.cluster {
                cluster.faults.crashes_after = None;
            }
        }
        self.links.values_mut().for_each(|link| link.held_until = 0);
    }

    pub(crate) fn describe(&self) -> String {
        let hosts: Vec<String> = self.hosts.iter().map(Host::describe).collect();
        format!("at {} ms\n{}", self.now, hosts.join("\n"))
    }

    pub(crate) fn steps(&mut self, count: u64) -> Result<(), Violation> {
        (0..count).try_for_each(|_| self.step())
    }

    pub(crate) fn run(&mut self) -> Result<(), Violation> {
        while self.now < self.plan.milliseconds {
            if self.random.below(120) == 0 {
                self.fault();
            }
            self.step()?;
        }
        self.heal();
        self.steps(1_500)?;
        self.is_quiet = true;
        self.steps(1_000)?;
        // A tick of the log may be on its way.
        for _ in 0..20 {
            let end = self.oracle.committed_frames() as u64;
            if self.hosts.iter().all(|host| host.committed_index() == end) {
                break;
            }
            self.step()?;
        }
        self.check()
    }

    fn check(&self) -> Result<(), Violation> {
        let end = self.oracle.committed_frames() as u64;
        for host in &self.hosts {
            let node = host.node.0;
            let missing = self.oracle.responded.difference(&host.engine.executed).count();
            let revived = self.oracle.rejected.intersection(&host.engine.executed).count();
            if missing > 0 {
                return Err(format!("{missing} answered commands are missing on node {node}"));
            }
            if revived > 0 {
                return Err(format!("{revived} refused commands are executed on node {node}"));
            }
            if host.waits_for() > 0 {
                return Err(format!("node {node} still waits for responses"));
            }
            if !host.has_vote() {
                return Err(format!("node {node} has no vote"));
            }
            if host.committed_index() != end {
                return Err(format!("node {node} is at {} of {end}", host.committed_index()));
            }
        }
        Ok(())
    }
}

/// Runs one plan to its end.
pub(crate) fn run(plan: Plan) -> Result<World, Violation> {
    let mut world = World::new(plan);
    match world.run() {
        Ok(()) => Ok(world),
        Err(wrong) => Err(format!("{plan:?}: {wrong}; {}", world.describe())),
    }
}
