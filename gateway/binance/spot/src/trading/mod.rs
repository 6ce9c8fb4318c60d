//! Signed endpoints: orders and account data.

mod account;
mod history;
mod holdings;
pub(crate) mod identifiers;
mod latency;
mod lists;
pub(crate) mod order_params;
pub(crate) mod orders;
pub(crate) mod precision;
mod queries;
#[cfg(test)]
mod tests;
mod wallet;

pub(crate) use identifiers::client_order_id;
pub(crate) use wallet::WALLET_ENDPOINTS;

/// The parameter readers of the order endpoints, for the command endpoints of other APIs.
pub mod readers {
    pub use super::identifiers::{client_order_id, instrument, new_client_order_id};
    pub use super::orders::order_identifiers;
    pub use super::precision::check_precision;
}

use methods::Method;

use crate::audit_trail::{self, AUDIT_TRAIL_WEIGHT};
use crate::expect::AMEND_WEIGHT;
use crate::order_handler::OrderHandler;
use binance_api::endpoint::{Endpoint, Handler, Security, weight};
use binance_api::params::Params;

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
    method: Method,
    mandatory: &'static [&'static str],
    optional: &'static [&'static str],
    weight: fn(&Params<'_>) -> u32,
    run: Handler,
) -> Endpoint {
    Endpoint { method, security: Security::Trade, mandatory, optional, weight, handler: run }
}

const fn read(
    method: Method,
    mandatory: &'static [&'static str],
    optional: &'static [&'static str],
    weight: fn(&Params<'_>) -> u32,
    run: Handler,
) -> Endpoint {
    Endpoint { method, security: Security::UserData, mandatory, optional, weight, handler: run }
}

/// Every signed endpoint.
pub(crate) const ENDPOINTS: &[Endpoint] = &[
    trade(
        Method::PlaceOrder,
        &["symbol", "side", "type"],
        ORDER,
        weight::<1>,
        Handler::Command(&OrderHandler(orders::place)),
    ),
    trade(
        Method::TestOrder,
        &["symbol", "side", "type"],
        TEST,
        test_weight,
        Handler::Command(&OrderHandler(orders::test)),
    ),
    trade(
        Method::CancelOrder,
        &["symbol"],
        &["orderId", "origClientOrderId", "newClientOrderId", "cancelRestrictions"],
        weight::<1>,
        Handler::Command(&OrderHandler(orders::cancel)),
    ),
    trade(
        Method::CancelReplace,
        &["symbol", "side", "type", "cancelReplaceMode"],
        CANCEL_REPLACE,
        weight::<1>,
        Handler::Command(&OrderHandler(orders::cancel_replace)),
    ),
    trade(
        Method::AmendOrder,
        &["symbol", "newQty"],
        &["orderId", "origClientOrderId", "newClientOrderId"],
        weight::<AMEND_WEIGHT>,
        Handler::Command(&OrderHandler(orders::amend)),
    ),
    trade(
        Method::CancelAllOrders,
        &["symbol"],
        &[],
        weight::<1>,
        Handler::Command(&OrderHandler(orders::cancel_all)),
    ),
    trade(
        Method::PlaceLegacyOco,
        &["symbol", "side", "quantity", "price"],
        lists::PLAIN_OCO,
        weight::<1>,
        Handler::Command(&OrderHandler(lists::plain_oco)),
    ),
    trade(
        Method::PlaceOco,
        &["symbol", "side", "quantity", "aboveType", "belowType"],
        lists::OCO,
        weight::<1>,
        Handler::Command(&OrderHandler(lists::oco)),
    ),
    trade(
        Method::PlaceOto,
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
        Handler::Command(&OrderHandler(lists::oto)),
    ),
    trade(
        Method::PlaceOtoco,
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
        Handler::Command(&OrderHandler(lists::otoco)),
    ),
    trade(
        Method::PlaceOpo,
        &["symbol", "workingType", "workingSide", "workingQuantity", "pendingType", "pendingSide"],
        lists::OPO,
        weight::<1>,
        Handler::Command(&OrderHandler(lists::opo)),
    ),
    trade(
        Method::PlaceOpoco,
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
        Handler::Command(&OrderHandler(lists::opoco)),
    ),
    trade(
        Method::CancelOrderList,
        &["symbol"],
        &["orderListId", "listClientOrderId", "newClientOrderId"],
        weight::<1>,
        Handler::Command(&OrderHandler(lists::cancel)),
    ),
    read(
        Method::OrderStatus,
        &["symbol"],
        &["orderId", "origClientOrderId"],
        weight::<4>,
        Handler::History(history::order),
    ),
    read(
        Method::OpenOrders,
        &[],
        &["symbol"],
        open_orders_weight,
        Handler::Query(queries::open_orders),
    ),
    read(
        Method::AllOrders,
        &["symbol"],
        &["orderId", "startTime", "endTime", "limit"],
        weight::<20>,
        Handler::History(history::all_orders),
    ),
    read(
        Method::MyTrades,
        &["symbol"],
        &["orderId", "startTime", "endTime", "fromId", "limit"],
        my_trades_weight,
        Handler::History(history::my_trades),
    ),
    read(
        Method::MyPreventedMatches,
        &["symbol"],
        &["preventedMatchId", "orderId", "fromPreventedMatchId", "limit"],
        prevented_weight,
        Handler::Query(queries::prevented_matches),
    ),
    read(
        Method::OrderLife,
        &[],
        &["orderId", "origClientOrderId"],
        weight::<AUDIT_TRAIL_WEIGHT>,
        Handler::Blocking(audit_trail::read),
    ),
    read(
        Method::OrderAmendments,
        &["symbol", "orderId"],
        &["fromExecutionId", "limit"],
        weight::<4>,
        Handler::Query(queries::amendments),
    ),
    read(
        Method::AccountStatus,
        &[],
        &["omitZeroBalances"],
        weight::<20>,
        Handler::Query(account::account),
    ),
    read(Method::Commission, &["symbol"], &[], weight::<20>, Handler::Query(account::commission)),
    read(
        Method::OrderRateLimits,
        &[],
        &[],
        weight::<40>,
        Handler::Query(account::order_rate_limits),
    ),
    read(Method::MyFilters, &["symbol"], &[], weight::<40>, Handler::Query(account::my_filters)),
    read(
        Method::MyAllocations,
        &["symbol"],
        &["startTime", "endTime", "fromAllocationId", "limit", "orderId"],
        weight::<20>,
        Handler::Query(account::allocations),
    ),
    read(Method::MyLatency, &[], &[], weight::<20>, Handler::Blocking(latency::my_latency)),
    read(
        Method::OrderListStatus,
        &[],
        &["orderListId", "origClientOrderId"],
        weight::<4>,
        Handler::Query(queries::order_list),
    ),
    read(
        Method::AllOrderLists,
        &[],
        &["fromId", "startTime", "endTime", "limit"],
        weight::<20>,
        Handler::History(history::all_order_lists),
    ),
    read(Method::OpenOrderLists, &[], &[], weight::<6>, Handler::Query(queries::open_order_lists)),
];
