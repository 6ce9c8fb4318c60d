//! Fetches a snapshot for a node whose log ends before the logs of the other nodes begin. The node does so before it
//! opens its log and takes part in replication.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use bus::DataDir;
use replication::NodeId;
use store::Storage;

use super::incoming_snapshot::{IncomingSnapshot, check_space, space_for};
use super::snapshot_messages::{Request, Response};

/// More than any real state.
const TRANSFER_BYTES_MAX: u64 = 1 << 40;
/// A request without a response is repeated after this time. If its node has never responded, the next one is asked.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// A node that has responded is given up after this long, because another one would begin from the start.
const SILENCE_MAX: Duration = Duration::from_secs(10);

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

pub(super) struct SnapshotReceiver<'a> {
    storage: &'a dyn Storage,
    data: &'a Path,
    data_dir: &'a DataDir,
    first_index: u64,
    /// The node that the snapshot is requested from.
    from: NodeId,
    has_responded: bool,
    /// Since when that node is expected to respond. The time that this node takes to store a part does not count.
    silent_since: Option<Instant>,
    requested_at: Option<Instant>,
    /// The sender's number for the transfer, and what has arrived of it.
    transfer: Option<(u64, IncomingSnapshot<'a>)>,
    /// The free space that the last transfer needed at its beginning.
    needed_bytes: u64,
}

impl<'a> SnapshotReceiver<'a> {
    pub(super) fn new(
        gap: LogGap,
        storage: &'a dyn Storage,
        data: &'a Path,
        data_dir: &'a DataDir,
    ) -> SnapshotReceiver<'a> {
        SnapshotReceiver {
            storage,
            data,
            data_dir,
            first_index: gap.first_index,
            from: gap.leader,
            has_responded: false,
            silent_since: None,
            requested_at: None,
            transfer: None,
            needed_bytes: 0,
        }
    }

    pub(super) fn sender(&self) -> NodeId {
        self.from
    }

    /// The request to send now, if any, and the linked node to send it to.
    pub(super) fn next_request(
        &mut self,
        linked: &BTreeSet<NodeId>,
        now: Instant,
    ) -> Option<(NodeId, Vec<u8>)> {
        let silence = now - *self.silent_since.get_or_insert(now);
        if silence >= if self.has_responded { SILENCE_MAX } else { RETRY_DELAY } {
            // That node may need a snapshot itself, so try the next one, round-robin.
            let next = linked.range((Bound::Excluded(self.from), Bound::Unbounded)).next();
            self.from = *next.or(linked.first())?;
            self.begin_again();
            self.silent_since = Some(now);
        }
        let is_due = self.requested_at.is_none_or(|requested_at| now - requested_at >= RETRY_DELAY);
        if !is_due || !linked.contains(&self.from) {
            return None;
        }
        self.requested_at = Some(now);
        let (snapshot, offset) = match &self.transfer {
            Some((number, incoming)) => (*number, incoming.received()),
            None => (0, 0),
        };
        Some((self.from, Request { snapshot, offset, first_index: self.first_index }.encode()))
    }

    /// Removes what has arrived, and asks the same node again.
    pub(super) fn begin_again(&mut self) {
        self.transfer = None;
        self.has_responded = false;
        self.silent_since = None;
        self.requested_at = None;
    }

    /// Call it after an unusable snapshot. After the retry delay another node is asked.
    pub(super) fn try_another_node(&mut self, now: Instant) {
        self.begin_again();
        self.silent_since = Some(now);
        self.requested_at = Some(now);
    }

    /// Stores a received part. Fails if the other node has no snapshot, or the disk has no room for it.
    pub(super) fn handle_message(&mut self, from: NodeId, message: &[u8]) -> Result<()> {
        let Some(response) = Response::decode(message).filter(|_| from == self.from) else {
            return Ok(());
        };
        ensure!(
            (1..=TRANSFER_BYTES_MAX).contains(&response.length),
            "node {} has no valid snapshot to send: take one there with POST /admin/v1/snapshot, \
             then start this node again",
            from.0
        );
        if response.offset == 0 {
            // A sender that has restarted uses its numbers again, so the same number proves nothing.
            self.transfer = None;
        }
        if response != Response::PREPARING && !self.store(&response)? {
            return Ok(());
        }
        self.has_responded = true;
        self.silent_since = None;
        self.requested_at = None;
        Ok(())
    }

    /// Returns false if this is not the next part.
    fn store(&mut self, response: &Response<'_>) -> Result<bool> {
        if response.offset == 0 {
            self.needed_bytes = space_for(self.storage, self.data_dir, response.length)?;
            self.check_space()?;
            let sender = format!("node {}", self.from.0);
            let incoming =
                IncomingSnapshot::begin(self.storage, self.data, sender, response.length)?;
            self.transfer = Some((response.snapshot, incoming));
        }
        let Some((number, incoming)) = &mut self.transfer else { return Ok(false) };
        if *number != response.snapshot || incoming.received() != response.offset {
            return Ok(false);
        }
        incoming.append(response.part)?;
        Ok(true)
    }

    /// Fails unless a snapshot as long as the last one fits on the disk.
    pub(super) fn check_space(&self) -> Result<()> {
        check_space(self.storage, self.data, self.needed_bytes).context("the snapshot does not fit")
    }

    /// Returns the snapshot once it is complete.
    pub(super) fn take_complete(&mut self) -> Option<IncomingSnapshot<'a>> {
        let (_, incoming) = self.transfer.take_if(|(_, incoming)| incoming.is_complete())?;
        Some(incoming)
    }
}
