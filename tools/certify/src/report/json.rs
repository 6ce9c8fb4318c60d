//! The report as JSON.

use bot_runner::blocked;
use serde_json::{Value, json};

use super::summary::Report;
use crate::verdict::Verdict;

pub(super) fn document(report: &Report) -> String {
    let mut document = json!({
        "isPassed": report.is_clean(),
        "exitStatus": report.status() as u8,
        "conclusion": report.conclusion(),
        "remarks": report.remarks(),
        "problems": report.problems,
        "unreachable": blocked::hosts(&report.problems),
        "runFiles": report.run_files.as_ref().map(|folder| folder.to_string_lossy()),
        "command": report.command,
        "durationMs": report.duration,
        "scenarios": report.verdicts.iter().map(scenario).collect::<Vec<_>>(),
    });
    for (name, value) in &report.json_fields {
        document[*name] = value.clone();
    }
    format!("{document:#}\n")
}

fn scenario(verdict: &Verdict) -> Value {
    let checks = verdict.findings.iter().map(|(check, it)| {
        let outcome = it.outcome.as_str().to_lowercase();
        json!({ "check": check, "verdict": outcome, "evidence": it.evidence, "entry": it.entry })
    });
    let kinds = verdict.kinds.iter().filter_map(|(kind, it)| {
        let it = it.as_ref()?;
        Some(json!({ "kind": kind, "verdict": it.outcome.as_str().to_lowercase(), "evidence": it.evidence }))
    });
    json!({
        "name": verdict.scenario,
        "seed": verdict.seed,
        "verdict": verdict.outcome.as_str().to_lowercase(),
        "evidence": verdict.evidence,
        "passNeeds": verdict.needed,
        "expect": verdict.expectations,
        "kind": verdict.kind,
        "kinds": kinds.collect::<Vec<_>>(),
        "otherRuns": verdict.other_runs.iter().map(scenario).collect::<Vec<_>>(),
        "again": verdict.again,
        "durationMs": verdict.duration,
        "checks": checks.collect::<Vec<_>>(),
        "notes": verdict.notes,
        "folder": verdict.folder.as_ref().map(|it| it.to_string_lossy()),
        "timeline": verdict.timeline,
        "output": verdict.output.iter().map(|it| &it.1).collect::<Vec<_>>(),
    })
}
