//! The status of the cluster, and what an operator should do about it.

use std::time::Duration;

/// The cluster's status as seen from this node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClusterState {
    pub node: u32,
    /// `None` if there is no leader.
    pub leader: Option<u32>,
    pub term: u64,
    /// Whether this node is a voter. A node that is joining has no vote yet.
    pub has_vote: bool,
    /// Leaders that this node has seen since its start.
    pub elections: u64,
    /// Duration of the last period without a leader.
    pub last_pause: Duration,
    /// The last committed frame of the log, and its last command.
    pub committed: (u64, u64),
    /// The last command that was executed here.
    pub applied: u64,
    pub members: Vec<MemberState>,
    /// The configured nodes that this one has been rejecting, or rejected by, for a while; each with the reason.
    pub rejections: Vec<(u32, &'static str)>,
    /// A node that has a leader too, and another history.
    pub split_from: Option<u32>,
    /// Another process has this node's number, and has its place in the cluster.
    pub is_duplicate: bool,
    /// This node's `cluster.encryption`.
    pub encryption: &'static str,
    pub election_timeout: Duration,
    /// How far this node's clock is ahead of the majority's; 0 while it agrees.
    pub clock_error_ms: i64,
}

/// The status of one cluster member.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemberState {
    pub node: u32,
    pub has_vote: bool,
    pub is_linked: bool,
    /// The link to it is up and encrypted.
    pub is_encrypted: bool,
    /// The last frame that it is known to have. Only the leader knows this for other nodes.
    pub matched: Option<u64>,
    /// The reason why the link to it was rejected.
    pub rejection: Option<&'static str>,
    /// The status that it reported; `None` for this node itself.
    pub report: Option<MemberReport>,
    /// `None` if it is not linked, or runs a version that does not report its health.
    pub health: Option<MemberHealth>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct MemberHealth {
    /// The term and index of its last frame. The greater pair is the longer log.
    pub log_end: (u64, u64),
    /// Its engine's last command.
    pub executed: u64,
    pub halted_at: Option<u64>,
    pub is_stopping: bool,
    /// `full`, `stalled` or `missing`.
    pub disk_fault: Option<&'static str>,
    /// The number of mirrored sources of which it has no book.
    pub missing_sources: u8,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemberReport {
    /// The last frame that it has.
    pub last: u64,
    /// How far its clock is ahead, in microseconds.
    pub clock_apart_us: i64,
    pub version: String,
    /// The hash of its venue configuration.
    pub venue: u64,
    /// The newest command after which both states are known, and whether they are equal.
    pub state: Option<(u64, bool)>,
}

/// A node with more unexecuted commands than this is not ready.
const BEHIND_MAX: u64 = 1_000;
/// A node with a larger clock error rejects the timestamps of correct requests.
const CLOCK_ERROR_MAX_MS: u64 = 1_000;

impl ClusterState {
    fn differs(&self) -> bool {
        let report =
            self.members.iter().filter(|it| it.is_linked).filter_map(|it| it.report.as_ref());
        report.filter_map(|report| report.state).any(|(_, is_equal)| !is_equal)
    }

    /// Returns the reason why this node is not ready; `None` if it is ready.
    pub fn not_ready_reason(&self) -> Option<String> {
        // Commands that are still on their way count too.
        let executed = self.members.iter().filter(|member| member.is_linked);
        let executed = executed.filter_map(|member| Some(member.health?.executed));
        let behind = executed.fold(self.committed.1, u64::max).saturating_sub(self.applied);
        match self {
            ClusterState { is_duplicate: true, node, .. } => Some(format!(
                "duplicate: another process runs as node {node}; stop the machine that was replaced"
            )),
            ClusterState { split_from: Some(node), .. } => Some(format!(
                "split: node {node} has another history and another leader, so new orders get -1008. Stop the nodes \
                 of the side that you give up, empty their folders except for secret.key, and start them"
            )),
            ClusterState { leader: None, .. } => Some("no majority: nobody leads".to_owned()),
            ClusterState { has_vote: false, .. } => Some("joining: it has no vote yet".to_owned()),
            _ if behind > BEHIND_MAX => Some(format!("behind by {behind} commands")),
            _ if self.differs() => Some("halted: another node has another state".to_owned()),
            ClusterState { clock_error_ms: error, .. }
                if error.unsigned_abs() > CLOCK_ERROR_MAX_MS =>
            {
                let direction = if *error > 0 { "ahead of" } else { "behind" };
                let error = error.unsigned_abs();
                Some(format!(
                    "wrong clock: this machine is {error} ms {direction} the others; set it right"
                ))
            }
            _ => None,
        }
    }

    /// Describes what is wrong with other nodes, each with the next step.
    pub fn problems(&self) -> impl Iterator<Item = String> {
        let lacks_data = self
            .members
            .iter()
            .filter(|it| it.health.is_some_and(|it| it.disk_fault == Some("missing")));
        let lacks_data = lacks_data.map(|it| {
            (it.node, "its data was deleted: restart it with a folder that has only secret.key")
        });
        self.rejections
            .iter()
            .copied()
            .chain(lacks_data)
            .map(|(node, what)| format!("cluster: node {node}: {what}"))
    }

    /// Whether the linked voters are enough to elect a leader.
    pub fn has_majority_of_votes(&self) -> bool {
        let votes = self.members.iter().filter(|it| it.is_linked && it.has_vote).count();
        votes > self.members.len() / 2
    }

    /// Returns the node with the longest log, among those that report where their log ends.
    pub fn longest_log(&self) -> Option<u32> {
        let ends = self.members.iter().filter_map(|it| Some((it.health?.log_end, it.node)));
        ends.max().map(|(_, node)| node)
    }

    /// Returns advice for the operator while there is no leader.
    pub fn next_step(&self) -> String {
        let nodes = |is_meant: &dyn Fn(&MemberState) -> bool| {
            let meant = self.members.iter().filter(|it| is_meant(it));
            meant.map(|it| it.node.to_string()).collect::<Vec<_>>().join(" and ")
        };
        let away = nodes(&|member| !member.is_linked);
        // A node that has lost its vote may have lost the list of voters too, so it speaks only for itself.
        let is_known = |member: &MemberState| self.has_vote || member.node == self.node;
        let voteless = nodes(&|member| member.is_linked && !member.has_vote && is_known(member));
        // The others may follow a leader that this node cannot link to.
        let rejected = self.members.iter().find_map(|it| Some((it.node, it.rejection?)));
        if let Some((node, reason)) = rejected.filter(|_| self.has_majority_of_votes()) {
            return format!("no link to node {node}: {reason}");
        }
        match (self.has_majority_of_votes(), self.longest_log()) {
            (true, _) => "enough nodes are linked for an election: it waits for a slow disk or link, or for a full or stalled disk, which `outcry cluster status` shows".to_owned(),
            (false, Some(longest)) if away.is_empty() => format!(
                "node {voteless} lost the vote with a disk or in a power failure: run `outcry cluster \
                 recover`. It does what `outcry cluster begin` does, on node {longest}, which has the \
                 longest log"
            ),
            (false, None) if away.is_empty() => {
                "this node has not joined yet: check cluster.nodes, and that the others run".to_owned()
            }
            (false, _) => format!(
                "no link to node {away}: start what is down and check the network; if it is lost for \
                 good, run `outcry cluster recover`"
            ),
        }
    }
}
