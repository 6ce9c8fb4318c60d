//! The messages that one session keeps. They are stored in blocks, so that adding or dropping a message allocates
//! nothing and reads no old memory, and a snapshot shares the full blocks.

use std::collections::VecDeque;
use std::sync::Arc;

use protocol::{Stamp, Text};

use crate::message::StoredMessage;

const BLOCK_MESSAGES: usize = if cfg!(debug_assertions) { 4 } else { 256 };

#[derive(Debug, Clone, Default)]
pub(super) struct MessageQueue {
    /// The oldest first.
    full: VecDeque<Arc<Block>>,
    newest: Block,
    /// The number of messages that are dropped from the oldest block.
    dropped: usize,
}

#[derive(Debug, Clone, Default)]
struct Block {
    entries: Vec<Entry>,
    bodies: Vec<u8>,
}

#[derive(Debug, Clone, Copy)]
struct Entry {
    stamp: Stamp,
    /// Its body begins where the previous one ends.
    body_end: u32,
    msg_type: Text<2>,
    is_packed: bool,
}

impl MessageQueue {
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.full.len() * BLOCK_MESSAGES + self.newest.entries.len() - self.dropped
    }

    /// The oldest message has the index 0.
    #[inline]
    pub(super) fn get(&self, index: usize) -> Option<StoredMessage<'_>> {
        if index >= self.len() {
            return None;
        }
        let position = self.dropped + index;
        let block = self.full.get(position / BLOCK_MESSAGES).map_or(&self.newest, Arc::as_ref);
        let offset = position % BLOCK_MESSAGES;
        let entry = &block.entries[offset];
        let start = block.entries[..offset].last().map_or(0, |previous| previous.body_end);
        Some(StoredMessage {
            msg_type: entry.msg_type.as_str(),
            stamp: entry.stamp,
            body: &block.bodies[start as usize..entry.body_end as usize],
            is_packed: entry.is_packed,
        })
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = StoredMessage<'_>> {
        (0..).map_while(|index| self.get(index))
    }

    #[inline]
    pub(super) fn push_back(&mut self, message: StoredMessage<'_>) {
        let Block { entries, bodies } = &mut self.newest;
        bodies.extend_from_slice(message.body);
        entries.push(Entry {
            stamp: message.stamp,
            body_end: bodies.len() as u32,
            msg_type: Text::new(message.msg_type).unwrap_or_default(),
            is_packed: message.is_packed,
        });
        if entries.len() == BLOCK_MESSAGES {
            // The next bodies are probably about as long.
            let next = Block {
                entries: Vec::with_capacity(BLOCK_MESSAGES),
                bodies: Vec::with_capacity(bodies.len() + bodies.len() / 8),
            };
            self.full.push_back(Arc::new(std::mem::replace(&mut self.newest, next)));
        }
    }

    #[inline]
    pub(super) fn pop_front(&mut self) {
        assert!(self.len() > 0, "there is no message to drop");
        self.dropped += 1;
        if self.dropped == BLOCK_MESSAGES {
            self.full.pop_front();
            self.dropped = 0;
        }
    }
}

impl PartialEq for MessageQueue {
    fn eq(&self, other: &MessageQueue) -> bool {
        self.iter().eq(other.iter())
    }
}

impl Eq for MessageQueue {}
