//! Reads what a table of candles says about dividends and splits.

use std::collections::BTreeMap;

use anyhow::Result;
use protocol::SCALE;

use super::columns::Columns;
use super::layout::Column;
use super::names::Names;
use super::number::{self, ONE};
use super::table::Table;
use super::vocabulary::plain;
use super::yahoo;
use crate::corporate_actions::{Day, FileDays};
use crate::input::Input;
use crate::symbol::bare;

pub(super) const COLUMNS: [Column; 3] = [Column::AdjustedClose, Column::Dividend, Column::Split];

/// Adds the days of each symbol. It skips invalid rows, which the reader of the prices reports.
pub(super) fn read(
    file: &Input,
    mut table: Table,
    mut names: Names,
    all: &mut BTreeMap<String, Vec<FileDays>>,
) {
    let mut by_symbol = BTreeMap::<String, Vec<Day>>::new();
    let mut number = 0;
    let mut may_have_volume = !table.has(Column::Volume);
    loop {
        let above = number;
        match table.advance(&mut number) {
            Ok(true) => {}
            Err(_) if number > above => continue,
            _ => break,
        }
        let Ok(Some(index)) = names.of_row(&table) else { continue };
        let Ok(day) = day(&mut table) else { continue };
        may_have_volume |= table.quantity(Column::Volume).is_ok_and(|volume| volume > 0);
        let days = by_symbol.entry(bare(&names.all[index].symbol)).or_default();
        if day.open > 0 && day.close > 0 && !days.last_mut().is_some_and(|last| last.absorb(&day)) {
            days.push(day);
        }
    }
    let has_other_name = table.shape.conventions.is_coin || file.names().any(yahoo::is_no_stock);
    for (symbol, days) in by_symbol {
        // A fund has no volume either, but only one price a day.
        let is_currency = !may_have_volume && days.iter().any(|day| day.open != day.close);
        let is_no_stock = is_currency || has_other_name || yahoo::is_no_stock(&symbol);
        all.entry(symbol).or_default().push(FileDays {
            name: file.to_string(),
            is_adjusted: is_adjusted(&table.shape.columns),
            has_adjusted_close: table.has(Column::AdjustedClose),
            is_no_stock,
            candle_ns: table.shape.conventions.interval.map_or(0, |interval| interval.0),
            days,
            ..FileDays::default()
        });
    }
}

/// By default yfinance adjusts the prices, leaves `Adj Close` out, and keeps `Dividends` and `Stock Splits`.
fn is_adjusted(columns: &Columns) -> bool {
    let name = |column| Some(plain(columns.names.get(columns.position(column)?)?));
    let is_from_yfinance = name(Column::Split).is_some_and(|name| name == "stocksplits");
    name(Column::Close).is_some_and(|name| name.contains("adj") && !name.contains("unadj"))
        || (is_from_yfinance && !columns.has(Column::AdjustedClose))
}

fn day(table: &mut Table) -> Result<Day> {
    let time = table.row_time(true)?;
    let time = table.candle_start(time)?;
    let price = |column| table.price(column).map(in_our_units);
    Ok(Day {
        first: time,
        last: time,
        open: price(Column::Open)?,
        close: price(Column::Close)?,
        adjusted_close: price(Column::AdjustedClose).unwrap_or(0),
        dividend: price(Column::Dividend).unwrap_or(0),
        split: split(table).filter(|split| *split != SCALE).unwrap_or(0),
    })
}

/// A number, or a ratio as in `3:2` or `3/2`.
fn split(table: &Table) -> Option<u64> {
    let mut parts = table.cell(Column::Split).split(|byte| b":/".contains(byte));
    let number =
        |text: &[u8]| number::price(text.trim_ascii(), table.shape.conventions.decimal_mark).ok();
    let after = number(parts.next()?)?;
    let before = parts.next().map_or(Some(ONE), number)?;
    Some(in_our_units(after.checked_mul(ONE)?.checked_div(before)?))
}

fn in_our_units(number: u128) -> u64 {
    u64::try_from(number / (ONE / u128::from(SCALE))).unwrap_or(0)
}
