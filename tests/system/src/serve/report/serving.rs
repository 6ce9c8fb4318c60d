//! Tests of the report that `serve` writes.

use history::tables::{ACCOUNTS, TRANSFERS};
use serde_json::json;
use test_support::until;

use super::tables::{check_ledger, rows, target};
use crate::serve::child::Setting;
use crate::serve::http::Http;

/// 32 bytes at most.
const NAME: &str = "=1+1,\"a\"'b';\u{1f600}\\N";

#[test]
fn a_server_reports_what_happens_and_names_arrive_intact() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("report.enabled", "true");
    let server = setting.start();
    server.admin("POST", "accounts", &json!({ "name": NAME })).ok();
    let report = target(&format!("sqlite:{}", setting.data().join("report.db").display()));
    let quoted = format!("{NAME:?}");
    let is_there = || {
        setting.data().join("report.db").exists()
            && report.read(&ACCOUNTS, &mut |_| ()).is_ok()
            && rows(&report, &ACCOUNTS).iter().any(|row| row.contains(&quoted))
    };
    until("the report has the account", is_there);
    let page = Http::new(&server.http).get("/metrics").text;
    assert!(page.contains("outcry_report_late{to="), "{page}");
    // The server's shutdown waits for the last row.
    let deposit = json!({ "id": NAME, "account": NAME, "asset": "BTC", "amount": "0.00000001" });
    server.admin("POST", "deposits", &deposit).ok();
    server.stop();
    let transfers = rows(&report, &TRANSFERS);
    assert!(transfers.iter().any(|row| row.contains(&quoted)), "{transfers:?}");
    check_ledger(&report);
}

/// This process is the other program: each of its reads opens the database and closes it again.
#[test]
fn another_program_can_read_the_report_again_and_again_after_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("report.enabled", "true");
    setting.start().stop();
    let server = setting.start();
    let report = target(&format!("sqlite:{}", setting.data().join("report.db").display()));
    for name in ["first", "second", "third"] {
        server.admin("POST", "accounts", &json!({ "name": name })).ok();
        until("the report has the new account", || {
            report.read(&ACCOUNTS, &mut |_| ()).is_ok()
                && rows(&report, &ACCOUNTS).iter().any(|row| row.contains(name))
        });
        let log = setting.data().join("report.db-wal");
        assert!(log.exists(), "a reader deleted the write-ahead log: the server holds no lock");
    }
}

#[test]
fn commission_in_bnb_is_in_the_ledger_and_in_the_summary_of_the_day() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("report.enabled", "true");
    let server = setting.start();
    setting.wait_for_report();
    let mut buyer = server.trader("demo-a");
    buyer.call("POST", "/sapi/v1/bnbBurn", &[("spotBNBBurn", "true")]).ok();
    server.trader("demo-b").limit("LTCUSDT", "SELL", "6", "100").ok();
    let time = buyer.limit("LTCUSDT", "BUY", "6", "100").ok()["transactTime"].as_u64().unwrap();
    server.stop();
    let report = target(&format!("sqlite:{}", setting.data().join("report.db").display()));
    check_ledger(&report);
    let mut summary = Vec::new();
    history::read::day(&report, time / 86_400_000).unwrap().write(&mut summary).unwrap();
    let summary = String::from_utf8(summary).unwrap();
    assert!(summary.contains("Fees\n  0.00075 BNB\n  0.6 USDT\n\n"), "{summary}");
    assert!(summary.contains("fees 0.00075 BNB"), "{summary}");
}
