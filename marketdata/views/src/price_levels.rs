//! A value for each price level of a book.

use std::collections::BTreeMap;

use protocol::Side;

/// Maps a price to a rank, which sorts a side from best to worst. Applied to a rank, it returns the price.
#[inline]
pub const fn rank(side: Side, price: u64) -> u64 {
    match side {
        Side::Buy => !price,
        Side::Sell => price,
    }
}

/// Whether an order of this side and limit would trade at `price`.
pub const fn crosses(side: Side, limit: u64, price: u64) -> bool {
    rank(side.opposite(), price) <= rank(side.opposite(), limit)
}

/// The levels of both sides. Prices are integers in any unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PriceLevels<T> {
    /// By side, then by rank.
    sides: [BTreeMap<u64, T>; 2],
}

impl<T> Default for PriceLevels<T> {
    fn default() -> PriceLevels<T> {
        PriceLevels { sides: [BTreeMap::new(), BTreeMap::new()] }
    }
}

impl<T> PriceLevels<T> {
    pub fn get(&self, side: Side, price: u64) -> Option<&T> {
        self.by_rank(side).get(&rank(side, price))
    }

    pub fn get_mut(&mut self, side: Side, price: u64) -> Option<&mut T> {
        self.sides[side as usize].get_mut(&rank(side, price))
    }

    /// Returns the level at this price, which is added if there is none.
    pub fn get_or_default(&mut self, side: Side, price: u64) -> &mut T
    where
        T: Default,
    {
        self.sides[side as usize].entry(rank(side, price)).or_default()
    }

    pub fn set(&mut self, side: Side, price: u64, level: T) {
        self.replace(side, price, level);
    }

    /// Sets a level, and returns the one that was there.
    pub fn replace(&mut self, side: Side, price: u64, level: T) -> Option<T> {
        self.sides[side as usize].insert(rank(side, price), level)
    }

    pub fn remove(&mut self, side: Side, price: u64) -> Option<T> {
        self.sides[side as usize].remove(&rank(side, price))
    }

    /// Removes the level that is furthest from the best.
    pub fn remove_worst(&mut self, side: Side) {
        self.sides[side as usize].pop_last();
    }

    pub fn clear(&mut self) {
        self.sides.iter_mut().for_each(BTreeMap::clear);
    }

    /// Returns prices and levels, the best first.
    pub fn levels(&self, side: Side) -> impl DoubleEndedIterator<Item = (u64, &T)> + Clone {
        self.by_rank(side).iter().map(move |(at, level)| (rank(side, *at), level))
    }

    /// Returns one side with [ranks](rank) as its keys, for ranges of levels.
    pub fn by_rank(&self, side: Side) -> &BTreeMap<u64, T> {
        &self.sides[side as usize]
    }

    /// Returns the best price.
    pub fn best(&self, side: Side) -> Option<u64> {
        self.levels(side).next().map(|(price, _)| price)
    }

    pub fn count_of(&self, side: Side) -> usize {
        self.by_rank(side).len()
    }

    /// Returns the number of levels of both sides.
    pub fn count(&self) -> usize {
        self.count_of(Side::Buy) + self.count_of(Side::Sell)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_sides_run_from_best_to_worst() {
        let mut book = PriceLevels::default();
        for price in [3, 1, 2] {
            book.set(Side::Buy, price, ());
            book.set(Side::Sell, price + 10, ());
        }
        let prices = |side| book.levels(side).map(|(price, ())| price).collect::<Vec<_>>();
        assert_eq!(prices(Side::Buy), [3, 2, 1]);
        assert_eq!(prices(Side::Sell), [11, 12, 13]);
        assert!(crosses(Side::Buy, 11, 11) && !crosses(Side::Buy, 10, 11));
        assert!(crosses(Side::Sell, 3, 3) && !crosses(Side::Sell, 4, 3));
    }
}
