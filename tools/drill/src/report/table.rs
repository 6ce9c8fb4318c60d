//! The text table that is printed at the end of a drill.

use cli_support::text::count;

use super::summary::{Report, Row, milliseconds};
use crate::fault::FailoverTarget;
use crate::verdict::{Check, Verdict};

/// A column: heading, width, and the text of its cells.
type Column = (&'static str, usize, fn(&Row) -> String);

const P99_HEADING: &str = "p99 ms";
const TARGET_HEADING: &str = "target ms";
const DENIED_HEADING: &str = "rejected but executed";
const UNCHECKED_HEADING: &str = "unchecked";
const COLUMNS: [Column; 14] = [
    ("runs", 6, |row| row.runs.to_string()),
    ("p50 ms", 9, |row| milliseconds(row.first_us[0])),
    (P99_HEADING, 9, |row| milliseconds(row.first_us[1])),
    ("max ms", 9, |row| milliseconds(row.first_us[2])),
    (TARGET_HEADING, 11, |row| {
        let target = |it: FailoverTarget| format!("{}/{}", it.p50_us / 1_000, it.p99_us / 1_000);
        row.target.map_or_else(|| "-".to_owned(), target)
    }),
    ("lost", 8, |row| row.counts.lost.to_string()),
    ("twice", 7, |row| row.counts.twice.to_string()),
    (DENIED_HEADING, 23, |row| row.counts.denied.to_string()),
    (UNCHECKED_HEADING, 11, |row| row.counts.unchecked.to_string()),
    ("no response", 13, |row| row.counts.unknown.to_string()),
    ("but executed", 14, |row| row.counts.executed.to_string()),
    ("elections", 11, |row| row.elections.to_string()),
    ("downtime ms", 13, |row| milliseconds(row.downtime.total_us)),
    ("downtime budget", 17, |row| {
        format!("{}.{} %", row.budget_share() / 10, row.budget_share() % 10)
    }),
];

const CLIENT_COLUMNS: [Column; 7] = [
    ("orders", 10, |row| row.counts.orders.to_string()),
    ("rejected", 10, |row| row.counts.rejected().to_string()),
    ("latency p50 ms", 16, |row| milliseconds(row.counts.latency_us[0])),
    ("p99 ms", 10, |row| milliseconds(row.counts.latency_us[1])),
    ("max ms", 10, |row| milliseconds(row.counts.latency_us[2])),
    ("backlog ms", 14, |row| {
        row.backlog_us.map_or_else(|| "not answered".to_owned(), milliseconds)
    }),
    ("node ready ms", 15, |row| row.ready_us.map_or_else(|| "-".to_owned(), milliseconds)),
];

fn format_rows(heading: &str, columns: &[Column], rows: &[Row]) -> String {
    let mut text = format!("{heading:<20}");
    columns.iter().for_each(|(name, width, _)| text += &format!("{name:>width$}"));
    for row in rows {
        text += &format!("\n{:<20}", row.fault.title());
        // The space keeps a long number apart from the one before it.
        columns
            .iter()
            .for_each(|(_, width, value)| text += &format!(" {:>1$}", value(row), width - 1));
    }
    text + "\n\n"
}

pub(crate) fn table(report: &Report, enforce_targets: bool) -> String {
    let Report { nodes, seconds, load, total, commands, rows, left_out, checks, .. } = report;
    let mut columns = COLUMNS.to_vec();
    columns.retain(|(name, ..)| enforce_targets || *name != TARGET_HEADING);
    columns.retain(|(name, ..)| enforce_targets || report.has_p99() || *name != P99_HEADING);
    columns.retain(|(name, ..)| total.denied > 0 || *name != DENIED_HEADING);
    columns.retain(|(name, ..)| total.unchecked > 0 || *name != UNCHECKED_HEADING);
    let mut text = format_rows("what happened", &columns, rows);
    text += &format_rows("what clients saw", &CLIENT_COLUMNS, rows);
    text += &format!(
        "{} orders in {seconds} s on {} and {}, {commands} commands in every log.\n\
         p50 and max in the first table: from the fault to the first new response.\n\
         downtime: all times of the worst run in which no node served an order. The budget of 99.99 % is 8.64 s a day.\n\
         backlog: from the fault until the waiting orders were answered, and no response was 100 ms late.\n",
        total.orders,
        count(*nodes, "node"),
        count(load.symbols, "symbol"),
    );
    if total.unknown > 0 {
        text += &format!(
            "no response: the traders sent none of these orders again. Executed: {}. Not executed: {}.\n",
            total.executed, total.not_executed,
        );
    }
    if total.rejected() > 0 {
        text += &format!("rejected: {}.\n", total.rejections_text());
    }
    left_out.iter().for_each(|line| text += &format!("{line}\n"));
    for Check { name, verdict } in checks {
        text += &match verdict {
            Verdict::Failed(_) => format!("check of {name}: failed\n"),
            Verdict::Passed(detail) | Verdict::LeftOut(detail) => {
                format!("check of {name}: {}: {detail}\n", verdict.as_str())
            }
        };
    }
    let missed = if enforce_targets { report.missed() } else { Vec::new() };
    for line in report.all_violations().iter().chain(&missed) {
        text += &format!("! {line}\n");
    }
    let result = if !report.has_kept_guarantees() {
        "failed: a guarantee was violated".to_owned()
    } else if let Some(reason) = report.incompleteness() {
        format!("incomplete: {reason}; what was checked violated no guarantee")
    } else if missed.is_empty() {
        "passed: no acknowledged order is missing, none was executed twice".to_owned()
    } else {
        "failed: nothing was lost, but it took too long".to_owned()
    };
    match load.shortfall() {
        Some(shortfall) => format!("{text}{result}; {shortfall}\n"),
        None => format!("{text}{result}\n"),
    }
}
