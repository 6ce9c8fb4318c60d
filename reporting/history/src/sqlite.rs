//! The SQLite backend.
//!
//! Only SQLite may open that file. Closing any other descriptor of it releases all POSIX locks that this
//! process holds on it. The next program to close the database would then delete the write-ahead log that
//! this process still writes to.

mod inserter;
mod paced_writes;

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rusqlite::types::ValueRef;
use rusqlite::{Connection, ErrorCode, OpenFlags, TransactionBehavior};

use crate::database::{Database, Put};
use crate::ddl::Dialect;
use crate::error::Error;
use crate::migrate;
use crate::tables::{Kind, PROGRESS, SCHEMA_VERSION, Table};
use crate::value::{Row, Value};
use inserter::Inserter;

/// Marks the file as a report: "OCRP".
pub(crate) const APPLICATION_ID: i32 = 0x4f43_5250;
/// The longest wait for another program's transaction.
const BUSY_TIMEOUT: Duration = Duration::from_secs(5);
/// Of a new file. Larger pages take fewer system calls, but a small batch then writes more bytes.
const PAGE_BYTES: u32 = 8_192;
const CHECKPOINT_PAGES: u32 = 16_384;
/// The write-ahead log keeps up to this size. It covers a checkpoint and a large batch, because growing again is slow.
const WAL_BYTES_MAX: u32 = 256 << 20;
const CACHE_KIB: u32 = 64 << 10;

/// An error of SQLite.
type Cause = rusqlite::Error;

pub(crate) struct Sqlite {
    name: String,
    connection: Connection,
    /// The schema version when it was last read. It only rises.
    version: u32,
}

impl Sqlite {
    /// Opens or creates the file. Only its owner may read it.
    pub(crate) fn open(path: &Path) -> Result<Sqlite, Error> {
        paced_writes::enable();
        let name = path.display().to_string();
        if let Err(error) = create_if_missing(path) {
            let cause = format!("cannot open it: {error}; make its folder and file writable");
            return Err(Error::Unavailable { database: name, cause });
        }
        let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
        let connection = Connection::open_with_flags(path, flags);
        let connection = connection.map_err(|error| failure(&name, &error))?;
        let sqlite = Sqlite { name, connection, version: 1 };
        sqlite.configure().map_err(|error| sqlite.failure(&error))?;
        Ok(sqlite)
    }

    /// Wraps a read-only connection.
    pub(crate) fn reading(name: String, connection: Connection) -> Sqlite {
        Sqlite { name, connection, version: 1 }
    }

    fn configure(&self) -> Result<(), Cause> {
        let connection = &self.connection;
        connection.busy_timeout(BUSY_TIMEOUT)?;
        connection.pragma_update(None, "page_size", PAGE_BYTES)?;
        connection.pragma_update(None, "journal_mode", "wal")?;
        // Rows must be durable here before retention removes their events from the log.
        connection.pragma_update(None, "synchronous", "full")?;
        connection.pragma_update(None, "wal_autocheckpoint", CHECKPOINT_PAGES)?;
        connection.pragma_update(None, "journal_size_limit", WAL_BYTES_MAX)?;
        connection.pragma_update(None, "cache_size", -i64::from(CACHE_KIB))
    }

    /// Limits the database to this many pages, to simulate a full disk.
    #[cfg(test)]
    pub(crate) fn limit_pages(&self, pages: u32) {
        let pragma = format!("PRAGMA max_page_count = {pages}");
        self.connection.query_row(&pragma, [], |_| Ok(())).expect("a bound");
    }

    fn failure(&self, error: &Cause) -> Error {
        failure(&self.name, error)
    }

    fn pragma(&self, name: &str) -> Result<u64, Error> {
        let value = self.connection.pragma_query_value(None, name, |row| row.get::<_, i64>(0));
        value.map(i64::unsigned_abs).map_err(|error| self.failure(&error))
    }

    fn read_version(&mut self) -> Result<u32, Error> {
        self.version = u32::try_from(self.pragma("user_version")?).unwrap_or(u32::MAX);
        Ok(self.version)
    }

    /// Adds what the tables of `version` lack, in one transaction. A new file has version 0.
    fn upgrade_from(&mut self, version: u32) -> Result<(), Cause> {
        let behavior = TransactionBehavior::Immediate;
        let transaction = self.connection.transaction_with_behavior(behavior)?;
        for statement in migrate::statements(Dialect::Sqlite, version) {
            transaction.execute_batch(&statement)?;
        }
        transaction.pragma_update(None, "application_id", APPLICATION_ID)?;
        transaction.pragma_update(None, "user_version", SCHEMA_VERSION)?;
        let progress = Dialect::Sqlite.rows_of(&PROGRESS);
        let update = format!("UPDATE {progress} SET schema_version = ?1");
        transaction.execute(&update, [SCHEMA_VERSION])?;
        transaction.commit()
    }
}

/// Creates an empty file that only its owner may read, without opening it.
fn create_if_missing(path: &Path) -> io::Result<()> {
    if path.try_exists()? {
        return Ok(());
    }
    if let Ok(target) = path.read_link() {
        // A symbolic link to a file that does not exist yet.
        return create_if_missing(&path.parent().unwrap_or(path).join(target));
    }
    // It is closed before it gets its name.
    let closed = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(path))?.into_temp_path();
    match closed.persist_noclobber(path) {
        Err(failed) if failed.error.kind() != io::ErrorKind::AlreadyExists => Err(failed.error),
        _ => Ok(()),
    }
}

fn failure(database: &str, error: &Cause) -> Error {
    let database = database.to_owned();
    // SQLite has no error code of its own for a name that is taken.
    if let Cause::SqlInputError { error: kind, msg, .. } | Cause::SqliteFailure(kind, Some(msg)) =
        error
        && kind.code == ErrorCode::Unknown
        && msg.contains("already")
    {
        let cause = format!("{msg}: this version needs that name, so rename yours");
        return Error::Rejected { database, cause };
    }
    let (next, is_passing) = match error.sqlite_error_code() {
        Some(ErrorCode::DiskFull) => ("make room; the exchange's log keeps what is missing", true),
        Some(ErrorCode::ReadOnly | ErrorCode::PermissionDenied) => {
            ("make the file and its folder writable", true)
        }
        Some(ErrorCode::CannotOpen) => ("make its folder, and let this user write there", true),
        Some(ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked) => {
            ("another program writes there; end it", true)
        }
        Some(ErrorCode::SystemIoFailure | ErrorCode::FileLockingProtocolFailed) => {
            ("look at the disk", true)
        }
        Some(ErrorCode::NotADatabase | ErrorCode::DatabaseCorrupt) => {
            ("move the file away; another one is filled from the log", false)
        }
        _ => ("this is a bug, or the tables were changed by hand", false),
    };
    let cause = format!("{error}: {next}");
    match is_passing {
        true => Error::Unavailable { database, cause },
        false => Error::Rejected { database, cause },
    }
}

impl Database for Sqlite {
    fn name(&self) -> &str {
        &self.name
    }

    fn prepare(&mut self) -> Result<(), Error> {
        let tables = "SELECT count(*) FROM sqlite_schema";
        let tables: i64 = self
            .connection
            .query_row(tables, [], |row| row.get(0))
            .map_err(|error| self.failure(&error))?;
        if tables == 0 {
            self.upgrade_from(0).map_err(|error| self.failure(&error))?;
        }
        if self.pragma("application_id")? != u64::from(APPLICATION_ID.unsigned_abs()) {
            let cause = "it is a database of another program: report into a file of its own".into();
            return Err(Error::Rejected { database: self.name.clone(), cause });
        }
        let version = self.read_version()?;
        if migrate::is_needed(&self.name, version)? {
            self.upgrade_from(version).map_err(|error| self.failure(&error))?;
        }
        // A statement's journal is small, except in a migration. In a file, `paced_writes` would send it to the disk.
        let in_memory = self.connection.pragma_update(None, "temp_store", "memory");
        in_memory.map_err(|error| self.failure(&error))
    }

    fn read(
        &mut self,
        table: &'static Table,
        only: &str,
        callback: &mut dyn FnMut(Row<'_>) -> Option<()>,
    ) -> Result<(), Error> {
        if self.version < table.changed_in() && self.read_version()? < table.since {
            return Ok(());
        }
        let text = Dialect::Sqlite.select(table, only, self.version);
        let mut read = || -> Result<bool, Cause> {
            let mut statement = self.connection.prepare(&text)?;
            let mut rows = statement.query([])?;
            while let Some(row) = rows.next()? {
                let mut values = Vec::with_capacity(table.columns.len());
                for (index, column) in table.columns.iter().enumerate() {
                    let Some(value) = value(column.kind, row.get_ref(index)?) else {
                        return Ok(false);
                    };
                    values.push(value);
                }
                if callback(Row { table, values: &values }).is_none() {
                    return Ok(false);
                }
            }
            Ok(true)
        };
        match read() {
            Ok(true) => Ok(()),
            Ok(false) => Err(Error::Row { database: self.name.clone(), table: table.name }),
            Err(error) => Err(self.failure(&error)),
        }
    }

    fn begin(&mut self, from: Option<u64>) -> Result<(), Error> {
        let begin = || -> Result<Option<u64>, Cause> {
            // Roll back what is left of a failed transaction.
            if !self.connection.is_autocommit() {
                self.connection.execute_batch("ROLLBACK")?;
            }
            self.connection.execute_batch("BEGIN IMMEDIATE")?;
            let sequence = "SELECT max(sequence) FROM progress";
            let found = self.connection.query_row(sequence, [], |row| row.get::<_, Option<i64>>(0));
            Ok(found?.map(i64::unsigned_abs))
        };
        match begin() {
            Ok(found) if found == from => Ok(()),
            Ok(_) => Err(Error::Overtaken { database: self.name.clone() }),
            Err(error) => Err(self.failure(&error)),
        }
    }

    fn write(
        &mut self,
        table: &'static Table,
        fill: &mut dyn FnMut(&mut Put<'_>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut inserter = Inserter::new(&self.connection, table);
        fill(&mut |row| inserter.add(row).map_err(|error| self.failure(&error)))?;
        inserter.finish().map_err(|error| self.failure(&error))
    }

    fn commit(&mut self) -> Result<(), Error> {
        self.connection.execute_batch("COMMIT").map_err(|error| self.failure(&error))
    }
}

/// Returns `None` if the value is not as this build writes it.
fn value(kind: Kind, found: ValueRef<'_>) -> Option<Value<'_>> {
    Some(match (kind, found) {
        (_, ValueRef::Null) => Value::None,
        (Kind::Text, ValueRef::Text(text)) => Value::Text(std::str::from_utf8(text).ok()?),
        (Kind::Integer, ValueRef::Integer(value)) => Value::Integer(value),
        (Kind::Flag, ValueRef::Integer(value)) => Value::Flag(value != 0),
        (Kind::Number, ValueRef::Integer(value)) => Value::Number(value),
        (Kind::Time, ValueRef::Integer(value)) => Value::Time(value),
        (Kind::Amount, ValueRef::Integer(value)) => Value::Amount(value.into()),
        (Kind::Amount, ValueRef::Text(text)) => {
            Value::Amount(std::str::from_utf8(text).ok()?.parse().ok()?)
        }
        _ => return None,
    })
}

/// Copies one moment of a database into a new file that only its owner may read. A reporter may write meanwhile.
pub fn copy(from: &Path, to: &Path) -> io::Result<()> {
    let vacuum = || -> Result<(), Cause> {
        let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
        let connection = Connection::open_with_flags(from, flags)?;
        connection.busy_timeout(BUSY_TIMEOUT)?;
        connection.execute("VACUUM INTO CAST(?1 AS TEXT)", [to.as_os_str().as_encoded_bytes()])?;
        Ok(())
    };
    create_if_missing(to)?;
    let copied = vacuum().map_err(io::Error::other).and_then(|()| File::open(to)?.sync_all());
    if copied.is_err() {
        // The first error is the one to report.
        let _ = fs::remove_file(to);
    }
    copied
}

/// The default path of an exchange's report.
pub fn path_in(data: &Path) -> PathBuf {
    data.join("report.db")
}
