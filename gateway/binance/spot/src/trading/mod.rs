//! Signed endpoints: orders and account data.

mod account;
mod details;
mod history;
mod holdings;
pub(crate) mod identifiers;
mod latency;
mod lists;
mod margin;
pub(crate) mod order_params;
pub(crate) mod orders;
pub(crate) mod precision;
mod queries;
#[cfg(test)]
mod tests;
mod wallet;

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
use binance_api::endpoint::{Endpoint, Handler, signed, weight};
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
            "expireDate",
            "shortSale",
            "customerAccount",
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

/// Every signed endpoint.
pub(crate) const ENDPOINTS: &[Endpoint] = &[
    Endpoint::command(
        Method::PlaceOrder,
        &["symbol", "side", "type"],
        ORDER,
        &OrderHandler(orders::place),
    ),
    signed(
        Method::TestOrder,
        &["symbol", "side", "type"],
        TEST,
        test_weight,
        Handler::Command(&OrderHandler(orders::test)),
    ),
    Endpoint::command(
        Method::CancelOrder,
        &["symbol"],
        &["orderId", "origClientOrderId", "newClientOrderId", "cancelRestrictions"],
        &OrderHandler(orders::cancel),
    ),
    Endpoint::command(
        Method::CancelReplace,
        &["symbol", "side", "type", "cancelReplaceMode"],
        CANCEL_REPLACE,
        &OrderHandler(orders::cancel_replace),
    ),
    signed(
        Method::AmendOrder,
        &["symbol", "newQty"],
        &["orderId", "origClientOrderId", "newClientOrderId"],
        weight::<AMEND_WEIGHT>,
        Handler::Command(&OrderHandler(orders::amend)),
    ),
    Endpoint::command(Method::CancelAllOrders, &["symbol"], &[], &OrderHandler(orders::cancel_all)),
    Endpoint::command(
        Method::PlaceLegacyOco,
        &["symbol", "side", "quantity", "price"],
        lists::PLAIN_OCO,
        &OrderHandler(lists::plain_oco),
    ),
    Endpoint::command(
        Method::PlaceOco,
        &["symbol", "side", "quantity", "aboveType", "belowType"],
        lists::OCO,
        &OrderHandler(lists::oco),
    ),
    Endpoint::command(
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
        &OrderHandler(lists::oto),
    ),
    Endpoint::command(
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
        &OrderHandler(lists::otoco),
    ),
    Endpoint::command(
        Method::PlaceOpo,
        &["symbol", "workingType", "workingSide", "workingQuantity", "pendingType", "pendingSide"],
        lists::OPO,
        &OrderHandler(lists::opo),
    ),
    Endpoint::command(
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
        &OrderHandler(lists::opoco),
    ),
    Endpoint::command(
        Method::CancelOrderList,
        &["symbol"],
        &["orderListId", "listClientOrderId", "newClientOrderId"],
        &OrderHandler(lists::cancel),
    ),
    signed(
        Method::OrderStatus,
        &["symbol"],
        &["orderId", "origClientOrderId"],
        weight::<4>,
        Handler::History(history::order),
    ),
    signed(
        Method::OpenOrders,
        &[],
        &["symbol"],
        open_orders_weight,
        Handler::History(queries::open_orders),
    ),
    signed(
        Method::AllOrders,
        &["symbol"],
        &["orderId", "startTime", "endTime", "limit"],
        weight::<20>,
        Handler::History(history::all_orders),
    ),
    signed(
        Method::MyTrades,
        &["symbol"],
        &["orderId", "startTime", "endTime", "fromId", "limit"],
        my_trades_weight,
        Handler::History(history::my_trades),
    ),
    signed(
        Method::MyPreventedMatches,
        &["symbol"],
        &["preventedMatchId", "orderId", "fromPreventedMatchId", "limit"],
        prevented_weight,
        Handler::Query(queries::prevented_matches),
    ),
    signed(
        Method::OrderLife,
        &[],
        &["orderId", "origClientOrderId"],
        weight::<AUDIT_TRAIL_WEIGHT>,
        Handler::Blocking(audit_trail::read),
    ),
    signed(
        Method::OrderAmendments,
        &["symbol", "orderId"],
        &["fromExecutionId", "limit"],
        weight::<4>,
        Handler::Query(queries::amendments),
    ),
    signed(
        Method::AccountStatus,
        &[],
        &["omitZeroBalances"],
        weight::<20>,
        Handler::Query(account::account),
    ),
    signed(Method::Commission, &["symbol"], &[], weight::<20>, Handler::Query(account::commission)),
    signed(
        Method::OrderRateLimits,
        &[],
        &[],
        weight::<40>,
        Handler::Query(account::order_rate_limits),
    ),
    signed(Method::MyFilters, &["symbol"], &[], weight::<40>, Handler::Query(account::my_filters)),
    signed(
        Method::MyAllocations,
        &["symbol"],
        &["startTime", "endTime", "fromAllocationId", "limit", "orderId"],
        weight::<20>,
        Handler::Query(account::allocations),
    ),
    signed(Method::MyLatency, &[], &[], weight::<20>, Handler::Blocking(latency::my_latency)),
    signed(
        Method::OrderListStatus,
        &[],
        &["orderListId", "origClientOrderId"],
        weight::<4>,
        Handler::Query(queries::order_list),
    ),
    signed(
        Method::AllOrderLists,
        &[],
        &["fromId", "startTime", "endTime", "limit"],
        weight::<20>,
        Handler::History(history::all_order_lists),
    ),
    signed(
        Method::OpenOrderLists,
        &[],
        &[],
        weight::<6>,
        Handler::Query(queries::open_order_lists),
    ),
];
