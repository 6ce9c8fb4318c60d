//! One run on a contract, as the history database, the profit and loss, `explain` and `state` tell it. The
//! figures are computed by hand.

use std::path::Path;
use std::sync::Arc;

use clap::Parser;
use cli_support::Signals;
use history::Target;
use history::read::output::OutputFormat;
use inspect::explain::{ExplainOptions, explain};
use inspect::state::{StateFilter, state};
use outcry::arguments::Run;
use outcry::cli::{Cli, Command};
use serde_json::{Value, json};

use super::postgres::Postgres;
use super::tables::{check_equal, check_ledger, target};
use crate::serve::api::Trader;
use crate::serve::child::{Server, Setting};
use crate::serve::http::Reply;

/// Sends `name=value` pairs, separated by spaces, for LTCUSDT.
fn post(trader: &mut Trader, route: &str, parameters: &str) -> Reply {
    let pairs = parameters.split(' ').map(|it| it.split_once('=').unwrap());
    let pairs = Vec::from_iter(pairs.chain([("symbol", "LTCUSDT")]));
    trader.call("POST", &format!("/fapi/v1/{route}"), &pairs)
}

fn limit(trader: &mut Trader, parameters: &str) -> Reply {
    post(trader, "order", &format!("type=LIMIT timeInForce=GTC {parameters}"))
}

fn set_mark(server: &Server, mark: &str) {
    server.admin("PUT", "instruments/LTCUSDT.P/prices", &json!({ "mark": mark })).ok();
}

/// The account `a` has 100 USDT, buys 10 at 100 and pays funding. It leaves a take-profit and a stop open.
fn open_position(server: &Server) {
    server.admin("POST", "accounts", &json!({ "name": "a" })).ok();
    let deposit = json!({ "id": "a", "account": "a", "asset": "USDT.F", "amount": "100" });
    server.admin("POST", "deposits", &deposit).ok();
    let (mut a, mut b) = (server.trader("a"), server.trader("demo-b"));
    limit(&mut a, "side=BUY quantity=30 price=101 newClientOrderId=large").rejection();
    limit(&mut b, "side=BUY quantity=50000 price=100 newClientOrderId=huge").rejection();
    limit(&mut b, "side=SELL quantity=10 price=100").ok();
    limit(&mut a, "side=BUY quantity=10 price=100").ok();
    server.admin("POST", "instruments/LTCUSDT.P/funding", &json!({ "rate": "0.001" })).ok();
    limit(&mut a, "side=SELL quantity=12 price=104 reduceOnly=true newClientOrderId=profit").ok();
    let stop = "algoType=CONDITIONAL type=STOP_MARKET side=SELL quantity=2 reduceOnly=true \
                triggerPrice=98 workingType=MARK_PRICE clientAlgoId=stop";
    post(&mut a, "algoOrder", stop).ok();
}

/// The stop sells 2 at 97. At mark 88.5 the other 8 are liquidated: the book takes 3 at 89, and the insurance
/// account 5 at the bankruptcy price.
fn lose_position(server: &Server) {
    let mut b = server.trader("demo-b");
    limit(&mut b, "side=BUY quantity=2 price=97").ok();
    set_mark(server, "98");
    limit(&mut b, "side=BUY quantity=3 price=89").ok();
    set_mark(server, "88.5");
}

pub(super) fn write_report(data: &Path, url: &str) -> Target {
    let line = ["outcry", "run", "report", "--data", data.to_str().unwrap(), "--database", url];
    let Command::Run(Run::Report(args)) = Cli::parse_from(line).command else { panic!() };
    exchange::report::run(&args, &Signals::default()).unwrap();
    target(url)
}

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
    let Some(postgres) = Postgres::start() else { return };
    let url = postgres.url();
    let released = test_support::root().join("reporting/history/schema/postgres-1.sql");
    let version = "COMMENT ON TABLE progress IS 'outcry report, version 1'";
    postgres.psql(&url, &(std::fs::read_to_string(released).unwrap() + version));
    check_equal(&write_report(&data, &url), &whole);
}
