//! Reads what a table of candles says about dividends and splits.

use std::collections::BTreeMap;

use anyhow::Result;
use protocol::SCALE;

use super::layout::Column;
use super::names::Names;
use super::number::{self, ONE};
use super::table::Table;
use crate::corporate_actions::Day;
use crate::symbol::bare;

pub(super) const COLUMNS: [Column; 3] = [Column::AdjustedClose, Column::Dividend, Column::Split];

/// Adds the days of each symbol. It skips invalid rows, which the reader of the prices reports.
pub(super) fn read(mut table: Table, mut names: Names, days: &mut BTreeMap<String, Vec<Day>>) {
    let has_name =
        |name: &str| table.shape.columns.names.iter().any(|own| own.eq_ignore_ascii_case(name));
    let is_from_yfinance = has_name("Stock Splits") || has_name("stock_splits");
    while table.advance(&mut 0).unwrap_or(false) {
        let Ok(Some(index)) = names.of_row(&table) else { continue };
        let Ok(day) = day(&mut table, is_from_yfinance) else { continue };
        let of_symbol = days.entry(bare(&names.all[index].symbol)).or_default();
        if !of_symbol.last_mut().is_some_and(|last| last.absorb(&day)) {
            of_symbol.push(day);
        }
    }
}

fn day(table: &mut Table, is_from_yfinance: bool) -> Result<Day> {
    let mut time = table.row_time(true)?;
    if !table.has(Column::Time) {
        time =
            time.saturating_sub(table.shape.conventions.interval.map_or(0, |interval| interval.0));
    }
    let price = |column| table.price(column).map(in_our_units);
    Ok(Day {
        first: time,
        last: time,
        open: price(Column::Open)?,
        close: price(Column::Close)?,
        adjusted_close: price(Column::AdjustedClose).unwrap_or(0),
        dividend: price(Column::Dividend).unwrap_or(0),
        split: split(table).filter(|split| *split != SCALE).unwrap_or(0),
        is_from_yfinance,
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
