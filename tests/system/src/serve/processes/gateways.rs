//! Tests of gateway processes that start and stop, and of a node that restarts under them.

use std::fs;

use serde_json::{Value, json};
use test_support::until;

use super::SYMBOL;
use crate::serve::api::{Trader, now_ms, rows};
use crate::serve::child::{Server, Setting};
use crate::serve::http::Http;
use crate::serve::socket::Socket;

const PERMISSIONS: [&str; 3] = ["TRADE", "USER_DATA", "UNLIMITED"];

fn readiness(gateway: &Server) -> u16 {
    Http::new(&gateway.http).get("/readyz").status
}

/// Sends an order, and makes sure that the gateway has read it.
fn place(socket: &mut Socket, name: &str, window_ms: u64) {
    let params = json!({
        "symbol": SYMBOL, "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1",
        "price": "90", "newClientOrderId": name, "timestamp": now_ms(), "recvWindow": window_ms,
    });
    socket.send(json!({ "id": name, "method": "order.place", "params": params }).to_string());
    socket.ok("ping", &json!({}));
}

#[test]
fn what_one_gateway_has_acknowledged_the_other_knows() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let (one, other) = (setting.start(), setting.gateway("other").start());
    for _ in 0..20 {
        let key = one.key("demo-a", &PERMISSIONS);
        let order = Trader::new(&other, &key).limit(SYMBOL, "BUY", "1", "90").ok();
        let open = Trader::new(&one, &key).get("/api/v3/openOrders", &[]);
        assert_eq!(rows(&open).last().unwrap()["orderId"], order["orderId"]);
    }
    one.stop();
    assert_eq!(readiness(&other), 503);
    other.stop();
    assert_eq!(fs::read_dir(setting.shared_memory()).unwrap().count(), 0, "the last one clears up");
}

#[test]
fn a_gateway_serves_its_role_and_names_the_one_that_serves_the_rest() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let _node = setting.node().start();
    let [api, streams] =
        ["api", "streams"].map(|role| setting.gateway(role).with(&["--role", role]).start());
    let mut depth = Socket::open(&streams.ws, "/ws/ltcusdt@depth@100ms");
    depth.send(r#"{"method":"LIST_SUBSCRIPTIONS","id":1}"#);
    depth.next();
    api.trader("demo-a").limit(SYMBOL, "BUY", "1", "90").ok();
    assert_eq!(depth.next()["b"], json!([["90.00000000", "1.00000000"]]));
    for (gateway, path, role) in [
        (&api, "/stream/sse?streams=ltcusdt@trade", "streams or all"),
        (&api, "/", "role all"),
        (&streams, "/api/v3/time", "api or all"),
        (&streams, "/ws-api/v3", "api or all"),
        (&streams, "/admin/v1/accounts", "api or all"),
    ] {
        let reply = Http::new(&gateway.http).get(path);
        assert!(
            reply.rejection() == (404, -1020) && reply.text.contains(role),
            "{path}: {}",
            reply.text
        );
        assert_eq!(readiness(gateway), 200);
    }
}

#[test]
fn a_second_process_on_a_slot_is_rejected_until_the_first_is_dead() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let node = setting.node().start();
    let [first, second] = ["first", "second"].map(|it| setting.gateway(it).with(&["--slot", "7"]));
    let mut first = first.start();
    for (rejected, holder) in [(&second, &first), (&setting, &node)] {
        let mut rejected = rejected.spawn();
        assert!(!rejected.wait().success());
        assert!(rejected.output().contains(&format!("by process {}", holder.process.id())));
    }
    first.process.kill();
    second.start().trader("demo-a").limit(SYMBOL, "BUY", "1", "90").ok();
}

#[test]
fn an_order_in_flight_gets_its_response_when_the_node_is_back() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let (mut node, gateway) = (setting.node().start(), setting.gateway("one").start());
    let mut socket = gateway.logged_on(&gateway.key("demo-a", &PERMISSIONS));
    for (name, end) in [("killed", drop as fn(Server)), ("stopped", Server::stop)] {
        end(node);
        assert_eq!(readiness(&gateway), 503);
        place(&mut socket, name, 60_000);
        node = setting.node().start();
        assert_eq!(socket.find(|it| it["id"] == name)["result"]["status"], "NEW");
        assert_eq!(readiness(&gateway), 200);
    }
}

#[test]
fn after_a_long_pause_a_query_returns_the_outcome_of_an_order() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let (node, gateway) = (setting.node().start(), setting.gateway("one").start());
    let key = gateway.key("demo-a", &PERMISSIONS);
    let (mut socket, mut trader) = (gateway.logged_on(&key), Trader::new(&gateway, &key));
    drop(node);
    place(&mut socket, "patient", 60_000);
    place(&mut socket, "hasty", 4_000);
    until("it gives up", || trader.call("GET", "/api/v3/openOrders", &[]).status != 200);
    for _ in 0..2 {
        assert_eq!(socket.next()["error"]["code"], -1007);
    }
    assert_eq!(trader.limit(SYMBOL, "BUY", "1", "90").rejection().1, -1008);
    let _node = setting.node().start();
    let open = trader.get("/api/v3/openOrders", &[]);
    assert_eq!(rows(&open).iter().map(|it| &it["clientOrderId"]).collect::<Vec<_>>(), ["patient"]);
}

#[test]
fn a_gateway_that_comes_late_knows_what_retention_has_removed() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "")
        .set("log.segment_bytes", "65536")
        .set("limits.frame_bytes_max", "16384")
        .set("limits.snapshots_kept", "1")
        .set("limits.retention_bytes_max", "1");
    let (node, early) = (setting.node().start(), setting.gateway("early").start());
    let key = early.key("demo-a", &PERMISSIONS);
    let (mut seller, mut buyer) = (Trader::new(&early, &key), early.trader("demo-b"));
    let mut trade = || {
        seller.limit(SYMBOL, "SELL", "1", "100").ok();
        buyer.limit(SYMBOL, "BUY", "0.7", "100").ok();
    };
    (0..100).for_each(|_| trade());
    until("the log's beginning is gone", || {
        assert!(early.admin("POST", "snapshot", &Value::Null).status < 300);
        !setting.data().join("log/events-00000000000000000001.seg").exists()
    });
    trade();
    drop(node);
    // It waits for the node.
    let late = setting.gateway("late");
    let (process, _node) = (late.spawn(), setting.node().start());
    let late = late.started(process);
    for path in ["allOrders", "myTrades", "openOrders"].map(|it| format!("/api/v3/{it}")) {
        let [before, after] =
            [&early, &late].map(|it| Trader::new(it, &key).get(&path, &[("symbol", SYMBOL)]));
        assert!(rows(&before).len() > 30 && before == after, "{path}");
    }
}
