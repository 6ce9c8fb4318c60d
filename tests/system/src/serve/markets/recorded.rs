//! Tests of `serve --market`: the recording's time, a bot that controls the clock, and reproducible logs.

use std::fs;
use std::path::Path;

use harness::recorded_market::{START, files};
use serde_json::{Value, json};
use test_support::until;

use super::{depth, fidelity, get, status};
use crate::serve::api::{Trader, now_ms, rows, units};
use crate::serve::child::{Server, Setting};
use crate::serve::http::Reply;
use crate::serve::socket::Socket;

/// A demo that plays the [`files`].
pub(in crate::serve) fn market(folder: &Path, more: &[&str]) -> Setting {
    let [book, trades] = files(folder);
    Setting::demo(folder).with(&["--market", &book, &trades]).with(more)
}

fn clock(server: &Server, body: &Value) -> Value {
    server.admin("POST", "clock", body).ok()
}

fn time(server: &Server) -> u64 {
    get(server, "/api/v3/time")["serverTime"].as_u64().unwrap()
}

fn signed(server: &Server, request: (&str, &str), parameters: &[(&str, &str)], time: u64) -> Reply {
    let mut trader = Trader::new(server, &server.demo_key("A"));
    let query = trader.signed(&[&[("symbol", "BTCUSDT")], parameters].concat(), time);
    let target = format!("/api/v3/{}?{query}", request.1);
    trader.http.request(request.0, &target, &[("X-MBX-APIKEY", &trader.key)], "")
}

fn buy(server: &Server, price: &str, time: u64) -> Reply {
    let order = [
        ("side", "BUY"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "1"),
        ("price", price),
    ];
    signed(server, ("POST", "order"), &order, time)
}

/// Runs a bot, and returns the outcome of its log.
fn run_bot(seed: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    let setting = market(folder.path(), &["--lockstep", "--seed", seed]);
    let server = setting.start();
    assert_eq!(time(&server), START);
    assert_eq!(buy(&server, "100", START).ok()["transactTime"], START);
    assert_eq!(clock(&server, &json!({"action": "step"}))["time"], START + 1_000);
    clock(&server, &json!({"action": "run", "for": 9_000}));
    // Five were ahead of it in the queue. Quantity that was added later was behind it.
    let fills = signed(&server, ("GET", "myTrades"), &[], time(&server)).ok();
    assert_eq!((rows(&fills).len(), &fills[0]["time"]), (1, &json!(START + 6_000)));
    assert_eq!(buy(&server, "101", time(&server)).ok()["status"], "FILLED");
    let mut socket = Socket::open(&server.ws, "/ws-api/v3");
    let body =
        json!({"token": server.token, "action": "run", "until": START + 30_000, "speed": 1_000});
    assert_eq!(socket.ok("clock.move", &body)["time"], START + 30_000);
    assert_eq!(socket.ok("clock.status", &json!({}))["running"], false);
    assert_eq!(depth(&server)["asks"], json!([["101.00000000", "6.00000000"]]));
    let candle = get(&server, "/api/v3/klines?symbol=BTCUSDT&interval=1m");
    assert_eq!((&candle[0][0], &candle[0][5]), (&json!(START), &json!("31.00000000")));
    let reported = fidelity(&server);
    assert_eq!(
        (&reported["fidelity"], &reported["differedMs"]["ownOrders"]),
        (&json!("13.29"), &json!(26_010))
    );
    server.stop();
    assert!(inspect::verify::verify(&setting.data(), &mut Vec::new()).unwrap());
    inspect::replay::replay(&setting.data(), u64::MAX, true, &mut Vec::new()).unwrap().to_string()
}

#[test]
fn a_bot_in_lockstep_writes_the_same_log_twice() {
    let first = run_bot("1");
    assert_eq!(first, run_bot("1"));
    assert_ne!(first, run_bot("2"));
}

/// At full speed updates are executed in batches, at any other speed one by one.
#[test]
fn full_speed_gives_the_same_market_as_a_slower_one() {
    let [batched, single] = [json!("max"), json!(100_000)].map(|speed| {
        let folder = tempfile::tempdir().unwrap();
        let server = market(folder.path(), &["--lockstep", "--seed", "1"]).start();
        buy(&server, "100", START).ok();
        clock(&server, &json!({"action": "run", "for": 59_700, "speed": speed}));
        let reported = fidelity(&server);
        let fills = signed(&server, ("GET", "myTrades"), &[], time(&server)).ok();
        let trades = get(&server, "/api/v3/trades?symbol=BTCUSDT");
        assert_eq!((rows(&fills).len(), rows(&trades).len()), (1, 59));
        [
            fills,
            trades,
            depth(&server),
            reported["updates"].clone(),
            reported["equalUpdates"].clone(),
        ]
    });
    assert_eq!(batched, single);
}

#[test]
fn requests_are_checked_against_the_recorded_clock_unless_bots_keep_their_own() {
    for (flags, status) in [(&["--lockstep"][..], 400), (&["--lockstep", "--own-clock"], 200)] {
        let folder = tempfile::tempdir().unwrap();
        let server = market(folder.path(), flags).start();
        let response = buy(&server, "100", now_ms());
        assert_eq!(
            (response.status, response.text.contains("--own-clock")),
            (status, status == 400)
        );
        assert_eq!(buy(&server, "100", START - 61_000).rejection(), (400, -1021));
        buy(&server, "100", START).ok();
    }
}

#[test]
fn loops_and_jumps_go_forward() {
    let folder = tempfile::tempdir().unwrap();
    let mut late = market(folder.path(), &["--from", "2024-08-09"]).spawn();
    assert!(!late.wait().success() && late.output().contains("has ended by then"));
    let flags = ["--lockstep", "--loop", "--from", "2024-08-08T00:00:30.2"];
    let server = market(folder.path(), &flags).start();
    assert_eq!(
        (time(&server), units(&depth(&server)["bids"][0][1])),
        (START + 30_200, 400_000_000)
    );
    let state = clock(&server, &json!({"action": "jump", "for": 1_000 * 30_400 + 300}));
    assert_eq!((&state["round"], &state["played"]), (&json!(1_001), &json!(1)));
    assert_eq!(
        (status(&server), units(&depth(&server)["bids"][0][1])),
        (json!("TRADING"), 500_000_000)
    );
    // Only the history before the first round: the jump has played no trade.
    assert_eq!(rows(&get(&server, "/api/v3/trades?symbol=BTCUSDT")).len(), 30);
    for (body, status) in [
        (json!({"action": "jump", "until": START}), 409),
        (json!({"action": "run", "for": u64::MAX}), 409),
        (json!({"action": "run", "speed": 0}), 400),
        (json!({"action": "jump"}), 400),
        (json!({"action": "rewind"}), 400),
    ] {
        assert_eq!(server.admin("POST", "clock", &body).status, status, "{body}");
    }
    let mut socket = Socket::open(&server.ws, "/ws-api/v3");
    assert_eq!(
        socket.call("clock.move", &json!({"token": "mine", "action": "step"}))["status"],
        401
    );
    clock(&server, &json!({"action": "run", "speed": "max"}));
    until("rounds have passed", || {
        server.admin("GET", "clock", &Value::Null).ok()["round"].as_u64() > Some(1_003)
    });
    assert_eq!(clock(&server, &json!({"action": "pause"}))["time"], time(&server));
    server.stop();
}

#[test]
fn policies_come_from_the_file_and_change_while_it_runs() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("outcry.toml");
    fs::write(&file, "[[mirror]]\nsymbol = \"BTCUSDT\"\ndepth = 1\nqueue = \"cube\"\n").unwrap();
    let server = market(folder.path(), &["--lockstep", "--config", file.to_str().unwrap()]).start();
    let set = |policy| server.admin("PUT", "instruments/BTCUSDT/mirror", &policy);
    assert_eq!(rows(&depth(&server)["bids"]).len(), 1);
    assert_eq!(set(json!({"depth": 0, "impact": "delay", "impactMs": 250})).ok()["queue"], "cube");
    assert_eq!(set(json!({"queue": "middle"})).status, 400);
    assert_eq!(server.admin("GET", "instruments/LTCUSDT/mirror", &Value::Null).status, 404);
    server.admin("POST", "checkpoints", &json!({"name": "empty"})).ok();
    ["101", "99"].iter().for_each(|price| drop(buy(&server, price, START).ok()));
    assert_eq!(
        server.admin("POST", "checkpoints/empty/revert", &Value::Null).ok()["refused"],
        json!([])
    );
    for ask in ["6.00000000", "7.00000000"] {
        clock(&server, &json!({"action": "run", "for": 200}));
        let book = depth(&server);
        assert_eq!((rows(&book["bids"]).len(), &book["asks"][0][1]), (2, &json!(ask)));
    }
}

#[test]
fn a_damaged_recording_is_played_up_to_the_damage_and_its_folder_is_not_used_again() {
    let folder = tempfile::tempdir().unwrap();
    let setting =
        market(folder.path(), &["--speed", "max", "--no-bots"]).set("server.rate_limits", "false");
    let file = folder.path().join("trades.csv");
    fs::write(
        &file,
        fs::read_to_string(&file).unwrap().replace(",41000,sell,100", ",41000,sell,?"),
    )
    .unwrap();
    let server = setting.start();
    let end = || server.admin("GET", "clock", &Value::Null).ok()["end"].take();
    until("it has ended", || end().is_string() && status(&server) == "CANCEL_ONLY");
    assert!(["trades.csv", "42"].iter().all(|it| end().to_string().contains(it)), "{}", end());
    assert_eq!(rows(&get(&server, "/api/v3/trades?symbol=BTCUSDT")).len(), 40);
    let ended = time(&server);
    until("time goes on", || time(&server) > ended);
    assert_eq!(fidelity(&server)["fidelity"], "100.00");
    server.stop();
    let mut again = setting.spawn();
    assert!(!again.wait().success() && again.output().contains("takes a new folder"));
}
