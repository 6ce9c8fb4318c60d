//! Requests that become commands.

use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use protocol::command::*;
use protocol::{
    AccountId, CancelReplaceMode, CancelRestrictions, Command, Envelope, InstrumentId, OrderId,
    Quantity,
};

use super::details;
use super::identifiers::{self, client_order_id, instrument, order_id};
use super::order_params::{self, Reader};
use crate::expect::CommandResult;
use crate::expect::Expect;
use crate::order_fields::{self, CancelFields, value};
use binance_api::endpoint::Call;
use binance_api::params::Params;

/// `POST /api/v3/order`
pub(super) fn place(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let order = Reader::new(state, call)?.order()?;
    let details = details::read(call.params, &order.request)?;
    let kind = order.request.kind;
    let response = order_params::response_kind(call.params, kind)?;
    Ok((new_order(call.envelope(), order, details, false), Expect::Place { kind, response }))
}

/// `POST /api/v3/order/test`
pub(super) fn test(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let order = Reader::new(state, call)?.order()?;
    let details = details::read(call.params, &order.request)?;
    let OrderRequest { kind, instrument, account, .. } = order.request;
    order_params::response_kind(call.params, kind)?;
    let with_rates = call.params.boolean("computeCommissionRates")?.unwrap_or(false);
    let expect = Expect::Test { kind, instrument, account, with_rates };
    Ok((new_order(call.envelope(), order, details, true), expect))
}

/// Most orders have no order options, and use a smaller command.
#[inline(always)]
pub(crate) fn new_order(
    envelope: Envelope,
    order: ListedOrder,
    details: Option<OrderDetails>,
    dry_run: bool,
) -> Command {
    let ListedOrder { request, terms } = order;
    let plain = NewOrderWithTerms { envelope, request, terms, dry_run };
    match details {
        Some(details) => NewOrderWithDetails { plain, details, is_restored: false }.into(),
        None if terms == OrderTerms::NONE => NewOrder { envelope, request, dry_run }.into(),
        None => plain.into(),
    }
}

/// Reads the order id, the client order id, or both.
pub fn order_identifiers(
    params: &Params<'_>,
    id: &str,
    name: &str,
) -> Result<(OrderId, ClientOrderId), ApiError> {
    identifiers_of(order_id(params, id)?, client_order_id(params, name)?, [id, name])
}

/// `id` and `name` are the names of the two parameters.
fn identifiers_of(
    order: Option<OrderId>,
    named: Option<ClientOrderId>,
    [id, name]: [&str; 2],
) -> Result<(OrderId, ClientOrderId), ApiError> {
    if order.is_none() && named.is_none() {
        return Err(ApiError::either(id, name));
    }
    // An order id of 0 would mean "by client order id" in the command.
    let order = match (order, named) {
        (Some(OrderId(0)), _) => OrderId(u64::MAX),
        (order, _) => order.unwrap_or(OrderId::NONE),
    };
    Ok((order, named.unwrap_or(ClientOrderId::EMPTY)))
}

/// `DELETE /api/v3/order`
pub(super) fn cancel(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let account = call.account()?;
    let instrument = instrument(&state.market, call.params)?.id;
    validate_cancel(CancelFields::of_params(call.params), call.envelope(), account, instrument)
}

/// Validates the cancel of one order, from whichever protocol.
#[inline(always)]
pub(crate) fn validate_cancel(
    fields: CancelFields,
    envelope: Envelope,
    account: AccountId,
    instrument: InstrumentId,
) -> CommandResult {
    let order = value(fields.order)?.map(OrderId);
    let named = value(fields.original_client_order_id)?;
    let (order, client_order_id) = identifiers_of(order, named, ["orderId", "origClientOrderId"])?;
    let restrictions = value(fields.restrictions)?.unwrap_or(CancelRestrictions::None);
    let command = match (client_order_id.is_empty(), value(fields.client_order_id)?) {
        (true, None) => CancelOrder { envelope, account, instrument, order, restrictions }.into(),
        (_, id) => CancelNamedOrder {
            envelope,
            account,
            instrument,
            order,
            client_order_id,
            cancel_client_order_id: id.unwrap_or(ClientOrderId::EMPTY),
            restrictions,
        }
        .into(),
    };
    Ok((command, Expect::Cancel))
}

/// `DELETE /api/v3/openOrders`
pub(super) fn cancel_all(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let (account, instrument) = (call.account()?, instrument(&state.market, call.params)?.id);
    let command = CancelAllOrders { envelope: call.envelope(), account, instrument };
    Ok((command.into(), Expect::CancelAll))
}

/// `POST /api/v3/order/cancelReplace`
pub(super) fn cancel_replace(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let params = call.params;
    let reader = Reader::new(state, call)?;
    let mode = CancelReplaceMode::parse(params.required("cancelReplaceMode")?)
        .ok_or_else(|| ApiError::invalid("cancelReplaceMode"))?;
    if !matches!(
        params.get("orderRateLimitExceededMode"),
        None | Some("DO_NOTHING" | "CANCEL_ONLY")
    ) {
        return Err(ApiError::invalid("orderRateLimitExceededMode"));
    }
    let ListedOrder { request, terms } = reader.order()?;
    let response = order_params::response_kind(params, request.kind)?;
    let (cancel_order, cancel_original_client_order_id) =
        order_identifiers(params, "cancelOrderId", "cancelOrigClientOrderId")?;
    let cancel_client_order_id =
        identifiers::new_client_order_id(params, "cancelNewClientOrderId")?;
    let plain = CancelReplace {
        envelope: call.envelope(),
        mode,
        restrictions: value(order_fields::restrictions(params))?
            .unwrap_or(CancelRestrictions::None),
        cancel_order,
        cancel_original_client_order_id,
        cancel_client_order_id: cancel_client_order_id.unwrap_or(ClientOrderId::EMPTY),
        request,
        terms,
    };
    let command = match details::read(params, &request)? {
        Some(details) => CancelReplaceWithDetails { plain, details }.into(),
        None => plain.into(),
    };
    let cancels_anyway = params.get("orderRateLimitExceededMode") == Some("CANCEL_ONLY");
    Ok((command, Expect::CancelReplace { kind: request.kind, response, cancels_anyway }))
}

/// `PUT /api/v3/order/amend/keepPriority`
pub(super) fn amend(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let Reader { account, instrument, .. } = Reader::new(state, call)?;
    let (order, client_order_id) = order_identifiers(call.params, "orderId", "origClientOrderId")?;
    let quantity = call.params.quantity("newQty")?.unwrap_or(Quantity::ZERO);
    let named = identifiers::new_client_order_id(call.params, "newClientOrderId")?;
    let command = AmendOrder {
        envelope: call.envelope(),
        account,
        instrument: instrument.id,
        order,
        client_order_id,
        new_client_order_id: named.unwrap_or_else(|| state.shared.generate_client_order_id()),
        quantity,
    };
    Ok((command.into(), Expect::Amend))
}
