//! The rules for playing a price path on the real clock. The read models use them to restore what a summary left out.

use std::ops::Range;

use protocol::synthetic::{BookShape, SourcePoint};
use protocol::{Price, Quantity, SECOND_NS, Stamp};

use crate::path::PricePath;

/// The best level of a book has the volume of this many average seconds.
const DEPTH_SECONDS: u64 = 3;
/// A side has at most the largest quantity. This leaves room for several levels.
const DEPTH_MAX: u128 = Quantity::MAX.0 as u128 / 20;

impl PricePath {
    /// The seconds after `played` that are played in `second`. Prices from before a move or this minute would be out
    /// of place.
    pub fn missed_seconds(&self, played: u64, second: u64) -> Range<u64> {
        let first = (played + 1).max(self.model().time.0 / SECOND_NS);
        first.clamp(second - second % 60, second)..second + 1
    }

    /// The shape of the book around the trade of this second.
    pub fn book_shape(&self, second: u64, price: Price) -> BookShape {
        // The sizes of the levels follow from the price and the depth. This changes them while the price stands.
        let per_mille = u128::from(1_000 + (second + 1) % 100);
        let usual = BookShape::default();
        let depth = u128::from(self.model().volume_per_second.0) * u128::from(DEPTH_SECONDS);
        let depth = usual.depth_for_tick(depth, price, self.model().tick).min(DEPTH_MAX);
        BookShape { depth: Quantity((depth * per_mille / 1_000) as u64), ..usual }
    }

    /// Reduces trades to the first, the lowest, the highest and the last one, with the same volume.
    pub fn summary(&self, trades: &[SourcePoint]) -> Vec<SourcePoint> {
        let step = self.model().step;
        let indexes = 0..trades.len();
        let lowest = indexes.clone().min_by_key(|index| trades[*index].price);
        let highest = indexes.clone().max_by_key(|index| trades[*index].price);
        let kept = [Some(0), lowest, highest, indexes.last()];
        let quantity_max = Quantity::MAX.0 / step.0 * step.0;
        let mut volume = 0;
        let mut points = Vec::new();
        for (index, trade) in trades.iter().enumerate() {
            volume = quantity_max.min(trade.quantity.0.saturating_add(volume));
            if kept.contains(&Some(index)) {
                // The engine gives each the time of the command.
                let quantity = Quantity(std::mem::take(&mut volume));
                points.push(SourcePoint { quantity, stamp: Stamp(0), ..*trade });
            }
        }
        points
    }
}
