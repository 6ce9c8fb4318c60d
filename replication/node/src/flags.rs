//! The state of a running node that its threads share.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU32, AtomicU64, Ordering};

use protocol::command::AccountName;
use store::activity::DiskActivity;

use crate::standby::flags::SiteFlags;

#[derive(Debug, Default)]
pub(crate) struct Flags {
    /// The version of the rules in force.
    pub(crate) rules: AtomicU32,
    /// The engine is halted before this command, which made it panic; 0 if it runs.
    pub(crate) halted_at: AtomicU64,
    /// An operator has decided to skip that command.
    pub(crate) is_skip_requested: AtomicBool,
    /// Only the commands of the venue's set-up enter the log.
    pub(crate) is_set_up_exclusive: AtomicBool,
    /// The log cannot be replayed from the newest snapshot, so the live engine has to write the next one.
    pub(crate) needs_live_snapshot: AtomicBool,
    /// It has told its clients to move.
    pub(crate) is_stopping: AtomicBool,
    pub(crate) is_disk_full: AtomicBool,
    pub(crate) is_disk_hung: AtomicBool,
    pub(crate) is_data_missing: AtomicBool,
    pub(crate) has_history_database: AtomicBool,
    /// 1 + the number of mirrored sources of which this node has no book; 0 without live mirrors.
    pub(crate) missing_sources: AtomicU8,
    pub(crate) lacks_descriptors: AtomicBool,
    /// Set if the exchange has a simulated market, whose commands need not wait for the disk.
    pub(crate) simulated_accounts: OnceLock<Vec<AccountName>>,
    pub(crate) disk: std::sync::Arc<DiskActivity>,
    pub(crate) site: SiteFlags,
}

impl Flags {
    pub(crate) fn missing_sources(&self) -> Option<u8> {
        self.missing_sources.load(Ordering::Relaxed).checked_sub(1)
    }
}
