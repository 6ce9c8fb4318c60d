use std::collections::BTreeMap;

use feed::update::{Change, Detail};
use protocol::{Amount, MILLISECOND_NS, MINUTE_NS, Price, Quantity, Side};

use super::statistics::BODY_SHARES;
use super::walk::STEPS;
use super::*;

const TICK: u64 = 1_000;
const LOT: u64 = 100;
/// The standard deviation of a candle's move, in ticks.
const DEVIATION: i64 = 10_000;

fn listing() -> Listing {
    Listing {
        venue: String::new(),
        market: String::new(),
        symbol: String::new(),
        base: String::new(),
        quote: String::new(),
        multiplier: 1,
        tick: Price(TICK),
        lot: Quantity(LOT),
        notional_min: Amount::ZERO,
        price: Price::ZERO,
        detail: Detail::Trades,
        ticks: Vec::new(),
        candle_ns: MINUTE_NS,
        exchange_info: None,
        contract: Default::default(),
    }
}

fn candle(index: u64, ticks: [u64; 4], (volume, bought): (u64, u64)) -> (Stamp, Candle) {
    let (volume, bought) = (Quantity(volume * LOT).into(), Quantity(bought * LOT).into());
    let until = Stamp((index + 1) * MINUTE_NS - MILLISECOND_NS);
    (
        Stamp(index * MINUTE_NS),
        Candle { prices: ticks.map(|it| Price(it * TICK)), volume, bought, until },
    )
}

/// Candles of a random walk that makes this many moves in each. Every other day is `storm` times as volatile.
fn random_walk(
    seed: u64,
    count: u64,
    moves: i64,
    storm: i64,
) -> impl Iterator<Item = (Stamp, Candle)> {
    let (mut random, mut price) = (Random::lane(seed, 77), 1i64 << 32);
    // The sum of three uniform numbers from -n to n has the standard deviation n.
    let size = (DEVIATION * DEVIATION / moves).isqrt();
    (0..count).map(move |index| {
        let size = if index / 100 % 2 == 0 { size } else { size * storm };
        let (open, mut high, mut low) = (price, price, price);
        for _ in 0..moves {
            price += (0..3).map(|_| random.below(2 * size as u64 + 1) as i64 - size).sum::<i64>();
            (high, low) = (high.max(price), low.min(price));
        }
        candle(index, [open, high, low, price].map(|it| it as u64), (1_000, 500))
    })
}

/// Returns the prices of each update, in ticks.
fn prices(updates: &[MarketUpdate]) -> Vec<Vec<i64>> {
    let price = |change: &Change| match *change {
        Change::Trade { price, .. } | Change::Waypoint { price } => Some((price.0 / TICK) as i64),
        Change::Volume { .. } => None,
        _ => panic!("{change:?}"),
    };
    updates.iter().map(|update| update.changes.iter().filter_map(price).collect()).collect()
}

#[test]
fn the_trades_of_any_candle_add_up_to_it() {
    let (mut paths, mut random) = (CandlePaths::new(1), Random::new(test_support::seed()));
    for index in 0..test_support::short_or_long(2_000, 20_000) {
        let size = random.pick(&[0, 1, 2, 5, 1_000, 1 << 40]);
        let mut ticks = [0; 4].map(|_| 1 + random.between(0, size));
        let (low, high) = (*ticks.iter().min().unwrap(), *ticks.iter().max().unwrap());
        (ticks[1], ticks[2]) = (high, low);
        let volume = random.pick(&[0, 1, 2, 7, 40, 1 << 40]);
        let bought = random.pick(&[0, 1.min(volume), volume / 2, volume]);
        let (time, candle) = candle(index, ticks, (volume, bought));
        let updates = paths.expand(&[listing()], time, &[(0, candle)]).concat();
        assert!(updates.is_sorted_by_key(|it| it.time));
        assert_eq!((updates[0].time, updates[STEPS].time), (time, candle.until));
        let all = prices(&updates).concat();
        assert!(all.iter().all(|it| (low..=high).contains(&(*it as u64))), "{candle:?}");
        let trades: Vec<_> = (updates.iter().flat_map(|it| &it.changes))
            .filter_map(|change| match *change {
                Change::Trade { taker, price, quantity } => Some((price, quantity.0, taker)),
                _ => None,
            })
            .collect();
        let traded = || trades.iter().map(|it| it.0);
        let found = [traded().next(), traded().max(), traded().min(), traded().next_back()];
        assert_eq!(found, candle.prices.map(Some));
        let sum = |side| trades.iter().filter(|it| it.2 == side).map(|it| it.1).sum::<u64>();
        assert_eq!(
            [sum(Side::Buy), sum(Side::Sell)],
            [bought * LOT, (volume - bought) * LOT],
            "{trades:?}"
        );
        assert!(trades.len() <= TRADES_MAX);
        assert!(volume < TRADES_MAX as u64 || trades.iter().all(|it| it.1 > 0), "{trades:?}");
    }
}

#[test]
fn a_huge_volume_is_split_over_more_trades() {
    let (time, candle) = candle(0, [5, 6, 4, 5], (0, 0));
    let volume = Amount(300 * i128::from(Quantity::MAX.0 / LOT * LOT));
    let huge = Candle { volume, bought: Amount(volume.0 / 3), ..candle };
    let mut traded = Amount::ZERO;
    for update in CandlePaths::new(1).expand(&[listing()], time, &[(0, huge)]).concat() {
        for change in update.changes {
            if let Change::Trade { quantity, .. } = change {
                assert!(quantity.is_valid() && quantity.0.is_multiple_of(LOT));
                traded += quantity.into();
            }
        }
    }
    assert_eq!(traded, volume);
}

#[test]
fn the_seed_decides_the_path() {
    let path = |seed| {
        let mut paths = CandlePaths::new(seed);
        let expand = |(time, candle)| paths.expand(&[listing()], time, &[(0, candle)]).concat();
        random_walk(1, 5, 100, 1).flat_map(expand).collect::<Vec<_>>()
    };
    assert_eq!(path(1), path(1));
    assert_ne!(path(1), path(2));
}

#[test]
fn each_roughness_has_the_body_share_of_its_table() {
    let (walks, tolerance) = test_support::short_or_long((5_000, 10), (50_000, 3));
    let shares = BODY_SHARES.map(|(roughness, _)| {
        let shapes =
            (0..walks).map(|seed| Walk::new(Random::new(seed).number(), roughness).shape());
        let (body, range) = shapes.fold((0, 0), |sum, it| (sum.0 + it.body, sum.1 + it.range()));
        (roughness, u128::from(body * 1_000 / range))
    });
    assert!(
        shares.iter().zip(BODY_SHARES).all(|(found, it)| found.1.abs_diff(it.1) <= tolerance),
        "{shares:?}"
    );
}

/// Returns the profit of a position that is closed at the first of two distances, or else at the last price.
fn bracket(path: &[i64], entry: i64, (stop, target): (i64, i64)) -> i64 {
    let hit = path.iter().map(|price| price - entry).find(|it| *it <= -stop || *it >= target);
    hit.unwrap_or(path[path.len() - 1] - entry).clamp(-stop, target)
}

const ENTRY_STEPS: [usize; 5] = [1, 3, 5, 7, 9];

/// Returns the profits of each strategy: for each candle, one for each time of entry.
fn profits(
    seed: u64,
    candles: impl Iterator<Item = (Stamp, Candle)>,
) -> BTreeMap<&'static str, Vec<i64>> {
    let (mut paths, mut profits) = (CandlePaths::new(seed), BTreeMap::<_, Vec<i64>>::new());
    for (time, candle) in candles {
        let steps = prices(&paths.expand(&[listing()], time, &[(0, candle)]).concat());
        let last = |step: usize| steps[step][steps[step].len() - 1];
        for step in ENTRY_STEPS {
            let (price, rest) = (last(step), steps[step + 1..].concat());
            let (moved, held) = (price - last(0), last(STEPS) - price);
            let seen = steps[..=step].concat();
            let middle = (seen.iter().min().unwrap() + seen.iter().max().unwrap()) / 2;
            let mut add = |name, profit| profits.entry(name).or_default().push(profit);
            add("momentum since the open", moved.signum() * held);
            add(
                "momentum of one step",
                (price - last(step - 1)).signum() * (last(step + 1) - price),
            );
            add("buying a deep dip", if moved < -DEVIATION / 2 { held } else { 0 });
            add("buying near the low", if price < middle { held } else { -held });
            add("a narrow bracket", bracket(&rest, price, (DEVIATION / 5, DEVIATION / 5)));
            add("a wide bracket", bracket(&rest, price, (DEVIATION / 2, DEVIATION / 2)));
            add("a bracket of one to two", bracket(&rest, price, (DEVIATION / 2, DEVIATION)));
        }
    }
    profits
}

/// Returns the distance of the mean from 0, in hundredths of its standard error.
fn edge(profits: impl Iterator<Item = i64> + Clone) -> i128 {
    let sum = |power| profits.clone().map(|it| i128::from(it).pow(power)).sum::<i128>();
    100 * sum(1).abs() / sum(2).isqrt()
}

#[test]
fn no_strategy_has_an_edge_on_a_random_walk() {
    let length = test_support::short_or_long(1_000, 5_000);
    for (seed, moves, storm) in [(1, 1_000, 1), (2, 60, 1), (3, 20, 1), (4, 300, 3)] {
        for (name, profits) in profits(seed, random_walk(seed, length, moves, storm)) {
            // A candle of few moves has jumped past a stop that its path fills exactly. That gain cancels out
            // only if the target is as far away as the stop (docs/concepts/fills.md).
            if moves < 1_000 && name.contains("one to two") {
                continue;
            }
            let candles = profits.chunks(ENTRY_STEPS.len());
            let overall = edge(candles.clone().map(|it| it.iter().sum()));
            // There are 125 single times of entry, so chance alone would put one beyond 3 standard errors.
            let each = [0, 1, 2, 3, 4].map(|entry| edge(candles.clone().map(|it| it[entry])));
            assert!(
                overall <= 300 && each.iter().all(|it| *it <= 400),
                "{name}, {moves} moves: {overall}, {each:?}"
            );
        }
    }
}

#[test]
fn the_paths_of_any_related_candles_have_their_four_prices() {
    let pairs = [("BTC", "USDT"), ("ETH", "USDT"), ("ETH", "BTC"), ("BTC", "USDT")];
    let listings =
        pairs.map(|(base, quote)| Listing { base: base.into(), quote: quote.into(), ..listing() });
    let mut random = Random::new(test_support::seed());
    for size in [0, 1, 5, 1_000, 1 << 40] {
        let mut paths = CandlePaths::new(1);
        for index in 0..test_support::short_or_long(10, 60) {
            let common = [0; 4].map(|_| 1 + random.between(0, size));
            let mut candles = Vec::from_iter((0..4).map(|listing| {
                let all = common.map(|it| it + random.between(0, size / 4));
                let ticks =
                    [all[0], *all.iter().max().unwrap(), *all.iter().min().unwrap(), all[3]];
                (listing, candle(index, ticks, (100, 50)).1)
            }));
            candles.retain(|_| random.chance(9, 10));
            for (updates, (_, candle)) in
                paths.expand(&listings, Stamp(index * MINUTE_NS), &candles).iter().zip(&candles)
            {
                let all = prices(updates).concat();
                let found = [all.first(), all.iter().max(), all.iter().min(), all.last()];
                assert_eq!(found.map(|it| Price(*it.unwrap() as u64 * TICK)), candle.prices);
            }
        }
    }
}
