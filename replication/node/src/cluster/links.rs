//! The connections to the other nodes of a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use bus::{DataDir, NodeFile};
use replication::transport::TransportWaker;
use replication::{
    ELECTION_TIMEOUT_MIN_NS, Encryption, LinkEvent, LinkKey, LinkRejection, NodeId, Replication,
    Status, Transport, TransportOptions,
};
use tracing::warn;

use super::clocks::Clocks;
use super::config::ClusterConfig;
use super::encryption;
use super::health::{IndexRange, NodeStatus};
use super::health_exchange::HealthExchange;
use super::incoming_snapshot::{IncomingSnapshot, is_disk_full};
use super::outgoing_snapshot::SnapshotSource;
use super::snapshot_receiver::{LogGap, SnapshotReceiver};
use super::snapshot_sender::SnapshotSender;
use super::status::ClusterStatus;
use super::status_exchange::{RECOVER, StatusExchange};
use super::view::ClusterView;
use crate::flags::Flags;
use crate::options::NodeOptions;

/// The poll interval while waiting for a first link.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const FULL_DISK_RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// An election takes two round trips, and the new leader's first frame a third.
const ROUND_TRIPS_PER_ELECTION: u32 = 4;
/// Unless it is configured, an election timeout lies between these.
const ELECTION_TIMEOUTS: [Duration; 2] =
    [Duration::from_nanos(ELECTION_TIMEOUT_MIN_NS), Duration::from_secs(5)];

/// The links to the other nodes.
pub struct Links {
    config: ClusterConfig,
    transport: Transport,
    others: Vec<NodeId>,
    /// Links that were established before the log was opened.
    early: BTreeSet<NodeId>,
    /// The rejections that were already logged.
    rejections: Vec<(NodeId, LinkRejection)>,
    health_exchange: Option<HealthExchange>,
    snapshot_sender: Option<SnapshotSender>,
    /// When each of the other nodes last sent a message.
    last_message_at: BTreeMap<NodeId, Instant>,
    cluster_status: Arc<ClusterStatus>,
    statuses: StatusExchange,
    clocks: Clocks,
    clock_error: i64,
}

impl Links {
    /// Listens for the other nodes, and dials them. `cluster` is 0 if the folder belongs to no cluster yet.
    pub fn open(config: &ClusterConfig, key: LinkKey, cluster: u128) -> Result<Links> {
        let (listener, peers) = (config.listen()?, config.others());
        let others = peers.iter().map(|(node, _)| *node).collect();
        let (node, encryption) = (config.id(), config.encryption);
        let options = TransportOptions { node, cluster, peers, key, encryption };
        let transport = Transport::new(listener, options).context("cannot link to other nodes")?;
        let (config, early, rejections) = (config.clone(), BTreeSet::new(), Vec::new());
        Ok(Links {
            config,
            transport,
            others,
            early,
            rejections,
            health_exchange: None,
            snapshot_sender: None,
            last_message_at: BTreeMap::new(),
            cluster_status: Arc::default(),
            statuses: StatusExchange::new(),
            clocks: Clocks::default(),
            clock_error: 0,
        })
    }

    /// Waits for a node that knows the cluster's id, and returns that id. An error of `may_wait` ends the wait.
    pub fn discover_cluster(&mut self, mut may_wait: impl FnMut() -> Result<()>) -> Result<u128> {
        while self.transport.cluster() == 0 {
            may_wait()?;
            self.poll_idle(POLL_INTERVAL)?;
        }
        Ok(self.transport.cluster())
    }

    /// Resolves [`Encryption::Auto`] by the data folder. A folder that is about to join first records what it has learned.
    pub(crate) fn resolve_encryption(&mut self, data: &Path) -> Result<()> {
        if !NodeFile::exists(data) {
            encryption::record(data, self.transport.encryption())?;
        }
        if self.config.encryption == Encryption::Auto {
            self.config.encryption = encryption::recorded(data);
            self.transport.set_encryption(self.config.encryption);
        }
        Ok(())
    }

    /// Whether any other node that belongs to a cluster responds within this time.
    pub fn finds_existing_cluster(&mut self, time: Duration) -> Result<bool> {
        let until = Instant::now() + time;
        while Instant::now() < until && self.transport.cluster() == 0 {
            self.poll_idle(POLL_INTERVAL)?;
        }
        let is_rejected = |node: &NodeId| self.transport.rejection(*node).is_some();
        Ok(self.transport.cluster() != 0 || self.others.iter().any(is_rejected))
    }

    /// Downloads another node's snapshot, for a log that ends before those of the others begin. The next
    /// [`crate::Node::open_with_early_readers`] starts from it. An error of `may_wait` ends the wait.
    /// `on_disk_full` is told when a wait for space begins and ends.
    pub fn receive_snapshot(
        &mut self,
        gap: LogGap,
        options: &NodeOptions,
        mut may_wait: impl FnMut() -> Result<()>,
        on_disk_full: impl Fn(bool),
    ) -> Result<()> {
        self.resolve_encryption(&options.data)?;
        let storage = options.storage.as_ref();
        let data_dir = DataDir::of(&options.data, &NodeFile::read(storage, &options.data)?);
        let mut receiver = SnapshotReceiver::new(gap, storage, &options.data, &data_dir);
        loop {
            let error = match self.save_usable_snapshot(&mut receiver, gap, &mut may_wait) {
                Err(error) if is_disk_full(&error) => error,
                result => return result,
            };
            warn!("{error:#}; this node waits until you free some space");
            on_disk_full(true);
            receiver.begin_again();
            self.wait_for_space(&receiver, &mut may_wait)?;
            on_disk_full(false);
        }
    }

    fn save_usable_snapshot(
        &mut self,
        receiver: &mut SnapshotReceiver<'_>,
        gap: LogGap,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<()> {
        let mut damaged_nodes = BTreeSet::new();
        loop {
            let snapshot = self.download(receiver, may_wait)?;
            let contents = snapshot.check(|| {
                may_wait()?;
                self.poll_idle(Duration::ZERO)
            })?;
            // Such a snapshot is taken only when its node's turn comes again, so no other had a better one.
            if contents.lacks_history_files && damaged_nodes.insert(receiver.sender()) {
                warn!(
                    "the history of node {} is damaged, so the other nodes are asked",
                    receiver.sender().0
                );
            } else if contents.index + 1 >= gap.first_index {
                return snapshot.save();
            }
            receiver.try_another_node(Instant::now());
        }
    }

    fn download<'a>(
        &mut self,
        receiver: &mut SnapshotReceiver<'a>,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<IncomingSnapshot<'a>> {
        loop {
            may_wait()?;
            if let Some((from, request)) = receiver.next_request(&self.early, Instant::now()) {
                self.transport.send(from, &request);
            }
            // An error within `listen` would leave the links' events half handled.
            let mut handled = Ok(());
            self.listen(POLL_INTERVAL, |node, message| {
                if handled.is_ok() {
                    handled = receiver.handle_message(node, message);
                }
            })?;
            handled?;
            if let Some(snapshot) = receiver.take_complete() {
                return Ok(snapshot);
            }
        }
    }

    fn wait_for_space(
        &mut self,
        receiver: &SnapshotReceiver<'_>,
        may_wait: &mut dyn FnMut() -> Result<()>,
    ) -> Result<()> {
        loop {
            let retry_at = Instant::now() + FULL_DISK_RETRY_INTERVAL;
            while Instant::now() < retry_at {
                may_wait()?;
                self.poll_idle(POLL_INTERVAL)?;
            }
            if receiver.check_space().is_ok() {
                return Ok(());
            }
        }
    }

    /// Polls the links before the log is open, and drops their messages.
    fn poll_idle(&mut self, time: Duration) -> Result<()> {
        self.listen(time, |_, _| {})
    }

    fn listen(&mut self, time: Duration, mut take: impl FnMut(NodeId, &[u8])) -> Result<()> {
        self.transport.wait(time)?;
        let early = &mut self.early;
        self.transport.receive(|node, event| {
            match event {
                LinkEvent::Linked => drop(early.insert(node)),
                LinkEvent::Ended => drop(early.remove(&node)),
                LinkEvent::Message(message) => take(node, message),
            }
            anyhow::Ok(())
        })?;
        self.log_rejections();
        Ok(())
    }

    /// Passes all link events to the log. `executed` is the engine's last command.
    pub(crate) fn receive(
        &mut self,
        log: &mut dyn Replication,
        flags: &Flags,
        executed: u64,
    ) -> Result<(), store::Error> {
        for node in std::mem::take(&mut self.early) {
            log.link(node, true);
        }
        let Links {
            transport,
            health_exchange,
            snapshot_sender,
            last_message_at,
            statuses,
            clocks,
            cluster_status,
            ..
        } = self;
        transport.set_rules(flags.rules.load(Ordering::Relaxed));
        let (now, mut echoes) = (Instant::now(), Vec::new());
        transport.receive(|node, event| match event {
            LinkEvent::Message([RECOVER]) => recover(log),
            LinkEvent::Message(message) if StatusExchange::is_status_message(message) => {
                if let Some(text) = StatusExchange::announcement(message)
                    && let Some(mut all) = cluster_status.announcements.try_lock()
                {
                    all.insert(node, text.to_owned());
                }
                echoes.extend(statuses.handle_message(node, message, now).map(|echo| (node, echo)));
                Ok(())
            }
            LinkEvent::Message(message) => {
                last_message_at.insert(node, now);
                let taken = health_exchange
                    .as_mut()
                    .map(|health_exchange| health_exchange.handle_message(node, message, clocks));
                let is_taken = taken.transpose()? == Some(true)
                    || snapshot_sender.as_mut().is_some_and(|snapshot_sender| {
                        snapshot_sender.handle_message(node, message)
                    });
                if is_taken { Ok(()) } else { log.step(node, message) }
            }
            LinkEvent::Linked | LinkEvent::Ended => {
                statuses.link_changed(node);
                clocks.forget(node);
                health_exchange.iter_mut().for_each(HealthExchange::send_soon);
                log.link(node, event == LinkEvent::Linked);
                Ok(())
            }
        })?;
        for (node, echo) in echoes {
            self.transport.send(node, &echo);
        }
        log.set_election_timeout(self.election_timeout().as_nanos() as u64);
        let Status { first_index, tail, tail_term, leadership, .. } = log.status();
        let own = || NodeStatus {
            rules: engine::RULES_VERSION,
            executed,
            halted_at: flags.halted_at.load(Ordering::Relaxed),
            log_end: (tail_term, tail.index),
            secrets: self.cluster_status.secrets(),
            is_disk_full: flags.is_disk_full.load(Ordering::Relaxed),
            is_disk_hung: flags.is_disk_hung.load(Ordering::Relaxed),
            is_data_missing: flags.is_data_missing.load(Ordering::Relaxed),
            is_stopping: flags.is_stopping.load(Ordering::Relaxed),
            has_leader: leadership.leader.is_some(),
            has_history_database: flags.has_history_database.load(Ordering::Relaxed),
            missing_sources: flags.missing_sources(),
        };
        let mut announcement = self.cluster_status.announcement.try_lock();
        if announcement.as_mut().is_some_and(|it| std::mem::take(&mut it.1)) {
            self.statuses.ping_soon();
        }
        if let Some(mut ping) = self.statuses.ping(now, own) {
            ping.extend(announcement.iter().flat_map(|it| it.0.bytes()));
            self.others.iter().for_each(|node| self.transport.send(*node, &ping));
        }
        drop(announcement);
        let span = IndexRange { first_index, last_index: tail.index };
        if let Some(message) = self.health_exchange.as_mut().and_then(|it| it.message(span)) {
            self.others.iter().for_each(|node| self.transport.send(*node, &message));
        }
        while let Some((to, message)) =
            self.snapshot_sender.as_mut().and_then(SnapshotSender::message)
        {
            self.transport.send(to, &message);
        }
        self.log_rejections();
        Ok(())
    }

    /// Starts to exchange health reports, which are stored in `cluster_status`, and to serve snapshot requests.
    pub(crate) fn report_to(
        &mut self,
        cluster_status: &Arc<ClusterStatus>,
        snapshots: SnapshotSource,
    ) {
        self.health_exchange = Some(HealthExchange::new(cluster_status.clone()));
        self.cluster_status = cluster_status.clone();
        self.snapshot_sender = Some(SnapshotSender::new(snapshots, self.waker()));
    }

    /// The wall clock by the majority of the nodes. `own`: this machine's; `log`: the last frame's stamp.
    pub(crate) fn majority_time(&mut self, own: u64, log: u64) -> u64 {
        let majority = self.clocks.majority(own, log, Instant::now());
        self.clock_error = own.wrapping_sub(majority).cast_signed();
        majority
    }

    /// The election timeout as configured, or else by the distance between the nodes.
    fn election_timeout(&self) -> Duration {
        let [shortest, longest] = ELECTION_TIMEOUTS;
        let by_distance = self.statuses.round_trip() * ROUND_TRIPS_PER_ELECTION;
        self.config.election_timeout.unwrap_or(by_distance.clamp(shortest, longest))
    }

    /// Adds the links' information to a view whose member list is current.
    pub(super) fn complete(&mut self, view: &mut ClusterView) {
        let status = |node: &NodeId| Some((*node, self.statuses.status_of(*node)?));
        view.statuses = self.others.iter().filter_map(status).collect();
        let has_database = |node: &NodeId| {
            view.statuses
                .get(node)
                .map_or(view.history_databases.contains(node), |it| it.has_history_database)
        };
        view.history_databases =
            view.members.iter().map(|it| it.node).filter(has_database).collect();
        view.encrypted =
            self.others.iter().copied().filter(|node| self.transport.is_encrypted(*node)).collect();
        view.clock_error = self.clock_error;
        self.clocks.is_only_voter =
            view.members.iter().all(|it| it.has_vote == (it.node == view.own));
        for member in view.members.iter_mut().filter(|it| it.rejection.is_none()) {
            member.rejection = self.transport.rejection(member.node).map(LinkRejection::as_str);
        }
        let rejection = |node: &NodeId| {
            let of_member =
                view.members.iter().find(|it| it.node == *node).and_then(|it| it.rejection);
            let reason =
                of_member.or_else(|| self.transport.rejection(*node).map(LinkRejection::as_str))?;
            let known = view.rejections.get(node).filter(|it| it.0 == reason);
            Some((*node, known.copied().unwrap_or((reason, Instant::now()))))
        };
        view.rejections = self.others.iter().filter_map(rejection).collect();
        view.is_duplicate = self
            .others
            .iter()
            .any(|it| self.transport.rejection(*it) == Some(LinkRejection::DuplicateHere));
    }

    /// Asks another node to begin a new history from its log.
    pub(super) fn request_recovery(&mut self, node: NodeId) {
        self.transport.send(node, &[RECOVER]);
    }

    /// When that node last sent a message. For this node itself: when any other did.
    pub(crate) fn last_message_at(&self, node: NodeId) -> Option<Instant> {
        if node == self.config.id() {
            return self.last_message_at.values().max().copied();
        }
        self.last_message_at.get(&node).copied()
    }

    pub(crate) fn config(&self) -> &ClusterConfig {
        &self.config
    }

    pub(crate) fn send(&mut self, to: NodeId, message: &[u8]) {
        self.transport.send(to, message);
    }

    /// Waits until a message arrives, another thread wakes it, or the time is over.
    pub(crate) fn wait(&self, time: Duration) -> Result<()> {
        self.transport.wait(time).context("cannot wait for other nodes")
    }

    pub(crate) fn waker(&self) -> TransportWaker {
        self.transport.waker()
    }

    /// Logs each node's rejection once, until its reason changes.
    fn log_rejections(&mut self) {
        for &node in &self.others {
            let Some(rejection) = self.transport.rejection(node) else {
                self.rejections.retain(|logged| logged.0 != node);
                continue;
            };
            if !self.rejections.contains(&(node, rejection)) {
                self.rejections.retain(|logged| logged.0 != node);
                self.rejections.push((node, rejection));
                let state =
                    if rejection == LinkRejection::DuplicateThere { "second link" } else { "link" };
                warn!("no {state} to node {}: {}", node.0, rejection.as_str());
            }
        }
    }
}

/// Begins a new history from this node's log, unless there is a leader again.
pub(super) fn recover(log: &mut dyn Replication) -> Result<(), store::Error> {
    if log.status().leadership.leader.is_none() {
        warn!("an operator recovers the cluster: it goes on from this node's log");
    }
    log.recover()
}
