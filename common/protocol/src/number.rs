//! Fixed-point numbers in units of 10^-8, and their decimal text.
//!
//! Decimal text is parsed exactly or rejected. Only [`notional`] rounds: down to 10^-8, as Binance does.

use alloc::string::{String, ToString};
use core::fmt;

/// The fixed-point scale: all numbers are in units of 10^-8.
pub const SCALE: u64 = 100_000_000;

/// Digits after the decimal point.
pub const DECIMALS: usize = 8;

/// The most digits accepted on each side of the decimal point (Binance's
/// `^([0-9]{1,20})(\.[0-9]{1,20})?$`).
const DIGITS_MAX: usize = 20;

/// Why a text is not a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DecimalError {
    /// Empty text, or no digit before or after the point.
    Malformed,
    /// More than 8 digits after the point that are not zero.
    TooPrecise,
    /// Above the largest value of the type.
    TooLarge,
}

impl fmt::Display for DecimalError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            DecimalError::Malformed => "not a decimal number: digits, at most one point, no sign",
            DecimalError::TooPrecise => "more than 8 digits after the point",
            DecimalError::TooLarge => "too large",
        })
    }
}

impl core::error::Error for DecimalError {}

/// Parses `digits[.digits]` into units of 10^-8.
///
/// Zeros past the eighth place are allowed, anything else there is [`DecimalError::TooPrecise`].
/// Signs, exponents and spaces are not allowed.
pub fn parse_decimal(text: &str) -> Result<u128, DecimalError> {
    let (integer, fraction) = match text.split_once('.') {
        Some((integer, fraction)) => (integer, Some(fraction)),
        None => (text, None),
    };
    let mut units = parse_digits(integer)?;
    let fraction = match fraction {
        Some(fraction) => {
            parse_digits(fraction)?;
            fraction.as_bytes()
        }
        None => &[],
    };
    for decimal in 0..DECIMALS {
        let digit = fraction.get(decimal).map_or(0, |digit| digit - b'0');
        units = units * 10 + u128::from(digit);
    }
    match fraction.iter().skip(DECIMALS).all(|&digit| digit == b'0') {
        true => Ok(units),
        false => Err(DecimalError::TooPrecise),
    }
}

/// The text of a decimal number, without trailing zeros.
pub fn decimal(number: impl ToString) -> String {
    let text = number.to_string();
    if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.').into() } else { text }
}

/// At most 20 digits, so that the value times 10^8 stays below 2^94.
fn parse_digits(text: &str) -> Result<u128, DecimalError> {
    if text.is_empty() || text.len() > DIGITS_MAX {
        return Err(DecimalError::Malformed);
    }
    let mut value = 0;
    for byte in text.bytes() {
        if !byte.is_ascii_digit() {
            return Err(DecimalError::Malformed);
        }
        value = value * 10 + u128::from(byte - b'0');
    }
    Ok(value)
}

fn write_decimal(f: &mut fmt::Formatter<'_>, negative: bool, units: u128) -> fmt::Result {
    let scale = u128::from(SCALE);
    let sign = if negative { "-" } else { "" };
    write!(f, "{sign}{}.{:08}", units / scale, units % scale)
}

macro_rules! order_number {
    ($(#[$meta:meta])* $name:ident) => {
        newtype! { $(#[$meta])* $name(u64) }

        impl $name {
            pub const ZERO: $name = $name(0);
            /// 2^63 − 1 units. Larger values are rejected by the API and by the engine.
            pub const MAX: $name = $name(i64::MAX as u64);

            /// Parses exact decimal text; see [`parse_decimal`].
            pub fn parse(text: &str) -> Result<$name, DecimalError> {
                let units = parse_decimal(text)?;
                match u64::try_from(units) {
                    Ok(units) if units <= $name::MAX.0 => Ok($name(units)),
                    _ => Err(DecimalError::TooLarge),
                }
            }

            pub const fn is_valid(self) -> bool {
                self.0 <= $name::MAX.0
            }

            pub const fn is_zero(self) -> bool {
                self.0 == 0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write_decimal(f, false, u128::from(self.0))
            }
        }
    };
}

order_number! {
    /// Price of one unit of the base asset in the quote asset, in units of 10^-8.
    Price
}
order_number! {
    /// Base asset quantity of one order or trade, in units of 10^-8.
    Quantity
}

newtype! {
    /// A notional, a balance or any other sum: a signed 128-bit integer in units of 10^-8.
    Amount(i128)
}

impl Amount {
    pub const ZERO: Amount = Amount(0);

    /// The largest total amount of one asset (10^36 units), so that sums over all accounts stay far from
    /// overflowing 128 bits.
    pub const MAX: Amount = Amount(10i128.pow(36));

    /// Parses exact decimal text without a sign; see [`parse_decimal`].
    pub fn parse(text: &str) -> Result<Amount, DecimalError> {
        match parse_decimal(text)? {
            units if units <= Amount::MAX.0 as u128 => Ok(Amount(units as i128)),
            _ => Err(DecimalError::TooLarge),
        }
    }

    pub const fn is_zero(self) -> bool {
        self.0 == 0
    }
}

impl From<Quantity> for Amount {
    fn from(quantity: Quantity) -> Amount {
        Amount(i128::from(quantity.0))
    }
}

impl core::ops::Add for Amount {
    type Output = Amount;
    fn add(self, other: Amount) -> Amount {
        Amount(self.0 + other.0)
    }
}

impl core::ops::Sub for Amount {
    type Output = Amount;
    fn sub(self, other: Amount) -> Amount {
        Amount(self.0 - other.0)
    }
}

impl core::ops::Neg for Amount {
    type Output = Amount;
    fn neg(self) -> Amount {
        Amount(-self.0)
    }
}

impl core::iter::Sum for Amount {
    fn sum<I: Iterator<Item = Amount>>(amounts: I) -> Amount {
        amounts.fold(Amount::ZERO, |sum, amount| sum + amount)
    }
}

impl core::ops::AddAssign for Amount {
    fn add_assign(&mut self, other: Amount) {
        self.0 += other.0;
    }
}

impl core::ops::SubAssign for Amount {
    fn sub_assign(&mut self, other: Amount) {
        self.0 -= other.0;
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_decimal(f, self.0 < 0, self.0.unsigned_abs())
    }
}

part! {
    /// Sum of the quantities at a price level, in 96 bits: fewer than 2^32 orders of less than 2^63.
    pub struct LevelQuantity {
        pub low: u64,
        pub high: u32,
    }
}

impl LevelQuantity {
    /// Converts the total quantity of a level.
    ///
    /// # Panics
    /// In a debug build, when it is below 0 or does not fit.
    #[inline]
    pub const fn new(quantity: Amount) -> LevelQuantity {
        debug_assert!(quantity.0 >= 0 && quantity.0 >> 96 == 0, "no level has so much");
        LevelQuantity { low: quantity.0 as u64, high: (quantity.0 >> 64) as u32 }
    }

    pub const fn is_zero(self) -> bool {
        self.low == 0 && self.high == 0
    }
}

impl From<LevelQuantity> for Amount {
    fn from(LevelQuantity { low, high }: LevelQuantity) -> Amount {
        Amount((u128::from(high) << 64 | u128::from(low)) as i128)
    }
}

impl fmt::Display for LevelQuantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Amount::from(*self).fmt(f)
    }
}

/// Price × quantity in the quote asset, computed in 128 bits and rounded down to 10^-8.
///
/// Buyer and seller use the same rounded amount, so a trade conserves the quote asset.
#[inline]
pub fn notional(price: Price, quantity: Quantity) -> Amount {
    let product = u128::from(price.0) * u128::from(quantity.0);
    // A 64-bit division is several times cheaper. With the scale's factors of two shifted out, the product
    // fits into 64 bits up to a notional of 470,000.
    const TWOS: u32 = SCALE.trailing_zeros();
    match u64::try_from(product >> TWOS) {
        Ok(shifted) => Amount(i128::from(shifted / (SCALE >> TWOS))),
        Err(_) => Amount((product / u128::from(SCALE)) as i128),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    #[track_caller]
    fn check(text: &str, expected: Result<u64, DecimalError>) {
        assert_eq!(Price::parse(text).map(|price| price.0), expected, "{text:?}");
    }

    #[test]
    fn decimal_text_is_parsed_exactly_or_rejected() {
        use DecimalError::*;
        check("0", Ok(0));
        check("1", Ok(SCALE));
        check("30000.95999999", Ok(3_000_095_999_999));
        check("0.00000001", Ok(1));
        check("50000.0", Ok(50_000 * SCALE));
        check("0.010000000000", Ok(1_000_000));
        check("00012.5", Ok(1_250_000_000));
        check("92233720368.54775807", Ok(i64::MAX as u64));
        check("92233720368.54775808", Err(TooLarge));
        check("99999999999999999999", Err(TooLarge));
        check("0.000000001", Err(TooPrecise));
        for text in ["", ".", "1.", ".5", "1e-05", "-1", "+1", " 1", "1 ", "1.2.3", "1,5", "٣"] {
            check(text, Err(Malformed));
        }
        check("000000000000000000001", Err(Malformed));
        check("1.000000000000000000000", Err(Malformed));
    }

    #[test]
    fn what_is_printed_is_parsed_back() {
        for units in [0, 1, 99_999_999, SCALE, 123_456_789_012, i64::MAX as u64] {
            assert_eq!(Price::parse(&Price(units).to_string()), Ok(Price(units)));
        }
        assert_eq!(Amount(-150_000_000).to_string(), "-1.50000000");
    }

    #[test]
    fn a_notional_is_the_quotient_on_both_sides_of_every_power_of_two() {
        let around = (0..63).flat_map(|bits| [(1 << bits) - 1, 1 << bits, (1 << bits) + 1]);
        let numbers: alloc::vec::Vec<u64> = around.chain([SCALE - 1, SCALE, 390_625]).collect();
        for (&price, &quantity) in numbers.iter().flat_map(|a| numbers.iter().map(move |b| (a, b)))
        {
            let expected = i128::from(price) * i128::from(quantity) / i128::from(SCALE);
            assert_eq!(
                notional(Price(price), Quantity(quantity)).0,
                expected,
                "{price} {quantity}"
            );
        }
    }

    #[test]
    fn notional_is_rounded_down() {
        assert_eq!(notional(Price(3), Quantity(SCALE / 2)), Amount(1));
        assert_eq!(notional(Price(SCALE), Quantity(SCALE)), Amount(i128::from(SCALE)));
        let huge = notional(Price::MAX, Quantity::MAX);
        assert_eq!(huge.0, (i64::MAX as i128) * (i64::MAX as i128) / i128::from(SCALE));
    }
}
