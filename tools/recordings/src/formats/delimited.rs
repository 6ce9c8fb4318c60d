//! CSV files: detection of the separator, title lines and header, and reading of the rows.

use std::collections::BTreeMap;
use std::io::{self, Chain, Cursor, Read, Take};

use anyhow::{Result, anyhow, ensure};
use cli_support::open::Stream;
use csv::{ByteRecord, ReaderBuilder, Terminator};

use super::columns::Columns;
use super::header::{Header, is_header};
use super::headerless::assumed_header;
use super::layout::{Column, Layout, Publisher};
use super::number::is_number;
use super::proposal::{Detection, Proposal, Statements, advice, propose};
use super::records::{RECORD_BYTES_MAX, Records, TOO_LONG, time_in};
use crate::cells::{Splitter, bare, line_end, separators};
use crate::date::WrittenTime;

/// The maximum number of lines before the header or the first row.
const TITLE_LINES_MAX: usize = 50;
/// The maximum number of lines that continue a header, as with yfinance's tickers.
const MORE_HEADER_LINES_MAX: usize = 3;

/// How one CSV file is written.
#[derive(Clone)]
pub(super) struct Dialect {
    separator: u8,
    line_end: u8,
    width: usize,
    /// Lines and bytes before the first row.
    skipped: (u64, u64),
}

/// The first lines of a file, split at one separator.
struct Head<'a> {
    lines: &'a [&'a [u8]],
    records: Vec<ByteRecord>,
    separator: u8,
    line_end: u8,
    statements: &'a Statements<'a>,
}

/// Whether these bytes have the whole first row, even after the most title lines.
pub(super) fn has_first_row(head: &[u8]) -> bool {
    head.iter().filter(|byte| b"\r\n".contains(byte)).nth(4 * TITLE_LINES_MAX).is_some()
}

/// Detects the table that a file begins with.
pub(super) fn detect(head: &[u8], statements: &Statements) -> Detection<Dialect> {
    let line_end = line_end(head);
    let lines: Vec<&[u8]> =
        head.split(|byte| *byte == line_end).take(2 * TITLE_LINES_MAX).collect();
    let mut heads = BTreeMap::new();
    let mut first_row = None;
    let mut incomplete = None;
    let mut advice = None;
    for (at, line) in lines.iter().enumerate().take(TITLE_LINES_MAX) {
        let mut begins_with_unix_time = false;
        for separator in separators(line) {
            let head = heads.entry(separator).or_insert_with(|| {
                let mut splitter = Splitter::new(separator);
                let records = lines.iter().map(|line| splitter.split(line)).collect();
                Head { lines: &lines, records, separator, line_end, statements }
            });
            let time = head.cells(at).first().and_then(|cell| time_in(cell));
            begins_with_unix_time |= matches!(time, Some(WrittenTime::Utc(_)));
            let detection = match head.with_header(at) {
                Detection::Unknown(_) => {
                    head.without_header(at, first_row.unwrap_or(at), incomplete.is_some())
                }
                detection => detection,
            };
            match detection {
                Detection::Tables(..) => return detection,
                Detection::Rejected(reason) => {
                    incomplete = incomplete.or(Some(format!("line {}: {reason}", at + 1)))
                }
                Detection::Unknown(found) => advice = advice.or(found),
            }
        }
        // A damaged row must not be mistaken for a title.
        let digits = line.iter().filter(|byte| byte.is_ascii_digit()).count();
        if 2 * digits > line.len() || begins_with_unix_time {
            first_row.get_or_insert(at);
        }
    }
    incomplete.map_or(Detection::Unknown(advice), Detection::Rejected)
}

fn is_value(cell: &&[u8]) -> bool {
    is_number(cell) || time_in(cell).is_some()
}

impl Head<'_> {
    fn with_header(&self, at: usize) -> Detection<Dialect> {
        let names = self.cells(at);
        let header = Header::new(&names);
        // A row may have words such as `bid`, and `--table` may give columns by their numbers.
        let has_values = names.iter().any(is_value) && header.first_numbered().is_none();
        let is_row = |line: &usize| self.cells(*line).iter().any(is_value);
        let first = (at + 1..self.lines.len()).find(is_row);
        let row = first.map(|line| self.cells(line)).unwrap_or_default();
        let is_title = names.len() + 1 < row.len();
        let statements = if has_values || is_title { &[] } else { self.statements };
        let readings = match propose(&header, &row, statements) {
            Proposal::Readings(readings) => readings,
            Proposal::Incomplete(message) if !has_values => return Detection::Rejected(message),
            _ => return Detection::Unknown(None),
        };
        let columns = &readings[0];
        let mut dialect =
            self.dialect(at + 1, columns.used().map(|it| it + 1).fold(names.len(), usize::max));
        if !columns.has_header
            || (columns.publisher, columns.layout) == (Publisher::Unknown, Layout::Trades)
        {
            // Bybit has added a column to its spot trades, but not to their header.
            dialect.width = dialect.width.max(row.len());
        }
        let Some(first) = first.filter(|_| columns.layout == Layout::Candles) else {
            return Detection::Tables(dialect, vec![readings]);
        };
        let first = first.min(at + 1 + MORE_HEADER_LINES_MAX);
        let tables = self.by_ticker(at, first, columns, &row).unwrap_or_else(|| vec![readings]);
        Detection::Tables(self.dialect(first, dialect.width), tables)
    }

    /// yfinance writes each column's ticker into the line below or above the names.
    fn by_ticker(
        &self,
        at: usize,
        first_row: usize,
        columns: &Columns,
        row: &[&[u8]],
    ) -> Option<Vec<Vec<Columns>>> {
        let prices = Column::OHLC.map(|it| columns.position(it));
        let is_tickers = |cells: &Vec<&[u8]>| {
            let [open, others @ ..] = prices.map(|at| cells.get(at?).filter(|it| !it.is_empty()));
            let is_labeled =
                cells.first().is_some_and(|it| it.is_empty() || it.eq_ignore_ascii_case(b"ticker"));
            is_labeled && open.is_some() && others.iter().all(|it| *it == open)
        };
        let tickers = (at + 1..first_row)
            .chain(at.checked_sub(1))
            .map(|it| self.cells(it))
            .find(is_tickers)?;
        let mut distinct: Vec<&[u8]> = tickers.iter().skip(1).copied().collect();
        distinct.sort_unstable();
        distinct.dedup();
        let table = |ticker: &[u8]| {
            let mut header = Header::new(&self.cells(at));
            (0..tickers.len()).filter(|it| tickers[*it] != ticker).for_each(|it| header.hide(it));
            let mut found = Columns::find(Layout::Candles, &header, row);
            found.symbol = Some(String::from_utf8_lossy(ticker).to_uppercase());
            found.missing().is_empty().then(|| vec![found])
        };
        Some(distinct.into_iter().filter_map(table).collect::<Vec<_>>()).filter(|it| !it.is_empty())
    }

    /// `first_row` is the line that the rows start at, which is before `at` if the first ones are damaged.
    fn without_header(
        &self,
        at: usize,
        first_row: usize,
        follows_header: bool,
    ) -> Detection<Dialect> {
        let cells = self.cells(at);
        if !cells.iter().any(is_value) {
            return Detection::Unknown(None);
        }
        // Names that are not known may give the columns another meaning than the usual one.
        let is_names = |line: usize| {
            let above = self.cells(line);
            above.len() >= cells.len() && !above.iter().any(|it| is_number(it))
        };
        let names = (0..at).rfind(|line| is_names(*line));
        let is_certain = |reading: &Columns| {
            reading.publisher != Publisher::Unknown || !follows_header && names.is_none()
        };
        match propose(&assumed_header(&cells, 0), &cells, self.statements) {
            Proposal::Readings(readings) if readings.iter().any(is_certain) => {
                Detection::Tables(self.dialect(first_row, cells.len()), vec![readings])
            }
            Proposal::Incomplete(message) => Detection::Rejected(message),
            _ => {
                let header = names.map(|line| Header::new(&self.cells(line)));
                Detection::Unknown(advice(header.as_ref(), &cells, self.statements))
            }
        }
    }

    fn dialect(&self, first_row: usize, width: usize) -> Dialect {
        let bytes = self.lines.iter().take(first_row).map(|line| line.len() as u64 + 1).sum();
        let Head { separator, line_end, .. } = *self;
        Dialect { separator, line_end, width, skipped: (first_row as u64, bytes) }
    }

    /// The cells of a line, without the empty ones at its end.
    fn cells(&self, at: usize) -> Vec<&[u8]> {
        let mut cells = Vec::from_iter(self.records.get(at).into_iter().flatten());
        while cells.pop_if(|cell| cell.is_empty()).is_some() {}
        cells
    }
}

/// The input with an extra line ending, so that every line has one, and with a length limit per line.
type Lines = Take<Chain<Stream, Cursor<[u8; 1]>>>;

pub(super) struct CsvRecords {
    dialect: Dialect,
    reader: csv::Reader<Lines>,
    /// The position of a column whose cells begin with a digit in nearly all rows.
    numeric: usize,
}

impl CsvRecords {
    pub(super) fn open(
        mut stream: Stream,
        dialect: Dialect,
        columns: &Columns,
    ) -> Result<CsvRecords> {
        io::copy(&mut stream.by_ref().take(dialect.skipped.1), &mut io::sink())?;
        let reader = ReaderBuilder::new()
            .has_headers(false)
            .flexible(true)
            .delimiter(dialect.separator)
            .terminator(Terminator::Any(dialect.line_end))
            .from_reader(stream.chain(Cursor::new([dialect.line_end])).take(0));
        let numeric = columns.position(Column::Open).or(columns.position(Column::Time));
        Ok(CsvRecords { dialect, reader, numeric: numeric.unwrap_or(0) })
    }

    fn read_line(&mut self, record: &mut ByteRecord, line: &mut u64) -> Result<bool> {
        *line = self.lines_read() + 1;
        self.reader.get_mut().set_limit(RECORD_BYTES_MAX);
        let is_there = self.reader.read_byte_record(record).map_err(|it| anyhow!("{it}"))?;
        ensure!(self.reader.get_ref().limit() > 0, TOO_LONG);
        // An unclosed quote spans many lines; report the first of them.
        if is_there && !record.as_slice().contains(&self.dialect.line_end) {
            *line = self.lines_read();
        }
        Ok(is_there)
    }

    fn lines_read(&self) -> u64 {
        let position = self.reader.position();
        self.dialect.skipped.0
            + if self.dialect.line_end == b'\n' { position.line() - 1 } else { position.record() }
    }

    /// Empty lines, comments, repeated headers and notes such as "Downloaded from …" are not rows.
    fn is_row(&self, record: &ByteRecord) -> bool {
        let is_numeric = record
            .get(self.numeric)
            .and_then(|it| bare(it).first())
            .is_some_and(u8::is_ascii_digit);
        match record.as_slice().trim_ascii() {
            [] | [0x1a] => false,
            [b'#', ..] if record.len() < self.dialect.width => false,
            _ if is_numeric => true,
            [first, ..] if first.is_ascii_alphabetic() && is_note(record) => false,
            _ => !is_header(record.iter()),
        }
    }

    fn check_width(&self, record: &ByteRecord) -> Result<()> {
        let (found, width) = (record.len(), self.dialect.width);
        let mut beyond = record.iter().skip(width);
        ensure!(
            found == width || found > width && beyond.all(|cell| bare(cell).is_empty()),
            "{found} columns in place of {width}: fix or remove the line, or download the file again"
        );
        Ok(())
    }
}

/// Whether the record is several words in its first cell.
fn is_note(record: &ByteRecord) -> bool {
    let mut cells = record.iter().map(bare);
    cells.next().is_some_and(|it| it.contains(&b' ') && time_in(it).is_none())
        && cells.all(<[u8]>::is_empty)
}

impl Records for CsvRecords {
    fn read(&mut self, record: &mut ByteRecord, line: &mut u64) -> Result<bool> {
        while self.read_line(record, line)? {
            if self.is_row(record) {
                return self.check_width(record).map(|()| true);
            }
        }
        Ok(false)
    }
}
