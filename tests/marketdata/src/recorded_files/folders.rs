//! Sets of files: which symbol each belongs to, and which of them is played at which time.

use super::candles::candles;
use super::*;

/// Binance's klines of these minutes.
fn klines(minutes: &[u64], price: &str, volume: u64) -> String {
    let line = |minute: &u64| {
        let open = MS + minute * 60_000;
        format!("{open},{price},{price},{price},{price},{volume},{},0,1,0,0,0\n", open + 59_999)
    };
    minutes.iter().map(line).collect()
}

#[test]
fn a_second_file_fills_exactly_the_holes_of_the_first() {
    let files = given("BTCUSDT-a.csv", klines(&[0, 1, 3, 5, 6], "100", 1))
        .and("BTCUSDT-b.csv", klines(&[1, 2, 3, 4], "100", 2));
    let volumes: String = candles(&files).iter().filter_map(|it| it.chars().last()).collect();
    assert_eq!(volumes, "1121211");
}

#[test]
fn a_partition_names_its_symbol() {
    let files = given("symbol=BTCUSDT/part-0.csv", klines(&[0, 1], "60000", 1))
        .and("Symbol=ETH%2FUSDT/year=2024/month=1/day=1/part-0.csv", klines(&[0, 1], "3000", 1));
    assert_eq!(files.open().listings().len(), 2);
    has(&candles(&files.symbol("ETHUSDT"))[0], " 3000,");
}

#[test]
fn files_with_different_prices_are_not_played_as_one_symbol() {
    let files =
        given("a.csv", klines(&[0, 1], "60000", 1)).and("b.csv", klines(&[0, 1], "3000", 1));
    has(&files.symbol("ETHUSDT").failure().1, "different prices for the same time");
}

#[test]
fn index_prices_beside_traded_ones_are_left_out() {
    let files = given("a/BTCUSDT.csv", klines(&[0, 1, 2], "1000.12345678", 0))
        .and("b/BTCUSDT.csv", klines(&[0, 1], "1000.1", 1));
    has(&files.info(), "tick 0.01");
    has(&files.info(), "a/BTCUSDT.csv: left out: it has no volume");
    assert_eq!(candles(&files).len(), 2);
}

#[test]
fn an_asset_keeps_its_chinese_letters() {
    let rows = klines(&[0, 1], "1", 1);
    for files in
        [given("币安人生USDT-1m-2026-01.csv", &rows), given("a.csv", &rows).symbol("币安人生/USDT")]
    {
        has(&files.info(), "(币安人生/USDT)");
    }
}
