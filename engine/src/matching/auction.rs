//! Calculation of an auction's clearing price (docs/internals/rules.md §11), as a pure function of the orders.

use crate::matching::book::crosses;
use crate::matching::reference::DailyRange;
use alloc::vec::Vec;
use core::cmp::Reverse;
use protocol::synthetic::SyntheticBook;
use protocol::{Amount, Price, Quantity, Side, notional};

/// The buying and selling interest in an auction, including hidden iceberg quantity.
#[derive(Debug, Clone, Default)]
pub(crate) struct Interest {
    /// Σ remaining by limit price, best (highest) first.
    pub(crate) bids: Vec<(Price, Amount)>,
    /// Σ remaining by limit price, best (lowest) first.
    pub(crate) asks: Vec<(Price, Amount)>,
    /// Market buy orders: the upper price and the remaining quantity of each.
    pub(crate) market_bids: Vec<(Price, Amount)>,
    /// Σ remaining of the market sell orders.
    pub(crate) market_asks: Amount,
    /// The last price. It breaks ties and is itself a candidate price.
    pub(crate) last: Option<Price>,
    pub(crate) range: DailyRange,
}

/// A candidate clearing price, with demand and supply at that price.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Clearing {
    pub(crate) price: Price,
    pub(crate) demand: Amount,
    pub(crate) supply: Amount,
}

impl Clearing {
    pub(crate) fn quantity(&self) -> Amount {
        self.demand.min(self.supply)
    }

    pub(crate) fn surplus(&self) -> (Side, Amount) {
        match self.demand > self.supply {
            true => (Side::Buy, self.demand - self.supply),
            false => (Side::Sell, self.supply - self.demand),
        }
    }

    fn imbalance(&self) -> Amount {
        self.surplus().1
    }
}

/// The result of an auction in which the source of a mirror takes part.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AuctionResult {
    pub(crate) clearing: Option<Clearing>,
    /// The quantities that the bids and the asks of the source execute.
    pub(crate) from_book: [Amount; 2],
}

/// The bids and asks with which the source of a mirror takes part in an auction.
#[derive(Debug, Default)]
pub(crate) struct SourceLevels([Vec<(Price, Quantity)>; 2]);

impl SourceLevels {
    pub(crate) fn of_book(book: &SyntheticBook) -> SourceLevels {
        let mut levels = SourceLevels::default();
        for &side in Side::ALL {
            book.levels(side).for_each(|(price, quantity)| levels.push(side, price, quantity));
        }
        levels
    }

    /// Adds a level behind the others, unless it is worth nothing.
    pub(crate) fn push(&mut self, side: Side, price: Price, quantity: Quantity) {
        if !notional(price, quantity).is_zero() {
            self.0[side as usize].push((price, quantity));
        }
    }

    /// From best to worst.
    pub(crate) fn of_side(&self, side: Side) -> impl Iterator<Item = (Price, Quantity)> {
        self.0[side as usize].iter().copied()
    }
}

impl Interest {
    /// Clears the orders together with the levels of a source, which may have none.
    pub(crate) fn result_with(&self, source: &SourceLevels) -> AuctionResult {
        let mut all = self.clone();
        for (side, levels) in [(Side::Buy, &mut all.bids), (Side::Sell, &mut all.asks)] {
            for (price, quantity) in source.of_side(side) {
                // `candidates` accepts several entries with one price.
                let behind = levels.partition_point(|(limit, _)| crosses(side, *limit, price));
                levels.insert(behind, (price, quantity.into()));
            }
        }
        let clearing = all.clearing();
        let from_book = [Side::Buy, Side::Sell].map(|side| {
            clearing.map_or(Amount::ZERO, |clearing| self.executed_by(source, side, clearing))
        });
        AuctionResult { clearing, from_book }
    }

    /// A level of the source executes after all orders whose limit is at least as good as its price.
    fn executed_by(&self, source: &SourceLevels, side: Side, clearing: Clearing) -> Amount {
        let mut executed = Amount::ZERO;
        for (price, quantity) in source.of_side(side) {
            let left = clearing.quantity() - self.quantity_at(side, price) - executed;
            executed += left.clamp(Amount::ZERO, quantity.into());
        }
        executed
    }

    /// The quantity of one side's orders that would trade at this price.
    pub(crate) fn quantity_at(&self, side: Side, price: Price) -> Amount {
        let sum = |limits: &[(Price, Amount)]| -> Amount {
            let reached = limits.iter().filter(|(limit, _)| crosses(side, *limit, price));
            reached.map(|(_, quantity)| *quantity).sum()
        };
        match side {
            Side::Buy => sum(&self.bids) + sum(&self.market_bids),
            Side::Sell => sum(&self.asks) + self.market_asks,
        }
    }

    /// Picks the price with the largest executable quantity. Ties go to the smallest surplus, then towards the
    /// side of the surplus, then to the price nearest the last price. Returns `None` if nothing would execute.
    pub(crate) fn clearing(&mut self) -> Option<Clearing> {
        let candidates = self.candidates();
        let best = candidates
            .iter()
            .map(|at| (at.quantity(), Reverse(at.imbalance())))
            .max()
            .filter(|(quantity, _)| !quantity.is_zero())?;
        let is_best = |at: &&Clearing| (at.quantity(), Reverse(at.imbalance())) == best;
        let all = || candidates.iter().filter(is_best);
        if all().all(|at| at.demand > at.supply) {
            return all().next_back().copied();
        }
        if all().all(|at| at.demand < at.supply) {
            return all().next().copied();
        }
        let distance = |at: &&Clearing| self.last.map_or(0, |last| last.0.abs_diff(at.price.0));
        all().min_by_key(distance).copied()
    }

    /// Demand and supply at every candidate, in rising order of price: one pass over both sides.
    fn candidates(&mut self) -> Vec<Clearing> {
        // Both are sorted so that the price that drops out first is at the end.
        self.market_bids.sort_unstable_by_key(|(upper, _)| Reverse(*upper));
        let mut prices: Vec<Price> =
            self.bids.iter().chain(&self.asks).map(|(price, _)| *price).chain(self.last).collect();
        for price in &mut prices {
            *price = (*price).clamp(self.range.lowest, self.range.highest);
        }
        prices.sort_unstable();
        prices.dedup();
        let sum =
            |all: &[(Price, Amount)]| -> Amount { all.iter().map(|(_, quantity)| *quantity).sum() };
        let mut demand: Amount = sum(&self.bids) + sum(&self.market_bids);
        let mut supply = self.market_asks;
        let (mut bids, mut market_bids) = (self.bids.iter().rev(), self.market_bids.iter().rev());
        let (mut bids, mut market_bids) =
            (bids.by_ref().peekable(), market_bids.by_ref().peekable());
        let mut asks = self.asks.iter().peekable();
        let at = |price: Price| {
            while let Some((_, quantity)) = bids.next_if(|(limit, _)| *limit < price) {
                demand -= *quantity;
            }
            while let Some((_, quantity)) = market_bids.next_if(|(upper, _)| *upper < price) {
                demand -= *quantity;
            }
            while let Some((_, quantity)) = asks.next_if(|(limit, _)| *limit <= price) {
                supply += *quantity;
            }
            assert!(demand >= Amount::ZERO, "a demand of {demand} at {price}");
            Clearing { price, demand, supply }
        };
        prices.into_iter().map(at).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn levels(levels: &[(u64, i128)]) -> Vec<(Price, Amount)> {
        levels.iter().map(|(price, quantity)| (Price(*price), Amount(*quantity))).collect()
    }

    fn price(bids: &[(u64, i128)], asks: &[(u64, i128)], last: Option<u64>) -> Option<(u64, i128)> {
        let (bids, asks, last) = (levels(bids), levels(asks), last.map(Price));
        let mut interest = Interest { bids, asks, last, ..Interest::default() };
        interest.clearing().map(|at| (at.price.0, at.quantity().0))
    }

    #[test]
    fn the_largest_quantity_wins_then_the_smallest_surplus() {
        assert_eq!(price(&[(12, 5), (11, 5), (10, 9)], &[(9, 8), (11, 4)], None), Some((11, 10)));
        // 10 and 11 both execute 8; at 11 two are left to sell, at 10 six to buy.
        assert_eq!(price(&[(11, 8), (10, 6)], &[(10, 8), (11, 2)], None), Some((11, 8)));
        assert_eq!(price(&[(9, 1)], &[(10, 1)], Some(9)), None);
        assert_eq!(price(&[], &[], Some(9)), None);
    }

    #[test]
    fn then_the_side_of_the_surplus_then_the_last_price() {
        let wide = |left: i128, right: i128, last| price(&[(12, left)], &[(10, right)], last);
        assert_eq!(wide(9, 5, None), Some((12, 5)), "demand pulls up");
        assert_eq!(wide(5, 9, None), Some((10, 5)), "supply pulls down");
        assert_eq!(wide(5, 5, None), Some((10, 5)), "nothing to go by: the lowest");
        assert_eq!(wide(5, 5, Some(11)), Some((11, 5)), "the last price itself");
        assert_eq!(wide(5, 5, Some(99)), Some((12, 5)), "the nearest to it");
    }

    #[test]
    fn market_orders_buy_up_to_their_upper_price_and_sell_at_any() {
        let mut interest = Interest {
            bids: levels(&[(10, 1)]),
            asks: levels(&[(12, 4)]),
            market_bids: levels(&[(11, 3), (13, 2)]),
            market_asks: Amount(1),
            last: None,
            range: DailyRange::default(),
        };
        let clearing = interest.clearing().unwrap();
        // At 12 only the order with upper price 13 buys; at 10 all do, and one is offered.
        assert_eq!((clearing.price, clearing.quantity()), (Price(12), Amount(2)));
        assert_eq!(clearing.surplus(), (Side::Sell, Amount(3)));
    }
}
