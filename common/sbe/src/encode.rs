//! The encoder of any message from its JSON form, with times in microseconds.

use serde_json::Value as Json;

use crate::decode::DEPTH_MAX;
use crate::error::{Error, FieldError};
use crate::schema::{Block, Choices, Field, Kind, Schema};
use crate::value::Decimal;
use crate::write::{EXPONENT, Writer};
use crate::{float, json_rules};

impl Schema {
    /// Appends a message. Fields are found by their JSON names, which in FIX SBE are their names in the schema.
    /// The header of a FIX SBE message is left for [`frame::finish`](crate::frame::finish) to complete.
    ///
    /// An exponent is -8 unless `json` gives it, or a mantissa needs a higher one to fit. After an error, `out`
    /// is unchanged.
    pub fn encode(&self, template: u16, json: &Json, out: &mut Vec<u8>) -> Result<(), Error> {
        let start = out.len();
        let mut encoder =
            Encoder { schema: self, out, depth: 0, exponents: Vec::new(), raised: None };
        encoder.message(template, json).inspect_err(|_| out.truncate(start))
    }
}

struct Encoder<'a> {
    schema: &'a Schema,
    out: &'a mut Vec<u8>,
    depth: usize,
    /// The exponents of the enclosing blocks by their stems, the innermost last.
    exponents: Vec<(&'static str, i8)>,
    /// The position of the exponent that was raised because a mantissa did not fit.
    raised: Option<usize>,
}

impl Encoder<'_> {
    fn message(&mut self, template: u16, json: &Json) -> Result<(), Error> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(Error::TooDeep);
        }
        let block = self.schema.template(template)?;
        Writer(self.out).header(self.schema.id, template, block.length as u16);
        if self.schema.has_fix_header {
            Writer(self.out).u32(0).i64(0);
        }
        self.entry(block, json)?;
        self.depth -= 1;
        Ok(())
    }

    /// Writes a block, and writes it again whenever one of its exponents had to be raised.
    fn entry(&mut self, block: &Block, json: &Json) -> Result<(), Error> {
        let (start, outer) = (self.out.len(), self.exponents.len());
        for field in block.fields.iter().filter(|it| matches!(it.kind, Kind::Exponent)) {
            let given = json[field.name].as_i64().and_then(|it| i8::try_from(it).ok());
            self.exponents.push((field.stem(), given.unwrap_or(EXPONENT)));
        }
        loop {
            let mut fields = block.fields.iter().enumerate();
            let result = fields.try_for_each(|(position, field)| {
                self.field(field, json_rules::find(block, field, position, json))
            });
            if result.is_ok() || self.raised.take_if(|it| *it >= outer).is_none() {
                self.exponents.truncate(outer);
                return result;
            }
            self.out.truncate(start);
        }
    }

    fn field(&mut self, field: &Field, json: &Json) -> Result<(), Error> {
        let json = if is_default(field, json) { &Json::Null } else { json };
        match &field.kind {
            Kind::Constant => Ok(()),
            Kind::Group { length_size, count_size, entry } => {
                let entries = match json {
                    Json::Null => &[],
                    Json::Array(entries) => entries.as_slice(),
                    single => std::slice::from_ref(single),
                };
                self.number(entry.length as i128, *length_size);
                self.number(fitting(field, entries.len(), *count_size)?, *count_size);
                entries.iter().try_for_each(|json| self.entry(entry, json))
            }
            Kind::Text { length_size } | Kind::Message { length_size } => {
                self.data(field, json, *length_size)
            }
            kind => {
                let number = self.fixed(field, json)?;
                self.number(number, kind.size());
                Ok(())
            }
        }
    }

    /// The number that a field of fixed size holds.
    fn fixed(&mut self, field: &Field, json: &Json) -> Result<i128, Error> {
        let number = match (&field.kind, json) {
            (Kind::Exponent, _) => {
                self.exponent(field.stem()).map(|it| self.exponents[it].1.into())
            }
            (kind, Json::Null) if field.is_optional => return Ok(kind.null()),
            (_, Json::Null) => return json_rules::implied(field),
            (Kind::Decimal { exponent, .. }, Json::String(text)) => {
                return self.mantissa(field, exponent, text);
            }
            (Kind::Float, Json::String(text)) => float::parse(text).map(i128::from),
            (Kind::Bool, Json::Bool(flag)) => Some((*flag).into()),
            (Kind::Enum(choices), Json::String(name)) => code(choices, name).map(i128::from),
            (Kind::Set(choices), Json::Array(names)) => names
                .iter()
                .try_fold(0, |bits, name| Some(bits | 1 << code(choices, name.as_str()?)?)),
            (Kind::Integer { .. } | Kind::Time, Json::Number(number)) => number.as_i128(),
            _ => None,
        };
        let number = number.ok_or(field.error(FieldError::Invalid))?;
        field.kind.holds(number).then_some(number).ok_or(field.error(FieldError::TooLarge))
    }

    fn mantissa(&mut self, field: &Field, stem: &str, text: &str) -> Result<i128, Error> {
        let found = Decimal::parse(text).zip(self.exponent(stem));
        let (decimal, position) = found.ok_or(field.error(FieldError::Invalid))?;
        let exponent = &mut self.exponents[position].1;
        if let Some(mantissa) = decimal.mantissa_at(*exponent).filter(|it| field.kind.holds(*it)) {
            return Ok(mantissa);
        }
        // It cannot overflow: at 39, every mantissa is 0.
        *exponent += 1;
        self.raised = Some(position);
        Err(field.error(FieldError::TooLarge))
    }

    fn exponent(&self, stem: &str) -> Option<usize> {
        self.exponents.iter().rposition(|it| it.0 == stem)
    }

    fn data(&mut self, field: &Field, json: &Json, length_size: usize) -> Result<(), Error> {
        self.number(0, length_size);
        let start = self.out.len();
        match (&field.kind, json) {
            (_, Json::Null) if field.is_optional => {}
            (_, Json::Null) => return Err(field.error(FieldError::Missing)),
            (Kind::Text { .. }, Json::String(text)) => self.out.extend_from_slice(text.as_bytes()),
            (Kind::Text { .. }, _) => return Err(field.error(FieldError::Invalid)),
            _ => self.message(json_rules::nested_template(self.schema, field, json), json)?,
        }
        let length = fitting(field, self.out.len() - start, length_size)?.to_le_bytes();
        self.out[start - length_size..start].copy_from_slice(&length[..length_size]);
        Ok(())
    }

    fn number(&mut self, number: i128, size: usize) {
        self.out.extend_from_slice(&number.to_le_bytes()[..size]);
    }
}

/// A length or count, if it fits into `size` bytes.
fn fitting(field: &Field, count: usize, size: usize) -> Result<i128, Error> {
    let count = count as i128;
    (count >> (8 * size) == 0).then_some(count).ok_or(field.error(FieldError::TooLarge))
}

/// Whether the JSON value stands for null.
fn is_default(field: &Field, json: &Json) -> bool {
    let Some(default) = field.default.filter(|_| field.is_optional) else { return false };
    match (&field.kind, json) {
        (Kind::Text { .. }, Json::String(text)) => text == default,
        (_, Json::String(text)) => Decimal::parse(text).is_some_and(|it| it.mantissa == 0),
        (_, Json::Number(number)) => number.as_i64().is_some_and(|it| default.parse() == Ok(it)),
        _ => false,
    }
}

/// A value that the schema lacks becomes `NonRepresentable`.
fn code(choices: &Choices, name: &str) -> Option<u8> {
    choices.code(name).or_else(|| choices.code("NON_REPRESENTABLE"))
}
