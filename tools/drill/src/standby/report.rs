//! The report of the standby drill, as text, HTML, JSON and JUnit.

#[cfg(test)]
mod tests;

use std::io::Write;
use std::ops::Range;
use std::time::Duration;

use anyhow::Result;
use cli_support::report_file::{ReportFile, ReportFormat};
use html_page::junit::Suite;
use html_page::{Fact, chart, fact_list, notice};
use serde_json::json;

use super::checks::{Evidence, ListedLoss, Takeover};
use crate::check::Difference;
use crate::conditions::Conditions;
use crate::options::DrillStandby;
use crate::outages::Outages;
use crate::recovery::{Loss, Recovery, RecoveryTargets, time_text};
use crate::report::{
    Conclusion, Grid, GridRow, OrderCounts, Timeline, html, json, junit, percentile, terminal_text,
};
use crate::traders::Load;
use crate::verdict::Check;

/// What the drill has seen while it ran.
pub(super) struct Measurements {
    pub(super) conditions: Conditions,
    pub(super) load: Load,
    /// Samples from before the first fault.
    pub(super) lags_ms: Vec<u64>,
    pub(super) disaster: Takeover,
    pub(super) switchover: Takeover,
    /// From the old primary's return until it was fenced.
    pub(super) return_us: Range<u64>,
}

pub(super) struct Report {
    conditions: Conditions,
    nodes: u8,
    delay_ms: u64,
    orders: usize,
    load: Load,
    /// Before, during and after the return of the old primary.
    steps: [Step; 3],
    /// The median and the p99 before the first fault.
    lag_ms: [u64; 2],
    disaster: Takeover,
    switchover: Takeover,
    loss: ListedLoss,
    /// Of the forced promotion, and of the switchover.
    timelines: [Timeline; 2],
    checks: Vec<Check>,
}

/// One row of the report.
struct Step {
    title: &'static str,
    counts: OrderCounts,
    recovery: Recovery,
}

/// A timeline goes on for this long after the first order on the new primary.
const SHOWN_AFTER_US: u64 = 500_000;
const NOTES: &str = "\
    <dt>Outage, RTO<dd>From the fault or the request to the first order that the new primary accepted, and the most \
    that is allowed. The drill promotes at once, so add the time that an operator needs to decide.\
    <dt>Lost orders<dd>Acknowledged orders and cancels that the final log lacks.\
    <dt>Lost time, RPO<dd>From the last command that the standby had to the last order of the lost site, and the \
    most that is allowed.\
    <dt>Return<dd>The drill sends orders to the old site before it is fenced, which an operator must prevent. So no \
    target applies to them.";

impl Report {
    pub(super) fn of(
        args: &DrillStandby,
        targets: RecoveryTargets,
        measured: Measurements,
        evidence: &Evidence,
    ) -> Report {
        let Measurements { conditions, load, mut lags_ms, disaster, switchover, return_us } =
            measured;
        lags_ms.sort_unstable();
        let Evidence { requests, findings, .. } = evidence;
        let no_roles = vec![Vec::new(); usize::from(args.nodes) + 1];
        let timeline = |takeover: Takeover| {
            let fault = takeover.began_us..takeover.began_us + takeover.recovery_us;
            Timeline::around(
                fault.clone(),
                fault.end + SHOWN_AFTER_US,
                Outages::default(),
                requests,
                &no_roles,
            )
        };
        let step = |title, time_us: Range<u64>, outage_us, rpo_us| {
            let numbers = requests.sent_in(time_us);
            let lost = findings.iter().filter(|finding| {
                finding.what == Difference::Lost && numbers.contains(&finding.number)
            });
            let loss = Loss::of(lost.map(|finding| requests.get(finding.number)), 0);
            let recovery = Recovery {
                outage_us,
                rto_us: targets.rto_us(),
                downtime_us: None,
                loss,
                rpo_us,
                possible_loss: Duration::ZERO,
            };
            Step { title, counts: OrderCounts::of(numbers, requests, findings), recovery }
        };
        let loss = evidence.loss(&disaster);
        let rpo_us = targets.rpo_us();
        let mut forced =
            step("lost site, forced", 0..return_us.start, Some(disaster.recovery_us), rpo_us);
        // The log times are exact, but `lost.json` has them only for new orders.
        forced.recovery.loss.span_us = forced.recovery.loss.span_us.max(loss.span_ms * 1_000);
        // An operator keeps clients away from the old site. The drill does not, to see that their orders are listed.
        let returned = step("return, until fenced", return_us.clone(), None, None);
        let planned = step(
            "planned switchover",
            return_us.end..u64::MAX,
            Some(switchover.recovery_us),
            Some(0),
        );
        Report {
            conditions,
            load,
            steps: [forced, returned, planned],
            nodes: args.nodes,
            delay_ms: args.delay,
            orders: requests.count(),
            lag_ms: [50, 99].map(|percent| percentile(&lags_ms, percent)),
            disaster,
            switchover,
            timelines: [disaster, switchover].map(timeline),
            loss,
            checks: evidence.checks(&disaster),
        }
    }

    /// Prints the report, and writes its files. Returns whether the drill has passed, which decides its exit status.
    pub(super) fn publish(&self, files: &[ReportFile], out: &mut dyn Write) -> Result<bool> {
        write!(out, "{}", self.text())?;
        files.iter().try_for_each(|file| self.write(file))?;
        Ok(self.conclusion().is_passed())
    }

    fn conclusion(&self) -> Conclusion {
        if !self.has_kept_guarantees() {
            Conclusion::Violated
        } else if !self.missed().is_empty() {
            Conclusion::MissedTarget
        } else {
            Conclusion::Passed(
                "every lost order is listed, no id was used twice, and every target was met",
            )
        }
    }

    pub(super) fn has_kept_guarantees(&self) -> bool {
        self.violations().is_empty()
    }

    fn violations(&self) -> Vec<String> {
        let mut violations = Vec::new();
        for Check { name, verdict } in &self.checks {
            violations
                .extend(verdict.failures().iter().map(|failure| format!("{name}: {failure}")));
        }
        violations
    }

    fn missed(&self) -> Vec<String> {
        self.steps.iter().flat_map(|step| step.recovery.missed(step.title)).collect()
    }

    fn facts(&self) -> Vec<Fact> {
        let mut facts = self.conditions.facts(Some(&self.load));
        let standby =
            format!("node {}, with {} ms of delay each way", self.nodes + 1, self.delay_ms);
        facts.push(Fact::new("Standby", &standby));
        facts
    }

    fn grid(&self, headings: &[&'static str], cells: fn(&OrderCounts) -> Vec<String>) -> Grid {
        let row = |step: &Step| GridRow {
            title: step.title,
            mark: if step.recovery.is_met() { "good" } else { "late" },
            cells: cells(&step.counts),
        };
        Grid {
            headings: [&["Step"], headings].concat(),
            rows: self.steps.iter().map(row).collect(),
        }
    }

    fn results(&self) -> Grid {
        self.grid(&[], |_| Vec::new()).with_recoveries(self.steps.iter().map(|step| &step.recovery))
    }

    fn clients(&self) -> Grid {
        self.grid(&["Orders", "No response", "Rejected", "p99 latency"], |counts| {
            vec![
                counts.orders.to_string(),
                counts.unknown.to_string(),
                counts.rejected().to_string(),
                time_text(counts.latency_us[1]),
            ]
        })
    }

    fn text(&self) -> String {
        let [median, p99] = self.lag_ms;
        let mut notes = vec![format!(
            "with {} ms of delay each way, the standby's lag was {median} ms (median) and {p99} ms (p99)",
            self.delay_ms
        )];
        let failures = self.violations().into_iter().chain(self.missed());
        notes.extend(failures.map(|line| format!("! {line}")));
        terminal_text(&self.facts(), &self.results(), &notes, &self.conclusion().line(&self.load))
    }

    fn write(&self, file: &ReportFile) -> Result<()> {
        file.write(&match file.format {
            ReportFormat::Html => self.page(),
            ReportFormat::Json => self.document(),
            ReportFormat::Junit => self.suite(),
        })
    }

    fn suite(&self) -> String {
        let case = |Step { title, recovery, .. }: &Step| {
            let outage_ms = recovery.outage_us.unwrap_or(0) / 1_000;
            junit::timed_case(title, outage_ms, &recovery.missed(title))
        };
        let checks = self.checks.iter().map(junit::case_of_check);
        let cases = self.steps.iter().map(case).chain(checks).collect();
        let facts = &self.facts();
        Suite { command: "drill standby", facts, cases, output: self.text(), ..Suite::default() }
            .to_string()
    }

    fn page(&self) -> String {
        let Report { nodes, delay_ms, orders, lag_ms: [median, p99], .. } = self;
        let mut body = self.conclusion().heading(&self.load);
        body += &format!(
            "<dl class=\"totals\">\
             <div><dt>Nodes of the primary<dd>{nodes}</div><div><dt>Delay each way<dd>{delay_ms} ms</div>\
             <div><dt>Lag before the fault, median / p99<dd>{median} / {p99} ms</div><div><dt>Orders<dd>{orders}</div></dl>\n"
        );
        body += &notice("bad", "Violated guarantees", self.violations());
        body += &notice("late", "Missed targets", self.missed());
        body += &format!(
            "<h2>Results</h2>\n{}<dl class=\"notes\">{NOTES}</dl>\n",
            self.results().html()
        );
        body += &fact_list(&self.facts());
        body += &format!(
            "<h2>What the clients saw</h2>\n{}<dl class=\"notes\"><dt>No response<dd>lost.json also lists {} of \
             these orders.</dl>\n<h2>Checks</h2>\n{}",
            self.clients().html(),
            self.loss.unacknowledged,
            html::check_list(&self.checks)
        );
        body += &format!(
            "<h2>Accepted orders and latency</h2>\n<p>Node {} is the second site. The shaded time is the outage.</p>\n",
            nodes + 1
        );
        let [forced, _, planned] = &self.steps;
        for (step, timeline) in [forced, planned].iter().zip(&self.timelines) {
            let outage = time_text(step.recovery.outage_us.unwrap_or(0));
            body += &timeline.html(step.title, &format!("outage {outage}"));
        }
        chart::page("Standby drill", html::STYLE, &body)
    }

    fn document(&self) -> String {
        let [forced, returned, planned] = &self.steps;
        let conclusion = self.conclusion();
        let document = json!({
            "isPassed": conclusion.is_passed(),
            "conclusion": conclusion.line(&self.load),
            "conditions": self.conditions.json(),
            "missed": self.missed(),
            "nodes": self.nodes,
            "delayMs": self.delay_ms,
            "orders": self.orders,
            "lagMs": { "p50": self.lag_ms[0], "p99": self.lag_ms[1] },
            "load": json::load(&self.load),
            "forced": json::with_counts(json!({
                "recovery": forced.recovery.json(),
                "recoveryUs": self.disaster.recovery_us,
                "lostMs": self.loss.span_ms,
                "reportedLagMs": self.disaster.reported_lag_ms,
                "lostWithoutResponse": self.loss.unacknowledged,
                "lostBeforeFence": returned.counts.lost,
            }), &forced.counts),
            "return": json::with_counts(json!({ "recovery": returned.recovery.json() }), &returned.counts),
            "switchover": json::with_counts(json!({
                "recovery": planned.recovery.json(),
                "recoveryUs": self.switchover.recovery_us,
            }), &planned.counts),
            "checks": Vec::from_iter(self.checks.iter().map(json::check)),
        });
        format!("{document:#}\n")
    }
}
