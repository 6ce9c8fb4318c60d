//! A venue's numbers as the exchange's, where so many of its units are one of ours. Nothing is rounded.

use protocol::{Price, Quantity};

/// Decimal places of the exchange.
const PLACES: u32 = 8;

/// The price of a bundle, from a count of 10^-`scale`; none: it is too fine or too large.
pub fn price(count: u128, scale: u8, bundle: u64) -> Option<Price> {
    shifted(count, scale.into(), PLACES + bundle.checked_ilog10()?)
        .map(Price)
        .filter(|it| it.is_valid())
}

/// A quantity in bundles, from a count of 10^-`scale`; none: it is too fine or too large.
pub fn quantity(count: u128, scale: u8, bundle: u64) -> Option<Quantity> {
    let places = u32::from(scale) + bundle.checked_ilog10()?;
    shifted(count, places, PLACES).map(Quantity).filter(|it| it.is_valid())
}

fn shifted(count: u128, from: u32, to: u32) -> Option<u64> {
    let factor = 10_u128.checked_pow(from.abs_diff(to))?;
    let count = match to >= from {
        true => count.checked_mul(factor)?,
        false => count.is_multiple_of(factor).then(|| count / factor)?,
    };
    count.try_into().ok()
}
