//! Inference of a table's conventions from its first rows. What they leave open is an error that names the
//! option which settles it. An invalid row only ends the sample: the reader reports it later.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail, ensure};
use protocol::{DAY_NS, MINUTE_NS, SECOND_NS};

use super::layout::{Column, Layout, Publisher};
use super::number::{DecimalMark, is_missing, is_number};
use super::records::shown;
use super::table::{Shape, Table};
use super::{short_dates, volumes, yahoo};
use crate::date::{DateOrder, WrittenTime};
use crate::input::Input;
use crate::interval::Interval;
use crate::symbol::Options;
use crate::trading_days::trades_all_week;

const SAMPLE_ROWS: usize = 300;
/// If that many rows do not show the interval, as in a file of very many symbols, reading goes on up to here.
const SAMPLE_ROWS_MAX: usize = 50_000;
/// Offsets of time zones are multiples of this.
const ZONE_STEP_NS: u64 = 15 * MINUTE_NS;
/// Databento's whole numbers of 10^-9 have at least this many digits; prices of this size are not written whole.
const FIXED_PRICE_DIGITS_MIN: usize = 7;

/// Fills in the conventions of a shape.
pub(super) fn infer(input: &Input, shape: &mut Shape, options: &Options) -> Result<()> {
    let is_candles = shape.columns.layout == Layout::Candles;
    if is_candles || shape.columns.publisher == Publisher::Unknown || shape.columns.has_header {
        // Binance's bookDepth has no zone, and is known to be in UTC.
        shape.conventions.zone =
            options.timezone.clone().filter(|_| shape.columns.layout != Layout::Bands);
    }
    let mut date_order = options.date_order;
    if date_order.is_none() && shape.columns.has_short_dates {
        date_order = Some(short_dates::order(Table::open(input, shape.clone())?)?);
    }
    let spelling = Spelling::of(&mut Table::open(input, shape.clone())?, date_order);
    shape.conventions.decimal_mark = spelling.decimal_mark;
    shape.conventions.has_fixed_prices = spelling.has_fixed_prices;
    shape.conventions.date_order = spelling.date_order()?;
    shape.conventions.is_utc_assumed = spelling.has_local_times
        && options.timezone.is_none()
        && shape.columns.layout != Layout::Bands;
    let mut is_stock = options.are_stocks;
    if is_candles {
        let candles = CandleTimes::of(&mut Table::open(input, shape.clone())?);
        candles.settle(input, shape, options)?;
        let mut trades_all_week = None;
        if let Some(interval) = shape.conventions.interval {
            shape.conventions.has_last_moments =
                !shape.columns.has(Column::CloseTime) && candles.are_last_moments(interval);
            shape.conventions.has_unix_weeks = candles.are_unix_weeks();
            trades_all_week = candles.trade_all_week(interval);
        }
        is_stock = trades_all_week.map_or(is_stock, |is_coin| !is_coin);
        shape.conventions.is_from_yahoo = yahoo::is_header(&shape.columns, &candles.first_volume);
        let ticker = shape.columns.symbol.as_deref();
        // Users rename a download. At Yahoo, only coins trade on each day of the week.
        shape.conventions.is_coin = ticker
            .map_or_else(|| input.names().any(yahoo::is_coin), yahoo::is_coin)
            || trades_all_week == Some(true)
                && yahoo::is_download(&shape.columns, &candles.first_volume);
    }
    // The volume of a stock counts shares, also beside its capitalization.
    shape.conventions.has_market_wide_volume = shape.columns.has_capitalization && !is_stock;
    shape.conventions.volume_currency = shape.columns.volume_currency.filter(|currency| {
        let mut names = input.names().chain(options.symbols.iter().map(String::as_str));
        !names.any(|name| volumes::has_base(name, currency))
    });
    Ok(())
}

/// How numbers and dates are written.
#[derive(Default)]
struct Spelling {
    decimal_mark: Option<DecimalMark>,
    has_fixed_prices: bool,
    has_local_times: bool,
    date_order: Option<DateOrder>,
    /// A date that is valid in both orders, and means different days.
    ambiguous_date: Option<String>,
}

impl Spelling {
    /// Reads beyond the sample while the order of day and month is open.
    fn of(table: &mut Table, date_order: Option<DateOrder>) -> Spelling {
        let mut spelling = Spelling { date_order, ..Spelling::default() };
        let (mut rows, mut is_order_needed) = (0, false);
        while (rows < SAMPLE_ROWS || is_order_needed && spelling.date_order.is_none())
            && table.advance(&mut 0).unwrap_or(false)
        {
            rows += 1;
            is_order_needed |= spelling.add_time(table);
            spelling.add_numbers(table);
        }
        spelling
    }

    /// Returns whether the date begins with its day or its month.
    fn add_time(&mut self, table: &Table) -> bool {
        let column = if table.has(Column::Time) { Column::Time } else { Column::CloseTime };
        let [day_first, month_first] = [DateOrder::DayFirst, DateOrder::MonthFirst]
            .map(|order| table.written_time(column, order));
        let written =
            day_first.or(month_first).or_else(|| table.written_time(column, self.date_order?));
        self.has_local_times |= matches!(written, Some(WrittenTime::Local(_)));
        match (day_first, month_first) {
            (Some(_), None) => self.date_order = self.date_order.or(Some(DateOrder::DayFirst)),
            (None, Some(_)) => self.date_order = self.date_order.or(Some(DateOrder::MonthFirst)),
            _ if day_first == month_first || self.ambiguous_date.is_some() => {}
            _ => self.ambiguous_date = Some(shown(table.cell(column))),
        }
        table.cell(column).iter().take(3).any(|it| b"/-.".contains(it))
    }

    fn add_numbers(&mut self, table: &Table) {
        let columns = &table.shape.columns;
        if self.decimal_mark.is_none() {
            let numbers =
                Column::PRICES.into_iter().chain(Column::QUANTITIES).map(|it| columns.position(it));
            let mut all = numbers.chain(columns.levels.values().flatten().map(|at| Some(*at)));
            self.decimal_mark = all.find_map(|at| DecimalMark::of(table.cell_at(at)));
        }
        let is_fixed = |cell: &[u8]| {
            cell.len() >= FIXED_PRICE_DIGITS_MIN && cell.iter().all(u8::is_ascii_digit)
        };
        self.has_fixed_prices |= columns.publisher == Publisher::Databento
            && Column::PRICES.iter().any(|it| is_fixed(table.cell(*it)));
    }

    fn date_order(&self) -> Result<DateOrder> {
        match (self.date_order, &self.ambiguous_date) {
            (Some(order), _) => Ok(order),
            // Dates with dots have the day first in every country that writes them.
            (None, Some(date)) if !date.chars().take(3).any(|it| it == '.') => bail!(
                "the date `{date}` can have the day or the month first, and no row shows which: give \
                 `--date-order dmy` or `--date-order mdy`"
            ),
            _ => Ok(DateOrder::DayFirst),
        }
    }
}

/// The times of the first candles.
#[derive(Default)]
struct CandleTimes {
    /// The times between consecutive candles of a symbol.
    steps: Vec<u64>,
    /// Close time minus open time, of the rows that have both.
    lengths: Vec<i64>,
    /// One of the two times has a zone, and the other has none.
    is_mixed: bool,
    /// The interval of Databento's schema.
    stated: Option<Interval>,
    first_volume: Vec<u8>,
    has_unix_times: bool,
    times: Vec<u64>,
}

impl CandleTimes {
    fn of(table: &mut Table) -> CandleTimes {
        let (mut candles, mut times) =
            (CandleTimes::default(), BTreeMap::<Vec<u8>, Vec<u64>>::new());
        while candles.times.len() < (SAMPLE_ROWS + times.len()).min(SAMPLE_ROWS_MAX)
            && table.advance(&mut 0).unwrap_or(false)
        {
            if (is_missing(table.cell(Column::Time)) && table.has(Column::Time))
                || table.is_too_early()
            {
                continue;
            }
            let Ok(time) = table.row_time(true) else { break };
            times
                .entry(Column::MARKET.map(|column| table.cell(column)).concat())
                .or_default()
                .push(time);
            candles.add(table, time);
        }
        for times in times.values_mut() {
            times.sort_unstable();
            times.dedup();
            candles.steps.extend(times.windows(2).map(|pair| pair[1] - pair[0]));
        }
        candles.lengths.sort_unstable();
        candles
    }

    fn add(&mut self, table: &Table, time: u64) {
        if self.times.is_empty() {
            self.first_volume = table.cell(Column::Volume).to_vec();
            self.has_unix_times = is_number(table.cell(Column::Time));
        }
        self.times.push(time);
        self.stated = match table.cell(Column::RecordType) {
            b"32" => "1s".parse().ok(),
            b"33" => "1m".parse().ok(),
            b"34" => "1h".parse().ok(),
            b"35" | b"36" => "1d".parse().ok(),
            _ => None,
        };
        if table.has(Column::Time)
            && let Ok([close, _]) = table.times(Column::CloseTime)
        {
            self.lengths.push(close.cast_signed() - time.cast_signed());
            let order = table.shape.conventions.date_order;
            let is_utc =
                |column| matches!(table.written_time(column, order), Some(WrittenTime::Utc(_)));
            self.is_mixed = is_utc(Column::Time) != is_utc(Column::CloseTime);
        }
    }

    /// Whether each time is in the last second of a candle on the UTC grid, or in the last minute of a day.
    fn are_last_moments(&self, Interval(length): Interval) -> bool {
        let rest_max = if length == DAY_NS { MINUTE_NS } else { SECOND_NS };
        (MINUTE_NS..=DAY_NS).contains(&length)
            && self.times.iter().all(|time| length - time % length <= rest_max)
    }

    fn are_unix_weeks(&self) -> bool {
        self.has_unix_times && self.times.iter().all(|time| time.is_multiple_of(7 * DAY_NS))
    }

    /// `None` if the rows do not show it.
    fn trade_all_week(&self, interval: Interval) -> Option<bool> {
        if interval.0 > DAY_NS {
            return None;
        }
        trades_all_week(&self.times.iter().map(|time| time / DAY_NS).collect())
    }

    /// Sets the interval, and drops a column of close times that does not agree with the open times.
    fn settle(&self, input: &Input, shape: &mut Shape, options: &Options) -> Result<()> {
        if self.times.is_empty() {
            return Ok(());
        }
        let named =
            options.interval.or(self.stated).or_else(|| input.names().find_map(Interval::in_name));
        let by_steps = Interval::of_steps(&self.steps, named);
        let length = self.lengths.get(self.lengths.len() / 2).copied();
        let by_close = length
            .and_then(|it| u64::try_from(it).ok())
            .filter(|it| *it > 0)
            .map(Interval::of_length);
        if let Some(length) = length.filter(|_| self.is_mixed) {
            check_zone(length, by_close, by_steps)?;
            shape.conventions.is_utc_assumed = false;
        }
        let by_close = by_close
            .filter(|it| by_steps.is_none_or(|steps| *it <= steps || self.steps.is_empty()));
        if by_close.is_none() && shape.columns.position(Column::Time).is_some() {
            shape.columns.set(Column::CloseTime, None);
        }
        if let (Some(given), Some(steps), None) = (options.interval, by_steps, by_close) {
            ensure!(
                given <= steps,
                "its candles are {steps} apart, which is less than --interval {given}: leave that out"
            );
        }
        let interval = by_close.or(options.interval).or(self.stated).or(by_steps);
        let interval = interval.context(
            "its rows do not show how long a candle is: give that, as in `--interval 1m`",
        )?;
        shape.conventions.interval = Some(interval);
        Ok(())
    }
}

/// Checks that a time without a zone agrees with the other time of its candle, which is in UTC.
fn check_zone(length: i64, by_close: Option<Interval>, by_steps: Option<Interval>) -> Result<()> {
    let expected = by_steps.or(by_close).map_or(0, |it| it.0.cast_signed());
    let offset = (expected - length).unsigned_abs();
    if offset + SECOND_NS < ZONE_STEP_NS || by_close.is_some() && by_close == by_steps {
        return Ok(());
    }
    let minutes = (offset + ZONE_STEP_NS / 2) / ZONE_STEP_NS * 15;
    bail!(
        "open and close times disagree by {} h {} min, so the one without a time zone is in another \
         zone: give it, as in `--timezone America/New_York` or `--timezone +08:00`",
        minutes / 60,
        minutes % 60
    )
}
