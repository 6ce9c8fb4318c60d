//! Keeps the sums of [`CountedOrders`] equal to the open orders.
//!
//! Each counted order gets an `Extra`. So it takes the slow paths, which report its changes here, and the orders of
//! other accounts pay nothing for that.

use super::counted_orders::{CountedOrder, CountedOrders};
use crate::engine::Engine;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::lists::{OrderList, Stage};
use alloc::collections::BTreeMap;
use protocol::rules::RULES_BROKER_MARGIN;
use protocol::short_sales::{OrderGroup, own_price, pair_price};
use protocol::*;

impl Engine {
    /// Must follow each change of an order's quantity, price or part in a list.
    #[inline(always)]
    pub(crate) fn recount_order(&mut self, index: OrderIndex) {
        if self.may_sell_short(self.orders.get(index).account) {
            self.recount_order_of_short_seller(index);
        }
    }

    /// The same after a step that may have closed the order.
    pub(crate) fn recount_if_open(&mut self, order: OrderId) {
        if !self.short_sales.stocks.is_empty()
            && let Some(index) = self.orders.find(order)
        {
            self.recount_order(index);
        }
    }

    #[cold]
    #[inline(never)]
    fn recount_order_of_short_seller(&mut self, index: OrderIndex) {
        let Order { account, instrument, owner, .. } = *self.orders.get(index);
        if self.rules < RULES_BROKER_MARGIN || !self.venue.market_mut(instrument).is_stock {
            return;
        }
        let counted = self.counted_order(index);
        if counted.is_some() {
            self.orders.ensure_extra(index);
        }
        self.short_sales.counted.entry(owner).or_default().set(index, counted);
        self.short_sales.forget_valuation(account, instrument);
    }

    /// Must precede the removal of an order that has an `Extra`.
    #[inline(always)]
    pub(crate) fn uncount_order(&mut self, index: OrderIndex) {
        if !self.short_sales.counted.is_empty()
            && let Some(counted) = self.short_sales.counted.get_mut(&self.orders.get(index).owner)
        {
            counted.set(index, None);
        }
    }

    pub(super) fn count_orders_of(&mut self, account: AccountId) {
        for owner in self.short_sales.owners_of(account) {
            for index in self.orders.of_owner(owner) {
                self.recount_order(index);
            }
        }
    }

    /// `None` for an order that needs no margin now.
    pub(super) fn counted_order(&self, index: OrderIndex) -> Option<CountedOrder> {
        let Order { id, side, remaining, phase, .. } = *self.orders.get(index);
        let pair =
            self.list_of(index).filter(|list| list.stage == Stage::Pair).map(OrderList::pair);
        let second = pair.map(|[_, second]| second);
        // A pending order is checked when it is activated, and only one order of a pair can trade.
        if phase == Phase::Pending || second == Some(id) {
            return None;
        }
        if self.rules >= RULES_BROKER_MARGIN && self.is_mirrored(index) {
            return None;
        }
        let mut price = self.own_price_of(index);
        if self.rules >= RULES_BROKER_MARGIN
            && let Some(second) = second.and_then(|second| self.orders.find(second))
        {
            price = pair_price(side, price, self.own_price_of(second));
        }
        Some(CountedOrder { side, group: self.group_of(index), price, remaining })
    }

    /// A pair or a triggered stop can rest in the book, where one taker could fill it together with a target. So
    /// it counts with the targets.
    pub(crate) fn group_of(&self, index: OrderIndex) -> OrderGroup {
        let Order { kind, phase, .. } = *self.orders.get(index);
        let is_triggered = kind.is_contingent() && matches!(phase, Phase::Running | Phase::Resting);
        let is_paired = self.list_of(index).is_some_and(|list| list.stage == Stage::Pair);
        if is_triggered || is_paired { OrderGroup::Other } else { self.order_group(kind) }
    }

    /// The group of a new order that is in no pair. Older rules count all orders of a side together.
    pub(crate) fn order_group(&self, kind: OrderKind) -> OrderGroup {
        if self.rules >= RULES_BROKER_MARGIN { OrderGroup::of(kind) } else { OrderGroup::Other }
    }

    fn own_price_of(&self, index: OrderIndex) -> Price {
        let order = self.orders.get(index);
        own_price(order.kind, order.price, self.orders.cold(index).stop_price)
    }

    /// Whether no change of the owner's orders has gone unreported.
    pub(super) fn has_counted_all(&self, owner: u32) -> bool {
        let open = self.orders.iter_of_owner(owner);
        let expected: BTreeMap<OrderIndex, CountedOrder> =
            open.filter_map(|index| Some((index, self.counted_order(index)?))).collect();
        let none = CountedOrders::default();
        self.short_sales.counted.get(&owner).unwrap_or(&none).orders == expected
    }
}
