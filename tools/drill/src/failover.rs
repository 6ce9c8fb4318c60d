//! The failover drill: runs nodes and traders, and injects one fault after another.

use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use load::failover::FailoverOptions;
use replication::Encryption;

use crate::check::{Finding, check};
use crate::cluster::{DrillCluster, Layout, StartNodes, wait_until};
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
use crate::mirror_check::MirrorCheck;
use crate::options::Failover;
use crate::outages::Outages;
use crate::power;
use crate::recovery::RecoveryTargets;
use crate::requests::Requests;
use crate::roles::{Changes, RolePoller};
use crate::scratch::Scratch;
use crate::traders::{self, Load, Traders};
use crate::verdict::Check;

/// The time of undisturbed trading before each fault.
const CALM: Duration = Duration::from_millis(400);
/// On a busy machine that time is extended until its orders have been accepted, or this many of them.
const CALM_ORDERS_MAX: usize = 200;
/// The time before and after the start of a fault in which traders send more often.
const HURRY_BEFORE: Duration = Duration::from_millis(40);
const HURRY_US: u64 = 400_000;
const UNTIL_IT_IS_OVER_US: u64 = 3_600_000_000;
/// A request that is sent this long after the fault starts cannot get its response from the failed node.
const SETTLED_US: u64 = 1_000;
/// The time within which all nodes must respond again.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The time that the traders get after that to catch up with their schedule.
const BACKLOG_TIMEOUT: Duration = Duration::from_secs(5);
/// The ITCH feeds of the drill's own nodes take a fifth of the CPU, which a higher load needs.
const FEED_RATE_PER_CORE_MAX: usize = 10_000;
/// The reason why the clients of the other checks stay away from a drill that may lose orders.
const NEEDS_EVERY_ORDER: &str = "with the fault `power`, it needs durability sync";

/// One fault, from its start until full recovery. Times are microseconds since the start of the drill.
#[derive(Debug, Clone)]
pub(super) struct Run {
    pub(super) fault: Fault,
    /// The affected node, counted from 1.
    pub(super) victim: usize,
    pub(super) signal_us: u64,
    pub(super) healed_us: u64,
    pub(super) ended_us: u64,
    /// The time from the fault to the first new response of another node, or of the node itself if it is alone.
    pub(super) first_us: u64,
    /// The time from the end of the fault to the first response to a later order.
    pub(super) return_us: u64,
    /// The time from the fault until the killed node was ready again.
    pub(super) ready_us: Option<u64>,
    /// The traders were on schedule again when the run ended.
    pub(super) has_caught_up: bool,
    pub(super) elections: u64,
    /// How far log time was ahead of the right time after a wrong clock.
    pub(super) ahead_ms: u64,
}

/// The results of the drill after all nodes have stopped.
pub(super) struct Outcome {
    pub(super) runs: Vec<Run>,
    pub(super) requests: Requests,
    pub(super) load: Load,
    pub(super) roles: Vec<Changes>,
    pub(super) findings: Vec<Finding>,
    /// Damage in the logs themselves.
    pub(super) damages: Vec<String>,
    /// Commands that are in all logs.
    pub(super) commands: u64,
    pub(super) checks: Vec<Check>,
    pub(super) conditions: Conditions,
    pub(super) targets: RecoveryTargets,
}

pub(super) struct FailoverDrill<'a> {
    // The fields are dropped in this order.
    traders: Traders,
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
    /// The number of orders that must be accepted before each fault.
    calm_orders: usize,
    runs: Vec<Run>,
    switches: Vec<Switch>,
    signals: &'a Signals,
    scratch: Scratch,
}

impl<'a> FailoverDrill<'a> {
    /// Starts the nodes and the traders, or only the traders if the nodes already run.
    pub(super) fn start(
        args: &Failover,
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
            Some(file) => {
                let given = ExternalCluster::read(file, &scratch.path)?;
                given.check(&chosen.faults)?;
                Box::new(given)
            }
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
        let earlier_commands = client.status(1).context("node 1 does not respond")?.applied;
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
        let drill = format!("drill{:x}", sdk::unix_ms() / 1_000);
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
        let traders = Traders::start(FailoverOptions {
            nodes: client.ws(),
            credentials,
            symbols,
            rate: args.load.into(),
            name: drill.clone(),
        })?;
        traders.allow_pause(true);
        let role_poller = RolePoller::start(&client, traders.epoch)?;
        let calm_orders = ((CALM * args.load).as_secs() as usize).min(CALM_ORDERS_MAX);
        let mut stage = FailoverDrill {
            traders,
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
            calm_orders,
            runs: Vec::new(),
            switches: Vec::new(),
            signals,
            scratch,
        };
        stage.wait_for_responses(0)?;
        Ok(stage)
    }

    pub(super) fn count(&self) -> usize {
        self.client.count()
    }

    fn now_us(&self) -> u64 {
        self.traders.now_us()
    }

    /// Whether an action takes effect at the moment when it is requested. A user's command may take any time.
    fn acts_immediately(&mut self) -> bool {
        self.cluster.managed().is_some()
    }

    /// Injects a fault, heals it, and waits for full recovery.
    pub(super) fn run(&mut self, fault: Fault) -> Result<&Run> {
        let leader = self.client.wait_for_all(interrupt_check(self.signals))?;
        let term = self.client.term(leader)?;
        let next = leader % self.count() + 1;
        let victim = if fault == Fault::Follower { next } else { leader };
        // In two runs of three, the FIX session is on the node that fails.
        let fix_node = if self.runs.len() % 3 == 2 { victim % self.count() + 1 } else { victim };
        self.fix.trade_on(fix_node, &mut interrupt_check(self.signals))?;
        // The fault must meet the load, also on an overloaded machine.
        self.traders.allow_pause(false);
        self.trade_undisturbed()?;
        let hurried_us = if self.acts_immediately() { HURRY_US } else { UNTIL_IT_IS_OVER_US };
        self.traders.probe_until(self.now_us() + hurried_us);
        thread::sleep(HURRY_BEFORE);
        if fault == Fault::Power
            && let Some(nodes) = self.cluster.managed()
        {
            let send_orders = || self.traders.send_burst(victim);
            power::wait_for_unsynced_commands(
                nodes,
                self.conditions.is_synced(),
                send_orders,
                &mut interrupt_check(self.signals),
            )?;
        }
        self.traders.send_burst(victim);
        let signal_us = self.now_us();
        self.traders.allow_pause(true);
        match fault {
            Fault::Encryption => self.switch_encryption_on()?,
            _ => self.injector().inject(fault, leader, next)?,
        }
        let healed_us = self.now_us();
        let mut ready_us = None;
        if fault.kills() {
            self.wait_until_ready(victim)?;
            ready_us = Some(self.now_us() - signal_us);
        }
        let leader = self.client.wait_for_all(interrupt_check(self.signals))?;
        self.wait_for_responses(healed_us)?;
        self.traders.probe_until(0);
        let has_caught_up =
            self.wait_for_backlog()? && !self.traders.has_skipped_orders_after(signal_us);
        let ahead_ms = if fault == Fault::Clock { self.log_time_ahead_ms(next)? } else { 0 };
        let elections = self.client.term(leader)?.saturating_sub(term);
        let ended_us = self.now_us();
        let first_us = self.failover_time_us(fault, signal_us, victim)?;
        let later = self.traders.requests()?.accepted_after(healed_us).map(|it| it.ended_us).min();
        let return_us = later.map_or(0, |at_us| at_us.saturating_sub(healed_us));
        self.feed.compare_retransmissions()?;
        self.fix.trade_on(victim, &mut interrupt_check(self.signals))?;
        self.futures.wait_for_round(&mut interrupt_check(self.signals))?;
        self.mirror.wait_until_following(&self.client, &mut interrupt_check(self.signals))?;
        self.runs.push(Run {
            fault,
            victim,
            signal_us,
            healed_us,
            ended_us,
            first_us,
            return_us,
            ready_us,
            has_caught_up,
            elections,
            ahead_ms,
        });
        self.runs.last().context("a run")
    }

    fn trade_undisturbed(&mut self) -> Result<()> {
        let began_us = self.now_us();
        thread::sleep(CALM);
        interrupt_check(self.signals)()?;
        // Nodes that accept no orders are reported by the steps that follow.
        wait_until(TIMEOUT - CALM, interrupt_check(self.signals), || {
            Ok(self.traders.requests()?.accepted_after(began_us).count() >= self.calm_orders)
        })?;
        Ok(())
    }

    fn wait_until_ready(&self, node: usize) -> Result<()> {
        let is_ready = || Ok(self.client.is_ready(node));
        let is_ready = wait_until(TIMEOUT, interrupt_check(self.signals), is_ready)?;
        ensure!(is_ready, "node {node} serves, but its /readyz fails");
        Ok(())
    }

    /// Returns false if the traders stay behind their schedule.
    fn wait_for_backlog(&mut self) -> Result<bool> {
        wait_until(BACKLOG_TIMEOUT, interrupt_check(self.signals), || self.traders.is_on_schedule())
    }

    fn injector(&mut self) -> FaultInjector<'_> {
        FaultInjector { cluster: &mut *self.cluster, signals: self.signals }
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
        let began_us = self.now_us();
        thread::sleep(CALM);
        self.wait_for_responses(began_us)?;
        Ok(self.cluster.managed().context(NO_LINKS)?.links().end_search())
    }

    /// Log time never runs backwards, so a clock that has moved it ahead still shows.
    fn log_time_ahead_ms(&self, node: usize) -> Result<u64> {
        let stamp_ms = self.client.log_time_ms(node)?;
        Ok(stamp_ms.saturating_sub(sdk::unix_ms()))
    }

    /// The time from the fault to the first new response of a node other than `victim`. If the fault's exact
    /// start is unknown, this is the longest time without such a response. If it hits all nodes, it is the longest
    /// outage.
    fn failover_time_us(&mut self, fault: Fault, signal_us: u64, victim: usize) -> Result<u64> {
        let counts_all = self.count() == 1;
        let acts_immediately = self.acts_immediately();
        let requests = self.traders.requests()?;
        if fault.hits_all() {
            let outages = Outages::of(requests.sent_in(signal_us..u64::MAX), &requests);
            return Ok(outages.downtime(signal_us..u64::MAX).longest_us);
        }
        let responses = requests.accepted_after(signal_us + SETTLED_US);
        let of_others = responses.filter(|it| counts_all || usize::from(it.node) != victim);
        let mut ends: Vec<u64> = of_others.map(|it| it.ended_us).collect();
        ends.sort_unstable();
        let first = ends.first().context("no order got a response")?.saturating_sub(signal_us);
        if acts_immediately {
            return Ok(first);
        }
        Ok(ends.windows(2).map(|pair| pair[1] - pair[0]).fold(first, u64::max))
    }

    /// Waits until each node has responded to an order that was sent after `after_us`.
    fn wait_for_responses(&mut self, after_us: u64) -> Result<()> {
        let count = self.count();
        let mut back = 0;
        wait_until(TIMEOUT, interrupt_check(self.signals), || {
            let requests = self.traders.requests()?;
            let is_back = |node: &usize| {
                requests.accepted_after(after_us).any(|request| usize::from(request.node) == *node)
            };
            back = (1..=count).filter(is_back).count();
            Ok(back == count)
        })?;
        ensure!(back == count, "only {back} of {count} nodes take orders");
        Ok(())
    }

    /// Keeps the folder for debugging, and adds its path to the error.
    pub(super) fn keep(&mut self, error: anyhow::Error) -> anyhow::Error {
        self.scratch.is_kept = true;
        error.context(format!("the drill failed; logs are in {}", self.scratch.path.display()))
    }

    /// Stops everything, and compares the traders' responses with the logs.
    pub(super) fn end(mut self, targets: RecoveryTargets) -> Result<(Outcome, Scratch)> {
        let client = &self.client;
        // The last run's timeline would otherwise end in what looks like an outage.
        thread::sleep(CALM);
        let (requests, load) = self.traders.finish()?;
        // After an interruption a node may still be starting.
        client.wait_for_all(|| Ok(()))?;
        let fix = self.fix.finish()?;
        let futures = self.futures.finish()?;
        let roles = self.role_poller.stop();
        let feed = self.feed.finish(self.runs.iter().map(|run| run.elections).sum())?;
        let nodes = 1..=client.count();
        let applied = nodes.clone().filter_map(|it| Some(client.status(it)?.applied));
        let newest = applied.max().context("no node responds")?;
        let has_all = |node| client.status(node).is_some_and(|it| it.applied >= newest);
        let is_complete = wait_until(TIMEOUT, || Ok(()), || Ok(nodes.clone().all(has_all)))?;
        ensure!(is_complete, "not all nodes have the complete log");
        let evidence =
            Evidence::read(&self.cluster.folders()?, &self.drill, self.earlier_commands)?;
        let findings = check(&requests, &evidence.ledgers);
        let logs = evidence.complete_logs();
        let fix = fix.check(&Vec::from_iter(logs.iter().map(|log| &log.fix_reports)));
        let futures = futures.check(&Vec::from_iter(logs.iter().map(|log| &log.futures)));
        let mirror = self.mirror.check(logs.first().map(|log| &log.mirror));
        let Evidence { damages, commands, .. } = evidence;
        let checks =
            check_traffic(&self.switches).into_iter().chain([feed, fix, futures, mirror]).collect();
        Ok((
            Outcome {
                runs: self.runs,
                requests,
                load,
                roles,
                findings,
                damages,
                commands,
                checks,
                conditions: self.conditions,
                targets,
            },
            self.scratch,
        ))
    }
}
