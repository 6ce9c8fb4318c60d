//! Migrations from the tables of earlier versions to those of this build.

use crate::ddl::Dialect;
use crate::tables::TABLES;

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
