//! Calendars in a running exchange: at its start, under load, and through a failover.

use std::thread;

use gateway_core::calendar::time_text;
use harness::cluster::{leader, three};
use serde_json::{Value, json};
use test_support::until;

use super::api::{Trader, now_ms, rows};
use super::child::{Server, Setting, output};
use super::http::Http;

const HOUR_S: u64 = 3_600;
/// This zone has no daylight saving time.
const ZONE: &str = "Asia/Kolkata";
const ZONE_OFFSET_S: u64 = 5 * HOUR_S + 1_800;

/// The time of day in the zone, at this second since 1970.
fn local_time(second: u64) -> String {
    time_text(((second + ZONE_OFFSET_S) % (24 * HOUR_S)) as u32)
}

fn set_calendar(server: &Server, changes: &[(u64, &str)]) {
    let entry = |(second, status): &(u64, &str)| json!({ "days": "mon-sun", "time": local_time(*second), "status": status });
    let calendar =
        json!({ "timeZone": ZONE, "entries": Vec::from_iter(changes.iter().map(entry)) });
    server.admin("PUT", "instruments/LTCUSDT/calendar", &calendar).ok();
}

fn status(server: &Server, symbol: &str) -> Value {
    let instruments = server.admin("GET", "instruments", &Value::Null).ok();
    rows(&instruments).iter().find(|instrument| instrument["symbol"] == symbol).unwrap()["status"]
        .clone()
}

#[test]
fn a_new_exchange_is_closed_outside_its_hours_and_says_when_it_opens() {
    let now = now_ms() / 1_000;
    let opening = local_time(now + 2 * HOUR_S);
    let closing = local_time(now + 3 * HOUR_S);
    let stock = format!(
        r#"[[instrument]]
        symbols = ["ACME"]
        quote = "USDT"
        [instrument.calendar]
        time_zone = "{ZONE}"
        entries = [
            {{ days = "mon-sun", time = "{opening}", status = "TRADING" }},
            {{ days = "mon-sun", time = "{closing}", status = "CLOSED" }},
        ]"#
    );
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), &stock).start();
    assert_eq!(status(&server, "ACME"), "CLOSED");
    let banner = server.process.output();
    assert!(banner.contains(&opening[..5]) && banner.contains("outcry phase trading"), "{banner}");
}

#[test]
fn the_first_order_after_a_downtime_meets_the_current_phase() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.start();
    let key = server.key("demo-a", &["TRADE"]);
    let close = now_ms() / 1_000 + 3;
    set_calendar(&server, &[(close - HOUR_S, "TRADING"), (close, "CLOSED")]);
    server.stop();
    until("the close", || now_ms() > close * 1_000);
    let server = setting.start();
    let response = Trader::new(&server, &key).limit("LTCUSDT", "BUY", "1", "100");
    assert_eq!(response.json()["msg"], "Market is closed.");
}

/// With `sync`, the log is seldom idle, so the close depends on the tick before each second's first batch.
#[test]
fn no_order_is_accepted_after_the_close_while_the_log_is_busy() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").set("log.durability", "sync").start();
    let key = server.key("demo-a", &["TRADE", "UNLIMITED"]);
    let close = now_ms() / 1_000 + 3;
    set_calendar(&server, &[(close - HOUR_S, "TRADING"), (close, "CLOSED")]);
    let order = [
        ("symbol", "LTCUSDT"),
        ("side", "BUY"),
        ("type", "LIMIT"),
        ("timeInForce", "IOC"),
        ("quantity", "1"),
        ("price", "100"),
    ];
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                let mut trader = Trader::new(&server, &key);
                let mut response = trader.call("POST", "/api/v3/order", &order).json();
                while let Some(accepted) = response["transactTime"].as_u64() {
                    assert!(accepted < close * 1_000, "{response}");
                    response = trader.call("POST", "/api/v3/order", &order).json();
                }
                assert_eq!(response["msg"], "Market is closed.");
            });
        }
    });
}

#[test]
fn the_opening_auction_happens_once_if_the_leader_dies_at_the_opening_and_replays_alike() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, mut servers) = three(folder.path(), |setting| setting);
    let first = leader(&servers[0]);
    let server = &servers[first];
    server.admin("PUT", "instruments/LTCUSDT/status", &json!({ "status": "OPENING_AUCTION" })).ok();
    server.trader("demo-a").limit("LTCUSDT", "BUY", "2", "101").ok();
    server.trader("demo-b").limit("LTCUSDT", "SELL", "2", "101").ok();
    let opening = now_ms() / 1_000 + 4;
    // The second opening serves a machine that is too slow for the first.
    set_calendar(
        server,
        &[(opening - HOUR_S, "OPENING_AUCTION"), (opening, "TRADING"), (opening + 20, "TRADING")],
    );
    until("the moment before the opening", || now_ms() + 20 >= opening * 1_000);
    servers.remove(first).process.kill();

    for server in &servers {
        let trades = until("the opening trade", || {
            let response = Http::new(&server.http).get("/api/v3/trades?symbol=LTCUSDT");
            response.json().as_array().filter(|trades| !trades.is_empty()).cloned()
        });
        assert_eq!((trades.len(), &trades[0]["qty"]), (1, &json!("2.00000000")));
        assert!(trades[0]["time"].as_u64().unwrap() >= opening * 1_000);
        assert_eq!(status(server, "LTCUSDT"), "TRADING");
    }
    servers.into_iter().for_each(Server::stop);
    let survivor = settings[(first + 1) % settings.len()].data();
    let replayed =
        output(|out| inspect::replay::replay(&survivor, u64::MAX, false, out).map(drop)).unwrap();
    assert_eq!(replayed.matches("uncrossed").count(), 1);
    assert!(replayed.contains("equal to the event log"));
}
