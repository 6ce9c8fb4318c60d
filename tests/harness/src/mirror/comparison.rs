//! Trades in a mirrored book, and compares the result with the model after each command.

use std::collections::BTreeMap;

use ::feed::update::{Change, MarketUpdate};
use protocol::mirror::*;
use protocol::random::Random;
use protocol::*;

use super::exchange::{Exchange, MIRROR};
use super::model::Model;

pub fn policies() -> Vec<MirrorPolicy> {
    let mut all = Vec::new();
    for &impact in ImpactPolicy::ALL {
        for &queue in QueuePolicy::ALL {
            let policy =
                MirrorPolicy { impact, impact_ms: 700, queue, ..MirrorPolicy::CONSERVATIVE };
            all.extend(
                CrossingPolicy::ALL.iter().map(|&crossing| MirrorPolicy { crossing, ..policy }),
            );
        }
    }
    all
}

/// Applies the updates while a local trader joins, improves and takes the best prices. Returns the filled
/// quantity of the trader's resting orders.
pub fn compare(
    policy: MirrorPolicy,
    (tick, lot): (Price, Quantity),
    steps: &[MarketUpdate],
    seed: u64,
) -> u64 {
    println!("seed {seed}, {policy:?}");
    let (book, source, fills) = Default::default();
    let model = Model { policy, lot: lot.0, now: 0, is_trusted: false, book, source, fills };
    let exchange = Exchange::new(policy, lot);
    let mut pair = Pair { exchange, model, ids: Vec::new(), filled_as_maker: 0 };
    let mut random = Random::new(seed);
    for step in steps {
        (pair.exchange.now, pair.model.now) = (step.time, step.time.0);
        if random.chance(1, 4) {
            pair.exchange.send("tick");
            pair.model.tick();
        }
        match (pair.exchange.follow(step), step.changes.first()) {
            (Some((scope, changes)), _) => pair.model.update(scope, &changes),
            (None, Some(Change::Lost { .. })) => pair.model.withdraw(),
            (None, _) => {}
        }
        pair.check(step);
        if random.chance(1, 6) {
            pair.act(tick, &mut random);
            pair.check(step);
        }
        if random.chance(1, 100) {
            pair.exchange.restart();
        }
    }
    pair.filled_as_maker
}

struct Pair {
    exchange: Exchange,
    model: Model,
    /// The ids of the local orders, which are numbered from 0.
    ids: Vec<OrderId>,
    filled_as_maker: u64,
}

impl Pair {
    fn act(&mut self, tick: Price, random: &mut Random) {
        let open = self.model.book.iter().filter(|it| it.quantity > 0);
        let open: Vec<u64> = open.filter_map(|it| it.name).collect();
        if open.len() > 5 {
            let name = random.pick(&open);
            self.model.book.retain(|it| it.name != Some(name));
            return self.exchange.send(&format!("alice cancel #{}", self.ids[name as usize]));
        }
        let (side, lot) = (random.pick(Side::ALL), self.model.lot);
        let best = self.exchange.levels(random.pick(&[side, side, side.opposite()])).next();
        let Some((best, there)) = best.filter(|_| self.model.is_trusted) else { return };
        let price = Price(random.pick(&[best.0, best.0, best.0 - tick.0, best.0 + tick.0]));
        let quantity = Quantity(lot * (1 + random.below(there.0 as u64 / lot * 3 / 2)));
        self.model.place(self.ids.len() as u64, side, price, quantity.0);
        self.exchange.send(&format!("alice {} {quantity} @ {price}", side.as_str().to_lowercase()));
    }

    fn check(&mut self, step: &MarketUpdate) {
        let mut fills = Vec::new();
        for event in self.exchange.events.drain(..) {
            match event {
                Event::OrderAccepted(it) if it.request.account != MIRROR => self.ids.push(it.order),
                Event::OrderFilled(it) if it.account != MIRROR => {
                    let name = self.ids.binary_search(&it.order).unwrap() as u64;
                    fills.push(((name, it.price), it.quantity.0));
                    self.filled_as_maker += it.quantity.0 * u64::from(it.is_maker);
                }
                Event::CommandRefused(it) => panic!("{it:?} at {step:?}"),
                _ => {}
            }
        }
        let expected = self.model.fills.drain(..).map(|it| ((it.0, it.1), it.2));
        assert_eq!(sums(fills), sums(expected), "fills at {step:?}");
        for &side in Side::ALL {
            let levels = self.exchange.levels(side).map(|it| (it.0, it.1.0 as u64));
            let resting = self.model.book.iter().filter(|it| it.key.0 == side);
            assert_eq!(sums(levels), sums(resting.map(|it| (it.key.1, it.quantity))), "{step:?}");
        }
        let taken = self.exchange.taken.iter().map(|(key, taken)| (*key, taken.0));
        let expected = self.model.source.iter().map(|(key, known)| (*key, known.taken));
        assert_eq!(sums(taken), sums(expected), "the ledger at {step:?}");
    }
}

fn sums<K: Ord>(all: impl IntoIterator<Item = (K, u64)>) -> BTreeMap<K, u64> {
    let mut sums = BTreeMap::new();
    all.into_iter().filter(|it| it.1 > 0).for_each(|it| *sums.entry(it.0).or_default() += it.1);
    sums
}
