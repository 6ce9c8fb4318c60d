//! Settlement of trades: fills, commissions and balance changes (docs/internals/rules.md §5).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::discount::{Commission, Unsettled};
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, share};
use crate::order_manager::ledger::{Leg, Payment, Row};
use crate::order_manager::table::NONE;
use protocol::event::*;
use protocol::*;

/// One side of a trade.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Party {
    pub(crate) index: OrderIndex,
    /// The order's hold before the trade.
    pub(crate) held: Amount,
    /// The commission that is deducted from what the order receives.
    pub(crate) commission: Amount,
}

impl Engine {
    /// Emits `OrderFilled` for one side of the trade and returns that side's commission.
    #[inline(always)]
    pub(crate) fn emit_filled(
        &mut self,
        index: OrderIndex,
        is_maker: bool,
        filled: bool,
        unsettled: Unsettled<'_>,
        out: &mut EventBuffer,
    ) -> Commission {
        let trade = unsettled.trade;
        let Order { id: order, account, instrument, side, extra, .. } = *self.orders.get(index);
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        let rates = self.venue.rates_of(account, market);
        let rate = if is_maker { rates.maker } else { rates.taker };
        let (received, asset) = match side {
            Side::Buy => (trade.quantity.into(), market.base),
            Side::Sell => (trade.quote, market.quote),
        };
        let unusual = if extra != NONE || self.venue.accounts[account.0 as usize].burns_bnb {
            self.charge_otherwise(index, rate, unsettled)
        } else {
            None
        };
        let commission = unusual.unwrap_or_else(|| Commission {
            amount: share(received, rate),
            asset,
            paid_from: None,
        });
        if self.may_sell_short(account) {
            self.note_closing_fill(index);
        }
        let cold = self.orders.cold(index);
        debug_assert!(cold.executed >= trade.quantity, "a fill of order {order} does not count");
        let event = OrderFilled {
            order,
            account,
            instrument,
            execution: self.venue.market_mut(instrument).next_execution(),
            trade: trade.trade,
            side,
            is_maker,
            status: if filled { OrderStatus::Filled } else { OrderStatus::PartiallyFilled },
            price: trade.price,
            quantity: trade.quantity,
            cumulative_quantity: cold.executed,
            cumulative_quote: cold.executed_quote,
            commission: commission.amount,
            commission_asset: commission.asset,
        };
        out.emit(event);
        commission
    }

    /// Charges a commission in the quote asset or in BNB. Returns `None` if neither rule applies.
    #[inline(never)]
    fn charge_otherwise(
        &mut self,
        index: OrderIndex,
        rate: u32,
        unsettled: Unsettled<'_>,
    ) -> Option<Commission> {
        if let Some(commission) = self.charge_in_quote(index, rate, unsettled.trade) {
            return Some(commission);
        }
        let order = self.orders.get(index);
        let market = self.venue.market(order.instrument).expect("the instrument exists");
        if !self.venue.accounts[order.account.0 as usize].burns_bnb || self.charges_in_quote(market)
        {
            return None;
        }
        self.charge_in_bnb(index, rate, unsettled)
    }

    /// Settles a trade (§5.3): moves both payments and the commissions, and adjusts the orders' holds to their
    /// remaining quantities.
    #[inline(always)]
    pub(crate) fn settle(
        &mut self,
        [maker, taker]: [Party; 2],
        taker_side: Side,
        instrument: InstrumentId,
        (quantity, quote): (Quantity, Amount),
    ) {
        // Branchless, because the side is unpredictable.
        let parties = [taker, maker];
        let (buyer, seller) =
            (parties[taker_side as usize], parties[taker_side.opposite() as usize]);
        let market = self.venue.market_mut(instrument);
        let (venue_base, venue_quote) = (market.venue_base, market.venue_quote);
        let owned = |party: Party| self.orders.owned(self.orders.get(party.index).owner);
        let (of_buyer, of_seller) = (owned(buyer), owned(seller));
        let (from_buyer, from_seller) =
            (self.payment(buyer, quote), self.payment(seller, quantity.into()));
        let quote_leg = Leg {
            payer: of_buyer.quote,
            payee: of_seller.quote,
            venue: venue_quote,
            payment: from_buyer,
            commission: seller.commission,
        };
        let base_leg = Leg {
            payer: of_seller.base,
            payee: of_buyer.base,
            venue: venue_base,
            payment: from_seller,
            commission: buyer.commission,
        };
        self.ledger.settle(&quote_leg);
        self.ledger.settle(&base_leg);
        for (party, payment) in [(buyer, from_buyer), (seller, from_seller)] {
            if self.orders.get(party.index).extra != NONE && payment.is_held {
                // Not `party.held`, because a commission in the quote asset may have been paid from the hold.
                let held = self.orders.held(party.index);
                self.update_hold(party.index, held - payment.amount);
            }
        }
    }

    /// Returns an order's payment. An order that has a hold pays from it, and the hold is recomputed for the
    /// remaining quantity. The hold of an order with an `Extra` is recomputed separately.
    #[inline(always)]
    fn payment(&self, Party { index, held, .. }: Party, amount: Amount) -> Payment {
        let order = self.orders.get(index);
        let is_held = order.holds() || (order.extra != NONE && self.orders.holds(index));
        let hold_change = match is_held && order.extra == NONE {
            true => order.hold() - (held - amount),
            false => Amount::ZERO,
        };
        Payment { is_held, amount, hold_change }
    }

    #[inline(always)]
    pub(crate) fn emit_trade_balances(
        &self,
        maker: OrderIndex,
        taker: OrderIndex,
        out: &mut EventBuffer,
    ) {
        let owner = |index| self.orders.get(index).owner;
        let (maker, taker) = (self.orders.owned(owner(maker)), self.orders.owned(owner(taker)));
        self.emit_balance(maker.base, out);
        self.emit_balance(maker.quote, out);
        if taker.owner != maker.owner {
            self.emit_balance(taker.base, out);
            self.emit_balance(taker.quote, out);
        }
    }

    /// Emits the balances that have paid the maker's and the taker's commission in a third asset.
    #[inline(always)]
    pub(crate) fn emit_commission_balances(
        &self,
        instrument: InstrumentId,
        [maker, taker]: [Option<Row>; 2],
        out: &mut EventBuffer,
    ) {
        for row in [maker, taker.filter(|_| taker != maker)].into_iter().flatten() {
            let market = self.venue.market(instrument).expect("the trade's instrument exists");
            if ![market.base, market.quote].contains(&self.ledger.entry(row).asset) {
                self.emit_balance(row, out);
            }
        }
    }
}
