//! Tests of the history before `--from`, and of the shifts of `--now` and `--loop`.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use test_support::until;

use super::get;
use crate::serve::api::{now_ms, rows, units};
use crate::serve::child::{Server, Setting};
use crate::serve::socket::Socket;

/// 2024-03-01, in milliseconds.
pub(super) const START: u64 = 1_709_251_200_000;
pub(super) const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
const SCALE: i128 = protocol::SCALE as i128;

/// Open, high, low, close and volume of the file's candle with this index.
fn candle(index: u64) -> [u64; 5] {
    let open = 1_000 + 3 * index;
    [open, open + 5 + index % 7, open - 4, open + 3, 100 + index]
}

/// Writes candles in the format of Binance's klines, and returns the path.
pub(super) fn write_klines(
    path: &Path,
    length: u64,
    candles: impl Iterator<Item = (u64, [u64; 5])>,
) -> String {
    let line = |(index, [open, high, low, close, volume]): (u64, [u64; 5])| {
        let (time, ends) = (START + index * length, START + (index + 1) * length - 1);
        format!("{time},{open},{high},{low},{close},{volume},{ends},0,1,{},0,0\n", volume / 2)
    };
    fs::write(path, candles.map(line).collect::<String>()).unwrap();
    path.to_str().unwrap().to_owned()
}

fn playing(folder: &Path, (count, length): (u64, u64), flags: &str) -> Setting {
    let candles = (0..count).map(|index| (index, candle(index)));
    let file = write_klines(&folder.join("BTCUSDT-klines.csv"), length, candles);
    let setting = Setting::demo(folder).set("server.rate_limits", "false");
    setting.with(&["--no-bots", "--market", &file]).with(&flags.split(' ').collect::<Vec<_>>())
}

fn clock(server: &Server, body: &Value) -> Value {
    server.admin("POST", "clock", body).ok()
}

fn klines(server: &Server, interval: &str) -> Vec<(u64, [u64; 5])> {
    let target = format!("/api/v3/klines?symbol=BTCUSDT&limit=1000&interval={interval}");
    let row = |row: &Value| {
        (row[0].as_u64().unwrap(), [1, 2, 3, 4, 5].map(|at| (units(&row[at]) / SCALE) as u64))
    };
    rows(&get(server, &target)).iter().map(row).collect()
}

/// The responses to all kinds of queries for history.
fn history(server: &Server) -> Vec<(String, Value)> {
    let mut queries: Vec<String> = [
        "trades?limit=1000",
        "historicalTrades?fromId=40",
        "aggTrades?limit=1000",
        "ticker/24hr?type=MINI",
        "ticker?windowSize=1h",
        "ticker?windowSize=7d",
        "ticker/tradingDay?timeZone=-3",
        "ticker/price?",
        "avgPrice?",
        "uiKlines?interval=3m",
    ]
    .map(str::to_owned)
    .into();
    let (start, end) = (START + 10 * MINUTE, START + 70 * MINUTE);
    queries.push(format!("aggTrades?startTime={start}&endTime={end}"));
    for interval in marketdata::Interval::ALL {
        let (from, until) = (format!("startTime={start}"), format!("endTime={end}"));
        let options = ["limit=1000", "timeZone=5:45", "timeZone=-1", &from, &until];
        queries.extend(options.map(|it| format!("klines?interval={interval}&{it}")));
    }
    let response = |query: &str| get(server, &format!("/api/v3/{query}&symbol=BTCUSDT"));
    queries.into_iter().map(|query| (query.clone(), response(&query))).collect()
}

#[track_caller]
fn assert_same_history(found: &Server, expected: &Server) {
    for ((query, found), (_, expected)) in history(found).into_iter().zip(history(expected)) {
        assert!(found == expected, "{query}:\n{found}\n{expected}");
    }
}

/// Returns the next message of a stream that matches, after the clock has run until `time`.
fn streamed(server: &Server, stream: &str, time: u64, is_it: impl Fn(&Value) -> bool) -> Value {
    let mut socket = Socket::open(&server.ws, &format!("/ws/btcusdt@{stream}"));
    socket.send(json!({"id": 1, "method": "LIST_SUBSCRIPTIONS"}).to_string());
    socket.find(|message| message["id"] == 1);
    clock(server, &json!({"action": "run", "until": time}));
    socket.find(is_it)
}

#[test]
fn the_history_before_from_is_what_playing_from_the_start_shows() {
    let folders = [(); 3].map(|()| tempfile::tempdir().unwrap());
    // The paths inside the candles begin anew at --from, so it is the last moment of one.
    let (file, from) = ((200, MINUTE), START + 130 * MINUTE - 1);
    let late = format!("--lockstep --from {from}");
    let played = playing(folders[0].path(), file, "--lockstep").set("history.candles", "9999");
    let loaded = playing(folders[1].path(), file, &late).set("history.candles", "9999");
    let stored = playing(folders[2].path(), file, &late).set("history.candles", "2");
    let reporting = stored.set("report.enabled", "true");
    let [played, loaded, stored] = [&played, &loaded, &reporting].map(Setting::start);
    reporting.wait_for_report();
    assert_eq!(get(&loaded, "/api/v3/time")["serverTime"], from);
    let whole: Vec<_> = (0..130).map(|index| (START + index * MINUTE, candle(index))).collect();
    assert_eq!(klines(&loaded, "1m")[..130], whole);
    clock(&played, &json!({"action": "run", "until": from}));
    assert_same_history(&loaded, &played);

    let [expected, found, _] = [&played, &loaded, &stored].map(|server| {
        streamed(server, "kline_1h", START + 3 * HOUR + 1, |it| it["k"]["x"] == true)["k"].take()
    });
    let recorded = |candle: &Value| ["t", "o", "h", "l", "c", "v"].map(|name| candle[name].clone());
    assert_eq!((recorded(&found), units(&found["o"])), (recorded(&expected), 1_360 * SCALE));
    assert_same_history(&stored, &loaded);
}

#[test]
fn the_history_is_saved_with_the_views() {
    let folder = tempfile::tempdir().unwrap();
    let server = playing(folder.path(), (50, HOUR), "--lockstep --from 2024-03-02T12:00").start();
    clock(&server, &json!({"action": "run", "for": 3 * HOUR}));
    let query = format!("1h&startTime={START}&endTime={}", START + 38 * HOUR);
    let before = klines(&server, &query);
    server.stop();
    let again = Setting::demo(folder.path()).with(&["--no-bots"]);
    let server = again.set("history.replay_bytes_max", "0").start();
    assert_eq!((before.len(), klines(&server, &query)), (39, before));
}

#[test]
fn trades_and_prices_before_from_are_history_in_a_recorded_book_too() {
    let folder = tempfile::tempdir().unwrap();
    let flags = ["--lockstep", "--from", "2024-08-08T00:00:30.2"];
    let server = super::recorded::market(folder.path(), &flags).start();
    let ids = || {
        let trades = get(&server, "/api/v3/trades?symbol=BTCUSDT");
        rows(&trades).iter().map(|it| it["id"].as_u64().unwrap()).collect::<Vec<_>>()
    };
    assert_eq!(ids(), (1..=30).collect::<Vec<_>>());
    clock(&server, &json!({"action": "run", "for": 5_000}));
    assert_eq!(ids(), (1..=35).collect::<Vec<_>>());
    assert_eq!(klines(&server, "1m")[0].1, [100, 100, 100, 100, 35]);
}

#[test]
fn stops_are_checked_against_the_price_at_from() {
    let folder = tempfile::tempdir().unwrap();
    let flags = "--lockstep --own-clock --from 2024-03-01T03:00:00.5";
    let server = playing(folder.path(), (200, MINUTE), flags).start();
    let mut trader = server.trader("demo-a");
    let mut stop_loss = |price| {
        let order =
            [("side", "SELL"), ("type", "STOP_LOSS"), ("quantity", "1"), ("stopPrice", price)];
        trader.call("POST", "/api/v3/order", &[&[("symbol", "BTCUSDT")], &order[..]].concat())
    };
    stop_loss("1500").ok();
    assert_eq!(stop_loss("1600").rejection(), (400, -2010));
}

#[test]
fn now_shifts_the_history_and_the_replay_by_whole_candles() {
    for (length, interval) in [(MINUTE, "1m"), (4 * HOUR, "4h")] {
        let (folder, began) = (tempfile::tempdir().unwrap(), now_ms());
        let flags = format!("--now --from {}", START + 240 * length);
        let server = playing(folder.path(), (300, length), &flags).start();
        let ready = now_ms();
        until("the clock has caught up", || {
            get(&server, "/api/v3/time")["serverTime"].as_u64().unwrap() >= ready
        });
        let state = clock(&server, &json!({"action": "pause"}));
        assert!((began..=now_ms()).contains(&state["time"].as_u64().unwrap()), "{state}");
        let (shift, found) = (state["shift"].as_u64().unwrap(), klines(&server, interval));
        assert_eq!(shift % length, 0);
        assert_eq!(
            found.len() as u64,
            (state["time"].as_u64().unwrap() - shift - START) / length + 1
        );
        clock(&server, &json!({"action": "run", "until": "end"}));
        let expected = (0..300).map(|index| (START + shift + index * length, candle(index)));
        assert_eq!(klines(&server, interval), expected.collect::<Vec<_>>());
    }
}

#[test]
fn every_round_of_a_loop_has_the_files_candles() {
    let folder = tempfile::tempdir().unwrap();
    let flags = "--lockstep --loop --from 2024-03-01T02:20 --to 2024-03-01T05:00";
    let server = playing(folder.path(), (9, HOUR), flags).start();
    let state = clock(&server, &json!({"action": "run", "until": START + 12 * HOUR}));
    assert_eq!((&state["round"], &state["shift"]), (&json!(4), &json!(9 * HOUR)));
    let indices = [0, 1, 2, 3, 4, 2, 3, 4, 2, 3, 4, 2].into_iter().zip(0..);
    let expected: Vec<_> = indices.map(|(index, at)| (START + at * HOUR, candle(index))).collect();
    assert_eq!(klines(&server, "1h")[..12], expected);
}

#[test]
fn the_replay_ends_before_to() {
    let folder = tempfile::tempdir().unwrap();
    let server = playing(folder.path(), (9, HOUR), "--lockstep --to 2024-03-01T02:30").start();
    let state = clock(&server, &json!({"action": "run", "until": "end"}));
    let last = json!(START + 150 * MINUTE - 1);
    assert_eq!((&state["time"], &state["to"], &state["end"]), (&last, &last, &Value::Null));
    let trades = get(&server, "/api/v3/trades?symbol=BTCUSDT");
    assert!(clock(&server, &json!({"action": "run", "for": 5 * HOUR}))["end"].is_string());
    assert_eq!(get(&server, "/api/v3/trades?symbol=BTCUSDT"), trades);
}

#[test]
fn a_from_outside_the_recording_is_reported() {
    let folder = tempfile::tempdir().unwrap();
    for (from, expected) in [("20240301", "is read as 1970"), ("2024-03-02", "has ended by then")] {
        let mut process = playing(folder.path(), (9, HOUR), &format!("--from {from}")).spawn();
        assert!(!process.wait().success() && process.output().contains(expected));
    }
    let server = playing(folder.path(), (9, HOUR), "--lockstep --from 2024-02-01").start();
    assert!(server.process.output().contains("--from is before the recording"));
    assert_eq!(get(&server, "/api/v3/time")["serverTime"], START);
}
