//! Writers of JSON fields that are not inlined. Futures responses have hundreds of fields, and the inlined writers
//! of [`Json`] would make the binary much larger.

use gateway_core::exchange_info::shape::decimal_text;
use gateway_core::json::{Decimal, Json, TimeUnit};
use protocol::{Amount, Stamp};

pub(crate) trait Fields {
    fn word(&mut self, name: &str, text: &str);
    /// A decimal string with eight places.
    fn amount(&mut self, name: &str, value: impl Decimal);
    /// A decimal string of units of 10^-8, without trailing zeros.
    fn trimmed(&mut self, name: &str, units: impl Into<i128>);
    /// A JSON number of units of 10^-8.
    fn fraction(&mut self, name: &str, units: impl Into<i128>);
    fn count(&mut self, name: &str, value: impl Into<i128>);
    fn flag(&mut self, name: &str, value: bool);
    fn stamp(&mut self, name: &str, stamp: Stamp);

    /// A rate in units of 10^-8, as a decimal string with eight places.
    fn rate(&mut self, name: &str, rate: impl Into<i128>) {
        self.amount(name, Amount(rate.into()));
    }
}

impl Fields for Json {
    #[inline(never)]
    fn word(&mut self, name: &str, text: &str) {
        self.text_field(name, text);
    }

    #[inline(never)]
    fn amount(&mut self, name: &str, value: impl Decimal) {
        self.decimal_field(name, value);
    }

    fn trimmed(&mut self, name: &str, units: impl Into<i128>) {
        self.word(name, &trimmed(units.into()));
    }

    #[inline(never)]
    fn fraction(&mut self, name: &str, units: impl Into<i128>) {
        self.raw_field(name, &trimmed(units.into()));
    }

    #[inline(never)]
    fn count(&mut self, name: &str, value: impl Into<i128>) {
        self.number_field(name, value);
    }

    #[inline(never)]
    fn flag(&mut self, name: &str, value: bool) {
        self.flag_field(name, value);
    }

    #[inline(never)]
    fn stamp(&mut self, name: &str, stamp: Stamp) {
        self.time_field(name, stamp);
    }
}

/// Formats units of 10^-8 without trailing zeros.
pub(crate) fn trimmed(units: i128) -> String {
    let sign = if units < 0 { "-" } else { "" };
    format!("{sign}{}", decimal_text(units.unsigned_abs()))
}

/// Encodes a list with one object for each item.
pub(crate) fn list<T>(
    unit: TimeUnit,
    items: impl IntoIterator<Item = T>,
    mut write: impl FnMut(&mut Json, T),
) -> String {
    Json::list(unit, |json| {
        for item in items {
            json.object(|json| write(json, item));
        }
    })
}
