//! The first part of start-up: opens the event store and recovers the engine's state from it.

use std::path::Path;
use std::sync::Arc;

use anyhow::Result;
use bus::{EventReader, Readers, SavedViews};
use cli_support::Signals;
use live_feed::serving::PreparedFeed;
use node::seal::Sealer;
use node::venue::VenueState;
use node::{Node, NodeFile, NodeOptions};
use store::leftovers;
use tracing::{error, info, warn};

use super::planning::StartupPlan;
use super::{halted, power_failure, restored};
use crate::cluster::standby;
use crate::gateway::port::{Port, during, set_step};
use crate::producers::Producers;
use crate::run_state::{Restart, RunState};
use crate::settings::node_options;
use crate::start::Startup;
use crate::start::stop_request::may_go_on_starting;
use crate::views::early::EarlyViews;
use crate::{cluster, views};

/// A node that has recovered and does not run yet.
pub(crate) struct RecoveredNode {
    pub(crate) node: Node,
    /// The last command that was recovered.
    pub(crate) sequence: u64,
    pub(crate) sealer: Arc<Sealer>,
    pub(crate) producers: Producers,
    pub(crate) feed: Option<PreparedFeed>,
    pub(crate) is_new_demo: bool,
}

impl Startup<'_> {
    /// Recovers the node, and finds out what its venue is missing. `restart` has ended the previous run.
    pub(crate) fn recover(
        &self,
        run: &mut RunState,
        restart: Option<Restart>,
        port: Option<&Port>,
        signals: &Signals,
    ) -> Result<RecoveredNode> {
        self.check_data()?;
        let mut options = node_options(&self.config.local)?;
        options.regenerates_events = matches!(restart, Some(Restart::DamagedEvents));
        let may_wait = || may_go_on_starting(&signals.stop);
        standby::prepare_folder(self, &mut options, port, may_wait)?;
        let discovering = "starting: no other node of the cluster responds yet; start one, or begin a new cluster \
                       with `outcry cluster begin`";
        let mut links = during(port, discovering, || cluster::link(&mut options, may_wait))?;
        if let (Some(links), Some(Restart::LogGap(gap))) = (&mut links, restart) {
            info!("the log ends before those of the others begin: a snapshot is fetched");
            let fetching = "starting: a snapshot is fetched from another node";
            let waiting = "starting: the disk is full, so a fetched snapshot cannot be saved; free some space";
            let show = |is_disk_full| set_step(port, if is_disk_full { waiting } else { fetching });
            during(port, fetching, || links.receive_snapshot(gap, &options, may_wait, show))?;
        }
        remove_leftovers(&options);
        // A stop during a recovery ends the process, which an embedded exchange must not do.
        let (clock, never) = (self.clock(), Signals::default());
        let signals_of_recovery = if self.embedding.is_some() { &never } else { signals };
        let mut early = None;
        let mut views_folder = None;
        let on_events = &mut |readers| {
            // The views of an earlier attempt must release their files first.
            early = None;
            if views_folder.insert(views::prepare_folder(self.data())).is_ok() {
                early = EarlyViews::begin(self, readers);
            }
        };
        let (mut node, recovered) = signals_of_recovery
            .recover(|| Node::open_with_early_readers(&options, links, clock, on_events))?;
        run.is_standby = node.is_standby();
        if !matches!(views_folder, Some(Ok(_))) {
            views::prepare_folder(self.data())?;
        }
        for warning in &recovered.warnings {
            warn!("{warning}");
        }
        if recovered.sequence > 0 {
            info!("{recovered}");
        }
        if !self.check_saved_views(&node.readers())? {
            early = None;
        }
        let engine = node.apply.engine();
        let last_promotion = engine.epochs().beginnings().next_back();
        let is_promotion =
            last_promotion.is_some_and(|promoted| promoted.sequence == engine.last_sequence());
        let state = VenueState::of(engine);
        let planned = match self.plan(run, engine, &state, is_promotion) {
            Ok(planned) => planned,
            Err(error) => {
                // No command was sent, so the node closes unchanged.
                node.close()?;
                return Err(error);
            }
        };
        if let Some(sequence) = node.apply.halted_at() {
            halted::announce(self, port, sequence)?;
            // In a cluster, start-up waits anyway until the node has caught up with the others.
            if self.is_single_node() {
                halted::wait_for_skip(self, run, (node, &planned.sealer), port, signals)?;
                return self.recover(run, None, port, signals);
            }
        }
        let feed = match PreparedFeed::open(self.data(), &self.config.local.feed) {
            Ok(feed) => feed,
            Err(error) => {
                node.close()?;
                return Err(error);
            }
        };
        let StartupPlan { venue, keys, sealer } = planned;
        let is_new_demo = !keys.is_empty();
        let mut set_up = [venue, keys].concat();
        if self.is_single_node() && !run.is_standby {
            let has_new_memory = recovered.has_new_memory;
            if !restored::add_skips(self.data(), &mut node, &mut set_up) {
                power_failure::skip_lost_ids(self.data(), has_new_memory, &mut node, &mut set_up);
            }
        } else {
            // A standby and the nodes of a cluster get what they have lost from the others.
            power_failure::end_run(self.data());
        }
        if run.is_standby {
            restored::unmark(self.data());
        }
        let simulated = power_failure::simulated_accounts(self, &state, &set_up);
        let producers = Producers::attach(self, &mut node, set_up, simulated, early)?;
        Ok(RecoveredNode {
            node,
            sequence: recovered.sequence,
            sealer,
            producers,
            feed,
            is_new_demo,
        })
    }

    /// Sets saved views aside that are damaged or of another log. Returns false if there were any.
    fn check_saved_views(&self, readers: &Readers) -> Result<bool> {
        let problems = SavedViews::set_unusable_aside(self.data(), readers)?;
        problems.iter().for_each(|it| warn!("{it}: it is renamed to *.unusable"));
        if !problems.is_empty()
            && SavedViews::newest(self.data(), readers).is_none()
            && EventReader::from_start(readers)?.position() > 0
        {
            error!(
                "the saved views had the only copy of the fills, closed orders and candles that retention has \
                 removed from the log. The API lacks that history until you restore a backup"
            );
        }
        Ok(problems.is_empty())
    }
}

/// Frees the shared memory of deleted data folders.
fn remove_leftovers(options: &NodeOptions) {
    // The log of a renamed folder still has the old path as its owner.
    let own = NodeFile::read(options.storage.as_ref(), &options.data).ok();
    let own = own.filter(|it| !it.names_log_of_another(&options.data));
    let mut left = leftovers::find(&options.shared_memory);
    left.retain(|it| {
        own.as_ref().and_then(NodeFile::memory_home).and_then(Path::file_name)
            != it.folder.file_name()
    });
    for kept in left.extract_if(.., |it| it.has_log_of_a_crash()) {
        let (folder, megabytes) = (kept.folder.display(), kept.bytes >> 20);
        warn!(
            "{folder} has the log of a data folder that was moved or deleted after a crash \
             ({megabytes} MB): start that folder, or run `outcry clean`"
        );
    }
    if leftovers::remove(&left).is_ok() && !left.is_empty() {
        let megabytes = left.iter().map(|it| it.bytes).sum::<u64>() >> 20;
        let folder = options.shared_memory.display();
        info!("removed from {folder} what deleted data folders had left: {megabytes} MB");
    }
}
