//! Tests of the on-disk format: docs/internals/format.md is correct, and logs of earlier builds can be read.

use std::fs;

use cli_support::Signals;
use engine::{Engine, RULES_VERSION};
use node::offline::Folder;
use protocol::command::{SetIdempotencyWindow, SetRules};
use protocol::{Command, Envelope, Event, FeedEvent};
use random_market::Shape;
use replication::Durability;
use simulation::{Lockstep, Planner, Simulation};

use crate::released::ReleasedFolder;
use crate::support::{on_disk, small};

/// This build must know every file schema in the document's table of releases.
#[test]
fn every_released_schema_is_readable() {
    let text =
        fs::read_to_string(test_support::repository_path("docs/internals/format.md")).unwrap();
    let (_, table) = text.split_once("between releases |\n|---|---|---|---|\n").unwrap();
    let rows: Vec<Vec<&str>> = table
        .lines()
        .take_while(|line| line.starts_with('|'))
        .map(|line| line.trim_matches('|').split('|').map(str::trim).collect())
        .collect();
    let schemas = Vec::from_iter(rows.iter().flat_map(|row| {
        let words = row[2..].iter().flat_map(|cell| cell.split([' ', ',']));
        let hashes = words.filter(|word| !word.is_empty() && !word.starts_with('('));
        hashes.map(move |hash| (row, u64::from_str_radix(hash, 16).unwrap()))
    }));
    assert!(schemas.len() >= 37, "{rows:?}");
    for (row, schema) in schemas {
        let is_readable = match row[0] {
            "command log" => Command::SCHEMAS.contains(&schema),
            "event log" => Event::SCHEMAS.contains(&schema),
            "snapshot" => Engine::reads_state(schema),
            "feed log" => FeedEvent::SCHEMAS.contains(&schema),
            other => panic!("unknown: {other}"),
        };
        assert!(is_readable, "{schema:016x} of {}", row[0]);
    }
}

impl ReleasedFolder {
    /// The outcome of a replay of the complete log.
    fn replayed(&self) -> String {
        let mut text = Vec::new();
        inspect::replay::replay(&self.data(), u64::MAX, true, &mut text).unwrap().to_string()
    }

    #[track_caller]
    fn check_intact(&self) {
        let mut report = Vec::new();
        let is_intact = inspect::verify::verify(&self.data(), &mut report).unwrap();
        assert!(is_intact, "{}", String::from_utf8_lossy(&report));
    }
}

#[test]
fn a_released_log_is_replayed_to_the_same_state() {
    let released = ReleasedFolder::copied();
    assert_eq!(released.replayed(), released.outcome);
    released.check_intact();
}

#[test]
fn a_released_folder_goes_on_under_the_newest_rules() {
    const END: u64 = 1_000;
    let simulation = || {
        let rules = SetRules { envelope: Envelope::INTERNAL, rules: RULES_VERSION };
        let window = SetIdempotencyWindow { envelope: Envelope::INTERNAL, window_s: 60 };
        let plan: Planner = Box::new(move |state| match state.rules {
            Some(RULES_VERSION) => Ok(Vec::new()),
            _ => Ok(vec![rules.into(), window.into()]),
        });
        let shape = Shape { instruments: 2, accounts: 3, ..Shape::default() };
        Simulation { shape, plan: Some(plan), ..small(1, END) }
    };
    // With the snapshot and without it.
    for with_snapshot in [true, false] {
        let released = ReleasedFolder::copied();
        if !with_snapshot {
            fs::remove_dir_all(released.data().join("snapshots")).unwrap();
        }
        let mut options = on_disk(released.folder.path(), Durability::Async);
        // No spare segments and no runtime folder.
        options.is_simulated = true;
        (options.segment_bytes, options.frame_bytes_max) = (32 << 10, 8192);
        let lockstep = Lockstep::open(&simulation(), &options, None).unwrap();
        let summary = lockstep.finish(&Signals::default()).unwrap();
        assert!(summary.commands >= END - 250, "{summary}");
        assert_eq!(released.replayed(), summary.outcome.to_string());
        released.check_intact();
        let state = Folder::open(&released.data()).unwrap().latest().unwrap();
        assert_eq!(state.rules(), RULES_VERSION);
    }
}
