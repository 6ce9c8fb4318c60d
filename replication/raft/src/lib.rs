//! The replicated command log: it stamps, numbers, persists and commits commands.
//!
//! [`Replication`] is the interface for both a single node and a cluster; callers do not know which they
//! have. [`SingleNode`] always leads, and commits a frame when it is written. This crate
//! does not interpret commands.
//!
//! | module | what it is |
//! |---|---|
//! | `command_log` | the log of this node: writer, flusher, stamps |
//! | `single_node` | commits without peers |
//! | `standby_log` | appends the frames of a primary |
//! | `standby_link` | the connection between a standby and its primary |
//! | [`cluster`] | commits with Raft: the host's interface, and the processing of raft's `Ready` |
//! | `members` | member ids, detection of copied folders, the steps by which a node joins |
//! | `entries` | the log as raft sees it |
//! | `disk_entries` | reads older frames for nodes that catch up |
//! | `election` | election timing |
//! | `election_timeout` | how the timeout follows slow disks and failed elections |
//! | `proposal_queues` | commands queued at the leader |
//! | `batching` | the delay between batches on shared cores |
//! | `codec` | the wire format of messages between nodes |
//! | [`transport`] | the links between the nodes of a cluster |
//! | `resolver` | looks host names up without blocking the links |
//! | [`handshake`] | mutual authentication of nodes, and the decision to encrypt |
//! | `encryption` | TLS for the links |
//! | `flush` | flushing the log to disk |
//! | `clock` | clock readings and stamps |

mod batching;
mod clock;
pub mod cluster;
mod codec;
mod command_log;
mod disk_entries;
mod election;
mod election_timeout;
mod encryption;
mod entries;
mod fault_injection;
mod flush;
pub mod handshake;
mod members;
mod proposal_queues;
mod resolver;
#[cfg(test)]
mod simulation;
mod single_node;
mod standby_link;
mod standby_log;
pub mod transport;

pub use clock::{Clock, ClockReading, RecordedClock, Stamper, SystemClock, VirtualClock};
pub use cluster::{Cluster, ClusterOptions};
pub use command_log::{CommandLogOptions, CommandLogSyncer};
pub use election_timeout::ELECTION_TIMEOUT_MIN_NS;
pub use encryption::{Encryption, TlsConfig};
pub use flush::{Durability, FrameEnd};
pub use handshake::{LinkKey, LinkRejection};
pub use single_node::SingleNode;
pub use standby_link::{LinkCredentials, StandbyLink, StandbyLinkError};
pub use standby_log::StandbyLog;
pub use transport::{LinkEvent, Transport, TransportOptions};

use store::Error;

/// A node of the cluster, by the number that its configuration gives it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub u32);

/// The current term and leader. It changes with each election, and with each new link to the leader.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Leadership {
    pub term: u64,
    /// `None` while there is no leader.
    pub leader: Option<NodeId>,
    /// Counts the links made to the leader. Messages sent over an older link may have been lost.
    pub link: u64,
}

/// The result of the newest completed read index request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ReadIndex {
    pub request_id: u64,
    /// A node that has executed up to here has seen every command that got its response before the request.
    pub sequence: u64,
}

/// The reason why a node has lost its leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ElectionCause {
    /// The link to the leader has closed.
    LinkClosed,
    /// The leader has sent nothing for an election timeout.
    Silent,
    /// The leader has transferred the leadership.
    HandOver,
    /// This node was the leader, and has not heard from a majority.
    NoMajority,
    /// The others have held an election without this node.
    Replaced,
}

/// The timeouts of this node's elections, and the cause of the last one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ElectionStatus {
    /// How long a leader may be silent.
    pub timeout_ns: u64,
    /// How long a candidate waits for votes. It is longer after failed elections.
    pub vote_timeout_ns: u64,
    /// `None` until this node loses its first leader.
    pub cause: Option<ElectionCause>,
}

/// The status of this node and its log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Status {
    pub leadership: Leadership,
    pub is_leader: bool,
    /// This node is a voter. A node that is joining has no vote yet.
    pub has_vote: bool,
    /// The log is never truncated below this point.
    pub committed: FrameEnd,
    /// The end of this node's log. The part above `committed` may be truncated.
    pub tail: FrameEnd,
    /// The term and the stamp of its last frame.
    pub tail_term: u64,
    pub tail_stamp: u64,
    /// The first frame that this node can send to another one; 0 if it sends none.
    pub first_index: u64,
    /// An older frame could not be read.
    pub is_damaged: bool,
    /// It lacks frames that the leader had committed when their link came up, or has not heard from a leader yet.
    pub is_catching_up: bool,
    pub read: ReadIndex,
    pub election: ElectionStatus,
    /// How often the wall clock was found more than a second away from log time.
    pub clock_steps: u64,
}

/// A node of the cluster as this one sees it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct MemberStatus {
    pub node: NodeId,
    pub has_vote: bool,
    /// It is this node, or a linked peer whose greeting was accepted.
    pub is_linked: bool,
    /// The last frame that it is known to have. Only the leader knows this for other nodes.
    pub matched_index: Option<u64>,
    /// The reason why one of the two nodes rejects the other.
    pub rejection: Option<&'static str>,
    /// It has another history, and neither of the two has taken over from the other.
    pub has_other_history: bool,
    /// The epoch in which it has taken over from this node's history, by a recovery.
    pub successor_epoch: Option<u64>,
}

/// The reason why a batch was not accepted. None of it is in the log: keep it and propose it again.
#[derive(Debug)]
pub enum ProposeError {
    /// There is no leader, or a leadership transfer is in progress.
    NoLeader,
    /// Too much is uncommitted.
    Full,
    /// The log failed; the node stops.
    Failed(Error),
}

/// The reason why a leadership transfer is not possible.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum LeadError {
    /// This node does not lead.
    #[error("this node does not lead")]
    NotLeader,
    /// The node has no vote.
    #[error("that node has no vote")]
    NoVoter,
}

/// The command log as the rest of the node sees it.
///
/// One thread drives it in a loop: `tick`, then all inputs (`link`, `step`, `propose`), then `advance`.
/// Only a cluster implements the methods about links, leaders, members and read indexes.
pub trait Replication: Send {
    /// The largest batch that one frame takes.
    fn payload_length_max(&self) -> usize;

    /// Whether every accepted batch is permanently in the log after `advance`. If not, a batch may be lost on
    /// its way, and the proposer has to check.
    fn is_lossless(&self) -> bool {
        false
    }

    /// Whether the disk is full and the log's remaining space is reserved for cancels.
    fn is_low_on_space(&self) -> bool {
        false
    }

    /// Sets the time with which later proposals are stamped.
    fn tick(&mut self, now: ClockReading) -> Result<(), Error>;

    /// Proposes a batch of command records, here or through the leader. It may be lost on the way; only the
    /// execution of its commands confirms it.
    fn propose(&mut self, records: &[u8], count: u32) -> Result<(), ProposeError>;

    /// On a single node, keeps log time still until `SkipAllIds` is proposed. A tick could otherwise end an auction, whose
    /// trades would get ids that were given out before.
    fn hold_time_until_skip(&mut self) {}

    /// While a slot is set, a leader lets the commands of all other slots and nodes wait, and a follower takes none.
    fn set_exclusive_slot(&mut self, _slot: Option<u8>) {}

    /// Lets a cluster propose `SkipAllIds` after all voters have lost state. Call it if the rules have that command.
    fn enable_id_skips(&mut self) {}

    /// Handles a message from another node, received over an authenticated link.
    fn step(&mut self, from: NodeId, message: &[u8]) -> Result<(), Error>;

    /// Reports that the link to another node is up or down.
    fn link(&mut self, _peer: NodeId, _is_up: bool) {}

    /// Transfers the leadership.
    fn lead(&mut self, _to: NodeId) -> Result<(), LeadError> {
        Err(LeadError::NotLeader)
    }

    /// Asks a leader to take a node out of the cluster. `members()` shows whether it did.
    fn remove(&mut self, _node: NodeId) {}

    /// After a lost majority: begins a new history from this node's log, in which it is the only voter.
    /// Nodes without a leader follow it. It is a new epoch, so ids skip ahead.
    fn recover(&mut self) -> Result<(), Error> {
        Ok(())
    }

    /// How long a leader may be silent, and how long an election may take, in nanoseconds. Slow disks lengthen it.
    fn set_election_timeout(&mut self, _timeout: u64) {}

    /// Lets commands wait briefly under load, so that batches grow. It is for machines with few cores.
    fn enable_batch_delay(&mut self) {}

    /// The nanoseconds from the last `tick` for which further commands should stay in their rings.
    fn batch_delay_ns(&self) -> u64 {
        0
    }

    /// Sends a read index request: how far is the log committed cluster-wide? The result appears in
    /// `status().read`. A higher id replaces a lower one. Retry if no result comes.
    fn request_read_index(&mut self, _request_id: u64) {}

    /// Writes, commits and emits messages, in the order that Raft's safety requires.
    fn advance(&mut self, send: &mut dyn FnMut(NodeId, &[u8])) -> Result<(), Error>;

    fn status(&self) -> Status;

    /// All nodes that belong to the cluster or are linked, by number. For status output, not for each iteration.
    fn members(&self) -> Vec<MemberStatus> {
        Vec::new()
    }

    /// The log is on disk up to here.
    fn durable_position(&self) -> u64;

    /// Shuts down cleanly: nothing that this node has acknowledged can be missing when it starts again.
    fn close(&mut self) -> Result<(), Error>;
}
