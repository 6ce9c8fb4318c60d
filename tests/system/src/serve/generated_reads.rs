//! Queries of generated symbols are current, and do not depend on what the gateway has cached.

use protocol::random::Random;
use serde_json::{Value, json};
use test_support::until;

use super::api::{Trader, rows};
use super::child::{Server, Setting};
use super::fix_client::value;
use super::fix_standard::session;
use super::generated_market::steer;
use super::http::Http;

pub(super) fn server_second(http: &mut Http) -> u64 {
    http.get("/api/v3/time").ok()["serverTime"].as_u64().unwrap() / 1_000
}

/// Returns when the next second but one has begun.
pub(super) fn leave_unread(http: &mut Http) {
    let began = server_second(http);
    until("two seconds", || server_second(http) > began + 1);
}

#[test]
fn the_first_reading_of_a_symbol_is_of_its_own_second() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).start();
    let mut http = Http::new(&server.http);
    leave_unread(&mut http);
    for (target, time) in [
        ("/api/v3/trades?symbol=SOLUSDT&limit=1", "/0/time"),
        ("/api/v3/avgPrice?symbol=ETHBTC", "/closeTime"),
        ("/fapi/v1/historicalTrades?symbol=ETHUSDT&limit=1", "/0/time"),
    ] {
        let asked = server_second(&mut http);
        let response = http.get(target).ok();
        let traded = response.pointer(time).and_then(Value::as_u64).unwrap() / 1_000;
        assert!(traded >= asked, "{target} in second {asked}: {response}");
    }
}

#[test]
fn the_first_reading_after_a_halt_is_of_its_own_second() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--symbols", "SOLUSDT,SOLUSDT.P"]).start();
    let mut http = Http::new(&server.http);
    for (symbol, api) in [("SOLUSDT.P", "fapi/v1"), ("SOLUSDT", "api/v3")] {
        let route = format!("instruments/{symbol}/status");
        let trades = format!("/{api}/trades?symbol=SOLUSDT&limit=1");
        http.get(&trades).ok();
        server.admin("PUT", &route, &json!({ "status": "HALT" })).ok();
        leave_unread(&mut http);
        // This query waits until the player has looked at all symbols in this second.
        http.get("/api/v3/ticker/price").ok();
        server.admin("PUT", &route, &json!({ "status": "TRADING" })).ok();
        let asked = server_second(&mut http);
        let response = http.get(&trades).ok();
        let traded = response[0]["time"].as_u64().unwrap() / 1_000;
        assert!(traded >= asked, "{symbol} in second {asked}: {response}");
    }
}

#[test]
fn a_move_keeps_the_seconds_before_it_of_an_unread_symbol() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path());
    let server = setting.start();
    let mut http = Http::new(&server.http);
    leave_unread(&mut http);
    let before = (server_second(&mut http) - 1) * 1_000;
    steer(&setting, &["move", "SOLUSDT", "+1%"]).unwrap();
    let target = format!("/api/v3/klines?symbol=SOLUSDT&interval=1s&limit=1&startTime={before}");
    let candles = http.get(&target).ok();
    assert!(candles[0][0] == before && candles[0][8] != 0, "{candles}");
}

#[test]
fn the_first_snapshot_over_fix_is_of_its_own_second() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).set("demo.extras", "fix").start();
    let mut client = session(&server, "FIX_MD", &server.demo_key("A"));
    leave_unread(&mut Http::new(&server.http));
    client.send("1", "112=a");
    let asked = value(&client.expect("35=0"), 52)[..17].to_owned();
    client.send("V", "262=a|263=0|264=1|267=1|269=2|146=1|55=SOLUSDT");
    let snapshot = client.expect("35=W|55=SOLUSDT");
    let traded = format!("{}-{}", value(&snapshot, 272), value(&snapshot, 273));
    assert!(traded >= asked, "at {asked}: {snapshot}");
}

#[test]
fn a_pair_and_a_contract_have_a_history_of_their_imbalance() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).start();
    let mut http = Http::new(&server.http);
    for target in ["/feed/v1/history?symbol=SOLUSDT", "/feed/v1/history?symbol=SOLUSDT&market=usdm"]
    {
        until(target, || {
            let history = http.get(target).ok();
            rows(&history[0]["samples"]).iter().any(|sample| sample["obi5"].is_string())
        });
    }
}

const POLLED: [&str; 6] = [
    "/api/v3/klines?symbol=SOLUSDT&interval=1s&limit=5",
    "/api/v3/klines?symbol=SOLUSDT&interval=1h&limit=5",
    "/api/v3/klines?symbol=SOLUSDT&interval=1m&limit=50",
    "/fapi/v1/klines?symbol=SOLUSDT&interval=1h&limit=5",
    "/api/v3/ticker/24hr?symbol=SOLUSDT",
    "/api/v3/ticker?symbol=SOLUSDT&windowSize=4h",
];

struct Reader {
    http: Http,
    requests: u64,
}

impl Reader {
    fn of(server: &Server) -> Reader {
        Reader { http: Http::new(&server.http), requests: 0 }
    }

    fn poll(&mut self, target: &str) -> Value {
        let mut response = self.http.get(target).ok();
        if let Some(ticker) = response.as_object_mut() {
            ticker.retain(|name, _| !name.ends_with("Time"));
        }
        response
    }

    /// A public route ignores the timestamp, but the cache has no response to this request.
    fn fresh(&mut self, target: &str) -> Value {
        self.requests += 1;
        self.poll(&format!("{target}&timestamp={}", self.requests))
    }

    fn check(&mut self, target: &str) {
        until("three responses without a trade between them", || {
            let [before, polled, after] =
                [self.fresh(target), self.poll(target), self.fresh(target)];
            assert!(before != after || polled == before, "{target}: {polled} is not {before}");
            before == after
        });
    }
}

#[test]
fn polled_candles_and_tickers_equal_fresh_ones_after_moves_trades_reverts_and_restarts() {
    let mut random = Random::new(test_support::seed());
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path())
        .with(&["--symbols", "SOLUSDT,SOLUSDT.P"])
        .set("server.tiny_sizes", "true")
        .set("server.rate_limits", "false");
    let mut first_past = None;
    for _ in 0..2 {
        let server = setting.start();
        let mut reader = Reader::of(&server);
        let mut trader = Trader::new(&server, &server.demo_key("A"));
        server.admin("POST", "checkpoints", &json!({ "name": "start" })).ok();
        for step in 0..12 {
            let target = POLLED[random.place(POLLED.len())];
            reader.poll(target);
            match step % 4 {
                0 => {
                    _ = steer(&setting, &["move", "SOLUSDT", ["+1%", "-1%"][random.place(2)]])
                        .unwrap()
                }
                3 => _ = server.admin("POST", "checkpoints/start/revert", &Value::Null).ok(),
                _ => {
                    let order = [
                        ("symbol", "SOLUSDT"),
                        ("side", "BUY"),
                        ("type", "MARKET"),
                        ("quantity", "1"),
                    ];
                    trader.call("POST", "/api/v3/order", &order).ok();
                }
            }
            reader.check(target);
            let past = reader.poll("/api/v3/klines?symbol=SOLUSDT&interval=1d&startTime=0&limit=5");
            assert_eq!(&past, first_past.get_or_insert_with(|| past.clone()));
        }
        POLLED.iter().for_each(|target| reader.check(target));
        server.stop();
    }
}
