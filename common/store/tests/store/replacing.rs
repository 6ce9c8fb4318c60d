//! Files that are replaced as a whole.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use store::sim::check_replacement;
use store::{Disk, Durable, DurableFacts, Replacement, SimDisk, SnapshotFacts, Snapshots, Storage};

use crate::bench::folder;

#[test]
fn a_power_cut_leaves_the_old_or_the_new_file() {
    let path = folder().join("file");
    check_replacement(&path, |disk| {
        Replacement::of(&path)
            .write_with(disk, |file| (1..4).try_for_each(|fill| file.write_all(&[fill; 700])))
    });
}

#[test]
fn without_syncs_the_check_of_power_cuts_fails() {
    let path = folder().join("file");
    let without_syncs = |disk: &SimDisk| {
        disk.set_syncs_lie(true);
        Replacement::of(&path).write(disk, "new")
    };
    assert!(std::panic::catch_unwind(|| check_replacement(&path, without_syncs)).is_err());
}

#[test]
fn a_power_cut_leaves_the_old_or_the_new_snapshot() {
    let facts = SnapshotFacts::default();
    check_replacement(&folder().join("snapshot-00000000000000000000"), |disk| {
        Snapshots::open(disk.shared(), folder(), facts.identity)?.write(&facts, &[7; 2000])
    });
}

#[test]
fn a_power_cut_leaves_no_facts_or_the_first_ones() {
    let facts = DurableFacts { index: 7, ..DurableFacts::default() };
    for operations in 1.. {
        let disk = SimDisk::new();
        disk.power_off_after(Some(operations));
        let has_succeeded = Durable::create(&disk, folder(), &facts).is_ok();
        for after in (0..32).map(|seed| disk.cut(seed)) {
            if has_succeeded || Durable::exists(&after, folder()).unwrap() {
                assert_eq!(Durable::peek(&after, folder()).unwrap(), facts);
            }
        }
        if has_succeeded {
            break;
        }
    }
}

#[test]
fn a_full_disk_leaves_only_the_old_file() {
    let disk = SimDisk::new();
    let path = folder().join("file");
    disk.create_directory(folder()).unwrap();
    Replacement::of(&path).write(&disk, "old").unwrap();
    disk.fail_writes_after(Some(1));
    let error = Replacement::of(&path).write(&disk, "new").unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::StorageFull);
    assert_eq!(disk.read(&path).unwrap(), b"old");
    assert_eq!(disk.list(folder()).unwrap(), ["file"]);
}

#[test]
fn a_file_is_private_unless_it_is_made_public() {
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("file");
    let leftover = folder.path().join("file.new");
    fs::write(&leftover, "left by a crash").unwrap();
    let usual = mode(&leftover);
    Replacement::of(&path).write(&Disk, "secret").unwrap();
    assert_eq!(mode(&path), 0o600);
    assert_eq!(fs::read(&path).unwrap(), b"secret");
    Replacement::of(&path).public().write(&Disk, "public").unwrap();
    assert_eq!(mode(&path), usual & 0o644);
}
