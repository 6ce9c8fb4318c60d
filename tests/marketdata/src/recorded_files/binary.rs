//! Parquet, Feather and DBN. The files in `samples` have made-up data, and `samples/write.py` wrote them.

use super::candles::{EXPECTED, candles};
use super::*;

fn sample(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/samples/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

#[test]
fn candles_are_the_same_in_every_binary_format() {
    for name in [
        "index.snappy.parquet",
        "decimal.zstd.parquet",
        "single.gzip.parquet",
        "text.lz4.parquet",
        "freqtrade.lz4.feather",
        "symbols.zstd.feather",
    ] {
        let whole = sample(name);
        assert_eq!(candles(&given("BTCUSDT", &whole)), EXPECTED, "{name}");
        has(&given("BTCUSDT", &whole[..whole.len() - 9]).failure().1, " again");
    }
}

#[test]
fn lists_of_levels_are_the_same_in_every_binary_format() {
    let expected = [
        "0: whole, Buy 1@9, Buy 2@8.5, Sell 3@10",
        "60000: Buy 0@8.5, Buy 0@9, Sell 0@10, Sell 4@11",
    ];
    for name in ["lists.parquet", "objects.parquet", "lists.feather"] {
        assert_eq!(given("BTCUSDT", sample(name)).described(), expected, "{name}");
    }
}

#[test]
fn a_typed_time_without_a_zone_gets_the_given_one() {
    for (name, first) in [("index.snappy.parquet", "-3600000.."), ("freqtrade.lz4.feather", "0..")]
    {
        let mut given = given("BTCUSDT", sample(name));
        given.options.timezone = "+01:00".parse().ok();
        assert!(candles(&given)[0].starts_with(first), "{name}");
    }
}

#[test]
fn candles_orders_and_quotes_of_dbn_play_under_their_symbols() {
    let whole = sample("ohlcv.dbn");
    assert_eq!(candles(&given("a", &whole))[1], "60000..119999 1002,1002,990,991,7");
    has(&given("a", &whole[..whole.len() - 9]).failure().1, "ends in the middle of a record");
    // A candle has 56 bytes, and begins with its size in words.
    let mut unaligned = whole.clone();
    unaligned[whole.len() - 2 * 56] = 15;
    has(&given("a", unaligned).failure().1, "a record has a wrong size");
    let orders = given("a", zstd::encode_all(sample("mbo.dbn").as_slice(), 1).unwrap());
    assert_eq!(orders.described(), ["0: whole, #1 Sell 2@101", "1: #1 fill 2, trade Buy 8@101"]);
    has(&orders.info(), "ABH4 (ABH4/USD)");
    let quotes = given("a", sample("mbp-1.dbn")).described();
    has(&quotes[0], "0: whole, Buy 5@99.75, ");
    assert_eq!(quotes[1], "1: trade Sell 1@99.75");
}

#[test]
#[cfg(debug_assertions)]
fn a_price_that_overflows_in_the_dbn_library_is_damage() {
    let mut damaged = sample("ohlcv.dbn");
    // A candle ends with its close and its volume.
    let close = damaged.len() - 16;
    damaged[close..close + 8].copy_from_slice(&i64::MIN.to_le_bytes());
    has(&given("a", damaged).failure().1, "the file is damaged");
}

#[test]
fn a_packed_parquet_file_is_rejected_with_the_next_step() {
    let packed = zipped("BTCUSDT.parquet", &sample("index.snappy.parquet"));
    has(&given("a.zip", packed).failure().1, "unpack it first");
}

#[test]
fn no_damaged_byte_makes_a_library_panic() {
    let step = test_support::short_or_long(14, 2);
    for name in ["index.snappy.parquet", "symbols.zstd.feather"] {
        let (whole, given) = (sample(name), given("BTCUSDT", ""));
        let rejected = (0..whole.len()).step_by(step).filter(|at| {
            let mut damaged = whole.clone();
            damaged[*at] = if damaged[*at] == 0 { 0x7f } else { 0 };
            std::fs::write(&given.paths[0], damaged).unwrap();
            given.info().contains("error: ")
        });
        assert!(rejected.count() > whole.len() / step / 10, "{name}");
    }
}
