//! Algo orders. (§25)

use super::orders::contract_order;
use super::*;
use RejectReason::*;

fn is_limit(request: &AlgoRequest) -> bool {
    matches!(request.kind, AlgoKind::Stop | AlgoKind::TakeProfit)
}

fn trails(request: &AlgoRequest) -> bool {
    request.kind == AlgoKind::TrailingStopMarket
}

/// Whether the price is at or past the trigger price.
fn is_reached(request: &AlgoRequest, price: Price) -> bool {
    let is_stop = matches!(request.kind, AlgoKind::Stop | AlgoKind::StopMarket);
    match (is_stop, request.side) {
        (true, Side::Buy) | (false, Side::Sell) => price >= request.trigger_price,
        _ => price <= request.trigger_price,
    }
}

/// The order that an algo order places.
fn order_of(algo: AlgoId, it: &AlgoRequest) -> Order {
    let request = OrderRequest {
        account: it.account,
        instrument: it.instrument,
        side: it.side,
        kind: match is_limit(it) {
            true if it.is_post_only => OrderKind::LimitMaker,
            true => OrderKind::Limit,
            false => OrderKind::Market,
        },
        time_in_force: it.time_in_force,
        stp_mode: it.stp_mode,
        price: it.price,
        // A placeholder until the position's size is known.
        quantity: if it.closes_position { Quantity(1) } else { it.quantity },
        client_order_id: it.client_algo_id,
        ..OrderRequest::EMPTY
    };
    let is_reduce_only = it.is_reduce_only || it.closes_position;
    let terms = ContractTerms {
        position_side: it.position_side,
        is_reduce_only,
        source: OrderSource::Algo,
        algo,
    };
    contract_order(request, terms)
}

impl Model {
    pub(super) fn new_algo_order(&mut self, command: &AlgoOrderWithOptions) -> CheckResult {
        let (request, AlgoOrderWithOptions { options, is_restored, .. }) =
            (command.plain.request, *command);
        let AlgoRequest { account, instrument, trigger_price, closes_position, .. } = request;
        let algo = AlgoId(1_000_000_000_001 + self.futures.algos_accepted);
        let is_matched = options.price_match != PriceMatch::None
            && is_limit(&request)
            && request.price.is_zero();
        let order = order_of(
            algo,
            &AlgoRequest {
                price: if is_matched { trigger_price } else { request.price },
                ..request
            },
        );
        self.check_algo_fields(&request, &order)?;
        let own = || self.futures.algos.values().filter(|it| it.request.account == account);
        require(own().count() < 200, MaxNumAlgoOrders)?;
        self.check_position_side(order.key())?;
        require(
            own().all(|it| it.request.client_algo_id != request.client_algo_id),
            DuplicateClientOrderId,
        )?;
        let needs_position = closes_position || options.ends_with_position;
        require(!needs_position || self.reducible(order.key(), request.side) > 0, NoPosition)?;
        let purpose =
            |it: &AlgoRequest| (it.instrument, it.position_side, it.kind, it.closes_position);
        let is_second =
            closes_position && own().any(|it| purpose(&it.request) == purpose(&request));
        require(!is_second || is_restored || self.rules < 11, DuplicateClosingOrder)?;
        let last = self
            .instrument(instrument)
            .last_trade
            .filter(|_| request.working_type == WorkingType::LastPrice);
        let watched = last.unwrap_or(self.mark(instrument));
        if !order.is_reduce_only() {
            let price = [request.price, trigger_price].into_iter().find(|it| !it.is_zero());
            self.check_min_notional(&order, price.unwrap_or(watched))?;
        }
        let is_active = trails(&request) && [Price::ZERO, watched].contains(&trigger_price);
        require(
            is_restored || is_active || !is_reached(&request, watched),
            WouldTriggerImmediately,
        )?;
        self.futures.algos_accepted += 1;
        let restored =
            Some(command.extreme).filter(|it| is_restored && trails(&request) && !it.is_zero());
        let extreme = restored.or(is_active.then_some(watched));
        self.futures.algos.insert(algo, Algo { request, extreme });
        self.set_options(account, (OrderId::NONE, algo), options);
        self.emit(AlgoAccepted { algo, request });
        if extreme.is_some() && self.rules >= 11 {
            self.emit(AlgoActivated { account, algo });
        }
        Ok(())
    }

    /// Checks 1 and 2.
    fn check_algo_fields(&self, request: &AlgoRequest, order: &Order) -> CheckResult {
        let AlgoRequest { instrument, trigger_price, closes_position, callback_rate, .. } =
            *request;
        self.check_trader(instrument, request.account)?;
        let may_close = request.quantity.is_zero() && !is_limit(request) && !trails(request);
        let is_supported = (may_close || !closes_position)
            && (is_limit(request) || !request.is_post_only)
            && (trails(request) || callback_rate == 0);
        require(is_supported, UnsupportedCombination)?;
        self.check_fields(&order.request)?;
        let is_missing = trigger_price.is_zero() && !trails(request);
        require(!is_missing && trigger_price.0 <= 1_000_000_000 * SCALE, InvalidStopPrice)?;
        require(!trails(request) || (10..=2_000).contains(&callback_rate), InvalidCallbackRate)?;
        if self.futures.is_restoring {
            return Ok(());
        }
        if !trigger_price.is_zero() {
            self.check_price_grid(instrument, trigger_price)?;
        }
        self.check_grids(order, !closes_position)
    }

    /// Shows a new price to the algo orders that watch it.
    pub(in crate::model) fn watch(
        &mut self,
        instrument: InstrumentId,
        kind: WorkingType,
        price: Price,
    ) {
        let Futures { algos, triggered, .. } = &mut self.futures;
        for (id, Algo { request, extreme }) in algos {
            let watches = request.instrument == instrument && request.working_type == kind;
            if !watches || triggered.contains(id) {
                continue;
            }
            let (now, callback) = (i128::from(price.0) * 10_000, i128::from(request.callback_rate));
            let is_due = match (*extreme, request.side) {
                (None, _) => !trails(request) && is_reached(request, price),
                (Some(top), Side::Sell) => now <= i128::from(top.0) * (10_000 - callback),
                (Some(bottom), Side::Buy) => now >= i128::from(bottom.0) * (10_000 + callback),
            };
            if self.rules >= 11
                && extreme.is_none()
                && trails(request)
                && is_reached(request, price)
            {
                self.events.push(AlgoActivated { account: request.account, algo: *id }.into());
            }
            *extreme = match (*extreme, request.side) {
                (None, _) => (trails(request) && is_reached(request, price)).then_some(price),
                (Some(top), Side::Sell) => Some(top.max(price)),
                (Some(bottom), Side::Buy) => Some(bottom.min(price)),
            };
            if is_due {
                triggered.push(*id);
            }
        }
    }

    /// Runs the first triggered algo order whose contract is trading. Returns whether there was one.
    pub(in crate::model) fn run_next_algo(&mut self) -> bool {
        let can_run = |id: &&AlgoId| {
            let it = &self.futures.algos[*id].request;
            let mark = self.mark(it.instrument);
            let last = self.instrument(it.instrument).last_trade.unwrap_or(mark);
            let watched = if it.working_type == WorkingType::MarkPrice { mark } else { last };
            let is_safe =
                last.0.abs_diff(mark.0) <= mark.0 / 20 && (trails(it) || is_reached(it, watched));
            self.is_trading(it.instrument) && (is_safe || !it.protects_price || self.rules < 11)
        };
        let Some(&algo) = self.futures.triggered.iter().find(can_run) else { return false };
        let request = self.remove_algo(algo);
        let AlgoRequest { account, instrument, client_algo_id, closes_position, .. } = request;
        let options =
            ContractOptions { ends_with_position: false, ..self.options(OrderId::NONE, algo) };
        let price = self.matched_price(&order_of(algo, &request).request, options.price_match);
        let mut order =
            order_of(algo, &AlgoRequest { price: price.unwrap_or_default(), ..request });
        if closes_position {
            order.request.quantity = Quantity(self.reducible(order.key(), request.side) as u64);
        }
        if self.find_by_client_order_id(account, instrument, &client_algo_id).is_some() {
            order.request.client_order_id = Text::new(&format!("algo-{algo}")).unwrap();
        }
        let changed = |status, order, reason| AlgoChanged {
            algo,
            account,
            instrument,
            status,
            order,
            reason,
        };
        match price.and_then(|_| self.check_new(&mut order, !closes_position)) {
            Ok(cut) => {
                self.emit(changed(AlgoStatus::Triggered, OrderId(self.last_order + 1), NoChange));
                self.place(order, cut, options);
            }
            Err(reason) => self.emit(changed(AlgoStatus::Rejected, OrderId::NONE, reason)),
        }
        true
    }

    fn remove_algo(&mut self, algo: AlgoId) -> AlgoRequest {
        self.futures.triggered.retain(|it| *it != algo);
        self.futures.algos.remove(&algo).expect("an open algo order").request
    }

    /// Reports the end of an order to the algo order that placed it, if one did.
    pub(in crate::model) fn finish_algo(&mut self, order: &Order) {
        let OrderRequest { account, instrument, .. } = order.request;
        if let Some(ContractTerms { algo, source: OrderSource::Algo, .. }) = order.contract {
            let (status, order) = (AlgoStatus::Finished, order.id);
            self.emit(AlgoChanged { algo, account, instrument, status, order, reason: NoChange });
        }
    }

    /// Ends open algo orders, by id.
    pub(in crate::model) fn end_algos(
        &mut self,
        status: AlgoStatus,
        wanted: impl Fn(&AlgoRequest) -> bool,
    ) {
        let ids: Vec<AlgoId> = self
            .futures
            .algos
            .iter()
            .filter(|(_, it)| wanted(&it.request))
            .map(|(id, _)| *id)
            .collect();
        for algo in ids {
            let AlgoRequest { account, instrument, .. } = self.remove_algo(algo);
            self.emit(AlgoChanged {
                algo,
                account,
                instrument,
                status,
                order: OrderId::NONE,
                reason: NoChange,
            });
        }
    }

    /// Step 4 of §21.
    pub(super) fn expire_closing_algos(&mut self, key: Key) {
        let closing_side = Side::ALL.iter().copied().find(|side| self.reducible(key, *side) > 0);
        let tied = self
            .futures
            .algos
            .iter()
            .filter(|it| self.options(OrderId::NONE, *it.0).ends_with_position);
        let tied: Vec<AlgoRequest> = tied.map(|it| it.1.request).collect();
        self.end_algos(AlgoStatus::Expired, |it| {
            (it.closes_position || tied.contains(it))
                && (it.account, it.instrument, it.position_side) == key
                && Some(it.side) != closing_side
        });
    }

    pub(super) fn cancel_algo_order(&mut self, command: &CancelAlgoOrder) -> CheckResult {
        let CancelAlgoOrder { account, algo, client_algo_id, .. } = *command;
        self.check_account(account)?;
        let mut own = self.futures.algos.iter().filter(|(_, it)| it.request.account == account);
        let found = own.find(|(id, it)| match algo {
            AlgoId::NONE => it.request.client_algo_id == client_algo_id,
            _ => **id == algo,
        });
        let request = found.ok_or(UnknownOrder)?.1.request;
        require(
            client_algo_id.is_empty() || request.client_algo_id == client_algo_id,
            ClientOrderIdMismatch,
        )?;
        self.end_algos(AlgoStatus::Canceled, |it| *it == request);
        Ok(())
    }

    pub(super) fn cancel_all_algo_orders(&mut self, command: &CancelAllAlgoOrders) -> CheckResult {
        let CancelAllAlgoOrders { account, instrument, .. } = *command;
        self.check_contract(instrument, account)?;
        self.end_algos(AlgoStatus::Canceled, |it| {
            (it.account, it.instrument) == (account, instrument)
        });
        Ok(())
    }
}
