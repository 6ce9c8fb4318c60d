//! The tick of each time, and files of two markets with one symbol.

use super::*;

const HOUR_MS: u64 = 3_600_000;

/// Hourly candles around 50, in units of 0.0001. `tick_of` gets the hour.
fn candles(seed: u64, hours: u64, mut tick_of: impl FnMut(u64) -> u64) -> String {
    let mut random = Random::new(seed);
    let rows = (0..hours).map(|hour| {
        let tick = tick_of(hour);
        let prices = [490_000, 510_000, 470_000, 490_000].map(|least| {
            let price = (least + random.below(20_000)) / tick * tick;
            format!("{}.{:04}", price / 10_000, price % 10_000)
        });
        format!("{},{},5\n", MS + hour * HOUR_MS, prices.join(","))
    });
    rows.collect()
}

/// The ticks in units of 0.0001, each with its first hour.
fn ticks(files: &Fixture) -> Vec<(u64, u64)> {
    let hour = |from: Stamp| (from.0 / 1_000_000).saturating_sub(MS) / HOUR_MS;
    let recording = files.open();
    recording.listings()[0]
        .ticks
        .iter()
        .map(|(from, tick)| (hour(*from), tick.0 / 10_000))
        .collect()
}

#[test]
fn changes_of_the_tick_are_found_within_a_few_candles() {
    for seed in 0..test_support::short_or_long(4, 20) {
        let expected = [(0, 1), (200, 100), (400, 10), (600, 1_000)];
        let files =
            given("SOLUSDT-1h.csv", candles(seed, 800, |hour| expected[hour as usize / 200].1));
        let found = ticks(&files);
        assert_eq!(found.len(), expected.len(), "seed {seed}: {found:?}");
        for ((hour, tick), (real_hour, real_tick)) in found.iter().zip(expected) {
            assert!(*tick == real_tick && hour.abs_diff(real_hour) <= 2, "seed {seed}: {found:?}");
        }
        assert_eq!(ticks(&given("all", files.converted())), found);
    }
}

#[test]
fn orders_from_before_a_change_do_not_undo_it() {
    let tick_of = |hour| if hour < 200 || hour % 40 == 30 { 1 } else { 100 };
    let files = given("SOLUSDT-1h.csv", candles(1, 800, tick_of));
    assert_eq!(Vec::from_iter(ticks(&files).iter().map(|(_, tick)| *tick)), [1, 100]);
    has(&files.info(), "tick 0.01000000 from 2024-01-09");
}

#[test]
fn spot_and_futures_stay_two_markets() {
    let [spot, futures] = [1, 2].map(|seed| candles(seed, 50, |_| 1));
    for (spot_name, futures_name) in [
        ("BINANCE_SOLUSDT, 60.csv", "BINANCE_SOLUSDT.P, 60.csv"),
        ("SOLUSDT_spot_1h.csv", "SOLUSDT_perp_1h.csv"),
        ("spot/SOLUSDT.csv", "futures/SOLUSDT.csv"),
    ] {
        let files = given(spot_name, &spot).and(futures_name, &futures);
        assert_eq!(files.open().listings().len(), 2, "{futures_name}");
    }
    let unnamed = given("a/SOLUSDT.csv", &spot).and("b/SOLUSDT.csv", &futures);
    has(&unnamed.failure().1, "add `spot` or `futures`");
}
