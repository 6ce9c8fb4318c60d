//! Inserts the rows of one table, many with each statement.

use rusqlite::types::{Value as Cell, ValueRef};
use rusqlite::{Connection, Result, Statement, params_from_iter};

use crate::ddl::Dialect;
use crate::tables::Table;
use crate::value::Value;

const ROWS_PER_STATEMENT: usize = 32;

pub(super) struct Inserter<'a> {
    connection: &'a Connection,
    table: &'static Table,
    /// It is prepared when there are enough rows for it.
    statement: Option<Statement<'a>>,
    /// The parameters of the statement. Most stay the same from one use to the next, and are not bound again.
    cells: Vec<Cell>,
    changed: Vec<usize>,
    /// The number of cells that wait to be inserted.
    waiting: usize,
}

impl<'a> Inserter<'a> {
    pub(super) fn new(connection: &'a Connection, table: &'static Table) -> Inserter<'a> {
        // The update of an existing row could fail halfway, so a statement with several would keep a journal.
        let rows = if table.is_append_only { ROWS_PER_STATEMENT } else { 1 };
        let cells = vec![Cell::Null; rows * table.columns.len()];
        Inserter { connection, table, statement: None, cells, changed: Vec::new(), waiting: 0 }
    }

    pub(super) fn add(&mut self, row: &[Value<'_>]) -> Result<()> {
        for value in row {
            if update(&mut self.cells[self.waiting], *value) {
                self.changed.push(self.waiting);
            }
            self.waiting += 1;
        }
        if self.waiting < self.cells.len() {
            return Ok(());
        }
        let statement = match &mut self.statement {
            Some(statement) => statement,
            None => self.statement.insert(self.prepare()?),
        };
        for index in self.changed.drain(..) {
            statement.raw_bind_parameter(index + 1, ValueRef::from(&self.cells[index]))?;
        }
        self.waiting = 0;
        statement.raw_execute().map(drop)
    }

    pub(super) fn finish(self) -> Result<()> {
        if self.waiting > 0 {
            self.prepare()?.execute(params_from_iter(&self.cells[..self.waiting]))?;
        }
        Ok(())
    }

    fn prepare(&self) -> Result<Statement<'a>> {
        self.connection
            .prepare(&Dialect::Sqlite.insert(self.table, self.waiting / self.table.columns.len()))
    }
}

/// Returns whether the cell has changed.
fn update(cell: &mut Cell, value: Value<'_>) -> bool {
    let new = match (value, &mut *cell) {
        (Value::Text(text), Cell::Text(old)) => {
            let differs = text != old;
            if differs {
                text.clone_into(old);
            }
            return differs;
        }
        (Value::Text(text), _) => Cell::Text(text.to_owned()),
        (Value::None, _) => Cell::Null,
        (Value::Integer(value) | Value::Number(value) | Value::Time(value), _) => {
            Cell::Integer(value)
        }
        (Value::Flag(value), _) => Cell::Integer(value.into()),
        // `i64::MIN` is stored as text, because the view takes its absolute value, which would overflow.
        (Value::Amount(value), _) => match i64::try_from(value) {
            Ok(value) if value != i64::MIN => Cell::Integer(value),
            _ => Cell::Text(value.to_string()),
        },
    };
    std::mem::replace(cell, new) != *cell
}
