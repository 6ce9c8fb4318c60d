//! The latency traces of the newest orders. Order ids have no gaps, so an order's position follows from its
//! id.

use protocol::OrderId;

use super::LatencyTrace;

/// Memory is allocated for this many orders at a time, so a quiet exchange uses little.
const PAGE_ORDERS: usize = 4_096;

pub(super) struct Traces {
    orders_max: usize,
    pages: Vec<Vec<LatencyTrace>>,
}

impl Traces {
    pub(super) fn new(orders_max: usize) -> Traces {
        let pages = vec![Vec::new(); orders_max.div_ceil(PAGE_ORDERS)];
        Traces { orders_max, pages }
    }

    pub(super) fn orders_max(&self) -> usize {
        self.orders_max
    }

    /// Returns the page of an order and its index there.
    fn page_and_index(&self, order: u64) -> Option<(usize, usize)> {
        let index = order.checked_rem(self.orders_max as u64)? as usize;
        Some((index / PAGE_ORDERS, index % PAGE_ORDERS))
    }

    /// Stores a trace, overwriting those of older orders.
    pub(super) fn insert(&mut self, trace: &LatencyTrace) {
        for order in trace.order..trace.order + u64::from(trace.orders) {
            let Some((page, index)) = self.page_and_index(order) else { return };
            let Some(page) = self.pages.get_mut(page) else { return };
            if page.is_empty() {
                *page = vec![LatencyTrace::NONE; PAGE_ORDERS];
            }
            if let Some(kept) = page.get_mut(index).filter(|kept| kept.order <= trace.order) {
                *kept = *trace;
            }
        }
    }

    pub(super) fn find(&self, order: OrderId) -> Option<LatencyTrace> {
        let (page, index) = self.page_and_index(order.0)?;
        let kept = self.pages.get(page)?.get(index)?;
        let is_it = (kept.order..kept.order + u64::from(kept.orders)).contains(&order.0);
        is_it.then_some(*kept)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_orders_are_kept_and_no_others() {
        let mut traces = Traces::new(5_000);
        let placed = |order, orders| LatencyTrace { order, orders, ..LatencyTrace::NONE };
        (1..=12_000).for_each(|order| traces.insert(&placed(order, 1)));
        traces.insert(&placed(12_001, 3));
        // An order whose response was written late.
        traces.insert(&placed(2_001, 1));
        let is_kept = |order| traces.find(OrderId(order)).is_some();
        for (order, expected) in [
            (0, false),
            (7_003, false),
            (7_004, true),
            (12_001, true),
            (12_003, true),
            (12_004, false),
        ] {
            assert_eq!(is_kept(order), expected, "{order}");
        }
        assert!(Traces::new(0).find(OrderId(1)).is_none());
    }
}
