//! Tests of `outcry account`: new accounts, their ranking, and rounds.

mod ledger;

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::sync::atomic::{AtomicBool, Ordering};

use harness::child::read_env;
use harness::retention::trade_until_the_first_segment_is_removed;
use sdk::Credentials;
use serde_json::{Value, json};
use test_support::until;

use super::api::{Trader, rows, units};
use super::child::{Server, Setting};
use super::generated_market::steer;
use super::http::Http;

const UNIT: i128 = 100_000_000;

fn ranking(server: &Server) -> Value {
    until("the log is read", || {
        let ranking = server.admin("GET", "ranking", &Value::Null).ok();
        (ranking["isCurrent"] == true).then_some(ranking)
    })
}

fn standing(ranking: &Value, name: &str) -> Value {
    rows(&ranking["accounts"]).iter().find(|account| account["name"] == name).unwrap().clone()
}

fn signed_units(number: &Value) -> i128 {
    let text = number.as_str().unwrap();
    text.strip_prefix('-').map_or_else(|| units(number), |size| -units(&size.into()))
}

fn add(server: &Server, names: &[&str], funds: &Value) {
    server.admin("POST", "ranking/accounts", &json!({ "names": names, "funds": funds })).ok();
}

fn trade(server: &Server, buyer: &str, seller: &str, quantity: &str, price: &str) {
    server.trader(seller).limit("LTCUSDT", "SELL", quantity, price).ok();
    let bought = server.trader(buyer).limit("LTCUSDT", "BUY", quantity, price).ok();
    assert_eq!(bought["status"], "FILLED");
}

fn account_names(server: &Server) -> Vec<Value> {
    let accounts = server.admin("GET", "accounts", &Value::Null).ok();
    rows(&accounts).iter().map(|account| account["name"].clone()).collect()
}

#[test]
fn an_added_account_has_its_funds_and_a_private_file_with_only_its_own_key() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--no-bots"]);
    let server = setting.start();
    let odd_name = "<b>é'$x%2F";
    let added = steer(&setting, &["account", "add", "alice", odd_name]).unwrap();
    assert!(added.contains("added alice with 10000 USDT"), "{added}");
    for name in ["alice", odd_name] {
        let path = setting.data().join(format!("accounts/{name}.env"));
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        let variables = read_env(&path);
        let text = fs::read_to_string(&path).unwrap();
        for other in ["KEY_A", "SECRET_A", "KEY_B", "SECRET_B", "ADMIN_TOKEN"] {
            assert!(!text.contains(&server.env[other]), "{other} is in:\n{text}");
        }
        assert_eq!(variables["BASE_HTTP"], server.http);
        let key = Credentials::new(&variables["KEY_A"], &variables["SECRET_A"]);
        let mut balances = Trader::new(&server, &key).balances();
        balances.retain(|_, balance| *balance != (0, 0));
        assert_eq!(Vec::from_iter(balances), [("USDT".to_owned(), (10_000 * UNIT, 0))]);
    }
    assert_eq!(fs::read_to_string(setting.data().join("accounts/.gitignore")).unwrap(), "*\n");

    let table = steer(&setting, &["account", "list"]).unwrap();
    let listed: Value =
        serde_json::from_str(&steer(&setting, &["account", "list", "--json"]).unwrap()).unwrap();
    let names = Vec::from_iter(rows(&listed["accounts"]).iter().map(|account| &account["name"]));
    assert_eq!(names, ["demo-a", "demo-b", "alice", odd_name]);
    assert!(table.contains(odd_name) && table.contains("10,000.00"), "{table}");
}

#[test]
fn a_wrong_request_names_its_cause_and_changes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--no-bots"]);
    let missing = steer(&setting, &["account", "list"]).unwrap_err();
    assert!(missing.contains("there is no exchange"), "{missing}");
    let server = setting.start();
    let nothing_added = steer(&setting, &["account", "reset", "--all"]).unwrap_err();
    assert!(nothing_added.contains("name the accounts"), "{nothing_added}");
    steer(&setting, &["account", "add", "alice"]).unwrap();
    server.admin("POST", "accounts", &json!({ "name": "plain" })).ok();
    let before = account_names(&server);
    let many = Vec::from_iter((0..253).map(|number| format!("bot{number}")));
    let many = [vec!["add"], many.iter().map(String::as_str).collect()].concat();
    for (words, cause) in [
        (&["add", "bob", "alice"][..], "account alice exists"),
        (&["add", "bob", "bob"], "named twice"),
        (&["add", "bob", "Bob"], "upper and lower case"),
        (&["add", "bob", "../x"], "without spaces, slashes"),
        (&["add", "bob", "insurance"], "keeps the name insurance"),
        (&["add", "bob", "--funds", "EURO=1"], "no asset \"EURO\""),
        (&many, "room for 252 more"),
        (&["reset", "alice", "alise"], "take one of alice"),
        (&["reset", "alice", "demo-maker"], "no ranked account"),
        (&["reset", "alice", "plain"], "with --funds"),
    ] {
        let error = steer(&setting, &[&["account"], words].concat()).unwrap_err();
        assert!(error.contains(cause), "{error}");
    }
    assert_eq!(account_names(&server), before);
    assert_eq!(standing(&ranking(&server), "alice")["round"], 1);

    steer(&setting, &["account", "reset", "plain", "--funds", "USDT=5"]).unwrap();
    assert_eq!(signed_units(&standing(&ranking(&server), "plain")["value"]), 5 * UNIT);
    let error = server.admin("GET", "ranking?colour=red", &Value::Null).json();
    assert_eq!(error["msg"], "there is no parameter colour; this route takes curves");
}

#[test]
fn neither_a_stray_trade_nor_a_deposit_is_a_profit() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    add(&server, &["alice", "bob"], &json!({ "USDT": "10000" }));
    trade(&server, "alice", "demo-a", "90", "100");
    trade(&server, "bob", "demo-a", "1", "100");
    let before = standing(&ranking(&server), "alice");
    assert_eq!(
        (signed_units(&before["profit"]), &before["maxDrawdown"]),
        (-9 * UNIT, &json!("0.00090000"))
    );

    // By the last trade, alice would gain 36,000.
    trade(&server, "alice", "bob", "0.03", "500");
    let after = standing(&ranking(&server), "alice");
    assert!((-22 * UNIT..-20 * UNIT).contains(&signed_units(&after["profit"])), "{after}");

    let deposit = json!({ "account": "alice", "asset": "USDT", "amount": "1000000" });
    server.admin("POST", "deposits", &deposit).ok();
    let richer = standing(&ranking(&server), "alice");
    assert_eq!([&richer["profit"], &richer["return"]], [&after["profit"], &after["return"]]);
    assert_eq!(signed_units(&richer["value"]), signed_units(&after["value"]) + 1_000_000 * UNIT);
}

#[test]
fn a_symbol_that_bots_quote_is_valued_at_its_generated_price() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--volatility", "0"]);
    let server = setting.start();
    add(&server, &["holder"], &json!({ "BTC": "1", "SOL": "100" }));
    let generated = |symbol: &str| {
        let instruments = server.admin("GET", "instruments", &Value::Null).ok();
        let found = rows(&instruments).iter().find(|instrument| instrument["symbol"] == symbol);
        units(&found.unwrap()["generatedPrice"])
    };
    for step in ["+5%", "-20%"] {
        steer(&setting, &["move", "BTCUSDT", step]).unwrap();
        let value = signed_units(&standing(&ranking(&server), "holder")["value"]);
        // A generated trade is within a tick of the price.
        let expected = generated("BTCUSDT") + 100 * generated("SOLUSDT");
        assert!((value - expected).abs() <= UNIT, "{value} and {expected}");
    }
    let holder = standing(&ranking(&server), "holder");
    assert!(signed_units(&holder["maxDrawdown"]) > UNIT / 10, "{holder}");

    let balances = server.trader("demo-a").balances();
    steer(&setting, &["account", "reset", "demo-a"]).unwrap();
    assert!(balances["SOL"].0 > 0);
    assert_eq!(server.trader("demo-a").balances(), balances);
}

#[test]
fn a_reset_restores_the_funds_of_a_bot_that_keeps_trading() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    add(&server, &["alice", "stopped"], &json!({ "USDT": "10000" }));
    server.admin("PUT", "accounts/stopped/kill-switch", &json!({ "engaged": true })).ok();
    let key = server.key("alice", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let mut stream = server.logged_on(&key);
    stream.ok("userDataStream.subscribe", &json!({}));
    trade(&server, "alice", "demo-a", "10", "100");
    let is_done = AtomicBool::new(false);
    let ended = std::thread::scope(|scope| {
        scope.spawn(|| {
            let mut alice = Trader::new(&server, &key);
            while !is_done.load(Ordering::Relaxed) {
                alice.limit("LTCUSDT", "BUY", "1", "50");
                alice.call("DELETE", "/api/v3/openOrders", &[("symbol", "LTCUSDT")]);
            }
        });
        let resets =
            [(); 5].map(|()| server.admin("POST", "ranking/reset", &json!({ "all": true })));
        is_done.store(true, Ordering::Relaxed);
        resets.map(|reply| standing(&reply.ok(), "alice"))
    });
    assert_eq!(ended.each_ref().map(|round| round["fills"].clone()), [1, 0, 0, 0, 0]);
    assert_eq!(signed_units(&ended[0]["profit"]), -UNIT);
    let withdrawn = stream
        .find(|message| message["event"]["e"] == "balanceUpdate" && message["event"]["a"] == "LTC");
    assert_eq!(withdrawn["event"]["d"], "-9.99000000");

    let mut alice = Trader::new(&server, &key);
    assert_eq!((alice.balances()["USDT"], alice.balances()["LTC"]), ((10_000 * UNIT, 0), (0, 0)));
    alice.limit("LTCUSDT", "BUY", "1", "50").ok();
    assert_eq!(rows(&alice.get("/api/v3/myTrades", &[("symbol", "LTCUSDT")])).len(), 1);
    // An interrupted reset leaves a switch engaged in the same way.
    assert_eq!(server.admin("GET", "kill-switch", &Value::Null).ok()["accounts"], json!([]));
    let all = ranking(&server);
    assert_eq!([&standing(&all, "alice")["round"], &standing(&all, "demo-a")["round"]], [6, 1]);
}

#[test]
fn a_round_outlives_the_events_that_retention_has_removed() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("log.segment_bytes", "65536");
    let setting =
        setting.set("limits.retention_bytes_max", "65536").set("limits.snapshots_kept", "1");
    let server = setting.start();
    add(&server, &["alice"], &json!({ "USDT": "10000" }));
    server.admin("POST", "ranking/reset", &json!({ "all": true })).ok();
    trade(&server, "alice", "demo-a", "10", "101");
    let before = standing(&ranking(&server), "alice");
    trade_until_the_first_segment_is_removed(&[&server], &[&setting]);
    server.stop();
    assert_eq!(standing(&ranking(&setting.start()), "alice"), before);
    assert_eq!(
        [&before["round"], &before["fills"], &before["truncated"]],
        [&json!(2), &json!(1), &json!(false)]
    );
}

#[test]
fn a_revert_begins_the_figures_anew() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    server.admin("POST", "checkpoints", &json!({ "name": "start" })).ok();
    add(&server, &["late"], &json!({ "USDT": "10000", "LTC": "100" }));
    let late_value = || signed_units(&standing(&ranking(&server), "late")["value"]);
    assert_eq!(late_value(), 20_000 * UNIT);
    trade(&server, "late", "demo-b", "10", "100");
    trade(&server, "demo-a", "demo-b", "10", "100");
    trade(&server, "demo-b", "demo-a", "10", "80");
    server.admin("POST", "checkpoints/start/revert", &json!({})).ok();
    let figures = server.admin("GET", "accounts/demo-a/performance", &Value::Null).ok();
    for fresh in [figures, standing(&ranking(&server), "demo-a")] {
        assert_eq!([&fresh["profit"], &fresh["fees"], &fresh["maxDrawdown"]], ["0.00000000"; 3]);
        assert_eq!(fresh["fills"], 0);
    }
    let late = server.trader("late").balances();
    assert_eq!((late["USDT"], late["LTC"]), ((10_000 * UNIT, 0), (100 * UNIT, 0)));
}

#[test]
fn a_revert_leaves_the_quotes_of_the_demos_bots_at_the_generated_price() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--volatility", "0"]);
    let server = setting.start();
    let best_bid = || {
        let book = Http::new(&server.http).get("/api/v3/depth?symbol=BTCUSDT&limit=1").ok();
        rows(&book["bids"]).first().map(|level| units(&level[0]))
    };
    until("quotes", || best_bid().is_some());
    assert_eq!(server.admin("POST", "checkpoints", &json!({ "name": "start" })).ok()["orders"], 0);
    steer(&setting, &["move", "BTCUSDT", "-5%"]).unwrap();
    until("the quotes have followed", || best_bid().is_some_and(|bid| bid < 58_000 * UNIT));
    assert_eq!(server.admin("POST", "checkpoints/start/revert", &json!({})).ok()["complete"], true);
    assert!(best_bid().is_some_and(|bid| bid < 58_000 * UNIT));
}
