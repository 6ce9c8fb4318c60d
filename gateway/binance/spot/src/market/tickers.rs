//! Statistics of a day or a window, last prices, best bids and asks.

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::lists::List;
use marketdata::{DetachedTicker, Instrument, Market, Ticker};
use protocol::{DAY_NS, HOUR_NS, MINUTE_NS, Price, Stamp};

use super::read::{self, SymbolSelection};
use binance_api::endpoint::Call;
use binance_api::market_data::{PriceClock, best, change, prices, volumes};
use binance_api::params::Params;

/// The maximum number of symbols in one request for windows or trading days.
const SYMBOLS_MAX: usize = 100;

/// The ticker type: all fields, or a subset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Extent {
    Full,
    Mini,
}

impl Extent {
    fn of(params: &Params<'_>) -> Result<Extent, ApiError> {
        match params.get("type") {
            None | Some("FULL") => Ok(Extent::Full),
            Some("MINI") => Ok(Extent::Mini),
            Some(_) => Err(ApiError::new(-1139, "Invalid ticker type.")),
        }
    }
}

/// The weight of `ticker/24hr`, by the number of symbols.
pub(super) fn day_weight(params: &Params<'_>) -> u32 {
    match read::symbols_count(params) {
        Some(0..=20) => 2,
        Some(21..=100) => 40,
        Some(_) | None => 80,
    }
}

/// The weight of `ticker` and `ticker/tradingDay`: 4 for each symbol.
pub(super) fn window_weight(params: &Params<'_>) -> u32 {
    4 * read::symbols_count(params).unwrap_or(1).clamp(1, 50)
}

/// The weight of `ticker/price` and `ticker/bookTicker`, which depends on whether one symbol is requested.
pub(super) fn price_weight(params: &Params<'_>) -> u32 {
    if params.has("symbol") { 2 } else { 4 }
}

/// `ticker/24hr`.
pub(super) fn day(views: &Views, call: &Call<'_>) -> Result<List, ApiError> {
    let extent = Extent::of(call.params)?;
    let clock = PriceClock::of(call);
    let selection = SymbolSelection::of(&views.market, call.params)?;
    Ok(selection.to_rows(call, move |instrument| {
        let symbol = instrument.definition.symbol;
        let rolling = instrument.detached_rolling(DAY_NS, clock.time(instrument));
        let write_best = best(instrument);
        move |json: &mut Json| {
            let rolling = rolling.complete();
            // Shown to the millisecond, unlike the window of `ticker`.
            let open_stamp = Stamp(rolling.close_stamp.0.saturating_sub(DAY_NS));
            let ticker = Ticker { open_stamp, ..rolling };
            json.text_field("symbol", symbol.as_str());
            if extent == Extent::Full {
                change(json, &ticker);
                json.decimal_field("prevClosePrice", ticker.previous_close);
                json.decimal_field("lastPrice", ticker.last);
                json.decimal_field("lastQty", ticker.last_quantity);
                write_best(json);
                json.decimal_field("openPrice", ticker.open);
                json.decimal_field("highPrice", ticker.high);
                json.decimal_field("lowPrice", ticker.low);
            } else {
                prices(json, &ticker);
            }
            volumes(json, &ticker);
        }
    }))
}

/// `ticker`: a rolling window of the requested size.
pub(super) fn window(views: &Views, call: &Call<'_>) -> Result<List, ApiError> {
    let window_ns = window_ns(call.params)?;
    statistics(&views.market, call, move |instrument, now| {
        instrument.detached_rolling(window_ns, now)
    })
}

/// `ticker/tradingDay`: the day in the requested time zone.
pub(super) fn trading_day(views: &Views, call: &Call<'_>) -> Result<List, ApiError> {
    let offset = read::time_zone(call.params)?;
    statistics(&views.market, call, move |instrument, now| {
        instrument.detached_trading_day(now, offset)
    })
}

fn statistics(
    market: &Market,
    call: &Call<'_>,
    ticker: impl Fn(&Instrument, Stamp) -> DetachedTicker + 'static,
) -> Result<List, ApiError> {
    let extent = Extent::of(call.params)?;
    let clock = PriceClock::of(call);
    let selection = SymbolSelection::some(market, call.params, SYMBOLS_MAX)?;
    Ok(selection.to_rows(call, move |instrument| {
        let symbol = instrument.definition.symbol;
        let ticker = ticker(instrument, clock.time(instrument));
        move |json: &mut Json| {
            let ticker = ticker.complete();
            json.text_field("symbol", symbol.as_str());
            if extent == Extent::Full {
                change(json, &ticker);
            }
            prices(json, &ticker);
            volumes(json, &ticker);
        }
    }))
}

/// `windowSize`: 1m to 59m, 1h to 23h, 1d to 7d; a day when absent.
fn window_ns(params: &Params<'_>) -> Result<u64, ApiError> {
    let Some(text) = params.get("windowSize") else { return Ok(DAY_NS) };
    parse_window(text).ok_or_else(|| ApiError::invalid("windowSize"))
}

fn parse_window(text: &str) -> Option<u64> {
    let units = [("m", MINUTE_NS, 59), ("h", HOUR_NS, 23), ("d", DAY_NS, 7)];
    let (digits, unit_ns, max) = units
        .into_iter()
        .find_map(|(unit, unit_ns, max)| Some((text.strip_suffix(unit)?, unit_ns, max)))?;
    let is_number = digits.bytes().all(|byte| byte.is_ascii_digit()) && !digits.starts_with('0');
    let count: u64 = digits.parse().ok().filter(|count| is_number && *count <= max)?;
    Some(count * unit_ns)
}

/// `ticker/price`; 0 if there is no price yet, and after a delisting.
pub(super) fn price(views: &Views, call: &Call<'_>) -> Result<List, ApiError> {
    let selection = SymbolSelection::of(&views.market, call.params)?;
    Ok(selection.to_rows(call, |instrument| {
        let symbol = instrument.definition.symbol;
        let price = instrument.detached_ticker_price();
        move |json: &mut Json| {
            json.text_field("symbol", symbol.as_str());
            json.decimal_field("price", price().unwrap_or(Price::ZERO));
        }
    }))
}

/// `ticker/bookTicker`.
pub(super) fn book(views: &Views, call: &Call<'_>) -> Result<List, ApiError> {
    let selection = SymbolSelection::of(&views.market, call.params)?;
    Ok(selection.to_rows(call, |instrument| {
        let symbol = instrument.definition.symbol;
        let write_best = best(instrument);
        move |json: &mut Json| {
            json.text_field("symbol", symbol.as_str());
            write_best(json);
        }
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_is_minutes_hours_or_days() {
        let valid = [
            ("1m", MINUTE_NS),
            ("59m", 59 * MINUTE_NS),
            ("1h", HOUR_NS),
            ("23h", 23 * HOUR_NS),
            ("1d", DAY_NS),
            ("7d", 7 * DAY_NS),
        ];
        for (text, expected) in valid {
            assert_eq!(parse_window(text), Some(expected), "{text}");
        }
        for text in ["0m", "60m", "24h", "8d", "1d2h", "1w", "1M", "01m", "+1m", "m", "", "7"] {
            assert_eq!(parse_window(text), None, "{text}");
        }
    }
}
