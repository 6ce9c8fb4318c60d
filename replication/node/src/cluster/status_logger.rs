//! Log lines for the operator, one for each important change of the cluster's status.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use replication::{ElectionCause, MemberStatus, NodeId, Status};
use tracing::{info, warn};

use super::config::ClusterConfig;
use super::view::{ClusterView, LASTING};

/// The progress of a joining node is logged this often.
const PROGRESS: Duration = Duration::from_secs(1);

pub(super) struct StatusLogger {
    /// How many nodes are configured.
    nodes: usize,
    others: Vec<NodeId>,
    /// The number of linked voters, as last logged.
    up: usize,
    progress_at: Option<Instant>,
    /// The current rejection between this node and each other one: its reason, its start, and whether it was
    /// logged.
    rejections: BTreeMap<NodeId, (&'static str, Instant, bool)>,
}

impl StatusLogger {
    pub(super) fn new(config: &ClusterConfig) -> StatusLogger {
        let others = config.others().into_iter().map(|(node, _)| node).collect();
        let nodes = config.nodes.len();
        StatusLogger { nodes, others, up: 0, progress_at: None, rejections: BTreeMap::new() }
    }

    /// Logs why the leader is lost, and which node leads now.
    pub(super) fn leader_changed(&self, before: Option<NodeId>, view: &ClusterView) {
        if let Some(NodeId(before)) = before {
            let timeout = view.election_timeout().as_millis();
            match view.status.election.cause {
                Some(ElectionCause::LinkClosed) => {
                    warn!("node {before} (leader) is gone: its link ended")
                }
                Some(ElectionCause::Silent) => {
                    warn!("node {before} (leader) has been silent for over {timeout} ms")
                }
                Some(ElectionCause::HandOver) => info!("node {before} (leader) hands over"),
                Some(ElectionCause::NoMajority) => {
                    warn!("node {before} (leader) steps down: no majority has responded")
                }
                Some(ElectionCause::Replaced) => {
                    warn!(
                        "node {before} (leader) was replaced while this node was paused or cut off"
                    )
                }
                // A recovery or a removal has its own line.
                None => {}
            }
        }
        if let Some(leader) = view.status.leadership.leader {
            let (term, pause) = (view.status.leadership.term, view.last_pause.as_millis());
            info!("node {} leads, term {term}, after {pause} ms", leader.0);
        }
    }

    /// Logs a new term without a leader, if it follows a failed election.
    pub(super) fn term_changed(&self, before: &Status, status: &Status) {
        let timeout_ns = status.election.vote_timeout_ns;
        if timeout_ns > before.election.vote_timeout_ns.max(status.election.timeout_ns) {
            warn!(
                "term {} got no leader: a disk or a link is slow, or the votes were split. The next \
                 election waits {} ms",
                before.leadership.term,
                timeout_ns / 1_000_000
            );
        }
    }

    /// Logs changes in the member list.
    pub(super) fn log_members(&mut self, view: &ClusterView, now: Instant) {
        view.members.iter().for_each(|member| self.log_rejection(member, now));
        if view.status.leadership.leader.is_none() {
            return;
        }
        let up = view.members.iter().filter(|it| it.has_vote && it.is_linked).count();
        if std::mem::replace(&mut self.up, up) != up {
            let is_last = up <= self.nodes / 2 + 1 && up < self.nodes;
            match is_last {
                true => warn!("{up} of {} nodes: one more loss stops trading", self.nodes),
                false => info!("{up} of {} nodes", self.nodes),
            }
        }
        let joins = |it: &&MemberStatus| !it.has_vote && it.is_linked && it.matched_index.is_some();
        if view.status.is_leader
            && let Some(member) = view.members.iter().find(joins)
            && self.progress_at.is_none_or(|at| now >= at + PROGRESS)
        {
            self.progress_at = Some(now);
            let all = view.status.committed.index.max(1);
            let percent = member.matched_index.unwrap_or(0).min(all) * 100 / all;
            info!("node {} joins: {percent} % of the log", member.node.0);
        }
    }

    /// Logs a lasting rejection. Some rejections end by themselves; the others need an operator.
    fn log_rejection(&mut self, member: &MemberStatus, now: Instant) {
        let Some(rejection) = member.rejection else {
            self.rejections.remove(&member.node);
            return;
        };
        let known = self.rejections.entry(member.node).or_insert((rejection, now, false));
        if known.0 != rejection {
            *known = (rejection, now, false);
        }
        if !known.2 && now >= known.1 + LASTING {
            known.2 = true;
            warn!("no link to node {}: {rejection}", member.node.0);
        }
    }

    /// Logs that there has been no leader for a while.
    pub(super) fn no_majority(&self, view: &ClusterView) {
        let is_up = |node: &NodeId| view.members.iter().any(|it| it.node == *node && it.is_linked);
        let missing: Vec<String> =
            self.others.iter().filter(|node| !is_up(node)).map(|node| node.0.to_string()).collect();
        let waits = match missing.is_empty() {
            true => {
                "; if that lasts although all nodes run, `outcry cluster recover` says what to do"
                    .to_owned()
            }
            false => format!("; waiting for node {}", missing.join(" or ")),
        };
        warn!("no majority: new orders get -1008{waits}");
    }
}
