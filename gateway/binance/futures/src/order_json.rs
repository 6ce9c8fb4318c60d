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
    json.count("orderId", order.id.0);
    json.word("symbol", symbol(market, order.instrument));
    json.word("status", order.status.as_str());
    json.word("clientOrderId", order.client_order_id.as_str());
    json.amount("price", order.price);
    json.amount("origQty", order.quantity);
    json.amount("executedQty", order.executed);
    json.amount("cumQty", order.executed);
    json.word("timeInForce", names::time_in_force(order.kind, order.time_in_force, options));
    json.word("type", names::order_type(order.kind));
    json.flag("reduceOnly", terms.is_reduce_only);
    json.flag("closePosition", algo.is_some_and(|it| it.closes_position));
    json.word("side", order.side.as_str());
    json.word("positionSide", terms.position_side.as_str());
    json.amount("stopPrice", Price::ZERO);
    json.word("workingType", WorkingType::LastPrice.as_str());
    json.flag("priceProtect", false);
    json.word("origType", names::order_type(order.kind));
    json.word("priceMatch", options.price_match.as_str());
    json.word("selfTradePreventionMode", order.stp_mode.as_str());
    json.count("goodTillDate", names::good_till_date(options));
    json.stamp("updateTime", order.updated);
}

/// Writes the fields that Binance has only in the results of queries and tests.
pub(crate) fn fill_totals(json: &mut Json, order: &Order) {
    json.amount("avgPrice", names::average_price(order));
    json.amount("cumQuote", order.executed_quote);
}

/// Writes an order as the result of a query.
pub(crate) fn queried_order(json: &mut Json, views: &Views, queried: &Order) {
    order(json, &views.market, &views.accounts, queried);
    fill_totals(json, queried);
    json.stamp("time", queried.created);
}

/// Writes an algo order as the result of a command.
pub(crate) fn algo_order(json: &mut Json, market: &Market, accounts: &Accounts, algo: &AlgoOrder) {
    algo_fields(json, market, accounts, algo);
    if algo.request.kind != AlgoKind::TrailingStopMarket {
        json.word("activatePrice", "");
        json.word("callbackRate", "");
    }
}

fn algo_fields(json: &mut Json, market: &Market, accounts: &Accounts, algo: &AlgoOrder) {
    let request = &algo.request;
    let options = accounts
        .account(request.account)
        .map_or(ContractOptions::NONE, |it| it.futures.algo_options(algo.id));
    let is_trailing = request.kind == AlgoKind::TrailingStopMarket;
    json.count("algoId", algo.id.0);
    json.word("clientAlgoId", request.client_algo_id.as_str());
    json.word("algoType", "CONDITIONAL");
    json.word("orderType", request.kind.as_str());
    json.word("symbol", symbol(market, request.instrument));
    json.word("side", request.side.as_str());
    json.word("positionSide", request.position_side.as_str());
    json.word(
        "timeInForce",
        names::time_in_force(request.order_kind(), request.time_in_force, options),
    );
    json.amount("quantity", request.quantity);
    json.word("algoStatus", algo.status.as_str());
    json.amount("triggerPrice", if is_trailing { Price::ZERO } else { request.trigger_price });
    json.amount("price", request.price);
    json.null_field("icebergQuantity");
    json.word("selfTradePreventionMode", request.stp_mode.as_str());
    json.word("workingType", request.working_type.as_str());
    json.word("priceMatch", options.price_match.as_str());
    json.flag("closePosition", request.closes_position);
    json.flag("priceProtect", request.protects_price);
    json.flag("reduceOnly", request.only_reduces());
    if is_trailing {
        json.amount("activatePrice", request.trigger_price);
        json.trimmed("callbackRate", u64::from(request.callback_rate) * BASIS_POINT);
    }
    json.stamp("createTime", algo.created);
    json.stamp("updateTime", algo.updated);
    json.stamp("triggerTime", algo.triggered);
    json.count("goodTillDate", names::good_till_date(options));
}

/// Writes an algo order as the result of a query.
pub(crate) fn queried_algo_order(json: &mut Json, views: &Views, algo: &AlgoOrder) {
    algo_fields(json, &views.market, &views.accounts, algo);
    let placed = views.accounts.any_order(algo.order);
    let id = Some(algo.order.0).filter(|id| *id > 0);
    json.word("actualOrderId", &id.map_or(String::new(), |id| id.to_string()));
    json.amount("actualPrice", placed.map_or(Amount::ZERO, names::average_price));
    if let Some(placed) = placed {
        json.word("actualType", names::order_type(placed.kind));
        json.amount("actualQty", placed.executed);
    }
    // Only Binance's own apps attach a take-profit or a stop to an algo order.
    for name in ["tpTriggerPrice", "tpPrice", "slTriggerPrice", "slPrice"] {
        json.amount(name, Price::ZERO);
    }
    json.word("tpOrderType", "");
}
