//! The consolidated book: one ladder over several books, with each book's quantity at each price.

use crate::depth::Depth;
use crate::feed::FeedSource;
use crate::signals::LevelBook;
use protocol::Side;
use std::collections::BTreeMap;

/// The decimal places of prices and quantities in a consolidated book, whatever the scales of its books.
pub const CONSOLIDATED_SCALE: u8 = 12;

/// A book with a larger quantity is left out, so that totals over all books cannot overflow.
const QUANTITY_MAX: u128 = u128::MAX >> 12;

/// The maximum number of books to consolidate; further ones are left out.
pub const LADDERS_MAX: usize = 1 << 11;

/// An input book, at its own scales.
pub struct Ladder<'a> {
    /// The decimal places of prices; at most [`CONSOLIDATED_SCALE`].
    pub price_scale: u8,
    /// The decimal places of quantities; at most [`CONSOLIDATED_SCALE`].
    pub quantity_scale: u8,
    pub bids: Levels<'a>,
    pub asks: Levels<'a>,
}

/// Price and quantity, from the best price outwards.
pub type Levels<'a> = Box<dyn Iterator<Item = (u64, u128)> + 'a>;

impl<'a> Ladder<'a> {
    /// Returns the book of a source, if it is in sync with the venue.
    pub fn of_source(source: &'a FeedSource) -> Option<Ladder<'a>> {
        let (book, definition) = (source.synced_book()?, source.definition());
        let (price_scale, quantity_scale) = (definition.price_scale, definition.quantity_scale);
        let [bids, asks] = [Side::Buy, Side::Sell].map(|side| Box::new(book.levels(side)) as _);
        Some(Ladder { price_scale, quantity_scale, bids, asks })
    }

    /// A book of our own, less the quantities that it has copied from another one, by side and price.
    pub fn of_depth(depth: &'a Depth, copied: [BTreeMap<u64, u128>; 2]) -> Ladder<'a> {
        let levels = |side, copied: BTreeMap<u64, u128>| {
            let local = move |(price, quantity): (u64, u128)| {
                (price, quantity.saturating_sub(copied.get(&price).copied().unwrap_or(0)))
            };
            Box::new(depth.price_levels(side).map(local).filter(|it| it.1 > 0)) as _
        };
        let ([price_scale, quantity_scale], [bids, asks]) =
            ([protocol::number::DECIMALS as u8; 2], copied);
        Ladder {
            price_scale,
            quantity_scale,
            bids: levels(Side::Buy, bids),
            asks: levels(Side::Sell, asks),
        }
    }
}

/// One price level, in units of 10^-12.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConsolidatedLevel {
    pub price: u128,
    /// The total over all books.
    pub quantity: u128,
    /// The index and the quantity of each book that quotes this price, by ascending index.
    pub books: Vec<(usize, u128)>,
}

/// The best levels of several books together. **Invariants:** each side runs from the best price
/// outwards; no price occurs twice on a side.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Consolidated {
    pub bids: Vec<ConsolidatedLevel>,
    pub asks: Vec<ConsolidatedLevel>,
    /// The indices of the books that were left out, because their numbers are too large.
    pub left_out: Vec<usize>,
}

impl Consolidated {
    /// Consolidates the best `levels_max` prices per side. A book is included completely or not at all.
    pub fn of(ladders: Vec<Ladder<'_>>, levels_max: usize) -> Consolidated {
        let mut consolidated = Consolidated::default();
        let mut merged = [BTreeMap::new(), BTreeMap::new()];
        for (index, ladder) in ladders.into_iter().enumerate() {
            let scales = (ladder.price_scale, ladder.quantity_scale);
            let sides = [ladder.bids, ladder.asks].map(|levels| rows(levels, scales, levels_max));
            let ([Some(bids), Some(asks)], true) = (sides, index < LADDERS_MAX) else {
                consolidated.left_out.push(index);
                continue;
            };
            for (side, rows) in merged.iter_mut().zip([bids, asks]) {
                rows.into_iter().for_each(|row| add(side, row, index));
            }
        }
        let [bids, asks] = merged;
        // The best prices overall are among the best of each book.
        consolidated.bids = bids.into_values().rev().take(levels_max).collect();
        consolidated.asks = asks.into_values().take(levels_max).collect();
        consolidated
    }

    /// Whether the best bid is at or above the best ask, which happens when venues disagree (arbitrage).
    pub fn is_crossed(&self) -> bool {
        match (self.bids.first(), self.asks.first()) {
            (Some(bid), Some(ask)) => bid.price >= ask.price,
            _ => false,
        }
    }
}

fn add(side: &mut BTreeMap<u128, ConsolidatedLevel>, (price, quantity): (u128, u128), book: usize) {
    let level = side.entry(price).or_insert_with(|| ConsolidatedLevel {
        price,
        quantity: 0,
        books: Vec::new(),
    });
    // Each is below 2^116 and there are at most 2^11.
    level.quantity += quantity;
    level.books.push((book, quantity));
}

/// Converts levels to units of 10^-12. `None` if a number is too large.
fn rows(
    levels: Levels<'_>,
    (price_scale, quantity_scale): (u8, u8),
    levels_max: usize,
) -> Option<Vec<(u128, u128)>> {
    let factor = |scale: u8| {
        let places = CONSOLIDATED_SCALE.checked_sub(scale)?;
        Some(10u128.pow(u32::from(places)))
    };
    let (price_factor, quantity_factor) = (factor(price_scale)?, factor(quantity_scale)?);
    let row = |(price, quantity): (u64, u128)| {
        let quantity = quantity.checked_mul(quantity_factor)?;
        (quantity <= QUANTITY_MAX).then_some((u128::from(price) * price_factor, quantity))
    };
    levels.take(levels_max).map(row).collect()
}
