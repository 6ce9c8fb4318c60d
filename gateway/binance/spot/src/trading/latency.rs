//! The endpoint for an account's own latency statistics. *Ours.*

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::latency::report;
use gateway_core::state::Views;

use binance_api::endpoint::{Blocking, Call};

/// `GET /api/v3/myLatency`
pub(super) fn my_latency(_: &Views, call: &Call<'_>) -> Result<Blocking, ApiError> {
    let (account, unit) = (call.account()?, call.unit);
    let latency = Arc::clone(&call.shared.latency);
    if !latency.is_on() {
        let text = "Latency is not measured: see latency.measure.";
        return Err(ApiError::new(-1000, text).with_status(404));
    }
    let now = (call.shared.time_at(call.now), latency.now());
    Ok(Box::new(move || {
        let stats = latency.stats_of(account);
        let stats = stats.ok_or_else(|| ApiError::new(-1000, report::TOO_MANY))?;
        Ok(Json::of(unit, |json| report::write_stats(json, &stats, now)))
    }))
}
