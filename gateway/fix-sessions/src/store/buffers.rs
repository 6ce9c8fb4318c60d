//! The memory of execution reports. A session drops each report long after it was made, so one allocation for each would
//! be freed, and used again, when it has long left the CPU cache.

use bytes::BytesMut;
use fix::msg_type;
use protocol::{AccountId, Stamp, Text};
use rustc_hash::FxHashMap;

use crate::message::StoredMessage;

/// About 50 reports. A block is freed with its last report.
const BLOCK_BYTES: usize = 8 * 1024;

/// It is no part of the store's state, so all are equal.
#[derive(Debug, Clone, Default)]
pub(super) struct ReportBuffers {
    scratch: Vec<u8>,
    /// The unused rest of each account's block. In a shared block, one report of a quiet account would keep all others.
    blocks: FxHashMap<AccountId, BytesMut>,
}

impl ReportBuffers {
    /// Returns the report that `write` appends, or `None` if that returns `false`.
    #[inline]
    pub(super) fn report(
        &mut self,
        account: AccountId,
        stamp: Stamp,
        write: impl FnOnce(&mut Vec<u8>) -> bool,
    ) -> Option<StoredMessage> {
        self.scratch.clear();
        if !write(&mut self.scratch) {
            return None;
        }
        let block = self.blocks.entry(account).or_default();
        if block.capacity() < self.scratch.len() {
            *block = BytesMut::with_capacity(BLOCK_BYTES);
        }
        block.extend_from_slice(&self.scratch);
        let msg_type = Text::new(msg_type::EXECUTION_REPORT).unwrap_or_default();
        Some(StoredMessage { msg_type, body: block.split().freeze(), stamp })
    }
}

impl PartialEq for ReportBuffers {
    fn eq(&self, _: &ReportBuffers) -> bool {
        true
    }
}

impl Eq for ReportBuffers {}
