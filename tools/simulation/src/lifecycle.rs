//! Start-up and shutdown of a simulation's node, shared by the lockstep and the threaded run.

use std::time::Duration;

use anyhow::Result;
use bus::{EventReader, Slot, Waker};
use engine::OpenOrder;
use inspect::replay::outcome_of;
use node::{Node, NodeOptions};
use protocol::Command;
use replication::Clock;
use tracing::{info, warn};

use super::check::Checker;
use super::options::Simulation;
use super::response::ResponseWriter;
use super::summary::Summary;
use super::venue;

/// A recovered node, with its producers and its checker.
pub(super) struct SimulationSetup {
    pub(super) node: Node,
    /// The log's last sequence at the start.
    pub(super) from: u64,
    /// Sets the venue up.
    pub(super) admin: Slot,
    pub(super) gateways: Vec<Slot>,
    pub(super) checker: Checker,
    /// The venue's commands that are not in the log yet.
    pub(super) venue: Vec<Command>,
    pub(super) open_orders: Vec<OpenOrder>,
}

impl SimulationSetup {
    pub(super) fn new(
        simulation: &Simulation,
        options: &NodeOptions,
        clock: Box<dyn Clock>,
        responses: Option<ResponseWriter>,
    ) -> Result<SimulationSetup> {
        let (mut node, recovered) = Node::open(options, clock)?;
        if !options.is_simulated {
            for warning in &recovered.warnings {
                warn!("{warning}");
            }
            info!("{recovered}");
        }
        let venue = venue::missing(simulation, node.apply.engine())?;
        let open_orders = node.apply.engine().open_orders();
        let readers = node.readers();
        let checker = Checker::new(EventReader::from_now(&readers)?, responses);
        let mut attach = |slot| {
            let ring_bytes = simulation.ring_bytes;
            let (gateway, consumer) = Slot::new(slot, ring_bytes, &readers, Waker::default())?;
            node.ingest.attach(consumer);
            anyhow::Ok(gateway)
        };
        let admin = attach(node::venue::SLOT)?;
        let gateways = (1..=simulation.producers).map(attach).collect::<Result<_>>()?;
        let from = recovered.sequence;
        Ok(SimulationSetup { node, from, admin, gateways, checker, venue, open_orders })
    }
}

/// Ends a simulation: applies and checks everything, takes a snapshot, and closes the node.
pub(super) fn finish(
    mut node: Node,
    mut checker: Checker,
    from: u64,
    elapsed: Duration,
) -> Result<Summary> {
    node.drain()?;
    checker.poll()?;
    let outcome = outcome_of(node.apply.engine(), node.apply.events_hash());
    let (events, trades) = (checker.events, checker.trades);
    // Drop the last reader, so that the runtime folder can be removed.
    drop(checker);
    node.close()?;
    let commands = outcome.sequence - from;
    Ok(Summary { outcome, commands, events, trades, elapsed })
}
