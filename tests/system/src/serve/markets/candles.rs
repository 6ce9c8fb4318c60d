//! Tests of `serve --market` with candles: fills, streams and the size of the log.

use std::collections::BTreeMap;
use std::path::Path;

use node::offline::Folder;
use protocol::random::Random;
use serde_json::{Value, json};
use store::segment::LogKind;

use super::{depth, get, status};
use crate::serve::api::{Trader, rows, units};
use crate::serve::child::{Server, Setting};
use crate::serve::socket::Socket;

/// 2024-03-01, in milliseconds.
const START: u64 = 1_709_251_200_000;
const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;

/// Open, high, low and close in cents.
type Prices = [u64; 4];

fn random_walk(count: usize) -> Vec<Prices> {
    let (mut random, mut price) = (Random::new(3), 6_000_000);
    let candle = |_| {
        let mut it = [price; 4];
        for _ in 0..60 {
            price = price + random.below(2_001) - 1_000;
            (it[1], it[2], it[3]) = (it[1].max(price), it[2].min(price), price);
        }
        it
    };
    (0..count).map(candle).collect()
}

fn start(folder: &Path, markets: &[(&str, &[Prices])], length: u64, flags: &[&str]) -> Server {
    let mut setting = Setting::demo(folder).set("server.rate_limits", "false");
    setting = setting.with(&["--lockstep", "--own-clock"]).with(flags);
    for (symbol, candles) in markets {
        let row = |(prices, time): (&Prices, u64)| {
            let prices = prices.map(|it| format!("{}.{:02}", it / 100, it % 100)).join(",");
            format!("{time},{prices},30.12345,{},0,100,12.5,0,0\n", time + length - 1)
        };
        let file = folder.join(format!("{symbol}-klines-2024-03.csv"));
        let text: String =
            candles.iter().zip((START..).step_by(length as usize)).map(row).collect();
        std::fs::write(&file, text).unwrap();
        setting = setting.with(&["--market", file.to_str().unwrap()]);
    }
    setting.start()
}

fn run(server: &Server, until: impl Into<Value>, speed: &str) -> Value {
    server
        .admin("POST", "clock", &json!({"action": "run", "until": until.into(), "speed": speed}))
        .ok()
}

/// Sends an order or a list, whose parameters are written as in a query.
fn send(trader: &mut Trader, path: &str, query: &str) -> Value {
    let pairs = query.split('&').map(|pair| pair.split_once('=').unwrap());
    let parameters: Vec<_> = pairs.chain([("symbol", "BTCUSDT")]).collect();
    trader.call("POST", &format!("/api/v3/{path}"), &parameters).ok()
}

/// Returns the time since the start and the price in cents of each fill, with its quantity.
fn fills(trader: &mut Trader) -> Vec<(u64, i128, i128)> {
    let fill = |it: &Value| {
        (it["time"].as_u64().unwrap() - START, units(&it["price"]) / 1_000_000, units(&it["qty"]))
    };
    rows(&trader.get("/api/v3/myTrades", &[("symbol", "BTCUSDT")])).iter().map(fill).collect()
}

fn cents(values: [&Value; 4]) -> Prices {
    values.map(|it| (units(it) / 1_000_000) as u64)
}

#[test]
fn a_stop_fills_at_its_price_inside_a_candle_and_after_a_gap_at_the_open() {
    let candles = [
        [6_000_000, 6_100_001, 5_700_000, 5_800_000],
        [5_000_000, 5_050_000, 4_950_000, 5_020_000],
    ];
    for (flags, costs) in [(&["--spread", "0"][..], [0, 1]), (&[], [590, 500])] {
        let folder = tempfile::tempdir().unwrap();
        let server = start(folder.path(), &[("BTCUSDT", &candles)], HOUR, flags);
        let mut trader = Trader::new(&server, &server.demo_key("A"));
        for stop in [59_000, 55_000] {
            send(
                &mut trader,
                "order",
                &format!("side=SELL&type=STOP_LOSS&quantity=0.01&stopPrice={stop}"),
            );
        }
        let state = run(&server, "end", "max");
        assert_eq!((&state["time"], &state["to"]), (&json!(START + 2 * HOUR - 1), &state["time"]));
        let [inside, gap] = fills(&mut trader)[..] else { panic!("{:?}", fills(&mut trader)) };
        assert!((1..HOUR).contains(&inside.0) && gap.0 == HOUR, "{inside:?} {gap:?}");
        assert_eq!(inside.1, 5_900_000 - costs[0]);
        assert!(
            (5_000_000 - costs[1]..=5_000_000).contains(&gap.1)
                && (costs[1] == 1 || gap.1 < 5_000_000)
        );
        assert_eq!(status(&server), "TRADING");
        run(&server, START + 3 * HOUR, "max");
        assert_eq!(status(&server), "CANCEL_ONLY");
    }
}

#[test]
fn fills_do_not_depend_on_the_speed_or_on_where_the_clock_stops() {
    let candles = random_walk(120);
    let plays = [("max", 120 * MINUTE), ("max", 7_001), ("1000000", 120 * MINUTE)].map(|(speed, step)| {
        let folder = tempfile::tempdir().unwrap();
        let server = start(folder.path(), &[("BTCUSDT", &candles)], MINUTE, &[]);
        let mut trader = Trader::new(&server, &server.demo_key("A"));
        for distance in [30, 90, 200] {
            let (low, high) = (60_000 - distance, 60_000 + distance);
            for order in [
                format!("side=BUY&type=LIMIT&timeInForce=GTC&quantity=4&price={low}"),
                format!("side=BUY&type=STOP_LOSS&quantity=0.1&stopPrice={high}"),
                format!("side=SELL&type=STOP_LOSS&quantity=0.1&trailingDelta={}", distance / 3),
            ] {
                send(&mut trader, "order", &order);
            }
            let bracket = format!(
                "workingType=LIMIT&workingSide=BUY&workingPrice={low}&workingQuantity=0.1&\
                 workingTimeInForce=GTC&pendingSide=SELL&pendingQuantity=0.1&pendingAboveType=LIMIT_MAKER&\
                 pendingAbovePrice={}&pendingBelowType=STOP_LOSS&pendingBelowStopPrice={}",
                low + 25,
                low - 15
            );
            send(&mut trader, "orderList/otoco", &bracket);
        }
        for time in (0..120 * MINUTE).step_by(step as usize).skip(1) {
            run(&server, START + time, speed);
        }
        run(&server, "end", speed);
        let klines = get(&server, "/api/v3/klines?symbol=BTCUSDT&interval=1m");
        let outcome = (fills(&mut trader), depth(&server)["bids"].take(), klines);
        server.stop();
        assert!(inspect::verify::verify(&Setting::demo(folder.path()).data(), &mut Vec::new()).unwrap());
        outcome
    });
    assert!(plays[0].0.len() >= 10, "{:?}", plays[0].0);
    assert_eq!((&plays[0].0, &plays[0].0), (&plays[1].0, &plays[2].0));
    assert!(plays[0] == plays[1] && plays[0] == plays[2]);
}

#[test]
fn streams_have_the_files_candles_and_the_book_at_full_speed() {
    let (folder, all) = (tempfile::tempdir().unwrap(), random_walk(60));
    let markets = [("BTCUSDT", &all[..30]), ("ETHUSDT", &all[30..])];
    let server = start(folder.path(), &markets, MINUTE, &[]);
    let mut trader = Trader::new(&server, &server.demo_key("A"));
    let mut candles = markets
        .map(|it| Socket::open(&server.ws, &format!("/ws/{}@kline_1m", it.0.to_lowercase())));
    let mut changes = Socket::open(&server.ws, "/ws/btcusdt@depth@100ms");
    let levels = |book: &Value, names: [&str; 2]| -> BTreeMap<_, _> {
        let side = |side: usize| {
            rows(&book[names[side]]).iter().map(move |it| ((side, units(&it[0])), units(&it[1])))
        };
        side(0).chain(side(1)).collect()
    };
    let mut book = levels(&depth(&server), ["bids", "asks"]);
    assert_eq!(book.len(), 40);
    send(&mut trader, "order", "side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=50000");
    run(&server, START + 31 * MINUTE, "max");
    run(&server, START + 32 * MINUTE, "max");
    for (socket, (_, expected)) in candles.iter_mut().zip(markets) {
        for prices in expected {
            let it = socket.find(|it| it["k"]["x"] == true)["k"].take();
            assert_eq!(
                (cents([&it["o"], &it["h"], &it["l"], &it["c"]]), &it["v"]),
                (*prices, &json!("30.12345000"))
            );
        }
    }
    let (last, mut before) = (depth(&server), None);
    while before != last["lastUpdateId"].as_u64() {
        let change = changes.next();
        assert!(before.is_none_or(|id| change["U"] == id + 1), "{change}");
        book.extend(levels(&change, ["b", "a"]));
        before = change["u"].as_u64();
    }
    book.retain(|_, quantity| *quantity > 0);
    assert_eq!((book.len(), &book), (41, &levels(&last, ["bids", "asks"])));
}

/// Leaves out the headers of frames, because the machine's speed decides how many records share a frame.
fn record_bytes(folder: &Path) -> usize {
    let data = Folder::open(&Setting::demo(folder).data()).unwrap();
    let mut bytes = 0;
    for kind in [LogKind::Commands, LogKind::Events] {
        data.scan(kind, &mut |frame| bytes += frame.payload.len()).unwrap();
    }
    bytes
}

#[test]
fn a_candle_takes_at_most_1800_bytes_of_records() {
    for (length, candles_per_run) in [(MINUTE, 300), (MINUTE, 1), (HOUR, 1)] {
        let folder = tempfile::tempdir().unwrap();
        let server = start(folder.path(), &[("BTCUSDT", &random_walk(301))], length, &[]);
        let mut trader = Trader::new(&server, &server.demo_key("A"));
        for order in ["side=BUY&price=40000", "side=BUY&price=41000", "side=SELL&price=90000"] {
            send(&mut trader, "order", &format!("{order}&type=LIMIT&timeInForce=GTC&quantity=0.1"));
        }
        let before = record_bytes(folder.path());
        for count in (0..=300).step_by(candles_per_run).skip(1) {
            run(&server, START + count * length, "max");
        }
        let bytes = (record_bytes(folder.path()) - before) / 300;
        println!("{bytes} bytes for a candle of {length} ms, {candles_per_run} in each run");
        assert!(bytes <= 1_800, "{bytes}");
    }
}
