//! The report as JUnit XML: a test case for each kind of fault, one for the logs, and one for each other check.

use html_page::escaped;

use super::OrderCounts;
use super::summary::{Report, milliseconds};
use crate::verdict::{Check, Verdict};

pub(super) fn suite(report: &Report, enforce_targets: bool) -> String {
    let mut cases = vec![("logs".to_owned(), report.seconds * 1_000, report.violations.clone())];
    for row in &report.rows {
        let mut failures = if enforce_targets { row.missed() } else { Vec::new() };
        failures.extend(row.violations());
        if !row.has_passed() {
            let OrderCounts { lost, twice, denied, .. } = row.counts;
            failures.push(format!("{lost} lost, {twice} twice, {denied} denied and executed"));
        }
        cases.push((row.fault.title().to_owned(), row.first_us[2] / 1_000, failures));
    }
    if let Some(reason) = report.incompleteness() {
        cases.push(("all runs".to_owned(), 0, vec![reason]));
    }
    let slowest = report.rows.iter().map(|row| row.first_us[2]).max().unwrap_or(0);
    let mut summary = format!("slowest first answer: {} ms", milliseconds(slowest));
    let downtime = report.rows.iter().map(|row| row.downtime.total_us).max().unwrap_or(0);
    summary += &format!("; most downtime in a run: {} ms", milliseconds(downtime));
    if let Some(shortfall) = report.load.shortfall() {
        summary += &format!("; {shortfall}");
        if enforce_targets {
            cases.push(("load".to_owned(), 0, vec![shortfall]));
        }
    }
    document("outcry drill failover", cases, &report.checks, &summary)
}

pub(crate) fn of_checks(name: &str, checks: &[Check], summary: &str) -> String {
    document(name, Vec::new(), checks, summary)
}

/// Each case has its name, its time in milliseconds, and its failures.
fn document(
    suite: &str,
    mut cases: Vec<(String, u64, Vec<String>)>,
    checks: &[Check],
    summary: &str,
) -> String {
    let mut skipped = Vec::new();
    for Check { name, verdict } in checks {
        match verdict {
            Verdict::LeftOut(reason) => skipped.push((name, escaped(reason))),
            _ => cases.push(((*name).to_owned(), 0, verdict.failures().to_vec())),
        }
    }
    let failed = cases.iter().filter(|(_, _, failures)| !failures.is_empty()).count();
    let mut text = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <testsuite name=\"{suite}\" tests=\"{}\" failures=\"{failed}\">\n",
        cases.len() + skipped.len()
    );
    for (name, time_ms, failures) in cases {
        // Seconds with three decimals.
        let time = format!("{}.{:03}", time_ms / 1_000, time_ms % 1_000);
        text += &format!("  <testcase name=\"{}\" time=\"{time}\"", escaped(&name));
        if failures.is_empty() {
            text += "/>\n";
            continue;
        }
        let message = escaped(&failures.join("\n"));
        text += &format!(">\n    <failure>{message}</failure>\n  </testcase>\n");
    }
    for (name, reason) in skipped {
        text += &format!(
            "  <testcase name=\"{name}\">\n    <skipped message=\"{reason}\"/>\n  </testcase>\n"
        );
    }
    text + &format!("  <system-out>{}</system-out>\n</testsuite>\n", escaped(summary))
}
