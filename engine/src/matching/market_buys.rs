//! Market buys in a stock's auction, which pay any price as far as the funds allow (docs/internals/rules-stocks.md §56).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::auction::Clearing;
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, with_commission};
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use protocol::futures::mul_div;
use protocol::rules::RULES_STOCK_AUCTIONS;
use protocol::*;

/// What an account has for its market buys of one stock.
struct Budget {
    cash: Amount,
    /// The shares for which cash is lent, because they close or reverse a short position.
    on_credit: Amount,
}

impl Market {
    /// The quantity with which an order takes part in the uncross.
    pub(crate) fn auction_quantity(&self, order: &Order) -> Quantity {
        let collection = self.collection.as_ref().expect("an instrument that collects");
        let unfunded = collection.unfunded.get(&order.id).copied().unwrap_or_default();
        Quantity(order.remaining.0.saturating_sub(unfunded.0))
    }
}

impl Engine {
    /// Whether the market orders in its auctions are takers, and accept any price.
    pub(crate) fn has_stock_auctions(&self, market: &Market) -> bool {
        // A recorded stock is defined as one only if its shares can be lent.
        let is_stock = market.is_stock || self.is_recorded_stock(market);
        self.rules >= RULES_STOCK_AUCTIONS && is_stock && market.contract.is_none()
    }

    /// Begins an uncross: from now on the market buys pay from the free balance, as they do in continuous trading.
    pub(super) fn release_market_buys(&mut self, instrument: InstrumentId, out: &mut EventBuffer) {
        for index in self.unlimited_buys(instrument) {
            let held = self.orders.held(index);
            self.orders.extra_mut(index).expect("a collected order has one").is_funded = false;
            self.orders.slab.get_mut(index).price = Price::MAX;
            if self.update_hold(index, held) {
                self.emit_paying_balance(index, out);
            }
        }
    }

    /// Leaves out of the uncross what the market buys cannot pay for at its price.
    pub(super) fn limit_market_buys(
        &mut self,
        instrument: InstrumentId,
        clearing_of: impl Fn(&Engine) -> Option<Clearing>,
    ) {
        let buys = self.unlimited_buys(instrument);
        if buys.is_empty() {
            return;
        }
        let Some(Clearing { price, .. }) = clearing_of(self) else { return };
        if !self.lower_market_buys(instrument, &buys, price) {
            return;
        }
        // A smaller demand can have a lower price, at which the same cash buys more.
        let mut too_low = Price::ZERO;
        let mut enough = price;
        while enough.0 - too_low.0 > 1 {
            let middle = Price(too_low.0.midpoint(enough.0));
            self.venue.market_mut(instrument).collect().unfunded.clear();
            self.lower_market_buys(instrument, &buys, middle);
            if clearing_of(self).is_none_or(|clearing| clearing.price <= middle) {
                enough = middle;
            } else {
                too_low = middle;
            }
        }
        self.venue.market_mut(instrument).collect().unfunded.clear();
        self.lower_market_buys(instrument, &buys, enough);
        // Lowering a buy can move the price again. This ends, because the quantities only fall.
        while let Some(clearing) = clearing_of(self) {
            let has_lowered = self.lower_market_buys(instrument, &buys, clearing.price);
            if !has_lowered {
                break;
            }
        }
    }

    /// Lowers the buys to what they can pay for at this price. Returns whether it has lowered any.
    fn lower_market_buys(
        &mut self,
        instrument: InstrumentId,
        buys: &[OrderIndex],
        price: Price,
    ) -> bool {
        let lowered = self.unaffordable_buys(instrument, buys, price);
        for &(index, affordable) in &lowered {
            self.set_affordable(index, affordable);
        }
        !lowered.is_empty()
    }

    /// Returns how much of `wanted` a market buy can pay for at one level after the uncross.
    pub(crate) fn limit_to_funds(
        &mut self,
        index: OrderIndex,
        price: Price,
        wanted: Quantity,
    ) -> Quantity {
        if self.orders.holds(index) {
            return wanted;
        }
        let budget = self.budget_of(index, self.cost_of(index, price, wanted));
        let affordable = self.affordable_quantity(index, price, wanted, &budget);
        if affordable.is_zero() {
            self.set_affordable(index, affordable);
        }
        affordable
    }

    /// Lends the cash that a market buy lacks for a trade. Its budget has allowed that.
    pub(super) fn fund_market_buy(
        &mut self,
        index: OrderIndex,
        price: Price,
        quantity: Quantity,
        out: &mut EventBuffer,
    ) {
        let Order { id, account, instrument, paying, .. } = *self.orders.get(index);
        if self.orders.holds(index) {
            return;
        }
        let lacking = self.cost_of(index, price, quantity) - self.ledger.entry(paying).balance.free;
        if lacking > Amount::ZERO {
            assert!(self.may_sell_short(account), "order {id} lacks {lacking} in an auction");
            self.lend_for_order(account, instrument, Side::Buy, lacking, out);
        }
    }

    /// The collected market buys of a stock, by id. Other instruments have none without an upper price.
    fn unlimited_buys(&self, instrument: InstrumentId) -> Vec<OrderIndex> {
        let market = self.venue.market(instrument).expect("the instrument exists");
        if !self.has_stock_auctions(market) {
            return Vec::new();
        }
        let collection = market.collection.as_ref().expect("an instrument that collects");
        collection.buys.values().copied().collect()
    }

    /// Returns the buys that cannot pay for their quantity at this price, each with the quantity that it can.
    fn unaffordable_buys(
        &self,
        instrument: InstrumentId,
        buys: &[OrderIndex],
        price: Price,
    ) -> Vec<(OrderIndex, Quantity)> {
        let market = self.venue.market(instrument).expect("the instrument exists");
        let wanted_by = |index: OrderIndex| market.auction_quantity(self.orders.get(index));
        let total_cost =
            buys.iter().map(|&index| self.cost_of(index, price, wanted_by(index))).sum();
        let mut budgets = BTreeMap::new();
        let mut lowered = Vec::new();
        for &index in buys {
            let account = self.orders.get(index).account;
            let budget =
                budgets.entry(account).or_insert_with(|| self.budget_of(index, total_cost));
            let affordable = self.affordable_quantity(index, price, wanted_by(index), budget);
            budget.cash = (budget.cash - self.cost_of(index, price, affordable)).max(Amount::ZERO);
            budget.on_credit = (budget.on_credit - affordable.into()).max(Amount::ZERO);
            if affordable < wanted_by(index) {
                lowered.push((index, affordable));
            }
        }
        lowered
    }

    /// The budget of an order's account. It includes no loan unless the venue can lend `loan_max`.
    fn budget_of(&self, index: OrderIndex, loan_max: Amount) -> Budget {
        let Order { account, instrument, paying, .. } = *self.orders.get(index);
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        let cash = self.ledger.entry(paying).balance.free;
        if !self.can_issue(market.quote, loan_max) {
            return Budget { cash, on_credit: Amount::ZERO };
        }
        let short = self.short_quantity(account, market.base);
        // A reversal buys the short position twice: once to close it, and once to be long by as much.
        let reversal = short + short;
        Budget { cash, on_credit: market.whole_lots_for(reversal) }
    }

    fn affordable_quantity(
        &self,
        index: OrderIndex,
        price: Price,
        wanted: Quantity,
        budget: &Budget,
    ) -> Quantity {
        if self.cost_of(index, price, wanted) <= budget.cash {
            return wanted;
        }
        let order = self.orders.get(index);
        let market = self.venue.market(order.instrument).expect("the order's instrument exists");
        let scale = i128::from(SCALE);
        let rate = i128::from(self.orders.reserved_rate(order).unwrap_or(0));
        let before_commission = mul_div(budget.cash.0, scale, scale + rate);
        let mut paid = mul_div(before_commission, scale, price.0.into());
        // A recorded stock's lot is a fraction, but who orders whole shares expects no fraction.
        if order.remaining.0.is_multiple_of(SCALE) {
            paid -= paid % scale;
        }
        let affordable = market.whole_lots_in(Amount(paid)).max(budget.on_credit);
        Quantity(affordable.min(wanted.into()).0 as u64)
    }

    fn cost_of(&self, index: OrderIndex, price: Price, quantity: Quantity) -> Amount {
        let reserved_rate = self.orders.reserved_rate(self.orders.get(index));
        with_commission(notional(price, quantity), reserved_rate)
    }

    fn set_affordable(&mut self, index: OrderIndex, affordable: Quantity) {
        let Order { id, instrument, remaining, .. } = *self.orders.get(index);
        let unfunded = Quantity(remaining.0 - affordable.0);
        self.venue.market_mut(instrument).collect().unfunded.insert(id, unfunded);
    }
}
