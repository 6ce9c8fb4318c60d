//! Feather files, which are Arrow IPC files, read one record batch at a time. Nested columns are ignored.

use std::io::BufReader;

use anyhow::{Result, anyhow};
use arrow_array::cast::AsArray;
use arrow_array::types::{self, ArrowPrimitiveType};
use arrow_array::{Array, RecordBatch, downcast_integer_array, downcast_temporal_array};
use arrow_ipc::reader::FileReader;
use arrow_schema::{ArrowError, DataType, TimeUnit};
use cli_support::escaped::Escaped;
use cli_support::open::InputFile;
use csv::ByteRecord;

use super::records::{RECORD_BYTES_MAX, Records};
use super::typed::{Unit, write_integer, write_plain};
use crate::guard::guarded;
use crate::input::Input;

pub(super) const MAGIC: &[u8] = b"ARROW1";

pub(super) struct FeatherRecords {
    name: String,
    file: FileReader<BufReader<InputFile>>,
    is_used: Vec<bool>,
    batch: Option<RecordBatch>,
    /// The next row of the batch.
    at: usize,
    rows: u64,
    cell: Vec<u8>,
}

impl FeatherRecords {
    /// Converts only the columns for which `is_used` is true.
    pub(super) fn open(input: &Input, is_used: &dyn Fn(usize) -> bool) -> Result<FeatherRecords> {
        let (name, file) = (input.to_string(), InputFile::open(input.seekable()?)?);
        let file = guarded(&name, || FileReader::try_new_buffered(file, None).map_err(unreadable))?;
        let is_used = (0..file.schema().fields().len()).map(is_used).collect();
        Ok(FeatherRecords { name, file, is_used, batch: None, at: 0, rows: 0, cell: Vec::new() })
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.file.schema().fields().iter().map(|field| field.name().clone()).collect()
    }
}

impl Records for FeatherRecords {
    fn read(&mut self, record: &mut ByteRecord, number: &mut u64) -> Result<bool> {
        self.rows += 1;
        *number = self.rows;
        while self.batch.as_ref().is_none_or(|batch| self.at == batch.num_rows()) {
            // Free the last batch before the next one is read.
            (self.batch, self.at) = (None, 0);
            self.batch = guarded(&self.name, || self.file.next().transpose().map_err(unreadable))?;
            if self.batch.is_none() {
                return Ok(false);
            }
        }
        record.clear();
        for (column, is_used) in self.batch.iter().flat_map(RecordBatch::columns).zip(&self.is_used)
        {
            self.cell.clear();
            if *is_used {
                write(&mut self.cell, column, self.at);
            }
            record.push_field(&self.cell);
        }
        self.at += 1;
        Ok(true)
    }
}

/// Writes nothing for a null, or for a type that no market data has.
fn write(cell: &mut Vec<u8>, column: &dyn Array, at: usize) -> Option<()> {
    if at >= column.len() || column.is_null(at) {
        return None;
    }
    match column.data_type() {
        DataType::Boolean => write_plain(cell, column.as_boolean_opt()?.value(at)),
        DataType::Float32 => write_plain(cell, value::<types::Float32Type>(column, at)?),
        DataType::Float64 => write_plain(cell, value::<types::Float64Type>(column, at)?),
        DataType::Utf8 => write_plain(cell, column.as_string_opt::<i32>()?.value(at)),
        DataType::LargeUtf8 => write_plain(cell, column.as_string_opt::<i64>()?.value(at)),
        DataType::Utf8View => write_plain(cell, column.as_string_view_opt()?.value(at)),
        DataType::List(_) => write_list(cell, &column.as_list_opt::<i32>()?.value(at)),
        DataType::LargeList(_) => write_list(cell, &column.as_list_opt::<i64>()?.value(at)),
        DataType::Dictionary(..) => {
            let dictionary = column.as_any_dictionary_opt()?;
            let (key, _) = integer(dictionary.keys(), at)?;
            write(cell, dictionary.values(), key.try_into().ok()?)?;
        }
        _ => integer(column, at).map(|(value, unit)| write_integer(cell, value, unit))?,
    }
    Some(())
}

fn write_list(cell: &mut Vec<u8>, items: &dyn Array) {
    cell.push(b'[');
    // A list of nulls can claim any length. One that is cut here has no end, and is rejected if it is read.
    for at in 0..items.len() {
        if cell.len() as u64 > RECORD_BYTES_MAX {
            return;
        }
        if at > 0 {
            cell.push(b',');
        }
        write(cell, items, at);
    }
    cell.push(b']');
}

fn integer(column: &dyn Array, at: usize) -> Option<(i128, Unit)> {
    let unit = unit(column.data_type())?;
    let value = downcast_integer_array!(
        column => i128::from(*column.values().get(at)?),
        DataType::Decimal128(..) => value::<types::Decimal128Type>(column, at)?,
        _ => downcast_temporal_array!(
            column => i128::from(*column.values().get(at)?),
            _ => return None,
        ),
    );
    Some((value, unit))
}

fn unit(data_type: &DataType) -> Option<Unit> {
    let unit_ns = |unit: &TimeUnit| match unit {
        TimeUnit::Second => 1_000_000_000,
        TimeUnit::Millisecond => 1_000_000,
        TimeUnit::Microsecond => 1_000,
        TimeUnit::Nanosecond => 1,
    };
    Some(match data_type {
        DataType::Decimal128(_, places) => Unit::Decimal((*places).into()),
        DataType::Date32 => Unit::Days,
        DataType::Date64 => Unit::Time { unit_ns: 1_000_000, is_utc: false },
        DataType::Timestamp(unit, zone) => {
            Unit::Time { unit_ns: unit_ns(unit), is_utc: zone.is_some() }
        }
        DataType::Time64(unit) => Unit::TimeOfDay { unit_ns: unit_ns(unit) },
        _ if data_type.is_integer() => Unit::One,
        _ => return None,
    })
}

fn value<T: ArrowPrimitiveType>(column: &dyn Array, at: usize) -> Option<T::Native> {
    column.as_primitive_opt::<T>()?.values().get(at).copied()
}

fn unreadable(error: ArrowError) -> anyhow::Error {
    if matches!(error, ArrowError::MemoryError(_)) {
        return anyhow!(
            "a record batch does not fit in memory: save the file with `chunksize=65536`, or as Parquet. \
             If the file is small, it is damaged"
        );
    }
    anyhow!("cannot be read ({}): download or copy it again", Escaped(&error.to_string()))
}
