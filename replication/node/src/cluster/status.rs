//! Cluster status and operators' requests, shared between the log's thread and others.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use protocol::rules::RULES_PREVIOUS_RELEASE;
use replication::{MemberStatus, NodeId};
use status::Lag;

use super::health::{Health, StateHash};
use super::view::ClusterView;

/// An operator's request to the log's thread.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Request {
    HandOver(NodeId),
    Remove(NodeId),
    RecoverAt(NodeId),
}

/// The cluster status, shared between the log's thread and other threads.
///
/// The log's thread must never block, so it only tries the locks: their holder may have been descheduled.
#[derive(Default)]
pub(crate) struct ClusterStatus {
    pub(crate) view: Mutex<ClusterView>,
    /// Only the newest request is kept. The requester checks whether it took effect.
    pub(crate) request: Mutex<Option<Request>>,
    pub(super) read_requested: AtomicU64,
    /// The id of the newest completed read index request, and its result.
    pub(super) read_completed: AtomicU64,
    pub(super) sequence: AtomicU64,
    /// There has been no leader for at least a second.
    pub(crate) is_leaderless: AtomicBool,
    /// This node and another one follow different leaders, with different histories.
    pub(crate) is_split: AtomicBool,
    /// Readers compare it with their clock, because the log's thread may be blocked.
    pub(super) confirmation: Mutex<Option<Confirmation>>,
    /// The hash of this node's configuration of the venue.
    venue: AtomicU64,
    secrets: AtomicU64,
    /// This node's last few state hashes.
    pub(crate) hashes: Mutex<Hashes>,
    pub(super) others: Mutex<Others>,
    /// The text that this node's gateway sends to the other gateways, and whether it has changed.
    pub(crate) announcement: Mutex<(String, bool)>,
    /// The newest text of each other node, until the gateway takes it.
    pub(crate) announcements: Mutex<BTreeMap<NodeId, String>>,
}

/// The last proof that this node has kept up with its cluster.
#[derive(Debug, Clone, Copy)]
pub(super) struct Confirmation {
    /// The node has executed everything that any node had acknowledged by then.
    pub(super) as_of: Instant,
    /// The lag above which it is not current.
    pub(super) lag_max: Duration,
}

pub(crate) type Hashes = VecDeque<StateHash>;
/// The health reports of the other nodes.
pub(crate) type Others = BTreeMap<NodeId, Health>;

impl ClusterStatus {
    pub(crate) fn view(&self) -> ClusterView {
        self.view.lock().clone()
    }

    /// The latest health reports of the other nodes.
    pub(crate) fn others(&self) -> Others {
        self.others.lock().clone()
    }

    /// Sets the hashes of the venue's configuration and of its secrets, which are sent to the other nodes.
    pub(crate) fn set_venue_hashes(&self, venue: u64, secrets: u64) {
        self.secrets.store(secrets, Ordering::Relaxed);
        self.venue.store(venue, Ordering::Relaxed);
    }

    pub(crate) fn venue(&self) -> u64 {
        self.venue.load(Ordering::Relaxed)
    }

    pub(crate) fn secrets(&self) -> u64 {
        self.secrets.load(Ordering::Relaxed)
    }

    /// The newest version of the rules that every member is known to implement. One that is down can return only with
    /// the previous release or a newer one.
    pub(crate) fn common_rules(&self) -> u32 {
        let view = self.view.lock();
        let rules = |it: &MemberStatus| match view.statuses.get(&it.node) {
            _ if it.node == view.own => engine::RULES_VERSION,
            Some(status) => status.rules,
            None => RULES_PREVIOUS_RELEASE,
        };
        view.members.iter().map(rules).min().unwrap_or(RULES_PREVIOUS_RELEASE)
    }

    /// Whether at least `nodes` other nodes have reported all frames up to `index`.
    pub(crate) fn others_have(&self, nodes: usize, index: u64) -> bool {
        let others = self.others.lock();
        others.values().filter(|health| health.span.last_index >= index).count() >= nodes
    }

    /// Whether all members of the cluster have reported the same configuration of the venue.
    pub(crate) fn is_same_venue(&self) -> bool {
        let view = self.view();
        let is_present = |member: &MemberStatus| member.node == view.own || member.is_linked;
        view.members.iter().all(is_present) && self.has_venue_of_linked_members(&view)
    }

    /// The same, without the members that are down.
    pub(crate) fn is_same_venue_where_linked(&self) -> bool {
        self.has_venue_of_linked_members(&self.view())
    }

    fn has_venue_of_linked_members(&self, view: &ClusterView) -> bool {
        let others = self.others();
        let is_same = |member: &MemberStatus| {
            let status = view.statuses.get(&member.node);
            others.get(&member.node).is_some_and(|health| health.venue == self.venue())
                && status.is_none_or(|status| status.secrets == self.secrets())
        };
        let members = view.members.iter();
        members.filter(|member| member.node != view.own && member.is_linked).all(is_same)
    }

    /// Starts a read index request, and returns its id.
    pub(crate) fn request_read_index(&self) -> u64 {
        self.read_requested.fetch_add(1, Ordering::AcqRel) + 1
    }

    /// The result of a read index request, once it is complete. A node that has executed up to this sequence has
    /// seen every command that got its response before the request.
    pub(crate) fn read_index(&self, request_id: u64) -> Option<u64> {
        let is_complete = self.read_completed.load(Ordering::Acquire) >= request_id;
        is_complete.then(|| self.sequence.load(Ordering::Acquire))
    }

    pub(crate) fn lag(&self) -> Lag {
        let confirmation = *self.confirmation.lock();
        confirmation.map_or(Lag::UNKNOWN, |Confirmation { as_of, lag_max }| Lag {
            time: as_of.elapsed(),
            max: lag_max,
        })
    }
}
