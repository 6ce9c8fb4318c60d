//! One simulated node: a disk, the cluster member under test, an engine that only counts, and a gateway with
//! its ring.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;
use std::sync::Arc;

use protocol::command::{Command, Envelope, GatewayJoined, SetRules};
use protocol::record::encode;
use protocol::{Origin, Records};
use store::{Error, Identity, LogKind, ReadFrom, Reader, SimDisk, Storage};

use super::NODES;
use crate::fault_injection::{FaultInjector, INJECTED_CRASH};
use crate::{
    ClockReading, Cluster, ClusterOptions, CommandLogOptions, Durability, Leadership, NodeId,
    Replication, SingleNode, Status,
};

const LOG: &str = "/node/log";
const FACTS: &str = "/node/facts";
/// The most commands that a gateway has in flight.
pub(crate) const WINDOW: usize = 6;
pub(crate) const CATCH_UP_BYTES: u64 = 2 << 10;
pub(crate) const MS: u64 = 1_000_000;

/// A deliberate bug in a ring or a gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HostBug {
    /// A ring is released by the committed sequence, not by what was executed.
    ReleasesBySequence,
    /// Lost commands are never proposed again.
    NeverRetakes,
    /// A gap is reported to the client as a rejection.
    RejectsOnGap,
    /// The engine executes duplicates too.
    ExecutesCopies,
}

/// A description of a violated invariant.
pub(crate) type Violation = String;

/// A model of the engine: it tracks the executed commands of each node's slot.
#[derive(Default)]
pub(crate) struct Engine {
    /// For each node: the incarnation and the last number.
    slots: BTreeMap<u8, (u32, u64)>,
    pub(crate) executed: BTreeSet<u32>,
    pub(crate) sequence: u64,
    pub(crate) id_skips: u64,
}

/// The result of a command, for the gateway.
enum CommandResult {
    Admitted { nonce: u64, incarnation: u32 },
    Executed(u32),
    Gap(u32),
}

impl Engine {
    fn apply(
        &mut self,
        command: &Command,
        own: u8,
        bug: Option<HostBug>,
    ) -> Result<Option<CommandResult>, Violation> {
        self.sequence += 1;
        self.id_skips += u64::from(matches!(command, Command::SkipAllIds(_)));
        let knows_copies = bug != Some(HostBug::ExecutesCopies);
        let Origin { node, incarnation, number, .. } = command.envelope().origin;
        let slot = self.slots.entry(node).or_default();
        let outcome = match command {
            Command::GatewayJoined(joined) => {
                *slot = (slot.0 + 1, 0);
                CommandResult::Admitted { nonce: joined.nonce, incarnation: slot.0 }
            }
            Command::SetRules(_) if incarnation != slot.0 => return Ok(None),
            Command::SetRules(_) if number <= slot.1 && knows_copies => return Ok(None),
            Command::SetRules(set) if number > slot.1 + 1 => CommandResult::Gap(set.rules),
            Command::SetRules(set) => {
                slot.1 = number;
                if !self.executed.insert(set.rules) {
                    return Err(format!("command {} is executed twice", set.rules));
                }
                CommandResult::Executed(set.rules)
            }
            _ => return Ok(None),
        };
        Ok((node == own).then_some(outcome))
    }
}

/// A gateway and its ring. Unreleased commands can be proposed again.
#[derive(Default)]
struct Gateway {
    incarnation: u32,
    nonce: u64,
    join_sent_at: u64,
    next: u64,
    waiting: BTreeSet<u32>,
    ring: VecDeque<(u64, Vec<u8>)>,
    taken: usize,
    /// For `ReleasesBySequence`: the log's end at each proposal, and how much of the ring was taken by then.
    proposed: VecDeque<(u64, usize)>,
    moved_at: u64,
    has_gap: bool,
    leadership: Leadership,
}

/// A process and its machine.
pub(crate) struct Host {
    pub(crate) node: NodeId,
    pub(crate) disk: SimDisk,
    pub(crate) cluster: Option<Cluster>,
    pub(crate) engine: Engine,
    reader: Option<Reader>,
    gateway: Gateway,
    pub(crate) back_at: u64,
    pub(crate) paused_until: u64,
    pub(crate) boot: u128,
    pub(crate) durability: Durability,
    /// How far this machine's wall clock is off.
    pub(crate) clock_ahead: u64,
    started_at: u64,
    /// Link up and link down notifications, each with its delivery time.
    pub(crate) notices: VecDeque<(u64, NodeId, bool)>,
    pub(crate) bug: Option<HostBug>,
    /// How far the event log goes, which outlives the process and, here, the power.
    pub(crate) events_end: u64,
    /// The next sync of its disk will fail.
    will_fail: bool,
    /// It notices every change of leader or link.
    pub(crate) is_attentive: bool,
    /// Its gateway proposes nothing for now.
    pub(crate) holds_commands: bool,
    /// The only time at which it sends a read index request. `None`: it sends them regularly.
    pub(crate) read_request_at: Option<u64>,
    /// The id of the newest read index request, and the sequence that its result must reach.
    read_request: (u64, u64),
}

/// The facts that all nodes must agree on: commands responded to, and frames committed.
#[derive(Default)]
pub(crate) struct Oracle {
    pub(crate) responded: BTreeSet<u32>,
    pub(crate) rejected: BTreeSet<u32>,
    /// The highest sequence in any response to a client.
    pub(crate) responded_sequence: u64,
    /// A checksum of each committed frame, by index from 1.
    frames: Vec<u64>,
    pub(crate) leaders: BTreeMap<u64, NodeId>,
    pub(crate) ids: u32,
    pub(crate) gaps: u64,
    pub(crate) reads: u64,
}

impl Oracle {
    /// A committed frame is the same on every node, for ever.
    fn commit(&mut self, index: u64, checksum: u64) -> Result<(), Violation> {
        let at = index as usize - 1;
        match self.frames.get(at) {
            Some(known) if *known == checksum => Ok(()),
            Some(_) => Err(format!("frame {index} was committed twice, differently")),
            None if at == self.frames.len() => {
                self.frames.push(checksum);
                Ok(())
            }
            None => Err(format!("frame {index} is committed before the one before it")),
        }
    }

    /// Resets the oracle for a new history, which may lack what the old one had.
    pub(crate) fn reset(&mut self) {
        *self = Oracle { ids: self.ids, ..Oracle::default() };
    }

    pub(crate) fn committed_frames(&self) -> usize {
        self.frames.len()
    }
}

impl Host {
    pub(crate) fn new(node: u32, durability: Durability) -> Host {
        Host {
            node: NodeId(node),
            disk: SimDisk::new(),
            cluster: None,
            engine: Engine::default(),
            reader: None,
            gateway: Gateway::default(),
            back_at: 0,
            paused_until: 0,
            boot: 1,
            durability,
            clock_ahead: 0,
            started_at: 0,
            notices: VecDeque::new(),
            bug: None,
            events_end: 0,
            will_fail: false,
            is_attentive: false,
            holds_commands: false,
            read_request_at: None,
            read_request: (0, 0),
        }
    }

    fn options(&self, random: u64) -> ClusterOptions {
        let mut log = CommandLogOptions::new(Identity { cluster: 7, node: self.node.0 });
        log.durability = self.durability;
        log.boot_id = self.boot;
        log.segment_bytes = 32 << 10;
        log.payload_length_max = 2 << 10;
        log.uncommitted_bytes_max = 16 << 10;
        log.flush_thread = false;
        ClusterOptions {
            first_command: None,
            faults: FaultInjector::default(),
            cache_bytes: 4 << 10,
            catch_up_bytes: CATCH_UP_BYTES,
            proposal_queue_bytes_max: 2 * WINDOW * 64,
            log,
            random,
        }
    }

    fn reading(&self, now: u64) -> ClockReading {
        let wall = 1_000_000_000 * MS + now * MS + self.clock_ahead;
        ClockReading { wall, monotonic: (now - self.started_at) * MS + 1 }
    }

    /// Runs the folder as a single node for a while.
    pub(crate) fn run_single_node(&self) -> Result<(), Error> {
        let (options, now) = (self.options(0).log, self.reading(self.started_at));
        let (log, facts) = (Path::new(LOG), Path::new(FACTS));
        let (mut single_node, _) = SingleNode::open(self.disk.shared(), log, facts, &options, now)?;
        let mut record = Vec::new();
        encode(&SetRules { envelope: Envelope::INTERNAL, rules: 0 }, &mut record);
        for _ in 0..40 {
            single_node.propose(&record, 1).unwrap();
            single_node.advance(&mut |_, _| ())?;
        }
        single_node.log_syncer().make_durable(0)
    }

    pub(crate) fn begin(&self, random: u64) {
        let (storage, options) = (self.disk.shared(), self.options(random));
        Cluster::begin(
            &storage,
            Path::new(LOG),
            Path::new(FACTS),
            &options,
            self.reading(self.started_at),
        )
        .unwrap();
    }

    /// This node's part of the cluster, without anything around it.
    pub(crate) fn open(&self, random: u64) -> Cluster {
        let (storage, options) = (self.disk.shared(), self.options(random));
        let (log, facts) = (Path::new(LOG), Path::new(FACTS));
        Cluster::open(&storage, log, facts, &options, self.reading(self.started_at)).unwrap().0
    }

    /// Starts the process: what is committed is applied, then a new gateway joins.
    pub(crate) fn start(
        &mut self,
        now: u64,
        random: u64,
        faults: FaultInjector,
        oracle: &mut Oracle,
    ) -> Result<(), Violation> {
        let storage = self.disk.shared();
        self.started_at = now;
        let options = ClusterOptions { faults, ..self.options(random) };
        let (log, facts) = (Path::new(LOG), Path::new(FACTS));
        let reading = self.reading(now);
        let opened = Cluster::open(&storage, log, facts, &options, reading);
        let opened = opened.and_then(|(mut cluster, _)| {
            if random.is_multiple_of(2) {
                cluster.enable_batch_delay();
            }
            cluster.trust_events(self.events_end)?;
            let Status { committed, tail, .. } = cluster.status();
            assert!(committed.sequence >= self.events_end.min(tail.sequence));
            Ok(cluster)
        });
        let cluster = match opened {
            Ok(cluster) => cluster,
            Err(error) => return self.end(now, &error),
        };
        self.engine = Engine::default();
        self.gateway = Gateway { moved_at: now, ..Gateway::default() };
        self.read_request = (0, 0);
        self.notices.clear();
        self.reader = None;
        self.cluster = Some(cluster);
        self.apply(now, oracle)
    }

    /// Handles an error that ends the process. If the error says to empty the folder, that is done.
    fn end(&mut self, now: u64, error: &Error) -> Result<(), Violation> {
        self.stop(now + 30);
        match error {
            Error::Cluster { what: INJECTED_CRASH } | Error::NoSpace { .. } => Ok(()),
            Error::Cluster { what } if what.contains("empty it and start again") => {
                self.put_disk(SimDisk::new());
                Ok(())
            }
            // The kernel has dropped what it could not write.
            Error::SyncFailed { .. } => {
                self.disk = self.disk.cut(now);
                Ok(())
            }
            error => Err(format!("node {} ended: {error}", self.node.0)),
        }
    }

    pub(crate) fn stop(&mut self, back_at: u64) {
        (self.cluster, self.reader, self.back_at) = (None, None, back_at);
        self.events_end = self.engine.sequence;
        self.disk.fail_syncs_after(None);
        self.will_fail = false;
    }

    /// A folder from elsewhere, or an empty one.
    pub(crate) fn put_disk(&mut self, disk: SimDisk) {
        (self.disk, self.engine, self.events_end) = (disk, Engine::default(), 0);
    }

    pub(crate) fn fail_one_sync(&mut self) {
        self.disk.fail_one_sync();
        self.will_fail = true;
    }

    /// Simulates a power failure.
    pub(crate) fn cut_power(&mut self, seed: u64) {
        let events_end = self.events_end;
        self.put_disk(self.disk_after_cut(seed));
        if self.durability != Durability::Memory {
            self.events_end = events_end;
        }
        // A log in memory may also be deleted.
        let is_deleted = self.durability == Durability::Memory && seed.is_multiple_of(2);
        self.boot += u128::from(!is_deleted);
    }

    /// The disk as another boot, or a copy of the folder, would find it. Logs in memory are lost.
    pub(crate) fn disk_after_cut(&self, seed: u64) -> SimDisk {
        let disk = self.disk.cut(seed);
        if self.durability == Durability::Memory {
            let log = Path::new(LOG);
            for name in disk.list(log).unwrap_or_default() {
                disk.unlink(&log.join(name)).unwrap();
            }
        }
        disk
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.cluster.as_ref().is_some_and(|cluster| cluster.status().is_leader)
    }

    pub(crate) fn has_vote(&self) -> bool {
        self.cluster.as_ref().is_some_and(|cluster| cluster.status().has_vote)
    }

    /// It is a voter, is linked to every other node, and has no sync failure pending.
    pub(crate) fn is_settled(&self) -> bool {
        self.has_vote()
            && !self.will_fail
            && self.cluster.as_ref().is_some_and(|cluster| {
                let members = cluster.members();
                members.len() == NODES && members.iter().all(|member| member.is_linked)
            })
    }

    /// The current term and leader, as this node sees them.
    pub(crate) fn leadership(&self) -> Option<(u64, NodeId)> {
        let leadership = self.cluster.as_ref()?.status().leadership;
        Some((leadership.term, leadership.leader?))
    }

    pub(crate) fn waits_for(&self) -> usize {
        self.gateway.waiting.len() + usize::from(self.gateway.incarnation == 0)
    }

    /// One iteration of the process, as the application's threads would run it.
    pub(crate) fn poll_once(
        &mut self,
        now: u64,
        is_quiet: bool,
        messages: &[(NodeId, Vec<u8>)],
        oracle: &mut Oracle,
        send: &mut dyn FnMut(NodeId, &[u8]),
    ) -> Result<(), Violation> {
        match self.drive(now, is_quiet, messages, oracle, send) {
            // Nothing is lost: it is retried in the next iteration.
            Ok(()) | Err(Error::NoSpace { .. }) => self.apply(now, oracle),
            Err(error) => self.end(now, &error),
        }
    }

    fn drive(
        &mut self,
        now: u64,
        is_quiet: bool,
        messages: &[(NodeId, Vec<u8>)],
        oracle: &mut Oracle,
        send: &mut dyn FnMut(NodeId, &[u8]),
    ) -> Result<(), Error> {
        let reading = self.reading(now);
        let Some(mut cluster) = self.cluster.take() else { return Ok(()) };
        while self.notices.front().is_some_and(|notice| notice.0 <= now)
            && let Some((_, peer, is_up)) = self.notices.pop_front()
        {
            cluster.link(peer, is_up);
        }
        for (from, message) in messages {
            cluster.step(*from, message)?;
        }
        cluster.tick(reading)?;
        self.produce(now, is_quiet, oracle);
        self.propose(&mut cluster);
        if self.read_request_at.map_or(now.is_multiple_of(37) && !is_quiet, |at| at == now) {
            self.read_request = (self.read_request.0 + 1, oracle.responded_sequence);
            cluster.request_read_index(self.read_request.0);
        }
        let advanced = cluster.advance(send);
        self.cluster = Some(cluster);
        advanced
    }

    fn produce(&mut self, now: u64, is_quiet: bool, oracle: &mut Oracle) {
        let (node, gateway) = (self.node.0 as u8, &mut self.gateway);
        let mut record = Vec::new();
        let mut envelope = Envelope::INTERNAL;
        envelope.origin = Origin { node, slot: 1, incarnation: gateway.incarnation, number: 0 };
        oracle.ids += 1;
        if gateway.incarnation == 0 {
            // A join is sent once, and again only under another nonce.
            if gateway.join_sent_at == 0 || now > gateway.join_sent_at + 500 {
                (gateway.nonce, gateway.join_sent_at) = (u64::from(oracle.ids), now);
                encode(&GatewayJoined { envelope, nonce: gateway.nonce }, &mut record);
                gateway.ring.push_back((0, record));
            }
        } else if !is_quiet && gateway.waiting.len() < WINDOW && now.is_multiple_of(3) {
            gateway.next += 1;
            envelope.origin.number = gateway.next;
            gateway.waiting.insert(oracle.ids);
            encode(&SetRules { envelope, rules: oracle.ids }, &mut record);
            gateway.ring.push_back((gateway.next, record));
        }
    }

    fn propose(&mut self, cluster: &mut Cluster) {
        let gateway = &mut self.gateway;
        let (mut batch, mut count) = (Vec::new(), 0);
        for (_, record) in gateway.ring.iter().skip(gateway.taken) {
            if batch.len() + record.len() > cluster.payload_length_max() {
                break;
            }
            batch.extend_from_slice(record);
            count += 1;
        }
        if count == 0 || self.holds_commands || cluster.propose(&batch, count as u32).is_err() {
            return;
        }
        gateway.taken += count;
        gateway.proposed.push_back((cluster.status().tail.sequence, gateway.taken));
        // A join leaves the ring when it is taken.
        while gateway.ring.front().is_some_and(|(number, _)| *number == 0) {
            gateway.ring.pop_front();
            gateway.taken -= 1;
        }
    }

    /// Applies the log up to the commit index, and lets the gateway respond.
    fn apply(&mut self, now: u64, oracle: &mut Oracle) -> Result<(), Violation> {
        let Some(cluster) = &self.cluster else { return Ok(()) };
        let status = cluster.status();
        if status.is_leader {
            let leader = oracle.leaders.entry(status.leadership.term).or_insert(self.node);
            if *leader != self.node {
                return Err(format!("term {} has two leaders", status.leadership.term));
            }
        }
        let limit = status.committed.position;
        let mut reader = match self.reader.take() {
            Some(reader) => reader,
            None => self.open_reader(limit)?,
        };
        while let Some(frame) = reader.next(limit).map_err(|error| format!("engine: {error}"))? {
            let (header, mut outcome) = (frame.header, Vec::new());
            let mut checksum =
                protocol::random::Random::new(header.stamp ^ header.term.max(1).rotate_left(20));
            let words =
                frame.payload.chunks(8).map(|word| word.iter().map(|b| u64::from(*b)).sum());
            let checksum = words
                .fold(checksum.number(), |checksum: u64, word: u64| checksum.rotate_left(7) ^ word);
            oracle.commit(header.index, checksum)?;
            if header.kind == store::FrameKind::Commands {
                for view in Records::new(frame.payload) {
                    let command = view.and_then(|view| Command::decode(&view));
                    let command = command.map_err(|error| error.to_string())?;
                    outcome.extend(self.engine.apply(&command, self.node.0 as u8, self.bug)?);
                }
            }
            if self.engine.sequence != header.last_sequence {
                return Err(format!("frame {} ends with another sequence", header.index));
            }
            outcome.into_iter().for_each(|outcome| self.respond(now, outcome, oracle));
        }
        self.reader = Some(reader);
        self.release(now, status.committed.sequence);
        self.notice(now, status.leadership);
        let read = status.read;
        if read.request_id == self.read_request.0 && read.request_id > 0 {
            oracle.reads += 1;
            if read.sequence < self.read_request.1 {
                return Err(format!("node {} returns a stale read index", self.node.0));
            }
        }
        Ok(())
    }

    fn open_reader(&self, limit: u64) -> Result<Reader, Violation> {
        let (storage, from): (Arc<dyn Storage>, ReadFrom) = (self.disk.shared(), ReadFrom::Start);
        let reader = Reader::open(storage, Path::new(LOG), LogKind::Commands, from, limit, false);
        reader.map_err(|error| error.to_string())
    }

    fn respond(&mut self, now: u64, outcome: CommandResult, oracle: &mut Oracle) {
        let gateway = &mut self.gateway;
        match outcome {
            CommandResult::Admitted { nonce, incarnation } => {
                if gateway.incarnation == 0 && gateway.nonce == nonce {
                    gateway.incarnation = incarnation;
                }
            }
            CommandResult::Executed(id) => {
                if gateway.waiting.remove(&id) {
                    oracle.responded.insert(id);
                    oracle.responded_sequence = oracle.responded_sequence.max(self.engine.sequence);
                    gateway.moved_at = now;
                }
            }
            CommandResult::Gap(id) if self.bug == Some(HostBug::RejectsOnGap) => {
                if gateway.waiting.remove(&id) {
                    oracle.rejected.insert(id);
                }
            }
            // No response: the gateway keeps waiting, and the ring is proposed again.
            CommandResult::Gap(id) => {
                if gateway.waiting.contains(&id) {
                    (gateway.has_gap, oracle.gaps) = (true, oracle.gaps + 1);
                }
            }
        }
    }

    /// After a new term, leader or link, commands in flight may be lost, so the ring is proposed again at once.
    /// Correctness must not depend on that, so runs with many faults ignore half of the changes.
    fn notice(&mut self, now: u64, leadership: Leadership) {
        let gateway = &mut self.gateway;
        if leadership != gateway.leadership && leadership.leader.is_some() {
            gateway.leadership = leadership;
            if self.is_attentive || now.is_multiple_of(2) {
                gateway.taken = 0;
                gateway.proposed.clear();
            }
        }
    }

    /// Releases executed commands from the ring. Proposes it again after a gap or 300 ms without progress.
    fn release(&mut self, now: u64, committed: u64) {
        let gateway = &mut self.gateway;
        let (incarnation, last) =
            self.engine.slots.get(&(self.node.0 as u8)).copied().unwrap_or_default();
        let mut released = 0;
        if self.bug == Some(HostBug::ReleasesBySequence) {
            while gateway.proposed.front().is_some_and(|(end, _)| *end <= committed)
                && let Some((_, taken)) = gateway.proposed.pop_front()
            {
                released = taken;
            }
            gateway
                .proposed
                .iter_mut()
                .for_each(|(_, taken)| *taken = taken.saturating_sub(released));
        } else if incarnation == gateway.incarnation {
            let is_done = |number: u64| number != 0 && number <= last;
            released = gateway.ring.iter().take_while(|(number, _)| is_done(*number)).count();
        }
        let released = released.min(gateway.ring.len());
        gateway.ring.drain(..released);
        gateway.taken = gateway.taken.saturating_sub(released);
        if released > 0 || gateway.ring.is_empty() {
            gateway.moved_at = now;
        }
        let waits = now - gateway.moved_at;
        if (gateway.has_gap && waits > 10 || waits > 300) && self.bug != Some(HostBug::NeverRetakes)
        {
            (gateway.taken, gateway.has_gap, gateway.moved_at) = (0, false, now);
            gateway.proposed.clear();
        }
    }

    /// This node's status, for debugging a failed run.
    pub(crate) fn describe(&self) -> String {
        let node = self.node.0;
        let Some(cluster) = &self.cluster else { return format!("node {node} is down") };
        let (status, members) = (cluster.status(), &cluster.facts.members);
        format!(
            "node {node}, member {:x}: {:?}, committed {} of {}, voters {:x?}, learners {:x?}, waits \
             for {}, incarnation {}",
            cluster.member(),
            status.leadership,
            status.committed.index,
            status.tail.index,
            members.voters().collect::<Vec<_>>(),
            members.learners().collect::<Vec<_>>(),
            self.waits_for(),
            self.gateway.incarnation,
        )
    }

    /// Shuts down cleanly, if possible.
    pub(crate) fn close(&mut self, back_at: u64) {
        if let Some(mut cluster) = self.cluster.take() {
            let _ = cluster.close();
        }
        self.stop(back_at);
    }

    /// The commit index on this node.
    pub(crate) fn committed_index(&self) -> u64 {
        self.cluster.as_ref().map_or(0, |cluster| cluster.status().committed.index)
    }
}
