//! Tests of copies of data folders: forks from any point in time, backups, and the diff of two logs.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;

use clap::Parser;
use inspect::diff::diff;
use inspect::point_in_time::PointInTime;
use inspect::replay::{Outcome, replay};
use inspect::state::{StateFilter, state};
use inspect::verify::verify;
use node::offline::Folder;
use outcry::bundle;
use outcry::cli::{Cli, Command};
use outcry::copies::{backup, fork, restore};
use protocol::random::Random;
use store::segment::LogKind;

/// Data folders of exchanges that have no server running.
struct Folders(tempfile::TempDir);

impl Folders {
    fn new() -> Folders {
        let folders = Folders(tempfile::tempdir().unwrap());
        fs::create_dir(folders.path("shm")).unwrap();
        folders
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Continues a random market until the log has `commands` commands.
    fn trade(&self, name: &str, commands: u64, settings: &[&str]) {
        let (data, commands) = (self.path(name), commands.to_string());
        let shared = format!("data.runtime_directory={}", self.path("shm").display());
        let data = data.to_str().unwrap();
        let mut line = vec!["outcry", "simulate", "--data", data, "--commands", &commands];
        line.extend(["--instruments", "3", "--accounts", "12", "--set", &shared]);
        line.extend(["--set", "log.segment_bytes=65536"]);
        settings.iter().for_each(|setting| line.extend(["--set", setting]));
        let Command::Simulate(args) = Cli::parse_from(line).command else { panic!() };
        outcry::commands::simulate(&args, &Default::default()).unwrap();
    }

    fn fork(&self, name: &str, at: u64, into: &str) -> Result<(), String> {
        let at = Some(PointInTime::Command(at));
        fork(&self.path(name), at, &self.path(into), &mut Vec::new())
            .map_err(|error| format!("{error:#}"))
    }
}

fn outcome(data: &Path, to: u64) -> Outcome {
    replay(data, to, true, &mut Vec::new()).unwrap()
}

#[track_caller]
fn check_intact(data: &Path) {
    let mut said = Vec::new();
    assert!(verify(data, &mut said).unwrap(), "{}", String::from_utf8_lossy(&said));
}

fn output_of(write: impl FnOnce(&mut Vec<u8>)) -> String {
    let mut out = Vec::new();
    write(&mut out);
    String::from_utf8(out).unwrap()
}

#[test]
fn a_fork_shares_the_history_and_then_diverges() {
    let folders = Folders::new();
    folders.trade("data", 6_000, &[]);
    let seed = test_support::seed();
    let mut random = Random::new(seed);
    for round in 0..5 {
        let (last, name) = (1 + random.below(6_000), format!("fork-{round}"));
        folders.fork("data", last, &name).unwrap();
        let (data, forked) = (folders.path("data"), folders.path(&name));
        let reported = output_of(|out| assert!(!diff(&data, &forked, out).unwrap()));
        assert!(reported.starts_with(&format!("equal up to command {last} ")), "{reported}");
        check_intact(&forked);
        folders.trade(&name, last, &[]);
        assert_eq!(outcome(&forked, last), outcome(&data, last), "at {last}");
        folders.trade(&name, 7_000, &[]);
        check_intact(&forked);
        let reported = output_of(|out| assert!(!diff(&data, &forked, out).unwrap()));
        assert!(reported.starts_with("equal up to command"), "{reported}");
        let equal: u64 = reported.split(' ').nth(4).unwrap().parse().unwrap();
        assert!(equal >= last, "{reported}");
    }
    check_intact(&folders.path("data"));
}

#[test]
fn a_fork_of_a_log_without_its_beginning_starts_at_a_snapshot() {
    let folders = Folders::new();
    let retention = ["limits.snapshots_kept=2", "limits.retention_bytes_max=1"];
    for commands in [3_000, 6_000, 9_000] {
        folders.trade("data", commands, &retention);
    }
    let oldest = Folder::open(&folders.path("data")).unwrap().snapshots.list().unwrap()[0];
    assert!(oldest > 1_000);
    folders.fork("data", oldest + 500, "fork").unwrap();
    folders.trade("fork", 10_000, &[]);
    check_intact(&folders.path("fork"));
    let error = folders.fork("data", oldest - 1, "early").unwrap_err();
    assert!(error.contains("begins"), "{error}");
    assert!(!folders.path("early").exists());
}

#[test]
fn a_backup_is_taken_beside_a_running_exchange_and_restored() {
    let folders = Folders::new();
    folders.trade("data", 2_000, &[]);
    let data = folders.path("data");
    thread::scope(|scope| {
        let trading = scope.spawn(|| folders.trade("data", 40_000, &[]));
        for round in 0.. {
            let to = folders.path(&format!("backup-{round}"));
            backup(&data, &to, &mut Vec::new()).unwrap();
            check_intact(&to);
            let (copied, mut reported) = (Folder::open(&to).unwrap(), 0);
            copied.scan(LogKind::Events, &mut |it| reported = it.header.last_sequence).unwrap();
            let last = outcome(&to, u64::MAX).sequence;
            assert!(reported <= last, "events up to {reported} of commands up to {last}");
            if trading.is_finished() {
                break;
            }
        }
    });
    let (last, restored) = (folders.path("last"), folders.path("restored"));
    backup(&data, &last, &mut Vec::new()).unwrap();
    restore(&last, &restored, &mut Vec::new()).unwrap();
    assert_eq!(outcome(&restored, u64::MAX), outcome(&data, u64::MAX));
    let reported = output_of(|out| assert!(diff(&data, &restored, out).unwrap()));
    assert!(reported.starts_with("equal, up to command"), "{reported}");
    let error = backup(&data, &last, &mut Vec::new()).unwrap_err().to_string();
    assert!(error.contains("not empty"), "{error}");
}

#[test]
fn the_state_at_a_point_in_time_matches_the_log() {
    let folders = Folders::new();
    folders.trade("data", 4_000, &[]);
    let data = folders.path("data");
    let wanted = StateFilter { json: true, ..StateFilter::default() };
    let show = |last| -> serde_json::Value {
        let at = Some(PointInTime::Command(last));
        serde_json::from_str(&output_of(|out| state(&data, at, &wanted, out).unwrap())).unwrap()
    };
    for last in [1_500, 4_000] {
        let shown = show(last);
        let outcome = outcome(&data, last);
        assert_eq!(shown["stateHash"], format!("{:016x}", outcome.state_hash));
        assert_eq!(shown["accounts"].as_array().unwrap().len(), 12);
        // Up to that time, and no further.
        let time = shown["time"].as_str().unwrap();
        let moment: PointInTime = time.parse().unwrap();
        let up_to = moment.command(&Folder::open(&data).unwrap()).unwrap();
        assert!(show(up_to)["time"].as_str().unwrap() <= time);
        assert!(up_to == 4_000 || show(up_to + 1)["time"].as_str().unwrap() >= time);
        // The shown time lacks the nanoseconds. At its exact time, a command is included.
        let folder = Folder::open(&data).unwrap();
        let exact = PointInTime::Time(folder.at(last).unwrap().now());
        assert!(exact.command(&folder).unwrap() >= last);
    }
    let name = "no such account".to_owned();
    let wanted = StateFilter { account: Some(name), ..StateFilter::default() };
    let error = state(&data, None, &wanted, &mut Vec::new()).unwrap_err().to_string();
    assert!(error.contains("no such account"), "{error}");
    let early = "1970-01-01".parse::<PointInTime>().unwrap();
    assert!(early.command(&Folder::open(&data).unwrap()).is_err());
}

#[test]
fn a_bundle_comes_to_the_same_elsewhere() {
    let folders = Folders::new();
    for commands in [3_000, 6_000, 9_000] {
        folders.trade("data", commands, &[]);
    }
    let data = folders.path("data");
    fs::write(data.join("secret.key"), [7; 32]).unwrap();
    let moment = |command| Some(PointInTime::Command(command));
    let file = folders.path("part.zip");
    bundle::pack(&data, (moment(6_500), moment(8_000)), &file, &mut Vec::new()).unwrap();
    let again =
        |to| output_of(|out| assert!(bundle::replay(&file, to, (false, true), out).unwrap()));
    // Its hashes cover the stand-ins of the keys.
    let opened = bundle::open(&file).unwrap();
    check_intact(opened.folder());
    for (to, last) in [(None, 8_000), (moment(7_000), 7_000)] {
        let replayed = outcome(opened.folder(), last);
        assert_eq!(replayed.sequence, last);
        assert!(again(to).starts_with(&replayed.to_string()));
    }
    let bytes = fs::read(&file).unwrap();
    assert!(bytes.len() < 1 << 20, "{} bytes", bytes.len());
    assert!(
        !bytes.windows(10).any(|it| it == b"secret.key")
            && !bytes.windows(32).any(|it| it == [7; 32])
    );
    let state_of = |data: &Path| {
        let wanted = StateFilter { json: true, ..StateFilter::default() };
        let shown = output_of(|out| state(data, moment(7_000), &wanted, out).unwrap());
        let mut shown: serde_json::Value = serde_json::from_str(&shown).unwrap();
        assert!(shown["stateHash"].take().is_string());
        shown
    };
    assert_eq!(state_of(bundle::open(&file).unwrap().folder()), state_of(&data));
    let forked = folders.path("fork");
    fork(&file, moment(7_000), &forked, &mut Vec::new()).unwrap();
    assert_eq!(state_of(&forked), state_of(&data));
    folders.trade("fork", 9_000, &[]);
    let error = bundle::pack(&data, (None, None), &file, &mut Vec::new()).unwrap_err();
    assert!(format!("{error:#}").contains("exists"), "{error:#}");
    for (length, byte) in [(bytes.len() / 2, 0), (bytes.len(), 1)] {
        let mut damaged = bytes[..length].to_vec();
        damaged[length / 3] ^= byte;
        fs::write(&file, damaged).unwrap();
        let error = bundle::replay(&file, None, (false, true), &mut Vec::new()).unwrap_err();
        assert!(error.to_string().contains("not an intact bundle"), "{error:#}");
    }
}
