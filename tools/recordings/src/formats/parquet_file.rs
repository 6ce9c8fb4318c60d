//! Parquet files, read a few pages at a time. A list becomes text, as in JSON.

use std::fs::File;

use anyhow::{Result, anyhow, ensure};
use bytes::Bytes;
use cli_support::escaped::Escaped;
use cli_support::open::InputFile;
use csv::ByteRecord;
use parquet::basic::{ConvertedType, LogicalType, TimeUnit};
use parquet::column::reader::{ColumnReader, ColumnReaderImpl};
use parquet::data_type::DataType;
use parquet::errors::ParquetError;
use parquet::file::reader::{ChunkReader, FileReader, Length, SerializedFileReader};
use parquet::schema::types::ColumnDescriptor;

use super::records::Records;
use super::typed::{Unit, write_integer, write_plain};
use crate::guard::guarded;
use crate::input::Input;

pub(super) const MAGIC: &[u8] = b"PAR1";
const BATCH_ROWS: usize = 1_024;
/// The Julian day of 1 January 1970.
const JULIAN_1970: i128 = 2_440_588;

pub(super) struct ParquetRecords {
    name: String,
    file: SerializedFileReader<Chunks>,
    /// One for each column of the file; `None` if it is not read.
    columns: Vec<Option<ColumnCursor>>,
    next_group: usize,
    /// The rows of the current row group that are not decoded yet.
    rows_left: usize,
    /// The rows of the current batch that are not returned yet.
    batch: std::ops::Range<usize>,
    rows: u64,
}

struct Chunks(InputFile);

impl Length for Chunks {
    fn len(&self) -> u64 {
        self.0.handle().map_or(0, |it| it.len())
    }
}

impl ChunkReader for Chunks {
    type T = <File as ChunkReader>::T;

    fn get_read(&self, start: u64) -> Result<Self::T, ParquetError> {
        self.0.handle()?.get_read(start)
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes, ParquetError> {
        self.0.handle()?.get_bytes(start, length)
    }
}

struct ColumnCursor {
    reader: Option<ColumnReader>,
    unit: Unit,
    /// Parquet stores unsigned integers in the bits of signed ones.
    is_unsigned: bool,
    /// The cells of the current batch.
    cells: Cells,
}

struct Cells {
    texts: ByteRecord,
    /// The definition level of a value that is not null.
    defined: i16,
    /// The number of lists around each value.
    depth: i16,
}

impl ParquetRecords {
    /// Reads only the columns for which `is_used` is true.
    pub(super) fn open(input: &Input, is_used: &dyn Fn(usize) -> bool) -> Result<ParquetRecords> {
        let (name, file) = (input.to_string(), Chunks(InputFile::open(input.seekable()?)?));
        let file = guarded(&name, || SerializedFileReader::new(file).map_err(unreadable))?;
        let described = file.metadata().file_metadata().schema_descr().columns().iter().enumerate();
        let columns = described.map(|(at, column)| {
            let is_unsigned =
                matches!(column.converted_type(), ConvertedType::UINT_32 | ConvertedType::UINT_64);
            let cursor = ColumnCursor {
                reader: None,
                is_unsigned,
                unit: unit(column),
                cells: Cells {
                    texts: ByteRecord::new(),
                    defined: column.max_def_level(),
                    depth: column.max_rep_level(),
                },
            };
            is_used(at).then_some(cursor)
        });
        Ok(ParquetRecords {
            columns: columns.collect(),
            name,
            file,
            next_group: 0,
            rows_left: 0,
            batch: 0..0,
            rows: 0,
        })
    }

    pub(super) fn names(&self) -> Vec<String> {
        let columns = self.file.metadata().file_metadata().schema_descr().columns();
        let paths = columns.iter().map(|column| column.path().string());
        paths.map(|path| path.replace(".list.element", "").replace(".list.item", "")).collect()
    }

    fn next_batch(&mut self) -> Result<bool> {
        while self.rows_left == 0 {
            if self.next_group == self.file.num_row_groups() {
                return Ok(false);
            }
            self.open_group()?;
        }
        let rows = self.rows_left.min(BATCH_ROWS);
        for column in self.columns.iter_mut().flatten() {
            column.decode(rows).map_err(unreadable)?;
            ensure!(
                column.cells.texts.len() == rows,
                "a column ends early: download or copy the file again"
            );
        }
        (self.rows_left, self.batch) = (self.rows_left - rows, 0..rows);
        Ok(true)
    }

    fn open_group(&mut self) -> Result<()> {
        let group = self.file.get_row_group(self.next_group).map_err(unreadable)?;
        for (at, column) in self.columns.iter_mut().enumerate() {
            if let Some(column) = column {
                column.reader = Some(group.get_column_reader(at).map_err(unreadable)?);
            }
        }
        self.rows_left = group.metadata().num_rows().try_into().unwrap_or(0);
        self.next_group += 1;
        Ok(())
    }
}

impl Records for ParquetRecords {
    fn read(&mut self, record: &mut ByteRecord, number: &mut u64) -> Result<bool> {
        self.rows += 1;
        *number = self.rows;
        if self.batch.is_empty() && !guarded(&self.name.clone(), || self.next_batch())? {
            return Ok(false);
        }
        record.clear();
        for column in &self.columns {
            let cell = column.as_ref().and_then(|it| it.cells.texts.get(self.batch.start));
            record.push_field(cell.unwrap_or_default());
        }
        self.batch.start += 1;
        Ok(true)
    }
}

impl ColumnCursor {
    fn decode(&mut self, rows: usize) -> Result<(), ParquetError> {
        let (unit, cells) = (self.unit, &mut self.cells);
        let is_unsigned = self.is_unsigned;
        let bytes = |cell: &mut Vec<u8>, bytes: &[u8]| match unit {
            Unit::Decimal(_) => write_integer(cell, big_endian(bytes), unit),
            _ => cell.extend_from_slice(bytes),
        };
        cells.texts.clear();
        let Some(reader) = &mut self.reader else { return Ok(()) };
        match reader {
            ColumnReader::BoolColumnReader(reader) => decode(reader, rows, cells, write_plain),
            ColumnReader::FloatColumnReader(reader) => decode(reader, rows, cells, write_plain),
            ColumnReader::DoubleColumnReader(reader) => decode(reader, rows, cells, write_plain),
            ColumnReader::Int32ColumnReader(reader) => decode(reader, rows, cells, |cell, bits| {
                let value = if is_unsigned { bits.cast_unsigned().into() } else { bits.into() };
                write_integer(cell, value, unit)
            }),
            ColumnReader::Int64ColumnReader(reader) => decode(reader, rows, cells, |cell, bits| {
                let value = if is_unsigned { bits.cast_unsigned().into() } else { bits.into() };
                write_integer(cell, value, unit)
            }),
            ColumnReader::Int96ColumnReader(it) => decode(it, rows, cells, |cell, it| {
                write_integer(cell, legacy_time(it.data()), Unit::Time { unit_ns: 1, is_utc: true })
            }),
            ColumnReader::ByteArrayColumnReader(it) => {
                decode(it, rows, cells, |cell, it| bytes(cell, it.data()))
            }
            ColumnReader::FixedLenByteArrayColumnReader(it) => {
                decode(it, rows, cells, |cell, it| bytes(cell, it.data()))
            }
        }
    }
}

fn decode<T: DataType>(
    reader: &mut ColumnReaderImpl<T>,
    rows: usize,
    cells: &mut Cells,
    write: impl Fn(&mut Vec<u8>, T::T),
) -> Result<(), ParquetError> {
    let mut definitions = Vec::new();
    let mut repetitions = Vec::new();
    let mut values = Vec::new();
    let (.., count) =
        reader.read_records(rows, Some(&mut definitions), Some(&mut repetitions), &mut values)?;
    let mut values = values.into_iter();
    let mut cell = Vec::new();
    // The repetition level of a value is the number of lists that it continues. At 0, a row begins.
    let continued = |at: usize| repetitions.get(at).copied().unwrap_or(0);
    for at in 0..count {
        // A column that cannot be null has no definition levels.
        if definitions.get(at).is_none_or(|level| *level == cells.defined) {
            cell.extend((continued(at)..cells.depth).map(|_| b'['));
            values.next().into_iter().for_each(|value| write(&mut cell, value));
            cell.extend((continued(at + 1)..cells.depth).map(|_| b']'));
        }
        if continued(at + 1) == 0 {
            cells.texts.push_field(&cell);
            cell.clear();
        } else {
            cell.push(b',');
        }
    }
    Ok(())
}

fn unit(column: &ColumnDescriptor) -> Unit {
    let unit_ns = |unit: &TimeUnit| match unit {
        TimeUnit::MILLIS => 1_000_000,
        TimeUnit::MICROS => 1_000,
        TimeUnit::NANOS => 1,
    };
    match (column.logical_type_ref(), column.converted_type()) {
        (Some(LogicalType::Timestamp(it)), _) => {
            Unit::Time { unit_ns: unit_ns(&it.unit), is_utc: it.is_adjusted_to_u_t_c }
        }
        (Some(LogicalType::Time(it)), _) => Unit::TimeOfDay { unit_ns: unit_ns(&it.unit) },
        (_, ConvertedType::TIMESTAMP_MILLIS) => Unit::Time { unit_ns: 1_000_000, is_utc: true },
        (_, ConvertedType::TIMESTAMP_MICROS) => Unit::Time { unit_ns: 1_000, is_utc: true },
        (_, ConvertedType::DATE) => Unit::Days,
        (_, ConvertedType::DECIMAL) => Unit::Decimal(column.type_scale()),
        _ => Unit::One,
    }
}

/// A signed integer. One that is too long saturates, and is then rejected as too large.
fn big_endian(bytes: &[u8]) -> i128 {
    let sign = if bytes.first().is_some_and(|it| *it >= 0x80) { -1 } else { 0 };
    bytes
        .iter()
        .fold(sign, |sum: i128, byte| sum.saturating_mul(256).saturating_add((*byte).into()))
}

/// Spark's times: the nanoseconds of the day in two words, and the Julian day.
fn legacy_time(words: &[u32]) -> i128 {
    let word = |at: usize| i128::from(words.get(at).copied().unwrap_or(0));
    (word(2) - JULIAN_1970) * 86_400_000_000_000 + (word(1) << 32) + word(0)
}

fn unreadable(error: ParquetError) -> anyhow::Error {
    let cause = error.to_string();
    anyhow!(
        "cannot be read ({}): download it again, or save it with snappy, zstd, lz4 or gzip",
        Escaped(&cause)
    )
}
