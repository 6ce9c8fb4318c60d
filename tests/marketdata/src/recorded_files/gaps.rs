//! Times without data.

use super::*;

fn candles(minutes: &[u64]) -> String {
    minutes.iter().map(|it| format!("{},10,12,9,11,5\n", MS + it * 60_000)).collect()
}

fn gaps(updates: &[MarketUpdate]) -> Vec<(usize, u64)> {
    updates
        .iter()
        .filter(|it| it.is_gap())
        .map(|it| (it.listing, it.time.0 / 1_000_000 - MS))
        .collect()
}

#[test]
fn a_gap_begins_where_a_candle_is_missing_and_where_a_symbol_ends_early() {
    let files =
        given("BTCUSDT-1m.csv", candles(&[0, 1, 5, 6])).and("ETHUSDT-1m.csv", candles(&[0, 1, 2]));
    assert_eq!(gaps(&files.updates()), [(0, 119_999), (1, 179_999)]);
    assert_eq!(given("all", files.converted()).updates(), files.updates());
    let from = Stamp((MS + 150_000) * 1_000_000);
    assert_eq!(gaps(&updates(&files.open(), from)), [(0, 150_000), (1, 179_999)]);
    assert_eq!(files.info().matches("no data, so nothing trades").count(), 2);
}

#[test]
fn trades_have_a_gap_after_an_unusual_pause() {
    let trades = |pause_ms: u64| {
        let times = (0..=200).map(|it| it * pause_ms).chain([200 * pause_ms + 1_800_000]);
        given("BTCUSDT.csv", times.map(|it| format!("{},10,5\n", MS + it)).collect::<String>())
    };
    assert_eq!(gaps(&trades(100).updates()), [(0, 80_000)]);
    assert_eq!(gaps(&trades(60_000).updates()), []);
}

#[test]
fn candles_off_the_grid_and_of_different_intervals_get_a_warning() {
    let files = given("BTCUSDT-1h.csv", candles(&[30, 90])).and("ETHUSDT-1m.csv", candles(&[0, 1]));
    has(&files.info(), "BTCUSDT has a candle of 1h that opens at");
    has(&files.info(), "ETHUSDT has finer data than BTCUSDT");
    assert!(given("BTCUSDT-1h.csv", candles(&[0, 60])).open().caveats().is_empty());
}
