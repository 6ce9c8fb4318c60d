//! Snapshot transfer to a node whose log ends before the logs of the other nodes begin. The node requests the
//! snapshot part by part, before it opens its log and takes part in replication.
//!
//! ```text
//!   0     1           9        17
//!   | 129 | snapshot  | offset | first index |      request; snapshot 0: the newest
//!   | 130 | snapshot  | offset | length | part …    response; length 0: there is none
//! ```
//! `first index` is where the leader's log begins: the snapshot must reach it.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use bus::DataDir;
use replication::NodeId;
use store::Storage;
use tracing::{error, info, warn};

use super::received_snapshot;

/// The first byte of these messages. [`super::health_exchange`] uses 128.
const REQUEST: u8 = 129;
const RESPONSE: u8 = 130;
/// A message can carry at most 2 MiB.
const PART_BYTES: usize = 1 << 20;
/// More than any real state, and less than would fill a machine.
const STATE_BYTES_MAX: u64 = 64 << 30;
/// A part that has not arrived within this time is requested again.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// The capacity of the request and response queues. Each node has one request in flight.
const QUEUE_CAPACITY: usize = 8;
/// How long to wait for a new snapshot and its history. The requesting node retries meanwhile.
const NEW_SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(20);
const NEW_SNAPSHOT_POLL: Duration = Duration::from_millis(100);
/// Loading a large snapshot takes longer than the retry delay. For this long afterwards, a repeated request gets the
/// loaded one. Otherwise each retry would start another load.
const REUSE_TIME: Duration = Duration::from_secs(3);
/// The snapshot is dropped from memory after this long without a request.
const CACHE_TIMEOUT: Duration = Duration::from_secs(10);

/// Error: this node's log ends before the logs of the other nodes begin.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "this node's log ends before that of node {} begins: start it again, and it fetches a snapshot",
    .leader.0
)]
pub struct LogGap {
    /// The leader, and the first index of its log.
    pub leader: NodeId,
    pub first_index: u64,
}

fn number(bytes: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_le_bytes(*bytes.get(at..)?.first_chunk()?))
}

fn encode_request(snapshot: u64, offset: u64, first_index: u64) -> Vec<u8> {
    [&[REQUEST][..], &[snapshot, offset, first_index].map(u64::to_le_bytes).concat()].concat()
}

fn encode_part(snapshot: u64, offset: u64, state: &[u8]) -> Vec<u8> {
    let from = usize::try_from(offset).unwrap_or(usize::MAX).min(state.len());
    let part = state.get(from..).unwrap_or_default();
    let part = part.get(..PART_BYTES).unwrap_or(part);
    let length = state.len() as u64;
    let numbers = [snapshot, offset, length].map(u64::to_le_bytes).concat();
    [&[RESPONSE][..], &numbers, part].concat()
}

/// The source of the snapshots that are sent.
#[derive(Clone)]
pub(crate) struct SnapshotSource {
    pub(crate) storage: Arc<dyn Storage>,
    pub(crate) data_dir: DataDir,
    pub(crate) request_snapshot: Arc<dyn Fn() + Send + Sync>,
}

impl SnapshotSource {
    /// A snapshot that reaches `first_index`, with its history. If there is none, a new one is made.
    pub(crate) fn state(&self, first_index: u64) -> Result<Vec<u8>> {
        let SnapshotSource { storage, data_dir, request_snapshot } = self;
        let deadline = Instant::now() + NEW_SNAPSHOT_TIMEOUT;
        loop {
            let state = received_snapshot::export_with_history(storage, data_dir, first_index)?;
            if let Some(state) = state {
                return Ok(state);
            }
            if Instant::now() >= deadline {
                return received_snapshot::export(storage, data_dir);
            }
            // One request is not enough: a snapshot gets no history while this node's gateway is starting.
            request_snapshot();
            thread::sleep(NEW_SNAPSHOT_POLL);
        }
    }
}

/// Sends this node's snapshot on request. It has its own thread, so that replication never waits for the
/// disk.
pub(crate) struct SnapshotSender {
    source: SnapshotSource,
    /// Started by the first request.
    thread: Option<SenderThread>,
}

struct SenderThread {
    requests: SyncSender<PartRequest>,
    responses: Receiver<(NodeId, Vec<u8>)>,
}

/// The requesting node, the snapshot, the offset, and the first index.
type PartRequest = (NodeId, u64, u64, u64);

impl SnapshotSender {
    pub(crate) fn new(source: SnapshotSource) -> SnapshotSender {
        SnapshotSender { source, thread: None }
    }

    /// Handles a message of the snapshot transfer. Returns false for any other message.
    pub(crate) fn handle_message(&mut self, from: NodeId, message: &[u8]) -> bool {
        if message.first() == Some(&REQUEST)
            && let (Some(snapshot), Some(offset)) = (number(message, 1), number(message, 9))
            && let Some(first_index) = number(message, 17)
        {
            let thread = self.thread.get_or_insert_with(|| start(self.source.clone()));
            // If the queue is full, the node gets no response and retries.
            let _ = thread.requests.try_send((from, snapshot, offset, first_index));
            return true;
        }
        matches!(message.first(), Some(&REQUEST | &RESPONSE))
    }

    /// The next response to send, and its recipient.
    pub(crate) fn message(&mut self) -> Option<(NodeId, Vec<u8>)> {
        self.thread.as_ref()?.responses.try_recv().ok()
    }
}

fn start(source: SnapshotSource) -> SenderThread {
    let ((requests, request_receiver), (responses, response_receiver)) =
        (sync_channel(QUEUE_CAPACITY), sync_channel(QUEUE_CAPACITY));
    let run = move || {
        platform::cores::unpin_thread();
        run(&source, &request_receiver, &responses);
    };
    if let Err(error) = thread::Builder::new().name("snapshot sender".to_owned()).spawn(run) {
        error!("cannot start the thread that sends snapshots: {error}");
    }
    SenderThread { requests, responses: response_receiver }
}

/// Ends when the node does.
fn run(
    source: &SnapshotSource,
    requests: &Receiver<PartRequest>,
    responses: &SyncSender<(NodeId, Vec<u8>)>,
) {
    // This node's number for the loaded snapshot, and its bytes.
    let (mut number, mut state) = (0, Vec::new());
    let mut loaded_at = Instant::now();
    loop {
        let (from, snapshot, offset, first_index) = match requests.recv_timeout(CACHE_TIMEOUT) {
            Ok(request) => request,
            Err(RecvTimeoutError::Timeout) => {
                state = Vec::new();
                continue;
            }
            Err(RecvTimeoutError::Disconnected) => return,
        };
        let is_other = state.is_empty() || snapshot != number;
        if state.is_empty() || is_other && loaded_at.elapsed() > REUSE_TIME {
            number += 1;
            state = source.state(first_index).unwrap_or_else(|error| {
                warn!("node {} asks for a snapshot: {error:#}", from.0);
                Vec::new()
            });
            loaded_at = Instant::now();
        }
        let response = encode_part(number, if is_other { 0 } else { offset }, &state);
        if responses.send((from, response)).is_err() {
            return;
        }
    }
}

/// Receives another node's snapshot.
pub(crate) struct SnapshotReceiver {
    /// The node that the snapshot is requested from.
    from: NodeId,
    first_index: u64,
    is_requested: bool,
    /// When the last part arrived, or the transfer began.
    waits_since: Instant,
    snapshot: u64,
    length: u64,
    state: Vec<u8>,
    percent: u64,
}

impl SnapshotReceiver {
    pub(crate) fn new(from: NodeId, first_index: u64) -> SnapshotReceiver {
        let (is_requested, waits_since) = (false, Instant::now());
        SnapshotReceiver {
            from,
            first_index,
            is_requested,
            waits_since,
            snapshot: 0,
            length: 0,
            state: Vec::new(),
            percent: 0,
        }
    }

    pub(crate) fn sender(&self) -> NodeId {
        self.from
    }

    /// The request to send now, if any, and the linked node to send it to.
    pub(crate) fn next_request(&mut self, linked: &BTreeSet<NodeId>) -> Option<(NodeId, Vec<u8>)> {
        if self.waits_since.elapsed() >= RETRY_DELAY {
            // That node may need a snapshot itself, so try the next one, round-robin.
            let next = linked.range((Bound::Excluded(self.from), Bound::Unbounded)).next();
            *self = SnapshotReceiver::new(*next.or(linked.first())?, self.first_index);
        }
        if self.is_requested || !linked.contains(&self.from) {
            return None;
        }
        self.is_requested = true;
        Some((self.from, encode_request(self.snapshot, self.state.len() as u64, self.first_index)))
    }

    /// Discards an unusable snapshot. After the retry delay another node is tried.
    pub(crate) fn discard(&mut self) {
        *self = SnapshotReceiver {
            is_requested: true,
            ..SnapshotReceiver::new(self.from, self.first_index)
        };
    }

    /// Handles a received part. Fails if the other node has no snapshot.
    pub(crate) fn handle_message(&mut self, from: NodeId, message: &[u8]) -> Result<()> {
        let numbers = (number(message, 1), number(message, 9), number(message, 17));
        let (Some(&RESPONSE), (Some(snapshot), Some(offset), Some(length))) =
            (message.first(), numbers)
        else {
            return Ok(());
        };
        if from != self.from {
            return Ok(());
        }
        if length == 0 || length > STATE_BYTES_MAX {
            bail!(
                "node {} has no valid snapshot to send: take one there with POST /admin/v1/snapshot, \
                 then start this node again",
                from.0
            );
        }
        if snapshot != self.snapshot {
            *self = SnapshotReceiver {
                snapshot,
                length,
                ..SnapshotReceiver::new(from, self.first_index)
            };
        }
        if offset == self.state.len() as u64 {
            self.state.extend_from_slice(message.get(25..).unwrap_or_default());
            (self.is_requested, self.waits_since) = (false, Instant::now());
            let percent = self.state.len() as u64 * 100 / length;
            if percent >= self.percent + 20 || percent == 100 {
                self.percent = percent;
                info!("a snapshot of node {}: {percent} %", from.0);
            }
        }
        Ok(())
    }

    /// The snapshot, once it is complete.
    pub(crate) fn state(&self) -> Option<&[u8]> {
        (self.length > 0 && self.state.len() as u64 >= self.length).then_some(&self.state)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use bus::NodeFile;
    use store::segment::Identity;
    use store::{Disk, Durable, DurableFacts, SnapshotFacts, Snapshots};

    use super::*;

    const OTHER: NodeId = NodeId(2);

    /// Returns the snapshot and offset of the next request, when only that node is linked.
    fn requested_part(receiver: &mut SnapshotReceiver) -> (u64, u64) {
        let (node, request) = receiver.next_request(&[OTHER].into()).unwrap();
        assert_eq!((node, request[0]), (OTHER, REQUEST));
        (number(&request, 1).unwrap(), number(&request, 9).unwrap())
    }

    #[test]
    fn a_state_comes_in_parts_and_anew_when_the_snapshot_is_another() {
        let first: Vec<u8> = (0..PART_BYTES + 10).map(|at| at as u8).collect();
        let second: Vec<u8> = (0..2 * PART_BYTES + 7).map(|at| (at / 3) as u8).collect();
        let mut receiver = SnapshotReceiver::new(OTHER, 0);
        assert_eq!(requested_part(&mut receiver), (0, 0));
        assert_eq!(receiver.next_request(&[OTHER].into()), None);
        receiver.handle_message(OTHER, &encode_part(1, 0, &first)).unwrap();
        assert_eq!(requested_part(&mut receiver), (1, PART_BYTES as u64));
        // The sender has dropped that snapshot, and loads the newest.
        receiver.handle_message(OTHER, &encode_part(2, 0, &second)).unwrap();
        while receiver.state().is_none() {
            let (snapshot, offset) = requested_part(&mut receiver);
            receiver.handle_message(OTHER, &encode_part(snapshot, offset, &second)).unwrap();
            // A duplicate part is ignored.
            receiver.handle_message(OTHER, &encode_part(snapshot, offset, &second)).unwrap();
        }
        assert_eq!(receiver.state(), Some(&second[..]));
    }

    #[test]
    fn a_snapshot_is_requested_again_if_the_first_one_got_no_history() {
        let folder = tempfile::tempdir().unwrap();
        let identity = Identity { cluster: 1, node: 1 };
        let shared_memory = folder.path().to_owned();
        let file = NodeFile { identity, memory_log: None, shared_memory, in_cluster: false };
        let data_dir = DataDir::of(folder.path(), &file);
        Disk.create_directory(&data_dir.durable).unwrap();
        let durable = DurableFacts { identity, ..DurableFacts::default() };
        Durable::create(&Disk, &data_dir.durable, &durable).unwrap();
        let [snapshots, views] = [&data_dir.snapshots, &data_dir.views]
            .map(|path| Snapshots::open(Disk::shared(), path, identity).unwrap());
        let requests = AtomicU32::new(0);
        let request_snapshot = Arc::new(move || {
            let sequence = u64::from(requests.fetch_add(1, Ordering::Relaxed)) + 1;
            let facts = SnapshotFacts { identity, sequence, ..SnapshotFacts::default() };
            snapshots.write(&facts, b"the engine").unwrap();
            if sequence > 1 {
                views.write(&facts, b"the history").unwrap();
            }
        });
        let source = SnapshotSource { storage: Disk::shared(), data_dir, request_snapshot };
        let state = source.state(1).unwrap();
        assert!(state.array_windows().any(|bytes| bytes == b"the history"));
    }

    #[test]
    fn another_node_is_tried_when_one_is_silent_or_down() {
        let mut receiver = SnapshotReceiver::new(NodeId(1), 0);
        let mut request_receiver = |linked: &[u32]| {
            let linked = linked.iter().map(|node| NodeId(*node)).collect();
            let node = receiver.next_request(&linked).map(|(node, _)| node.0);
            receiver.waits_since = receiver.waits_since.checked_sub(RETRY_DELAY).unwrap();
            node
        };
        let circle = [
            request_receiver(&[1, 3]),
            request_receiver(&[1, 3]),
            request_receiver(&[1, 3]),
            request_receiver(&[3]),
            request_receiver(&[]),
        ];
        assert_eq!(circle, [Some(1), Some(3), Some(1), Some(3), None]);
        let mut patient = SnapshotReceiver::new(NodeId(1), 0);
        assert_eq!(patient.next_request(&[NodeId(3)].into()), None);
        assert!(patient.next_request(&[NodeId(1)].into()).is_some());
    }

    #[test]
    fn a_missing_snapshot_is_an_error_and_garbage_is_ignored() {
        let mut receiver = SnapshotReceiver::new(OTHER, 0);
        for garbage in [&[][..], &[RESPONSE], &[RESPONSE; 20], &[1; 40]] {
            receiver.handle_message(OTHER, garbage).unwrap();
            assert_eq!(receiver.state(), None);
        }
        let error =
            receiver.handle_message(OTHER, &encode_part(1, 0, &[])).unwrap_err().to_string();
        assert!(error.starts_with("node 2 has no valid snapshot"), "{error}");
    }
}
