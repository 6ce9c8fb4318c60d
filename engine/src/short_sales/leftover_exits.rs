//! Stops and targets that have lost their position (docs/internals/rules-short-sales.md §59).

use super::state::ClosingFills;
use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::auction::Clearing;
use crate::matching::book::crosses;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::orders::Owner;
use alloc::collections::BTreeMap;
use protocol::rules::RULES_BROKER_MARGIN;
use protocol::short_sales::OrderGroup;
use protocol::*;

impl Engine {
    /// Must precede each triggered order, which could otherwise be a leftover.
    #[inline(always)]
    pub(crate) fn withdraw_leftover_exits(&mut self, out: &mut EventBuffer) {
        while let Some(((account, instrument, side), fills)) =
            self.short_sales.closing_fills.pop_first()
        {
            self.withdraw_exits_of(Owner { account, instrument }, side, fills, out);
        }
    }

    /// Must precede the settlement of each fill of a short seller, and the run of each of its triggered orders.
    #[cold]
    #[inline(never)]
    pub(crate) fn note_closing_fill(&mut self, index: OrderIndex) {
        let Order { id, account, instrument, side, kind, .. } = *self.orders.get(index);
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        let closable_before = self.closable(account, market.base, side);
        if self.rules < RULES_BROKER_MARGIN || !market.is_stock || closable_before.is_zero() {
            return;
        }
        let buy_in = self.short_sales.buy_ins.get(&(account, market.base));
        let none = ClosingFills { closable_before, has_buy_in: false, are_of_limit_orders: true };
        let key = (account, instrument, side);
        let fills = self.short_sales.closing_fills.entry(key).or_insert(none);
        fills.has_buy_in |= buy_in.is_some_and(|buy_in| buy_in.order == id);
        fills.are_of_limit_orders &= matches!(kind, OrderKind::Limit | OrderKind::LimitMaker)
            && self.orders.cold(index).time_in_force.may_rest();
    }

    #[cold]
    #[inline(never)]
    fn withdraw_exits_of(
        &mut self,
        owner: Owner,
        side: Side,
        fills: ClosingFills,
        out: &mut EventBuffer,
    ) {
        let market = self.venue.market(owner.instrument).expect("the stock exists");
        let position = self.stock_position(owner.account, market, OrderIndex::NONE);
        let quantity_of = |group| position.open_orders(side, group).quantity;
        let is_left_over = |group| {
            quantity_of(group) > position.closable(side)
                && !(group == OrderGroup::Other && fills.are_of_limit_orders)
        };
        if !OrderGroup::ALL.into_iter().any(is_left_over) {
            return;
        }
        let is_called = self.short_sales.calls.contains_key(&(owner.account, market.quote));
        let may_open = !is_called && self.has_margin_for(owner.account, &position, market);
        let is_withdrawn = |group| {
            let was_exit = quantity_of(group) <= fills.closable_before;
            is_left_over(group) && (!may_open || (fills.has_buy_in && was_exit))
        };
        let reason = if is_called {
            CloseReason::MarginCall
        } else if fills.has_buy_in {
            CloseReason::Recall
        } else {
            CloseReason::ReduceOnly
        };
        if OrderGroup::ALL.into_iter().any(is_withdrawn) {
            let is_affected = |of_order, group| of_order == side && is_withdrawn(group);
            let owner = self.orders.find_owner(owner);
            self.withdraw_orders(owner, is_affected, Amount::ZERO, reason, out);
        }
    }

    /// Nothing can be withdrawn between the trades of an uncross, so this takes the limit orders beforehand that
    /// the market orders will leave over. Returns whether it has changed any.
    pub(crate) fn withdraw_exits_before_uncross(
        &mut self,
        instrument: InstrumentId,
        clearing_of: impl Fn(&Engine) -> Option<Clearing>,
        out: &mut EventBuffer,
    ) -> bool {
        let market = self.venue.market(instrument).expect("the instrument exists");
        let collection = market.collection.as_ref().expect("an instrument that collects");
        let mut at_market = BTreeMap::<(AccountId, Side), Amount>::new();
        for index in collection.buys.values().chain(collection.sells.values()) {
            let Order { account, side, remaining, .. } = *self.orders.get(*index);
            if self.may_sell_short(account) && !self.closable(account, market.base, side).is_zero()
            {
                *at_market.entry((account, side)).or_default() += remaining.into();
            }
        }
        if self.rules < RULES_BROKER_MARGIN || !market.is_stock || at_market.is_empty() {
            return false;
        }
        let Some(Clearing { price, .. }) = clearing_of(self) else { return false };
        let before = out.count();
        for ((account, side), taken) in at_market {
            let owner = Owner { account, instrument };
            if self.would_open_without_margin(owner, side, taken, price) {
                let is_affected = |of_order, group| of_order == side && group == OrderGroup::Other;
                let owner = self.orders.find_owner(owner);
                self.withdraw_orders(owner, is_affected, taken, CloseReason::ReduceOnly, out);
            }
        }
        out.count() != before
    }

    /// Whether the limit orders that reach an auction's price would do so, after market orders of this quantity.
    fn would_open_without_margin(
        &self,
        owner: Owner,
        side: Side,
        at_market: Amount,
        price: Price,
    ) -> bool {
        let market = self.venue.market(owner.instrument).expect("the stock exists");
        let index = self.orders.find_owner(owner).expect("it has a market order");
        let open = self.orders.iter_of_owner(index).map(|index| self.orders.get(index));
        let resting = open.filter(|order| order.side == side && order.phase == Phase::Resting);
        let reaching = resting.filter(|order| crosses(side, order.price, price));
        let at_limit: Amount = reaching.map(|order| Amount::from(order.remaining)).sum();
        let mut position = self.stock_position(owner.account, market, OrderIndex::NONE);
        let market_orders = core::mem::take(position.open_orders_mut(side, OrderGroup::Market));
        let others = position.open_orders_mut(side, OrderGroup::Other);
        *others = *others + market_orders;
        !at_limit.is_zero()
            && at_market + at_limit > position.closable(side)
            && !self.has_margin_for(owner.account, &position, market)
    }

    /// Amends a triggered buy that lacks cash to the short position, for which cash is lent. Returns false if it
    /// covers nothing, or no more than that.
    #[cold]
    pub(crate) fn reduce_to_cover(&mut self, index: OrderIndex, out: &mut EventBuffer) -> bool {
        let Order { account, instrument, remaining, .. } = *self.orders.get(index);
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        let cover = market.whole_lots_in(self.short_quantity(account, market.base));
        let exceeds_cover = !cover.is_zero() && cover < remaining.into();
        if self.rules < RULES_BROKER_MARGIN || !market.is_stock || !exceeds_cover {
            return false;
        }
        self.limit_order_to(index, cover, CloseReason::ReduceOnly, out);
        true
    }
}
