//! Tests that the demo can be used at once: it has old candles, prices and a deep book.

use serde_json::{Value, json};
use test_support::until;

use super::api::{Trader, now_ms, rows};
use super::child::{Server, Setting};
use super::http::Http;

fn get(server: &Server, target: &str) -> Value {
    Http::new(&server.http).get(&format!("/api/v3/{target}")).ok()
}

#[test]
fn the_candles_are_there_from_the_start_and_stay_after_a_crash() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--no-bots"]);
    let end = now_ms() - 86_400_000;
    let mut server = setting.start();
    assert_eq!(get(&server, "ticker/price?symbol=BTCUSDT")["price"], "60000.00000000");
    let candles = |server: &Server| {
        ["1s", "1m", "1h", "1d"].map(|interval| {
            get(
                server,
                &format!("klines?symbol=BTCUSDT&interval={interval}&limit=1000&endTime={end}"),
            )
        })
    };
    let before = candles(&server);
    assert!(before.iter().all(|candles| rows(candles).len() == 1_000));
    assert_eq!(get(&server, "trades?symbol=LTCUSDT"), json!([]));
    assert_eq!(get(&server, "depth?symbol=LTCUSDT")["asks"], json!([]));

    // The first trade is checked against the reference price, and then it alone is the filters' average.
    let [mut a, mut b] = ["A", "B"].map(|it| Trader::new(&server, &server.demo_key(it)));
    a.limit("LTCUSDT", "SELL", "1", "400").ok();
    assert_eq!(b.limit("LTCUSDT", "BUY", "1", "400").ok()["fills"][0]["tradeId"], 1);
    a.limit("LTCUSDT", "SELL", "1", "1500").ok();
    server.process.kill();
    assert_eq!(candles(&setting.start()), before);
}

#[test]
fn the_book_fills_ten_bitcoins_and_is_refilled() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).set("server.rate_limits", "false").start();
    let mut trader = Trader::new(&server, &server.demo_key("A"));
    // Each side is taken more often than its first orders would allow.
    for side in ["BUY", "SELL"].repeat(5) {
        let order = [
            ("symbol", "BTCUSDT"),
            ("side", side),
            ("type", "LIMIT"),
            ("timeInForce", "FOK"),
            ("quantity", "10"),
            ("price", if side == "BUY" { "61000" } else { "59000" }),
        ];
        until("10 BTC are filled", || {
            trader.call("POST", "/api/v3/order", &order).ok()["status"] == "FILLED"
        });
    }
}
