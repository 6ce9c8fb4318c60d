//! Stops and targets that have lost their position (docs/internals/rules-short-sales.md §59).

use super::state::ClosingFills;
use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::Order;
use crate::order_manager::orders::Owner;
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

    /// Must precede the settlement of each fill of a short seller.
    #[cold]
    #[inline(never)]
    pub(crate) fn note_closing_fill(&mut self, index: OrderIndex) {
        let Order { id, account, instrument, side, .. } = *self.orders.get(index);
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        let closable_before = self.closable(account, market.base, side);
        if self.rules < RULES_BROKER_MARGIN || !market.is_stock || closable_before.is_zero() {
            return;
        }
        let buy_in = self.short_sales.buy_ins.get(&(account, market.base));
        let is_buy_in = buy_in.is_some_and(|buy_in| buy_in.order == id);
        let fills = self.short_sales.closing_fills.entry((account, instrument, side));
        fills.or_insert(ClosingFills { closable_before, has_buy_in: false }).has_buy_in |=
            is_buy_in;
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
        let is_left_over = |group: OrderGroup| {
            let quantity = position.open_orders(side, group).quantity;
            position.closable(side) < quantity && quantity <= fills.closable_before
        };
        if OrderGroup::ALL.into_iter().any(is_left_over)
            && let Some(reason) = self.reason_to_withdraw(owner.account, market.quote, fills)
        {
            let is_affected =
                |order: &Order| order.side == side && is_left_over(OrderGroup::of(order.kind));
            self.withdraw_orders(self.orders.find_owner(owner), is_affected, reason, out);
        }
    }

    /// `None` if the leftover orders may open a position.
    fn reason_to_withdraw(
        &self,
        account: AccountId,
        currency: AssetId,
        fills: ClosingFills,
    ) -> Option<CloseReason> {
        if self.short_sales.calls.contains_key(&(account, currency)) {
            return Some(CloseReason::MarginCall);
        }
        if fills.has_buy_in {
            return Some(CloseReason::Recall);
        }
        let margin = self.stock_margin(account, currency);
        let lacks_margin = margin.equity() < margin.initial_margin(&self.short_sales.rates);
        lacks_margin.then_some(CloseReason::ReduceOnly)
    }
}
