//! Candles from the views and the history database.

use std::time::Instant;

use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::Views;
use marketdata::{Candle, Instrument, Interval};
use protocol::{Amount, Stamp};

use super::fields::PriceClock;
use crate::endpoint::Call;
use crate::history_query::{HistoryResponse, point_after};

/// With room for this much per candle, a response is not copied while it grows.
const USUAL_ROW_BYTES: usize = 192;

/// Returns the candles of an interval in a time zone, which is given in minutes east of UTC.
pub fn candles_of(
    views: &Views,
    call: &Call<'_>,
    instrument: &Instrument,
    (interval, offset): (Interval, i32),
    span: (Option<Stamp>, Option<Stamp>),
    limit: usize,
) -> Result<HistoryResponse, ApiError> {
    if instrument.is_delisted {
        return Ok(HistoryResponse::Complete(candle_rows(call.unit, &[], Amount::ZERO)));
    }
    let candles = &instrument.candles;
    let unit = call.unit;
    let now = PriceClock::of(call).time(instrument);
    // A bot loads its candles once, and would keep a short history.
    if let Some(missing) = views.missing_candles.get(instrument.symbol())
        && let Some((source, from)) = candles.needed(interval, span, limit, now, offset)
        && missing.before.get(&source).is_some_and(|before| from < *before)
    {
        if missing.failing.contains(&source) {
            return Err(ApiError::missing_candles());
        }
        missing.wanted.add(source, from);
        return Ok(HistoryResponse::AwaitsCandles);
    }
    let page = || candles.older_page(interval, span, limit, now, offset);
    let Some(page) = call.shared.has_history().then(page).flatten() else {
        let candles = instrument.detached_candles(interval, span, limit, now, offset);
        return Ok(candles_in_slices(unit, candles, Amount::ZERO));
    };
    let symbol = instrument.definition.symbol;
    let moment = point_after(views, Stamp(page.kept_from().0.saturating_sub(1)));
    Ok(HistoryResponse::Older(Box::new(move |store| {
        store.wait_for(moment)?;
        let first = store.first_trade(symbol)?;
        let (close, older) = match page.missing(first) {
            Some(span) => store.bars(symbol, page.source(), span)?,
            None => (None, Vec::new()),
        };
        Ok(candle_rows(unit, &page.whole(first, close, older), Amount::ZERO))
    })))
}

/// Generating a thousand candles takes milliseconds. `offset` is subtracted from each price.
pub fn candles_in_slices(
    unit: TimeUnit,
    mut candles: impl Iterator<Item = Candle> + Send + 'static,
    offset: Amount,
) -> HistoryResponse {
    let mut taken = Vec::new();
    HistoryResponse::Candles(Box::new(move |_, time_slice| {
        let began = Instant::now();
        for candle in &mut candles {
            taken.push(candle);
            if began.elapsed() >= time_slice {
                return None;
            }
        }
        Some(candle_rows(unit, &taken, offset))
    }))
}

fn candle_rows(unit: TimeUnit, candles: &[Candle], offset: Amount) -> String {
    let mut json = Json::with_capacity(candles.len() * USUAL_ROW_BYTES, unit);
    json.array(|json| {
        for candle in candles {
            json.array(|json| row(json, candle, offset));
        }
    });
    json.finish()
}

pub fn interval(text: &str) -> Result<Interval, ApiError> {
    Interval::parse(text).ok_or_else(|| ApiError::new(-1120, "Invalid interval."))
}

fn row(json: &mut Json, candle: &Candle, offset: Amount) {
    json.time(candle.open_stamp);
    for price in [candle.open, candle.high, candle.low, candle.close] {
        json.decimal(Amount(price.0.into()) - offset);
    }
    json.decimal(candle.volume);
    json.time(candle.close_stamp);
    json.decimal(candle.quote);
    json.number(candle.trades);
    json.decimal(candle.taker_buy_volume);
    json.decimal(candle.taker_buy_quote);
    // Unused by Binance.
    json.text("0");
}
