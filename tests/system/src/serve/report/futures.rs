//! One run on a contract, as the history database, the profit and loss, `explain` and `state` tell it. The
//! figures are computed by hand.

use std::path::Path;
use std::sync::Arc;

use harness::report::futures::{lose_position, open_position};
use history::Target;
use history::read::output::OutputFormat;
use inspect::explain::{ExplainOptions, explain};
use inspect::state::{StateFilter, state};
use serde_json::{Value, json};

use super::tables::{check_equal, check_ledger, write_report};
use crate::serve::child::Setting;

/// The rows of a query as CSV, without the heading and without trailing zeros.
fn query(report: &Target, sql: &str) -> String {
    let mut out = Vec::new();
    history::read::query(report, sql, OutputFormat::Csv, &Arc::default(), &mut out).unwrap();
    let short = |it: &str| match it.contains('.') {
        true => it.trim_end_matches('0').trim_end_matches('.').to_owned(),
        false => it.to_owned(),
    };
    let row = |line: &str| Vec::from_iter(line.split(',').map(short)).join(",");
    Vec::from_iter(String::from_utf8(out).unwrap().lines().skip(1).map(row)).join("; ")
}

fn check_tables(report: &Target) {
    check_ledger(report);
    let of_a = |columns: &str, table: &str, order: &str| {
        query(
            report,
            &format!("SELECT {columns} FROM {table} WHERE account = 'a' ORDER BY {order}"),
        )
    };
    assert_eq!(
        of_a("cause, change", "ledger", "sequence, line"),
        "deposit,100; commission,-0.5; funding,-1; realized profit,-6; commission,-0.097; \
         realized profit,-33; realized profit,-57.751875; insurance,-1.651125"
    );
    assert_eq!(
        of_a("position_side, price, realized_profit", "executions", "trade_id"),
        "BOTH,100,0; BOTH,97,-6; BOTH,89,-33; BOTH,88.449625,-57.751875"
    );
    assert_eq!(of_a("quantity, mark_price, rate, amount", "funding", "line"), "10,100,0.001,-1");
    assert_eq!(
        of_a("quantity, equity, maintenance_margin, taken_over, fee", "liquidations", "line"),
        "8,0.403,3.54,5,1.651125"
    );
    assert_eq!(of_a("type, status", "algo_orders", "algo_id"), "STOP_MARKET,FINISHED");
    assert_eq!(of_a("quantity, realized_profit", "positions", "symbol"), "0,-96.751875");
    assert_eq!(of_a("source", "orders", "order_id"), "client; client; algo; liquidation");
}

#[track_caller]
fn check_profit(found: &Value) {
    let expected = json!({
        "quote": "USDT.F", "startValue": "100.00000000", "profit": "-100.00000000",
        "realized": "-96.75187500", "fees": "0.59700000", "funding": "-1.00000000",
        "liquidationFees": "1.65112500", "liquidations": 1, "trades": 2, "wins": 0, "fills": 4,
        "return": "-1.00000000", "maxDrawdown": "1.00000000", "buyAndHoldReturn": "-0.11500000",
        "slippage": "2.00000000",
    });
    for (name, expected) in expected.as_object().unwrap() {
        assert_eq!(&found[name], expected, "{name} in {found}");
    }
}

#[track_caller]
fn check_explanation(data: &Path, order: &str, parts: &[&str]) {
    let mut out = Vec::new();
    explain(data, order, ExplainOptions::default(), &mut out).unwrap();
    let text = String::from_utf8(out).unwrap();
    parts.iter().for_each(|part| assert!(text.contains(part), "`{part}` is missing in\n{text}"));
}

fn check_explanations(data: &Path, liquidation: &str) {
    let rejected = ["failed    margin", "available 100 USDT.F", "margin 151.5", "open loss 30"];
    check_explanation(data, "large", &rejected);
    check_explanation(data, "huge", &["position 0", "leverage 20", "largest notional 1600000"]);
    let cuts = ["cut from 12 to 10: the position is only 10", "cut from 10 to 8", "was liquidated"];
    check_explanation(data, "profit", &cuts);
    let stop = ["algo order #", "watches the mark price", "by algo order", "has realized -6"];
    check_explanation(data, "stop", &stop);
    let why = "at mark price 88.5 the equity 0.403 of all cross positions was below the maintenance \
               margin 3.54";
    let end = ["5 @ 88.449625 taken over", "liquidation fee 1.651125"];
    check_explanation(data, liquidation, &[why, end[0], end[1]]);
}

#[test]
fn a_futures_position_is_told_alike_by_all_tools_from_its_opening_to_its_liquidation() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let url = |name: &str| format!("sqlite:{}", folder.path().join(name).display());
    let (server, data) = (setting.start(), setting.data());
    open_position(&server);
    server.stop();
    write_report(&data, &url("resumed.db"));
    let (filter, mut out) =
        (StateFilter { account: Some("a".into()), symbol: None, json: true }, vec![]);
    state(&data, None, &filter, &mut out).unwrap();
    let account = &serde_json::from_slice::<Value>(&out).unwrap()["accounts"][0];
    assert_eq!(account["positions"][0]["quantity"], "10.00000000", "{account}");
    assert_eq!(account["algoOrders"][0]["clientAlgoId"], "stop", "{account}");
    let server = setting.start();
    lose_position(&server);
    check_profit(&server.admin("GET", "accounts/a/performance", &Value::Null).ok());
    let unused = server.admin("GET", "accounts/demo-a/performance", &Value::Null).ok();
    assert!(!unused.to_string().contains("USDT.F") && unused["funding"].is_null(), "{unused}");
    server.stop();
    let (resumed, whole) =
        (write_report(&data, &url("resumed.db")), write_report(&data, &url("whole.db")));
    check_equal(&resumed, &whole);
    check_tables(&whole);
    check_explanations(&data, &query(&whole, "SELECT order_id FROM liquidations"));
    // A run over midnight has no single day.
    if query(&whole, "SELECT count(DISTINCT time_ns / 86400000000000) FROM ledger") == "1" {
        let day = history::read::newest_day(&whole).unwrap().unwrap();
        check_profit(&history::read::performance(&whole, day, "a", "USDT.F").unwrap().to_json());
    }
}
