//! The text table that is printed at the end of a drill.

use super::summary::{Report, Row, milliseconds};
use crate::fault::FailoverTarget;
use crate::verdict::{Check, Verdict};

/// A column: heading, width, and the text of its cells.
type Column = (&'static str, usize, fn(&Row) -> String);

const TARGET_HEADING: &str = "target ms";
const COLUMNS: [Column; 11] = [
    ("runs", 6, |row| row.runs.to_string()),
    ("p50 ms", 9, |row| milliseconds(row.first_us[0])),
    ("p99 ms", 9, |row| milliseconds(row.first_us[1])),
    ("max ms", 9, |row| milliseconds(row.first_us[2])),
    (TARGET_HEADING, 11, |row| {
        let target = |it: FailoverTarget| format!("{}/{}", it.p50_us / 1_000, it.p99_us / 1_000);
        row.target.map_or_else(|| "-".to_owned(), target)
    }),
    ("lost", 6, |row| row.lost.to_string()),
    ("twice", 7, |row| (row.twice + row.denied).to_string()),
    ("no response", 13, |row| row.unknown.to_string()),
    ("but executed", 14, |row| row.executed.to_string()),
    ("elections", 11, |row| row.elections.to_string()),
    ("downtime budget", 17, |row| {
        format!("{}.{} %", row.budget_share() / 10, row.budget_share() % 10)
    }),
];

pub(crate) fn table(report: &Report, enforce_targets: bool) -> String {
    let Report { nodes, seconds, orders, commands, rows, left_out, checks, .. } = report;
    let columns = || COLUMNS.iter().filter(|it| enforce_targets || it.0 != TARGET_HEADING);
    let mut text = format!("{:<20}", "what happened");
    columns().for_each(|(name, width, _)| text += &format!("{name:>width$}"));
    for row in rows {
        text += &format!("\n{:<20}", row.fault.title());
        columns().for_each(|(_, width, value)| text += &format!("{:>width$}", value(row)));
    }
    let unknown = |count: fn(&Row) -> u64| rows.iter().map(count).sum::<u64>();
    text += &format!(
        "\n\n{orders} orders in {seconds} s on {nodes} {}, {commands} commands in every log.\n\
         ms: from the fault to the first new response.\n\
         downtime budget: the longest failover as a share of the 8.64 s a day that 99.99 % allows.\n",
        if *nodes == 1 { "node" } else { "nodes" },
    );
    let executed = unknown(|row| row.executed);
    let not_executed = unknown(|row| row.not_executed);
    if executed + not_executed > 0 {
        text += &format!(
            "no response: the traders queried these orders, and sent none again. Executed: {executed}. Not executed: \
             {not_executed}.\n"
        );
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
    text += if !report.has_kept_guarantees() {
        "failed: a guarantee was violated\n"
    } else if report.is_interrupted {
        "incomplete: the drill was interrupted; the runs until then violated no guarantee\n"
    } else if missed.is_empty() {
        "passed: no acknowledged order is missing, none was executed twice\n"
    } else {
        "failed: nothing was lost, but it took too long\n"
    };
    text
}
