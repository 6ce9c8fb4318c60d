//! Tests of the verdict on times. The tests supply the times, one microsecond on each side of every limit.

use std::ops::Range;
use std::time::Duration;

use serde_json::Value;

use super::{Report, html, json, junit, publish, table};
use crate::check::{Difference, Finding};
use crate::conditions::{Conditions, NodeSettings};
use crate::fault::Fault;
use crate::measurement::{Outcome, Run};
use crate::outages::Outages;
use crate::recovery::RecoveryTargets;
use crate::requests::{OrderOutcome, Request, Requests};
use crate::traders::Load;

const BUDGET_US: u64 = 8_640_000;
/// The faults of a drill are this far apart, and the first one comes after this time.
const RUN_US: u64 = 100_000_000;

/// A drill on three nodes that meets every target. Node 1 is the victim of each run.
fn outcome(fault: Fault, runs: u64) -> Outcome {
    let run = |number: u64| Run {
        fault,
        victim: 1,
        calm_us: 0..0,
        signal_us: number * RUN_US,
        healed_us: number * RUN_US + 1_000,
        ended_us: number * RUN_US + RUN_US / 2,
        first_us: 1_000,
        return_us: 1_000,
        ready_us: None,
        has_caught_up: true,
        elections: 1,
        ahead_ms: 0,
    };
    Outcome {
        runs: (1..=runs).map(run).collect(),
        requests: Requests::default(),
        load: Load { is_on_schedule: true, ..Load::default() },
        roles: vec![Vec::new(); 3],
        findings: Vec::new(),
        damages: Vec::new(),
        commands: 0,
        checks: Vec::new(),
        conditions: Conditions::default(),
        targets: RecoveryTargets::default(),
    }
}

/// Adds an order that is due at the start of this time, and accepted at its end.
fn add_order(outcome: &mut Outcome, node: u8, time_us: Range<u64>) {
    let order = Request::example(time_us, OrderOutcome::Accepted { order: 1 });
    outcome.requests.push(Request { node, ..order });
}

/// A kill for each list, which has the lengths of that run's outages.
pub(crate) fn kills_with_outages(runs: &[&[u64]]) -> Outcome {
    let mut outcome = outcome(Fault::Kill, runs.len() as u64);
    for (number, outages_us) in (1..).zip(runs) {
        let mut start_us = number * RUN_US;
        for outage_us in *outages_us {
            add_order(&mut outcome, 1, start_us..start_us + outage_us);
            start_us += outage_us + 1_000;
        }
    }
    outcome
}

/// Asserts that the exit status and every format have one verdict. `missed` is a part of the only missed target.
#[track_caller]
fn check(report: &Report, enforce_targets: bool, missed: Option<&str>) {
    let mut printed = Vec::new();
    let is_passed = publish(report, &[], enforce_targets, &mut printed).unwrap();
    let printed = String::from_utf8(printed).unwrap();
    assert_eq!(is_passed, missed.is_none(), "{printed}");

    let notes = Vec::from_iter(printed.lines().filter(|line| line.starts_with("! ")));
    assert_eq!(notes.len(), usize::from(!is_passed), "{printed}");
    assert!(missed.is_none_or(|part| notes[0].contains(part)), "{printed}");
    let verdict = printed.lines().last().unwrap();
    let expected = if is_passed { "passed: " } else { "failed: a target was missed" };
    assert!(verdict.starts_with(expected), "{printed}");

    let document: Value = serde_json::from_str(&json::document(report, enforce_targets)).unwrap();
    assert_eq!(document["isPassed"], is_passed);
    assert_eq!(document["conclusion"], verdict);
    assert_eq!(document["missed"].as_array().unwrap().len(), notes.len());
    assert_eq!(html::page(report, enforce_targets).contains(">Passed<"), is_passed);
    assert_eq!(junit::suite(report, enforce_targets).contains("failures=\"0\""), is_passed);
}

#[test]
fn a_days_budget_limits_each_outage_and_the_sum_of_one_run() {
    let half_us = BUDGET_US / 2;
    let cases: [(&[&[u64]], _); 6] = [
        (&[&[BUDGET_US]], None),
        (&[&[BUDGET_US + 1]], Some("the outage lasted 8.65 s; the RTO is 8.64 s")),
        (&[&[half_us, half_us]], None),
        (&[&[half_us, half_us + 1]], Some("the outages of one run lasted 8.65 s together")),
        (&[&[BUDGET_US], &[BUDGET_US]], None),
        (&[&[1_000], &[BUDGET_US + 1], &[1_000]], Some("the outage lasted 8.65 s")),
    ];
    for (runs, missed) in cases {
        check(&Report::of(&kills_with_outages(runs), false), false, missed);
    }
}

#[test]
fn every_form_and_the_charts_have_the_downtime_and_the_longest_outage() {
    // The last outage of the first run comes after that run seemed to be over.
    let mut outcome = kills_with_outages(&[&[4_000_000, 4_000_000, 4_000_000], &[5_000_000]]);
    outcome.runs[0].ended_us = RUN_US + 5_000_000;
    let report = Report::of(&outcome, false);
    let printed = table(&report, false);
    let row = printed.lines().find(|line| line.starts_with("leader killed")).unwrap();
    assert!(row.contains(" 12.00 s  5.00 s  8.64 s ") && row.ends_with(" missed"), "{row}");

    let document: Value = serde_json::from_str(&json::document(&report, false)).unwrap();
    let fault = &document["faults"][0];
    assert_eq!([&fault["downtimeUs"], &fault["longestOutageUs"]], [12_000_000, 5_000_000]);
    let bars = fault["slowestRun"]["outageUs"].as_array().unwrap();
    assert_eq!(bars.iter().filter_map(Value::as_u64).sum::<u64>(), 12_000_000);

    let page = html::page(&report, false);
    for part in [
        "\"Downtime\">12.00 s",
        "\"Outage\">5.00 s",
        "downtime 12.00 s, longest outage 4.00 s",
        "downtime 5.00 s, longest outage 5.00 s",
    ] {
        assert!(page.contains(part), "{part}");
    }
    assert!(junit::suite(&report, false).contains("most downtime in a run: 12.00 s"));
}

#[test]
fn each_run_is_compared_with_the_waits_before_its_own_fault() {
    let mut outcome = outcome(Fault::Transfer, 2);
    for run in &mut outcome.runs {
        run.calm_us = run.signal_us - 1_000_000..run.signal_us;
    }
    // The cluster is slow from the second run's undisturbed time on.
    for start_us in [RUN_US, 2 * RUN_US - 900_000, 2 * RUN_US - 500_000, 2 * RUN_US] {
        add_order(&mut outcome, 1, start_us..start_us + 300_000);
    }
    let downtimes_us = Vec::from_iter(outcome.outages().iter().map(Outages::total_us));
    assert_eq!(downtimes_us, [900_000, 0]);
}

#[test]
fn an_rto_limits_each_outage_and_not_their_sum() {
    let cases: [(u64, &[u64], _); 5] = [
        (250_000, &[250_000], None),
        (250_000, &[250_001], Some("the outage lasted 250.1 ms; the RTO is 250.0 ms")),
        (9_000_000, &[9_000_000, 9_000_000], None),
        (9_000_000, &[1_000, 9_000_001], Some("the outage lasted 9.01 s; the RTO is 9.00 s")),
        (BUDGET_US, &[BUDGET_US, BUDGET_US], None),
    ];
    for (rto_us, outages_us, missed) in cases {
        let mut outcome = kills_with_outages(&[outages_us]);
        outcome.targets.rto = Some(Duration::from_micros(rto_us));
        check(&Report::of(&outcome, false), false, missed);
    }
}

#[test]
fn an_rpo_limits_the_lost_time_and_the_time_that_can_be_lost() {
    for (lost_us, possible_us, missed) in [
        (80_000, 80_000, None),
        (80_001, 80_000, Some("from up to 80.1 ms of trading; the RPO is 80.0 ms")),
        (80_000, 80_001, Some("durability async can lose 80.1 ms")),
    ] {
        let mut outcome = outcome(Fault::Power, 1);
        let node = NodeSettings { durability: "async".to_owned(), ..NodeSettings::default() };
        outcome.conditions.nodes = vec![node; 3];
        outcome.conditions.power_loss_max = Duration::from_micros(possible_us);
        outcome.targets.rpo = Some(Duration::from_millis(80));
        add_order(&mut outcome, 1, RUN_US - lost_us - 100..RUN_US - lost_us);
        outcome.findings.push(Finding { what: Difference::Lost, number: 0, node: 1 });
        check(&Report::of(&outcome, false), false, missed);
    }
}

/// `report_of` makes a drill in which one time has this value. It may reach the limit, and only `--aims` judges it.
#[track_caller]
fn check_aim(limit_us: u64, missed: &str, report_of: impl Fn(u64) -> Report) {
    check(&report_of(limit_us), true, None);
    let late = report_of(limit_us + 1);
    check(&late, true, Some(missed));
    check(&late, false, None);
}

#[test]
fn aims_limit_the_median_and_the_p99_of_the_failovers() {
    for (fault, is_busy, p50_us, p99_us) in [
        (Fault::Kill, false, 10_000, 60_000),
        (Fault::Kill, true, 30_000, 150_000),
        (Fault::WipedDisk, false, 10_000, 60_000),
        (Fault::Pause, false, 150_000, 250_000),
        (Fault::Partition, false, 150_000, 250_000),
        (Fault::LongPartition, false, 150_000, 250_000),
        (Fault::Transfer, false, 3_000, 10_000),
    ] {
        let report_of = |failovers_us: [u64; 3]| {
            let mut outcome = outcome(fault, 3);
            for (run, first_us) in outcome.runs.iter_mut().zip(failovers_us) {
                run.first_us = first_us;
            }
            Report::of(&outcome, is_busy)
        };
        check_aim(p50_us, "at p50", |time_us| report_of([time_us, 1, p99_us]));
        check_aim(p99_us, "at p99", |time_us| report_of([p50_us, time_us, 1]));
    }
}

#[test]
fn aims_limit_the_return_of_responses_and_the_outage_of_a_cluster() {
    check_aim(2_000_000, "once the fault had ended", |time_us| {
        let mut outcome = outcome(Fault::Kill, 1);
        outcome.runs[0].return_us = time_us;
        Report::of(&outcome, false)
    });
    check_aim(1_000_000, "in the longest outage", |time_us| {
        Report::of(&kills_with_outages(&[&[time_us]]), false)
    });
}

#[test]
fn aims_limit_the_silence_of_one_node() {
    for (node, limit_us, missed) in
        [(2, 1_000_000, "on a node that was up"), (1, 1_250_000, "on the node that was cut off")]
    {
        check_aim(limit_us, missed, |time_us| {
            let mut outcome = outcome(Fault::Partition, 1);
            add_order(&mut outcome, node, RUN_US..RUN_US + time_us);
            // Another node serves meanwhile, so no outage is as long.
            add_order(&mut outcome, 3, RUN_US + 600_000..RUN_US + 600_100);
            Report::of(&outcome, false)
        });
    }
}

#[test]
fn aims_allow_no_rejection_in_a_rolling_restart() {
    check_aim(0, "1 order got an error or no response", |rejections| {
        let mut outcome = outcome(Fault::RollingRestart, 1);
        for _ in 0..rejections {
            let rejected = OrderOutcome::Rejected { code: -1008 };
            outcome.requests.push(Request::example(RUN_US..RUN_US + 100, rejected));
        }
        Report::of(&outcome, false)
    });
}
