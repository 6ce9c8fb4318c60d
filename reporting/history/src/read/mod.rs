//! Reading reports: SQL queries, the daily report, exports, and the API's history. Nothing here writes to a
//! database.

mod account_day;
mod cell;
pub mod day;
mod error;
pub mod export;
mod file;
pub mod history;
mod iso8601;
mod money;
pub mod output;
mod performance;
mod postgres_query;
mod short_sales;
mod sqlite_query;
#[cfg(test)]
mod tests;

pub use error::Error;

use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use crate::database::Database;
use crate::postgres::Postgres;
use crate::sqlite::Sqlite;
use crate::tables::Table;
use crate::target::{DatabaseLocation, Target};
use export::Format;
use history::History;
use output::OutputFormat;

fn open(report: &Target) -> Result<Box<dyn Database + Send>, Error> {
    Ok(match report.location() {
        DatabaseLocation::Sqlite(path) => {
            Box::new(Sqlite::reading(report.name().to_owned(), file::open(path)?))
        }
        DatabaseLocation::Postgres { address, certificates } => {
            Box::new(Postgres::open(address, certificates.as_deref())?)
        }
    })
}

/// Runs an SQL query, and writes the rows as they arrive. `stop` cancels it.
pub fn query(
    report: &Target,
    sql: &str,
    format: OutputFormat,
    stop: &Arc<AtomicBool>,
    out: &mut dyn Write,
) -> Result<(), Error> {
    match report.location() {
        DatabaseLocation::Sqlite(path) => sqlite_query::query(path, sql, format, stop, out),
        DatabaseLocation::Postgres { address, certificates } => {
            let server = Postgres::open(address, certificates.as_deref())?;
            server.begin_read_only()?;
            postgres_query::query(&server, sql, format, stop, out)
        }
    }
}

/// The report of a day, which is counted from 1970.
pub fn day(report: &Target, day: u64) -> Result<day::DailyReport, Error> {
    day::read(open(report)?.as_mut(), day)
}

/// The base and quote assets of the symbols in which an account holds something. `None` if there is no such account.
pub fn held_pairs(report: &Target, account: &str) -> Result<Option<Vec<(String, String)>>, Error> {
    day::held_pairs(open(report)?.as_mut(), account)
}

/// An account's profit and loss on a day, in the asset `quote`.
pub fn performance(
    report: &Target,
    day: u64,
    account: &str,
    quote: &str,
) -> Result<pnl::Summary, Error> {
    performance::read(open(report)?.as_mut(), day, account, quote)
}

/// Returns the last day with an order or a fill, counted from 1970.
pub fn newest_day(report: &Target) -> Result<Option<u64>, Error> {
    day::newest(open(report)?.as_mut())
}

/// Writes all rows of a table, or those that match a condition, into a file, and returns their number.
/// `on_progress` gets the count so far. `stop` cancels the export, which then leaves no file.
pub fn export(
    report: &Target,
    (table, only): (&'static Table, &str),
    format: Format,
    path: &Path,
    stop: &AtomicBool,
    on_progress: &mut dyn FnMut(u64),
) -> Result<u64, Error> {
    export::export(open(report)?.as_mut(), (table, only), format, path, stop, on_progress)
}

/// Opens the history for the API.
pub fn history(report: &Target) -> Result<History, Error> {
    Ok(History::new(open(report)?))
}
