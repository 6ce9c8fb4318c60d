//! Placement of orders: acceptance, matching, resting and triggering (docs/internals/rules.md §4 and 8).

use crate::engine::{CheckResult, Engine, RULES_VALUE, require};
use crate::event_buffer::EventBuffer;
use crate::matching::book::Level;
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::{Remaining, Taker};
use crate::matching::slab::{Order, Phase, cost, with_commission};
use crate::order_manager::check::{CheckedOrder, is_usual};
use crate::order_manager::draft::Draft;
use crate::order_manager::extra::Extra;
use crate::order_manager::orders::Owner;
use crate::order_manager::risk::DailyVolume;
use crate::order_manager::table::NONE;
use protocol::command::*;
use protocol::event::*;
use protocol::*;

/// Whether the order would rest without matching anything.
#[inline(always)]
fn rests_at_once(request: &OrderRequest, market: &Market) -> bool {
    request.kind.is_limit()
        && request.time_in_force.may_rest()
        && !market.is_reached_by(request.side, request.price)
}

impl Engine {
    #[inline(always)]
    pub(crate) fn new_order(&mut self, new: &NewOrder, out: &mut EventBuffer) -> CheckResult {
        let draft = Draft::new(&new.request, OrderTerms::NONE);
        if !new.dry_run
            && let Some(market) = self.venue.market(new.request.instrument)
            && !self.charges_in_quote(market)
            && is_usual(&draft, market)
            && !self.may_sell_short(new.request.account)
        {
            // The same steps as below. On this fast path the compiler can remove most of them.
            let checked = self.check_usual(&draft, market)?;
            self.place(&draft, checked, out);
            return Ok(());
        }
        self.any_order(&new.request, &OrderTerms::NONE, None, new.dry_run, out)
    }

    pub(crate) fn new_order_with_terms(
        &mut self,
        new: &NewOrderWithTerms,
        out: &mut EventBuffer,
    ) -> CheckResult {
        self.any_order(&new.request, &new.terms, None, new.dry_run, out)
    }

    pub(crate) fn new_order_with_details(
        &mut self,
        new: &NewOrderWithDetails,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let NewOrderWithDetails { plain, details, is_restored } = new;
        if *is_restored {
            return self.restore_order(plain, Some(details), out);
        }
        self.any_order(&plain.request, &plain.terms, Some(details), plain.dry_run, out)
    }

    #[cold]
    pub(crate) fn restore_order(
        &mut self,
        new: &NewOrderWithTerms,
        details: Option<&OrderDetails>,
        out: &mut EventBuffer,
    ) -> CheckResult {
        use protocol::instrument::filter::{
            MIN_NOTIONAL, NOTIONAL, PERCENT_PRICE, PERCENT_PRICE_BY_SIDE,
        };
        let instrument = new.request.instrument;
        let definition =
            *self.venue.market(instrument).ok_or(RejectReason::UnknownInstrument)?.definition();
        require(!new.dry_run, RejectReason::UnsupportedCombination)?;
        let mut draft = Draft { details, is_restored: true, ..Draft::new(&new.request, new.terms) };
        let mut relaxed = definition;
        relaxed.filters.present &= !(MIN_NOTIONAL | NOTIONAL);
        // In an auction, the other two limit what a market order may pay.
        if new.request.kind.is_limit() {
            relaxed.filters.present &= !(PERCENT_PRICE | PERCENT_PRICE_BY_SIDE);
        }
        self.venue.market_mut(instrument).define(&relaxed);
        let checked = self.check(&mut draft);
        self.venue.market_mut(instrument).define(&definition);
        self.place_any(&draft, checked?, out);
        Ok(())
    }

    #[inline(never)]
    fn any_order(
        &mut self,
        request: &OrderRequest,
        terms: &OrderTerms,
        details: Option<&OrderDetails>,
        dry_run: bool,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let mut draft = Draft { details, ..Draft::new(request, *terms) };
        if dry_run {
            return self.test_order(&mut draft, out);
        }
        let checked = self.check(&mut draft)?;
        self.place_any(&draft, checked, out);
        Ok(())
    }

    /// Validates a test order (`order/test`).
    #[cold]
    fn test_order(&self, draft: &mut Draft<'_>, out: &mut EventBuffer) -> CheckResult {
        match self.rules >= RULES_VALUE {
            true => self.check_test_order(draft)?,
            false => drop(self.check(draft)?),
        }
        out.emit(OrderTested { instrument: draft.request.instrument });
        Ok(())
    }

    /// Places an order that has passed its checks, also a short seller's.
    #[inline(always)]
    pub(crate) fn place_any(
        &mut self,
        draft: &Draft<'_>,
        checked: CheckedOrder,
        out: &mut EventBuffer,
    ) {
        let order = self.last_order.next();
        self.place(draft, checked, out);
        self.recount_if_open(order);
    }

    #[inline(always)]
    fn place(&mut self, draft: &Draft<'_>, checked: CheckedOrder, out: &mut EventBuffer) {
        let request = draft.request;
        let loan = checked.funds.loan;
        self.lend_for_order(request.account, request.instrument, request.side, loan, out);
        let market = self.venue.market_mut(request.instrument);
        if draft.has_options
            || market.is_collecting()
            || request.time_in_force == TimeInForce::AtClose
        {
            let index = self.accept(&{ *draft }, checked.owner, OrderListId::NONE, out);
            self.hold_and_begin(index, out);
            return;
        }
        let owner = checked.owner.unwrap_or_else(|| self.add_owner(Owner::of(request)));
        self.last_order = self.last_order.next();
        let order = self.last_order;
        let index = self.orders.insert(order, owner, checked.client_id_hash, request);
        if draft.reserved_rate.is_some() || draft.details.is_some() {
            let extra = Extra::of_draft(draft, OrderListId::NONE);
            self.orders.add_extra(index, Extra { held: checked.funds.hold, ..extra });
            self.add_details(index, draft.details, out);
        }
        self.venue.accounts[request.account.0 as usize].count(request.kind, OrderTerms::NONE, 1);
        let market = self.venue.market_mut(request.instrument);
        out.emit(OrderAccepted { order, execution: market.next_execution(), request: *request });
        debug_assert!(
            self.orders.held(index) == checked.funds.hold,
            "order {order} holds another amount"
        );
        if !checked.funds.hold.is_zero() {
            out.emit(self.ledger.hold(self.orders.get(index).paying, checked.funds.hold));
        }
        if request.kind.is_contingent() {
            self.wait(index);
        } else if rests_at_once(request, market) {
            let level = market.book.insert(&mut self.orders.slab, index, request.quantity);
            out.emit(market.book_changed(request.side, level));
        } else {
            let (time_in_force, stp_mode) = (request.time_in_force, request.stp_mode);
            let unfilled = match request.quantity_unit {
                QuantityUnit::Quote if self.rules >= RULES_VALUE => {
                    Remaining::FittedQuantity(checked.funds.fitted)
                }
                _ => Remaining::of_request(request, market),
            };
            self.run(Taker { index, time_in_force, stp_mode }, unfilled, out);
        }
    }

    /// Creates the order and emits its acceptance.
    #[cold]
    pub(crate) fn accept(
        &mut self,
        draft: &Draft<'_>,
        owner: Option<u32>,
        list: OrderListId,
        out: &mut EventBuffer,
    ) -> OrderIndex {
        let request = draft.request;
        let owner = owner.unwrap_or_else(|| self.add_owner(Owner::of(request)));
        self.last_order = self.last_order.next();
        let order = self.last_order;
        let client_id_hash =
            self.orders.client_id_hash(Owner::of(request), &request.client_order_id);
        let index = self.orders.insert(order, owner, client_id_hash, request);
        self.venue.accounts[request.account.0 as usize].count(request.kind, draft.terms, 1);
        let execution = self.venue.market_mut(request.instrument).next_execution();
        if !draft.has_options && list == OrderListId::NONE {
            let market = self.venue.market_mut(request.instrument);
            if draft.is_market_in_auction(market.rules.status) {
                self.accept_collected(index, draft);
            } else if draft.reserved_rate.is_some() || draft.details.is_some() {
                self.orders.add_extra(index, Extra::of_draft(draft, list));
            }
            self.add_details(index, draft.details, out);
            out.emit(OrderAccepted { order, execution, request: *request });
        } else {
            let mut event = OrderAcceptedWithTerms {
                order,
                execution,
                request: *request,
                terms: draft.terms,
                pegged_price: Price::ZERO,
                list,
                is_pending: draft.is_pending,
            };
            self.accept_extra(index, draft, list, &mut event);
            self.add_details(index, draft.details, out);
            out.emit(event);
        }
        index
    }

    #[inline(always)]
    fn add_details(
        &mut self,
        index: OrderIndex,
        details: Option<&OrderDetails>,
        out: &mut EventBuffer,
    ) {
        if let Some(details) = details {
            self.orders.set_details(index, details);
            out.emit(OrderDetailsSet { order: self.orders.get(index).id, details: *details });
        }
    }

    /// Gives a market order in an auction its upper price, from which its hold is computed.
    #[cold]
    fn accept_collected(&mut self, index: OrderIndex, draft: &Draft<'_>) {
        let extra = Extra::of_draft(draft, OrderListId::NONE);
        self.orders.add_extra(index, Extra { is_funded: true, ..extra });
        self.orders.slab.get_mut(index).price = draft.price;
    }

    #[cold]
    fn accept_extra(
        &mut self,
        index: OrderIndex,
        draft: &Draft<'_>,
        list: OrderListId,
        event: &mut OrderAcceptedWithTerms,
    ) {
        self.orders.add_extra(index, Extra::of_draft(draft, list));
        let order = self.orders.slab.get_mut(index);
        order.price = draft.price;
        if draft.is_pending {
            order.phase = Phase::Pending;
        } else if draft.is_pegged() && !draft.request.kind.is_contingent() {
            event.pegged_price = draft.price;
        }
    }

    /// Adds an owner, and creates its base and quote balances.
    #[cold]
    pub(crate) fn add_owner(&mut self, owner: Owner) -> u32 {
        let market = self.venue.market_mut(owner.instrument);
        if market.contract.is_some() {
            return self.add_contract_owner(owner);
        }
        let [base, quote] =
            [market.base, market.quote].map(|asset| self.ledger.row(owner.account, asset));
        let added = self.orders.add_owner(owner, base, quote);
        if market.day().is_some() {
            self.orders.owned_mut(added).traded.day = DailyVolume::TRADING_DAY;
        }
        for asset in [market.base, market.quote] {
            self.track_stock(owner.account, asset);
        }
        added
    }

    #[cold]
    pub(crate) fn hold_and_begin(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        // Nothing is held yet, unless a working order has paid for this one.
        let held = self.orders.extra(index).map_or(Amount::ZERO, |extra| extra.held);
        if self.update_hold(index, held) {
            self.emit_paying_balance(index, out);
        }
        self.begin(index, out);
    }

    /// Starts an order: it waits for its trigger or the close, joins an auction, or is matched.
    #[cold]
    pub(crate) fn begin(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let Order { id, instrument, kind, phase, .. } = *self.orders.get(index);
        assert!(phase == Phase::Running, "order {id} begins, but is {phase:?}");
        if kind.is_contingent() {
            self.wait(index);
            return self.recount_order(index);
        }
        self.recount_order(index);
        if self.orders.cold(index).time_in_force == TimeInForce::AtClose {
            self.await_close(index, out);
        } else if self.venue.market_mut(instrument).is_collecting() {
            self.join_auction(index);
        } else {
            let request = self.orders.request(index);
            let unfilled = match request.quantity_unit {
                QuantityUnit::Base => {
                    Remaining::Base { remaining: self.orders.get(index).remaining }
                }
                QuantityUnit::Quote => {
                    Remaining::of_request(&request, self.venue.market_mut(instrument))
                }
            };
            self.run(Taker::of(&self.orders, index), unfilled, out);
        }
    }

    /// Makes a contingent order wait for its stop price, or start trailing at once.
    #[cold]
    fn wait(&mut self, index: OrderIndex) {
        let Order { id, instrument, side, kind, .. } = *self.orders.get(index);
        let stop_price = self.orders.cold(index).stop_price;
        let delta = self.orders.extra(index).map_or(0, |extra| extra.terms.trailing_delta);
        let market = self.venue.market_mut(instrument);
        if !stop_price.is_zero() {
            market.stops.insert(kind.fires_on_rise(side), stop_price, id, index);
            self.orders.slab.get_mut(index).phase = Phase::Waiting;
            return;
        }
        match market.last_trade {
            Some(last) => market.trailing.start(side, last, delta, id, index),
            None => market.trailing.wait(id, index),
        }
        self.orders.start_trailing(index);
    }

    /// Matches an order, then rests or expires what remains.
    #[inline(never)]
    pub(crate) fn run(&mut self, taker: Taker, unfilled: Remaining, out: &mut EventBuffer) {
        let Taker { index, time_in_force, .. } = taker;
        if time_in_force == TimeInForce::Fok && !self.is_fillable(taker) {
            self.expire(index, CloseReason::FillOrKill, out);
            return;
        }
        let is_open = match self.venue.market_mut(self.orders.get(index).instrument).synthetic() {
            None => self.match_order(taker, unfilled, out),
            Some(_) => self.match_with_synthetic_book(taker, unfilled, out),
        };
        if !is_open {
            return;
        }
        let Order { instrument, side, kind, .. } = *self.orders.get(index);
        if !kind.is_limit() {
            self.expire(index, CloseReason::NoLiquidity, out);
        } else if !time_in_force.may_rest() {
            self.expire(index, CloseReason::ImmediateOrCancel, out);
        } else {
            let level = self.rest(index);
            let market = self.venue.market_mut(instrument);
            assert!(!market.book.is_crossed(), "a run leaves the book of {} crossed", market.id);
            out.emit(market.book_changed(side, level));
        }
    }

    /// Adds the order to its level of the book.
    #[inline]
    pub(crate) fn rest(&mut self, index: OrderIndex) -> Level {
        if self.orders.get(index).extra != NONE {
            self.show_part(index);
        }
        let shown = self.orders.shown(index);
        let instrument = self.orders.get(index).instrument;
        self.venue.market_mut(instrument).book.insert(&mut self.orders.slab, index, shown)
    }

    #[cold]
    fn show_part(&mut self, index: OrderIndex) {
        let Order { id, instrument, remaining, .. } = *self.orders.get(index);
        if let Some(extra) = self.orders.extra_mut(index).filter(|extra| extra.is_iceberg()) {
            extra.shown = extra.terms.iceberg.min(remaining);
            self.venue.market_mut(instrument).icebergs.insert(id, index);
        }
    }

    /// Runs an order whose stop price was reached (§8).
    pub(crate) fn trigger(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let order = self.orders.slab.get_mut(index);
        assert!(order.phase == Phase::Due, "order {} is {:?}, not due", order.id, order.phase);
        order.phase = Phase::Running;
        let Order { id, account, instrument, side, kind, extra, .. } = *order;
        let execution = self.venue.market_mut(instrument).next_execution();
        self.orders.start_working(index);
        out.emit(OrderTriggered { order: id, account, instrument, execution });
        if extra != NONE {
            self.expire_other_of_pair(index, out);
            if self.may_sell_short(account) {
                self.recount_order(index);
                self.note_closing_fill(index);
            }
            if !self.resolve_peg(index, out) {
                return;
            }
        }
        if side == Side::Buy && !kind.is_limit() {
            while !self.fund_triggered_order(index, self.cost_at_market(index), out) {
                if !self.reduce_to_cover(index, out) {
                    return self.reject(index, RejectReason::InsufficientBalance, out);
                }
            }
        }
        let unfilled = Remaining::Base { remaining: self.orders.get(index).remaining };
        self.run(Taker::of(&self.orders, index), unfilled, out);
    }

    /// What a triggered market buy would pay now, with its commission.
    fn cost_at_market(&self, index: OrderIndex) -> Amount {
        let order = self.orders.get(index);
        let unfilled = Remaining::Base { remaining: order.remaining };
        let plan = self.plan(&self.orders.request(index), unfilled);
        with_commission(plan.pays, self.orders.reserved_rate(order))
    }

    /// Resolves the price of a triggered pegged order (§8). Returns whether it is still open.
    #[cold]
    fn resolve_peg(&mut self, index: OrderIndex, out: &mut EventBuffer) -> bool {
        let Some(extra) = self.orders.extra(index).copied().filter(Extra::is_pegged) else {
            return true;
        };
        let Order { id, account, instrument, side, remaining, .. } = *self.orders.get(index);
        let market = self.venue.market_mut(instrument);
        let Some(price) = market.peg(side, &extra.terms) else {
            self.reject(index, RejectReason::NoPegPrice, out);
            return false;
        };
        out.emit(OrderPegged { order: id, account, instrument, price });
        let request = OrderRequest { quantity: remaining, ..self.orders.request(index) };
        let reserved_rate = extra.reserved_rate;
        let draft = Draft { price, reserved_rate, ..Draft::new(&request, extra.terms) };
        if let Err(reason) = self.check_late(&draft, true) {
            self.reject(index, reason, out);
            return false;
        }
        let more = |engine: &Engine| {
            let value = cost(side, price, engine.orders.get(index).remaining);
            with_commission(value, reserved_rate) - engine.orders.held(index)
        };
        while !self.fund_triggered_order(index, more(self), out) {
            if !self.reduce_to_cover(index, out) {
                self.reject(index, RejectReason::InsufficientBalance, out);
                return false;
            }
        }
        self.orders.slab.get_mut(index).price = price;
        if self.update_hold(index, self.orders.held(index)) {
            self.emit_paying_balance(index, out);
        }
        true
    }
}
