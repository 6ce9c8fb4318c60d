//! The reader of any message. Its time and memory are proportional to the length of the input.

use crate::error::{Error, FieldError};
use crate::float;
use crate::schema::{Block, Field, Kind, Schema};
use crate::value::{Decimal, Entry, Header, Message, Value};

/// The deepest message of the schemas is an error in the data of an error in a WebSocket response.
pub(crate) const DEPTH_MAX: usize = 4;

impl Schema {
    /// Reads one complete message. In FIX SBE, `bytes` begin after the [framing header](crate::frame).
    ///
    /// A block is skipped by the length that its header gives, so a message of another version can be read.
    pub fn decode(&'static self, bytes: &[u8]) -> Result<Message, Error> {
        self.reader(bytes, 1).message()
    }

    /// Reads only the header, and checks nothing in it.
    pub fn header(&'static self, bytes: &[u8]) -> Result<Header, Error> {
        self.reader(bytes, 1).header()
    }

    fn reader<'a>(&'static self, rest: &'a [u8], depth: usize) -> Reader<'a> {
        Reader { schema: self, rest, depth, exponents: Vec::new() }
    }
}

struct Reader<'a> {
    schema: &'static Schema,
    rest: &'a [u8],
    depth: usize,
    /// The exponents of the enclosing blocks by their stems, the innermost last.
    exponents: Vec<(&'static str, i8)>,
}

impl<'a> Reader<'a> {
    fn message(&mut self) -> Result<Message, Error> {
        if self.depth > DEPTH_MAX {
            return Err(Error::TooDeep);
        }
        let header = self.header()?;
        if header.schema_id != self.schema.id.id {
            return Err(Error::SchemaId(header.schema_id));
        }
        let body =
            self.entry(self.schema.template(header.template)?, header.block_length.into())?;
        // A later version may have more groups and texts.
        if !self.rest.is_empty() && header.version <= self.schema.id.version {
            return Err(Error::TrailingBytes);
        }
        Ok(Message { header, body })
    }

    fn header(&mut self) -> Result<Header, Error> {
        let mut header = Header {
            block_length: self.unsigned(2)? as u16,
            template: self.unsigned(2)? as u16,
            schema_id: self.unsigned(2)? as u16,
            version: self.unsigned(2)? as u16,
            ..Header::default()
        };
        if self.schema.has_fix_header {
            header.seq_num = self.unsigned(4)? as u32;
            header.sending_time_us = integer(self.take(8)?, true) as i64;
        }
        Ok(header)
    }

    fn entry(&mut self, block: &'static Block, length: usize) -> Result<Entry, Error> {
        let (mut fixed, outer) = (self.take(length)?, self.exponents.len());
        let mut values = Vec::with_capacity(block.fields.len());
        for field in &block.fields {
            let value = match field.kind {
                Kind::Constant => constant(field),
                Kind::Group { length_size, count_size, ref entry } => {
                    self.group(field, entry, length_size, count_size)?
                }
                Kind::Text { length_size } | Kind::Message { length_size } => {
                    self.data(field, length_size)?
                }
                // The block of an earlier version ends before the newer fields.
                _ if fixed.is_empty() => Value::Null,
                _ => {
                    let split = fixed.split_at_checked(field.kind.size());
                    let (bytes, rest) = split.ok_or(field.error(FieldError::Invalid))?;
                    fixed = rest;
                    self.fixed(field, bytes)?
                }
            };
            if value.is_null() && !field.is_optional {
                return Err(field.error(FieldError::Missing));
            }
            values.push(value);
        }
        self.exponents.truncate(outer);
        Ok(Entry { block, values })
    }

    fn fixed(&mut self, field: &'static Field, bytes: &[u8]) -> Result<Value, Error> {
        let number = integer(bytes, field.kind.is_signed());
        let invalid = field.error(FieldError::Invalid);
        Ok(match &field.kind {
            Kind::Set(choices) => {
                let chosen = choices.values.iter().filter(|it| number >> it.1 & 1 == 1);
                Value::Set(chosen.map(|it| it.0).collect())
            }
            Kind::Float if float::is_null(number as u32) => Value::Null,
            Kind::Float => Value::Float(number as u32),
            kind if number == kind.null() => Value::Null,
            Kind::Bool if number > 1 => return Err(invalid),
            Kind::Bool => Value::Bool(number == 1),
            Kind::Enum(choices) => {
                Value::Enum { code: number as u8, name: choices.name(number as u8).ok_or(invalid)? }
            }
            Kind::Decimal { exponent, .. } => {
                let known = self.exponents.iter().rfind(|it| it.0 == *exponent).ok_or(invalid)?;
                Value::Decimal(Decimal { mantissa: number, exponent: known.1 })
            }
            Kind::Exponent => {
                self.exponents.push((field.stem(), number as i8));
                Value::Integer(number)
            }
            _ => Value::Integer(number),
        })
    }

    fn group(
        &mut self,
        field: &Field,
        entry: &'static Block,
        length_size: usize,
        count_size: usize,
    ) -> Result<Value, Error> {
        let (length, count) = (self.unsigned(length_size)?, self.unsigned(count_size)?);
        if count.saturating_mul(length.max(1)) > self.rest.len() {
            return Err(field.error(FieldError::Count));
        }
        let mut entries = Vec::new();
        for _ in 0..count {
            entries.push(self.entry(entry, length)?);
        }
        Ok(Value::Group(entries))
    }

    fn data(&mut self, field: &Field, length_size: usize) -> Result<Value, Error> {
        let length = self.unsigned(length_size)?;
        let bytes = self.take(length)?;
        if bytes.is_empty() && field.is_optional {
            return Ok(Value::Null);
        }
        if matches!(field.kind, Kind::Message { .. }) {
            let message = self.schema.reader(bytes, self.depth + 1).message()?;
            return Ok(Value::Message(Box::new(message)));
        }
        let text = str::from_utf8(bytes).map_err(|_| field.error(FieldError::Invalid))?;
        Ok(Value::Text(text.to_owned()))
    }

    fn unsigned(&mut self, size: usize) -> Result<usize, Error> {
        Ok(integer(self.take(size)?, false) as usize)
    }

    fn take(&mut self, length: usize) -> Result<&'a [u8], Error> {
        self.rest.split_off(..length).ok_or(Error::Truncated)
    }
}

fn constant(field: &Field) -> Value {
    match field.default.unwrap_or_default() {
        "True" => Value::Bool(true),
        text => Value::Text(text.to_owned()),
    }
}

/// A little-endian number of at most 16 bytes.
#[inline]
fn integer(bytes: &[u8], is_signed: bool) -> i128 {
    // The usual sizes need no copy of variable length.
    match (bytes, is_signed) {
        (&[byte], false) => byte.into(),
        (&[byte], true) => byte.cast_signed().into(),
        (&[low, high], false) => u16::from_le_bytes([low, high]).into(),
        _ => match (bytes.try_into(), is_signed) {
            (Ok(word), false) => u64::from_le_bytes(word).into(),
            (Ok(word), true) => i64::from_le_bytes(word).into(),
            (Err(_), _) => integer_of_any_size(bytes, is_signed),
        },
    }
}

fn integer_of_any_size(bytes: &[u8], is_signed: bool) -> i128 {
    let is_negative = is_signed && bytes.last().is_some_and(|it| it & 0x80 != 0);
    let mut wide = [if is_negative { 0xff } else { 0 }; 16];
    wide[..bytes.len()].copy_from_slice(bytes);
    i128::from_le_bytes(wide)
}
