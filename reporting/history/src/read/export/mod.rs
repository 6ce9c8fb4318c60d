//! Export of tables to files: CSV, CSV for spreadsheets, and Parquet.
//!
//! A file gets its final name only when it is complete.

mod csv_file;
mod parquet_file;
mod sink;

use std::fs::File;
use std::io::BufWriter;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use super::error::Error;
use super::file::open_report;
use crate::tables::{Kind, Table};
use crate::target::Target;
use cli_support::atomic_file::write_atomically;
pub use csv_file::escape_formula;
use protocol::DAY_NS;
use protocol::date::day_text;
pub use sink::{Schema, Sink};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// RFC 4180: every text as it is.
    Csv,
    /// CSV for a spreadsheet, which must not take a text for a formula.
    SpreadsheetCsv,
    /// Typed columns, compressed.
    Parquet,
}

impl Format {
    /// Begins a file of this format.
    pub fn begin(self, schema: &Schema<'_>, file: File) -> Result<Box<dyn Sink>, Error> {
        let out = BufWriter::with_capacity(BUFFER_BYTES, file);
        Ok(match self {
            Format::Csv => Box::new(csv_file::CsvSink::begin(schema, false, out)?),
            Format::SpreadsheetCsv => Box::new(csv_file::CsvSink::begin(schema, true, out)?),
            Format::Parquet => Box::new(parquet_file::ParquetSink::begin(schema, out)?),
        })
    }

    /// The file extension.
    pub const fn extension(self) -> &'static str {
        match self {
            Format::Csv | Format::SpreadsheetCsv => "csv",
            Format::Parquet => "parquet",
        }
    }
}

const BUFFER_BYTES: usize = 256 << 10;
/// The number of rows between two checks of the stop flag.
const ROWS_PER_CHECK: u64 = 1_024;

/// The condition that selects a table's rows of one day, or `None` if the table has no such time.
pub fn of_day(table: &Table, day: u64) -> Option<String> {
    if table.column("day").is_some() {
        return Some(format!("day = '{}'", day_text(day)));
    }
    let time = ["time", "created", "opened"].into_iter();
    let time =
        time.filter_map(|name| table.column(name)).find(|column| column.kind == Kind::Time)?;
    let is_state = ["accounts", "progress"].contains(&table.name);
    let (from, until) = (day * DAY_NS, (day + 1) * DAY_NS);
    let name = time.name;
    (!is_state).then(|| format!("{name}_ns >= {from} AND {name}_ns < {until}"))
}

/// Writes the rows that match `only` into a file, and returns their number. Calls `on_progress` at intervals.
/// `stop` cancels the export, which then leaves no file.
pub fn export(
    report: &Target,
    (table, only): (&'static Table, &str),
    format: Format,
    path: &Path,
    stop: &AtomicBool,
    on_progress: &mut dyn FnMut(u64),
) -> Result<u64, Error> {
    let mut database = open_report(report)?;
    let written = write_atomically(path, |file| {
        let columns = table.columns.iter().map(|it| (it.name, it.kind, it.is_optional)).collect();
        let schema =
            Schema { name: table.name, columns, decimals: protocol::number::DECIMALS as u32 };
        let mut sink = format.begin(&schema, file.try_clone()?)?;
        let (mut count, mut failed) = (0, None);
        let read = database.read(table, only, &mut |row| {
            count += 1;
            if count % ROWS_PER_CHECK == 0 {
                on_progress(count);
                if stop.load(Ordering::Relaxed) {
                    failed = Some(Error::Stopped);
                    return None;
                }
            }
            sink.row(row.values).map_err(|error| failed = Some(error)).ok()
        });
        if let Some(error) = failed {
            return Err(error);
        }
        read?;
        sink.end()?;
        file.sync_all()?;
        Ok(count)
    });
    written.map_err(|error| match error {
        Error::Output { path: None, error } => {
            Error::Output { path: Some(path.display().to_string()), error }
        }
        error => error,
    })
}
