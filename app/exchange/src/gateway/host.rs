//! The gateway's [`Host`]: this process's implementation of each of its parts.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use bus::Readers;
use fanout::FanoutMetrics;
use gateway_core::state::access::TokenGuard;
use gateway_core::state::host::{
    Cluster, EventStore, ExplainError, FanoutStatus, Host, ItchStatus, MirrorControl, NodeFaults,
    NodeState, NodeStatus, PerformanceQuery, RankingQuery, ReportState, Secrets, SiteControl,
    StageTimer,
};
use inspect::explain;
use marketdata::mirror::{ClockCallback, ClockRequest, ClockState, Fidelity, InlineReader};
use mirror::MirrorStatus;
use node::seal::Sealer;
use node::{NodeHandle, Site, StageTimes};
use node_link::{NodeLink, now};
use protocol::command::AccountName;
use protocol::epoch::Epochs;
use protocol::{ApiKey, Sequence};
use replication::NodeId;
use ring::rand::{SecureRandom, SystemRandom};
use status::{
    ClusterState, CommandTimes, EnginePlacement, FanoutState, ItchState, Lag, Promotion, SiteRole,
    SiteState,
};
use store::{CursorKind, Disk, descriptors};

use crate::run_state::{ConfigurationProblems, RunState};
use crate::sources::clock_requests::ClockRequests;
use crate::start::Startup;
use crate::views::performance::PerformanceReader;
use crate::views::ranking::RankingReader;

/// The host of a gateway whose node runs. `times` is `None` if latency is not measured, and `fanout` is
/// `None` if no events are published to other machines.
pub(crate) fn with_node(
    start: &Startup<'_>,
    run: &RunState,
    sealer: &Arc<Sealer>,
    (node, readers): (NodeLink, &Readers),
    times: Option<StageTimes>,
    fanout: Option<Arc<FanoutMetrics>>,
    site: Option<Arc<Site>>,
) -> Arc<Host> {
    let (local, data) = (&start.config.local, start.data().to_path_buf());
    let durability = format!("{:?}", local.durability).to_lowercase();
    let mirror_status = start.sources.as_ref().map(|sources| Arc::clone(&sources.mirror_status));
    let cluster = match (&node, u32::from(local.cluster.node)) {
        (NodeLink::InProcess(node), number @ 1..) => Some(Member { node: node.clone(), number }),
        _ => None,
    };
    let steering = match &node {
        NodeLink::InProcess(_) => live_feed::generated::steering(&local.feed),
        NodeLink::External { .. } => None,
    };
    Arc::new(Host {
        secrets: Box::new(SecretKey(Arc::clone(sealer))),
        node: Box::new(NodeMonitor {
            node: node.clone(),
            durability,
            data: data.clone(),
            report_failure: Arc::clone(&run.report_failure),
            backlog_warning: Arc::clone(&run.backlog_warning),
            configuration_problems: Arc::clone(&run.configuration_problems),
        }),
        store: Box::new(DataFolder {
            node,
            performance: PerformanceReader::new(&data, readers),
            ranking: RankingReader::new(&data, readers),
            started: Instant::now(),
            data,
            mirror_status,
        }),
        stage_timer: times.map(|it| Box::new(SharedTimes(it)) as _),
        cluster: cluster.map(|it| Box::new(it) as _),
        site: site.map(|site| Box::new(OwnSite(site)) as _),
        mirrors: start.sources.as_ref().map(|sources| {
            let status = Arc::clone(&sources.mirror_status);
            Box::new(MirrorThread(status, Arc::clone(&sources.clock_requests))) as _
        }),
        steering,
        fanout: fanout.map(|it| Box::new(FanoutThread(it)) as _),
        itch: run.itch.as_ref().map(|(handle, _)| Box::new(ItchMetrics(handle.clone())) as _),
        tokens: TokenGuard::default(),
        heartbeat: AtomicU64::new(0),
    })
}

/// Where the engine's thread may run now. `None` if the system does not tell.
pub(crate) fn engine_placement(node: &NodeHandle) -> Option<EnginePlacement> {
    let thread = node.engine_thread()?;
    let cores = platform::cores::of_thread(thread.id)?;
    let others = platform::cores::of_thread(std::process::id())?;
    let is_exclusive = cores.iter().all(|core| !others.contains(core));
    let is_reserved_twice = |core: &usize| platform::reservations::count(*core) > 1;
    let is_shared =
        cores.iter().any(is_reserved_twice) || platform::reservations::is_every_core_taken();
    Some(EnginePlacement {
        is_exclusive,
        is_shared: is_exclusive && is_shared,
        thread: thread.name,
        thread_id: thread.id,
        cores,
        runs_inline: thread.runs_inline,
    })
}

/// The host of views that are rebuilt while the node recovers.
pub(crate) fn without_node(sealer: Sealer) -> Arc<Host> {
    Arc::new(Host::without_node(Box::new(SecretKey(Arc::new(sealer)))))
}

/// The data folder's `secret.key`, and the system's random generator.
struct SecretKey(Arc<Sealer>);

impl Secrets for SecretKey {
    fn seal(&self, key: &ApiKey, secret: &[u8]) -> Result<Vec<u8>, String> {
        self.0.seal(secret, key.as_bytes()).map_err(|error| format!("{error:#}"))
    }

    fn unseal(&self, key: &ApiKey, sealed: &[u8]) -> Result<Vec<u8>, String> {
        let opened = self.0.unseal(sealed, key.as_bytes());
        opened.map(|secret| secret.as_bytes().to_vec()).map_err(|error| error.to_string())
    }

    fn random(&self, buffer: &mut [u8]) -> Result<(), String> {
        let filled = SystemRandom::new().fill(buffer);
        filled.map_err(|_| "the system gives no random bytes".to_owned())
    }
}

struct NodeMonitor {
    node: NodeLink,
    durability: String,
    /// The folder of the logs.
    data: PathBuf,
    report_failure: Arc<OnceLock<String>>,
    backlog_warning: Arc<parking_lot::Mutex<Option<String>>>,
    configuration_problems: Arc<ConfigurationProblems>,
}

const DAMAGED_SEGMENT: &str = "an old segment of the command log is damaged: trading goes on; `outcry verify` \
                               names the file";

impl NodeStatus for NodeMonitor {
    fn state(&self) -> NodeState {
        let cursor = |name, kind| {
            let cursor_at = self.node.cursors().load(kind);
            (name, cursor_at.position, cursor_at.sequence)
        };
        NodeState {
            is_running: self.node.is_running(),
            durability: self.durability.clone(),
            engine: match &self.node {
                NodeLink::InProcess(node) => engine_placement(node),
                _ => None,
            },
            cursors: vec![
                cursor("appended", CursorKind::Appended),
                cursor("committed", CursorKind::Committed),
                cursor("applied", CursorKind::Applied),
                cursor("published", CursorKind::Published),
            ],
            disk: rustix::fs::statvfs(&self.data)
                .ok()
                .map(|it| (it.f_bavail * it.f_frsize, it.f_blocks * it.f_frsize)),
        }
    }

    fn is_stalled(&self) -> bool {
        match &self.node {
            NodeLink::InProcess(node) => node.is_stalled(),
            NodeLink::External { bus, .. } => bus.is_stalled(),
        }
    }

    fn faults(&self) -> NodeFaults {
        let node = match &self.node {
            NodeLink::InProcess(node) => node,
            NodeLink::External { bus, .. } => {
                return NodeFaults {
                    is_disk_hung: bus.is_disk_hung(),
                    is_data_missing: bus.is_data_missing(),
                    ..NodeFaults::default()
                };
            }
        };
        let backlog_warning = self.backlog_warning.lock().clone();
        let warnings = [
            backlog_warning.as_deref(),
            self.report_failure.get().map(String::as_str),
            node.lacks_descriptors().then_some(descriptors::SHORTAGE),
            node.is_log_damaged().then_some(DAMAGED_SEGMENT),
        ];
        let mut warnings = Vec::from_iter(warnings.into_iter().flatten().map(str::to_owned));
        warnings.extend(self.configuration_problems.lines());
        NodeFaults {
            is_disk_hung: node.is_disk_hung(),
            is_data_missing: node.is_data_missing(),
            disk_busy_for: node.disk_busy_for(),
            halted_at: node.halted_at(),
            warnings,
        }
    }

    fn skip_halted_command(&self) {
        if let NodeLink::InProcess(node) = &self.node {
            node.skip_halted_command();
        }
    }

    fn is_disk_low(&self) -> bool {
        self.node.is_low_on_space()
    }

    fn is_leaderless(&self) -> bool {
        match &self.node {
            NodeLink::InProcess(node) => node.is_leaderless(),
            NodeLink::External { bus, is_long_down } => {
                is_long_down.load(Ordering::Relaxed) && !bus.is_open()
            }
        }
    }

    fn site_role(&self) -> SiteRole {
        self.node.site_role()
    }
}

struct OwnSite(Arc<Site>);

impl SiteControl for OwnSite {
    fn state(&self) -> SiteState {
        self.0.state()
    }

    fn epochs(&self) -> Epochs {
        self.0.epochs()
    }

    fn lag(&self) -> Option<Lag> {
        Some(Lag { time: self.0.lag()?, max: self.0.lag_max() })
    }

    fn promote(&self, force: bool) -> Result<Promotion, String> {
        self.0.promote(force).map_err(|error| format!("{error:#}"))
    }
}

struct DataFolder {
    node: NodeLink,
    data: PathBuf,
    performance: PerformanceReader,
    ranking: RankingReader,
    started: Instant,
    /// Provides the clock of a recorded market, by which the lag of a report is measured.
    mirror_status: Option<Arc<MirrorStatus>>,
}

impl DataFolder {
    /// The log may have later commands that are not on disk yet.
    fn published(&self) -> Sequence {
        Sequence(self.node.cursors().load(CursorKind::Published).sequence)
    }
}

fn explain_error(error: &anyhow::Error) -> ExplainError {
    if error.is::<explain::NoSuchOrder>() {
        ExplainError::NoSuchOrder(format!("{error:#}"))
    } else {
        ExplainError::Unreadable(format!("{error:#}"))
    }
}

impl EventStore for DataFolder {
    fn explain(&self, order: &str, until: Option<Sequence>) -> Result<String, ExplainError> {
        let published = self.published();
        let until = Some(until.map_or(published, |until| until.min(published)));
        explain::explain_json(&self.data, order, until).map_err(|error| explain_error(&error))
    }

    fn explain_as_text(&self, order: &str) -> Result<String, ExplainError> {
        explain::explain_text(&self.data, order, self.published())
            .map_err(|error| explain_error(&error))
    }

    fn performance(&self, query: PerformanceQuery) -> Result<String, (u16, String)> {
        self.performance.read(query)
    }

    fn ranking(&self, query: &RankingQuery) -> Result<String, (u16, String)> {
        self.ranking.read(query)
    }

    fn request_snapshot(&self) {
        match &self.node {
            NodeLink::InProcess(node) => node.request_snapshot(),
            NodeLink::External { bus, .. } => bus.request_snapshot(),
        }
    }

    fn reports(&self) -> Vec<ReportState> {
        // A position that cannot be read is reported later, when retention runs.
        let found = store::reporters::reporters(&Disk, &self.data.join("reporters"));
        let published = self.node.cursors().load(CursorKind::Published).sequence;
        let clock = self.mirror_status.as_deref().and_then(MirrorStatus::clock);
        let now = clock.map_or_else(now, |clock| clock.time).0;
        let state = |it: &store::ReporterPosition| ReportState {
            name: it.name().to_owned(),
            behind_commands: published.saturating_sub(it.sequence),
            // A new database has no stamp yet.
            behind: if it.stamp == 0 {
                self.started.elapsed()
            } else {
                Duration::from_nanos(now.saturating_sub(it.stamp))
            },
        };
        found.unwrap_or_default().iter().map(state).collect()
    }
}

struct SharedTimes(StageTimes);

impl StageTimer for SharedTimes {
    fn times_since(&self) -> Instant {
        self.0.zero()
    }

    fn stage_times(&self, sequence: Sequence) -> CommandTimes {
        self.0.of(sequence.0)
    }
}

/// This node as a member of its cluster.
struct Member {
    node: NodeHandle,
    number: u32,
}

impl Cluster for Member {
    fn state(&self) -> Option<ClusterState> {
        self.node.cluster_state(self.number)
    }

    fn lag(&self) -> Lag {
        self.node.lag()
    }

    fn hand_over(&self, to: u32) {
        self.node.hand_over(NodeId(to));
    }

    fn remove(&self, node: u32) {
        self.node.remove(NodeId(node));
    }

    fn recover_at(&self, node: u32) {
        self.node.recover_at(NodeId(node));
    }

    fn announce(&self, text: String) {
        self.node.announce(text);
    }

    fn take_announcements(&self) -> Vec<String> {
        self.node.take_announcements()
    }

    fn common_rules(&self) -> u32 {
        self.node.common_rules()
    }

    fn request_read_index(&self) -> u64 {
        self.node.request_read_index()
    }

    fn is_caught_up(&self, request_id: u64) -> bool {
        self.node.has_reached_read_index(request_id)
    }
}

/// The mirrors, and the clients' requests to move their clock.
struct MirrorThread(Arc<MirrorStatus>, Arc<ClockRequests>);

impl MirrorControl for MirrorThread {
    fn account(&self) -> AccountName {
        AccountName::new(pnl::MIRROR_ACCOUNT).expect("the name fits")
    }

    fn fidelity(&self) -> Vec<Fidelity> {
        self.0.fidelity()
    }

    fn clock(&self) -> Option<ClockState> {
        self.0.clock()
    }

    fn move_clock(&self, request: ClockRequest, response: ClockCallback) {
        self.1.handle(&self.0, request, response);
    }

    fn move_clock_for_latency(&self, request: ClockRequest, response: ClockCallback) {
        self.0.move_clock(request, response);
    }

    fn served(&self, sequence: Sequence) {
        self.0.set_served(sequence);
    }

    fn set_inline_reader(&self, reader: InlineReader) {
        let _ = self.0.inline_reader.set(reader);
    }
}

struct FanoutThread(Arc<FanoutMetrics>);

impl FanoutStatus for FanoutThread {
    fn state(&self) -> FanoutState {
        self.0.state()
    }
}

/// The feed's metrics, as `/metrics` shows them.
struct ItchMetrics(itch::publisher::Handle);

impl ItchStatus for ItchMetrics {
    fn state(&self) -> ItchState {
        self.0.metrics().state()
    }
}
