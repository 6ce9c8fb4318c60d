//! Formatting of sides, decimal numbers and rates.

use protocol::{Price, Side};
use std::fmt;

pub(super) fn word(side: Side) -> &'static str {
    match side {
        Side::Buy => "buy",
        Side::Sell => "sell",
    }
}

/// A number without the zeros at its end.
pub(super) fn short(number: impl fmt::Display) -> String {
    let text = number.to_string();
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

pub(super) fn units(units: u64) -> String {
    short(Price(units))
}

pub(super) fn rate(rate: u32) -> String {
    units(rate.into())
}
