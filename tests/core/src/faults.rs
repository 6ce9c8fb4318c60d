//! Tests of full disks, failing disks and damaged data folders. Nothing acknowledged may be lost, and each
//! error must name the file, the offset and the next step.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use cli_support::Signals;
use node::Node;
use node::offline::Folder;
use protocol::random::Random;
use replication::{Durability, SystemClock, VirtualClock};
use simulation::Lockstep;
use store::SimDisk;

use crate::support::{on_disk, simulated, small};

/// A data folder with a finished simulation in it.
struct FinishedRun {
    _folder: tempfile::TempDir,
    data: PathBuf,
    outcome: String,
}

fn finished(seed: u64) -> FinishedRun {
    let folder = tempfile::tempdir().unwrap();
    let mut options = on_disk(folder.path(), Durability::Async);
    options.segment_bytes = 64 << 10;
    options.frame_bytes_max = 16 << 10;
    let lockstep = Lockstep::open(&small(seed, 1_500), &options, None).unwrap();
    let outcome = lockstep.finish(&Signals::default()).unwrap().outcome.to_string();
    FinishedRun { data: options.data, outcome, _folder: folder }
}

impl FinishedRun {
    fn log_files(&self) -> Vec<PathBuf> {
        let mut files: Vec<_> = fs::read_dir(self.data.join("log"))
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .filter(|path| path.extension().is_some_and(|extension| extension == "seg"))
            .collect();
        files.sort();
        files
    }

    /// The error message of a failed start.
    fn rejection(&self) -> String {
        let folder = self.data.parent().unwrap();
        match Node::open(&on_disk(folder, Durability::Async), Box::new(SystemClock::default())) {
            Ok(_) => panic!("a damaged folder was opened"),
            Err(error) => format!("{error:#}"),
        }
    }

    fn report(&self) -> (bool, String) {
        let mut report = Vec::new();
        let is_intact = inspect::verify::verify(&self.data, &mut report).unwrap();
        (is_intact, String::from_utf8(report).unwrap())
    }
}

fn is_of_events(file: &Path) -> bool {
    file.file_name().unwrap().to_str().unwrap().starts_with("events")
}

fn change(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

#[test]
fn a_full_disk_is_waited_for_and_nothing_is_lost() {
    let disk = SimDisk::new();
    let options = simulated(disk.shared(), Durability::Sync);
    let mut lockstep = Lockstep::open(&small(1, u64::MAX), &options, None).unwrap();
    // No room for another segment.
    disk.set_capacity(Some(0));
    let mut last = 0;
    for _ in 0..400 {
        lockstep.poll().unwrap();
        last = lockstep.sequence();
    }
    let stuck = last;
    for _ in 0..50 {
        lockstep.poll().unwrap();
    }
    assert_eq!(lockstep.sequence(), stuck, "the log grows on a full disk");
    assert!(lockstep.node.apply.snapshot().is_err(), "a snapshot on a full disk");
    disk.set_capacity(None);
    for _ in 0..50 {
        lockstep.poll().unwrap();
    }
    assert!(lockstep.sequence() > stuck, "room was made and nothing goes on");
    let (sequence, hash) = (lockstep.sequence(), lockstep.node.apply.events_hash());
    drop(lockstep);
    let clock = VirtualClock::starting_at(0);
    let (_, recovered) = Node::open(&options, Box::new(clock)).unwrap();
    assert_eq!((recovered.sequence, recovered.events_hash), (sequence, hash));
}

#[test]
fn a_failed_fsync_stops_the_node_and_the_next_start_is_right() {
    let disk = SimDisk::new();
    let options = simulated(disk.shared(), Durability::Sync);
    let mut lockstep = Lockstep::open(&small(2, u64::MAX), &options, None).unwrap();
    for _ in 0..20 {
        lockstep.poll().unwrap();
    }
    let (sequence, hash) = (lockstep.sequence(), lockstep.node.apply.events_hash());
    disk.fail_syncs_after(Some(0));
    let error = lockstep.poll().unwrap_err();
    assert!(format!("{error:#}").contains("sync of"), "{error:#}");
    disk.fail_syncs_after(None);
    assert!(lockstep.poll().is_err(), "a failed fsync was retried");
    drop(lockstep);
    for cut in 0..20 {
        let options = simulated(disk.cut(cut).shared(), Durability::Sync);
        let clock = VirtualClock::starting_at(0);
        let (_, recovered) = Node::open(&options, Box::new(clock)).unwrap();
        assert!(recovered.sequence >= sequence, "{} of {sequence}", recovered.sequence);
        assert!(recovered.sequence > sequence || recovered.events_hash == hash);
    }
}

#[test]
fn a_second_writer_is_rejected_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let options = on_disk(folder.path(), Durability::Async);
    let clock = || Box::new(SystemClock::default());
    let (node, _) = Node::open(&options, clock()).unwrap();
    let error = Node::open(&options, clock()).err().unwrap().to_string();
    assert!(error.contains("is held by process"), "{error}");
    drop(node);
    Node::open(&options, clock()).unwrap();
}

#[test]
fn every_flipped_bit_below_the_durable_position_is_found_and_named() {
    let finished = finished(3);
    assert!(finished.report().0);
    // A start reads the frames above the newest snapshot: here, all of them.
    fs::remove_dir_all(finished.data.join("snapshots")).unwrap();
    let mut random = Random::new(9);
    for file in finished.log_files() {
        for _ in 0..12 {
            let original = fs::read(&file).unwrap();
            // The bytes after the last frame are not part of the log.
            let used = original.iter().rposition(|byte| *byte != 0).unwrap() as u64;
            let at = random.below(used) as usize;
            change(&file, |bytes| bytes[at] ^= 1 << random.below(8));
            let (is_intact, report) = finished.report();
            let name = file.file_name().unwrap().to_str().unwrap();
            assert!(!is_intact, "{name} byte {at}: {report}");
            assert!(
                report.contains(name) && report.contains("offset"),
                "{name} byte {at}: {report}"
            );
            if !is_of_events(&file) {
                let rejection = finished.rejection();
                assert!(rejection.contains(name), "{name} byte {at}: {rejection}");
            }
            fs::write(&file, original).unwrap();
        }
    }
    assert!(finished.report().0);
}

#[test]
fn damaged_folders_are_rejected_with_what_to_do() {
    type Damage = fn(&FinishedRun);
    let cases: [(&str, Damage); 9] = [
        ("is missing", |it| fs::remove_dir_all(it.data.join("log")).unwrap()),
        ("durable is missing", |it| fs::remove_file(it.data.join("log/durable")).unwrap()),
        ("ends at offset", |it| change(&it.log_files()[0], |bytes| bytes.truncate(9_000))),
        ("is missing", |it| fs::remove_file(&it.log_files()[1]).unwrap()),
        ("is missing", |it| {
            for file in it.log_files() {
                fs::remove_file(file).unwrap();
            }
        }),
        ("neither of its two copies", |it| {
            change(&it.data.join("log/durable"), |bytes| bytes.fill(7));
        }),
        ("expected `cluster HEX`", |it| fs::write(it.data.join("node"), "hello").unwrap()),
        ("belongs to cluster", |it| {
            let node = it.data.join("node");
            let text = fs::read_to_string(&node).unwrap();
            fs::write(node, text.replacen("cluster 0", "cluster 1", 1)).unwrap();
        }),
        ("copy the whole folder again", |it| fs::remove_file(it.data.join("node")).unwrap()),
    ];
    for (at, (expected, damage)) in cases.into_iter().enumerate() {
        let finished = finished(4);
        damage(&finished);
        let rejection = finished.rejection();
        assert!(rejection.contains(expected), "case {at}: {rejection}");
        assert!(rejection.contains(finished.data.to_str().unwrap()), "case {at}: {rejection}");
    }
}

#[test]
fn a_replay_does_not_pass_over_damage() {
    let finished = finished(8);
    let file = &finished.log_files()[1];
    change(file, |bytes| bytes[20_000] ^= 1);
    let mut text = Vec::new();
    let error = inspect::replay::replay(&finished.data, u64::MAX, true, &mut text).unwrap_err();
    assert!(format!("{error:#}").contains("offset"), "{error:#}");
}

/// The log has more commands than the queue between the replay's threads holds.
#[test]
fn a_long_log_is_replayed_in_order_and_checked_to_its_end() {
    let folder = tempfile::tempdir().unwrap();
    let mut options = on_disk(folder.path(), Durability::Async);
    options.segment_bytes = 4 << 20;
    let lockstep = Lockstep::open(&small(10, 90_000), &options, None).unwrap();
    let live = lockstep.finish(&Signals::default()).unwrap().outcome;
    let replay = |to| inspect::replay::replay(&options.data, to, true, &mut Vec::new());
    assert_eq!(replay(u64::MAX).unwrap(), live);
    let (part, then) = (replay(20_000).unwrap(), Folder::open(&options.data).unwrap().at(20_000));
    assert_eq!((part.sequence, part.state_hash), (20_000, then.unwrap().state_hash()));

    let finished =
        FinishedRun { data: options.data.clone(), outcome: live.to_string(), _folder: folder };
    let last = finished.log_files().into_iter().rfind(|file| !is_of_events(file)).unwrap();
    change(&last, |bytes| bytes[4_200] ^= 1);
    for (to, is_quiet) in [(u64::MAX, true), (100, true), (100, false)] {
        let mut text = Vec::new();
        let error = inspect::replay::replay(&options.data, to, is_quiet, &mut text).unwrap_err();
        assert!(format!("{error:#}").contains(last.to_str().unwrap()), "{to}: {error:#}");
        assert!(text.is_empty(), "{to}: something is told of a damaged log");
    }
}

#[test]
fn a_lost_in_memory_log_is_reported() {
    let folder = tempfile::tempdir().unwrap();
    let options = on_disk(folder.path(), Durability::Memory);
    let lockstep = Lockstep::open(&small(9, 1_500), &options, None).unwrap();
    drop(lockstep);
    let open = || Node::open(&options, Box::new(SystemClock::default())).unwrap().1;
    let kept = open();
    assert!(kept.sequence > 0 && kept.warnings.is_empty(), "{kept:?}");
    fs::remove_dir_all(&options.shared_memory).unwrap();
    fs::create_dir_all(&options.shared_memory).unwrap();
    assert!(inspect::verify::verify(&options.data, &mut Vec::new()).is_err());
    let lost = open();
    // Only the snapshot that has saved the instruments is left.
    assert!(lost.sequence == lost.snapshot_sequence && lost.sequence < kept.sequence, "{lost:?}");
    assert!(lost.warnings.iter().any(|warning| warning.contains("are lost")), "{lost:?}");

    // Truncate the files.
    let home = fs::read_dir(&options.shared_memory).unwrap().next().unwrap().unwrap().path();
    for file in fs::read_dir(home.join("log")).unwrap() {
        File::options().write(true).open(file.unwrap().path()).unwrap().set_len(0).unwrap();
    }
    let cut = open();
    assert!(cut.warnings.iter().any(|warning| warning.contains("are lost")), "{cut:?}");
}

#[test]
fn a_damaged_snapshot_is_passed_over() {
    let finished = finished(5);
    let snapshots = fs::read_dir(finished.data.join("snapshots")).unwrap();
    let newest = snapshots.map(|entry| entry.unwrap().path()).max().unwrap();
    change(&newest, |bytes| bytes[1_000] ^= 1);
    let (is_intact, report) = finished.report();
    assert!(!is_intact && report.contains("snapshot"), "{report}");
    let options = on_disk(finished.data.parent().unwrap(), Durability::Async);
    let (mut node, recovered) = Node::open(&options, Box::new(SystemClock::default())).unwrap();
    assert!(recovered.warnings.iter().any(|warning| warning.contains("passed over")));
    assert_eq!(recovered.snapshot_sequence, 0);
    node.drain().unwrap();
    drop(node);
    let mut text = Vec::new();
    inspect::replay::replay(&finished.data, u64::MAX, true, &mut text).unwrap();
}

#[test]
fn a_damaged_event_log_is_made_anew_from_the_commands() {
    let mut random = Random::new(6);
    for case in 0..8 {
        let finished = finished(6);
        if case % 2 == 0 {
            // Otherwise a start checks only what follows the newest snapshot.
            fs::remove_dir_all(finished.data.join("snapshots")).unwrap();
        }
        let files: Vec<_> =
            finished.log_files().into_iter().filter(|it| is_of_events(it)).collect();
        match case {
            0 | 1 => files.iter().for_each(|file| fs::remove_file(file).unwrap()),
            2 | 3 => fs::remove_file(&files[files.len() / 2]).unwrap(),
            4 | 5 => change(&files[0], |bytes| bytes.truncate(5_000)),
            _ => change(files.last().unwrap(), |bytes| bytes[random.below(9_000) as usize] ^= 1),
        }
        let options = on_disk(finished.data.parent().unwrap(), Durability::Async);
        for _ in 0..2 {
            let open = Node::open(&options, Box::new(SystemClock::default()));
            open.unwrap_or_else(|error| panic!("case {case}: {error:#}")).0.close().unwrap();
            let (is_intact, report) = finished.report();
            assert!(is_intact, "case {case}: {report}");
        }
        let mut text = Vec::new();
        inspect::replay::replay(&finished.data, u64::MAX, true, &mut text).unwrap();
        let text = String::from_utf8(text).unwrap();
        assert!(text.contains(&finished.outcome), "case {case}: {text}");
    }
}

#[test]
fn a_replay_to_a_sequence_is_a_prefix_of_the_full_replay() {
    let finished = finished(7);
    let story = |to| {
        let mut text = Vec::new();
        inspect::replay::replay(&finished.data, to, false, &mut text).unwrap();
        String::from_utf8(text).unwrap()
    };
    let (part, full) = (story(500), story(u64::MAX));
    assert!(full.contains(&finished.outcome), "replay and live differ");
    let lines = |text: &str| text.lines().count();
    let common = part.lines().zip(full.lines()).take_while(|(part, full)| part == full).count();
    assert!(common + 2 >= lines(&part), "only {common} of {} lines", lines(&part));
    assert!(part.lines().any(|line| line.starts_with("sequence 500 ")), "{part}");
}

#[test]
fn a_start_with_a_retention_limit_frees_a_full_disk() {
    let disk = SimDisk::new();
    let mut options = simulated(disk.shared(), Durability::Sync);
    (options.segment_bytes, options.frame_bytes_max) = (64 << 10, 16 << 10);
    let mut lockstep = Lockstep::open(&small(1, u64::MAX), &options, None).unwrap();
    while lockstep.sequence() < 3_000 {
        lockstep.poll().unwrap();
    }
    lockstep.node.apply.snapshot().unwrap();
    let segments = || {
        store::inspect(disk.shared().as_ref(), Path::new("/node/log")).unwrap().segments.len()
            as u64
    };
    let (sequence, before) = (lockstep.sequence(), segments());
    drop(lockstep);
    disk.set_capacity(Some(before * options.segment_bytes));
    options.retention_bytes_max = before / 3 * options.segment_bytes;
    let (_, recovered) = Node::open(&options, Box::new(VirtualClock::starting_at(0))).unwrap();
    assert_eq!(recovered.sequence, sequence);
    assert!(segments() <= before / 2, "{} of {before}", segments());
}
