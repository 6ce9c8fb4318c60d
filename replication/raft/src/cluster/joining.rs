//! Cluster membership: bootstrapping, opening a folder at start-up, admitting peers, and membership changes.
//!
//! A *history* is one lineage of the log, identified by a random number. Bootstrapping a cluster and
//! recovering from a lost majority each begin a new one.

use std::path::Path;
use std::sync::Arc;

use protobuf::Message as _;
use protocol::random::Random;
use raft::eraftpb::{
    ConfChange, ConfChangeType, ConfState, Entry, EntryType, HardState, Message, MessageType,
};
use raft::{Config, RawNode};
use store::recovery::Recovery;
use store::segment::{self, LogKind};
use store::{ClusterFacts, Error, HardStateFacts, HardStateFile, Members, ProcessStart, Storage};

use super::links::log_end;
use super::{Cluster, ClusterOptions};
use crate::NodeId;
use crate::clock::ClockReading;
use crate::codec::{Greeting, PeerRejection};
use crate::command_log::{CommandLog, CommandLogOptions};
use crate::election::{ELECTION_TICKS, RANDOM_TICKS_MAX};
use crate::entries::{Entries, RaftStorage};
use crate::fault_injection::Fault;
use crate::flush::Durability;
use crate::members::{
    check_greeting, is_epoch, is_own_folder_a_copy, learn_starts, new_history_id, new_member_id,
    next_change, node_of,
};

/// A learner within this distance of the end of the log is promoted to voter.
const CAUGHT_UP_BYTES: u64 = 1 << 20;
/// A placeholder for the history's founder until the node learns who that is. No member has this id.
const UNKNOWN_FOUNDER: u64 = 1;
const DIVERGED: &str = "the other nodes lack commands that this node knows to be committed: was one \
                        of them put back to a snapshot of its disk? Keep this folder, which may be the \
                        only one with those commands. To go on without them, start with an empty folder";
const COPY: &str = "this folder is a copy or a backup of a node that has gone on since: empty it and \
                    start again";

impl Cluster {
    /// Opens this node's part of the cluster; the folder may be empty.
    pub fn open(
        storage: &Arc<dyn Storage>,
        log_directory: &Path,
        durable_directory: &Path,
        options: &ClusterOptions,
        now: ClockReading,
    ) -> Result<(Cluster, Recovery), Error> {
        let has_log = has_segments(storage.as_ref(), log_directory)?;
        let shared = Arc::clone(storage);
        let (log, recovery) =
            CommandLog::open(shared, log_directory, durable_directory, &options.log, now)?;
        let mut random = Random::new(options.random);
        let mut hard_state = open_hard_state(storage.as_ref(), durable_directory, &options.log)?;
        finish_bootstrap(&log, &mut hard_state)?;
        let mut facts = *hard_state.facts();
        if facts.history == 0 && log.tail().index > 0 {
            let what = "the log of this folder was written by a node alone: begin a cluster with it, \
                        or empty the folder to join one";
            return Err(Error::Cluster { what });
        }
        let members = log.facts().cluster.unwrap_or_default().members;
        let keeps_id = options.faults.has(Fault::KeepsId) && facts.own.member != 0;
        if (!has_log || may_have_lost_state(&facts, &options.log)) && !keeps_id {
            let was_only_voter = members.voters().eq([facts.own.member]);
            if members.voters().any(|voter| voter == facts.own.member) {
                facts.lost_member = facts.own.member;
            }
            facts = with_new_member_id(facts, &mut random);
            if was_only_voter {
                // It was the only voter, so no other node has more of this log.
                facts = new_history(&log, facts, &mut random, false)?;
            }
        }
        facts.own.number += 1;
        facts.own.nonce = random.number();
        facts.boot_id = options.log.boot_id;
        facts.is_durable = options.log.durability == Durability::Sync;
        // This start must be on disk before any peer learns of it.
        hard_state.store(&facts)?;
        finish_bootstrap(&log, &mut hard_state)?;
        let facts = *hard_state.facts();
        let cluster = log.facts().cluster.unwrap_or_default();
        let shared = Arc::clone(storage);
        let entries = Entries::new(log, shared, log_directory.to_owned(), options.cache_bytes)?;
        let raw = start_raft(Box::new(entries), &facts, &cluster, 0, options)?;
        let cluster = Cluster::of((raw, hard_state, cluster), random, options, now)?;
        Ok((cluster, recovery))
    }

    /// Makes this folder, new or old, the only voter of a new history. Its entire log counts as committed.
    pub fn begin(
        storage: &Arc<dyn Storage>,
        log_directory: &Path,
        durable_directory: &Path,
        options: &ClusterOptions,
        now: ClockReading,
    ) -> Result<(), Error> {
        let shared = Arc::clone(storage);
        let (log, _) =
            CommandLog::open(shared, log_directory, durable_directory, &options.log, now)?;
        let mut random = Random::new(options.random);
        let mut hard_state = open_hard_state(storage.as_ref(), durable_directory, &options.log)?;
        let facts = new_history(&log, *hard_state.facts(), &mut random, false)?;
        let (boot_id, is_intact) =
            (options.log.boot_id, options.log.durability != Durability::Memory);
        hard_state.store(&HardStateFacts {
            boot_id,
            is_durable: is_intact,
            former_history: 0,
            ..facts
        })?;
        finish_bootstrap(&log, &mut hard_state)
    }

    /// Marks the log as committed up to this command: it has events, even if the commit index was not stored.
    /// Call it between `open` and the first iteration; `status().committed` is then what start-up has to apply.
    pub fn trust_events(&mut self, sequence: u64) -> Result<(), Error> {
        if sequence > self.committed.sequence {
            let index = self.entries()?.index_of(sequence)?;
            self.raw.raft.raft_log.commit_to(index);
            self.process_ready(&mut |_, _| ())?;
        }
        Ok(())
    }

    /// Restarts raft on the same log, after this node's member id or history has changed.
    fn restart(&mut self) -> Result<(), Error> {
        let committed = self.committed.index;
        let entries = self.raw.mut_store().0.take().ok_or(Error::Stopped)?;
        let hard_state = self.hard_state.facts();
        self.raw = start_raft(entries, hard_state, &self.facts, committed, &self.options)?;
        self.committed = self.entries()?.end_of(self.raw.raft.raft_log.committed)?;
        assert!(self.committed.index >= committed, "what is committed stays committed");
        self.greet_all();
        Ok(())
    }

    /// Stores the hard state as durably as the log.
    pub(crate) fn store_hard_state(&mut self, facts: &HardStateFacts) -> Result<(), Error> {
        match self.options.log.durability {
            Durability::Sync => self.hard_state.store(facts),
            Durability::Memory | Durability::Async => self.hard_state.write(facts),
        }
    }

    /// Handles the first message of a link, which identifies the peer.
    pub(crate) fn handle_greeting(&mut self, from: NodeId, theirs: &Greeting) -> Result<(), Error> {
        let mut hard_state = *self.hard_state.facts();
        if node_of(theirs.start.member) != from || from == self.node {
            return Ok(());
        }
        let accepts_copies = self.faults.has(Fault::AcceptsCopies);
        if is_own_folder_a_copy(&hard_state.own, theirs) && !accepts_copies {
            return Err(Error::Cluster { what: COPY });
        }
        if self.may_follow(theirs) {
            self.join(theirs)?;
            hard_state = *self.hard_state.facts();
        }
        let peer = self.peers.entry(from).or_default();
        let has_taken_over =
            is_epoch(theirs.history) && theirs.former_history == hard_state.history;
        peer.successor_epoch = has_taken_over.then_some(theirs.history);
        peer.is_replaced =
            is_epoch(hard_state.history) && hard_state.former_history == theirs.history;
        let ClusterFacts { members_index, members, .. } = self.facts;
        match check_greeting(&hard_state, members_index, &members, theirs) {
            Err(PeerRejection::Copy) if accepts_copies => {}
            Err(rejection) => {
                self.reject(from, rejection, &theirs.start);
                return Ok(());
            }
            Ok(()) => {}
        }
        if learn_starts(&mut hard_state.starts, &hard_state.own, &members, theirs) {
            self.store_hard_state(&hard_state)?;
        }
        self.accept_peer(from, theirs);
        Ok(())
    }

    /// An empty node adopts the history of the first peer it meets. A node without a vote or without a leader
    /// also switches to a history that continues its own and contains everything that is committed here.
    fn may_follow(&self, theirs: &Greeting) -> bool {
        let hard_state = self.hard_state.facts();
        let is_successor = theirs.former_history == hard_state.history
            && theirs.founded_index >= self.committed.index
            && (!self.is_voter() || self.leader().is_none());
        theirs.history != 0
            && theirs.history != hard_state.history
            && (hard_state.history == 0 || is_successor)
    }

    fn is_voter(&self) -> bool {
        self.facts.members.voters().any(|voter| voter == self.member())
    }

    /// Adopts the peer's history and keeps the local log.
    fn join(&mut self, theirs: &Greeting) -> Result<(), Error> {
        assert_ne!(theirs.history, 0, "there is nothing to join");
        assert!(!self.is_leader(), "a leader joins nobody");
        if self.is_voter() {
            // The new history may use the same terms for other frames.
            self.truncate_after(self.committed.index)?;
        }
        self.facts = ClusterFacts {
            members_index: theirs.founded_index,
            members: Members::new(&[theirs.founder], &[]).unwrap_or_default(),
            ..self.facts
        };
        self.entries()?.log.store_cluster(self.facts)?;
        let mut hard_state = *self.hard_state.facts();
        (hard_state.history, hard_state.founder) = (theirs.history, theirs.founder);
        hard_state.founded_index = theirs.founded_index;
        hard_state.former_history = theirs.former_history;
        self.hard_state.store(&hard_state)?;
        self.restart()
    }

    /// If all voters have lost state at once, none can vote any more. The node with the most up-to-date log
    /// then begins a new history from it, and the others follow: no better log exists.
    pub(super) fn begin_successor(&mut self) -> Result<(), Error> {
        let ClusterFacts { members, members_index, .. } = self.facts;
        if self.raw.raft.promotable() || members.contains(self.member()) {
            return Ok(());
        }
        let ours = (log_end(self.entries()?.log.tail()), self.node);
        let gives_way = |node: NodeId| {
            self.peers.get(&node).is_some_and(|peer| {
                let is_lost = peer.is_up && peer.member.is_some() && !peer.is_member;
                is_lost && peer.members_index <= members_index && (peer.log_end, node) < ours
            })
        };
        // A node that never had a vote knows the membership only second-hand.
        let lost = self.hard_state.facts().lost_member;
        let had_vote = members.voters().any(|voter| voter == lost);
        if !had_vote || !members.voters().all(|voter| voter == lost || gives_way(node_of(voter))) {
            return Ok(());
        }
        self.begin_history(false)
    }

    /// Makes this node the only voter of a new history that continues its log.
    pub(super) fn begin_history(&mut self, is_epoch: bool) -> Result<(), Error> {
        let log = &self.raw.store().0.as_deref().ok_or(Error::Stopped)?.log;
        let facts = new_history(log, *self.hard_state.facts(), &mut self.random, is_epoch)?;
        self.hard_state.store(&facts)?;
        finish_bootstrap(log, &mut self.hard_state)?;
        self.facts = log.facts().cluster.unwrap_or_default();
        self.restart()?;
        self.election.campaign_now(self.now.monotonic);
        Ok(())
    }

    /// Handles a peer's rejection of this node.
    pub(crate) fn handle_rejection(
        &mut self,
        rejection: PeerRejection,
        start: &ProcessStart,
    ) -> Result<(), Error> {
        let hard_state = *self.hard_state.facts();
        if *start != hard_state.own {
            return Ok(());
        }
        match rejection {
            PeerRejection::Copy => Err(Error::Cluster { what: COPY }),
            PeerRejection::Removed => {
                let facts = with_new_member_id(hard_state, &mut self.random);
                self.hard_state.store(&facts)?;
                self.restart()
            }
            PeerRejection::OtherHistory => Ok(()),
        }
    }

    /// On the leader: adds and promotes linked nodes that have no vote, one membership change at a time.
    pub(super) fn admit(&mut self) -> Result<(), Error> {
        if !self.is_leader() || self.raw.raft.has_pending_conf() || self.may_propose().is_err() {
            return Ok(());
        }
        let conf = self.raw.raft.prs().conf().to_conf_state();
        let linked = self.peers.values().filter(|peer| peer.is_up).filter_map(|peer| peer.member);
        let change = linked.into_iter().find_map(|member| {
            next_change(&conf, member, || self.has_caught_up(member).unwrap_or(false))
        });
        if let Some(change) = change {
            let _ = self.raw.propose_conf_change(Vec::new(), change);
        }
        Ok(())
    }

    /// Proposes to remove one member id of that node. A linked node is not removed: it would be added again.
    pub(super) fn propose_removal(&mut self, node: NodeId) {
        let is_linked = node == self.node || self.peers.get(&node).is_some_and(|peer| peer.is_up);
        if is_linked
            || !self.is_leader()
            || self.pending_ready.is_some()
            || self.raw.raft.has_pending_conf()
        {
            return;
        }
        let members = self.facts.members;
        if let Some(member) =
            members.learners().chain(members.voters()).find(|it| node_of(*it) == node)
        {
            let mut change = ConfChange::default();
            (change.change_type, change.node_id) = (ConfChangeType::RemoveNode, member);
            // The caller repeats the request until the node is removed.
            let _ = self.raw.propose_conf_change(Vec::new(), change);
        }
    }

    fn has_caught_up(&self, member: u64) -> Option<bool> {
        let matched = self.raw.raft.prs().get(member)?.matched;
        let entries = self.entries().ok()?;
        if matched == 0 || matched > entries.last_index() {
            return None;
        }
        let lag =
            entries.log.tail().position.saturating_sub(entries.cached_end_of(matched)?.position);
        Some(lag <= CAUGHT_UP_BYTES)
    }

    /// Applies a committed membership change. The log up to it, the members and the commit index are on disk
    /// before anything depends on the change.
    pub(crate) fn change_members(&mut self, entry: &Entry) -> Result<(), Error> {
        if entry.entry_type == EntryType::EntryNormal || entry.index <= self.facts.members_index {
            return Ok(());
        }
        let rejected = Error::Cluster { what: "a committed change of members cannot be made" };
        let mut change = ConfChange::default();
        if change.merge_from_bytes(&entry.data).is_err() {
            return Err(rejected);
        }
        let Ok(conf) = self.raw.apply_conf_change(&change) else { return Err(rejected) };
        let Some(members) = Members::new(&conf.voters, &conf.learners) else {
            return Err(rejected);
        };
        let end = self.entries()?.end_of(entry.index)?;
        self.facts = ClusterFacts {
            committed_index: end.index,
            committed_position: end.position,
            members_index: entry.index,
            members,
        };
        assert!(self.facts.members.voters().next().is_some(), "nobody is left to vote");
        self.recompute_timeout();
        if self.faults.has(Fault::ForgetsMembers) {
            return Ok(());
        }
        self.entries()?.log.store_cluster(self.facts)
    }

    /// Tells the leader where a log ends that begins at a received snapshot. The leader may still know the end of the
    /// earlier log, for which it has no entries, and would then never send any.
    pub(super) fn report_snapshot(&mut self, heartbeat: &Message) -> Result<(), Error> {
        let has_appended =
            self.peers.get(&node_of(heartbeat.from)).is_some_and(|peer| peer.has_appended);
        if has_appended
            || heartbeat.term != self.raw.raft.term
            || heartbeat.commit.saturating_add(1) >= self.entries()?.first_index()
        {
            return Ok(());
        }
        self.raw.raft.msgs.push(Message {
            msg_type: MessageType::MsgAppendResponse,
            from: heartbeat.to,
            to: heartbeat.from,
            term: heartbeat.term,
            index: self.committed.index,
            commit: self.committed.index,
            ..Message::default()
        });
        Ok(())
    }

    /// Fails if this node has lost frames that it acknowledged to the leader. raft would abort the process.
    pub(crate) fn check_commit(&self, message: &Message) -> Result<(), Error> {
        let raft = &self.raw.raft;
        let is_heartbeat = message.msg_type == MessageType::MsgHeartbeat;
        if is_heartbeat && message.term >= raft.term && message.commit > raft.raft_log.last_index()
        {
            let what = "frames are missing that this node had acknowledged: empty the folder and \
                        start again";
            return Err(Error::Cluster { what });
        }
        Ok(())
    }

    /// Fails if the leader's frames differ from those committed here, which happens only if a node has lost
    /// acknowledged state. Raft would not notice, and this node would wait forever.
    pub(crate) fn check_history(&self, message: &Message) -> Result<(), Error> {
        let raft = &self.raw.raft;
        if message.msg_type != MessageType::MsgAppend || message.term < raft.term {
            return Ok(());
        }
        let entries = message.entries.iter().map(|entry| (entry.index, entry.term));
        // Logs that agree in a frame agree in all before it, so the last one decides.
        let theirs = std::iter::once((message.index, message.log_term)).chain(entries);
        let last = theirs.take_while(|(index, _)| *index <= raft.raft_log.committed).last();
        let ours = |index| raft.raft_log.term(index).ok().filter(|term| *term > 0);
        match last.is_some_and(|(index, term)| ours(index).is_some_and(|ours| ours != term)) {
            true => Err(Error::Cluster { what: DIVERGED }),
            false => Ok(()),
        }
    }

    /// Whether a follower claims frames that this node does not have. Raft would try to read them.
    pub(crate) fn claims_unknown_frames(&self, message: &Message) -> bool {
        message.msg_type == MessageType::MsgAppendResponse
            && message.index.max(message.reject_hint) > self.raw.raft.raft_log.last_index()
    }
}

/// A log in memory may have been deleted even though the machine has not rebooted.
fn has_segments(storage: &dyn Storage, directory: &Path) -> Result<bool, Error> {
    storage.create_directory(directory).map_err(Error::io("create", directory))?;
    Ok(!segment::list(storage, directory, LogKind::Commands)?.is_empty())
}

fn open_hard_state(
    storage: &dyn Storage,
    directory: &Path,
    options: &CommandLogOptions,
) -> Result<HardStateFile, Error> {
    let facts = HardStateFacts { identity: options.identity, ..HardStateFacts::default() };
    HardStateFile::open_or_create(storage, directory, &facts)
}

/// Whether a node may have lost the end of its log, or a vote.
fn may_have_lost_state(facts: &HardStateFacts, options: &CommandLogOptions) -> bool {
    let same_boot = facts.boot_id == options.boot_id && options.boot_id != 0;
    facts.own.member == 0 || !same_boot && !facts.is_durable
}

/// The same node under a new member id, which has not voted or acknowledged anything.
fn with_new_member_id(facts: HardStateFacts, random: &mut Random) -> HardStateFacts {
    let member = new_member_id(NodeId(facts.identity.node), random.number());
    let own = ProcessStart { member, number: 0, nonce: random.number() };
    HardStateFacts { own, vote: 0, ..facts }
}

/// Returns the hard state for a new history that continues this node's entire log, with this node as the
/// only voter. The history begins when that hard state is stored.
fn new_history(
    log: &CommandLog,
    facts: HardStateFacts,
    random: &mut Random,
    is_epoch: bool,
) -> Result<HardStateFacts, Error> {
    log.make_durable()?;
    let former_history = facts.history;
    let facts = with_new_member_id(facts, random);
    let history = new_history_id(random.number(), is_epoch);
    let founder = facts.own.member;
    let founded_index = log.tail().index;
    assert_ne!(history, former_history, "a new history has a name of its own");
    let is_beginning = true;
    Ok(HardStateFacts { history, founder, founded_index, former_history, is_beginning, ..facts })
}

/// Makes the founder of a history its only member, unless that was done. The process may crash in between.
fn finish_bootstrap(log: &CommandLog, hard_state: &mut HardStateFile) -> Result<(), Error> {
    let facts = *hard_state.facts();
    if !facts.is_beginning {
        return Ok(());
    }
    let tail = log.tail();
    log.store_cluster(ClusterFacts {
        committed_index: tail.index,
        committed_position: tail.position,
        members_index: tail.index,
        members: Members::new(&[facts.founder], &[]).unwrap_or_default(),
    })?;
    hard_state.store(&HardStateFacts { is_beginning: false, ..facts })
}

/// Starts raft on a log, from this node's stored state.
fn start_raft(
    mut entries: Box<Entries>,
    hard_state: &HardStateFacts,
    cluster: &ClusterFacts,
    committed: u64,
    options: &ClusterOptions,
) -> Result<RawNode<RaftStorage>, Error> {
    let tail = *entries.log.tail();
    // A log may have lost what was known to be committed; the others have it.
    let first = entries.first_index();
    let committed = committed.max(cluster.committed_index).min(tail.index).max(first - 1);
    let raft_state = HardState {
        term: hard_state.term.max(tail.term).max(1),
        vote: hard_state.vote,
        commit: committed,
        ..HardState::default()
    };
    let mut members = ConfState::default();
    members.voters = cluster.members.voters().collect();
    members.learners = cluster.members.learners().collect();
    if members.voters.is_empty() {
        members.voters.push(UNKNOWN_FOUNDER);
    }
    (entries.hard_state, entries.members) = (raft_state, members);
    let uncommitted = options.log.uncommitted_bytes_max;
    let config = Config {
        id: hard_state.own.member,
        election_tick: ELECTION_TICKS,
        heartbeat_tick: 1,
        max_election_tick: RANDOM_TICKS_MAX,
        applied: committed,
        pre_vote: true,
        check_quorum: true,
        max_size_per_msg: 256 << 10,
        max_inflight_msgs: 64,
        // Our own limit is reached first.
        max_uncommitted_size: uncommitted.saturating_mul(2).max(4 << 20),
        max_committed_size_per_ready: 8 << 20,
        ..Config::default()
    };
    let silent = slog::Logger::root(slog::Discard, slog::o!());
    let rejected = Error::Cluster { what: "raft cannot start from this folder" };
    RawNode::new(&config, RaftStorage(Some(entries)), &silent).map_err(|_| rejected)
}
