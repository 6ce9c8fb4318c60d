//! Migrations from the tables of earlier versions to those of this build.

use crate::ddl::Dialect;
use crate::error::Error;
use crate::tables::{SCHEMA_VERSION, TABLES};

/// Whether tables of this version need a migration. Fails if a newer build has written them.
pub(crate) fn is_needed(database: &str, version: u32) -> Result<bool, Error> {
    if version > SCHEMA_VERSION {
        let database = database.to_owned();
        return Err(Error::NewerSchema { database, found: version.into(), known: SCHEMA_VERSION });
    }
    Ok(version < SCHEMA_VERSION)
}

/// The statements that add what tables of `version` lack. No row is rewritten, so they take no longer for a
/// large database.
pub(crate) fn statements(dialect: Dialect, version: u32) -> Vec<String> {
    let changed = TABLES.iter().filter(|table| table.changed_in() > version);
    changed
        .flat_map(|table| match table.since > version {
            true => dialect.create(table),
            false => dialect.add_columns(table, version),
        })
        .collect()
}
