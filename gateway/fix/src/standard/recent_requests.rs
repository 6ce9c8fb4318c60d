//! The requests of a connection that are in flight, or that the views do not have yet. A request with one of their
//! ClOrdIDs must wait, because its checks depend on the result.

use fix::{Message, tag};
use fix_sessions::id_hash;
use protocol::{OrderId, Sequence};
use rustc_hash::FxHashMap;

/// Requests that the views have are removed when the entries have doubled, and are at least this many.
const ENTRIES_MIN: usize = 64;
const IN_FLIGHT: Sequence = Sequence(u64::MAX);

/// The hashes of a request's ClOrdID and OrigClOrdID, and of the ClOrdID of the last change of its order's details.
pub(super) type IdHashes = [Option<u64>; 3];

#[derive(Debug, Default)]
pub(super) struct RecentRequests {
    /// The command of each, by the hash of its ClOrdID.
    commands: FxHashMap<u64, Sequence>,
    /// The hash of the last request that changes more than an order's price and quantity. A client may name the order
    /// by its OrderID, and not by the ClOrdID that this request gives it.
    detail_changes: FxHashMap<OrderId, u64>,
    /// That of the last request that has succeeded.
    pub(super) last_command: Sequence,
    entries_max: usize,
}

impl RecentRequests {
    #[inline]
    pub(super) fn ids_of(&self, message: &Message<'_>) -> IdHashes {
        let hash_of = |tag| message.get(tag).map(id_hash);
        [hash_of(tag::CL_ORD_ID), hash_of(tag::ORIG_CL_ORD_ID), self.last_detail_change(message)]
    }

    #[inline]
    fn last_detail_change(&self, message: &Message<'_>) -> Option<u64> {
        if self.detail_changes.is_empty() {
            return None;
        }
        let order = OrderId(message.number(tag::ORDER_ID).ok()??);
        self.detail_changes.get(&order).copied()
    }

    /// Records that the request with this id changes the details of an order.
    pub(super) fn note_detail_change(&mut self, order: OrderId, id: u64) {
        // At least half of them are outdated then, so the cleanup costs a constant time for each entry.
        if self.detail_changes.len() > 2 * self.commands.len() {
            self.detail_changes.retain(|_, id| self.commands.contains_key(id));
        }
        self.detail_changes.insert(order, id);
    }

    #[inline]
    pub(super) fn begin(&mut self, id: u64) {
        self.commands.insert(id, IN_FLIGHT);
    }

    /// `is_in_views` tells whether the views have all events of a command.
    #[inline]
    pub(super) fn succeed(
        &mut self,
        id: u64,
        command: Sequence,
        is_in_views: impl Fn(Sequence) -> bool,
    ) {
        self.commands.insert(id, command);
        self.last_command = command;
        if self.commands.len() >= self.entries_max {
            self.commands.retain(|_, command| *command == IN_FLIGHT || !is_in_views(*command));
            self.entries_max = ENTRIES_MIN.max(2 * self.commands.len());
        }
    }

    /// Ends a request whose result the views have, or that has none.
    pub(super) fn remove(&mut self, id: u64) {
        self.commands.remove(&id);
    }

    #[inline]
    pub(super) fn is_in_flight(&self, ids: IdHashes) -> bool {
        self.is_after(ids, Sequence(IN_FLIGHT.0 - 1))
    }

    /// Whether a request with one of these ids is in flight, or was executed after this command.
    #[inline]
    pub(super) fn is_after(&self, ids: IdHashes, command: Sequence) -> bool {
        ids.iter().flatten().any(|id| self.commands.get(id).is_some_and(|own| *own > command))
    }
}
