//! The table of orders by id. More orders are open than fit in a CPU cache, so it touches little memory.

use protocol::OrderId;
use rustc_hash::FxHashMap;

use crate::order::Order;

/// The table has this many parts, so that growing one of them takes little time.
const SHARDS: usize = 32;
/// The most allocations of removed orders that are kept for new ones.
const SPARE_MAX: usize = 1_024;

#[derive(Debug, Clone, Default)]
pub(crate) struct Orders {
    shards: [FxHashMap<OrderId, Box<Order>>; SHARDS],
    /// The last one is the most likely to be in the cache.
    #[expect(clippy::vec_box, reason = "the allocations are what is kept")]
    spare: Vec<Box<Order>>,
}

/// Consecutive orders share a part, which then stays in the cache.
const fn shard(id: OrderId) -> usize {
    (id.0 / 256) as usize % SHARDS
}

impl Orders {
    #[inline]
    pub(crate) fn get(&self, id: OrderId) -> Option<&Order> {
        self.shards[shard(id)].get(&id).map(Box::as_ref)
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: OrderId) -> Option<&mut Order> {
        self.shards[shard(id)].get_mut(&id).map(Box::as_mut)
    }

    #[inline]
    pub(crate) fn insert(&mut self, order: Order) {
        let (id, order) = (
            order.id,
            match self.spare.pop() {
                Some(mut spare) => {
                    *spare = order;
                    spare
                }
                None => Box::new(order),
            },
        );
        self.shards[shard(id)].insert(id, order);
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Order> {
        self.shards.iter().flat_map(|it| it.values().map(Box::as_ref))
    }

    pub(crate) fn remove(&mut self, id: OrderId) {
        let removed = self.shards[shard(id)].remove(&id);
        self.spare.extend(removed.filter(|_| self.spare.len() < SPARE_MAX));
    }
}
