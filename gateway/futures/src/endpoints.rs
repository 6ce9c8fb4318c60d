//! The table of all futures endpoints.

use axum::http::Method;
use gateway_binance::endpoint::{Endpoint, Handler, Security, weight};
use gateway_binance::params::Params;
use gateway_binance::streams::ListenKeyAction;
use gateway_binance::table::EndpointTable;
use gateway_core::state::limits::LimitScope;

use crate::{account, commands, exchange_info, market, orders, statistics};
use Handler::{Actions, History, Query};

pub(crate) const TRANSFER_PATH: &str = "/sapi/v1/asset/transfer";

pub static FUTURES: EndpointTable =
    EndpointTable::new(LimitScope::Futures, &[MARKET, ORDERS, ACCOUNT], CONSOLE_METHODS);

/// The methods that Binance's WebSocket API for futures does not have.
const CONSOLE_METHODS: &[&str] = &[
    "exchangeInfo",
    "trades.recent",
    "trades.aggregate",
    "klines",
    "ticker.24hr",
    "order.test",
    "openOrders.status",
    "openOrders.cancelAll",
    "allOrders",
    "myTrades",
    "batchOrders.place",
    "batchOrders.modify",
    "batchOrders.cancel",
    "algoOrder.status",
    "openAlgoOrders.status",
    "openAlgoOrders.cancelAll",
    "leverage",
];

type Names = &'static [&'static str];
type Weight = fn(&Params<'_>) -> u32;

const NONE: Names = &[];
const SYMBOL: Names = &["symbol"];
const SPAN: Names = &["startTime", "endTime", "limit"];
const ORDER_IDS: Names = &["orderId", "origClientOrderId"];
const ALGO_IDS: Names = &["algoId", "clientAlgoId"];
const NEW_ORDER: (Names, Names) = (
    &["symbol", "side", "type"],
    &[
        "quantity",
        "price",
        "timeInForce",
        "positionSide",
        "reduceOnly",
        "newClientOrderId",
        "selfTradePreventionMode",
        "newOrderRespType",
        "priceMatch",
        "goodTillDate",
    ],
);
const MODIFICATION: (Names, Names) = (
    &["symbol", "side", "quantity"],
    &["orderId", "origClientOrderId", "price", "priceMatch", "reduceOnly", "modifyId"],
);
const NEW_ALGO_ORDER: (Names, Names) = (
    &["algoType", "symbol", "side", "type"],
    &[
        "quantity",
        "price",
        "timeInForce",
        "positionSide",
        "reduceOnly",
        "triggerPrice",
        "workingType",
        "closePosition",
        "priceProtect",
        "activatePrice",
        "callbackRate",
        "clientAlgoId",
        "selfTradePreventionMode",
        "newOrderRespType",
        "priceMatch",
        "goodTillDate",
    ],
);

/// The weight of a request for one symbol, and that of a request for all.
fn one_or_all<const ONE: u32, const ALL: u32>(params: &Params<'_>) -> u32 {
    if params.has("symbol") { ONE } else { ALL }
}

/// Defines a GET without a key. `names` are the mandatory and the optional parameters.
const fn public(
    method: &'static str,
    path: &'static str,
    (mandatory, optional): (Names, Names),
    weight: Weight,
    handler: Handler,
) -> Endpoint {
    let (rest, security) = ((Method::GET, path), Security::None);
    Endpoint { method, rest, security, mandatory, optional, weight, handler }
}

/// Defines a signed endpoint. A query needs the permission USER_DATA, and a command TRADE.
const fn signed(
    method: &'static str,
    verb: Method,
    path: &'static str,
    (mandatory, optional): (Names, Names),
    weight: Weight,
    handler: Handler,
) -> Endpoint {
    let security = if matches!(handler, Actions(_)) { Security::Trade } else { Security::UserData };
    Endpoint { method, rest: (verb, path), security, mandatory, optional, weight, handler }
}

const fn listen_key(method: &'static str, verb: Method, action: ListenKeyAction) -> Endpoint {
    let rest = (verb, "/fapi/v1/listenKey");
    let (security, weight, handler) = (Security::None, weight::<1>, Handler::ListenKey(action));
    Endpoint { method, rest, security, mandatory: NONE, optional: NONE, weight, handler }
}

#[rustfmt::skip]
const MARKET: &[Endpoint] = &[
    Endpoint::immediate("ping", "/fapi/v1/ping", |_| "{}".to_owned()),
    Endpoint::immediate("time", "/fapi/v1/time", market::time),
    public("exchangeInfo", "/fapi/v1/exchangeInfo", (NONE, NONE), weight::<1>, Query(exchange_info::exchange_info)),
    public("depth", "/fapi/v1/depth", (SYMBOL, &["limit"]), market::depth_weight, Query(market::depth)),
    public("trades.recent", "/fapi/v1/trades", (SYMBOL, &["limit"]), weight::<5>, History(market::recent_trades)),
    public("", "/fapi/v1/historicalTrades", (SYMBOL, &["fromId", "limit"]), weight::<20>,
        History(market::historical_trades)),
    public("trades.aggregate", "/fapi/v1/aggTrades", (SYMBOL, &["fromId", "startTime", "endTime", "limit"]),
        weight::<20>, History(market::aggregate_trades)),
    public("klines", "/fapi/v1/klines", (&["symbol", "interval"], SPAN), market::candles_weight,
        History(market::candles)),
    public("", "/fapi/v1/continuousKlines", (&["pair", "contractType", "interval"], SPAN), market::candles_weight,
        History(market::continuous_candles)),
    public("", "/fapi/v1/markPriceKlines", (&["symbol", "interval"], SPAN), market::candles_weight,
        Query(market::mark_candles)),
    public("", "/fapi/v1/premiumIndex", (NONE, SYMBOL), one_or_all::<1, 10>, Query(market::premium_index)),
    public("", "/fapi/v1/fundingRate", (NONE, &["symbol", "startTime", "endTime", "limit"]), weight::<1>,
        Query(market::funding_rates)),
    public("", "/fapi/v1/fundingInfo", (NONE, NONE), weight::<1>, Query(exchange_info::funding_info)),
    public("ticker.24hr", "/fapi/v1/ticker/24hr", (NONE, SYMBOL), one_or_all::<1, 40>, Query(market::day_ticker)),
    public("ticker.price", "/fapi/v1/ticker/price", (NONE, SYMBOL), one_or_all::<1, 2>, Query(market::price_ticker)),
    public("ticker.price", "/fapi/v2/ticker/price", (NONE, SYMBOL), one_or_all::<1, 2>, Query(market::price_ticker)),
    public("ticker.book", "/fapi/v1/ticker/bookTicker", (NONE, SYMBOL), one_or_all::<2, 5>, Query(market::book_ticker)),
    public("", "/fapi/v1/openInterest", (SYMBOL, NONE), weight::<1>, Query(market::open_interest)),
    public("", "/fapi/v1/indexPriceKlines",
        (&["pair", "interval"], SPAN), market::candles_weight, Query(market::index_candles)),
    public("", "/fapi/v1/premiumIndexKlines",
        (&["symbol", "interval"], SPAN), market::candles_weight, Query(market::premium_candles)),
    public("", "/fapi/v1/rpiDepth", (SYMBOL, &["limit"]), weight::<20>, Query(market::depth)),
    public("", "/fapi/v1/symbolAdlRisk", (NONE, SYMBOL), weight::<1>, Query(statistics::adl_risk)),
    public("", "/futures/data/openInterestHist",
        (&["symbol", "period"], SPAN), weight::<1>, Query(statistics::open_interest)),
    public("", "/futures/data/globalLongShortAccountRatio",
        (&["symbol", "period"], SPAN), weight::<1>, Query(statistics::long_short_ratio)),
];

#[rustfmt::skip]
const ORDERS: &[Endpoint] = &[
    signed("order.place", Method::POST, "/fapi/v1/order", NEW_ORDER, weight::<0>, Actions(commands::place)),
    signed("order.test", Method::POST, "/fapi/v1/order/test", NEW_ORDER, weight::<0>, Actions(commands::test)),
    signed("order.modify", Method::PUT, "/fapi/v1/order", MODIFICATION,
        weight::<0>, Actions(commands::modify)),
    signed("order.cancel", Method::DELETE, "/fapi/v1/order", (SYMBOL, ORDER_IDS), weight::<1>,
        Actions(commands::cancel)),
    signed("order.status", Method::GET, "/fapi/v1/order", (SYMBOL, ORDER_IDS), weight::<1>, Query(orders::order)),
    signed("order.status", Method::GET, "/fapi/v1/openOrder", (SYMBOL, ORDER_IDS), weight::<1>,
        Query(orders::open_order)),
    signed("openOrders.status", Method::GET, "/fapi/v1/openOrders", (NONE, SYMBOL), one_or_all::<1, 40>,
        Query(orders::open_orders)),
    signed("allOrders", Method::GET, "/fapi/v1/allOrders", (NONE, &["symbol", "orderId", "startTime", "endTime", "limit"]),
        weight::<5>, Query(orders::all_orders)),
    signed("", Method::GET, "/fapi/v1/forceOrders",
        (NONE, &["symbol", "autoCloseType", "startTime", "endTime", "limit"]), one_or_all::<20, 50>,
        Query(orders::liquidation_orders)),
    signed("openOrders.cancelAll", Method::DELETE, "/fapi/v1/allOpenOrders", (SYMBOL, NONE), weight::<1>,
        Actions(commands::cancel_all)),
    signed("batchOrders.place", Method::POST, "/fapi/v1/batchOrders", (&["batchOrders"], NONE), weight::<5>,
        Actions(commands::place_batch)),
    signed("batchOrders.modify", Method::PUT, "/fapi/v1/batchOrders", (&["batchOrders"], NONE), weight::<5>,
        Actions(commands::modify_batch)),
    signed("batchOrders.cancel", Method::DELETE, "/fapi/v1/batchOrders",
        (SYMBOL, &["orderIdList", "origClientOrderIdList"]), weight::<1>, Actions(commands::cancel_batch)),
    signed("", Method::POST, "/fapi/v1/countdownCancelAll", (&["symbol", "countdownTime"], NONE), weight::<10>,
        Actions(commands::set_countdown)),
    signed("algoOrder.place", Method::POST, "/fapi/v1/algoOrder", NEW_ALGO_ORDER, weight::<0>,
        Actions(commands::place_algo)),
    signed("algoOrder.cancel", Method::DELETE, "/fapi/v1/algoOrder", (NONE, ALGO_IDS), weight::<1>,
        Actions(commands::cancel_algo)),
    signed("algoOrder.status", Method::GET, "/fapi/v1/algoOrder", (NONE, ALGO_IDS), weight::<1>,
        Query(orders::algo_order)),
    signed("openAlgoOrders.status", Method::GET, "/fapi/v1/openAlgoOrders", (NONE, &["symbol", "algoId", "algoType"]),
        one_or_all::<1, 40>, Query(orders::open_algo_orders)),
    signed("", Method::GET, "/fapi/v1/allAlgoOrders", (SYMBOL, &["algoId", "startTime", "endTime", "limit"]),
        weight::<5>, Query(orders::all_algo_orders)),
    signed("openAlgoOrders.cancelAll", Method::DELETE, "/fapi/v1/algoOpenOrders", (SYMBOL, NONE), weight::<1>,
        Actions(commands::cancel_all_algos)),
    signed("myTrades", Method::GET, "/fapi/v1/userTrades",
        (SYMBOL, &["orderId", "fromId", "startTime", "endTime", "limit"]), weight::<5>, Query(orders::trades)),
];

/// Version 2 of a method of the WebSocket API responds like version 3 of REST.
#[rustfmt::skip]
const ACCOUNT: &[Endpoint] = &[
    signed("account.status", Method::GET, "/fapi/v2/account", (NONE, NONE), weight::<5>, Query(account::status_v2)),
    signed("v2/account.status", Method::GET, "/fapi/v3/account", (NONE, NONE), weight::<5>, Query(account::status_v3)),
    signed("account.balance", Method::GET, "/fapi/v2/balance", (NONE, NONE), weight::<5>, Query(account::balances)),
    signed("v2/account.balance", Method::GET, "/fapi/v3/balance", (NONE, NONE), weight::<5>, Query(account::balances)),
    signed("account.position", Method::GET, "/fapi/v2/positionRisk", (NONE, SYMBOL), weight::<5>,
        Query(account::positions_v2)),
    signed("v2/account.position", Method::GET, "/fapi/v3/positionRisk", (NONE, SYMBOL), weight::<5>,
        Query(account::positions_v3)),
    signed("", Method::GET, "/fapi/v1/symbolConfig", (NONE, SYMBOL), weight::<5>, Query(account::symbol_config)),
    signed("", Method::GET, "/fapi/v1/accountConfig", (NONE, NONE), weight::<5>, Query(account::account_config)),
    signed("", Method::GET, "/fapi/v1/positionSide/dual", (NONE, NONE), weight::<30>, Query(account::position_mode)),
    signed("", Method::POST, "/fapi/v1/positionSide/dual", (&["dualSidePosition"], NONE), weight::<1>,
        Actions(commands::set_position_mode)),
    signed("", Method::GET, "/fapi/v1/multiAssetsMargin", (NONE, NONE), weight::<30>,
        Query(|_, _| Ok("{\"multiAssetsMargin\":false}".to_owned()))),
    signed("", Method::POST, "/fapi/v1/multiAssetsMargin", (&["multiAssetsMargin"], NONE), weight::<1>,
        Actions(commands::set_multi_assets_mode)),
    signed("", Method::GET, "/fapi/v1/feeBurn", (NONE, NONE), weight::<30>,
        Query(|_, _| Ok("{\"feeBurn\":false}".to_owned()))),
    signed("leverage", Method::POST, "/fapi/v1/leverage", (&["symbol", "leverage"], NONE), weight::<1>,
        Actions(commands::set_leverage)),
    signed("", Method::POST, "/fapi/v1/marginType", (&["symbol", "marginType"], NONE), weight::<1>,
        Actions(commands::set_margin_type)),
    signed("", Method::POST, "/fapi/v1/positionMargin", (&["symbol", "amount", "type"], &["positionSide"]),
        weight::<1>, Actions(commands::move_margin)),
    signed("", Method::GET, "/fapi/v1/positionMargin/history",
        (SYMBOL, &["type", "startTime", "endTime", "limit"]), weight::<1>, Query(account::margin_changes)),
    signed("", Method::GET, "/fapi/v1/adlQuantile", (NONE, SYMBOL), weight::<5>, Query(statistics::adl_quantiles)),
    signed("", Method::GET, "/fapi/v1/leverageBracket", (NONE, SYMBOL), weight::<1>,
        Query(exchange_info::leverage_brackets)),
    signed("", Method::GET, "/fapi/v1/commissionRate", (SYMBOL, NONE), weight::<20>, Query(account::commission_rates)),
    signed("", Method::GET, "/fapi/v1/income",
        (NONE, &["symbol", "incomeType", "startTime", "endTime", "page", "limit"]), weight::<30>,
        Query(account::income)),
    signed("", Method::GET, "/fapi/v1/rateLimit/order", (NONE, NONE), weight::<1>, Query(account::order_limits)),
    signed("", Method::POST, TRANSFER_PATH, (&["type", "asset", "amount"], NONE), weight::<1>,
        Actions(commands::transfer)),
    listen_key("userDataStream.start", Method::POST, ListenKeyAction::Start),
    listen_key("userDataStream.ping", Method::PUT, ListenKeyAction::Keep),
    listen_key("userDataStream.stop", Method::DELETE, ListenKeyAction::Close),
];
