//! Tests of every output format on a report with names that need escaping.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parquet::file::reader::{FileReader, SerializedFileReader};

use super::Error;
use super::export::Format;
use super::output::OutputFormat;
use crate::database::Database;
use crate::sqlite::{Sqlite, path_in};
use crate::tables::TRANSFERS;
use crate::target::Target;
use crate::value::Value;

const ODD: [&str; 4] = ["=1+1", "a \"b\", c\nd", "🚀 \u{1b}[31m", "plain"];

fn target(data: &Path) -> Target {
    Target::parse("", data, None).unwrap()
}

/// Writes a report of four deposits with awkward ids.
fn written(data: &Path) -> Target {
    let mut sqlite = Sqlite::open(&path_in(data)).unwrap();
    sqlite.prepare().unwrap();
    sqlite.begin(None).unwrap();
    let fill = &mut |put: &mut crate::database::Put<'_>| {
        for (name, sequence) in ODD.into_iter().zip(1..) {
            put(&[
                Value::Text(name),
                Value::Text("alice"),
                Value::Text("USDT"),
                Value::Text("DEPOSIT"),
                Value::Amount(-150_000_000 * i128::from(sequence)),
                Value::Time(1_766_016_000_000_000_001),
                Value::Integer(sequence),
            ])?;
        }
        Ok(())
    };
    sqlite.write(&TRANSFERS, fill).unwrap();
    sqlite.commit().unwrap();
    target(data)
}

fn query(source: &Target, sql: &str, form: OutputFormat) -> Result<String, Error> {
    let mut out = Vec::new();
    super::query(source, sql, form, &Arc::default(), &mut out)?;
    Ok(String::from_utf8(out).unwrap())
}

#[test]
fn names_arrive_intact_in_every_format() {
    let folder = tempfile::tempdir().unwrap();
    let source = written(folder.path());
    let sql = "SELECT transfer_id, amount FROM transfers ORDER BY sequence";
    let table = "transfer_id           amount\n\
                 =1+1             -1.50000000\n\
                 a \"b\", c\\u000ad  -3.00000000\n\
                 🚀 \\u001b[31m    -4.50000000\n\
                 plain            -6.00000000\n";
    assert_eq!(query(&source, sql, OutputFormat::Table).unwrap(), table);
    let csv = "transfer_id,amount\n=1+1,-1.50000000\n\"a \"\"b\"\", c\nd\",-3.00000000\n\
               🚀 \u{1b}[31m,-4.50000000\nplain,-6.00000000\n";
    assert_eq!(query(&source, sql, OutputFormat::Csv).unwrap(), csv);
    let json = query(&source, sql, OutputFormat::Json).unwrap();
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    let found: Vec<&str> =
        json.as_array().unwrap().iter().map(|it| it["transfer_id"].as_str().unwrap()).collect();
    assert_eq!(found, ODD);
}

#[test]
fn a_query_changes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let source = written(folder.path());
    let other = folder.path().join("other.db");
    for sql in [
        "DELETE FROM transfers".to_owned(),
        "INSERT INTO assets VALUES ('A', 1)".to_owned(),
        "CREATE TEMP TABLE a (b)".to_owned(),
        format!("ATTACH '{}' AS other", other.display()),
        format!("VACUUM INTO '{}'", other.display()),
        "VACUUM".to_owned(),
        "PRAGMA user_version = 7".to_owned(),
        "PRAGMA journal_mode = delete".to_owned(),
        "PRAGMA query_only = 0".to_owned(),
        "PRAGMA wal_checkpoint".to_owned(),
        "BEGIN IMMEDIATE".to_owned(),
        "SELECT load_extension('a')".to_owned(),
        "WITH a AS (SELECT 1) DELETE FROM transfers".to_owned(),
    ] {
        let rejected = query(&source, &sql, OutputFormat::Table);
        assert!(matches!(rejected, Err(Error::Writes)), "{sql}: {rejected:?}");
    }
    assert!(!other.exists());
    let count = "SELECT count(*) AS n FROM transfers; -- and no more";
    assert_eq!(query(&source, count, OutputFormat::Csv).unwrap(), "n\n4\n");
    for sql in ["PRAGMA table_info(transfers)", "PRAGMA user_version", "EXPLAIN SELECT 1"] {
        assert!(query(&source, sql, OutputFormat::Table).is_ok(), "{sql}");
    }
}

#[test]
fn an_invalid_query_gets_a_hint() {
    let folder = tempfile::tempdir().unwrap();
    let missing = query(&target(folder.path()), "SELECT 1", OutputFormat::Table).unwrap_err();
    assert!(missing.to_string().contains("outcry run report"), "{missing}");
    let source = written(folder.path());
    for (sql, hint) in [
        ("SELECT * FROM trade", "trades, "),
        ("SELECT a FROM trades", "pragma_table_xinfo"),
        ("SELECT 1; SELECT 2", "one query"),
        ("", "no query"),
    ] {
        let error = query(&source, sql, OutputFormat::Table).unwrap_err().to_string();
        assert!(error.contains(hint), "{sql}: {error}");
    }
}

#[test]
fn a_long_query_is_canceled() {
    let folder = tempfile::tempdir().unwrap();
    let source = written(folder.path());
    let stop = Arc::new(AtomicBool::new(true));
    let sql = "WITH RECURSIVE a(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM a) \
                    SELECT count(*) FROM a";
    let ended = super::query(&source, sql, OutputFormat::Table, &stop, &mut Vec::new());
    assert!(matches!(ended, Err(Error::Stopped)), "{ended:?}");
}

#[test]
fn a_table_becomes_a_file_when_it_is_complete() {
    let folder = tempfile::tempdir().unwrap();
    let source = written(folder.path());
    let go_on = AtomicBool::new(false);
    let export = |format: Format, name: &str| {
        let path = folder.path().join(name);
        let on_progress = &mut |_| {};
        super::export(&source, (&TRANSFERS, ""), format, &path, &go_on, on_progress)
            .map(|rows| (rows, path))
    };
    let (rows, path) = export(Format::SpreadsheetCsv, "a.csv").unwrap();
    let text = fs::read_to_string(path).unwrap();
    assert_eq!(rows, 4);
    assert!(text.starts_with("\u{feff}transfer_id,account,"), "{text}");
    assert!(text.contains("\n'=1+1,alice,USDT,DEPOSIT,-1.50000000,2025-12-18T00:"), "{text}");

    let (_, path) = export(Format::Parquet, "a.parquet").unwrap();
    let reader = SerializedFileReader::new(fs::File::open(path).unwrap()).unwrap();
    let rows: Vec<String> =
        reader.get_row_iter(None).unwrap().map(|row| row.unwrap().to_string()).collect();
    assert_eq!(rows.len(), 4);
    let is_there = |row: &String| row.contains("🚀 \u{1b}[31m") && row.contains(" -4.50000000,");
    assert!(rows.iter().any(is_there), "{rows:?}");

    assert!(export(Format::Csv, "nowhere/a.csv").is_err());
    go_on.store(true, Ordering::Relaxed);
    let names: Vec<_> =
        fs::read_dir(folder.path()).unwrap().map(|it| it.unwrap().file_name()).collect();
    assert!(names.iter().all(|it| !it.to_string_lossy().contains(".new")), "{names:?}");
}
