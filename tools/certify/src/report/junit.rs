//! The report as JUnit XML: a test case for each run of a scenario. Only a pass appears as passed.

use bot_runner::problems;
use bot_runner::run_files::kept_text;
use html_page::junit::{self, Case, Suite};

use super::summary::Report;
use crate::judge::Outcome;
use crate::verdict::{Status, Verdict};

pub(super) fn suite(report: &Report) -> String {
    let mut cases = Vec::from_iter(report.verdicts.iter().map(|verdict| case(report, verdict)));
    let has_error = cases.iter().any(|case| matches!(case.status, junit::Status::Error(_)));
    // A reader of the file alone must not take an empty or interrupted run for a good one.
    if report.status() == Status::Inconclusive && (!has_error || report.void_reason.is_some()) {
        cases.push(Case::new("run", junit::Status::Error(report.conclusion())));
    }
    let mut notes = problems::lines(&report.problems);
    notes.extend(report.run_files.as_deref().map(kept_text));
    let suite = Suite {
        command: "certify",
        duration_ms: Some(report.duration),
        facts: &report.facts,
        cases,
        error_output: notes.join("\n"),
        ..Suite::default()
    };
    suite.to_string()
}

fn case(report: &Report, verdict: &Verdict) -> Case {
    let summary = format!("{}: {}", verdict.outcome.as_str(), verdict.headline());
    let again = &verdict.again;
    let is_failure = verdict.outcome == Outcome::Failed
        || report.is_strict && verdict.outcome == Outcome::Unclear && !verdict.is_broken;
    let status = if verdict.outcome == Outcome::Passed {
        junit::Status::Passed
    } else if is_failure {
        let further = verdict.further_evidence();
        let further = String::from_iter(further.iter().map(|line| format!("{line}\n")));
        junit::Status::Failed(format!("{summary}\n{further}again: {again}"))
    } else if verdict.is_broken {
        junit::Status::Error(format!("{summary}\nagain: {again}"))
    } else {
        junit::Status::Skipped(summary)
    };
    Case {
        name: report.name(verdict),
        duration_ms: Some(verdict.duration),
        status,
        output: verdict.output.iter().map(|(_, line)| format!("{line}\n")).collect(),
    }
}
