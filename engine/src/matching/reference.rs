//! The reference price and the bands around prices (docs/internals/rules.md §5, 9 and 11;
//! price_range_execution_rules.md).

use alloc::collections::VecDeque;
use protocol::command::TradingRules;
use protocol::{MILLISECOND_NS, Price, SCALE, Side, Stamp};

/// The fixed-point scale of a bucket's count and sum.
const BUCKET_SCALE: u128 = 10_000;

/// Trades of one interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Bucket {
    /// Milliseconds since 1970.
    pub(crate) open: u64,
    /// The number of trades × 10^4.
    pub(crate) count: u64,
    /// Σ price × 10^4.
    pub(crate) sum: u128,
}

/// The moving average of trade prices.
///
/// **Invariants:** opening times increase and are multiples of the width.
#[derive(Debug, Default)]
pub(crate) struct Buckets {
    pub(crate) buckets: VecDeque<Bucket>,
}

impl Buckets {
    pub(crate) fn add(&mut self, rules: &TradingRules, now: Stamp, price: Price) {
        let (width, now) = (u64::from(rules.bucket_width_ms), now.0 / MILLISECOND_NS);
        if width == 0 {
            return;
        }
        let cutoff = cutoff(rules, now);
        while self.buckets.front().is_some_and(|bucket| bucket.open + width <= cutoff) {
            self.buckets.pop_front();
        }
        let open = now - now % width;
        assert!(self.buckets.back().is_none_or(|last| last.open <= open), "time runs backwards");
        if self.buckets.back().is_none_or(|last| last.open != open) {
            self.buckets.push_back(Bucket { open, count: 0, sum: 0 });
        }
        if let Some(last) = self.buckets.back_mut() {
            last.count += BUCKET_SCALE as u64;
            last.sum += u128::from(price.0) * BUCKET_SCALE;
        }
    }

    fn average(&self, rules: &TradingRules, now: Stamp) -> Option<Price> {
        let (width, now) = (u64::from(rules.bucket_width_ms), now.0 / MILLISECOND_NS);
        let cutoff = cutoff(rules, now);
        let (mut count, mut sum) = (0u128, 0u128);
        for bucket in &self.buckets {
            let inside = (bucket.open + width).saturating_sub(cutoff).min(width);
            let share = |total: u128| match inside == width {
                true => total,
                false => total * u128::from(inside) / u128::from(width),
            };
            count += share(u128::from(bucket.count));
            sum += share(bucket.sum);
        }
        let price = sum.checked_div(count)?;
        Some(Price(u64::try_from(price).unwrap_or(u64::MAX).min(Price::MAX.0)))
    }

    /// The reference price, if there is one.
    pub(crate) fn reference(&self, rules: &TradingRules, now: Stamp) -> Option<Price> {
        match rules.external_reference {
            Price::ZERO => self.average(rules, now),
            external => Some(external),
        }
    }
}

/// Returns the start of the averaging window, in milliseconds.
fn cutoff(rules: &TradingRules, now: u64) -> u64 {
    now.saturating_sub(u64::from(rules.bucket_width_ms) * u64::from(rules.bucket_count))
}

/// Returns `price × multiple`, rounded down and capped at `Price::MAX`. The multiple is in units of 10^-8.
pub(crate) fn times(price: Price, multiple: u64) -> Price {
    let product = u128::from(price.0) * u128::from(multiple) / u128::from(SCALE);
    Price(u64::try_from(product).unwrap_or(u64::MAX).min(Price::MAX.0))
}

/// Whether the price is above `middle × multiple`. A multiple of 0 means no limit.
pub(crate) fn is_above(price: Price, middle: Price, multiple: u64) -> bool {
    let bound = u128::from(middle.0) * u128::from(multiple);
    multiple != 0 && u128::from(price.0) * u128::from(SCALE) > bound
}

/// Whether the price is below `middle × multiple`. A multiple of 0 means no limit.
pub(crate) fn is_below(price: Price, middle: Price, multiple: u64) -> bool {
    let bound = u128::from(middle.0) * u128::from(multiple);
    multiple != 0 && u128::from(price.0) * u128::from(SCALE) < bound
}

/// Whether the price differs from `middle` by more than `band`, a fraction of it in units of 10^-8.
pub(crate) fn is_outside(price: Price, middle: Price, band: u64) -> bool {
    let distance = u128::from(price.0.abs_diff(middle.0)) * u128::from(SCALE);
    distance > u128::from(middle.0) * u128::from(band)
}

/// The prices that the daily price limit allows. By default these are all valid ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DailyRange {
    pub(crate) lowest: Price,
    pub(crate) highest: Price,
}

impl Default for DailyRange {
    fn default() -> DailyRange {
        DailyRange { lowest: Price(1), highest: Price::MAX }
    }
}

impl DailyRange {
    #[inline(always)]
    pub(crate) fn contains(&self, price: Price) -> bool {
        self.lowest <= price && price <= self.highest
    }
}

/// The price limits of a taker: the price range of its side, the volatility band, and the daily limit.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct PriceLimits {
    /// The reference price, and the multipliers for the upper and the lower limit.
    range: Option<(Price, u64, u64)>,
    /// The middle and the width of the volatility band.
    band: Option<(Price, u64)>,
    daily_range: DailyRange,
}

/// The limit that forbids a trade at a price.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LimitBreach {
    PriceRange,
    /// The price is outside the volatility band around `middle`, so trading must be interrupted.
    Volatility {
        middle: Price,
    },
}

impl PriceLimits {
    pub(crate) fn new(
        rules: &TradingRules,
        side: Side,
        reference: Option<Price>,
        middle: Option<Price>,
        daily_range: DailyRange,
    ) -> PriceLimits {
        let (up, down) = match side {
            Side::Buy => (rules.bid_limit_up, rules.bid_limit_down),
            Side::Sell => (rules.ask_limit_up, rules.ask_limit_down),
        };
        let band = middle.map(|middle| (middle, rules.volatility_band));
        PriceLimits {
            range: reference.map(|reference| (reference, up, down)),
            band: band.filter(|(_, width)| *width != 0),
            daily_range,
        }
    }

    pub(crate) fn breach(&self, price: Price) -> Option<LimitBreach> {
        if let Some((reference, up, down)) = self.range
            && (is_above(price, reference, up) || is_below(price, reference, down))
        {
            return Some(LimitBreach::PriceRange);
        }
        if !self.daily_range.contains(price) {
            return Some(LimitBreach::PriceRange);
        }
        let (middle, width) = self.band?;
        is_outside(price, middle, width).then_some(LimitBreach::Volatility { middle })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: u64) -> Stamp {
        Stamp(ms * MILLISECOND_NS)
    }

    #[test]
    fn a_bucket_that_straddles_the_cutoff_counts_in_part() {
        let rules =
            TradingRules { bucket_width_ms: 1_000, bucket_count: 2, ..TradingRules::default() };
        let mut buckets = Buckets::default();
        assert_eq!(buckets.reference(&rules, at(10_000)), None);
        buckets.add(&rules, at(10_000), Price(100));
        buckets.add(&rules, at(10_999), Price(300));
        buckets.add(&rules, at(11_500), Price(500));
        assert_eq!(buckets.reference(&rules, at(11_900)), Some(Price(300)));
        // Cutoff 10,500: half of the first bucket has expired: (200 + 500) / 2.
        assert_eq!(buckets.reference(&rules, at(12_500)), Some(Price(350)));
        assert_eq!(buckets.reference(&rules, at(13_000)), Some(Price(500)));
        assert_eq!(buckets.reference(&rules, at(14_000)), None);
        let external = TradingRules { external_reference: Price(7), ..rules };
        assert_eq!(buckets.reference(&external, at(14_000)), Some(Price(7)));
    }

    #[test]
    fn a_run_keeps_within_range_and_band() {
        let rules = TradingRules {
            bid_limit_up: 2 * SCALE,
            ask_limit_down: SCALE / 2,
            volatility_band: SCALE / 10,
            ..TradingRules::default()
        };
        let buyer =
            PriceLimits::new(&rules, Side::Buy, Some(Price(100)), None, DailyRange::default());
        assert_eq!(buyer.breach(Price(200)), None);
        assert_eq!(buyer.breach(Price(201)), Some(LimitBreach::PriceRange));
        assert_eq!(buyer.breach(Price(1)), None);
        let seller = PriceLimits::new(
            &rules,
            Side::Sell,
            Some(Price(100)),
            Some(Price(100)),
            DailyRange::default(),
        );
        assert_eq!(seller.breach(Price(49)), Some(LimitBreach::PriceRange));
        assert_eq!(seller.breach(Price(90)), None);
        let volatility = Some(LimitBreach::Volatility { middle: Price(100) });
        assert_eq!(seller.breach(Price(89)), volatility);
        assert_eq!(seller.breach(Price(111)), volatility);
    }
}
