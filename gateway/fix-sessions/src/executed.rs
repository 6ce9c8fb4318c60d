//! The ClOrdIDs of an account's executed requests. They recognize a request that is sent again, and they outlive
//! sessions, the replacement of an order, and its removal from the history.

use std::cell::RefCell;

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

/// Every order adds an id, and few are ever looked up. So they are only appended, and a search indexes the new ones.
#[derive(Debug, Clone, Default)]
pub(crate) struct Generation {
    /// Each with the [`id_hash`] of its ClOrdID. Of equal ids the last one counts.
    pub(crate) requests: Vec<(u64, Executed)>,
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
        if self.generations[0].requests.len() >= EXECUTED_IDS_MIN {
            self.generations.swap(0, 1);
            self.generations[0].requests.clear();
            self.generations[0].index.take();
        }
        self.generations[0].requests.push((id_hash(id), executed));
    }
}

impl Generation {
    pub(crate) const fn of(requests: Vec<(u64, Executed)>) -> Generation {
        Generation { requests, index: RefCell::new(None) }
    }

    fn get(&self, hash: u64) -> Option<Executed> {
        let count = self.requests.len();
        let mut index = self.index.borrow_mut();
        index.take_if(|index| !index.can_cover(&(0..count as u64)));
        let index = index.get_or_insert_with(|| RowIndex::new(0, count));
        for (hash, _) in &self.requests[index.end() as usize..] {
            index.push(*hash);
        }
        let mut candidates = index.candidates(hash).map(|number| self.requests[number as usize]);
        candidates.find(|(other, _)| *other == hash).map(|(_, executed)| executed)
    }
}

impl PartialEq for Generation {
    fn eq(&self, other: &Generation) -> bool {
        self.requests == other.requests
    }
}

impl Eq for Generation {}
