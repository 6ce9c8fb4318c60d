//! Amounts as the daily report writes them.

use pnl::text::exact;
use protocol::Amount;

use super::cell::OneLine;

pub(super) fn money(amount: Amount, asset: &str) -> String {
    format!("{} {}", exact(amount), OneLine(asset))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn money_is_grouped_and_ends_without_zeros() {
        for (units, expected) in [
            (0, "0"),
            (123_456_789_000_000_000, "1,234,567,890"),
            (150_000_000, "1.5"),
            (-99_999_999_950_000_000, "-999,999,999.5"),
            (1, "0.00000001"),
        ] {
            assert_eq!(exact(Amount(units)), expected);
        }
    }
}
