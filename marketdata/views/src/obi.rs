//! Order book imbalance (OBI): the exact excess of bid over ask quantity near the best prices.

use std::fmt;

/// The numbers of levels per side for which it is usually reported.
pub const OBI_LEVELS: [usize; 3] = [5, 10, 20];

/// Decimal places of a ratio.
pub const RATIO_DECIMALS: u32 = 12;

/// The ratio 1, in fixed point.
const ONE: u128 = 10u128.pow(RATIO_DECIMALS);

/// The total quantities of the best levels of both sides, at the scale of the book.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Imbalance {
    pub bids: u128,
    pub asks: u128,
}

impl Imbalance {
    /// `None` if the two totals add up to more than [`Imbalance::SUM_MAX`].
    pub fn new(bids: u128, asks: u128) -> Option<Imbalance> {
        Some(Imbalance { bids, asks }).filter(|it| it.total().is_some())
    }

    /// The maximum of both totals together. With one more decimal digit it still fits 128 bits.
    pub const SUM_MAX: u128 = u128::MAX / 20;

    fn total(&self) -> Option<u128> {
        self.bids.checked_add(self.asks).filter(|total| *total <= Imbalance::SUM_MAX)
    }

    /// Returns `(bids − asks) / (bids + asks)`, rounded half to even. `None` if both sides are empty, or if
    /// the totals are too large.
    pub fn ratio(&self) -> Option<Ratio> {
        let total = self.total().filter(|total| *total > 0)?;
        let mut rest = self.bids.abs_diff(self.asks);
        // Long division, because the product with 10^12 may overflow. The remainder stays below the total.
        let mut count = 0i64;
        if rest == total {
            (count, rest) = (ONE as i64, 0);
        } else {
            for _ in 0..RATIO_DECIMALS {
                rest *= 10;
                count = count * 10 + (rest / total) as i64;
                rest %= total;
            }
        }
        let is_up = match (rest * 2).cmp(&total) {
            std::cmp::Ordering::Less => false,
            std::cmp::Ordering::Equal => count % 2 == 1,
            std::cmp::Ordering::Greater => true,
        };
        count += i64::from(is_up);
        Some(Ratio(if self.bids < self.asks { -count } else { count }))
    }
}

/// A number between −1 and 1, in units of 10^-12.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ratio(pub i64);

impl fmt::Display for Ratio {
    /// With all 12 decimals: `-0.862284824200`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let one = ONE as u64;
        let (sign, count) = (if self.0 < 0 { "-" } else { "" }, self.0.unsigned_abs());
        write!(f, "{sign}{}.{:012}", count / one, count % one)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(bids: u128, asks: u128, expected: Option<&str>) {
        let ratio = |bids, asks| Imbalance { bids, asks }.ratio().map(|it| it.to_string());
        assert_eq!(ratio(bids, asks).as_deref(), expected, "{bids} {asks}");
        let opposite = expected.map(|it| match it.strip_prefix('-') {
            Some(it) => it.to_owned(),
            None if it.trim_matches(['0', '.']).is_empty() => it.to_owned(),
            None => format!("-{it}"),
        });
        assert_eq!(ratio(asks, bids), opposite, "{asks} {bids}");
    }

    #[test]
    fn a_ratio_has_twelve_decimals_rounded_half_to_even() {
        check(0, 0, None);
        check(1, 0, Some("1.000000000000"));
        check(7, 7, Some("0.000000000000"));
        check(2, 1, Some("0.333333333333"));
        check(5, 1, Some("0.666666666667"));
        // Rows of a recorded market.
        check(3_896_300_000_000, 2_917_860_000_000, Some("0.143589231835"));
        check(10_339_800, 139_822_300, Some("-0.862284824200"));
        // Exactly in the middle: 1, 3 and 5 halves of the last place.
        let total = 2 * ONE;
        for (difference, expected) in
            [(1, "0.000000000000"), (3, "0.000000000002"), (5, "0.000000000002")]
        {
            let double = 2 * total;
            check((double + 2 * difference) / 2, (double - 2 * difference) / 2, Some(expected));
        }
        check(ONE * 3 - 1, 1, Some("0.999999999999"));
        check(ONE * 4 - 1, 1, Some("1.000000000000"));
        check(ONE * 40 - 1, 1, Some("1.000000000000"));
    }

    /// The same by one division in 128 bits, where it fits.
    #[test]
    fn long_division_gives_what_one_division_gives() {
        let mut state = 7u64;
        let mut draw = || {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888);
            u128::from(state >> 11) % (1 << (state % 53))
        };
        for _ in 0..20_000 {
            let (bids, asks) = (draw(), draw());
            let total = bids + asks;
            let expected = (total > 0).then(|| {
                let scaled = bids.abs_diff(asks) * ONE;
                let (quotient, rest) = (scaled / total, scaled % total);
                let up = rest * 2 > total || (rest * 2 == total && quotient % 2 == 1);
                let count = quotient as i64 + i64::from(up);
                Ratio(if bids < asks { -count } else { count })
            });
            assert_eq!(Imbalance { bids, asks }.ratio(), expected, "{bids} {asks}");
        }
    }

    #[test]
    fn sums_take_the_best_levels_and_are_rejected_when_too_large() {
        assert_eq!(Imbalance::new(Imbalance::SUM_MAX, 1), None);
        let most = Imbalance::new(Imbalance::SUM_MAX - 1, 1).unwrap();
        assert_eq!(most.ratio(), Some(Ratio(ONE as i64)));
    }
}
