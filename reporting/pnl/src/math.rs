//! Integer arithmetic for values and ratios.

use std::fmt;

use protocol::{Amount, SCALE, Stamp};
use rkyv::{Archive, Deserialize, Serialize};

/// Results saturate here, so that sums of many of them cannot overflow. It is 10^22 whole units.
pub(crate) const LIMIT: i128 = 10i128.pow(30);
pub(crate) const UNIT: i128 = SCALE as i128;

/// A fraction in units of 10^-8, rounded toward zero.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Archive, Serialize, Deserialize,
)]
pub struct Ratio(pub i128);

impl Ratio {
    /// How far a price is from the first one, as a share of that.
    pub fn distance(first: u64, other: u64) -> Option<Ratio> {
        Ratio::of(first.abs_diff(other).into(), first.into())
    }

    /// `None` unless `whole` is positive.
    pub fn of(part: i128, whole: i128) -> Option<Ratio> {
        (whole > 0).then(|| Ratio(mul_div(part, UNIT, whole)))
    }
}

impl fmt::Display for Ratio {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Amount(self.0).fmt(f)
    }
}

/// Returns `a × b / divisor`, rounded toward zero and limited to ±10^30. The product may exceed 128 bits. A
/// divisor that is not positive gives 0.
pub fn mul_div(a: i128, b: i128, divisor: i128) -> i128 {
    if divisor <= 0 {
        return 0;
    }
    protocol::futures::mul_div(a, b, divisor).clamp(-LIMIT, LIMIT)
}

/// The mean of an earlier and a later time, each with its weight.
pub(crate) fn mean_time((earlier, held): (Stamp, i128), (later, added): (Stamp, i128)) -> Stamp {
    let span = later.0.saturating_sub(earlier.0);
    Stamp(later.0 - mul_div(span.into(), held.max(0), held.max(0) + added.max(1)) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn products_beyond_128_bits_are_divided_exactly() {
        let large = 10i128.pow(29) + 7;
        assert_eq!(mul_div(large, large, large), large);
        assert_eq!(mul_div(-large, 10i128.pow(20), 3 * 10i128.pow(20)), -(large / 3));
        assert_eq!(mul_div(i128::MAX, i128::MIN, 1), -LIMIT);
        assert_eq!((mul_div(7, 3, 2), mul_div(-7, 3, 2), mul_div(7, 3, 0)), (10, -10, 0));
    }
}
