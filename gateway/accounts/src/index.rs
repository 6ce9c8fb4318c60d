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

/// Changes of names wait for each other. Each one misses the cache, and in a row the processor waits for
/// many at once.
const WAITING_MAX: usize = 32;

/// The latest order of each client order id. It holds hashes; the texts stay with the orders.
///
/// **Invariants:** `waiting` is newer than `table`, and no order is renamed while anything waits.
#[derive(Debug)]
pub(crate) struct Names {
    /// Clients choose what is hashed.
    seed: usize,
    table: HashTable<Named>,
    waiting: Vec<Change>,
}

/// The hash of a name, and whose it is.
type Named = (u64, OrderId);

#[derive(Debug, Clone, Copy)]
enum Change {
    Given(Named),
    Forgotten(Named),
}

impl Names {
    pub(crate) fn new(seed: usize) -> Names {
        Names { seed, table: HashTable::new(), waiting: Vec::new() }
    }

    pub(crate) fn hash(&self, name: &ClientOrderId) -> u64 {
        FxSeededState::with_seed(self.seed).hash_one(name.padded())
    }

    pub(crate) fn find(&self, name: &ClientOrderId, orders: &Orders) -> Option<OrderId> {
        let hash = self.hash(name);
        let has_it = has_name(hash, name, orders);
        let waiting = self.waiting.iter().rev().find_map(|change| match change {
            Change::Given(named) if has_it(named) => Some(named),
            _ => None,
        });
        waiting.or_else(|| self.table.find(hash, &has_it)).map(|named| named.1)
    }

    /// The name means this order from here on. It is among the orders.
    pub(crate) fn give(&mut self, name: &ClientOrderId, id: OrderId, orders: &Orders) {
        self.add(Change::Given((self.hash(name), id)), orders);
    }

    /// The same for many, with the hashes of their names. The table grows once.
    pub(crate) fn give_all(&mut self, named: &[Named], orders: &Orders) {
        self.table.reserve(named.len(), |entry| entry.0);
        named.iter().for_each(|named| self.add(Change::Given(*named), orders));
    }

    /// The order with a name of this hash is not among the orders any more.
    pub(crate) fn forget(&mut self, named: Named, orders: &Orders) {
        self.add(Change::Forgotten(named), orders);
    }

    /// The order is about to get another name, which is given then.
    pub(crate) fn take(&mut self, name: &ClientOrderId, id: OrderId, orders: &Orders) {
        self.waiting.push(Change::Forgotten((self.hash(name), id)));
        self.catch_up(orders);
    }

    fn add(&mut self, change: Change, orders: &Orders) {
        self.waiting.push(change);
        if self.waiting.len() >= WAITING_MAX {
            self.catch_up(orders);
        }
    }

    fn catch_up(&mut self, orders: &Orders) {
        let name = |id| orders.get(id).map(|it| &it.client_order_id);
        for change in self.waiting.drain(..) {
            match change {
                Change::Given((hash, id)) => {
                    let is_namesake = |entry: &Named| entry.0 == hash && name(entry.1) == name(id);
                    self.table.entry(hash, is_namesake, |entry| entry.0).insert((hash, id));
                }
                Change::Forgotten(named) => {
                    if let Ok(entry) = self.table.find_entry(named.0, |entry| *entry == named) {
                        entry.remove();
                    }
                }
            }
        }
    }
}

fn has_name(hash: u64, name: &ClientOrderId, orders: &Orders) -> impl Fn(&Named) -> bool {
    move |entry| {
        entry.0 == hash && orders.get(entry.1).is_some_and(|it| it.client_order_id == *name)
    }
}
