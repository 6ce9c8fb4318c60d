//! The repair of a log whose time ran ahead.

use core_tests::support::{attach, fused, on_disk};
use node::venue::set_up;
use node::{Node, RunningNode};
use outcry::repair_clock::repair_clock;
use protocol::command::Genesis;
use protocol::{Envelope, MILLISECOND_NS};
use replication::{Durability, VirtualClock};
use serde_json::{Value, json};

use super::api::{now_ms, rows};
use super::child::{Server, Setting, output};
use super::http::Http;

const DAY_MS: u64 = 86_400_000;

/// Returns the time of the trade.
fn trade(server: &Server) -> u64 {
    server.trader("demo-b").limit("LTCUSDT", "SELL", "1", "100").ok();
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "100").ok()["transactTime"]
        .as_u64()
        .unwrap()
}

#[test]
fn time_is_set_back_and_orders_balances_and_trades_stay() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("server.idempotency_window_s", "60");
    let wrong_clock = VirtualClock::starting_at((now_ms() + 3 * DAY_MS) * MILLISECOND_NS);
    let (mut node, _) =
        Node::open(&on_disk(folder.path(), Durability::Async), Box::new(wrong_clock)).unwrap();
    let (mut slot, running) = (attach(&mut node, 0), RunningNode::start(node, &fused()).unwrap());
    slot.set_waker(running.waker());
    let genesis = Genesis { envelope: Envelope::INTERNAL, seed: 1, rules: engine::RULES_VERSION };
    set_up(slot, 1, &[genesis.into()], || Ok(())).unwrap();
    running.stop().unwrap().close().unwrap();

    let mut server = setting.start();
    server
        .admin(
            "PUT",
            "instruments/LTCUSDT/rules",
            &json!({ "bucketWidthMs": 1000, "bucketCount": 60 }),
        )
        .ok();
    server.admin("PUT", "risk", &json!({ "dayQuantityMax": "1000" })).ok();
    assert!(trade(&server) > now_ms() + 2 * DAY_MS);
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "90").ok();
    let accounts = server.admin("GET", "accounts", &Value::Null).ok();
    let repair = || output(|out| repair_clock(&setting.data(), out));
    server.process.kill();
    assert!(repair().unwrap_err().contains("not stopped cleanly"));
    setting.start().stop();
    assert!(repair().unwrap().contains("log time is set back"));
    assert!(repair().unwrap_err().contains("not ahead"));

    let server = setting.start();
    assert_eq!(server.admin("GET", "accounts", &Value::Null).ok(), accounts);
    assert!(trade(&server).abs_diff(now_ms()) < 60_000);
    let (from, to) = ((now_ms() - 3_600_000).to_string(), (now_ms() + 60_000).to_string());
    let last_hour = [("symbol", "LTCUSDT"), ("startTime", &from), ("endTime", &to)];
    let mut buyer = server.trader("demo-a");
    assert_eq!(rows(&buyer.get("/api/v3/myTrades", &last_hour)).len(), 2);
    assert_eq!(rows(&buyer.get("/api/v3/allOrders", &last_hour)).len(), 3);
    let candles = Http::new(&server.http).get("/api/v3/klines?symbol=LTCUSDT&interval=1d").ok();
    assert!(rows(&candles).last().unwrap()[0].as_u64().unwrap() <= now_ms(), "{candles}");
    server.stop();
    for data in [setting.data(), setting.data().join("before-repair")] {
        let mut report = Vec::new();
        let is_intact = inspect::verify::verify(&data, &mut report).unwrap();
        assert!(is_intact, "{}", String::from_utf8_lossy(&report));
    }
}
