//! A live book that publishes few levels fills them up from its reserve.

use std::collections::BTreeMap;

use feed::adapter::{SnapshotMethod, Venue};
use feed::binance::Binance;
use feed::session::SessionOptions;
use marketdata::{Feeds, LevelBook};
use protocol::random::Random;
use protocol::{Side, Stamp};

use super::{Harness, SECOND, snapshot, spot};

const PUBLISHED: usize = 20;
const UNIT: u64 = 100_000_000;

#[test]
fn readers_always_have_exactly_the_best_levels() {
    let options = SessionOptions { depth_max: PUBLISHED, ..SessionOptions::live(2 * SECOND) };
    let mut harness = Harness::new(Binance::spot(), options);
    // The quantities of each side, by their distance from the price 1000.
    let mut sides = [(); 2].map(|()| BTreeMap::from_iter((1..=90).map(|distance| (distance, 1))));
    harness.respond(200, None, &snapshot(1, &words(&sides)));
    let mut random = Random::new(test_support::seed());
    let mut feeds = Feeds::new();
    for update in 2..500 {
        let mut changes = [BTreeMap::new(), BTreeMap::new()];
        for (levels, changes) in sides.iter_mut().zip(&mut changes) {
            changes
                .extend((0..4).map(|_| (1 + random.number() % 60, random.number() % 2 * update)));
            levels.extend(&*changes);
            levels.retain(|_, quantity| *quantity > 0);
        }
        harness.text(spot(update, update, &words(&changes)));
        for change in harness.out.changes.drain(..) {
            feeds.apply(&change, Stamp(0), |_| {});
        }
        let book = feeds.source(0).unwrap().synced_book().unwrap();
        for (side, levels) in [Side::Buy, Side::Sell].into_iter().zip(&sides) {
            let best = Vec::from_iter(levels.iter().take(PUBLISHED).map(|(distance, quantity)| {
                (price(side, *distance) * UNIT, u128::from(quantity * UNIT))
            }));
            assert_eq!(Vec::from_iter(book.levels(side)), best, "update {update}");
            assert_eq!(book.complete_to(side), Some(best[PUBLISHED - 1].0));
        }
    }
    assert_eq!(harness.requests(), 1);
}

#[test]
fn a_snapshot_has_room_for_the_reserve() {
    for (published, expected) in [(20, 500), (100, 500), (101, 1_000), (1_000, 1_000), (0, 5_000)] {
        assert_eq!(snapshot_levels(published, 1), expected, "{published}");
    }
}

#[test]
fn a_reserve_leaves_the_weight_for_a_reconnect_and_published_levels_need_not() {
    for (published, books, expected) in
        [(20, 59, 500), (20, 60, 100), (20, 100, 100), (200, 40, 500), (1_000, 40, 1_000)]
    {
        assert_eq!(snapshot_levels(published, books), expected, "{books} of {published}");
    }
}

fn snapshot_levels(published: usize, books: usize) -> usize {
    let method = Binance::spot().with_snapshots_for(published, books).snapshot("BTCUSDT");
    let SnapshotMethod::Url { levels_max, .. } = method else { panic!("{method:?}") };
    levels_max
}

fn price(side: Side, distance: u64) -> u64 {
    if side == Side::Buy { 1_000 - distance } else { 1_000 + distance }
}

fn words([bids, asks]: &[BTreeMap<u64, u64>; 2]) -> String {
    let of = |side, levels: &BTreeMap<u64, u64>| {
        let word =
            |(distance, quantity): (&u64, &u64)| format!("{quantity}@{}", price(side, *distance));
        Vec::from_iter(levels.iter().map(word)).join(" ")
    };
    format!("{}/{}", of(Side::Buy, bids), of(Side::Sell, asks))
}
