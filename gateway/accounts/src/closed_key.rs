//! The row by which a closed order is found.

use history_files::Row;
use protocol::command::ClientOrderId;
use protocol::record::mix;
use protocol::{OrderId, Stamp};

part! {
    /// The row that every closed order has, in the order of closing.
    pub struct ClosedKey {
        pub order: OrderId,
        pub name_hash: u32,
        /// Which list has the order, and its number there.
        pub list: u8,
        pub row: u64,
        /// The latest time at which this order or an earlier closed one was placed.
        pub last_placed: Stamp,
        pub closed: Stamp,
    }
}

impl Row for ClosedKey {
    const LENGTH: usize = 37;
}

/// The hash of a client order id. It is in the history files, so it must never change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NameHash(pub(crate) u32);

impl NameHash {
    /// For an order that is not found by its client order id.
    pub(crate) const NONE: NameHash = NameHash(0);

    #[inline]
    pub(crate) fn of(name: &ClientOrderId) -> NameHash {
        let (words, _) = name.padded().as_chunks::<4>();
        let hash = words.iter().fold(0, |hash, word| mix(hash, u32::from_le_bytes(*word).into()));
        NameHash((hash >> 32) as u32 | 1)
    }
}
