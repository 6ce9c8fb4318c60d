//! The report as JUnit XML: a test case for each run of a scenario. Only a pass appears as passed.

use super::summary::Report;
use crate::judge::Outcome;
use crate::text::Millis;
use crate::verdict::{Status, Verdict};
use html_page::escaped;

pub(super) fn suite(report: &Report) -> String {
    let mut cases: Vec<String> = report.verdicts.iter().map(|it| case(report, it)).collect();
    let mut errors = report.verdicts.iter().filter(|it| it.is_broken).count();
    let failures = report.verdicts.iter().filter(|it| is_failure(report, it)).count();
    let skipped = report.verdicts.len() - report.count(Outcome::Passed) - failures - errors;
    // A reader of the file alone must not take an empty or interrupted run for a good one.
    if report.status() == Status::Inconclusive && errors == 0 {
        errors = 1;
        let message = escaped(&report.conclusion());
        cases.push(format!(
            "  <testcase classname=\"certify\" name=\"run\"><error message=\"{message}\"/></testcase>\n"
        ));
    }
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuite name=\"outcry certify\" tests=\"{}\" \
         failures=\"{}\" errors=\"{errors}\" skipped=\"{skipped}\" time=\"{}\">\n{}</testsuite>\n",
        cases.len(),
        failures,
        seconds(report.duration),
        cases.concat()
    )
}

fn is_failure(report: &Report, verdict: &Verdict) -> bool {
    verdict.outcome == Outcome::Failed
        || report.is_strict && verdict.outcome == Outcome::Unclear && !verdict.is_broken
}

fn case(report: &Report, verdict: &Verdict) -> String {
    let message = escaped(&format!("{}: {}", verdict.outcome.as_str(), verdict.headline()));
    let again = escaped(&verdict.again);
    let further =
        String::from_iter(verdict.further_evidence().iter().map(|line| escaped(line) + "\n"));
    let result = match verdict.outcome {
        Outcome::Passed => String::new(),
        _ if is_failure(report, verdict) => {
            format!("    <failure message=\"{message}\">{further}again: {again}</failure>\n")
        }
        _ if verdict.is_broken => {
            format!("    <error message=\"{message}\">again: {again}</error>\n")
        }
        _ => format!("    <skipped message=\"{message}\"/>\n"),
    };
    let output: String = verdict.output.iter().map(|it| escaped(&it.1) + "\n").collect();
    format!(
        "  <testcase classname=\"certify\" name=\"{}\" time=\"{}\">\n{result}    \
         <system-out>{output}</system-out>\n  </testcase>\n",
        escaped(&report.name(verdict)),
        seconds(verdict.duration)
    )
}

fn seconds(ms: Millis) -> String {
    format!("{}.{:03}", ms / 1_000, ms % 1_000)
}
