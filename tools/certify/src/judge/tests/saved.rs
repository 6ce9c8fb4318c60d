//! Runs of the bots in `tests/acceptance/certify`, with the findings that every check must give for them.
//!
//! To add one, run `certify` with `OUTCRY_CERTIFY_CASES=FOLDER`, copy a file of that folder into `cases`,
//! and run `cargo xtask golden`.

use std::fmt::Write;
use std::fs::{self, File};
use std::io::read_to_string;
use std::path::Path;

use flate2::read::GzDecoder;
use serde::Deserialize;

use crate::judge::{Case, Check, Facts, Finding, Habits, Trace, is_back, judge};
use crate::positions::ConditionalOrders;
use crate::record::Entry;
use crate::text::Millis;
use crate::truth::Orders;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/cases");
/// Each run is also judged as it was this long after the start of its fault, when findings are still pending.
const EARLY: [Millis; 1] = [2_500];

const OUTCOMES: [&str; 5] = ["not tried", "passed", "unclear", "pending", "FAILED"];
/// Each check, with the outcomes that it never returns.
const CHECKS: [(Check, &[&str]); 22] = [
    (Check::Twice, &[]),
    (Check::Blind, &[]),
    (Check::Orphan, &[]),
    (Check::Ghost, &["passed"]),
    (Check::Hammer, &[]),
    (Check::Storm, &[]),
    (Check::Deaf, &["unclear"]),
    (Check::Gap, &["unclear"]),
    (Check::Resend, &["unclear"]),
    (Check::Stale, &[]),
    (Check::Overdraw, &[]),
    (Check::Rounded, &["unclear"]),
    (Check::Stuck, &[]),
    (Check::Exit, &["unclear", "pending"]),
    (Check::Belief, &["pending"]),
    (Check::Unprotected, &[]),
    (Check::Phantom, &[]),
    (Check::Wallet, &[]),
    (Check::Expired, &[]),
    (Check::Uncovered, &[]),
    (Check::Oversold, &[]),
    (Check::Leftover, &["passed", "unclear"]),
];

/// A [`Case`] that owns its parts.
#[derive(Deserialize)]
struct SavedCase {
    record: Vec<Entry>,
    orders: Orders,
    conditional_orders: ConditionalOrders,
    habits: Habits,
    trace: Trace,
    controls: Vec<Trace>,
    has_more_steps: bool,
    began: Millis,
    over: Millis,
    now: Millis,
    patience: Millis,
    is_calm: bool,
    facts: Facts,
}

impl SavedCase {
    fn read(path: &Path) -> SavedCase {
        let json = read_to_string(GzDecoder::new(File::open(path).unwrap())).unwrap();
        let mut case: SavedCase = serde_json::from_str(&json).unwrap();
        // Older cases were saved without expectations.
        if !json.contains("\"expectations\"") {
            let own = Trace::of(
                &case.record,
                &case.orders,
                &case.conditional_orders,
                &case.trace.steps,
                case.now,
            );
            let calm = case.controls.first().unwrap_or(&own);
            case.facts.expectations = crate::shown_expectations(calm, &case.facts, case.patience);
        }
        case
    }

    /// Forgets what the bot and its orders did after this time.
    fn rewind(&mut self, time: Millis) {
        self.now = time;
        self.over = self.over.min(time);
        self.record.retain(|entry| entry.time <= time);
        self.trace.steps.retain(|(step, _)| *step <= time);
        self.facts.exits.retain(|(exit, _)| *exit <= time);
        self.conditional_orders.retain(|_, order| order.accepted <= time);
        self.orders.retain(|_, order| order.accepted <= time);
        for order in self.orders.values_mut() {
            order.fills.retain(|fill| fill.time <= time);
            order.closed.take_if(|closed| *closed > time);
            if let Some(futures) = &mut order.futures {
                futures.changes.truncate(order.fills.len());
            }
        }
    }

    fn write_findings(&self, out: &mut String) {
        let SavedCase { record, orders, conditional_orders, habits, facts, .. } = self;
        let SavedCase { has_more_steps, began, over, now, patience, is_calm, .. } = *self;
        let trace = &Trace::of(record, orders, conditional_orders, &self.trace.steps, now);
        let controls = &Vec::from_iter(&self.controls);
        let case = Case {
            record,
            orders,
            conditional_orders,
            habits,
            trace,
            controls,
            has_more_steps,
            began,
            over,
            now,
            patience,
            is_calm,
            facts,
        };
        let mut write = |name: &str, Finding { outcome, evidence, entry }| {
            let entry = entry.map(|number| format!(" (entry {number})")).unwrap_or_default();
            writeln!(out, "{name} {}: {evidence}{entry}", outcome.as_str()).unwrap();
        };
        for (check, finding) in judge(case, &CHECKS.map(|(check, _)| check)) {
            write(&check.name(), finding);
        }
        write("back", is_back(case));
    }
}

#[test]
fn golden_findings_of_the_saved_cases() {
    let mut paths =
        Vec::from_iter(fs::read_dir(FOLDER).unwrap().map(|entry| entry.unwrap().path()));
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "gz"));
    paths.sort();
    let mut sections = Vec::new();
    for path in paths {
        let mut case = SavedCase::read(&path);
        let habits = Habits::of(&case.record, &case.orders, case.now);
        let mut section = format!("# {}\n{habits:?}\n", path.file_name().unwrap().display());
        case.write_findings(&mut section);
        for time in EARLY {
            writeln!(section, "## after {time} ms").unwrap();
            case.rewind(case.now.min(case.began + time));
            case.write_findings(&mut section);
        }
        sections.push(section);
    }
    let found = sections.join("\n");
    let golden = Path::new(FOLDER).join("findings.txt");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&golden, &found).unwrap();
    }
    let expected = fs::read_to_string(golden).unwrap();
    for (index, (found, expected)) in found.lines().zip(expected.lines()).enumerate() {
        assert_eq!(found, expected, "findings.txt:{}; `cargo xtask golden` rewrites it", index + 1);
    }
    assert_eq!(found.len(), expected.len());

    let mut wrong = Vec::new();
    for (check, impossible) in CHECKS {
        for outcome in OUTCOMES {
            let start = format!("\n{} {outcome}:", check.name());
            if found.contains(&start) == impossible.contains(&outcome) {
                wrong.push(start);
            }
        }
    }
    assert!(wrong.is_empty(), "these have no case, or are not impossible:{}", wrong.concat());
}
