//! Export of a table as Parquet, with exact decimals, times in nanoseconds, and real nulls.

use std::sync::Arc;

use parquet::basic::{Compression, LogicalType, Repetition, TimeUnit, Type as Physical};
use parquet::data_type::{
    BoolType, ByteArray, ByteArrayType, FixedLenByteArray, FixedLenByteArrayType, Int64Type,
};
use parquet::errors::ParquetError;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::{SerializedColumnWriter, SerializedFileWriter};
use parquet::schema::types::Type;

use super::sink::{Out, Schema, Sink};
use crate::read::error::Error;
use crate::tables::Kind;
use crate::value::Value;

/// Rows that are kept in memory until they are written together.
const ROWS_PER_GROUP: usize = 65_536;
/// Digits that 16 bytes always hold.
const DIGITS: i32 = 38;

pub(super) struct ParquetSink {
    writer: SerializedFileWriter<Out>,
    rows: usize,
    columns: Vec<Values>,
}

/// Values of one column, and for each row whether there is one.
struct Values {
    data: Data,
    levels: Vec<i16>,
    is_optional: bool,
}

enum Data {
    Texts(Vec<ByteArray>),
    Integers(Vec<i64>),
    Flags(Vec<bool>),
    Decimals(Vec<FixedLenByteArray>),
}

impl ParquetSink {
    pub(super) fn begin(table: &Schema<'_>, out: Out) -> Result<ParquetSink, Error> {
        let fields = table
            .columns
            .iter()
            .map(|column| Ok(Arc::new(field(column, table.decimals.cast_signed())?)));
        let fields = fields.collect::<Result<_, _>>().map_err(broken)?;
        let schema = Type::group_type_builder(table.name).with_fields(fields).build();
        let properties = WriterProperties::builder().set_compression(Compression::SNAPPY).build();
        let schema = Arc::new(schema.map_err(broken)?);
        let writer =
            SerializedFileWriter::new(out, schema, Arc::new(properties)).map_err(broken)?;
        Ok(ParquetSink { writer, rows: 0, columns: table.columns.iter().map(Values::of).collect() })
    }

    fn write_group(&mut self) -> Result<(), ParquetError> {
        let mut group = self.writer.next_row_group()?;
        for values in &mut self.columns {
            let Some(mut column) = group.next_column()? else { break };
            values.write(&mut column)?;
            column.close()?;
        }
        group.close()?;
        self.rows = 0;
        Ok(())
    }
}

fn broken(error: ParquetError) -> Error {
    match error {
        ParquetError::External(error) => match error.downcast::<std::io::Error>() {
            Ok(error) => Error::from(*error),
            Err(error) => Error::from(std::io::Error::other(error)),
        },
        error => Error::from(std::io::Error::other(error)),
    }
}

fn field(
    &(name, kind, is_optional): &(&str, Kind, bool),
    decimals: i32,
) -> Result<Type, ParquetError> {
    let (physical, logical) = match kind {
        Kind::Text => (Physical::BYTE_ARRAY, Some(LogicalType::String)),
        Kind::Integer => (Physical::INT64, None),
        Kind::Flag => (Physical::BOOLEAN, None),
        Kind::Number | Kind::Amount => {
            (Physical::FIXED_LEN_BYTE_ARRAY, Some(LogicalType::decimal(decimals, DIGITS)))
        }
        Kind::Time => (Physical::INT64, Some(LogicalType::timestamp(true, TimeUnit::NANOS))),
    };
    let presence = if is_optional { Repetition::OPTIONAL } else { Repetition::REQUIRED };
    let field = Type::primitive_type_builder(name, physical);
    let field = field.with_repetition(presence).with_logical_type(logical);
    match kind {
        Kind::Number | Kind::Amount => {
            let field = field.with_length(size_of::<i128>() as i32);
            field.with_precision(DIGITS).with_scale(decimals).build()
        }
        _ => field.build(),
    }
}

impl Values {
    fn of(&(_, kind, is_optional): &(&str, Kind, bool)) -> Values {
        let data = match kind {
            Kind::Text => Data::Texts(Vec::new()),
            Kind::Integer | Kind::Time => Data::Integers(Vec::new()),
            Kind::Flag => Data::Flags(Vec::new()),
            Kind::Number | Kind::Amount => Data::Decimals(Vec::new()),
        };
        Values { data, levels: Vec::new(), is_optional }
    }

    fn push(&mut self, value: &Value<'_>) {
        self.levels.push((*value != Value::None).into());
        let decimal = |value: i128| ByteArray::from(value.to_be_bytes().to_vec()).into();
        match (&mut self.data, *value) {
            (Data::Texts(texts), Value::Text(text)) => texts.push(text.into()),
            (Data::Integers(values), Value::Integer(value) | Value::Time(value)) => {
                values.push(value)
            }
            (Data::Flags(flags), Value::Flag(flag)) => flags.push(flag),
            (Data::Decimals(values), Value::Number(value)) => values.push(decimal(value.into())),
            (Data::Decimals(values), Value::Amount(value)) => values.push(decimal(value)),
            _ => {}
        }
    }

    fn write(&mut self, column: &mut SerializedColumnWriter<'_>) -> Result<(), ParquetError> {
        let levels = self.is_optional.then_some(&*self.levels);
        match &mut self.data {
            Data::Texts(texts) => {
                column.typed::<ByteArrayType>().write_batch(texts, levels, None)?;
                texts.clear();
            }
            Data::Integers(values) => {
                column.typed::<Int64Type>().write_batch(values, levels, None)?;
                values.clear();
            }
            Data::Flags(flags) => {
                column.typed::<BoolType>().write_batch(flags, levels, None)?;
                flags.clear();
            }
            Data::Decimals(values) => {
                column.typed::<FixedLenByteArrayType>().write_batch(values, levels, None)?;
                values.clear();
            }
        }
        self.levels.clear();
        Ok(())
    }
}

impl Sink for ParquetSink {
    fn row(&mut self, row: &[Value<'_>]) -> Result<(), Error> {
        self.columns.iter_mut().zip(row).for_each(|(column, value)| column.push(value));
        self.rows += 1;
        if self.rows >= ROWS_PER_GROUP { self.write_group().map_err(broken) } else { Ok(()) }
    }

    fn end(mut self: Box<Self>) -> Result<(), Error> {
        if self.rows > 0 {
            self.write_group().map_err(broken)?;
        }
        self.writer.close().map(drop).map_err(broken)
    }
}
