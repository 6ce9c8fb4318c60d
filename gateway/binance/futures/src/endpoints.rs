//! The table of all futures endpoints.

use binance_api::endpoint::{Endpoint, Handler, Names, public, signed, weight};
use binance_api::params::Params;
use binance_api::table::EndpointTable;
use binance_streams::ListenKeyAction;
use gateway_core::state::limits::LimitScope;
use methods::Method;

use crate::actions::ActionHandler;
use crate::{account, commands, exchange_info, market, orders, statistics};
use Handler::{Command, History, Query};

pub static FUTURES: EndpointTable =
    EndpointTable::new(LimitScope::Futures, &[MARKET, ORDERS, ACCOUNT], CONSOLE_METHODS);

/// The methods that Binance's WebSocket API for futures does not have.
const CONSOLE_METHODS: &[Method] = &[
    Method::ExchangeInfo,
    Method::RecentTrades,
    Method::AggregateTrades,
    Method::Klines,
    Method::DayTicker,
    Method::TestOrder,
    Method::OpenOrders,
    Method::CancelAllOrders,
    Method::AllOrders,
    Method::MyTrades,
    Method::PlaceBatch,
    Method::ModifyBatch,
    Method::CancelBatch,
    Method::AlgoOrderStatus,
    Method::OpenAlgoOrders,
    Method::AllAlgoOrders,
    Method::CancelAllAlgoOrders,
    Method::SetLeverage,
];

const NONE: Names = &[];
const SYMBOL: Names = &["symbol"];
const SPAN: Names = &["startTime", "endTime", "limit"];
const ORDER_IDS: Names = &["orderId", "origClientOrderId"];
const ALGO_IDS: Names = &["algoId", "clientAlgoId"];
const NEW_ORDER_OPTIONS: Names = &[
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
];
const MODIFICATION_OPTIONS: Names =
    &["price", "orderId", "origClientOrderId", "priceMatch", "reduceOnly", "modifyId"];
const NEW_ALGO_ORDER_OPTIONS: Names = &[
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
    "priceMatch",
    "goodTillDate",
    "newOrderRespType",
];

/// The weight of a request for one symbol, and that of a request for all.
fn one_or_all<const ONE: u32, const ALL: u32>(params: &Params<'_>) -> u32 {
    if params.has("symbol") { ONE } else { ALL }
}

const fn listen_key(method: Method, action: ListenKeyAction) -> Endpoint {
    public(method, NONE, NONE, weight::<1>, Handler::ListenKey(action))
}

#[rustfmt::skip]
const MARKET: &[Endpoint] = &[
    Endpoint::immediate(Method::Ping, |_| "{}".to_owned()),
    Endpoint::immediate(Method::Time, market::time),
    public(Method::ExchangeInfo, NONE, NONE, weight::<1>, Query(exchange_info::exchange_info)),
    public(Method::Depth, SYMBOL, &["limit"], market::depth_weight, Query(market::depth)),
    public(Method::RecentTrades, SYMBOL, &["limit"], weight::<5>, History(market::recent_trades)),
    public(Method::FuturesHistoricalTrades, SYMBOL, &["fromId", "limit"], weight::<200>,
        History(market::historical_trades)),
    public(Method::AggregateTrades, SYMBOL, &["fromId", "startTime", "endTime", "limit"],
        weight::<20>, History(market::aggregate_trades)),
    public(Method::Klines, &["symbol", "interval"], SPAN, market::candles_weight, History(market::candles)),
    public(Method::ContinuousKlines, &["pair", "contractType", "interval"], SPAN, market::candles_weight,
        History(market::continuous_candles)),
    public(Method::MarkPriceKlines, &["symbol", "interval"], SPAN, market::candles_weight,
        History(market::mark_candles)),
    public(Method::PremiumIndex, NONE, SYMBOL, one_or_all::<1, 10>, Query(market::premium_index)),
    public(Method::FundingRates, NONE, &["symbol", "startTime", "endTime", "limit"], weight::<1>,
        Query(market::funding_rates)),
    public(Method::FundingInfo, NONE, NONE, weight::<1>, Query(exchange_info::funding_info)),
    public(Method::DayTicker, NONE, SYMBOL, one_or_all::<1, 40>, Query(market::day_ticker)),
    public(Method::PriceTicker, NONE, SYMBOL, one_or_all::<1, 2>, Query(market::price_ticker)),
    public(Method::PriceTickerV2, NONE, SYMBOL, one_or_all::<1, 2>, Query(market::price_ticker)),
    public(Method::BookTicker, NONE, SYMBOL, one_or_all::<2, 5>, Query(market::book_ticker)),
    public(Method::OpenInterest, SYMBOL, NONE, weight::<1>, Query(market::open_interest)),
    public(Method::IndexPriceKlines,
        &["pair", "interval"], SPAN, market::candles_weight, History(market::index_candles)),
    public(Method::PremiumIndexKlines,
        &["symbol", "interval"], SPAN, market::candles_weight, History(market::premium_candles)),
    public(Method::RpiDepth, SYMBOL, &["limit"], weight::<20>, Query(market::depth)),
    public(Method::AdlRisk, NONE, SYMBOL, weight::<1>, Query(statistics::adl_risk)),
    public(Method::OpenInterestHistory, &["symbol", "period"], SPAN, weight::<1>, Query(statistics::open_interest)),
    public(Method::LongShortRatio, &["symbol", "period"], SPAN, weight::<1>, Query(statistics::long_short_ratio)),
];

#[rustfmt::skip]
const ORDERS: &[Endpoint] = &[
    signed(Method::PlaceOrder, &["symbol", "side", "type"], NEW_ORDER_OPTIONS, weight::<0>,
        Command(&ActionHandler(commands::place))),
    signed(Method::TestOrder, &["symbol", "side", "type"], NEW_ORDER_OPTIONS, weight::<0>,
        Command(&ActionHandler(commands::test))),
    signed(Method::ModifyOrder, &["symbol", "side", "quantity"], MODIFICATION_OPTIONS, weight::<0>,
        Command(&ActionHandler(commands::modify))),
    signed(Method::CancelOrder, SYMBOL, ORDER_IDS, weight::<1>, Command(&ActionHandler(commands::cancel))),
    signed(Method::OrderStatus, SYMBOL, ORDER_IDS, weight::<1>, Query(orders::order)),
    signed(Method::OpenOrderStatus, SYMBOL, ORDER_IDS, weight::<1>, Query(orders::open_order)),
    signed(Method::OpenOrders, NONE, SYMBOL, one_or_all::<1, 40>, History(orders::open_orders)),
    signed(Method::AllOrders, NONE, &["symbol", "orderId", "startTime", "endTime", "limit"],
        weight::<5>, Query(orders::all_orders)),
    signed(Method::LiquidationOrders,
        NONE, &["symbol", "autoCloseType", "startTime", "endTime", "limit"], one_or_all::<20, 50>,
        Query(orders::liquidation_orders)),
    signed(Method::CancelAllOrders, SYMBOL, NONE, weight::<1>, Command(&ActionHandler(commands::cancel_all))),
    signed(Method::PlaceBatch, &["batchOrders"], NONE, weight::<5>, Command(&ActionHandler(commands::place_batch))),
    signed(Method::ModifyBatch, &["batchOrders"], NONE, weight::<5>, Command(&ActionHandler(commands::modify_batch))),
    signed(Method::CancelBatch,
        SYMBOL, &["orderIdList", "origClientOrderIdList"], weight::<1>,
        Command(&ActionHandler(commands::cancel_batch))),
    signed(Method::SetCountdown, &["symbol", "countdownTime"], NONE, weight::<10>,
        Command(&ActionHandler(commands::set_countdown))),
    signed(Method::PlaceAlgoOrder, &["algoType", "symbol", "side", "type"], NEW_ALGO_ORDER_OPTIONS, weight::<0>,
        Command(&ActionHandler(commands::place_algo))),
    signed(Method::CancelAlgoOrder, NONE, ALGO_IDS, weight::<1>, Command(&ActionHandler(commands::cancel_algo))),
    signed(Method::AlgoOrderStatus, NONE, ALGO_IDS, weight::<1>, Query(orders::algo_order)),
    signed(Method::OpenAlgoOrders, NONE, &["symbol", "algoId", "algoType"],
        one_or_all::<1, 40>, Query(orders::open_algo_orders)),
    signed(Method::AllAlgoOrders, SYMBOL, &["algoId", "startTime", "endTime", "limit"],
        weight::<5>, Query(orders::all_algo_orders)),
    signed(Method::CancelAllAlgoOrders, SYMBOL, NONE, weight::<1>,
        Command(&ActionHandler(commands::cancel_all_algos))),
    signed(Method::MyTrades,
        NONE, &["symbol", "orderId", "fromId", "startTime", "endTime", "limit"], weight::<5>, Query(orders::trades)),
];

#[rustfmt::skip]
const ACCOUNT: &[Endpoint] = &[
    signed(Method::AccountStatus, NONE, NONE, weight::<5>, Query(account::status_v2)),
    signed(Method::AccountStatusV2, NONE, NONE, weight::<5>, Query(account::status_v3)),
    signed(Method::Balances, NONE, NONE, weight::<5>, Query(account::balances)),
    signed(Method::BalancesV2, NONE, NONE, weight::<5>, Query(account::balances)),
    signed(Method::Positions, NONE, SYMBOL, weight::<5>, Query(account::positions_v2)),
    signed(Method::PositionsV2, NONE, SYMBOL, weight::<5>, Query(account::positions_v3)),
    signed(Method::SymbolConfig, NONE, SYMBOL, weight::<5>, Query(account::symbol_config)),
    signed(Method::AccountConfig, NONE, NONE, weight::<5>, Query(account::account_config)),
    signed(Method::PositionMode, NONE, NONE, weight::<30>, Query(account::position_mode)),
    signed(Method::SetPositionMode, &["dualSidePosition"], NONE, weight::<1>,
        Command(&ActionHandler(commands::set_position_mode))),
    signed(Method::MultiAssetsMode, NONE, NONE, weight::<30>,
        Query(|_, _| Ok("{\"multiAssetsMargin\":false}".to_owned()))),
    signed(Method::SetMultiAssetsMode, &["multiAssetsMargin"], NONE, weight::<1>,
        Command(&ActionHandler(commands::set_multi_assets_mode))),
    signed(Method::FeeBurn, NONE, NONE, weight::<30>, Query(|_, _| Ok("{\"feeBurn\":false}".to_owned()))),
    signed(Method::SetLeverage, &["symbol", "leverage"], NONE, weight::<1>,
        Command(&ActionHandler(commands::set_leverage))),
    signed(Method::SetMarginType, &["symbol", "marginType"], NONE, weight::<1>,
        Command(&ActionHandler(commands::set_margin_type))),
    signed(Method::MoveMargin, &["symbol", "amount", "type"], &["positionSide"],
        weight::<1>, Command(&ActionHandler(commands::move_margin))),
    signed(Method::MarginChanges,
        SYMBOL, &["type", "startTime", "endTime", "limit"], weight::<1>, Query(account::margin_changes)),
    signed(Method::FuturesTradingStatus, NONE, SYMBOL, weight::<1>, Query(account::trading_status)),
    signed(Method::AdlQuantiles, NONE, SYMBOL, weight::<5>, Query(statistics::adl_quantiles)),
    signed(Method::LeverageBrackets, NONE, SYMBOL, weight::<1>, Query(exchange_info::leverage_brackets)),
    signed(Method::CommissionRates, SYMBOL, NONE, weight::<20>, Query(account::commission_rates)),
    signed(Method::Income, NONE, &["symbol", "incomeType", "startTime", "endTime", "page", "limit"], weight::<30>,
        Query(account::income)),
    signed(Method::FuturesOrderLimits, NONE, NONE, weight::<1>, Query(account::order_limits)),
    signed(Method::Transfer, &["type", "asset", "amount"], NONE, weight::<1>,
        Command(&ActionHandler(commands::transfer))),
    listen_key(Method::StartListenKey, ListenKeyAction::Start),
    listen_key(Method::KeepListenKey, ListenKeyAction::Keep),
    listen_key(Method::CloseListenKey, ListenKeyAction::Close),
];
