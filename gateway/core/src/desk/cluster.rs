//! What a gateway knows of the nodes that share its exchange's log.

use std::time::Duration;

/// How the cluster looks from this node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClusterState {
    pub node: u32,
    /// None: nobody leads.
    pub leader: Option<u32>,
    pub term: u64,
    /// The cluster counts on this node; one that joins has no vote yet.
    pub has_vote: bool,
    /// Leaders that this node has seen since its start.
    pub elections: u64,
    /// How long nobody led, the last time.
    pub last_pause: Duration,
    /// The last frame of the log that counts, and its last command.
    pub committed: (u64, u64),
    /// The last command that was executed here.
    pub applied: u64,
    pub members: Vec<MemberState>,
}

/// A node as another one sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemberState {
    pub node: u32,
    pub has_vote: bool,
    pub is_linked: bool,
    /// The last frame that it is known to have; of others only a leader knows.
    pub matched: Option<u64>,
    /// Why the two do not talk.
    pub refusal: Option<&'static str>,
    /// What it has told of itself; none of the node that is asked.
    pub told: Option<Told>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Told {
    /// The last frame that it has.
    pub last: u64,
    /// How far its clock is ahead, in microseconds.
    pub clock_apart_us: i64,
    pub version: String,
    /// What its configuration of the venue comes to.
    pub venue: u64,
    /// The newest command after which both states are known, and whether they are equal.
    pub state: Option<(u64, bool)>,
}

/// With more to execute than this a node is not ready.
const BEHIND_MAX: u64 = 1_000;

impl ClusterState {
    fn differs(&self) -> bool {
        let told = self.members.iter().filter_map(|member| member.told.as_ref());
        told.filter_map(|told| told.state).any(|(_, is_equal)| !is_equal)
    }

    /// Why nobody should rely on this node now.
    pub fn is_not_ready(&self) -> Option<String> {
        let behind = self.committed.1.saturating_sub(self.applied);
        match self {
            ClusterState { leader: None, .. } => Some("no majority: nobody leads".to_owned()),
            ClusterState { has_vote: false, .. } => Some("joining: it has no vote yet".to_owned()),
            _ if behind > BEHIND_MAX => Some(format!("behind by {behind} commands")),
            _ if self.differs() => Some("halted: another node has another state".to_owned()),
            _ => None,
        }
    }
}
