//! Chooses the reading of a table that its first rows confirm, or says why there is none.

use super::columns::Columns;
use super::description::flag;
use super::divisions::{self, is_label};
use super::evidence;
use super::file_market::is_market_word;
use super::layout::{Column, Layout, Publisher};
use super::number::is_number;
use super::records::shown;
use super::sample::Sample;
use super::sides::{code, is_side};
use super::vocabulary::{is_one_of, means};
use super::{time_of_day, volumes};

/// The maximum number of columns that are tried as the side, or as the symbol.
const TRIED_MAX: usize = 8;

/// `has_symbol` says whether the path of the file names a symbol.
pub(super) fn choose(
    proposed: Vec<Columns>,
    sample: &Sample,
    has_symbol: bool,
) -> Result<Columns, String> {
    let checked = proposed.into_iter().map(|mut reading| {
        find_market(&mut reading, sample, has_symbol);
        time_of_day::complete(&mut reading, sample)?;
        Ok(check(reading, sample))
    });
    let mut readings = checked.collect::<Result<Vec<_>, String>>()?;
    // A table that was meant as a market must not become one of funding rates.
    if readings.len() > 1 {
        readings.retain(|reading| {
            reading.layout != Layout::FundingRates || reading.statement.is_some()
        });
    }
    let confirmed = Vec::from_iter(readings.iter().filter(|reading| reading.objection.is_none()));
    let stated = readings.iter().find(|reading| reading.statement.is_some());
    let doubted = || readings.iter().find(|reading| evidence::is_only_doubt(reading, sample));
    let Some(mut chosen) = confirmed.first().copied().or(stated).or_else(doubted).cloned() else {
        return Err(rejection(&readings, sample));
    };
    if let Some(cause) =
        evidence::unknown_sides(&chosen, sample).filter(|_| chosen.layout == Layout::Trades)
    {
        return Err(format!(
            "{cause}. Check and state the value of a buy with `buy=`: {}",
            flag(&with_likely_buy(&chosen, sample))
        ));
    }
    for other in readings.iter().filter(|other| other.layout.kind() != chosen.layout.kind()) {
        let kind = other.layout.kind();
        let has_same_prices = price_position(other) == price_position(&chosen);
        match &other.objection {
            None if has_same_prices => {
                return Err(format!(
                    "its rows fit both {} and {kind}: they have bids below asks, like a book, but at too few times \
                     to tell. State which it is: {} or {}",
                    chosen.layout.kind(),
                    flag(&chosen),
                    flag(other)
                ));
            }
            None => chosen.guesses.push(format!("the kind: other columns fit {}", flag(other))),
            Some(objection) if !other.layout.has_row_per_level() => {
                chosen.guesses.push(format!("not {kind}: {objection}"));
            }
            Some(_) => {}
        }
    }
    if !chosen.has_header && chosen.statement.is_none() {
        chosen.guesses.push("the order of the columns, because there is no header".to_owned());
    }
    if evidence::has_swapped_open(&chosen, sample) {
        let swapped = with_swapped_open(&chosen);
        if chosen.has_header || chosen.statement.is_some() {
            let flag = flag(&swapped);
            chosen.notes.push(format!("each candle closes near the open of the one before it, so open and close may be swapped: check {flag}"));
        } else {
            chosen = swapped;
        }
    }
    volumes::check(&mut chosen, sample);
    chosen.labels = labels(&chosen, sample);
    Ok(chosen)
}

/// Corrects a reading that was suggested for the first row alone. `None` unless the other rows confirm one.
pub(super) fn corrected(suggested: &Columns, sample: &Sample) -> Option<Columns> {
    let mut layouts = vec![suggested.layout];
    if matches!(suggested.layout, Layout::Trades | Layout::Levels) {
        layouts = vec![Layout::Trades, Layout::Levels];
    }
    layouts.into_iter().find_map(|layout| {
        let mut tried = suggested.clone();
        tried.layout = layout;
        time_of_day::complete(&mut tried, sample).ok()?;
        tried = check(tried, sample);
        if tried.objection.is_some() {
            tried = with_likely_buy(&tried, sample);
        }
        if evidence::has_swapped_open(&tried, sample) {
            tried = with_swapped_open(&tried);
        }
        evidence::against(&tried, sample).is_none().then_some(tried)
    })
}

fn with_swapped_open(reading: &Columns) -> Columns {
    let mut swapped = reading.clone();
    swapped.set(Column::Open, reading.position(Column::Close));
    swapped.set(Column::Close, reading.position(Column::Open));
    swapped
}

fn price_position(reading: &Columns) -> Option<usize> {
    reading.position(*reading.layout.required().first()?)
}

fn labels(reading: &Columns, sample: &Sample) -> Vec<usize> {
    let mut positions = reading.unexplained();
    positions.retain(|position| is_label(&reading.names[*position], sample.cells(*position)));
    positions
}

/// Completes a reading with what only the rows show, and sets the evidence against it.
fn check(mut reading: Columns, sample: &Sample) -> Columns {
    let needs_side = matches!(reading.layout, Layout::Trades | Layout::Levels);
    if needs_side && !reading.has(Column::Side) && !reading.has(Column::IsBuyerMaker) {
        // Other single letters are also codes of venues and of conditions.
        let is_word = |value: &&[u8]| value.len() > 1 && is_side(value);
        let has_sides = |position: &usize| {
            let values = sample.values(*position);
            let are_letters =
                values.len() == 2 && values.iter().all(|value| is_one_of(value, &["b", "s"]));
            are_letters || values.iter().any(is_word)
        };
        if let Some(position) = reading.unexplained().into_iter().find(has_sides) {
            reading.set(Column::Side, Some(position));
            let name = reading.reference(position);
            reading.guesses.push(format!("`{name}` is the side, by its values"));
        }
    }
    reading.objection = evidence::against(&reading, sample);
    if reading.layout == Layout::Levels && reading.objection.is_some() && reading.buy.is_none() {
        return with_coded_side(&reading, sample).unwrap_or(reading);
    }
    reading
}

/// Finds a column such as `type` with the values 0 and 1, of which one always has the lower prices.
fn with_coded_side(reading: &Columns, sample: &Sample) -> Option<Columns> {
    let named = reading.position(Column::Side);
    let positions = named.map_or_else(|| reading.unexplained(), |position| vec![position]);
    let two_valued = positions.into_iter().filter(|position| sample.values(*position).len() == 2);
    for position in two_valued.take(TRIED_MAX) {
        let values = sample.values(position);
        // Two coins or two venues also have a lower and a higher price.
        let is_code =
            |value: &&[u8]| is_one_of(code(value), &["0", "1", "2", "-1", "true", "false"]);
        let are_words = values.iter().all(|value| is_side(value));
        if named.is_none() && !are_words && !values.iter().all(is_code) {
            continue;
        }
        for value in values {
            let mut tried = reading.clone();
            tried.set(Column::Side, Some(position));
            tried.buy = (!are_words).then(|| value.to_vec());
            tried.objection = evidence::against(&tried, sample);
            if tried.objection.is_none() && evidence::has_depth(&tried, sample) {
                let name = tried.reference(position);
                tried.guesses.push(format!(
                    "`{name}` is the side, and the bids are those with the lower prices"
                ));
                return Some(tried);
            }
        }
    }
    None
}

fn find_market(reading: &mut Columns, sample: &Sample, has_symbol: bool) {
    for position in reading.unexplained() {
        let name = reading.names[position].clone();
        let values = sample.values(position);
        let is_symbol =
            |value: &&[u8]| value.len() > 1 && !is_number(value) && !is_market_word(&shown(value));
        let needs_symbol = !has_symbol && !reading.has(Column::Symbol);
        if needs_symbol
            && means(&name, Column::OtherSymbol)
            && values.first().is_some_and(is_symbol)
        {
            reading.set(Column::Symbol, Some(position));
        } else if means(&name, Column::Venue) && !reading.has(Column::Venue) {
            find_venue_of_candles(reading, sample, position);
        }
    }
    if let Some(venue) = reading.position(Column::Venue)
        && !reading.is_venue_stated
        && divisions::is_consolidated_tape(reading, sample, venue)
    {
        let name = reading.reference(venue);
        let apart = flag(reading);
        reading.notes.push(format!(
            "the codes in `{name}` are played as one market: {apart} keeps them apart"
        ));
        reading.join_venues();
    }
    // Each market has ids of its own, so they do not order the rows of several.
    let mut names = Column::MARKET.into_iter().filter_map(|column| reading.position(column));
    if reading.publisher == Publisher::Binance && names.any(|at| sample.values(at).len() > 1) {
        reading.set(Column::Id, None);
    }
}

/// Venues whose rows alternate are markets of their own. Otherwise one series may go on at another venue.
fn find_venue_of_candles(reading: &mut Columns, sample: &Sample, position: usize) {
    const TURNS_MIN: usize = 4;
    let mut turns = Vec::from_iter(sample.cells(position));
    turns.dedup();
    if let [venue] = turns.as_slice() {
        reading.venue = Some(shown(venue));
        let name = reading.reference(position);
        reading.guesses.push(format!("the venue is that of `{name}` in the first rows"));
    } else if turns.len() >= TURNS_MIN * sample.values(position).len().max(1) {
        reading.set(Column::Venue, Some(position));
    }
}

/// Names each proposed kind with the evidence against it.
fn rejection(readings: &[Columns], sample: &Sample) -> String {
    if let Some(message) =
        readings.iter().rev().find_map(|reading| fits_when_divided(reading, sample))
    {
        return message;
    }
    let mut evidence = Vec::new();
    let mut flags = Vec::new();
    for reading in readings {
        let objection = reading.objection.as_deref().unwrap_or_default();
        evidence.push(format!("Not {}: {objection}.", reading.layout.kind()));
        if !reading.layout.has_row_per_level() {
            flags.push(flag(&with_likely_buy(reading, sample)));
        } else if reading.has(Column::Side) && evidence::has_removals(reading, sample) {
            let mut changes = reading.clone();
            changes.layout = Layout::BookChanges;
            changes.set(Column::Level, None);
            flags.insert(0, flag(&changes));
        }
    }
    format!(
        "its rows fit no kind that its columns propose. {} If you know what it is, check and state it: {}",
        evidence.join(" "),
        flags.join(" or ")
    )
}

/// Suggests the value of the side that means a buy, if that is all that speaks against trades.
fn with_likely_buy(reading: &Columns, sample: &Sample) -> Columns {
    if evidence::against_trades(reading, sample, &sample.markets(reading)).is_some() {
        return reading.clone();
    }
    let values = reading.position(Column::Side).map(|position| sample.values(position));
    let tried = values.into_iter().flatten().map(|value| {
        let mut tried = reading.clone();
        tried.buy = Some(value.to_vec());
        tried
    });
    let fitting = tried.filter(|tried| evidence::against(tried, sample).is_none());
    let likely = fitting.min_by_key(|tried| evidence::cheaper_buys(tried, sample));
    likely.unwrap_or_else(|| reading.clone())
}

/// The rows of several markets may fit a kind only when they are taken apart.
fn fits_when_divided(reading: &Columns, sample: &Sample) -> Option<String> {
    labels(reading, sample).into_iter().take(TRIED_MAX).find_map(|position| {
        let values = sample.values(position);
        let values =
            *values.first_chunk().filter(|[first, _]| !is_number(first) && !is_side(first))?;
        let mut divided = reading.clone();
        divided.set(divisions::likely_role(reading, position, values[0]), Some(position));
        // Parts with a row or two would pass any check.
        let has_enough = sample.markets(&divided).iter().all(|rows| rows.len() > TRIED_MAX);
        let fits = has_enough && check(divided, sample).objection.is_none();
        fits.then(|| divisions::message(reading, position, values, "fit a kind only one by one"))
    })
}
