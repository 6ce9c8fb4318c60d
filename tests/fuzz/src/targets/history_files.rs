//! Fuzzes the saved places of blocks in history files, and history files as a snapshot transfer sends them.

use std::fs;
use std::path::Path;
use std::sync::OnceLock;

use history_files::{
    DamagedHistory, FileEntry, HistoryWriter, ReceivedFile, Row, RowList, SavedFiles, SavedLists,
    read_checked, save_lists,
};
use store::{SimDisk, SnapshotFacts, Storage};

use crate::choices::Choices;
use crate::edit::damage_in_place;
use crate::feedback::note;
use crate::scratch::Scratch;
use crate::target::Target;

pub const TARGET: Target =
    Target { name: "history_files", run: history_files, corpus, words: &[], length_max: 16 };

const ROWS: u64 = 3_000;
const ROWS_KEPT: usize = 2_500;
const FILE_BYTES: usize = 20_000;
const ENTRY_BYTES: usize = 32;

protocol::part! {
    pub struct NumberedRow {
        pub number: u64,
        pub inverted: u64,
    }
}

impl Row for NumberedRow {
    const LENGTH: usize = 16;
}

/// One list that is stored in several files.
struct Fixture {
    saved_list: Vec<u8>,
    files: SavedFiles,
    transfer: Vec<u8>,
}

fn fixture() -> &'static Fixture {
    static FIXTURE: OnceLock<Fixture> = OnceLock::new();
    FIXTURE.get_or_init(|| {
        let folder = Scratch::new();
        fs::create_dir(&folder).expect("a scratch folder");
        let mut list = RowList::new(ROWS_KEPT);
        (0..ROWS).for_each(|number| list.push(&NumberedRow { number, inverted: !number }));
        let mut writer = HistoryWriter::new(&folder.path).with_file_bytes(FILE_BYTES);
        let lists = &mut [list.blocks()];
        writer.store_all(lists).expect("room for the files");
        let facts = SnapshotFacts::default();
        let entries = writer.files_to_save(lists).sync(&facts).expect("synced files");
        let files = SavedFiles::open(&folder.path, facts.identity.cluster, &entries);
        assert!(entries.len() > 1 && files.problems.is_empty());
        fs::remove_dir_all(&folder).expect("a scratch folder");
        let transfer = transfer_of(files.contents());
        Fixture { saved_list: save_lists(lists, Vec::new()), files, transfer }
    })
}

fn transfer_of<'a>(files: impl IntoIterator<Item = (FileEntry, &'a [u8])>) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (entry, body) in files {
        bytes.extend(FileEntry::encode_all(&[entry]));
        bytes.extend(body);
    }
    bytes
}

/// A few bytes select the damage.
fn corpus() -> Vec<Vec<u8>> {
    vec![vec![], vec![1, 9, 9, 1, 1], vec![200, 3, 40, 3, 7, 9], vec![77, 1, 30, 4, 2, 2, 9, 9, 2]]
}

pub fn history_files(data: &[u8]) {
    load_list(&damaged(&fixture().saved_list, data));
    read_transfer(&damaged(&fixture().transfer, data));
}

/// A file that passes its check must have the body of one that was sent.
fn read_transfer(bytes: &[u8]) {
    let transfer = SimDisk::new().create(Path::new("/fetched"), 0).expect("a simulated file");
    transfer.write_at(bytes, 0).expect("a simulated file");
    let mut offset = 0;
    let mut intact_count = 0;
    while let Ok(file) = ReceivedFile::at(transfer.as_ref(), offset)
        && file.check().is_ok()
    {
        let body = &bytes[offset as usize + ENTRY_BYTES..file.end as usize];
        assert!(body.is_empty() || fixture().files.contents().any(|(_, sent)| sent == body));
        offset = file.end;
        intact_count += 1;
    }
    note(("transfer", intact_count));
    if bytes == fixture().transfer {
        assert_eq!(intact_count, fixture().files.contents().count());
    }
}

fn damaged(bytes: &[u8], data: &[u8]) -> Vec<u8> {
    let mut choices = Choices::new(data);
    let mut bytes = bytes.to_vec();
    while !choices.is_over() {
        damage_in_place(&mut bytes, &mut choices);
    }
    bytes
}

/// A list that loads must have as many rows as it says, or report that a block does not match its checksum. It must
/// accept the next row.
fn load_list(bytes: &[u8]) {
    let mut list = RowList::<NumberedRow>::new(ROWS_KEPT);
    let result = SavedLists::parse(bytes)
        .and_then(|saved| saved.load(vec![list.blocks()], &fixture().files));
    note((result.is_ok(), list.len().checked_ilog2()));
    if result.is_err() {
        return;
    }
    assert!(list.len() <= ROWS_KEPT);
    let count = read_checked(|| list.iter().count());
    assert!(
        count == Ok(list.len()) || count == Err(DamagedHistory),
        "{count:?} of {} rows",
        list.len()
    );
    if bytes == fixture().saved_list {
        assert_eq!(count, Ok(ROWS_KEPT));
        assert!(list.iter().map(|row| row.number).eq(ROWS - ROWS_KEPT as u64..ROWS));
    }
    list.push(&NumberedRow { number: ROWS, inverted: !ROWS });
    assert_eq!(list.iter().next_back().map(|row| row.number), Some(ROWS));
}
