//! The failover drill: runs nodes and traders, and injects one fault after another.

use std::thread;
use std::time::Duration;

use anyhow::{Context, Result};
use cli_support::Signals;
use load::failover::FailoverOptions;
use replication::Encryption;

use crate::cluster::{DrillCluster, Layout, StartNodes};
use crate::cluster_client::ClusterClient;
use crate::conditions::Conditions;
use crate::encryption::{Switch, check_traffic};
use crate::external::ExternalCluster;
use crate::fault::{Fault, FaultPlan};
use crate::feed::FeedCheck;
use crate::fix_check::{self, FixCheck};
use crate::futures_check::FuturesCheck;
use crate::injector::{FaultInjector, interrupt_check};
use crate::ledger::Evidence;
use crate::links::Traffic;
use crate::measurement::{
    CALM, Measurement, Outcome, PlannedFault, Run, complete_folders, last_command, new_drill_name,
};
use crate::mirror_check::MirrorCheck;
use crate::options::Failover;
use crate::power;
use crate::recovery::RecoveryTargets;
use crate::roles::RolePoller;
use crate::scratch::Scratch;
use crate::traders;

/// The time before the start of a fault in which traders send more often.
const HURRY_BEFORE: Duration = Duration::from_millis(40);
/// The ITCH feeds of the drill's own nodes take a fifth of the CPU, which a higher load needs.
const FEED_RATE_PER_CORE_MAX: usize = 10_000;
/// The reason why the clients of the other checks stay away from a drill that may lose orders.
const NEEDS_EVERY_ORDER: &str = "with the fault `power`, it needs durability sync";

pub(super) struct FailoverDrill<'a> {
    // The fields are dropped in this order.
    measurement: Measurement<'a>,
    role_poller: RolePoller,
    feed: FeedCheck,
    fix: FixCheck,
    futures: FuturesCheck,
    cluster: Box<dyn DrillCluster>,
    mirror: MirrorCheck,
    client: ClusterClient,
    conditions: Conditions,
    /// The first part of all client order ids.
    drill: String,
    /// No command up to this one is of the drill.
    earlier_commands: u64,
    switches: Vec<Switch>,
    targets: RecoveryTargets,
    signals: &'a Signals,
    scratch: Scratch,
}

impl<'a> FailoverDrill<'a> {
    /// Starts the nodes and the traders, or only the traders if the nodes already run.
    pub(super) fn start(
        args: &Failover,
        targets: RecoveryTargets,
        chosen: &FaultPlan,
        start: StartNodes<'_>,
        signals: &'a Signals,
    ) -> Result<FailoverDrill<'a>> {
        let scratch = Scratch::new()?;
        let check = &mut interrupt_check(signals);
        let mut mirror = if args.cluster.is_some() {
            MirrorCheck::left_out("only the drill's own nodes follow its mock venue")
        } else if args.nodes == 1 && chosen.faults.contains(&Fault::Power) {
            // Its ids would skip ahead after the fault, which ends the session of ITCH.
            MirrorCheck::left_out(
                "a single node does not sync mirrored prices, so `power` may lose them",
            )
        } else if chosen.faults.contains(&Fault::Power)
            && args.set.iter().any(|it| it == "log.durability=memory")
        {
            MirrorCheck::left_out("`power` takes a log in memory, and the mirror's trades with it")
        } else {
            MirrorCheck::start(args.nodes)?
        };
        let cores = thread::available_parallelism().map_or(1, usize::from);
        let has_feed =
            args.cluster.is_some() || args.load as usize <= cores * FEED_RATE_PER_CORE_MAX;
        let mut cluster: Box<dyn DrillCluster> = match &args.cluster {
            Some(file) => Box::new(ExternalCluster::read(file, &scratch.path)?),
            None => {
                let layout = scratch.layout(usize::from(args.nodes), chosen.faketime.as_deref());
                let mirrors = &mirror.flags();
                let symbols = traders::symbols_for(args.load);
                start(
                    Layout {
                        stocks: args.stocks,
                        symbols,
                        has_feed,
                        has_fix: true,
                        mirrors,
                        settings: &args.set,
                        ..layout
                    },
                    check,
                )?
            }
        };
        let client = cluster.client().clone();
        client.wait_for_all(&mut *check)?;
        mirror.wait_until_following(&client, check)?;
        let earlier_commands = last_command(&client)?;
        let conditions = Conditions { busy_loops: args.busy, ..Conditions::of(&mut *cluster)? };
        let may_lose_orders = chosen.faults.contains(&Fault::Power) && !conditions.is_synced();
        let feed = if may_lose_orders {
            Err(NEEDS_EVERY_ORDER.to_owned())
        } else if has_feed {
            cluster.feed()
        } else {
            Err(format!("it needs too much CPU above --load {}", cores * FEED_RATE_PER_CORE_MAX))
        };
        let symbols = cluster.symbols()?;
        let symbol = symbols.first().context("no symbol")?;
        let drill = new_drill_name();
        // The checks of the feed and of FIX each have an account of their own.
        let fix_ports = if may_lose_orders {
            Err(NEEDS_EVERY_ORDER.to_owned())
        } else {
            fix_check::ports(&*cluster)
        };
        let others = usize::from(feed.is_ok()) + usize::from(fix_ports.is_ok());
        let mut credentials = cluster.credentials(traders::count(client.count()) + others)?;
        let feed = match feed {
            Ok(addresses) => {
                let own = credentials.pop().context("no account")?;
                FeedCheck::start(addresses, &client.http, symbol.clone(), own, check)?
            }
            Err(reason) => FeedCheck::LeftOut(reason),
        };
        let fix = match fix_ports {
            Ok(ports) => {
                let own = credentials.pop().context("no account")?;
                FixCheck::start(ports, args.fix_version, symbol.clone(), own, &drill)?
            }
            Err(reason) => FixCheck::LeftOut(reason),
        };
        let futures = if may_lose_orders {
            FuturesCheck::LeftOut(NEEDS_EVERY_ORDER.to_owned())
        } else {
            FuturesCheck::start(&*cluster, &drill)?
        };
        let options = FailoverOptions {
            nodes: client.ws(),
            credentials,
            symbols,
            rate: args.load.into(),
            name: drill.clone(),
            has_only_probes: false,
        };
        let measurement = Measurement::start(&mut *cluster, options, signals)?;
        let role_poller = RolePoller::start(&client, measurement.traders.epoch)?;
        Ok(FailoverDrill {
            measurement,
            role_poller,
            feed,
            fix,
            futures,
            cluster,
            mirror,
            client,
            conditions,
            drill,
            earlier_commands,
            switches: Vec::new(),
            targets,
            signals,
            scratch,
        })
    }

    /// Says so if the load cannot be carried.
    pub(super) fn check_load(&mut self) -> Result<()> {
        let is_external = self.conditions.cluster.is_some();
        let carrier = if is_external { "this machine or the cluster" } else { "this machine" };
        self.measurement.traders.check_load(carrier, &mut interrupt_check(self.signals))
    }

    /// Injects a fault, heals it, and waits for full recovery.
    pub(super) fn run(&mut self, fault: Fault) -> Result<Run> {
        let planned = self.measurement.plan(fault)?;
        let PlannedFault { leader, next, victim, .. } = planned;
        // In two runs of three, the FIX session is on the node that fails.
        let is_third_run = self.measurement.runs.len() % 3 == 2;
        let fix_node = if is_third_run { victim % self.client.count() + 1 } else { victim };
        self.fix.trade_on(fix_node, &mut interrupt_check(self.signals))?;
        self.measurement.trade_undisturbed()?;
        self.measurement.hurry();
        thread::sleep(HURRY_BEFORE);
        if fault == Fault::Power
            && let Some(nodes) = self.cluster.managed()
        {
            let send_orders = || self.measurement.traders.send_burst(victim);
            power::wait_for_unsynced_commands(
                nodes,
                self.conditions.is_synced(),
                send_orders,
                &mut interrupt_check(self.signals),
            )?;
        }
        self.measurement.traders.send_burst(victim);
        let signal_us = self.measurement.begin_fault();
        match fault {
            Fault::Encryption => self.switch_encryption_on()?,
            _ => self.injector().inject(fault, leader, next)?,
        }
        let run = self.measurement.end_fault(planned, signal_us)?;
        self.feed.compare_retransmissions()?;
        self.fix.trade_on(victim, &mut interrupt_check(self.signals))?;
        self.futures.wait_for_round(&mut interrupt_check(self.signals))?;
        self.mirror.wait_until_following(&self.client, &mut interrupt_check(self.signals))?;
        Ok(run)
    }

    fn injector(&mut self) -> FaultInjector<'_> {
        let rto = self.targets.outage_max();
        FaultInjector { cluster: &mut *self.cluster, rto, signals: self.signals }
    }

    /// Switches encryption off if it is on, and then on. Records the traffic between the nodes in both states.
    fn switch_encryption_on(&mut self) -> Result<()> {
        self.injector().switch_encryption(Encryption::Off)?;
        let before = self.search_links()?;
        self.injector().switch_encryption(Encryption::Required)?;
        let after = self.search_links()?;
        self.switches.push(Switch { before, after });
        Ok(())
    }

    /// Searches the links for client order ids, for a time in which each node accepts an order.
    fn search_links(&mut self) -> Result<Traffic> {
        const NO_LINKS: &str = "only the links of the drill's own nodes can be searched";
        self.cluster.managed().context(NO_LINKS)?.links().begin_search(&self.drill);
        let began_us = self.measurement.now_us();
        thread::sleep(CALM);
        self.measurement.wait_for_responses(began_us)?;
        Ok(self.cluster.managed().context(NO_LINKS)?.links().end_search())
    }

    /// Keeps the folder for debugging, and adds its path to the error.
    pub(super) fn keep(&mut self, error: anyhow::Error) -> anyhow::Error {
        self.scratch.is_kept = true;
        error.context(format!("the drill failed; logs are in {}", self.scratch.path.display()))
    }

    /// Stops everything, and compares the traders' responses with the logs.
    pub(super) fn end(mut self) -> Result<(Outcome, Scratch)> {
        let measured = self.measurement.stop()?;
        let fix = self.fix.finish()?;
        let futures = self.futures.finish()?;
        let roles = self.role_poller.stop();
        let feed = self.feed.finish(measured.runs.iter().map(|run| run.elections).sum())?;
        let folders = complete_folders(&mut *self.cluster)?;
        let evidence = Evidence::read(&folders, &self.drill, self.earlier_commands)?;
        let logs = evidence.complete_logs();
        let fix = fix.check(&Vec::from_iter(logs.iter().map(|log| &log.fix_reports)));
        let futures = futures.check(&Vec::from_iter(logs.iter().map(|log| &log.futures)));
        let mirror = self.mirror.check(logs.first().map(|log| &log.mirror));
        let checks =
            check_traffic(&self.switches).into_iter().chain([feed, fix, futures, mirror]).collect();
        let outcome = measured.compare(evidence, roles, self.conditions, self.targets);
        Ok((Outcome { checks, ..outcome }, self.scratch))
    }
}
