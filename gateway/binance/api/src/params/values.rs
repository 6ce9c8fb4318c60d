//! Parses the value of one parameter. Its name is only for the errors.

use gateway_core::error::ApiError;
use protocol::number::parse_decimal;
use protocol::{DecimalError, SCALE};

/// The legal ranges that Binance prints.
const DECIMAL_RANGE: &str = "^([0-9]{1,20})(\\.[0-9]{1,20})?$";
pub(super) const INTEGER_RANGE: &str = "^[0-9]{1,20}$";

/// Parses up to 19 digits, which cannot overflow.
#[inline(always)]
pub(crate) fn short_integer(text: &str) -> Option<u64> {
    digits(text.as_bytes())
}

#[inline(always)]
fn digits(digits: &[u8]) -> Option<u64> {
    if !(1..=19).contains(&digits.len()) {
        return None;
    }
    let (high, low) = match digits.split_first_chunk() {
        Some((eight, rest)) => (json_scan::eight_digits(eight)?, rest),
        None => (0, digits),
    };
    low.iter().try_fold(high, |sum, digit| {
        let digit = u64::from(*digit).wrapping_sub(b'0'.into());
        (digit < 10).then(|| 10 * sum + digit)
    })
}

/// Parses a decimal into units of 10^-8, if it has up to 10 digits before the point and up to 8 after it. That needs no
/// 128-bit arithmetic.
pub(crate) fn short_units(text: &str) -> Option<u64> {
    const UNITS: [u64; 9] = [0, 10_000_000, 1_000_000, 100_000, 10_000, 1_000, 100, 10, 1];
    let mut whole = 0;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            b'0'..=b'9' if at < 10 => whole = 10 * whole + u64::from(byte - b'0'),
            b'.' if at > 0 => {
                let decimals = &text.as_bytes()[at + 1..];
                return Some(whole * SCALE + UNITS.get(decimals.len())? * digits(decimals)?);
            }
            _ => return None,
        }
    }
    (!text.is_empty()).then_some(whole * SCALE)
}

pub(super) fn parse_integer(name: &str, text: &str) -> Result<u64, ApiError> {
    if let Some(number) = short_integer(text) {
        return Ok(number);
    }
    if !text.bytes().all(|byte| byte.is_ascii_digit()) || text.len() > 20 {
        return Err(ApiError::illegal(name, INTEGER_RANGE));
    }
    text.parse().map_err(|_| ApiError::overflow(name))
}

pub(super) fn parse_signed(name: &str, text: &str) -> Result<i64, ApiError> {
    let digits = text.strip_prefix('-').unwrap_or(text);
    if digits.is_empty() || digits.len() > 20 || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(ApiError::illegal(name, INTEGER_RANGE));
    }
    text.parse().map_err(|_| ApiError::overflow(name))
}

pub(super) fn parse_boolean(name: &str, text: &str) -> Result<bool, ApiError> {
    if text.eq_ignore_ascii_case("true") {
        Ok(true)
    } else if text.eq_ignore_ascii_case("false") {
        Ok(false)
    } else {
        Err(ApiError::illegal(name, "^(true|false)$"))
    }
}

/// Parses a decimal into units of 10^-8, at most 2^63 − 1.
pub fn parse_units(name: &str, text: &str) -> Result<u64, ApiError> {
    match short_units(text).map_or_else(|| parse_decimal(text), |units| Ok(units.into())) {
        Ok(units) if units <= i64::MAX as u128 => Ok(units as u64),
        Ok(_) | Err(DecimalError::TooLarge) => Err(ApiError::overflow(name)),
        Err(DecimalError::TooPrecise) => Err(ApiError::too_precise(name)),
        Err(DecimalError::Malformed) => Err(ApiError::illegal(name, DECIMAL_RANGE)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_decimal_has_the_value_that_the_general_parser_gives() {
        let parts = [
            "",
            "0",
            "7",
            "05",
            "x",
            "-1",
            "1.",
            "12345678",
            "123456789",
            "9999999999",
            "99999999999",
        ];
        let texts =
            parts.iter().flat_map(|integer| parts.map(|decimals| format!("{integer}.{decimals}")));
        let texts = texts.chain(parts.map(str::to_owned));
        let short = Vec::from_iter(texts.filter_map(|text| Some((short_units(&text)?, text))));
        assert_eq!(short.len(), 30);
        short.iter().for_each(|(units, text)| assert_eq!(parse_decimal(text), Ok((*units).into())));
    }
}
