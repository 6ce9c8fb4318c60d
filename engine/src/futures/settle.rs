//! Settlement of trades on contracts: positions, profit, commission and insurance
//! (docs/internals/rules-futures.md §21).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::futures::state::Holding;
use crate::matching::matcher::Match;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::Order;
use protocol::event::*;
use protocol::futures::*;
use protocol::*;

/// An account's position: the index of its holding, and its side.
pub(super) type PositionKey = (u32, PositionSide);

/// One order's part in a trade or a takeover.
#[derive(Debug, Clone, Copy)]
pub(super) struct Execution {
    pub(super) trade: TradeId,
    pub(super) price: Price,
    pub(super) quantity: Quantity,
    pub(super) quote: Amount,
    pub(super) is_maker: bool,
    /// Both orders belong to one account, whose position stays as it is. Only a mirror trades with itself.
    pub(super) is_own: bool,
}

impl Engine {
    /// The counterpart of `trade` for a contract. Returns whether the taker is still open.
    #[inline(never)]
    pub(crate) fn trade_contract(
        &mut self,
        matched: Match,
        (quantity, quote): (Quantity, Amount),
        same_price: bool,
        out: &mut EventBuffer,
    ) -> bool {
        let (taker, Match { maker, instrument, price, .. }) = (matched.taker.index, matched);
        let Trade { trade, taker_side, .. } =
            self.emit_trade(matched, quantity, quote, same_price, out);
        let book = &mut self.venue.market_mut(instrument).book;
        let mut level = book.reduce(self.orders.get(maker), quantity);
        self.orders.execute(maker, quantity, quote);
        self.orders.execute(taker, quantity, quote);
        let [maker_left, taker_left] = [maker, taker].map(|index| self.orders.get(index).remaining);
        if maker_left.is_zero() {
            level = book.remove(&mut self.orders.slab, maker, Quantity::ZERO);
        } else {
            self.count_open(maker, maker_left);
        }
        let is_own = self.orders.get(maker).account == self.orders.get(taker).account;
        let execution = Execution { trade, price, quantity, quote, is_maker: false, is_own };
        self.settle_order(taker, &execution, out);
        self.settle_order(maker, &Execution { is_maker: true, ..execution }, out);
        let market = self.venue.market_mut(instrument);
        out.emit(market.book_changed(taker_side.opposite(), level));
        market.last_trade = Some(price);
        market.average.add(self.now, quantity, quote);
        self.traded.push((instrument, price));
        for (index, left) in [(maker, maker_left), (taker, taker_left)] {
            if left.is_zero() {
                self.release_contract_order(index, out);
                self.remove_order(index);
            }
        }
        !taker_left.is_zero()
    }

    /// Applies an execution, which the order's totals already include, to the order's position.
    pub(super) fn settle_order(
        &mut self,
        index: OrderIndex,
        execution: &Execution,
        out: &mut EventBuffer,
    ) {
        let Execution { trade, price, quantity, quote, is_maker, is_own } = *execution;
        let Order { id: order, account, instrument, owner, side, remaining, .. } =
            *self.orders.get(index);
        let terms = self.contract_terms(index);
        let key = (self.orders.owned(owner).holding, terms.position_side);
        let is_free = self.futures.account(account).is_house || terms.source.is_forced();
        let rates = self.venue.rates_of(account, self.market(instrument));
        let rate = if is_maker { rates.maker } else { rates.taker };
        let commission = if is_free { Amount::ZERO } else { scaled(quote, rate.into()) };
        let fill = PositionFill { side, price, quantity: quantity.into(), quote, commission };
        let deficit = (!is_own).then(|| self.fill_position(key, &fill, PositionCause::Fill, out));
        let (market, cold) = (self.venue.market_mut(instrument), self.orders.cold(index));
        out.emit(OrderFilled {
            order,
            account,
            instrument,
            execution: market.next_execution(),
            trade,
            side,
            is_maker,
            status: if remaining.is_zero() {
                OrderStatus::Filled
            } else {
                OrderStatus::PartiallyFilled
            },
            price,
            quantity,
            cumulative_quantity: cold.executed,
            cumulative_quote: cold.executed_quote,
            commission,
            commission_asset: market.quote,
        });
        if let Some(deficit) = deficit {
            self.after_position_change(key, deficit, out);
        }
    }

    /// Changes a position and its wallets by a fill. Returns the deficit of a closed isolated position.
    #[inline(always)]
    pub(super) fn fill_position(
        &mut self,
        key: PositionKey,
        fill: &PositionFill,
        cause: PositionCause,
        out: &mut EventBuffer,
    ) -> Amount {
        let holding = self.futures.holding_mut(key.0);
        let contract = self.venue.market_mut(holding.instrument).contract_mut();
        let isolated = holding.is_isolated().then(|| IsolatedMargin {
            leverage: contract.leverage(Some(holding)),
            mark: contract.prices.mark,
            cross_wallet: self.ledger.entry(holding.wallet).balance.free,
        });
        let position = &mut holding.positions[key.1 as usize];
        let wallet_before = position.wallet;
        let FillResult { realised, deficit } = position.fill(fill, isolated);
        let locked = position.wallet - wallet_before;
        self.book_position_change(key, cause, [realised, -fill.commission, locked], out);
        deficit
    }

    /// Moves the money of a position's change, and emits it. The venue pays the realised profit and the payment.
    /// `locked` is the change that the position's isolated wallet has had.
    #[inline(always)]
    pub(super) fn book_position_change(
        &mut self,
        key: PositionKey,
        cause: PositionCause,
        [realised, payment, locked]: [Amount; 3],
        out: &mut EventBuffer,
    ) {
        let Holding { instrument, wallet, .. } = *self.futures.holding(key.0);
        let (market, total) = (self.venue.market_mut(instrument), realised + payment);
        market.contract_mut().realised += realised;
        if !total.is_zero() || !locked.is_zero() {
            self.ledger.adjust(market.venue_quote, -total, Amount::ZERO);
            out.emit(self.ledger.adjust(wallet, total - locked, locked));
        }
        self.emit_position(key, cause, [realised, payment], out);
    }

    #[inline(always)]
    fn emit_position(
        &mut self,
        (holding, position_side): PositionKey,
        cause: PositionCause,
        [realised, payment]: [Amount; 2],
        out: &mut EventBuffer,
    ) {
        let holding = self.futures.holding(holding);
        let (account, instrument) = (holding.account, holding.instrument);
        let position = holding.positions[position_side as usize];
        out.emit(PositionChanged {
            account,
            instrument,
            position_side,
            cause,
            position,
            realised,
            payment,
        });
        self.futures.note_change(account);
    }

    /// Lets insurance cover what the account cannot pay, and expires the algo orders that end with the position.
    #[inline(always)]
    pub(super) fn after_position_change(
        &mut self,
        key: PositionKey,
        deficit: Amount,
        out: &mut EventBuffer,
    ) {
        let holding = self.futures.holding(key.0);
        let has_algos = !holding.algos.is_empty();
        if !deficit.is_zero() || self.ledger.entry(holding.wallet).balance.free < Amount::ZERO {
            self.cover_loss(key, deficit, out);
        }
        if has_algos {
            self.expire_closing_algos(key.0, out);
        }
    }

    #[inline(never)]
    fn cover_loss(&mut self, key: PositionKey, deficit: Amount, out: &mut EventBuffer) {
        let Holding { account, wallet, .. } = *self.futures.holding(key.0);
        let cover = match self.may_owe(account, wallet) {
            true => deficit,
            false => deficit.max(-self.ledger.entry(wallet).balance.free),
        };
        self.pay_from_insurance(key, cover, out);
    }

    /// Moves an amount from the contract's insurance account to the cross wallet, or back if it is negative.
    pub(super) fn pay_from_insurance(
        &mut self,
        key: PositionKey,
        amount: Amount,
        out: &mut EventBuffer,
    ) {
        if amount.is_zero() {
            return;
        }
        let Holding { instrument, wallet, .. } = *self.futures.holding(key.0);
        let ContractDefined { insurance, wallet: asset, .. } = self.contract(instrument).defined;
        let fund = self.ledger.row(insurance, asset);
        out.emit(self.ledger.adjust(wallet, amount, Amount::ZERO));
        out.emit(self.ledger.adjust(fund, -amount, Amount::ZERO));
        self.emit_position(key, PositionCause::Insurance, [Amount::ZERO, amount], out);
    }
}
