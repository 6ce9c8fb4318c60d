//! Starts the stages of a recovered node: sequencer, replication, order manager and matching engine.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bus::{Readers, WakePipes};
use cli_support::Signals;
use engine::Engine;
use fanout::FanoutMetrics;
use gateway_core::{Host, WakeSignal};
use node::seal::Sealer;
use node::{Node, PreparedLinks, RunningNode, SnapshotObserver, StageTimes, StandbyLinks};
use node_link::NodeLink;
use store::SnapshotFacts;
use store::runtime::Watch;

use super::gateway::gateway_thread::gateway_options;
use super::gateway::host;
use super::run_state::RunState;
use super::start::Startup;
use super::views::view_snapshots::ViewSnapshots;
use crate::settings::threads;

/// The running stages, and what the other components need to connect to them.
pub(crate) struct Pipeline {
    pub(super) run: RunState,
    pub(super) running: RunningNode,
    pub(super) standby_links: StandbyLinks,
    /// The last command before this start; 0 for a new log.
    pub(super) recovered_sequence: u64,
    pub(super) readers: Readers,
    pub(super) host: Arc<Host>,
    pub(super) sealer: Arc<Sealer>,
    pub(super) runtime_folder: PathBuf,
    /// The files that are shared with attached processes. `None` in a cluster and on a standby, which accept none.
    pub(super) shared_files: Option<Watch>,
    /// Wake the order threads when events are published.
    pub(super) gateway_signals: Vec<Arc<WakeSignal>>,
    pub(super) fanout_metrics: Option<Arc<FanoutMetrics>>,
    view_snapshots: Arc<OnceLock<Arc<ViewSnapshots>>>,
}

impl Pipeline {
    pub(super) fn start(
        start: &Startup<'_>,
        run: RunState,
        mut node: Node,
        recovered_sequence: u64,
        sealer: Arc<Sealer>,
    ) -> Result<Pipeline> {
        let local = &start.config.local;
        let readers = node.readers().named("gateway");
        let runtime_folder =
            node.runtime_folder().context("the node has no runtime folder")?.to_owned();
        let standby_links = PreparedLinks::bind(&local.standby)?;
        let accepts_external = start.is_single_node() && !run.is_standby;
        let shared_files =
            accepts_external.then(|| node.accept_external_producers()).transpose()?;
        let wake_pipes =
            shared_files.clone().map(|it| WakePipes::of(&runtime_folder, it)).transpose()?;
        let gateway_signals =
            Vec::from_iter((0..local.gateway.order_threads).map(|_| Arc::default()));
        let view_snapshots = Arc::<OnceLock<Arc<ViewSnapshots>>>::default();

        let mut threads = threads(local);
        threads.times =
            local.measures_latency.then(|| StageTimes::open(&runtime_folder)).transpose()?;
        threads.on_published = Some(wake_readers(start, &run, gateway_signals.clone(), wake_pipes));
        let itch = run.itch.as_ref().map(|(itch, _)| itch.clone());
        threads.on_snapshot =
            Some(Arc::new(OtherState { itch, views: Arc::clone(&view_snapshots) }));
        let running = RunningNode::start(node, &threads)?;
        let standby_links = standby_links.start(&running)?;

        if local.report.is_enabled {
            running.handle().announce_history_database();
        }
        let fanout_metrics = (start.fanout.is_some() && !run.is_standby).then(Arc::default);
        let link = (NodeLink::InProcess(running.handle()), &readers);
        let site = Some(Arc::clone(&standby_links.site));
        let host = host::with_node(
            start,
            &run,
            &sealer,
            link,
            threads.times,
            fanout_metrics.clone(),
            site,
        );
        Ok(Pipeline {
            run,
            running,
            standby_links,
            recovered_sequence,
            readers,
            host,
            sealer,
            runtime_folder,
            shared_files,
            gateway_signals,
            fanout_metrics,
            view_snapshots,
        })
    }

    /// From now on, each snapshot of the engine also saves the views.
    pub(super) fn start_view_snapshots(&self, start: &Startup<'_>) -> Arc<ViewSnapshots> {
        let create = || {
            let readers = self.readers.named("history");
            let host = Arc::clone(&self.host);
            let options = gateway_options(start);
            Arc::new(ViewSnapshots::new(start, readers, options, host))
        };
        Arc::clone(self.view_snapshots.get_or_init(create))
    }

    /// One step of waiting for the node's response during start-up.
    pub(super) fn pause(&self, signals: &Signals) -> Result<()> {
        thread::sleep(Duration::from_millis(1));
        may_go_on(&self.running, signals)
    }

    /// Stops the stages after a start that was not completed. Returns the error of a stage that has failed.
    pub(super) fn abort(self) -> Result<()> {
        drop(self.standby_links);
        self.running.stop()?.close()
    }
}

/// The state that is saved with each snapshot of the engine.
struct OtherState {
    itch: Option<itch::publisher::Handle>,
    views: Arc<OnceLock<Arc<ViewSnapshots>>>,
}

impl SnapshotObserver for OtherState {
    fn choose_position(&self, stop: &AtomicBool) -> Option<u64> {
        self.views.get()?.prepare(stop)
    }

    fn written(&self, facts: &SnapshotFacts, engine: &Engine, stop: &AtomicBool) -> Result<()> {
        if let Some(itch) = &self.itch {
            itch.request_save();
        }
        match self.views.get() {
            Some(views) => views.update(facts, engine, stop),
            None => Ok(()),
        }
    }
}

/// Returns the callback that wakes the readers of the event log.
fn wake_readers(
    start: &Startup<'_>,
    run: &RunState,
    gateway: Vec<Arc<WakeSignal>>,
    attached_processes: Option<WakePipes>,
) -> Arc<dyn Fn() + Send + Sync> {
    let mirrors = start.sources.as_ref().map(|sources| Arc::clone(&sources.mirror_status));
    let itch = run.itch.clone();
    Arc::new(move || {
        mirrors.iter().for_each(|mirrors| mirrors.notify());
        gateway.iter().for_each(|thread| thread.wake());
        attached_processes.iter().for_each(WakePipes::wake_all);
        itch.iter().for_each(|(itch, _)| itch.wake());
    })
}

/// The check to run while waiting for the node's response.
pub(super) fn may_go_on(running: &RunningNode, signals: &Signals) -> Result<()> {
    ensure!(running.is_running(), "the node failed");
    ensure!(!signals.stop.load(Ordering::Acquire), "stopped while it waited for the node");
    Ok(())
}
