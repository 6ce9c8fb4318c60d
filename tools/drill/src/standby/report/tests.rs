//! Tests of the standby drill's verdict on times, which the tests supply.

use cli_support::build_profile;
use serde_json::Value;

use super::*;
use crate::check::Finding;
use crate::ledger::Ledger;
use crate::requests::{OrderOutcome, Request, Requests};
use crate::standby::checks::LostFile;

const BUDGET_US: u64 = 8_640_000;
const DISASTER_US: u64 = 10_000_000;
const RETURN_US: Range<u64> = 40_000_000..41_000_000;
const SWITCHOVER_US: u64 = 50_000_000;

/// `outages_us` are those of the forced promotion and of the switchover. The lost orders were accepted at `lost_at_us`.
fn report(targets: RecoveryTargets, outages_us: [u64; 2], lost_at_us: &[u64]) -> Report {
    let args = DrillStandby {
        stocks: false,
        nodes: 1,
        delay: 150,
        load: 1,
        set: Vec::new(),
        report: Vec::new(),
    };
    let takeover = |began_us, recovery_us| Takeover {
        began_us,
        recovery_us,
        requested_ms: 0,
        complete_until_ms: 0,
        reported_lag_ms: None,
    };
    let measured = Measurements {
        conditions: Conditions::default(),
        load: Load { is_on_schedule: true, ..Load::default() },
        lags_ms: vec![150],
        disaster: takeover(DISASTER_US, outages_us[0]),
        switchover: takeover(SWITCHOVER_US, outages_us[1]),
        return_us: RETURN_US,
    };
    // The other checks would fail, because no `lost.json` lists these orders.
    Report { checks: Vec::new(), ..Report::of(&args, targets, measured, &evidence(lost_at_us)) }
}

fn evidence(lost_at_us: &[u64]) -> Evidence {
    let mut requests = Requests::default();
    for &time_us in lost_at_us {
        requests
            .push(Request::example(time_us - 100..time_us, OrderOutcome::Accepted { order: 1 }));
    }
    let lost = |number| Finding { what: Difference::Lost, number, node: 1 };
    Evidence {
        name: "drill".to_owned(),
        requests,
        findings: (0..lost_at_us.len()).map(lost).collect(),
        old_log: Ledger::default(),
        final_log: Ledger::default(),
        lost: LostFile::default(),
        lost_in_switchover: LostFile::default(),
        lost_after_reboot: Vec::new(),
    }
}

/// Asserts that the exit status and every format have one verdict. `missed` begins the only missed target.
#[track_caller]
fn check(report: &Report, missed: Option<&str>) {
    let mut printed = Vec::new();
    let is_passed = report.publish(&[], &mut printed).unwrap();
    let printed = String::from_utf8(printed).unwrap();
    assert_eq!(is_passed, missed.is_none(), "{printed}");

    let notes = Vec::from_iter(printed.lines().filter_map(|line| line.strip_prefix("! ")));
    assert_eq!(notes.len(), usize::from(!is_passed), "{printed}");
    assert!(missed.is_none_or(|start| notes[0].starts_with(start)), "{printed}");
    let verdict = printed.lines().last().unwrap();
    let expected = if is_passed { "passed: " } else { "failed: a target was missed" };
    assert!(verdict.starts_with(expected), "{printed}");

    let document: Value = serde_json::from_str(&report.document()).unwrap();
    assert_eq!(document["isPassed"], is_passed);
    assert_eq!(document["conclusion"], verdict);
    assert_eq!(report.page().contains(">Passed<"), is_passed);
    assert_eq!(report.suite().contains("failures=\"0\""), is_passed);
}

#[test]
fn the_rto_or_a_days_budget_limits_each_takeover() {
    for (rto, limit_us) in [(None, BUDGET_US), (Some(Duration::from_millis(250)), 250_000)] {
        let targets = RecoveryTargets { rto, rpo: None };
        for (outages_us, missed) in [
            ([limit_us, limit_us], None),
            ([limit_us + 1, limit_us], Some("lost site, forced: the outage lasted")),
            ([limit_us, limit_us + 1], Some("planned switchover: the outage lasted")),
        ] {
            check(&report(targets, outages_us, &[]), missed);
        }
    }
}

#[test]
fn the_rpo_limits_the_loss_of_a_site_and_a_switchover_may_lose_nothing() {
    let rpo = Some(Duration::from_millis(500));
    let cases: [(_, &[u64], _); 5] = [
        (None, &[1_000, DISASTER_US], None),
        (rpo, &[DISASTER_US - 500_000, DISASTER_US], None),
        (rpo, &[DISASTER_US - 500_001, DISASTER_US], Some("lost site, forced: 2 acknowledged")),
        (rpo, &[RETURN_US.start + 1_000, RETURN_US.end], None),
        (rpo, &[SWITCHOVER_US], Some("planned switchover: 1 acknowledged order lost")),
    ];
    for (rpo, lost_at_us, missed) in cases {
        check(&report(RecoveryTargets { rto: None, rpo }, [1_000; 2], lost_at_us), missed);
    }
}

#[test]
fn every_form_names_a_development_build() {
    let report = report(RecoveryTargets::default(), [1_000; 2], &[]);
    for text in [report.text(), report.page(), report.suite()] {
        assert_eq!(text.contains("cargo build --release"), build_profile::NOTICE.is_some());
    }
    let document: Value = serde_json::from_str(&report.document()).unwrap();
    assert_eq!(document["conditions"]["build"], build_profile::NAME);
}
