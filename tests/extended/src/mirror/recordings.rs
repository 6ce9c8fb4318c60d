//! Plays real recordings through a mirror. Each test skips the recordings that are missing.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;

use feed::adapter::{Action, Depth, ParsedMessage, Sink};
use feed::session::{SessionOptions, Source};
use feed::update::{Change, Listing, MarketUpdate};
use harness::mirror::comparison::{compare, policies};
use harness::mirror::exchange::Exchange;
use protocol::mirror::{MirrorPolicy, UpdateScope};
use protocol::{Event, FeedEvent, Price, Quantity, Side};
use recordings::Recording;
use recordings::captures::updates::{Kind, replayed_trades};
use recordings::messages::{Player, Recordings};
use test_support::recording;

const BY_LEVEL: [&[&str]; 8] = [
    &["binance-hftbacktest/spot_btcusdt_20240808.gz"],
    &["binance-hftbacktest/usdm_btcusdt_20240808.gz"],
    &["binance-cryptofeed/binance_spot_20210405.all.gz"],
    &["binance-cryptofeed/binance_us_20210405.all.gz"],
    &["binance-cryptofeed/binance_usdm_20210405.all.gz"],
    &[
        "binance-cryptofeed/binance_spot_20210417.ws.gz",
        "binance-cryptofeed/binance_spot_20210417.http.gz",
    ],
    &["bitget-cryptofeed/bitget_spot_v1_20220407.gz"],
    &["bitget-cryptofeed/bitget_mix_v1_20220407_DASHUSDT.gz"],
];
const BY_ORDER: [(Kind, &[&str]); 4] = [
    (Kind::Lobster, &["lobster-nasdaq/LOBSTER_SampleFile_AMZN_2012-06-21_5.zip"]),
    (
        Kind::Lobster,
        &[
            "lobster-nasdaq/AAPL_2012-06-21_first999_message_10.csv.gz",
            "lobster-nasdaq/AAPL_2012-06-21_first999_orderbook_10.csv.gz",
        ],
    ),
    (Kind::Bitstamp, &["bitstamp-l3/bitstamp_btcusd_20150501_part1.log.gz"]),
    (Kind::Mbo, &["cme-mbo/esh4_20231225_part1.csv.gz"]),
];

fn open(
    names: &[&str],
) -> Option<(Vec<PathBuf>, Vec<Listing>, impl Iterator<Item = MarketUpdate> + use<>)> {
    let paths: Vec<_> = names.iter().map(|name| recording(name)).collect::<Option<_>>()?;
    println!("{names:?}");
    let opened = Recording::open(&paths, &recordings::Options::default()).unwrap();
    Some((
        paths,
        opened.listings().to_vec(),
        opened.updates(opened.start()).unwrap().map(Result::unwrap),
    ))
}

/// A hash of the prices and quantities, in units of 10^-20.
fn digest<L: Iterator<Item = (u128, u128)>>(levels: impl Fn(Side) -> L) -> u64 {
    let mut hasher = DefaultHasher::new();
    for &side in Side::ALL {
        let mix = |sum: u128, it: (u128, u128)| {
            (sum.rotate_left(7) ^ it.0).rotate_left(31).wrapping_add(it.1)
        };
        levels(side).fold(0, mix).hash(&mut hasher);
    }
    hasher.finish()
}

/// The feed's own books: symbol, id of the update, digest.
struct Books(Vec<(String, u64, u64)>);

impl Sink for Books {
    fn change(&mut self, _: FeedEvent) {}

    fn action(&mut self, _: Action) {}

    fn applied(&mut self, source: &Source, depth: &Depth, _: &ParsedMessage) {
        let (book, scales) = (source.book(), source.book().scales());
        let [price, quantity] =
            [scales.price, scales.quantity].map(|it| 10u128.pow(20 - u32::from(it)));
        let levels =
            |side| book.levels(side).map(move |it| (u128::from(it.0) * price, it.1 * quantity));
        self.0.push((source.symbol().to_owned(), depth.last, digest(levels)));
    }
}

#[test]
fn the_mirrored_book_is_the_feeds_after_every_update() {
    // The first two have the deepest books, and take the longest.
    let left_out = if test_support::is_soak() { 0 } else { 2 };
    for (paths, listings, steps) in BY_LEVEL.into_iter().skip(left_out).filter_map(open) {
        let (mut books, mut player) = (Books(Vec::new()), Player::new(SessionOptions::replay()));
        let mut recordings = Recordings::open(&paths, None).unwrap();
        while let Some(recorded) = recordings.read_next().unwrap() {
            player.play(&recorded, recordings.connections(), &mut books);
        }
        let steps: Vec<MarketUpdate> = steps.collect();
        for (at, Listing { symbol, lot, multiplier: bundle, .. }) in listings.iter().enumerate() {
            let mut expected = books.0.iter().filter(|it| it.0 == *symbol).map(|it| (it.1, it.2));
            let mut exchange = Exchange::new(MirrorPolicy::CONSERVATIVE, *lot);
            let (price, quantity) =
                (10u128.pow(12) / u128::from(*bundle), 10u128.pow(12) * u128::from(*bundle));
            for step in steps.iter().filter(|step| step.listing == at) {
                let expected = match exchange.follow(step) {
                    // The snapshot includes the updates that were buffered until it arrived.
                    Some((UpdateScope::Whole, _)) => expected.find(|it| it.0 == step.update_id),
                    Some((UpdateScope::Changes, _)) => expected.next(),
                    _ => continue,
                };
                let levels = |side| {
                    exchange
                        .levels(side)
                        .map(|it| (u128::from(it.0.0) * price, it.1.0 as u128 * quantity))
                };
                assert_eq!(
                    Some((step.update_id, digest(levels))),
                    expected,
                    "{symbol} at {}",
                    step.time
                );
                assert_eq!(exchange.rejections(), []);
            }
            assert_eq!(expected.next(), None, "{symbol}");
            exchange.engine.check_invariants();
        }
    }
}

fn trades(
    lot: Quantity,
    steps: impl Iterator<Item = MarketUpdate>,
) -> Vec<(Side, Price, Quantity)> {
    let (mut exchange, mut trades) = (Exchange::new(MirrorPolicy::CONSERVATIVE, lot), Vec::new());
    for step in steps {
        exchange.follow(&step);
        trades.extend(exchange.events.drain(..).filter_map(|event| match event {
            Event::Trade(it) => Some((it.taker_side, it.price, it.quantity)),
            _ => None,
        }));
    }
    exchange.engine.check_invariants();
    assert!(trades.len() > 50);
    trades
}

#[test]
fn order_by_order_the_trades_are_those_of_the_replay() {
    // The first is a whole day, and the second has the same format.
    let left_out = if test_support::is_soak() { 0 } else { 1 };
    for (kind, names) in BY_ORDER.into_iter().skip(left_out) {
        let Some((paths, listings, steps)) = open(names) else { continue };
        assert!(
            trades(listings[0].lot, steps) == replayed_trades(kind, &paths).unwrap(),
            "{names:?}"
        );
    }
}

#[test]
fn level_by_level_the_trades_are_the_sources() {
    let Some((_, listings, steps)) = open(BY_LEVEL[0]) else { return };
    let steps: Vec<MarketUpdate> = steps.collect();
    let reported =
        steps.iter().flat_map(|step| &step.changes).skip_while(|it| **it != Change::Snapshot);
    let reported = reported.filter_map(|change| match *change {
        Change::Trade { taker, price, quantity } => Some((taker, price, quantity)),
        _ => None,
    });
    assert!(reported.eq(trades(listings[0].lot, steps.iter().cloned())));
}

#[test]
fn local_orders_in_real_markets_are_filled_as_the_model_says() {
    for (_, listings, steps) in [BY_LEVEL[0], BY_ORDER[0].1].into_iter().filter_map(open) {
        let length = if test_support::is_soak() { 1_500 } else { 500 };
        let steps = Vec::from_iter(steps.take(length));
        let grid = (listings[0].tick, listings[0].lot);
        for (policy, seed) in policies().into_iter().zip(0..) {
            assert!(compare(MirrorPolicy { depth: 5, ..policy }, grid, &steps, seed) > 0);
        }
    }
}
