//! The requests of a standard session that need the views: those that are rejected or sent again, status requests and
//! mass cancels. They run the endpoints of REST, with all their checks.

use std::sync::Arc;

use binance_api::endpoint::{Call, Endpoint};
use binance_spot::session_request::{SessionRequest, Timing};
use binance_spot::{CommandResult, Expect, OrderHandler, SPOT, readers};
use fix::{Message, tag};
use fix_sessions::{ChangedDetails, Orders, Rejection, RequestIds, RequestKind, id_hash};
use gateway_core::error::ApiError;
use gateway_core::gateway::OrderGuard;
use gateway_core::state::limits::{ClientId, LimitScope};
use gateway_core::state::{OrderState, Views};
use gateway_core::wire::fairness::Fault;
use methods::Method;
use protocol::command::{MassCancel, ModifyOrder, key_permission};
use protocol::fix_session::FixSessionAction;
use protocol::{
    AccountId, Command, InstrumentId, MassCancelCause, OrderId, Price, Side, TimeInForce,
};
use tokio::time::Instant;

use super::pending_order::{PendingOrder, Requester, rejection};
use super::shared::{Shared, State};
use super::usual_orders::is_reduction;
use crate::Role;
use crate::translation::to_params;

/// The request weights of status requests: those of `GET order` and `GET openOrders` for one symbol.
const ORDER_STATUS_WEIGHT: u32 = 4;
const MASS_STATUS_WEIGHT: u32 = 6;

static MODIFY: Endpoint = Endpoint::command(
    Method::ModifyOrder,
    &["symbol", "quantity", "newClientOrderId"],
    &["orderId", "origClientOrderId", "price"],
    &OrderHandler(modify),
);
static CANCEL_EVERYTHING: Endpoint =
    Endpoint::command(Method::CancelAllOrders, &[], &[], &OrderHandler(cancel_everything));

/// The connection of a request, and the state that it is checked against.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) requester: &'a Arc<Requester>,
    pub(super) views: &'a Views,
    pub(super) orders: Orders<'a>,
}

/// Runs a request. One that sends no command is responded to at once.
pub(super) fn run(
    core: &mut OrderGuard<'_>,
    from: &Context<'_>,
    state: &mut State,
    message: &Message<'_>,
    kind: RequestKind<'_>,
    received_at: Instant,
) -> Option<Fault> {
    let Context { requester, views, orders } = *from;
    let shared = &requester.shared;
    let connection = &mut state.connection;
    let ids = RequestIds::of(message);
    let kind = match kind {
        RequestKind::Status(_) if !shared.admitted.may(core, key_permission::USER_DATA) => {
            RequestKind::Rejected(rejection(&ApiError::key()))
        }
        kind => orders.respond_to_repeat(&ids, message).map_or(kind, RequestKind::Status),
    };
    let outcome = match kind {
        RequestKind::Status(request) => {
            // A request that was executed is never reported as rejected.
            let charged =
                if ids.is_status() { charge_status(core, shared, request.action) } else { Ok(()) };
            charged.map(|()| {
                connection
                    .session()
                    .into_iter()
                    .for_each(|it| it.end_request(Some(request.clone())))
            })
        }
        RequestKind::MarketStatus(request) => {
            let response = state.status_subscriptions.handle(request, ids.number, &views.market);
            if let Some(session) = connection.session() {
                session.end_request(response);
            }
            Ok(())
        }
        _ if shared.admitted.client.role == Role::DropCopy => Err(Rejection::unsupported(
            "A drop copy session cannot trade. Use the order entry port.",
        )),
        mut kind => endpoint_of(&kind, &ids, from).and_then(|endpoint| {
            let changed = match &mut kind {
                RequestKind::Modify(change) => {
                    let order = orders.of(&ids);
                    change.complete(order.as_deref())?;
                    change.repeated.check(order.as_deref())?
                }
                _ => None,
            };
            let is_market_fill_or_kill = match &mut kind {
                RequestKind::New(order) => order.take_market_fill_or_kill()?,
                _ => false,
            };
            let request = SessionRequest {
                endpoint,
                params: &to_params(kind.parameters()),
                caller: shared.admitted.caller,
                peer: shared.admitted.client.peer,
                numbers: Some((connection.id.number, connection.received())),
                check: &|built| {
                    if is_market_fill_or_kill {
                        as_fill_or_kill(built)
                    } else {
                        check_modification(built, changed, views)
                    }
                },
                timing: Timing::Deadline(core.state.own_deadline()),
                received_at: received_at.into_std(),
            };
            let hash = id_hash(message.get(tag::CL_ORD_ID).unwrap_or_default());
            let sent = request.send(core, PendingOrder::new(requester, message, hash));
            sent.map_err(|error| rejection(&error))?;
            state.recent.begin(hash);
            if changed.is_some()
                && let Some(order) = orders.of(&ids)
            {
                state.recent.note_detail_change(order.id, hash);
            }
            Ok(())
        }),
    };
    let rejection = outcome.err()?;
    connection.handle_result(&ids, Err(&rejection), orders.of(&ids).as_deref(), core.state.now());
    shared.admitted.counts.rejects.increment();
    Fault::of(&ApiError::new(rejection.code, ""))
}

/// Every node builds and keeps the reports of a status request, so it counts toward the request weight.
fn charge_status(
    core: &mut OrderGuard<'_>,
    shared: &Shared,
    action: FixSessionAction,
) -> Result<(), Rejection> {
    if shared.admitted.messages_max.is_none() {
        return Ok(());
    }
    let client = ClientId::of(shared.admitted.client.peer, Some(shared.admitted.caller.key));
    let weight = if action == FixSessionAction::MassStatus {
        MASS_STATUS_WEIGHT
    } else {
        ORDER_STATUS_WEIGHT
    };
    let now = core.state.now();
    core.state
        .shared
        .limits()
        .charge(LimitScope::Spot, &client, weight, now)
        .map(drop)
        .map_err(|it| rejection(&it.into()))
}

/// Runs the checks that only FIX has, and returns the endpoint that does the rest.
fn endpoint_of(
    kind: &RequestKind<'_>,
    ids: &RequestIds,
    &Context { requester, views, orders }: &Context<'_>,
) -> Result<&'static Endpoint, Rejection> {
    let endpoint = match kind {
        RequestKind::New(_) => SPOT.endpoint(Method::PlaceOrder),
        RequestKind::Cancel(_) => {
            orders.check_ids(ids)?;
            ids.check_customer(orders.of(ids).as_deref())?;
            SPOT.endpoint(Method::CancelOrder)
        }
        RequestKind::Modify(_) => {
            orders.check_ids(ids)?;
            Some(&MODIFY)
        }
        RequestKind::MassCancel(symbol, side) => {
            if let Some(side) = side {
                check_side(*side, *symbol, requester.shared.admitted.caller.account, views)?;
            }
            match symbol {
                Some(_) => SPOT.endpoint(Method::CancelAllOrders),
                None => Some(&CANCEL_EVERYTHING),
            }
        }
        RequestKind::Rejected(rejection) => return Err(rejection.clone()),
        RequestKind::Status(_) | RequestKind::MarketStatus(_) => None,
    };
    endpoint.ok_or_else(|| Rejection::unsupported("This operation is not supported."))
}

/// The engine cancels both sides, so a mass cancel may name a side only if that leaves no order out.
fn check_side(
    side: Side,
    symbol: Option<&str>,
    account: AccountId,
    views: &Views,
) -> Result<(), Rejection> {
    let instrument = symbol.map(|it| views.market.by_symbol(it).map(|it| it.id));
    let open = views.accounts.account(account).map(|it| it.open()).unwrap_or_default();
    let mut orders = open.into_iter().filter_map(|id| views.accounts.order(id));
    match orders.any(|it| it.side != side && instrument.is_none_or(|id| id == Some(it.instrument)))
    {
        true => Err(Rejection::unsupported(
            "A mass cancel of one side is not supported. Leave out Side (54).",
        )),
        false => Ok(()),
    }
}

fn modify(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let (account, params) = (call.account()?, call.params);
    let definition = readers::instrument(&state.market, params)?;
    readers::check_precision(params, &definition.definition)?;
    let (order, client_order_id) =
        readers::order_identifiers(params, "orderId", "origClientOrderId")?;
    let new_id = readers::new_client_order_id(params, "newClientOrderId")?;
    let command = ModifyOrder {
        envelope: call.envelope(),
        account,
        instrument: definition.id,
        order,
        client_order_id,
        new_client_order_id: new_id.ok_or_else(|| ApiError::mandatory("newClientOrderId"))?,
        price: params.price("price")?.unwrap_or(Price::ZERO),
        quantity: params.quantity("quantity")?.unwrap_or_default(),
    };
    Ok((command.into(), Expect::Amend))
}

/// Compares a modification with the order that it names, and adds what else it has `changed`.
fn check_modification(
    built: (Command, Expect),
    changed: Option<ChangedDetails>,
    views: &Views,
) -> CommandResult {
    let Command::ModifyOrder(command) = &built.0 else { return Ok(built) };
    let (ModifyOrder { account, instrument, order, client_order_id, .. }, accounts) =
        (*command, &views.accounts);
    let known = match order {
        OrderId::NONE => accounts.find_named(account, instrument, &client_order_id),
        _ => accounts.find(account, instrument, order),
    };
    if known.as_ref().map_or(client_order_id, |it| it.client_order_id)
        == command.new_client_order_id
    {
        return Err(ApiError::new(-2010, "Duplicate order sent. ClOrdID (11) must be new."));
    }
    let expect = Expect::of_modification(known.is_some_and(|order| is_reduction(command, &order)));
    Ok((changed.map_or((*command).into(), |changed| changed.command(*command).into()), expect))
}

fn as_fill_or_kill((mut command, expect): (Command, Expect)) -> CommandResult {
    let request = match &mut command {
        Command::NewOrder(order) => &mut order.request,
        Command::NewOrderWithDetails(order) => &mut order.plain.request,
        _ => return Err(ApiError::new(-1020, "This order cannot be fill or kill.")),
    };
    request.time_in_force = TimeInForce::Fok;
    Ok((command, expect))
}

fn cancel_everything(_: &OrderState, call: &Call<'_>) -> CommandResult {
    let (envelope, account) = (call.envelope(), call.account()?);
    let (instrument, cause) = (InstrumentId::NONE, MassCancelCause::Client);
    Ok((MassCancel { envelope, account, instrument, cause }.into(), Expect::CancelAll))
}
