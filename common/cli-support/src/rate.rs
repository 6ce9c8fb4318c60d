//! Rates and factors as users write them, in flags and in the configuration. All results are in units of 10^-8.

use protocol::Price;
use protocol::price_model::PriceModel;

/// Parses a percentage or a fraction.
pub fn unsigned(text: &str) -> Option<u32> {
    let text = text.trim();
    let (number, divisor) =
        text.strip_suffix('%').map_or((text, 1), |number| (number.trim_end(), 100));
    let Price(units) = Price::parse(number).ok()?;
    u32::try_from(units / divisor).ok().filter(|_| units.is_multiple_of(divisor))
}

/// Like [`unsigned`], with an optional sign.
pub fn signed(text: &str) -> Option<i64> {
    let text = text.trim();
    match text.strip_prefix('-') {
        Some(size) => unsigned(size).map(|size| -i64::from(size)),
        None => unsigned(text.strip_prefix('+').unwrap_or(text)).map(i64::from),
    }
}

pub const VOLATILITIES: &str = "a multiple of the usual volatility from 0 to 20, as in 0.5 or 3";

pub fn volatility(text: &str) -> Option<u64> {
    let Price(units) = Price::parse(text.trim().trim_end_matches(['x', 'X'])).ok()?;
    Some(units).filter(|units| *units <= PriceModel::VOLATILITY_MAX)
}

pub const TRENDS: &str = "a change per day from -10% to 10%, as in 2%";

pub fn trend(text: &str) -> Option<i64> {
    signed(text).filter(|rate| rate.unsigned_abs() <= PriceModel::TREND_MAX)
}
