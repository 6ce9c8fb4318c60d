//! The candle history of a venue: the requests for it, and the parsing of Binance's and Bitget's responses.

use marketdata::{Bar, Interval};
use protocol::{Amount, MILLISECOND_NS, Price, Stamp};
use serde_json::Value;

use crate::decimal::Decimal;

/// Numbers are cut off after this many decimal places.
const PLACES: u8 = 12;
/// The ratio of the exchange's unit, 10^-8, to that of [`PLACES`].
const UNIT: u128 = 10_000;

/// The request for the newest candles of one interval. Appending `&endTime=…` selects older ones.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CandleRequest {
    pub url: String,
    pub weight: u32,
    /// A response with fewer rows has reached the oldest candle that the venue serves.
    pub rows_max: usize,
}

/// The request for one page of a download.
#[derive(Debug)]
pub(crate) struct PageRequest {
    /// The index among the symbols of its market.
    pub(crate) symbol: usize,
    pub(crate) interval: Interval,
    pub(crate) url: String,
    pub(crate) weight: u32,
    /// Whether it asks for the candles before the known ones, and not for the newest.
    pub(crate) is_older: bool,
    /// Whether a client waits for it.
    pub(crate) is_awaited: bool,
    pub(crate) time: Stamp,
}

/// The candles of one response.
#[derive(Debug)]
pub struct Page {
    pub bars: Vec<Bar>,
    /// The number of rows, invalid ones included.
    pub rows: usize,
}

/// Why a page is missing, with the cause in words.
#[derive(Debug)]
pub(crate) enum PageError {
    /// The venue does not serve these candles.
    Rejected(String),
    /// The next attempt may well succeed.
    Temporary(String),
    Lasting(String),
}

/// Parses a response, and converts it to the units of a listing with this multiplier.
///
/// Binance sends a list of rows. Bitget wraps it in `data`, ends each row with the quote volume, and has no
/// trade counts and no taker volumes.
pub fn parse(body: &[u8], multiplier: u64) -> Result<Page, &'static str> {
    let response: Value = serde_json::from_slice(body).map_err(|_| "the response is not JSON")?;
    let rows = response.get("data").unwrap_or(&response).as_array();
    let rows = rows.ok_or("the response is not a list of candles")?;
    let is_binance = response.is_array();
    let bars = Vec::from_iter(
        rows.iter().filter_map(|row| bar(row.as_array()?, is_binance, multiplier.into())),
    );
    if bars.is_empty() && !rows.is_empty() {
        return Err("the response has no valid candle");
    }
    Ok(Page { bars, rows: rows.len() })
}

fn bar(row: &[Value], is_binance: bool, multiplier: u128) -> Option<Bar> {
    let price = |at: usize| {
        let units = number(row.get(at)?)?.checked_mul(multiplier)? / UNIT;
        Some(Price(units.try_into().ok()?)).filter(|it| it.is_valid() && !it.is_zero())
    };
    let amount = |at: usize, divisor: u128| {
        Some(Amount((number(row.get(at)?)? / UNIT).checked_div(divisor)?.try_into().ok()?))
    };
    let time = row.first()?;
    let time = time.as_u64().or_else(|| time.as_str()?.parse().ok())?;
    let open_stamp = Stamp(time.checked_mul(MILLISECOND_NS)?);
    let mut bar = Bar {
        open: price(1)?,
        high: price(2)?,
        low: price(3)?,
        volume: amount(5, multiplier)?,
        quote: amount(if is_binance { 7 } else { (row.len() - 1).clamp(6, 7) }, 1)?,
        ..Bar::without_trades(open_stamp, price(4)?)
    };
    if is_binance {
        bar.trades = row.get(8)?.as_u64()?;
        (bar.taker_buy_volume, bar.taker_buy_quote) = (amount(9, multiplier)?, amount(10, 1)?);
    }
    (bar.low <= bar.open.min(bar.close) && bar.high >= bar.open.max(bar.close)).then_some(bar)
}

/// Parses a decimal string to a count of 10^-[`PLACES`].
fn number(value: &Value) -> Option<u128> {
    let text = value.as_str()?;
    let is_plain = text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    let point = text.find('.').filter(|_| is_plain);
    let length = point.map_or(text.len(), |at| text.len().min(at + 1 + usize::from(PLACES)));
    Decimal::parse(&text.as_bytes()[..length])?.at_scale(PLACES).ok()
}

/// Bitget's name of an interval, and the most candles in one response. `None` if it lacks the interval.
pub(crate) fn of_bitget(interval: Interval, is_spot: bool) -> Option<(&'static str, usize)> {
    // A response for futures spans at most 90 days.
    let (spot, futures) = match interval {
        Interval::Minutes1 => (Some(("1min", 1_000)), ("1m", 1_000)),
        Interval::Minutes3 => (Some(("3min", 1_000)), ("3m", 1_000)),
        Interval::Minutes5 => (Some(("5min", 1_000)), ("5m", 1_000)),
        Interval::Minutes15 => (Some(("15min", 1_000)), ("15m", 1_000)),
        Interval::Minutes30 => (Some(("30min", 1_000)), ("30m", 1_000)),
        Interval::Hours1 => (Some(("1h", 1_000)), ("1H", 1_000)),
        Interval::Hours2 => (None, ("2H", 1_000)),
        Interval::Hours4 => (Some(("4h", 1_000)), ("4H", 540)),
        Interval::Hours6 => (Some(("6Hutc", 1_000)), ("6Hutc", 360)),
        Interval::Hours12 => (Some(("12Hutc", 1_000)), ("12Hutc", 180)),
        Interval::Days1 => (Some(("1Dutc", 300)), ("1Dutc", 90)),
        _ => return None,
    };
    if is_spot { spot } else { Some(futures) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns open, close, volume, quote volume and taker buy volume of the only candle.
    fn parsed(body: &str, multiplier: u64) -> Result<[Amount; 5], &'static str> {
        let [bar] = parse(body.as_bytes(), multiplier)?.bars[..] else { panic!("not one candle") };
        assert_eq!(bar.open_stamp, Stamp(1_700_000_040_000_000_000));
        let [open, close] = [bar.open, bar.close].map(|price| Amount(price.0.into()));
        Ok([open, close, bar.volume, bar.quote, bar.taker_buy_volume])
    }

    #[test]
    fn candles_of_each_venue_are_converted_to_the_units_of_the_listing() {
        let binance =
            r#"[[1700000040000,"2","4","1","3","5000",1700000099999,"9",7,"2000","4","0"]]"#;
        let spot = r#"{"data":[["1700000040000","2","4","1","3","5","8","9.12345678901234567"]]}"#;
        let futures = r#"{"data":[["1700000040000","0.000000002","1","0.000000001","1","5","9"]]}"#;
        for (body, multiplier, expected) in [
            (binance, 1, ["2", "3", "5000", "9", "2000"]),
            (binance, 1_000, ["2000", "3000", "5", "9", "2"]),
            (spot, 1, ["2", "3", "5", "9.12345678", "0"]),
            (futures, 1_000, ["0.000002", "1000", "0.005", "9", "0"]),
        ] {
            let expected = expected.map(|text| Amount::parse(text).unwrap());
            assert_eq!(parsed(body, multiplier), Ok(expected), "{body}");
        }
    }

    #[test]
    fn an_invalid_row_costs_only_itself() {
        let body = br#"{"data":[["0","0","0","0","0","0","0"],["60000","2","4","1","3","5","9"]]}"#;
        let page = parse(body, 1).unwrap();
        assert_eq!((page.bars.len(), page.rows), (1, 2));
    }

    #[test]
    fn other_responses_are_rejected() {
        for body in [
            "<html>",
            r#"{"code":"40034","data":null}"#,
            "[[]]",
            "[7]",
            r#"[[1700000040000,"2","4","1","3","5"]]"#,
            r#"{"data":[["1700000040000","2","4","1","3","5"]]}"#,
            r#"{"data":[["1700000040000","2","4","1","-3","5","9"]]}"#,
            r#"{"data":[["1700000040000","2","1","4","3","5","9"]]}"#,
            r#"{"data":[["1700000040000","0","0","0","0","5","9"]]}"#,
        ] {
            assert!(parse(body.as_bytes(), 1).is_err(), "{body}");
        }
    }
}
