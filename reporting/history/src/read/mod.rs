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

pub use day::{day, held_pairs, newest_day};
pub use error::Error;
pub use export::export;
pub use history::history;
pub use performance::performance;

use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use crate::postgres::Postgres;
use crate::target::{DatabaseLocation, Target};
use output::OutputFormat;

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
