//! The types that define a table: its columns, key and indexes.

/// The type of a column, which decides how each database stores and shows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Text,
    /// An integer below 2^63.
    Integer,
    /// True or false; 1 or 0 in SQLite.
    Flag,
    /// A price or quantity: below 2^63 units of 10^-8.
    Number,
    /// Any signed amount: up to 2^127 units of 10^-8.
    Amount,
    /// Nanoseconds since 1970, UTC.
    Time,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Column {
    pub name: &'static str,
    pub kind: Kind,
    /// May be NULL.
    pub is_optional: bool,
    /// Its meaning and unit.
    pub about: &'static str,
    /// The schema version that added it to an existing table, or else 1.
    pub since: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Index {
    pub name: &'static str,
    pub columns: &'static [&'static str],
    /// The condition of a partial index.
    pub only: Option<&'static str>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Table {
    pub name: &'static str,
    /// The schema version that added it.
    pub since: u32,
    /// The meaning of one row.
    pub about: &'static str,
    pub columns: &'static [Column],
    /// The columns of the primary key. The rows are stored in this order.
    pub key: &'static [&'static str],
    /// Rows never change after they are written.
    pub is_append_only: bool,
    pub indexes: &'static [Index],
}

impl Table {
    pub fn column(&self, name: &str) -> Option<&'static Column> {
        self.columns.iter().find(|column| column.name == name)
    }

    /// The schema version that last changed it.
    pub(crate) fn changed_in(&self) -> u32 {
        self.columns.iter().map(|column| column.since).fold(self.since, u32::max)
    }
}

pub(super) const fn column(name: &'static str, kind: Kind, about: &'static str) -> Column {
    Column { name, kind, is_optional: false, about, since: 1 }
}

pub(super) const fn text(name: &'static str, about: &'static str) -> Column {
    column(name, Kind::Text, about)
}

pub(super) const fn integer(name: &'static str, about: &'static str) -> Column {
    column(name, Kind::Integer, about)
}

pub(super) const fn flag(name: &'static str, about: &'static str) -> Column {
    column(name, Kind::Flag, about)
}

pub(super) const fn number(name: &'static str, about: &'static str) -> Column {
    column(name, Kind::Number, about)
}

pub(super) const fn amount(name: &'static str, about: &'static str) -> Column {
    column(name, Kind::Amount, about)
}

pub(super) const fn time(name: &'static str, about: &'static str) -> Column {
    column(name, Kind::Time, about)
}

impl Column {
    pub(super) const fn nullable(self) -> Column {
        Column { is_optional: true, ..self }
    }

    /// A column that version 2 has added for contracts. It is NULL in the rows of spot.
    pub(super) const fn of_contracts(self) -> Column {
        self.added_in(2)
    }

    /// It is NULL in the rows from before that version.
    pub(super) const fn added_in(self, version: u32) -> Column {
        Column { since: version, ..self.nullable() }
    }
}

pub(super) const SYMBOL: Column = text("symbol", "the instrument");
pub(super) const ACCOUNT: Column = text("account", "name of the account");
pub(super) const SEQUENCE: Column = integer("sequence", "number of the command that caused it");
