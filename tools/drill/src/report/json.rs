//! The report as JSON.

use serde_json::{Value, json};

use super::summary::{Report, Row};
use super::{OrderCounts, Timeline};
use crate::traders::Load;
use crate::verdict::Check;

pub(super) fn document(report: &Report, enforce_targets: bool) -> String {
    let conclusion = report.conclusion(enforce_targets);
    let document = json!({
        "isPassed": conclusion.is_passed(),
        "conclusion": conclusion.line(&report.load),
        "conditions": report.conditions.json(),
        "powerFailureLimits": report.power_limits(),
        "isComplete": report.incompleteness().is_none(),
        "nodes": report.nodes,
        "seconds": report.seconds,
        "orders": report.total.orders,
        "load": load(&report.load),
        "commands": report.commands,
        "faults": report.rows.iter().map(fault).collect::<Vec<_>>(),
        "broken": report.all_violations(),
        "checks": report.checks.iter().map(check).collect::<Vec<_>>(),
        "missed": report.all_missed(enforce_targets),
        "missedWithAims": report.all_missed(true),
        "leftOut": report.left_out,
    });
    format!("{document:#}\n")
}

pub(crate) fn check(Check { name, verdict }: &Check) -> Value {
    json!({ "name": name, "result": verdict.as_str(), "details": verdict.details() })
}

pub(crate) fn load(load: &Load) -> Value {
    json!({
        "requested": load.requested,
        "reached": load.reached,
        "isReached": load.shortfall().is_none(),
        "pausedSeconds": load.paused_seconds,
        "symbols": load.symbols,
        "suggested": load.suggested,
    })
}

/// Adds the counts to the object of a row.
pub(crate) fn with_counts(mut row: Value, counts: &OrderCounts) -> Value {
    let OrderCounts { unknown, executed, not_executed, latency_us: [p50, p99, max], .. } = counts;
    row["orders"] = counts.orders.into();
    row["lost"] = counts.lost.into();
    row["executedTwice"] = counts.twice.into();
    row["deniedAndExecuted"] = counts.denied.into();
    row["unchecked"] = counts.unchecked.into();
    row["unknown"] = json!({ "all": unknown, "executed": executed, "notExecuted": not_executed });
    row["rejected"] = json!({ "all": counts.rejected(), "byCode": counts.rejections });
    row["latencyUs"] = json!({ "p50": p50, "p99": p99, "max": max });
    row
}

pub(crate) fn fault(row: &Row) -> Value {
    let [p50, p99, max] = row.first_us;
    let fields = json!({
        "fault": row.fault.title(),
        "runs": row.runs,
        "recovery": row.recovery.json(),
        "firstAnswerUs": { "p50": p50, "p99": p99, "max": max },
        "aimUs": row.target.map(|aim| json!({ "p50": aim.p50_us, "p99": aim.p99_us })),
        "downtimeUs": row.downtime.total_us,
        "longestOutageUs": row.downtime.longest_us,
        "usualWaitUs": row.usual_wait_us,
        "elections": row.elections,
        "longestWaitUs": row.wait_us,
        "longestWaitCutOffUs": row.cut_off_us,
        "longestReturnUs": row.return_us,
        "longestBacklogUs": row.backlog_us,
        "longestReadyUs": row.ready_us,
        "slowestRun": timeline(&row.slowest),
    });
    with_counts(fields, &row.counts)
}

fn timeline(timeline: &Timeline) -> Value {
    json!({
        "intervalUs": timeline.bar_us,
        "faultInterval": timeline.signal_bar,
        "longestLatencyUs": timeline.latencies_us,
        "failedOrders": timeline.failures,
        "outageUs": timeline.outages_by_bar_us,
    })
}
