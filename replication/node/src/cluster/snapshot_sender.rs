//! Sends this node's snapshot to other nodes of the cluster on request. It has its own thread, so that replication never
//! waits for the disk.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;
use replication::NodeId;
use replication::transport::TransportWaker;
use tracing::{error, info, warn};

use super::outgoing_snapshot::{OutgoingSnapshot, Preparation, SnapshotSource};
use super::snapshot_messages::{PART_BYTES, Request, Response, is_transfer_message};

/// The capacity of the request and response queues. Each node has one request in flight.
const QUEUE_CAPACITY: usize = 8;
/// A request gets a response after this much work, well before its node would ask another one.
const PREPARATION_SLICE: Duration = Duration::from_millis(200);
/// A transfer's files are closed after this long without a request.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(15);

pub(crate) struct SnapshotSender {
    source: SnapshotSource,
    /// Wakes the thread that passes the responses to the links.
    waker: TransportWaker,
    /// Started by the first request.
    thread: Option<SenderThread>,
}

struct SenderThread {
    requests: SyncSender<(NodeId, Request)>,
    responses: Receiver<(NodeId, Vec<u8>)>,
}

impl SnapshotSender {
    pub(crate) fn new(source: SnapshotSource, waker: TransportWaker) -> SnapshotSender {
        SnapshotSender { source, waker, thread: None }
    }

    /// Handles a message of the snapshot transfer. Returns false for any other message.
    pub(crate) fn handle_message(&mut self, from: NodeId, message: &[u8]) -> bool {
        if let Some(request) = Request::decode(message) {
            let thread =
                self.thread.get_or_insert_with(|| start(self.source.clone(), self.waker.clone()));
            // If the queue is full, the node gets no response and retries.
            let _ = thread.requests.try_send((from, request));
        }
        is_transfer_message(message)
    }

    /// The next response to send, and its recipient.
    pub(crate) fn message(&mut self) -> Option<(NodeId, Vec<u8>)> {
        self.thread.as_ref()?.responses.try_recv().ok()
    }
}

fn start(source: SnapshotSource, waker: TransportWaker) -> SenderThread {
    let (requests, request_receiver) = sync_channel(QUEUE_CAPACITY);
    let (response_sender, responses) = sync_channel(QUEUE_CAPACITY);
    let run = move || {
        platform::cores::unpin_thread();
        run(Transfers::new(source), &request_receiver, &response_sender, &waker);
    };
    if let Err(error) = thread::Builder::new().name("snapshot sender".to_owned()).spawn(run) {
        error!("cannot start the thread that sends snapshots: {error}");
    }
    SenderThread { requests, responses }
}

/// Ends when the node does.
fn run(
    mut transfers: Transfers,
    requests: &Receiver<(NodeId, Request)>,
    responses: &SyncSender<(NodeId, Vec<u8>)>,
    waker: &TransportWaker,
) {
    loop {
        transfers.by_node.retain(|_, transfer| transfer.answered_at.elapsed() < TRANSFER_TIMEOUT);
        let (from, request) = match requests.recv_timeout(TRANSFER_TIMEOUT) {
            Ok(request) => request,
            Err(RecvTimeoutError::Timeout) => continue,
            Err(RecvTimeoutError::Disconnected) => return,
        };
        if responses.send((from, transfers.respond(from, request, PREPARATION_SLICE))).is_err() {
            return;
        }
        waker.wake();
    }
}

/// Each node has a transfer of its own, so that a second node does not make the first one begin again.
pub(super) struct Transfers {
    source: SnapshotSource,
    by_node: BTreeMap<NodeId, Transfer>,
    last_number: u64,
}

struct Transfer {
    number: u64,
    first_index: u64,
    preparation: Preparation,
    snapshot: Option<OutgoingSnapshot>,
    /// Whether the node has asked for more than the first part.
    has_begun: bool,
    answered_at: Instant,
}

impl Transfers {
    pub(super) fn new(source: SnapshotSource) -> Transfers {
        Transfers { source, by_node: BTreeMap::new(), last_number: 0 }
    }

    /// Returns the response to a request. It prepares the snapshot for about `time` at most.
    pub(super) fn respond(
        &mut self,
        from: NodeId,
        mut request: Request,
        time: Duration,
    ) -> Vec<u8> {
        let current = self.by_node.remove(&from).filter(|transfer| transfer.serves(request));
        if current.is_none() {
            // The request may be for a snapshot that had the same number before this node restarted.
            request.offset = 0;
        }
        let mut transfer = current.unwrap_or_else(|| self.begin(from, request));
        if let Err(error) = transfer.prepare(&self.source, time) {
            warn!("node {} asks for a snapshot: {error:#}", from.0);
            return Response::NO_SNAPSHOT.encode();
        }
        match transfer.next_response(request) {
            Ok(response) => {
                transfer.answered_at = Instant::now();
                self.by_node.insert(from, transfer);
                response
            }
            Err(error) => {
                // The next preparation leaves the file out if it is still unreadable.
                warn!("the snapshot for node {} begins again: {error:#}", from.0);
                Response::PREPARING.encode()
            }
        }
    }

    fn begin(&mut self, node: NodeId, request: Request) -> Transfer {
        info!("node {} fetches a snapshot", node.0);
        self.last_number += 1;
        Transfer {
            number: self.last_number,
            first_index: request.first_index,
            preparation: Preparation::new(request.first_index),
            snapshot: None,
            has_begun: false,
            answered_at: Instant::now(),
        }
    }
}

impl Transfer {
    /// A node that starts over gets the newest snapshot. One that has only missed the first part must not lose the
    /// preparation, which may take longer than it waits.
    fn serves(&self, request: Request) -> bool {
        request.first_index == self.first_index
            && (request.snapshot == self.number || !self.has_begun)
    }

    fn prepare(&mut self, source: &SnapshotSource, time: Duration) -> Result<()> {
        if self.snapshot.is_none() {
            self.snapshot = self.preparation.advance(source, time)?;
        }
        Ok(())
    }

    fn next_response(&mut self, request: Request) -> Result<Vec<u8>> {
        let Some(snapshot) = &self.snapshot else { return Ok(Response::PREPARING.encode()) };
        let offset = if request.snapshot == self.number { request.offset } else { 0 };
        let part = snapshot.read(offset, PART_BYTES)?;
        let length = snapshot.length();
        self.has_begun |= offset > 0 || part.len() as u64 == length;
        Ok(Response { snapshot: self.number, offset, length, part: &part }.encode())
    }
}
