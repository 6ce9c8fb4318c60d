//! The status of the cluster, in the form in which the gateway shows it.

use replication::{MemberStatus, NodeId};
use status::{ClusterState, MemberHealth, MemberReport, MemberState};
use std::sync::atomic::Ordering;
use store::CursorKind;

use super::handle::NodeHandle;
use crate::{Health, NodeStatus};

impl NodeHandle {
    /// Tells the other nodes not to count on this one.
    pub fn announce_stop(&self) {
        self.flags.is_stopping.store(true, Ordering::Relaxed);
    }

    /// Returns `None` outside of a cluster. `number` is that of this node.
    pub fn cluster_state(&self, number: u32) -> Option<ClusterState> {
        let view = self.cluster_view()?;
        let others = self.others();
        let applied = self.cursors.load(CursorKind::Applied).sequence;
        let own = NodeStatus {
            executed: applied,
            halted_at: self.halted_at().unwrap_or(0),
            log_end: (view.status.tail_term, view.status.tail.index),
            is_disk_full: self.is_low_on_space(),
            is_disk_hung: self.is_disk_hung(),
            is_data_missing: self.is_data_missing(),
            is_stopping: self.flags.is_stopping.load(Ordering::Relaxed),
            missing_sources: self.flags.missing_sources(),
            ..NodeStatus::default()
        };
        let status_of =
            |node: NodeId| if node == view.own { Some(&own) } else { view.statuses.get(&node) };
        let member_state = |member: &MemberStatus| MemberState {
            node: member.node.0,
            has_vote: member.has_vote,
            is_linked: member.is_linked,
            is_encrypted: member.is_linked && view.encrypted.contains(&member.node),
            matched: member.matched_index,
            rejection: member.rejection,
            report: others.get(&member.node).map(member_report),
            health: status_of(member.node).map(member_health),
        };
        Some(ClusterState {
            node: number,
            leader: view.status.leadership.leader.map(|leader| leader.0),
            term: view.status.leadership.term,
            has_vote: view.status.has_vote,
            elections: view.elections,
            last_pause: view.last_pause,
            committed: (view.status.committed.index, view.status.committed.sequence),
            applied,
            members: view.members.iter().map(member_state).collect(),
            rejections: view.lasting_rejections().map(|(node, reason)| (node.0, reason)).collect(),
            split_from: view.split_from().map(|node| node.0),
            is_duplicate: view.is_duplicate,
            encryption: view.encryption.as_str(),
            election_timeout: view.election_timeout(),
            clock_error_ms: view.clock_error / 1_000_000,
        })
    }
}

fn member_report(health: &Health) -> MemberReport {
    MemberReport {
        last: health.span.last_index,
        clock_apart_us: health.clock_offset / 1_000,
        version: health.version.clone(),
        venue: health.venue,
        state: health.is_equal,
    }
}

fn member_health(status: &NodeStatus) -> MemberHealth {
    let disk_fault = if status.is_data_missing {
        Some("missing")
    } else if status.is_disk_hung {
        Some("stalled")
    } else if status.is_disk_full {
        Some("full")
    } else {
        None
    };
    MemberHealth {
        log_end: status.log_end,
        executed: status.executed,
        halted_at: Some(status.halted_at).filter(|sequence| *sequence > 0),
        disk_fault,
        is_stopping: status.is_stopping,
        missing_sources: status.missing_sources.unwrap_or(0),
    }
}
