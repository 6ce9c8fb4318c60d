//! Order queries that are served from the views. `history` has those that may need older data.

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use protocol::{ExecutionId, PreventedMatchId};

use super::identifiers::{client_order_id, instrument, order_id, order_list_id};
use crate::executions;
use accounts::{Account, Activity, Order, OrderList};
use binance_api::endpoint::Call;
use binance_api::history_query::HistoryResponse;
use binance_api::not_found::not_found;
use binance_api::open_orders;

type QueryResult = Result<String, ApiError>;

/// The default and the maximum number of items in a list.
pub(super) const LIMIT_DEFAULT: usize = 500;
pub(super) const LIMIT_MAX: usize = 1_000;

fn write_order(views: &Views, json: &mut Json, order: &Order) {
    let instrument = views.market.instrument(order.instrument);
    executions::order(json, instrument.map_or("", |it| it.definition.symbol.as_str()), order);
}

/// `GET /api/v3/openOrders`
pub(super) fn open_orders(views: &Views, call: &Call<'_>) -> Result<HistoryResponse, ApiError> {
    let account = call.account()?;
    let instruments = if call.params.has("symbol") {
        vec![instrument(&views.market, call.params)?.id]
    } else {
        let with_orders = views.accounts.account(account).into_iter();
        let with_orders = with_orders.flat_map(Account::instruments_with_orders);
        with_orders.filter(|id| views.market.instrument(*id).is_some()).collect()
    };
    Ok(open_orders::response(views, call, account, instruments, |json, views, order| {
        write_order(views, json, order)
    }))
}

fn activity(
    views: &Views,
    account: protocol::AccountId,
    instrument: protocol::InstrumentId,
) -> Option<&Activity> {
    views.accounts.account(account)?.on(instrument)
}

/// `GET /api/v3/orderList`
pub(super) fn order_list(views: &Views, call: &Call<'_>) -> QueryResult {
    let account = views.accounts.account(call.account()?).ok_or_else(ApiError::key)?;
    let id = order_list_id(call.params, "orderListId")?;
    // If both are sent, the client order id wins (web-socket-api.md, `orderList.status`).
    let found = match (id, client_order_id(call.params, "origClientOrderId")?) {
        (_, Some(name)) => account.lists.find_named(&name),
        (Some(id), None) => account.lists.get(id),
        (None, None) => return Err(ApiError::either("orderListId", "origClientOrderId")),
    };
    let found = found.ok_or_else(|| not_found(views, call))?;
    Ok(Json::of(call.unit, |json| write_list(views, json, found)))
}

fn write_list(views: &Views, json: &mut Json, list: &OrderList) {
    let instrument = views.market.instrument(list.instrument);
    executions::order_list(json, instrument.map_or("", |it| it.definition.symbol.as_str()), list);
}

/// `GET /api/v3/openOrderList`
pub(super) fn open_order_lists(views: &Views, call: &Call<'_>) -> QueryResult {
    let account = views.accounts.account(call.account()?).ok_or_else(ApiError::key)?;
    Ok(Json::objects(call.unit, account.lists.open(), |json, list| write_list(views, json, list)))
}

/// `GET /api/v3/myPreventedMatches`
pub(super) fn prevented_matches(views: &Views, call: &Call<'_>) -> QueryResult {
    let params = call.params;
    let (account, instrument) = (call.account()?, instrument(&views.market, params)?);
    let limit = params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let id = params.integer("preventedMatchId")?.map(PreventedMatchId);
    let order = order_id(params, "orderId")?;
    let from = params.integer("fromPreventedMatchId")?.map(PreventedMatchId);
    match (id, order) {
        (None, None) => return Err(ApiError::either("preventedMatchId", "orderId")),
        (Some(_), Some(_)) => return Err(ApiError::bad_combination()),
        _ => {}
    }
    let Some(activity) = activity(views, account, instrument.id) else {
        return Ok("[]".to_owned());
    };
    let found = activity.prevented.iter().filter(|it| {
        let event = &it.event;
        id.is_none_or(|id| event.prevented_match == id)
            && order.is_none_or(|id| event.maker_order == id || event.taker_order == id)
            && from.is_none_or(|from| event.prevented_match >= from)
    });
    let symbol = instrument.definition.symbol;
    Ok(Json::objects(call.unit, found.take(limit), |json, it| {
        let event = &it.event;
        json.text_field("symbol", symbol.as_str());
        json.number_field("preventedMatchId", event.prevented_match.0);
        json.number_field("takerOrderId", event.taker_order.0);
        json.text_field("makerSymbol", symbol.as_str());
        json.number_field("makerOrderId", event.maker_order.0);
        json.number_field("tradeGroupId", executions::group_of(event));
        json.text_field("selfTradePreventionMode", event.mode.as_str());
        json.decimal_field("price", event.price);
        if !event.maker_prevented.is_zero() {
            json.decimal_field("makerPreventedQuantity", event.maker_prevented);
        }
        if !event.taker_prevented.is_zero() {
            json.decimal_field("takerPreventedQuantity", event.taker_prevented);
        }
        json.time_field("transactTime", it.stamp);
    }))
}

/// `GET /api/v3/order/amendments`
pub(super) fn amendments(views: &Views, call: &Call<'_>) -> QueryResult {
    let params = call.params;
    let (account, instrument) = (call.account()?, instrument(&views.market, params)?);
    let limit = params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let order = order_id(params, "orderId")?;
    let from = params.integer("fromExecutionId")?.map(ExecutionId);
    let Some(activity) = activity(views, account, instrument.id) else {
        return Ok("[]".to_owned());
    };
    let found = activity.amendments.iter().filter(|it| {
        Some(it.event.order) == order && from.is_none_or(|from| it.event.execution >= from)
    });
    let symbol = instrument.definition.symbol;
    Ok(Json::objects(call.unit, found.take(limit), |json, it| {
        json.text_field("symbol", symbol.as_str());
        json.number_field("orderId", it.event.order.0);
        json.number_field("executionId", it.event.execution.0);
        json.text_field("origClientOrderId", it.event.client_order_id_before.as_str());
        json.text_field("newClientOrderId", it.event.client_order_id.as_str());
        json.decimal_field("origQty", it.event.quantity_before);
        json.decimal_field("newQty", it.event.quantity);
        json.time_field("time", it.stamp);
    }))
}
