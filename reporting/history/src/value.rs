//! A column value, independent of the database.

use protocol::{Amount, Price, Quantity, Stamp, Text};

use crate::tables::Table;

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

/// A row whose values are read by the names of their columns. An unknown column, or a value that is not as this build
/// writes it, yields `None`.
#[derive(Clone, Copy)]
pub(crate) struct Row<'a> {
    pub(crate) table: &'static Table,
    /// In the order of the table's columns.
    pub(crate) values: &'a [Value<'a>],
}

impl<'a> Row<'a> {
    fn value(self, name: &str) -> Option<Value<'a>> {
        let index = self.table.columns.iter().position(|column| column.name == name)?;
        self.values.get(index).copied()
    }

    /// A text that may be NULL.
    pub(crate) fn maybe_text(self, column: &str) -> Option<Option<&'a str>> {
        match self.value(column)? {
            Value::Text(text) => Some(Some(text)),
            Value::None => Some(None),
            _ => None,
        }
    }

    pub(crate) fn text(self, column: &str) -> Option<&'a str> {
        self.maybe_text(column)?
    }

    pub(crate) fn inline<const N: usize>(self, column: &str) -> Option<Text<N>> {
        Text::new(self.text(column)?).ok()
    }

    pub(crate) fn maybe_signed(self, column: &str) -> Option<Option<i64>> {
        match self.value(column)? {
            Value::Integer(value) | Value::Number(value) | Value::Time(value) => Some(Some(value)),
            Value::None => Some(None),
            _ => None,
        }
    }

    pub(crate) fn maybe_integer(self, column: &str) -> Option<Option<u64>> {
        Some(match self.maybe_signed(column)? {
            Some(value) => Some(u64::try_from(value).ok()?),
            None => None,
        })
    }

    /// Reads an id, a number or a time.
    pub(crate) fn integer(self, column: &str) -> Option<u64> {
        self.maybe_integer(column)?
    }

    /// Reads a number for which NULL stands for 0.
    pub(crate) fn or_zero<T: TryFrom<u64>>(self, column: &str) -> Option<T> {
        self.maybe_integer(column)?.unwrap_or(0).try_into().ok()
    }

    /// Reads a text that may be NULL. One that is present must be known to `parse`.
    pub(crate) fn maybe_parsed<T>(
        self,
        column: &str,
        parse: impl FnOnce(&'a str) -> Option<T>,
    ) -> Option<Option<T>> {
        self.maybe_text(column)?.map_or(Some(None), |text| parse(text).map(Some))
    }

    pub(crate) fn small(self, column: &str) -> Option<u32> {
        u32::try_from(self.integer(column)?).ok()
    }

    pub(crate) fn flag(self, column: &str) -> Option<bool> {
        match self.value(column)? {
            Value::Flag(value) => Some(value),
            _ => None,
        }
    }

    pub(crate) fn amount(self, column: &str) -> Option<Amount> {
        match self.value(column)? {
            Value::Amount(value) => Some(Amount(value)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_column_is_not_taken_for_another() {
        let values = [Value::Text("BTC"), Value::Integer(7)];
        let row = Row { table: &crate::tables::ASSETS, values: &values };
        assert_eq!(row.integer("asset_id"), Some(7));
        assert_eq!(row.text("asset"), Some("BTC"));
        assert_eq!(row.maybe_text("name"), None);
        assert_eq!(row.integer("asset"), None);
    }
}
