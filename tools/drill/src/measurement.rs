//! Measures what each fault costs. Traders keep sending orders through the faults, and their responses are compared
//! with the logs afterwards. `drill failover` and `drill bot` share this.

use std::ops::Range;
use std::path::PathBuf;
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use cli_support::Signals;
use load::failover::FailoverOptions;

use crate::check::{Finding, check};
use crate::cluster::{DrillCluster, wait_until};
use crate::cluster_client::ClusterClient;
use crate::conditions::Conditions;
use crate::fault::Fault;
use crate::injector::interrupt_check;
use crate::ledger::Evidence;
use crate::outages::{Outages, Waits};
use crate::recovery::RecoveryTargets;
use crate::requests::{Request, Requests};
use crate::roles::Changes;
use crate::traders::{Load, Traders};
use crate::verdict::Check;

/// The time of undisturbed trading before each fault.
pub(super) const CALM: Duration = Duration::from_millis(400);
/// On a busy machine that time is extended until its orders have been accepted, or this many of them.
const CALM_ORDERS_MAX: usize = 200;
/// It also lasts for this many round trips, so that it shows the usual waits of a slow cluster.
const CALM_ROUND_TRIPS: u32 = 4;
/// The time after the start of a fault in which traders send more often.
const HURRY_US: u64 = 400_000;
const UNTIL_IT_IS_OVER_US: u64 = 3_600_000_000;
/// A request that is sent this long after the fault starts cannot get its response from the failed node.
const SETTLED_US: u64 = 1_000;
/// The time within which all nodes must respond again.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The time that the traders get after that to catch up with their schedule.
const BACKLOG_TIMEOUT: Duration = Duration::from_secs(5);

/// A fault that is about to be injected, and the nodes that it concerns.
#[derive(Debug, Clone, Copy)]
pub(super) struct PlannedFault {
    pub(super) fault: Fault,
    pub(super) leader: usize,
    /// A node other than the leader.
    pub(super) next: usize,
    pub(super) victim: usize,
    term: u64,
}

/// One fault, from its start until full recovery. Times are microseconds since the start of the drill.
#[derive(Debug, Clone)]
pub(super) struct Run {
    pub(super) fault: Fault,
    /// The affected node, counted from 1.
    pub(super) victim: usize,
    /// The undisturbed trading before it.
    pub(super) calm_us: Range<u64>,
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

impl Outcome {
    /// The outages of each run. One belongs to the last fault before it, also if that fault seemed to be over.
    pub(super) fn outages(&self) -> Vec<Outages> {
        let waits = Waits::of(0..self.requests.count(), &self.requests);
        let ends_us = self.runs.iter().skip(1).map(|next| next.signal_us).chain([u64::MAX]);
        let runs = self.runs.iter().zip(ends_us);
        runs.map(|(run, end_us)| waits.outages(&run.calm_us, &(run.signal_us..end_us))).collect()
    }
}

/// The first part of all client order ids of a drill.
pub(super) fn new_drill_name() -> String {
    format!("drill{:x}", sdk::unix_ms() / 1_000)
}

/// The last command that is older than the drill. All nodes must be up.
pub(super) fn last_command(client: &ClusterClient) -> Result<u64> {
    Ok(client.patient_status(1).context("node 1 does not respond")?.applied)
}

/// The traders, and the runs that they have measured so far.
pub(super) struct Measurement<'a> {
    pub(super) traders: Traders,
    pub(super) runs: Vec<Run>,
    client: ClusterClient,
    /// Whether an action takes effect at the moment when it is requested. A user's command may take any time.
    acts_immediately: bool,
    /// The number of orders that must be accepted before each fault.
    calm_orders: usize,
    /// The last time of undisturbed trading.
    calm_us: Range<u64>,
    signals: &'a Signals,
}

impl<'a> Measurement<'a> {
    /// Starts the traders, and returns when each node has accepted an order.
    pub(super) fn start(
        cluster: &mut dyn DrillCluster,
        options: FailoverOptions,
        signals: &'a Signals,
    ) -> Result<Measurement<'a>> {
        let calm_orders = (CALM.as_millis() as u64 * options.rate / 1_000) as usize;
        let mut measurement = Measurement {
            traders: Traders::start(options)?,
            runs: Vec::new(),
            client: cluster.client().clone(),
            acts_immediately: cluster.managed().is_some(),
            calm_orders: calm_orders.min(CALM_ORDERS_MAX),
            calm_us: 0..0,
            signals,
        };
        measurement.traders.allow_pause(true);
        measurement.wait_for_responses(0)?;
        Ok(measurement)
    }

    pub(super) fn now_us(&self) -> u64 {
        self.traders.now_us()
    }

    /// Waits until the cluster is complete, and chooses the victim.
    pub(super) fn plan(&self, fault: Fault) -> Result<PlannedFault> {
        let leader = self.client.wait_for_all(interrupt_check(self.signals))?;
        let term = self.client.term(leader)?;
        let next = leader % self.client.count() + 1;
        let victim = if fault == Fault::Follower { next } else { leader };
        Ok(PlannedFault { fault, leader, next, victim, term })
    }

    /// Comes before each fault, whose waits are compared with those of this time.
    pub(super) fn trade_undisturbed(&mut self) -> Result<()> {
        // The fault must meet the load, also on an overloaded machine.
        self.traders.allow_pause(false);
        let began_us = self.now_us();
        let mut round_trips = 0;
        let mut round_trip_began_us = began_us;
        // Nodes that accept no orders are reported by the steps that follow.
        wait_until(TIMEOUT, interrupt_check(self.signals), || {
            let now_us = self.traders.now_us();
            let requests = self.traders.requests()?;
            if requests.accepted_after(round_trip_began_us).next().is_some() {
                round_trips += 1;
                round_trip_began_us = now_us;
            }
            Ok(Duration::from_micros(now_us - began_us) >= CALM
                && round_trips >= CALM_ROUND_TRIPS
                && requests.accepted_after(began_us).count() >= self.calm_orders)
        })?;
        self.calm_us = began_us..self.now_us();
        Ok(())
    }

    /// Makes the traders send more often, so that they see the start and the end of an outage exactly.
    pub(super) fn hurry(&self) {
        let hurried_us = if self.acts_immediately { HURRY_US } else { UNTIL_IT_IS_OVER_US };
        self.traders.probe_until(self.now_us() + hurried_us);
    }

    /// Returns the time at which a fault begins, which the caller injects now.
    pub(super) fn begin_fault(&self) -> u64 {
        self.traders.allow_pause(true);
        self.now_us()
    }

    /// Waits for full recovery from a fault that has just been healed, and adds its run.
    pub(super) fn end_fault(&mut self, planned: PlannedFault, signal_us: u64) -> Result<Run> {
        let PlannedFault { fault, next, victim, term, .. } = planned;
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
        let first_later_us =
            self.traders.requests()?.accepted_after(healed_us).map(|order| order.ended_us).min();
        let run = Run {
            fault,
            victim,
            calm_us: self.calm_us.clone(),
            signal_us,
            healed_us,
            ended_us,
            first_us,
            return_us: first_later_us.map_or(0, |at_us| at_us.saturating_sub(healed_us)),
            ready_us,
            has_caught_up,
            elections,
            ahead_ms,
        };
        self.runs.push(run.clone());
        Ok(run)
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

    /// Log time never runs backwards, so a clock that has moved it ahead still shows.
    fn log_time_ahead_ms(&self, node: usize) -> Result<u64> {
        let stamp_ms = self.client.log_time_ms(node)?;
        Ok(stamp_ms.saturating_sub(sdk::unix_ms()))
    }

    /// The time from the fault to the first new response of a node other than `victim`. If the fault's exact
    /// start is unknown, this is the longest time without such a response. If it hits all nodes, it is the longest
    /// outage.
    fn failover_time_us(&mut self, fault: Fault, signal_us: u64, victim: usize) -> Result<u64> {
        let counts_all = self.client.count() == 1;
        let requests = self.traders.requests()?;
        if fault.hits_all() {
            let waits = Waits::of(requests.sent_in(self.calm_us.start..u64::MAX), &requests);
            return Ok(waits.outages(&self.calm_us, &(signal_us..u64::MAX)).longest_us());
        }
        let responses = requests.accepted_after(signal_us + SETTLED_US);
        let of_others = responses.filter(|order| counts_all || usize::from(order.node) != victim);
        let mut ends: Vec<u64> = of_others.map(|order| order.ended_us).collect();
        ends.sort_unstable();
        let first = ends.first().context("no order got a response")?.saturating_sub(signal_us);
        if self.acts_immediately {
            return Ok(first);
        }
        Ok(ends.windows(2).map(|pair| pair[1] - pair[0]).fold(first, u64::max))
    }

    /// Waits until each node has responded to an order that was sent after `after_us`.
    pub(super) fn wait_for_responses(&mut self, after_us: u64) -> Result<()> {
        let count = self.client.count();
        let mut back = 0;
        wait_until(TIMEOUT, interrupt_check(self.signals), || {
            let requests = self.traders.requests()?;
            let is_back = |node: &usize| {
                requests.accepted_after(after_us).any(|request| usize::from(request.node) == *node)
            };
            back = (1..=count).filter(is_back).count();
            Ok(back == count)
        })?;
        if back == count {
            return Ok(());
        }
        let code = self.traders.requests()?.iter().rev().find_map(Request::rejection);
        let cause = code.map(|code| format!("; the last rejection had the code {code}"));
        bail!("only {back} of {count} nodes take orders{}", cause.unwrap_or_default())
    }

    /// Stops the traders, and waits until all nodes are up.
    pub(super) fn stop(self) -> Result<Measured> {
        // The last run's timeline would otherwise end in what looks like an outage.
        thread::sleep(CALM);
        let (requests, load) = self.traders.finish()?;
        // After an interruption a node may still be starting.
        self.client.wait_for_all(|| Ok(()))?;
        Ok(Measured { runs: self.runs, requests, load })
    }
}

/// What the traders have seen.
pub(super) struct Measured {
    pub(super) runs: Vec<Run>,
    requests: Requests,
    load: Load,
}

impl Measured {
    /// Compares the responses with the logs. The outcome has no other checks yet.
    pub(super) fn compare(
        self,
        evidence: Evidence,
        roles: Vec<Changes>,
        conditions: Conditions,
        targets: RecoveryTargets,
    ) -> Outcome {
        Outcome {
            findings: check(&self.requests, &evidence.ledgers),
            runs: self.runs,
            requests: self.requests,
            load: self.load,
            roles,
            damages: evidence.damages,
            commands: evidence.commands,
            checks: Vec::new(),
            conditions,
            targets,
        }
    }
}

/// The data folder of each node, once all have executed what any has.
pub(super) fn complete_folders(cluster: &mut dyn DrillCluster) -> Result<Vec<PathBuf>> {
    let client = cluster.client();
    let nodes = 1..=client.count();
    let applied = |node| client.patient_status(node).map(|status| status.applied);
    let newest = nodes.clone().filter_map(applied).max().context("no node responds")?;
    let has_all = |node| applied(node) >= Some(newest);
    let is_complete = wait_until(TIMEOUT, || Ok(()), || Ok(nodes.clone().all(has_all)))?;
    ensure!(is_complete, "not all nodes have the complete log");
    cluster.folders()
}
