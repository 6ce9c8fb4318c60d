//! Spot's part of the [fast path](binance_api::usual_order). It has the checks of the general path, but leaves their
//! errors to that.

use accounts::ids::{is_allowed, may_exist};
use binance_api::credentials::session_key;
use binance_api::endpoint::Security;
use binance_api::reply::ApiResponse;
use binance_api::request::{charge_weight, permitted};
use binance_api::usual_order::{UsualCall, UsualOrder};
use binance_api::window::{Clocks, Window};
use gateway_core::state::OrderCore;
use gateway_core::state::limits::{ClientId, LimitScope, RateLimitUsage};
use methods::Method;
use protocol::command::{ClientOrderId, NewOrder, key_permission};
use protocol::{Command, Envelope};

use crate::expect::Expect;
use crate::order_fields::{CancelFields, Field, NewOrderFields};
use crate::order_handler::send_command;
use crate::sent_command::SentCommand;
use crate::trading::order_params::{OrderOwner, default_response_kind, validate};
use crate::trading::orders::validate_cancel;
use crate::trading::precision::has_precision;

/// The request weight of an order, and of a cancel.
const WEIGHT: u32 = 1;

pub(crate) fn send(
    core: &mut OrderCore,
    order: &UsualOrder<'_>,
    call: &mut UsualCall<'_>,
) -> Option<Result<(), Box<ApiResponse>>> {
    let UsualCall { caller, now, .. } = *call;
    let key = session_key(&core.state, *caller).ok()?;
    permitted(key.permissions, Security::Trade).ok()?;
    let is_unlimited = key.may(key_permission::UNLIMITED);
    let clocks = || if is_unlimited { Clocks::Any } else { Clocks::Exchange };
    let window = Window::of_timestamp(order.timestamp?, order.window).ok()?;
    let deadline = window.deadline(core, now, clocks).ok()?;
    let envelope = Envelope { deadline, ..Envelope::INTERNAL };
    let instrument = core.state.market.by_symbol(order.symbol?)?;
    let owner = OrderOwner { state: &core.state, account: caller.account, instrument };
    let method = order.method?;
    let name = method.name()?;
    let (mut command, expect) = match method {
        Method::PlaceOrder => new_order(order, owner, envelope)?,
        _ => cancel(order, owner, envelope)?,
    };

    // From here on the request has effects, so it cannot go to the general path any more.
    let client = (!is_unlimited).then(|| ClientId::of(call.peer, Some(caller.key)));
    let mut used = RateLimitUsage::NOTHING;
    if let Some(client) = &client
        && let Err(error) = charge_weight(core, LimitScope::Spot, client, WEIGHT, now, &mut used)
    {
        return Some(Err(Box::new(ApiResponse { result: Err(error), used })));
    }
    if let Command::NewOrder(NewOrder { request, .. }) = &mut command
        && order.client_order_id.is_none()
    {
        request.client_order_id = core.state.shared.generate_client_order_id();
    }
    let built = (&mut command, expect);
    match SentCommand::build(core, name, built, caller.account, now, client, &mut used) {
        Ok(sent) => {
            send_command(core, command, sent, (call.reply)(), call.unit, call.received_at, &used)
        }
        Err(error) => return Some(Err(Box::new(ApiResponse { result: Err(error), used }))),
    }
    Some(Ok(()))
}

/// A missing client order id stays empty, because generating one is an effect.
#[inline(always)]
fn new_order(
    order: &UsualOrder<'_>,
    owner: OrderOwner<'_>,
    envelope: Envelope,
) -> Option<(Command, Expect)> {
    let is_too_precise =
        !has_precision(order.quantity?.0.into(), owner.instrument.definition.base_precision);
    if is_too_precise || order.order.is_some() || order.original_client_order_id.is_some() {
        return None;
    }
    let client_order_id = id_field(order.client_order_id, is_allowed)?;
    let fields = NewOrderFields {
        side: order.side.map(Ok),
        kind: order.kind.map(Ok),
        time_in_force: order.time_in_force.map(Ok),
        quantity: order.quantity.map(Ok),
        price: order.price.map(Ok),
        stp_mode: order.stp_mode.map(Ok),
        client_order_id: client_order_id.or(Some(Ok(ClientOrderId::EMPTY))),
        // With `..default()`, each field above would cost a call that drops its default.
        quote_quantity: None,
        stop_price: None,
        trailing_delta: None,
        iceberg: None,
        peg: None,
        peg_offset: None,
        peg_level: None,
        quote_limit: None,
        strategy_id: None,
        strategy_type: None,
    };
    let request = validate(fields, owner).ok()?.request;
    let response = order.response.unwrap_or(default_response_kind(request.kind));
    let expect = Expect::Place { kind: request.kind, response };
    Some((NewOrder { envelope, request, dry_run: false }.into(), expect))
}

#[inline(always)]
fn cancel(
    order: &UsualOrder<'_>,
    owner: OrderOwner<'_>,
    envelope: Envelope,
) -> Option<(Command, Expect)> {
    let UsualOrder {
        side: None,
        kind: None,
        time_in_force: None,
        price: None,
        quantity: None,
        stp_mode: None,
        response: None,
        ..
    } = order
    else {
        return None;
    };
    let fields = CancelFields {
        order: order.order.map(Ok),
        original_client_order_id: id_field(order.original_client_order_id, may_exist)?,
        restrictions: None,
        client_order_id: id_field(order.client_order_id, is_allowed)?,
    };
    validate_cancel(fields, envelope, owner.account, owner.instrument.id).ok()
}

/// Returns `None` if the id is not legal.
#[inline(always)]
fn id_field(
    text: Option<&str>,
    is_legal: fn(&ClientOrderId) -> bool,
) -> Option<Field<ClientOrderId>> {
    let Some(text) = text else { return Some(None) };
    Some(Some(Ok(ClientOrderId::new(text).ok().filter(is_legal)?)))
}
