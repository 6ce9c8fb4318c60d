//! Tests of schema versions, and of databases that cannot be written.

use std::fs;
use std::path::{Path, PathBuf};

use rusqlite::Connection;

use crate::database::Database;
use crate::ddl::Dialect;
use crate::error::Error;
use crate::sqlite::Sqlite;
use crate::tables::{ASSETS, EXECUTIONS, POSITIONS, SCHEMA_VERSION, TABLES, Table};

/// The statements that made the tables of a version.
fn schema(dialect: &str, version: u32) -> PathBuf {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("schema");
    folder.join(format!("{dialect}-{version}.sql"))
}

fn statements(dialect: Dialect) -> String {
    let statements = TABLES.iter().flat_map(|table| dialect.create(table));
    statements.map(|statement| statement + ";\n").collect()
}

#[test]
fn the_tables_of_a_version_stay_as_they_are() {
    for (name, dialect) in [("sqlite", Dialect::Sqlite), ("postgres", Dialect::Postgres)] {
        let (path, expected) = (schema(name, SCHEMA_VERSION), statements(dialect));
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            fs::write(path, expected).unwrap();
            continue;
        }
        assert!(
            fs::read_to_string(&path).unwrap_or_default() == expected,
            "{} differs. If this version was released: raise SCHEMA_VERSION and add a step that \
             leads there. Then, or if not, UPDATE_GOLDEN=1 writes the file",
            path.display()
        );
    }
}

/// Every table with its columns, every index with its text.
fn shape(connection: &Connection) -> Vec<String> {
    let text = "SELECT s.type || ' ' || s.name || ' ' || coalesce(c.name || ' ' || c.type || ' ' || \
                c.\"notnull\" || ' ' || c.pk || ' ' || c.hidden, s.sql) \
                FROM sqlite_schema s LEFT JOIN pragma_table_xinfo(s.name) c ON s.type = 'table' \
                WHERE s.name NOT LIKE 'sqlite_%' ORDER BY 1";
    let mut statement = connection.prepare(text).unwrap();
    let rows = statement.query_map([], |row| row.get(0)).unwrap();
    rows.map(Result::unwrap).collect()
}

fn at_version(folder: &Path, version: u32) -> PathBuf {
    let path = folder.join(format!("{version}.db"));
    let connection = Connection::open(&path).unwrap();
    let tables = fs::read_to_string(schema("sqlite", version)).unwrap();
    connection.execute_batch(&tables).unwrap();
    connection.pragma_update(None, "application_id", crate::sqlite::APPLICATION_ID).unwrap();
    connection.pragma_update(None, "user_version", version).unwrap();
    path
}

fn shape_of(path: &Path) -> Vec<String> {
    shape(&Connection::open(path).unwrap())
}

#[test]
fn tables_of_every_earlier_version_become_those_of_this_one() {
    let folder = tempfile::tempdir().unwrap();
    let new = folder.path().join("new.db");
    Sqlite::open(&new).unwrap().prepare().unwrap();
    assert!(shape_of(&new).len() > 100);
    for version in 1..=SCHEMA_VERSION {
        let old = at_version(folder.path(), version);
        Sqlite::open(&old).unwrap().prepare().unwrap();
        assert_eq!(shape_of(&old), shape_of(&new), "from version {version}");
    }
}

#[test]
fn rows_from_before_futures_are_read_alike_before_and_after_their_migration() {
    let folder = tempfile::tempdir().unwrap();
    let path = at_version(folder.path(), 1);
    let connection = Connection::open(&path).unwrap();
    let insert = "INSERT INTO stored_executions VALUES \
                  ('a', 'BTCUSDT', 1, 0, 7, NULL, 3, 'BUY', 100, 2, 200, 1, 'BTC', 5, 9)";
    connection.execute_batch(insert).unwrap();
    let mut reader = Sqlite::open(&path).unwrap();
    let mut rows = |table: &'static Table| {
        let mut rows = Vec::new();
        let on_row = &mut |row: crate::value::Row<'_>| {
            rows.push(format!("{:?}", row.values));
            Some(())
        };
        reader.read(table, "", on_row).unwrap();
        rows
    };
    let before = [rows(&EXECUTIONS), rows(&POSITIONS)];
    assert!(before[0][0].ends_with("Integer(9), None, None]"), "{before:?}");
    for _ in 0..2 {
        Sqlite::open(&path).unwrap().prepare().unwrap();
        assert_eq!([rows(&EXECUTIONS), rows(&POSITIONS)], before);
    }
    let view = "SELECT count(*) FROM executions WHERE realized_profit IS NULL";
    assert_eq!(connection.query_row(view, [], |row| row.get(0)), Ok(1));
    connection.pragma_update(None, "user_version", SCHEMA_VERSION + 1).unwrap();
    let error = Sqlite::open(&path).unwrap().prepare().unwrap_err();
    assert!(matches!(error, Error::NewerSchema { known: SCHEMA_VERSION, .. }), "{error}");
}

#[test]
fn a_users_table_with_the_name_of_a_new_one_gets_advice_that_works() {
    let folder = tempfile::tempdir().unwrap();
    let path = at_version(folder.path(), 4);
    let connection = Connection::open(&path).unwrap();
    connection.execute_batch("CREATE TABLE loans (mine TEXT)").unwrap();
    let error = Sqlite::open(&path).unwrap().prepare().unwrap_err().to_string();
    assert!(error.contains("loans") && error.contains("rename"), "{error}");
    assert!(!error.contains("CREATE"), "{error}");
    connection.execute_batch("ALTER TABLE loans RENAME TO my_loans").unwrap();
    Sqlite::open(&path).unwrap().prepare().unwrap();
}

#[test]
fn a_file_that_cannot_be_opened_is_retried_whatever_its_name() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("already exists/report.db");
    fs::create_dir_all(&path).unwrap();
    let error = Sqlite::open(&path).and_then(|mut database| database.prepare()).unwrap_err();
    assert!(error.is_transient(), "{error}");
}

#[test]
fn the_file_of_another_program_stays_as_it_is() {
    let folder = tempfile::tempdir().unwrap();
    let (foreign, text) = (folder.path().join("foreign.db"), folder.path().join("text"));
    let connection = Connection::open(&foreign).unwrap();
    connection.execute_batch("CREATE TABLE orders (mine TEXT)").unwrap();
    fs::write(&text, "no database, but a text that is long enough to be read as one").unwrap();
    let error = Sqlite::open(&foreign).unwrap().prepare().unwrap_err();
    assert!(!error.is_transient() && error.to_string().contains("another program"), "{error}");
    let error = Sqlite::open(&text).and_then(|mut it| it.prepare()).unwrap_err();
    assert!(!error.is_transient() && error.to_string().contains("move the file away"), "{error}");
    assert!(fs::read_to_string(&text).unwrap().starts_with("no database"));
}

#[test]
fn a_new_file_is_private_also_behind_a_symbolic_link() {
    use std::os::unix::fs::{PermissionsExt, symlink};
    let folder = tempfile::tempdir().unwrap();
    symlink("target.db", folder.path().join("link.db")).unwrap();
    for (opened, created) in [("plain.db", "plain.db"), ("link.db", "target.db")] {
        Sqlite::open(&folder.path().join(opened)).unwrap().prepare().unwrap();
        let metadata = fs::metadata(folder.path().join(created)).unwrap();
        assert_eq!(metadata.permissions().mode() & 0o777, 0o600, "{opened}");
    }
}

#[test]
fn a_full_database_is_waited_for_and_loses_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("report.db");
    let mut sqlite = Sqlite::open(&path).unwrap();
    sqlite.prepare().unwrap();
    sqlite.limit_pages(1);
    let write = |sqlite: &mut Sqlite| {
        sqlite.begin(None)?;
        sqlite.write(&ASSETS, &mut |put| {
            (1_u32..5_000).try_for_each(|id| put(&[id.to_string().as_str().into(), id.into()]))
        })?;
        sqlite.commit()
    };
    let error = write(&mut sqlite).unwrap_err();
    assert!(error.is_transient() && error.to_string().contains("make room"), "{error}");
    sqlite.limit_pages(1 << 20);
    write(&mut sqlite).unwrap();
    let mut rows = 0;
    let count = &mut |_: crate::value::Row<'_>| {
        rows += 1;
        Some(())
    };
    sqlite.read(&ASSETS, "", count).unwrap();
    assert_eq!(rows, 4_999);
}

#[test]
fn nobody_else_can_write_in_between() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("report.db");
    let mut sqlite = Sqlite::open(&path).unwrap();
    sqlite.prepare().unwrap();
    let error = sqlite.begin(Some(7)).unwrap_err();
    assert!(matches!(error, Error::Overtaken { .. }), "{error}");
    sqlite.begin(None).unwrap();
}
