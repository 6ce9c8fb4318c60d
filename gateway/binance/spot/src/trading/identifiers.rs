//! The parameters that identify an instrument, an order or an order list.

use gateway_core::error::ApiError;
use marketdata::Instrument;
use marketdata::Market;
use protocol::command::ClientOrderId;
use protocol::{OrderId, OrderListId};

use binance_api::params::{CLIENT_ORDER_ID_RANGE, Params};

/// The instrument of the parameter `symbol`.
pub fn instrument<'c>(market: &'c Market, params: &Params<'_>) -> Result<&'c Instrument, ApiError> {
    let symbol = params.required("symbol")?;
    market.by_symbol(symbol).ok_or_else(|| {
        let is_odd = |it: char| it.is_lowercase() || !(it.is_alphanumeric() || "-._&".contains(it));
        match symbol.contains(is_odd) {
            true => ApiError::illegal("symbol", binance_api::params::SYMBOL_RANGE),
            false => ApiError::symbol(),
        }
    })
}

/// The id by which a request looks up an existing order or list.
#[inline(always)]
pub fn client_order_id(params: &Params<'_>, name: &str) -> Result<Option<ClientOrderId>, ApiError> {
    params.get(name).map(|text| checked_id(name, text, accounts::ids::may_exist)).transpose()
}

/// The id that a request gives to an order, a list or a cancel.
#[inline(always)]
pub fn new_client_order_id(
    params: &Params<'_>,
    name: &str,
) -> Result<Option<ClientOrderId>, ApiError> {
    if params.is_of_standard_fix {
        return client_order_id(params, name);
    }
    params.get(name).map(|text| checked_id(name, text, accounts::ids::is_allowed)).transpose()
}

fn checked_id(
    name: &str,
    text: &str,
    is_legal: fn(&ClientOrderId) -> bool,
) -> Result<ClientOrderId, ApiError> {
    match ClientOrderId::new(text) {
        Ok(id) if is_legal(&id) => Ok(id),
        _ => Err(ApiError::illegal(name, CLIENT_ORDER_ID_RANGE)),
    }
}

pub(super) fn order_id(params: &Params<'_>, name: &str) -> Result<Option<OrderId>, ApiError> {
    Ok(params.integer(name)?.map(OrderId))
}

pub(super) fn order_list_id(
    params: &Params<'_>,
    name: &str,
) -> Result<Option<OrderListId>, ApiError> {
    Ok(params.integer(name)?.map(OrderListId))
}
