//! The handle through which other threads query and control a running node.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bus::Waker;
use platform::thread_names;
use protocol::command::AccountName;
use replication::NodeId;
use store::{CursorKind, CursorsReader};

use super::fused::{FusedStages, PolledStages};
use super::stage::{APPLY, EngineThread, FULL, HUNG, INGEST, MISSING, Requests};
use crate::cluster::health::{Health, MISSING_SOURCES_MAX, remember};
use crate::cluster::status::{ClusterStatus, Request};
use crate::cluster::view::ClusterView;
use crate::flags::Flags;

/// A running node, as other threads see it.
#[derive(Clone)]
pub struct NodeHandle {
    pub(super) requests: Arc<Requests>,
    pub(super) flags: Arc<Flags>,
    pub(super) waker: Waker,
    pub(super) snapshot_waker: Waker,
    pub cursors: CursorsReader,
    /// `None` for a single node.
    pub(crate) cluster_status: Option<Arc<ClusterStatus>>,
    pub(super) engine_thread: Option<EngineThread>,
    /// Never alive if the stages have separate threads.
    pub(super) fused: Weak<FusedStages>,
}

/// See [`NodeHandle::hold_other_commands`].
#[must_use]
pub struct HeldCommands<'a>(&'a NodeHandle);

impl Drop for HeldCommands<'_> {
    fn drop(&mut self) {
        self.0.flags.is_set_up_exclusive.store(false, Ordering::Release);
        self.0.waker.wake();
    }
}

impl NodeHandle {
    /// Until the result is dropped, only ticks and the commands of [`crate::venue::SLOT`] enter the log. The
    /// others wait, and none is lost. That slot must be the first that was attached.
    ///
    /// Once a later command of that slot is committed, no other producer's command follows it. A node that does not
    /// lead proposes nothing meanwhile.
    pub fn hold_other_commands(&self) -> HeldCommands<'_> {
        self.flags.is_set_up_exclusive.store(true, Ordering::Release);
        HeldCommands(self)
    }

    /// `None` on a system whose threads have no ids.
    pub fn engine_thread(&self) -> Option<EngineThread> {
        let own = self.engine_thread?;
        Some(match self.fused.upgrade().and_then(|fused| fused.poller_id()) {
            Some(id) => EngineThread { name: thread_names::ORDERS, id, ..own },
            None => own,
        })
    }

    /// Moves the stages to the calling order thread, which must poll them from now on. Returns `None` if they have
    /// separate threads, or a core to which the caller is not pinned.
    pub fn take_over_stages(&self) -> Option<PolledStages> {
        self.fused.upgrade()?.take_over()
    }

    /// The cluster as this node sees it. `None` for a single node.
    pub fn cluster_view(&self) -> Option<ClusterView> {
        self.cluster_status.as_deref().map(ClusterStatus::view)
    }

    /// The latest health reports of the other nodes.
    pub fn others(&self) -> BTreeMap<NodeId, Health> {
        self.cluster_status.as_deref().map(ClusterStatus::others).unwrap_or_default()
    }

    /// Sets the hashes of the venue's configuration and of its secrets, which are sent to the other nodes.
    pub fn set_venue_hashes(&self, venue: u64, secrets: u64) {
        if let Some(cluster_status) = &self.cluster_status {
            cluster_status.set_venue_hashes(venue, secrets);
        }
    }

    /// Sets the text that is sent to the other nodes, at once and then with each ping.
    pub fn announce(&self, text: String) {
        if let Some(cluster_status) = &self.cluster_status {
            *cluster_status.announcement.lock() = (text, true);
            self.waker.wake();
        }
    }

    pub fn take_announcements(&self) -> Vec<String> {
        let Some(cluster_status) = &self.cluster_status else { return Vec::new() };
        std::mem::take(&mut *cluster_status.announcements.lock()).into_values().collect()
    }

    /// Whether all nodes have reported the same configuration of the venue.
    pub fn is_same_venue(&self) -> bool {
        self.cluster_status.as_deref().is_none_or(ClusterStatus::is_same_venue)
    }

    /// The same, without the nodes that are down.
    pub fn is_same_venue_where_linked(&self) -> bool {
        self.cluster_status.as_deref().is_none_or(ClusterStatus::is_same_venue_where_linked)
    }

    /// Records the state hash after that command, for comparison with the other nodes.
    pub fn record_state_hash(&self, sequence: u64, hash: u64) {
        if let Some(cluster_status) = &self.cluster_status {
            remember(&mut cluster_status.hashes.lock(), (sequence, hash));
        }
    }

    /// Starts a read index request. Returns its id, for [`NodeHandle::has_reached_read_index`].
    pub fn request_read_index(&self) -> u64 {
        let request_id =
            self.cluster_status.as_deref().map_or(0, ClusterStatus::request_read_index);
        self.waker.wake();
        request_id
    }

    /// Whether this node has published every command that any node responded to before that request.
    pub fn has_reached_read_index(&self, request_id: u64) -> bool {
        let Some(cluster_status) = &self.cluster_status else { return true };
        let applied = self.cursors.load(CursorKind::Applied).sequence;
        cluster_status.read_index(request_id).is_some_and(|sequence| applied >= sequence)
    }

    /// Whether there has been no leader for at least a second.
    pub fn is_leaderless(&self) -> bool {
        self.cluster_status
            .as_ref()
            .is_some_and(|status| status.is_leaderless.load(Ordering::Relaxed))
    }

    /// How far this node is behind its cluster. A single node is never behind.
    pub fn lag(&self) -> status::Lag {
        self.cluster_status.as_deref().map(ClusterStatus::lag).unwrap_or_default()
    }

    /// Requests a leadership transfer. The cluster view shows whether it took effect.
    pub fn hand_over(&self, to: NodeId) {
        self.request(Request::HandOver(to));
    }

    /// Asks the leader to remove a node from the cluster. The cluster view shows whether it took effect.
    pub fn remove(&self, node: NodeId) {
        self.request(Request::Remove(node));
    }

    /// After a lost majority, has that node begin a new history from its log.
    pub fn recover_at(&self, node: NodeId) {
        self.request(Request::RecoverAt(node));
    }

    fn request(&self, request: Request) {
        if let Some(cluster_status) = &self.cluster_status {
            *cluster_status.request.lock() = Some(request);
            self.waker.wake();
        }
    }

    /// The newest version of the rules that every member of the cluster implements.
    pub fn common_rules(&self) -> u32 {
        self.cluster_status.as_deref().map_or(engine::RULES_VERSION, ClusterStatus::common_rules)
    }

    /// The command before which the engine is halted, because it made the engine panic.
    pub fn halted_at(&self) -> Option<u64> {
        Some(self.flags.halted_at.load(Ordering::Acquire)).filter(|sequence| *sequence > 0)
    }

    /// Proposes to skip that command, until the decision is in the log.
    pub fn skip_halted_command(&self) {
        self.flags.is_skip_requested.store(true, Ordering::Release);
        self.waker.wake();
    }

    /// Does a stage wait for the disk, which is full or hangs, or is the data missing?
    pub fn is_stalled(&self) -> bool {
        self.requests.disk.load(Ordering::Relaxed) & (INGEST | APPLY | HUNG | MISSING) != 0
    }

    /// Whether the data folder or the log was deleted or moved.
    pub fn is_data_missing(&self) -> bool {
        self.flags.is_data_missing.load(Ordering::Relaxed)
    }

    /// Whether another node or site trades too, on a log that has diverged from this one.
    pub fn is_split(&self) -> bool {
        self.flags.site.is_split.load(Ordering::Relaxed)
            || self
                .cluster_status
                .as_ref()
                .is_some_and(|status| status.is_split.load(Ordering::Relaxed))
    }

    #[inline]
    pub fn site_role(&self) -> status::SiteRole {
        self.flags.site.role()
    }

    /// Tells the other nodes that this one serves history from a database.
    pub fn announce_history_database(&self) {
        self.flags.has_history_database.store(true, Ordering::Relaxed);
    }

    /// Sets the number of mirrored sources of which this node has no book. A node with fewer takes the leadership.
    pub fn set_missing_sources(&self, count: usize) {
        let count = count.min(MISSING_SOURCES_MAX.into()) as u8;
        self.flags.missing_sources.store(count + 1, Ordering::Relaxed);
    }

    /// Lets prices, and the orders of these accounts, be seen before they are on disk, unless they touch another account.
    /// Only the first call counts.
    pub fn set_simulated_accounts(&self, accounts: Vec<AccountName>) {
        self.flags.simulated_accounts.get_or_init(|| accounts);
    }

    pub fn is_disk_hung(&self) -> bool {
        self.requests.disk.load(Ordering::Relaxed) & HUNG != 0
    }

    /// How long the oldest write or sync of the logs has been in progress.
    pub fn disk_busy_for(&self) -> Duration {
        self.flags.disk.longest()
    }

    /// Has an old segment turned out to be unreadable when another node needed it?
    pub fn is_log_damaged(&self) -> bool {
        self.cluster_view().is_some_and(|view| view.status.is_damaged)
    }

    pub fn lacks_descriptors(&self) -> bool {
        self.flags.lacks_descriptors.load(Ordering::Relaxed)
    }

    /// Whether the disk is full and the remaining space is reserved for cancels.
    pub fn is_low_on_space(&self) -> bool {
        self.requests.disk.load(Ordering::Relaxed) & FULL != 0
    }

    /// False when a stage has ended.
    pub fn is_running(&self) -> bool {
        !self.requests.ended.load(Ordering::Acquire)
    }

    /// Asks for a snapshot; it is made while the exchange goes on.
    pub fn request_snapshot(&self) {
        self.requests.snapshot.store(true, Ordering::Release);
        self.snapshot_waker.wake();
    }
}
