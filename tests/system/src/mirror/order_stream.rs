//! The books from the stream `@orders` and from ITCH equal the engine's in mirrors and on synthetic books.

use harness::mirror::comparison::policies;
use harness::order_stream::Follower;
use protocol::mirror::MirrorPolicy;
use protocol::random::Random;
use protocol::{Quantity, SCALE};

use super::exchange::Exchange;
use super::policies::random_steps;
use super::synthetic::{PLAYS, random_order};

#[track_caller]
fn assert_seen(exchange: &Exchange, kinds: &[&str]) {
    let counts = &exchange.follower.as_ref().unwrap().counts;
    assert!(kinds.iter().all(|kind| counts.get(*kind).is_some_and(|it| *it > 0)), "{counts:?}");
    let itch = &exchange.itch;
    assert!(
        itch.left_out == 0 && itch.exact_books > 0 && itch.counts.contains_key(&'P'),
        "{:?}",
        itch.counts
    );
}

#[test]
fn the_stream_follows_a_mirror_under_every_policy() {
    for (policy, seed) in policies().into_iter().zip(0..).step_by(test_support::short_or_long(5, 1))
    {
        println!("seed {seed}, {policy:?}");
        let mut exchange = Exchange::followed_by(Some(Follower::new()), policy, Quantity(SCALE));
        let (mut random, mut middle) = (Random::new(seed), 100);
        for step in &random_steps(seed)[..400] {
            exchange.follow(step);
            let best = exchange.levels(protocol::Side::Buy).next();
            middle = best.map_or(middle, |it| it.0.0 / SCALE);
            let (side, price) = (random.pick(&["buy", "sell"]), middle + random.below(5) - 2);
            match random.below(24) {
                0 => exchange.send("alice cancel all"),
                1 => exchange.send(&format!("alice {side} 30 @ {price} iceberg=4")),
                2..6 => exchange.send(&format!("alice {side} {} @ {price}", random.between(1, 30))),
                _ => {}
            }
        }
        assert_seen(&exchange, &["ADDED", "EXECUTED", "DELETED", "TRADE"]);
    }
}

#[test]
fn the_stream_follows_a_synthetic_book() {
    for seed in 0..4 {
        println!("seed {seed}");
        let (policy, mut random) = (MirrorPolicy::CONSERVATIVE, Random::new(seed));
        let mut exchange = Exchange::followed_by(Some(Follower::new()), policy, Quantity(SCALE));
        exchange.send("instrument XY X/Y price 1../1 lot 1../1");
        for _ in 0..300 {
            let (side, price) = (random.pick(&["buy", "sell"]), random.between(980, 1_020));
            let line = match random.below(40) {
                0 => "mirror XY lost gap".to_owned(),
                1 => "status XY OPENING_AUCTION".to_owned(),
                2 => "status XY HALT".to_owned(),
                3..8 => "status XY TRADING".to_owned(),
                8..10 => format!("alice stop_loss {side} 5 stop {price}"),
                10..12 => format!("alice {side} 30 @ {price} iceberg=4"),
                12..22 => {
                    let (how, quantity) = (random.pick(&["jumps", "moves"]), random.between(1, 50));
                    format!("{PLAYS} {how} traded {side} {quantity} @ {price}")
                }
                _ => random_order(&mut random),
            };
            exchange.send(&line);
        }
        assert_seen(&exchange, &["ADDED", "NEW_ID", "EXECUTED", "DELETED", "TRADE"]);
    }
}
