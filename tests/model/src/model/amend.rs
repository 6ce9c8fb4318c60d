//! Changes to open orders: cancel-replace, replace and amend. (§7)

use super::cancel::OrderKey;
use super::*;
use protocol::instrument::{filter, flag};

impl Model {
    /// rest-api.md, cancelReplace: "Filters and Order Count are evaluated before the processing of
    /// the cancellation and order placement occurs."
    pub(super) fn cancel_replace(
        &mut self,
        command: &CancelReplace,
        details: Option<OrderDetails>,
    ) -> CheckResult {
        let OrderRequest { account, instrument, .. } = command.request;
        self.check_owner(instrument, account)?;
        let reason = RejectReason::CancelReplaceNotSupported;
        self.check_flag(instrument, flag::CANCEL_REPLACE, reason)?;
        let mut order = Order { details, ..self.arriving(command.request, command.terms) };
        self.check_rules(&mut order)?;
        let named = OrderKey {
            account,
            instrument,
            order: command.cancel_order,
            client_order_id: command.cancel_original_client_order_id,
        };
        let name = command.request.client_order_id;
        let replaced = self.find(&named).map(|id| self.order(id).request.client_order_id);
        let canceled = self.cancel(&named, command.restrictions, command.cancel_client_order_id);
        if let Err(reason) = canceled {
            self.emit(CommandRefused { part: CommandPart::Cancel, reason });
            if command.mode == CancelReplaceMode::StopOnFailure {
                return Ok(());
            }
        }
        let has_its_name = canceled.is_ok() && replaced == Ok(name);
        if has_its_name {
            self.release_client_id(account, instrument, &name, false);
        }
        match self.check_state(&order) {
            Ok(loan) => self.accept(order, loan),
            Err(reason) => {
                self.emit(CommandRefused { part: CommandPart::New, reason });
                if canceled.is_ok() && self.rules >= 5 {
                    let CancelReplace { request, terms, .. } = *command;
                    self.emit(ReplacementRejected { request, terms, reason });
                }
                if has_its_name {
                    self.reserve_client_id(&command.request);
                }
            }
        }
        Ok(())
    }

    // Replace.

    pub(super) fn replace_order(&mut self, command: &ReplaceOrder) -> CheckResult {
        let ReplaceOrder { account, instrument, order, price, quantity, .. } = *command;
        self.check_known(instrument, account)?;
        self.check_kill_switch(account)?;
        let client_order_id = ClientOrderId::EMPTY;
        let id = self.find(&OrderKey { account, instrument, order, client_order_id })?;
        let loan = self.check_replace(id, price, quantity)?;
        self.lend_to(&self.order(id).clone(), loan);
        self.replace(id, price, quantity);
        Ok(())
    }

    /// Gives an order a price and an open quantity, and runs it again.
    pub(super) fn replace(&mut self, id: OrderId, price: Price, quantity: Quantity) {
        let before = self.order(id).clone();
        let OrderRequest { account, instrument, .. } = before.request;
        let quantity = Quantity(before.executed + before.prevented + quantity.0);
        let order = self.order_mut(id);
        (order.request.price, order.request.quantity) = (price, quantity);
        order.location = OrderLocation::Running;
        let execution = self.next_execution(instrument);
        let price_before = before.request.price;
        self.emit(OrderReplaced {
            order: id,
            account,
            instrument,
            execution,
            price,
            quantity,
            price_before,
        });
        self.update_hold_and_emit(id);
        if matches!(before.location, OrderLocation::AwaitingClose | OrderLocation::Waiting) {
            self.order_mut(id).location = before.location;
            return;
        }
        self.emit_level(instrument, before.request.side, price_before);
        // It is matched regardless of its kind, because it was already triggered.
        self.work(id);
    }

    fn check_replace(
        &self,
        id: OrderId,
        price: Price,
        quantity: Quantity,
    ) -> Result<i128, RejectReason> {
        let order = self.order(id);
        let consumed = order.executed + order.prevented;
        if !matches!(order.location, OrderLocation::Resting(_)) {
            return Err(RejectReason::NotInBook);
        }
        if price.is_zero() || !price.is_valid() {
            return Err(RejectReason::InvalidPrice);
        }
        if quantity.is_zero() || quantity.0 > Quantity::MAX.0 - consumed {
            return Err(RejectReason::InvalidQuantity);
        }
        let status = self.instrument(order.request.instrument).definition.status;
        if status != InstrumentStatus::Trading && !status.is_auction() {
            return Err(RejectReason::MarketClosed);
        }
        if order.contract.is_some()
            || self.lists.contains_key(&order.list)
            || order.terms.peg != PegPrice::None
        {
            return Err(RejectReason::UnsupportedCombination);
        }
        // As if it were new, without its iceberg part.
        let mut replaced = order.clone();
        (replaced.request.price, replaced.request.quantity) = (price, quantity);
        (replaced.executed, replaced.prevented) = (0, 0);
        replaced.terms = OrderTerms::NONE;
        self.check_price_grid(order.request.instrument, price)?;
        self.check_daily_limit(order.request.instrument, &[price])?;
        self.check_lots(&replaced)?;
        self.check_iceberg_parts(order, quantity)?;
        let with_parts = Order { terms: order.terms, ..replaced.clone() };
        self.check_value(&with_parts, &[price])?;
        let loan = self.check_need(&replaced, replaced.need() - order.held, Occasion::Entry)?;
        self.check_would_match(&replaced).map(|()| loan)
    }

    // Amend. (order_amend_keep_priority.md)

    pub(super) fn amend_order(&mut self, command: &AmendOrder) -> CheckResult {
        let AmendOrder { account, instrument, order, client_order_id, quantity, .. } = *command;
        self.check_known(instrument, account)?;
        let id = self.find(&OrderKey { account, instrument, order, client_order_id })?;
        self.check_flag(instrument, flag::AMEND, RejectReason::AmendNotSupported)?;
        self.check_amend(id, command)?;
        self.amend_with_pair(id, quantity, command.new_client_order_id);
        Ok(())
    }

    pub(super) fn amend_with_pair(&mut self, id: OrderId, quantity: Quantity, name: ClientOrderId) {
        // "Amending either order affects both orders."
        let list = self.lists.get(&self.order(id).list);
        let pair = list.map_or(&[][..], |list| &list.others[..]);
        let mut open = pair.iter().copied().filter(|it| self.orders.contains_key(it));
        let other = open.find(|it| pair.contains(&id) && *it != id);
        let mut before = Vec::new();
        for id in std::iter::once(id).chain(other) {
            before.push(self.order(id).clone());
            self.order_mut(id).request.quantity = quantity;
        }
        for (at, before) in before.into_iter().enumerate() {
            // Closing the first order also closes the second.
            if self.orders.contains_key(&before.id) {
                let client_order_id = match at {
                    0 => name,
                    _ => before.request.client_order_id,
                };
                self.amend(&before, client_order_id);
            }
        }
    }

    /// Emits an order's new quantity and applies its consequences.
    pub(super) fn amend(&mut self, before: &Order, client_order_id: ClientOrderId) {
        let id = before.id;
        let OrderRequest { account, instrument, side, .. } = before.request;
        if before.request.client_order_id != client_order_id {
            self.reserve_client_id(&before.request);
        }
        let execution = self.next_execution(instrument);
        let order = self.order_mut(id);
        order.request.client_order_id = client_order_id;
        order.amends += 1;
        let quantity = order.request.quantity;
        order.visible = order.visible.min(order.remaining());
        let (price, location, is_exhausted) =
            (order.price(), order.location, order.remaining() == 0);
        self.emit(OrderAmended {
            order: id,
            account,
            instrument,
            execution,
            quantity,
            quantity_before: before.request.quantity,
            client_order_id,
            client_order_id_before: before.request.client_order_id,
        });
        if is_exhausted {
            return self.expire(id, OrderStatus::Expired, CloseReason::Amended);
        }
        self.update_hold_and_emit(id);
        if matches!(location, OrderLocation::Resting(_)) {
            self.emit_level(instrument, side, price);
        }
    }

    pub(super) fn check_amend_count(&self, order: &Order) -> CheckResult {
        let filters = &self.instrument(order.request.instrument).definition.filters;
        let amends_max = filters.max_num_order_amends;
        if filters.has(filter::MAX_NUM_ORDER_AMENDS)
            && amends_max != 0
            && order.amends >= amends_max
        {
            return Err(RejectReason::TooManyAmends);
        }
        Ok(())
    }

    fn check_amend(&self, id: OrderId, command: &AmendOrder) -> CheckResult {
        let order = self.order(id);
        let (new_id, quantity) = (command.new_client_order_id, command.quantity);
        if new_id.is_empty() {
            return Err(RejectReason::InvalidClientOrderId);
        }
        if quantity.is_zero() || !quantity.is_valid() {
            return Err(RejectReason::InvalidQuantity);
        }
        if order.paid && order.location == OrderLocation::Pending {
            return Err(RejectReason::PendingAmend);
        }
        if quantity > order.request.quantity {
            return Err(RejectReason::QuantityIncrease);
        }
        if quantity == order.request.quantity {
            return Err(RejectReason::NoChange);
        }
        self.check_amend_count(order)?;
        let mut amended = order.clone();
        amended.request.quantity = quantity;
        self.check_lots(&amended)?;
        if order.request.kind.is_limit() {
            self.check_value(&amended, &amended.prices())?;
            self.check_notional(&amended)?;
        }
        let holder = self.find_by_client_order_id(command.account, command.instrument, &new_id);
        match holder {
            Some(holder) if holder != id => Err(RejectReason::DuplicateClientOrderId),
            Some(_) => Ok(()),
            None if self.was_closed(command.account, command.instrument, &new_id, false) => {
                Err(RejectReason::DuplicateClientOrderId)
            }
            None => Ok(()),
        }
    }
}
