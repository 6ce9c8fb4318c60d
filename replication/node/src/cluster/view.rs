//! The cluster's leader and members as one node sees them.

use std::time::{Duration, Instant};

use replication::{MemberStatus, NodeId, Status};

/// How the cluster looks from here.
#[derive(Debug, Clone, Default)]
pub struct View {
    /// This node.
    pub own: NodeId,
    pub status: Status,
    pub members: Vec<MemberStatus>,
    /// Leaders that this node has seen since its start.
    pub elections: u64,
    /// How long there was no leader, the last time.
    pub last_pause: Duration,
    /// Since when there has been none.
    pub leaderless: Option<Instant>,
}
