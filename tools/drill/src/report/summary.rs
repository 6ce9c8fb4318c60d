//! The results of a drill, summarized for each kind of fault and compared with the targets.

use std::ops::Range;

use clap::ValueEnum;

use crate::check::{Finding, Violation};
use crate::failover::{Outcome, Run};
use crate::fault::{FailoverTarget, Fault};
use crate::requests::{OrderOutcome, Request, Requests};
use crate::roles::{Changes, Role};
use crate::verdict::Check;

/// The downtime per day that an availability of 99.99 % allows.
const DOWNTIME_BUDGET_US: u64 = 8_640_000;
/// New responses must arrive within this time after a fault has ended.
const RETURN_US_MAX: u64 = 2_000_000;
/// The longest wait for a response from a node that is up.
const WAIT_US_MAX: u64 = 1_000_000;
/// A node that is cut off responds after a second that the outcome is unknown. It takes a moment to notice.
const CUT_OFF_US_MAX: u64 = 1_250_000;
/// Log time stays this close to the clock of the majority.
const LOG_TIME_MARGIN_MS: u64 = 2_000;
/// The time that a run's timeline shows before the fault, after its start (unless the fault lasts longer),
/// and after the run.
const BEFORE_US: u64 = 200_000;
const AFTER_US: u64 = 1_800_000;
const CALM_US: u64 = 300_000;
/// One bar of the timeline covers this time, or a multiple for a long fault.
const BAR_US: u64 = 10_000;
const BARS_MAX: u64 = 200;

#[derive(Debug, Clone)]
pub(crate) struct Report {
    pub(crate) nodes: usize,
    pub(crate) seconds: u64,
    pub(crate) orders: u64,
    pub(crate) commands: u64,
    pub(crate) rows: Vec<Row>,
    /// One sentence for each violated guarantee.
    pub(crate) violations: Vec<String>,
    /// Each fault that `all` could not include, in a sentence.
    pub(crate) left_out: Vec<String>,
    /// The checks besides the comparison of responses and logs.
    pub(crate) checks: Vec<Check>,
    /// A signal has ended the drill before all its runs were made.
    pub(crate) is_interrupted: bool,
}

/// All runs of one kind of fault. Times are microseconds.
#[derive(Debug, Clone)]
pub(crate) struct Row {
    pub(crate) fault: Fault,
    pub(crate) runs: u64,
    /// The time to the first new response: p50, p99 and maximum.
    pub(crate) first_us: [u64; 3],
    pub(crate) target: Option<FailoverTarget>,
    pub(crate) orders: u64,
    pub(crate) lost: u64,
    pub(crate) twice: u64,
    pub(crate) denied: u64,
    /// Orders whose outcome was not known at first, and what became of them.
    pub(crate) unknown: u64,
    pub(crate) executed: u64,
    pub(crate) not_executed: u64,
    pub(crate) elections: u64,
    /// The longest wait on a node that was up, and on one that was up but cut off.
    pub(crate) wait_us: u64,
    pub(crate) cut_off_us: u64,
    /// The longest time from the end of a fault to a new response.
    pub(crate) return_us: u64,
    /// The furthest that a wrong clock has moved log time ahead.
    pub(crate) ahead_ms: u64,
    pub(crate) slowest: Timeline,
}

/// The timeline of the run with the slowest first response.
#[derive(Debug, Clone, Default)]
pub(crate) struct Timeline {
    /// 0 if the fault is on all nodes.
    pub(crate) victim: usize,
    pub(crate) bar_us: u64,
    /// By node: orders accepted in each bar.
    pub(crate) responses: Vec<Vec<u32>>,
    /// By node: the bar in which each role begins.
    pub(crate) roles: Vec<Vec<(usize, Role)>>,
    pub(crate) signal_bar: usize,
    pub(crate) healed_bar: usize,
}

impl Report {
    pub(crate) fn of(outcome: &Outcome, is_busy: bool) -> Report {
        let mut rows: Vec<Row> = Vec::new();
        for &fault in Fault::value_variants() {
            let runs: Vec<&Run> = outcome.runs.iter().filter(|run| run.fault == fault).collect();
            if !runs.is_empty() {
                rows.push(Row::of(fault, &runs, outcome, is_busy));
            }
        }
        let finding = |it: &Finding| {
            let Finding { what, name, node, .. } = it;
            format!("order {name} {} in the log of node {node}", what.as_str())
        };
        let findings = outcome.findings.iter().map(finding).chain(outcome.damages.iter().cloned());
        let violations = findings.chain(rows.iter().filter_map(Row::time_error)).collect();
        Report {
            nodes: outcome.roles.len(),
            seconds: outcome.runs.last().map_or(0, |run| run.ended_us / 1_000_000),
            orders: outcome.requests.iter().count() as u64,
            commands: outcome.commands,
            rows,
            violations,
            left_out: Vec::new(),
            checks: outcome.checks.clone(),
            is_interrupted: false,
        }
    }

    /// Whether all runs were made, and no guarantee was violated.
    pub(crate) fn has_passed(&self) -> bool {
        !self.is_interrupted && self.has_kept_guarantees()
    }

    pub(crate) fn has_kept_guarantees(&self) -> bool {
        self.all_violations().is_empty()
    }

    /// The violations of the guarantees about orders, and then those that the other checks have found.
    pub(crate) fn all_violations(&self) -> Vec<String> {
        let of_checks = self.checks.iter().flat_map(|check| check.verdict.failures());
        self.violations.iter().chain(of_checks).cloned().collect()
    }

    pub(crate) fn missed(&self) -> Vec<String> {
        self.rows.iter().flat_map(Row::missed).collect()
    }
}

impl Row {
    fn of(fault: Fault, runs: &[&Run], outcome: &Outcome, is_busy: bool) -> Row {
        let mut firsts: Vec<u64> = runs.iter().map(|run| run.first_us).collect();
        firsts.sort_unstable();
        let requests = &outcome.requests;
        let own = |sent_us: u64| {
            let last = runs.partition_point(|run| run.signal_us <= sent_us).checked_sub(1)?;
            runs.get(last).filter(|run| sent_us < run.ended_us)
        };
        let found = |what: Violation| {
            let findings = outcome.findings.iter().filter(|it| it.what == what);
            findings.filter(|it| own(it.sent_us).is_some()).count() as u64
        };
        let mut row = Row {
            fault,
            runs: runs.len() as u64,
            first_us: [50, 99, 100].map(|percent| percentile(&firsts, percent)),
            target: if outcome.roles.len() > 1 { fault.target(is_busy) } else { None },
            orders: 0,
            lost: found(Violation::Lost),
            twice: found(Violation::Twice),
            denied: found(Violation::Denied),
            unknown: 0,
            executed: 0,
            not_executed: 0,
            elections: runs.iter().map(|run| run.elections).sum(),
            wait_us: 0,
            cut_off_us: 0,
            return_us: runs.iter().map(|run| run.return_us).max().unwrap_or(0),
            ahead_ms: runs.iter().map(|run| run.ahead_ms).max().unwrap_or(0),
            slowest: Timeline::default(),
        };
        for (_, request) in requests.iter() {
            if let Some(run) = own(request.sent_us) {
                row.count(request, run);
            }
        }
        if let Some(run) = runs.iter().max_by_key(|run| run.first_us) {
            row.slowest = Timeline::of(run, requests, &outcome.roles);
        }
        row
    }

    fn count(&mut self, request: &Request, run: &Run) {
        self.orders += 1;
        if request.was_unknown {
            self.unknown += 1;
            self.executed += u64::from(matches!(request.outcome, OrderOutcome::Accepted { .. }));
            self.not_executed += u64::from(request.outcome == OrderOutcome::Rejected);
        }
        let waited_us = request.ended_us.saturating_sub(request.sent_us);
        let is_hit = usize::from(request.node) == run.victim;
        if is_hit && run.fault.leaves_it_alive() {
            self.cut_off_us = self.cut_off_us.max(waited_us);
        } else if !is_hit && !run.fault.restarts_all() {
            self.wait_us = self.wait_us.max(waited_us);
        }
    }

    /// One sentence for each missed target.
    pub(crate) fn missed(&self) -> Vec<String> {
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
        check("on a node that was up a response came", self.wait_us, WAIT_US_MAX);
        check("on the node that was cut off a response came", self.cut_off_us, CUT_OFF_US_MAX);
        missed
    }

    pub(crate) fn time_error(&self) -> Option<String> {
        let sentence =
            || format!("one wrong clock has moved log time {} s ahead", self.ahead_ms / 1_000);
        (self.ahead_ms > LOG_TIME_MARGIN_MS).then(sentence)
    }

    /// No order was lost, executed twice, or executed after its rejection.
    pub(crate) const fn has_passed(&self) -> bool {
        self.lost == 0 && self.twice == 0 && self.denied == 0
    }

    /// The slowest failover as a share of the daily downtime budget of 8.64 s, in tenths of a percent.
    pub(crate) const fn budget_share(&self) -> u64 {
        (self.first_us[2] * 1_000).div_ceil(DOWNTIME_BUDGET_US)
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

impl Timeline {
    fn of(run: &Run, requests: &Requests, roles: &[Changes]) -> Timeline {
        let end =
            (run.signal_us + AFTER_US).max(run.healed_us + CALM_US).min(run.ended_us + CALM_US);
        let victim = if run.fault == Fault::Encryption { 0 } else { run.victim };
        Timeline { victim, ..Timeline::around(run.signal_us..run.healed_us, end, requests, roles) }
    }

    /// From shortly before a fault up to `end`. All times are in microseconds.
    pub(crate) fn around(
        fault: Range<u64>,
        end: u64,
        requests: &Requests,
        roles: &[Changes],
    ) -> Timeline {
        let scale = (end - fault.start + BEFORE_US).div_ceil(BARS_MAX * BAR_US);
        let bar_us = scale * BAR_US;
        let begin = fault.start.saturating_sub(BEFORE_US.next_multiple_of(bar_us));
        let bar = |at_us: u64| (at_us.clamp(begin, end - 1) - begin) / bar_us;
        let mut responses = vec![vec![0; bar(end) as usize + 1]; roles.len()];
        for (_, request) in requests.iter().filter(|(_, it)| (begin..end).contains(&it.ended_us)) {
            let node =
                usize::from(request.node).checked_sub(1).and_then(|it| responses.get_mut(it));
            let bars = node.and_then(|node| node.get_mut(bar(request.ended_us) as usize));
            if let (OrderOutcome::Accepted { .. }, false, Some(bar)) =
                (request.outcome, request.was_unknown, bars)
            {
                *bar += 1;
            }
        }
        let shown = |changes: &Changes| {
            let before = changes.iter().rfind(|(at, _)| *at <= begin);
            let during = changes.iter().filter(|(at, _)| (begin + 1..end).contains(at));
            before.into_iter().chain(during).map(|(at, role)| (bar(*at) as usize, *role)).collect()
        };
        Timeline {
            victim: 0,
            bar_us,
            responses,
            roles: roles.iter().map(shown).collect(),
            signal_bar: bar(fault.start) as usize,
            healed_bar: bar(fault.end) as usize,
        }
    }
}
