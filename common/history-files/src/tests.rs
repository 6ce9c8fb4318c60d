use std::collections::VecDeque;
use std::fs;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use protocol::hash::hash_bytes;
use store::{Identity, SnapshotFacts};

use crate::*;

const LOG_ID: u128 = 7;
const FILE_BYTES: usize = 64 << 10;

impl Row for [u64; 12] {
    const LENGTH: usize = 96;
}

/// Lists, and the rows that they should have.
struct Model {
    lists: Vec<RowList<[u64; 12]>>,
    expected: Vec<VecDeque<[u64; 12]>>,
    writer: HistoryWriter,
    folder: PathBuf,
    pushed: u64,
}

/// The saved lists, and the files that they name.
type Snapshot = (Vec<u8>, Vec<FileEntry>);

impl Model {
    fn new(folder: &Path, limits: &[usize]) -> Model {
        Model {
            lists: limits.iter().map(|limit| RowList::new(*limit)).collect(),
            expected: vec![VecDeque::new(); limits.len()],
            writer: HistoryWriter::new(folder).with_file_bytes(FILE_BYTES),
            folder: folder.to_owned(),
            pushed: 0,
        }
    }

    fn push(&mut self, list: usize, count: u64) {
        for _ in 0..count {
            self.pushed += 1;
            self.lists[list].push(&[self.pushed; 12]);
            self.expected[list].push_back([self.pushed; 12]);
            if self.expected[list].len() > self.lists[list].rows_max() {
                self.expected[list].pop_front();
            }
        }
    }

    fn store(&mut self) -> std::io::Result<()> {
        self.writer.store(&mut Vec::from_iter(self.lists.iter_mut().map(RowList::blocks)))
    }

    fn try_save(&mut self) -> std::io::Result<Snapshot> {
        let mut lists = Vec::from_iter(self.lists.iter_mut().map(RowList::blocks));
        let _ = self.writer.store_all(&mut lists);
        let files = self.writer.files_to_save(&lists);
        let identity = Identity { cluster: LOG_ID, node: 1 };
        let entries =
            files.sync(&SnapshotFacts { identity, sequence: self.pushed, ..Default::default() })?;
        remove_unlisted(&self.folder, &entries, files.next_number)?;
        Ok((FrozenLists::of(lists).save(b"records".to_vec()), entries))
    }

    fn save(&mut self) -> Snapshot {
        self.try_save().unwrap()
    }

    /// Continues from a snapshot, as after a crash. Returns the problems of its files.
    fn load(&mut self, (bytes, entries): &Snapshot) -> Vec<String> {
        self.writer = HistoryWriter::new(&self.folder).with_file_bytes(FILE_BYTES);
        let files = SavedFiles::open(&self.folder, LOG_ID, entries);
        let saved = SavedLists::parse(bytes).unwrap();
        assert_eq!(saved.records, b"records");
        saved.load(self.lists.iter_mut().map(RowList::blocks).collect(), &files).unwrap();
        files.problems
    }

    fn check(&self) {
        for (list, expected) in self.lists.iter().zip(&self.expected) {
            assert!(list.iter().eq(expected.iter().copied()));
            assert!(list.iter().rev().eq(expected.iter().rev().copied()));
            let middle = expected.len() / 3;
            assert!(
                list.range(middle..middle + 100).eq(expected
                    .iter()
                    .skip(middle)
                    .take(100)
                    .copied())
            );
            assert_eq!(list.get(middle), expected.get(middle).copied());
            let bound = expected.get(middle).map_or(0, |row| row[0]);
            assert_eq!(list.partition_point(|row| row[0] < bound), middle);
        }
    }

    fn files(&self) -> Vec<PathBuf> {
        let files = fs::read_dir(&self.folder).unwrap().map(|entry| entry.unwrap().path());
        let mut files = Vec::from_iter(files);
        files.sort();
        files
    }
}

#[test]
fn a_snapshot_includes_the_partial_blocks_that_it_does_not_write_and_later_ones_write_them() {
    const LISTS: usize = 350;
    let folder = tempfile::tempdir().unwrap();
    let mut model = Model::new(folder.path(), &[1_000; LISTS]);
    (0..LISTS).for_each(|list| model.push(list, 80));
    let snapshot = model.save();
    assert!(snapshot.0.len() > 1 << 20);
    assert!(model.load(&snapshot).is_empty());
    model.check();

    let frozen = FrozenLists::of(model.lists.iter_mut().map(RowList::blocks).collect());
    model.push(LISTS - 1, 100);
    model.check();
    assert!(frozen.save(b"records".to_vec()) == snapshot.0, "it saw a later row");

    model.save();
    let snapshot = model.save();
    assert!(snapshot.0.len() < 100 * LISTS);
    assert!(model.load(&snapshot).is_empty());
    model.check();
}

#[test]
fn lists_equal_plain_queues_across_writes_snapshots_and_crashes() {
    for seed in 0..8 {
        let folder = tempfile::tempdir().unwrap();
        let mut model = Model::new(folder.path(), &[0, 1, 84, 85, 86, 300, 2_000]);
        let mut last = (model.save(), model.expected.clone());
        for step in 0..300 {
            let draw = |what: &[u8]| hash_bytes(what, 1_000 * seed + step);
            match draw(b"action") % 16 {
                0 => last = (model.save(), model.expected.clone()),
                1 => {
                    assert_eq!(model.load(&last.0), [""; 0]);
                    model.expected = last.1.clone();
                }
                2..5 => model.store().unwrap(),
                _ => model.push(draw(b"list") as usize % 7, draw(b"count") % 200),
            }
            model.check();
        }
    }
}

#[test]
fn quiet_lists_keep_their_rows_but_not_their_files() {
    let folder = tempfile::tempdir().unwrap();
    let mut model = Model::new(folder.path(), &[500; 101]);
    for quiet in 1..=100 {
        model.push(quiet, 1);
        model.push(0, 700);
        let (bytes, _) = model.save();
        assert!(bytes.len() < 100 * 101, "the snapshot has {} bytes, so it has rows", bytes.len());
        // The live rows fill less than two files. Two more are spare, and one is being written.
        assert!(model.files().len() <= 2 * 2 + 2 + 1, "{:?}", model.files());
    }
    model.check();
}

#[test]
fn one_write_copies_only_a_part_of_a_large_file_that_is_emptied() {
    const ROWS_PER_MIB: u64 = (1 << 20) / 96;
    let folder = tempfile::tempdir().unwrap();
    let mut model = Model::new(folder.path(), &[1_000, 1 << 30]);
    model.writer = HistoryWriter::new(folder.path()).with_file_bytes(4 << 20);
    let bytes = |model: &Model| -> u64 {
        model.files().iter().map(|file| fs::metadata(file).unwrap().len()).sum()
    };
    // A quarter of each file stays in use, and each write has 64 KiB of new rows.
    let mut growth_max = 0;
    let mut has_shrunk = false;
    for _ in 0..500 {
        model.push(0, ROWS_PER_MIB * 3 / 64);
        model.push(1, ROWS_PER_MIB / 64);
        let before = bytes(&model);
        model.store().unwrap();
        growth_max = growth_max.max(bytes(&model).saturating_sub(before));
        has_shrunk |= bytes(&model) < before;
    }
    assert!(has_shrunk, "no file was emptied");
    assert!((512 << 10..800 << 10).contains(&growth_max), "{growth_max}");
    model.check();
}

#[test]
fn files_without_a_snapshot_go_with_their_last_row() {
    let folder = tempfile::tempdir().unwrap();
    let mut model = Model::new(folder.path(), &[1_000]);
    for _ in 0..100 {
        model.push(0, 500);
        model.store().unwrap();
        assert!((1..=3).contains(&model.files().len()));
    }
}

fn flip(path: &Path, offset: u64) {
    let file = fs::File::options().read(true).write(true).open(path).unwrap();
    let mut byte = [0];
    file.read_exact_at(&mut byte, offset).unwrap();
    file.write_all_at(&[byte[0] ^ 1], offset).unwrap();
}

#[test]
fn damage_costs_only_its_blocks_until_they_are_rebuilt_and_is_never_served() {
    type Damage = fn(&Path);
    const BLOCK_ROWS: usize = 85;
    // The second file has the blocks 8 to 15.
    let damages: [(&str, Damage, Range<usize>); 2] = [
        ("is damaged", |path| flip(path, 9_000), 9..10),
        (
            "is cut short",
            |path| fs::write(path, &fs::read(path).unwrap()[..50_000]).unwrap(),
            14..16,
        ),
    ];
    for (problem, damage, blocks) in damages {
        let folder = tempfile::tempdir().unwrap();
        let mut model = Model::new(folder.path(), &[5_000]);
        model.push(0, 2_500);
        let mut rebuilt = RowList::new(5_000);
        model.expected[0].range(500..).for_each(|row| rebuilt.push(row));
        let snapshot = model.save();
        let path = model.files().remove(1);
        damage(&path);
        let check = |model: &Model| {
            for (index, row) in model.expected[0].iter().enumerate().step_by(17) {
                let is_damaged = blocks.contains(&(index / BLOCK_ROWS));
                let expected = if is_damaged { Err(DamagedHistory) } else { Ok(Some(*row)) };
                assert_eq!(read_checked(|| model.lists[0].get(index)), expected);
                let found = read_checked(|| model.lists[0].partition_point(|other| other < row));
                assert!(found == Ok(index) || found.is_err(), "{index}: {found:?}");
            }
        };
        check(&model);
        assert_eq!(model.load(&snapshot), [format!("{} {problem}", path.display())]);
        check(&model);
        model.push(0, 100);
        let snapshot = model.save();
        assert_eq!(model.load(&snapshot), [""; 0]);
        check(&model);

        model.expected[0].range(2_500..).for_each(|row| rebuilt.push(row));
        model.lists[0].repair_from(&rebuilt);
        model.check();
    }
}

#[test]
fn a_lost_file_takes_its_rows_and_older_ones_and_the_list_goes_on() {
    type Damage = fn(&Path);
    let damages: [(&str, Damage); 2] = [
        ("is missing", |path| fs::remove_file(path).unwrap()),
        ("belongs to another log", |path| flip(path, 20)),
    ];
    for (problem, damage) in damages {
        for file in 0..4 {
            let folder = tempfile::tempdir().unwrap();
            let mut model = Model::new(folder.path(), &[5_000]);
            model.push(0, 2_500);
            let snapshot = model.save();
            assert_eq!(model.files().len(), 4);
            let path = model.files().remove(file);
            damage(&path);
            assert_eq!(model.load(&snapshot), [format!("{} {problem}", path.display())]);
            let lost = 2_500.min((file + 1) * 8 * 85);
            assert_eq!(model.lists[0].lost(), lost);
            model.expected[0].drain(..lost);
            model.push(0, 100);
            let snapshot = model.save();
            assert_eq!(model.load(&snapshot), [""; 0]);
            model.check();
        }
    }
}

#[test]
fn rows_stay_on_the_heap_while_no_file_can_be_written() {
    let folder = tempfile::tempdir().unwrap();
    let mut model = Model::new(&folder.path().join("later"), &[1_000]);
    model.push(0, 900);
    assert!(model.store().is_err());
    model.check();
    fs::create_dir(&model.folder).unwrap();
    let snapshot = model.save();
    assert!(snapshot.0.len() < 500);
    model.load(&snapshot);
    model.check();
}

#[test]
fn a_file_that_is_removed_while_it_is_used_fails_one_snapshot() {
    let folder = tempfile::tempdir().unwrap();
    let mut model = Model::new(folder.path(), &[5_000]);
    model.push(0, 2_000);
    model.save();
    model.files().iter().for_each(|path| fs::remove_file(path).unwrap());
    assert!(model.try_save().unwrap_err().to_string().starts_with("cannot sync"));
    let snapshot = model.save();
    assert_eq!(model.load(&snapshot), [""; 0]);
    model.check();
}
