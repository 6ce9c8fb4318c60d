//! Exact decimal numbers: parsed to digits and decimal places as written, and converted to fixed point.

use protocol::feed::FEED_SCALE_MAX;
use std::fmt;

/// The most digits that one number may have.
pub const DIGITS_MAX: usize = 38;

/// Powers of ten that fit; the index is the exponent.
const POWERS: [u64; 20] = {
    let mut powers = [1; 20];
    let mut at = 1;
    while at < powers.len() {
        powers[at] = powers[at - 1] * 10;
        at += 1;
    }
    powers
};

/// 10^`exponent`; at most 10^19.
pub fn power(exponent: u8) -> Option<u64> {
    POWERS.get(usize::from(exponent)).copied()
}

/// `digits` × 10^-`places`, with the trailing zeros that were written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Decimal {
    pub digits: u128,
    pub places: u8,
}

/// The reason why a number cannot be represented at a scale.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ScaleError {
    /// It needs this many decimal places: more than the current scale, but within the maximum.
    #[error("{0} decimal places are needed")]
    Wider(u8),
    /// It needs more decimal places than the maximum scale.
    #[error("{0} decimal places, and a book has at most {FEED_SCALE_MAX}")]
    TooLong(u8),
    /// The scaled integer overflows.
    #[error("the number is too large for its scale")]
    TooLarge,
}

/// A number scanned from text, in fields that fit registers. `digits` is valid only if `length` is at most
/// 19.
#[derive(Clone, Copy)]
pub(crate) struct ScannedNumber {
    pub(crate) digits: u64,
    pub(crate) places: u8,
    pub(crate) length: usize,
}

impl ScannedNumber {
    #[inline(always)]
    pub(crate) fn take(text: &[u8]) -> Option<ScannedNumber> {
        let (mut digits, integer) = take_digits(0, text);
        let (mut length, mut places) = (integer, 0);
        if integer > 0 && text.get(integer) == Some(&b'.') {
            (digits, places) = take_digits(digits, text.get(integer + 1..).unwrap_or(&[]));
            length = integer + 1 + places;
        }
        let leading_zero = integer > 1 && text.first() == Some(&b'0');
        if integer == 0 || leading_zero || (length > integer && places == 0) {
            return None;
        }
        // If `places` overflows, the number is too long anyway.
        Some(ScannedNumber { digits, places: places.min(255) as u8, length })
    }
}

/// Appends the leading digits of `text` to `sum`, and returns the result and their number. The result is
/// valid for up to 19 digits in total.
#[inline(always)]
fn take_digits(mut sum: u64, text: &[u8]) -> (u64, usize) {
    let mut at = 0;
    while let Some(eight) = text.get(at..).and_then(|rest| rest.first_chunk::<8>()) {
        let (value, length) = take_eight(u64::from_le_bytes(*eight));
        sum = sum.wrapping_mul(POWERS[length & 15]).wrapping_add(value);
        at += length;
        if length < 8 {
            return (sum, at);
        }
    }
    while let Some(digit) = text.get(at).map(|byte| byte.wrapping_sub(b'0')).filter(|it| *it < 10) {
        sum = sum.wrapping_mul(10).wrapping_add(u64::from(digit));
        at += 1;
    }
    (sum, at)
}

/// Parses the leading digits of eight bytes at once (SWAR), and returns their value and number. The first
/// byte is the least significant.
#[inline(always)]
fn take_eight(bytes: u64) -> (u64, usize) {
    const LOW: u64 = 0x0101_0101_0101_0101;
    let values = bytes ^ (LOW * 0x30);
    // Sets the high bit of every byte above 9. A carry only affects the bytes after such a byte.
    let others = (values.wrapping_add(LOW * 0x76) | values) & (LOW * 0x80);
    let length = (others.trailing_zeros() / 8) as usize;
    if length == 0 {
        return (0, 0);
    }
    // Pads the digits with leading zeros.
    let values = values << (64 - 8 * length);
    let pairs = values.wrapping_mul(10).wrapping_add(values >> 8);
    let fours = (pairs & 0x0000_00ff_0000_00ff).wrapping_mul(0x000f_4240_0000_0064);
    let rest = ((pairs >> 16) & 0x0000_00ff_0000_00ff).wrapping_mul(0x0000_2710_0000_0001);
    (fours.wrapping_add(rest) >> 32, length)
}

impl Decimal {
    /// Reads `12`, `0.50`. Nothing else is a number here: no sign, no exponent, no leading zero
    /// before a digit, no bare point, at most [`DIGITS_MAX`] digits.
    pub fn parse(text: &[u8]) -> Option<Decimal> {
        let (decimal, length) = Decimal::take(text)?;
        (length == text.len()).then_some(decimal)
    }

    /// Returns the number at the start of `text` and its length. Stops at the first byte that is not part of
    /// it.
    #[inline]
    pub(crate) fn take(text: &[u8]) -> Option<(Decimal, usize)> {
        let ScannedNumber { digits, places, length } = ScannedNumber::take(text)?;
        // 19 digits always fit.
        if length <= 19 {
            return Some((Decimal { digits: u128::from(digits), places }, length));
        }
        Decimal::long(text.get(..length)?, places).map(|decimal| (decimal, length))
    }

    /// Parses a long number that `take` has already checked to be digits with at most one point.
    #[cold]
    fn long(text: &[u8], places: u8) -> Option<Decimal> {
        if text.len() > DIGITS_MAX {
            return None;
        }
        let digits = text.iter().filter(|&&byte| byte != b'.');
        let digits = digits.fold(0_u128, |sum, byte| sum * 10 + u128::from(byte - b'0'));
        Some(Decimal { digits, places })
    }

    /// Returns the value in units of 10^-`scale`. Trailing zeros do not count as decimal places.
    #[inline(always)]
    pub fn at_scale(self, scale: u8) -> Result<u128, ScaleError> {
        if let Some(missing) = scale.checked_sub(self.places)
            && let Some(power) = power(missing)
        {
            return match u64::try_from(self.digits) {
                Ok(digits) => Ok(u128::from(digits) * u128::from(power)),
                Err(_) => self.digits.checked_mul(u128::from(power)).ok_or(ScaleError::TooLarge),
            };
        }
        self.shortened(scale)
    }

    #[cold]
    fn shortened(self, scale: u8) -> Result<u128, ScaleError> {
        let Decimal { mut digits, mut places } = self;
        while places > scale && digits % 10 == 0 {
            digits /= 10;
            places -= 1;
        }
        match places {
            _ if places <= scale => Decimal { digits, places }.at_scale(scale),
            _ if places <= FEED_SCALE_MAX => Err(ScaleError::Wider(places)),
            _ => Err(ScaleError::TooLong(places)),
        }
    }

    /// As [`Decimal::at_scale`], for prices.
    #[inline(always)]
    pub fn price_at_scale(self, scale: u8) -> Result<u64, ScaleError> {
        u64::try_from(self.at_scale(scale)?).map_err(|_| ScaleError::TooLarge)
    }
}

/// Formats the number as it was written: a digit before the point, and all decimal places.
impl fmt::Display for Decimal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_count(out, self.digits, self.places)
    }
}

/// Writes `digits` × 10^-`places` with all its decimal places.
pub fn write_count(out: &mut impl fmt::Write, digits: u128, places: u8) -> fmt::Result {
    if places == 0 {
        return write!(out, "{digits}");
    }
    let width = usize::from(places) + 1;
    let text = format!("{digits:0width$}");
    let (integer, part) = text.split_at(text.len() - usize::from(places));
    write!(out, "{integer}.{part}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_as_written_or_rejected() {
        for text in ["0", "7", "0.50", "61837.63000000", "0.00003505", "12345678901234567890.125"] {
            assert_eq!(Decimal::parse(text.as_bytes()).unwrap().to_string(), text);
        }
        let long = "9".repeat(DIGITS_MAX + 1);
        for text in
            ["", ".", ".5", "5.", "00", "01.5", "-1", "+1", "1e5", "1.2.3", " 1", "1 ", "x", &long]
        {
            assert_eq!(Decimal::parse(text.as_bytes()), None, "{text}");
        }
    }

    #[test]
    fn a_count_takes_no_place_for_zeros_at_the_end() {
        #[track_caller]
        fn check(text: &str, scale: u8, expected: Result<u128, ScaleError>) {
            assert_eq!(
                Decimal::parse(text.as_bytes()).unwrap().at_scale(scale),
                expected,
                "{text}"
            );
        }
        check("2674.24", 8, Ok(267_424_000_000));
        check("0.000011311", 8, Err(ScaleError::Wider(9)));
        check("0.000011311", 9, Ok(11_311));
        check("0.500000000000000", 8, Ok(50_000_000));
        check("0.0000000000001", 12, Err(ScaleError::TooLong(13)));
        check("99999999999999999999999999999999999999", 12, Err(ScaleError::TooLarge));
        let price = Decimal::parse(b"200000000000").unwrap();
        assert_eq!(price.price_at_scale(8), Err(ScaleError::TooLarge));
    }
}
