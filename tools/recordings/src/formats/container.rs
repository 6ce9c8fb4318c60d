//! The kinds of files that hold a table, and their detection.

use std::io::{Cursor, Read};

use anyhow::Result;
use csv::ByteRecord;

use super::columns::Columns;
use super::delimited::{self, CsvRecords, Dialect};
use super::feather::{self, FeatherRecords};
use super::header::Header;
use super::headerless::assumed_header;
use super::json;
use super::json::JsonRecords;
use super::layout::Layout;
use super::parquet_file::{self, ParquetRecords};
use super::proposal::{Advice, Detection, Proposal, Statements, advice, propose};
use super::records::{RECORD_BYTES_MAX, Records, TOO_LONG};
use crate::cells::bare;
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

impl Container {
    /// `head` is the beginning of the file.
    pub(super) fn detect(
        input: &Input,
        head: &[u8],
        statements: &Statements,
    ) -> Result<Detection<Container>> {
        if head.starts_with(parquet_file::MAGIC) {
            let mut records = ParquetRecords::open(input, &|_| true)?;
            return Ok(Container::Parquet.with_names(
                &records.names(),
                &first(&mut records)?,
                statements,
            ));
        }
        if head.starts_with(feather::MAGIC) {
            let mut records = FeatherRecords::open(input, &|_| true)?;
            return Ok(Container::Feather.with_names(
                &records.names(),
                &first(&mut records)?,
                statements,
            ));
        }
        if head.starts_with(b"FEA1") {
            return Ok(Detection::Rejected(
                "version 1 of Feather: save it with a newer pyarrow".into(),
            ));
        }
        let of_json = match Container::detect_json(input, head, statements) {
            Ok(Some(found)) => return Ok(found),
            Ok(None) => None,
            Err(error) => Some(Advice { cause: format!("row 1: {error:#}"), ..Advice::default() }),
        };
        let mut head = head.to_vec();
        if head.len() as u64 == HEAD_BYTES && of_json.is_none() && !delimited::has_first_row(&head)
        {
            head.clear();
            // The reader hits damage again, and reports it with its position.
            let _ = input.stream()?.take(2 * RECORD_BYTES_MAX).read_to_end(&mut head);
        }
        let mut lines = head.split(|byte| b"\r\n".contains(byte)).filter(|line| !line.is_empty());
        let mut is_longer = |limit| lines.next().is_some_and(|line| line.len() as u64 >= limit);
        let is_header_cut = is_longer(HEAD_BYTES);
        let is_row_cut = is_longer(RECORD_BYTES_MAX);
        if is_header_cut {
            head.truncate(HEAD_BYTES as usize);
        }
        Ok(match delimited::detect(&head, statements) {
            Detection::Unknown(advice) => Detection::Unknown(of_json.or(advice)),
            Detection::Rejected(_) if of_json.is_some() => Detection::Unknown(of_json),
            _ if is_header_cut => Detection::Rejected(format!(
                "line 1 is longer than {HEAD_BYTES} bytes: save only the columns that are needed"
            )),
            _ if is_row_cut => Detection::Rejected(format!("the first row is {TOO_LONG}")),
            Detection::Tables(dialect, tables) => {
                Detection::Tables(Container::Csv(dialect), tables)
            }
            Detection::Rejected(reason) => Detection::Rejected(reason),
        })
    }

    fn detect_json(
        input: &Input,
        head: &[u8],
        statements: &Statements,
    ) -> Result<Option<Detection<Container>>> {
        if !matches!(head.trim_ascii_start(), [b'[' | b'{', ..]) {
            return Ok(None);
        }
        let inner =
            json::inner_lists(head).find_map(|at| Container::candles_at(head, at, statements));
        if inner.is_some() {
            return Ok(inner);
        }
        // One deep book can be longer than the head.
        let (keys, rows) = JsonRecords::first(input.stream()?)?;
        let has_lists = |row: &ByteRecord| row.iter().all(|cell| matches!(cell, [b'{' | b'[', ..]));
        let mut all =
            rows.iter().map(|row| match Container::Json(0).with_names(&keys, row, statements) {
                Detection::Tables(..) if has_lists(row) => Detection::Rejected(BY_COLUMNS.into()),
                detection => detection,
            });
        let known = all.clone().find(|detection| !matches!(detection, Detection::Unknown(_)));
        Ok(known.or_else(|| all.next()))
    }

    /// The responses of many APIs have their candles inside an object.
    fn candles_at(
        head: &[u8],
        offset: usize,
        statements: &Statements,
    ) -> Option<Detection<Container>> {
        let (keys, rows) =
            JsonRecords::first(Box::new(Cursor::new(head[offset..].to_vec()))).ok()?;
        let found = Container::Json(offset).with_names(&keys, rows.first()?, statements);
        let Detection::Tables(_, tables) = &found else { return None };
        let is_meant =
            |reading: &Columns| reading.layout == Layout::Candles || reading.statement.is_some();
        tables.iter().flatten().any(is_meant).then_some(found)
    }

    fn with_names(
        self,
        names: &[String],
        row: &ByteRecord,
        statements: &Statements,
    ) -> Detection<Container> {
        let row: Vec<&[u8]> = row.iter().map(bare).collect();
        let header = if names.is_empty() {
            assumed_header(&row, 0)
        } else {
            Header::of_names(names.to_vec(), true)
        };
        match propose(&header, &row, statements) {
            Proposal::Readings(readings) => Detection::Tables(self, vec![readings]),
            Proposal::Incomplete(message) => Detection::Rejected(message),
            Proposal::None => {
                Detection::Unknown(advice(header.is_in_file.then_some(&header), &row, statements))
            }
        }
    }

    /// The cells of columns that are not used may be left empty.
    pub(super) fn open(
        &self,
        input: &Input,
        columns: &Columns,
        is_used: &dyn Fn(usize) -> bool,
    ) -> Result<Box<dyn Records>> {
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
