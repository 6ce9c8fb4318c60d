//! Admission of a command: sets its account and runs the stateless checks. The engine runs all other checks.

use std::hash::{BuildHasher, RandomState};

use accounts::ids::{STRATEGY_TYPE_MIN, id_from, is_allowed, may_exist};
use marketdata::Market;
use protocol::command::{ClientOrderId, ListedOrder, OrderRequest};
use protocol::{AccountId, Command};

use crate::refusal::NotSent;

pub(crate) struct Admission {
    account: AccountId,
    /// The seed of generated client order ids.
    seed: u64,
    generated: u64,
}

impl Admission {
    pub(crate) fn of(account: AccountId) -> Admission {
        Admission { account, seed: RandomState::new().hash_one(account), generated: 0 }
    }

    /// Fills in the account and missing client order ids. Returns the number of orders that the command places.
    pub(crate) fn admit(&mut self, command: &mut Command, market: &Market) -> Result<u32, NotSent> {
        match command {
            Command::NewOrder(it) => {
                self.order(&mut it.request, market).map(|()| u32::from(!it.dry_run))
            }
            Command::NewOrderWithTerms(it) => {
                self.order(&mut it.request, market).map(|()| u32::from(!it.dry_run))
            }
            Command::CancelReplace(it) => {
                check(it.cancel_original_client_order_id, it.cancel_client_order_id)?;
                self.order(&mut it.request, market).map(|()| 1)
            }
            Command::NewOrderWithDetails(new) if !new.is_restored => {
                check_trading_days(&new.plain.request, market)?;
                self.order(&mut new.plain.request, market).map(|()| u32::from(!new.plain.dry_run))
            }
            Command::NewOrderList(it) => {
                it.account = self.account;
                self.name(&mut it.list_client_order_id)?;
                let listed = it.orders.iter_mut().filter(|order| **order != ListedOrder::EMPTY);
                listed.map(|order| self.order(&mut order.request, market).map(|()| 1)).sum()
            }
            Command::AmendOrder(it) => {
                self.name(&mut it.new_client_order_id)?;
                self.change(&mut it.account, it.client_order_id, ClientOrderId::EMPTY)
            }
            Command::CancelOrder(it) => {
                self.change(&mut it.account, ClientOrderId::EMPTY, ClientOrderId::EMPTY)
            }
            Command::CancelAllOrders(it) => {
                self.change(&mut it.account, ClientOrderId::EMPTY, ClientOrderId::EMPTY)
            }
            Command::CancelNamedOrder(it) => {
                self.change(&mut it.account, it.client_order_id, it.cancel_client_order_id)
            }
            Command::CancelOrderList(it) => {
                self.change(&mut it.account, it.list_client_order_id, it.cancel_client_order_id)
            }
            _ => Err(NotSent::NotForClients),
        }
    }

    fn order(&mut self, request: &mut OrderRequest, market: &Market) -> Result<(), NotSent> {
        request.account = self.account;
        if request.time_in_force.needs_trading_days() {
            check_trading_days(request, market)?;
        }
        if (1..STRATEGY_TYPE_MIN).contains(&u64::from(request.strategy_type)) {
            return Err(NotSent::StrategyType);
        }
        self.name(&mut request.client_order_id)
    }

    /// Admits a command that changes existing orders.
    fn change(
        &self,
        account: &mut AccountId,
        existing: ClientOrderId,
        new: ClientOrderId,
    ) -> Result<u32, NotSent> {
        *account = self.account;
        check(existing, new).map(|()| 0)
    }

    fn name(&mut self, id: &mut ClientOrderId) -> Result<(), NotSent> {
        if !id.is_empty() {
            return check(ClientOrderId::EMPTY, *id);
        }
        self.generated += 1;
        *id = id_from(self.seed, self.generated);
        Ok(())
    }
}

/// The engine would reject such an order too, but a node of an older version could not read it.
fn check_trading_days(request: &OrderRequest, market: &Market) -> Result<(), NotSent> {
    let day = market.instrument(request.instrument).and_then(|instrument| instrument.day);
    day.map(drop).ok_or(NotSent::NotForClients)
}

/// Checks the id by which a command finds an order, and the id that it gives. Either may be empty.
fn check(existing: ClientOrderId, new: ClientOrderId) -> Result<(), NotSent> {
    (may_exist(&existing) && is_allowed(&new)).then_some(()).ok_or(NotSent::ClientOrderId)
}
