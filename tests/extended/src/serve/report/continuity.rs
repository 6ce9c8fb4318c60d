//! A report in PostgreSQL over TLS gives the same results as one in SQLite.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use harness::report::simulated::Folder;
use harness::tables::check_equal;
use history::Target;
use history::read::export::Format;
use history::read::output::OutputFormat;
use history::read::{self, Error};
use history::tables::{PROGRESS, TRADES};

use super::postgres::Postgres;

fn query(report: &Target, sql: &str) -> Result<String, Error> {
    let (stop, mut response) = (Arc::default(), Vec::new());
    read::query(report, sql, OutputFormat::Csv, &stop, &mut response)?;
    Ok(String::from_utf8(response).unwrap())
}

/// Checks that queries, the daily report and exported files are the same for both databases.
#[track_caller]
fn check_same_results(one: &Target, other: &Target) {
    for sql in [
        "SELECT symbol, count(*) AS trades FROM trades GROUP BY symbol ORDER BY symbol",
        "SELECT order_id, price, executed_quote FROM orders ORDER BY order_id LIMIT 100",
    ] {
        let response = query(one, sql).unwrap();
        assert!(response.lines().count() > 3, "{response}");
        assert_eq!(response, query(other, sql).unwrap());
    }
    let day = query(one, "SELECT time_ns / 86400000000000 AS day FROM progress").unwrap();
    let day = day.lines().nth(1).unwrap().parse().unwrap();
    let page = |report| format!("{:?}", read::day(report, day).unwrap());
    assert_eq!(page(one), page(other));
    let profit = |report| read::performance(report, day, "member1", "USDT").unwrap();
    assert!(profit(one).fills > 0);
    assert_eq!(profit(one), profit(other));
    let folder = tempfile::tempdir().unwrap();
    let file = |report: &Target, name: &str| {
        let (path, stop) = (folder.path().join(name), AtomicBool::new(false));
        read::export(report, (&TRADES, ""), Format::Csv, &path, &stop, &mut |_| ()).unwrap();
        fs::read_to_string(path).unwrap()
    };
    assert_eq!(file(one, "one"), file(other, "other"));
    for report in [one, other] {
        let rejected = query(report, "DELETE FROM trades");
        assert!(matches!(rejected, Err(Error::Writes)), "{rejected:?}");
    }
}

#[test]
fn a_database_elsewhere_is_reached_over_tls() {
    let Some((_server, port)) = Postgres::start_encrypted() else { return };
    let folder = Folder::new();
    folder.trade(1_500);
    let url = format!("postgres://outcry@localhost:{port}/postgres?sslmode=require");
    let certificate =
        test_support::repository_path("tests/system/src/serve/feed_live/certificate.pem");
    let setting = format!("report.certificates={}", certificate.display());
    folder.report(&["--database", &url, "--set", &setting]).unwrap();
    folder.report(&[]).unwrap();
    let there = Target::parse(&url, Path::new(""), Some(&certificate)).unwrap();
    let here = folder.file();
    check_equal(&there, &here);
    check_same_results(&there, &here);
    let error = Target::parse(&url, Path::new(""), None).unwrap().read(&PROGRESS, &mut |_| ());
    let error = error.unwrap_err().to_string();
    assert!(error.contains("certificate"), "{error}");
}
