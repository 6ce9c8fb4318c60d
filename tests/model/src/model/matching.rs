//! Matching of an incoming order against the book. (§5)

use super::prices::{is_far, is_outside};
use super::*;
use protocol::instrument::{Filters, LotSize, filter};

/// The result of a dry run of matching.
pub(super) struct DryRun {
    /// Σ quantity of its fills.
    pub(super) base: i128,
    /// Σ notional of its fills.
    pub(super) quote: i128,
    pub(super) is_filled: bool,
    /// By quote quantity: the book has an order to trade with, but not one step of it is affordable.
    pub(super) nothing_affordable: bool,
}

/// The base quantity computed for an order by quote quantity. (§15)
#[derive(Clone, Copy)]
pub(super) struct FittedQuantity {
    pub(super) quantity: u64,
    /// The book has too little liquidity, so the rest of the amount expires.
    is_short: bool,
    /// The part of the quantity that actually trades.
    pub(super) sold: i128,
}

/// The state of an incoming order while it is matched.
pub(super) struct TakerState {
    /// By quote quantity, from version 3 on.
    fitted: Option<FittedQuantity>,
    pub(super) taker: OrderId,
    /// The unspent amount of an order by quote quantity.
    pub(super) rest: i128,
    /// Price of the previous trade of this run.
    previous_price: Option<Price>,
}

impl TakerState {
    /// The state of an order by base quantity.
    pub(super) fn by_base(taker: OrderId) -> TakerState {
        TakerState { fitted: None, taker, rest: 0, previous_price: None }
    }
}

/// The taker's state after matching one maker.
#[derive(PartialEq)]
pub(super) enum MatchOutcome {
    Continue,
    Filled,
    /// Closed, or interrupted and in the book.
    Stopped,
}

/// One trade: its two orders, price and quantity.
pub(super) struct Print {
    pub(super) taker: OrderId,
    pub(super) maker: OrderId,
    pub(super) price: Price,
    pub(super) quantity: Quantity,
    /// Belongs to the same aggregate trade as the previous print.
    pub(super) is_continued: bool,
    /// What the taker still wants after this trade; 0 in an auction.
    pub(super) wanted_after: Quantity,
}

/// Returns the largest quantity up to this one that is a multiple of the steps, and within the maximums, of
/// LOT_SIZE and MARKET_LOT_SIZE.
fn most_by_lots(filters: &Filters, quantity: u64) -> u64 {
    let lots =
        [(filter::LOT_SIZE, filters.lot_size), (filter::MARKET_LOT_SIZE, filters.market_lot_size)];
    let lots = lots.into_iter().filter(|(bit, _)| filters.has(*bit)).map(|(_, lot)| lot);
    let (mut most, mut step) = (quantity, 1u128);
    for LotSize { max, step: of_lot, .. } in lots {
        most = if max.is_zero() { most } else { most.min(max.0) };
        let of_lot = u128::from(of_lot.0.max(1));
        let (mut common, mut rest) = (step, of_lot);
        while rest != 0 {
            (common, rest) = (rest, common % rest);
        }
        // The least common multiple.
        step = step / common * of_lot;
    }
    (u128::from(most) / step * step) as u64
}

/// More than any possible balance.
const PLENTY: i128 = Amount::MAX.0;

/// The commission of one fill.
#[derive(Clone, Copy)]
struct Commission {
    asset: AssetId,
    amount: i128,
    /// It is taken from what the order receives.
    is_deducted: bool,
}

impl Model {
    /// Matches an order that has become active, until it ends or rests in the book. (§4.4)
    pub(super) fn run(&mut self, id: OrderId) {
        let OrderRequest { kind, time_in_force, .. } = self.order(id).request;
        self.order_mut(id).location = OrderLocation::Running;
        if self.order(id).contract.is_some() {
            return self.run_on_contract(id);
        }
        if time_in_force == TimeInForce::Fok && !self.dry_run(self.order(id)).is_filled {
            return self.expire(id, OrderStatus::Expired, CloseReason::FillOrKill);
        }
        if self.match_order(id) != MatchOutcome::Continue {
            return;
        }
        match time_in_force {
            _ if !kind.is_limit() => {
                self.expire(id, OrderStatus::Expired, CloseReason::NoLiquidity);
            }
            TimeInForce::Ioc | TimeInForce::Fok => {
                self.expire(id, OrderStatus::Expired, CloseReason::ImmediateOrCancel);
            }
            _ => self.rest(id),
        }
    }

    /// The best opposite order, if the incoming one crosses it.
    pub(super) fn next_maker(&self, taker: &Order) -> Option<Order> {
        let OrderRequest { instrument, side, .. } = taker.request;
        let best = self.book(instrument, side.opposite()).first().copied()?;
        taker.crosses(best.price()).then(|| best.clone())
    }

    fn match_order(&mut self, id: OrderId) -> MatchOutcome {
        let taker = self.order(id).clone();
        let OrderRequest { instrument, side, quantity, .. } = taker.request;
        let by_quote = taker.request.quantity_unit == QuantityUnit::Quote;
        let fitted = match self.rules >= 3 && by_quote && self.probe.is_none() {
            true => self.fit(&taker).ok(),
            false => None,
        };
        let rest = i128::from(quantity.0);
        let mut state = TakerState { fitted, taker: id, rest, previous_price: None };
        // "When an order enters its taker phase, the reference price is recalculated."
        let reference = self.reference_price(instrument);
        let rules = self.instrument(instrument).trading_rules;
        let (up, down) = match side {
            Side::Buy => (rules.bid_limit_up, rules.bid_limit_down),
            Side::Sell => (rules.ask_limit_up, rules.ask_limit_down),
        };
        let middle = self.middle(instrument);
        while let Some(maker) = self.next_maker(&taker) {
            let price = maker.price();
            let wanted = self.wanted(&state, price);
            if wanted == 0 {
                // An order by quote quantity, after self-trade prevention removed a maker. *Ours*: its last
                // fill reported it as not filled, so it expires like an order that found no liquidity.
                return MatchOutcome::Continue;
            }
            let is_out = reference.is_some_and(|reference| is_outside(price, reference, up, down))
                || self.check_daily_limit(self.order(id).request.instrument, &[price]).is_err();
            let is_far = middle.is_some_and(|it| is_far(price, it, rules.volatility_band));
            if is_out || is_far {
                self.probe = self.probe.map(|_| wanted);
            }
            if is_out {
                self.expire(id, OrderStatus::Expired, CloseReason::PriceRange);
                return MatchOutcome::Stopped;
            }
            if let Some(middle) = middle.filter(|_| is_far) {
                self.interrupt(id, price, middle);
                return MatchOutcome::Stopped;
            }
            if self.rules >= 3 && !self.is_self_trade(&taker, &maker) {
                let quantity = Quantity(wanted.min(maker.shown()));
                if notional(price, quantity).is_zero() {
                    if self.expire_without_value(&taker, &maker, quantity) == MatchOutcome::Continue
                    {
                        continue;
                    }
                    return MatchOutcome::Stopped;
                }
            }
            let taken = self.order(id).executed + self.order(id).prevented;
            let step = match self.is_self_trade(&taker, &maker) {
                true => self.prevent(&mut state, maker.id, wanted),
                false => self.trade(&mut state, maker.id, wanted),
            };
            if step != MatchOutcome::Continue {
                return step;
            }
            let now = self.order(id);
            if self.probe.is_some() && now.executed + now.prevented - taken == wanted {
                // The remainder from rounding down the cost does not justify another trade. (§15)
                return MatchOutcome::Filled;
            }
        }
        MatchOutcome::Continue
    }

    /// No trade has a notional of zero: the order that limits the quantity expires. (§15)
    pub(super) fn expire_without_value(
        &mut self,
        taker: &Order,
        maker: &Order,
        quantity: Quantity,
    ) -> MatchOutcome {
        let is_maker = quantity.0 == maker.shown();
        let reason = match taker.request.time_in_force {
            _ if is_maker => CloseReason::Exchange,
            _ if !taker.request.kind.is_limit() => CloseReason::NoLiquidity,
            TimeInForce::Ioc | TimeInForce::Fok => CloseReason::ImmediateOrCancel,
            _ => CloseReason::Exchange,
        };
        self.expire(if is_maker { maker.id } else { taker.id }, OrderStatus::Expired, reason);
        if is_maker { MatchOutcome::Continue } else { MatchOutcome::Stopped }
    }

    /// Base quantity that the incoming order wants of a maker at this price.
    fn wanted(&self, state: &TakerState, price: Price) -> u64 {
        let order = self.order(state.taker);
        if order.request.quantity_unit == QuantityUnit::Base {
            return order.remaining();
        }
        if let Some(fitted) = state.fitted {
            return fitted.quantity - order.executed - order.prevented;
        }
        let (scale, price) = (i128::from(SCALE), i128::from(price.0));
        let most = match order.request.side {
            Side::Buy => state.rest * scale / price,
            // The largest x with floor(price × x / 10^8) ≤ rest.
            Side::Sell => ((state.rest + 1) * scale - 1) / price,
        };
        let counted = order.executed + order.prevented;
        let filters = &self.instrument(order.request.instrument).definition.filters;
        if self.probe.is_some() {
            let most = most.min(i128::from(most_by_lots(filters, Quantity::MAX.0) - counted));
            return if most * price / scale == 0 { 0 } else { most as u64 };
        }
        let most = most.min(i128::from(Quantity::MAX.0 - counted));
        let step = i128::from(filters.lot_size.step.0);
        let full_steps = match filters.has(filter::LOT_SIZE) && step != 0 {
            true => most / step * step,
            false => most,
        };
        // *Ours*: skip a quantity whose cost rounds to zero. Below a price of 1, the last unit of `rest`
        // would otherwise buy the entire book for free, a few units at a time.
        let costs = full_steps * price / scale;
        if costs == 0 { 0 } else { full_steps as u64 }
    }

    /// Whether the taker is complete (§5.2): by base quantity, nothing remains; by quote quantity, nothing is
    /// left or the next maker is too expensive.
    pub(super) fn wants_no_more(&self, state: &TakerState) -> bool {
        let order = self.order(state.taker);
        match order.request.quantity_unit {
            QuantityUnit::Base => order.remaining() == 0,
            QuantityUnit::Quote if state.fitted.is_some() => {
                let is_short = state.fitted.is_some_and(|it| it.is_short);
                self.wanted(state, Price(1)) == 0 && !is_short
            }
            QuantityUnit::Quote => {
                let next = self.next_maker(order);
                state.rest == 0 || next.is_some_and(|it| self.wanted(state, it.price()) == 0)
            }
        }
    }

    /// Computes the base quantity of an order by quote quantity: matches it without a step size, then rounds
    /// the result down to the lot sizes. (§15)
    pub(super) fn fit(&self, order: &Order) -> Result<FittedQuantity, RejectReason> {
        let Instrument { id, base, quote, ref definition, .. } =
            *self.instrument(order.request.instrument);
        if self.book(id, order.request.side.opposite()).is_empty() {
            return Err(RejectReason::EmptyBook);
        }
        let mut copy = self.clone();
        copy.events.clear();
        copy.probe = Some(0);
        copy.balance_mut(order.request.account, base).free += PLENTY;
        copy.balance_mut(order.request.account, quote).free += PLENTY;
        copy.orders.insert(order.id, order.clone());
        let step = copy.match_order(order.id);
        let is_empty =
            step == MatchOutcome::Continue && copy.next_maker(copy.order(order.id)).is_none();
        let (mut reaches, mut sold) = (copy.probe.unwrap_or(0), 0);
        for event in &copy.events {
            match event {
                Event::Trade(it) => {
                    reaches += it.quantity.0;
                    sold += i128::from(it.quantity.0);
                }
                Event::MatchPrevented(it) => {
                    reaches += it.taker_prevented.0;
                    let is_sold = it.mode == StpMode::Transfer;
                    sold += if is_sold { i128::from(it.taker_prevented.0) } else { 0 };
                }
                _ => {}
            }
        }
        let filters = &definition.filters;
        let quantity = most_by_lots(filters, reaches);
        let is_below = |bit, lot: LotSize| filters.has(bit) && quantity < lot.min.0;
        if quantity == 0 || is_below(filter::LOT_SIZE, filters.lot_size) {
            return Err(match is_empty {
                true => RejectReason::LiquidityBelowLotSize,
                false => RejectReason::LotSize,
            });
        }
        if is_below(filter::MARKET_LOT_SIZE, filters.market_lot_size) {
            return Err(match is_empty {
                true => RejectReason::LiquidityBelowMarketLotSize,
                false => RejectReason::MarketLotSize,
            });
        }
        let is_short = is_empty && quantity < most_by_lots(filters, Quantity::MAX.0);
        Ok(FittedQuantity { quantity, is_short, sold: sold.min(i128::from(quantity)) })
    }

    /// Dry run for the FOK check (§5) and for what a MARKET order would pay or sell (§3.15). Matches the order
    /// in a copy of the model, with unlimited funds.
    pub(super) fn dry_run(&self, order: &Order) -> DryRun {
        let mut copy = self.clone();
        copy.events.clear();
        let Instrument { base, quote, .. } = *self.instrument(order.request.instrument);
        copy.balance_mut(order.request.account, base).free += PLENTY;
        copy.balance_mut(order.request.account, quote).free += PLENTY;
        copy.orders.insert(order.id, order.clone());
        let step = copy.match_order(order.id);
        let nothing_affordable = step == MatchOutcome::Continue && {
            // The book still has liquidity, but the order traded nothing.
            let order = copy.order(order.id);
            let by_quote = order.request.quantity_unit == QuantityUnit::Quote;
            by_quote && order.executed + order.prevented == 0 && copy.next_maker(order).is_some()
        };
        let is_prevented = |event: &Event| matches!(event, Event::MatchPrevented(it) if !it.taker_prevented.is_zero());
        // Prevented quantity does not count as filled, whatever happened to the rest.
        let is_filled = step == MatchOutcome::Filled && !copy.events.iter().any(is_prevented);
        let mut rehearsed = DryRun { base: 0, quote: 0, is_filled, nothing_affordable };
        for event in &copy.events {
            let (taker, quantity, price) = match event {
                Event::Trade(it) => (it.taker_order, it.quantity, it.price),
                Event::MatchPrevented(it) if it.mode == StpMode::Transfer => {
                    (it.taker_order, it.taker_prevented, it.price)
                }
                _ => continue,
            };
            assert_eq!(taker, order.id, "only one walks");
            rehearsed.base += i128::from(quantity.0);
            rehearsed.quote += notional(price, quantity).0;
        }
        rehearsed
    }

    // Trades.

    fn trade(&mut self, state: &mut TakerState, maker: OrderId, wanted: u64) -> MatchOutcome {
        self.expire_other_of_pair(maker);
        let before = self.order(maker).clone();
        let price = before.price();
        let quantity = Quantity(wanted.min(before.shown()));
        let is_continued = state.previous_price == Some(price);
        let wanted_after = Quantity(wanted - quantity.0);
        let print =
            Print { taker: state.taker, maker, price, quantity, wanted_after, is_continued };
        let trade = self.begin_trade(&print);
        self.note_trade(before.request.instrument, price);
        state.previous_price = Some(price);
        state.rest -= notional(price, quantity).0;
        // Whether the taker wants more depends on the next maker. A filled maker has already been removed.
        let is_filled = self.wants_no_more(state);
        let both = self.end_trade(&print, trade, is_filled, false);
        self.refill(maker);
        self.emit_level(before.request.instrument, before.request.side, price);
        self.note_open(before.request.instrument, price);
        both.iter().for_each(|order| self.end_list_of_filled(order));
        if is_filled { MatchOutcome::Filled } else { MatchOutcome::Continue }
    }

    /// Emits the public trade and updates the executed quantity of both orders. (§5.1)
    pub(super) fn begin_trade(&mut self, print: &Print) -> TradeId {
        let Print { taker, maker, price, quantity, is_continued, .. } = *print;
        let quote = notional(price, quantity);
        let OrderRequest { instrument: id, side: taker_side, .. } = self.order(taker).request;
        let minute = Stamp(self.now).minute();
        let instrument = self.instrument_mut(id);
        instrument.trades += 1;
        instrument.aggregates += u64::from(!is_continued);
        instrument.last_trade = Some(price);
        let sums = instrument.minutes.entry(minute).or_default();
        *sums = (sums.0 + quote.0, sums.1 + i128::from(quantity.0));
        let trade = TradeId(instrument.trades);
        let aggregate = AggregateTradeId(instrument.aggregates);
        self.emit(Trade {
            instrument: id,
            trade,
            aggregate,
            price,
            quantity,
            quote,
            maker_order: maker,
            taker_order: taker,
            taker_side,
        });
        for id in [maker, taker] {
            let order = self.order_mut(id);
            order.executed += quantity.0;
            order.executed_quote += quote.0;
            let order = order.clone();
            self.note_fill(&order, quantity.0);
        }
        let maker = self.order_mut(maker);
        maker.visible = maker.visible.saturating_sub(quantity.0);
        if maker.remaining() == 0 {
            maker.location = OrderLocation::Running;
        }
        trade
    }

    /// Emits the fills, settles, and removes filled orders. Returns the maker and the taker. (§5.2 to 5)
    pub(super) fn end_trade(
        &mut self,
        print: &Print,
        trade: TradeId,
        taker_is_filled: bool,
        is_auction: bool,
    ) -> [Order; 2] {
        let (taker, maker) = (self.order(print.taker).clone(), self.order(print.maker).clone());
        let maker_is_filled = maker.remaining() == 0;
        let takes = |order: &Order| {
            order.request.kind == OrderKind::Market
                && self.has_stock_auctions(order.request.instrument)
        };
        let taker_is_maker = is_auction && !takes(&taker);
        let maker_is_maker = !takes(&maker);
        let taker_commission = self.commission(&taker, print, taker_is_maker);
        let maker_commission = self.commission(&maker, print, maker_is_maker);
        self.emit_fill(&taker, print, trade, taker_is_maker, taker_is_filled, taker_commission);
        self.emit_fill(&maker, print, trade, maker_is_maker, maker_is_filled, maker_commission);

        let deducted = |it: Commission| if it.is_deducted { it.amount } else { 0 };
        self.settle(&maker, print.price, print.quantity, deducted(maker_commission));
        self.settle(&taker, print.price, print.quantity, deducted(taker_commission));
        self.emit_balances_of_both(&taker, &maker);
        let Instrument { base, quote, .. } = *self.instrument(taker.request.instrument);
        let mut others = vec![
            (maker.request.account, maker_commission.asset),
            (taker.request.account, taker_commission.asset),
        ];
        others.retain(|(_, asset)| ![base, quote].contains(asset));
        others.dedup();
        others.into_iter().for_each(|(account, asset)| self.emit_balance(account, asset));
        for (order, commission) in [(&taker, taker_commission), (&maker, maker_commission)] {
            let is_own = taker.request.account == maker.request.account;
            self.pay(order, print.quantity.0, deducted(commission), is_own);
        }
        for (order, is_filled) in [(&taker, taker_is_filled), (&maker, maker_is_filled)] {
            if is_filled {
                self.orders.remove(&order.id);
                self.reserve_client_id(&order.request);
                self.note_filled(order);
            }
        }
        [maker, taker]
    }

    /// An iceberg whose shown part is used up shows its next one, behind all others. (§5.6)
    fn refill(&mut self, id: OrderId) {
        let Some(order) = self.orders.get_mut(&id) else { return };
        if !order.is_iceberg() || order.visible > 0 {
            return;
        }
        self.arrivals += 1;
        order.location = OrderLocation::Resting(self.arrivals);
        order.visible = order.terms.iceberg.0.min(order.remaining());
        let OrderRequest { account, instrument, .. } = order.request;
        let quantity = Quantity(order.visible);
        self.emit(IcebergRefilled { order: id, account, instrument, quantity });
    }

    /// `floor(received × rate)` of the received asset, unless it is paid in BNB or in the quote asset.
    fn commission(&mut self, order: &Order, print: &Print, is_maker: bool) -> Commission {
        let rates = self.rates(order.request.instrument, order.request.account);
        let rate = if is_maker { rates.maker } else { rates.taker };
        let Instrument { base, quote, .. } = *self.instrument(order.request.instrument);
        let (received_asset, received) = match order.request.side {
            Side::Buy => (base, i128::from(print.quantity.0)),
            Side::Sell => (quote, notional(print.price, print.quantity).0),
        };
        if let Some(reserved) = order.reserved_rate {
            let cost = notional(print.price, print.quantity).0;
            let amount = cost * i128::from(rate.min(reserved)) / i128::from(SCALE);
            self.balance_mut(order.request.account, quote).free -= amount;
            self.balance_mut(AccountId::VENUE, quote).free += amount;
            return Commission { asset: quote, amount, is_deducted: false };
        }
        let standard = (received_asset, received * i128::from(rate) / i128::from(SCALE));
        let (asset, amount) = self.pay_in_bnb(order, print, rate).unwrap_or(standard);
        Commission { asset, amount, is_deducted: asset == received_asset }
    }

    fn emit_fill(
        &mut self,
        order: &Order,
        print: &Print,
        trade: TradeId,
        is_maker: bool,
        is_filled: bool,
        commission: Commission,
    ) {
        let OrderRequest { account, instrument, side, .. } = order.request;
        let status = if is_filled { OrderStatus::Filled } else { OrderStatus::PartiallyFilled };
        let execution = self.next_execution(instrument);
        self.note_closing_fill(order);
        self.emit(OrderFilled {
            order: order.id,
            account,
            instrument,
            execution,
            trade,
            side,
            is_maker,
            status,
            price: print.price,
            quantity: print.quantity,
            cumulative_quantity: Quantity(order.executed),
            cumulative_quote: Amount(order.executed_quote),
            commission: Amount(commission.amount),
            commission_asset: commission.asset,
        });
    }
}
