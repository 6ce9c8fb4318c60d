//! Finds a connection's open orders by ClOrdID. An order thread knows orders only by their ids.

use accounts::{Accounts, Order, Shards};
use fix_sessions::id_hash;
use protocol::OrderId;
use rustc_hash::FxHashMap;

/// Closed orders are removed from a shard when its entries have doubled, and are at least this many.
const ENTRIES_MIN: usize = 8;

/// An entry may be outdated or missing, so each result is checked against the order itself.
#[derive(Debug, Default)]
pub(super) struct OpenOrders {
    /// `None` until the first search, because most clients also send the OrderID.
    shards: Option<Shards<Shard, 256>>,
}

#[derive(Debug, Default)]
struct Shard {
    /// By the hash of the ClOrdID.
    ids: FxHashMap<u64, OrderId>,
    entries_max: usize,
}

impl OpenOrders {
    /// Returns the open order that has this ClOrdID, if it is known here.
    pub(super) fn find<'a>(&mut self, name: &str, accounts: &'a Accounts) -> Option<&'a Order> {
        let hash = id_hash(name.as_bytes());
        let id = self.shards.get_or_insert_default().of(hash).ids.get(&hash)?;
        let order = accounts.order(*id)?;
        Some(order)
            .filter(|order| order.is_open() && order.client_order_id.as_bytes() == name.as_bytes())
    }

    /// Records the order that a request has placed or changed. `order` is called only if that is needed.
    #[inline]
    pub(super) fn add(
        &mut self,
        name_hash: u64,
        order: impl FnOnce() -> Option<OrderId>,
        accounts: &Accounts,
    ) {
        let Some(shards) = &mut self.shards else { return };
        let Shard { ids, entries_max } = shards.of_mut(name_hash);
        if ids.len() >= *entries_max {
            ids.retain(|hash, id| {
                accounts.order(*id).is_some_and(|order| {
                    order.is_open() && id_hash(order.client_order_id.as_bytes()) == *hash
                })
            });
            *entries_max = ENTRIES_MIN.max(2 * ids.len());
        }
        ids.extend(order().map(|order| (name_hash, order)));
    }
}
