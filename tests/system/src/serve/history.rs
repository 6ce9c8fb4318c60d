//! Tests of unlimited history. A server that keeps almost nothing in memory and has a report must return the
//! same pages as one that keeps everything. Without a report it must say what it no longer has.

use harness::long_history::{self, Traders};
use serde_json::{Value, json};

use super::api::{Trader, now_ms, rows};
use super::child::{Server, Setting};
use super::http::Http;

const SYMBOL: &str = "LTCUSDT";
const LIMITS: [&str; 4] =
    ["history.trades", "history.candles", "history.closed_orders", "history.fills"];

fn keeping(setting: Setting, rows: &str) -> Setting {
    LIMITS.into_iter().fold(setting, |setting, bound| setting.set(bound, rows))
}

/// Trades, cancels and lists of one account.
fn trade(server: &Server) {
    let (mut owner, mut other) = (server.trader("demo-a"), server.trader("demo-b"));
    for round in 0..12 {
        let price = format!("{}.5", 80 + round % 5);
        for quantity in ["1", "2"] {
            other.limit(SYMBOL, "SELL", quantity, &price).ok();
        }
        owner.limit(SYMBOL, "BUY", "3", &price).ok();
        let resting = owner.limit(SYMBOL, "BUY", "1", "70").ok()["orderId"].to_string();
        if round % 3 > 0 {
            let order = [("symbol", SYMBOL), ("orderId", resting.as_str())];
            owner.call("DELETE", "/api/v3/order", &order).ok();
        }
        let list = [
            ("symbol", SYMBOL),
            ("side", "SELL"),
            ("quantity", "1"),
            ("aboveType", "LIMIT_MAKER"),
            ("abovePrice", "95"),
            ("belowType", "STOP_LOSS"),
            ("belowStopPrice", "60"),
        ];
        let list = owner.call("POST", "/api/v3/orderList/oco", &list).ok();
        let list = list["orderListId"].to_string();
        let list = [("symbol", SYMBOL), ("orderListId", list.as_str())];
        owner.call("DELETE", "/api/v3/orderList", &list).ok();
    }
}

type Parameters<'a> = [(&'a str, &'a str)];

/// Pages through a list from its start, a few rows at a time, and then requests its newest rows.
fn pages(
    mut ask: impl FnMut(&Parameters<'_>) -> Value,
    (from, id): (&str, &str),
    other: &Parameters<'_>,
) -> Vec<Value> {
    let (mut pages, mut next) = (Vec::new(), 0);
    loop {
        let start = next.to_string();
        let page = ask(&[other, &[(from, start.as_str()), ("limit", "5")]].concat());
        let Some(last) = rows(&page).last() else { break };
        let last = last[id].as_u64().unwrap();
        assert!(last >= next, "{page}");
        next = last + 1;
        pages.push(page);
    }
    assert!(pages.len() > 2, "{from}: {pages:?}");
    pages.push(ask(&[other, &[("limit", "7")]].concat()));
    pages
}

/// Sends every kind of history query, and returns the responses.
fn query_history(server: &Server, end: u64) -> Vec<Value> {
    let symbol = [("symbol", SYMBOL)];
    let mut owner = server.trader("demo-a");
    let mut get = |path: &str, all: &Parameters<'_>| owner.get(&format!("/api/v3/{path}"), all);
    let mut responses = pages(|all| get("allOrders", all), ("orderId", "orderId"), &symbol);
    responses.extend(pages(|all| get("myTrades", all), ("fromId", "id"), &symbol));
    responses.extend(pages(|all| get("allOrderList", all), ("fromId", "orderListId"), &[]));
    let first = responses[0][0]["orderId"].to_string();
    responses.push(get("myTrades", &[("symbol", SYMBOL), ("orderId", first.as_str())]));
    let (start, end) = ((end - 3_600_000).to_string(), end.to_string());
    let span = [
        ("symbol", SYMBOL),
        ("startTime", start.as_str()),
        ("endTime", end.as_str()),
        ("limit", "9"),
    ];
    responses.extend(["allOrders", "myTrades"].map(|path| get(path, &span)));
    responses.push(get("allOrderList", &span[1..]));

    let mut http = Http::new(&server.http);
    let mut get = |path: &str, all: &Parameters<'_>| {
        let query: Vec<String> = all.iter().map(|(name, it)| format!("{name}={it}")).collect();
        http.get(&format!("/api/v3/{path}?{}", query.join("&"))).ok()
    };
    responses.extend(pages(|all| get("historicalTrades", all), ("fromId", "id"), &symbol));
    responses.extend(pages(|all| get("aggTrades", all), ("fromId", "a"), &symbol));
    responses.push(get("aggTrades", &span));
    for interval in ["1s", "1m", "1h", "1d", "1w", "1M"] {
        let interval = [("interval", interval)];
        responses.push(get("klines", &[&span[..], &interval].concat()));
        // The newest ones up to the end.
        responses.push(get("klines", &[&span[..1], &span[2..], &interval].concat()));
    }

    let mut socket = server.logged_on(&server.key("demo-a", &["USER_DATA", "UNLIMITED"]));
    let signed = |more: Value| {
        let mut all = json!({ "timestamp": now_ms(), "recvWindow": 60_000, "limit": 900 });
        all.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        all
    };
    responses.push(socket.ok("allOrders", &signed(json!({ "symbol": SYMBOL }))));
    responses.push(socket.ok("myTrades", &signed(json!({ "symbol": SYMBOL }))));
    responses.push(socket.ok("allOrderLists", &signed(json!({}))));
    let public = json!({ "symbol": SYMBOL, "limit": 900 });
    responses.extend(["trades.historical", "trades.aggregate"].map(|it| socket.ok(it, &public)));
    responses
}

#[test]
fn a_server_with_a_report_responds_like_one_that_keeps_all() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = keeping(setting.clone(), "2").set("report.enabled", "true").start();
    setting.wait_for_report();
    trade(&server);
    let end = now_ms();
    // Rows that the report has not written yet are in memory, or the query waits for them.
    let few = query_history(&server, end);
    server.stop();

    let server = keeping(setting, "100000").start();
    let all = query_history(&server, end);
    server.stop();
    assert_eq!(few.len(), all.len());
    for (few, all) in few.iter().zip(&all) {
        assert_eq!(few, all);
    }
}

/// The paths of an order and of the fills, on spot and on futures.
const SPOT: [&str; 2] = ["/api/v3/order", "/api/v3/myTrades"];
const FUTURES: [&str; 2] = ["/fapi/v1/order", "/fapi/v1/userTrades"];

fn with_futures_funds(server: &Server) -> [Trader; 2] {
    ["demo-a", "demo-b"].map(|name| {
        let deposit = json!({ "id": name, "account": name, "asset": "USDT.F", "amount": "9000" });
        server.admin("POST", "deposits", &deposit).ok();
        server.trader(name)
    })
}

/// Returns the order's id.
fn place(trader: &mut Trader, path: &str, side: &str, name: &str) -> String {
    let order = [
        ("symbol", SYMBOL),
        ("side", side),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "1"),
        ("price", "100"),
        ("newClientOrderId", name),
    ];
    trader.call("POST", path, &order).ok()["orderId"].to_string()
}

fn error_code(trader: &mut Trader, path: &str, parameter: (&str, &str)) -> i64 {
    let (status, code) = trader.call("GET", path, &[("symbol", SYMBOL), parameter]).rejection();
    assert_eq!(status, 400);
    code
}

#[test]
fn a_filled_order_outlives_cancels_and_only_an_own_canceled_one_is_archived() {
    for ([path, fills], canceled_code) in [(SPOT, -2026), (FUTURES, -2013)] {
        let folder = tempfile::tempdir().unwrap();
        let setting = Setting::quiet(folder.path(), "").set("history.closed_orders", "3");
        // The second start must use the saved views.
        let setting = setting.set("history.replay_bytes_max", "0");
        let server = setting.start();
        let [mut owner, mut other] = with_futures_funds(&server);
        let quote = |owner: &mut Trader| {
            let id = place(owner, path, "BUY", "quote");
            owner.call("DELETE", path, &[("symbol", SYMBOL), ("orderId", &id)]).ok();
            id
        };
        let canceled = quote(&mut owner);
        let filled = place(&mut owner, path, "BUY", "entry");
        let foreign = place(&mut other, path, "SELL", "entry");
        (0..6).for_each(|_| _ = quote(&mut owner));
        let check = |server: Server| {
            let mut owner = server.trader("demo-a");
            for id in [("orderId", filled.as_str()), ("origClientOrderId", "entry")] {
                assert_eq!(owner.get(path, &[("symbol", SYMBOL), id])["status"], "FILLED");
            }
            let own_fills = owner.get(fills, &[("symbol", SYMBOL), ("orderId", &filled)]);
            assert_eq!(rows(&own_fills).len(), 1);
            let codes = [&canceled, &foreign, "999999"]
                .map(|id| error_code(&mut owner, path, ("orderId", id)));
            assert_eq!(codes, [canceled_code, -2013, -2013]);
            server.stop();
        };
        check(server);
        check(setting.start());
    }
}

#[test]
fn a_range_of_fills_that_reaches_evicted_ones_fails() {
    let folder = tempfile::tempdir().unwrap();
    let server = keeping(Setting::quiet(folder.path(), ""), "1").start();
    let [mut owner, mut other] = with_futures_funds(&server);
    let start = (now_ms() - 60_000).to_string();
    for [path, fills] in [SPOT, FUTURES] {
        let orders = ["a", "b", "c", "d", "e"].map(|name| {
            place(&mut other, path, "SELL", name);
            place(&mut owner, path, "BUY", name)
        });
        let newest = owner.get(fills, &[("symbol", SYMBOL)]);
        let [fill] = rows(&newest) else { panic!("{newest}") };
        for range in [("fromId", fill["id"].to_string()), ("orderId", orders[4].clone())] {
            assert_eq!(owner.get(fills, &[("symbol", SYMBOL), (range.0, &range.1)]), newest);
        }
        for range in [("fromId", "1"), ("startTime", &start), ("orderId", &orders[0])] {
            assert_eq!(error_code(&mut owner, fills, range), -1127, "{fills}: {range:?}");
        }
        assert_eq!(error_code(&mut owner, path, ("orderId", &orders[0])), -1127);
    }
    assert_eq!(error_code(&mut owner, "/fapi/v1/income", ("startTime", &start)), -1127);
    assert_eq!(error_code(&mut owner, "/fapi/v1/income", ("incomeType", "TRANSFER")), -1127);
    assert_eq!(rows(&owner.get("/fapi/v1/income", &[("limit", "1")])).len(), 1);
    server.stop();
}

/// The first query needs several slices for its index, and a restart drops that.
#[test]
fn the_scattered_fills_of_an_order_are_found_in_a_long_history() {
    let symbol = long_history::SYMBOL;
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), long_history::VENUE);
    let server = setting.start();
    let mut traders = Traders::of(&server);
    let resting = traders.buyer.limit(symbol, "BUY", "10", "50").ok()["orderId"].clone();
    let mut trades = Vec::new();
    for _ in 0..3 {
        trades.push(
            traders.seller.limit(symbol, "SELL", "1", "50").ok()["fills"][0]["tradeId"].take(),
        );
        traders.fill_thousands(15);
    }
    let ids = |fills: &Value| Vec::from_iter(rows(fills).iter().map(|fill| fill["id"].clone()));
    let parameters = [("symbol", symbol), ("orderId", &resting.to_string())];
    assert_eq!(ids(&traders.buyer.get("/api/v3/myTrades", &parameters)), trades);
    server.stop();

    let server = setting.start();
    let mut socket = server.logged_on(&server.key("long-buyer", &["USER_DATA"]));
    let parameters = json!({ "symbol": symbol, "orderId": resting, "timestamp": now_ms(), "recvWindow": 60_000 });
    assert_eq!(ids(&socket.ok("myTrades", &parameters)), trades);
}
