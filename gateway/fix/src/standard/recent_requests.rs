//! The requests of a connection that are in flight, or that the views do not have yet. A request with one of their
//! ClOrdIDs must wait, because its checks depend on the result.

use std::collections::VecDeque;

use fix::{Message, tag};
use fix_sessions::id_hash;
use protocol::{OrderId, Sequence};
use rustc_hash::{FxHashMap, FxHashSet};

/// The hashes of a request's ClOrdID and OrigClOrdID, and of the ClOrdID of the last change of its order's details.
pub(super) type IdHashes = [Option<u64>; 3];

#[derive(Debug, Default)]
pub(super) struct RecentRequests {
    /// The hashes of their ClOrdIDs.
    in_flight: FxHashSet<u64>,
    /// The same with their commands, the oldest first. Under load the views are far behind, and a map of these would
    /// not fit into the CPU's cache. Only a request that needs the views searches them.
    succeeded: VecDeque<(u64, Sequence)>,
    /// The hash of the last request that changes more than an order's price and quantity. A client may name the order
    /// by its OrderID, and not by the ClOrdID that this request gives it.
    detail_changes: FxHashMap<OrderId, u64>,
    /// That of the last request that has succeeded.
    pub(super) last_command: Sequence,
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
        if self.detail_changes.len() > 2 * (self.in_flight.len() + self.succeeded.len()) {
            let mut recent = self.in_flight.clone();
            recent.extend(self.succeeded.iter().map(|(id, _)| id));
            self.detail_changes.retain(|_, id| recent.contains(id));
        }
        self.detail_changes.insert(order, id);
    }

    #[inline]
    pub(super) fn begin(&mut self, id: u64) {
        self.in_flight.insert(id);
    }

    /// `is_in_views` tells whether the views have all events of a command.
    #[inline]
    pub(super) fn succeed(
        &mut self,
        id: u64,
        command: Sequence,
        is_in_views: impl Fn(Sequence) -> bool,
    ) {
        self.in_flight.remove(&id);
        while self.succeeded.pop_front_if(|(_, oldest)| is_in_views(*oldest)).is_some() {}
        self.succeeded.push_back((id, command));
        self.last_command = command;
    }

    /// Ends a request whose result the views have, or that has none.
    pub(super) fn remove(&mut self, id: u64) {
        self.in_flight.remove(&id);
    }

    #[inline]
    pub(super) fn is_in_flight(&self, ids: IdHashes) -> bool {
        ids.iter().flatten().any(|id| self.in_flight.contains(id))
    }

    /// Whether a request with one of these ids is in flight, or was executed after this command.
    pub(super) fn is_after(&self, ids: IdHashes, command: Sequence) -> bool {
        let mut later = self.succeeded.iter().rev().take_while(|(_, own)| *own > command);
        self.is_in_flight(ids) || later.any(|(id, _)| ids.contains(&Some(*id)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_counts_until_the_views_have_its_command() {
        let named = |id| [None, Some(id), None];
        let mut recent = RecentRequests::default();
        (1..=4).for_each(|id| recent.begin(id));
        recent.succeed(1, Sequence(10), |_| false);
        recent.succeed(2, Sequence(20), |_| false);
        recent.remove(3);
        let in_flight = [1, 2, 3, 4].map(|id| recent.is_in_flight(named(id)));
        assert_eq!(in_flight, [false, false, false, true]);
        let after = |command| [1, 2, 3, 4].map(|id| recent.is_after(named(id), Sequence(command)));
        assert_eq!(after(9), [true, true, false, true]);
        assert_eq!(after(10), [false, true, false, true]);
        assert_eq!(after(20), [false, false, false, true]);

        recent.succeed(4, Sequence(30), |command| command <= Sequence(10));
        assert_eq!(recent.succeeded, [(2, Sequence(20)), (4, Sequence(30))]);
    }
}
