//! Commission that is charged in the quote asset (docs/internals/rules-venue.md §37).
//!
//! A seller's is deducted from the proceeds, as always. A buyer's is added to the cost, so the order must hold it too.
//! The order reserves a rate when it is accepted, and never pays a higher one. So its hold stays sufficient, whatever
//! an operator changes later.

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::discount::Commission;
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::share;
use protocol::command::{COMMISSION_RATE_MAX, OrderRequest, SetCommissionAsset};
use protocol::event::{CommissionAssetSet, Trade};
use protocol::rules::RULES_STOCK_COMMISSION;
use protocol::*;

record! { 0x0325, length 12,
    /// The highest commission rate that a buy order pays in the quote asset.
    pub struct ReservedRateState {
        pub order: OrderId,
        pub rate: u32,
    }
}

impl Engine {
    pub(crate) fn set_commission_asset(
        &mut self,
        set: &SetCommissionAsset,
        out: &mut EventBuffer,
    ) -> CheckResult {
        require(set.is_quote != self.venue.charges_in_quote, RejectReason::NoChange)?;
        self.venue.charges_in_quote = set.is_quote;
        out.emit(CommissionAssetSet { is_quote: set.is_quote });
        Ok(())
    }

    #[inline(always)]
    pub(crate) fn charges_in_quote(&self, market: &Market) -> bool {
        self.venue.charges_in_quote
            || (market.definition().pays_commission_in_cash()
                && self.rules >= RULES_STOCK_COMMISSION)
    }

    /// The rate that a new order reserves. `None` if it pays in the asset that it receives.
    #[inline]
    pub(crate) fn rate_to_reserve(&self, request: &OrderRequest, market: &Market) -> Option<u32> {
        if request.side == Side::Sell || !self.charges_in_quote(market) {
            return None;
        }
        let rates = self.venue.rates_of(request.account, market);
        Some(rates.maker.max(rates.taker))
    }

    /// Takes the commission of a fill from the order's hold, or from the free balance if it has none. Returns `None`
    /// if the order has reserved no rate.
    pub(crate) fn charge_in_quote(
        &mut self,
        index: OrderIndex,
        rate: u32,
        trade: &Trade,
    ) -> Option<Commission> {
        let order = *self.orders.get(index);
        let reserved_rate = self.orders.reserved_rate(&order)?;
        let amount = share(trade.quote, rate.min(reserved_rate));
        if self.orders.holds(index) {
            self.orders.extra_mut(index).expect("it has a reserved rate").held -= amount;
            self.ledger.hold(order.paying, -amount);
        }
        let market = self.venue.market_mut(order.instrument);
        self.ledger.transfer(order.paying, market.venue_quote, amount);
        Some(Commission { amount, asset: market.quote, paid_from: Some(order.paying) })
    }

    pub(crate) fn load_reserved_rate(&mut self, state: &ReservedRateState) -> Option<()> {
        let index = self.orders.find(state.order)?;
        if self.orders.get(index).side == Side::Sell || state.rate > COMMISSION_RATE_MAX {
            return None;
        }
        self.orders.extra_mut(index)?.reserved_rate = Some(state.rate);
        Some(())
    }
}
