//! The readings that a table's header proposes, or that the user states. `confirmation` checks them against the rows.

use std::cmp::Reverse;

use super::book_table::{is_list, numbered_levels};
use super::columns::Columns;
use super::description::{flag, unused};
use super::header::Header;
use super::headerless::{assumed_header, book_header, entry_header};
use super::layout::{Column, Layout, Publisher, title};
use super::number::is_number;
use super::records::{shown, time_in};
use super::statement::{TableStatement, position};
use super::vocabulary::{is_one_of, roles};

/// The values of `--table` that apply to the path of a file, each with its index.
pub(super) type Statements<'a> = [(usize, &'a TableStatement)];

pub(super) enum Proposal {
    /// At least one.
    Readings(Vec<Columns>),
    /// The header has most columns of a kind. The message names the others.
    Incomplete(String),
    None,
}

/// What a file holds. `F` says how its rows are stored.
pub(super) enum Detection<F> {
    /// The proposed readings, for each symbol that has columns of its own.
    Tables(F, Vec<Vec<Columns>>),
    /// A table that cannot be played, and why.
    Rejected(String),
    /// With advice if it is a table, for the case that no other reader knows the file.
    Unknown(Option<Advice>),
}

/// The message for a file that proposes no kind.
#[derive(Default)]
pub(super) struct Advice {
    pub(super) cause: String,
    pub(super) suggestion: Option<Box<Columns>>,
    /// Why a given `--table` was not used.
    pub(super) misfit: String,
}

impl Advice {
    pub(super) fn text(self) -> String {
        let Advice { cause, suggestion, misfit } = self;
        let Some(reading) = suggestion else { return cause };
        format!(
            "{cause}. Check and state its kind (candles, trades, quotes, books or levels) and its columns: {}{misfit}",
            flag(&reading)
        )
    }
}

/// `row` is the first row; it is empty if there is none.
pub(super) fn propose(header: &Header, row: &[&[u8]], statements: &Statements) -> Proposal {
    if let Some(first) = header.first_numbered() {
        return propose(&assumed_header(row, first), row, statements);
    }
    let stated =
        statements.iter().flat_map(|(index, statement)| stated(statement, *index, header, row));
    let mut readings = Vec::from_iter(stated);
    let is_stated = !readings.is_empty();
    if !is_stated {
        if header.roles().next().is_none() {
            return Proposal::None;
        }
        readings.extend(Layout::PROPOSED.map(|layout| Columns::find(layout, header, row)));
        readings.retain(|reading| is_meant(reading, header));
    }
    if readings.iter().any(is_complete) {
        readings.retain(is_complete);
        return Proposal::Readings(readings);
    }
    if let Err(cause) = numbered_levels(header) {
        let flag = flag(&Columns::find(Layout::BookSnapshots, header, row));
        return Proposal::Incomplete(format!(
            "{cause}. State the columns of each level, as in {flag}"
        ));
    }
    let found = |reading: &Columns| reading.layout.required().len() + 1 - reading.missing().len();
    let nearest = readings
        .into_iter()
        .min_by_key(|reading| (Reverse(found(reading)), reading.missing().len()));
    match nearest {
        Some(nearest) if is_stated || found(&nearest) >= 2 => {
            Proposal::Incomplete(incomplete(nearest, row) + &misfit(header, row, statements))
        }
        _ => Proposal::None,
    }
}

fn is_complete(reading: &Columns) -> bool {
    reading.missing().is_empty()
}

/// Whether a layout can be meant by a header that nobody has explained.
fn is_meant(reading: &Columns, header: &Header) -> bool {
    match reading.layout {
        Layout::Tickers => reading.publisher == Publisher::Tardis && is_complete(reading),
        Layout::Bands => reading.publisher == Publisher::Binance && is_complete(reading),
        Layout::BookChanges => reading.has(Column::IsSnapshot),
        // Candles that lack a column are neither trades nor funding rates.
        Layout::Trades | Layout::Levels => header.named("open|high|low|is_snapshot").is_none(),
        Layout::FundingRates => header.named("open|high|low|close").is_none(),
        _ => true,
    }
}

/// The readings of a statement. There are none if it is meant for another table.
fn stated(
    statement: &TableStatement,
    index: usize,
    header: &Header,
    row: &[&[u8]],
) -> Vec<Columns> {
    let position = |column: &String| position(column, header, row.len());
    if statement.columns().any(|column| position(column).is_none()) {
        return Vec::new();
    }
    let dismissed = Vec::from_iter(statement.ignored.iter().filter_map(position));
    let mut explained = header.clone();
    dismissed.iter().for_each(|position| explained.hide(*position));
    for (role, column) in &statement.roles {
        explained.state(*role, position(column));
    }
    let layouts = Layout::PROPOSED.into_iter().filter(|layout| layout.kind() == statement.kind);
    let mut readings = Vec::from_iter(layouts.map(|layout| Columns::find(layout, &explained, row)));
    for reading in &mut readings {
        reading.statement = Some(index);
        reading.buy = statement.buy.clone().map(String::into_bytes);
        reading.dismissed.clone_from(&dismissed);
    }
    // Of two layouts of a kind, only that which reads the stated columns is meant.
    let reads_all = |reading: &Columns| {
        let mut positions = statement.roles.iter().filter_map(|(_, column)| position(column));
        positions.all(|position| reading.used().any(|used| used == position))
    };
    if readings.iter().any(reads_all) {
        readings.retain(reads_all);
    }
    if statement.roles.is_empty() {
        readings.retain(is_complete);
    }
    readings
}

/// Names the columns that a reading lacks.
fn incomplete(mut reading: Columns, row: &[&[u8]]) -> String {
    let missing = Vec::from_iter(reading.missing().into_iter().map(Column::as_str)).join("`, `");
    let kind = title(Publisher::Unknown, reading.layout);
    let adjusted_close =
        reading.position(Column::AdjustedClose).filter(|_| !reading.has(Column::Close));
    if adjusted_close.is_some() {
        reading.set(Column::AdjustedClose, None);
    }
    let others = unused(&reading);
    if adjusted_close.is_some() {
        reading.set(Column::Close, adjusted_close);
    }
    fill(&mut reading, row);
    format!(
        "the header has no column `{missing}`, which {kind} need (other columns: {others}). Add what is missing, \
         or check and state the columns: {}",
        flag(&reading)
    )
}

/// Completes a suggestion with the unused columns, if just as many have a fitting value as are missing.
fn fill(reading: &mut Columns, row: &[&[u8]]) {
    let cell = |position: usize| row.get(position).copied().unwrap_or_default();
    let (times, mut numbers): (Vec<usize>, _) =
        reading.unused().into_iter().partition(|position| time_in(cell(*position)).is_some());
    if let ([time], false) = (times.as_slice(), reading.has(Column::Time)) {
        reading.set(Column::Time, Some(*time));
    }
    // A name that the vocabulary knows has another meaning, and an index of pandas has no name.
    let is_unknown = |name: &str| !reading.has_header || !name.is_empty() && roles(name).is_empty();
    numbers.retain(|at| is_number(cell(*at)) && is_unknown(&reading.names[*at]));
    let missing = reading.missing();
    if missing.len() == numbers.len() && reading.has(Column::Time) {
        for (column, position) in missing.into_iter().zip(numbers) {
            reading.set(column, Some(position));
        }
    }
}

/// Says why a `--table` was not used, if that is so.
fn misfit(header: &Header, row: &[&[u8]], statements: &Statements) -> String {
    let [(_, statement)] = statements else { return String::new() };
    let lacking = statement.columns().find(|column| position(column, header, row.len()).is_none());
    lacking.map_or(String::new(), |column| {
        format!(
            " (the given --table names `{}`, which is no column here)",
            shown(column.as_bytes())
        )
    })
}

/// `None` unless the row has a time and numbers.
pub(super) fn advice(
    header: Option<&Header>,
    row: &[&[u8]],
    statements: &Statements,
) -> Option<Advice> {
    let has_time = row.iter().any(|cell| time_in(cell).is_some());
    if !has_time || row.iter().filter(|cell| is_number(cell) || is_list(cell)).count() < 2 {
        return None;
    }
    let assumed = assumed_header(row, 0);
    let first_reading = |header: &Header| match propose(header, row, &[]) {
        Proposal::Readings(readings) => readings.into_iter().next(),
        _ => None,
    };
    let similar = first_reading(&assumed).or_else(|| first_reading(&book_header(row)?));
    let hint = similar.as_ref().map_or(String::new(), |reading| {
        format!(", but its first row could be of {}", title(Publisher::Unknown, reading.layout))
    });
    let has_book_side = row.iter().any(|cell| is_one_of(cell, &["bid", "ask", "0"]));
    let layout = if row.iter().any(|cell| is_list(cell)) {
        Layout::NestedBooks
    } else if has_book_side {
        Layout::Levels
    } else {
        Layout::Trades
    };
    let mut reading = similar.unwrap_or_else(|| Columns::find(layout, &entry_header(row), row));
    let header = header.filter(|header| header.first_numbered().is_none());
    if let Some(header) = header {
        reading.names.clone_from(&header.written);
        reading.has_header = true;
    }
    let cause = if header.is_some() {
        "its header names no known kind of table"
    } else {
        "it has no header"
    };
    Some(Advice {
        cause: format!("{cause}{hint}"),
        suggestion: Some(Box::new(reading)),
        misfit: misfit(header.unwrap_or(&assumed), row, statements),
    })
}
