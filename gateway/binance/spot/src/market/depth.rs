//! The order book.

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use protocol::Side;

use super::read;
use binance_api::endpoint::Call;
use binance_api::market_data::levels;
use binance_api::params::Params;

const LIMIT_DEFAULT: usize = 100;
const LIMIT_MAX: usize = 7_500;

/// Depends on the number of levels requested.
pub(super) fn weight(params: &Params<'_>) -> u32 {
    match params.limit(LIMIT_DEFAULT, LIMIT_MAX) {
        Ok(0..=100) | Err(_) => 5,
        Ok(101..=500) => 25,
        Ok(501..=1_000) => 50,
        Ok(1_001..=5_000) => 250,
        Ok(_) => 500,
    }
}

/// `depth`.
pub(super) fn book(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let limit = call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let status = read::status(call.params)?;
    let instrument = read::instrument(&views.market, call.params)?;
    read::matches(instrument, status)?;
    let depth = &instrument.depth;
    Ok(Json::of(call.unit, |json| {
        json.number_field("lastUpdateId", depth.last_update().0);
        json.array_field("bids", |json| levels(json, depth, Side::Buy, limit));
        json.array_field("asks", |json| levels(json, depth, Side::Sell, limit));
    }))
}
