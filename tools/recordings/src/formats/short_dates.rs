//! Finds the order of year, month and day in dates of six digits. Finam writes both 240301 and 010324.

use std::collections::BTreeMap;

use anyhow::{Result, bail};

use super::layout::Column;
use super::table::Table;
use crate::date::{self, DateOrder};

const ORDERS: [DateOrder; 3] = [DateOrder::YearFirst, DateOrder::DayFirst, DateOrder::MonthFirst];

/// The one order in which all dates are valid and sorted, with the oldest or the newest first.
pub(super) fn order(mut table: Table) -> Result<DateOrder> {
    let mut by_market = BTreeMap::<Vec<u8>, Vec<Vec<u8>>>::new();
    let mut may_be_months = true;
    while table.advance(&mut 0).unwrap_or(false) {
        let cell = table.cell(Column::Time);
        let Some(date) = date::with_slashes(cell) else { continue };
        let market = Column::MARKET.map(|column| table.cell(column)).concat();
        let dates = by_market.entry(market).or_default();
        if dates.last() != Some(&date) {
            // 201003 may also be March 2010.
            may_be_months &= (cell.starts_with(b"19") || cell.starts_with(b"20"))
                && date::parse(&[cell, b"01"].concat(), DateOrder::YearFirst).is_some();
            dates.push(date);
        }
    }
    let fits = |order: &DateOrder| by_market.values().all(|dates| are_sorted(dates, *order));
    match Vec::from_iter(ORDERS.into_iter().filter(fits))[..] {
        [order] if !may_be_months => Ok(order),
        _ => bail!(
            "its dates have six digits, and the rows do not show which are the year, the month and the day: give \
             `--date-order ymd`, `dmy` or `mdy`"
        ),
    }
}

fn are_sorted(dates: &[Vec<u8>], order: DateOrder) -> bool {
    let days = dates.iter().map(|text| Some(date::parse(text, order)?.as_utc()));
    let Some(days) = days.collect::<Option<Vec<u64>>>() else { return false };
    days.is_sorted() || days.iter().rev().is_sorted()
}
