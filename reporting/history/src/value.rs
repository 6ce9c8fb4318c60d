//! A column value, independent of the database.

use protocol::{Amount, Price, Quantity, Stamp, Text};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Value<'a> {
    /// SQL NULL.
    None,
    Text(&'a str),
    Integer(i64),
    Flag(bool),
    /// In units of 10^-8.
    Number(i64),
    /// In units of 10^-8.
    Amount(i128),
    /// Nanoseconds since 1970.
    Time(i64),
}

/// Ids, counts and stamps stay far below 2^63; a database has no room for more.
const fn signed(value: u64) -> i64 {
    match value > i64::MAX as u64 {
        true => i64::MAX,
        false => value as i64,
    }
}

impl From<u64> for Value<'_> {
    fn from(value: u64) -> Self {
        Value::Integer(signed(value))
    }
}

impl From<u32> for Value<'_> {
    fn from(value: u32) -> Self {
        Value::Integer(value.into())
    }
}

impl From<bool> for Value<'_> {
    fn from(value: bool) -> Self {
        Value::Flag(value)
    }
}

impl From<Price> for Value<'_> {
    fn from(value: Price) -> Self {
        Value::Number(signed(value.0))
    }
}

impl From<Quantity> for Value<'_> {
    fn from(value: Quantity) -> Self {
        Value::Number(signed(value.0))
    }
}

impl From<Amount> for Value<'_> {
    fn from(value: Amount) -> Self {
        Value::Amount(value.0)
    }
}

impl From<Stamp> for Value<'_> {
    fn from(value: Stamp) -> Self {
        Value::Time(signed(value.0))
    }
}

impl<'a> From<&'a str> for Value<'a> {
    fn from(value: &'a str) -> Self {
        Value::Text(value)
    }
}

impl<'a, const N: usize> From<&'a Text<N>> for Value<'a> {
    fn from(value: &'a Text<N>) -> Self {
        Value::Text(value.as_str())
    }
}

impl<'a, T: Into<Value<'a>>> From<Option<T>> for Value<'a> {
    fn from(value: Option<T>) -> Self {
        value.map_or(Value::None, Into::into)
    }
}

/// A text as an SQL literal.
pub(crate) fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

/// Maps 0 to `None`, for values in which 0 means "none".
pub(crate) fn unless_zero(value: impl Into<u64>) -> Option<u64> {
    Some(value.into()).filter(|value| *value != 0)
}

/// Reads a row one value at a time. A value that is not as this build writes it yields `None`.
#[derive(Debug)]
pub(crate) struct Fields<'r, 'a>(std::slice::Iter<'r, Value<'a>>);

impl<'r, 'a> Fields<'r, 'a> {
    pub(crate) fn of(row: &'r [Value<'a>]) -> Fields<'r, 'a> {
        Fields(row.iter())
    }

    pub(crate) fn skip(&mut self, count: usize) {
        for _ in 0..count {
            self.0.next();
        }
    }

    /// A text that may be NULL.
    pub(crate) fn maybe_text(&mut self) -> Option<Option<&'a str>> {
        match *self.0.next()? {
            Value::Text(text) => Some(Some(text)),
            Value::None => Some(None),
            _ => None,
        }
    }

    pub(crate) fn text(&mut self) -> Option<&'a str> {
        self.maybe_text()?
    }

    pub(crate) fn inline<const N: usize>(&mut self) -> Option<Text<N>> {
        Text::new(self.text()?).ok()
    }

    pub(crate) fn maybe_signed(&mut self) -> Option<Option<i64>> {
        match *self.0.next()? {
            Value::Integer(value) | Value::Number(value) | Value::Time(value) => Some(Some(value)),
            Value::None => Some(None),
            _ => None,
        }
    }

    pub(crate) fn maybe_integer(&mut self) -> Option<Option<u64>> {
        Some(match self.maybe_signed()? {
            Some(value) => Some(u64::try_from(value).ok()?),
            None => None,
        })
    }

    /// Reads an id, a number or a time.
    pub(crate) fn integer(&mut self) -> Option<u64> {
        self.maybe_integer()?
    }

    pub(crate) fn small(&mut self) -> Option<u32> {
        u32::try_from(self.integer()?).ok()
    }

    pub(crate) fn flag(&mut self) -> Option<bool> {
        match *self.0.next()? {
            Value::Flag(value) => Some(value),
            _ => None,
        }
    }

    pub(crate) fn amount(&mut self) -> Option<Amount> {
        match *self.0.next()? {
            Value::Amount(value) => Some(Amount(value)),
            _ => None,
        }
    }
}
