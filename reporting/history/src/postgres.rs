//! The PostgreSQL backend. Rows are sent by COPY, through a temporary table if they may replace others. No
//! state outlives a transaction, so a pooler may run each one on another connection.

mod address;
mod failure;
mod parameters;
mod tls;

use std::fmt::Write;
use std::future::Future;
use std::io::Cursor;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use tokio::runtime::Runtime;
use tokio::time::timeout;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, CopyInSink, SimpleQueryMessage};

use protocol::Amount;
use protocol::number::DECIMALS;

use crate::database::{Database, Put};
use crate::ddl::Dialect;
use crate::error::Error;
use crate::migrate;
use crate::tables::{Kind, SCHEMA_VERSION, Table};
use crate::value::{Row, Value};
pub(crate) use address::Address;
use failure::{Cause, check_response};
pub use parameters::is_connection_string;

/// A server that is silent for this long counts as dead.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
/// The interval between two checks whether a query is to be canceled.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Rows are sent once this many bytes are buffered.
const CHUNK_BYTES: usize = 256 << 10;
/// Marks the tables as ours. Their version follows it.
const COMMENT: &str = "outcry report, version ";

pub(crate) struct Postgres {
    name: String,
    address: Address,
    certificates: Option<PathBuf>,
    client: Client,
    /// Also drives the connection whenever a call waits.
    runtime: Runtime,
    /// The schema version when it was last read. It only rises.
    version: u32,
}

impl Postgres {
    pub(crate) fn open(address: &Address, certificates: Option<&Path>) -> Result<Postgres, Error> {
        let name = address.name();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| Error::Unavailable {
            database: name.clone(),
            cause: error.to_string(),
        })?;
        let client = runtime.block_on(address.connect(certificates))?;
        let (address, certificates) = (address.clone(), certificates.map(Path::to_owned));
        Ok(Postgres { name, address, certificates, client, runtime, version: 1 })
    }

    fn wait<T>(&self, request: impl Future<Output = Result<T, Cause>>) -> Result<T, Error> {
        check_response(
            &self.name,
            self.runtime.block_on(async { timeout(RESPONSE_TIMEOUT, request).await }),
        )
    }

    fn run(&self, statements: &str) -> Result<(), Error> {
        self.wait(self.client.batch_execute(statements))
    }

    /// The first value of the first row.
    fn query_value(&self, query: &str) -> Result<Option<String>, Error> {
        let messages = self.wait(self.client.simple_query(query))?;
        Ok(messages.iter().find_map(|message| match message {
            SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
            _ => None,
        }))
    }

    /// Begins a read-only transaction that ends with the connection. It is never committed, so a setting that a
    /// query changes does not reach the next user of a pooled connection.
    pub(crate) fn begin_read_only(&self) -> Result<(), Error> {
        // Makes the server cancel a query whose client has disconnected. Old servers lack this setting.
        self.run("BEGIN READ ONLY; SET LOCAL client_connection_check_interval = 1000")
            .or_else(|_| self.run("ROLLBACK; BEGIN READ ONLY"))
    }

    /// The columns of a query's result, and whether each holds integers.
    pub(crate) fn describe(&self, sql: &str) -> Result<Vec<(String, bool)>, Error> {
        let prepared = self.runtime.block_on(self.client.prepare(sql));
        let statement = prepared.map_err(|error| self.query_error(&error))?;
        let is_whole = |kind: &Type| [Type::INT2, Type::INT4, Type::INT8].contains(kind);
        let columns = statement.columns().iter();
        Ok(columns.map(|it| (it.name().to_owned(), is_whole(it.type_()))).collect())
    }

    /// Passes the rows of a query's result to `on_row` as text. Returns false if `go_on` or `on_row` stopped it.
    pub(crate) fn query_rows(
        &self,
        sql: &str,
        go_on: &dyn Fn() -> bool,
        on_row: &mut dyn FnMut(&[Option<&str>]) -> bool,
    ) -> Result<bool, Error> {
        let mut rows = Box::pin(self.wait(self.client.simple_query_raw(sql))?);
        while go_on() {
            let next = self.runtime.block_on(async { timeout(POLL_INTERVAL, rows.next()).await });
            match next {
                // The query is still running.
                Err(_) => {}
                Ok(None) => return Ok(true),
                Ok(Some(Err(error))) => return Err(self.query_error(&error)),
                Ok(Some(Ok(SimpleQueryMessage::Row(row)))) => {
                    let values: Vec<_> = (0..row.len()).map(|index| row.get(index)).collect();
                    if !on_row(&values) {
                        return Ok(false);
                    }
                }
                Ok(Some(Ok(_))) => {}
            }
        }
        Ok(false)
    }

    /// The error for a user's query. It has only the server's message, because the fault is in the query.
    fn query_error(&self, error: &Cause) -> Error {
        let cause = error.as_db_error().map(|it| it.message().to_owned());
        let cause = cause.unwrap_or_else(|| error.to_string());
        let database = self.name.clone();
        if error.code() == Some(&tokio_postgres::error::SqlState::READ_ONLY_SQL_TRANSACTION) {
            return Error::ReadOnly { database, cause };
        }
        Error::Rejected { database, cause }
    }

    fn read_version(&mut self) -> Result<u32, Error> {
        let ours = self.query_value("SELECT obj_description('progress'::regclass, 'pg_class')")?;
        let version = ours.as_deref().and_then(|it| it.strip_prefix(COMMENT));
        let Some(version) = version.and_then(|it| it.parse().ok()) else {
            let cause = "tables of another program are there: report into a database of its own";
            return Err(Error::Rejected { database: self.name.clone(), cause: cause.to_owned() });
        };
        self.version = version;
        Ok(version)
    }

    /// Adds what the tables of `version` lack, in one transaction. An empty database has version 0.
    fn upgrade_from(&self, version: u32) -> Result<(), Error> {
        let steps = migrate::statements(Dialect::Postgres, version).join("; ");
        self.run(&format!(
            "BEGIN; {steps}; COMMENT ON TABLE progress IS '{COMMENT}{SCHEMA_VERSION}'; \
             UPDATE progress SET schema_version = {SCHEMA_VERSION}; COMMIT"
        ))
    }
}

impl Database for Postgres {
    fn name(&self) -> &str {
        &self.name
    }

    fn prepare(&mut self) -> Result<(), Error> {
        let has_tables = self.query_value("SELECT to_regclass('progress')")?.is_some();
        let version = if has_tables { self.read_version()? } else { 0 };
        if migrate::is_needed(&self.name, version)? {
            self.upgrade_from(version)?;
        }
        Ok(())
    }

    fn read(
        &mut self,
        table: &'static Table,
        only: &str,
        on_row: &mut dyn FnMut(Row<'_>) -> Option<()>,
    ) -> Result<(), Error> {
        if self.version < table.changed_in() && self.read_version()? < table.since {
            return Ok(());
        }
        let wrong = || Error::Row { database: self.name.clone(), table: table.name };
        let query = Dialect::Postgres.select(table, only, self.version);
        let mut rows = Box::pin(self.wait(self.client.simple_query_raw(&query))?);
        while let Some(message) = self.wait(async { rows.next().await.transpose() })? {
            let SimpleQueryMessage::Row(row) = message else { continue };
            let columns = table.columns.iter().enumerate();
            let values =
                columns.map(|(index, column)| value(column.kind, row.try_get(index).ok()?));
            let values: Option<Vec<_>> = values.collect();
            values.and_then(|values| on_row(Row { table, values: &values })).ok_or_else(wrong)?;
        }
        Ok(())
    }

    fn begin(&mut self, from: Option<u64>) -> Result<(), Error> {
        // Roll back what is left of a failed transaction, then lock out other writers.
        const BEGIN: &str = "ROLLBACK; BEGIN; LOCK TABLE progress IN EXCLUSIVE MODE";
        if let Err(error) = self.run(BEGIN) {
            // Servers and poolers close idle connections, which is not an outage.
            if !error.is_transient() {
                return Err(error);
            }
            *self = Postgres::open(&self.address, self.certificates.as_deref())?;
            self.run(BEGIN)?;
        }
        let found = self.query_value("SELECT max(sequence) FROM progress")?;
        match found.and_then(|found| found.parse().ok()) == from {
            true => Ok(()),
            false => Err(Error::Overtaken { database: self.name.clone() }),
        }
    }

    fn write(
        &mut self,
        table: &'static Table,
        fill: &mut dyn FnMut(&mut Put<'_>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut copy = Copy { database: self, table, sink: None, rows: String::new() };
        fill(&mut |row| copy.add(row))?;
        if copy.end()? && !table.is_append_only {
            self.run(&Dialect::Postgres.take_staged(table))?;
        }
        Ok(())
    }

    fn commit(&mut self) -> Result<(), Error> {
        self.run("COMMIT")
    }
}

type Sink = Pin<Box<CopyInSink<Cursor<Vec<u8>>>>>;

/// A COPY into a table that is in progress.
struct Copy<'a> {
    database: &'a Postgres,
    table: &'static Table,
    sink: Option<Sink>,
    /// In the text format of COPY.
    rows: String,
}

impl Copy<'_> {
    fn add(&mut self, row: &[Value<'_>]) -> Result<(), Error> {
        for (index, value) in row.iter().enumerate() {
            if index > 0 {
                self.rows.push('\t');
            }
            put(&mut self.rows, *value);
        }
        self.rows.push('\n');
        if self.rows.len() >= CHUNK_BYTES { self.send() } else { Ok(()) }
    }

    fn send(&mut self) -> Result<(), Error> {
        let Copy { database, table, sink, rows } = self;
        if sink.is_none() {
            if !table.is_append_only {
                database.run(&Dialect::Postgres.stage(table))?;
            }
            let copy = Dialect::Postgres.copy(table);
            *sink = Some(Box::pin(database.wait(database.client.copy_in(&copy))?));
        }
        let Some(sink) = sink else { return Ok(()) };
        let chunk = Cursor::new(std::mem::take(rows).into_bytes());
        database.wait(sink.send(chunk))
    }

    /// Finishes the COPY. Returns true if it had any rows.
    fn end(mut self) -> Result<bool, Error> {
        if !self.rows.is_empty() {
            self.send()?;
        }
        let Some(mut sink) = self.sink.take() else { return Ok(false) };
        self.database.wait(async { sink.as_mut().finish().await })?;
        Ok(true)
    }
}

/// Appends a value in COPY's text format. Writing into a string does not fail.
fn put(out: &mut String, value: Value<'_>) {
    let _ = match value {
        Value::None => write!(out, "\\N"),
        Value::Text(text) => {
            text.chars().for_each(|letter| match letter {
                '\\' => out.push_str("\\\\"),
                '\n' => out.push_str("\\n"),
                '\r' => out.push_str("\\r"),
                '\t' => out.push_str("\\t"),
                // PostgreSQL cannot store NUL in a text.
                '\0' => out.push('\u{2400}'),
                letter => out.push(letter),
            });
            Ok(())
        }
        Value::Integer(value) | Value::Time(value) => write!(out, "{value}"),
        Value::Flag(value) => write!(out, "{}", if value { 't' } else { 'f' }),
        Value::Number(value) => write!(out, "{}", Amount(value.into())),
        Value::Amount(value) => write!(out, "{}", Amount(value)),
    };
}

/// Returns `None` if the value is not as this build writes it.
fn value(kind: Kind, text: Option<&str>) -> Option<Value<'_>> {
    let Some(text) = text else { return Some(Value::None) };
    Some(match kind {
        Kind::Text => Value::Text(text),
        Kind::Integer => Value::Integer(text.parse().ok()?),
        Kind::Time => Value::Time(text.parse().ok()?),
        Kind::Flag => Value::Flag(text == "t"),
        Kind::Number => Value::Number(i64::try_from(amount(text)?).ok()?),
        Kind::Amount => Value::Amount(amount(text)?),
    })
}

/// Parses an amount as it was written, with all of its decimals.
fn amount(text: &str) -> Option<i128> {
    let (integer, fraction) = text.split_once('.')?;
    let is_whole = fraction.len() == DECIMALS;
    is_whole.then(|| format!("{integer}{fraction}").parse().ok())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_and_amounts_arrive_intact() {
        let mut out = String::new();
        put(&mut out, Value::Text("a\t\\N\n\"'=1+1,\u{1f600}"));
        assert_eq!(out, "a\\t\\\\N\\n\"'=1+1,\u{1f600}");
        for amount in [0, -5, 150_000_000, i128::from(i64::MIN), 10i128.pow(36), -10i128.pow(36)] {
            let mut out = String::new();
            put(&mut out, Value::Amount(amount));
            assert_eq!(value(Kind::Amount, Some(&out)), Some(Value::Amount(amount)), "{out}");
        }
    }
}
