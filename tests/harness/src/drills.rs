//! Runs `outcry drill failover` or `outcry drill standby`, and judges it in a way that the machine's speed cannot change.
//!
//! The drill may miss a limit on time, if it says so everywhere. Any other failure fails the test. The unit tests of
//! the crate `drill` check the limits, and `cargo xtask bench cluster` the real times.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::child::command;

/// The daily downtime that 99.99 % allows.
const BUDGET_US: u64 = 8_640_000;

/// Returns the JSON report. The drill must not have `--aims` or `--rpo`.
pub fn run_drill(drill: &mut Command) -> Value {
    let has_rto = drill.get_args().any(|word| word.to_string_lossy().starts_with("--rto"));
    let folder = tempfile::tempdir().unwrap();
    let files = ["report.json", "report.html"].map(|name| folder.path().join(name));
    for file in &files {
        drill.arg("--report").arg(file);
    }
    let ended = drill.output().unwrap();
    let printed = String::from_utf8(ended.stdout).unwrap();
    // The test's output is shown if it fails.
    let progress = String::from_utf8_lossy(&ended.stderr);
    println!("{progress}{printed}");
    assert!(!progress.contains("WARN"), "the drill warns of its own faults");
    let [document, page] = files.map(|file| fs::read_to_string(file).expect("no report"));
    let report: Value = serde_json::from_str(&document).unwrap();

    assert_guarantees(&report);
    let mut is_in_time = true;
    for (title, row) in rows(&report) {
        let is_met = meets_limits(row, has_rto);
        assert_row_says(is_met, title, row, &printed);
        is_in_time &= is_met;
    }
    let (status, verdict, heading) = if is_in_time {
        (0, "passed: ", ">Passed<")
    } else {
        (1, "failed: a target was missed", ">Failed<")
    };
    let last_line = printed.lines().last().unwrap();
    assert_eq!(ended.status.code(), Some(status));
    assert!(last_line.starts_with(verdict), "{last_line}");
    assert_eq!(report["conclusion"], last_line);
    assert_eq!(report["isPassed"], is_in_time);
    assert!(page.contains(heading), "the page lacks {heading}");
    report
}

/// This program, with temporary files in `folder`.
pub fn outcry(folder: &Path, arguments: &[&str]) -> Command {
    let mut command = command(arguments);
    command.env("TMPDIR", folder).stdin(Stdio::null());
    command
}

/// The result of one of the report's other checks.
pub fn result_of<'a>(report: &'a Value, check: &str) -> Option<&'a str> {
    report["checks"].as_array()?.iter().find(|it| it["name"] == check)?["result"].as_str()
}

/// The rows of the table, with their titles.
fn rows(report: &Value) -> Vec<(&str, &Value)> {
    if let Some(faults) = report["faults"].as_array() {
        assert!(!faults.is_empty());
        return faults.iter().map(|row| (row["fault"].as_str().unwrap(), row)).collect();
    }
    vec![
        ("lost site, forced", &report["forced"]),
        ("return, until fenced", &report["return"]),
        ("planned switchover", &report["switchover"]),
    ]
}

fn assert_guarantees(report: &Value) {
    for check in report["checks"].as_array().unwrap() {
        assert_ne!(check["result"], "failed", "{check}");
    }
    if report.get("faults").is_some() {
        assert_eq!(report["broken"], Value::Array(Vec::new()));
        assert_eq!(report["isComplete"], true);
    }
    for (title, row) in rows(report) {
        for count in ["executedTwice", "deniedAndExecuted", "unchecked"] {
            assert_eq!(row[count], 0, "{title}: {count}");
        }
        // A lost site takes its last orders with it. The check `lost.json` shows that each of them is listed.
        if !["lost site, forced", "return, until fenced"].contains(&title) {
            assert_eq!(row["lost"], 0, "{title}: lost");
        }
    }
}

/// Compares the times that the drill has measured with their limits.
fn meets_limits(row: &Value, has_rto: bool) -> bool {
    let rto_us = row["recovery"]["rtoUs"].as_u64().unwrap();
    // The return of a lost site has no outage, and only a fault has a sum.
    let outage_us = row["recovery"]["outageUs"].as_u64().unwrap_or(0);
    let downtime_us = row["downtimeUs"].as_u64().unwrap_or(0);
    if has_rto {
        return outage_us <= rto_us;
    }
    assert_eq!(rto_us, BUDGET_US);
    outage_us <= BUDGET_US && downtime_us <= BUDGET_US
}

fn assert_row_says(is_met: bool, title: &str, row: &Value, printed: &str) {
    assert_eq!(row["recovery"]["isMet"], is_met, "{title}");
    let line = printed.lines().find(|line| line.starts_with(title)).expect(title);
    assert!(line.ends_with(if is_met { " met" } else { " missed" }), "{line}");
    let figures = [&row["recovery"]["outageUs"], &row["downtimeUs"]];
    for time_us in figures.into_iter().filter_map(Value::as_u64) {
        assert!(line.contains(&format!(" {} ", time_text(time_us))), "{time_us} us: {line}");
    }
    assert_eq!(printed.contains(&format!("\n! {title}: the outage")), !is_met, "{title}");
}

/// A time as the table shows it, rounded up.
fn time_text(time_us: u64) -> String {
    let tenths_of_ms = time_us.div_ceil(100);
    let hundredths_of_s = time_us.div_ceil(10_000);
    match time_us {
        0 => "0".to_owned(),
        1..1_000_000 => format!("{}.{} ms", tenths_of_ms / 10, tenths_of_ms % 10),
        _ => format!("{}.{:02} s", hundredths_of_s / 100, hundredths_of_s % 100),
    }
}
