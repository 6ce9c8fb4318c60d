//! The reporter's interface to a database: reading rows, and writing them atomically.

use crate::error::Error;
use crate::pacer::Pacer;
use crate::tables::Table;
use crate::value::{Row, Value};

/// Takes one row, its values in the order of the table's columns.
pub(crate) type Put<'p> = dyn FnMut(&[Value<'_>]) -> Result<(), Error> + 'p;

pub(crate) trait Database {
    /// The database's name for messages, without passwords.
    fn name(&self) -> &str;

    /// Creates the tables if there are none, and migrates them to this build's version.
    fn prepare(&mut self) -> Result<(), Error>;

    /// Passes the rows that match the condition `only` to the callback. An empty condition matches all rows.
    /// In a database that is not migrated yet, newer tables are empty and newer columns are NULL.
    fn read(
        &mut self,
        table: &'static Table,
        only: &str,
        callback: &mut dyn FnMut(Row<'_>) -> Option<()>,
    ) -> Result<(), Error>;

    /// Begins a transaction in which nobody else can write. `from` is the sequence that the tables must be at, or
    /// `None` if they must be empty.
    fn begin(&mut self, from: Option<u64>) -> Result<(), Error>;

    /// Writes rows of one table. A row replaces an existing one with the same key.
    fn write(
        &mut self,
        table: &'static Table,
        fill: &mut dyn FnMut(&mut Put<'_>) -> Result<(), Error>,
    ) -> Result<(), Error>;

    /// Makes all that was written since `begin` durable and visible at once.
    fn commit(&mut self) -> Result<(), Error>;
}

impl dyn Database + '_ {
    /// Returns what `parse` makes of each row that matches the condition `only`.
    pub(crate) fn rows<T>(
        &mut self,
        table: &'static Table,
        only: &str,
        parse: impl Fn(Row<'_>) -> Option<T>,
    ) -> Result<Vec<T>, Error> {
        let mut rows = Vec::new();
        self.read(table, only, &mut |row| parse(row).map(|value| rows.push(value)))?;
        Ok(rows)
    }
}

/// Writes the tables of one batch, within a transaction that has begun.
pub(crate) struct BatchWriter<'a> {
    pub(crate) database: &'a mut dyn Database,
    /// Without one, the rows are written at full speed.
    pub(crate) pacer: Option<&'a mut Pacer>,
}

impl BatchWriter<'_> {
    /// Writes one row for each item. `put_row` passes the row on and does not return it, so that its values may
    /// borrow temporary texts.
    pub(crate) fn write<T>(
        &mut self,
        table: &'static Table,
        items: impl IntoIterator<Item = T>,
        mut put_row: impl FnMut(T, &mut Put<'_>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut items = items.into_iter();
        self.database.write(table, &mut |put| {
            for item in &mut items {
                if let Some(pacer) = &mut self.pacer {
                    pacer.step();
                }
                put_row(item, put)?;
            }
            Ok(())
        })
    }
}
