//! A cluster member: the command log, replicated with Raft. It has no sockets, clock or thread of its own.
//!
//! # How a host drives it
//!
//! ```text
//! Cluster::begin(…)                    once, on the node that the cluster begins with
//! Cluster::open(…)                     every node; an empty folder joins by itself
//! trust_events(sequence)               how far the event log goes
//! loop {
//!     link(peer, true | false)         as soon as a link is authenticated or closed
//!     step(peer, message)              each message of a link, in order
//!     tick(reading)                    often: raft's own ticks are counted inside
//!     propose(records, count)          what the rings hold; NoLeader, Full: keep the batch
//!     advance(|peer, message| …)       writes, responds, commits; emits messages
//!     status()                         `committed`: the engine may go up to here
//! }
//! close()                              after `lead`, when all that is committed was applied
//! ```
//!
//! - One thread does all of this. Read every link before `advance`, because timeouts are evaluated there.
//!   Call `advance` at least every few milliseconds, and after each message.
//! - A message is opaque, up to [`MESSAGE_LENGTH_MAX`]. A link either preserves message order or closes.
//!   Messages that cannot be sent are dropped: everything that matters is retransmitted.
//! - A batch that `propose` accepted may be lost on its way to the leader, or with the leader. Rings are
//!   released up to what this node's engine has executed, and proposed again from there after a gap or after
//!   300 ms without progress. A change of `status().leadership` is a reason to do that at once.
//! - [`Error::NoSpace`] from `advance` loses nothing: free some space and call it again. Until then the node
//!   neither sends nor receives, and another node leads. Any other error is fatal for the node.
//! - At start-up, call `trust_events` and then apply the log up to `status().committed` and no further.
//! - Some errors say that the folder must be emptied; the node then joins again. The only other case that
//!   needs an operator is a permanently lost majority: call `recover` on the node with the longest log.
//! - The engine will see frames of kind `Empty` and `Configuration`, which have no records for it.

use std::collections::BTreeMap;

use protocol::command::SkipAllIds;
use protocol::epoch::{Promote, PromotionCause};
use protocol::random::Random;
use protocol::record::encode;
use protocol::{Envelope, Stamp};
use raft::eraftpb::{Message, MessageType};
use raft::{RawNode, Ready, StateRole};
use store::{ClusterFacts, Error, HardStateFacts, HardStateFile, Tail};

use crate::batching::BatchDelay;
use crate::clock::ClockReading;
use crate::codec::{self, PeerMessage};
use crate::command_log::{CommandLogOptions, CommandLogSyncer, begins_second};
use crate::election::{self, Election};
use crate::entries::{Entries, RaftStorage, context};
use crate::fault_injection::{Fault, FaultInjector};
use crate::flush::{Durability, FrameEnd};
use crate::members::{is_epoch, node_of};
use crate::proposal_queues::ProposalQueues;
use crate::{
    ElectionCause, LeadError, Leadership, MemberStatus, NodeId, ProposeError, Replication, Status,
};

mod joining;
mod links;
mod peer;
mod read_index;
mod ready;

pub use crate::codec::MESSAGE_LENGTH_MAX;

use peer::Peer;
use read_index::ReadIndexRequests;

const UNRECORDED_FAILURE: &str = "the disk has failed, and this folder may lack what the node has \
                               acknowledged: empty it and start again";

#[derive(Debug, Clone)]
pub struct ClusterOptions {
    pub log: CommandLogOptions,
    /// Frames kept in memory for followers.
    pub cache_bytes: usize,
    /// About how many bytes the leader sends in one iteration to the nodes that catch up.
    pub catch_up_bytes: u64,
    /// The most bytes that the leader queues for one gateway: twice the size of its ring.
    pub proposal_queue_bytes_max: usize,
    /// A seed for member ids. The host takes it from the system's random source at each start.
    pub random: u64,
    /// The record of a command that precedes all others in each term that this node leads, unless the log is empty.
    pub first_command: Option<Vec<u8>>,
    pub(crate) faults: FaultInjector,
}

impl ClusterOptions {
    pub fn new(log: CommandLogOptions, random: u64) -> ClusterOptions {
        ClusterOptions {
            log,
            cache_bytes: 32 << 20,
            catch_up_bytes: 256 << 10,
            proposal_queue_bytes_max: 2 << 20,
            random,
            first_command: None,
            faults: FaultInjector::default(),
        }
    }
}

/// The sequence and stamp that the next proposal follows, in the term in which this node leads.
#[derive(Debug, Clone, Copy, Default)]
struct ProposalBase {
    term: u64,
    sequence: u64,
    stamp: u64,
    /// Whether commands were proposed in this term.
    has_commands: bool,
}

/// A `Ready` that is being processed. Once `is_begun` is set, processing resumes with the write.
struct PendingReady {
    ready: Ready,
    is_begun: bool,
}

/// **Invariants:** `committed ≤ written`; while there is a `pending_ready`, raft is not stepped, ticked or
/// given proposals; no message acknowledges anything that is not written yet.
pub struct Cluster {
    raw: RawNode<RaftStorage>,
    hard_state: HardStateFile,
    /// The members as of the last change, and what is known to be committed.
    pub(crate) facts: ClusterFacts,
    options: ClusterOptions,
    random: Random,
    node: NodeId,
    peers: BTreeMap<NodeId, Peer>,
    now: ClockReading,
    pub(crate) faults: FaultInjector,
    committed: FrameEnd,
    /// The leader's commit index in the first append message of its link.
    catch_up_index: u64,
    election: Election,
    proposal_queues: ProposalQueues,
    proposal_base: ProposalBase,
    /// Whether the rules of the log have `SkipAllIds`.
    can_skip_ids: bool,
    batch_delay: BatchDelay,
    pending_ready: Option<PendingReady>,
    /// Batches to forward to the leader in the next `advance`.
    forwards: Vec<(NodeId, Vec<u8>)>,
    read_requests: ReadIndexRequests,
    message: Vec<u8>,
}

impl Cluster {
    fn of(
        (raw, hard_state, facts): (RawNode<RaftStorage>, HardStateFile, ClusterFacts),
        random: Random,
        options: &ClusterOptions,
        now: ClockReading,
    ) -> Result<Cluster, Error> {
        let node = NodeId(options.log.identity.node);
        let mut cluster = Cluster {
            raw,
            hard_state,
            facts,
            random,
            node,
            peers: BTreeMap::new(),
            now,
            faults: options.faults,
            committed: FrameEnd::default(),
            catch_up_index: u64::MAX,
            election: Election::new(now.monotonic),
            proposal_queues: ProposalQueues::new(options.proposal_queue_bytes_max),
            proposal_base: ProposalBase::default(),
            can_skip_ids: false,
            batch_delay: BatchDelay::default(),
            pending_ready: None,
            forwards: Vec::new(),
            read_requests: ReadIndexRequests::default(),
            message: Vec::new(),
            options: options.clone(),
        };
        cluster.committed = cluster.entries()?.end_of(cluster.raw.raft.raft_log.committed)?;
        // The only voter need not wait for an election timeout.
        if cluster.facts.members.voters().eq([cluster.member()]) {
            cluster.election.campaign_now(now.monotonic);
        }
        cluster.fix_timeout();
        Ok(cluster)
    }

    /// This node's member id.
    pub fn member(&self) -> u64 {
        self.hard_state.facts().own.member
    }

    /// A handle with which the snapshot writer syncs the log from any thread.
    pub fn log_syncer(&self) -> Result<CommandLogSyncer, Error> {
        Ok(self.entries()?.log.log_syncer())
    }

    fn entries(&self) -> Result<&Entries, Error> {
        self.raw.store().0.as_deref().ok_or(Error::Stopped)
    }

    fn entries_mut(&mut self) -> Result<&mut Entries, Error> {
        self.raw.mut_store().0.as_deref_mut().ok_or(Error::Stopped)
    }

    fn is_leader(&self) -> bool {
        self.raw.raft.state == StateRole::Leader
    }

    fn leader(&self) -> Option<NodeId> {
        let leader = self.raw.raft.leader_id;
        (leader != 0).then(|| node_of(leader))
    }

    /// Recomputes the election timeout after the order in which nodes campaign has changed.
    fn recompute_timeout(&mut self) {
        self.raw.raft.reset_randomized_election_timeout();
        self.fix_timeout();
    }

    fn rank(&self) -> usize {
        self.election.rank(self.node, self.facts.members.voters().map(node_of))
    }

    fn fix_timeout(&mut self) {
        let rank = self.rank();
        election::fix_timeout(&mut self.raw, || rank);
    }

    /// Updates the election state and the proposal queues for the current leader.
    fn track_leader(&mut self) {
        let has_leader = self.leader().is_some();
        self.election.timeout.track_term(self.raw.raft.term, has_leader, self.now.monotonic);
        if self.election.follow(self.leader()) {
            self.recompute_timeout();
        }
        if !self.is_leader() {
            self.proposal_queues.clear();
        } else if self.catch_up_index > 0 && self.raw.raft.commit_to_current_term() {
            self.catch_up_index = 0;
        }
        self.fix_timeout();
    }

    /// The point that the next proposal follows. A newly elected leader has all of its log written.
    fn proposal_base(&mut self) -> Result<ProposalBase, Error> {
        let term = self.raw.raft.term;
        assert!(self.is_leader(), "only a leader proposes");
        if self.proposal_base.term != term {
            let log = &self.entries()?.log;
            let Tail { sequence, stamp, position, .. } = *log.tail();
            assert_eq!(log.written_position(), position, "a new leader has frames to write");
            self.proposal_base = ProposalBase { term, sequence, stamp, has_commands: false };
        }
        Ok(self.proposal_base)
    }

    fn retry_read_index(&mut self) {
        if self.read_requests.is_overdue(self.now.monotonic) {
            self.send_read_index();
        }
    }

    fn send_read_index(&mut self) {
        self.read_requests.sent_at = self.now.monotonic;
        if self.faults.has(Fault::ReadsWithoutQuorum) && self.is_leader() {
            let index = self.raw.raft.raft_log.committed;
            self.read_requests.confirm(self.read_requests.newest, index);
            return;
        }
        self.read_requests.attempts += u64::from(!self.faults.has(Fault::RepeatsContext));
        self.raw.read_index(self.read_requests.context(self.hard_state.facts().own.nonce));
    }

    /// Whether raft takes proposals, and there is room for them.
    fn may_propose(&self) -> Result<(), ProposeError> {
        let raft = &self.raw.raft;
        if raft.lead_transferee.is_some() {
            return Err(ProposeError::NoLeader);
        }
        let is_full = raft.uncommitted_size() as u64 > self.options.log.uncommitted_bytes_max;
        if is_full { Err(ProposeError::Full) } else { Ok(()) }
    }

    /// Proposes a batch, after the first command of the term.
    fn propose_batch(&mut self, records: Vec<u8>, count: u32, stamp: u64) -> Result<(), Error> {
        let ProposalBase { has_commands, sequence, .. } = self.proposal_base()?;
        if !has_commands && sequence > 0 {
            self.propose_promotion(stamp)?;
            self.propose_id_skip(stamp)?;
            if let Some(first) = self.options.first_command.clone() {
                self.propose_entry(first, 1, stamp)?;
            }
        }
        self.batch_delay.commands += u64::from(count);
        self.propose_entry(records, count, stamp)
    }

    /// In a history that is an epoch, each leader begins with the promotion, because that of an earlier leader may be
    /// lost. The engine ignores a repetition.
    fn propose_promotion(&mut self, stamp: u64) -> Result<(), Error> {
        let epoch = self.hard_state.facts().history;
        if !is_epoch(epoch) {
            return Ok(());
        }
        let complete_until = Stamp(self.proposal_base()?.stamp);
        let cause = PromotionCause::Recovery;
        let mut record = Vec::new();
        encode(
            &Promote { envelope: Envelope::INTERNAL, epoch, cause, complete_until },
            &mut record,
        );
        self.propose_entry(record, 1, stamp)
    }

    /// A history that follows the loss of every voter's state may lack commands whose ids clients have seen. So its first
    /// command skips them, whichever leader proposes it: the other nodes may join before any command is due.
    fn propose_id_skip(&mut self, stamp: u64) -> Result<(), Error> {
        let HardStateFacts { history, former_history, founded_index, .. } =
            *self.hard_state.facts();
        let follows_loss = former_history != 0 && !is_epoch(history);
        if !self.can_skip_ids || !follows_loss {
            return Ok(());
        }
        let entries = self.entries()?;
        if founded_index + 1 < entries.first_index()
            || entries.end_of(founded_index)?.sequence < entries.log.tail().sequence
        {
            return Ok(());
        }
        let mut record = Vec::new();
        let complete_until = Stamp(entries.log.tail().stamp);
        encode(&SkipAllIds { envelope: Envelope::INTERNAL, complete_until }, &mut record);
        self.propose_entry(record, 1, stamp)
    }

    /// Proposes a batch as one entry, which will be one frame.
    fn propose_entry(&mut self, records: Vec<u8>, count: u32, stamp: u64) -> Result<(), Error> {
        assert!(
            self.pending_ready.is_none(),
            "nothing is proposed while something is to be written"
        );
        assert!(count > 0 && !records.is_empty(), "an entry of commands has some");
        let proposal_base = self.proposal_base()?;
        let stamp = stamp.max(proposal_base.stamp);
        let context = context(count, proposal_base.sequence + 1, stamp);
        if self.raw.propose(context, records).is_ok() {
            let sequence = proposal_base.sequence + u64::from(count);
            self.proposal_base =
                ProposalBase { sequence, stamp, has_commands: true, ..proposal_base };
        }
        Ok(())
    }

    /// Proposes the commands in the proposal queues.
    fn drain_proposal_queues(&mut self) -> Result<(), Error> {
        while self.is_leader() && !self.proposal_queues.is_empty() && self.may_propose().is_ok() {
            let length_max = self.entries()?.log.payload_length_max();
            let mut batch = Vec::new();
            let count = self.proposal_queues.take(length_max, &mut batch);
            if count == 0 {
                break;
            }
            self.propose_commands(batch, count)?;
        }
        Ok(())
    }

    /// Stamps the producers' commands, and proposes them.
    fn propose_commands(&mut self, records: Vec<u8>, count: u32) -> Result<(), Error> {
        let last = self.proposal_base()?.stamp;
        let log = &mut self.entries_mut()?.log;
        let stamp = log.stamp_batch();
        if begins_second(last, stamp) {
            let tick = log.tick_record().to_vec();
            self.propose_batch(tick, 1, stamp)?;
        }
        self.propose_batch(records, count, stamp)
    }

    fn log_tick(&mut self) -> Result<(), Error> {
        if !self.is_leader() || self.may_propose().is_err() {
            return Ok(());
        }
        let last = self.proposal_base()?.stamp;
        let log = &mut self.entries_mut()?.log;
        if let Some(stamp) = log.stamp_tick(last) {
            let record = log.tick_record().to_vec();
            self.propose_batch(record, 1, stamp)?;
        }
        Ok(())
    }

    fn handle_message(&mut self, from: NodeId, message: &[u8]) -> Result<(), Error> {
        // Dropping a message is safe: everything that matters is retransmitted.
        let Some(incoming) = codec::read(message).filter(|_| self.pending_ready.is_none()) else {
            return Ok(());
        };
        match incoming {
            PeerMessage::Greeting(greeting) => self.handle_greeting(from, &greeting)?,
            PeerMessage::PeerRejection(rejection, start) => {
                self.peers.entry(from).or_default().rejection = Some(rejection);
                self.handle_rejection(rejection, &start)?;
            }
            PeerMessage::Forward(records) => {
                if self.is_leader()
                    && self.peers.get(&from).is_some_and(|peer| peer.member.is_some())
                {
                    self.proposal_queues.offer(from, records);
                }
            }
            PeerMessage::Raft(message) => {
                if message.to == self.member()
                    && node_of(message.from) == from
                    && self.is_member_linked(message.from)
                    && !self.claims_unknown_frames(&message)
                {
                    self.check_commit(&message)?;
                    self.check_history(&message)?;
                    if message.msg_type == MessageType::MsgHeartbeat {
                        self.report_snapshot(&message)?;
                    }
                    if message.msg_type == MessageType::MsgAppend
                        && message.term >= self.raw.raft.term
                        && !std::mem::replace(
                            &mut self.peers.entry(from).or_default().has_appended,
                            true,
                        )
                    {
                        self.catch_up_index = message.commit;
                    }
                    self.step_raft(*message);
                }
            }
        }
        Ok(())
    }

    fn step_raft(&mut self, message: Message) {
        let leader = self.raw.raft.leader_id;
        let cause = ElectionCause::of_message(&message);
        // An error only means that raft has no use for the message.
        let _ = self.raw.step(message);
        if leader != 0 && leader != self.raw.raft.leader_id {
            self.election.cause = Some(cause);
        }
        self.fix_timeout();
    }

    fn poll_once(&mut self, send: &mut dyn FnMut(NodeId, &[u8])) -> Result<(), Error> {
        if self.pending_ready.is_none() {
            self.run_ticks()?;
            self.send_non_raft(send);
            if self.batch_delay_ns() == 0 {
                self.drain_proposal_queues()?;
            }
            self.log_tick()?;
            self.batch_delay.end_poll(self.now.monotonic);
        }
        self.process_ready(send)?;
        self.read_requests.complete(&self.committed);
        let limited_to = if self.is_leader() { self.committed.index } else { 0 };
        let bytes = self.options.catch_up_bytes;
        self.entries_mut()?.limit_catch_up(limited_to, bytes);
        self.entries_mut()?.log.flush_inline()
    }

    /// Records a fatal error. After a failed write or sync the log may have unknown holes. The next start must
    /// then distrust the log, and must not vote under the member id that acknowledged the lost frames.
    fn record_if_fatal(&mut self, done: Result<(), Error>) -> Result<(), Error> {
        if done.as_ref().is_err_and(Error::is_fatal) {
            let facts =
                HardStateFacts { boot_id: 0, is_durable: false, ..*self.hard_state.facts() };
            self.hard_state
                .store(&facts)
                .map_err(|_| Error::Cluster { what: UNRECORDED_FAILURE })?;
        }
        done
    }

    /// Ticks raft. This must run only after all received messages were stepped.
    fn run_ticks(&mut self) -> Result<(), Error> {
        assert!(self.pending_ready.is_none(), "raft has no time while something is to be written");
        let now = self.now.monotonic;
        let ticks = self.election.ticks(now);
        for _ in 0..ticks {
            self.election.tick(&mut self.raw);
            self.fix_timeout();
        }
        self.election.campaign_if_due(now, &mut self.raw);
        self.track_leader();
        if ticks > 0 {
            self.begin_successor()?;
            self.admit()?;
            self.retry_read_index();
        }
        Ok(())
    }
}

impl Replication for Cluster {
    fn payload_length_max(&self) -> usize {
        self.entries().map_or(0, |entries| entries.log.payload_length_max())
    }

    fn is_low_on_space(&self) -> bool {
        self.entries().is_ok_and(|entries| entries.log.is_low_on_space())
    }

    fn tick(&mut self, now: ClockReading) -> Result<(), Error> {
        self.now = now;
        self.election.timeout.begin_iteration(now.monotonic);
        let passed = self.entries_mut()?.log.set_time(now);
        self.record_if_fatal(passed)
    }

    fn propose(&mut self, records: &[u8], count: u32) -> Result<(), ProposeError> {
        assert!(count > 0 && !records.is_empty(), "a batch has commands");
        let entries = self.entries_mut().map_err(ProposeError::Failed)?;
        if entries.log.is_stopped() {
            return Err(ProposeError::Failed(Error::Stopped));
        }
        if self.pending_ready.is_some() {
            return Err(ProposeError::Full);
        }
        if !self.is_leader() {
            let leader = self.raw.raft.leader_id;
            // Another leader would put these commands among those of the other slots.
            if !self.is_member_linked(leader) || self.proposal_queues.exclusive.is_some() {
                return Err(ProposeError::NoLeader);
            }
            self.forward(node_of(leader), records);
            self.batch_delay.commands += u64::from(count);
            return Ok(());
        }
        self.may_propose()?;
        // The queues join the further batches of an iteration into one entry.
        if !self.proposal_queues.is_empty() || self.batch_delay.commands > 1 {
            self.proposal_queues.offer(self.node, records);
            return Ok(());
        }
        self.propose_commands(records.to_vec(), count).map_err(ProposeError::Failed)
    }

    fn step(&mut self, from: NodeId, message: &[u8]) -> Result<(), Error> {
        let taken = self.handle_message(from, message);
        self.record_if_fatal(taken)
    }

    fn link(&mut self, peer: NodeId, is_up: bool) {
        let known = self.peers.entry(peer).or_default();
        let was = known.member.take();
        (known.is_up, known.must_greet) = (is_up, is_up);
        (known.rejection, known.rejected, known.has_appended) = (None, None, false);
        known.links += u64::from(is_up);
        known.successor_epoch = None;
        known.is_replaced = false;
        let Some(member) = was.filter(|_| self.pending_ready.is_none()) else { return };
        self.raw.report_unreachable(member);
        if member == self.raw.raft.leader_id && !self.is_leader() {
            self.raw.raft.leader_id = 0;
            self.election.lose_leader(self.rank());
        }
    }

    fn lead(&mut self, to: NodeId) -> Result<(), LeadError> {
        if !self.is_leader() || self.pending_ready.is_some() {
            return Err(LeadError::NotLeader);
        }
        let voter = self.facts.members.voters().find(|member| node_of(*member) == to);
        let voter = voter.ok_or(LeadError::NoVoter)?;
        if to != self.node {
            self.raw.transfer_leader(voter);
        }
        Ok(())
    }

    fn remove(&mut self, node: NodeId) {
        self.propose_removal(node);
    }

    fn recover(&mut self) -> Result<(), Error> {
        if self.pending_ready.is_some() || self.leader().is_some() {
            return Ok(());
        }
        let begun = self.begin_history(true);
        self.record_if_fatal(begun)
    }

    fn set_election_timeout(&mut self, timeout: u64) {
        self.election.timeout.given_ns = timeout;
    }

    fn set_exclusive_slot(&mut self, slot: Option<u8>) {
        self.proposal_queues.exclusive = slot.map(|slot| (self.node, slot));
    }

    fn enable_id_skips(&mut self) {
        self.can_skip_ids = true;
    }

    fn enable_batch_delay(&mut self) {
        self.batch_delay.is_enabled = true;
    }

    fn batch_delay_ns(&self) -> u64 {
        self.batch_delay.remaining_ns(self.now.monotonic)
    }

    fn request_read_index(&mut self, request_id: u64) {
        self.read_requests.newest = request_id;
        if self.pending_ready.is_none() {
            self.send_read_index();
        }
    }

    fn advance(&mut self, send: &mut dyn FnMut(NodeId, &[u8])) -> Result<(), Error> {
        let advanced = self.poll_once(send);
        self.record_if_fatal(advanced)
    }

    fn status(&self) -> Status {
        let leader = self.leader();
        let link = leader.and_then(|leader| self.peers.get(&leader)).map_or(0, |peer| peer.links);
        let (tail, first_index, clock_steps) = self.entries().map_or_else(
            |_| (self.committed, 0, 0),
            |entries| {
                let tail = FrameEnd::of(entries.log.tail());
                (tail, entries.first_index(), entries.log.clock_steps())
            },
        );
        let is_leader = self.is_leader();
        let committed = match is_leader && self.faults.has(Fault::CommitsWithoutQuorum) {
            true => tail,
            false => self.committed,
        };
        assert!(committed.position <= tail.position, "more is committed than there is");
        assert!(first_index <= tail.index + 1, "the log ends before it begins");
        let leadership = Leadership { term: self.raw.raft.term, leader, link };
        let (has_vote, read) = (self.raw.raft.promotable(), self.read_requests.completed);
        let (tail_term, tail_stamp, is_damaged) = self.entries().map_or((0, 0, false), |entries| {
            (entries.log.tail().term, entries.log.tail().stamp, entries.is_damaged())
        });
        Status {
            leadership,
            is_leader,
            has_vote,
            committed,
            tail,
            tail_term,
            tail_stamp,
            first_index,
            is_damaged,
            is_catching_up: committed.index < self.catch_up_index,
            read,
            election: self.election.status(),
            clock_steps,
        }
    }

    fn members(&self) -> Vec<MemberStatus> {
        self.list_members()
    }

    fn durable_position(&self) -> u64 {
        self.entries().map_or(0, |entries| entries.log.durable_position())
    }

    fn close(&mut self) -> Result<(), Error> {
        let settled = self.entries()?.log.make_durable();
        self.record_if_fatal(settled)?;
        let is_intact = self.options.log.durability != Durability::Memory;
        let facts = HardStateFacts { is_durable: is_intact, ..*self.hard_state.facts() };
        self.hard_state.store(&facts)
    }
}
