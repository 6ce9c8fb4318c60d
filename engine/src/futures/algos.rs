//! Algo orders: stops, take-profits and trailing stops on contracts (docs/internals/rules-futures.md §25).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::futures::check::{ContractDraft, check_fields, check_minimum_notional, check_numbers};
use crate::futures::reduce_only::reducible;
use crate::futures::state::{Algo, AlgoPhase, Holding};
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::order_manager::filters::check_price_grid;
use crate::order_manager::stops::Stops;
use crate::order_manager::trailing::TrailingStops;
use alloc::format;
use alloc::vec::Vec;
use protocol::command::ClientOrderId;
use protocol::futures::*;
use protocol::*;

/// The key of an algo order among the stops of a contract, which has no other stops.
pub(super) fn stop_key(algo: AlgoId) -> OrderId {
    OrderId(algo.0)
}

impl Market {
    /// The algo orders that watch this price: those that wait for their trigger price, and those that trail.
    pub(super) fn watchers(&mut self, price: WorkingType) -> (&mut Stops, &mut TrailingStops) {
        match (price, &mut self.contract) {
            (WorkingType::MarkPrice, Some(contract)) => {
                (&mut contract.stops, &mut contract.trailing)
            }
            _ => (&mut self.stops, &mut self.trailing),
        }
    }

    /// Before the first trade, the mark serves as the last price.
    fn watched_price(&self, price: WorkingType) -> Price {
        let last = self.last_trade.filter(|_| price == WorkingType::LastPrice);
        last.unwrap_or(self.contract().prices.mark)
    }

    /// Whether a triggered algo order may place its order despite its price protection.
    fn passes_price_protection(&self, algo: &AlgoRequest) -> bool {
        let mark = self.contract().prices.mark;
        let last =
            self.synthetic().map_or(self.watched_price(WorkingType::LastPrice), |it| it.price);
        let watched = if algo.working_type == WorkingType::MarkPrice { mark } else { last };
        let is_reached = algo.kind == AlgoKind::TrailingStopMarket
            || watched == algo.trigger_price
            || is_past_trigger(algo, watched);
        is_reached
            && Amount(last.0.abs_diff(mark.0).into())
                <= scaled(Amount(mark.0.into()), TRIGGER_PROTECT)
    }
}

impl Engine {
    pub(crate) fn new_algo_order(
        &mut self,
        new: &AlgoOrderWithOptions,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let request @ AlgoRequest { account, trigger_price, .. } = new.plain.request;
        let current = self.check_algo(new)?;
        self.futures.algos_accepted += 1;
        let algo = AlgoId(ALGO_ID_BASE.0 + self.futures.algos_accepted);
        let extreme = match new.is_restored {
            _ if request.kind != AlgoKind::TrailingStopMarket => None,
            true if !new.extreme.is_zero() => Some(new.extreme),
            _ => (trigger_price.is_zero() || trigger_price == current).then_some(current),
        };
        let phase = if extreme.is_some() { AlgoPhase::Trailing } else { AlgoPhase::Waiting };
        self.add_algo(AlgoAccepted { algo, request }, phase, extreme.unwrap_or_default());
        self.set_options(
            ContractOptionsSet { account, order: OrderId::NONE, algo, options: new.options },
            out,
        );
        out.emit(AlgoAccepted { algo, request });
        if extreme.is_some() && self.is_strict() {
            out.emit(AlgoActivated { account, algo });
        }
        Ok(())
    }

    /// Returns the current value of the price that it watches.
    fn check_algo(&self, command: &AlgoOrderWithOptions) -> Result<Price, RejectReason> {
        let (new, options, is_new) =
            (&command.plain.request, command.options, !command.is_restored);
        let market = self.check_sender(new.account, new.instrument, command.is_restored)?;
        let (trails, trigger) = (new.kind == AlgoKind::TrailingStopMarket, new.trigger_price);
        let may_close = matches!(new.kind, AlgoKind::StopMarket | AlgoKind::TakeProfitMarket);
        let combines = (!new.closes_position || (may_close && new.quantity.is_zero()))
            && (new.kind.is_limit() || !new.is_post_only)
            && (trails || new.callback_rate == 0);
        require(combines, RejectReason::UnsupportedCombination)?;
        let mut order = new.order(if new.closes_position { Quantity(1) } else { new.quantity });
        if options.price_match != PriceMatch::None && new.kind.is_limit() && new.price.is_zero() {
            order.price = trigger;
        }
        check_fields(&order, market)?;
        require(
            trigger.max(command.extreme) <= CONTRACT_PRICE_MAX && (trails || !trigger.is_zero()),
            RejectReason::InvalidStopPrice,
        )?;
        require(
            !trails || CALLBACK_RATES.contains(&new.callback_rate),
            RejectReason::InvalidCallbackRate,
        )?;
        if is_new {
            if !trigger.is_zero() {
                check_price_grid(market, trigger)?;
            }
            check_numbers(&order, new.closes_position, market)?;
        }
        let open = self.futures.account(new.account).algo_orders;
        require(open < ALGO_ORDERS_MAX, RejectReason::MaxNumAlgoOrders)?;
        self.check_position_side(new.account, new.position_side)?;
        let namesake = self.find_algo_named(new.account, &new.client_algo_id);
        require(namesake.is_none(), RejectReason::DuplicateClientOrderId)?;
        let current = market.watched_price(new.working_type);
        let holding = self.find_holding(new.account, new.instrument);
        if new.closes_position || options.ends_with_position {
            require(holding.is_some_and(|it| has_position_for(it, new)), RejectReason::NoPosition)?;
        }
        if command.is_restored {
            return Ok(current);
        }
        if new.closes_position && self.is_strict() {
            let mut others = holding
                .into_iter()
                .flat_map(|it| &it.algos)
                .map(|it| &self.futures.algos[it].request);
            let is_same =
                |it: &AlgoRequest| it.closes_position && (it.kind, it.side) == (new.kind, new.side);
            require(!others.any(is_same), RejectReason::DuplicateClosingOrder)?;
        } else if !new.only_reduces() {
            let price = [new.price, trigger].into_iter().find(|it| !it.is_zero());
            check_minimum_notional(price.unwrap_or(current), new.quantity, market)?;
        }
        let is_past = is_past_trigger(new, current);
        let is_due = !trigger.is_zero() && (is_past || (current == trigger && !trails));
        require(!is_due, RejectReason::WouldTriggerImmediately).map(|()| current)
    }

    /// Adds an open algo order. `extreme` matters only if it trails.
    pub(super) fn add_algo(&mut self, accepted: AlgoAccepted, phase: AlgoPhase, extreme: Price) {
        let AlgoAccepted { algo, request } = accepted;
        let AlgoRequest { account, instrument, side, kind, .. } = request;
        let holding = self.ensure_holding(account, instrument);
        self.futures.algos.insert(algo, Algo { request, holding, phase });
        self.futures.account_mut(account).algo_orders += 1;
        let ids = &mut self.futures.holding_mut(holding).algos;
        ids.insert(ids.partition_point(|other| *other < algo), algo);
        let (stops, trailing) = self.venue.market_mut(instrument).watchers(request.working_type);
        let (key, none) = (stop_key(algo), OrderIndex::NONE);
        match phase {
            AlgoPhase::Waiting => {
                stops.insert(kind.waits_for_rise(side), request.trigger_price, key, none)
            }
            AlgoPhase::Trailing => trailing.start(side, extreme, request.callback_rate, key, none),
            AlgoPhase::Due => self.futures.due.push_back(algo),
        }
    }

    fn remove_algo(&mut self, algo: AlgoId) -> Algo {
        let removed = self.futures.algos.remove(&algo).expect("the algo order is open");
        let AlgoRequest { account, instrument, side, kind, .. } = removed.request;
        self.futures.account_mut(account).algo_orders -= 1;
        self.futures.remove_options(OrderId::NONE, algo);
        self.futures.holding_mut(removed.holding).algos.retain(|other| *other != algo);
        let (stops, trailing) =
            self.venue.market_mut(instrument).watchers(removed.request.working_type);
        match removed.phase {
            AlgoPhase::Waiting => stops.remove(
                kind.waits_for_rise(side),
                removed.request.trigger_price,
                stop_key(algo),
            ),
            AlgoPhase::Trailing => {
                trailing.remove(side, removed.request.callback_rate, stop_key(algo))
            }
            AlgoPhase::Due => {
                let at = self.futures.due.iter().position(|other| *other == algo);
                self.futures.due.remove(at.expect("it is in the queue"));
            }
        }
        removed
    }

    /// Closes the algo orders with these ids.
    pub(super) fn close_algos(
        &mut self,
        algos: Vec<AlgoId>,
        status: AlgoStatus,
        out: &mut EventBuffer,
    ) {
        for algo in algos {
            let AlgoRequest { account, instrument, .. } = self.remove_algo(algo).request;
            let (order, reason) = (OrderId::NONE, RejectReason::NoChange);
            out.emit(AlgoChanged { algo, account, instrument, status, order, reason });
        }
    }

    fn algos_of(&self, account: AccountId) -> impl Iterator<Item = AlgoId> {
        self.futures.holdings_of(account).flat_map(|holding| holding.algos.iter().copied())
    }

    fn find_algo_named(&self, account: AccountId, name: &ClientOrderId) -> Option<AlgoId> {
        self.algos_of(account).find(|algo| self.futures.algos[algo].request.client_algo_id == *name)
    }

    pub(crate) fn cancel_algo_order(
        &mut self,
        cancel: &CancelAlgoOrder,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let (account, name) = (cancel.account, &cancel.client_algo_id);
        self.check_futures_account(account)?;
        let algo = match cancel.algo {
            AlgoId::NONE => self.find_algo_named(account, name).unwrap_or_default(),
            algo => algo,
        };
        let found = self.futures.algos.get(&algo).filter(|it| it.request.account == account);
        let request = &found.ok_or(RejectReason::UnknownOrder)?.request;
        require(
            name.is_empty() || request.client_algo_id == *name,
            RejectReason::ClientOrderIdMismatch,
        )?;
        self.close_algos(Vec::from([algo]), AlgoStatus::Canceled, out);
        Ok(())
    }

    pub(crate) fn cancel_all_algo_orders(
        &mut self,
        cancel: &CancelAllAlgoOrders,
        out: &mut EventBuffer,
    ) -> CheckResult {
        self.check_holder(cancel.account, cancel.instrument)?;
        let holding = self.find_holding(cancel.account, cancel.instrument);
        self.close_algos(
            holding.map(|it| it.algos.clone()).unwrap_or_default(),
            AlgoStatus::Canceled,
            out,
        );
        Ok(())
    }

    /// Expires the algo orders of an account, of a contract, of both or of the venue, by id.
    pub(crate) fn expire_algos(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        out: &mut EventBuffer,
    ) {
        let is_meant = |it: &AlgoRequest| {
            [AccountId::NONE, it.account].contains(&account)
                && [InstrumentId::NONE, it.instrument].contains(&instrument)
        };
        let meant = self.futures.algos.iter().filter(|(_, algo)| is_meant(&algo.request));
        self.close_algos(meant.map(|(id, _)| *id).collect(), AlgoStatus::Expired, out);
    }

    /// Expires the algo orders that were to close a position that is gone.
    #[inline(never)]
    pub(super) fn expire_closing_algos(&mut self, holding: u32, out: &mut EventBuffer) {
        let holding = self.futures.holding(holding);
        let is_over = |algo: &AlgoId| {
            let request = &self.futures.algos[algo].request;
            let needs_position = request.closes_position
                || self.futures.options_of(OrderId::NONE, *algo).ends_with_position;
            needs_position && !has_position_for(holding, request)
        };
        self.close_algos(
            holding.algos.iter().copied().filter(is_over).collect(),
            AlgoStatus::Expired,
            out,
        );
    }

    /// Queues the algo orders that this price triggers, by id, and starts those that it activates.
    pub(crate) fn collect_due_algos(
        &mut self,
        instrument: InstrumentId,
        watched: WorkingType,
        price: Price,
        out: &mut EventBuffer,
    ) {
        let (stops, trailing) = self.venue.market_mut(instrument).watchers(watched);
        let (mut due, mut activated) = (Vec::new(), Vec::new());
        trailing.follow(price, &mut due);
        stops.take_due(price, |key, index| {
            let algo = self.futures.algos.get_mut(&AlgoId(key.0)).expect("the algo order is open");
            if algo.request.kind == AlgoKind::TrailingStopMarket {
                algo.phase = AlgoPhase::Trailing;
                activated
                    .push(AlgoActivated { account: algo.request.account, algo: AlgoId(key.0) });
                trailing.start(algo.request.side, price, algo.request.callback_rate, key, index);
            } else {
                due.push((key, index));
            }
        });
        activated.sort_unstable_by_key(|it| it.algo);
        activated.into_iter().filter(|_| self.is_strict()).for_each(|it| out.emit(it));
        due.sort_unstable();
        for algo in due.into_iter().map(|(key, _)| AlgoId(key.0)) {
            self.futures.algos.get_mut(&algo).expect("the algo order is open").phase =
                AlgoPhase::Due;
            self.futures.due.push_back(algo);
        }
    }

    /// Runs the first queued algo order that need not wait. Returns false if there is none.
    pub(crate) fn run_next_algo(&mut self, out: &mut EventBuffer) -> bool {
        let may_run = |algo: &&AlgoId| {
            let request = &self.futures.algos[*algo].request;
            let (market, is_protected) =
                (self.market(request.instrument), request.protects_price && self.is_strict());
            market.rules.status == InstrumentStatus::Trading
                && (!is_protected || market.passes_price_protection(request))
        };
        let Some(&algo) = self.futures.due.iter().find(may_run) else { return false };
        let options = ContractOptions {
            ends_with_position: false,
            ..self.futures.options_of(OrderId::NONE, algo)
        };
        let Algo { request: fired, holding, .. } = self.remove_algo(algo);
        let AlgoRequest { account, instrument, position_side, closes_position, .. } = fired;
        let holding = self.futures.holding(holding);
        let size = reducible(holding, position_side, fired.side).min(Quantity::MAX.into());
        let mut request =
            fired.order(if closes_position { Quantity(size.0 as u64) } else { fired.quantity });
        if self.orders.find_by_client_id(holding.owner, &request.client_order_id).is_some() {
            request.client_order_id =
                ClientOrderId::new(&format!("algo-{algo}")).expect("20 digits fit");
        }
        let is_reduce_only = fired.only_reduces();
        let terms =
            ContractTerms { position_side, is_reduce_only, source: OrderSource::Algo, algo };
        let matched = self.with_matched_price(&request, options.price_match);
        let request = matched.unwrap_or(request);
        let draft =
            ContractDraft { closes_position, options, ..ContractDraft::new(&request, terms) };
        match matched.map_err(Into::into).and_then(|_| self.check_new_contract_order(&draft)) {
            Ok(checked) => {
                let (status, order) = (AlgoStatus::Triggered, self.last_order.next());
                out.emit(AlgoChanged {
                    algo,
                    account,
                    instrument,
                    status,
                    order,
                    reason: RejectReason::NoChange,
                });
                self.place_contract_order(&draft, checked, out);
            }
            Err(rejection) => {
                let (status, reason) = (AlgoStatus::Rejected, rejection.explain(out));
                out.emit(AlgoChanged {
                    algo,
                    account,
                    instrument,
                    status,
                    order: OrderId::NONE,
                    reason,
                });
            }
        }
        true
    }
}

fn has_position_for(holding: &Holding, algo: &AlgoRequest) -> bool {
    !reducible(holding, algo.position_side, algo.side).is_zero()
}

fn is_past_trigger(algo: &AlgoRequest, price: Price) -> bool {
    if algo.kind.waits_for_rise(algo.side) {
        price > algo.trigger_price
    } else {
        price < algo.trigger_price
    }
}
