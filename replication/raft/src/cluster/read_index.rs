//! Read index requests, for linearizable reads. A node that has executed up to the read index has seen every
//! command that any node responded to before the request.

use std::collections::VecDeque;

use raft::Ready;

use crate::ReadIndex;
use crate::flush::FrameEnd;

/// A request without a response is retried after this delay, because a new leader drops requests silently.
const RETRY_NS: u64 = 50_000_000;

#[derive(Debug, Default)]
pub(super) struct ReadIndexRequests {
    pub(super) newest: u64,
    pub(super) sent_at: u64,
    /// The id and read index of requests that the leader has confirmed, until that index is committed here: the oldest
    /// and the newest. With only the newest, a node that stays behind would complete none.
    waiting: VecDeque<(u64, u64)>,
    pub(super) completed: ReadIndex,
    pub(super) attempts: u64,
}

impl ReadIndexRequests {
    /// Whether the newest request has had no response for so long that it must be sent again.
    pub(super) fn is_overdue(&self, now: u64) -> bool {
        let ReadIndexRequests { newest, sent_at, completed, waiting, .. } = self;
        let is_open = completed.request_id < *newest
            && waiting.back().is_none_or(|(confirmed, _)| confirmed < newest);
        is_open && now.saturating_sub(*sent_at) >= RETRY_NS
    }

    /// The context of the newest request. `start` identifies this run of the node: the leader distinguishes
    /// requests by their bytes alone, including those of an earlier run.
    ///
    /// Each attempt has its own context. Otherwise a late confirmation of an earlier attempt could confirm a
    /// later one, and with it all earlier requests, at a leader that has been deposed meanwhile.
    pub(super) fn context(&self, start: u64) -> Vec<u8> {
        [start, self.newest, self.attempts].map(u64::to_le_bytes).concat()
    }

    pub(super) fn take_read_states(&mut self, start: u64, ready: &mut Ready) {
        let start = start.to_le_bytes();
        for state in ready.take_read_states() {
            // The leader may still respond to a request that this node sent before its last restart.
            let Some(request_id) = state.request_ctx.strip_prefix(&start) else { continue };
            let request_id = request_id.first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes));
            self.confirm(request_id, state.index);
        }
    }

    pub(super) fn confirm(&mut self, request_id: u64, index: u64) {
        let newest = self.waiting.back().map_or(self.completed.request_id, |(id, _)| *id);
        if request_id > newest {
            self.waiting.truncate(1);
            self.waiting.push_back((request_id, index));
        }
    }

    /// Completes the waiting requests whose index is committed on this node.
    pub(super) fn complete(&mut self, committed: &FrameEnd) {
        while let Some((request_id, _)) =
            self.waiting.pop_front_if(|(_, index)| *index <= committed.index)
        {
            assert!(request_id <= self.newest, "a response to a request that was never sent");
            self.completed = ReadIndex { request_id, sequence: committed.sequence };
        }
    }
}
