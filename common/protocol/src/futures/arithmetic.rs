//! Signed products and quotients, cut toward 0.

use crate::number::{Amount, SCALE};
use crate::words::Side;

/// Returns `amount × factor`, where the factor is a price or a rate in units of 10^-8.
#[inline(always)]
pub fn scaled(amount: Amount, factor: u64) -> Amount {
    // As in `notional`: a 64-bit division is several times cheaper.
    const TWOS: u32 = SCALE.trailing_zeros();
    if let Ok(size) = u64::try_from(amount.0.unsigned_abs())
        && let Ok(shifted) = u64::try_from((u128::from(size) * u128::from(factor)) >> TWOS)
    {
        let result = (shifted / (SCALE >> TWOS)) as i64;
        return Amount(i128::from(if amount.0 < 0 { -result } else { result }));
    }
    Amount(mul_div(amount.0, factor.into(), SCALE.into()))
}

/// Returns `a × b / divisor`, with a product of 256 bits. A quotient beyond 128 bits saturates.
///
/// # Panics
/// If the divisor is 0.
pub fn mul_div(a: i128, b: i128, divisor: i128) -> i128 {
    let is_negative = (a < 0) ^ (b < 0) ^ (divisor < 0);
    let (a, b, divisor) = (a.unsigned_abs(), b.unsigned_abs(), divisor.unsigned_abs());
    let size = match a.checked_mul(b) {
        Some(product) => product / divisor,
        None => divide_wide(a.carrying_mul(b, 0), divisor),
    };
    let size = i128::try_from(size).unwrap_or(i128::MAX);
    if is_negative { -size } else { size }
}

/// Long division of a 256-bit number by a divisor of at most 2^127.
#[cold]
fn divide_wide((low, high): (u128, u128), divisor: u128) -> u128 {
    assert!(divisor != 0, "division by zero");
    if high >= divisor {
        return u128::MAX;
    }
    let (mut remainder, mut quotient) = (high, 0);
    for bit in (0..u128::BITS).rev() {
        remainder = remainder << 1 | low >> bit & 1;
        if remainder >= divisor {
            remainder -= divisor;
            quotient |= 1 << bit;
        }
    }
    quotient
}

/// Returns the amount for a buy, and its negative for a sell.
#[inline(always)]
pub fn signed(side: Side, amount: Amount) -> Amount {
    match side {
        Side::Buy => amount,
        Side::Sell => -amount,
    }
}

impl Amount {
    #[inline(always)]
    #[must_use]
    pub const fn abs(self) -> Amount {
        Amount(self.0.abs())
    }
}
