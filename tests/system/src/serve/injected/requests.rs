//! Rules on requests: errors, cuts, delays, stale reads, a wrong clock and unknown fields.

use std::io::{ErrorKind, Read, Write};
use std::time::Instant;

use serde_json::{Value, json};
use test_support::until;

use super::support::{SYMBOL, Venue, order};
use crate::serve::api::{logon_parameters, now_ms, rows};
use crate::serve::raw::{connect, read_head};
use crate::serve::socket::Socket;

#[test]
fn each_named_error_looks_like_binances_over_both_apis() {
    let mut venue = Venue::start();
    let mut socket = venue.server.logged_on(&venue.key);
    for (name, status, code) in [
        ("timeout", 504, -1007),
        ("unknown", 500, -1000),
        ("internal", 500, -1001),
        ("bus", 500, -1006),
        ("busy", 503, -1008),
        ("weight", 429, -1003),
        ("ban", 418, -1003),
        ("orders", 429, -1015),
        ("region", 451, 0),
        ("maintenance", 400, -2010),
        ("forbidden", 400, -2010),
    ] {
        let began = Instant::now();
        venue.rule(
            json!({ "on": "trade", "do": "fail", "as": name, "executed": false, "for": "90s" }),
        );
        let reply = venue.buy();
        assert_eq!(reply.rejection(), (status, code), "{name}");
        assert!(reply.header("x-mbx-used-weight-1m").is_some(), "{name}");
        // The time that is left of the rule, rounded up.
        let left = reply.header("retry-after").map(|it| it.parse::<u64>().unwrap());
        assert_eq!(left.is_some(), [418, 429].contains(&status), "{name}");
        let expected = 90 - began.elapsed().as_secs()..=90;
        assert!(left.is_none_or(|left| expected.contains(&left)), "{name}: {left:?}");
        let response = socket.call("order.place", &order("a"));
        assert_eq!(
            (&response["status"], &response["error"]["code"]),
            (&json!(status), &json!(code))
        );
        let system = venue.public("/sapi/v1/system/status").ok();
        assert_eq!(system["status"], u8::from(name == "maintenance"));
    }
    for (name, status, title) in
        [("gateway", 502, "502 Bad Gateway"), ("firewall", 403, "could not be satisfied")]
    {
        venue.rule(
            json!({ "on": ["trade", "connect"], "do": "fail", "as": name, "executed": false }),
        );
        let reply = venue.buy();
        assert_eq!((reply.status, reply.header("content-type")), (status, Some("text/html")));
        assert!(reply.text.contains(title) && reply.header("x-mbx-used-weight").is_none());
        assert_eq!(reply.header("x-cache").is_some(), name == "firewall");
        assert_eq!(socket.call("order.place", &order("a"))["status"], status);
        let rejected = Socket::try_open(&venue.server.ws, "/ws/ltcusdt@trade").err().unwrap();
        assert!(rejected.starts_with(&status.to_string()), "{rejected}");
    }
    assert_eq!(venue.order_count(), 0);
}

#[test]
fn an_order_is_executed_behind_an_error_and_can_be_filled_while_the_response_waits() {
    let mut venue = Venue::start();
    let mut socket = venue.subscribed();
    venue.rule(json!({ "on": "order.place", "do": "fail", "as": "timeout", "executed": true, "hold": "10m" }));
    socket.send(json!({ "id": 1, "method": "order.place", "params": order("hidden") }).to_string());
    let hit = venue.hits().remove(0);
    assert_eq!(
        (&hit["clientOrderId"], &hit["real"]["body"]["status"]),
        (&json!("hidden"), &json!("NEW"))
    );
    venue.other.limit(SYMBOL, "SELL", "1", "80").ok();
    let is_fill = |it: &Value| {
        assert!(it["id"].is_null(), "the response came: {it}");
        it["event"]["x"] == "TRADE"
    };
    assert_eq!(socket.find(is_fill)["event"]["i"], hit["orderId"]);

    venue.rule(
        json!({ "on": "/api/v3/order", "do": "fail", "code": -1021, "executed": true, "times": 1 }),
    );
    assert_eq!(venue.buy().rejection(), (400, -1021));
    venue.buy().ok();
    assert_eq!(venue.order_count(), 3);
}

/// A late order has 300 ms to enter. If the machine stalls just then, it must expire instead.
#[test]
fn a_late_order_enters_after_its_error_and_within_its_window() {
    const WINDOWS_MS: [u64; 4] = [3_000, 4_500, 6_000, 7_500];
    let mut venue = Venue::start();
    let (mut user_stream, (_, ws)) = (venue.subscribed(), venue.lane("a"));
    let mut socket = Socket::open(&ws, "/ws-api/v3");
    socket.ok("session.logon", &logon_parameters(&venue.key, now_ms()));
    venue.rule(json!({ "on": "order.place", "do": "fail", "as": "timeout", "executed": "late" }));
    let timestamp = now_ms();
    for window in WINDOWS_MS {
        let mut late = order(&window.to_string());
        (late["timestamp"], late["recvWindow"]) = (json!(timestamp), json!(window));
        assert_eq!(socket.call("order.place", &late)["error"]["code"], -1007);
    }
    let mut outcomes = Vec::new();
    until("each has entered or expired", || {
        let record = venue.server.admin("GET", "lanes/a/record", &Value::Null).ok();
        let hidden = rows(&record["entries"]).iter().filter(|it| it["delivered"] == false);
        outcomes = hidden.map(|it| it["real"]["body"].clone()).collect();
        outcomes.len() == WINDOWS_MS.len()
    });
    outcomes.retain(|it| it["code"] != -1021);
    assert!(!outcomes.is_empty(), "all have expired");
    for outcome in &outcomes {
        assert_eq!(outcome["status"], "NEW", "{outcome}");
        let report = user_stream.find(|it| it["event"]["x"] == "NEW")["event"].take();
        assert_eq!(report["c"], outcome["clientOrderId"]);
        let window: u64 = report["c"].as_str().unwrap().parse().unwrap();
        let after = report["T"].as_u64().unwrap() - timestamp;
        assert!((window - 1_000..=window).contains(&after), "{report}");
    }
    assert_eq!(venue.order_count(), outcomes.len());
}

/// Sends an order over REST. Returns how the connection was cut, in the words of a rule.
fn observed_cut(venue: &Venue, target: &str) -> &'static str {
    let (host, key) = (venue.server.http.trim_start_matches("http://"), &venue.key.key);
    let request = format!("POST {target} HTTP/1.1\r\nHost: {host}\r\nX-MBX-APIKEY: {key}\r\n\r\n");
    let (mut stream, mut received) = (connect(host).unwrap(), Vec::new());
    stream.get_mut().write_all(request.as_bytes()).unwrap();
    match stream.read_to_end(&mut received) {
        Err(error) => {
            assert_eq!(error.kind(), ErrorKind::ConnectionReset);
            "reset"
        }
        Ok(0) => "close",
        Ok(_) => {
            let mut body = &received[..];
            let head = read_head(&mut body).unwrap();
            let length: usize = head.header("content-length").unwrap().parse().unwrap();
            assert!(body.len() < length, "the response is complete");
            "half"
        }
    }
}

#[test]
fn a_cut_ends_the_connection_in_the_way_that_the_rule_names() {
    let mut venue = Venue::start();
    let cuts = [("reset", 0), ("close", 1001), ("half", 0)];
    for (executed, (how, close_code)) in
        [true, false].into_iter().flat_map(|it| cuts.map(|cut| (it, cut)))
    {
        venue.rule(json!({ "on": "order.place", "do": "cut", "how": how, "executed": executed }));
        let before = venue.order_count();
        let market = [
            ("symbol", SYMBOL),
            ("side", "BUY"),
            ("type", "LIMIT_MAKER"),
            ("quantity", "1"),
            ("price", "80"),
        ];
        let target = format!("/api/v3/order?{}", venue.bot.signed(&market, now_ms()));
        assert_eq!(observed_cut(&venue, &target), how);
        let mut socket = venue.server.logged_on(&venue.key);
        socket.send(json!({ "id": 1, "method": "order.place", "params": order(how) }).to_string());
        let (messages, code, _) = socket.until_closed();
        assert_eq!((messages.len(), code), (0, close_code), "{how}");
        assert_eq!(venue.order_count() - before, 2 * usize::from(executed), "{how}");
    }
}

#[test]
fn a_response_that_is_delayed_or_never_sent_holds_up_no_other_and_keeps_its_id() {
    let mut venue = Venue::start();
    let mut socket = venue.server.logged_on(&venue.key);
    let request = |method: &str, params| {
        json!({ "id": "same", "method": method, "params": params }).to_string()
    };
    venue.rule(json!({ "on": "order.place", "do": "cut", "how": "hang", "executed": true }));
    socket.send(request("order.place", order("lost")));
    until("it is executed", || venue.order_count() == 1);
    venue.rule(json!({ "on": "order.place", "do": "delay", "before": "1s..2s" }));
    socket.send(request("order.place", order("slow")));
    socket.send(request("ping", Value::Null));
    let (first, second) = (socket.next(), socket.next());
    assert_eq!((&first["id"], &first["result"]), (&json!("same"), &json!({})));
    assert_eq!(
        (&second["id"], &second["result"]["clientOrderId"]),
        (&json!("same"), &json!("slow"))
    );
    socket.send("[1]");
    assert_eq!(socket.next()["error"]["code"], -1135);
}

#[test]
fn a_stale_read_misses_the_new_order_everywhere_until_the_lag_has_passed() {
    let mut venue = Venue::start();
    venue.rule(json!({ "on": "query", "do": "lag", "by": "60s" }));
    let placed = venue.buy().ok()["orderId"].to_string();
    let named = [("symbol", SYMBOL), ("orderId", &placed)];
    assert_eq!(venue.bot.call("GET", "/api/v3/order", &named).rejection(), (400, -2013));
    assert!(rows(&venue.bot.get("/api/v3/openOrders", &[])).is_empty());
    assert_eq!(
        (venue.bot.balances()["USDT"].1, venue.truth.balances()["USDT"].1),
        (0, 8_000_000_000)
    );
    assert!(rows(&venue.public("/api/v3/depth?symbol=LTCUSDT").ok()["bids"]).is_empty());

    venue.rule(json!({ "on": "query", "do": "lag", "by": "50ms" }));
    venue.buy().ok();
    until("the copy has caught up", || {
        rows(&venue.bot.get("/api/v3/openOrders", &named[..1])).len() == 2
    });
}

#[test]
fn a_wrong_clock_rejects_true_timestamps_and_accepts_those_that_follow_it() {
    let mut venue = Venue::start();
    for (by, ahead_ms) in [("-10m", -600_000), ("10m", 600_000)] {
        venue.rule(json!({ "on": "*", "do": "clock", "by": by }));
        assert_eq!(venue.buy().rejection(), (400, -1021));
        let time = venue.public("/api/v3/time").ok()["serverTime"].as_u64().unwrap();
        assert!(time.abs_diff(now_ms().saturating_add_signed(ahead_ms)) < 60_000);
        let mut socket = Socket::open(&venue.server.ws, "/ws-api/v3");
        socket.ok("session.logon", &logon_parameters(&venue.key, time));
        let mut synced = order(&format!("o{ahead_ms}"));
        synced["timestamp"] = json!(time);
        assert_eq!(socket.ok("order.place", &synced)["status"], "NEW");
    }
}

#[test]
fn unknown_fields_are_added_to_responses_events_and_filters() {
    let mut venue = Venue::start();
    let mut socket = venue.subscribed();
    let plain = venue.public("/api/v3/exchangeInfo?symbol=LTCUSDT").ok()["symbols"][0].take();
    venue.rule(json!({ "on": ["*", "user"], "do": "novelty" }));
    assert!(venue.buy().ok()["futureField"].is_object());
    assert!(socket.next()["event"]["futureField"].is_object());
    let symbol = venue.public("/api/v3/exchangeInfo?symbol=LTCUSDT").ok()["symbols"][0].take();
    let (new, known) = rows(&symbol["filters"]).split_last().unwrap();
    assert_eq!((&new["filterType"], known), (&json!("FUTURE_FILTER"), rows(&plain["filters"])));
    assert_eq!(symbol["permissionSets"], json!([["SPOT", "FUTURE_PERMISSION"]]));
}
