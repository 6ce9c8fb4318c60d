//! Timestamps of a command at each stage of the node.

/// The times of one command, in nanoseconds since a common start, as far as this node knows them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CommandTimes {
    /// Only the leader assigns sequence numbers.
    pub sequenced: Option<u64>,
    pub committed: Option<u64>,
    pub applied: Option<u64>,
    pub published: Option<u64>,
    /// Commands before it that were published together with it.
    pub ahead: u64,
}
