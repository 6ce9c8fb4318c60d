//! Connects the producers of this process to the sequencer: the venue's set-up, the mirrors and the gateway.

use std::ops::ControlFlow;
use std::sync::Arc;

use anyhow::Result;
use bus::{EventReader, Slot, Waker};
use cli_support::Signals;
use node::Node;
use node::venue::{self, VenueState};
use node_link::NodeLink;
use protocol::Command;
use protocol::command::AccountName;

use super::cluster::ViewLoader;
use super::cluster::change_sender::ChangeSender;
use super::cluster::pending_changes::PendingChanges;
use super::cluster::standby::{self, UNJOINED_SLOT};
use super::gateway::gateway_thread::{JoinedGateway, gateway_options};
use super::gateway::port::{Port, during};
use super::pipeline::Pipeline;
use super::run_state::Restart;
use super::sources::Sources;
use super::sources::mirroring::{JoinedMirrors, MirrorSlot};
use super::start::Startup;
use super::start::{power_failure, restored};
use super::supervisor::Supervisor;
use super::views::early::{EarlyViews, empty_models};

const GATEWAY_SLOT: u8 = 1;
const CATCHING_UP: &str = "starting: it catches up with the other nodes";

/// The slots of a node that does not run yet.
pub(crate) struct Producers {
    set_up: Slot,
    /// The commands that bring a single node's venue up to date with the configuration.
    set_up_commands: Vec<Command>,
    simulated_accounts: Vec<AccountName>,
    gateway: Option<GatewaySlot>,
    mirrors: Option<MirrorSlot>,
}

struct GatewaySlot {
    slot: Slot,
    early_views: Option<EarlyViews>,
}

/// Producers that may send commands.
pub(super) struct JoinedProducers {
    pub(super) supervisor: Option<Supervisor>,
    pub(super) mirrors: Option<JoinedMirrors>,
    pub(super) gateway: Option<JoinedGateway>,
    pub(super) pending_changes: Option<PendingChanges>,
    /// The folder is a restored backup, whose fence has refused the skip of its ids.
    pub(super) awaits_id_skip: bool,
}

impl Producers {
    pub(super) fn attach(
        start: &Startup<'_>,
        node: &mut Node,
        set_up_commands: Vec<Command>,
        simulated_accounts: Vec<AccountName>,
        early_views: Option<EarlyViews>,
    ) -> Result<Producers> {
        let readers = node.readers().named("gateway");
        let ring_bytes = usize::try_from(start.config.local.ring_bytes)?;
        let is_standby = node.is_standby();
        let mut attach = |slot| {
            let (mut slot, consumer) = Slot::new(slot, ring_bytes, &readers, Waker::default())?;
            match start.is_single_node() {
                true => slot.join_once(),
                false => slot.disable_timeout(),
            }
            node.ingest.attach(consumer);
            anyhow::Ok(slot)
        };
        let set_up = attach(venue::SLOT)?;
        let number = if is_standby { UNJOINED_SLOT } else { GATEWAY_SLOT };
        let gateway = start.has_gateway.then(|| attach(number)).transpose()?;
        let gateway = gateway.map(|slot| GatewaySlot { slot, early_views });
        let sources = start.sources.as_ref().filter(|_| !is_standby);
        let mirrors = sources.map(|sources| MirrorSlot::to(node, start, sources, ring_bytes));
        let mirrors = mirrors.transpose()?;
        Ok(Producers { set_up, set_up_commands, simulated_accounts, gateway, mirrors })
    }

    /// Sets the venue up, accepts attached processes, and joins the mirrors and the gateway.
    pub(super) fn join(
        mut self,
        start: &Startup<'_>,
        pipeline: &Pipeline,
        port: Option<&Port>,
        signals: &Signals,
    ) -> Result<ControlFlow<Restart, JoinedProducers>> {
        let pause = || pipeline.pause(signals);
        port.iter().for_each(|port| port.set_host(gateway_options(start), &pipeline.host));
        self.set_up.set_waker(pipeline.running.waker());
        let mut awaits_id_skip = false;
        let (supervisor, set_up) = match pipeline.shared_files.clone() {
            Some(files) => {
                venue::set_up(
                    &mut self.set_up,
                    pipeline.recovered_sequence,
                    &self.set_up_commands,
                    pause,
                )?;
                power_failure::begin_run(
                    start,
                    &pipeline.running.handle(),
                    self.simulated_accounts,
                );
                awaits_id_skip = restored::unmark_unless_fenced(start.data(), &pipeline.running);
                // A promoted standby or a restored backup goes on with the changes that waited in its cluster.
                let has_waiting = !pipeline.run.configuration_problems.lines().is_empty();
                let supervisor = Supervisor::open(start, &pipeline.runtime_folder, files)?;
                (Some(supervisor), has_waiting.then_some(self.set_up))
            }
            None if pipeline.run.is_standby => {
                if let Some(restart) = standby::wait_for_first_copy(pipeline, port, signals)? {
                    return Ok(ControlFlow::Break(restart));
                }
                (None, None)
            }
            // A node of a cluster knows what the venue lacks only when its views have caught up.
            None => (None, Some(self.set_up)),
        };
        let mirrors = self.mirrors.zip(start.sources.as_ref());
        let mirrors = mirrors.map(|(it, sources)| it.join(sources, &pipeline.running, pause));
        let mirrors = mirrors.transpose()?;
        let gateway = self.gateway.map(|it| it.join(start, pipeline, set_up, port, signals));
        let (gateway, pending_changes) = gateway.transpose()?.unzip();
        let pending_changes = pending_changes.flatten();
        Ok(ControlFlow::Continue(JoinedProducers {
            supervisor,
            mirrors,
            gateway,
            pending_changes,
            awaits_id_skip,
        }))
    }
}

impl GatewaySlot {
    /// Rebuilds the views up to the end of the log, and joins the node.
    fn join(
        self,
        start: &Startup<'_>,
        pipeline: &Pipeline,
        set_up: Option<Slot>,
        port: Option<&Port>,
        signals: &Signals,
    ) -> Result<(JoinedGateway, Option<PendingChanges>)> {
        let GatewaySlot { mut slot, early_views } = self;
        let Pipeline { running, readers, host, sealer, .. } = pipeline;
        let mut pause = || pipeline.pause(signals);
        let mut models = empty_models(start, Arc::clone(host));
        let mut state = VenueState::default();
        slot.set_waker(running.waker());
        let early = early_views
            .map(|early| early.finish(&running.handle(), readers, &mut models, &mut state, pause));
        let reader = match early.transpose()?.flatten() {
            Some(reader) => reader,
            None => start.rebuild(readers).begin(&mut models, &mut state)?,
        };
        let mut loader =
            ViewLoader { reader, models: &mut models, state: &mut state, stop: &signals.stop };
        let mut pending = None;
        let is_in_cluster = !start.is_single_node();
        if let Some(slot) = set_up {
            let node = running.handle();
            let mut sender = ChangeSender::new(slot, sealer);
            let is_pending = if is_in_cluster {
                during(port, CATCHING_UP, || {
                    loader.set_up_venue(start, sealer, &node, &mut sender, &mut pause)
                })?
            } else {
                loader.catch_up()?;
                true
            };
            if is_pending {
                let position = loader.reader.position();
                sender.slot().read_with(EventReader::from_position(readers, position)?);
                let reader = EventReader::from_position(readers, position)?;
                let venue = (reader, loader.state.clone(), loader.models.views.stamp);
                pending = Some(PendingChanges::new(start, &pipeline.run, &node, sender, venue));
            }
        }
        if !pipeline.run.is_standby {
            // The response comes after the events that the views have, which may be millions.
            slot.read_with(EventReader::from_position(readers, loader.reader.position())?);
            slot.join(u64::from_le_bytes(sealer.generate(&[b"gateway"])?), pause)?;
        }
        if is_in_cluster {
            during(port, CATCHING_UP, || loader.catch_up_with_load(&running.handle(), &mut pause))?;
        }
        loader.catch_up()?;
        let reader = loader.reader;
        for (symbol, past) in start.sources.iter().flat_map(Sources::all_pasts) {
            models.views.set_past(symbol, past);
        }
        for (instrument, past) in
            start.sources.iter().flat_map(|it| it.instruments.iter().zip(&it.contract_pasts))
        {
            models.views.market.set_contract_past(instrument.symbol.as_str(), past.clone());
        }
        models.views.venues.has_been_live = !start.config.local.feed.sources.is_empty();
        host.served(models.views.sequence);
        let joined = JoinedGateway {
            slot: slot.without_reader(),
            node: NodeLink::InProcess(running.handle()),
            readers: readers.clone(),
            reader,
            models,
            state,
            wake_signals: pipeline.gateway_signals.clone(),
            wake_pipe: None,
        };
        Ok((joined, pending))
    }
}
