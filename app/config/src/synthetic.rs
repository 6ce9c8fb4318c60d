//! Parsers for the shape of a synthetic book, shared by its settings and its flags.

use protocol::synthetic::BookShape;
use protocol::{Price, Quantity};

pub(crate) const RATES: &str =
    "from 0% to 10%, as in 0.02%, or the same as a fraction, as in 0.0002";

/// Parses a percentage or a fraction to units of 10^-8.
pub fn rate(text: &str) -> Result<u32, String> {
    let (number, divisor) = text.strip_suffix('%').map_or((text, 1), |it| (it.trim_end(), 100));
    let units = Price::parse(number).ok().filter(|it| it.0.is_multiple_of(divisor));
    let rate = units.and_then(|it| u32::try_from(it.0 / divisor).ok());
    rate.filter(|it| *it <= BookShape::RATE_MAX).ok_or_else(|| format!("expected a rate {RATES}"))
}

/// `auto` gives 0.
pub fn depth(text: &str) -> Result<Quantity, &'static str> {
    let given = Quantity::parse(text).ok().filter(|it| !it.is_zero() && it.is_valid());
    let depth = given.or((text == "auto").then_some(Quantity::ZERO));
    depth.ok_or("expected a quantity of the base asset above 0, or auto")
}
