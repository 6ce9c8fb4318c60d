//! The cluster's leader and members as one node sees them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use replication::{Encryption, MemberStatus, NodeId, Status};

use super::health::NodeStatus;

/// The cluster as this node sees it.
#[derive(Debug, Clone, Default)]
pub struct ClusterView {
    /// This node.
    pub own: NodeId,
    pub status: Status,
    pub members: Vec<MemberStatus>,
    pub encryption: Encryption,
    /// The nodes to which this one has an encrypted link.
    pub encrypted: BTreeSet<NodeId>,
    /// Leaders that this node has seen since its start.
    pub elections: u64,
    /// How long there was no leader, the last time.
    pub last_pause: Duration,
    /// Since when there has been no leader.
    pub leaderless: Option<Instant>,
    /// The status of each linked node that reports one.
    pub statuses: BTreeMap<NodeId, NodeStatus>,
    /// How far this node's clock is ahead of the majority's, in nanoseconds; 0 while it agrees.
    pub clock_error: i64,
    /// For each configured node that this one rejects or is rejected by: the reason, and since when.
    pub(super) rejections: BTreeMap<NodeId, (&'static str, Instant)>,
    /// Another process has this node's number, and has its place in the cluster.
    pub is_duplicate: bool,
    /// The other members that had a history database when they last reported.
    pub history_databases: BTreeSet<NodeId>,
}

/// Some rejections end by themselves within this time. The others need an operator.
pub(super) const LASTING: Duration = Duration::from_secs(1);

impl ClusterView {
    pub fn election_timeout(&self) -> Duration {
        Duration::from_nanos(self.status.election.timeout_ns)
    }

    pub fn lasting_rejections(&self) -> impl Iterator<Item = (NodeId, &'static str)> {
        self.rejections
            .iter()
            .filter(|it| it.1.1.elapsed() >= LASTING)
            .map(|(node, it)| (*node, it.0))
    }

    /// Returns a node with another history, if both histories have a leader.
    pub fn split_from(&self) -> Option<NodeId> {
        self.status.leadership.leader?;
        self.lasting_rejections().map(|it| it.0).find(|node| {
            self.members.iter().any(|it| it.node == *node && it.has_other_history)
                && self.statuses.get(node).is_some_and(|it| it.has_leader)
        })
    }
}
