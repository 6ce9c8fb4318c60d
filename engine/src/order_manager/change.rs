//! Changes to open orders: amend, replace and cancel-replace (docs/internals/rules.md §7).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::book::Level;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::{Remaining, Taker};
use crate::matching::slab::{Order, Phase, cost, with_commission};
use crate::order_manager::cancel::OrderKey;
use crate::order_manager::closed_client_ids::ClientIdKey;
use crate::order_manager::draft::Draft;
use crate::order_manager::filters::{check_iceberg_parts, check_lots, check_price_grid, has_value};
use crate::order_manager::lists::OrderList;
use crate::order_manager::orders::Owner;
use crate::order_manager::table::NONE;
use crate::short_sales::margin::PlannedOrder;
use core::hint::cold_path;
use protocol::command::*;
use protocol::event::*;
use protocol::instrument::{filter, flag};
use protocol::short_sales::own_price;
use protocol::*;

/// A quantity change whose events have not been emitted yet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct QuantityChange {
    index: OrderIndex,
    id: OrderId,
    held: Amount,
    quantity: Quantity,
    quantity_before: Quantity,
    /// Its level, if it rests.
    level: Option<Level>,
    client_order_id_before: ClientOrderId,
    pub(super) client_order_id_after: ClientOrderId,
}

/// The values computed while checking a replace.
pub(super) struct Replacement {
    price: Price,
    /// The new open quantity.
    quantity: Quantity,
    /// The order's new total quantity, including what was executed or prevented.
    total: Quantity,
    /// The new hold, and its increase over the current one.
    needed: Amount,
    more: Amount,
    /// What the account borrows before the change.
    pub(super) loan: Amount,
    /// It will trade.
    takes: bool,
}

impl Engine {
    pub(crate) fn cancel_replace(
        &mut self,
        replace: &CancelReplace,
        details: Option<&OrderDetails>,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let new = &replace.request;
        let mut draft = Draft { details, ..Draft::new(new, replace.terms) };
        let market = self.check_identity(new.account, new.instrument)?;
        if market.rules.flags & flag::CANCEL_REPLACE == 0 {
            return Err(RejectReason::CancelReplaceNotSupported);
        }
        let owner = self.orders.find_owner(Owner::of(new));
        self.check_request(&mut draft, owner, market)?;
        let name = OrderKey {
            account: new.account,
            instrument: new.instrument,
            order: replace.cancel_order,
            client_order_id: &replace.cancel_original_client_order_id,
        };
        let mut has_same_client_id = false;
        let canceled = self.find_order(name).and_then(|index| {
            has_same_client_id = self.orders.cold(index).client_order_id == new.client_order_id;
            self.cancel(index, replace.restrictions, replace.cancel_client_order_id, out)
        });
        if let Err(reason) = canceled {
            out.emit(CommandRefused { part: CommandPart::Cancel, reason });
            if replace.mode == CancelReplaceMode::StopOnFailure {
                return Ok(());
            }
        }
        // The new order may reuse the client order id of the one that it replaces.
        let frees_client_id =
            has_same_client_id && canceled.is_ok() && self.closed_client_ids.is_enabled();
        let hash = self.orders.client_id_hash(Owner::of(new), &new.client_order_id);
        let name =
            ClientIdKey { owner: Owner::of(new), hash, text: &new.client_order_id, is_list: false };
        if frees_client_id {
            self.closed_client_ids.free(&name);
        }
        let market = self.venue.market(new.instrument).expect("the instrument was checked");
        match self.check_state::<true>(&draft, owner, market) {
            Ok(checked) => self.place_any(&draft, checked, out),
            Err(reason) => {
                out.emit(CommandRefused { part: CommandPart::New, reason });
                if canceled.is_ok() && self.rules >= rules::RULES_BNB {
                    out.emit(ReplacementRejected { request: *new, terms: replace.terms, reason });
                }
                if frees_client_id {
                    self.closed_client_ids.reserve(&name, self.now);
                }
            }
        }
        Ok(())
    }

    pub(crate) fn amend_order(&mut self, amend: &AmendOrder, out: &mut EventBuffer) -> CheckResult {
        let index = self.find_order(OrderKey {
            account: amend.account,
            instrument: amend.instrument,
            order: amend.order,
            client_order_id: &amend.client_order_id,
        })?;
        self.check_amend(index, amend)?;
        self.amend(index, amend.quantity, amend.new_client_order_id, out);
        Ok(())
    }

    /// Reduces an order to this total quantity, and gives it this client order id.
    pub(crate) fn amend(
        &mut self,
        index: OrderIndex,
        quantity: Quantity,
        name: ClientOrderId,
        out: &mut EventBuffer,
    ) {
        // Amending one of a pair amends both (order_amend_keep_priority.md).
        let other = self.other_of_pair(index);
        let mut amended = self.reduce_to(index, quantity);
        let other = other.map(|other| self.reduce_to(other, quantity));
        self.rename(index, name);
        amended.client_order_id_after = name;
        self.emit_amended(&amended, out);
        if let Some(other) = other.filter(|other| self.orders.find(other.id) == Some(other.index)) {
            self.emit_amended(&other, out);
        }
    }

    /// Gives the order a client order id, and reserves the one that it had (docs/internals/rules.md §14).
    pub(super) fn rename(&mut self, index: OrderIndex, name: ClientOrderId) {
        if self.closed_client_ids.is_enabled() && self.orders.cold(index).client_order_id != name {
            self.reserve_client_id(index);
        }
        self.orders.set_client_order_id(index, name);
        let named = self.orders.find_by_client_id(self.orders.get(index).owner, &name);
        assert!(named == Some(index), "{named:?} has the new name of {index:?}");
    }

    fn check_amend(&self, index: OrderIndex, amend: &AmendOrder) -> CheckResult {
        let order = self.orders.get(index);
        let market = self.venue.market(amend.instrument).expect("the order's instrument exists");
        if market.rules.flags & flag::AMEND == 0 {
            return Err(RejectReason::AmendNotSupported);
        }
        if amend.new_client_order_id.is_empty() {
            return Err(RejectReason::InvalidClientOrderId);
        }
        if amend.quantity.is_zero() || !amend.quantity.is_valid() {
            return Err(RejectReason::InvalidQuantity);
        }
        let pays = |list: &OrderList| list.kind.pays();
        if order.phase == Phase::Pending && self.list_of(index).is_some_and(pays) {
            return Err(RejectReason::PendingAmend);
        }
        let quantity = Quantity(order.remaining.0 + self.orders.consumed(index).0);
        if amend.quantity > quantity {
            return Err(RejectReason::QuantityIncrease);
        }
        if amend.quantity == quantity {
            return Err(RejectReason::NoChange);
        }
        self.check_amend_count(index)?;
        let Order { kind, price, .. } = *order;
        let iceberg = self.orders.extra(index).map_or(Quantity::ZERO, |extra| extra.terms.iceberg);
        check_lots(kind, amend.quantity, iceberg, market)?;
        if kind.is_limit() {
            let pegged = self.orders.extra(index).filter(|extra| extra.is_pegged());
            let named = pegged.map_or(price, |extra| extra.requested_price);
            let other = Some(price).filter(|price| *price != named);
            // A pegged order without any price yet is checked when it gets one.
            let prices = [named].into_iter().chain(other).filter(|price| !price.is_zero());
            self.check_value(prices.clone(), amend.quantity, iceberg)?;
            self.check_notional(kind, QuantityUnit::Base, prices, amend.quantity, market)?;
        }
        self.check_new_client_id(index, &amend.new_client_order_id)
    }

    pub(super) fn check_amend_count(&self, index: OrderIndex) -> CheckResult {
        let instrument = self.orders.get(index).instrument;
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        let amends_max = market.definition().filters.max_num_order_amends;
        let is_limited = market.rules.has(filter::MAX_NUM_ORDER_AMENDS) && amends_max != 0;
        let fits = !is_limited || self.orders.cold(index).amends < amends_max;
        require(fits, RejectReason::TooManyAmends)
    }

    /// Checks that a client order id is this order's own, or is not in use.
    pub(super) fn check_new_client_id(
        &self,
        index: OrderIndex,
        name: &ClientOrderId,
    ) -> CheckResult {
        let owner = self.orders.get(index).owner;
        match self.orders.find_by_client_id(owner, name) {
            Some(named) => require(named == index, RejectReason::DuplicateClientOrderId),
            None => self.check_closed(self.orders.owned(owner).owner, name, false),
        }
    }

    /// Changes the order's quantity without emitting events.
    #[inline]
    pub(crate) fn reduce_to(&mut self, index: OrderIndex, quantity: Quantity) -> QuantityChange {
        let held = self.orders.held(index);
        let Order { id, instrument, phase, remaining: remaining_before, .. } =
            *self.orders.get(index);
        let consumed = self.orders.consumed(index);
        let remaining = Quantity(quantity.0.saturating_sub(consumed.0));
        let shown = self.orders.shown(index);
        // The other order of a pair may wait with a smaller quantity, if market orders have a coarser step size.
        let is_less = phase != Phase::Resting || remaining <= remaining_before;
        assert!(is_less, "order {id} grows in the book");
        self.orders.set_remaining(index, remaining);
        self.orders.cold_mut(index).amends += 1;
        let left = shown.min(remaining);
        if let Some(extra) = self.orders.extra_mut(index) {
            extra.shown = left;
            self.recount_order(index);
        }
        let level = match phase {
            Phase::Resting => {
                let market = self.venue.market_mut(instrument);
                let taken = Quantity(shown.0 - left.0);
                Some(market.book.reduce(self.orders.get(index), taken))
            }
            _ => None,
        };
        let client_order_id = self.orders.cold(index).client_order_id;
        QuantityChange {
            index,
            id,
            held,
            quantity,
            quantity_before: Quantity(remaining_before.0 + consumed.0),
            level,
            client_order_id_before: client_order_id,
            client_order_id_after: client_order_id,
        }
    }

    #[inline]
    pub(crate) fn emit_amended(&mut self, amended: &QuantityChange, out: &mut EventBuffer) {
        let QuantityChange { index, id, held, quantity, quantity_before, level, .. } = *amended;
        let Order { account, instrument, side, remaining, .. } = *self.orders.get(index);
        out.emit(OrderAmended {
            order: id,
            account,
            instrument,
            execution: self.venue.market_mut(instrument).next_execution(),
            quantity,
            quantity_before,
            client_order_id: amended.client_order_id_after,
            client_order_id_before: amended.client_order_id_before,
        });
        if remaining.is_zero() {
            let (status, reason) = (OrderStatus::Expired, CloseReason::Amended);
            self.close(index, held, status, reason, ClientOrderId::EMPTY, out);
            return;
        }
        let is_holder = self.holder_of(index) == index;
        if is_holder && self.update_hold(index, held) {
            self.emit_paying_balance(index, out);
        }
        let market = self.venue.market_mut(instrument);
        if let Some(level) = level {
            market.emit_level(side, level, out);
        } else if let Some(collection) = &mut market.collection {
            collection.is_stale = true;
        }
    }

    /// Changes the price and open quantity of a resting order, which loses its priority (docs/internals/rules.md §7).
    #[inline(always)]
    pub(crate) fn replace_order(
        &mut self,
        replace: &ReplaceOrder,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let ReplaceOrder { account, instrument, order, .. } = *replace;
        let index = match self.find_by_id(account, instrument, order) {
            Ok(index) => index,
            Err(RejectReason::UnknownOrder) => {
                self.check_kill_switches(account)?;
                return Err(RejectReason::UnknownOrder);
            }
            Err(unknown) => return Err(unknown),
        };
        self.prefetch_around(index);
        self.check_kill_switches(account)?;
        if self.orders.get(index).extra != NONE || self.may_sell_short(account) {
            return self.replace_any(index, replace, out);
        }
        self.replace::<true>(index, replace, out)
    }

    /// Checks the kill switches of the venue and of the account, which must exist.
    #[inline(always)]
    fn check_kill_switches(&self, account: AccountId) -> CheckResult {
        require(!self.venue.is_killed, RejectReason::KillSwitch)?;
        require(!self.venue.accounts[account.0 as usize].is_killed, RejectReason::KillSwitch)
    }

    #[cold]
    #[inline(never)]
    fn replace_any(
        &mut self,
        index: OrderIndex,
        replace: &ReplaceOrder,
        out: &mut EventBuffer,
    ) -> CheckResult {
        self.replace::<false>(index, replace, out)
    }

    /// `IS_PLAIN` means that the order has no `Extra`.
    #[inline(always)]
    fn replace<const IS_PLAIN: bool>(
        &mut self,
        index: OrderIndex,
        replace: &ReplaceOrder,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let replacement = self.check_replace::<IS_PLAIN>(index, replace)?;
        let side = self.orders.get(index).side;
        self.lend_for_order(replace.account, replace.instrument, side, replacement.loan, out);
        self.move_order::<IS_PLAIN>(index, replacement, out);
        Ok(())
    }

    /// Takes an order out of its level and runs it again. `IS_PLAIN` means that it is known to have no `Extra`.
    #[inline(always)]
    pub(super) fn move_order<const IS_PLAIN: bool>(
        &mut self,
        index: OrderIndex,
        Replacement { price, quantity, total, needed, more, takes, .. }: Replacement,
        out: &mut EventBuffer,
    ) {
        let Order { id: order, account, instrument, side, paying, remaining, .. } =
            *self.orders.get(index);
        let price_before = self.orders.get(index).price;
        let market = self.venue.market_mut(instrument);
        out.emit(OrderReplaced {
            order,
            account,
            instrument,
            execution: market.next_execution(),
            price,
            quantity: total,
            price_before,
        });
        if !more.is_zero() {
            out.emit(self.ledger.hold(paying, more));
        }
        let is_in_book = IS_PLAIN || self.orders.get(index).phase == Phase::Resting;
        if is_in_book {
            let shown = if IS_PLAIN { remaining } else { self.orders.shown(index) };
            let level = market.book.remove(&mut self.orders.slab, index, shown);
            market.emit_level(side, level, out);
        }
        self.orders.set_remaining(index, quantity).price = price;
        if !IS_PLAIN && let Some(extra) = self.orders.extra_mut(index) {
            extra.held = needed;
            if is_in_book {
                market.forget_iceberg(&self.orders, index);
            }
        }
        if takes {
            cold_path();
            let unfilled = Remaining::Base { remaining: quantity };
            self.run(Taker::of(&self.orders, index), unfilled, out);
        } else if IS_PLAIN {
            // It rests like any order that matches nothing. This path avoids reading its cold part.
            let level = market.book.insert(&mut self.orders.slab, index, quantity);
            market.emit_level(side, level, out);
        } else if is_in_book {
            let level = self.rest(index);
            self.venue.market_mut(instrument).emit_level(side, level, out);
        }
        if !IS_PLAIN {
            self.recount_if_open(order);
        }
    }

    #[inline(always)]
    fn check_replace<const IS_PLAIN: bool>(
        &self,
        index: OrderIndex,
        replace: &ReplaceOrder,
    ) -> Result<Replacement, RejectReason> {
        let ReplaceOrder { instrument, price, quantity, .. } = *replace;
        let (order, consumed) = (self.orders.get(index), self.orders.consumed(index));
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        require(order.phase == Phase::Resting, RejectReason::NotInBook)?;
        debug_assert!(order.kind.is_limit(), "order {} rests without a limit", order.id);
        require(!price.is_zero() && price.is_valid(), RejectReason::InvalidPrice)?;
        let is_counted = !quantity.is_zero() && quantity.0 <= Quantity::MAX.0 - consumed.0;
        require(is_counted, RejectReason::InvalidQuantity)?;
        require(market.rules.status.accepts_orders(), RejectReason::MarketClosed)?;
        if !IS_PLAIN {
            self.check_replaceable(index)?;
        }
        check_price_grid(market, price)?;
        require(market.rules.daily_range.contains(price), RejectReason::DailyPriceLimit)?;
        require(market.rules.lots.fits_quantity(quantity), RejectReason::LotSize)?;
        let extra = if IS_PLAIN { None } else { self.orders.extra(index) };
        let iceberg = extra.map_or(Quantity::ZERO, |extra| extra.terms.iceberg);
        if !iceberg.is_zero() {
            check_iceberg_parts(quantity, iceberg, market)?;
        }
        if !has_value(price, quantity) || !iceberg.is_zero() {
            cold_path();
            self.check_value([price].into_iter(), quantity, iceberg)?;
        }
        let held = extra.map_or(cost(order.side, order.price, order.remaining), |extra| extra.held);
        let takes = market.is_reached_by(order.side, price) && !market.is_collecting();
        self.check_replacement::<IS_PLAIN>(
            index,
            held,
            (price, quantity, Quantity(consumed.0 + quantity.0)),
            takes,
        )
    }

    /// Checks the funds for a new price and open quantity, and that a LIMIT_MAKER does not trade.
    #[inline(always)]
    pub(super) fn check_replacement<const IS_PLAIN: bool>(
        &self,
        index: OrderIndex,
        held: Amount,
        (price, quantity, total): (Price, Quantity, Quantity),
        takes: bool,
    ) -> Result<Replacement, RejectReason> {
        let order = self.orders.get(index);
        let reserved_rate = self.orders.reserved_rate(order);
        let needed = with_commission(cost(order.side, price, quantity), reserved_rate);
        let more = needed - held;
        let mut loan = Amount::ZERO;
        if !IS_PLAIN && self.may_sell_short(order.account) {
            loan = self.check_replacement_loan(index, price, quantity, more)?;
        } else {
            let free = self.ledger.entry(order.paying).balance.free;
            require(free >= more, RejectReason::InsufficientBalance)?;
        }
        require(
            !takes || order.kind != OrderKind::LimitMaker,
            RejectReason::WouldMatchImmediately,
        )?;
        Ok(Replacement { price, quantity, total, needed, more, loan, takes })
    }

    #[cold]
    #[inline(never)]
    fn check_replacement_loan(
        &self,
        index: OrderIndex,
        price: Price,
        quantity: Quantity,
        more: Amount,
    ) -> Result<Amount, RejectReason> {
        let Order { account, instrument, side, kind, .. } = *self.orders.get(index);
        let order = PlannedOrder {
            account,
            side,
            group: self.group_of(index),
            price: own_price(kind, price, self.orders.cold(index).stop_price),
            quantity,
            is_immediate: false,
            needs_margin: true,
            replaces: index,
        };
        let market = self.venue.market(instrument).expect("the order's instrument exists");
        self.check_loan(&order, more, market)
    }

    /// Rejects the replace of a pegged order, of one on a contract, or of one that belongs to an open list.
    #[cold]
    pub(super) fn check_replaceable(&self, index: OrderIndex) -> CheckResult {
        let is_bound = self.orders.extra(index).is_some_and(|extra| {
            extra.is_pegged() || extra.contract.is_some() || self.lists.get(extra.list).is_some()
        });
        match is_bound {
            true => Err(RejectReason::UnsupportedCombination),
            false => Ok(()),
        }
    }
}
