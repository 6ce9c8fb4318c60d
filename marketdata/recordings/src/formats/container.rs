//! The kinds of files that hold a table, and their detection.

use anyhow::Result;
use csv::ByteRecord;

use super::columns::{Columns, Incomplete};
use super::delimited::{self, CsvRecords, Dialect};
use super::feather::{self, FeatherRecords};
use super::header::Header;
use super::json;
use super::json::JsonRecords;
use super::layout::Layout;
use super::parquet_file::{self, ParquetRecords};
use super::records::{Records, bare};
use crate::input::{HEAD_BYTES, Input};

const BY_COLUMNS: &str = "JSON that is stored by columns: save it with orient=\"records\"";

#[derive(Clone)]
pub(super) enum Container {
    Csv(Dialect),
    /// With the offset of the rows, if they are inside an object.
    Json(usize),
    Parquet,
    Feather,
}

/// What a file holds.
pub(super) enum Detection {
    /// One table for each symbol that has columns of its own.
    Tables(Container, Vec<Columns>),
    /// A table that cannot be played, and why.
    Rejected(String),
    Unknown,
}

impl Container {
    /// `head` is the beginning of the file.
    pub(super) fn detect(input: &Input, head: &[u8]) -> Result<Detection> {
        if head.starts_with(parquet_file::MAGIC) {
            let mut records = ParquetRecords::open(input, |_| true)?;
            return Ok(Container::Parquet.with_names(&records.names(), &first(&mut records)?));
        }
        if head.starts_with(feather::MAGIC) {
            let mut records = FeatherRecords::open(input, |_| true)?;
            return Ok(Container::Feather.with_names(&records.names(), &first(&mut records)?));
        }
        if head.starts_with(b"FEA1") {
            return Ok(Detection::Rejected(
                "version 1 of Feather: save it with a newer pyarrow".into(),
            ));
        }
        if let Some(found) = json::inner_lists(head).find_map(|at| Container::candles_at(head, at))
        {
            return Ok(found);
        }
        if let Some((keys, rows)) = JsonRecords::first(head) {
            let is_nested = |row: &ByteRecord| {
                row.iter().all(|it| it.starts_with(b"{") || it.starts_with(b"["))
            };
            let mut all = rows.iter().map(|row| match Container::Json(0).with_names(&keys, row) {
                Detection::Tables(..) if is_nested(row) => Detection::Rejected(BY_COLUMNS.into()),
                detection => detection,
            });
            return Ok(all
                .find(|it| !matches!(it, Detection::Unknown))
                .unwrap_or(Detection::Unknown));
        }
        let is_cut = head.len() as u64 == HEAD_BYTES && !head.iter().any(|it| b"\r\n".contains(it));
        Ok(match delimited::detect(head) {
            Some(_) if is_cut => Detection::Rejected(format!(
                "line 1 is longer than {HEAD_BYTES} bytes: save only the columns that are needed"
            )),
            Some(Ok((dialect, tables))) => Detection::Tables(Container::Csv(dialect), tables),
            Some(Err((line, it))) => Detection::Rejected(format!("line {line}: {}", it.message)),
            None => Detection::Unknown,
        })
    }

    /// The responses of many APIs have their candles inside an object.
    fn candles_at(head: &[u8], offset: usize) -> Option<Detection> {
        let (keys, rows) = JsonRecords::first(&head[offset..])?;
        let found = Container::Json(offset).with_names(&keys, &rows[0]);
        matches!(&found, Detection::Tables(_, it) if it[0].layout == Layout::Candles)
            .then_some(found)
    }

    fn with_names(self, names: &[String], row: &ByteRecord) -> Detection {
        let row: Vec<&[u8]> = row.iter().map(bare).collect();
        let names: Vec<&[u8]> = names.iter().map(String::as_bytes).collect();
        let columns = match names.is_empty() {
            true => Columns::of_row(&row).map(Ok),
            false => Columns::of_header(&Header::new(&names), &row),
        };
        match (columns, &self) {
            (Some(Ok(columns)), _) => Detection::Tables(self, vec![columns]),
            (Some(Err(Incomplete { message })), _) => Detection::Rejected(message),
            (None, Container::Json(_)) => Detection::Unknown,
            (None, _) => Detection::Rejected(
                "it has no column `time`, `open`, `high`, `low`, `close` or `price`: name a table of \
                 candles, trades, quotes or books"
                    .into(),
            ),
        }
    }

    pub(super) fn open(&self, input: &Input, columns: &Columns) -> Result<Box<dyn Records>> {
        let is_used = |at: usize| columns.used().any(|it| it == at);
        Ok(match self {
            Container::Csv(dialect) => {
                Box::new(CsvRecords::open(input.stream()?, dialect.clone(), columns)?)
            }
            Container::Json(offset) => Box::new(JsonRecords::open(input.stream()?, *offset)?),
            Container::Parquet => Box::new(ParquetRecords::open(input, is_used)?),
            Container::Feather => Box::new(FeatherRecords::open(input, is_used)?),
        })
    }

    /// The unit of a row number in messages.
    pub(super) fn unit(&self) -> &'static str {
        if matches!(self, Container::Csv(_)) { "line" } else { "row" }
    }
}

/// The first row; it is empty if there is none.
fn first(records: &mut dyn Records) -> Result<ByteRecord> {
    let mut record = ByteRecord::new();
    records.read(&mut record, &mut 0)?;
    Ok(record)
}
