//! The figures of an instrument's public book that concern an order. They include the levels of a synthetic book.

use engine::OrderBook;
use protocol::{Amount, Price, Side};

/// Whether an order may trade at this price. A limit of 0 is that of a market order.
pub(super) fn is_within_limit(side: Side, limit: Price, price: Price) -> bool {
    match side {
        Side::Buy => limit.is_zero() || price <= limit,
        Side::Sell => price >= limit,
    }
}

/// The visible quantity of the other side that an order could take.
pub(super) fn within_limit(book: &OrderBook<'_>, side: Side, limit: Price) -> Amount {
    let levels = book.public_levels(side.opposite());
    let within = levels.take_while(|level| is_within_limit(side, limit, level.price));
    within.map(|level| level.quantity).sum()
}

/// The levels of an order's own side that are better than its limit: their number and visible quantity.
pub(super) fn better_levels(book: &OrderBook<'_>, side: Side, limit: Price) -> (usize, Amount) {
    let levels = book.public_levels(side);
    let better = levels.take_while(|level| !is_within_limit(side, limit, level.price));
    better.fold((0, Amount::ZERO), |(count, sum), level| (count + 1, sum + level.quantity))
}
