//! Margin calls, and the orders with which the exchange closes positions for them
//! (docs/internals/rules-short-sales.md §57).

use super::state::AccountStock;
use crate::engine::{EVENTS_PER_COMMAND_MAX, Engine};
use crate::event_buffer::EventBuffer;
use crate::matching::market::Market;
use alloc::vec::Vec;
use protocol::futures::mul_div;
use protocol::rules::RULES_BROKER_MARGIN;
use protocol::short_sales::{BuyInCause, BuyInSet, MarginCalled, SELL_OUT_PREFIX};
use protocol::*;

impl Engine {
    /// Calls each account that has ended a day below its maintenance margin.
    pub(super) fn check_maintenance_margins(&mut self, out: &mut EventBuffer) {
        for (account, currency) in core::mem::take(&mut self.short_sales.due_for_check) {
            let call = self.maintenance_figures(account, currency);
            if call.is_met() {
                continue;
            }
            out.emit(call);
            if self.rules >= RULES_BROKER_MARGIN {
                self.short_sales.calls.insert((account, currency), call);
            }
            for AccountStock { instrument, owner, .. } in self.stocks_in(account, currency) {
                self.withdraw_orders(
                    owner,
                    |_, _| true,
                    Amount::ZERO,
                    CloseReason::MarginCall,
                    out,
                );
                if self.rules < RULES_BROKER_MARGIN {
                    let cause = BuyInCause::MarginCall;
                    self.demand_buy_in(account, instrument, Amount::ZERO, cause, out);
                }
            }
        }
    }

    /// Closes positions of each account that is called. `before` is the buffer's count at the command's start.
    pub(super) fn close_called_positions(&mut self, before: u32, out: &mut EventBuffer) {
        for (account, currency) in Vec::from_iter(self.short_sales.calls.keys().copied()) {
            for side in [Side::Buy, Side::Sell] {
                for stock in self.stocks_in(account, currency) {
                    // The spread and the commission can leave a shortfall for another order.
                    while out.count().wrapping_sub(before) <= EVENTS_PER_COMMAND_MAX
                        && self.reduce_position(account, &stock, side, before, out)
                    {
                    }
                }
            }
        }
    }

    pub(super) fn end_met_calls(&mut self, out: &mut EventBuffer) {
        for (account, currency) in Vec::from_iter(self.short_sales.calls.keys().copied()) {
            let figures = self.maintenance_figures(account, currency);
            if figures.is_met() {
                self.short_sales.calls.remove(&(account, currency));
                out.emit(figures);
            }
        }
    }

    /// Sends one market order for the shortfall. Returns whether it has made the position smaller.
    fn reduce_position(
        &mut self,
        account: AccountId,
        stock: &AccountStock,
        side: Side,
        before: u32,
        out: &mut EventBuffer,
    ) -> bool {
        let instrument = stock.instrument;
        let market = self.venue.market(instrument).expect("the stock exists");
        let shares = market.base;
        let closable = self.closable(account, shares, side);
        let Some(quantity) = self.quantity_to_close(account, market, side) else { return false };
        let placed = if side == Side::Buy {
            let cause = BuyInCause::MarginCall;
            let short_max = (closable - quantity).max(Amount::ZERO);
            let buy_in = BuyInSet { account, instrument, cause, short_max, order: OrderId::NONE };
            self.place_buy_in(buy_in, out).map(|()| self.end_buy_in(account, shares, out))
        } else {
            let quantity = quantity.min(market.whole_lots_in(closable));
            self.place_sell_out(account, instrument, quantity, out)
        };
        if placed.is_none() {
            return false;
        }
        let is_smaller = self.closable(account, shares, side) < closable;
        // This precedes the triggers, or a stop would trade more than is left.
        self.withdraw_orders(stock.owner, |_, _| true, Amount::ZERO, CloseReason::MarginCall, out);
        self.run_consequences(before, out);
        is_smaller
    }

    /// The shares whose margin is the shortfall. `None` if the exchange closes none on this side now.
    fn quantity_to_close(&self, account: AccountId, market: &Market, side: Side) -> Option<Amount> {
        let may_close = market.rules.status == InstrumentStatus::Trading
            && !self.closable(account, market.base, side).is_zero()
            && !self.short_sales.buy_ins.contains_key(&(account, market.base));
        let owes_cash = self.ledger.entry_or_empty(account, market.quote).net() < Amount::ZERO;
        if !may_close || (side == Side::Sell && !owes_cash) {
            return None;
        }
        let figures = self.maintenance_figures(account, market.quote);
        if figures.is_met() {
            return None;
        }
        let rates = self.short_sales.rates;
        let rate = if side == Side::Buy { rates.maintenance_short } else { rates.maintenance_long };
        let price = market.last_price().unwrap_or_default();
        // With a rate or a price of 0, no quantity is enough.
        let value =
            mul_div((figures.required - figures.equity).0, SCALE.into(), rate.max(1).into());
        let shares = mul_div(value, SCALE.into(), price.0.max(1).into());
        // Whole shares, because ever smaller fractions would never meet the call.
        let whole_shares = (shares.clamp(1, Quantity::MAX.0.into()) as u64).next_multiple_of(SCALE);
        Some(market.whole_lots_for(Amount(whole_shares.into())))
    }

    /// Returns `None` if it would sell nothing.
    fn place_sell_out(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        quantity: Amount,
        out: &mut EventBuffer,
    ) -> Option<()> {
        let request = self.forced_order(account, instrument, Side::Sell, quantity, SELL_OUT_PREFIX);
        let (draft, loan) = self.check_forced_order(&request)?;
        let id = self.last_order.next();
        self.place_forced_order(&draft, loan, out);
        // An interruption must not leave it to an auction, by whose end the call may be met.
        if let Some(index) = self.orders.find(id) {
            self.expire(index, CloseReason::Exchange, out);
        }
        Some(())
    }

    fn maintenance_figures(&self, account: AccountId, currency: AssetId) -> MarginCalled {
        let margin = self.stock_margin(account, currency);
        let required = margin.maintenance_margin(&self.short_sales.rates);
        MarginCalled { account, asset: currency, equity: margin.equity(), required }
    }

    fn stocks_in(&self, account: AccountId, currency: AssetId) -> Vec<AccountStock> {
        let mut stocks = self.short_sales.stocks_of(account).to_vec();
        stocks.retain(|stock| {
            self.venue.market(stock.instrument).is_some_and(|market| market.quote == currency)
        });
        stocks
    }
}
