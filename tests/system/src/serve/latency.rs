//! Tests of the latency that the exchange reports: to operators, to an account, in streams and in metrics.

use harness::cluster::{begin, is_ready, leader, peer_addresses, setting};
use serde_json::{Value, json};
use test_support::until;

use super::api::{Trader, now_ms};
use super::child::{Server, Setting};
use super::events::Events;
use super::http::Http;
use super::socket::Socket;

const STAGES: [&str; 7] =
    ["parsed", "queued", "sequenced", "committed", "applied", "published", "written"];

/// Polls until the last window of the response has `count` requests, and returns the windows.
#[track_caller]
fn counted(count: u64, mut query: impl FnMut() -> Value) -> Value {
    let mut reported = Value::Null;
    until("all were counted", || {
        reported = query();
        reported["start"]["whole"]["count"].as_u64().unwrap() >= count
    });
    assert_eq!(reported["start"]["whole"]["count"], count, "{reported}");
    reported
}

fn admin(server: &Server, path: &str) -> Value {
    server.admin("GET", path, &Value::Null).ok()
}

/// The percentiles must increase, and every stage except the `unknown` ones must count all requests.
#[track_caller]
fn check_window(window: &Value, count: u64, unknown: &[&str]) {
    for stage in STAGES.iter().chain(&["whole"]) {
        let of = |name: &str| window[*stage][name].as_u64().unwrap();
        let expected = if unknown.contains(stage) { 0 } else { count };
        assert_eq!(of("count"), expected, "{stage}: {window}");
        assert!(of("p50") <= of("p99") && of("p99") <= of("p999") && of("p999") <= of("max"));
    }
    assert!(window["whole"]["p50"].as_u64() > Some(0), "{window}");
    let burst = |name: &str| window["bursts"][name]["commands"].as_u64().unwrap();
    assert!((1..=burst("10ms")).contains(&burst("1ms")) && burst("10ms") <= count, "{window}");
}

#[test]
fn reports_traces_and_metrics_count_each_command_on_one_thread_and_on_two() {
    for fused in ["true", "false"] {
        let folder = tempfile::tempdir().unwrap();
        let server = Setting::quiet(folder.path(), "").set("threads.fused", fused).start();
        let (mut buyer, mut seller) = (server.trader("demo-a"), server.trader("demo-b"));
        let order = buyer.limit("LTCUSDT", "BUY", "1", "50").ok()["orderId"].clone();
        for _ in 0..4 {
            buyer.limit("LTCUSDT", "BUY", "1", "50").ok();
        }
        // A rejected order is a command, so it counts. A query does not.
        buyer.limit("LTCUSDT", "BUY", "1000000", "50").rejection();
        buyer.balances();
        seller.limit("LTCUSDT", "SELL", "1", "110").ok();
        let mut socket = server.logged_on(&server.key("demo-b", &["TRADE"]));
        socket.ok(
            "openOrders.cancelAll",
            &json!({ "symbol": "LTCUSDT", "timestamp": now_ms(), "recvWindow": 60_000 }),
        );
        let reported = counted(8, || admin(&server, "latency"));
        check_window(&reported["start"], 8, &[]);
        assert_eq!(reported["leftOut"], 0);
        let own = counted(6, || buyer.get("/api/v3/myLatency", &[]));
        check_window(&own["start"], 6, &[]);
        let same = admin(&server, "accounts/demo-a/latency");
        assert_eq!(same["start"], own["start"]);
        check_window(&admin(&server, "accounts/demo-b/latency")["start"], 2, &[]);
        check_trace(&server, &order);
        check_metrics(&server);
        server.stop();
    }
}

#[test]
fn a_key_that_may_only_trade_cannot_read_its_latency() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let mut socket = server.logged_on(&server.key("demo-a", &["TRADE"]));
    let response =
        socket.call("myLatency", &json!({ "timestamp": now_ms(), "recvWindow": 60_000 }));
    assert_eq!(response["status"], 401, "{response}");
}

#[track_caller]
fn check_trace(server: &Server, order: &Value) {
    let trace = admin(server, &format!("trace/{order}"));
    assert_eq!((&trace["orderId"], &trace["account"]), (order, &json!("demo-a")));
    let stages = trace["stages"].as_array().unwrap();
    assert_eq!(stages.iter().map(|it| it["stage"].as_str().unwrap()).collect::<Vec<_>>(), STAGES);
    let took = stages.iter().map(|it| it["took"].as_u64().unwrap()).sum::<u64>();
    assert_eq!((trace["whole"].as_u64(), &trace["whole"]), (Some(took), &stages[6]["at"]));
    assert!(stages.iter().all(|it| !it["waitedFor"].as_str().unwrap().is_empty()));
    let rejected = |path: &str| server.admin("GET", path, &Value::Null).rejection().0;
    assert_eq!((rejected("trace/999999"), rejected("trace/x")), (404, 404));
    assert_eq!(rejected("accounts/nobody/latency"), 404);
}

#[track_caller]
fn check_metrics(server: &Server) {
    let text = Http::new(&server.http).get("/metrics").text;
    let has = |line: &str| assert!(text.lines().any(|it| it == line), "{line}: {text}");
    has("# TYPE outcry_request_seconds histogram");
    has("outcry_request_seconds_count 8");
    has("outcry_request_seconds_bucket{le=\"+Inf\"} 8");
    has("outcry_stage_seconds_count{stage=\"committed\"} 8");
}

#[test]
fn latency_is_streamed_to_everybody_and_to_its_owner() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let mut stream = Socket::open(&server.ws, "/ws/!latency");
    let mut events = Events::open(&server.http, "!latency", None);
    let mut owner = server.logged_on(&server.key("demo-a", &["TRADE", "USER_DATA"]));
    let filter = json!({ "filter": "{\"e\":[\"latency\"]}" });
    owner.ok("userDataStream.subscribe", &filter);
    // A client that has not opted in to this event does not get it.
    let mut other = server.logged_on(&server.key("demo-a", &["TRADE", "USER_DATA"]));
    other.ok("userDataStream.subscribe", &json!({}));
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "50").ok();
    let is_counted = |it: &Value| it["e"] == "latency" && it["start"]["whole"]["count"] == 1;
    check_window(&stream.find(is_counted)["start"], 1, &[]);
    owner.find(|it| is_counted(&it["event"]));
    until("the same over HTTP", || {
        let data = events.next().data;
        let event: Value = serde_json::from_str(&data).unwrap_or_default();
        event["stream"] == "!latency" && is_counted(&event["data"])
    });
    for _ in 0..2 {
        assert_ne!(other.next()["event"]["e"], "latency");
    }
}

#[test]
fn a_node_that_does_not_lead_leaves_out_what_it_does_not_know() {
    let folder = tempfile::tempdir().unwrap();
    let addresses = peer_addresses();
    let settings: Vec<Setting> =
        (1..=3).map(|node| setting(folder.path(), node, &addresses)).collect();
    begin(&settings);
    let servers: Vec<Server> = settings.iter().map(Setting::start).collect();
    until("three votes", || servers.iter().all(is_ready));
    let leader = leader(&servers[0]);
    let credentials = servers[leader].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    for (node, server) in servers.iter().enumerate() {
        let mut trader = Trader::new(server, &credentials);
        let order = trader.limit("LTCUSDT", "BUY", "1", "50").ok()["orderId"].clone();
        let reported = counted(1, || admin(server, "latency"));
        let unknown: &[&str] = if node == leader { &[] } else { &["sequenced"] };
        check_window(&reported["start"], 1, unknown);
        let stages = admin(server, &format!("trace/{order}"))["stages"].as_array().unwrap().len();
        assert_eq!(stages, STAGES.len() - unknown.len());
    }
}

#[test]
fn who_does_not_want_it_measures_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").set("latency.measure", "false").start();
    let mut trader = server.trader("demo-a");
    trader.limit("LTCUSDT", "BUY", "1", "50").ok();
    for path in ["latency", "trace/1"] {
        assert_eq!(server.admin("GET", path, &Value::Null).rejection().0, 404);
    }
    assert_eq!(trader.call("GET", "/api/v3/myLatency", &[]).rejection(), (404, -1000));
    assert!(!Http::new(&server.http).get("/metrics").text.contains("request_seconds"));
}
