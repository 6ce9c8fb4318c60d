//! Tests of requests that wait: long runs of the clock, and the latency of orders.

use std::time::Duration;

use serde_json::json;

use super::get;
use super::recorded::market;
use crate::serve::api::Trader;
use crate::serve::child::Server;
use crate::serve::socket::Socket;

fn time(server: &Server) -> u64 {
    get(server, "/api/v3/time")["serverTime"].as_u64().unwrap()
}

#[test]
fn a_request_that_takes_longer_than_the_idle_timeout_gets_its_response() {
    test_support::with_growing_timeout(Duration::from_secs(1), check_long_requests);
}

fn check_long_requests(timeout: Duration) {
    let folder = tempfile::tempdir().unwrap();
    let server = market(folder.path(), &["--lockstep"])
        .set("server.idle_timeout_ms", &timeout.as_millis().to_string())
        .start();
    let start = time(&server);
    let wait_ms = timeout.as_millis() as u64 + 1_500;
    let run = json!({"action": "run", "for": wait_ms, "speed": 1});
    assert_eq!(server.admin("POST", "clock", &run).ok()["time"], start + wait_ms);
    let run = json!({"token": server.token, "action": "run", "for": wait_ms, "speed": 1});
    assert_eq!(
        Socket::open(&server.ws, "/ws-api/v3").ok("clock.move", &run)["time"],
        start + 2 * wait_ms
    );
    server
        .admin(
            "PUT",
            "faults/slow",
            &json!({"on": "time", "do": "delay", "after": format!("{wait_ms}ms")}),
        )
        .ok();
    assert_eq!(time(&server), start + 2 * wait_ms);
    assert_eq!(
        Socket::open(&server.ws, "/ws-api/v3").ok("time", &json!({}))["serverTime"],
        start + 2 * wait_ms
    );
}

#[test]
fn orders_and_cancels_arrive_after_the_latency_and_in_their_order() {
    let folder = tempfile::tempdir().unwrap();
    let server = market(folder.path(), &["--lockstep", "--own-clock", "--latency", "30ms"]).start();
    let (start, key) = (time(&server), server.demo_key("A"));
    let mut bot = Trader::new(&server, &key);
    // It is no fault rule, so it stays.
    server.admin("DELETE", "faults", &serde_json::Value::Null).ok();
    assert_eq!(bot.limit("BTCUSDT", "BUY", "1", "99").ok()["transactTime"], start + 30);
    bot.balances();
    assert_eq!(time(&server), start + 30);
    let mut socket = server.logged_on(&key);
    let timestamp = start + 30;
    let order = json!({
        "symbol": "BTCUSDT", "side": "BUY", "type": "LIMIT_MAKER", "quantity": "1", "price": "99",
        "newClientOrderId": "a", "timestamp": timestamp,
    });
    let cancel = json!({"symbol": "BTCUSDT", "origClientOrderId": "a", "timestamp": timestamp});
    socket.send(json!({"id": "place", "method": "order.place", "params": order}).to_string());
    let canceled = socket.ok("order.cancel", &cancel);
    assert!(canceled["transactTime"].as_u64().unwrap() >= start + 60, "{canceled}");
}

#[test]
fn with_a_running_clock_an_order_meets_the_market_after_the_latency() {
    let folder = tempfile::tempdir().unwrap();
    let server =
        market(folder.path(), &["--loop", "--speed", "100", "--own-clock", "--latency", "20s"])
            .start();
    let before = time(&server);
    let placed =
        Trader::new(&server, &server.demo_key("A")).limit("BTCUSDT", "BUY", "1", "99").ok();
    // The clock stands at the last update, and there is one in each second.
    assert!(placed["transactTime"].as_u64().unwrap() >= before + 19_000, "{placed}");
}
