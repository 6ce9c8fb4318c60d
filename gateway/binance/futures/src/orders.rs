//! Queries of an account's orders, algo orders and trades.

use std::borrow::Cow;

use accounts::{Account, Order};
use binance_api::endpoint::Call;
use binance_api::history_query::{CODE_TOO_OLD, HistoryResponse, range_too_old};
use binance_api::not_found::{id_not_found, not_found};
use binance_api::open_orders;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use protocol::{AlgoId, InstrumentId, OrderId, Side};

use crate::order_json::{queried_algo_order, queried_order, symbol};
use crate::read;

type QueryResult = Result<String, ApiError>;

/// Returns the order that the request names. If it sends both ids, they must belong to the same order.
fn named_order<'a>(views: &'a Views, call: &Call<'_>) -> Result<Cow<'a, Order>, ApiError> {
    let (account, instrument) = (call.account()?, read::contract(&views.market, call.params)?.0.id);
    let (id, name) = read::identifiers(call.params, "orderId", "origClientOrderId")?;
    let accounts = &views.accounts;
    if id == 0 {
        return accounts
            .find_named(account, instrument, &name)
            .ok_or_else(|| not_found(views, call));
    }
    let Some(order) = accounts.find(account, instrument, OrderId(id)) else {
        let absence = accounts.absence(account, instrument, OrderId(id));
        return Err(id_not_found(views, call, absence, false));
    };
    if name.is_empty() || order.client_order_id == name {
        Ok(order)
    } else {
        Err(not_found(views, call))
    }
}

pub(crate) fn order(views: &Views, call: &Call<'_>) -> QueryResult {
    let order = named_order(views, call)?;
    Ok(Json::of(call.unit, |json| queried_order(json, views, &order)))
}

pub(crate) fn open_order(views: &Views, call: &Call<'_>) -> QueryResult {
    match named_order(views, call) {
        Ok(found) if found.is_open() => order(views, call),
        Err(error) if error.code != CODE_TOO_OLD => Err(error),
        _ => Err(ApiError::no_such_order()),
    }
}

fn order_history(views: &Views, call: &Call<'_>, orders: Vec<&Order>) -> QueryResult {
    Ok(Json::objects(call.unit, orders, |json, order| {
        queried_order(json, views, order);
        json.text_field("pair", symbol(&views.market, order.instrument));
        // This field and `baseQty` of a trade are for COIN-M contracts.
        json.text_field("cumBase", "0");
    }))
}

pub(crate) fn open_orders(views: &Views, call: &Call<'_>) -> Result<HistoryResponse, ApiError> {
    let account = read::account(views, call)?.id;
    let contracts = read::contracts(views, call.params)?;
    let instruments = Vec::from_iter(contracts.into_iter().map(|(instrument, _)| instrument.id));
    Ok(open_orders::response(views, call, account, instruments, queried_order))
}

pub(crate) fn all_orders(views: &Views, call: &Call<'_>) -> QueryResult {
    let (account, contracts) = (read::account(views, call)?, read::contracts(views, call.params)?);
    let page = read::week_page(call, "orderId")?;
    let mut orders = Vec::new();
    for (instrument, _) in contracts {
        orders.extend(views.accounts.orders_in(account.id, instrument.id, &page));
    }
    orders.sort_unstable_by_key(|order| order.id);
    order_history(views, call, page.cut(orders.iter().map(Cow::as_ref)))
}

/// Returns the account, and a test of whether the request selects a contract.
fn selection<'a>(
    views: &'a Views,
    call: &Call<'_>,
) -> Result<(&'a Account, impl Fn(InstrumentId) -> bool + use<>), ApiError> {
    let named = call
        .params
        .has("symbol")
        .then(|| read::contract(&views.market, call.params))
        .transpose()?;
    let named = named.map(|(instrument, _)| instrument.id);
    Ok((read::account(views, call)?, move |id| named.is_none_or(|named| named == id)))
}

/// `forceOrders`.
pub(crate) fn liquidation_orders(views: &Views, call: &Call<'_>) -> QueryResult {
    let (account, is_selected) = selection(views, call)?;
    let page = read::recent_page(call, None, read::limit(call.params, 50, 100)?)?;
    let wants_liquidations = match call.params.get("autoCloseType") {
        None => None,
        Some("LIQUIDATION") => Some(true),
        Some("ADL") => Some(false),
        Some(_) => return Err(ApiError::invalid("autoCloseType")),
    };
    let orders = account.futures.liquidations.iter().filter(|order| {
        wants_liquidations.is_none_or(|it| it == order.is_liquidation())
            && is_selected(order.instrument)
            && page.holds(0, order.created)
    });
    order_history(views, call, page.cut(orders))
}

pub(crate) fn algo_order(views: &Views, call: &Call<'_>) -> QueryResult {
    let futures = &read::account(views, call)?.futures;
    let (id, name) = read::identifiers(call.params, "algoId", "clientAlgoId")?;
    let found = if id == 0 { futures.algo_named(&name) } else { futures.algo(AlgoId(id)) };
    let found = found.filter(|algo| name.is_empty() || algo.request.client_algo_id == name);
    let algo = found.ok_or_else(|| not_found(views, call))?;
    Ok(Json::of(call.unit, |json| queried_algo_order(json, views, algo)))
}

pub(crate) fn open_algo_orders(views: &Views, call: &Call<'_>) -> QueryResult {
    if call.params.get("algoType").is_some_and(|it| !it.eq_ignore_ascii_case("CONDITIONAL")) {
        return Err(ApiError::invalid("algoType"));
    }
    let ((account, is_selected), id) = (selection(views, call)?, call.params.integer("algoId")?);
    let algos = account
        .futures
        .open_algos()
        .filter(|algo| is_selected(algo.request.instrument) && id.is_none_or(|id| id == algo.id.0));
    Ok(Json::objects(call.unit, algos, |json, algo| queried_algo_order(json, views, algo)))
}

pub(crate) fn all_algo_orders(views: &Views, call: &Call<'_>) -> QueryResult {
    let ((account, is_selected), page) =
        (selection(views, call)?, read::week_page(call, "algoId")?);
    let algos = account
        .futures
        .algos()
        .filter(|algo| is_selected(algo.request.instrument) && page.holds(algo.id.0, algo.created));
    let algos = page.cut(algos);
    Ok(Json::objects(call.unit, algos, |json, algo| queried_algo_order(json, views, algo)))
}

pub(crate) fn trades(views: &Views, call: &Call<'_>) -> QueryResult {
    let (params, account) = (call.params, read::account(views, call)?);
    // Each contract counts its trades for itself.
    if params.has("fromId") {
        params.required("symbol")?;
    }
    let contracts = read::contracts(views, params)?;
    if params.has("fromId") && (params.has("startTime") || params.has("endTime")) {
        return Err(ApiError::bad_combination());
    }
    let page = read::week_page(call, "fromId")?;
    let order = params.integer("orderId")?.map(OrderId);
    // Without a range, a client asks only for the newest fills.
    let has_range =
        ["startTime", "endTime", "fromId", "orderId"].into_iter().any(|name| params.has(name));
    let mut fills = Vec::new();
    for (instrument, contract) in contracts {
        let found = views.accounts.fills_in(account.id, instrument.id, order, &page);
        if has_range && !found.is_complete {
            return Err(range_too_old("fills"));
        }
        let found = found.fills.into_iter();
        fills.extend(found.filter_map(|(fill, outcome)| Some((fill, outcome?, contract))));
    }
    fills.sort_by_key(|(fill, ..)| fill.stamp);
    let fills = page.cut(fills.into_iter());
    Ok(Json::objects(call.unit, fills, |json, (fill, result, contract)| {
        let asset = contract.definition.margin_asset.as_str();
        json.text_field("symbol", contract.symbol());
        json.number_field("id", fill.trade.0);
        json.number_field("orderId", fill.order.0);
        json.text_field("side", fill.side.as_str());
        json.decimal_field("price", fill.price);
        json.decimal_field("qty", fill.quantity);
        json.decimal_field("realizedPnl", result.realised);
        json.text_field("marginAsset", asset);
        json.decimal_field("quoteQty", fill.quote);
        json.text_field("baseQty", "0");
        json.text_field("pair", contract.symbol());
        json.decimal_field("commission", fill.commission);
        json.text_field("commissionAsset", asset);
        json.time_field("time", fill.stamp);
        json.text_field("positionSide", result.position_side.as_str());
        json.flag_field("buyer", fill.side == Side::Buy);
        json.flag_field("maker", fill.is_maker);
    }))
}
