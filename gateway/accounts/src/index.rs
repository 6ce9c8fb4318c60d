//! The table of orders by id. More orders are open than fit in a CPU cache, so it touches little memory.

use protocol::OrderId;
use rustc_hash::FxHashMap;

use crate::order::Order;

/// Consecutive ids per page. Orders are added in id order, and mostly removed in that order too.
const PAGE: u64 = 16;

type Page = [Option<Box<Order>>; PAGE as usize];

/// **Invariants:** no page is empty.
#[derive(Debug, Clone, Default)]
pub(crate) struct Orders {
    pages: FxHashMap<u64, Box<Page>>,
}

const fn page_and_index(id: OrderId) -> (u64, usize) {
    (id.0 / PAGE, (id.0 % PAGE) as usize)
}

impl Orders {
    #[inline]
    pub(crate) fn get(&self, id: OrderId) -> Option<&Order> {
        let (page, at) = page_and_index(id);
        self.pages.get(&page)?[at].as_deref()
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: OrderId) -> Option<&mut Order> {
        let (page, at) = page_and_index(id);
        self.pages.get_mut(&page)?[at].as_deref_mut()
    }

    #[inline]
    pub(crate) fn insert(&mut self, order: Order) {
        let (page, at) = page_and_index(order.id);
        self.pages.entry(page).or_default()[at] = Some(Box::new(order));
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Order> {
        self.pages.values().flat_map(|page| page.iter().filter_map(Option::as_deref))
    }

    pub(crate) fn remove(&mut self, id: OrderId) -> Option<Box<Order>> {
        let (number, at) = page_and_index(id);
        let page = self.pages.get_mut(&number)?;
        let order = page[at].take();
        if page.iter().all(Option::is_none) {
            self.pages.remove(&number);
        }
        order
    }
}
