//! The volume-weighted average price over the last minutes of log time (docs/internals/rules.md §9).

use alloc::collections::VecDeque;
use protocol::instrument::AVERAGE_MINUTES_MAX;
use protocol::{Amount, Price, Quantity, SCALE, Stamp};

/// Sums of the trades of one minute.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MinuteSum {
    /// Minutes since 1970.
    pub(crate) minute: u64,
    pub(crate) quote: Amount,
    pub(crate) quantity: Amount,
}

/// **Invariants:** minutes strictly increase, and all are less than `AVERAGE_MINUTES_MAX` before the last.
#[derive(Debug, Default)]
pub(crate) struct Average {
    pub(crate) minutes: VecDeque<MinuteSum>,
}

impl Average {
    #[inline]
    pub(crate) fn add(&mut self, now: Stamp, quantity: Quantity, quote: Amount) {
        let minute = now.minute();
        match self.minutes.back_mut() {
            Some(last) if last.minute == minute => {
                last.quote += quote;
                last.quantity += quantity.into();
            }
            last => {
                assert!(last.is_none_or(|last| last.minute < minute), "minutes run backwards");
                let oldest = (minute + 1).saturating_sub(u64::from(AVERAGE_MINUTES_MAX));
                while self.minutes.front().is_some_and(|first| first.minute < oldest) {
                    self.minutes.pop_front();
                }
                self.minutes.push_back(MinuteSum { minute, quote, quantity: quantity.into() });
            }
        }
    }

    /// Returns the average over the minutes `now − minutes + 1 … now`, or `None` if they have no trade.
    pub(crate) fn over(&self, minutes: u32, now: Stamp) -> Option<Price> {
        let first = (now.minute() + 1).saturating_sub(u64::from(minutes));
        let recent = self.minutes.iter().rev().take_while(|sum| sum.minute >= first);
        let (quote, quantity) = recent.fold((0u128, 0u128), |(quote, quantity), sum| {
            (quote + sum.quote.0.unsigned_abs(), quantity + sum.quantity.0.unsigned_abs())
        });
        if quantity == 0 {
            return None;
        }
        let scale = u128::from(SCALE);
        let price = match quote.checked_mul(scale) {
            Some(scaled) => scaled / quantity,
            // The same result without overflowing 128 bits.
            None => quote / quantity * scale + quote % quantity * scale / quantity,
        };
        Some(Price(u64::try_from(price).unwrap_or(u64::MAX).min(Price::MAX.0)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_average_is_cut_alike_whether_the_scaled_sum_fits_128_bits_or_not() {
        for twos in [0, 90] {
            let (quote, quantity) = (Amount(5_120 << twos), Amount(3 << twos));
            let average = Average { minutes: [MinuteSum { minute: 0, quote, quantity }].into() };
            assert_eq!(average.over(1, Stamp(0)), Some(Price(170_666_666_666)), "{twos}");
        }
    }
}
