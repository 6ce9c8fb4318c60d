//! Tests of every report format on one small outcome.

use std::time::Duration;

use cli_support::build_profile;

use super::super::check::{Difference, Finding};
use super::super::conditions::{ClusterName, Conditions, NodeSettings};
use super::super::fault::Fault;
use super::super::measurement::{Outcome, Run};
use super::super::recovery::RecoveryTargets;
use super::super::requests::{Completion, OrderOutcome, Request, Requests};
use super::super::roles::Role;
use super::super::traders::Load;
use super::super::verdict::{Check, Verdict};
use super::{Report, html, json, junit, table};

fn run(number: u64, first_us: u64) -> Run {
    let signal_us = number * 10_000_000;
    Run {
        fault: Fault::Kill,
        victim: 1,
        calm_us: 0..0,
        signal_us,
        healed_us: signal_us + 300_000,
        ended_us: signal_us + 900_000,
        first_us,
        return_us: 1_000,
        ready_us: Some(400_000),
        has_caught_up: true,
        elections: 1,
        ahead_ms: 0,
    }
}

/// Two kills, with one order before the first, three during it, and one that was in flight for a long time.
fn outcome() -> Outcome {
    let mut requests = Requests::default();
    let accepted = OrderOutcome::Accepted { order: 1 };
    for (time_us, node, completion, outcome) in [
        (9_990_000..9_991_000, 1, Completion::Response, accepted),
        (10_001_000..10_004_000, 2, Completion::Response, accepted),
        (10_001_500..10_002_000, 1, Completion::Closed, accepted),
        (10_005_000..10_006_000, 1, Completion::Closed, OrderOutcome::Rejected { code: -2013 }),
        (20_000_000..21_100_000, 3, Completion::Response, accepted),
    ] {
        requests.push(Request { node, completion, ..Request::example(time_us, outcome) });
    }
    Outcome {
        runs: vec![run(1, 4_123), run(2, 70_000)],
        requests,
        roles: vec![vec![(0, Role::Leader), (20_050_000, Role::Unreachable)], vec![], vec![]],
        load: Load {
            requested: 9,
            reached: 9,
            is_on_schedule: true,
            paused_seconds: 0,
            symbols: 1,
            suggested: None,
        },
        findings: vec![Finding { what: Difference::Unanswered, number: 2, node: 1 }],
        damages: Vec::new(),
        commands: 99,
        checks: Vec::new(),
        conditions: Conditions::default(),
        // With so few orders, the time between the kills counts as an outage.
        targets: RecoveryTargets { rto: Some(Duration::from_secs(60)), rpo: None },
    }
}

#[test]
fn a_row_shows_what_became_of_the_orders_of_its_runs() {
    let report = Report::of(&outcome(), false);
    let [row] = &report.rows[..] else { panic!("{report:?}") };
    assert_eq!((row.runs, row.elections, row.counts.orders), (2, 2, 5));
    assert_eq!((row.counts.unknown, row.counts.executed, row.counts.rejected()), (2, 1, 0));
    assert_eq!((row.backlog_us, row.ready_us), (Some(1_100_000), Some(400_000)));
    assert_eq!(row.counts.latency_us.map(|us| us / 100_000), [0, 11, 11]);
    assert_eq!(row.first_us, [4_123, 70_000, 70_000]);
    assert_eq!(row.wait_us, 1_100_000);
    assert!(report.conclusion(false).is_passed());
    let missed = report.all_missed(true);
    assert_eq!(missed.len(), 3, "{missed:?}");
    assert!(missed[0].contains("70.0 ms; the target is 60.0 ms"), "{missed:?}");
    assert!(missed[2].contains("1100.0 ms; the target is 1000.0 ms"), "{missed:?}");
    assert!(
        table(&report, false).contains("passed")
            && table(&report, true).contains("a target was missed")
    );
    let slowest = &row.slowest;
    assert_eq!((slowest.signal_bar, slowest.healed_bar, slowest.victim), (20, 50, 1));
    assert_eq!(slowest.responses[2][130], 1);
    assert_eq!(slowest.latencies_us[130], 1_100_000);
    assert_eq!(slowest.roles[0], [(0, Role::Leader), (25, Role::Unreachable)]);
}

#[test]
fn text_and_html_show_targets_only_if_they_are_enforced() {
    let report = Report::of(&outcome(), false);
    for is_enforced in [false, true] {
        let (text, page) = (table(&report, is_enforced), html::page(&report, is_enforced));
        for part in ["Aim, median", "the target is"] {
            assert_eq!(text.contains(part), is_enforced, "{part}");
        }
        for part in ["Aim, median", "Missed targets", "state late", "A target was missed"] {
            assert_eq!(page.contains(part), is_enforced, "{part}");
        }
        assert!(json::document(&report, is_enforced).contains("aimUs"));
    }
}

#[test]
fn a_lost_order_fails_every_form_and_no_text_becomes_markup() {
    let mut outcome = outcome();
    outcome.findings.push(Finding { what: Difference::Lost, number: 1, node: 3 });
    outcome.damages.push("<b>\"a\" & 'b'</b>\u{1}".to_owned());
    let report = Report::of(&outcome, false);
    assert_eq!(report.rows[0].counts.lost, 1);
    assert!(
        !report.conclusion(false).is_passed()
            && table(&report, false).contains("failed: a guarantee was violated")
    );
    let document: serde_json::Value =
        serde_json::from_str(&json::document(&report, false)).unwrap();
    assert_eq!((&document["isPassed"], &document["faults"][0]["lost"]), (&false.into(), &1.into()));
    let safe = "&lt;b&gt;&quot;a&quot; &amp; &#39;b&#39;&lt;/b&gt;\u{fffd}";
    let (suite, page) = (junit::suite(&report, false), html::page(&report, false));
    assert!(suite.contains("tests=\"2\" failures=\"2\"") && suite.contains(safe), "{suite}");
    assert!(
        page.contains("A guarantee was violated") && page.contains(safe) && !page.contains("<b>")
    );
    assert!(!page.contains("http"), "the page needs nothing from elsewhere");
}

#[test]
fn an_interrupted_drill_passes_in_no_form() {
    let report = Report { is_interrupted: true, ..Report::of(&outcome(), false) };
    assert!(!report.conclusion(false).is_passed());
    let text = table(&report, false);
    assert!(text.contains("\nincomplete: ") && !text.contains("passed"), "{text}");
    let page = html::page(&report, false);
    assert!(page.contains(">Incomplete<") && !page.contains(">Passed<"));
    let document: serde_json::Value =
        serde_json::from_str(&json::document(&report, false)).unwrap();
    assert_eq!([&document["isPassed"], &document["isComplete"]], [false, false]);
    assert!(junit::suite(&report, false).contains("failures=\"1\""));
}

#[test]
fn every_form_tells_a_passed_check_from_a_failed_one_and_from_one_that_did_not_run() {
    for (verdict, result, junit_tag) in [
        (Verdict::Passed("<seen>".to_owned()), "passed", None),
        (Verdict::Failed(vec!["<seen>".to_owned()]), "failed", Some("<failure ")),
        (Verdict::LeftOut("<seen>".to_owned()), "left out", Some("<skipped ")),
    ] {
        let checks = vec![Check { name: "ITCH feed", verdict }];
        let report = Report::of(&Outcome { checks, ..outcome() }, false);
        assert_eq!(report.conclusion(false).is_passed(), result != "failed");
        let (text, page) = (table(&report, false), html::page(&report, false));
        assert_eq!(text.contains("<seen>"), result != "passed", "{text}");
        assert!(page.contains(&format!("ITCH feed: {result}")) && page.contains("&lt;seen&gt;"));
        let document: serde_json::Value =
            serde_json::from_str(&json::document(&report, false)).unwrap();
        assert_eq!(document["checks"][0]["result"], result);
        assert_eq!(document["isPassed"], result != "failed");
        let suite = junit::suite(&report, false);
        assert_eq!(["<failure ", "<skipped "].into_iter().find(|it| suite.contains(it)), junit_tag);
    }
}

#[test]
fn the_timeline_of_a_long_fault_shows_its_end() {
    let mut outcome = outcome();
    let (healed_us, ended_us) = (20_000_000, 20_100_000);
    outcome.runs =
        vec![Run { fault: Fault::LongPartition, healed_us, ended_us, ..run(1, 130_000) }];
    let report = Report::of(&outcome, false);
    let picture = &report.rows[0].slowest;
    assert_eq!((picture.bar_us, picture.signal_bar, picture.healed_bar), (60_000, 4, 170));
    assert!(html::page(&report, false).contains(r#"data-shaded="[0,9960]""#));
}

#[test]
fn a_clock_that_moves_log_time_by_more_than_two_seconds_fails_the_drill() {
    for (ahead_ms, failures) in [(2_000, 0), (2_001, 2)] {
        let runs = vec![Run { fault: Fault::Clock, ahead_ms, ..run(1, 4_000) }];
        let report = Report::of(&Outcome { runs, ..outcome() }, false);
        assert_eq!(report.conclusion(false).is_passed(), failures == 0);
        assert!(junit::suite(&report, false).contains(&format!("failures=\"{failures}\"")));
    }
}

#[test]
fn orders_before_between_and_after_the_faults_are_each_in_one_row() {
    let mut requests = Requests::default();
    for sent_us in (0..30_000_000).step_by(100_000) {
        requests.push(Request::example(sent_us..sent_us + 1, OrderOutcome::Accepted { order: 1 }));
    }
    let findings =
        (0..300).map(|number| Finding { what: Difference::Lost, number, node: 1 }).collect();
    let runs = vec![run(1, 4_000), Run { fault: Fault::Pause, ..run(2, 4_000) }];
    let report = Report::of(&Outcome { runs, requests, findings, ..outcome() }, false);
    let rows = Vec::from_iter(report.rows.iter().map(|row| (row.counts.orders, row.counts.lost)));
    assert_eq!(rows, [(109, 109), (191, 191)]);
    assert_eq!(report.violations.last().unwrap(), "and 290 more such orders");
    assert!(report.left_out[0].contains("no order was in flight"));
}

#[test]
fn an_executed_order_without_a_response_fails_only_a_planned_stop() {
    for (fault, has_passed) in
        [(Fault::Kill, true), (Fault::RollingRestart, false), (Fault::Encryption, false)]
    {
        let runs = vec![Run { fault, ..run(1, 4_000) }];
        assert_eq!(
            Report::of(&Outcome { runs, ..outcome() }, false).conclusion(false).is_passed(),
            has_passed
        );
    }
}

#[test]
fn a_load_that_was_not_reached_is_in_every_verdict_and_is_a_missed_target() {
    let load = Load {
        requested: 43_000,
        reached: 2_000,
        is_on_schedule: false,
        paused_seconds: 0,
        symbols: 100,
        suggested: Some(1_000),
    };
    let report = Report::of(&Outcome { load, runs: vec![run(1, 4_000)], ..outcome() }, false);
    let shortfall = "the load was only 2000 orders a second, not 43000: use --load 1000";
    assert_eq!(report.all_missed(true)[0], shortfall);
    let paused = Load { is_on_schedule: true, paused_seconds: 7, ..load };
    assert!(paused.shortfall().unwrap().contains("paused for 7 s"));
    assert!(table(&report, false).lines().last().unwrap().contains(shortfall));
    assert!(html::page(&report, false).contains(&format!("{shortfall}.</h1>")));
    assert!(html::page(&report, true).contains(">Failed<"));
    assert!(junit::suite(&report, true).contains(&format!("<failure message=\"{shortfall}")));
    assert!(json::document(&report, true).contains("\"isPassed\": false"));
}

#[test]
fn every_form_says_what_was_tested() {
    let node = |version: &str| NodeSettings {
        version: version.to_owned(),
        durability: "async".to_owned(),
        ..NodeSettings::default()
    };
    let conditions = Conditions {
        date: "2026-01-31T12:00:00Z".to_owned(),
        machine: "host1".to_owned(),
        nodes: vec![node("0.1.0"), node("0.2.0")],
        settings: vec!["log.archive=true".to_owned()],
        ..Conditions::default()
    };
    let runs = vec![Run { fault: Fault::Power, ..run(1, 4_000) }];
    let report = Report::of(&Outcome { conditions, runs, ..outcome() }, false);
    for form in [html::page, json::document, junit::suite] {
        let text = form(&report, false);
        for fact in
            ["2026-01-31", "host1", "0.1.0", "0.2.0", "async", "log.archive=true", "own cache"]
        {
            assert!(text.contains(fact), "{fact}: {text}");
        }
    }
}

#[test]
fn every_form_names_a_users_cluster() {
    let addresses = vec!["http://one.test:8080".to_owned(), "https://two.test".to_owned()];
    let cluster = Some(ClusterName { file: "staging.toml".to_owned(), addresses });
    let conditions = Conditions { cluster, ..Conditions::default() };
    let report = Report::of(&Outcome { conditions, ..outcome() }, false);
    for form in [table, html::page, json::document, junit::suite] {
        let text = form(&report, false);
        for part in ["staging.toml", "http://one.test:8080", "https://two.test"] {
            assert!(text.contains(part), "{part}: {text}");
        }
    }
}

#[test]
fn every_form_names_a_development_build_and_the_verdict_stays_last() {
    let report = Report::of(&outcome(), false);
    for form in [table, html::page, junit::suite] {
        let text = form(&report, false);
        assert_eq!(text.contains("cargo build --release"), build_profile::NOTICE.is_some());
    }
    assert!(table(&report, false).lines().last().unwrap().starts_with("passed: "));
    let document: serde_json::Value =
        serde_json::from_str(&json::document(&report, false)).unwrap();
    assert_eq!(document["conditions"]["build"], build_profile::NAME);
}
