//! The table of orders by id. More orders are open than fit in a CPU cache, so it touches little memory.

use std::hint::black_box;

use protocol::OrderId;
use rustc_hash::FxHashMap;
// It has no weak references, so changing a page that is not shared needs no atomic write.
use triomphe::Arc;

use crate::order::Order;
use crate::shards::Shards;

/// Consecutive ids share a page, so a new order's entry is in the cache. An order that outlives its neighbours keeps
/// its page, which costs about as much as the order itself.
const PAGE_ORDERS: usize = 32;
/// The most allocations of removed orders that are kept for new ones.
const SPARE_MAX: usize = 1_024;

#[derive(Debug, Clone, Default)]
pub(crate) struct Orders {
    /// Pages by their number. None is empty.
    shards: Shards<FxHashMap<u64, Page>, 64>,
    /// The last one is the most likely to be in the cache.
    #[expect(clippy::vec_box, reason = "the allocations are what is kept")]
    spare: Vec<Box<Order>>,
}

type Entries = [Option<Box<Order>>; PAGE_ORDERS];

#[derive(Debug, Clone, Default)]
struct Page {
    /// Shared with the copies of the table, and copied at the first change. So a snapshot need not copy any order.
    orders: Arc<Entries>,
    count: usize,
}

/// The orders as they were at one moment. Another thread may read them while the table changes.
pub struct FrozenOrders(Vec<(u64, Arc<Entries>)>);

impl FrozenOrders {
    pub fn get(&self, id: OrderId) -> Option<&Order> {
        let (page, entry) = place(id);
        let index = self.0.binary_search_by_key(&page, |(number, _)| *number).ok()?;
        self.0[index].1[entry].as_deref()
    }

    /// Passes each order to the callback, by ascending id.
    pub(crate) fn for_each(self, mut callback: impl FnMut(&Order)) {
        for (_, orders) in self.0 {
            orders.iter().flatten().for_each(|order| callback(order));
        }
    }
}

/// The page and the entry of an order.
const fn place(id: OrderId) -> (u64, usize) {
    (id.0 / PAGE_ORDERS as u64, id.0 as usize % PAGE_ORDERS)
}

impl Orders {
    #[inline]
    pub(crate) fn get(&self, id: OrderId) -> Option<&Order> {
        self.entry(id)?.as_deref()
    }

    /// The entry that points to an order, without reading it.
    #[inline]
    pub(crate) fn entry(&self, id: OrderId) -> Option<&Option<Box<Order>>> {
        let (page, entry) = place(id);
        Some(&self.shards.of(page).get(&page)?.orders[entry])
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: OrderId) -> Option<&mut Order> {
        let (page, entry) = place(id);
        Arc::make_mut(&mut self.shards.of_mut(page).get_mut(&page)?.orders)[entry].as_deref_mut()
    }

    #[inline]
    pub(crate) fn insert(&mut self, order: Order) {
        let (page, entry) = place(order.id);
        let order = match self.spare.pop() {
            Some(mut spare) => {
                *spare = order;
                spare
            }
            None => Box::new(order),
        };
        let page = self.shards.of_mut(page).entry(page).or_default();
        page.count += usize::from(Arc::make_mut(&mut page.orders)[entry].replace(order).is_none());
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Order> {
        let pages = self.shards.iter().flat_map(|shard| shard.values());
        pages.flat_map(|page| page.orders.iter().filter_map(Option::as_deref))
    }

    pub(crate) fn freeze(&self) -> FrozenOrders {
        let mut pages = Vec::with_capacity(self.shards.iter().map(FxHashMap::len).sum());
        for shard in self.shards.iter() {
            // Plain reads wait for memory together, and the atomic increments below would wait one by one.
            black_box(shard.values().map(|page| Arc::count(&page.orders)).sum::<usize>());
            pages.extend(shard.iter().map(|(number, page)| (*number, Arc::clone(&page.orders))));
        }
        pages.sort_unstable_by_key(|(number, _)| *number);
        FrozenOrders(pages)
    }

    pub(crate) fn remove(&mut self, id: OrderId) {
        let (number, entry) = place(id);
        let Some(page) = self.shards.of_mut(number).get_mut(&number) else { return };
        let Some(removed) = Arc::make_mut(&mut page.orders)[entry].take() else { return };
        page.count -= 1;
        if page.count == 0 {
            self.shards.of_mut(number).remove(&number);
        }
        if self.spare.len() < SPARE_MAX {
            self.spare.push(removed);
        }
    }
}
