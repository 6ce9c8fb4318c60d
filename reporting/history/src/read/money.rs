//! Amounts as the daily report writes them.

use protocol::Amount;
use protocol::text::grouped;

use super::cell::OneLine;

/// An amount without trailing zeros.
pub(super) fn plain(amount: Amount) -> String {
    let text = Amount(amount.0.abs()).to_string();
    let sign = if amount.0 < 0 { "-" } else { "" };
    let (integer, fraction) = text.split_once('.').unwrap_or((&text, ""));
    match fraction.trim_end_matches('0') {
        "" => format!("{sign}{}", grouped(integer)),
        fraction => format!("{sign}{}.{fraction}", grouped(integer)),
    }
}

pub(super) fn money(amount: Amount, asset: &str) -> String {
    format!("{} {}", plain(amount), OneLine(asset))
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
            assert_eq!(plain(Amount(units)), expected);
        }
    }
}
