//! Orders and algo orders in responses.

use accounts::Accounts;
use accounts::{AlgoOrder, Order};
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::Market;
use protocol::futures::{AlgoKind, ContractOptions, ContractTerms, WorkingType};
use protocol::{Amount, InstrumentId, Price};

use crate::fields::Fields;
use crate::names;
use crate::order_params::BASIS_POINT;

/// Returns the symbol that the API shows for a contract.
pub(crate) fn symbol(market: &Market, instrument: InstrumentId) -> &str {
    market.contract(instrument).map_or("", |(_, contract)| contract.symbol())
}

pub(crate) fn terms(order: &Order) -> ContractTerms {
    order.contract.unwrap_or(ContractTerms::PLAIN)
}

/// Writes an order as the result of a command.
pub(crate) fn order(json: &mut Json, market: &Market, accounts: &Accounts, order: &Order) {
    let (terms, options) = (terms(order), order.contract_options());
    let algo = accounts.algo_of(order).map(|it| &it.request);
    json.number_field("orderId", order.id.0);
    json.text_field("symbol", symbol(market, order.instrument));
    json.text_field("status", order.status.as_str());
    json.text_field("clientOrderId", order.client_order_id.as_str());
    json.decimal_field("price", order.price);
    json.decimal_field("origQty", order.quantity);
    json.decimal_field("executedQty", order.executed);
    json.decimal_field("cumQty", order.executed);
    json.text_field("timeInForce", names::time_in_force(order.kind, order.time_in_force, options));
    json.text_field("type", names::order_type(order.kind));
    json.flag_field("reduceOnly", terms.is_reduce_only);
    json.flag_field("closePosition", algo.is_some_and(|it| it.closes_position));
    json.text_field("side", order.side.as_str());
    json.text_field("positionSide", terms.position_side.as_str());
    json.decimal_field("stopPrice", Price::ZERO);
    json.text_field("workingType", WorkingType::LastPrice.as_str());
    json.flag_field("priceProtect", false);
    json.text_field("origType", names::order_type(order.kind));
    json.text_field("priceMatch", options.price_match.as_str());
    json.text_field("selfTradePreventionMode", order.stp_mode.as_str());
    json.number_field("goodTillDate", names::good_till_date(options));
    json.time_field("updateTime", order.updated);
}

/// Writes the fields that Binance has only in the results of queries and tests.
pub(crate) fn fill_totals(json: &mut Json, order: &Order) {
    json.decimal_field("avgPrice", names::average_price(order));
    json.decimal_field("cumQuote", order.executed_quote);
}

/// Writes an order as the result of a query.
pub(crate) fn queried_order(json: &mut Json, views: &Views, queried: &Order) {
    order(json, &views.market, &views.accounts, queried);
    fill_totals(json, queried);
    json.time_field("time", queried.created);
}

/// Writes an algo order as the result of a command.
pub(crate) fn algo_order(json: &mut Json, market: &Market, accounts: &Accounts, algo: &AlgoOrder) {
    let request = &algo.request;
    let options = accounts
        .account(request.account)
        .map_or(ContractOptions::NONE, |it| it.futures.algo_options(algo.id));
    let is_trailing = request.kind == AlgoKind::TrailingStopMarket;
    json.number_field("algoId", algo.id.0);
    json.text_field("clientAlgoId", request.client_algo_id.as_str());
    json.text_field("algoType", "CONDITIONAL");
    json.text_field("orderType", request.kind.as_str());
    json.text_field("symbol", symbol(market, request.instrument));
    json.text_field("side", request.side.as_str());
    json.text_field("positionSide", request.position_side.as_str());
    json.text_field(
        "timeInForce",
        names::time_in_force(request.order_kind(), request.time_in_force, options),
    );
    json.decimal_field("quantity", request.quantity);
    json.text_field("algoStatus", algo.status.as_str());
    json.decimal_field(
        "triggerPrice",
        if is_trailing { Price::ZERO } else { request.trigger_price },
    );
    json.decimal_field("price", request.price);
    json.null_field("icebergQuantity");
    json.text_field("selfTradePreventionMode", request.stp_mode.as_str());
    json.text_field("workingType", request.working_type.as_str());
    json.text_field("priceMatch", options.price_match.as_str());
    json.flag_field("closePosition", request.closes_position);
    json.flag_field("priceProtect", request.protects_price);
    json.flag_field("reduceOnly", request.only_reduces());
    // Binance's documents show these as empty texts in other orders, but its responses leave them out.
    if is_trailing {
        json.decimal_field("activatePrice", request.trigger_price);
        json.trimmed_field("callbackRate", u64::from(request.callback_rate) * BASIS_POINT);
    }
    json.time_field("createTime", algo.created);
    json.time_field("updateTime", algo.updated);
    json.time_field("triggerTime", algo.triggered);
    json.number_field("goodTillDate", names::good_till_date(options));
}

/// Writes an algo order as the result of a query.
pub(crate) fn queried_algo_order(json: &mut Json, views: &Views, algo: &AlgoOrder) {
    algo_order(json, &views.market, &views.accounts, algo);
    let placed = views.accounts.order_of(algo);
    let id = Some(algo.order.0).filter(|id| *id > 0);
    json.text_field("actualOrderId", &id.map_or(String::new(), |id| id.to_string()));
    json.decimal_field("actualPrice", placed.as_deref().map_or(Amount::ZERO, names::average_price));
    if let Some(placed) = placed {
        json.text_field("actualType", names::order_type(placed.kind));
        json.decimal_field("actualQty", placed.executed);
    }
    // Only Binance's own apps attach a take-profit or a stop to an algo order.
    for name in ["tpTriggerPrice", "tpPrice", "slTriggerPrice", "slPrice"] {
        json.decimal_field(name, Price::ZERO);
    }
    json.text_field("tpOrderType", "");
}
