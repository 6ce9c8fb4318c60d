//! Tests of `outcry backtest`, with `--no-isolate`.

use std::collections::BTreeMap;

use harness::backtest::{
    Backtest, Network, START, candles, check_partial_runs, check_same_result_after_any_start,
};

use super::api::{Trader, now_ms, units};

#[test]
fn a_bot_that_moves_the_clock_gets_the_same_result_however_it_was_started() {
    check_same_result_after_any_start(Network::Shared);
}

#[test]
fn a_bot_in_lockstep_has_only_its_funds_and_the_recorded_symbol_and_is_not_banned() {
    let backtest = Backtest::start(
        Network::Shared,
        &["--lockstep", "--funds", "USDT=500", "--funds", "btc=2"],
    );
    let mut bot = Trader::new(&backtest.server, &backtest.server.demo_key("A"));
    let balances =
        BTreeMap::from([("BTC".into(), (200_000_000, 0)), ("USDT".into(), (50_000_000_000, 0))]);
    // These weigh more than the limit of a minute.
    (0..400).for_each(|_| assert_eq!(bot.balances(), balances));
    let symbols = bot.http.get("/api/v3/exchangeInfo").ok()["symbols"].take();
    assert_eq!(
        (symbols.as_array().unwrap().len(), &*backtest.server.env["SYMBOL"]),
        (1, "BTCUSDT")
    );
    backtest.run("end");
    let (_, json, _) = backtest.exit(0);
    assert_eq!(
        (&json["holdingsProfit"], &json["tradingProfit"]),
        (&"20.00000000".into(), &"0.00000000".into())
    );
}

#[test]
fn a_partial_run_is_never_shown_as_a_whole_one() {
    check_partial_runs(Network::Shared);
}

#[test]
fn a_recording_that_ends_at_damage_gives_an_incomplete_result() {
    let damaged = candles().replacen(",105.00,106.51", ",105.00", 1);
    let backtest =
        Backtest::spawn(Network::Shared, "BTCUSDT-1m-2024-03.csv", &damaged, &["--lockstep"])
            .with_next_bot();
    backtest.run("end");
    let (code, json, _) = backtest.exit(0);
    assert_eq!((code, &json["status"]), (1, &"damaged".into()));
    assert!(json["problems"][0].as_str().unwrap().contains("line 6"), "{json}");
}

#[test]
fn a_book_without_trades_is_valued_at_its_middle() {
    let rows =
        [(0, "true,bid,99"), (0, "true,ask,101"), (1, "false,ask,121"), (2, "false,bid,100.5")];
    let rows = rows.map(|(second, row)| {
        format!("binance,BTCUSDT,{0},{0},{row},5\n", (START + second * 1_000) * 1_000)
    });
    let book = format!(
        "exchange,symbol,timestamp,local_timestamp,is_snapshot,side,price,amount\n{}",
        rows.concat()
    );
    let backtest =
        Backtest::spawn(Network::Shared, "book.csv", &book, &["--lockstep"]).with_next_bot();
    backtest.order("BUY", "1").ok();
    backtest.run("end");
    let (_, json, _) = backtest.exit(0);
    assert_eq!(
        (&json["symbols"][0]["lastPrice"], &json["slippage"]),
        (&"100.75000000".into(), &"1.00000000".into())
    );
}

#[test]
fn a_position_is_not_valued_at_the_price_that_its_own_order_has_reached() {
    let backtest =
        Backtest::start(Network::Shared, &["--lockstep", "--depth", "1", "--slippage", "1%"]);
    backtest.run("end");
    let fills = backtest.order("BUY", "50").ok()["fills"].take();
    assert!(units(&fills[4]["price"]) > units(&"120".into()), "{fills}");
    let (_, json, _) = backtest.exit(0);
    assert_eq!(json["symbols"][0]["lastPrice"], "110.00000000");
    assert!(units(&json["unrealized"]) < 0, "{json}");
}

#[test]
fn the_slippage_of_a_stop_order_counts_from_its_stop_price() {
    let backtest =
        Backtest::start(Network::Shared, &["--lockstep", "--spread", "1%", "--depth", "100"]);
    let order = [
        ("symbol", "BTCUSDT"),
        ("side", "BUY"),
        ("type", "STOP_LOSS"),
        ("quantity", "1"),
        ("stopPrice", "105"),
    ];
    Trader::new(&backtest.server, &backtest.server.demo_key("A"))
        .call("POST", "/api/v3/order", &order)
        .ok();
    backtest.run("end");
    let (_, json, _) = backtest.exit(0);
    assert_eq!(
        units(&json["slippage"]),
        units(&json["fillList"][0]["price"]) - units(&"105.00000000".into())
    );
}

#[test]
fn in_real_time_a_bot_runs_in_the_present_and_the_result_has_the_recorded_dates() {
    let trades = format!(
        "1,100.00,1.001,1,{START},true,true\n2,101.00,1.001,1,{},true,true\n",
        START + 1_500
    );
    let began = now_ms();
    let backtest =
        Backtest::spawn(Network::Shared, "BTCUSDT-trades-2024-03.csv", &trades, &["--speed", "1"])
            .with_next_bot();
    assert!((began..=now_ms()).contains(&backtest.time()));
    let (_, json, output) = backtest.finish();
    assert_eq!(
        (&json["mode"], &json["recordedFrom"]),
        (&"real-time".into(), &START.into()),
        "{output}"
    );
    assert!(output.contains("2024-03-01 00:00:00 to 2024-03-01 00:00:01 UTC\n"), "{output}");
}

#[test]
fn bad_input_ends_with_2_before_the_bot_starts() {
    for (flags, expected) in [
        (["--funds", "EUR"], "expected an asset and an amount"),
        (["--speed", "max"], "such as --speed 60"),
        (["--data", "."], "needs a new or empty folder"),
        (["--from", "2025-01-01"], "the recording has ended by then"),
    ] {
        let mut backtest =
            Backtest::spawn(Network::Shared, "BTCUSDT-1m-2024-03.csv", &candles(), &flags);
        let process = &mut backtest.server.process;
        assert_eq!(process.wait().code(), Some(2));
        assert!(
            process.output().contains(expected) && !process.output().contains("the bot prints")
        );
    }
}
