//! The forms of decimals that only the JSON of futures has.

use gateway_core::exchange_info::shape::decimal_text;
use gateway_core::json::Json;
use protocol::Amount;

/// Each value is in units of 10^-8.
pub(crate) trait Fields {
    /// Writes a decimal string without trailing zeros.
    fn trimmed_field(&mut self, name: &str, units: impl Into<i128>);

    /// Writes a JSON number without trailing zeros.
    fn trimmed_number_field(&mut self, name: &str, units: impl Into<i128>);

    /// Writes a decimal string with eight places.
    fn rate_field(&mut self, name: &str, rate: impl Into<i128>);
}

impl Fields for Json {
    fn trimmed_field(&mut self, name: &str, units: impl Into<i128>) {
        self.text_field(name, &trimmed(units.into()));
    }

    fn trimmed_number_field(&mut self, name: &str, units: impl Into<i128>) {
        self.raw_field(name, &trimmed(units.into()));
    }

    fn rate_field(&mut self, name: &str, rate: impl Into<i128>) {
        self.decimal_field(name, Amount(rate.into()));
    }
}

/// Formats units of 10^-8 without trailing zeros.
pub(crate) fn trimmed(units: i128) -> String {
    let sign = if units < 0 { "-" } else { "" };
    format!("{sign}{}", decimal_text(units.unsigned_abs()))
}
