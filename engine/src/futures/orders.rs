//! The lifecycle of orders on contracts: placing, modifying and closing them (docs/internals/rules-futures.md §23).

use super::check::check_minimum_notional;
use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::futures::check::{CheckedContractOrder, ContractDraft};
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::{Remaining, Taker};
use crate::matching::reference::times;
use crate::matching::slab::Order;
use crate::order_manager::cancel::OrderKey;
use crate::order_manager::extra::Extra;
use crate::order_manager::orders::Owner;
use protocol::command::{ClientOrderId, OrderRequest, OrderTerms};
use protocol::event::*;
use protocol::futures::*;
use protocol::*;

impl Engine {
    #[inline(always)]
    pub(crate) fn new_contract_order(
        &mut self,
        new: &NewContractOrder,
        options: ContractOptions,
        is_restored: bool,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let (mut request, position_side) = (&new.request, new.position_side);
        let matched;
        if options.price_match != PriceMatch::None {
            matched = self.with_matched_price(request, options.price_match)?;
            request = &matched;
        }
        let is_reduce_only = new.is_reduce_only || position_side.is_closed_by(request.side);
        let terms = ContractTerms { position_side, is_reduce_only, ..ContractTerms::PLAIN };
        let draft = ContractDraft { options, is_restored, ..ContractDraft::new(request, terms) };
        let checked = self.check_new_contract_order(&draft).map_err(|it| it.explain(out))?;
        match new.dry_run {
            true => out.emit(OrderTested { instrument: request.instrument }),
            false => self.place_contract_order(&draft, checked, out),
        }
        Ok(())
    }

    /// Places an order that has passed its checks.
    #[inline(always)]
    pub(super) fn place_contract_order(
        &mut self,
        draft: &ContractDraft<'_>,
        checked: CheckedContractOrder,
        out: &mut EventBuffer,
    ) {
        let CheckedContractOrder { owner, client_id_hash, quantity } = checked;
        let owner = owner.unwrap_or_else(|| self.add_contract_owner(Owner::of(draft.request)));
        if draft.options != ContractOptions::NONE {
            let (account, order) = (draft.request.account, self.last_order.next());
            self.set_options(
                ContractOptionsSet { account, order, algo: AlgoId::NONE, options: draft.options },
                out,
            );
        }
        let cut;
        let mut request = draft.request;
        if quantity != request.quantity {
            let order = self.last_order.next();
            out.emit(self.cut_of(owner, order, draft, [request.quantity, quantity]));
            cut = OrderRequest { quantity, ..*request };
            request = &cut;
        }
        let index = self.accept_contract_order(request, draft.terms, (owner, client_id_hash), out);
        let (time_in_force, stp_mode) = (request.time_in_force, request.stp_mode);
        self.run_contract_order(Taker { index, time_in_force, stp_mode }, out);
    }

    /// Creates the order and emits its acceptance.
    #[inline(always)]
    pub(super) fn accept_contract_order(
        &mut self,
        request: &OrderRequest,
        terms: ContractTerms,
        (owner, client_id_hash): (u32, u32),
        out: &mut EventBuffer,
    ) -> OrderIndex {
        let OrderRequest { account, instrument, kind, .. } = *request;
        self.last_order = self.last_order.next();
        let order = self.last_order;
        let index = self.orders.insert(order, owner, client_id_hash, request);
        self.orders.add_extra(index, Extra::of_contract(terms));
        self.venue.accounts[account.0 as usize].count(kind, OrderTerms::NONE, 1);
        if terms != ContractTerms::PLAIN {
            let holding = self.futures.holding_mut(self.orders.owned(owner).holding);
            holding.reduce_only_orders += u32::from(terms.is_reduce_only);
            out.emit(ContractTermsSet { order, account, instrument, terms });
        }
        let execution = self.venue.market_mut(instrument).next_execution();
        out.emit(OrderAccepted { order, execution, request: *request });
        index
    }

    /// Matches an order, rests or expires what remains, and cuts the account's reduce-only orders.
    #[inline(always)]
    fn run_contract_order(&mut self, taker: Taker, out: &mut EventBuffer) {
        let index = taker.index;
        let Order { instrument, owner, side, kind, price, .. } = *self.orders.get(index);
        let is_reached = || self.market(instrument).is_reached_by(side, price);
        if !kind.is_limit() {
            self.run_market_order(taker, out);
        } else if !is_reached() || self.match_contract_order(taker, out) {
            match taker.time_in_force {
                TimeInForce::Gtc => {
                    let remaining = self.orders.get(index).remaining;
                    let market = self.venue.market_mut(instrument);
                    let level = market.book.insert(&mut self.orders.slab, index, remaining);
                    out.emit(market.book_changed(side, level));
                    self.count_open(index, remaining);
                }
                _ => self.expire(index, CloseReason::ImmediateOrCancel, out),
            }
        }
        let holding = self.orders.owned(owner).holding;
        if self.futures.holding(holding).reduce_only_orders > 0 {
            self.cut_reduce_only_orders(holding, out);
        }
    }

    /// A MARKET order is matched as a limit order at the contract's take bound.
    #[inline(never)]
    fn run_market_order(&mut self, taker: Taker, out: &mut EventBuffer) {
        let Order { instrument, side, .. } = *self.orders.get(taker.index);
        let contract = self.contract(instrument);
        let (mark, bound) = (contract.prices.mark, u64::from(contract.definition().take_bound));
        let limit = match (side, bound) {
            (Side::Buy, 0) => Price::MAX,
            (Side::Sell, 0) => Price(1),
            (Side::Buy, _) => times(mark, SCALE + bound),
            (Side::Sell, _) => Price(mark.0 - times(mark, bound).0),
        };
        let order = self.orders.slab.get_mut(taker.index);
        (order.kind, order.price) = (OrderKind::Limit, limit);
        if self.match_contract_order(Taker { time_in_force: TimeInForce::Ioc, ..taker }, out) {
            let reason = match self.market(instrument).best_price(side.opposite()) {
                Some(_) => CloseReason::PriceRange,
                None => CloseReason::NoLiquidity,
            };
            self.expire(taker.index, reason, out);
        }
    }

    /// Returns whether the order is still open.
    #[inline(never)]
    pub(super) fn match_contract_order(&mut self, taker: Taker, out: &mut EventBuffer) -> bool {
        let Order { instrument, remaining, .. } = *self.orders.get(taker.index);
        let unfilled = Remaining::Base { remaining };
        match self.market(instrument).synthetic() {
            None => self.match_order(taker, unfilled, out),
            Some(_) => self.match_with_synthetic_book(taker, unfilled, out),
        }
    }

    /// Makes an order count with this resting quantity in its position's open notionals.
    #[inline(always)]
    pub(super) fn count_open(&mut self, index: OrderIndex, resting: Quantity) {
        let Order { owner, side, price, .. } = *self.orders.get(index);
        let holding = self.orders.owned(owner).holding;
        let extra = self.orders.extra_mut(index).expect("an order on a contract has an extra");
        let counts = |it: &ContractTerms| !it.is_reduce_only && it.source != OrderSource::Mirror;
        let Some(terms) = extra.contract.filter(counts) else { return };
        let counted = notional(price, resting);
        let open = &mut self.futures.holding_mut(holding).open[terms.position_side as usize];
        open[side as usize] += counted - core::mem::replace(&mut extra.counted, counted);
    }

    #[inline]
    pub(super) fn contract_terms(&self, index: OrderIndex) -> ContractTerms {
        self.orders.extra(index).and_then(|it| it.contract).expect("it is an order on a contract")
    }

    /// Called just before a filled or closed order on a contract is removed.
    #[inline]
    pub(crate) fn release_contract_order(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        self.count_open(index, Quantity::ZERO);
        let ContractTerms { is_reduce_only, algo, .. } = self.contract_terms(index);
        let Order { id: order, account, instrument, owner, .. } = *self.orders.get(index);
        if !self.futures.options.is_empty() {
            self.futures.remove_options(order, AlgoId::NONE);
        }
        if is_reduce_only {
            self.futures.holding_mut(self.orders.owned(owner).holding).reduce_only_orders -= 1;
        }
        if algo != AlgoId::NONE {
            let (status, reason) = (AlgoStatus::Finished, RejectReason::NoChange);
            out.emit(AlgoChanged { algo, account, instrument, status, order, reason });
        }
    }

    pub(crate) fn modify_contract_order(
        &mut self,
        command: &ModificationWithOptions,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let ModificationWithOptions { plain: ref modify, price_match, modify_id, .. } = *command;
        let ModifyContractOrder { account, instrument, order, side, price, quantity, .. } = *modify;
        self.check_contract_identity(account, instrument)?;
        let client_order_id = &modify.client_order_id;
        let index = self.find_order(OrderKey { account, instrument, order, client_order_id })?;
        let (before, consumed) = (*self.orders.get(index), self.orders.consumed(index));
        require(
            before.side == side && !self.is_mirrored(index),
            RejectReason::UnsupportedCombination,
        )?;
        require(!quantity.is_zero(), RejectReason::InvalidQuantity)?;
        let terms = self.contract_terms(index);
        require(terms.is_reduce_only || !command.is_reduce_only, RejectReason::NotReduceOnly)?;
        let requested = OrderRequest { price, quantity, ..self.orders.request(index) };
        let request @ OrderRequest { price, .. } =
            self.with_matched_price(&requested, price_match)?;
        let is_same = price == before.price && quantity.0 == before.remaining.0 + consumed.0;
        require(!is_same, RejectReason::NoChange)?;
        if quantity <= consumed {
            return self.cancel(index, CancelRestrictions::None, ClientOrderId::EMPTY, out);
        }
        let draft = ContractDraft { replaces: Some(index), ..ContractDraft::new(&request, terms) };
        let open = self.check_contract_order(&draft).map_err(|it| it.explain(out))?.quantity;
        if self.is_strict() && !command.is_reduce_only {
            check_minimum_notional(price, quantity, self.market(instrument))?;
        }
        let takes = self.market(instrument).is_reached_in_place_of(&before, price);
        if takes && before.kind == OrderKind::LimitMaker {
            return self.cancel(index, CancelRestrictions::None, ClientOrderId::EMPTY, out);
        }
        let (order, wanted) = (before.id, Quantity(quantity.0 - consumed.0));
        let options =
            ContractOptions { price_match, ..self.futures.options_of(order, AlgoId::NONE) };
        self.set_options(ContractOptionsSet { account, order, algo: AlgoId::NONE, options }, out);
        if command.has_modify_id {
            out.emit(ModifyIdSet { order, modify_id });
        }
        if open != wanted {
            out.emit(self.cut_of(before.owner, order, &draft, [wanted, open]));
        }
        self.count_open(index, Quantity::ZERO);
        let market = self.venue.market_mut(instrument);
        out.emit(OrderReplaced {
            order,
            account,
            instrument,
            execution: market.next_execution(),
            price,
            quantity: Quantity(open.0 + consumed.0),
            price_before: before.price,
        });
        let level = market.book.remove(&mut self.orders.slab, index, before.remaining);
        out.emit(market.book_changed(side, level));
        self.orders.set_remaining(index, open).price = price;
        self.run_contract_order(Taker::of(&self.orders, index), out);
        Ok(())
    }

    /// Closes all orders of a holding, by id.
    pub(super) fn close_orders_of(
        &mut self,
        holding: u32,
        (status, reason): (OrderStatus, CloseReason),
        out: &mut EventBuffer,
    ) {
        for index in self.orders.of_owner(self.futures.holding(holding).owner) {
            if !self.is_mirrored(index) {
                self.close(index, Amount::ZERO, status, reason, ClientOrderId::EMPTY, out);
            }
        }
    }

    pub(crate) fn set_countdown(
        &mut self,
        set: &SetCountdown,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let SetCountdown { account, instrument, duration_ms, .. } = *set;
        self.check_holder(account, instrument)?;
        let until = match duration_ms {
            0 => Stamp::NEVER,
            _ => Stamp(self.now.0.saturating_add(duration_ms.saturating_mul(MILLISECOND_NS))),
        };
        self.schedule_countdown(account, instrument, until);
        out.emit(CountdownSet { account, instrument, until });
        Ok(())
    }

    pub(super) fn schedule_countdown(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        until: Stamp,
    ) {
        let holding = self.ensure_holding(account, instrument);
        let before = core::mem::replace(&mut self.futures.holding_mut(holding).countdown, until);
        self.futures.countdowns.remove(&(before, account, instrument));
        if until != Stamp::NEVER {
            self.futures.countdowns.insert((until, account, instrument));
        }
    }

    /// Cancels the orders whose countdown has ended.
    pub(super) fn end_countdowns(&mut self, out: &mut EventBuffer) {
        while let Some(&(until, account, instrument)) = self.futures.countdowns.first()
            && until <= self.now
        {
            self.schedule_countdown(account, instrument, Stamp::NEVER);
            out.emit(CountdownSet { account, instrument, until: Stamp::NEVER });
            let holding = self.ensure_holding(account, instrument);
            self.close_orders_of(holding, (OrderStatus::Canceled, CloseReason::Countdown), out);
        }
    }
}
