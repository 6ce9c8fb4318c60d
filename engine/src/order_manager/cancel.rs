//! Cancels: of one order by its ids, or of all orders of an account or instrument (docs/internals/rules.md §7).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, cost};
use crate::order_manager::orders::Owner;
use alloc::vec::Vec;
use core::hint::cold_path;
use protocol::command::*;
use protocol::*;

/// The ids by which a command identifies an order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OrderKey<'a> {
    pub(crate) account: AccountId,
    pub(crate) instrument: InstrumentId,
    pub(crate) order: OrderId,
    pub(crate) client_order_id: &'a ClientOrderId,
}

impl Engine {
    #[inline(always)]
    pub(crate) fn cancel_order(
        &mut self,
        cancel: &CancelOrder,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let CancelOrder { account, instrument, order, restrictions, .. } = *cancel;
        let index = self.find_by_id(account, instrument, order)?;
        self.cancel(index, restrictions, ClientOrderId::EMPTY, out)
    }

    pub(crate) fn cancel_named_order(
        &mut self,
        cancel: &CancelNamedOrder,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let key = OrderKey {
            account: cancel.account,
            instrument: cancel.instrument,
            order: cancel.order,
            client_order_id: &cancel.client_order_id,
        };
        let index = self.find_order(key)?;
        self.cancel(index, cancel.restrictions, cancel.cancel_client_order_id, out)
    }

    #[inline(always)]
    pub(crate) fn cancel(
        &mut self,
        index: OrderIndex,
        restrictions: CancelRestrictions,
        cancel_client_order_id: ClientOrderId,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let wanted = match restrictions {
            CancelRestrictions::None => None,
            CancelRestrictions::OnlyNew => Some(OrderStatus::New),
            CancelRestrictions::OnlyPartiallyFilled => Some(OrderStatus::PartiallyFilled),
        };
        if wanted.is_some_and(|wanted| self.orders.status(index) != wanted) {
            return Err(RejectReason::CancelRestricted);
        }
        let (status, reason) = (OrderStatus::Canceled, CloseReason::Requested);
        let order = self.orders.get(index);
        let id = order.id;
        if order.rests_plainly() {
            let held = cost(order.side, order.price, order.remaining);
            self.close_as::<true>(index, held, status, reason, cancel_client_order_id, out);
        } else {
            cold_path();
            let held = self.orders.held(index);
            self.close(index, held, status, reason, cancel_client_order_id, out);
        }
        debug_assert!(self.orders.find(id).is_none(), "order {id} is open after its cancel");
        Ok(())
    }

    pub(crate) fn cancel_all_orders(
        &mut self,
        cancel: &CancelAllOrders,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let CancelAllOrders { account, instrument, .. } = *cancel;
        self.check_known(account, instrument)?;
        let owner = self.orders.find_owner(Owner { account, instrument });
        let indexes = owner.map(|owner| self.orders.of_owner(owner)).unwrap_or_default();
        if indexes.is_empty() {
            return Err(RejectReason::UnknownOrder);
        }
        let orders: Vec<OrderId> = indexes.iter().map(|index| self.orders.get(*index).id).collect();
        self.close_all(&orders, OrderStatus::Canceled, CloseReason::Requested, out);
        let left = owner.map_or(0, |owner| self.orders.owned(owner).count);
        assert!(left == 0, "account {account} has {left} orders after all were canceled");
        Ok(())
    }

    pub(crate) fn mass_cancel(
        &mut self,
        cancel: &MassCancel,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let MassCancel { account, instrument, cause, .. } = *cancel;
        if cause == MassCancelCause::Client {
            require(account != AccountId::NONE, RejectReason::UnknownAccount)?;
        }
        if account != AccountId::NONE && self.venue.account(account).is_none() {
            return Err(RejectReason::UnknownAccount);
        }
        if instrument != InstrumentId::NONE && self.venue.market(instrument).is_none() {
            return Err(RejectReason::UnknownInstrument);
        }
        self.cancel_everything(account, instrument, cause, out);
        Ok(())
    }

    pub(crate) fn cancel_protected_orders(
        &mut self,
        cancel: &CancelProtectedOrders,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let CancelProtectedOrders { account, first, last, .. } = *cancel;
        require(self.venue.account(account).is_some(), RejectReason::UnknownAccount)?;
        let spot_markets = self.venue.markets.iter().filter(|market| market.contract.is_none());
        let mut orders: Vec<OrderId> = spot_markets
            .filter_map(|market| self.orders.find_owner(Owner { account, instrument: market.id }))
            .flat_map(|owner| self.orders.of_owner(owner))
            .map(|index| self.orders.get(index).id)
            .filter(|order| (first..=last).contains(order))
            .collect();
        orders.sort_unstable();
        self.close_all(&orders, OrderStatus::Canceled, CloseReason::Disconnected, out);
        Ok(())
    }

    /// Cancels all open orders of an account, of an instrument, of both or of the venue, by id. Mirrored orders
    /// are canceled only if their account is given. Only an administrator's cancel includes algo orders, and
    /// contracts that it does not name.
    pub(crate) fn cancel_everything(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        cause: MassCancelCause,
        out: &mut EventBuffer,
    ) {
        let indexes: Vec<OrderIndex> = match account {
            AccountId::NONE => self.orders.indexes().filter(|it| !self.is_mirrored(*it)).collect(),
            // A client can ask for this, so it must not visit the orders of other accounts.
            _ => {
                let owner = |instrument| self.orders.find_owner(Owner { account, instrument });
                let owners = self.venue.markets.iter().filter_map(|market| owner(market.id));
                owners.flat_map(|owner| self.orders.of_owner(owner)).collect()
            }
        };
        let is_administrator = cause == MassCancelCause::Administrator;
        let is_spot = |id| self.venue.market(id).is_some_and(|market| market.contract.is_none());
        let is_meant = |it: &&Order| match instrument {
            InstrumentId::NONE => is_administrator || is_spot(it.instrument),
            _ => it.instrument == instrument,
        };
        let open = indexes.into_iter().map(|index| self.orders.get(index));
        let mut orders: Vec<OrderId> = open.filter(is_meant).map(|order| order.id).collect();
        orders.sort_unstable();
        let (status, reason) = match cause {
            MassCancelCause::Client => (OrderStatus::Canceled, CloseReason::Requested),
            MassCancelCause::Disconnect => (OrderStatus::Canceled, CloseReason::Disconnected),
            MassCancelCause::Administrator => (OrderStatus::Expired, CloseReason::Exchange),
        };
        self.close_all(&orders, status, reason, out);
        if is_administrator {
            self.expire_algos(account, instrument, out);
        }
        let is_everything =
            is_administrator && account == AccountId::NONE && instrument == InstrumentId::NONE;
        let are_closed = || self.orders.indexes().all(|index| self.is_mirrored(index));
        assert!(!is_everything || are_closed(), "a local order is left after all were canceled");
    }

    /// Closes orders, skipping those that have already been closed along with another order of their list.
    fn close_all(
        &mut self,
        orders: &[OrderId],
        status: OrderStatus,
        reason: CloseReason,
        out: &mut EventBuffer,
    ) {
        for order in orders {
            if let Some(index) = self.orders.find(*order) {
                let held = self.orders.held(index);
                self.close(index, held, status, reason, ClientOrderId::EMPTY, out);
            }
        }
    }

    #[inline(always)]
    pub(crate) fn find_by_id(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        order: OrderId,
    ) -> Result<OrderIndex, RejectReason> {
        if let Some(index) = self.orders.find(order)
            && self.orders.get(index).account == account
            && self.orders.get(index).instrument == instrument
        {
            return Ok(index);
        }
        Err(self.not_found_reason(account, instrument))
    }

    /// Returns the reject reason for an order that was not found.
    #[cold]
    #[inline(never)]
    fn not_found_reason(&self, account: AccountId, instrument: InstrumentId) -> RejectReason {
        self.check_known(account, instrument).err().unwrap_or(RejectReason::UnknownOrder)
    }

    #[inline(always)]
    pub(super) fn check_known(&self, account: AccountId, instrument: InstrumentId) -> CheckResult {
        require(self.venue.market(instrument).is_some(), RejectReason::UnknownInstrument)?;
        require(self.venue.account(account).is_some(), RejectReason::UnknownAccount)
    }

    pub(crate) fn find_order(&self, key: OrderKey<'_>) -> Result<OrderIndex, RejectReason> {
        let OrderKey { account, instrument, order, client_order_id } = key;
        self.check_known(account, instrument)?;
        if order == OrderId::NONE {
            return match client_order_id.is_empty() {
                true => None,
                false => self
                    .orders
                    .find_owner(Owner { account, instrument })
                    .and_then(|owner| self.orders.find_by_client_id(owner, client_order_id)),
            }
            .ok_or(RejectReason::UnknownOrder);
        }
        let index = self.find_by_id(account, instrument, order)?;
        let is_named = || self.orders.cold(index).client_order_id == *client_order_id;
        match client_order_id.is_empty() || is_named() {
            true => Ok(index),
            false => Err(RejectReason::ClientOrderIdMismatch),
        }
    }
}
