//! The ClOrdIDs of an account's executed requests. They recognize a request that is sent again, and they outlive
//! sessions, the replacement of an order, and its removal from the history.

use std::cell::RefCell;
use std::sync::Arc;

use accounts::RowIndex;
use protocol::{InstrumentId, OrderId};

/// An account remembers the ids of at least this many requests, and at most twice as many.
pub(crate) const EXECUTED_IDS_MIN: usize = 100_000;

/// A request that was executed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Executed {
    /// Both are `NONE` for a mass cancel.
    pub(crate) instrument: InstrumentId,
    pub(crate) order: OrderId,
    /// Its MsgSeqNum; 0 if it came through another API.
    pub(crate) number: u32,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ExecutedIds {
    /// The newer ids, and the older ones.
    pub(crate) generations: [Generation; 2],
}

/// A request with the [`id_hash`] of its ClOrdID.
pub(crate) type Entry = (u64, Executed);

const BLOCK_ENTRIES: usize = if cfg!(debug_assertions) { 4 } else { 512 };

/// Every order adds an id, and few are ever looked up. So they are only appended, and a search indexes the new ones.
/// Of equal ids the last one counts.
#[derive(Debug, Default)]
pub(crate) struct Generation {
    /// The oldest first. A snapshot shares them, so market data does not wait for a copy.
    full: Vec<Arc<Vec<Entry>>>,
    newest: Vec<Entry>,
    index: RefCell<Option<RowIndex>>,
}

pub fn id_hash(client_order_id: &[u8]) -> u64 {
    protocol::hash::hash_bytes(client_order_id, 0)
}

impl ExecutedIds {
    pub(crate) fn get(&self, id: &[u8]) -> Option<Executed> {
        let hash = id_hash(id);
        self.generations.iter().find_map(|generation| generation.get(hash))
    }

    #[inline]
    pub(crate) fn insert(&mut self, id: &[u8], executed: Executed) {
        if self.generations[0].len() >= EXECUTED_IDS_MIN {
            self.generations[1] = std::mem::take(&mut self.generations[0]);
        }
        self.generations[0].push((id_hash(id), executed));
    }
}

impl Generation {
    #[inline]
    pub(crate) fn len(&self) -> usize {
        self.full.len() * BLOCK_ENTRIES + self.newest.len()
    }

    #[inline]
    pub(crate) fn push(&mut self, entry: Entry) {
        self.newest.push(entry);
        if self.newest.len() == BLOCK_ENTRIES {
            let next = Vec::with_capacity(BLOCK_ENTRIES);
            self.full.push(Arc::new(std::mem::replace(&mut self.newest, next)));
        }
    }

    fn entry(&self, number: usize) -> Entry {
        let block = self.full.get(number / BLOCK_ENTRIES).map_or(&self.newest, Arc::as_ref);
        block[number % BLOCK_ENTRIES]
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = Entry> {
        (0..self.len()).map(|number| self.entry(number))
    }

    fn get(&self, hash: u64) -> Option<Executed> {
        let count = self.len();
        let mut index = self.index.borrow_mut();
        index.take_if(|index| !index.can_cover(&(0..count as u64)));
        let index = index.get_or_insert_with(|| RowIndex::new(0, count));
        for number in index.end() as usize..count {
            let (hash, _) = self.entry(number);
            index.push(hash);
        }
        let mut candidates = index.candidates(hash).map(|number| self.entry(number as usize));
        candidates.find(|(other, _)| *other == hash).map(|(_, executed)| executed)
    }
}

/// The copy builds its own index, if it is ever searched.
impl Clone for Generation {
    fn clone(&self) -> Generation {
        Generation {
            full: self.full.clone(),
            newest: self.newest.clone(),
            index: RefCell::new(None),
        }
    }
}

impl PartialEq for Generation {
    fn eq(&self, other: &Generation) -> bool {
        self.iter().eq(other.iter())
    }
}

impl Eq for Generation {}
