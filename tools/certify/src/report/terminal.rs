//! The lines that a run prints.

use cli_support::text::one_line;

use super::summary::{OUTCOMES, Report};
use crate::catalog::CALM;
use crate::judge::Outcome;
use crate::scenario::Scenario;
use crate::text::duration;
use crate::verdict::Verdict;

const NAME_WIDTH: usize = 19;
const SEED_WIDTH: usize = 9;
const OUTCOME_WIDTH: usize = 10;
const LINE_LENGTH_MAX: usize = 2_000;

pub(crate) fn list(scenarios: &[Scenario]) -> String {
    let line = |it: &Scenario| {
        format!("{:NAME_WIDTH$} {}\n", it.name, one_line(&it.about, LINE_LENGTH_MAX))
    };
    scenarios.iter().map(line).collect()
}

/// The verdict in one line. Details follow for a mistake, and for `calm`.
pub(crate) fn verdict(report: &Report, verdict: &Verdict) -> String {
    let mut lines = vec![verdict.headline()];
    lines.extend(verdict.further_evidence());
    if verdict.scenario == CALM {
        lines.extend(
            verdict.expectations.map(|all| format!("every run is checked with --expect {all}")),
        );
        lines.extend(verdict.notes.iter().cloned());
    }
    if verdict.outcome == Outcome::Unclear && !verdict.is_broken && !verdict.needed.is_empty() {
        lines.push(format!("a pass needs: {}", verdict.needed));
    }
    if verdict.outcome >= Outcome::Unclear {
        lines.push(format!("again: {}", verdict.again));
        let folders = [verdict].into_iter().chain(&verdict.other_runs).flat_map(|run| &run.folder);
        lines.extend(folders.map(|folder| format!("kept: {}", folder.display())));
    }
    let width = name_width(report);
    let mut start =
        format!("{:width$} {:OUTCOME_WIDTH$}", report.name(verdict), verdict.outcome.as_str());
    let indented = |line: &String| {
        let start = std::mem::replace(&mut start, " ".repeat(width + 1 + OUTCOME_WIDTH));
        format!("{start} {}\n", one_line(line, LINE_LENGTH_MAX))
    };
    lines.iter().map(indented).collect()
}

pub(crate) fn summary(report: &Report) -> String {
    let counts = OUTCOMES.map(|it| format!("{} {}", report.count(it), it.as_str().to_lowercase()));
    let time = duration(report.duration / 1_000 * 1_000);
    let failure = report.first_failure().filter(|_| report.has_several_seeds);
    let again =
        failure.map(|it| format!("first failure: {}\n", one_line(&it.again, LINE_LENGTH_MAX)));
    format!(
        "\n{}{}{} ({}; {time})\n{}",
        kind_table(report),
        String::from_iter(report.remarks().into_iter().map(|remark| remark + "\n")),
        report.conclusion(),
        counts.join(", "),
        again.unwrap_or_default()
    )
}

fn kind_table(report: &Report) -> String {
    let rows = report.kind_rows();
    if rows.is_empty() {
        return String::new();
    }
    let line = |name: &str, cells: Vec<String>| {
        let cells: String = cells.iter().map(|it| format!(" {it:OUTCOME_WIDTH$}")).collect();
        format!("{name:width$}{}\n", cells.trim_end(), width = name_width(report))
    };
    let mut table = line("", report.used_kinds().iter().map(|it| it.name()).collect());
    for (name, cells) in rows {
        table += &line(
            &name,
            cells.iter().map(|it| it.map_or("-", Outcome::as_str).to_owned()).collect(),
        );
    }
    format!("{}\n\n", (table + &report.unused_kinds()).trim_end())
}

const fn name_width(report: &Report) -> usize {
    NAME_WIDTH + if report.has_several_seeds { SEED_WIDTH } else { 0 }
}
