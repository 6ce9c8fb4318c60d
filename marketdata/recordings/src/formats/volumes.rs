//! Candles with two volumes whose names do not say which is in the base asset, such as `Volume BTC` and
//! `Volume USD`. The rows show it: the other one is that volume times the price.

use super::columns::Columns;
use super::layout::Column;
use super::number::{ONE, quantity};
use super::sample::Sample;
use super::vocabulary::{means, plain};

/// Sets both volumes, if most rows confirm them.
pub(super) fn find_pair(reading: &mut Columns, sample: &Sample) {
    let found = reading.position(Column::Volume);
    let is_volume = |position: &usize| {
        let name = plain(&reading.names[*position]);
        name.contains("volume") && !name.contains("buy") && !name.contains("sell")
    };
    let volumes = Vec::from_iter(found.into_iter().chain(reading.unexplained()).filter(is_volume));
    let (&[one, other, ..], Some(close)) = (volumes.as_slice(), reading.position(Column::Close))
    else {
        return;
    };
    if means(&reading.names[one], Column::Volume) {
        return;
    }
    let rows = Vec::from_iter(sample.rows([one, other, close]).filter_map(|cells| {
        let [one, other, close] =
            cells.map(|cell| quantity(cell, None).ok().filter(|number| *number > 0));
        Some([one?, other?, close?])
    }));
    let as_named = rows.iter().filter(|&&[one, other, close]| is_worth(one, close, other)).count();
    let swapped = rows.iter().filter(|&&[one, other, close]| is_swapped(one, close, other)).count();
    if as_named + swapped > rows.len() / 2 {
        let [base, quote] =
            if found.is_none() && swapped > as_named { [other, one] } else { [one, other] };
        reading.set(Column::Volume, Some(base));
        reading.set(Column::QuoteVolume, Some(quote));
    }
}

pub(super) fn is_swapped(base: u128, price: u128, quote: u128) -> bool {
    !is_worth(base, price, quote) && is_worth(quote, price, base)
}

/// The close of a volatile candle can be far from its mean price.
fn is_worth(base: u128, price: u128, quote: u128) -> bool {
    let value = base.saturating_mul(price) / ONE;
    quote > 0 && value.abs_diff(quote) <= value.min(quote) / 2
}
