//! Order requests of a standard session. They run the endpoints of REST, with all their checks.

use std::sync::Arc;

use binance_api::endpoint::{Call, Endpoint};
use binance_api::params::Params;
use binance_spot::CommandResult;
use binance_spot::SPOT;
use binance_spot::session_request::{CommandErrors, Responder, SessionRequest, Timing};
use binance_spot::{Expect, OrderHandler, ResponseKind, readers};
use fix::{Message, msg_type, tag};
use fix_sessions::{Orders, Parameters, Rejection, Request, RequestIds, RequestKind, id_hash};
use gateway_core::error::ApiError;
use gateway_core::gateway::OrderGuard;
use gateway_core::latency::RequestTiming;
use gateway_core::state::limits::{ClientId, LimitScope};
use gateway_core::state::{ExecutedCommand, Failure, OrderState, Views};
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::outbox::{Close, PendingResponse};
use methods::Method;
use parking_lot::Mutex;
use protocol::command::{MassCancel, ModifyOrder, key_permission};
use protocol::fix_session::FixSessionAction;
use protocol::{
    AccountId, Command, Event, InstrumentId, MassCancelCause, OrderId, OrderKind, Price, Side,
    Stamp,
};
use tokio::time::Instant;

use super::connections::Connections;
use super::shared::{Shared, State};
use crate::Role;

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
    pub(super) shared: &'a Arc<Shared>,
    pub(super) connections: &'a Arc<Mutex<Connections>>,
    pub(super) views: &'a Views,
    pub(super) orders: Orders<'a>,
}

/// Runs a request. One that sends no command is responded to at once.
pub(super) fn run(
    core: &mut OrderGuard<'_>,
    from: &Context<'_>,
    state: &mut State,
    message: &Message<'_>,
    Request { ids, kind }: Request<'_>,
    received_at: Instant,
) -> Option<Fault> {
    let (Context { views, shared, orders, .. }, connection) = (*from, &mut state.connection);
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
        _ if shared.admitted.client.role == Role::DropCopy => Err(Rejection::unsupported(
            "A drop copy session cannot trade. Use the order entry port.",
        )),
        kind => endpoint_of(kind, &ids, from).and_then(|(endpoint, parameters)| {
            let mut params = Params::with_capacity(parameters.len());
            parameters.into_iter().for_each(|(name, value)| params.add(name, value));
            let request = SessionRequest {
                endpoint,
                params: &params,
                caller: shared.admitted.caller,
                peer: shared.admitted.client.peer,
                has_weight: false,
                numbers: Some((connection.id.number, connection.received())),
                check: &|built| check_modification(built, views),
                timing: Timing::Deadline(core.state.own_deadline()),
                received_at: received_at.into_std(),
            };
            let (response, connections) =
                (PendingResponse::of(shared.outbox()), Arc::clone(from.connections));
            let sent = request.send(
                core,
                PendingOrder { connections, shared: Arc::clone(shared), ids, response },
            );
            sent.map_err(|error| rejection(&error))?;
            state.in_flight.push_back(id_hash(message.get(tag::CL_ORD_ID).unwrap_or_default()));
            Ok(())
        }),
    };
    let rejection = outcome.err()?;
    connection.handle_result(&ids, Err(&rejection), orders.of(&ids).as_deref(), core.state.now());
    shared.admitted.counts.rejects.increment();
    Fault::of(&ApiError::new(rejection.code, ""))
}

/// Whether a request has to wait, because its checks depend on one that the views do not have yet.
pub(super) fn must_wait(
    message: &Message<'_>,
    own: &Arc<Shared>,
    connections: &Connections,
) -> bool {
    if message.msg_type() == msg_type::ORDER_MASS_CANCEL_REQUEST
        && (message.get(tag::SIDE).is_some() || is_resend(message))
    {
        return own.outbox().pending_count() > 0 || own.lock().has_updates;
    }
    let ids = [tag::CL_ORD_ID, tag::ORIG_CL_ORD_ID].map(|it| message.get(it).map(id_hash));
    let has_it = |it: &Arc<Shared>| ids.iter().flatten().any(|id| it.lock().in_flight.contains(id));
    has_it(own)
        || is_resend(message)
            && connections.of_account(own.admitted.caller.account).iter().any(has_it)
}

fn is_resend(message: &Message<'_>) -> bool {
    message.get(tag::POSS_RESEND) == Some(b"Y")
}

fn rejection(error: &ApiError) -> Rejection {
    Rejection { code: error.code, text: error.message.to_string(), reason: None }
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

fn endpoint_of<'a>(
    kind: RequestKind<'a>,
    ids: &RequestIds,
    &Context { shared, views, orders, .. }: &Context<'_>,
) -> Result<(&'static Endpoint, Parameters<'a>), Rejection> {
    let (endpoint, parameters) = match kind {
        RequestKind::New(parameters) => (SPOT.endpoint(Method::PlaceOrder), parameters),
        RequestKind::Cancel(parameters) => {
            orders.check_ids(ids)?;
            (SPOT.endpoint(Method::CancelOrder), parameters)
        }
        RequestKind::Modify(parameters, modification) => {
            orders.check_ids(ids)?;
            modification.check(orders.of(ids).as_deref())?;
            (Some(&MODIFY), parameters)
        }
        RequestKind::MassCancel(parameters, side) => {
            let symbol = parameters.first().map(|it| it.1.as_ref());
            side.map_or(Ok(()), |side| {
                check_side(side, symbol, shared.admitted.caller.account, views)
            })?;
            (
                if symbol.is_some() {
                    SPOT.endpoint(Method::CancelAllOrders)
                } else {
                    Some(&CANCEL_EVERYTHING)
                },
                parameters,
            )
        }
        RequestKind::Rejected(rejection) => return Err(rejection),
        RequestKind::Status(_) => (None, Vec::new()),
    };
    Ok((
        endpoint.ok_or_else(|| Rejection::unsupported("This operation is not supported."))?,
        parameters,
    ))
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

/// Compares a modification with the order that it names.
fn check_modification(built: (Command, Expect), views: &Views) -> CommandResult {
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
    // A reduction is an amend. Anything else counts toward the order limits, as a cancel-replace does.
    let expect = match known
        .is_some_and(|it| it.price == command.price && it.quantity >= command.quantity)
    {
        true => Expect::Amend,
        false => Expect::CancelReplace {
            kind: OrderKind::Limit,
            response: ResponseKind::Ack,
            cancels_anyway: false,
        },
    };
    Ok((built.0, expect))
}

fn cancel_everything(_: &OrderState, call: &Call<'_>) -> CommandResult {
    let (envelope, account) = (call.envelope(), call.account()?);
    let (instrument, cause) = (InstrumentId::NONE, MassCancelCause::Client);
    Ok((MassCancel { envelope, account, instrument, cause }.into(), Expect::CancelAll))
}

/// A request whose command is in flight.
struct PendingOrder {
    connections: Arc<Mutex<Connections>>,
    shared: Arc<Shared>,
    ids: RequestIds,
    response: PendingResponse,
}

impl Responder for PendingOrder {
    /// The view thread sends the command's reports, so the result goes there too.
    fn executed(self, executed: ExecutedCommand<'_>, errors: &CommandErrors, state: &OrderState) {
        let ExecutedCommand { events, command, position, measured, .. } = executed;
        let reason = events.iter().find_map(|it| match it {
            Event::CommandRefused(it) => Some(it.reason),
            _ => None,
        });
        let result = match errors.first() {
            None => Ok(events.iter().filter(|it| matches!(it, Event::OrderClosed(_))).count()),
            Some(error) => Err(Rejection { reason, ..rejection(error) }),
        };
        let now = command.stamp;
        state
            .view_queue
            .push(position, Box::new(move |core| self.finish(result, now, measured, &core.views)));
    }

    fn failed(self, _: Failure) {
        self.shared.close(Close::CutOff);
    }
}

impl PendingOrder {
    /// `result` has the number of orders that the command has closed.
    fn finish(
        self,
        result: Result<usize, Rejection>,
        now: Stamp,
        measured: Option<RequestTiming>,
        views: &Views,
    ) {
        let PendingOrder { connections, shared, ids, response } = self;
        let (connections, mut state) = (connections.lock(), shared.lock());
        state.in_flight.pop_front();
        match result {
            Ok(closed) => {
                state.connection.handle_result(&ids, Ok(closed), None, now);
                // Its reports are queued already. This ends the latency trace, and wakes a connection that waits to read on.
                response.respond_framed(measured, |_| {});
            }
            Err(rejection) => {
                let order = connections
                    .store
                    .orders(state.connection.account, &views.accounts, &views.market)
                    .of(&ids);
                state.connection.handle_result(&ids, Err(&rejection), order.as_deref(), now);
                shared.admitted.counts.rejects.increment();
            }
        }
        if state.has_waiting_message || state.connection.session().is_none_or(|it| it.has_output())
        {
            shared.request_updates(&mut state);
        }
    }
}
