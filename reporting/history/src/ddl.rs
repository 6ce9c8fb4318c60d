//! The SQL statements that create [`tables`](crate::tables) in a database.
//!
//! | kind | SQLite | PostgreSQL |
//! |---|---|---|
//! | text, integer | `x TEXT`, `x INTEGER` | `x TEXT COLLATE "C"`, `x BIGINT` |
//! | flag | `x INTEGER`: 0, 1 | `x BOOLEAN` |
//! | number | `x_e8 INTEGER` counts 10^-8; `x` is the same as decimal text | `x NUMERIC` |
//! | amount | `x_e8`: an INTEGER, or a TEXT of its digits if 64 bits are too few; `x` as above | `x NUMERIC` |
//! | time | `x_ns INTEGER`; `x` is the same as text | `x_ns BIGINT`; `x TIMESTAMPTZ` |
//!
//! A derived column is computed when the row is written (PostgreSQL) or read (SQLite). SQLite would also
//! compute a generated column for each row that it writes, which takes longer than the write itself. So there
//! the rows are in a table `stored_…`, and users read a view of it.

use std::fmt::Write;

use crate::tables::{Column, Index, Kind, Table};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    Sqlite,
    Postgres,
}

impl Dialect {
    /// The name of the stored column, which has the exact value.
    pub fn stored(self, column: &Column) -> String {
        let suffix = match (column.kind, self) {
            (Kind::Number | Kind::Amount, Dialect::Sqlite) => "_e8",
            (Kind::Time, _) => "_ns",
            _ => "",
        };
        format!("{}{suffix}", column.name)
    }

    const fn type_of(self, kind: Kind) -> &'static str {
        match (self, kind) {
            (Dialect::Sqlite, Kind::Text) => "TEXT",
            // Sorts the same in every locale.
            (Dialect::Postgres, Kind::Text) => "TEXT COLLATE \"C\"",
            (Dialect::Sqlite, Kind::Amount) => "ANY",
            (Dialect::Sqlite, _) => "INTEGER",
            (Dialect::Postgres, Kind::Integer | Kind::Time) => "BIGINT",
            (Dialect::Postgres, Kind::Flag) => "BOOLEAN",
            (Dialect::Postgres, Kind::Number | Kind::Amount) => "NUMERIC",
        }
    }

    /// The name of the table that stores the rows.
    pub fn rows_of(self, table: &Table) -> String {
        let is_computed = |column: &Column| self.computed(column).is_some();
        match self == Dialect::Sqlite && table.columns.iter().any(is_computed) {
            true => format!("stored_{}", table.name),
            false => table.name.to_owned(),
        }
    }

    /// The statements that create a table, its indexes and its view.
    pub fn create(self, table: &Table) -> Vec<String> {
        let has_row_id = self.has_row_id(table);
        let mut lines = Vec::new();
        for column in table.columns {
            let stored = self.stored(column);
            let mut line = format!("{stored} {}", self.type_of(column.kind));
            line += match (has_row_id && table.key == [column.name], column.is_optional) {
                (true, _) => " PRIMARY KEY",
                (false, true) => "",
                (false, false) => " NOT NULL",
            };
            lines.push(line);
            if self == Dialect::Postgres
                && let Some(computed) = self.computed(column)
            {
                let name = column.name;
                lines.push(format!("{name} TIMESTAMPTZ GENERATED ALWAYS AS ({computed}) STORED"));
            }
        }
        if !has_row_id {
            lines.push(format!("PRIMARY KEY ({})", self.names(table, table.key)));
        }
        let options = match (self, has_row_id) {
            (Dialect::Postgres, _) => "",
            (Dialect::Sqlite, true) => " STRICT",
            (Dialect::Sqlite, false) => " STRICT, WITHOUT ROWID",
        };
        let rows = self.rows_of(table);
        let mut statements =
            vec![format!("CREATE TABLE {rows} (\n  {}\n){options}", lines.join(",\n  "))];
        statements.extend(table.indexes.iter().map(|index| self.index(table, index)));
        if rows != table.name {
            statements.push(self.view(table, &rows));
        }
        statements
    }

    /// The statements that add the columns that a table of `version` lacks. None of them may be a time.
    pub(crate) fn add_columns(self, table: &Table, version: u32) -> Vec<String> {
        let rows = self.rows_of(table);
        let add = |column: &Column| {
            let (name, kind) = (self.stored(column), self.type_of(column.kind));
            format!("ALTER TABLE {rows} ADD COLUMN {name} {kind}")
        };
        let mut statements =
            Vec::from_iter(table.columns.iter().filter(|it| it.since > version).map(add));
        if rows != table.name {
            statements.extend([format!("DROP VIEW {}", table.name), self.view(table, &rows)]);
        }
        statements
    }

    /// A view of the stored columns, each followed by its text form if it has one.
    fn view(self, table: &Table, rows: &str) -> String {
        let columns = table.columns.iter().flat_map(|column| {
            let computed = self.computed(column).map(|it| format!("{it} AS {}", column.name));
            [Some(self.stored(column)), computed]
        });
        let columns: Vec<_> = columns.flatten().collect();
        format!("CREATE VIEW {} AS SELECT\n  {}\nFROM {rows}", table.name, columns.join(",\n  "))
    }

    /// Selects all stored columns of the rows that match `only`. They are sorted by the `ORDER BY` at the end of
    /// `only`, or else by key. The columns that tables of `version` lack are NULL.
    pub(crate) fn select(self, table: &Table, only: &str, version: u32) -> String {
        let name = |it: &Column| if it.since > version { "NULL".into() } else { self.stored(it) };
        let columns = Vec::from_iter(table.columns.iter().map(name)).join(", ");
        // Search only after the last quote, because names chosen by users appear in quotes.
        let has_order = only.rsplit('\'').next().is_some_and(|it| it.contains("ORDER BY"));
        let order = match has_order {
            true => String::new(),
            false => format!(" ORDER BY {}", self.names(table, table.key)),
        };
        let only = if only.is_empty() { String::new() } else { format!(" WHERE {only}") };
        format!("SELECT {columns} FROM {}{only}{order}", self.rows_of(table))
    }

    /// SQLite: inserts rows, whose values are the parameters. In a table whose rows can change, they replace
    /// existing rows.
    pub(crate) fn insert(self, table: &Table, rows: usize) -> String {
        let columns = self.columns(table, |_| true);
        let row = format!("({})", vec!["?"; columns.len()].join(", "));
        // After an error the whole transaction is rolled back, so the statement needs no journal of its own.
        format!(
            "INSERT OR FAIL INTO {} ({}) VALUES {}{}",
            self.rows_of(table),
            columns.join(", "),
            vec![row; rows].join(", "),
            self.replacing(table)
        )
    }

    /// The `ON CONFLICT` clause. Columns of the key and of indexes never change.
    pub(crate) fn replacing(self, table: &Table) -> String {
        if table.is_append_only {
            return String::new();
        }
        let is_indexed = |name| table.indexes.iter().any(|index| index.columns.contains(&name));
        let changes =
            |column: &Column| !table.key.contains(&column.name) && !is_indexed(column.name);
        let changed = self.columns(table, changes).into_iter();
        let changed: Vec<_> = changed.map(|name| format!("{name} = excluded.{name}")).collect();
        let key = self.names(table, table.key);
        match changed.is_empty() {
            true => format!(" ON CONFLICT ({key}) DO NOTHING"),
            false => format!(" ON CONFLICT ({key}) DO UPDATE SET {}", changed.join(", ")),
        }
    }

    /// PostgreSQL: creates the staging table for rows that may replace others. It is dropped with its
    /// transaction.
    pub(crate) fn stage(self, table: &Table) -> String {
        let column =
            |column: &Column| format!("{} {}", self.stored(column), self.type_of(column.kind));
        let columns: Vec<_> = table.columns.iter().map(column).collect();
        let (name, columns) = (table.name, columns.join(", "));
        format!("CREATE TEMP TABLE incoming_{name} ({columns}) ON COMMIT DROP")
    }

    /// PostgreSQL: the `COPY` statement that receives the rows.
    pub(crate) fn copy(self, table: &Table) -> String {
        let staged = if table.is_append_only { "" } else { "incoming_" };
        let columns = self.columns(table, |_| true).join(", ");
        format!("COPY {staged}{} ({columns}) FROM STDIN", table.name)
    }

    /// PostgreSQL: moves the rows from the staging table into the real one.
    pub(crate) fn take_staged(self, table: &Table) -> String {
        let (name, columns) = (table.name, self.columns(table, |_| true).join(", "));
        let replacing = self.replacing(table);
        format!("INSERT INTO {name} ({columns}) SELECT {columns} FROM incoming_{name}{replacing}")
    }

    pub(crate) fn columns(self, table: &Table, wanted: impl Fn(&Column) -> bool) -> Vec<String> {
        table.columns.iter().filter(|it| wanted(it)).map(|it| self.stored(it)).collect()
    }

    /// In SQLite an integer primary key is the rowid, so it is not stored twice.
    fn has_row_id(self, table: &Table) -> bool {
        let is_integer =
            |name| table.column(name).is_some_and(|column| column.kind == Kind::Integer);
        self == Dialect::Sqlite && matches!(table.key, [only] if is_integer(only))
    }

    fn index(self, table: &Table, index: &Index) -> String {
        // SQLite appends the rowid to the columns of every index.
        let columns = match index.columns {
            [columns @ .., last] if self.has_row_id(table) && !columns.is_empty() => {
                if table.key == [*last] { columns } else { index.columns }
            }
            columns => columns,
        };
        let columns = self.names(table, columns);
        let mut text =
            format!("CREATE INDEX {} ON {} ({columns})", index.name, self.rows_of(table));
        if let Some(only) = index.only {
            // Writing into a string does not fail.
            let _ = write!(text, " WHERE {only}");
        }
        text
    }

    fn names(self, table: &Table, names: &[&str]) -> String {
        let stored = names.iter().filter_map(|name| table.column(name)).map(|it| self.stored(it));
        stored.collect::<Vec<_>>().join(", ")
    }

    /// The expression for a stored column's readable form, if it has one.
    fn computed(self, column: &Column) -> Option<String> {
        let (stored, readable) = (self.stored(column), self.readable(column)?);
        // SQLite's `printf` shows NULL as 0.
        match column.is_optional && matches!(column.kind, Kind::Number | Kind::Amount) {
            true => Some(format!("iif({stored} IS NULL, NULL, {readable})")),
            false => Some(readable),
        }
    }

    fn readable(self, column: &Column) -> Option<String> {
        let stored = self.stored(column);
        Some(match (self, column.kind) {
            (Dialect::Sqlite, Kind::Number) => {
                format!("printf('%d.%08d', {stored} / 100000000, {stored} % 100000000)")
            }
            (Dialect::Sqlite, Kind::Amount) => format!(
                "CASE typeof({stored}) WHEN 'text' \
                 THEN substr({stored}, 1, length({stored}) - 8) || '.' || substr({stored}, -8) \
                 ELSE iif({stored} < 0, '-', '') || \
                 printf('%d.%08d', abs({stored}) / 100000000, abs({stored}) % 100000000) END"
            ),
            (Dialect::Sqlite, Kind::Time) => format!(
                "strftime('%Y-%m-%dT%H:%M:%S', {stored} / 1000000000, 'unixepoch') \
                 || printf('.%09dZ', {stored} % 1000000000)"
            ),
            (Dialect::Postgres, Kind::Time) => {
                format!("to_timestamp(({stored} / 1000)::float8 / 1000000)")
            }
            _ => return None,
        })
    }
}
