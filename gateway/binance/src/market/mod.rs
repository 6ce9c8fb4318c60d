//! Public endpoints: exchange information, books, trades, candles and tickers. They read the market views and
//! change nothing. Older trades come from the history store.

mod depth;
mod general;
mod klines;
mod order_book;
pub(crate) mod other_apis;
mod read;
mod rules;
mod tickers;
mod trades;

#[cfg(test)]
mod tests;

/// The parts of market data responses that futures share with spot.
pub mod parts {
    pub use super::depth::levels;
    pub use super::general::rate_limit;
    pub use super::klines::{candle_rows, candles_of, interval};
    pub use super::read::{from, until};
    pub use super::tickers::{best, change, prices, volumes};
    pub use super::trades::{aggregates_of, trades_of};
}

use axum::http::Method;
use gateway_core::error::ApiError;
use gateway_core::state::Views;

use crate::endpoint::HistoryQuery;
use crate::endpoint::{Call, Endpoint, Handler, Security, weight};
use crate::params::Params;
use crate::rows::Rows;

const KLINES: &[&str] = &["startTime", "endTime", "timeZone", "limit"];
const SYMBOLS: &[&str] = &["symbol", "symbols", "symbolStatus"];

type Query = fn(&Views, &Call<'_>) -> Result<String, ApiError>;
type RowsQuery = fn(&Views, &Call<'_>) -> Result<Rows, ApiError>;

/// An endpoint without a key; `method` is its name over the WebSocket API, empty if it is not there.
pub(crate) const fn query(
    method: &'static str,
    path: &'static str,
    mandatory: &'static [&'static str],
    optional: &'static [&'static str],
    weight: fn(&Params<'_>) -> u32,
    run: Query,
) -> Endpoint {
    let (rest, security, run) = ((Method::GET, path), Security::None, Handler::Query(run));
    Endpoint { method, rest, security, mandatory, optional, weight, handler: run }
}

/// Like `query`, for an endpoint that may read old trades.
const fn history(
    method: &'static str,
    path: &'static str,
    mandatory: &'static [&'static str],
    optional: &'static [&'static str],
    weight: fn(&Params<'_>) -> u32,
    run: HistoryQuery,
) -> Endpoint {
    let (rest, security, run) = ((Method::GET, path), Security::None, Handler::History(run));
    Endpoint { method, rest, security, mandatory, optional, weight, handler: run }
}

/// Like `query`, for an endpoint whose response may cover all symbols.
const fn many_symbols(
    method: &'static str,
    path: &'static str,
    optional: &'static [&'static str],
    weight: fn(&Params<'_>) -> u32,
    run: RowsQuery,
) -> Endpoint {
    let (rest, security, run) = ((Method::GET, path), Security::None, Handler::Rows(run));
    Endpoint { method, rest, security, mandatory: &[], optional, weight, handler: run }
}

/// All market data endpoints, as in Binance's documents.
pub(crate) const ENDPOINTS: &[Endpoint] = &[
    Endpoint::immediate("ping", "/api/v3/ping", |_| general::ping()),
    Endpoint::immediate("time", "/api/v3/time", general::time),
    many_symbols(
        "exchangeInfo",
        "/api/v3/exchangeInfo",
        &["symbol", "symbols", "permissions", "showPermissionSets", "symbolStatus"],
        weight::<20>,
        |views, call| general::exchange_info(&views.market, &general::Venue::of(views, call), call),
    ),
    many_symbols(
        "executionRules",
        "/api/v3/executionRules",
        SYMBOLS,
        rules::execution_rules_weight,
        |views, call| rules::execution_rules(&views.market, call),
    ),
    query(
        "depth",
        "/api/v3/depth",
        &["symbol"],
        &["limit", "symbolStatus"],
        depth::weight,
        |views, call| depth::book(&views.market, call),
    ),
    history(
        "trades.recent",
        "/api/v3/trades",
        &["symbol"],
        &["limit"],
        weight::<25>,
        trades::recent,
    ),
    history(
        "trades.historical",
        "/api/v3/historicalTrades",
        &["symbol"],
        // Binance once required a key, and clients still send it.
        &["limit", "fromId", "apiKey"],
        weight::<25>,
        trades::historical,
    ),
    query(
        "blockTrades.historical",
        "/api/v3/historicalBlockTrades",
        &["symbol", "fromId"],
        &["limit"],
        weight::<25>,
        |views, call| trades::blocks(&views.market, call),
    ),
    history(
        "trades.aggregate",
        "/api/v3/aggTrades",
        &["symbol"],
        &["fromId", "startTime", "endTime", "limit"],
        weight::<4>,
        trades::aggregates,
    ),
    history(
        "klines",
        "/api/v3/klines",
        &["symbol", "interval"],
        KLINES,
        weight::<2>,
        klines::candles,
    ),
    history(
        "uiKlines",
        "/api/v3/uiKlines",
        &["symbol", "interval"],
        KLINES,
        weight::<2>,
        klines::candles,
    ),
    query("avgPrice", "/api/v3/avgPrice", &["symbol"], &[], weight::<2>, |views, call| {
        klines::average(&views.market, call)
    }),
    many_symbols(
        "ticker.24hr",
        "/api/v3/ticker/24hr",
        &["symbol", "symbols", "type", "symbolStatus"],
        tickers::day_weight,
        |views, call| tickers::day(&views.market, call),
    ),
    many_symbols(
        "ticker.tradingDay",
        "/api/v3/ticker/tradingDay",
        &["symbol", "symbols", "timeZone", "type", "symbolStatus"],
        tickers::window_weight,
        |views, call| tickers::trading_day(&views.market, call),
    ),
    many_symbols(
        "ticker",
        "/api/v3/ticker",
        &["symbol", "symbols", "windowSize", "type", "symbolStatus"],
        tickers::window_weight,
        |views, call| tickers::window(&views.market, call),
    ),
    many_symbols(
        "ticker.price",
        "/api/v3/ticker/price",
        SYMBOLS,
        tickers::price_weight,
        |views, call| tickers::price(&views.market, call),
    ),
    many_symbols(
        "ticker.book",
        "/api/v3/ticker/bookTicker",
        SYMBOLS,
        tickers::price_weight,
        |views, call| tickers::book(&views.market, call),
    ),
    query(
        "referencePrice",
        "/api/v3/referencePrice",
        &["symbol"],
        &[],
        weight::<2>,
        |views, call| rules::reference_price(&views.market, call),
    ),
    query(
        "referencePrice.calculation",
        "/api/v3/referencePrice/calculation",
        &["symbol"],
        &["symbolStatus"],
        weight::<2>,
        |views, call| rules::calculation(&views.market, call),
    ),
    // Ours.
    query("auction", "/api/v3/auction", &["symbol"], &[], weight::<2>, |views, call| {
        rules::auction(&views.market, call)
    }),
    Endpoint {
        method: "depth.orders",
        rest: (Method::GET, "/api/v3/depth/orders"),
        security: Security::None,
        mandatory: &["symbol"],
        optional: &[],
        weight: weight::<{ order_book::WEIGHT }>,
        handler: Handler::Snapshot(order_book::snapshot),
    },
];
