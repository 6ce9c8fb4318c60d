//! Orders and algo orders in responses.

use accounts::Accounts;
use accounts::{AlgoOrder, Order};
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::Market;
use protocol::futures::{AlgoKind, ContractTerms, WorkingType};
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
    let terms = terms(order);
    let algo = accounts.algo_of(order).map(|it| &it.request);
    json.count("orderId", order.id.0);
    json.word("symbol", symbol(market, order.instrument));
    json.word("status", order.status.as_str());
    json.word("clientOrderId", order.client_order_id.as_str());
    json.amount("price", order.price);
    json.amount("avgPrice", names::average_price(order));
    json.amount("origQty", order.quantity);
    json.amount("executedQty", order.executed);
    json.amount("cumQty", order.executed);
    json.amount("cumQuote", order.executed_quote);
    json.word("timeInForce", names::time_in_force(order.kind, order.time_in_force));
    json.word("type", names::order_type(order.kind));
    json.flag("reduceOnly", terms.is_reduce_only);
    json.flag("closePosition", algo.is_some_and(|it| it.closes_position));
    json.word("side", order.side.as_str());
    json.word("positionSide", terms.position_side.as_str());
    json.amount("stopPrice", Price::ZERO);
    json.word("workingType", WorkingType::LastPrice.as_str());
    json.flag("priceProtect", false);
    json.word("origType", names::order_type(order.kind));
    json.word("priceMatch", "NONE");
    json.word("selfTradePreventionMode", order.stp_mode.as_str());
    json.count("goodTillDate", 0);
    json.stamp("updateTime", order.updated);
}

/// Writes an order as the result of a query.
pub(crate) fn queried_order(json: &mut Json, views: &Views, queried: &Order) {
    order(json, &views.market, &views.accounts, queried);
    json.stamp("time", queried.created);
}

/// Writes an algo order as the result of a command.
pub(crate) fn algo_order(json: &mut Json, market: &Market, algo: &AlgoOrder) {
    algo_fields(json, market, algo);
    if algo.request.kind != AlgoKind::TrailingStopMarket {
        json.word("activatePrice", "");
        json.word("callbackRate", "");
    }
}

fn algo_fields(json: &mut Json, market: &Market, algo: &AlgoOrder) {
    let request = &algo.request;
    let is_trailing = request.kind == AlgoKind::TrailingStopMarket;
    json.count("algoId", algo.id.0);
    json.word("clientAlgoId", request.client_algo_id.as_str());
    json.word("algoType", "CONDITIONAL");
    json.word("orderType", request.kind.as_str());
    json.word("symbol", symbol(market, request.instrument));
    json.word("side", request.side.as_str());
    json.word("positionSide", request.position_side.as_str());
    json.word("timeInForce", names::time_in_force(request.order_kind(), request.time_in_force));
    json.amount("quantity", request.quantity);
    json.word("algoStatus", algo.status.as_str());
    json.amount("triggerPrice", if is_trailing { Price::ZERO } else { request.trigger_price });
    json.amount("price", request.price);
    json.word("selfTradePreventionMode", request.stp_mode.as_str());
    json.word("workingType", request.working_type.as_str());
    json.word("priceMatch", "NONE");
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
    json.count("goodTillDate", 0);
}

/// Writes an algo order as the result of a query.
pub(crate) fn queried_algo_order(json: &mut Json, views: &Views, algo: &AlgoOrder) {
    algo_fields(json, &views.market, algo);
    let placed = views.accounts.any_order(algo.order);
    let id = Some(algo.order.0).filter(|id| *id > 0);
    json.word("actualOrderId", &id.map_or(String::new(), |id| id.to_string()));
    json.amount("actualPrice", placed.map_or(Amount::ZERO, names::average_price));
}
