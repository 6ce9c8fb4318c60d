//! A simulation in lockstep: one thread, virtual time.

use std::sync::atomic::Ordering;
use std::time::Instant;

use anyhow::Result;
use cli_support::Signals;
use cli_support::progress::Progress;
use node::venue::set_up;
use node::{Node, NodeOptions};
use replication::VirtualClock;

use super::check::Checker;
use super::lifecycle::{SimulationSetup, finish};
use super::options::Simulation;
use super::producer::{Producer, market_of};
use super::response::ResponseWriter;
use super::summary::Summary;

/// The virtual time between two iterations, and the commands of a producer per iteration.
const ITERATION_NS: u64 = 20_000;
const COMMANDS_PER_ITERATION: u64 = 8;
/// The start of virtual time: 2026-01-01T00:00:00Z.
const START_NS: u64 = 1_767_225_600_000_000_000;

/// A simulation on one thread in virtual time: the same seed on a fresh folder gives the same log,
/// events and state, on every machine.
pub struct Lockstep {
    pub node: Node,
    clock: VirtualClock,
    checker: Checker,
    producers: Vec<Producer>,
    commands: u64,
    from: u64,
}

impl Lockstep {
    /// Opens the node and joins its producers.
    pub fn open(
        simulation: &Simulation,
        options: &NodeOptions,
        responses: Option<ResponseWriter>,
    ) -> Result<Lockstep> {
        let clock = VirtualClock::starting_at(START_NS);
        let opened = SimulationSetup::new(simulation, options, Box::new(clock.clone()), responses)?;
        let SimulationSetup { mut node, from, admin, gateways, checker, venue, open_orders } =
            opened;
        let mut turn = || {
            clock.advance(ITERATION_NS);
            node.poll().map(drop)
        };
        set_up(admin, from, &venue, &mut turn)?;
        let mut producers = Vec::new();
        for mut gateway in gateways {
            gateway.join(from, &mut turn)?;
            let market = market_of(simulation, &gateway, from, &open_orders);
            producers.push(Producer::new(gateway, market));
        }
        let commands = simulation.commands;
        Ok(Lockstep { node, clock, checker, producers, commands, from })
    }

    pub fn sequence(&self) -> u64 {
        self.node.apply.engine().last_sequence().0
    }

    /// Runs one iteration of the producers, the node and the checker. Returns true while there is more to do.
    pub fn poll(&mut self) -> Result<bool> {
        for producer in &mut self.producers {
            for _ in 0..COMMANDS_PER_ITERATION {
                producer.send();
            }
        }
        self.clock.advance(ITERATION_NS);
        self.node.poll()?;
        for producer in &mut self.producers {
            producer.read_events()?;
        }
        self.checker.poll()?;
        Ok(self.sequence() < self.commands)
    }

    /// Runs to the end and closes the node.
    pub fn finish(mut self, signals: &Signals) -> Result<Summary> {
        let began = Instant::now();
        let mut progress = Progress::always("simulate");
        while !signals.stop.load(Ordering::Acquire) && self.poll()? {
            progress.show(self.sequence(), self.commands, self.sequence());
        }
        let elapsed = began.elapsed();
        let Lockstep { node, checker, producers, from, .. } = self;
        drop(producers);
        finish(node, checker, from, elapsed)
    }
}
