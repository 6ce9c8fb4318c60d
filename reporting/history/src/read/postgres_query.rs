//! SQL queries on a report in PostgreSQL, in a read-only transaction.

use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering};

use super::cell::Cell;
use super::error::Error;
use super::output::{OutputFormat, rows};
use crate::postgres::Postgres;

fn failure(error: crate::Error) -> Error {
    match error {
        crate::Error::ReadOnly { .. } => Error::Writes,
        error => error.into(),
    }
}

/// Runs a query on the server, and writes the rows as they arrive. `stop` cancels it.
pub(super) fn query(
    server: &Postgres,
    sql: &str,
    format: OutputFormat,
    stop: &AtomicBool,
    out: &mut dyn Write,
) -> Result<(), Error> {
    let columns = server.describe(sql).map_err(failure)?;
    if columns.is_empty() {
        return Err(Error::Writes);
    }
    let (heading, are_integers): (Vec<String>, Vec<bool>) = columns.into_iter().unzip();
    let mut written = rows(format, heading, out)?;
    let mut failed = None;
    let go_on = || !stop.load(Ordering::Relaxed);
    let responded = server.query_rows(sql, &go_on, &mut |row| {
        let cell = |(text, is_integer): (Option<&str>, &bool)| match text {
            None => Cell::None,
            Some(text) if *is_integer => Cell::Number(text.to_owned().into()),
            Some(text) => Cell::Text(text.to_owned().into()),
        };
        let cells: Vec<Cell<'_>> = row.iter().copied().zip(&are_integers).map(cell).collect();
        written.row(&cells).map_err(|error| failed = Some(error)).is_ok()
    });
    match (failed, responded) {
        (Some(error), _) => Err(error.into()),
        (None, Err(error)) => Err(failure(error)),
        (None, Ok(false)) => Err(Error::Stopped),
        (None, Ok(true)) => Ok(written.end()?),
    }
}
