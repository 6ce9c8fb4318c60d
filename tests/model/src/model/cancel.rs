//! Cancels: of one order, of all, of a list. (§7)

use super::*;

/// The ids by which a cancel or an amend identifies its order.
pub(super) struct OrderKey {
    pub(super) account: AccountId,
    pub(super) instrument: InstrumentId,
    pub(super) order: OrderId,
    pub(super) client_order_id: ClientOrderId,
}

impl Model {
    pub(super) fn find(&self, key: &OrderKey) -> Result<OrderId, RejectReason> {
        let OrderKey { account, instrument, order, client_order_id } = key;
        if *order == OrderId::NONE {
            let found = self.find_by_client_order_id(*account, *instrument, client_order_id);
            // An open order's client order id is never empty, so an empty one matches nothing.
            return found.ok_or(RejectReason::UnknownOrder);
        }
        let open = self.open_orders(*account, Some(*instrument));
        let found = open.into_iter().find(|it| it.id == *order);
        let found = found.ok_or(RejectReason::UnknownOrder)?;
        if !client_order_id.is_empty() && found.request.client_order_id != *client_order_id {
            return Err(RejectReason::ClientOrderIdMismatch);
        }
        Ok(found.id)
    }

    pub(super) fn cancel(
        &mut self,
        key: &OrderKey,
        restrictions: CancelRestrictions,
        cancel_client_order_id: ClientOrderId,
    ) -> CheckResult {
        self.check_known(key.instrument, key.account)?;
        let id = self.find(key)?;
        let is_new = self.order(id).executed == 0;
        let restricted = match restrictions {
            CancelRestrictions::None => false,
            CancelRestrictions::OnlyNew => !is_new,
            CancelRestrictions::OnlyPartiallyFilled => is_new,
        };
        if restricted {
            return Err(RejectReason::CancelRestricted);
        }
        self.close(id, OrderStatus::Canceled, CloseReason::Requested, cancel_client_order_id);
        Ok(())
    }

    pub(super) fn cancel_order(&mut self, command: &CancelOrder) -> CheckResult {
        let CancelOrder { account, instrument, order, restrictions, .. } = *command;
        let key = OrderKey { account, instrument, order, client_order_id: ClientOrderId::EMPTY };
        self.cancel(&key, restrictions, ClientOrderId::EMPTY)
    }

    pub(super) fn cancel_named_order(&mut self, command: &CancelNamedOrder) -> CheckResult {
        let CancelNamedOrder { account, instrument, order, client_order_id, .. } = *command;
        let key = OrderKey { account, instrument, order, client_order_id };
        self.cancel(&key, command.restrictions, command.cancel_client_order_id)
    }

    pub(super) fn cancel_all_orders(&mut self, command: &CancelAllOrders) -> CheckResult {
        self.check_known(command.instrument, command.account)?;
        let open = self.open_orders(command.account, Some(command.instrument));
        let ids: Vec<OrderId> = open.into_iter().map(|order| order.id).collect();
        if ids.is_empty() {
            return Err(RejectReason::UnknownOrder);
        }
        self.close_each(ids, OrderStatus::Canceled, CloseReason::Requested);
        Ok(())
    }

    /// Closes orders, skipping those that have already been closed along with their list.
    fn close_each(&mut self, ids: Vec<OrderId>, status: OrderStatus, reason: CloseReason) {
        for id in ids {
            if self.orders.contains_key(&id) {
                self.expire(id, status, reason);
            }
        }
    }

    pub(super) fn mass_cancel(&mut self, command: &MassCancel) -> CheckResult {
        let MassCancel { account, instrument, cause, .. } = *command;
        if cause == MassCancelCause::Client && self.rules < 7 {
            return Err(RejectReason::UnknownRules);
        }
        if cause == MassCancelCause::Client && account == AccountId::NONE {
            return Err(RejectReason::UnknownAccount);
        }
        if account.0 as usize > self.accounts.len() {
            return Err(RejectReason::UnknownAccount);
        }
        if instrument.0 as usize > self.instruments.len() {
            return Err(RejectReason::UnknownInstrument);
        }
        self.cancel_everything(account, instrument, cause);
        Ok(())
    }

    pub(super) fn cancel_protected_orders(
        &mut self,
        command: &CancelProtectedOrders,
    ) -> CheckResult {
        if self.rules < 19 {
            return Err(RejectReason::UnknownRules);
        }
        if !(1..=self.accounts.len()).contains(&(command.account.0 as usize)) {
            return Err(RejectReason::UnknownAccount);
        }
        let ids = self
            .orders
            .values()
            .filter(|order| order.contract.is_none() && order.request.account == command.account)
            .map(|order| order.id)
            .filter(|id| command.first <= *id && *id <= command.last)
            .collect();
        self.close_each(ids, OrderStatus::Canceled, CloseReason::Disconnected);
        Ok(())
    }

    /// An id of `NONE` means every account or every instrument.
    pub(super) fn cancel_everything(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        cause: MassCancelCause,
    ) {
        let is_administrator = cause == MassCancelCause::Administrator;
        let ids = self
            .orders
            .values()
            .filter(|it| {
                it.contract.is_none() || is_administrator || instrument != InstrumentId::NONE
            })
            .filter(|it| account == AccountId::NONE || it.request.account == account)
            .filter(|it| instrument == InstrumentId::NONE || it.request.instrument == instrument)
            .map(|it| it.id)
            .collect();
        let (status, reason) = match cause {
            MassCancelCause::Client => (OrderStatus::Canceled, CloseReason::Requested),
            MassCancelCause::Disconnect => (OrderStatus::Canceled, CloseReason::Disconnected),
            MassCancelCause::Administrator => (OrderStatus::Expired, CloseReason::Exchange),
        };
        self.close_each(ids, status, reason);
        self.end_algos(protocol::futures::AlgoStatus::Expired, |it| {
            is_administrator
                && [AccountId::NONE, it.account].contains(&account)
                && [InstrumentId::NONE, it.instrument].contains(&instrument)
        });
    }

    pub(super) fn cancel_order_list(&mut self, command: &CancelOrderList) -> CheckResult {
        let CancelOrderList { account, instrument, list, list_client_order_id, .. } = *command;
        self.check_known(instrument, account)?;
        // An open list's client order id is never empty, so an empty one matches nothing.
        let found = self
            .lists
            .values()
            .filter(|it| (it.account, it.instrument) == (account, instrument))
            .find(|it| match list {
                OrderListId::NONE => it.client_order_id == list_client_order_id,
                _ if list_client_order_id.is_empty() => it.id == list,
                _ => it.id == list && it.client_order_id == list_client_order_id,
            });
        let found = found.ok_or(RejectReason::UnknownOrderList)?.clone();
        for id in self.open_of(&found) {
            let (status, reason) = (OrderStatus::Canceled, CloseReason::Requested);
            self.close_alone(id, status, reason, command.cancel_client_order_id);
        }
        self.end_list(&found);
        Ok(())
    }
}
