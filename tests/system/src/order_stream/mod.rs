//! Tests of the stream `<symbol>@orders` and its snapshot against the engine, without sockets.

mod limits;

use engine::Engine;
use harness::order_stream::Follower;
use marketdata::orders::OrderBooks;
use protocol::{Event, Sequence, Sequenced};
use random_log::{RandomLog, Shape};

#[test]
fn the_book_from_the_messages_equals_the_engines_in_random_markets() {
    let mut counts = std::collections::BTreeMap::<String, u64>::new();
    for seed in (0..6).map(|it| test_support::seed().wrapping_add(it)) {
        println!("seed {seed}");
        let shape = Shape { instruments: 2, accounts: 6, open_orders: 60, ..Shape::default() };
        let (mut log, mut slots) = (RandomLog::pairs_or_stocks(seed, shape), random_log::slots());
        let (mut engine, mut follower) = (Engine::new(), Follower::new());
        for sequence in (1..=4_000).map(Sequence) {
            let ((stamp, command), mut events) = (slots.resolve(&log.next()), Vec::<Event>::new());
            engine.apply_to_vec(&Sequenced { sequence, stamp, command: &command }, &mut events);
            events.iter().for_each(|event| log.observe(event));
            follower.follow(&engine, &events);
            // The subscribers do not notice that the books are saved and loaded.
            if sequence.0.is_multiple_of(97) {
                let books = follower.gateway.views.order_books.as_mut().unwrap();
                *books = OrderBooks::load(&books.save()).unwrap();
            }
        }
        follower
            .counts
            .into_iter()
            .for_each(|(kind, count)| *counts.entry(kind).or_default() += count);
    }
    println!("{counts:?}");
    for kind in ["ADDED", "NEW_ID", "EXECUTED", "REDUCED", "DELETED", "AUCTION_TRADE"] {
        assert!(counts.get(kind).is_some_and(|count| *count > 0), "no {kind} in {counts:?}");
    }
}
