//! Tests of retention: the readers that it waits for, and restoring the log from the archive.

use std::fs;
use std::path::Path;

use bus::{EventReader, Fingerprint, LogMatch};
use inspect::replay::replay;
use node::offline::Folder;
use node::{Archive, NodeOptions, unarchive};
use replication::Durability;
use simulation::Lockstep;
use store::Disk;
use store::segment::{LogKind, first_tail};

use crate::support::{on_disk, small};

/// An exchange with the smallest possible retention.
fn open(folder: &Path, archive: Archive, reader_behind_bytes_max: u64) -> Lockstep {
    let options = NodeOptions {
        segment_bytes: 64 << 10,
        frame_bytes_max: 16 << 10,
        snapshots_kept: 1,
        retention_bytes_max: 1,
        reader_behind_bytes_max,
        archive,
        ..on_disk(folder, Durability::Async)
    };
    Lockstep::open(&small(3, u64::MAX), &options, None).unwrap()
}

/// Trades up to a command and takes a snapshot. Returns the sequence after which the event log then begins.
fn trade(exchange: &mut Lockstep, sequence: u64) -> u64 {
    while exchange.sequence() < sequence {
        exchange.poll().unwrap();
    }
    exchange.node.apply.snapshot().unwrap();
    first_tail(&Disk, &exchange.node.readers().log, LogKind::Events).unwrap().sequence
}

#[test]
fn retention_waits_for_a_reader_until_it_is_too_far_behind() {
    let folder = tempfile::tempdir().unwrap();
    let mut exchange = open(folder.path(), Archive::Off, 2 << 20);
    let mut reader = EventReader::from_start(&exchange.node.readers()).unwrap();
    assert_eq!(trade(&mut exchange, 2_000), 0);
    reader.poll(|_| Ok(())).unwrap();
    let read = reader.cursor().unwrap().sequence;
    assert!((1..=read).contains(&trade(&mut exchange, 4_000)));
    assert!(trade(&mut exchange, 12_000) > read);
    let error = reader.poll(|_| Ok(())).unwrap_err();
    assert!(matches!(error.downcast_ref(), Some(store::Error::Vanished { .. })), "{error:#}");
}

#[test]
fn nothing_opens_a_folder_whose_log_has_just_been_moved_away() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    trade(&mut open(folder.path(), Archive::Must, 0), 500);
    fs::create_dir_all(data.join("unarchived/old")).unwrap();
    fs::rename(data.join("log"), data.join("unarchived/old/log")).unwrap();
    let start =
        Lockstep::open(&small(3, u64::MAX), &on_disk(folder.path(), Durability::Async), None);
    for error in [start.err(), Folder::open(&data).err()] {
        assert!(format!("{:#}", error.unwrap()).contains("`outcry unarchive` was interrupted"));
    }
}

#[test]
fn the_archive_restores_the_complete_log() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let mut exchange = open(folder.path(), Archive::Must, 0);
    trade(&mut exchange, 2_000);
    assert!(trade(&mut exchange, 4_000) > 2_000);
    assert!(unarchive(&data, &mut |_| ()).is_err(), "it runs");
    let live = exchange.node.apply.events_hash();
    drop(exchange);
    assert!(Folder::open(&data).unwrap().at(500).is_err());

    let files = fs::read_dir(data.join("archive")).unwrap().map(|it| it.unwrap().path());
    let first = files.min().unwrap();
    let good = fs::read(&first).unwrap();
    fs::write(&first, &good[..good.len() / 2]).unwrap();
    let error = unarchive(&data, &mut |_| ()).unwrap_err();
    assert!(error.to_string().contains(first.to_str().unwrap()), "{error}");
    fs::write(&first, good).unwrap();

    assert_eq!(unarchive(&data, &mut |_| ()).unwrap(), 0);
    assert_eq!(Folder::open(&data).unwrap().at(500).unwrap().last_sequence().0, 500);
    assert_eq!(replay(&data, u64::MAX, true, &mut Vec::new()).unwrap().events_hash, live);
    assert!(inspect::verify::verify(&data, &mut Vec::new()).unwrap());
}

#[test]
fn what_cannot_be_archived_stays_if_it_must_be() {
    for (archive, stays) in [(Archive::Must, true), (Archive::May, false)] {
        let folder = tempfile::tempdir().unwrap();
        let mut exchange = open(folder.path(), archive, 0);
        let obstacle = folder.path().join("data/archive");
        fs::write(&obstacle, "").unwrap();
        assert_eq!(trade(&mut exchange, 2_000) == 0, stays);
        fs::remove_file(&obstacle).unwrap();
        assert!(trade(&mut exchange, 4_000) > 2_000);
    }
}

#[test]
fn a_fingerprint_matches_only_the_same_events() {
    let folder = tempfile::tempdir().unwrap();
    let mut exchange = open(folder.path(), Archive::Off, 1 << 30);
    trade(&mut exchange, 1_500);
    let own = Fingerprint::of(&exchange.node.apply.snapshot().unwrap());
    let (sequence, hash) = (own.sequence + 1, own.hash ^ 1);
    for (fingerprint, expected) in [
        (own, LogMatch::Same),
        // The last command was a resent one, which has no events.
        (Fingerprint { sequence, ..own }, LogMatch::Same),
        (Fingerprint { sequence, hash, ..own }, LogMatch::Ahead),
        (Fingerprint { hash, ..own }, LogMatch::OtherHistory),
        (Fingerprint { log_id: 1, ..own }, LogMatch::OtherExchange),
        (Fingerprint { sequence: 1, ..own }, LogMatch::Unknown),
    ] {
        assert_eq!(
            fingerprint.compare(&exchange.node.readers()).unwrap(),
            expected,
            "{fingerprint:?}"
        );
    }
}
