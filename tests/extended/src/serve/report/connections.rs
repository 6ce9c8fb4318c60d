//! Connections to PostgreSQL: TLS modes, passwords, a pooler, and connections that the server ends.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;

use harness::child::{Server, Setting};
use harness::http::Http;
use harness::tables::target;
use history::read::{self, output::OutputFormat};
use serde_json::json;
use test_support::until;

use super::postgres::Postgres;

fn query(url: &str, sql: &str) -> Result<String, String> {
    let mut response = Vec::new();
    let result = read::query(&target(url), sql, OutputFormat::Csv, &Arc::default(), &mut response);
    result.map_err(|error| error.to_string())?;
    Ok(String::from_utf8(response).unwrap().lines().nth(1).unwrap().to_owned())
}

#[test]
fn tls_modes_and_passwords_work_as_documented() {
    let Some((mut server, port)) = Postgres::start_encrypted() else { return };
    let base = format!("hostaddr=127.0.0.1 host=localhost port={port} user=outcry dbname=postgres");
    let root = test_support::repository_path("tests/system/src/serve/feed_live/certificate.pem");
    let root = format!("sslrootcert='{}'", root.display());
    // `t` or `f`: whether the connection is encrypted. Anything else is a part of the error.
    let check = |more: &str, expected: &str| {
        let sql = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
        match query(&format!("{base} {more}"), sql) {
            Ok(is_encrypted) => assert_eq!(is_encrypted, expected, "{more}"),
            Err(error) => {
                assert!(expected.len() > 1 && error.contains(expected), "{more}: {error}")
            }
        }
    };
    check("sslmode=allow", "f");
    check("sslmode=prefer", "t");
    check("sslmode=require", "report.certificates");
    check("sslmode=verify-ca", "report.certificates");
    check(&format!("sslmode=verify-full {root}"), "t");
    check(&format!("sslmode=verify-full {root} host=other.example"), "use a host name");
    check(&format!("sslmode=verify-ca {root} host=other.example"), "t");
    check("sslmode=verify-full sslrootcert=/no/such/file", "`sslrootcert`");
    check(&format!("host=/no/such/folder,localhost hostaddr=,127.0.0.1 {root}"), "t");

    server.psql(&base, "ALTER ROLE outcry PASSWORD 'a:b'");
    server.admit("hostssl all all 127.0.0.1/32 scram-sha-256\n");
    check("password=a:b", "t");
    check("password=wrong", "check user, password and database");
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, "localhost:*:postgres:outcry:a\\:b\n").unwrap();
    let passfile = format!("passfile={}", file.path().display());
    check(&passfile, "t");
    fs::set_permissions(&file, fs::Permissions::from_mode(0o644)).unwrap();
    check(&passfile, "password missing");
}

fn reporting(folder: &Path, url: &str) -> Setting {
    Setting::quiet(folder, "").set("report.enabled", "true").set("report.url", url)
}

fn open_account(server: &Server, name: &str) {
    server.admin("POST", "accounts", &json!({ "name": name })).ok();
}

#[track_caller]
fn until_reported(url: &str, account: &str) {
    let sql = format!("SELECT count(*) FROM accounts WHERE account = '{account}'");
    until("the report has the account", || query(url, &sql).is_ok_and(|count| count == "1"));
}

#[test]
fn a_report_leaves_nothing_on_a_pooled_connection() {
    let Some(database) = Postgres::start() else { return };
    let Some((mut pooler, url)) = database.pooler() else { return };
    let folder = tempfile::tempdir().unwrap();
    let setting = reporting(folder.path(), &url);
    for name in ["first", "second"] {
        let server = setting.start();
        open_account(&server, name);
        until_reported(&database.url(), name);
        server.stop();
    }
    let left = "SELECT (SELECT count(*) FROM pg_class WHERE relpersistence = 't') \
                + (SELECT count(*) FROM pg_prepared_statements)";
    assert_eq!(database.psql(&url, left), "0");
    read::day(&target(&url), 0).unwrap();
    query(&url, "SELECT set_config('default_transaction_read_only', 'on', false)").unwrap();
    assert_eq!(database.psql(&url, "SHOW transaction_read_only"), "off");
    drop(pooler.stdin.take());
    pooler.wait().unwrap();
}

#[test]
fn closed_connections_and_a_rejected_login_end_neither_report_nor_history() {
    let Some(database) = Postgres::start() else { return };
    let admin = database.url();
    database.psql(&admin, "CREATE ROLE writer LOGIN SUPERUSER");
    let folder = tempfile::tempdir().unwrap();
    let setting = reporting(folder.path(), &format!("{admin}?user=writer"));
    let server = setting.set("history.trades", "2").start();
    let (mut buyer, mut seller) = (server.trader("demo-a"), server.trader("demo-b"));
    for _ in 0..8 {
        seller.limit("LTCUSDT", "SELL", "1", "90").ok();
        buyer.limit("LTCUSDT", "BUY", "1", "90").ok();
    }
    open_account(&server, "first");
    until_reported(&admin, "first");
    let close =
        "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = 'writer'";
    let mut http = Http::new(&server.http);
    // More rounds than there are readers, so that at least one finds its connection closed.
    for _ in 0..4 {
        let trades = http.get("/api/v3/historicalTrades?symbol=LTCUSDT&fromId=0").ok();
        assert_eq!(trades.as_array().unwrap().len(), 8);
        until("all connections are closed", || database.psql(&admin, close) == "0");
    }
    open_account(&server, "second");
    until_reported(&admin, "second");

    database.psql(&admin, "ALTER ROLE writer NOLOGIN");
    until("all connections are closed", || database.psql(&admin, close) == "0");
    open_account(&server, "third");
    until("the login is refused", || server.process.output().contains("not permitted to log in"));
    database.psql(&admin, "ALTER ROLE writer LOGIN");
    until_reported(&admin, "third");
}
