//! The reserve of a live book that publishes only a few levels.
//!
//! A venue sends a level again only when it changes. A book that dropped all other levels would have nothing to put in
//! the place of a removed one. So it keeps more, and publishes the best.

use marketdata::rank;
use protocol::Side;
use protocol::feed::FeedLevelChanged;

use crate::book::Book;

/// A live book keeps at least this many levels per side, as far as the venue sends them.
pub(crate) const KEPT_LEVELS_MIN: usize = 1_000;
/// A snapshot has this many levels beyond the published ones, so that a move of the price rarely uses it up.
const SNAPSHOT_RESERVE: usize = 400;

/// Returns the levels per side that a snapshot needs for a book that publishes this many.
pub(crate) fn snapshot_levels(published: usize) -> usize {
    published.saturating_add(SNAPSHOT_RESERVE).min(KEPT_LEVELS_MIN).max(published)
}

/// The best levels of a book, as its readers have them.
#[derive(Debug)]
pub(crate) struct PublishedLevels {
    pub(crate) count_max: usize,
    /// Price and quantity of the bids and of the asks, the best first.
    sides: [Vec<(u64, u128)>; 2],
}

impl PublishedLevels {
    pub(crate) fn new(count_max: usize) -> PublishedLevels {
        assert!(count_max > 0, "a book without a limit has no reserve");
        PublishedLevels { count_max, sides: Default::default() }
    }

    /// Call it when the readers' book is reset.
    pub(crate) fn clear(&mut self) {
        self.sides.iter_mut().for_each(Vec::clear);
    }

    /// Publishes how the best levels have changed since the last call.
    pub(crate) fn publish(
        &mut self,
        source: u32,
        book: &Book,
        mut change: impl FnMut(FeedLevelChanged),
    ) {
        for (side, published) in [Side::Buy, Side::Sell].into_iter().zip(&mut self.sides) {
            let mut set = |price, quantity| {
                change(FeedLevelChanged { source, side, price, quantity });
            };
            let mut before = std::mem::take(published).into_iter().peekable();
            published.extend(book.levels(side).take(self.count_max));
            for &(price, quantity) in &*published {
                while let Some((removed, _)) =
                    before.next_if(|(old, _)| rank(side, *old) < rank(side, price))
                {
                    set(removed, 0);
                }
                if before.next_if(|(old, _)| *old == price) != Some((price, quantity)) {
                    set(price, quantity);
                }
            }
            before.for_each(|(removed, _)| set(removed, 0));
        }
    }

    /// Like [`Book::known_to`], for the readers' book.
    pub(crate) fn known_to(&self, book: &Book, side: Side) -> Option<u64> {
        if book.known_levels(side).unwrap_or(book.len(side)) <= self.count_max {
            return book.known_to(side);
        }
        book.levels(side).nth(self.count_max - 1).map(|(price, _)| price)
    }
}
