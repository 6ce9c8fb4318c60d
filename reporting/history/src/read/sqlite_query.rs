//! SQL queries on a report in SQLite.

use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use protocol::hex;
use rusqlite::ErrorCode;
use rusqlite::types::ValueRef;

use super::cell::Cell;
use super::error::Error;
use super::file;
use super::output::{OutputFormat, rows};
use crate::tables::TABLES;

/// The steps of SQLite's virtual machine between two checks of the stop flag. They take a few microseconds.
const STEPS: i32 = 10_000;

/// Runs a query on a report's file, and writes the rows as they arrive. `stop` cancels it.
pub(super) fn query(
    path: &Path,
    sql: &str,
    format: OutputFormat,
    stop: &Arc<AtomicBool>,
    out: &mut dyn Write,
) -> Result<(), Error> {
    let mut connection = file::open(path)?;
    let stopping = Arc::clone(stop);
    connection
        .progress_handler(STEPS, Some(move || stopping.load(Ordering::Relaxed)))
        .map_err(failure)?;
    let mut statement = connection.prepare(sql).map_err(failure)?;
    if !statement.readonly() {
        return Err(Error::Writes);
    }
    let heading: Vec<String> = statement.column_names().map(str::to_owned).collect();
    let count = heading.len();
    let mut found = statement.query([]).map_err(failure)?;
    let mut written = rows(format, heading, out)?;
    while let Some(row) = found.next().map_err(failure)? {
        let cells = (0..count).map(|index| row.get_ref(index).map(cell));
        written.row(&cells.collect::<Result<Vec<_>, _>>().map_err(failure)?)?;
    }
    Ok(written.end()?)
}

fn cell(value: ValueRef<'_>) -> Cell<'_> {
    match value {
        ValueRef::Null => Cell::None,
        ValueRef::Integer(number) => Cell::Number(number.to_string().into()),
        // JSON has no number for infinity, so it becomes text.
        ValueRef::Real(number) if !number.is_finite() => Cell::Text(number.to_string().into()),
        ValueRef::Real(number) => Cell::Number(number.to_string().into()),
        ValueRef::Text(text) => Cell::Text(String::from_utf8_lossy(text)),
        ValueRef::Blob(bytes) => Cell::Text(hex::encode(bytes).into()),
    }
}

/// Converts SQLite's error, and adds a hint where to find the right name.
fn failure(error: rusqlite::Error) -> Error {
    match error.sqlite_error_code() {
        Some(ErrorCode::OperationInterrupted) => return Error::Stopped,
        Some(ErrorCode::AuthorizationForStatementDenied | ErrorCode::ReadOnly) => {
            return Error::Writes;
        }
        _ => {}
    }
    let cause = match error {
        rusqlite::Error::SqlInputError { msg, .. } => msg,
        rusqlite::Error::MultipleStatement => "one query at a time".to_owned(),
        rusqlite::Error::Empty => "there is no query".to_owned(),
        error => error.to_string(),
    };
    // Users query views, and a write to a view fails with a different error.
    if ["not authorized", "cannot modify"].iter().any(|start| cause.starts_with(start)) {
        return Error::Writes;
    }
    let hint = if cause.contains("no such table") {
        let names: Vec<&str> = TABLES.iter().map(|table| table.name).collect();
        format!("; there are {}", names.join(", "))
    } else if cause.contains("no such column") {
        "; `SELECT name FROM pragma_table_xinfo('trades')` shows the columns of a table".to_owned()
    } else {
        String::new()
    };
    Error::Query(format!("{cause}{hint}"))
}
