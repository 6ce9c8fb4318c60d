//! The time that an account's report of a day covers. Each day begins where the day before has ended, so days add up.

use std::collections::BTreeSet;
use std::ops::Range;

use protocol::DAY_NS;
use protocol::date::day_text;

use super::error::Error;
use crate::database::Database;
use crate::tables::{ACCOUNTS, DAILY, INSTRUMENTS, TRADING_DAYS, Table};
use crate::trading_days::TradingDayRow;

/// The end of a day that still runs.
const OPEN_END: u64 = i64::MAX.cast_unsigned();

/// A day ends with the last trading day of the account's symbols. A symbol without trading days has days in UTC.
pub(super) fn span(
    database: &mut dyn Database,
    day: u64,
    of_account: &str,
) -> Result<Range<u64>, Error> {
    // The same symbols count on all days, also on those without an order.
    let own = if exists(database, &DAILY, of_account)? {
        format!("symbol IN (SELECT symbol FROM {} WHERE {of_account})", DAILY.name)
    } else {
        "symbol IS NOT NULL".to_owned()
    };
    let without_days =
        format!("{own} AND symbol NOT IN (SELECT symbol FROM {})", TRADING_DAYS.name);
    let has_utc_days = exists(database, &INSTRUMENTS, &without_days)?;
    let mut start_of = |day: u64| {
        let start = trading_day_start(database, day, &own)?;
        Ok::<_, Error>(if has_utc_days { start.max(day * DAY_NS) } else { start })
    };
    let start = start_of(day)?;
    Ok(start..start_of(day + 1)?.max(start))
}

/// The accounts without activity on the day for which [`span`] counts a symbol without trading days.
pub(super) fn utc_accounts(
    database: &mut dyn Database,
    of_day: &str,
) -> Result<BTreeSet<String>, Error> {
    let without_days = format!("symbol NOT IN (SELECT symbol FROM {})", TRADING_DAYS.name);
    if !exists(database, &INSTRUMENTS, &without_days)? {
        return Ok(BTreeSet::new());
    }
    let active = format!("SELECT account FROM {}", DAILY.name);
    let only = format!(
        "account NOT IN ({active} WHERE {of_day}) \
         AND (account IN ({active} WHERE {without_days}) OR account NOT IN ({active}))"
    );
    let accounts = database.rows(&ACCOUNTS, &only, |row| row.text("account").map(str::to_owned))?;
    Ok(accounts.into_iter().collect())
}

/// When the last trading day before this date has ended, for the symbols that `own` selects.
fn trading_day_start(database: &mut dyn Database, day: u64, own: &str) -> Result<u64, Error> {
    let midnight = day * DAY_NS;
    let table = TRADING_DAYS.name;
    let last_date =
        format!("(SELECT MAX(day) FROM {table} WHERE {own} AND day < '{}')", day_text(day));
    let only = format!("{own} AND day = {last_date}");
    let ends = database.rows(&TRADING_DAYS, &only, TradingDayRow::read)?.into_iter().map(|row| {
        if row.is_current { OPEN_END } else { row.ended.map_or(midnight, |ended| ended.0 + 1) }
    });
    if let Some(end) = ends.max() {
        return Ok(end);
    }
    // An operator may have opened the first trading day before its date.
    let only = format!("{own} ORDER BY day LIMIT 1");
    let first = database.rows(&TRADING_DAYS, &only, TradingDayRow::read)?;
    Ok(first.first().map_or(midnight, |row| row.began.0.min(midnight)))
}

fn exists(database: &mut dyn Database, table: &'static Table, only: &str) -> Result<bool, Error> {
    let first = database.rows(table, &format!("{only} ORDER BY symbol LIMIT 1"), |_| Some(()))?;
    Ok(!first.is_empty())
}
