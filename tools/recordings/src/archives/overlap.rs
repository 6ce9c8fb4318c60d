//! Tells whether two files for the same time are of one market. Other venues and futures have nearly the same
//! prices, so only the single rows show that.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, bail};
use cli_support::escaped::Escaped;

use super::source::Source;
use crate::adjustment::Adjust;
use crate::formats::row::{Event, Name, Topic, UNKNOWN_VENUE};
use crate::symbol::{Options, bare};

/// The most candles that are compared, and the fewest that decide. A download's last candle is often unfinished.
const COMPARED_MAX: u32 = 200;
const DIFFERENT_MIN: u32 = 3;
/// The files are of two markets if more than one in this many closes differ.
const DIFFERENT_PARTS: u32 = 4;
/// A price that was saved as a float of 32 bits is off by less than one part in this many.
const FLOAT_PARTS: u128 = 1_000_000;
/// The most trades or levels that are compared, and the fewest that decide.
const ENTRIES_MAX: usize = 5_000;
const ENTRIES_MIN: usize = 10;
/// Two recordings of one market share at least one in this many, even if they were sampled at other times.
const SHARED_PARTS: usize = 4;

/// Rejects a file that does not name its venue, if other files have its symbol at several venues.
pub(super) fn check_venues(sources: &[Source]) -> Result<()> {
    let names =
        || sources.iter().flat_map(|source| source.played_names().map(move |name| (source, name)));
    let mut venues = BTreeMap::<String, BTreeSet<&str>>::new();
    for (_, name) in names().filter(|(_, name)| name.venue != UNKNOWN_VENUE) {
        venues.entry(bare(&name.symbol)).or_default().insert(&name.venue);
    }
    for (source, name) in names().filter(|(_, name)| name.venue == UNKNOWN_VENUE) {
        let known = Vec::from_iter(venues.get(&bare(&name.symbol)).into_iter().flatten());
        if let [one, other, ..] = known.as_slice() {
            let [symbol, one, other] = [name.symbol.as_str(), one, other].map(Escaped);
            bail!(
                "{}: it does not name the venue of {symbol}, which can be {one} or {other}: add a column `venue`, \
                 or put it into a folder such as `venue={one}`",
                source.input
            );
        }
    }
    Ok(())
}

/// The index of a market among the names of a file.
fn index_of(source: &Source, wanted: &Name) -> Option<usize> {
    let same = source
        .names
        .iter()
        .position(|name| name.venue == wanted.venue && name.symbol == wanted.symbol);
    same.or_else(|| source.names.iter().position(|name| bare(&name.symbol) == bare(&wanted.symbol)))
}

/// Compares trades, quotes or books by the prices and sizes at the beginning of their common time.
pub(super) fn have_other_rows(
    sources: [&Source; 2],
    name: &Name,
    topic: Topic,
    options: &Options,
) -> bool {
    let spans = sources.map(|source| source.span(index_of(source, name)?));
    let [Some((one_from, one_to)), Some((other_from, other_to))] = spans else { return false };
    if !sources
        .iter()
        .any(|source| source.format.is_of_unknown_origin() && !source.format.is_candles())
    {
        return false;
    }
    let common = one_from.max(other_from)..=one_to.min(other_to);
    let [one, other] = sources.map(|source| {
        let index = index_of(source, name);
        let mut entries = BTreeSet::new();
        let Ok(mut rows) = source.rows(options) else { return entries };
        while entries.len() < ENTRIES_MAX
            && rows.advance().unwrap_or(false)
            && rows.row.time <= *common.end()
        {
            let row = &rows.row;
            if let Event::Trade { price, quantity, .. }
            | Event::Level { price, quantity, .. }
            | Event::Top { prices: [price, _], quantities: [quantity, _] } = row.event
                && Some(row.name) == index
                && row.event.topic() == topic
                && common.contains(&row.time)
            {
                entries.insert((price, quantity));
            }
        }
        entries
    });
    let fewer = one.len().min(other.len());
    fewer >= ENTRIES_MIN && one.intersection(&other).count() * SHARED_PARTS < fewer
}

/// Returns the times and the closes of a symbol, and the last decimal place of its prices. Damage ends the candles.
fn closes(
    source: &Source,
    name: &Name,
    options: &Options,
) -> Option<(impl Iterator<Item = (u64, u128)>, u128)> {
    source.format.interval()?;
    let name = index_of(source, name)?;
    let mut rows = source.rows(options).ok()?;
    let all = std::iter::from_fn(move || rows.advance().ok()?.then_some(rows.row));
    let closes = all.filter_map(move |row| match row.event {
        Event::Candle { prices: [.., close], .. } if row.name == name => Some((row.time, close)),
        _ => None,
    });
    Some((closes, source.surveys[name].prices.divisor))
}

/// Whether one file may have the prices of the other times a factor, as an earlier download of a stock does after a
/// dividend or a split. The adjustment then joins them.
pub(super) fn may_be_scaled(sources: [&Source; 2], options: &Options) -> bool {
    options.adjust != Adjust::Never
        && sources.iter().all(|source| source.format.has_action_columns())
}

pub(super) fn have_other_closes(sources: [&Source; 2], name: &Name, options: &Options) -> bool {
    let [Some((one, one_place)), Some((other, other_place))] =
        sources.map(|source| closes(source, name, options))
    else {
        return false;
    };
    // One file may be the other with fewer decimal places.
    let rounding = if one_place == other_place { 0 } else { one_place.max(other_place) };
    let mut one = one.peekable();
    let mut other = other.peekable();
    let may_be_scaled = may_be_scaled(sources, options);
    let mut first_closes = None;
    let mut compared = 0;
    let mut different = 0;
    while compared < COMPARED_MAX
        && let (Some(&(time, close)), Some(&(other_time, other_close))) = (one.peek(), other.peek())
    {
        let order = time.cmp(&other_time);
        if order == Ordering::Equal {
            compared += 1;
            let (first, other_first) = *first_closes.get_or_insert((close, other_close));
            let scaled = other_close.saturating_mul(first) / other_first;
            // Each of the four closes is rounded.
            let scaled_rounding = 4 * (one_place.max(other_place) + close / FLOAT_PARTS);
            let is_same = close.abs_diff(other_close) <= rounding + close / FLOAT_PARTS
                || (may_be_scaled && close.abs_diff(scaled) <= scaled_rounding);
            different += u32::from(!is_same);
        }
        one.next_if(|_| order.is_le());
        other.next_if(|_| order.is_ge());
    }
    different >= DIFFERENT_MIN && different * DIFFERENT_PARTS > compared
}
