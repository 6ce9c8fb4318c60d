//! Percentages of times, prices and quantities.

pub(super) const WHOLE: u64 = 100;

#[derive(Debug, Clone, Copy)]
pub(super) struct Percent(pub(super) u64);

impl Percent {
    /// Rounded down.
    pub(super) fn of(self, value: u64) -> u64 {
        u64::try_from(self.of_units(value.into())).unwrap_or(u64::MAX)
    }

    pub(super) fn of_units(self, value: i128) -> i128 {
        value * i128::from(self.0) / i128::from(WHOLE)
    }

    /// Whether `part` is at least this share of `whole`, without rounding.
    pub(super) fn is_reached(self, part: u128, whole: u128) -> bool {
        part * u128::from(WHOLE) >= whole * u128::from(self.0)
    }
}
