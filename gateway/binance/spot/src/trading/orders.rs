//! Requests that become commands.

use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use protocol::command::*;
use protocol::{CancelReplaceMode, CancelRestrictions, Command, OrderId, Quantity};

use super::identifiers::{self, client_order_id, instrument, order_id};
use super::order_params::{self, Reader};
use crate::expect::CommandResult;
use crate::expect::Expect;
use binance_api::endpoint::Call;
use binance_api::params::Params;

/// `POST /api/v3/order`
pub(super) fn place(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let order = Reader::new(state, call)?.order()?;
    let kind = order.request.kind;
    let response = order_params::response_kind(call.params, kind)?;
    Ok((new_order(call, order, false), Expect::Place { kind, response }))
}

/// `POST /api/v3/order/test`
pub(super) fn test(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let order = Reader::new(state, call)?.order()?;
    let OrderRequest { kind, instrument, account, .. } = order.request;
    order_params::response_kind(call.params, kind)?;
    let with_rates = call.params.boolean("computeCommissionRates")?.unwrap_or(false);
    let expect = Expect::Test { kind, instrument, account, with_rates };
    Ok((new_order(call, order, true), expect))
}

/// Most orders have no order options, and use a smaller command.
fn new_order(call: &Call<'_>, order: ListedOrder, dry_run: bool) -> Command {
    let (envelope, ListedOrder { request, terms }) = (call.envelope(), order);
    match terms == OrderTerms::NONE {
        true => NewOrder { envelope, request, dry_run }.into(),
        false => NewOrderWithTerms { envelope, request, terms, dry_run }.into(),
    }
}

/// Reads the order id, the client order id, or both.
pub fn order_identifiers(
    params: &Params<'_>,
    id: &str,
    name: &str,
) -> Result<(OrderId, ClientOrderId), ApiError> {
    let (order, named) = (order_id(params, id)?, client_order_id(params, name)?);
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

fn restrictions(params: &Params<'_>) -> Result<CancelRestrictions, ApiError> {
    match params.get("cancelRestrictions") {
        None => Ok(CancelRestrictions::None),
        Some("ONLY_NEW") => Ok(CancelRestrictions::OnlyNew),
        Some("ONLY_PARTIALLY_FILLED") => Ok(CancelRestrictions::OnlyPartiallyFilled),
        Some(_) => Err(ApiError::new(-1145, "Invalid cancelRestrictions")),
    }
}

/// `DELETE /api/v3/order`
pub(super) fn cancel(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let (account, instrument) = (call.account()?, instrument(&state.market, call.params)?.id);
    let (order, client_order_id) = order_identifiers(call.params, "orderId", "origClientOrderId")?;
    let restrictions = restrictions(call.params)?;
    let cancel_client_order_id = identifiers::new_client_order_id(call.params, "newClientOrderId")?;
    let command = match (client_order_id.is_empty(), cancel_client_order_id) {
        (true, None) => {
            CancelOrder { envelope: call.envelope(), account, instrument, order, restrictions }
                .into()
        }
        (_, id) => CancelNamedOrder {
            envelope: call.envelope(),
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
    let command = CancelReplace {
        envelope: call.envelope(),
        mode,
        restrictions: restrictions(params)?,
        cancel_order,
        cancel_original_client_order_id,
        cancel_client_order_id: cancel_client_order_id.unwrap_or(ClientOrderId::EMPTY),
        request,
        terms,
    };
    let cancels_anyway = params.get("orderRateLimitExceededMode") == Some("CANCEL_ONLY");
    Ok((command.into(), Expect::CancelReplace { kind: request.kind, response, cancels_anyway }))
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
