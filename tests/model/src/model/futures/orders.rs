//! Orders on contracts: their checks, matching, and the cuts of reduce-only orders. (§23, §24)

use super::margin::{loss_at_mark, margin_of, times};
use super::*;
use crate::model::cancel::OrderKey;
use crate::model::matching::{MatchOutcome, Print, TakerState};
use crate::model::prices::is_outside;
use RejectReason::*;
use protocol::instrument::filter;

pub(super) fn contract_order(request: OrderRequest, mut terms: ContractTerms) -> Order {
    terms.is_reduce_only |= matches!(
        (terms.position_side, request.side),
        (PositionSide::Long, Side::Sell) | (PositionSide::Short, Side::Buy)
    );
    Order { contract: Some(terms), ..Order::new(request, OrderTerms::NONE) }
}

impl Model {
    pub(super) fn new_contract_order(
        &mut self,
        command: &NewContractOrder,
        options: ContractOptions,
    ) -> CheckResult {
        let NewContractOrder { request, position_side, is_reduce_only, dry_run, .. } = *command;
        let request =
            OrderRequest { price: self.matched_price(&request, options.price_match)?, ..request };
        let mut order = contract_order(
            request,
            ContractTerms { position_side, is_reduce_only, ..ContractTerms::PLAIN },
        );
        let cut = self.check_new(&mut order, true)?;
        match dry_run {
            true => self.emit(OrderTested { instrument: request.instrument }),
            false => self.place(order, cut, options),
        }
        Ok(())
    }

    /// All checks of a new order. A reduce-only order may be cut.
    pub(super) fn check_new(
        &mut self,
        order: &mut Order,
        has_lots: bool,
    ) -> Result<Option<ReduceOnlyCut>, RejectReason> {
        let OrderRequest { account, instrument, client_order_id, time_in_force, .. } =
            order.request;
        self.check_trader(instrument, account)?;
        self.check_fields(&order.request)?;
        if self.futures.is_restoring {
            self.check_position_side(order.key())?;
        } else {
            self.check_grids(order, has_lots)?;
            self.check_counts(std::slice::from_ref(order))?;
            self.check_limits_and_mark(order)?;
        }
        match order.contract.is_some_and(|it| it.source == OrderSource::Client) {
            true => self.check_client_order_id(&order.request)?,
            false => require(
                self.find_by_client_order_id(account, instrument, &client_order_id).is_none(),
                DuplicateClientOrderId,
            )?,
        }
        let cut = self.check_room_and_margin(order)?;
        if time_in_force == TimeInForce::Fok {
            let mut copy = self.clone();
            copy.orders.insert(order.id, order.clone());
            require(copy.match_on_contract(order.id) == MatchOutcome::Filled, WouldNotFill)?;
        }
        self.check_would_match(order)?;
        Ok(cut)
    }

    /// Check 1.
    pub(super) fn check_trader(&self, instrument: InstrumentId, account: AccountId) -> CheckResult {
        self.check_contract(instrument, account)?;
        if self.futures.is_restoring { Ok(()) } else { self.check_owner(instrument, account) }
    }

    /// Checks 2 and 3.
    pub(super) fn check_fields(&self, request: &OrderRequest) -> CheckResult {
        let OrderRequest { instrument, kind, price, quantity, .. } = *request;
        require(!kind.is_contingent(), OrderKindNotAllowed)?;
        require(
            price.0 <= 1_000_000_000 * SCALE && !(kind.is_limit() && price.is_zero()),
            InvalidPrice,
        )?;
        require(!quantity.is_zero() && quantity.is_valid(), InvalidQuantity)?;
        require(!request.client_order_id.is_empty(), InvalidClientOrderId)?;
        let is_supported = request.quantity_unit == QuantityUnit::Base
            && request.stop_price.is_zero()
            && (kind.is_limit() || price.is_zero())
            && TimeInForce::BINANCE.contains(&request.time_in_force)
            && (kind == OrderKind::Limit || request.time_in_force == TimeInForce::Gtc);
        require(is_supported, UnsupportedCombination)?;
        let modes = self.instrument(instrument).definition.allowed_stp_modes;
        require(modes & request.stp_mode.bit() != 0, StpModeNotAllowed)?;
        require(self.is_trading(instrument) && !self.mark(instrument).is_zero(), MarketClosed)
    }

    /// Check 4.
    pub(super) fn check_grids(&self, order: &Order, has_lots: bool) -> CheckResult {
        if order.request.kind.is_limit() {
            self.check_price_grid(order.request.instrument, order.price())?;
        }
        if has_lots {
            self.check_lots(order)?;
            self.check_value(order, &[self.valued_at(order)])?;
        }
        Ok(())
    }

    fn valued_at(&self, order: &Order) -> Price {
        if order.request.kind.is_limit() {
            order.price()
        } else {
            self.mark(order.request.instrument)
        }
    }

    /// The risk limits, and check 6.
    fn check_limits_and_mark(&self, order: &Order) -> CheckResult {
        self.check_risk(std::slice::from_ref(order))?;
        self.check_position_side(order.key())?;
        let OrderRequest { instrument, side, kind, price, .. } = order.request;
        let (filters, mark) =
            (&self.instrument(instrument).definition.filters, self.mark(instrument));
        let band = filters.percent_price;
        match side {
            _ if !filters.has(filter::PERCENT_PRICE) => Ok(()),
            _ if !kind.is_limit() => {
                let (up, down) = if side == Side::Buy {
                    (band.multiplier_up, 0)
                } else {
                    (0, band.multiplier_down)
                };
                let best = self.book(instrument, side.opposite()).first().map(|it| it.price());
                require(
                    self.rules < 11 || !best.is_some_and(|it| is_outside(it, mark, up, down)),
                    BestPriceBeyondMarkLimit,
                )
            }
            Side::Buy => {
                require(!is_outside(price, mark, band.multiplier_up, 0), PriceAboveMarkLimit)
            }
            Side::Sell => {
                require(!is_outside(price, mark, 0, band.multiplier_down), PriceBelowMarkLimit)
            }
        }
    }

    pub(super) fn check_min_notional(&self, order: &Order, price: Price) -> CheckResult {
        let filters = &self.instrument(order.request.instrument).definition.filters;
        let is_below = times(order.request.quantity.0.into(), price.0) < filters.min_notional.min.0;
        require(
            !filters.has(filter::MIN_NOTIONAL) || !is_below || self.futures.is_restoring,
            MinNotional,
        )
    }

    /// Checks 8 to 10. If the order is in the book, this one takes its place.
    fn check_room_and_margin(
        &mut self,
        order: &mut Order,
    ) -> Result<Option<ReduceOnlyCut>, RejectReason> {
        let (key, side) = (order.key(), order.request.side);
        if !order.is_reduce_only() {
            self.check_min_notional(order, self.valued_at(order))?;
            if !self.is_house(key.0) {
                self.check_size(key, side, order.remaining().into(), order.id)?;
                if !self.futures.is_restoring {
                    self.check_margin(order)?;
                }
            }
            return Ok(None);
        }
        let is_ahead = |it: &&Order| {
            let is_as_good =
                sign(side) * i128::from(it.price().0) >= sign(side) * i128::from(order.price().0);
            it.id != order.id && order.request.kind.is_limit() && is_as_good
        };
        let ahead = self
            .resting_of(key, side)
            .into_iter()
            .filter(is_ahead)
            .map(|it| i128::from(it.remaining()))
            .sum();
        require(self.reducible(key, side) > 0, NothingToReduce)?;
        require(self.reducible(key, side) > ahead, PositionCovered)?;
        let cut = self.cut_of(order, ahead);
        order.request.quantity.0 -= cut.map_or(0, |it| it.quantity_before.0 - it.quantity.0);
        Ok(cut)
    }

    /// Check 9, without the order `except`.
    fn check_size(&self, key: Key, side: Side, quantity: i128, except: OrderId) -> CheckResult {
        let size = (sign(side) * self.position(key).quantity.0).max(0)
            + self.open_quantity(key, side, except)
            + quantity;
        require(size <= Quantity::MAX.0.into(), PositionTooLarge)
    }

    pub(super) fn open_quantity(&self, key: Key, side: Side, except: OrderId) -> i128 {
        let open = self.open_orders(key.0, Some(key.1)).into_iter();
        open.filter(|it| it.request.side == side && it.id != except)
            .map(|it| i128::from(it.remaining()))
            .sum()
    }

    /// Check 10.
    fn check_margin(&mut self, order: &Order) -> CheckResult {
        let OrderRequest { account, instrument, side, kind, .. } = order.request;
        let (mark, quantity) = (self.mark(instrument), i128::from(order.remaining()));
        let best = self.book(instrument, side.opposite()).first().map_or(mark, |it| it.price());
        let price = match side {
            _ if kind.is_limit() => order.price(),
            Side::Buy => Price(times(best.0.into(), 100_050_000) as u64),
            Side::Sell => best.max(mark),
        };
        let replaced =
            self.orders.get(&order.id).map_or(0, |it| times(it.remaining().into(), it.price().0));
        self.check_reversal(order, price, times(quantity, price.0) - replaced)?;
        let before = self.exposure(order.key(), None);
        let after = self.exposure(order.key(), Some((side, times(quantity, price.0) - replaced)));
        if after <= self.exposure(order.key(), Some((side, -replaced))) {
            return Ok(());
        }
        let (leverage, margin_type) = self.settings(account, instrument);
        require(after <= before.max(self.contract(instrument).cap(leverage)), PositionTooLarge)?;
        let available = Amount(self.available(account, self.wallet(instrument), margin_type));
        let margin = Amount(margin_of(after, leverage) - margin_of(before, leverage));
        let open_loss = Amount(loss_at_mark(side, price, quantity, mark));
        let is_free = after <= before && (margin + open_loss).0 <= 0;
        if available < margin + open_loss && !is_free {
            self.emit(MarginLacked { account, instrument, available, margin, open_loss });
            return Err(InsufficientMargin);
        }
        Ok(())
    }

    /// Accepts an order that has passed its checks, and runs it.
    pub(super) fn place(
        &mut self,
        order: Order,
        cut: Option<ReduceOnlyCut>,
        options: ContractOptions,
    ) {
        self.set_options(
            order.request.account,
            (OrderId(self.last_order + 1), AlgoId::NONE),
            options,
        );
        if let Some(cut) = cut {
            self.emit(ReduceOnlyCut { order: OrderId(self.last_order + 1), ..cut });
        }
        let id = self.accept_on_contract(order);
        self.run_on_contract(id);
    }

    pub(super) fn accept_on_contract(&mut self, order: Order) -> OrderId {
        let OrderRequest { account, instrument, .. } = order.request;
        if let Some(terms) = order.contract.filter(|it| *it != ContractTerms::PLAIN) {
            self.emit(ContractTermsSet {
                order: OrderId(self.last_order + 1),
                account,
                instrument,
                terms,
            });
        }
        self.insert(order)
    }

    pub(in crate::model) fn run_on_contract(&mut self, id: OrderId) {
        let OrderRequest { account, instrument, side, kind, time_in_force, .. } =
            self.order(id).request;
        if self.match_on_contract(id) == MatchOutcome::Continue {
            let is_empty = self.book(instrument, side.opposite()).is_empty();
            match kind.is_limit() {
                true if time_in_force == TimeInForce::Gtc => self.rest(id),
                true => self.expire(id, OrderStatus::Expired, CloseReason::ImmediateOrCancel),
                false if is_empty => {
                    self.expire(id, OrderStatus::Expired, CloseReason::NoLiquidity)
                }
                false => self.expire(id, OrderStatus::Expired, CloseReason::PriceRange),
            }
        }
        self.cut_reduce_only(account, instrument);
    }

    pub(super) fn match_on_contract(&mut self, id: OrderId) -> MatchOutcome {
        let taker = self.order(id).clone();
        let OrderRequest { instrument, side, kind, .. } = taker.request;
        let (mark, bound) =
            (self.mark(instrument).0, self.contract(instrument).definition.take_bound);
        let is_near = |price: Price| {
            let distance = sign(side) * (i128::from(price.0) - i128::from(mark));
            kind.is_limit() || bound == 0 || distance <= times(mark.into(), bound)
        };
        let mut previous_price = None;
        while let Some(maker) = self.next_maker(&taker).filter(|it| is_near(it.price())) {
            let (price, wanted) = (maker.price(), self.order(id).remaining());
            let quantity = Quantity(wanted.min(maker.remaining()));
            let outcome = if self.is_self_trade(&taker, &maker) {
                self.prevent(&mut TakerState::by_base(id), maker.id, wanted)
            } else if notional(price, quantity).is_zero() {
                self.expire_without_value(&taker, &maker, quantity)
            } else {
                let is_continued = previous_price.replace(price) == Some(price);
                let wanted_after = Quantity(wanted - quantity.0);
                self.trade_on_contract(&Print {
                    taker: id,
                    maker: maker.id,
                    price,
                    quantity,
                    is_continued,
                    wanted_after,
                })
            };
            if outcome != MatchOutcome::Continue {
                return outcome;
            }
        }
        MatchOutcome::Continue
    }

    fn trade_on_contract(&mut self, print: &Print) -> MatchOutcome {
        let trade = self.begin_trade(print);
        let (taker, maker) = (self.order(print.taker).clone(), self.order(print.maker).clone());
        self.note_trade(taker.request.instrument, print.price);
        self.fill_order(taker.id, trade, print.price, print.quantity, false);
        self.fill_order(maker.id, trade, print.price, print.quantity, true);
        self.emit_level(maker.request.instrument, maker.request.side, print.price);
        [&maker, &taker]
            .into_iter()
            .filter(|it| it.remaining() == 0)
            .for_each(|it| self.finish_algo(it));
        if taker.remaining() == 0 { MatchOutcome::Filled } else { MatchOutcome::Continue }
    }

    /// The cut of a reduce-only order that has this quantity ahead of it, if it needs one.
    fn cut_of(&self, order: &Order, ahead: i128) -> Option<ReduceOnlyCut> {
        let position = self.reducible(order.key(), order.request.side);
        let room = (position - ahead).max(0);
        (room < order.remaining().into()).then(|| ReduceOnlyCut {
            order: order.id,
            account: order.request.account,
            instrument: order.request.instrument,
            quantity_before: Quantity(order.remaining()),
            quantity: Quantity(room as u64),
            position: Amount(position),
            ahead: Amount(ahead),
        })
    }

    pub(super) fn cut_reduce_only(&mut self, account: AccountId, instrument: InstrumentId) {
        for (position_side, side) in
            PositionSide::ALL.iter().flat_map(|it| [(*it, Side::Buy), (*it, Side::Sell)])
        {
            let orders: Vec<Order> = self
                .resting_of((account, instrument, position_side), side)
                .into_iter()
                .cloned()
                .collect();
            let mut ahead = 0;
            for order in orders {
                if let Some(cut) = self.cut_of(&order, ahead).filter(|_| order.is_reduce_only()) {
                    self.emit(cut);
                    if cut.quantity.is_zero() {
                        self.expire(order.id, OrderStatus::Expired, CloseReason::ReduceOnly);
                        continue;
                    }
                    self.order_mut(order.id).request.quantity.0 -=
                        cut.quantity_before.0 - cut.quantity.0;
                    self.amend(&order, order.request.client_order_id);
                }
                ahead += i128::from(self.order(order.id).remaining());
            }
        }
    }

    pub(super) fn modify_contract_order(
        &mut self,
        extended: &ModificationWithOptions,
    ) -> CheckResult {
        let ModificationWithOptions { plain: ref command, price_match, modify_id, .. } = *extended;
        let ModifyContractOrder {
            account,
            instrument,
            order,
            client_order_id,
            price,
            quantity,
            ..
        } = *command;
        self.check_trader(instrument, account)?;
        let id = self.find(&OrderKey { account, instrument, order, client_order_id })?;
        let before = self.order(id).clone();
        require(command.side == before.request.side, UnsupportedCombination)?;
        require(!quantity.is_zero(), InvalidQuantity)?;
        require(before.is_reduce_only() || !extended.is_reduce_only, NotReduceOnly)?;
        let price = self.matched_price(&OrderRequest { price, ..before.request }, price_match)?;
        require((price, quantity) != (before.request.price, before.request.quantity), NoChange)?;
        let mut after =
            Order { request: OrderRequest { price, quantity, ..before.request }, ..before };
        let mut cut = None;
        if after.remaining() > 0 {
            let whole = Order { executed: 0, ..after.clone() };
            self.check_fields(&whole.request)?;
            self.check_grids(&whole, true)?;
            let mut without = self.clone();
            without.orders.remove(&id);
            without.risk_limits.values_mut().for_each(|limits| limits.open_orders_max = 0);
            without.check_limits_and_mark(&after)?;
            cut = self.check_room_and_margin(&mut after)?;
            if self.rules >= 11 && !extended.is_reduce_only {
                self.check_min_notional(&whole, price)?;
            }
        }
        if after.remaining() == 0 || self.check_would_match(&after).is_err() {
            self.expire(id, OrderStatus::Canceled, CloseReason::Requested);
            return Ok(());
        }
        self.set_options(
            account,
            (id, AlgoId::NONE),
            ContractOptions { price_match, ..self.options(id, AlgoId::NONE) },
        );
        if extended.has_modify_id {
            self.emit(ModifyIdSet { order: id, modify_id });
        }
        cut.into_iter().for_each(|cut| self.emit(cut));
        self.replace(id, price, Quantity(after.remaining()));
        Ok(())
    }

    pub(super) fn set_countdown(&mut self, command: &SetCountdown) -> CheckResult {
        let SetCountdown { account, instrument, duration_ms, .. } = *command;
        self.check_contract(instrument, account)?;
        let until = match duration_ms {
            0 => Stamp::NEVER,
            _ => Stamp(self.now.saturating_add(duration_ms.saturating_mul(MILLISECOND_NS))),
        };
        self.futures.countdowns.insert((account, instrument), until);
        self.emit(CountdownSet { account, instrument, until });
        Ok(())
    }

    pub(super) fn end_countdowns(&mut self) {
        let by_time: BTreeSet<_> =
            self.futures.countdowns.iter().map(|(key, until)| (*until, *key)).collect();
        let now = self.now;
        for (_, (account, instrument)) in by_time.into_iter().filter(|(until, _)| until.0 <= now) {
            self.futures.countdowns.remove(&(account, instrument));
            self.emit(CountdownSet { account, instrument, until: Stamp::NEVER });
            self.close_orders(account, instrument, OrderStatus::Canceled, CloseReason::Countdown);
        }
    }

    pub(super) fn close_orders(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        status: OrderStatus,
        reason: CloseReason,
    ) {
        let ids: Vec<OrderId> =
            self.open_orders(account, Some(instrument)).iter().map(|it| it.id).collect();
        ids.into_iter().for_each(|id| self.expire(id, status, reason));
    }
}
