//! The formats of market data files, each read as [rows](row::Row) in the venue's own units.
//!
//! Most are tables. `container` reads CSV, JSON, Parquet and Feather as rows of text cells, `proposal` finds
//! the kinds that the header allows, `confirmation` checks them against the rows, `conventions` infers how numbers
//! and times are written, `table` parses the cells, and `events` converts a row to events.

mod action_columns;
mod bad_rows;
mod book_table;
mod columns;
mod confirmation;
mod container;
mod conventions;
mod delimited;
mod description;
mod divisions;
mod events;
mod evidence;
mod feather;
mod file_market;
mod header;
mod headerless;
mod hftbacktest;
mod json;
mod layout;
mod names;
mod npy;
pub(crate) mod number;
mod parquet_file;
mod proposal;
mod records;
pub(crate) mod row;
mod sample;
mod short_dates;
mod sides;
pub(crate) mod statement;
mod table;
mod time_of_day;
mod typed;
mod vocabulary;
mod volumes;
mod yahoo;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use protocol::DAY_NS;

use crate::corporate_actions::FileDays;
use crate::input::Input;
use crate::interval::Interval;
use crate::symbol::{
    Options, any_ticker_in_name, coin_in_name, first_word_of_name, in_folders, in_name,
    ticker_in_name,
};
pub(crate) use bad_rows::BAD_ROW;
use bad_rows::WithoutBadRows;
use columns::Columns;
use container::Container;
use events::TableReader;
use layout::{Column, Layout, Publisher};
use names::Names;
use proposal::{Advice, Detection};
use row::{Name, Reader};
use sample::Sample;
use table::{Conventions, Shape, Table};

#[derive(Clone)]
pub(crate) enum Format {
    Table(Box<Shape>),
    Array,
}

/// The result of looking at a file.
pub(crate) enum Recognition {
    /// A table with columns for several symbols has one format for each.
    Formats(Vec<Format>),
    /// A table that cannot be played, and why.
    Rejected(String),
    /// With advice if it is a table, for the case that no other reader knows the file.
    Unknown(Option<String>),
}

/// The kinds of files that have data of a futures contract, but neither trades nor a book. Of two that cover the
/// same data, the earlier one is played.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ContractData {
    Tickers,
    MarkCandles,
    FundingRates,
}

impl Format {
    /// `None` unless the columns show such data. Candles of mark prices look like any others.
    pub(crate) fn contract_data(&self) -> Option<ContractData> {
        match self.kind()?.1 {
            Layout::Tickers => Some(ContractData::Tickers),
            Layout::FundingRates => Some(ContractData::FundingRates),
            _ => None,
        }
    }

    pub(crate) fn is_candles(&self) -> bool {
        matches!(self.kind(), Some((_, Layout::Candles)))
    }

    /// Reads candles as freqtrade's funding rates, which it stores as their open.
    pub(crate) fn read_open_as_funding_rate(&mut self) {
        if let Format::Table(shape) = self
            && let Some(open) = shape.columns.position(Column::Open)
        {
            shape.columns.layout = Layout::FundingRates;
            shape.columns.set(Column::FundingRate, Some(open));
        }
    }

    /// Detects the format of a file that begins with `head`.
    pub(crate) fn of(input: &Input, head: &[u8], options: &Options) -> Result<Recognition> {
        if head.starts_with(npy::MAGIC) {
            return Ok(Recognition::Formats(vec![Format::Array]));
        }
        let mut statements = Vec::from_iter(options.tables.iter().enumerate());
        statements.retain(|(_, statement)| input.to_string().contains(&statement.file));
        let (container, mut tables) = match Container::detect(input, head, &statements)? {
            Detection::Tables(container, tables) => (container, tables),
            Detection::Rejected(reason) => return Ok(Recognition::Rejected(reason)),
            Detection::Unknown(advice) => {
                return Ok(Recognition::Unknown(advice.map(|advice| checked(advice, input, head))));
            }
        };
        let first = &tables[0][0];
        let chosen = if is_documented(first) {
            Ok(vec![tables[0].swap_remove(0)])
        } else {
            let sample = Sample::read(&mut *container.open(input, first, &|_| true)?, first);
            let has_symbol = symbol_in_path(input, true).is_some();
            tables
                .into_iter()
                .map(|readings| confirmation::choose(readings, &sample, has_symbol))
                .collect()
        };
        let format = |columns| {
            let conventions = Conventions::default();
            Format::Table(Box::new(Shape { container: container.clone(), columns, conventions }))
        };
        Ok(match chosen {
            Ok(tables) => Recognition::Formats(tables.into_iter().map(format).collect()),
            Err(reason) => Recognition::Rejected(reason),
        })
    }

    /// Infers the conventions of a table. Call it once, before [`Format::open`].
    pub(crate) fn prepare(&mut self, input: &Input, options: &Options) -> Result<()> {
        let is_wanted = self.symbol(input, options)?.is_none_or(|it| options.wants(&it));
        match self {
            Format::Table(shape) if is_wanted => conventions::infer(input, shape, options),
            _ => Ok(()),
        }
    }

    pub(crate) fn open(&self, input: &Input, options: &Options) -> Result<Box<dyn Reader>> {
        let Format::Table(shape) = self else {
            let symbol = || self.symbol(input, options).map(Option::unwrap_or_default);
            return Ok(Box::new(hftbacktest::HftbacktestReader::open(input.stream()?, symbol)?));
        };
        let names = Names::new(input, &shape.columns, self.symbol(input, options)?, options);
        let reader = Box::new(TableReader::new(Table::open(input, Shape::clone(shape))?, names));
        // A change of a book builds on those before it, so none can be left out.
        let is_independent = self.is_candles()
            || matches!(
                shape.columns.layout,
                Layout::Trades | Layout::AggregateTrades | Layout::Quotes
            );
        if !is_independent || (options.from.is_none() && options.to.is_none()) {
            return Ok(reader);
        }
        Ok(row::filtered(reader, WithoutBadRows::new(options, self.interval())))
    }

    /// Adds the days of each symbol, if the file has a column about dividends or splits.
    pub(crate) fn read_days(
        &self,
        input: &Input,
        options: &Options,
        days: &mut BTreeMap<String, Vec<FileDays>>,
    ) -> Result<()> {
        let Some(shape) = self.shape().filter(|_| self.has_action_columns()) else { return Ok(()) };
        let names = Names::new(input, &shape.columns, self.symbol(input, options)?, options);
        action_columns::read(input, Table::open(input, shape.clone())?, names, days);
        Ok(())
    }

    /// Whether it has candles of more than a day under Yahoo's own header, or with the times of Kraken's weeks.
    pub(crate) fn has_vendor_weeks(&self) -> bool {
        let Some(Shape { columns, conventions, .. }) = self.shape() else { return false };
        conventions.interval.is_some_and(|interval| interval.0 > DAY_NS)
            && (yahoo::is_own_header(columns) || conventions.has_unix_weeks)
    }

    /// Whether it has candles, and does not say whether their time is their start or their end.
    pub(crate) fn lacks_close_times(&self) -> bool {
        let Some(Shape { columns, conventions, .. }) = self.shape() else { return false };
        let is_known = columns.has(Column::CloseTime)
            || columns.has(Column::RecordType)
            || conventions.has_last_moments;
        self.is_candles() && !is_known
    }

    pub(crate) fn has_action_columns(&self) -> bool {
        let Some(Shape { columns, .. }) = self.shape() else { return false };
        action_columns::COLUMNS.iter().any(|column| columns.has(*column))
    }

    /// The symbol of the whole file, or `None` if each row has its own.
    pub(crate) fn symbol(&self, input: &Input, options: &Options) -> Result<Option<String>> {
        let columns = self.shape().map(|it| &it.columns);
        if columns.is_some_and(|it| it.position(Column::Symbol).is_some()) {
            return Ok(None);
        }
        let in_header = columns.and_then(|it| it.symbol.clone());
        let found = in_header.or_else(|| symbol_in_path(input, self.is_of_unknown_origin()));
        // In an archive, the name of the whole would be that of all its files.
        let name = input.names().next().filter(|_| self.is_of_unknown_origin());
        if let Some(symbol) = found.or_else(|| any_ticker_in_name(name?)) {
            return Ok(Some(symbol));
        }
        let of_stock = name.filter(|_| options.are_stocks && self.is_candles());
        let given = options.only_symbol();
        given.or_else(|error| of_stock.and_then(first_word_of_name).ok_or(error)).map(Some)
    }

    /// The lines in which `market info` shows how a table is read. `guesses` are those of the caller.
    pub(crate) fn description(&self, options: &Options, mut guesses: Vec<String>) -> Vec<String> {
        let Some(Shape { columns, conventions, .. }) = self.shape() else { return Vec::new() };
        if conventions.is_utc_assumed {
            guesses.push("the times are in UTC".to_owned());
        }
        let is_given = options.interval.is_some()
            || columns.has(Column::CloseTime)
            || columns.has(Column::RecordType);
        if let Some(interval) = conventions.interval.filter(|_| !is_given) {
            guesses.push(if conventions.has_last_moments {
                format!("a candle ends at its time, and lasts {interval}")
            } else if interval.0 > DAY_NS {
                format!("a candle lasts {interval}")
            } else {
                format!("a candle begins at its time, and lasts {interval}")
            });
        }
        if !columns.has(Column::Symbol) && columns.symbol.is_none() && options.symbols.is_empty() {
            guesses.push("the symbol, from the path".to_owned());
        }
        description::lines(columns, &guesses)
    }

    /// The `--table` that states how it is read.
    pub(crate) fn flag(&self) -> Option<String> {
        self.shape().map(|shape| description::flag(&shape.columns))
    }

    /// The index of the `--table` that it follows.
    pub(crate) fn statement(&self) -> Option<usize> {
        self.shape()?.columns.statement
    }

    /// What may be misread, as sentences for a report.
    pub(crate) fn warnings(&self, input: &Input) -> Vec<String> {
        let Some(Shape { columns, .. }) = self.shape() else { return Vec::new() };
        let source = if columns.statement.is_some() { "--table states" } else { "its header says" };
        let of_kind = columns.objection.iter().map(|objection| {
            format!("{input} is played as {}, as {source}, but {objection}.", self.name())
        });
        of_kind
            .chain(columns.warnings.iter().map(|warning| format!("{input}: {warning}.")))
            .collect()
    }

    /// What was decided without the user. `names` are the markets of the rows.
    pub(crate) fn notes(&self, names: &[Name]) -> Vec<String> {
        let Some(Shape { columns, .. }) = self.shape() else { return Vec::new() };
        let mut notes = columns.notes.clone();
        let symbols = BTreeSet::from_iter(names.iter().map(|name| (&name.symbol, &name.market)));
        if symbols.len() < names.len() && !columns.is_venue_stated {
            let mut joined = columns.clone();
            joined.join_venues();
            notes.push(format!(
                "each venue is played as a symbol of its own: {} joins them",
                description::flag(&joined)
            ));
        }
        if names.iter().any(|name| name.market == "swap") {
            notes.push("OKX gives the sizes of a swap in contracts: each is played as one unit of the base asset".to_owned());
        }
        notes
    }

    pub(crate) fn has_row_per_level(&self) -> bool {
        self.kind().is_some_and(|(_, layout)| layout.has_row_per_level())
    }

    fn shape(&self) -> Option<&Shape> {
        if let Format::Table(shape) = self { Some(shape) } else { None }
    }

    fn kind(&self) -> Option<(Publisher, Layout)> {
        self.shape().map(|it| (it.columns.publisher, it.columns.layout))
    }

    pub(crate) fn name(&self) -> String {
        let name = self
            .kind()
            .map_or("hftbacktest events", |(publisher, layout)| layout::title(publisher, layout));
        self.interval().map_or(name.to_owned(), |interval| format!("{name}, interval {interval}"))
    }

    /// Returns the unit of a row number in error messages, such as "line".
    pub(crate) fn unit(&self) -> &'static str {
        self.shape().map_or("row", |it| it.container.unit())
    }

    /// `None` unless the rows are candles.
    pub(crate) fn interval(&self) -> Option<Interval> {
        self.shape()?.conventions.interval
    }

    /// Ranks files that cover the same data: the lowest value is the most detailed.
    pub(crate) fn coarseness(&self) -> u64 {
        match self.kind() {
            Some((_, Layout::Candles)) => 2 + self.interval().map_or(0, |it| it.0),
            Some((_, layout)) if layout == Layout::AggregateTrades || layout.is_snapshots() => 1,
            _ => 0,
        }
    }

    /// Whether the rows may be in any order of time. Changes of a book and Binance's archives have a fixed order,
    /// so a jump back in time is damage there.
    pub(crate) fn allows_any_order(&self) -> bool {
        let Some(Shape { columns, .. }) = self.shape() else { return false };
        match columns.layout {
            Layout::Candles | Layout::FundingRates => true,
            Layout::BookChanges | Layout::Bands | Layout::Tickers => false,
            _ => !columns.has(Column::Id),
        }
    }

    pub(crate) fn is_of_unknown_origin(&self) -> bool {
        matches!(self.kind(), Some((Publisher::Unknown, _)))
    }

    /// Whether times without a zone are read as UTC, because no zone was given.
    pub(crate) fn is_utc_assumed(&self) -> bool {
        self.shape().is_some_and(|it| it.conventions.is_utc_assumed)
    }
}

/// Tries the suggested `--table` on the rows, as the user would.
fn checked(advice: Advice, input: &Input, head: &[u8]) -> String {
    let corrected = advice.suggestion.as_ref().and_then(|suggested| {
        let statement = description::statement(suggested).parse().ok()?;
        let Ok(Detection::Tables(container, tables)) =
            Container::detect(input, head, &[(0, &statement)])
        else {
            return None;
        };
        let reading = &tables[0][0];
        let sample = Sample::read(&mut *container.open(input, reading, &|_| true).ok()?, reading);
        confirmation::corrected(reading, &sample).map(Box::new)
    });
    Advice { suggestion: corrected.or(advice.suggestion), ..advice }.text()
}

/// Whether the table is in a vendor's own format, which says what its rows are.
fn is_documented(columns: &Columns) -> bool {
    match columns.publisher {
        _ if columns.statement.is_some() || columns.has_order_ids() => false,
        Publisher::Databento => true,
        Publisher::Binance | Publisher::Tardis => !columns.has_header,
        Publisher::Unknown => false,
    }
}

/// Any word may look like a ticker, so only tables of unknown origin are named by one.
fn symbol_in_path(input: &Input, is_of_unknown_origin: bool) -> Option<String> {
    file_market::in_partition(input, Column::Symbol)
        .or_else(|| file_market::TradingViewName::of(input).map(|name| name.symbol))
        .or_else(|| input.names().find_map(in_name))
        .or_else(|| input.names().find_map(coin_in_name))
        .or_else(|| in_folders(&input.path))
        .or_else(|| input.names().find_map(ticker_in_name).filter(|_| is_of_unknown_origin))
        .or_else(|| {
            file_market::in_partition(input, Column::OtherSymbol)
                .filter(|name| !file_market::is_market_word(name))
        })
}
