//! A node's health report: its clock offset, version, log range and recent state hashes.

use std::collections::VecDeque;

/// The number of state hashes to remember and send. Nodes reach each of them at different times.
pub(super) const HASHES: usize = 8;

/// A ping has three bits for this count.
pub(crate) const MISSING_SOURCES_MAX: u8 = 6;

/// The newest command of a state hash, and the hash.
pub(crate) type StateHash = (u64, u64);

/// The latest health report of another node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Health {
    /// How far its clock is ahead of ours, in nanoseconds.
    pub clock_offset: i64,
    /// The number of consecutive reports in which the clock offset was too large.
    pub(super) skewed_reports: u32,
    pub version: String,
    /// The hash of its configuration of the venue.
    pub venue: u64,
    pub span: IndexRange,
    pub(super) hashes: Vec<StateHash>,
    /// The newest command for which both state hashes are known, and whether they are equal.
    pub is_equal: Option<(u64, bool)>,
}

/// A node's current capabilities and progress.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct NodeStatus {
    /// The newest version of the rules that it implements.
    pub rules: u32,
    /// Its engine's last command.
    pub executed: u64,
    /// The command before which its engine is halted; 0 if it runs.
    pub halted_at: u64,
    /// The term and index of its last frame.
    pub log_end: (u64, u64),
    /// A keyed hash of the API secrets in its configuration.
    pub secrets: u64,
    pub is_disk_full: bool,
    pub is_disk_hung: bool,
    /// Its data folder or its log was deleted while it runs.
    pub is_data_missing: bool,
    pub is_stopping: bool,
    pub has_leader: bool,
    pub has_history_database: bool,
    /// The number of mirrored sources of which it has no book, up to [`MISSING_SOURCES_MAX`]. `None` if it does not say.
    pub missing_sources: Option<u8>,
}

/// The range of frames that a node can send to others.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct IndexRange {
    pub first_index: u64,
    pub last_index: u64,
}

/// Keeps a new state hash with the last few.
pub(crate) fn remember(hashes: &mut VecDeque<StateHash>, hash: StateHash) {
    if hashes.len() == HASHES {
        hashes.pop_front();
    }
    hashes.push_back(hash);
}
