//! Formatting of sides, decimal numbers and rates.

pub(super) use protocol::number::decimal as short;
use protocol::{Price, Side};

pub(super) fn word(side: Side) -> &'static str {
    match side {
        Side::Buy => "buy",
        Side::Sell => "sell",
    }
}

pub(super) fn units(units: u64) -> String {
    short(Price(units))
}

pub(super) fn rate(rate: u32) -> String {
    units(rate.into())
}
