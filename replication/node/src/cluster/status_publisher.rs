//! The log thread's side of the shared cluster status: it publishes the status, and carries out requests.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use replication::{NodeId, ReadIndex, Replication, Status};
use tracing::warn;

use super::config::ClusterConfig;
use super::health::NodeStatus;
use super::lag::LagProbes;
use super::links::{Links, recover};
use super::snapshot_receiver::LogGap;
use super::status::{ClusterStatus, Confirmation, Request};
use super::status_logger::StatusLogger;
use super::view::ClusterView;
use crate::flags::Flags;

/// The member list is refreshed this often. The leader is checked in each iteration.
const REFRESH_INTERVAL: Duration = Duration::from_millis(50);
/// The cluster counts as leaderless after this long without a leader, and at least that many election
/// timeouts.
const LEADERLESS_TIMEOUT: Duration = Duration::from_secs(1);
const ELECTIONS_PER_LEADERLESS: u32 = 3;
/// A node is not current if its lag is above this, and above that many election timeouts.
const LAG_MAX: Duration = Duration::from_secs(2);
const ELECTIONS_PER_LAG_MAX: u32 = 5;
/// Longer than a usual reconnect or resync of a feed, which is not worth a change of leader.
const MISSING_SOURCE_TIMEOUT: Duration = Duration::from_secs(3);

pub(crate) struct StatusPublisher {
    cluster_status: Arc<ClusterStatus>,
    logger: StatusLogger,
    read: ReadIndex,
    requested: u64,
    lag_probes: LagProbes,
    refreshed_at: Instant,
    gap: Option<LogGap>,
    /// Since when another node has had more mirrored sources than this leader.
    outdone_since: Option<Instant>,
    /// The epoch of a recovered node that has taken over from this cluster.
    successor_epoch: Option<u64>,
}

impl StatusPublisher {
    pub(crate) fn new(
        cluster_status: Arc<ClusterStatus>,
        config: &ClusterConfig,
    ) -> StatusPublisher {
        let now = Instant::now();
        *cluster_status.view.lock() = ClusterView {
            own: config.id(),
            encryption: config.encryption,
            leaderless: Some(now),
            ..ClusterView::default()
        };
        let logger = StatusLogger::new(config);
        let (read, gap) = (ReadIndex::default(), None);
        StatusPublisher {
            cluster_status,
            logger,
            read,
            requested: 0,
            lag_probes: LagProbes::default(),
            refreshed_at: now,
            gap,
            outdone_since: None,
            successor_epoch: None,
        }
    }

    /// Passes read index requests and operators' requests on to the log.
    pub(crate) fn forward_requests(
        &mut self,
        log: &mut dyn Replication,
        flags: &Flags,
        links: &mut Links,
    ) -> Result<(), store::Error> {
        let shared = &self.cluster_status;
        let requested = shared.read_requested.load(Ordering::Acquire);
        if requested != self.requested {
            self.requested = requested;
            log.request_read_index(requested);
        }
        if let Some(successor) = self.successor_epoch.take() {
            flags.site.fence_for(successor);
        }
        let request = shared.request.try_lock().and_then(|mut request| request.take());
        match request.or_else(|| self.successor(flags).map(Request::HandOver)) {
            // The requester sees from the next leader whether the transfer worked.
            Some(Request::HandOver(node)) => drop(log.lead(node)),
            Some(Request::Remove(node)) => log.remove(node),
            Some(Request::RecoverAt(node)) if node == links.config().id() => recover(log)?,
            Some(Request::RecoverAt(node)) => links.request_recovery(node),
            None => {}
        }
        Ok(())
    }

    /// The node that should lead instead of this one: because this disk hangs, is full or has lost the data, or because
    /// that node reaches more of the mirrored venues.
    fn successor(&mut self, flags: &Flags) -> Option<NodeId> {
        let has_disk_fault = flags.is_disk_hung.load(Ordering::Relaxed)
            || flags.is_disk_full.load(Ordering::Relaxed)
            || flags.is_data_missing.load(Ordering::Relaxed);
        let missing_sources = flags.missing_sources().unwrap_or(0);
        if !has_disk_fault && missing_sources == 0 {
            self.outdone_since = None;
            return None;
        }
        let view = self.cluster_status.view.try_lock()?;
        let is_better = |status: &NodeStatus| {
            let is_healthy =
                !status.is_disk_full && !status.is_disk_hung && !status.is_data_missing;
            let has_more_sources = status.halted_at == 0
                && status.missing_sources.is_some_and(|count| count < missing_sources);
            is_healthy && !status.is_stopping && (has_disk_fault || has_more_sources)
        };
        let candidates = view.members.iter().filter(|member| {
            member.has_vote
                && member.is_linked
                && view.statuses.get(&member.node).is_some_and(is_better)
        });
        let best = candidates.max_by_key(|member| member.matched_index);
        let Some(best) = best.filter(|_| view.status.is_leader) else {
            self.outdone_since = None;
            return None;
        };
        if has_disk_fault {
            return Some(best.node);
        }
        if self.outdone_since.get_or_insert_with(Instant::now).elapsed() < MISSING_SOURCE_TIMEOUT {
            return None;
        }
        self.outdone_since = None;
        warn!("this node has lost a mirrored venue, so node {} is asked to lead", best.node.0);
        Some(best.node)
    }

    /// Checks whether the leader's log begins after the end of this one. If so, this node cannot follow it.
    fn check_for_gap(&mut self, status: &Status) {
        let Some(leader) = status.leadership.leader.filter(|_| !status.is_leader) else { return };
        let Some(others) = self.cluster_status.others.try_lock() else { return };
        let first_index = others.get(&leader).map_or(0, |health| health.span.first_index);
        self.gap = (first_index > status.tail.index + 1).then_some(LogGap { leader, first_index });
    }

    /// The gap that keeps this node from following the leader, if there is one.
    pub(crate) fn gap(&self) -> Option<LogGap> {
        self.gap
    }

    fn measure_lag(&mut self, status: &Status, executed: u64, now: Instant) {
        self.lag_probes.send(now, || self.cluster_status.request_read_index());
        if let Some(mut confirmation) = self.cluster_status.confirmation.try_lock()
            && let Some(as_of) = self.lag_probes.complete(status.read, executed)
        {
            let election_timeout = Duration::from_nanos(status.election.timeout_ns);
            let lag_max = LAG_MAX.max(ELECTIONS_PER_LAG_MAX * election_timeout);
            *confirmation = Some(Confirmation { as_of, lag_max });
        }
    }

    /// Publishes the current status. `executed` is the engine's last command. Returns true if another thread may be
    /// waiting for the change.
    pub(crate) fn publish(
        &mut self,
        log: &dyn Replication,
        links: &mut Links,
        executed: u64,
    ) -> bool {
        let (status, now) = (log.status(), Instant::now());
        let has_new_read_index = status.read != self.read;
        if has_new_read_index {
            self.read = status.read;
            self.cluster_status.sequence.store(status.read.sequence, Ordering::Release);
            self.cluster_status.read_completed.store(status.read.request_id, Ordering::Release);
        }
        if has_new_read_index || now.duration_since(self.refreshed_at) >= REFRESH_INTERVAL {
            self.measure_lag(&status, executed, now);
        }
        if now.duration_since(self.refreshed_at) >= REFRESH_INTERVAL {
            self.check_for_gap(&status);
        }
        // If the lock is busy, the change is published in the next iteration.
        let Some(mut view) = self.cluster_status.view.try_lock() else {
            return has_new_read_index;
        };
        let (before, leader) = (view.status.leadership.leader, status.leadership.leader);
        if before.or(leader).is_none() && status.leadership.term > view.status.leadership.term {
            self.logger.term_changed(&view.status, &status);
        }
        view.status = status;
        let is_new_leader = before != leader;
        if is_new_leader || now.duration_since(self.refreshed_at) >= REFRESH_INTERVAL {
            self.refreshed_at = now;
            view.members = log.members();
            self.successor_epoch = view.members.iter().find_map(|member| member.successor_epoch);
            self.logger.log_members(&view, now);
            links.complete(&mut view);
            self.cluster_status.is_split.store(view.split_from().is_some(), Ordering::Relaxed);
        }
        if is_new_leader {
            // A silent leader still counts as the leader for a while, so the pause begins at its last message.
            let silent = before.and_then(|node| links.last_message_at(node));
            let since = view.leaderless.take().or(silent);
            match leader {
                None => view.leaderless = Some(silent.unwrap_or(now)),
                Some(_) => {
                    view.elections += 1;
                    view.last_pause = since.map_or(Duration::ZERO, |since| now - since);
                }
            }
            self.logger.leader_changed(before, &view);
        }
        let timeout = LEADERLESS_TIMEOUT.max(ELECTIONS_PER_LEADERLESS * view.election_timeout());
        let is_leaderless = view.leaderless.is_some_and(|since| now - since >= timeout);
        let was_leaderless = &self.cluster_status.is_leaderless;
        if is_leaderless != was_leaderless.load(Ordering::Relaxed) {
            was_leaderless.store(is_leaderless, Ordering::Relaxed);
            if is_leaderless {
                self.logger.no_majority(&view);
            }
            return true;
        }
        has_new_read_index || is_new_leader
    }
}
