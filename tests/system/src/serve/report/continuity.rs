//! Tests of reports on logs that were trimmed, restored or belong to another exchange, and of TLS
//! connections.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use clap::Parser;
use cli_support::Signals;
use history::read::export::Format;
use history::read::output::OutputFormat;
use history::read::{self, Error};
use history::tables::{ORDERS, PROGRESS, TRADES};
use history::{ReportStats, Target};
use outcry::arguments::Run;
use outcry::cli::{Cli, Command};

use super::postgres::Postgres;
use super::tables::{check_equal, check_ledger, rows, target};

/// The data folder of an exchange that has no server running.
struct Folder(tempfile::TempDir);

impl Folder {
    fn new() -> Folder {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("shm")).unwrap();
        Folder(folder)
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).to_str().unwrap().to_owned()
    }

    /// Continues a random market until the log has `commands` commands.
    fn trade(&self, commands: u64) {
        self.trade_with(commands, &[]);
    }

    /// Like `trade`, but the final snapshot lets retention remove everything older.
    fn trade_and_retire(&self, commands: u64) {
        let settings =
            ["--set", "limits.snapshots_kept=1", "--set", "limits.retention_bytes_max=1"];
        self.trade_with(commands, &settings);
    }

    fn trade_with(&self, commands: u64, settings: &[&str]) {
        let (data, commands) = (self.path("data"), commands.to_string());
        let shared = format!("data.runtime_directory={}", self.path("shm"));
        let mut line = vec!["outcry", "simulate", "--data", &data, "--commands", &commands];
        line.extend(["--instruments", "3", "--accounts", "12", "--set", &shared]);
        line.extend(["--set", "log.segment_bytes=65536"]);
        line.extend(settings);
        let Command::Simulate(args) = Cli::parse_from(line).command else { panic!() };
        outcry::commands::simulate(&args, &Signals::default()).unwrap();
    }

    fn report(&self, more: &[&str]) -> Result<Option<ReportStats>, String> {
        let data = self.path("data");
        let line = ["outcry", "run", "report", "--data", &data];
        let line = line.into_iter().chain(more.iter().copied());
        let Command::Run(Run::Report(args)) = Cli::parse_from(line).command else { panic!() };
        exchange::report::run(&args, &Signals::default()).map_err(|error| format!("{error:#}"))
    }

    fn file(&self) -> Target {
        target(&format!("sqlite:{}", self.path("data/report.db")))
    }
}

#[test]
fn retention_waits_for_a_report_until_it_is_forgotten() {
    let folder = Folder::new();
    folder.trade(2_000);
    let first = folder.report(&[]).unwrap().unwrap().progress;
    assert_eq!(first.first_sequence, 1);
    (2..5).for_each(|times| folder.trade_and_retire(times * 4_000));
    let complete = folder.report(&[]).unwrap().unwrap().progress;
    assert!(complete.sequence > first.sequence + 10_000, "{complete:?}");
    check_ledger(&folder.file());
    folder.report(&["--forget"]).unwrap();
    (5..8).for_each(|times| folder.trade_and_retire(times * 4_000));
    let error = folder.report(&[]).unwrap_err();
    assert!(error.contains("Report into an empty database"), "{error}");
    // A new report starts with the balances and open orders of that time.
    let anew = format!("sqlite:{}", folder.path("anew.db"));
    let late = folder.report(&["--database", &anew]).unwrap().unwrap().progress;
    assert!(late.first_sequence > complete.sequence, "{late:?}");
    check_ledger(&target(&anew));
    assert!(!rows(&target(&anew), &ORDERS).is_empty());
}

#[test]
fn tables_of_another_exchange_or_history_stay_as_they_are() {
    let (one, other) = (Folder::new(), Folder::new());
    [&one, &other].into_iter().for_each(|folder| folder.trade(1_500));
    let url = format!("sqlite:{}", one.path("data/report.db"));
    // Back up the exchange, and then trade on.
    copy(&one.0.path().join("data"), &one.0.path().join("backup"));
    one.trade(12_000);
    one.report(&[]).unwrap();
    let before = rows(&one.file(), &TRADES);
    let error = other.report(&["--database", &url]).unwrap_err();
    assert!(error.contains("belongs to another exchange"), "{error}");
    fs::rename(one.path("data"), one.path("later")).unwrap();
    fs::rename(one.path("backup"), one.path("data")).unwrap();
    let url = format!("sqlite:{}", one.path("later/report.db"));
    let error = one.report(&["--database", &url]).unwrap_err();
    assert!(error.contains("as after a restore"), "{error}");
    assert!(rows(&target(&url), &TRADES) == before);
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let (path, name) = entry.map(|it| (it.path(), it.file_name())).unwrap();
        match path.is_dir() {
            true => copy(&path, &to.join(name)),
            false => drop(fs::copy(path, to.join(name)).unwrap()),
        }
    }
}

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
