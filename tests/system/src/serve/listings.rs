//! Tests of the admin routes that change filters and fees and delist symbols, and of a stopped symbol's market
//! data.

use harness::cluster::three;
use serde_json::{Value, json};
use test_support::until;

use super::api::{now_ms, rows};
use super::child::{Server, Setting};
use super::http::Http;

const NOTHING: &Value = &Value::Null;
const LISTING: &str = "instruments/LTCUSDT";
const DELIST: &str = "instruments/LTCUSDT/delist";

fn market_data(server: &Server, route: &str) -> Value {
    let (path, query) = route.split_once('?').unwrap_or((route, "symbol=LTCUSDT"));
    Http::new(&server.http).get(&format!("/api/v3/{path}?{query}")).ok()
}

fn schedule(server: &Server) -> Value {
    Http::new(&server.http).get("/sapi/v1/spot/delist-schedule").ok()
}

/// Makes a trade at 100, and returns the buyer's commission.
fn trade(server: &Server) -> Value {
    server.trader("demo-b").limit("LTCUSDT", "SELL", "1", "100").ok();
    let mut bought = server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "100").ok();
    bought["fills"][0]["commission"].take()
}

/// Returns the time of the announced delisting.
fn change_terms(server: &Server) -> u64 {
    let at = now_ms() + 86_400_000;
    server.admin("PUT", LISTING, &json!({ "tickSize": "0.1", "minNotional": "20" })).ok();
    server.admin("PUT", "fees", &json!({ "maker": "0.002", "taker": "0.004" })).ok();
    server.admin("POST", DELIST, &json!({ "at": at })).ok();
    at
}

#[track_caller]
fn assert_changed_terms(server: &Server, at: u64) {
    let mut trader = server.trader("demo-a");
    let mut message = |quantity, price| trader.limit("LTCUSDT", "BUY", quantity, price).json();
    assert_eq!(message("1", "99.01")["msg"], "Filter failure: PRICE_FILTER");
    assert_eq!(message("0.1", "99")["msg"], "Filter failure: NOTIONAL");
    let info = market_data(server, "exchangeInfo");
    assert_eq!(info["symbols"][0]["filters"][0]["tickSize"], "0.10000000");
    assert_eq!(trade(server), "0.00400000");
    assert_eq!(schedule(server), json!([{ "delistTime": at, "symbols": ["LTCUSDT"] }]));
}

#[test]
fn filters_fees_and_an_announcement_apply_at_once_and_survive_restarts() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let mut server = setting.start();
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "90.01").ok();
    let at = change_terms(&server);
    assert_changed_terms(&server, at);
    server.process.kill();
    for _ in 0..2 {
        let server = setting.start();
        assert_changed_terms(&server, at);
        assert_eq!(market_data(&server, "depth")["bids"][0][0], "90.01000000");
        server.stop();
    }

    // A change in the file applies, and leaves the other changes in force.
    let file = folder.path().join("venue.toml");
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, text.replace(r#"step_size = "0.001""#, r#"step_size = "0.01""#)).unwrap();
    let server = setting.start();
    assert_eq!(server.admin("GET", LISTING, NOTHING).ok()["stepSize"], "0.01");
    assert_changed_terms(&server, at);
    for (scope, name, rate) in
        [("symbol", "LTCUSDT", "0.00500000"), ("account", "demo-a", "0.00600000")]
    {
        server.admin("PUT", "fees", &json!({ "maker": "0", "taker": rate, scope: name })).ok();
        assert_eq!(trade(&server), rate);
    }
    assert!(server.admin("DELETE", DELIST, NOTHING).ok()["delistTime"].is_null());
    assert_eq!(schedule(&server), json!([]));
}

#[test]
fn every_node_of_a_cluster_has_the_changed_terms() {
    let folder = tempfile::tempdir().unwrap();
    let (_, servers) = three(folder.path(), |setting| setting);
    let at = change_terms(&servers[1]);
    servers.iter().for_each(|server| assert_changed_terms(server, at));
}

#[test]
fn invalid_changes_are_rejected_with_their_cause() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let before = server.admin("GET", LISTING, NOTHING).ok();
    let both = json!({ "maker": "0", "taker": "0", "symbol": "LTCUSDT", "account": "demo-a" });
    for (method, path, body, status, cause) in [
        ("PUT", LISTING, json!({}), 400, "no field"),
        ("PUT", LISTING, json!({ "tick": "1" }), 400, "unknown field"),
        ("PUT", LISTING, json!({ "tickSize": "-1" }), 400, "tickSize"),
        ("PUT", LISTING, json!({ "minQty": "5", "maxQty": "4" }), 400, "minQty is above maxQty"),
        ("PUT", "instruments/NONE", json!({ "tickSize": "1" }), 404, "no such symbol"),
        ("PUT", "fees", json!({ "maker": "0.001" }), 400, "taker"),
        ("PUT", "fees", json!({ "maker": "2", "taker": "0" }), 400, "from 0 to 1"),
        ("PUT", "fees", both, 400, "not both"),
        ("POST", DELIST, json!({ "at": now_ms() / 1_000 }), 400, "milliseconds"),
        ("POST", DELIST, json!({ "at": u64::MAX }), 400, "milliseconds"),
    ] {
        let response = server.admin(method, path, &body);
        let has_cause = response.json()["msg"].as_str().unwrap().contains(cause);
        assert!(response.status == status && has_cause, "{body}: {}", response.json());
    }
    assert_eq!(server.admin("GET", LISTING, NOTHING).ok(), before);
}

#[test]
fn an_announced_delisting_cancels_the_orders_and_empties_the_market_data() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.start();
    trade(&server);
    let mut trader = server.trader("demo-a");
    let balances = trader.balances();
    trader.limit("LTCUSDT", "BUY", "1", "90").ok();
    let mut socket = server.logged_on(&server.key("demo-a", &["USER_DATA"]));
    socket.ok("userDataStream.subscribe", &json!({}));
    let at = now_ms() + 300;
    server.admin("POST", DELIST, &json!({ "at": at })).ok();
    let report = socket.find(|it| it["event"]["x"] == "EXPIRED");
    assert!(report["event"]["T"].as_u64().unwrap() >= at, "{report}");
    assert_eq!(trader.balances(), balances);
    server.stop();

    let server = setting.start();
    assert_eq!(schedule(&server), json!([]));
    assert_eq!(market_data(&server, "exchangeInfo")["symbols"][0]["status"], "BREAK");
    assert_eq!(market_data(&server, "ticker/price")["price"], "0.00000000");
    assert_eq!(market_data(&server, "ticker/24hr")["lastPrice"], "0.00000000");
    assert_eq!(market_data(&server, "klines?symbol=LTCUSDT&interval=1m"), json!([]));
    assert_eq!(
        server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "90").rejection(),
        (400, -1013)
    );
    assert_eq!(server.admin("POST", DELIST, &json!({})).status, 409);
    server.admin("PUT", "instruments/LTCUSDT/status", &json!({ "status": "TRADING" })).ok();
    assert_eq!(market_data(&server, "ticker/price")["price"], "100.00000000");
    assert_eq!(server.admin("POST", DELIST, &json!({})).ok()["delisted"], true);
}

#[test]
fn a_halt_stops_candles_and_tickers_across_a_restart_and_leaves_a_gap() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let mut server = setting.start();
    let candles = |server: &Server| market_data(server, "klines?symbol=LTCUSDT&interval=1s");
    let set_status = |server: &Server, status: &str| {
        server.admin("PUT", "instruments/LTCUSDT/status", &json!({ "status": status })).ok()
    };
    trade(&server);
    set_status(&server, "HALT");
    let (halted, ticker) = (candles(&server), market_data(&server, "ticker/24hr"));
    let last_open = rows(&halted).last().unwrap()[0].as_u64().unwrap();
    server.process.kill();

    let server = setting.start();
    until("two more seconds have begun", || now_ms() > last_open + 2_100);
    // A command's stamp is read before the command is taken, so on a loaded machine it may be behind the clock.
    let mut trader = server.trader("demo-a");
    until("the log has reached that time", || {
        let order = trader.limit("BTCUSDT", "BUY", "0.001", "50000").ok();
        order["transactTime"].as_u64().unwrap() >= last_open + 2_000
    });
    assert_eq!((&candles(&server), market_data(&server, "ticker/24hr")), (&halted, ticker));
    set_status(&server, "TRADING");
    trade(&server);
    let next_open = candles(&server)[rows(&halted).len()][0].as_u64().unwrap();
    assert!(next_open >= last_open + 2_000, "{next_open} follows {last_open}");
}
