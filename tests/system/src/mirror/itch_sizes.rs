//! Numbers that do not fit into ITCH's 32 bits, and changes of a symbol's scale. The exchange compares the
//! ITCH book with the engine's after each command.

use harness::order_stream::Follower;
use protocol::mirror::MirrorPolicy;
use protocol::random::Random;
use protocol::{Quantity, SCALE, Side};

use super::exchange::Exchange;

fn after(lines: &[&str]) -> Exchange {
    let mut exchange =
        Exchange::followed_by(Some(Follower::new()), MirrorPolicy::CONSERVATIVE, Quantity(SCALE));
    ["status XY TRADING"].iter().chain(lines).for_each(|line| exchange.send(line));
    assert_eq!(exchange.rejections(), []);
    exchange
}

fn asks(exchange: &Exchange) -> Vec<(u32, u32)> {
    exchange.itch.book.orders(1, Side::Sell).map(|it| (it.price, it.shares)).collect()
}

#[test]
fn a_large_order_is_several_in_a_row_that_trade_from_the_front_and_shrink_from_the_back() {
    let lines = [
        "alice sell 10000000000 @ 2",
        "alice sell 7 @ 2",
        "alice buy 4294967300 @ 2",
        "alice amend #1 to 8000000000",
    ];
    let shares = |count| asks(&after(&lines[..count])).iter().map(|it| it.1).collect::<Vec<_>>();
    assert_eq!(shares(2), [u32::MAX, u32::MAX, 1_410_065_410, 7]);
    assert_eq!(shares(3), [u32::MAX - 5, 1_410_065_410, 7]);
    assert_eq!(shares(4), [3_705_032_700, 7]);
}

#[test]
fn large_orders_stay_exact_in_a_random_market() {
    let (mut exchange, mut random) =
        (after(&["instrument XY X/Y price 1../1 lot 1../1"]), Random::new(test_support::seed()));
    for order in 1..400 {
        let (side, price) = (random.pick(&["buy", "sell"]), random.between(1, 6));
        let quantity = random.between(1, 30_000_000_000);
        exchange.send(&match random.below(12) {
            0 => format!("alice amend #{} to {quantity}", random.between(1, order + 1)),
            1 => format!("alice {side} {quantity} @ {price} iceberg={}", quantity / 3 + 1),
            2 => format!("status XY {}", random.pick(&["OPENING_AUCTION", "TRADING", "TRADING"])),
            3 => format!("instrument XY X/Y price 1../1 lot 1../{}", random.pick(&["1", "0.1"])),
            _ => format!("alice {side} {quantity} @ {price}"),
        });
    }
    assert!(exchange.itch.left_out == 0 && exchange.itch.exact_books > 100);
}

#[test]
fn a_new_tick_or_lot_size_keeps_the_resting_orders() {
    let fine = ["instrument XY X/Y price 0.01../0.01 lot 0.1../0.1", "alice sell 2.5 @ 1.25"];
    assert_eq!(asks(&after(&fine)), [(125, 25)]);
    let with = |line| asks(&after(&[&fine[..], &[line]].concat()));
    assert_eq!(with("instrument XY X/Y price 0.001../0.001 lot 0.01../0.01"), [(1_250, 250)]);
    assert_eq!(with("instrument XY X/Y price 1../1 lot 1../1"), [(125, 25)]);
}

#[test]
fn what_does_not_fit_is_left_out_and_counted() {
    let lines =
        ["alice sell 1 @ 1.00001", "alice sell 1 @ 500000", "alice sell 3 @ 2", "alice buy 2 @ 2"];
    let exchange = after(&lines);
    // Two orders, and the trade of the first.
    assert_eq!((asks(&exchange), exchange.itch.left_out), (vec![(20_000, 2)], 3));
}
