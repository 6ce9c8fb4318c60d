//! The report as JSON.

use serde_json::{Value, json};

use super::summary::{Report, Row};
use crate::verdict::Check;

pub(super) fn document(report: &Report, enforce_targets: bool) -> String {
    let missed = report.missed();
    let document = json!({
        "isPassed": report.has_passed() && (missed.is_empty() || !enforce_targets),
        "isComplete": !report.is_interrupted,
        "nodes": report.nodes,
        "seconds": report.seconds,
        "orders": report.orders,
        "commands": report.commands,
        "faults": report.rows.iter().map(fault).collect::<Vec<_>>(),
        "broken": report.all_violations(),
        "checks": report.checks.iter().map(check).collect::<Vec<_>>(),
        "missed": missed,
        "leftOut": report.left_out,
    });
    format!("{document:#}\n")
}

pub(crate) fn check(Check { name, verdict }: &Check) -> Value {
    json!({ "name": name, "result": verdict.as_str(), "details": verdict.details() })
}

fn fault(row: &Row) -> Value {
    let [p50, p99, max] = row.first_us;
    json!({
        "fault": row.fault.title(),
        "runs": row.runs,
        "firstAnswerUs": { "p50": p50, "p99": p99, "max": max },
        "aimUs": row.target.map(|aim| json!({ "p50": aim.p50_us, "p99": aim.p99_us })),
        "orders": row.orders,
        "lost": row.lost,
        "executedTwice": row.twice,
        "deniedAndExecuted": row.denied,
        "unknown": { "all": row.unknown, "executed": row.executed, "notExecuted": row.not_executed },
        "elections": row.elections,
        "longestWaitUs": row.wait_us,
        "longestWaitCutOffUs": row.cut_off_us,
        "longestReturnUs": row.return_us,
    })
}
