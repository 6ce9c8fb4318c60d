//! Tests of a snapshot transfer within a cluster, with both ends on one thread.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::Result;
use bus::{DataDir, NodeFile, SavedViews};
use engine::Engine;
use history_files::{HistoryWriter, Row, RowList};
use protocol::plain::Plain;
use replication::NodeId;
use store::segment::Identity;
use store::{Disk, Durable, DurableFacts, SnapshotFacts, Snapshots, Storage};
use tempfile::TempDir;

use super::incoming_snapshot::{Contents, IncomingSnapshot, is_disk_full};
use super::outgoing_snapshot::SnapshotSource;
use super::snapshot_messages::{PART_BYTES, Request, Response};
use super::snapshot_receiver::{LogGap, SnapshotReceiver};
use super::snapshot_sender::Transfers;

const IDENTITY: Identity = Identity { cluster: 1, node: 1 };
const SENDER: NodeId = NodeId(1);
const RECEIVER: NodeId = NodeId(2);
/// They take three parts, and four history files.
const ROWS: u64 = 300_000;
const FILE_BYTES: usize = 700_000;

struct NumberRow(u64);

impl Plain for NumberRow {
    fn put(&self, out: &mut [u8]) {
        self.0.put(out);
    }

    fn get(bytes: &[u8]) -> Option<NumberRow> {
        u64::get(bytes).map(NumberRow)
    }
}

impl Row for NumberRow {
    const LENGTH: usize = 8;
}

struct Folder {
    data: TempDir,
    data_dir: DataDir,
}

impl Folder {
    fn new() -> Folder {
        let data = tempfile::tempdir().unwrap();
        let shared_memory = data.path().to_owned();
        let file =
            NodeFile { identity: IDENTITY, memory_log: None, shared_memory, in_cluster: false };
        file.write(&Disk, data.path()).unwrap();
        let data_dir = DataDir::of(data.path(), &file);
        Disk.create_directory(&data_dir.durable).unwrap();
        let durable = DurableFacts { identity: IDENTITY, ..DurableFacts::default() };
        Durable::create(&Disk, &data_dir.durable, &durable).unwrap();
        Folder { data, data_dir }
    }

    fn with_history() -> Folder {
        let folder = Folder::new();
        save_views(folder.data.path(), &save_engine(&folder.data_dir, 1));
        folder
    }

    fn sender(&self, request_snapshot: impl Fn() + Send + Sync + 'static) -> Transfers {
        let data_dir = self.data_dir.clone();
        let request_snapshot = Arc::new(request_snapshot);
        Transfers::new(SnapshotSource { storage: Disk::shared(), data_dir, request_snapshot })
    }

    fn receiver(&self) -> SnapshotReceiver<'_> {
        let gap = LogGap { leader: SENDER, first_index: 1 };
        SnapshotReceiver::new(gap, &Disk, self.data.path(), &self.data_dir)
    }

    fn history_files(&self) -> Vec<PathBuf> {
        let mut names = Disk.list(&self.data_dir.views).unwrap();
        names.retain(|name| name.starts_with("history-"));
        names.sort();
        Vec::from_iter(names.iter().map(|name| self.data_dir.views.join(name)))
    }

    fn fetched_names(&self) -> Vec<String> {
        let mut names = Disk.list(self.data.path()).unwrap();
        names.retain(|name| name.starts_with("fetched"));
        names
    }
}

fn save_engine(data_dir: &DataDir, sequence: u64) -> SnapshotFacts {
    let schema = Engine::new().state_schema();
    let facts = SnapshotFacts { identity: IDENTITY, schema, sequence, ..SnapshotFacts::default() };
    let snapshots = Snapshots::open(Disk::shared(), &data_dir.snapshots, IDENTITY).unwrap();
    snapshots.write(&facts, b"the engine").unwrap();
    facts
}

fn save_views(data: &Path, facts: &SnapshotFacts) {
    let views = DataDir::views_in(data);
    Disk.create_directory(&views).unwrap();
    let mut list = RowList::from_iter((0..ROWS).map(NumberRow));
    let lists = &mut [list.blocks()];
    let mut writer = HistoryWriter::new(&views).with_file_bytes(FILE_BYTES);
    writer.store_all(lists).unwrap();
    let files = writer.files_to_save(lists);
    SavedViews::write(data, facts, Default::default(), &[], Some(&files)).unwrap();
}

/// The response to the receiver's next request. The sender takes one step of its preparation for each.
fn next_response(
    sender: &mut Transfers,
    receiver: &mut SnapshotReceiver<'_>,
    now: Instant,
) -> Vec<u8> {
    let (node, request) = receiver.next_request(&[SENDER, NodeId(3)].into(), now).unwrap();
    assert_eq!(node, SENDER);
    sender.respond(RECEIVER, Request::decode(&request).unwrap(), Duration::ZERO)
}

/// Each response takes a second, so the preparation takes longer than a receiver waits for a silent node.
fn download<'a>(
    sender: &mut Transfers,
    receiver: &mut SnapshotReceiver<'a>,
) -> IncomingSnapshot<'a> {
    let began = Instant::now();
    for seconds in 0..30 {
        let response = next_response(sender, receiver, began + Duration::from_secs(seconds));
        for _duplicate in 0..2 {
            receiver.handle_message(SENDER, &response).unwrap();
        }
        if let Some(snapshot) = receiver.take_complete() {
            return snapshot;
        }
    }
    panic!("the transfer does not end");
}

fn receive_first_part(sender: &mut Transfers, receiver: &mut SnapshotReceiver<'_>) {
    loop {
        let response = next_response(sender, receiver, Instant::now());
        receiver.handle_message(SENDER, &response).unwrap();
        if Response::decode(&response).unwrap().part.len() == PART_BYTES {
            return;
        }
    }
}

fn check(snapshot: &IncomingSnapshot<'_>) -> Result<Contents> {
    snapshot.check(|| Ok(()))
}

fn damage(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    bytes[1_000] ^= 1;
    fs::write(path, bytes).unwrap();
}

#[test]
fn a_transfer_has_the_files_of_the_sender_although_it_removes_them_meanwhile() {
    let from = Folder::with_history();
    let to = Folder::new();
    let files = from.history_files();
    let last_file = fs::read(files.last().unwrap()).unwrap();
    let mut sender = from.sender(|| {});
    let mut receiver = to.receiver();
    receive_first_part(&mut sender, &mut receiver);
    fs::remove_dir_all(&from.data_dir.views).unwrap();
    let snapshot = download(&mut sender, &mut receiver);
    assert!(!check(&snapshot).unwrap().lacks_history_files);
    snapshot.save().unwrap();
    assert_eq!(to.fetched_names(), ["fetched"]);
    let fetched = fs::read(to.data.path().join("fetched")).unwrap();
    assert!(files.len() == 4 && fetched.ends_with(&last_file[64..]));
}

#[test]
fn a_damaged_or_missing_file_is_left_out() {
    for harm in [damage, |path: &Path| fs::remove_file(path).unwrap()] {
        let from = Folder::with_history();
        let to = Folder::new();
        harm(&from.history_files()[1]);
        let snapshot = download(&mut from.sender(|| {}), &mut to.receiver());
        assert!(check(&snapshot).unwrap().lacks_history_files);
    }
}

#[test]
fn damage_after_the_senders_check_is_noticed_and_leaves_no_file() {
    let from = Folder::with_history();
    let to = Folder::new();
    let mut sender = from.sender(|| {});
    let mut receiver = to.receiver();
    receive_first_part(&mut sender, &mut receiver);
    damage(&from.history_files()[3]);
    let error = check(&download(&mut sender, &mut receiver)).err().unwrap();
    assert!(format!("{error:#}").contains("history file 4: is damaged"), "{error:#}");
    assert_eq!(to.fetched_names(), [""; 0]);
}

#[test]
fn a_transfer_begins_again_with_a_sender_that_has_restarted() {
    let from = Folder::with_history();
    let to = Folder::new();
    let mut receiver = to.receiver();
    receive_first_part(&mut from.sender(|| {}), &mut receiver);
    save_views(from.data.path(), &save_engine(&from.data_dir, 2));
    let mut restarted = from.sender(|| {});
    let (_, request) = receiver.next_request(&[SENDER].into(), Instant::now()).unwrap();
    let time = Duration::from_secs(3_600);
    let response = restarted.respond(RECEIVER, Request::decode(&request).unwrap(), time);
    assert_eq!(Response::decode(&response).unwrap().offset, 0);
    receiver.handle_message(SENDER, &response).unwrap();
    check(&download(&mut restarted, &mut receiver)).unwrap();
}

#[test]
fn a_second_receiver_does_not_disturb_the_first() {
    let from = Folder::with_history();
    let to = Folder::new();
    let mut sender = from.sender(|| {});
    let mut receiver = to.receiver();
    receive_first_part(&mut sender, &mut receiver);
    sender.respond(NodeId(3), Request { snapshot: 0, offset: 0, first_index: 1 }, Duration::ZERO);
    let response = next_response(&mut sender, &mut receiver, Instant::now());
    assert_eq!(Response::decode(&response).unwrap().offset, PART_BYTES as u64);
}

#[test]
fn a_snapshot_is_requested_again_if_the_first_one_got_no_history() {
    let from = Folder::new();
    let to = Folder::new();
    let data = from.data.path().to_owned();
    let data_dir = from.data_dir.clone();
    let requests = AtomicU64::new(0);
    let mut sender = from.sender(move || {
        let facts = save_engine(&data_dir, requests.fetch_add(1, Ordering::Relaxed) + 1);
        if facts.sequence > 1 {
            save_views(&data, &facts);
        }
    });
    assert!(download(&mut sender, &mut to.receiver()).received() > ROWS * 8);
}

/// The node that is asked that many seconds after `began`, and the offset.
fn asked(
    receiver: &mut SnapshotReceiver<'_>,
    linked: &[u32],
    began: Instant,
    seconds: u64,
) -> Option<(u32, u64)> {
    let linked = BTreeSet::from_iter(linked.iter().copied().map(NodeId));
    let (node, request) = receiver.next_request(&linked, began + Duration::from_secs(seconds))?;
    Some((node.0, Request::decode(&request).unwrap().offset))
}

#[test]
fn another_node_is_tried_when_one_is_silent_or_down() {
    let to = Folder::new();
    let mut receiver = to.receiver();
    let began = Instant::now();
    for (seconds, linked, expected) in [
        (0, &[3][..], None),
        (0, &[1, 3], Some((1, 0))),
        (1, &[1, 3], None),
        (2, &[1, 3], Some((3, 0))),
        (4, &[1, 3], Some((1, 0))),
        (6, &[3], Some((3, 0))),
        (8, &[], None),
    ] {
        assert_eq!(asked(&mut receiver, linked, began, seconds), expected, "{seconds}");
    }
}

#[test]
fn a_transfer_outlasts_a_short_silence_and_leaves_no_file_after_a_long_one() {
    let from = Folder::with_history();
    let to = Folder::new();
    let mut receiver = to.receiver();
    receive_first_part(&mut from.sender(|| {}), &mut receiver);
    let began = Instant::now();
    let next_part = Some((1, PART_BYTES as u64));
    assert_eq!(asked(&mut receiver, &[1, 3], began, 0), next_part);
    assert_eq!(asked(&mut receiver, &[3], began, 5), None);
    assert_eq!(asked(&mut receiver, &[1, 3], began, 9), next_part);
    assert_eq!(to.fetched_names(), ["fetched.new"]);
    assert_eq!(asked(&mut receiver, &[1, 3], began, 10), Some((3, 0)));
    assert_eq!(to.fetched_names(), [""; 0]);
}

#[test]
fn a_missing_snapshot_is_an_error_and_garbage_is_ignored() {
    let to = Folder::new();
    let mut receiver = to.receiver();
    for garbage in [&[][..], &[130], &[130; 20], &[1; 40]] {
        receiver.handle_message(SENDER, garbage).unwrap();
        assert!(receiver.take_complete().is_none());
    }
    let error = receiver.handle_message(SENDER, &Response::NO_SNAPSHOT.encode()).unwrap_err();
    assert!(error.to_string().starts_with("node 1 has no valid snapshot"), "{error}");
}

#[test]
fn a_full_disk_is_told_from_other_errors_and_keeps_no_part() {
    let disk = store::SimDisk::new();
    disk.fail_writes_after(Some(10));
    let data = Path::new("/data");
    let mut snapshot = IncomingSnapshot::begin(&disk, data, "node 1".to_owned(), 100).unwrap();
    assert!(!is_disk_full(&snapshot.append(&[7; 101]).unwrap_err()));
    assert!(is_disk_full(&snapshot.append(&[7; 100]).unwrap_err()));
    drop(snapshot);
    assert!(disk.read(&data.join("fetched.new")).is_err());
}

#[test]
fn a_power_cut_leaves_the_old_or_the_new_snapshot() {
    let data = Path::new("/data");
    store::sim::check_replacement(&data.join("fetched"), |disk| {
        let mut snapshot = IncomingSnapshot::begin(disk, data, "node 1".to_owned(), 2_000)?;
        snapshot.append(&[7; 1_000])?;
        snapshot.append(&[8; 1_000])?;
        snapshot.save()
    });
}
