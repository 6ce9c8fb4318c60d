//! Election timing. It is deterministic: the surviving nodes campaign one after the other, so votes are not
//! split and a simulated run repeats exactly.

use raft::eraftpb::{Message, MessageType};
use raft::{CAMPAIGN_TRANSFER, RawNode, StateRole, Storage};

use crate::election_timeout::{ELECTION_TIMEOUT_MIN_NS, ElectionTimeout};
use crate::{ElectionCause, ElectionStatus, NodeId};

/// The length of a raft tick, the unit of its leases and timeouts.
pub(crate) const TICK_NS: u64 = 10_000_000;
/// A process that was paused must not take its own pause for the leader's silence.
const TICKS_PER_POLL_MAX: u64 = 2;
pub(crate) const ELECTION_TICKS: usize = 10;
const _: () = assert!(ELECTION_TICKS as u64 * TICK_NS == ELECTION_TIMEOUT_MIN_NS);
/// A leader waits at least this long for a majority before it steps down. Its followers may only be busy, and if they
/// have elected another leader, it can commit nothing anyway.
const STEP_DOWN_TIMEOUT_MIN_NS: u64 = 400_000_000;
/// A timeout of at least this many ticks was randomized by raft, and is replaced by ours.
const RANDOM_TICKS_MIN: usize = 10_000;
pub(crate) const RANDOM_TICKS_MAX: usize = 1 << 40;
/// Until its own `ELECTION_TICKS` are over, another survivor is within its lease and does not respond.
const MARGIN_TICKS: usize = 3;
const TICKS_PER_RANK: usize = 4;
/// The delay between the campaigns of two survivors after the link to the leader has closed.
const STAGGER_NS: u64 = 10_000_000;
/// The retry delay of a campaign. A peer that has not yet seen the link close ignores vote requests.
const CAMPAIGN_RETRY_NS: u64 = 3_000_000;

impl ElectionCause {
    /// The cause if this message ends the leader's term.
    pub(crate) fn of_message(message: &Message) -> ElectionCause {
        match message.msg_type {
            MessageType::MsgTimeoutNow => ElectionCause::HandOver,
            MessageType::MsgRequestVote if *message.context == *CAMPAIGN_TRANSFER => {
                ElectionCause::HandOver
            }
            // A node ignores any other request for its vote while it hears from the leader.
            MessageType::MsgRequestVote => ElectionCause::Silent,
            _ => ElectionCause::Replaced,
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Election {
    pub(crate) timeout: ElectionTimeout,
    pub(crate) cause: Option<ElectionCause>,
    next_tick: u64,
    /// The last known leader. The survivor with the next node number campaigns first.
    last_leader: NodeId,
    campaign_at: Option<u64>,
    /// It becomes `campaign_at` at the next reading of the clock. The last one may be older than a slow write.
    campaign_delay: Option<u64>,
    /// Grows with each tick; an election timer advances when this has reached the timeout.
    credit_ns: u64,
}

impl Election {
    pub(crate) fn new(now: u64) -> Election {
        Election { next_tick: now + TICK_NS, ..Election::default() }
    }

    /// Returns the number of raft ticks that are due.
    pub(crate) fn ticks(&mut self, now: u64) -> u64 {
        let due = (now + TICK_NS).saturating_sub(self.next_tick) / TICK_NS;
        self.next_tick += due * TICK_NS;
        assert!(self.next_tick > now, "every tick that was due is counted");
        due.min(TICKS_PER_POLL_MAX)
    }

    pub(crate) fn status(&self) -> ElectionStatus {
        ElectionStatus {
            timeout_ns: self.timeout.for_silence(),
            vote_timeout_ns: self.timeout.for_votes(),
            cause: self.cause,
        }
    }

    /// By how much the election timeout is longer than the shortest one.
    fn extra_ns(&self) -> u64 {
        self.timeout.for_silence() - ELECTION_TIMEOUT_MIN_NS
    }

    /// One tick of raft's. Its election timeout is a fixed number of ticks, so a longer one is made by taking
    /// ticks back from the election timer. Heartbeats keep their pace, so nodes may differ in their timeouts.
    pub(crate) fn tick<S: Storage>(&mut self, raw: &mut RawNode<S>) {
        let had_leader = raw.raft.leader_id != 0;
        let was_leader = raw.raft.state == StateRole::Leader;
        let timeout = match raw.raft.state {
            // The same timer ends a leadership transfer, during which nobody trades.
            StateRole::Leader if raw.raft.lead_transferee.is_some() => self.timeout.for_silence(),
            // A follower that was slow to vote is as slow to acknowledge.
            StateRole::Leader => self.timeout.for_votes().max(STEP_DOWN_TIMEOUT_MIN_NS),
            StateRole::Candidate => self.timeout.for_votes(),
            StateRole::Follower if !had_leader => self.timeout.for_votes(),
            StateRole::Follower | StateRole::PreCandidate => self.timeout.for_silence(),
        };
        self.credit_ns += ELECTION_TIMEOUT_MIN_NS;
        match self.credit_ns.checked_sub(timeout) {
            Some(rest) => self.credit_ns = rest % ELECTION_TIMEOUT_MIN_NS,
            None => raw.raft.election_elapsed = raw.raft.election_elapsed.saturating_sub(1),
        }
        raw.tick();
        if had_leader && raw.raft.leader_id == 0 {
            self.cause =
                Some(if was_leader { ElectionCause::NoMajority } else { ElectionCause::Silent });
            self.timeout.is_suspecting = !was_leader;
        }
    }

    /// Schedules a campaign at once, staggered by rank. The link to the leader has closed, so its process
    /// has exited.
    pub(crate) fn lose_leader(&mut self, rank: usize) {
        self.cause = Some(ElectionCause::LinkClosed);
        self.campaign_delay = Some(rank as u64 * (STAGGER_NS + self.extra_ns() / 2));
    }

    /// Schedules a campaign without any delay.
    pub(crate) fn campaign_now(&mut self, now: u64) {
        self.campaign_at = Some(now);
    }

    /// Records the current leader. Returns true if it is a new one.
    pub(crate) fn follow(&mut self, leader: Option<NodeId>) -> bool {
        let Some(leader) = leader else { return false };
        self.campaign_at = None;
        self.campaign_delay = None;
        let is_new = leader != self.last_leader;
        self.last_leader = leader;
        is_new
    }

    /// The number of voters that campaign before this node.
    pub(crate) fn rank(&self, own: NodeId, voters: impl Iterator<Item = NodeId>) -> usize {
        let distance_from_leader =
            |node: NodeId| node.0.wrapping_sub(self.last_leader.0 + 1) & 0xFF;
        let others = voters.filter(|node| *node != self.last_leader);
        others.filter(|node| distance_from_leader(*node) < distance_from_leader(own)).count()
    }

    /// Asks for votes if it is time to.
    pub(crate) fn campaign_if_due<S: Storage>(&mut self, now: u64, raw: &mut RawNode<S>) {
        if let Some(delay) = self.campaign_delay.take() {
            self.campaign_at = Some(now + delay);
        }
        if self.campaign_at.is_none_or(|at| now < at) {
            return;
        }
        self.campaign_at = None;
        let waits = matches!(raw.raft.state, StateRole::Follower | StateRole::PreCandidate);
        // raft's own timer checks that this node is a voter; `campaign` does not.
        if raw.raft.leader_id == 0 && waits && raw.raft.promotable() {
            let _ = raw.campaign();
            self.campaign_at = Some(now + CAMPAIGN_RETRY_NS + self.extra_ns() / 20);
        }
    }
}

/// Replaces a timeout that raft has randomized with our deterministic one.
pub(crate) fn fix_timeout<S: Storage>(raw: &mut RawNode<S>, rank: impl FnOnce() -> usize) {
    if raw.raft.randomized_election_timeout() >= RANDOM_TICKS_MIN {
        let ticks = ELECTION_TICKS + MARGIN_TICKS + TICKS_PER_RANK * rank();
        raw.raft.set_randomized_election_timeout(ticks);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_survivor_after_the_leaders_number_goes_first() {
        let nodes = || [1, 2, 3].map(NodeId).into_iter();
        for (leader, expected) in [(1, [2, 0, 1]), (2, [1, 2, 0]), (3, [0, 1, 2]), (0, [0, 1, 2])] {
            let election = Election { last_leader: NodeId(leader), ..Default::default() };
            let ranks: Vec<usize> = nodes().map(|own| election.rank(own, nodes())).collect();
            assert_eq!(ranks, expected, "after node {leader}");
        }
    }

    #[test]
    fn a_pause_counts_two_ticks_at_most() {
        let mut election = Election::new(0);
        assert_eq!(election.ticks(TICK_NS - 1), 0);
        assert_eq!(election.ticks(TICK_NS), 1);
        assert_eq!(election.ticks(TICK_NS), 0);
        assert_eq!(election.ticks(200 * TICK_NS), 2);
        assert_eq!(election.ticks(200 * TICK_NS + 1), 0);
        assert_eq!(election.ticks(201 * TICK_NS), 1);
    }
}
