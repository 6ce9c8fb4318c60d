//! The candles of the stock demo for the time in which it was stopped.

use std::process::Command;

use drill::FakeClock;
use harness::api::{now_ms, rows, units};
use harness::child::Setting;
use harness::http::Http;
use protocol::date::days;
use test_support::until;

const HOUR_MS: u64 = 3_600_000;

#[test]
fn a_stop_across_the_end_of_the_day_has_candles() {
    let Ok(library) = FakeClock::library() else {
        return test_support::skip("libfaketime", "it is not installed; .ci/tools installs it");
    };
    let folder = tempfile::tempdir().unwrap();
    let clock = FakeClock::new(&library, &folder.path().join("time")).unwrap();
    let setting = Setting::demo(folder.path()).with(&["--stocks", "--symbols", "STK001"]);
    let setting = setting.set("threads.cores", "");
    let midnight_ms = days((2031, 2, 13)).unwrap() * 24 * HOUR_MS;
    let trade_at = |moment_ms: u64| {
        clock.set((moment_ms.cast_signed() - now_ms().cast_signed()) / 1_000).unwrap();
        let server = setting.start_with(Command::new("env").envs(clock.environment()));
        until("a new trade", || {
            let trades = Http::new(&server.http).get("/api/v3/trades?symbol=STK001&limit=1").ok();
            trades[0]["time"].as_u64().is_some_and(|time| time + 1_000 >= moment_ms)
        });
        server
    };
    trade_at(midnight_ms - 4 * HOUR_MS).stop();
    let server = trade_at(midnight_ms + 4 * HOUR_MS);

    let start_ms = midnight_ms - 3 * HOUR_MS;
    let path = format!("/api/v3/klines?symbol=STK001&interval=1h&startTime={start_ms}&limit=6");
    let candles = Http::new(&server.http).get(&path).ok();
    assert_eq!(rows(&candles).len(), 6);
    for candle in rows(&candles) {
        assert!(units(&candle[2]) > units(&candle[3]) && units(&candle[5]) > 0, "{candle}");
    }
}
