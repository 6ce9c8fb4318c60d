use super::hftbacktest::{ASK, BID, events};
use super::*;

/// A book of levels and one of orders, which cross now and then.
fn random_market(times: std::ops::Range<u64>) -> Fixture {
    let mut random = Random::new(times.start);
    let mut file = |kinds: &[u64]| {
        let rows = times.clone().map(|at| {
            let (side, low) = random.pick(&[(BID, 1), (ASK, 20)]);
            [
                side | random.pick(kinds),
                1 + at / 2,
                low + random.below(20),
                random.below(9),
                random.below(30),
            ]
        });
        events(&rows.collect::<Vec<_>>())
    };
    given("btcusdt", file(&[1, 1, 2])).and("ethusdt", file(&[2, 10, 11, 12, 13]))
}

#[test]
fn a_converted_market_is_the_same_from_any_time_on() {
    let market = random_market(0..60_000);
    let mut bytes = market.converted();
    let compact = given("a", &bytes);
    let (original, compact, all) = (market.open(), compact.open(), market.updates());
    let listings = original.listings();
    assert_eq!((compact.listings(), compact.start()), (listings, original.start()));
    let at = |ms: u64| Stamp((MS + ms) * 1_000_000);
    let times = test_support::short_or_long(&[29_000][..], &[0, 2, 15_000, 29_000, 40_000]);
    for from in times.iter().copied().map(at) {
        let later = updates(&compact, from);
        assert!(later == updates(&original, from), "{from:?}");
        let (before, after) = all.split_at(all.partition_point(|it| it.time < from));
        let wholes = later.strip_suffix(after).unwrap();
        assert!(wholes.iter().all(|it| it.time == from));
        assert_eq!(books(listings, wholes), books(listings, before));
    }
    // A seek does not read the data before its snapshots.
    let middle = bytes.len() * 6 / 10;
    bytes[middle] ^= 1;
    let damaged = given("a", &bytes);
    let (good, error) = damaged.failure();
    has(&error, "a checksum is wrong");
    assert!(!good.is_empty() && all.starts_with(&good));
    assert!(updates(&damaged.open(), at(30_000)) == updates(&original, at(30_000)));
}

#[test]
fn every_wrong_or_missing_byte_is_noticed() {
    let market = random_market(0..10);
    let (bytes, all) = (market.converted(), market.updates());
    for at in 0..bytes.len() {
        let mut wrong = bytes.clone();
        wrong[at] ^= 4;
        for bad in [&wrong, &bytes[..at]] {
            assert!(all.starts_with(&given("a", bad).failure().0), "byte {at}");
        }
    }
}

#[test]
fn converted_days_follow_one_another_and_never_overlap() {
    let days = [random_market(0..100), random_market(100..200)];
    let [first, second] = days.each_ref().map(Fixture::converted);
    assert_eq!(given("b", &first).and("a", second).updates(), days.map(|it| it.updates()).concat());
    has(&given("b", &first).and("a", &first).failure().1, "both contain the same symbol");
}

#[test]
fn nothing_is_overwritten_or_half_written() {
    let given = given("a", tardis::book(&[(2, "false,ask,x,1")]));
    for (to, cause) in [("a", "is there already"), ("b", "line 5")] {
        let to = given.folder.path().join(to);
        let error = convert(&given.paths, &given.options, &to, &mut Vec::new()).unwrap_err();
        has(&format!("{error:#}"), cause);
        assert_eq!(given.folder.path().read_dir().unwrap().count(), 1);
    }
}

const CANDLES: &str = "BTCUSDT-1m-2024-01.csv";

fn candles(minutes: std::ops::Range<u64>) -> String {
    let row = |minute: u64| {
        let (time, open) = (MS + minute * 60_000, 1_000 + minute % 7);
        format!("{time},{open},1010.25,990,{},40.5,{},0,9,12,0,0\n", open + 1, time + 59_999)
    };
    minutes.map(row).collect()
}

#[test]
fn converted_candles_have_the_path_of_the_seed_from_any_time_on() {
    let mut original = given(CANDLES, candles(0..50));
    let mut compact = given("a", original.converted());
    assert_eq!(compact.open().end(), Some(Stamp((MS + 50 * 60_000 - 1) * 1_000_000)));
    let other_seed = compact.updates();
    (original.options.seed, compact.options.seed) = (5, 5);
    let (all, from) = (original.updates(), Stamp((MS + 615_000) * 1_000_000));
    assert!(compact.updates() == all && all != other_seed);
    // The paths are those of a recording that begins with the candle of that time.
    let mut shorter = given(CANDLES, candles(10..50));
    shorter.options.seed = 5;
    let (later, all) = (updates(&compact.open(), from), shorter.updates());
    let (before, after) = all.split_at(all.partition_point(|it| it.time < from));
    let Some(Change::Trade { price, .. }) = before.last().unwrap().changes.last() else { panic!() };
    let volume =
        before.iter().flat_map(|it| &it.changes).rfind(|it| matches!(it, Change::Volume { .. }));
    assert_eq!(
        later[0].changes[2..],
        [Change::Waypoint { price: *price }, volume.unwrap().clone()]
    );
    assert!(later[1..] == *after);
}

#[test]
fn candles_follow_a_converted_day_that_has_generated_levels() {
    let quotes = given("btcusdt.csv", format!("1,999.91,7,999.95,8,{MS},{MS}"));
    let first =
        quotes.and("BTCUSDT-trades-2024-01.csv", format!("1,999,1,9,{MS},true")).converted();
    let both = given("a", first).and(CANDLES, candles(1..3));
    assert!(both.described().iter().any(|it| it.starts_with("60000: whole, depth")));
    assert!(given("b", both.converted()).updates() == both.updates());
}

#[test]
fn the_depth_goes_on_across_converted_files_as_across_their_originals() {
    let busy = candles(20..40).replace("40.5", "40500.5");
    let originals = given(CANDLES, candles(0..20)).and("BTCUSDT-1m-2024-02.csv", &busy);
    let converted = given("a", given(CANDLES, candles(0..20)).converted())
        .and("b", given(CANDLES, &busy).converted());
    assert_eq!(converted.described(), originals.described());
}
