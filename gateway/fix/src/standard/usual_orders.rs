//! The usual requests of a standard session: new orders, cancels and changes. An order thread checks their typed
//! fields, and needs no views.
//!
//! Any other request, and one that fails a check, is left to [`orders`](super::orders). So errors come from one place.

use std::sync::Arc;

use accounts::{Accounts, Order};
use binance_spot::order_fields::{
    CancelFields, Field, NewOrderFields, TypedFields, parse_amount, parse_client_order_id, valid,
};
use binance_spot::session_request::{Timing, TypedRequest};
use fix::{Message, tag};
use fix_sessions::{
    Decimal, NewOrder, OrderChange, OrderIds, OrderReference, RequestIds, RequestKind,
};
use gateway_core::state::OrderCore;
use protocol::command::{ClientOrderId, ModifyOrder};
use protocol::{AccountId, Envelope, OrderId, Price, Quantity};

use super::open_orders::OpenOrders;
use super::pending_order::{PendingOrder, Requester};
use super::shared::State;
use crate::session::Received;

/// Sends the command of a request. Returns `None`, and has changed nothing, if the request is not usual or not valid.
/// `id_hash` is that of its ClOrdID.
#[inline]
pub(super) fn try_send(
    core: &mut OrderCore,
    requester: &Arc<Requester>,
    state: &mut State,
    message: &Message<'_>,
    request: &RequestKind<'_>,
    id_hash: u64,
    received: Received,
) -> Option<()> {
    let admitted = &requester.shared.admitted;
    let orders = AccountOrders { account: admitted.caller.account, accounts: &core.state.accounts };
    let (symbol, fields) = match request {
        RequestKind::New(order) => {
            (order.symbol, TypedFields::NewOrder(new_order(order)?, order.details))
        }
        RequestKind::Cancel(ids) => {
            if message.get(tag::ACCOUNT).is_some() {
                let order = orders.named(ids.order, &mut state.open_orders)?;
                RequestIds::of(message).check_customer(Some(order)).ok()?;
            }
            (ids.symbol, TypedFields::Cancel(cancel(ids, orders)?))
        }
        RequestKind::Modify(change) => {
            let order = orders.named(change.ids.order, &mut state.open_orders)?;
            if change.is_incomplete || change.repeated.check(Some(order)) != Ok(None) {
                return None;
            }
            (change.ids.symbol, modify(change, order)?)
        }
        _ => return None,
    };
    let now = received.exchange_time(&core.state);
    let typed = TypedRequest {
        symbol,
        fields,
        caller: admitted.caller,
        peer: admitted.client.peer,
        timing: Timing::Deadline(core.state.own_deadline_at(now)),
        numbers: Some((state.connection.id.number, state.connection.received())),
        now,
        received_at: received.at.into_std(),
    };
    typed.try_send(core, || PendingOrder::new(requester, message, id_hash))?;
    state.recent.begin(id_hash);
    Some(())
}

/// The open orders of one account, as its order thread knows them.
#[derive(Clone, Copy)]
struct AccountOrders<'a> {
    account: AccountId,
    accounts: &'a Accounts,
}

impl<'a> AccountOrders<'a> {
    fn open(self, id: u64) -> Option<&'a Order> {
        let order = self.accounts.order(OrderId(id));
        order.filter(|order| order.account == self.account && order.is_open())
    }

    /// Returns `None` also if the two ids of the reference may be those of different orders.
    fn named(self, reference: OrderReference<'_>, by_name: &mut OpenOrders) -> Option<&'a Order> {
        match reference {
            OrderReference::Id(id, name) => self
                .open(id)
                .filter(|order| name.is_none_or(|name| order.client_order_id.as_bytes() == name)),
            OrderReference::Name(name) => by_name.find(name, self.accounts),
        }
    }
}

/// Converts an amount that may be absent. Returns `None` if it is not valid.
#[inline]
fn amount<T>(text: Option<&Decimal<'_>>, of_units: fn(u64) -> T) -> Option<Field<T>> {
    match text {
        Some(text) => Some(valid(of_units(parse_amount(text)?))),
        None => Some(None),
    }
}

#[inline]
fn new_order(order: &NewOrder<'_>) -> Option<NewOrderFields> {
    Some(NewOrderFields {
        side: valid(order.side),
        kind: valid(order.kind),
        time_in_force: order.time_in_force.map(Ok),
        quantity: amount(order.quantity.as_ref(), Quantity)?,
        quote_quantity: amount(order.quote_quantity.as_ref(), Quantity)?,
        price: amount(order.price.as_ref(), Price)?,
        stop_price: amount(order.stop_price.as_ref(), Price)?,
        iceberg: amount(order.iceberg.as_ref(), Quantity)?,
        client_order_id: valid(parse_client_order_id(order.client_order_id)?),
        ..NewOrderFields::default()
    })
}

#[inline]
fn cancel(ids: &OrderIds<'_>, orders: AccountOrders<'_>) -> Option<CancelFields> {
    let client_order_id = valid(parse_client_order_id(ids.client_order_id)?);
    let mut fields = CancelFields { client_order_id, ..CancelFields::default() };
    match ids.order {
        // Only the views know whether this is an earlier ClOrdID of the order, or that of another one.
        OrderReference::Id(id, Some(name))
            if orders.open(id).is_some_and(|order| order.client_order_id.as_bytes() != name) =>
        {
            return None;
        }
        OrderReference::Id(id, _) => fields.order = valid(id),
        OrderReference::Name(name) => {
            fields.original_client_order_id = valid(parse_client_order_id(name)?);
        }
    }
    Some(fields)
}

fn modify(change: &OrderChange<'_>, order: &Order) -> Option<TypedFields> {
    let (id, name) = match change.ids.order {
        OrderReference::Id(id, _) => (OrderId(id), ClientOrderId::EMPTY),
        OrderReference::Name(name) => (OrderId::NONE, parse_client_order_id(name)?),
    };
    let new_name = parse_client_order_id(change.ids.client_order_id)?;
    let command = ModifyOrder {
        envelope: Envelope::INTERNAL,
        account: order.account,
        instrument: order.instrument,
        order: id,
        client_order_id: name,
        new_client_order_id: Some(new_name).filter(|name| *name != order.client_order_id)?,
        price: Price(change.price.as_deref().map_or(Some(0), parse_amount)?),
        quantity: Quantity(parse_amount(change.quantity.as_deref()?)?),
    };
    Some(TypedFields::Modify { command, is_reduction: is_reduction(&command, order) })
}

pub(super) fn is_reduction(change: &ModifyOrder, order: &Order) -> bool {
    change.price == order.price && change.quantity <= order.quantity
}
