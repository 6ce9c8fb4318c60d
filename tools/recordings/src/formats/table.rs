//! The one reader of tables. It gives access to the cells of a row by their meaning, as times and numbers.

use std::borrow::Cow;

use anyhow::{Context, Result, anyhow, ensure};
use csv::ByteRecord;
use protocol::{DAY_NS, HOUR_NS, MILLISECOND_NS};

use super::columns::Columns;
use super::container::Container;
use super::layout::{Column, Layout, Publisher};
use super::number::{self, DecimalMark, is_missing};
use super::records::{Records, shown};
use crate::cells::bare;
use crate::date::{self, DateOrder, WrittenTime, Zone};
use crate::input::Input;
use crate::interval::Interval;
use crate::time::{TIME_MAX, from_count};

/// Databento's price for "none".
const UNDEFINED_PRICE: &[u8] = b"9223372036854775807";
const NOT_A_TIME: &str =
    "not a time from 1970 on, such as 2024-01-31 12:00:00 or all digits of a Unix time";

/// All that is needed to read one table.
#[derive(Clone)]
pub(crate) struct Shape {
    pub(super) container: Container,
    pub(super) columns: Columns,
    pub(super) conventions: Conventions,
}

/// What a single cell does not say about itself.
#[derive(Clone, Default)]
pub(super) struct Conventions {
    pub(super) decimal_mark: Option<DecimalMark>,
    /// Prices are whole numbers of 10^-9, as Databento has them.
    pub(super) has_fixed_prices: bool,
    pub(super) date_order: DateOrder,
    /// The zone of times that have none. Without it they are in UTC.
    pub(super) zone: Option<Zone>,
    /// Times of day have no zone, and none was given.
    pub(super) is_utc_assumed: bool,
    pub(super) interval: Option<Interval>,
    /// The time of a candle is its last moment, such as 23:59:59.
    pub(super) has_last_moments: bool,
    /// The candles are weeks that are counted from the beginning of Unix time, a Thursday, as Kraken's are.
    pub(super) has_unix_weeks: bool,
    /// The volume stands beside the market capitalization of a coin, so it is in the quote currency.
    pub(super) has_market_wide_volume: bool,
    /// The volume is named after this currency, which neither the file's name nor `--symbols` has as the base asset.
    pub(super) volume_currency: Option<&'static str>,
    pub(super) is_from_yahoo: bool,
    /// The ticker in the header, or else the name of the file, is that of a coin at Yahoo.
    pub(super) is_coin: bool,
}

pub(super) struct Table {
    pub(super) shape: Shape,
    records: Box<dyn Records>,
    record: ByteRecord,
    /// The time of the last row, and whether it was before that of the row above it.
    last: Option<(u64, bool)>,
}

impl Table {
    pub(super) fn open(input: &Input, shape: Shape) -> Result<Table> {
        let columns = &shape.columns;
        let is_read = |at| columns.labels.contains(&at) || columns.used().any(|used| used == at);
        let records = shape.container.open(input, columns, &is_read)?;
        Ok(Table { shape, records, record: ByteRecord::new(), last: None })
    }

    /// Advances to the next row, and sets its number.
    pub(super) fn advance(&mut self, number: &mut u64) -> Result<bool> {
        self.records.read(&mut self.record, number)
    }

    pub(super) fn has(&self, column: Column) -> bool {
        self.shape.columns.has(column)
    }

    /// Empty if the table has no such column.
    pub(super) fn cell(&self, column: Column) -> &[u8] {
        self.cell_at(self.shape.columns.position(column))
    }

    pub(super) fn cell_at(&self, position: Option<usize>) -> &[u8] {
        position.and_then(|at| self.record.get(at)).map_or(b"", bare)
    }

    pub(super) fn read<T>(
        &self,
        column: Column,
        parse: impl FnOnce(&[u8]) -> Result<T>,
    ) -> Result<T> {
        self.read_at(self.shape.columns.position(column), parse)
    }

    fn read_at<T>(
        &self,
        position: Option<usize>,
        parse: impl FnOnce(&[u8]) -> Result<T>,
    ) -> Result<T> {
        parse(self.cell_at(position)).map_err(|error| self.invalid_cell(position, &error))
    }

    fn invalid_cell(&self, position: Option<usize>, error: &anyhow::Error) -> anyhow::Error {
        let position = position.unwrap_or_default();
        let name = match self.shape.columns.names.get(position) {
            Some(name) if !name.is_empty() => shown(name.as_bytes()),
            _ => format!("column {}", position + 1),
        };
        let cell = shown(self.cell_at(Some(position)));
        anyhow!("{name} `{cell}`: {error}: {}", self.advice())
    }

    pub(super) fn advice(&self) -> String {
        format!("fix or remove the {}", self.shape.container.unit())
    }

    /// The numbers of venues' own archives are exact. Others may have been computed, and are rounded.
    fn is_exact(&self) -> bool {
        let Columns { publisher, layout, .. } = self.shape.columns;
        matches!(publisher, Publisher::Binance | Publisher::Tardis) && layout != Layout::Candles
    }

    pub(super) fn quantity(&self, column: Column) -> Result<u128> {
        self.quantity_at(self.shape.columns.position(column))
    }

    pub(super) fn quantity_at(&self, position: Option<usize>) -> Result<u128> {
        let read = if self.is_exact() { number::exact } else { number::quantity };
        self.read_at(position, |cell| read(cell, self.shape.conventions.decimal_mark))
    }

    /// A price that may be 0.
    pub(super) fn price_at(&self, position: Option<usize>) -> Result<u128> {
        let Conventions { decimal_mark, has_fixed_prices, .. } = self.shape.conventions;
        self.read_at(position, |cell| match has_fixed_prices {
            true => Ok(number::exact(cell, decimal_mark)? / 1_000_000_000),
            false if self.is_exact() => number::exact(cell, decimal_mark),
            false => number::price(cell, decimal_mark),
        })
    }

    pub(super) fn price(&self, column: Column) -> Result<u128> {
        let price = self.price_at(self.shape.columns.position(column))?;
        self.read(column, |_| Some(price).filter(|it| *it > 0).context("no price"))
    }

    /// Whether a price is left out. Databento's spreads have prices of 0 or less, which count as left out.
    pub(super) fn lacks_price_at(&self, position: Option<usize>) -> bool {
        let cell = self.cell_at(position);
        let is_unusable =
            || cell.starts_with(b"-") || cell == UNDEFINED_PRICE || number::is_zero(cell);
        is_missing(cell) || self.shape.columns.publisher == Publisher::Databento && is_unusable()
    }

    /// Whether the row is a candle from before the clock's first day.
    pub(super) fn is_too_early(&self) -> bool {
        self.shape.columns.layout == Layout::Candles
            && self.shape.conventions.interval.is_none_or(|interval| interval.0 >= DAY_NS)
            && date::is_too_early(self.cell(Column::Time), self.shape.conventions.date_order)
    }

    /// The time of the row in UTC. In an hour that the zone repeats, it is the one that continues the rows above.
    /// `is_repeatable` means that the row may have the same time as the row above it.
    pub(super) fn row_time(&mut self, is_repeatable: bool) -> Result<u64> {
        let column = if self.has(Column::Time) { Column::Time } else { Column::CloseTime };
        let [earlier, later] = self.times(column)?;
        let step = u64::from(!is_repeatable);
        let is_funding = self.shape.columns.layout == Layout::FundingRates;
        let time = match self.last {
            // Funding that is not hourly is paid at even hours of UTC.
            Some((last, _)) if is_funding && last.abs_diff(earlier) > 2 * HOUR_NS => {
                if (earlier / HOUR_NS).is_multiple_of(2) { earlier } else { later }
            }
            Some((last, false)) if earlier < last + step => later,
            Some((last, true)) if later + step <= last => later,
            _ => earlier,
        };
        let is_descending = self.last.is_some_and(|(last, was)| time < last || time == last && was);
        self.last = Some((time, is_descending));
        Ok(time)
    }

    /// When the candle with this [`Table::row_time`] begins.
    pub(super) fn candle_start(&self, time: u64) -> Result<u64> {
        let Conventions { interval, has_last_moments, .. } = self.shape.conventions;
        let start = match interval {
            // The close time is rounded up to the start of the next candle.
            Some(interval) if !self.has(Column::Time) => {
                interval.before(Interval::of_length(time).0)
            }
            Some(interval) if has_last_moments => Some(time - time % interval.0),
            _ => Some(time),
        };
        start.filter(|start| *start > 0).context("the candle starts before 1970")
    }

    /// The earliest and the latest UTC time that a cell can mean.
    pub(super) fn times(&self, column: Column) -> Result<[u64; 2]> {
        let Conventions { date_order, zone, .. } = &self.shape.conventions;
        let times = match (self.written_time(column, *date_order), zone) {
            (Some(WrittenTime::Local(time) | WrittenTime::Day(time)), Some(zone)) => zone.utc(time),
            (written, _) => written.map(|it| [it.as_utc(); 2]),
        };
        let is_date_valid = || date::parse(&self.time_cell(column), *date_order).is_some();
        let is_clock_wrong = times.is_none() && self.has(Column::TimeOfDay) && is_date_valid();
        self.read(if is_clock_wrong { Column::TimeOfDay } else { column }, |_| {
            let times = times.context(NOT_A_TIME)?;
            ensure!(
                times.iter().all(|it| (1..TIME_MAX).contains(it)),
                "no time between 1970 and 2200"
            );
            Ok(times)
        })
    }

    pub(super) fn written_time(&self, column: Column, order: DateOrder) -> Option<WrittenTime> {
        let cell = &*self.time_cell(column);
        if column == Column::Time && self.has(Column::TimeOfDay) {
            return date::parse_apart(cell, self.cell(Column::TimeOfDay), order);
        }
        date::parse(cell, order).or_else(|| {
            let usual_ns = match self.shape.columns.publisher {
                Publisher::Unknown => return date::spreadsheet_time(cell),
                Publisher::Binance => MILLISECOND_NS,
                Publisher::Tardis => 1_000,
                Publisher::Databento => 1,
            };
            from_count(str::from_utf8(cell).ok()?.parse().ok()?, usual_ns)
                .ok()
                .map(WrittenTime::Utc)
        })
    }

    fn time_cell(&self, column: Column) -> Cow<'_, [u8]> {
        let cell = self.cell(column);
        if column == Column::Time && self.shape.columns.has_short_dates {
            return date::with_slashes(cell).map_or(Cow::Borrowed(cell), Cow::Owned);
        }
        Cow::Borrowed(cell)
    }
}
