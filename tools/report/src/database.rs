//! What a report needs of a database: read rows, write rows, all or none.

use crate::error::Error;
use crate::tables::Table;
use crate::value::Value;

/// Takes one row, its values in the order of the table's columns.
pub(crate) type Put<'p> = dyn FnMut(&[Value<'_>]) -> Result<(), Error> + 'p;

pub(crate) trait Database {
    /// How the database is called in messages: without passwords.
    fn name(&self) -> &str;

    /// Makes the tables, if there are none, and brings them to this build's version.
    fn prepare(&mut self) -> Result<(), Error>;

    /// Shows the rows of a table for which `only` holds; all of them if it is empty.
    fn read(
        &mut self,
        table: &'static Table,
        only: &str,
        see: &mut dyn FnMut(&[Value<'_>]) -> Option<()>,
    ) -> Result<(), Error>;

    /// Begins a transaction, in which nobody else writes. `from`: where the tables must stand; none:
    /// nothing is in them.
    fn begin(&mut self, from: Option<u64>) -> Result<(), Error>;

    /// Writes rows of one table; those whose key is there already take their place.
    fn write(
        &mut self,
        table: &'static Table,
        fill: &mut dyn FnMut(&mut Put<'_>) -> Result<(), Error>,
    ) -> Result<(), Error>;

    /// Makes all that was written since `begin` durable and visible at once.
    fn commit(&mut self) -> Result<(), Error>;
}
