//! Tests of reports on logs that were trimmed, restored or belong to another exchange.

use std::fs;
use std::path::Path;

use harness::report::simulated::Folder;
use history::tables::{ORDERS, TRADES};

use super::tables::{check_ledger, rows, target};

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
