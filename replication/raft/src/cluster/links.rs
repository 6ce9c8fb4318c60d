//! Messages to peers: greetings, rejections, and the check of which peers may be sent to.

use std::collections::BTreeSet;

use raft::eraftpb::Message;
use store::Tail;

use super::{Cluster, ProposalBase};
use crate::codec::{self, Greeting, PeerRejection};
use crate::members::node_of;
use crate::{MemberStatus, NodeId};

const FORWARD_BYTES_MAX: usize = 256 << 10;

/// Orders logs by term and index. Of two logs of one history, the greater one has everything committed.
pub(super) fn log_end(tail: &Tail) -> (u64, u64) {
    (tail.term.max(1), tail.index)
}

impl Cluster {
    /// Accepts a peer whose greeting was verified.
    pub(super) fn accept_peer(&mut self, from: NodeId, theirs: &Greeting) {
        assert_eq!(node_of(theirs.start.member), from, "a node speaks for itself");
        assert_ne!(from, self.node, "a node has no link to itself");
        let peer = self.peers.entry(from).or_default();
        (peer.member, peer.rejection) = (Some(theirs.start.member), None);
        (peer.is_member, peer.members_index) = (theirs.is_member, theirs.members_index);
        peer.log_end = theirs.log_end;
        peer.must_greet |= theirs.wants_response;
    }

    pub(super) fn reject(
        &mut self,
        from: NodeId,
        rejection: PeerRejection,
        start: &store::ProcessStart,
    ) {
        assert_ne!(from, self.node, "a node does not refuse itself");
        let peer = self.peers.entry(from).or_default();
        (peer.member, peer.rejection, peer.rejected) = (None, Some(rejection), Some(*start));
    }

    /// Greets all peers again, after this node's member id or history has changed.
    pub(super) fn greet_all(&mut self) {
        self.peers
            .values_mut()
            .for_each(|peer| (peer.must_greet, peer.has_appended) = (true, false));
        self.proposal_base = ProposalBase::default();
        self.fix_timeout();
    }

    pub(super) fn is_member_linked(&self, member: u64) -> bool {
        let peer = self.peers.get(&node_of(member));
        peer.is_some_and(|peer| peer.is_up && peer.member == Some(member))
    }

    pub(super) fn send(&mut self, messages: Vec<Message>, send: &mut dyn FnMut(NodeId, &[u8])) {
        for message in messages {
            if self.is_member_linked(message.to) && codec::put_raft(&mut self.message, &message) {
                send(node_of(message.to), &self.message);
            }
        }
    }

    /// Queues commands for the leader. Those of one iteration share a message, as far as they fit.
    pub(super) fn forward(&mut self, leader: NodeId, records: &[u8]) {
        match self.forwards.last_mut() {
            Some((to, batch))
                if *to == leader && batch.len() + records.len() <= FORWARD_BYTES_MAX =>
            {
                batch.extend_from_slice(records);
            }
            _ => self.forwards.push((leader, records.to_vec())),
        }
    }

    /// Greets new links, sends rejections, and forwards commands to the leader.
    pub(super) fn send_non_raft(&mut self, send: &mut dyn FnMut(NodeId, &[u8])) {
        let now = self.now.monotonic;
        if self.peers.values().any(|peer| peer.has_message_due(now)) {
            self.greet(now, send);
        }
        for (leader, records) in std::mem::take(&mut self.forwards) {
            codec::put_forward(&mut self.message, &records);
            send(leader, &self.message);
        }
    }

    pub(super) fn greet(&mut self, now: u64, send: &mut dyn FnMut(NodeId, &[u8])) {
        let mut greeting = self.greeting();
        for (node, peer) in self.peers.iter_mut().filter(|(_, peer)| peer.has_message_due(now)) {
            if let Some(rejection) = peer.rejection
                && let Some(start) = peer.rejected.take()
            {
                codec::put_rejection(&mut self.message, rejection, &start);
                send(*node, &self.message);
            }
            if peer.must_greet || peer.is_late(now) {
                (peer.must_greet, peer.greeted_at) = (false, now);
                greeting.wants_response = peer.member.is_none();
                codec::put_greeting(&mut self.message, &greeting);
                send(*node, &self.message);
            }
        }
    }

    pub(super) fn greeting(&self) -> Greeting {
        let hard_state = self.hard_state.facts();
        let log_end = self.entries().map_or((0, 0), |entries| log_end(entries.log.tail()));
        Greeting {
            history: hard_state.history,
            founder: hard_state.founder,
            founded_index: hard_state.founded_index,
            former_history: hard_state.former_history,
            log_end,
            start: hard_state.own,
            members_index: self.facts.members_index,
            is_member: self.facts.members.contains(hard_state.own.member),
            wants_response: false,
            starts: hard_state.starts,
        }
    }

    pub(super) fn list_members(&self) -> Vec<MemberStatus> {
        let members = &self.facts.members;
        let known = members.voters().chain(members.learners()).map(node_of);
        // A node that was removed, or never was a member, is listed only while it is linked.
        let linked = self.peers.iter().filter(|(_, peer)| peer.is_up).map(|(node, _)| *node);
        let nodes: BTreeSet<NodeId> = known.chain(linked).collect();
        let of = |node: NodeId| {
            let peer = self.peers.get(&node).copied().unwrap_or_default();
            let member = if node == self.node { Some(self.member()) } else { peer.member };
            let progress = self.raw.raft.prs().get(member.unwrap_or(0));
            let progress = progress.filter(|_| self.is_leader());
            MemberStatus {
                node,
                // A node that is down keeps its vote until it returns under another member id.
                has_vote: members.voters().any(|voter| match member {
                    Some(member) => voter == member,
                    None => node_of(voter) == node,
                }),
                is_linked: node == self.node || peer.is_up && peer.member.is_some(),
                matched_index: progress.map(|progress| progress.matched),
                rejection: peer.rejection.map(PeerRejection::as_str),
                has_other_history: peer.rejection == Some(PeerRejection::OtherHistory)
                    && peer.successor_epoch.is_none()
                    && !peer.is_replaced,
                successor_epoch: peer.successor_epoch,
            }
        };
        nodes.into_iter().map(of).collect()
    }
}
