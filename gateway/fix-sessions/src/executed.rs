//! The ClOrdIDs of an account's executed requests. They recognize a request that is sent again, and they outlive
//! sessions, the replacement of an order, and its removal from the history.

use std::collections::HashMap;

use protocol::{InstrumentId, OrderId};

/// An account remembers at least this many ids, and at most twice as many.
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
    /// By [`id_hash`]: the newer ids, and the older ones.
    pub(crate) generations: [HashMap<u64, Executed>; 2],
}

pub fn id_hash(client_order_id: &[u8]) -> u64 {
    protocol::hash::hash_bytes(client_order_id, 0)
}

impl ExecutedIds {
    pub(crate) fn get(&self, id: &[u8]) -> Option<Executed> {
        self.generations.iter().find_map(|it| it.get(&id_hash(id))).copied()
    }

    pub(crate) fn insert(&mut self, id: &[u8], executed: Executed) {
        if self.generations[0].len() >= EXECUTED_IDS_MIN {
            self.generations.swap(0, 1);
            self.generations[0].clear();
        }
        self.generations[0].insert(id_hash(id), executed);
    }
}
