//! The shipped stock exchange, whose last close an operator edits.

use std::fs;

use harness::stocks::{entry_of, file};
use serde_json::json;

use super::child::Setting;

#[test]
fn an_operator_sets_the_last_close_after_a_split() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("stocks.toml");
    fs::write(&path, file(&[], true)).unwrap();
    let setting = Setting::bare(folder.path()).with(&["--config", path.to_str().unwrap()]);
    let server = setting.start();
    let close = |price| server.admin("PUT", "instruments/STK001/close", &json!({ "price": price }));
    assert_eq!(close("0").status, 400);
    close("10").ok();
    server.stop();
    let day = &entry_of(&setting.start(), "STK001")["tradingDay"];
    assert_eq!([&day["lowerLimit"], &day["upperLimit"]], ["7.00000000", "13.00000000"]);
}
