//! Formatting of words, decimal numbers and rates.

use protocol::Price;
pub(super) use protocol::number::decimal as short;
use std::fmt::{self, Display, Write};

pub(super) fn lower(word: impl Display) -> String {
    word.to_string().to_ascii_lowercase()
}

/// Writes the label and the number, or nothing if the number is 0.
pub(super) fn write_nonzero<N: Default + PartialEq + Display>(
    label: &str,
    number: N,
    out: &mut impl Write,
) -> fmt::Result {
    if number == N::default() { Ok(()) } else { write!(out, "{label}{}", short(number)) }
}

pub(super) fn units(units: u64) -> String {
    short(Price(units))
}

pub(super) fn rate(rate: u32) -> String {
    units(rate.into())
}
