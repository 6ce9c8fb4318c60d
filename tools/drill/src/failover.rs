//! The failover drill: runs nodes and traders, and injects one fault after another.

use std::thread;
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use load::failover::FailoverOptions;
use replication::Encryption;

use crate::check::{Finding, check};
use crate::cluster::{DrillCluster, Layout, StartNodes};
use crate::cluster_client::ClusterClient;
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
use crate::requests::Requests;
use crate::roles::{Changes, RolePoller};
use crate::scratch::Scratch;
use crate::traders::{self, Load, Traders};
use crate::verdict::Check;

const POLL_INTERVAL: Duration = Duration::from_millis(10);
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
        let mut mirror = MirrorCheck::start(if args.cluster.is_some() { 0 } else { args.nodes })?;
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
                let encryption = args.encrypt.then_some(Encryption::Required);
                let mirrors = &mirror.flags();
                let symbols = traders::symbols_for(args.load);
                start(
                    Layout {
                        stocks: args.stocks,
                        symbols,
                        encryption,
                        has_feed,
                        has_fix: true,
                        mirrors,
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
        let feed = if has_feed {
            cluster.feed()
        } else {
            Err(format!("it needs too much CPU above --load {}", cores * FEED_RATE_PER_CORE_MAX))
        };
        let symbols = cluster.symbols()?;
        let symbol = symbols.first().context("no symbol")?;
        let drill = format!("drill{:x}", UNIX_EPOCH.elapsed().unwrap_or_default().as_secs());
        // The checks of the feed and of FIX each have an account of their own.
        let fix_ports = fix_check::ports(&*cluster)?;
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
        let futures = FuturesCheck::start(&*cluster, &drill)?;
        let traders = Traders::start(FailoverOptions {
            nodes: client.ws(),
            credentials,
            symbols,
            rate: args.load.into(),
            name: drill.clone(),
        })?;
        traders.allow_pause(true);
        let role_poller = RolePoller::start(&client, traders.epoch);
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
        let hurried_us =
            if self.cluster.acts_immediately() { HURRY_US } else { UNTIL_IT_IS_OVER_US };
        self.traders.probe_until(self.now_us() + hurried_us);
        thread::sleep(HURRY_BEFORE);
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
        let (began, began_us) = (Instant::now(), self.now_us());
        thread::sleep(CALM);
        loop {
            interrupt_check(self.signals)()?;
            let accepted = self.traders.requests()?.accepted_after(began_us).count();
            // Nodes that accept no orders are reported by the steps that follow.
            if accepted >= self.calm_orders || began.elapsed() > TIMEOUT {
                return Ok(());
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    fn wait_until_ready(&self, node: usize) -> Result<()> {
        let began = Instant::now();
        while !self.client.is_ready(node) {
            interrupt_check(self.signals)()?;
            ensure!(began.elapsed() < TIMEOUT, "node {node} serves, but its /readyz fails");
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Returns false if the traders stay behind their schedule.
    fn wait_for_backlog(&mut self) -> Result<bool> {
        let began = Instant::now();
        while !self.traders.is_on_schedule()? {
            interrupt_check(self.signals)()?;
            if began.elapsed() > BACKLOG_TIMEOUT {
                return Ok(false);
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(true)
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
        self.cluster.links().context(NO_LINKS)?.begin_search(&self.drill);
        let began_us = self.now_us();
        thread::sleep(CALM);
        self.wait_for_responses(began_us)?;
        Ok(self.cluster.links().context(NO_LINKS)?.end_search())
    }

    /// Log time never runs backwards, so a clock that has moved it ahead still shows.
    fn log_time_ahead_ms(&self, node: usize) -> Result<u64> {
        let stamp_ms = self.client.log_time_ms(node)?;
        Ok(stamp_ms.saturating_sub(UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64))
    }

    /// The time from the fault to the first new response of a node other than `victim`. If the fault's exact
    /// start is unknown, this is the longest time without such a response. If all nodes restart, it is the longest
    /// outage.
    fn failover_time_us(&mut self, fault: Fault, signal_us: u64, victim: usize) -> Result<u64> {
        let counts_all = self.count() == 1;
        let requests = self.traders.requests()?;
        if fault.restarts_all() {
            let outages = Outages::of(requests.sent_in(signal_us..u64::MAX), &requests);
            return Ok(outages.downtime(signal_us..u64::MAX).longest_us);
        }
        let responses = requests.accepted_after(signal_us + SETTLED_US);
        let of_others = responses.filter(|it| counts_all || usize::from(it.node) != victim);
        let mut ends: Vec<u64> = of_others.map(|it| it.ended_us).collect();
        ends.sort_unstable();
        let first = ends.first().context("no order got a response")?.saturating_sub(signal_us);
        match self.cluster.acts_immediately() {
            true => Ok(first),
            false => Ok(ends.windows(2).map(|pair| pair[1] - pair[0]).fold(first, u64::max)),
        }
    }

    /// Waits until each node has responded to an order that was sent after `after_us`.
    fn wait_for_responses(&mut self, after_us: u64) -> Result<()> {
        let (began, count) = (Instant::now(), self.count());
        loop {
            let requests = self.traders.requests()?;
            let is_back = |node: &usize| {
                requests.accepted_after(after_us).any(|request| usize::from(request.node) == *node)
            };
            let back = (1..=count).filter(is_back).count();
            drop(requests);
            if back == count {
                return Ok(());
            }
            interrupt_check(self.signals)()?;
            ensure!(began.elapsed() < TIMEOUT, "only {back} of {count} nodes take orders");
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Keeps the folder for debugging, and adds its path to the error.
    pub(super) fn keep(&mut self, error: anyhow::Error) -> anyhow::Error {
        self.scratch.is_kept = true;
        error.context(format!("the drill failed; logs are in {}", self.scratch.path.display()))
    }

    /// Stops everything, and compares the traders' responses with the logs.
    pub(super) fn end(self) -> Result<(Outcome, Scratch)> {
        let FailoverDrill {
            traders,
            role_poller,
            feed,
            fix,
            futures,
            mut cluster,
            mirror,
            client,
            drill,
            earlier_commands,
            runs,
            switches,
            scratch,
            ..
        } = self;
        // The last run's timeline would otherwise end in what looks like an outage.
        thread::sleep(CALM);
        let (requests, load) = traders.finish()?;
        // After an interruption a node may still be starting.
        client.wait_for_all(|| Ok(()))?;
        let fix = fix.finish()?;
        let futures = futures.finish()?;
        let roles = role_poller.stop();
        let feed = feed.finish(runs.iter().map(|run| run.elections).sum())?;
        let nodes = 1..=client.count();
        let applied = nodes.clone().filter_map(|it| Some(client.status(it)?.applied));
        let newest = applied.max().context("no node responds")?;
        let has_all = |node| client.status(node).is_some_and(|it| it.applied >= newest);
        let deadline = Instant::now() + TIMEOUT;
        while !nodes.clone().all(has_all) {
            ensure!(Instant::now() < deadline, "not all nodes have the complete log");
            thread::sleep(POLL_INTERVAL);
        }
        let evidence = Evidence::read(&cluster.folders()?, &drill, earlier_commands)?;
        let findings = check(&requests, &evidence.ledgers);
        let logs = evidence.complete_logs();
        let fix = fix.check(&Vec::from_iter(logs.iter().map(|log| &log.fix_reports)));
        let futures = futures.check(&Vec::from_iter(logs.iter().map(|log| &log.futures)));
        let mirror = mirror.check(logs.first().map(|log| &log.mirror));
        let Evidence { damages, commands, .. } = evidence;
        let checks =
            check_traffic(&switches).into_iter().chain([feed, fix, futures, mirror]).collect();
        Ok((Outcome { runs, requests, load, roles, findings, damages, commands, checks }, scratch))
    }
}
