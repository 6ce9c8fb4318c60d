//! Running sums over the open orders of each short seller, so that a margin check visits none of them
//! (docs/internals/rules-short-sales.md §53).

use crate::matching::order_index::OrderIndex;
use alloc::collections::BTreeMap;
use core::cell::Cell;
use core::ops::Bound::{Excluded, Included};
use protocol::futures::mul_div;
use protocol::short_sales::{OpenOrderSums, OrderGroup, StockPosition};
use protocol::*;

/// An open order as the margin counts it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct CountedOrder {
    pub(super) side: Side,
    pub(super) group: OrderGroup,
    /// Its [`protocol::short_sales::own_price`].
    pub(super) price: Price,
    pub(super) remaining: Quantity,
}

/// The counted orders of one account in one stock.
///
/// **Invariant:** each of `orders` is in the sums of its side and group, and nothing else is.
#[derive(Debug, Default)]
pub(super) struct CountedOrders {
    pub(super) orders: BTreeMap<OrderIndex, CountedOrder>,
    sums: [[PriceLevels; OrderGroup::COUNT]; 2],
}

/// The sums over the orders of one side and group, at their own prices.
#[derive(Debug, Default)]
struct PriceLevels {
    total: OpenOrderSums,
    by_price: BTreeMap<Price, OpenOrderSums>,
    /// The price that was asked for last, and the sums up to it. The next one is usually close.
    boundary: Cell<Price>,
    up_to_boundary: Cell<OpenOrderSums>,
}

impl CountedOrders {
    /// Replaces what an order counts with. `None` removes it.
    pub(super) fn set(&mut self, index: OrderIndex, order: Option<CountedOrder>) {
        if let Some(old) = self.orders.remove(&index) {
            self.levels_of(&old).add(old.price, OpenOrderSums::default() - old.sums());
        }
        if let Some(new) = order {
            self.levels_of(&new).add(new.price, new.sums());
            self.orders.insert(index, new);
        }
    }

    /// Gives a position its open orders, except `left_out`.
    pub(super) fn fill_in(&self, position: &mut StockPosition, left_out: OrderIndex) {
        let left_out = self.orders.get(&left_out);
        for &side in Side::ALL {
            // A buy without a price counts at the last price, and so does a sell with a lower one.
            let boundary = if side == Side::Buy { Price::ZERO } else { position.price };
            for group in OrderGroup::ALL {
                let levels = &self.sums[side as usize][group as usize];
                let mut at_last = levels.up_to(boundary);
                let mut at_own = levels.total - at_last;
                if let Some(order) = left_out
                    && order.side == side
                    && order.group == group
                {
                    let sums = if order.price <= boundary { &mut at_last } else { &mut at_own };
                    *sums = *sums - order.sums();
                }
                let last = position.price.0.into();
                at_last.value = Amount(mul_div(at_last.quantity.0, last, SCALE.into()));
                *position.open_orders_mut(side, group) = at_last + at_own;
            }
        }
    }

    fn levels_of(&mut self, order: &CountedOrder) -> &mut PriceLevels {
        &mut self.sums[order.side as usize][order.group as usize]
    }
}

impl CountedOrder {
    fn sums(&self) -> OpenOrderSums {
        let value = notional(self.price, self.remaining);
        OpenOrderSums { quantity: self.remaining.into(), value }
    }
}

impl PriceLevels {
    fn add(&mut self, price: Price, change: OpenOrderSums) {
        self.total = self.total + change;
        if price <= self.boundary.get() {
            self.up_to_boundary.set(self.up_to_boundary.get() + change);
        }
        let level = self.by_price.entry(price).or_default();
        *level = *level + change;
        if level.quantity.is_zero() {
            self.by_price.remove(&price);
        }
    }

    /// The sums over the levels at or below a price. It visits only those that the price has passed since the last call.
    fn up_to(&self, price: Price) -> OpenOrderSums {
        let before = self.boundary.replace(price);
        let passed = (Excluded(before.min(price)), Included(before.max(price)));
        let mut sums = self.up_to_boundary.get();
        for (_, level) in self.by_price.range(passed) {
            sums = if price > before { sums + *level } else { sums - *level };
        }
        self.up_to_boundary.set(sums);
        sums
    }
}
