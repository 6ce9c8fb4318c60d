//! Plants outages, losses and doubles in each kind of fault, and follows them from the orders and logs to the report.

use std::ops::Range;
use std::time::Duration;

use clap::ValueEnum;

use super::{Conclusion, Report, html, json, junit, table};
use crate::check::check;
use crate::conditions::{Conditions, NodeSettings};
use crate::fault::Fault;
use crate::ledger::Ledger;
use crate::measurement::{Outcome, Run};
use crate::recovery::RecoveryTargets;
use crate::requests::{Completion, OrderOutcome, Request, Requests};
use crate::traders::Load;

/// One order is due each millisecond, so its number is also its time.
const ORDERS: usize = 10_000;
const FAULT_MS: u64 = 1_000;

struct Drill {
    requests: Requests,
    ledgers: [Ledger; 3],
}

impl Drill {
    /// Each order is accepted within 0.2 ms. The log of each node begins with the order that has this number.
    fn new(log_starts: [usize; 3]) -> Drill {
        let mut drill = Drill { requests: Requests::default(), ledgers: Default::default() };
        for number in 0..ORDERS {
            let due_us = number as u64 * 1_000;
            let accepted = OrderOutcome::Accepted { order: number as u64 + 1 };
            let node = (number % 3) as u8 + 1;
            drill
                .requests
                .push(Request { node, ..Request::example(due_us..due_us + 200, accepted) });
        }
        for (node, start) in log_starts.into_iter().enumerate() {
            drill.write_log(node, start, |_| true);
        }
        drill
    }

    fn write_log(&mut self, node: usize, start: usize, has: impl Fn(usize) -> bool) {
        let mut ledger = Ledger::default();
        ledger.is_partial = start > 0;
        ledger.first_order = Some(start as u64 + 1);
        for number in (start..ORDERS).filter(|number| has(*number)) {
            ledger.orders.add(number, number as u64 + 1);
        }
        self.ledgers[node] = ledger;
    }

    /// These orders get their responses when the last of them is due.
    fn hold(&mut self, numbers: Range<usize>) {
        let end_us = numbers.end as u64 * 1_000;
        numbers.for_each(|number| self.requests.get_mut(number).ended_us = end_us);
    }

    fn fail(&mut self, numbers: Range<usize>, completion: Completion, outcome: OrderOutcome) {
        for number in numbers.clone() {
            let request = self.requests.get_mut(number);
            *request = Request { completion, outcome, ..*request };
        }
        (0..3).for_each(|node| self.write_log(node, 0, |number| !numbers.contains(&number)));
    }

    fn report(self, fault: Fault) -> Report {
        self.judged(fault, "sync", RecoveryTargets::default())
    }

    fn judged(self, fault: Fault, durability: &str, targets: RecoveryTargets) -> Report {
        let node = NodeSettings { durability: durability.to_owned(), ..NodeSettings::default() };
        let power_loss_max = match durability {
            "sync" => Duration::ZERO,
            "async" => Duration::from_millis(50),
            _ => Duration::MAX,
        };
        let run = Run {
            fault,
            victim: 1,
            calm_us: 0..FAULT_MS * 1_000,
            signal_us: FAULT_MS * 1_000,
            healed_us: 6_000_000,
            ended_us: 7_000_000,
            first_us: 1_000,
            return_us: 1_000,
            ready_us: None,
            has_caught_up: true,
            elections: 1,
            ahead_ms: 0,
        };
        let outcome = Outcome {
            runs: vec![run],
            findings: check(&self.requests, &self.ledgers),
            requests: self.requests,
            load: Load { is_on_schedule: true, ..Load::default() },
            roles: vec![Vec::new(); 3],
            damages: Vec::new(),
            commands: 0,
            checks: Vec::new(),
            conditions: Conditions {
                nodes: vec![node; 3],
                power_loss_max,
                ..Conditions::default()
            },
            targets,
        };
        Report::of(&outcome, false)
    }
}

fn each_fault(plant: impl Fn() -> Drill) -> impl Iterator<Item = Report> {
    Fault::value_variants().iter().map(move |fault| plant().report(*fault))
}

fn downtime_ms(report: &Report) -> [u64; 2] {
    let downtime = report.rows[0].downtime;
    [downtime.longest_us / 1_000, downtime.total_us / 1_000]
}

#[test]
fn a_drill_without_an_outage_has_no_downtime() {
    for report in each_fault(|| Drill::new([0; 3])) {
        assert_eq!(downtime_ms(&report), [0, 0]);
        assert!(
            report.conclusion(false).is_passed() && report.all_missed(true).is_empty(),
            "{report:?}"
        );
    }
}

#[test]
fn an_outage_counts_however_late_it_comes_and_however_its_orders_end() {
    let plants: [fn(&mut Drill, Range<usize>); 4] = [
        Drill::hold,
        |drill, numbers| {
            drill.fail(numbers, Completion::Response, OrderOutcome::Rejected { code: -1008 });
        },
        |drill, numbers| drill.fail(numbers, Completion::Closed, OrderOutcome::Unknown),
        |drill, numbers| drill.fail(numbers, Completion::Timeout, OrderOutcome::Unknown),
    ];
    for plant in plants {
        for start in [1_000, 3_500, 7_500] {
            let planted = || {
                let mut drill = Drill::new([0; 3]);
                plant(&mut drill, start..start + 2_000);
                drill.hold(9_600..9_900);
                drill
            };
            for report in each_fault(planted) {
                assert_eq!(downtime_ms(&report), [2_000, 2_300], "{:?}", report.rows[0].fault);
                assert!(html::page(&report, false).contains(">26.7 %"));
                let misses_aim =
                    report.all_missed(true).iter().any(|line| line.contains("longest outage"));
                assert_eq!(misses_aim, report.rows[0].fault != Fault::Power);
            }
        }
    }
}

#[test]
fn no_outage_is_counted_while_one_node_serves() {
    let planted = || {
        let mut drill = Drill::new([0; 3]);
        for number in (2_000..5_000).filter(|number| number % 3 != 0) {
            drill.requests.get_mut(number).ended_us = 5_000_000;
        }
        drill
    };
    each_fault(planted).for_each(|report| assert_eq!(downtime_ms(&report), [3, 3]));
}

#[test]
fn a_loss_a_double_and_a_false_rejection_each_fail_in_their_own_column() {
    let all_starts = [[0, 2_000, 0], [0; 3], [2_000; 3]];
    for log_starts in all_starts.into_iter().take(test_support::short_or_long(1, 3)) {
        // The first is at the very start of a partial log.
        for number in [2_000, 4_000, ORDERS - 1] {
            let lost = || {
                let mut drill = Drill::new(log_starts);
                drill.write_log(1, log_starts[1], |other| other != number);
                drill
            };
            let twice = || {
                let mut drill = Drill::new(log_starts);
                drill.ledgers[1].orders.add(number, 99_999);
                drill
            };
            let denied = || {
                let mut drill = Drill::new(log_starts);
                drill.requests.get_mut(number).outcome = OrderOutcome::Rejected { code: -1008 };
                drill
            };
            let plants: [(&dyn Fn() -> Drill, _); 3] =
                [(&lost, [1, 0, 0]), (&twice, [0, 1, 0]), (&denied, [0, 0, 1])];
            for (plant, expected) in plants {
                for report in each_fault(plant) {
                    let counts = &report.rows[0].counts;
                    assert_eq!([counts.lost, counts.twice, counts.denied], expected);
                    let text = table(&report, false);
                    assert!(text.ends_with("failed: a guarantee was violated\n"), "{text}");
                    assert_eq!(text.contains("reported as not executed"), counts.denied > 0);
                }
            }
        }
    }
}

#[test]
fn orders_before_the_start_of_a_log_are_checked_in_another_log_or_are_unchecked() {
    for report in each_fault(|| Drill::new([3_000, 0, 5_000])) {
        assert!(
            report.conclusion(false).is_passed() && report.total.unchecked == 0,
            "{:?}",
            report.violations
        );
    }
    let planted = || {
        let mut drill = Drill::new([3_000, 2_000, 5_000]);
        drill.requests.get_mut(7).completion = Completion::Timeout;
        drill
    };
    for report in each_fault(planted) {
        let total = &report.total;
        assert_eq!(
            [total.unchecked, total.lost, total.executed, total.not_executed],
            [2_000, 0, 0, 0]
        );
        assert!(!report.conclusion(false).is_passed() && report.has_kept_guarantees());
        assert!(table(&report, false).contains("\nincomplete: retention"));
        assert!(html::page(&report, false).contains(">Incomplete<"));
        assert!(json::document(&report, false).contains("\"isComplete\": false"));
        assert!(junit::suite(&report, false).contains("2000 unchecked orders"));
    }
}

#[track_caller]
fn assert_all_forms_agree(report: &Report, is_passed: bool) {
    assert_eq!(report.conclusion(false).is_passed(), is_passed);
    assert_eq!(table(report, false).contains("\npassed: "), is_passed);
    assert_eq!(html::page(report, false).contains(">Passed<"), is_passed);
    assert_eq!(json::document(report, false).contains("\"isPassed\": true"), is_passed);
    assert_eq!(junit::suite(report, false).contains("failures=\"0\""), is_passed);
}

#[test]
fn an_outage_beyond_the_rto_or_the_days_budget_fails() {
    for (outages, rto_ms, is_passed) in [
        ([1_000..9_000, 0..0], None, true),
        ([1_000..9_700, 0..0], None, false),
        ([1_000..5_500, 5_501..9_999], None, false),
        ([1_000..5_500, 5_501..9_999], Some(4_600), true),
        ([1_000..1_300, 0..0], Some(250), false),
    ] {
        let mut drill = Drill::new([0; 3]);
        outages.into_iter().for_each(|outage| drill.hold(outage));
        let targets = RecoveryTargets { rto: rto_ms.map(Duration::from_millis), rpo: None };
        let report = drill.judged(Fault::Kill, "sync", targets);
        assert_all_forms_agree(&report, is_passed);
        assert_eq!(table(&report, false).contains("  met\n"), is_passed);
        assert_eq!(json::document(&report, false).contains("\"isMet\": true"), is_passed);
    }
}

#[test]
fn the_rpo_allows_a_loss_only_in_a_power_failure_without_sync() {
    let judged = |fault, durability, rpo_ms: Option<u64>| {
        let mut drill = Drill::new([0; 3]);
        (0..3).for_each(|node| drill.write_log(node, 0, |number| !(920..1_000).contains(&number)));
        drill.judged(
            fault,
            durability,
            RecoveryTargets { rto: None, rpo: rpo_ms.map(Duration::from_millis) },
        )
    };
    let within = judged(Fault::Power, "async", Some(80));
    assert_all_forms_agree(&within, true);
    assert_eq!(within.rows[0].recovery.cells()[2..5], ["80", "79.8 ms", "80.0 ms"]);
    for (report, conclusion) in [
        (judged(Fault::Power, "async", None), Conclusion::MissedTarget),
        (judged(Fault::Power, "async", Some(79)), Conclusion::MissedTarget),
        (judged(Fault::Power, "sync", Some(80)), Conclusion::Violated),
        (judged(Fault::Kill, "async", Some(80)), Conclusion::Violated),
    ] {
        assert_eq!(report.conclusion(false), conclusion);
        assert_all_forms_agree(&report, false);
    }
}

#[test]
fn an_rpo_below_the_possible_loss_is_missed_even_if_nothing_was_lost() {
    for (durability, rpo_ms, is_passed) in [
        ("sync", None, true),
        ("async", None, false),
        ("async", Some(49), false),
        ("async", Some(50), true),
        ("memory", Some(3_600_000), false),
    ] {
        let targets = RecoveryTargets { rto: None, rpo: rpo_ms.map(Duration::from_millis) };
        let report = Drill::new([0; 3]).judged(Fault::Power, durability, targets);
        assert_eq!(report.total.lost, 0);
        assert_eq!(table(&report, false).contains("Possible loss"), durability != "sync");
        assert_all_forms_agree(&report, is_passed);
    }
}
