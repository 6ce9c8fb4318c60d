//! Properties of the generated books.

use super::*;

const FIRST_STEP: u64 = ORIGIN.0 / STEP_NS;

#[test]
fn every_book_is_sorted_on_its_grid_and_not_crossed() {
    for symbol in ["BTCUSDT", "ETHBTC", "PEPEUSDT", "UNKNOWNEUR"] {
        for api in [Api::Binance, Api::Bitget] {
            let market = Market::new(api, symbol).unwrap();
            for step in (FIRST_STEP..).step_by(987_654).take(1_000) {
                let Book { bids, asks } = market.book(step);
                let all = Vec::from_iter(bids.iter().rev().chain(&asks));
                assert!(
                    !bids.is_empty() && all.is_sorted_by(|low, high| low.0 < high.0),
                    "{symbol}"
                );
                for (price, quantity) in all {
                    assert!(price.0.is_multiple_of(market.listing.tick.0) && !price.is_zero());
                    assert!(
                        quantity.0.is_multiple_of(market.listing.step.0) && !quantity.is_zero()
                    );
                }
            }
        }
    }
}

#[test]
fn a_strong_imbalance_occurs_and_predicts_nothing() {
    let market = Market::new(Api::Binance, "BTCUSDT").unwrap();
    let mut strong = 0;
    let mut right = 0;
    let (books, tolerance) = test_support::short_or_long((10_000, 8), (40_000, 4));
    for step in (FIRST_STEP..).step_by(100).take(books as usize) {
        let book = market.book(step);
        let [bids, asks] =
            [book.bids, book.asks].map(|side| side[..5].iter().map(|level| level.1.0).sum::<u64>());
        if bids > 9 * asks || asks > 9 * bids {
            strong += 1;
            right +=
                u32::from((market.best_bid(step + 10) > market.best_bid(step)) == (bids > asks));
        }
    }
    assert!(strong > books / 40, "{strong}");
    assert!((100 * right / strong).abs_diff(50) <= tolerance, "{right} of {strong}");
}
