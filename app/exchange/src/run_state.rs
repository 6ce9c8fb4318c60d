//! The state of one run of the server. A process has several runs if it restarts its node.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use node::LogGap;
use parking_lot::Mutex;

/// Each run begins with a new one.
#[derive(Default)]
pub(crate) struct RunState {
    /// Known once the node has recovered.
    pub(super) is_standby: bool,
    /// Not empty if this run follows a promotion, and leaves the configuration out because it differs from the log.
    pub(super) unapplied_differences: Vec<String>,
    /// The ITCH feed, and its addresses.
    pub(super) itch: Option<(itch::publisher::Handle, itch::receiver::Addresses)>,
    /// Why the report has ended while the exchange goes on.
    pub(super) report_failure: Arc<OnceLock<String>>,
    /// Set while the backlog of a report is about to fill the disk.
    pub(super) backlog_warning: Arc<Mutex<Option<String>>>,
    /// In a cluster: the configuration has changes that are not applied yet.
    pub(super) has_pending_changes: Arc<AtomicBool>,
}

/// Why another run follows.
pub(crate) enum Restart {
    /// This node's log ends before those of the others begin, so it needs the snapshot of one.
    LogGap(LogGap),
    /// The event log has to be regenerated.
    DamagedEvents,
    /// The engine rejects this gateway's commands, until it joins again.
    SlotTakenOver,
    /// The standby was promoted, or has fetched a snapshot.
    Standby,
}
