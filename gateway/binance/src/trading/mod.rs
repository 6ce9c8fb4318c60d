//! Signed endpoints: orders and account data.

mod account;
mod history;
mod identifiers;
mod latency;
mod lists;
mod not_found;
mod order_params;
mod orders;
mod precision;
mod queries;
#[cfg(test)]
mod tests;
mod wallet;

pub(crate) use identifiers::client_order_id;
pub(crate) use orders::over_the_limit;
pub(crate) use wallet::WALLET_ENDPOINTS;

/// The parameter readers of the order endpoints, for the command endpoints of other APIs.
pub mod readers {
    pub use super::identifiers::{client_order_id, instrument, new_client_order_id};
    pub use super::not_found::not_found;
    pub use super::orders::{envelope, order_identifiers};
    pub use super::precision::check_precision;
}

use axum::http::Method;

use crate::audit_trail::{self, AUDIT_TRAIL_WEIGHT};
use crate::endpoint::{Endpoint, Handler, Security, weight};
use crate::expect::AMEND_WEIGHT;
use crate::params::Params;

/// The optional parameters of a new order, plus the extra ones of a specific request.
macro_rules! order_parameters {
    ($($more:literal),* $(,)?) => {
        &[
            "timeInForce",
            "quantity",
            "quoteOrderQty",
            "price",
            "newClientOrderId",
            "strategyId",
            "strategyType",
            "stopPrice",
            "trailingDelta",
            "icebergQty",
            "newOrderRespType",
            "selfTradePreventionMode",
            "pegPriceType",
            "pegOffsetValue",
            "pegOffsetType",
            "quoteNotionalLimit",
            $($more,)*
        ]
    };
}

const ORDER: &[&str] = order_parameters!();
const TEST: &[&str] = order_parameters!("computeCommissionRates");
const CANCEL_REPLACE: &[&str] = order_parameters!(
    "cancelOrderId",
    "cancelOrigClientOrderId",
    "cancelNewClientOrderId",
    "cancelRestrictions",
    "orderRateLimitExceededMode",
);

fn test_weight(params: &Params<'_>) -> u32 {
    match params.boolean("computeCommissionRates") {
        Ok(Some(true)) => 20,
        _ => 1,
    }
}

fn open_orders_weight(params: &Params<'_>) -> u32 {
    if params.has("symbol") { 6 } else { 80 }
}

fn my_trades_weight(params: &Params<'_>) -> u32 {
    if params.has("orderId") { 5 } else { 20 }
}

fn prevented_weight(params: &Params<'_>) -> u32 {
    if params.has("orderId") { 20 } else { 2 }
}

const fn trade(
    method: &'static str,
    rest: (Method, &'static str),
    mandatory: &'static [&'static str],
    optional: &'static [&'static str],
    weight: fn(&Params<'_>) -> u32,
    run: Handler,
) -> Endpoint {
    Endpoint { method, rest, security: Security::Trade, mandatory, optional, weight, handler: run }
}

const fn read(
    method: &'static str,
    rest: (Method, &'static str),
    mandatory: &'static [&'static str],
    optional: &'static [&'static str],
    weight: fn(&Params<'_>) -> u32,
    run: Handler,
) -> Endpoint {
    Endpoint {
        method,
        rest,
        security: Security::UserData,
        mandatory,
        optional,
        weight,
        handler: run,
    }
}

/// Every signed endpoint.
pub(crate) const ENDPOINTS: &[Endpoint] = &[
    trade(
        "order.place",
        (Method::POST, "/api/v3/order"),
        &["symbol", "side", "type"],
        ORDER,
        weight::<1>,
        Handler::Command(orders::place),
    ),
    trade(
        "order.test",
        (Method::POST, "/api/v3/order/test"),
        &["symbol", "side", "type"],
        TEST,
        test_weight,
        Handler::Command(orders::test),
    ),
    trade(
        "order.cancel",
        (Method::DELETE, "/api/v3/order"),
        &["symbol"],
        &["orderId", "origClientOrderId", "newClientOrderId", "cancelRestrictions"],
        weight::<1>,
        Handler::Command(orders::cancel),
    ),
    trade(
        "order.cancelReplace",
        (Method::POST, "/api/v3/order/cancelReplace"),
        &["symbol", "side", "type", "cancelReplaceMode"],
        CANCEL_REPLACE,
        weight::<1>,
        Handler::Command(orders::cancel_replace),
    ),
    trade(
        "order.amend.keepPriority",
        (Method::PUT, "/api/v3/order/amend/keepPriority"),
        &["symbol", "newQty"],
        &["orderId", "origClientOrderId", "newClientOrderId"],
        weight::<AMEND_WEIGHT>,
        Handler::Command(orders::amend),
    ),
    trade(
        "openOrders.cancelAll",
        (Method::DELETE, "/api/v3/openOrders"),
        &["symbol"],
        &[],
        weight::<1>,
        Handler::Command(orders::cancel_all),
    ),
    trade(
        "orderList.place",
        (Method::POST, "/api/v3/order/oco"),
        &["symbol", "side", "quantity", "price"],
        lists::PLAIN_OCO,
        weight::<1>,
        Handler::Command(lists::plain_oco),
    ),
    trade(
        "orderList.place.oco",
        (Method::POST, "/api/v3/orderList/oco"),
        &["symbol", "side", "quantity", "aboveType", "belowType"],
        lists::OCO,
        weight::<1>,
        Handler::Command(lists::oco),
    ),
    trade(
        "orderList.place.oto",
        (Method::POST, "/api/v3/orderList/oto"),
        &[
            "symbol",
            "workingType",
            "workingSide",
            "workingQuantity",
            "pendingType",
            "pendingSide",
            "pendingQuantity",
        ],
        lists::OTO,
        weight::<1>,
        Handler::Command(lists::oto),
    ),
    trade(
        "orderList.place.otoco",
        (Method::POST, "/api/v3/orderList/otoco"),
        &[
            "symbol",
            "workingType",
            "workingSide",
            "workingQuantity",
            "pendingSide",
            "pendingQuantity",
            "pendingAboveType",
        ],
        lists::OTOCO,
        weight::<1>,
        Handler::Command(lists::otoco),
    ),
    trade(
        "orderList.place.opo",
        (Method::POST, "/api/v3/orderList/opo"),
        &["symbol", "workingType", "workingSide", "workingQuantity", "pendingType", "pendingSide"],
        lists::OPO,
        weight::<1>,
        Handler::Command(lists::opo),
    ),
    trade(
        "orderList.place.opoco",
        (Method::POST, "/api/v3/orderList/opoco"),
        &[
            "symbol",
            "workingType",
            "workingSide",
            "workingQuantity",
            "pendingSide",
            "pendingAboveType",
        ],
        lists::OPOCO,
        weight::<1>,
        Handler::Command(lists::opoco),
    ),
    trade(
        "orderList.cancel",
        (Method::DELETE, "/api/v3/orderList"),
        &["symbol"],
        &["orderListId", "listClientOrderId", "newClientOrderId"],
        weight::<1>,
        Handler::Command(lists::cancel),
    ),
    read(
        "order.status",
        (Method::GET, "/api/v3/order"),
        &["symbol"],
        &["orderId", "origClientOrderId"],
        weight::<4>,
        Handler::History(history::order),
    ),
    read(
        "openOrders.status",
        (Method::GET, "/api/v3/openOrders"),
        &[],
        &["symbol"],
        open_orders_weight,
        Handler::Query(queries::open_orders),
    ),
    read(
        "allOrders",
        (Method::GET, "/api/v3/allOrders"),
        &["symbol"],
        &["orderId", "startTime", "endTime", "limit"],
        weight::<20>,
        Handler::History(history::all_orders),
    ),
    read(
        "myTrades",
        (Method::GET, "/api/v3/myTrades"),
        &["symbol"],
        &["orderId", "startTime", "endTime", "fromId", "limit"],
        my_trades_weight,
        Handler::History(history::my_trades),
    ),
    read(
        "myPreventedMatches",
        (Method::GET, "/api/v3/myPreventedMatches"),
        &["symbol"],
        &["preventedMatchId", "orderId", "fromPreventedMatchId", "limit"],
        prevented_weight,
        Handler::Query(queries::prevented_matches),
    ),
    read(
        "order.life",
        (Method::GET, ""),
        &[],
        &["orderId", "origClientOrderId"],
        weight::<AUDIT_TRAIL_WEIGHT>,
        Handler::Blocking(audit_trail::read),
    ),
    read(
        "order.amendments",
        (Method::GET, "/api/v3/order/amendments"),
        &["symbol", "orderId"],
        &["fromExecutionId", "limit"],
        weight::<4>,
        Handler::Query(queries::amendments),
    ),
    read(
        "account.status",
        (Method::GET, "/api/v3/account"),
        &[],
        &["omitZeroBalances"],
        weight::<20>,
        Handler::Query(account::account),
    ),
    read(
        "account.commission",
        (Method::GET, "/api/v3/account/commission"),
        &["symbol"],
        &[],
        weight::<20>,
        Handler::Query(account::commission),
    ),
    read(
        "account.rateLimits.orders",
        (Method::GET, "/api/v3/rateLimit/order"),
        &[],
        &[],
        weight::<40>,
        Handler::Query(account::order_rate_limits),
    ),
    read(
        "myFilters",
        (Method::GET, "/api/v3/myFilters"),
        &["symbol"],
        &[],
        weight::<40>,
        Handler::Query(account::my_filters),
    ),
    read(
        "myAllocations",
        (Method::GET, "/api/v3/myAllocations"),
        &["symbol"],
        &["startTime", "endTime", "fromAllocationId", "limit", "orderId"],
        weight::<20>,
        Handler::Query(account::allocations),
    ),
    read(
        "myLatency",
        (Method::GET, "/api/v3/myLatency"),
        &[],
        &[],
        weight::<20>,
        Handler::Blocking(latency::my_latency),
    ),
    read(
        "orderList.status",
        (Method::GET, "/api/v3/orderList"),
        &[],
        &["orderListId", "origClientOrderId"],
        weight::<4>,
        Handler::Query(queries::order_list),
    ),
    read(
        "allOrderLists",
        (Method::GET, "/api/v3/allOrderList"),
        &[],
        &["fromId", "startTime", "endTime", "limit"],
        weight::<20>,
        Handler::History(history::all_order_lists),
    ),
    read(
        "openOrderLists.status",
        (Method::GET, "/api/v3/openOrderList"),
        &[],
        &[],
        weight::<6>,
        Handler::Query(queries::open_order_lists),
    ),
];
