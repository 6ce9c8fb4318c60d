//! Finds how deep each book of a recording is known.

use feed::update::{Change, Detail};
use protocol::{Price, Side};

use crate::book::Book;
use crate::recording::Recording;

/// A book that has not outgrown its snapshot after this many updates has a fixed number of levels.
const UPDATES_MAX: usize = 10_000;

/// The best and the worst known price of the bids, and of the asks.
type KnownPrices = [Option<(Price, Price)>; 2];

/// Beyond its first snapshot, a book that follows updates has only the levels that have changed. Returns the prices of
/// that snapshot for such a listing, and none if all levels that it shows are complete.
pub fn known_prices(recording: &Recording, listing: usize) -> KnownPrices {
    let detail = recording.listings()[listing].detail;
    if !matches!(detail, Detail::Levels | Detail::Synthetic) {
        return [None; 2];
    }
    let updates = recording.recorded_updates().into_iter().flatten().flatten();
    let mut book = Book::default();
    let mut snapshot = Vec::new();
    for update in updates.filter(|update| update.listing == listing).take(UPDATES_MAX) {
        update.changes.iter().for_each(|change| book.apply(change));
        if detail == Detail::Synthetic {
            if update.is_quote() {
                return [Side::Buy, Side::Sell]
                    .map(|side| book.best(side).map(|best| (best, best)));
            }
        } else if update.changes.first() == Some(&Change::Snapshot) {
            snapshot = update.changes;
        } else if book.size() >= snapshot.len() && !snapshot.is_empty() {
            return [Side::Buy, Side::Sell].map(|side| price_range(&snapshot, side));
        }
    }
    [None; 2]
}

fn price_range(snapshot: &[Change], wanted: Side) -> Option<(Price, Price)> {
    let prices = snapshot.iter().filter_map(|change| match *change {
        Change::Level { side, price, .. } if side == wanted => Some(price),
        _ => None,
    });
    let (lowest, highest) = prices.clone().min().zip(prices.max())?;
    Some(if wanted == Side::Buy { (highest, lowest) } else { (lowest, highest) })
}
