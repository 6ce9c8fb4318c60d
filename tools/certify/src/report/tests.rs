//! Tests of every report format on one small run.

use serde_json::Value;

use super::{Report, html, json, junit, terminal};
use crate::judge::{Check, Outcome};
use crate::timeline::Row;
use crate::verdict::Verdict;

const HOSTILE: &str = "</pre><script>\"a\" & \u{1b}[2J\u{202e}\u{ffff}";

fn report(outcomes: &[Outcome]) -> Report {
    let text = || HOSTILE.to_owned();
    let verdict = |&outcome| Verdict {
        scenario: "slow".to_owned(),
        about: text(),
        outcome,
        evidence: text(),
        findings: vec![(Check::Twice, outcome.because(text()))],
        notes: vec![text()],
        timeline: vec![Row { happened: text(), sent: text(), told: text(), ..Row::default() }],
        output: vec![(1, text())],
        again: text(),
        ..Verdict::default()
    };
    let verdicts = outcomes.iter().map(verdict).collect();
    Report {
        command: text(),
        verdicts,
        planned: outcomes.len(),
        duration: 1_500,
        ..Report::default()
    }
}

#[test]
fn what_a_bot_prints_or_sends_stays_text() {
    let report = report(&[Outcome::Failed, Outcome::Unclear]);
    for markup in [html::page(&report), junit::suite(&report)] {
        assert!(
            markup.contains(
                "&lt;/pre&gt;&lt;script&gt;&quot;a&quot; &amp; \u{fffd}[2J\u{fffd}\u{fffd}"
            )
        );
        assert!(
            !markup.contains("<script") && !markup.contains(['\u{1b}', '\u{202e}', '\u{ffff}'])
        );
    }
    assert!(!terminal::verdict(&report, &report.verdicts[0]).contains('\u{1b}'));
    let document: Value = serde_json::from_str(&json::document(&report)).unwrap();
    assert_eq!(document["scenarios"][0]["output"][0], HOSTILE);
}

#[test]
fn no_format_shows_a_run_as_passed_in_which_nothing_passed() {
    use Outcome::{Failed, NotTried, Passed, Unclear};
    for (outcomes, status, word, counts) in [
        ([Passed, NotTried], 0, "Passed", r#"failures="0" errors="0" skipped="1""#),
        ([Passed, Failed], 1, "Failed", r#"failures="1" errors="0" skipped="0""#),
        ([Unclear, NotTried], 2, "Inconclusive", r#"failures="0" errors="1" skipped="2""#),
    ] {
        let report = report(&outcomes);
        let document: Value = serde_json::from_str(&json::document(&report)).unwrap();
        assert_eq!(
            (&document["exitStatus"], &document["isPassed"]),
            (&status.into(), &(status == 0).into())
        );
        assert!(html::page(&report).contains(&format!("\">{word}</p>")), "{outcomes:?}");
        assert!(junit::suite(&report).contains(counts), "{outcomes:?}");
    }
}

#[test]
fn an_unclear_scenario_is_never_a_clean_result_and_fails_a_strict_run() {
    for (is_strict, status, word, failures) in [(false, 0, "Unclear", 0), (true, 1, "Failed", 1)] {
        let report = Report { is_strict, ..report(&[Outcome::Passed, Outcome::Unclear]) };
        let document: Value = serde_json::from_str(&json::document(&report)).unwrap();
        assert_eq!(
            (&document["exitStatus"], &document["isPassed"]),
            (&status.into(), &false.into())
        );
        assert!(terminal::summary(&report).contains("The result is unclear in 1 of 2"));
        assert!(html::page(&report).contains(&format!("\">{word}</p>")));
        assert!(junit::suite(&report).contains(&format!("failures=\"{failures}\"")));
    }
}

#[test]
fn equal_failures_of_several_seeds_are_one_line() {
    let mut report = Report { has_several_seeds: true, ..report(&[Outcome::Failed; 3]) };
    report.verdicts.iter_mut().zip(7..).for_each(|(verdict, seed)| verdict.seed = seed);
    report.verdicts[1].findings[0].0 = Check::Hammer;
    let expected = [
        "With seeds 7, 9, slow fails the check: orders nothing twice (twice).",
        "With seed 8, slow fails the check: obeys Retry-After (hammer).",
    ];
    assert_eq!(report.remarks(), expected);
}

#[test]
fn a_report_has_its_date_and_the_version() {
    let report = Report::dated(1_709_251_200_000);
    let version = env!("CARGO_PKG_VERSION");
    let facts = format!("<dt>Date<dd>2024-03-01T00:00:00Z<dt>Version<dd>outcry {version}");
    assert!(html::page(&report).contains(&facts));
    let document: Value = serde_json::from_str(&json::document(&report)).unwrap();
    assert_eq!(document["conditions"]["date"], "2024-03-01T00:00:00Z");
    assert_eq!(document["conditions"]["version"], version);
}
