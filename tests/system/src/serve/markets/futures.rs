//! Tests of `serve --futures --market`: marks inside candles, and funding.

use std::path::Path;

use serde_json::{Value, json};

use super::get;
use crate::serve::api::{Trader, rows, units};
use crate::serve::child::{Server, Setting};

/// 2024-03-01, in milliseconds.
const START: u64 = 1_709_251_200_000;
const INTERVAL: u64 = 8 * 3_600_000;
/// The price dips by 10 % inside the second candle, and the mark by 8 %.
const TRADED: [&str; 3] = ["1000,1001,999,1000", "1000,1001,900,1000", "1000,1001,999,1000"];
const MARKS: [&str; 3] = ["1002,1003,1001,1002", "1002,1003,920,1002", "1004,1005,1001,1002"];

fn start(folder: &Path, has_marks: bool) -> (Server, Trader) {
    let write = |name: &str, header: &str, rows: [String; 3]| {
        let rows = (0..).zip(rows).map(|(at, row)| format!("{},{row}\n", START + at * INTERVAL));
        std::fs::write(folder.join(name), format!("{header}\n{}", String::from_iter(rows)))
            .unwrap();
        folder.join(name).to_str().unwrap().to_owned()
    };
    let candles = |name, rows: [&str; 3]| {
        write(name, "time,open,high,low,close,volume", rows.map(|it| format!("{it},9000000")))
    };
    let rates = ["8,0.0001", "8,0.001", "8,-0.002"].map(str::to_owned);
    let rates =
        write("BTCUSDT-rates.csv", "calc_time,funding_interval_hours,last_funding_rate", rates);
    let mut setting = Setting::demo(folder).with(&["--lockstep", "--own-clock", "--futures"]);
    setting = setting.with(&["--market", &candles("BTCUSDT-traded.csv", TRADED), &rates]);
    if has_marks {
        setting = setting.with(&["--mark", &candles("BTCUSDT-prices.csv", MARKS)]);
    }
    let server = setting.start();
    let trader = Trader::new(&server, &server.demo_key("A"));
    (server, trader)
}

/// Two symbols that fall together by 5 every 20 seconds. They have neither marks nor funding rates.
fn falling(folder: &Path) -> Setting {
    let row = |at: u64| format!("{},{},100000,buy\n", START + at * 20_000, 1_000 - 5 * at);
    let text = format!("time,price,quantity,side\n{}", String::from_iter((0..30).map(row)));
    let mut setting =
        Setting::demo(folder).with(&["--lockstep", "--own-clock", "--futures", "--market"]);
    for name in ["BTCUSDT-trades.csv", "ETHUSDT-trades.csv"] {
        std::fs::write(folder.join(name), &text).unwrap();
        setting = setting.with(&[folder.join(name).to_str().unwrap()]);
    }
    setting
}

fn post(trader: &mut Trader, path: &str, query: &str) -> Value {
    let pairs = query.split('&').map(|pair| pair.split_once('=').unwrap());
    let parameters: Vec<_> = pairs.chain([("symbol", "BTCUSDT")]).collect();
    trader.call("POST", &format!("/fapi/v1/{path}"), &parameters).ok()
}

fn move_clock(server: &Server, action: &str) {
    server
        .admin("POST", "clock", &json!({"action": action, "until": START + 3 * INTERVAL - 1}))
        .ok();
}

fn history(trader: &mut Trader, path: &str) -> Vec<Value> {
    let parameters = [("symbol", "BTCUSDT"), ("startTime", &START.to_string())];
    rows(&trader.get(&format!("/fapi/v1/{path}"), &parameters)).to_vec()
}

#[test]
fn futures_funding_is_paid_at_its_time_and_mark_in_a_run_and_in_a_jump() {
    for action in ["run", "jump"] {
        let folder = tempfile::tempdir().unwrap();
        let (server, mut trader) = start(folder.path(), true);
        post(&mut trader, "order", "side=BUY&type=MARKET&quantity=1");
        let before = get(&server, "/fapi/v1/premiumIndex?symbol=BTCUSDT");
        assert_eq!(
            (units(&before["lastFundingRate"]), &before["nextFundingTime"]),
            (10_000, &json!(START + INTERVAL))
        );
        move_clock(&server, action);
        let income = history(&mut trader, "income");
        let paid = income.iter().filter(|it| it["incomeType"] == "FUNDING_FEE");
        let paid = Vec::from_iter(paid.map(|it| json!([it["time"], it["income"]])));
        let expected =
            [json!([START + INTERVAL, "-1.00200000"]), json!([START + 2 * INTERVAL, "2.00800000"])];
        assert_eq!(paid, expected, "{action}");
    }
}

#[test]
fn futures_positions_are_liquidated_and_stopped_inside_a_candle() {
    for (has_marks, stop) in [(true, None), (false, None), (true, Some(980)), (false, Some(980))] {
        let folder = tempfile::tempdir().unwrap();
        let (server, mut trader) = start(folder.path(), has_marks);
        post(&mut trader, "marginType", "marginType=ISOLATED");
        post(&mut trader, "order", "side=BUY&type=MARKET&quantity=1");
        if let Some(stop) = stop {
            let order =
                "algoType=CONDITIONAL&side=SELL&type=STOP_MARKET&workingType=MARK_PRICE&quantity=1";
            post(&mut trader, "algoOrder", &format!("{order}&triggerPrice={stop}"));
        }
        move_clock(&server, "run");
        let [_, exit] = &history(&mut trader, "userTrades")[..] else {
            panic!("{has_marks} {stop:?}")
        };
        assert_eq!((exit["time"].as_u64().unwrap() - START) / INTERVAL, 1, "{exit}");
        // At 20x the liquidation price is about 955. The mark is at most 12 above the traded price there.
        let (price, expected) = (units(&exit["price"]) / 100_000_000, stop.unwrap_or(955));
        assert!((expected - 12..=expected).contains(&price), "{has_marks} {stop:?}: {exit}");
        assert_eq!(history(&mut trader, "forceOrders").len(), usize::from(stop.is_none()));
    }
}

#[test]
fn futures_without_funding_rates_need_a_chosen_rate() {
    let folder = tempfile::tempdir().unwrap();
    let setting = falling(folder.path());
    let mut rejected = setting.spawn();
    assert!(!rejected.wait().success());
    assert!(rejected.output().contains("BTCUSDT.P has no funding rates in these files"));
    let server = setting.with(&["--funding-rate", "-0.02%"]).start();
    let prices = get(&server, "/fapi/v1/premiumIndex?symbol=BTCUSDT");
    assert_eq!(prices["lastFundingRate"], "-0.00020000");
}

#[test]
fn futures_at_full_speed_are_liquidated_on_time_and_not_while_they_are_hedged() {
    for is_hedged in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let server = falling(folder.path()).with(&["--funding-rate", "0"]).start();
        let mut trader = Trader::new(&server, &server.demo_key("A"));
        post(&mut trader, "order", "side=BUY&type=MARKET&quantity=90");
        if is_hedged {
            let order =
                [("symbol", "ETHUSDT"), ("side", "SELL"), ("type", "MARKET"), ("quantity", "90")];
            trader.call("POST", "/fapi/v1/order", &order).ok();
        }
        server.admin("POST", "clock", &json!({"action": "run", "until": "end"})).ok();
        let trades = history(&mut trader, "userTrades");
        let exits = Vec::from_iter(trades.iter().skip(1).map(|it| it["time"].as_u64().unwrap()));
        // Alone, the long position has too little margin at 890.
        let expected = Vec::from_iter((!is_hedged).then_some(START + 22 * 20_000));
        assert_eq!(exits, expected, "{is_hedged}");
    }
}
