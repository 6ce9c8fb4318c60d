//! Tests local orders in a mirrored book under every policy. After each command the fills, the books and the
//! ledger of market impact must equal the model's.

use std::collections::BTreeMap;

use ::feed::update::{Change, MarketUpdate};
use harness::mirror::comparison::{compare, policies};
use protocol::mirror::*;
use protocol::random::Random;
use protocol::*;

/// A market of a few levels around a drifting price. The source is lost from time to time.
pub(super) fn random_steps(seed: u64) -> Vec<MarketUpdate> {
    let (mut random, mut middle, mut is_lost) = (Random::lane(seed, 1), 100u64, true);
    let level = |side, price: u64, quantity: u64| Change::Level {
        side,
        price: Price(price * SCALE),
        quantity: Quantity(quantity * SCALE),
    };
    let step = |count: u64| {
        let side = random.pick(Side::ALL);
        let away = |side, by: u64| if side == Side::Buy { middle - by } else { middle + by };
        let changes = match random.below(100) {
            draw if std::mem::take(&mut is_lost) || draw == 0 => {
                let levels = Side::ALL.iter().flat_map(|&it| (1..5u64).map(move |by| (it, by)));
                let levels = levels.map(|(it, by)| level(it, away(it, by), random.below(40)));
                [Change::Snapshot].into_iter().chain(levels).collect()
            }
            1 => {
                is_lost = true;
                vec![Change::Lost { reason: "gap".to_owned() }]
            }
            2..8 => {
                let next = away(side, 1);
                let before = std::mem::replace(&mut middle, next);
                vec![level(side.opposite(), before, random.below(40)), level(side, next, 0)]
            }
            8..35 => {
                let price = Price(away(side, random.pick(&[0, 1, 1, 1, 1, 2])) * SCALE);
                let quantity = Quantity(random.between(1, 12) * SCALE);
                vec![Change::Trade { taker: side.opposite(), price, quantity }]
            }
            _ => vec![level(side, away(side, random.pick(&[1, 1, 1, 2, 3])), random.below(40))],
        };
        MarketUpdate {
            time: Stamp(count * 30 * MILLISECOND_NS),
            changes,
            ..MarketUpdate::default()
        }
    };
    (1..1_000).map(step).collect()
}

#[test]
fn every_policy_does_what_the_model_does_and_none_does_what_another_does() {
    let seeds = if test_support::is_soak() { 8 } else { 4 };
    let markets: Vec<_> = (0..seeds).map(|seed| (seed, random_steps(seed))).collect();
    // Only all markets together tell each policy from the others.
    let is_long = test_support::is_long();
    let markets = if is_long { &markets[..] } else { &markets[3..] };
    let mut outcomes = BTreeMap::new();
    for policy in policies() {
        let run = |(seed, steps): &(u64, Vec<MarketUpdate>)| {
            let policy = MirrorPolicy { depth: [0, 0, 0, 2][*seed as usize % 4], ..policy };
            compare(policy, (Price(SCALE), Quantity(SCALE)), steps, *seed)
        };
        let filled: Vec<u64> = markets.iter().map(run).collect();
        let same = outcomes.insert(filled, policy);
        assert!(same.is_none() || !is_long, "{policy:?} does what {same:?} does");
    }
}
