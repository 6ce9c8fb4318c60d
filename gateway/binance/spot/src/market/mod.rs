//! Public endpoints: exchange information, books, trades, candles and tickers. They read the market views and
//! change nothing. Older trades come from the history store.

mod depth;
mod general;
mod klines;
mod order_book;
mod read;
mod rules;
mod tickers;
mod trades;

#[cfg(test)]
mod tests;

use gateway_core::error::ApiError;
use gateway_core::state::Views;
use gateway_core::state::lists::List;
use methods::Method;

use binance_api::endpoint::{
    Call, Endpoint, Handler, HistoryQuery, Names, Query, Weight, public, weight,
};

const KLINES: &[&str] = &["startTime", "endTime", "timeZone", "limit"];
const SYMBOLS: &[&str] = &["symbol", "symbols", "symbolStatus"];

type RowsQuery = fn(&Views, &Call<'_>) -> Result<List, ApiError>;

/// An endpoint without a key.
pub(crate) const fn query(
    method: Method,
    mandatory: Names,
    optional: Names,
    weight: Weight,
    run: Query,
) -> Endpoint {
    public(method, mandatory, optional, weight, Handler::Query(run))
}

/// Like `query`, for an endpoint that may read old trades.
const fn history(
    method: Method,
    mandatory: Names,
    optional: Names,
    weight: Weight,
    run: HistoryQuery,
) -> Endpoint {
    public(method, mandatory, optional, weight, Handler::History(run))
}

/// Like `query`, for an endpoint whose response may cover all symbols.
const fn many_symbols(method: Method, optional: Names, weight: Weight, run: RowsQuery) -> Endpoint {
    public(method, &[], optional, weight, Handler::Rows(run))
}

/// All market data endpoints, as in Binance's documents.
pub(crate) const ENDPOINTS: &[Endpoint] = &[
    Endpoint::immediate(Method::Ping, |_| general::ping()),
    Endpoint::immediate(Method::Time, general::time),
    many_symbols(
        Method::ExchangeInfo,
        &["symbol", "symbols", "permissions", "showPermissionSets", "symbolStatus"],
        weight::<20>,
        general::exchange_info,
    ),
    many_symbols(
        Method::ExecutionRules,
        SYMBOLS,
        rules::execution_rules_weight,
        rules::execution_rules,
    ),
    query(Method::Depth, &["symbol"], &["limit", "symbolStatus"], depth::weight, depth::book),
    history(Method::RecentTrades, &["symbol"], &["limit"], weight::<25>, trades::recent),
    history(
        Method::HistoricalTrades,
        &["symbol"],
        // Binance once required a key, and clients still send it.
        &["limit", "fromId", "apiKey"],
        weight::<25>,
        trades::historical,
    ),
    query(Method::BlockTrades, &["symbol", "fromId"], &["limit"], weight::<25>, trades::blocks),
    history(
        Method::AggregateTrades,
        &["symbol"],
        &["fromId", "startTime", "endTime", "limit"],
        weight::<4>,
        trades::aggregates,
    ),
    history(Method::Klines, &["symbol", "interval"], KLINES, weight::<2>, klines::candles),
    history(Method::UiKlines, &["symbol", "interval"], KLINES, weight::<2>, klines::candles),
    query(Method::AveragePrice, &["symbol"], &[], weight::<2>, klines::average),
    many_symbols(
        Method::DayTicker,
        &["symbol", "symbols", "type", "symbolStatus"],
        tickers::day_weight,
        tickers::day,
    ),
    many_symbols(
        Method::TradingDayTicker,
        &["symbol", "symbols", "timeZone", "type", "symbolStatus"],
        tickers::window_weight,
        tickers::trading_day,
    ),
    many_symbols(
        Method::WindowTicker,
        &["symbol", "symbols", "windowSize", "type", "symbolStatus"],
        tickers::window_weight,
        tickers::window,
    ),
    many_symbols(Method::PriceTicker, SYMBOLS, tickers::price_weight, tickers::price),
    many_symbols(Method::BookTicker, SYMBOLS, tickers::price_weight, tickers::book),
    query(Method::ReferencePrice, &["symbol"], &[], weight::<2>, rules::reference_price),
    query(
        Method::ReferencePriceCalculation,
        &["symbol"],
        &["symbolStatus"],
        weight::<2>,
        rules::calculation,
    ),
    // Ours.
    query(Method::Auction, &["symbol"], &[], weight::<2>, rules::auction),
    public(
        Method::DepthOrders,
        &["symbol"],
        &[],
        weight::<{ order_book::WEIGHT }>,
        Handler::Snapshot(order_book::snapshot),
    ),
];
