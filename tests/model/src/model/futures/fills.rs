//! Settlement of a fill: the changes of a position and its wallets. (§21)

use super::margin::{loss_at_mark, margin_of, times};
use super::*;

/// One side of a trade, or a part of it.
#[derive(Clone, Copy)]
pub(super) struct Fill {
    pub(super) side: Side,
    pub(super) price: Price,
    pub(super) quantity: i128,
    pub(super) commission: i128,
}

impl Model {
    /// Stores a position, and books what the account receives from the venue.
    pub(super) fn change_position(
        &mut self,
        key: Key,
        position: Position,
        cause: PositionCause,
        realised: i128,
        payment: i128,
    ) {
        let ((account, instrument, position_side), wallet) = (key, self.wallet(key.1));
        let isolated = position.wallet.0 - self.position(key).wallet.0;
        self.futures.positions.insert(key, position);
        self.contract_mut(instrument).realised += realised;
        self.balance_mut(AccountId::VENUE, wallet).free -= realised + payment;
        let balance = self.balance_mut(account, wallet);
        balance.free += realised + payment - isolated;
        balance.locked += isolated;
        if (realised + payment, isolated) != (0, 0) {
            self.emit_balance(account, wallet);
        }
        let (realised, payment) = (Amount(realised), Amount(payment));
        self.emit(PositionChanged {
            account,
            instrument,
            position_side,
            cause,
            position,
            realised,
            payment,
        });
    }

    /// Step 1. Returns the deficit.
    pub(super) fn fill_position(&mut self, key: Key, fill: Fill, cause: PositionCause) -> i128 {
        let Fill { side, price, quantity, commission } = fill;
        let (mut it, is_isolated) = (self.position(key), self.is_isolated(key));
        let size = self.reducible(key, side);
        let closed = size.min(quantity);
        let (closed_notional, closed_commission) =
            (times(closed, price.0), mul_div(commission, closed, quantity));
        let (mut realised, mut to_cross, mut deficit) = (0, 0, 0);
        if closed > 0 {
            let released = mul_div(it.cost.0, closed, size);
            realised = -sign(side) * closed_notional - released;
            it.cost.0 -= released;
            it.expenses.0 += closed_commission - realised;
            it.realised_total.0 += realised;
            if is_isolated {
                to_cross =
                    (mul_div(it.wallet.0, closed, size) + realised - closed_commission).max(0);
                it.wallet.0 += realised - closed_commission - to_cross;
            }
            if closed == size {
                (deficit, it.wallet.0, it.expenses.0) = (-it.wallet.0, 0, 0);
            }
        }
        if closed < quantity {
            let notional = times(quantity, price.0) - closed_notional;
            it.cost.0 += sign(side) * notional;
            it.expenses.0 += commission - closed_commission;
            if is_isolated {
                let loss = loss_at_mark(side, price, quantity - closed, self.mark(key.1));
                let wanted = margin_of(notional, self.settings(key.0, key.1).0) + loss;
                let there = self.balance(key.0, self.wallet(key.1)).free + to_cross;
                it.wallet.0 += wanted.min(there.max(0)) - (commission - closed_commission);
            }
        }
        it.quantity.0 += sign(side) * quantity;
        self.change_position(key, it, cause, realised, -commission);
        deficit
    }

    /// All four steps, for an order whose executed quantity includes the fill.
    pub(super) fn fill_order(
        &mut self,
        id: OrderId,
        trade: TradeId,
        price: Price,
        quantity: Quantity,
        is_maker: bool,
    ) {
        let order = self.order(id).clone();
        let OrderRequest { account, instrument, side, .. } = order.request;
        let is_forced = order.contract.is_some_and(|it| it.source.is_forced());
        let rate = match self.rates(instrument, account) {
            _ if is_forced || self.is_house(account) => 0,
            rates if is_maker => rates.maker,
            rates => rates.taker,
        };
        let commission = times(times(quantity.0.into(), price.0), rate);
        let fill = Fill { side, price, quantity: quantity.0.into(), commission };
        let deficit = self.fill_position(order.key(), fill, PositionCause::Fill);
        let execution = self.next_execution(instrument);
        self.emit(OrderFilled {
            order: id,
            account,
            instrument,
            execution,
            trade,
            side,
            is_maker,
            status: if order.remaining() == 0 {
                OrderStatus::Filled
            } else {
                OrderStatus::PartiallyFilled
            },
            price,
            quantity,
            cumulative_quantity: Quantity(order.executed),
            cumulative_quote: Amount(order.executed_quote),
            commission: Amount(commission),
            commission_asset: self.wallet(instrument),
        });
        self.cover(order.key(), deficit);
        self.expire_closing_algos(order.key());
        if order.remaining() == 0 {
            self.orders.remove(&id);
            self.reserve_client_id(&order.request);
        }
    }

    /// Step 3.
    pub(super) fn cover(&mut self, key: Key, deficit: i128) {
        let wallet = self.wallet(key.1);
        match self.is_house(key.0) || self.has_cross(key.0, wallet) {
            true => self.pay_from_insurance(key, deficit),
            false => self.pay_from_insurance(key, deficit.max(-self.balance(key.0, wallet).free)),
        }
    }

    /// A negative payment is a fee.
    pub(super) fn pay_from_insurance(&mut self, key: Key, payment: i128) {
        if payment == 0 {
            return;
        }
        let (account, instrument, position_side) = key;
        let wallet = self.wallet(instrument);
        for (account, change) in
            [(account, payment), (self.contract(instrument).insurance, -payment)]
        {
            self.balance_mut(account, wallet).free += change;
            self.emit_balance(account, wallet);
        }
        self.emit(PositionChanged {
            account,
            instrument,
            position_side,
            cause: PositionCause::Insurance,
            position: self.position(key),
            realised: Amount::ZERO,
            payment: Amount(payment),
        });
    }

    /// Closes the positions of a delisted contract at the mark. (§20)
    pub(in crate::model) fn close_positions(&mut self, instrument: InstrumentId) {
        for key in self
            .open_positions(|key| key.1 == instrument && self.rules >= 11 && !self.is_house(key.0))
        {
            let order = self.accept_forced_order(
                key,
                OrderSource::Delisting,
                self.mark(instrument),
                Quantity::ZERO,
            );
            self.take_over(order);
        }
        for key in self.open_positions(|key| key.1 == instrument) {
            let quantity = self.position(key).quantity.0;
            let side = if quantity > 0 { Side::Sell } else { Side::Buy };
            let fill = Fill {
                side,
                price: self.mark(instrument),
                quantity: quantity.abs(),
                commission: 0,
            };
            let deficit = self.fill_position(key, fill, PositionCause::Delisting);
            self.cover(key, deficit);
        }
        if self.is_contract(instrument) {
            self.contract_mut(instrument).realised = 0;
        }
    }
}
