//! Reports in PostgreSQL: rows travel by COPY, and those that may replace others through a table of the
//! session.

use std::fmt::Write;
use std::future::Future;
use std::io::Cursor;
use std::path::Path;
use std::pin::Pin;
use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use tokio::runtime::Runtime;
use tokio::time::timeout;
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Config, CopyInSink, SimpleQueryMessage};
use tokio_postgres_rustls::MakeRustlsConnect;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use protocol::Amount;
use protocol::number::DECIMALS;

use crate::database::{Database, Put};
use crate::ddl::Dialect;
use crate::error::Error;
use crate::migrate::{self, Step};
use crate::tables::{Kind, SCHEMA_VERSION, TABLES, Table};
use crate::value::Value;

/// A server that says nothing for so long is taken for dead.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
/// How often it is looked whether a question is to be ended.
const LOOK: Duration = Duration::from_millis(50);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Rows are sent when there is so much of them.
const CHUNK_BYTES: usize = 256 << 10;
/// Marks the tables as ours; their version stands behind it.
const COMMENT: &str = "outcry report, version ";

type Cause = tokio_postgres::Error;

pub(crate) struct Postgres {
    name: String,
    client: Client,
    /// Runs the connection, too, whenever something is waited for.
    runtime: Runtime,
}

/// A server and a database there, from a URL.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Address(Config);

impl Address {
    pub(crate) fn parse(url: &str) -> Result<Address, Error> {
        let wrong = |_| Error::Url("it is postgres://USER:PASSWORD@HOST:PORT/DATABASE");
        let mut config: Config = url.parse().map_err(wrong)?;
        if !url.contains("sslmode=") {
            // What leaves the machine is encrypted, unless told otherwise.
            let is_here = config.get_hosts().iter().all(|host| match host {
                Host::Tcp(name) => ["localhost", "127.0.0.1", "::1"].contains(&name.as_str()),
                Host::Unix(_) => true,
            });
            config.ssl_mode(if is_here { SslMode::Disable } else { SslMode::Require });
        }
        if config.get_connect_timeout().is_none() {
            config.connect_timeout(CONNECT_TIMEOUT);
        }
        config.tcp_user_timeout(ANSWER_TIMEOUT).application_name("outcry report");
        Ok(Address(config))
    }

    /// Without user and password.
    pub(crate) fn name(&self) -> String {
        let hosts = self.0.get_hosts().iter().enumerate().map(|(place, host)| {
            let ports = self.0.get_ports();
            let port = ports.get(place).or(ports.first()).copied().unwrap_or(5432);
            match host {
                Host::Tcp(name) => format!("{name}:{port}"),
                Host::Unix(path) => format!("{}:{port}", path.display()),
            }
        });
        let hosts: Vec<_> = hosts.collect();
        let database = self.0.get_dbname().or(self.0.get_user()).unwrap_or_default();
        format!("postgres://{}/{database}", hosts.join(","))
    }
}

impl Postgres {
    pub(crate) fn open(address: &Address, certificates: Option<&Path>) -> Result<Postgres, Error> {
        let name = address.name();
        let refused = |cause: String| Error::Refused { database: name.clone(), cause };
        let tls = MakeRustlsConnect::new(tls_config(certificates).map_err(refused)?);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| refused(error.to_string()))?;
        let connected =
            runtime.block_on(async { timeout(2 * CONNECT_TIMEOUT, address.0.connect(tls)).await });
        let (client, connection) = answered(&name, connected)?;
        // Its failure is that of whatever is asked next.
        runtime.spawn(async { drop(connection.await) });
        Ok(Postgres { name, client, runtime })
    }

    fn wait<T>(&self, asked: impl Future<Output = Result<T, Cause>>) -> Result<T, Error> {
        answered(&self.name, self.runtime.block_on(async { timeout(ANSWER_TIMEOUT, asked).await }))
    }

    fn run(&self, statements: &str) -> Result<(), Error> {
        self.wait(self.client.batch_execute(statements))
    }

    /// The first value of the first row.
    fn ask(&self, query: &str) -> Result<Option<String>, Error> {
        let messages = self.wait(self.client.simple_query(query))?;
        Ok(messages.iter().find_map(|message| match message {
            SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
            _ => None,
        }))
    }

    /// From here on nothing is written over this connection.
    pub(crate) fn only_read(&self) -> Result<(), Error> {
        // The server ends a question when nobody waits for its answer; old ones cannot.
        let _ = self.run("SET client_connection_check_interval = 1000");
        self.run("SET default_transaction_read_only = on")
    }

    /// The columns of the answer to one question, and whether each has whole numbers.
    pub(crate) fn describe(&self, question: &str) -> Result<Vec<(String, bool)>, Error> {
        let prepared = self.runtime.block_on(self.client.prepare(question));
        let statement = prepared.map_err(|error| self.misunderstood(&error))?;
        let is_whole = |kind: &Type| [Type::INT2, Type::INT4, Type::INT8].contains(kind);
        let columns = statement.columns().iter();
        Ok(columns.map(|it| (it.name().to_owned(), is_whole(it.type_()))).collect())
    }

    /// Shows the rows of an answer as text. False: it was ended, by `go_on` or by `see`.
    pub(crate) fn answer(
        &self,
        question: &str,
        go_on: &dyn Fn() -> bool,
        see: &mut dyn FnMut(&[Option<&str>]) -> bool,
    ) -> Result<bool, Error> {
        let mut rows = Box::pin(self.wait(self.client.simple_query_raw(question))?);
        while go_on() {
            let next = self.runtime.block_on(async { timeout(LOOK, rows.next()).await });
            match next {
                // It still thinks.
                Err(_) => {}
                Ok(None) => return Ok(true),
                Ok(Some(Err(error))) => return Err(self.misunderstood(&error)),
                Ok(Some(Ok(SimpleQueryMessage::Row(row)))) => {
                    let values: Vec<_> = (0..row.len()).map(|place| row.get(place)).collect();
                    if !see(&values) {
                        return Ok(false);
                    }
                }
                Ok(Some(Ok(_))) => {}
            }
        }
        Ok(false)
    }

    /// A question is its author's: what is wrong with it is nobody else's fault.
    fn misunderstood(&self, error: &Cause) -> Error {
        let cause = error.as_db_error().map(|it| it.message().to_owned());
        let cause = cause.unwrap_or_else(|| error.to_string());
        Error::Refused { database: self.name.clone(), cause }
    }

    /// Brings the tables to the version that `steps` lead to.
    pub(crate) fn migrate(&mut self, steps: &[Step], found: u64, to: u32) -> Result<(), Error> {
        let database = self.name.clone();
        if found > to.into() {
            return Err(Error::NewerSchema { database, found, known: to });
        }
        if found == u64::from(to) {
            return Ok(());
        }
        let steps: Vec<_> = migrate::from(steps, found).map(|step| step.postgres).collect();
        self.run(&format!(
            "BEGIN; {}; {}; UPDATE progress SET schema_version = {to}; COMMIT",
            steps.join("; "),
            comment(to)
        ))
    }

    fn create(&self) -> Result<(), Error> {
        let tables = TABLES.iter().flat_map(|table| Dialect::Postgres.create(table));
        let tables: Vec<_> = tables.collect();
        self.run(&format!("BEGIN; {}; {}; COMMIT", tables.join("; "), comment(SCHEMA_VERSION)))
    }
}

fn comment(version: u32) -> String {
    format!("COMMENT ON TABLE progress IS '{COMMENT}{version}'")
}

fn tls_config(certificates: Option<&Path>) -> Result<ClientConfig, String> {
    let mut roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
    if let Some(path) = certificates {
        let wrong = |error: String| format!("certificates in {}: {error}", path.display());
        let found = CertificateDer::pem_file_iter(path).map_err(|it| wrong(it.to_string()))?;
        for certificate in found {
            let certificate = certificate.map_err(|it| wrong(it.to_string()))?;
            roots.add(certificate).map_err(|it| wrong(it.to_string()))?;
        }
    }
    Ok(ClientConfig::builder().with_root_certificates(roots).with_no_client_auth())
}

fn answered<T>(
    database: &str,
    outcome: Result<Result<T, Cause>, tokio::time::error::Elapsed>,
) -> Result<T, Error> {
    match outcome {
        Ok(Ok(answer)) => Ok(answer),
        Ok(Err(error)) => Err(failure(database, &error)),
        Err(_) => {
            let cause = "the server does not answer: look at it and at the network".to_owned();
            Err(Error::Unavailable { database: database.to_owned(), cause })
        }
    }
}

fn failure(database: &str, error: &Cause) -> Error {
    let database = database.to_owned();
    let mut text = error.to_string();
    if let Some(cause) = std::error::Error::source(error) {
        text = match error.as_db_error() {
            Some(cause) => cause.message().to_owned(),
            None => format!("{text}: {cause}"),
        };
    }
    let state = error.code().map_or("", SqlState::code);
    let (next, is_passing) = match (error.code(), state.get(..2).unwrap_or_default()) {
        (Some(&SqlState::DISK_FULL), _) => {
            ("make room; the exchange's log keeps what is missing", true)
        }
        (Some(&SqlState::READ_ONLY_SQL_TRANSACTION), _) => {
            ("name the server that may be written", true)
        }
        (Some(&SqlState::DUPLICATE_TABLE), _) => {
            ("tables of another program are there: report into a database of its own", false)
        }
        (Some(&SqlState::INSUFFICIENT_PRIVILEGE), _) => {
            ("let the user create and write tables", false)
        }
        // Resources, the server's end, conflicts, its disk.
        (_, "53" | "57" | "40" | "55" | "58" | "08") => ("look at the server", true),
        (_, "28" | "3D") => ("look at user, password and database in report.url", false),
        (None, _) => ("look at the server and at report.url", true),
        _ => ("this is a bug, or the tables were changed by hand", false),
    };
    let cause = format!("{text}: {next}");
    match is_passing {
        true => Error::Unavailable { database, cause },
        false => Error::Refused { database, cause },
    }
}

impl Database for Postgres {
    fn name(&self) -> &str {
        &self.name
    }

    fn prepare(&mut self) -> Result<(), Error> {
        match self.ask("SELECT to_regclass('progress')")? {
            None => self.create()?,
            Some(_) => {
                let ours = self.ask("SELECT obj_description('progress'::regclass, 'pg_class')")?;
                let version = ours.as_deref().and_then(|it| it.strip_prefix(COMMENT));
                let Some(version) = version.and_then(|it| it.parse().ok()) else {
                    let cause = "tables of another program are there: report into a database of \
                                 its own"
                        .to_owned();
                    return Err(Error::Refused { database: self.name.clone(), cause });
                };
                self.migrate(migrate::STEPS, version, SCHEMA_VERSION)?;
            }
        }
        let changing = TABLES.iter().filter(|table| !table.is_fixed);
        let staged: Vec<_> = changing.map(|table| Dialect::Postgres.stage(table)).collect();
        self.run(&staged.join("; "))
    }

    fn read(
        &mut self,
        table: &'static Table,
        only: &str,
        see: &mut dyn FnMut(&[Value<'_>]) -> Option<()>,
    ) -> Result<(), Error> {
        let wrong = || Error::Row { database: self.name.clone(), table: table.name };
        let query = Dialect::Postgres.select(table, only);
        let mut rows = Box::pin(self.wait(self.client.simple_query_raw(&query))?);
        while let Some(message) = self.wait(async { rows.next().await.transpose() })? {
            let SimpleQueryMessage::Row(row) = message else { continue };
            let columns = table.columns.iter().enumerate();
            let values =
                columns.map(|(place, column)| value(column.kind, row.try_get(place).ok()?));
            let values: Option<Vec<_>> = values.collect();
            values.and_then(|values| see(&values)).ok_or_else(wrong)?;
        }
        Ok(())
    }

    fn begin(&mut self, from: Option<u64>) -> Result<(), Error> {
        // What is left of a transaction that failed, then nobody else's.
        self.run("ROLLBACK; BEGIN; LOCK TABLE progress IN EXCLUSIVE MODE")?;
        let found = self.ask("SELECT max(sequence) FROM progress")?;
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
        if copy.end()? && !table.is_fixed {
            self.run(&Dialect::Postgres.take_staged(table))?;
        }
        Ok(())
    }

    fn commit(&mut self) -> Result<(), Error> {
        self.run("COMMIT")
    }
}

type Sink = Pin<Box<CopyInSink<Cursor<Vec<u8>>>>>;

/// Rows on their way into a table.
struct Copy<'a> {
    database: &'a Postgres,
    table: &'static Table,
    sink: Option<Sink>,
    /// In the text format of COPY.
    rows: String,
}

impl Copy<'_> {
    fn add(&mut self, row: &[Value<'_>]) -> Result<(), Error> {
        for (place, value) in row.iter().enumerate() {
            if place > 0 {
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
            let copy = Dialect::Postgres.copy(table);
            *sink = Some(Box::pin(database.wait(database.client.copy_in(&copy))?));
        }
        let Some(sink) = sink else { return Ok(()) };
        let chunk = Cursor::new(std::mem::take(rows).into_bytes());
        database.wait(sink.send(chunk))
    }

    /// True when there were any.
    fn end(mut self) -> Result<bool, Error> {
        if !self.rows.is_empty() {
            self.send()?;
        }
        let Some(mut sink) = self.sink.take() else { return Ok(false) };
        self.database.wait(async { sink.as_mut().finish().await })?;
        Ok(true)
    }
}

/// Writing into a string does not fail.
fn put(out: &mut String, value: Value<'_>) {
    let _ = match value {
        Value::None => write!(out, "\\N"),
        Value::Text(text) => {
            text.chars().for_each(|letter| match letter {
                '\\' => out.push_str("\\\\"),
                '\n' => out.push_str("\\n"),
                '\r' => out.push_str("\\r"),
                '\t' => out.push_str("\\t"),
                // PostgreSQL has no place for it.
                '\0' => out.push('\u{2400}'),
                letter => out.push(letter),
            });
            Ok(())
        }
        Value::Whole(value) | Value::Time(value) => write!(out, "{value}"),
        Value::Flag(value) => write!(out, "{}", if value { 't' } else { 'f' }),
        Value::Number(value) => write!(out, "{}", Amount(value.into())),
        Value::Amount(value) => write!(out, "{}", Amount(value)),
    };
}

/// None: it is not as this build writes it.
fn value(kind: Kind, text: Option<&str>) -> Option<Value<'_>> {
    let Some(text) = text else { return Some(Value::None) };
    Some(match kind {
        Kind::Text => Value::Text(text),
        Kind::Whole => Value::Whole(text.parse().ok()?),
        Kind::Time => Value::Time(text.parse().ok()?),
        Kind::Flag => Value::Flag(text == "t"),
        Kind::Number => Value::Number(i64::try_from(amount(text)?).ok()?),
        Kind::Amount => Value::Amount(amount(text)?),
    })
}

/// As it was written: with all of its decimals.
fn amount(text: &str) -> Option<i128> {
    let (whole, fraction) = text.split_once('.')?;
    let is_whole = fraction.len() == DECIMALS;
    is_whole.then(|| format!("{whole}{fraction}").parse().ok())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_names_a_server_and_keeps_its_secrets() {
        #[track_caller]
        fn check(url: &str, name: &str, mode: SslMode) {
            let address = Address::parse(url).unwrap();
            assert_eq!((address.name().as_str(), address.0.get_ssl_mode()), (name, mode), "{url}");
        }
        let (here, there) = (SslMode::Disable, SslMode::Require);
        check("postgres://a:secret@localhost/b", "postgres://localhost:5432/b", here);
        check("postgres://a:secret@db.example:6000/b", "postgres://db.example:6000/b", there);
        let told = "postgres://a@db.example/b?sslmode=disable";
        check(told, "postgres://db.example:5432/b", SslMode::Disable);
        assert!(Address::parse("postgres://a:secret@b:c/d").is_err());
    }

    #[test]
    fn text_and_amounts_travel_whole() {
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
