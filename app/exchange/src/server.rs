//! The running components of a process: announced, supervised, and stopped in order.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use fanout::Fanout;
use gateway::Apis;
use live_feed::serving::RunningFeed;
use node::offline::Folder;
use node::{RunningNode, StandbyLinks};
use store::CursorKind;
use tracing::{info, warn};

use super::cluster::pending_changes::PendingChanges;
use super::cluster::standby;
use super::cluster::standby_configuration::ConfigurationWatch;
use super::embedded::Handles;
use super::gateway::gateway_thread::GatewayThread;
use super::gateway::host;
use super::gateway::itch_feed;
use super::pipeline::may_go_on;
use super::ready_file::{remove_ready_file, write_ready_file};
use super::run_state::{Restart, RunState};
use super::snapshots::SnapshotSchedule;
use super::sources::Sources;
use super::sources::mirroring::MirrorRunner;
use super::start::Startup;
use super::start::{cores, power_failure};
use super::supervisor::Supervisor;
use super::views::view_snapshots::{FrozenViews, ViewSnapshots};
use super::{cluster, demo};
use crate::logging::banner;
use crate::report::backlog::BacklogWatch;
use crate::report::serving::RunningReport;
use crate::start_record::StartRecord;

/// How often the main thread checks signals and the other threads.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

const FOLDER_CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// All running parts of the process.
pub(super) struct Server {
    pub(super) run: RunState,
    pub(super) running: RunningNode,
    pub(super) standby_links: StandbyLinks,
    /// `None` if all gateways are separate processes.
    pub(super) client_gateway: Option<GatewayThread>,
    /// `None` in a cluster, whose nodes accept no external producers.
    pub(super) supervisor: Option<Supervisor>,
    pub(super) pending_changes: Option<PendingChanges>,
    /// The folder is a restored backup, whose fence has refused the skip of its ids.
    pub(super) awaits_id_skip: bool,
    /// Set on a standby.
    pub(super) configuration_watch: Option<ConfigurationWatch>,
    pub(super) view_snapshots: Arc<ViewSnapshots>,
    pub(super) feed_adapter: Option<RunningFeed>,
    pub(super) mirrors: Option<MirrorRunner>,
    pub(super) market_data_publisher: MarketDataPublisher,
    pub(super) reporter: Option<RunningReport>,
    pub(super) backlog_watch: BacklogWatch,
    pub(super) is_new_demo: bool,
}

/// The parts that publish outside of the client gateway, which serves its own subscribers.
pub(super) struct MarketDataPublisher {
    pub(super) itch: Option<itch::publisher::Publisher>,
    pub(super) fanout: Option<Fanout>,
}

impl Server {
    pub(super) fn announce(&self, start: &Startup<'_>) -> Result<()> {
        if start.args.account.hedge_mode
            && !self.run.is_standby
            && let Some(gateway) = &self.client_gateway
            && let Some([key, _]) = gateway.user_keys()
        {
            demo::set_hedge_mode(gateway.address, &key)?;
        }
        if let Some(embedding) = &start.embedding {
            self.client_gateway.iter().for_each(GatewayThread::set_ready);
            // Without a receiver, the exchange is about to be stopped.
            return self.handles(start).map(|it| drop(embedding.ready.send(it)));
        }
        match &self.client_gateway {
            Some(gateway_thread) => gateway_thread.announce(start, self.is_new_demo)?,
            None => {
                let (data, demo) =
                    (start.data().display(), if start.args.demo { " --demo" } else { "" });
                banner!("outcry {} runs the node of {data}", env!("CARGO_PKG_VERSION"));
                let stocks = if start.args.stocks { " --stocks" } else { "" };
                banner!("  for clients    outcry run gateway --data {data}{demo}{stocks}");
            }
        }
        if let Some(placement) = host::engine_placement(&self.running.handle()) {
            banner!("  engine         {placement}");
        }
        if let Some(notice) = cores::busy_notice(&start.config.local, start.has_gateway, true) {
            banner!("  polling        {notice}");
        }
        if let Some(notice) = cores::sharing_notice(&start.config.local) {
            banner!("  shared core    {notice}");
        }
        if let Some((_, addresses)) = &self.run.itch {
            itch_feed::announce(addresses, start.data(), start.args.demo && start.has_gateway);
        }
        standby::announce(start, &self.run);
        start.sources.iter().for_each(|it| it.announce(start.admin_token.get().is_some()));
        self.client_gateway.iter().for_each(GatewayThread::announce_clients);
        self.client_gateway.iter().for_each(GatewayThread::set_ready);
        write_ready_file(
            start.args,
            &start.config.local,
            self.client_gateway.as_ref().map(|gateway_thread| gateway_thread.address),
        )
    }

    fn handles(&self, start: &Startup<'_>) -> Result<Handles> {
        let parts = self.client_gateway.as_ref().zip(start.sources.as_ref());
        let (gateway_thread, sources) = parts.context("no recording is served")?;
        Ok(Handles {
            gateway: gateway_thread.gateway.upgrade().context("the gateway failed")?,
            address: gateway_thread.address,
            data: std::path::absolute(start.data())?,
            keys: gateway_thread.user_keys().context("the demo has no keys")?,
            fix_variables: gateway_thread.fix_variables(),
            ed25519_key: gateway_thread
                .ed25519_key
                .clone()
                .context("the demo has no Ed25519 key")?,
            readers: self.view_snapshots.readers.named("backtest"),
            player: Arc::clone(&sources.mirror_status),
            clock_requests: Arc::clone(&sources.clock_requests),
            recording: sources.recording.clone().context("no recording is played")?,
            listings: sources.listings.clone(),
            tick_warnings: sources.tick_warnings.clone(),
            instruments: sources.instruments.clone(),
            contracts: sources.contracts.clone(),
            deposits: start
                .demo
                .iter()
                .chain([&start.config])
                .flat_map(|it| it.venue.deposits.clone())
                .collect(),
            shape: sources.shape,
        })
    }

    /// Runs until a stop signal, a restart, or the failure of a part.
    pub(super) fn wait(
        &mut self,
        start: &Startup<'_>,
        signals: &Signals,
    ) -> Result<Option<Restart>> {
        // The loop reports a missing folder.
        let newest = Folder::open(start.data())
            .ok()
            .and_then(|it| it.snapshots.list().ok()?.pop())
            .unwrap_or(0);
        let interval = start.config.local.snapshot_interval;
        let mut snapshots = SnapshotSchedule::new(interval, newest, Instant::now());
        if !start.is_single_node() {
            let applied = self.running.cursors().load(CursorKind::Applied).sequence;
            snapshots.assume_peak(applied, Instant::now());
        }
        let mut checked_at = Instant::now();
        let mut was_fenced = false;
        loop {
            let is_fenced = self.running.handle().site_role() == status::SiteRole::Fenced;
            if std::mem::replace(&mut was_fenced, is_fenced) != is_fenced {
                record_start(start, &self.run, is_fenced);
            }
            // The promotion has skipped ids too, so an order that comes before the restart reuses none.
            if self.awaits_id_skip && !is_fenced {
                return Ok(Some(Restart::FenceLifted));
            }
            if checked_at.elapsed() >= FOLDER_CHECK_INTERVAL {
                self.running.check_folder();
                cores::keep_reserved(&start.config.local);
                checked_at = Instant::now();
            }
            let applied = self.running.cursors().load(CursorKind::Applied).sequence;
            if snapshots.is_due(applied, Instant::now()) {
                self.running.request_snapshot();
            }
            if signals.stop.load(Ordering::Acquire) {
                return Ok(None);
            }
            ensure!(self.running.is_running(), "the node failed");
            self.client_gateway.as_mut().map_or(Ok(()), GatewayThread::supervise)?;
            if let Some(GatewayThread { origin, .. }) = &self.client_gateway
                && self.running.incarnation(origin.slot) > origin.incarnation
            {
                return Ok(Some(Restart::SlotTakenOver));
            }
            if self.standby_links.site.needs_restart() {
                return Ok(Some(Restart::Standby));
            }
            if let Some(watch) = &mut self.configuration_watch {
                watch.poll(start, &self.run, &self.standby_links.site)?;
            }
            if let Some(pending) = self.pending_changes.take() {
                self.pending_changes = pending.poll(start, &self.run, &self.running, signals)?;
            }
            for (symbol, past) in start.sources.iter().flat_map(Sources::new_pasts) {
                self.client_gateway.iter().for_each(|it| it.set_past(symbol, past.clone()));
            }
            self.mirrors.as_ref().map_or(Ok(()), |it| it.supervise(&self.running))?;
            if let Some(supervisor) = &mut self.supervisor {
                supervisor
                    .supervise(&self.running.handle(), || may_go_on(&self.running, signals))?;
            }
            self.backlog_watch.poll();
            if signals.snapshot.swap(false, Ordering::AcqRel) {
                self.running.request_snapshot();
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Shuts down in order: tells the clients, stops accepting requests, completes those in flight, and takes a snapshot.
    pub(super) fn stop(
        mut self,
        start: &Startup<'_>,
        outcome: Result<Option<Restart>>,
    ) -> Result<Option<Restart>> {
        remove_ready_file(start.args);
        self.running.check_folder();
        let is_data_missing = self.running.handle().is_data_missing();
        // If a log in memory was deleted with the shared files, only the last snapshot can save its commands.
        if !is_orderly(&outcome) && !is_data_missing {
            // Without the shared files nothing more can be completed, so the process ends as in a crash.
            self.supervisor.as_ref().map_or(Ok(()), Supervisor::check)?;
        }
        self.running.handle().announce_stop();
        let bots = self.client_gateway.as_mut().map_or(Ok(()), GatewayThread::stop_bots);
        // In a cluster the next leader mirrors. A single node goes on as long as it has clients.
        let replaced_mirrors = self.mirrors.take_if(|_| !start.is_single_node());
        let outcome = replaced_mirrors.map_or(Ok(()), MirrorRunner::stop).and(outcome);
        if let Some(gateway) = self.client_gateway.as_ref().filter(|_| is_orderly(&outcome)) {
            gateway.give_notice(|| cluster::hand_over_leadership(&self.running.handle()));
        }
        let outcome = self.mirrors.map_or(Ok(()), MirrorRunner::stop).and(outcome);
        let feed = self.feed_adapter.map_or(Ok(()), RunningFeed::stop);
        cluster::hand_over_leadership(&self.running.handle());
        let gateway = self.client_gateway.map(GatewayThread::stop).transpose();
        drop(self.supervisor);
        // A failure of the node is the root cause of the other errors, so it is reported first.
        let mut node = self.running.stop()?;
        let gateway = match gateway {
            Ok(gateway) if is_orderly(&outcome) => gateway,
            stopped => {
                let outcome = stopped.and(outcome);
                if is_data_missing {
                    let _ = node.drain();
                }
                return outcome;
            }
        };
        let drained = node.drain();
        if drained.is_ok() {
            power_failure::end_run(start.data());
            self.standby_links.finish();
        } else {
            drop(self.standby_links);
        }
        // Only a log that is complete on disk lets the next start continue the session.
        if let Some(itch) = self.market_data_publisher.itch.filter(|_| drained.is_ok()) {
            itch.finish();
        }
        gateway.iter().try_for_each(|apis| apis.gateway.final_views().map(drop))?;
        // Without disk space for a snapshot, the next start replays more and has less history.
        let engine = node.apply.engine();
        let saved = match drained {
            Ok(facts) => match &gateway {
                Some(Apis { gateway, fix, .. }) => {
                    let save = || {
                        let mut views =
                            FrozenViews::of(&mut gateway.views().views, fix.copy_sessions());
                        views.order_counts = gateway.shared.limits().save_orders();
                        self.view_snapshots.save(&facts, engine, views.serialize(), &false.into())
                    };
                    // If a history file was deleted, the first attempt finds that out, and the second moves its rows.
                    save().or_else(|_| save())
                }
                None => self.view_snapshots.update(&facts, engine, &false.into()),
            },
            Err(error) if is_no_space(&error) => Err(error),
            Err(error) if is_data_missing => {
                return Err(
                    error.context("the data was deleted or moved, so the last snapshot has failed")
                );
            }
            Err(error) => return Err(error),
        };
        if let Err(error) = saved {
            warn!("{error:#}");
        }
        let fanout = self.market_data_publisher.fanout.is_none_or(Fanout::stop);
        // The fan-out and the report read the log, so they must stop before the node closes.
        let report = self.reporter.map_or(Ok(()), RunningReport::finish);
        drop(gateway);
        node.close()?;
        bots?;
        feed?;
        ensure!(fanout, "the fan-out's thread panicked: this is a bug; the data is intact");
        report?;
        info!("stopped");
        outcome
    }
}

/// A full disk must not prevent the start, at which orders can be canceled.
pub(super) fn record_start(start: &Startup<'_>, run: &RunState, is_fenced: bool) {
    let record = StartRecord {
        config: start.args.settings.config.as_ref().and_then(|file| file.canonicalize().ok()),
        is_fenced,
        working_folder: std::fs::canonicalize(".").ok(),
        is_private: start.config.local.is_private,
        is_standby: run.is_standby,
    };
    if let Err(error) = record.write(&store::Disk, start.data()) {
        warn!("{error:#}");
    }
}

/// Whether the stop gives the clients notice, and ends with a snapshot.
fn is_orderly(outcome: &Result<Option<Restart>>) -> bool {
    matches!(outcome, Ok(None | Some(Restart::Standby | Restart::FenceLifted)))
}

fn is_no_space(error: &anyhow::Error) -> bool {
    error.downcast_ref().is_some_and(store::Error::is_retryable)
}
