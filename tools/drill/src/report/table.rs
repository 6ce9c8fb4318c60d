//! The table of results, and the text around it that is printed at the end of a drill.

use html_page::Fact;

use super::grid::{Grid, GridRow};
use super::summary::{Report, Row};
use crate::fault::FailoverTarget;
use crate::recovery::time_text;
use crate::verdict::{Check, Verdict};

/// A heading, and the text of its cells.
pub(super) type Column = (&'static str, fn(&Row) -> String);

const RUNS: Column = ("Runs", |row| row.runs.to_string());
const MEDIAN: Column = ("Median failover", |row| time_text(row.first_us[0]));
const P99: Column = ("p99 failover", |row| time_text(row.first_us[1]));
const DOWNTIME: Column = ("Downtime", |row| time_text(row.downtime.total_us));
const AIM: Column = ("Aim, median / p99", |row| {
    let text = |aim: FailoverTarget| format!("{} / {} ms", aim.p50_us / 1_000, aim.p99_us / 1_000);
    row.target.map_or_else(|| "none".to_owned(), text)
});

pub(crate) fn table(report: &Report, enforce_targets: bool) -> String {
    let mut notes = report.left_out.clone();
    for Check { name, verdict } in &report.checks {
        if let Verdict::LeftOut(reason) = verdict {
            notes.push(format!("the check of {name} is left out: {reason}"));
        }
    }
    let failures = report.all_violations().into_iter().chain(report.all_missed(enforce_targets));
    notes.extend(failures.map(|line| format!("! {line}")));
    let facts = report.conditions.facts(Some(&report.load));
    let verdict = report.conclusion(enforce_targets).line(&report.load);
    terminal_text(&facts, &results(report, enforce_targets), &notes, &verdict)
}

/// What a drill prints. The verdict is last, where a script finds it.
pub(crate) fn terminal_text(
    facts: &[Fact],
    results: &Grid,
    notes: &[String],
    verdict: &str,
) -> String {
    let mut text = heading_lines(facts);
    text += &format!("\n{}\n", results.text());
    for note in notes {
        text += &format!("{note}\n");
    }
    format!("{text}{verdict}\n")
}

/// The facts that a terminal shows.
pub(crate) fn heading_lines(facts: &[Fact]) -> String {
    let shown =
        facts.iter().filter(|fact| ["Cluster", "Nodes", "Build", "Load"].contains(&fact.name));
    shown.map(|fact| format!("{}: {}\n", fact.name, fact.text)).collect()
}

/// The results without the failover times and the RPO, for a drill that allows no loss.
pub(crate) fn outage_grid(report: &Report) -> Grid {
    let columns: [Column; 6] = [
        RUNS,
        DOWNTIME,
        ("Outage", |row| time_text(row.downtime.longest_us)),
        ("RTO", |row| time_text(row.recovery.rto_us)),
        ("Lost orders", |row| row.counts.lost.to_string()),
        ("Targets", |row| row.recovery.verdict().to_owned()),
    ];
    grid(report, &columns, false)
}

/// Each fault's outage and loss beside their targets.
pub(super) fn results(report: &Report, enforce_targets: bool) -> Grid {
    let mut columns = vec![RUNS, MEDIAN];
    if enforce_targets || report.has_p99() {
        columns.push(P99);
    }
    if enforce_targets {
        columns.push(AIM);
    }
    columns.push(DOWNTIME);
    let recoveries = report.rows.iter().map(|row| &row.recovery);
    grid(report, &columns, enforce_targets).with_recoveries(recoveries)
}

pub(super) fn grid(report: &Report, columns: &[Column], enforce_targets: bool) -> Grid {
    let row = |row: &Row| GridRow {
        title: row.fault.title(),
        mark: mark(row, enforce_targets),
        cells: columns.iter().map(|(_, cell)| cell(row)).collect(),
    };
    Grid {
        headings: ["Fault"].into_iter().chain(columns.iter().map(|(name, _)| *name)).collect(),
        rows: report.rows.iter().map(row).collect(),
    }
}

fn mark(row: &Row, enforce_targets: bool) -> &'static str {
    if !row.has_kept_orders() || !row.violations().is_empty() {
        "bad"
    } else if !row.all_missed(enforce_targets).is_empty() {
        "late"
    } else if row.counts.unchecked > 0 {
        "plain"
    } else {
        "good"
    }
}
