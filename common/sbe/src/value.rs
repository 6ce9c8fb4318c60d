//! A decoded message, and the same values in the shape of Binance's JSON.

use std::fmt;

use serde_json::{Map, Value as Json};

use crate::float;
use crate::schema::{Block, Field, Kind};

/// The header of a message.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Header {
    pub block_length: u16,
    pub template: u16,
    pub schema_id: u16,
    pub version: u16,
    /// Only in FIX SBE.
    pub seq_num: u32,
    /// Only in FIX SBE.
    pub sending_time_us: i64,
}

#[derive(Debug, Clone)]
pub struct Message {
    pub header: Header,
    pub body: Entry,
}

/// The values of a message or of a group's entry, one for each field of `block`.
#[derive(Debug, Clone)]
pub struct Entry {
    pub block: &'static Block,
    pub values: Vec<Value>,
}

#[derive(Debug, Clone)]
pub enum Value {
    Null,
    /// Also a time or an exponent.
    Integer(i128),
    Decimal(Decimal),
    /// The bits of a 32-bit float.
    Float(u32),
    Bool(bool),
    Enum {
        code: u8,
        name: &'static str,
    },
    Set(Vec<&'static str>),
    Text(String),
    Message(Box<Message>),
    Group(Vec<Entry>),
}

/// The number `mantissa` × 10^`exponent`. It is displayed with at least eight decimals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Decimal {
    pub mantissa: i128,
    pub exponent: i8,
}

impl Decimal {
    /// Reads digits with an optional sign and decimal point.
    pub fn parse(text: &str) -> Option<Decimal> {
        let unsigned = text.strip_prefix('-').unwrap_or(text);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let mut mantissa = 0i128;
        for digit in whole.chars().chain(fraction.chars()) {
            mantissa = mantissa.checked_mul(10)?.checked_add(digit.to_digit(10)?.into())?;
        }
        let mantissa = if unsigned.len() < text.len() { -mantissa } else { mantissa };
        let exponent = -i8::try_from(fraction.len()).ok()?;
        (!whole.is_empty()).then_some(Decimal { mantissa, exponent })
    }

    /// The mantissa for another exponent. Digits below it are cut off. `None` if it overflows.
    pub fn mantissa_at(self, exponent: i8) -> Option<i128> {
        let factor = 10i128.checked_pow(self.exponent.abs_diff(exponent).into());
        if self.exponent >= exponent && self.mantissa != 0 {
            return self.mantissa.checked_mul(factor?);
        }
        Some(factor.map_or(0, |factor| self.mantissa / factor))
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let decimals = usize::from(self.exponent.min(-8).unsigned_abs());
        let zeros = if self.mantissa == 0 { 0 } else { self.exponent.max(-8).abs_diff(-8) };
        let digits = format!("{}{}", self.mantissa.unsigned_abs(), "0".repeat(zeros.into()));
        let digits = format!("{digits:0>width$}", width = decimals + 1);
        let (whole, fraction) = digits.split_at(digits.len() - decimals);
        write!(out, "{}{whole}.{fraction}", if self.mantissa < 0 { "-" } else { "" })
    }
}

impl Message {
    /// The name of its template.
    pub const fn name(&self) -> &'static str {
        self.body.block.name
    }

    /// The value of the field with this name in the schema. It is null if there is no such field.
    pub fn get(&self, name: &str) -> &Value {
        self.body.get(name)
    }

    /// The message in the shape of the JSON response, with times in microseconds. A null is left out unless the
    /// schema names a JSON value for it.
    pub fn to_json(&self) -> Json {
        self.body.to_json()
    }
}

impl Entry {
    pub fn fields(&self) -> impl Iterator<Item = (&'static Field, &Value)> {
        self.block.fields.iter().zip(&self.values)
    }

    /// The value of the field with this name in the schema. It is null if there is no such field.
    pub fn get(&self, name: &str) -> &Value {
        self.fields().find(|it| it.0.name == name).map_or(&Value::Null, |it| it.1)
    }

    fn to_json(&self) -> Json {
        let (mut object, mut row) = (Map::new(), Vec::new());
        for (field, value) in self.fields().filter(|it| !matches!(it.0.kind, Kind::Exponent)) {
            let json = match value {
                Value::Null => default_json(field),
                value => value.to_json(),
            };
            match (field.json, field.json.split_once('.')) {
                ("..", _) => return json,
                ("[]", _) => row.push(json),
                _ if json.is_null() => {}
                (_, Some((outer, name))) => object.entry(outer).or_insert(Json::Null)[name] = json,
                (name, None) => drop(object.insert(name.to_owned(), json)),
            }
        }
        if row.is_empty() { Json::Object(object) } else { Json::Array(row) }
    }
}

/// The JSON value that stands for null in this field.
fn default_json(field: &Field) -> Json {
    match (&field.kind, field.default) {
        (_, None) => Json::Null,
        (Kind::Decimal { .. }, Some(_)) => Decimal { mantissa: 0, exponent: 0 }.to_string().into(),
        (Kind::Float, Some(_)) => float::text(0).into(),
        (Kind::Text { .. }, Some(text)) => text.into(),
        (_, Some(text)) => serde_json::from_str(text).unwrap_or_default(),
    }
}

impl Value {
    pub const fn is_null(&self) -> bool {
        matches!(self, Value::Null)
    }

    pub fn as_i64(&self) -> Option<i64> {
        match self {
            Value::Integer(number) => i64::try_from(*number).ok(),
            _ => None,
        }
    }

    /// A text, or the name of an enum's value.
    pub fn as_str(&self) -> Option<&str> {
        match self {
            Value::Text(text) => Some(text),
            Value::Enum { name, .. } => Some(name),
            _ => None,
        }
    }

    pub fn as_message(&self) -> Option<&Message> {
        match self {
            Value::Message(message) => Some(message),
            _ => None,
        }
    }

    /// The entries of a group. Any other value has none.
    pub fn entries(&self) -> &[Entry] {
        match self {
            Value::Group(entries) => entries,
            _ => &[],
        }
    }

    pub fn to_json(&self) -> Json {
        match self {
            Value::Null => Json::Null,
            Value::Integer(number) => {
                i64::try_from(*number).map_or_else(|_| (*number as u64).into(), Json::from)
            }
            Value::Decimal(decimal) => decimal.to_string().into(),
            Value::Float(bits) => float::text(*bits).into(),
            Value::Bool(flag) => (*flag).into(),
            Value::Enum { name, .. } => (*name).into(),
            Value::Set(names) => names.iter().copied().collect(),
            Value::Text(text) => text.as_str().into(),
            Value::Message(message) => message.to_json(),
            Value::Group(entries) => entries.iter().map(Entry::to_json).collect(),
        }
    }
}
