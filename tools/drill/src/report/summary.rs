//! The results of a drill, summarized for each kind of fault and compared with the targets.

use std::ops::Range;
use std::time::Duration;

use cli_support::text::count;
use html_page::Fact;

use super::conclusion::Conclusion;
use super::counts::{OrderCounts, backlog_us};
use super::timeline::Timeline;
use crate::check::{Difference, Finding};
use crate::conditions::Conditions;
use crate::fault::{FailoverTarget, Fault};
use crate::measurement::{Outcome, Run};
use crate::outages::Outages;
use crate::power;
use crate::recovery::{DOWNTIME_BUDGET_US, Loss, Recovery};
use crate::requests::{Completion, Request};
use crate::traders::Load;
use crate::verdict::Check;

/// New responses must arrive within this time after a fault has ended.
const RETURN_US_MAX: u64 = 2_000_000;
/// The longest wait for a response from a node that is up.
const WAIT_US_MAX: u64 = 1_000_000;
/// A node that is cut off responds after a second that the outcome is unknown. It takes a moment to notice.
const CUT_OFF_US_MAX: u64 = 1_250_000;
/// Log time stays this close to the clock of the majority.
const LOG_TIME_MARGIN_MS: u64 = 2_000;
/// The time that a timeline shows after its run.
const AFTER_US: u64 = 300_000;
/// The orders that are named for each kind of violation.
const NAMED_ORDERS_MAX: usize = 10;

#[derive(Debug, Clone)]
pub(crate) struct Report {
    pub(crate) conditions: Conditions,
    pub(crate) nodes: usize,
    pub(crate) seconds: u64,
    pub(crate) load: Load,
    /// All orders. The rows add up to this.
    pub(crate) total: OrderCounts,
    pub(crate) commands: u64,
    pub(crate) rows: Vec<Row>,
    /// One sentence for each violated guarantee.
    pub(crate) violations: Vec<String>,
    /// One sentence for each thing that was not tested.
    pub(crate) left_out: Vec<String>,
    /// The checks besides the comparison of responses and logs.
    pub(crate) checks: Vec<Check>,
    /// A signal has ended the drill before all its runs were made.
    pub(crate) is_interrupted: bool,
    /// A fault that was requested by name is left out.
    pub(crate) lacks_named_fault: bool,
}

/// All runs of one kind of fault. Times are microseconds.
#[derive(Debug, Clone)]
pub(crate) struct Row {
    pub(crate) fault: Fault,
    pub(crate) runs: u64,
    /// The time to the first new response: p50, p99 and maximum.
    pub(crate) first_us: [u64; 3],
    pub(crate) target: Option<FailoverTarget>,
    pub(crate) downtime: Downtime,
    /// The longest of the runs' usual waits.
    pub(crate) usual_wait_us: u64,
    pub(crate) recovery: Recovery,
    /// Whether another node could have served the clients.
    is_cluster: bool,
    /// The orders that were sent since the end of the row before it. The last row also has all later ones.
    pub(crate) counts: OrderCounts,
    /// The orders that a node executed and left without a response, although its stop was planned.
    pub(crate) dropped_responses: u64,
    /// The longest time from a fault until its backlog was answered. `None` if one was not.
    pub(crate) backlog_us: Option<u64>,
    /// The longest time from a kill until that node was ready.
    pub(crate) ready_us: Option<u64>,
    pub(crate) elections: u64,
    /// The longest wait on a node that was up, and on one that was up but cut off.
    pub(crate) wait_us: u64,
    pub(crate) cut_off_us: u64,
    /// The longest time from the end of a fault to a new response.
    pub(crate) return_us: u64,
    /// The furthest that a wrong clock has moved log time ahead.
    pub(crate) ahead_ms: u64,
    /// The run with the most downtime.
    pub(crate) slowest: Timeline,
    /// The run with the longest outage, if that is another one.
    pub(crate) with_longest_outage: Option<Timeline>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Downtime {
    /// The longest outage of all runs.
    pub(crate) longest_us: u64,
    /// The highest sum of one run's outages.
    pub(crate) total_us: u64,
}

impl Report {
    pub(crate) fn of(outcome: &Outcome, is_busy: bool) -> Report {
        let Outcome { runs, requests, findings, .. } = outcome;
        let mut outages = outcome.outages().into_iter();
        let mut rows = Vec::new();
        let mut began_us = 0;
        let mut groups = runs.chunk_by(|run, next| run.fault == next.fault).peekable();
        while let Some(group) = groups.next() {
            let last = groups.peek().and(group.last());
            let ended_us = last.map_or(u64::MAX, |run| run.ended_us);
            let of_group = Vec::from_iter(outages.by_ref().take(group.len()));
            rows.push(Row::of(group, began_us..ended_us, outcome, &of_group, is_busy));
            began_us = ended_us;
        }
        let mut violations = Vec::new();
        let is_unexcused = |finding: &&Finding| losing_run(finding, outcome).is_none();
        for what in [Difference::Lost, Difference::Twice, Difference::Denied] {
            violations.extend(describe(findings.iter().filter(is_unexcused), what));
        }
        violations.extend(outcome.damages.iter().cloned());
        violations.extend(rows.iter().flat_map(Row::violations));
        let missed_orders = rows.iter().filter(|row| row.fault.kills() && row.counts.unknown == 0);
        let left_out = missed_orders.map(|row| {
            format!("{}: no order was in flight at that node; raise --load", row.fault.title())
        });
        Report {
            conditions: outcome.conditions.clone(),
            nodes: outcome.roles.len(),
            seconds: requests
                .iter()
                .next_back()
                .map_or(0, |last| (last.sent_us + 500_000) / 1_000_000),
            load: outcome.load,
            total: OrderCounts::of(0..requests.count(), requests, findings),
            commands: outcome.commands,
            left_out: left_out.collect(),
            rows,
            violations,
            checks: outcome.checks.clone(),
            is_interrupted: false,
            lacks_named_fault: false,
        }
    }

    pub(crate) fn conclusion(&self, enforce_targets: bool) -> Conclusion {
        if !self.has_kept_guarantees() {
            Conclusion::Violated
        } else if !self.all_missed(enforce_targets).is_empty() {
            Conclusion::MissedTarget
        } else if let Some(reason) = self.incompleteness() {
            Conclusion::Incomplete(reason)
        } else if self.total.lost > 0 {
            Conclusion::Passed("orders were lost within the RPO, and every target was met")
        } else {
            Conclusion::Passed(
                "no acknowledged order is missing, none was executed twice, and every target was met",
            )
        }
    }

    /// What was tested, for a report that is filed.
    pub(crate) fn facts(&self) -> Vec<Fact> {
        let mut facts = self.conditions.facts(Some(&self.load));
        facts.extend(self.power_limits().map(|limits| Fact::new("Power failure", limits)));
        facts
    }

    pub(crate) fn power_limits(&self) -> Option<&'static str> {
        self.rows.iter().any(|row| row.fault == Fault::Power).then_some(power::LIMITS)
    }

    /// The reason why a drill without a violation proves less than it should.
    pub(crate) fn incompleteness(&self) -> Option<String> {
        if self.is_interrupted {
            return Some("the drill was interrupted".to_owned());
        }
        if self.lacks_named_fault {
            return Some("a requested fault was left out".to_owned());
        }
        let unchecked @ 1.. = self.total.unchecked else { return None };
        Some(format!(
            "retention has deleted the logs of {} (raise limits.retention_bytes_max)",
            count(unchecked as usize, "unchecked order")
        ))
    }

    pub(crate) fn has_kept_guarantees(&self) -> bool {
        self.all_violations().is_empty()
    }

    /// With fewer runs, the p99 of the failover times is only their maximum.
    pub(crate) fn has_p99(&self) -> bool {
        self.rows.iter().any(|row| row.runs >= 100)
    }

    /// The violations of the guarantees about orders, and then those that the other checks have found.
    pub(crate) fn all_violations(&self) -> Vec<String> {
        let of_checks = self.checks.iter().flat_map(|check| check.verdict.failures());
        self.violations.iter().chain(of_checks).cloned().collect()
    }

    /// One sentence for each missed target. Those of `--aims` count only if they are enforced.
    pub(crate) fn all_missed(&self, enforce_targets: bool) -> Vec<String> {
        let shortfall = self.load.shortfall().filter(|_| enforce_targets);
        let of_rows = self.rows.iter().flat_map(|row| row.all_missed(enforce_targets));
        shortfall.into_iter().chain(of_rows).collect()
    }
}

/// The power failure that has lost this order, if the nodes' durability allows that. It may be the order of an earlier row.
fn losing_run<'a>(finding: &Finding, outcome: &'a Outcome) -> Option<&'a Run> {
    if finding.what != Difference::Lost || outcome.conditions.is_synced() {
        return None;
    }
    let request = outcome.requests.get(finding.number);
    // An order without a response was acknowledged later, by a query.
    let is_next = |run: &&Run| request.ended_us < run.healed_us;
    outcome.runs.iter().filter(|run| run.fault == Fault::Power).find(is_next)
}

/// The lost orders of all these runs, and the longest span of one. `numbers` are the orders of their row.
fn loss_of(runs: &[Run], numbers: &Range<usize>, outcome: &Outcome) -> Loss {
    let mut lost_by_run = vec![Vec::new(); runs.len()];
    for finding in outcome.findings.iter().filter(|finding| finding.what == Difference::Lost) {
        let request = outcome.requests.get(finding.number);
        let index = match losing_run(finding, outcome) {
            Some(losing) => runs.iter().position(|run| run.signal_us == losing.signal_us),
            None if numbers.contains(&finding.number) => {
                let earlier_runs = runs.partition_point(|run| run.ended_us <= request.sent_us);
                Some(earlier_runs.min(runs.len() - 1))
            }
            None => None,
        };
        if let Some(index) = index {
            lost_by_run[index].push(request);
        }
    }
    let mut total = Loss::default();
    for (run, lost) in runs.iter().zip(lost_by_run) {
        let loss = Loss::of(lost.into_iter(), run.signal_us);
        total.orders += loss.orders;
        total.span_us = total.span_us.max(loss.span_us);
    }
    total
}

/// It shows all outages of the run, also those after its recovery.
fn timeline(run: &Run, outages: &Outages, outcome: &Outcome) -> Timeline {
    let last_outage_us = outages.times_us.last().map_or(0, |outage| outage.end);
    let timeline = Timeline::around(
        run.signal_us..run.healed_us,
        run.ended_us.max(last_outage_us) + AFTER_US,
        outages.clone(),
        &outcome.requests,
        &outcome.roles,
    );
    Timeline { victim: if run.fault.hits_all() { 0 } else { run.victim }, ..timeline }
}

/// A sentence for each of the first orders with this violation, and one for the rest.
fn describe<'a>(findings: impl Iterator<Item = &'a Finding>, what: Difference) -> Vec<String> {
    let mut found = findings.filter(|finding| finding.what == what);
    let sentence = |Finding { number, node, .. }: &Finding| {
        format!("order {number} {} in the log of node {node}", what.as_str())
    };
    let mut sentences = Vec::from_iter(found.by_ref().take(NAMED_ORDERS_MAX).map(sentence));
    if let more @ 1.. = found.count() {
        sentences.push(format!("and {more} more such orders"));
    }
    sentences
}

impl Row {
    /// `runs` follow each other, and have one fault. `outages` has an entry for each. The row has the orders that were sent in `time_us`.
    fn of(
        runs: &[Run],
        time_us: Range<u64>,
        outcome: &Outcome,
        outages: &[Outages],
        is_busy: bool,
    ) -> Row {
        let Outcome { requests, findings, roles, targets, .. } = outcome;
        let fault = runs[0].fault;
        let mut firsts: Vec<u64> = runs.iter().map(|run| run.first_us).collect();
        firsts.sort_unstable();
        let numbers = requests.sent_in(time_us.clone());
        let is_dropped = |finding: &&Finding| {
            fault.restarts_all()
                && finding.what == Difference::Unanswered
                && numbers.contains(&finding.number)
                && requests.get(finding.number).completion == Completion::Closed
        };
        let possible_loss =
            if fault == Fault::Power { outcome.conditions.power_loss_max } else { Duration::ZERO };
        let rpo_us = if possible_loss.is_zero() { 0 } else { targets.rpo_us().unwrap_or(0) };
        let worst_run = |figure: fn(&Outages) -> u64| {
            runs.iter()
                .zip(outages)
                .max_by_key(|(_, outages)| figure(outages))
                .expect("a row has runs")
        };
        let (slowest_run, most_downtime) = worst_run(Outages::total_us);
        let (longest_run, longest) = worst_run(Outages::longest_us);
        let downtime =
            Downtime { longest_us: longest.longest_us(), total_us: most_downtime.total_us() };
        let mut row = Row {
            fault,
            runs: runs.len() as u64,
            first_us: [50, 99, 100].map(|percent| percentile(&firsts, percent)),
            target: if roles.len() > 1 { fault.target(is_busy) } else { None },
            downtime,
            usual_wait_us: outages.iter().map(|of_run| of_run.usual_wait_us).max().unwrap_or(0),
            recovery: Recovery {
                outage_us: Some(downtime.longest_us),
                rto_us: targets.rto_us(),
                downtime_us: targets.rto.is_none().then_some(downtime.total_us),
                loss: loss_of(runs, &numbers, outcome),
                rpo_us: Some(rpo_us),
                possible_loss,
            },
            is_cluster: roles.len() > 1 && fault != Fault::Power,
            dropped_responses: findings.iter().filter(is_dropped).count() as u64,
            counts: OrderCounts::of(numbers, requests, findings),
            backlog_us: runs.iter().all(|run| run.has_caught_up).then_some(0),
            ready_us: runs.iter().filter_map(|run| run.ready_us).max(),
            elections: runs.iter().map(|run| run.elections).sum(),
            wait_us: 0,
            cut_off_us: 0,
            return_us: runs.iter().map(|run| run.return_us).max().unwrap_or(0),
            ahead_ms: runs.iter().map(|run| run.ahead_ms).max().unwrap_or(0),
            slowest: timeline(slowest_run, most_downtime, outcome),
            with_longest_outage: (most_downtime.longest_us() < downtime.longest_us)
                .then(|| timeline(longest_run, longest, outcome)),
        };
        let mut began_us = time_us.start;
        for run in runs {
            let numbers = requests.sent_in(began_us..run.ended_us);
            began_us = run.ended_us;
            numbers.clone().for_each(|number| row.add_wait(requests.get(number), run));
            let backlog_us =
                backlog_us(run.signal_us..run.signal_us + run.first_us, numbers, requests);
            row.backlog_us = row.backlog_us.map(|longest| longest.max(backlog_us));
        }
        row.counts.lost = row.recovery.loss.orders;
        row
    }

    fn add_wait(&mut self, request: &Request, run: &Run) {
        let waited_us = request.ended_us.saturating_sub(request.sent_us);
        let is_victim = usize::from(request.node) == run.victim && !run.fault.restarts_all();
        let is_hit = is_victim || run.fault == Fault::Power;
        if is_hit && run.fault.leaves_it_alive() {
            self.cut_off_us = self.cut_off_us.max(waited_us);
        } else if !is_hit {
            self.wait_us = self.wait_us.max(waited_us);
        }
    }

    /// One sentence for each missed target. Those of `--aims` count only if they are enforced.
    pub(crate) fn all_missed(&self, enforce_targets: bool) -> Vec<String> {
        let mut missed = self.recovery.missed(self.fault.title());
        if enforce_targets {
            missed.extend(self.missed_aims());
        }
        missed
    }

    fn missed_aims(&self) -> Vec<String> {
        let mut missed = Vec::new();
        let title = self.fault.title();
        let mut check = |what: &str, is_us: u64, max_us: u64| {
            if is_us > max_us {
                let (is, max) = (milliseconds(is_us), milliseconds(max_us));
                missed.push(format!("{title}: {what} after {is} ms; the target is {max} ms"));
            }
        };
        if let Some(target) = self.target {
            check("the first new response came, at p50,", self.first_us[0], target.p50_us);
            check("the first new response came, at p99,", self.first_us[1], target.p99_us);
        }
        check("once the fault had ended, new responses came", self.return_us, RETURN_US_MAX);
        if self.is_cluster {
            check("in the longest outage a response came", self.downtime.longest_us, WAIT_US_MAX);
        }
        check("on a node that was up a response came", self.wait_us, WAIT_US_MAX);
        check("on the node that was cut off a response came", self.cut_off_us, CUT_OFF_US_MAX);
        if self.fault.restarts_all()
            && let failed @ 1.. = self.counts.unknown + self.counts.rejected()
        {
            let orders = count(failed as usize, "order");
            missed
                .push(format!("{title}: {orders} got an error or no response; the target is none"));
        }
        missed
    }

    /// One sentence for each violated guarantee that only this fault tests.
    pub(crate) fn violations(&self) -> Vec<String> {
        let mut violations = Vec::new();
        if self.ahead_ms > LOG_TIME_MARGIN_MS {
            violations.push(format!(
                "one wrong clock has moved log time {} s ahead",
                self.ahead_ms / 1_000
            ));
        }
        if self.dropped_responses > 0 {
            let orders = count(self.dropped_responses as usize, "executed order");
            violations.push(format!(
                "{}: a planned stop left {orders} without a response",
                self.fault.title()
            ));
        }
        violations
    }

    /// No order was lost against a guarantee, executed twice, or executed after its rejection.
    pub(crate) const fn has_kept_orders(&self) -> bool {
        (!self.recovery.possible_loss.is_zero() || self.counts.lost == 0)
            && self.counts.twice == 0
            && self.counts.denied == 0
    }

    /// The downtime as a share of the daily downtime budget of 8.64 s, in tenths of a percent.
    pub(crate) const fn budget_share(&self) -> u64 {
        (self.downtime.total_us * 1_000).div_ceil(DOWNTIME_BUDGET_US)
    }
}

/// The smallest value that `percent` percent of the values do not exceed. `sorted` must not be empty.
pub(crate) fn percentile(sorted: &[u64], percent: usize) -> u64 {
    let rank = (sorted.len() * percent).div_ceil(100).max(1);
    sorted.get(rank - 1).copied().unwrap_or(0)
}

/// `4.1` from 4,123 µs.
pub(crate) fn milliseconds(us: u64) -> String {
    format!("{}.{}", us / 1_000, us % 1_000 / 100)
}
