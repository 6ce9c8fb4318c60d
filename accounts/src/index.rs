//! How orders are found: by their id, and by the id that their owner gave them.
//!
//! Far more orders are kept than any cache holds, so both ways touch little memory.

use std::hash::BuildHasher;

use hashbrown::HashTable;
use protocol::OrderId;
use protocol::command::ClientOrderId;
use rustc_hash::{FxHashMap, FxSeededState};

use crate::order::Order;

/// Neighbouring ids that share a page: orders come, and mostly go, one after the other.
const PAGE: u64 = 16;

type Page = [Option<Box<Order>>; PAGE as usize];

/// **Invariants:** no page is empty.
#[derive(Debug, Default)]
pub(crate) struct Orders {
    pages: FxHashMap<u64, Box<Page>>,
}

const fn place(id: OrderId) -> (u64, usize) {
    (id.0 / PAGE, (id.0 % PAGE) as usize)
}

impl Orders {
    #[inline]
    pub(crate) fn get(&self, id: OrderId) -> Option<&Order> {
        let (page, at) = place(id);
        self.pages.get(&page)?[at].as_deref()
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: OrderId) -> Option<&mut Order> {
        let (page, at) = place(id);
        self.pages.get_mut(&page)?[at].as_deref_mut()
    }

    #[inline]
    pub(crate) fn insert(&mut self, order: Order) {
        let (page, at) = place(order.id);
        self.pages.entry(page).or_default()[at] = Some(Box::new(order));
    }

    pub(crate) fn remove(&mut self, id: OrderId) -> Option<Box<Order>> {
        let (number, at) = place(id);
        let page = self.pages.get_mut(&number)?;
        let order = page[at].take();
        if page.iter().all(Option::is_none) {
            self.pages.remove(&number);
        }
        order
    }
}

/// The latest order of each client order id. It holds hashes; the texts stay with the orders.
#[derive(Debug)]
pub(crate) struct Names {
    /// Clients choose what is hashed.
    seed: usize,
    table: HashTable<(u64, OrderId)>,
}

impl Names {
    pub(crate) fn new(seed: usize) -> Names {
        Names { seed, table: HashTable::new() }
    }

    pub(crate) fn hash(&self, name: &ClientOrderId) -> u64 {
        FxSeededState::with_seed(self.seed).hash_one(name.padded())
    }

    pub(crate) fn find(&self, name: &ClientOrderId, orders: &Orders) -> Option<OrderId> {
        let hash = self.hash(name);
        self.table.find(hash, has_name(hash, name, orders)).map(|entry| entry.1)
    }

    /// The name means this order from here on.
    pub(crate) fn give(&mut self, name: &ClientOrderId, id: OrderId, orders: &Orders) {
        let hash = self.hash(name);
        self.table.entry(hash, has_name(hash, name, orders), |entry| entry.0).insert((hash, id));
    }

    /// The same for orders that are kept, with the hashes of their names. The table grows once, and the
    /// processor waits for many of its cells at a time.
    pub(crate) fn give_all(&mut self, named: &[(u64, OrderId)], orders: &Orders) {
        self.table.reserve(named.len(), |entry| entry.0);
        let name = |id| orders.get(id).map(|it| &it.client_order_id);
        for &(hash, id) in named {
            let is_namesake = |entry: &(u64, OrderId)| entry.0 == hash && name(entry.1) == name(id);
            self.table.entry(hash, is_namesake, |entry| entry.0).insert((hash, id));
        }
    }

    /// The name of this hash means the order no more, if it still did.
    pub(crate) fn take(&mut self, hash: u64, id: OrderId) {
        if let Ok(entry) = self.table.find_entry(hash, |entry| *entry == (hash, id)) {
            entry.remove();
        }
    }
}

fn has_name(hash: u64, name: &ClientOrderId, orders: &Orders) -> impl Fn(&(u64, OrderId)) -> bool {
    move |entry| {
        entry.0 == hash && orders.get(entry.1).is_some_and(|it| it.client_order_id == *name)
    }
}
