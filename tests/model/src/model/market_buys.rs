//! Market buys in the auction of a stock. (§56)

use super::*;
use protocol::futures::mul_div;

impl Model {
    pub(super) fn has_stock_auctions(&self, instrument: InstrumentId) -> bool {
        self.rules >= 22 && self.is_stock(instrument)
    }

    /// The steps before `AuctionUncrossed`.
    pub(super) fn limit_market_buys(&mut self, instrument: InstrumentId) {
        self.reduce_buy_ins(instrument, &BTreeMap::new());
        if !self.has_stock_auctions(instrument) {
            return;
        }
        let mut buys: Vec<OrderId> = self
            .on_instrument(instrument)
            .filter(|order| order.location == OrderLocation::Collected)
            .filter(|order| order.request.side == Side::Buy)
            .map(|order| order.id)
            .collect();
        for id in &buys {
            self.order_mut(*id).upper = Price::ZERO;
            self.update_hold_and_emit(*id);
        }
        self.lower_to_funds(instrument, &buys);
        while self.reduce_buy_ins_again(instrument) || self.withdraw_before_uncross(instrument) {
            // A buy-in may have expired.
            buys.retain(|id| self.orders.contains_key(id));
            buys.iter().for_each(|id| self.order_mut(*id).unfunded = 0);
            self.lower_to_funds(instrument, &buys);
        }
    }

    /// Steps 2 to 4.
    fn lower_to_funds(&mut self, instrument: InstrumentId, buys: &[OrderId]) {
        let first = self.indication(instrument).price;
        if !self.lower_market_buys(instrument, buys, first) {
            return;
        }
        let lower_anew = |model: &mut Model, price| {
            buys.iter().for_each(|id| model.order_mut(*id).unfunded = 0);
            model.lower_market_buys(instrument, buys, Price(price));
            model.indication(instrument).price.0
        };
        let mut prices = 0..first.0;
        while prices.end - prices.start > 1 {
            let middle = prices.start.midpoint(prices.end);
            if lower_anew(self, middle) <= middle {
                prices.end = middle;
            } else {
                prices.start = middle;
            }
        }
        lower_anew(self, prices.end);
        while self.lower_market_buys(instrument, buys, self.indication(instrument).price) {}
    }

    /// Step 2. Returns whether it has lowered any.
    fn lower_market_buys(
        &mut self,
        instrument: InstrumentId,
        buys: &[OrderId],
        price: Price,
    ) -> bool {
        let Instrument { base, quote, .. } = *self.instrument(instrument);
        let lot = self.lot_size(instrument);
        let cost =
            |order: &Order| order.with_commission(notional(price, Quantity(order.funded())).0);
        let may_lend =
            self.venue_can_lend(quote, buys.iter().map(|id| cost(self.order(*id))).sum());
        let mut has_lowered = false;
        for (place, id) in buys.iter().enumerate() {
            let order = self.order(*id);
            let account = order.request.account;
            let mut cash = self.free(order);
            let twice_short = if may_lend { 2 * (-self.net(account, base)).max(0) } else { 0 };
            let mut cover = twice_short.unsigned_abs().next_multiple_of(lot.into());
            for earlier in buys[..place].iter().map(|id| self.order(*id)) {
                if earlier.request.account == account {
                    cash = (cash - cost(earlier)).max(0);
                    cover = cover.saturating_sub(earlier.funded().into());
                }
            }
            if cost(order) <= cash {
                continue;
            }
            let scale = i128::from(SCALE);
            let rate = i128::from(order.reserved_rate.unwrap_or(0));
            let paid = mul_div(mul_div(cash, scale, scale + rate), scale, price.0.into());
            let paid =
                if order.remaining().is_multiple_of(SCALE) { paid / scale * scale } else { paid };
            let whole_lots = paid.unsigned_abs() / u128::from(lot) * u128::from(lot);
            if whole_lots.max(cover) < order.funded().into() {
                let unfunded = order.remaining() - whole_lots.max(cover) as u64;
                self.order_mut(*id).unfunded = unfunded;
                has_lowered = true;
            }
        }
        has_lowered
    }

    pub(super) fn fund_market_buy(&mut self, id: OrderId, price: Price, quantity: Quantity) {
        let order = self.order(id).clone();
        let is_market = order.request.kind == OrderKind::Market;
        if is_market && self.has_stock_auctions(order.request.instrument) {
            let cost = order.with_commission(notional(price, quantity).0);
            self.lend_to(&order, cost - self.free(&order));
        }
    }
}
