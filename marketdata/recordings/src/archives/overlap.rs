//! Tells whether two files of candles for the same time are of one market. Spot and futures have nearly the same prices,
//! so only the single candles show that.

use std::cmp::Ordering;

use super::source::Source;
use crate::formats::row::Event;
use crate::symbol::{Options, bare};

/// The most candles that are compared, and the fewest that decide. A download's last candle is often unfinished.
const COMPARED_MAX: u32 = 200;
const DIFFERENT_MIN: u32 = 3;
/// The files are of two markets if more than one in this many closes differ.
const DIFFERENT_PARTS: u32 = 4;
/// A price that was saved as a float of 32 bits is off by less than one part in this many.
const FLOAT_PARTS: u128 = 1_000_000;

/// Returns the times and the closes of a symbol, and the last decimal place of its prices. Damage ends the candles.
fn closes(
    source: &Source,
    symbol: &str,
    options: &Options,
) -> Option<(impl Iterator<Item = (u64, u128)>, u128)> {
    source.format.interval()?;
    let name = source.names.iter().position(|name| bare(&name.symbol) == bare(symbol))?;
    let mut rows = source.rows(options).ok()?;
    let all = std::iter::from_fn(move || rows.advance().ok()?.then_some(rows.row));
    let closes = all.filter_map(move |row| match row.event {
        Event::Candle { prices: [.., close], .. } if row.name == name => Some((row.time, close)),
        _ => None,
    });
    Some((closes, source.surveys[name].prices.divisor))
}

pub(super) fn have_other_closes(sources: [&Source; 2], symbol: &str, options: &Options) -> bool {
    let [Some((one, one_place)), Some((other, other_place))] =
        sources.map(|source| closes(source, symbol, options))
    else {
        return false;
    };
    // One file may be the other with fewer decimal places.
    let rounding = if one_place == other_place { 0 } else { one_place.max(other_place) };
    let mut one = one.peekable();
    let mut other = other.peekable();
    let mut compared = 0;
    let mut different = 0;
    while compared < COMPARED_MAX
        && let (Some(&(time, close)), Some(&(other_time, other_close))) = (one.peek(), other.peek())
    {
        let order = time.cmp(&other_time);
        if order == Ordering::Equal {
            compared += 1;
            different += u32::from(close.abs_diff(other_close) > rounding + close / FLOAT_PARTS);
        }
        one.next_if(|_| order.is_le());
        other.next_if(|_| order.is_ge());
    }
    different >= DIFFERENT_MIN && different * DIFFERENT_PARTS > compared
}
