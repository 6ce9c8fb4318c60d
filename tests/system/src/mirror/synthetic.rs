//! Synthetic books, and stops that a source's trades trigger. A synthetic book is compared with a mirror that
//! has the same levels as real orders.

use feed::update::{Change, MarketUpdate};
use protocol::mirror::MirrorPolicy;
use protocol::random::Random;
use protocol::synthetic::BookShape;
use protocol::{AccountId, Event, InstrumentId, Price, Quantity, SCALE, Side, Stamp};

use super::exchange::Exchange;

const ALICE: AccountId = AccountId(2);
/// The book is 2 wide at a price of 1000. Its levels are 1, 2, 3 … apart, and have 10, 40, 90 ….
pub(super) const PLAYS: &str = "mirror XY plays spread 0.002 slippage 0.001 depth 10";

fn exchange() -> Exchange {
    let mut exchange = Exchange::new(MirrorPolicy::CONSERVATIVE, Quantity(SCALE));
    exchange.send("instrument XY X/Y price 1../1 lot 1../1");
    assert_eq!(exchange.rejections(), []);
    exchange
}

/// Runs lines in a candle that opens at 1000. Those that begin with `jumps` or `moves` are points of the source.
fn after(lines: &[&str]) -> Exchange {
    let mut exchange = exchange();
    for line in ["jumps traded buy 1 @ 1000 moves buy 9999 @ 1000"].iter().chain(lines) {
        let is_source = line.starts_with("jumps") || line.starts_with("moves");
        exchange.send(&if is_source { format!("{PLAYS} {line}") } else { (*line).to_owned() });
        exchange.restart();
        exchange.engine.check_invariants();
    }
    exchange
}

/// Describes what has happened to the local orders: fills, closings and rejections.
fn outcome(exchange: &Exchange) -> String {
    let word = |event: &Event| match event {
        Event::OrderFilled(it) if it.account == ALICE => {
            Some(format!("{}@{}", it.quantity, it.price))
        }
        Event::OrderClosed(it) if it.account == ALICE => Some(it.status.to_string()),
        Event::CommandRefused(it) => Some(it.reason.to_string()),
        _ => None,
    };
    exchange.events.iter().filter_map(word).collect::<Vec<_>>().join(" ").replace(".00000000", "")
}

fn fills(lines: &[&str]) -> String {
    outcome(&after(lines))
}

fn public_levels(exchange: &Exchange) -> Vec<(Price, i128)> {
    let book = exchange.engine.order_book(InstrumentId(1)).unwrap();
    Side::ALL
        .iter()
        .flat_map(|side| book.public_levels(*side))
        .map(|it| (it.price, it.quantity.0))
        .collect()
}

#[test]
fn a_stop_meets_the_book_at_its_price_or_after_the_gap() {
    let stop = "alice stop_loss sell 5 stop 990";
    assert_eq!(fills(&[stop, "moves traded sell 9 @ 900"]), "5@989");
    assert_eq!(fills(&[stop, "moves sell 0 @ 900 moves traded buy 9 @ 1000"]), "5@989");
    assert_eq!(fills(&[stop, "jumps traded sell 9 @ 900"]), "5@899");
    assert_eq!(fills(&[stop, "moves traded sell 9 @ 991"]), "");
    assert_eq!(
        fills(&["alice stop_loss buy 12 stop 1010", "moves traded buy 9 @ 1100"]),
        "10@1011 2@1013"
    );
    assert_eq!(
        fills(&["alice stop_loss_limit sell 5 @ 980 stop 990", "jumps traded sell 9 @ 900"]),
        ""
    );
}

#[test]
fn a_stop_waits_for_the_other_trades_of_the_same_time() {
    let (stop, first) = ("alice stop_loss sell 5 stop 990", "jumps traded sell 1 @ 990 time 5");
    assert_eq!(fills(&[stop, &format!("{first} jumps traded sell 1 @ 950 time 5")]), "5@949");
    assert_eq!(
        fills(&[stop, &format!("{first} ..."), "jumps traded sell 1 @ 950 time 5"]),
        "5@949"
    );
    assert_eq!(fills(&[stop, &format!("{first} jumps traded sell 1 @ 950 time 6")]), "5@989");
}

#[test]
fn a_trailing_stop_follows_the_path_between_trades() {
    let path = "moves buy 0 @ 1100 moves traded sell 9 @ 1000";
    // It triggers at 1089, and meets the book halfway from there to the end of the move.
    assert_eq!(fills(&["alice stop_loss sell 5 trailing=100", path]), "5@1043");
}

#[test]
fn a_limit_order_is_filled_only_when_the_price_passes_it() {
    let bid = "alice buy 100 @ 990";
    assert_eq!(fills(&[bid, "moves traded sell 500 @ 990"]), "");
    assert_eq!(fills(&[bid, "moves traded sell 500 @ 989"]), "100@990");
    // The trade gives all but a lot, and then come the offers that cross the order.
    assert_eq!(fills(&[bid, "moves traded sell 5 @ 988"]), "4@990 10@990 40@990");
}

#[test]
fn resting_orders_together_get_no_more_than_the_volume_of_a_trade_or_a_candle() {
    let (bid, ask, volume) = ("alice buy 20 @ 990", "alice sell 20 @ 1010", "moves buy 25 @ 1000");
    assert_eq!(fills(&[bid, "jumps traded sell 5 @ 900"]), "4@990 1@990");
    let path = ["moves sell 0 @ 900", "moves buy 0 @ 1100", "moves traded buy 9 @ 1200"];
    assert_eq!(fills(&[&[bid, ask, volume], &path[..]].concat()), "10@990 10@990 5@1010");
    assert_eq!(fills(&[bid, "jumps traded buy 0 @ 1000", "moves traded sell 0 @ 900"]), "");
}

#[test]
fn orders_act_in_the_order_of_their_prices() {
    let lines =
        ["alice buy 3 @ 980", "alice stop_loss sell 2 stop 990", "alice stop_loss sell 1 stop 970"];
    assert_eq!(fills(&[&lines[..], &["moves traded sell 50 @ 900"]].concat()), "2@989 3@980 1@969");
}

#[test]
fn what_was_taken_returns_as_the_source_trades() {
    let (buy, more) = ("alice market buy 12", "alice market buy 1");
    assert_eq!(fills(&[buy, more]), "10@1001 2@1002 1@1002");
    assert_eq!(fills(&[buy, "jumps traded buy 2 @ 1000", more]), "10@1001 2@1002 1@1002");
    assert_eq!(fills(&[buy, "jumps traded buy 3 @ 1000", more]), "10@1001 2@1002 1@1001");
}

#[test]
fn nothing_trades_in_a_halt_and_the_price_is_current_after_it() {
    let halted = ["alice buy 1 @ 990", "status XY HALT", "jumps traded sell 9 @ 900"];
    assert_eq!(fills(&halted), "");
    let resumed = [&halted[..], &["status XY TRADING", "alice market sell 2 stp=none"]].concat();
    assert_eq!(fills(&resumed), "1@990 1@990 1@899");
}

#[test]
fn an_auction_meets_the_shown_book_and_leaves_it_uncrossed() {
    for (begin, end) in [("OPENING_AUCTION", "TRADING"), ("CLOSING_AUCTION", "CLOSED")] {
        let begin = format!("status XY {begin}");
        let end = format!("status XY {end}");
        // The book offers 10 at 1001 and 40 at 1002, and bids 10 at 999.
        for (order, expected) in
            [("alice buy 12 @ 1050", "10@1002 2@1002"), ("alice sell 5 @ 900", "5@999")]
        {
            let exchange = after(&[&begin, order, "tick", &end]);
            assert_eq!(outcome(&exchange), expected, "{order}");
            let book = exchange.engine.order_book(InstrumentId(1)).unwrap();
            let best = |side| book.public_levels(side).next().unwrap().price;
            assert!(best(Side::Buy) < best(Side::Sell), "{order}");
        }
    }
}

#[test]
fn a_withdrawal_or_a_real_book_removes_the_synthetic_one() {
    assert_eq!(public_levels(&after(&[])).len(), 40);
    assert_eq!(public_levels(&after(&["mirror XY ended over"])).len(), 40);
    assert_eq!(public_levels(&after(&["mirror XY lost gap"])), []);
    let real = "mirror XY whole buy 1 @ 5";
    assert_eq!(public_levels(&after(&[real])).len(), 1);
    assert_eq!(public_levels(&after(&[real, "jumps traded buy 1 @ 1000"])).len(), 40);
}

#[test]
fn skipped_ids_are_not_given_to_trades() {
    let exchange = after(&["mirror XY skips 100", "jumps traded buy 1 @ 1000"]);
    let traded = exchange
        .events
        .iter()
        .filter_map(|it| if let Event::SourceTraded(it) = it { Some(it) } else { None });
    let ids: Vec<_> =
        traded.flat_map(|it| it.each()).map(|it| (it.1.trade.0, it.1.aggregate.0)).collect();
    assert_eq!(ids, [(1, 1), (102, 102)]);
}

pub(super) fn random_order(random: &mut Random) -> String {
    let (side, price) = (random.pick(&["buy", "sell"]), random.between(960, 1_040));
    let size = random.pick(&[5, 60, 3_000]);
    let quantity = random.between(1, size);
    match random.below(9) {
        0 => format!("alice market {side} {quantity}"),
        1 => format!("alice market {side} quote {}", quantity * 1_000),
        2 => format!("alice {side} {quantity} @ {price} fok"),
        3 => format!("alice {side} {quantity} @ {price} ioc"),
        4 => format!("alice limit_maker {side} {quantity} @ {price}"),
        5 => format!("alice {side} {quantity} peg=market"),
        6 => "alice cancel all".to_owned(),
        _ => format!("alice {side} {quantity} @ {price}"),
    }
}

#[test]
fn orders_meet_a_synthetic_book_as_they_meet_real_orders() {
    let shape = BookShape { spread: 200_000, slippage: 100_000, depth: Quantity(10 * SCALE) };
    let book = shape.around((Price(1_000 * SCALE), Side::Buy), SCALE, SCALE);
    let level = |side| {
        book.levels(side).map(move |(price, quantity)| Change::Level { side, price, quantity })
    };
    let changes =
        [Change::Snapshot].into_iter().chain(level(Side::Buy)).chain(level(Side::Sell)).collect();
    let snapshot = MarketUpdate { changes, ..MarketUpdate::default() };
    let mut filled = 0;
    for seed in 0..200 {
        let (mut synthetic, mut real, mut random) = (after(&[]), exchange(), Random::new(seed));
        real.follow(&snapshot);
        for _ in 0..12 {
            // Orders at the price of a level are left out: a synthetic level has no place in the queue.
            let line = random_order(&mut random);
            let is_at_level =
                |it: (Price, Quantity)| line.contains(&format!("@ {}", it.0.0 / SCALE));
            if !line.ends_with(['k', 'c'])
                && Side::ALL.iter().any(|side| book.levels(*side).any(is_at_level))
            {
                continue;
            }
            [&mut synthetic, &mut real].into_iter().for_each(|it| it.send(&line));
            assert_eq!(outcome(&synthetic), outcome(&real), "seed {seed}: {line}");
            assert_eq!(public_levels(&synthetic), public_levels(&real), "seed {seed}: {line}");
            synthetic.engine.check_invariants();
        }
        filled += outcome(&real).matches('@').count();
    }
    assert!(filled > 1_000, "{filled}");
}

/// Plays updates of a source with a book, after a snapshot with bids at 100, 99 and 98 and an ask at 101.
fn on_a_recorded_book(order: &str, updates: &[&[Change]]) -> Exchange {
    let bids = [100, 99, 98].map(|price| level(Side::Buy, price, 10));
    let snapshot = [&[Change::Snapshot, level(Side::Sell, 101, 10)][..], &bids].concat();
    let mut exchange = exchange();
    for (changes, at) in [&snapshot[..], &[trade(Side::Buy, 101)]].iter().chain(updates).zip(0..) {
        if at == 2 {
            exchange.send(order);
        }
        exchange.follow(&MarketUpdate {
            time: Stamp(at),
            changes: changes.to_vec(),
            ..MarketUpdate::default()
        });
    }
    exchange
}

fn level(side: Side, price: u64, quantity: u64) -> Change {
    Change::Level { side, price: Price(price * SCALE), quantity: Quantity(quantity * SCALE) }
}

fn trade(taker: Side, price: u64) -> Change {
    Change::Trade { taker, price: Price(price * SCALE), quantity: Quantity(SCALE) }
}

#[test]
fn a_stop_does_not_get_levels_that_a_trade_has_passed() {
    let stop = "alice stop_loss sell 2 stop 99";
    assert_eq!(outcome(&on_a_recorded_book(stop, &[&[trade(Side::Sell, 99)]])), "2@99");
    assert_eq!(outcome(&on_a_recorded_book(stop, &[&[trade(Side::Buy, 99)]])), "2@98");
    assert_eq!(
        outcome(&on_a_recorded_book(stop, &[&[trade(Side::Sell, 99), trade(Side::Sell, 98)]])),
        "2@98"
    );
    // The trades pass all known levels.
    assert_eq!(
        outcome(&on_a_recorded_book(stop, &[&[trade(Side::Sell, 95), trade(Side::Sell, 90)]])),
        "2@90"
    );
}

#[test]
fn the_next_update_of_the_book_restores_what_it_does_not_remove() {
    let updates: [&[Change]; 2] = [&[trade(Side::Sell, 90)], &[level(Side::Buy, 100, 0)]];
    let prices = |updates| {
        let levels = public_levels(&on_a_recorded_book("tick", updates));
        levels.iter().map(|it| it.0.0 / SCALE).collect::<Vec<_>>()
    };
    assert_eq!(prices(&updates[..1]), [90, 101]);
    assert_eq!(prices(&updates), [99, 98, 101]);
}
