//! The fill rules of docs/concepts/fills.md for candles, at any tick, spread and price.

use std::fmt::Write;

use ::feed::update::{Change, MarketUpdate};
use ::recordings::{Options, Recording};
use protocol::mirror::MirrorPolicy;
use protocol::random::Random;
use protocol::synthetic::{BookShape, PlayTrades, SourcePoint};
use protocol::{AccountId, Event, MINUTE_NS, Price, Quantity, SCALE, Side};

use super::exchange::{Exchange, INSTRUMENT};

const ALICE: AccountId = AccountId(2);
const START_MS: u64 = 1_709_251_200_000;
const CANDLES: usize = 40;

/// Prices are numbers of ticks.
struct Candle {
    open: u64,
    high: u64,
    low: u64,
    close: u64,
}

struct Market {
    tick: u64,
    shape: BookShape,
    /// An order of this quantity is small, but is worth something.
    quantity: u64,
    candles: Vec<Candle>,
}

impl Market {
    /// With `range` 1, the price has only two values.
    fn random(random: &mut Random, range: u64) -> Market {
        let base = random.pick(&[20, 87, 5_000, 6_000_000]);
        let mut close = base;
        let candle = |_| {
            let open = close;
            let [first, second, last] = [(); 3].map(|()| base + random.between(0, range));
            close = last;
            let all = [open, first, second, close];
            Candle {
                open,
                high: all.into_iter().fold(0, u64::max),
                low: all.into_iter().fold(open, u64::min),
                close,
            }
        };
        let candles = (0..CANDLES).map(candle).collect();
        let spread = random.pick(&[0, 20_000, 100_000, 3_000_000]);
        Market {
            tick: random.pick(&[1, 100, 100_000, 1_000_000]),
            shape: BookShape { spread, slippage: 10_000, depth: Quantity(10_000 * SCALE) },
            quantity: 100,
            candles,
        }
    }

    /// The updates of each candle, as a recording generates them.
    fn paths(&self) -> Vec<Vec<MarketUpdate>> {
        let mut text = "time,open,high,low,close,volume\n".to_owned();
        for (minute, Candle { open, high, low, close }) in (0..).zip(&self.candles) {
            let prices = [open, high, low, close].map(|ticks| Price(ticks * self.tick).to_string());
            writeln!(text, "{},{},9000000", START_MS + minute * 60_000, prices.join(",")).unwrap();
        }
        // With this many prices, the reader finds the tick.
        for minute in CANDLES as u64..300 {
            let price = Price((7 + minute % 2) * self.tick);
            writeln!(text, "{},{price},{price},{price},{price},1", START_MS + minute * 60_000)
                .unwrap();
        }
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("XYUSDT_1m.csv");
        std::fs::write(&file, text).unwrap();
        let recording = Recording::open(&[file], &Options::default()).unwrap();
        assert_eq!(recording.listings()[0].tick.0, self.tick);
        let updates = recording.updates(recording.start()).unwrap().map(Result::unwrap);
        let minute = |update: &MarketUpdate| (update.time.0 - recording.start().0) / MINUTE_NS;
        let updates = Vec::from_iter(updates.take_while(|update| minute(update) < CANDLES as u64));
        updates.chunk_by(|one, next| minute(one) == minute(next)).map(<[_]>::to_vec).collect()
    }

    fn exchange(&self) -> Exchange {
        let mut exchange = Exchange::new(MirrorPolicy::CONSERVATIVE, Quantity(SCALE));
        let tick = Price(self.tick);
        exchange.send(&format!("instrument XY X/Y price {tick}../{tick} lot 1../1"));
        assert_eq!(exchange.rejections(), []);
        exchange
    }

    fn play(&self, exchange: &mut Exchange, update: &MarketUpdate) {
        let mut points = Vec::new();
        for change in &update.changes {
            let is_continuous = !points.is_empty();
            let point = SourcePoint { stamp: update.time, is_continuous, ..SourcePoint::NONE };
            points.extend(match *change {
                Change::Trade { taker, price, quantity } => {
                    Some(SourcePoint { taker, price, quantity, is_trade: true, ..point })
                }
                Change::Waypoint { price } => {
                    Some(SourcePoint { price, is_continuous: true, ..point })
                }
                Change::Volume { quantity } => points
                    .last()
                    .map(|last: &SourcePoint| SourcePoint { price: last.price, quantity, ..point }),
                _ => None,
            });
        }
        exchange.now = update.time;
        PlayTrades::parts(INSTRUMENT, self.shape, &points)
            .for_each(|part| exchange.apply(part.into()));
    }

    /// Takes the events, and returns the prices of the fills among them in ticks.
    fn fills(&self, exchange: &mut Exchange) -> Vec<u64> {
        let price = |event| match event {
            Event::OrderFilled(fill) if fill.account == ALICE => Some(fill.price.0 / self.tick),
            _ => None,
        };
        exchange.events.drain(..).filter_map(price).collect()
    }
}

fn word(side: Side) -> String {
    side.as_str().to_lowercase()
}

fn seeds() -> u64 {
    test_support::short_or_long(12, 60)
}

#[test]
fn a_limit_order_is_filled_at_its_price_if_and_only_if_the_candle_passes_it() {
    let mut touched = 0;
    let mut passed = 0;
    for seed in 0..seeds() {
        let mut random = Random::new(seed);
        let range = random.pick(&[1, 2, 5]);
        let market = Market::random(&mut random, range);
        let mut exchange = market.exchange();
        for (candle, path) in market.candles.iter().zip(market.paths()) {
            market.play(&mut exchange, &path[0]);
            let side = random.pick(Side::ALL);
            let limit = match side {
                Side::Buy => candle.open - random.between(0, range),
                Side::Sell => candle.open + random.between(0, range),
            };
            let price = Price(limit * market.tick);
            exchange.send(&format!(
                "alice limit_maker {} {} @ {price}",
                word(side),
                market.quantity
            ));
            let rests = exchange.rejections().is_empty();
            path[1..].iter().for_each(|update| market.play(&mut exchange, update));
            let is_passed =
                if side == Side::Buy { candle.low < limit } else { candle.high > limit };
            let mut fills = market.fills(&mut exchange);
            fills.dedup();
            let expected = Vec::from_iter((rests && is_passed).then_some(limit));
            assert_eq!(
                fills, expected,
                "seed {seed}: {side} at {limit}, from {} to {}",
                candle.low, candle.high
            );
            passed += u32::from(rests && is_passed);
            touched += u32::from(rests && !is_passed && [candle.low, candle.high].contains(&limit));
            exchange.send("alice cancel all");
            exchange.events.clear();
        }
    }
    assert!(u64::from(touched.min(passed)) > 5 * seeds(), "{touched} touched, {passed} passed");
}

#[test]
fn between_two_prices_a_market_order_never_gets_the_better_one() {
    for seed in 0..seeds() {
        let mut random = Random::new(seed);
        let market = Market::random(&mut random, 1);
        let bid = market.candles[0].open;
        let mut exchange = market.exchange();
        let mut has_moved = false;
        for (candle, path) in market.candles.iter().zip(market.paths()) {
            for update in &path {
                market.play(&mut exchange, update);
                let side = random.pick(Side::ALL);
                exchange.send(&format!("alice market {} {}", word(side), market.quantity));
                let fills = market.fills(&mut exchange);
                let is_real =
                    |price: &u64| if side == Side::Buy { *price > bid } else { *price <= bid };
                assert!(
                    !has_moved || !fills.is_empty() && fills.iter().all(is_real),
                    "seed {seed}: {side} at {fills:?}"
                );
            }
            has_moved |= candle.high > candle.low;
        }
    }
}

#[test]
fn a_stop_is_triggered_within_the_candle_and_gets_no_better_than_its_price() {
    let mut triggered = 0;
    for seed in 0..seeds() {
        let mut random = Random::new(seed);
        let market = Market::random(&mut random, 5);
        let mut exchange = market.exchange();
        for (candle, path) in market.candles.iter().zip(market.paths()) {
            market.play(&mut exchange, &path[0]);
            let stop = candle.open - random.between(1, 4);
            exchange.send(&format!(
                "alice stop_loss sell {} stop {}",
                market.quantity,
                Price(stop * market.tick)
            ));
            assert_eq!(exchange.rejections(), []);
            path[1..].iter().for_each(|update| market.play(&mut exchange, update));
            let fills = market.fills(&mut exchange);
            assert_eq!(!fills.is_empty(), candle.low <= stop, "seed {seed}");
            assert!(fills.iter().all(|price| *price <= stop), "seed {seed}: {fills:?} for {stop}");
            triggered += fills.len();
            exchange.send("alice cancel all");
            exchange.events.clear();
        }
    }
    assert!(triggered as u64 > 5 * seeds(), "{triggered}");
}
