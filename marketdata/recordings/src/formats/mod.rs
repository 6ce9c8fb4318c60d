//! The formats of market data files, each read as [rows](row::Row) in the venue's own units.
//!
//! Most are tables. `container` reads CSV, JSON, Parquet and Feather as rows of text cells, `columns` finds the
//! meaning of each column, `sample` infers how numbers and times are written, `table` parses the cells, and
//! `events` converts a row to events.

mod book_table;
mod columns;
mod container;
mod delimited;
mod events;
mod feather;
mod file_market;
mod guard;
mod header;
mod hftbacktest;
mod json;
mod layout;
mod names;
mod npy;
pub(crate) mod number;
mod parquet_file;
mod records;
pub(crate) mod row;
mod sample;
mod table;
mod typed;
mod yahoo;

use anyhow::Result;

use crate::input::Input;
use crate::interval::Interval;
use crate::symbol::{Options, in_folders, in_name, in_partition, ticker_in_name};
use container::{Container, Detection};
use events::TableReader;
use layout::{Column, Layout, Publisher};
use names::Names;
use row::Reader;
use table::{Conventions, Shape, Table};

#[derive(Clone)]
pub(crate) enum Format {
    Table(Box<Shape>),
    Array,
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

    /// Detects the format of a file that begins with `head`. A table with columns for several symbols has one
    /// format for each, and an unknown file has none. The inner error says why a table cannot be played.
    pub(crate) fn of(input: &Input, head: &[u8]) -> Result<Result<Vec<Format>, String>> {
        if head.starts_with(npy::MAGIC) {
            return Ok(Ok(vec![Format::Array]));
        }
        Ok(match Container::detect(input, head)? {
            Detection::Tables(container, tables) => {
                let shape = |columns| Shape {
                    container: container.clone(),
                    columns,
                    conventions: Conventions::default(),
                };
                Ok(tables.into_iter().map(|it| Format::Table(Box::new(shape(it)))).collect())
            }
            Detection::Rejected(reason) => Err(reason),
            Detection::Unknown => Ok(Vec::new()),
        })
    }

    /// Infers the conventions of a table. Call it once, before [`Format::open`].
    pub(crate) fn prepare(&mut self, input: &Input, options: &Options) -> Result<()> {
        let is_wanted = self.symbol(input, options)?.is_none_or(|it| options.wants(&it));
        match self {
            Format::Table(shape) if is_wanted => sample::infer(input, shape, options),
            _ => Ok(()),
        }
    }

    pub(crate) fn open(&self, input: &Input, options: &Options) -> Result<Box<dyn Reader>> {
        let Format::Table(shape) = self else {
            let symbol = || self.symbol(input, options).map(Option::unwrap_or_default);
            return Ok(Box::new(hftbacktest::HftbacktestReader::open(input.stream()?, symbol)?));
        };
        let names = Names::new(input, &shape.columns, self.symbol(input, options)?, options);
        Ok(Box::new(TableReader::new(Table::open(input, Shape::clone(shape))?, names)))
    }

    /// The symbol of the whole file, or `None` if each row has its own.
    pub(crate) fn symbol(&self, input: &Input, options: &Options) -> Result<Option<String>> {
        let columns = self.shape().map(|it| &it.columns);
        if columns.is_some_and(|it| it.position(Column::Symbol).is_some()) {
            return Ok(None);
        }
        let in_header = columns.and_then(|it| it.symbol.clone());
        let found = in_header
            .or_else(|| in_partition(&input.path))
            .or_else(|| file_market::TradingViewName::of(input).map(|name| name.symbol))
            .or_else(|| input.names().find_map(in_name))
            .or_else(|| in_folders(&input.path));
        // Any word may look like a ticker, so only tables of unknown origin are named by one.
        let ticker =
            || input.names().find_map(ticker_in_name).filter(|_| self.is_of_unknown_origin());
        found.or_else(ticker).map_or_else(|| options.only_symbol(), Ok).map(Some)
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
            Some((_, Layout::AggregateTrades | Layout::BookSnapshots)) => 1,
            _ => 0,
        }
    }

    /// Whether the rows may be in any order of time. Venues' own archives have a fixed order, so a jump back in
    /// time is damage there.
    pub(crate) fn allows_any_order(&self) -> bool {
        matches!(
            self.kind(),
            Some(
                (_, Layout::Candles | Layout::FundingRates)
                    | (Publisher::Unknown | Publisher::Databento, Layout::Trades | Layout::Quotes)
            )
        )
    }

    pub(crate) fn is_of_unknown_origin(&self) -> bool {
        matches!(self.kind(), Some((Publisher::Unknown, _)))
    }

    /// Whether times without a zone are read as UTC, because no zone was given.
    pub(crate) fn is_utc_assumed(&self) -> bool {
        self.shape().is_some_and(|it| it.conventions.is_utc_assumed)
    }
}
