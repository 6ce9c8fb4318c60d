//! Opens a report for reading. An SQLite file then rejects whatever would write.

use std::path::Path;
use std::time::Duration;

use rusqlite::hooks::{AuthAction, Authorization};
use rusqlite::{Connection, OpenFlags};

use super::error::Error;
use crate::database::Database;
use crate::postgres::Postgres;
use crate::sqlite::Sqlite;
use crate::target::{DatabaseLocation, Target};

/// A writer does not block readers. Only a recovery makes them wait.
const BUSY_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn open_report(report: &Target) -> Result<Box<dyn Database + Send>, Error> {
    Ok(match report.location() {
        DatabaseLocation::Sqlite(path) => {
            Box::new(Sqlite::reading(report.name().to_owned(), open(path)?))
        }
        DatabaseLocation::Postgres { address, certificates } => {
            Box::new(Postgres::open(address, certificates.as_deref())?)
        }
    })
}

/// Fails if the file does not exist or is not an SQLite database.
pub(crate) fn open(path: &Path) -> Result<Connection, Error> {
    let database = path.display().to_string();
    if !path.exists() {
        return Err(Error::Missing { database });
    }
    let open = || {
        let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
        let mut connection = Connection::open_with_flags(path, flags)?;
        connection.busy_timeout(BUSY_TIMEOUT)?;
        connection.pragma_update(None, "query_only", true)?;
        // This is the first access that reads the file.
        let tables: i64 =
            connection.query_row("SELECT count(*) FROM sqlite_schema", [], |it| it.get(0))?;
        connection
            .authorizer(Some(|it: rusqlite::hooks::AuthContext<'_>| authorize(&it.action)))?;
        Ok((connection, tables))
    };
    match open() {
        // The reporter is about to create the tables.
        Ok((_, 0)) => Err(Error::Missing { database }),
        Ok((connection, _)) => Ok(connection),
        Err(error) => {
            let error: rusqlite::Error = error;
            Err(Error::Unreadable { database, cause: error.to_string() })
        }
    }
}

/// Pragmas that only read, with or without an argument.
const READ_ONLY_PRAGMAS: &[&str] = &[
    "collation_list",
    "compile_options",
    "database_list",
    "foreign_key_list",
    "function_list",
    "index_info",
    "index_list",
    "index_xinfo",
    "integrity_check",
    "pragma_list",
    "quick_check",
    "table_info",
    "table_list",
    "table_xinfo",
];
/// Pragmas that only read as long as they have no value.
const READ_ONLY_WITHOUT_VALUE: &[&str] = &[
    "application_id",
    "encoding",
    "freelist_count",
    "journal_mode",
    "page_count",
    "page_size",
    "schema_version",
    "user_version",
];
/// Functions that reach outside of the database.
const REJECTED_FUNCTIONS: &[&str] = &["load_extension", "fts3_tokenizer"];

/// Decides whether a query may perform this action.
fn authorize(action: &AuthAction<'_>) -> Authorization {
    let is_reading = match action {
        AuthAction::Select | AuthAction::Read { .. } | AuthAction::Recursive => true,
        AuthAction::Function { function_name } => !REJECTED_FUNCTIONS.contains(function_name),
        AuthAction::Pragma { pragma_name, pragma_value } => {
            let name = pragma_name.to_ascii_lowercase();
            READ_ONLY_PRAGMAS.contains(&name.as_str())
                || pragma_value.is_none() && READ_ONLY_WITHOUT_VALUE.contains(&name.as_str())
        }
        _ => false,
    };
    if is_reading { Authorization::Allow } else { Authorization::Deny }
}
