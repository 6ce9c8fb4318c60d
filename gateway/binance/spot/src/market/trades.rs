//! Endpoints for trades and aggregate trades.

use gateway_core::error::ApiError;
use gateway_core::state::Views;

use super::read;
use binance_api::endpoint::Call;
use binance_api::history_query::HistoryResponse;
use binance_api::market_data::{aggregates_of, trades_of};

type HistoryResult = Result<HistoryResponse, ApiError>;

const LIMIT_DEFAULT: usize = 500;
const LIMIT_MAX: usize = 1_000;

/// `trades`: the newest.
pub(super) fn recent(views: &Views, call: &Call<'_>) -> HistoryResult {
    let limit = call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    Ok(trades_of(views, call, read::instrument(&views.market, call.params)?, None, limit))
}

/// `historicalTrades`: from an id on.
pub(super) fn historical(views: &Views, call: &Call<'_>) -> HistoryResult {
    let limit = call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let from = call.params.integer("fromId")?;
    Ok(trades_of(views, call, read::instrument(&views.market, call.params)?, from, limit))
}

/// `historicalBlockTrades`: this exchange has none.
pub(super) fn blocks(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    call.params.required("fromId")?;
    call.params.integer("fromId")?;
    read::instrument(&views.market, call.params)?;
    Ok("[]".to_owned())
}

/// `aggTrades`: from an id on, of a span of time, or the newest.
pub(super) fn aggregates(views: &Views, call: &Call<'_>) -> HistoryResult {
    aggregates_of(views, call, read::instrument(&views.market, call.params))
}
