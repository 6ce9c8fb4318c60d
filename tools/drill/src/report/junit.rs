//! The report as JUnit XML: a test case for each kind of fault, one for the logs, and one for each other check.

use html_page::junit::{Case, Status, Suite};

use super::OrderCounts;
use super::summary::{Report, milliseconds};
use crate::recovery::time_text;
use crate::verdict::{Check, Verdict};

pub(super) fn suite(report: &Report, enforce_targets: bool) -> String {
    let mut cases = vec![timed_case("logs", report.seconds * 1_000, &report.violations)];
    for row in &report.rows {
        let mut failures = row.all_missed(enforce_targets);
        failures.extend(row.violations());
        if !row.has_kept_orders() {
            let OrderCounts { lost, twice, denied, .. } = row.counts;
            failures.push(format!("{lost} lost, {twice} twice, {denied} denied and executed"));
        }
        cases.push(timed_case(row.fault.title(), row.first_us[2] / 1_000, &failures));
    }
    if let Some(reason) = report.incompleteness() {
        cases.push(Case::new("all runs", Status::Failed(reason)));
    }
    let slowest = report.rows.iter().map(|row| row.first_us[2]).max().unwrap_or(0);
    let mut summary = format!("slowest first answer: {} ms", milliseconds(slowest));
    let downtime = report.rows.iter().map(|row| row.downtime.total_us).max().unwrap_or(0);
    summary += &format!("; most downtime in a run: {}", time_text(downtime));
    if let Some(shortfall) = report.load.shortfall() {
        summary += &format!("; {shortfall}");
        if enforce_targets {
            cases.push(Case::new("load", Status::Failed(shortfall)));
        }
    }
    let recoveries = report.rows.iter().map(|row| row.recovery.line(row.fault.title()));
    for line in recoveries.chain(report.left_out.iter().cloned()) {
        summary += &format!("\n{line}");
    }
    cases.extend(report.checks.iter().map(case_of_check));
    let facts = &report.facts();
    Suite { command: "drill failover", facts, cases, output: summary, ..Suite::default() }
        .to_string()
}

pub(crate) fn timed_case(name: &str, duration_ms: u64, failures: &[String]) -> Case {
    Case { duration_ms: Some(duration_ms), ..Case::new(name, Status::of_failures(failures)) }
}

pub(crate) fn case_of_check(Check { name, verdict }: &Check) -> Case {
    match verdict {
        Verdict::LeftOut(reason) => Case::new(name, Status::Skipped(reason.clone())),
        _ => Case::new(name, Status::of_failures(verdict.failures())),
    }
}
