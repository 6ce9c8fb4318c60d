//! Parsers for the shape of a synthetic book, shared by its settings and its flags.

use protocol::Quantity;
use protocol::synthetic::BookShape;

pub(crate) const RATES: &str =
    "from 0% to 10%, as in 0.02%, or the same as a fraction, as in 0.0002";

/// Parses a percentage or a fraction to units of 10^-8.
pub fn rate(text: &str) -> Result<u32, String> {
    let rate = cli_support::rate::unsigned(text);
    rate.filter(|it| *it <= BookShape::RATE_MAX).ok_or_else(|| format!("expected a rate {RATES}"))
}

/// `auto` gives 0.
pub fn depth(text: &str) -> Result<Quantity, &'static str> {
    let given = Quantity::parse(text).ok().filter(|it| !it.is_zero() && it.is_valid());
    let depth = given.or((text == "auto").then_some(Quantity::ZERO));
    depth.ok_or("expected a quantity of the base asset above 0, or auto")
}
