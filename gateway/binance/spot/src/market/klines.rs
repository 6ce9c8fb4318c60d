//! Candles, and the average price.

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;

use super::read;
use binance_api::endpoint::Call;
use binance_api::history_query::HistoryResponse;
use binance_api::market_data::{self, PriceClock, candles_of, interval};

const LIMIT_DEFAULT: usize = 500;
const LIMIT_MAX: usize = 1_000;

/// `klines` and `uiKlines`. Binance smooths the latter for charts; here both are the same.
pub(super) fn candles(views: &Views, call: &Call<'_>) -> Result<HistoryResponse, ApiError> {
    let interval = interval(call.params.required("interval")?)?;
    let limit = call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let span =
        (market_data::from(call.params, "startTime")?, market_data::until(call.params, "endTime")?);
    let mut offset = read::time_zone(call.params)?;
    let instrument = read::instrument(&views.market, call.params)?;
    if call.params.get("timeZone").is_none() {
        offset = instrument.candle_offset_minutes(interval, call.now);
    }
    candles_of(views, call, instrument, (interval, offset), span, limit)
}

/// `avgPrice`.
pub(super) fn average(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let instrument = read::instrument(&views.market, call.params)?;
    let average = instrument.average_price(PriceClock::of(call).time(instrument));
    Ok(Json::of(call.unit, |json| {
        json.number_field("mins", average.minutes);
        json.decimal_field("price", average.price);
        json.time_field("closeTime", average.close_stamp);
    }))
}
