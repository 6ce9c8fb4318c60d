//! A price-level order book in fixed-point integers.
//!
//! Prices and quantities are integers at the book's own scales. The scales widen when a number with more
//! decimal places arrives.

use crate::decimal::{ScaleError, power, write_count};
use crate::ladder::{Entry, Ladder};
use crate::message::ParsedLevel;
use marketdata::{Imbalance, LevelBook, OBI_LEVELS, ObiDepth};
use protocol::Side;
use std::collections::BTreeMap;

pub use crate::ladder::DecimalPlaces;

/// The initial number of decimal places of a book, which is Binance's.
pub const INITIAL_SCALE: u8 = 8;

/// Decimal places of prices and of quantities.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Scales {
    pub price: u8,
    pub quantity: u8,
}

impl Default for Scales {
    fn default() -> Scales {
        Scales { price: INITIAL_SCALE, quantity: INITIAL_SCALE }
    }
}

/// The change of one level, with its quantity before and after.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LevelChange {
    pub side: Side,
    pub price: u64,
    /// 0 if the level did not exist.
    pub before: u128,
    /// 0 if the level was removed.
    pub after: u128,
    written_before: DecimalPlaces,
}

/// Both sides of one symbol.
///
/// **Invariants:** the keys of a side are ascending; no quantity is zero; after [`Book::trim`] no side is
/// longer than `depth_max`.
#[derive(Debug, Clone, Default)]
pub struct Book {
    scales: Scales,
    /// 0 means no limit.
    depth_max: usize,
    bids: Levels,
    asks: Levels,
}

/// One side of a book. A better price has a greater key.
#[derive(Debug, Clone, Default)]
struct Levels {
    ladder: Ladder,
    /// Levels with smaller keys may be missing. `None` if the side is complete.
    known_from: Option<u64>,
}

/// Maps a price to its key. The function is its own inverse.
#[inline(always)]
const fn key(side: Side, price: u64) -> u64 {
    match side {
        Side::Buy => price,
        Side::Sell => !price,
    }
}

impl Book {
    /// `depth_max` is the number of levels kept per side; 0 keeps all.
    pub fn new(scales: Scales, depth_max: usize) -> Book {
        Book { scales, depth_max, ..Book::default() }
    }

    pub fn scales(&self) -> Scales {
        self.scales
    }

    pub fn depth_max(&self) -> usize {
        self.depth_max
    }

    fn side(&self, side: Side) -> &Levels {
        match side {
            Side::Buy => &self.bids,
            Side::Sell => &self.asks,
        }
    }

    fn side_mut(&mut self, side: Side) -> &mut Levels {
        match side {
            Side::Buy => &mut self.bids,
            Side::Sell => &mut self.asks,
        }
    }

    /// Levels of a side, the best first: price and quantity.
    pub fn levels(&self, side: Side) -> impl Iterator<Item = (u64, u128)> + '_ {
        self.side(side).ladder.iter_back().map(move |(it, entry)| (key(side, it), entry.quantity))
    }

    pub fn best(&self, side: Side) -> Option<(u64, u128)> {
        self.levels(side).next()
    }

    pub fn len(&self, side: Side) -> usize {
        self.side(side).ladder.len()
    }

    /// Returns the best bid and ask if the bid is not below the ask.
    pub fn crossed(&self) -> Option<(u64, u64)> {
        let bid = self.bids.ladder.last()?;
        let ask = key(Side::Sell, self.asks.ladder.last()?);
        (bid >= ask).then_some((bid, ask))
    }

    /// Returns the total quantities of the best 5, 10 and 20 levels, or `None` if they overflow.
    pub fn imbalances(&self) -> Option<[Imbalance; OBI_LEVELS.len()]> {
        let [five, ten, twenty] = OBI_LEVELS.map(|it| self.imbalance(ObiDepth::Levels(it as u32)));
        Some([five?, ten?, twenty?])
    }

    /// Returns the worst price down to which no level is missing, or `None` if the side is complete.
    ///
    /// A snapshot has a limited depth, and a book with `depth_max` drops the levels beyond that. A level
    /// beyond this price is present if the venue has changed it since, and may be missing otherwise.
    pub fn known_to(&self, side: Side) -> Option<u64> {
        self.side(side).known_from.map(|it| key(side, it))
    }

    /// Returns how many of the best levels have none missing between them, or `None` if the side is complete.
    pub fn known_levels(&self, side: Side) -> Option<usize> {
        let Levels { ladder, known_from } = self.side(side);
        known_from.map(|from| ladder.count_from(from))
    }

    /// Whether two books of the same scales have the same levels, as far as both are known.
    pub fn agrees(&self, other: &Book) -> bool {
        [Side::Buy, Side::Sell].into_iter().all(|side| {
            let known = [self, other].map(|book| book.known_levels(side).unwrap_or(usize::MAX));
            let length = known.into_iter().min().unwrap_or(0);
            self.levels(side).take(length).eq(other.levels(side).take(length))
        })
    }

    /// Records the known depth after a snapshot. A side with the snapshot's maximum length is known only down
    /// to its last level; a shorter side is complete.
    pub fn ends_at_snapshot(&mut self, side: Side, snapshot_length_max: usize) {
        let Levels { ladder, known_from } = self.side_mut(side);
        let is_cut = ladder.len() >= snapshot_length_max;
        *known_from = if is_cut { ladder.first() } else { None };
    }

    /// Ends a side that is cut at its deepest level, as far as the side is known. With `includes_new_levels`, it is
    /// known down to that level.
    pub(crate) fn end_at_last_level(&mut self, side: Side, includes_new_levels: bool) {
        let Levels { ladder, known_from } = self.side_mut(side);
        let last = ladder.first();
        *known_from = if includes_new_levels { last } else { (*known_from).max(last) };
    }

    /// After a merge, the book is complete as far as the other one is.
    pub fn take_known_depth(&mut self, other: &Book) {
        (self.bids.known_from, self.asks.known_from) =
            (other.bids.known_from, other.asks.known_from);
    }

    /// Sets levels of one side; a quantity of zero removes the level. Appends the changes to `changes`, and
    /// returns the number of removals of levels that did not exist.
    ///
    /// On an error, the levels before the failing one stay set. [`Book::undo`] reverts them.
    pub fn set(
        &mut self,
        side: Side,
        levels: &[ParsedLevel],
        changes: &mut Vec<LevelChange>,
    ) -> Result<u64, ScaleError> {
        let Scales { price: price_scale, quantity: quantity_scale } = self.scales;
        let ladder = &mut self.side_mut(side).ladder;
        let mut absent = 0;
        for level in levels {
            let price = level.price.price_at_scale(price_scale)?;
            let after = level.quantity.at_scale(quantity_scale)?;
            let written =
                DecimalPlaces { price: level.price.places, quantity: level.quantity.places };
            let old = ladder.set(key(side, price), Entry { quantity: after, written });
            let (before, written_before) = (old.quantity, old.written);
            match before | after {
                0 => absent += 1,
                _ => changes.push(LevelChange { side, price, before, after, written_before }),
            }
        }
        Ok(absent)
    }

    /// Makes one side equal to that of another book of the same scales, from the best price to `end`. Appends
    /// the changes to `changes`.
    pub fn merge(&mut self, side: Side, other: &Book, end: u64, changes: &mut Vec<LevelChange>) {
        let is_within = |(it, _): &(u64, &Entry)| *it >= key(side, end);
        let own = self.side(side).ladder.iter_back().take_while(is_within);
        let mut levels: BTreeMap<u64, Entry> =
            own.map(|(it, entry)| (it, Entry { quantity: 0, ..*entry })).collect();
        levels.extend(
            other
                .side(side)
                .ladder
                .iter_back()
                .take_while(is_within)
                .map(|(it, entry)| (it, *entry)),
        );
        for (it, entry) in levels {
            let Entry { quantity: before, written: written_before } =
                self.side_mut(side).ladder.set(it, entry);
            if before != entry.quantity {
                changes.push(LevelChange {
                    side,
                    price: key(side, it),
                    before,
                    after: entry.quantity,
                    written_before,
                });
            }
        }
    }

    /// Reverts changes, the last one first.
    pub fn undo(&mut self, changes: &[LevelChange]) {
        for change in changes.iter().rev() {
            let key = key(change.side, change.price);
            let before = Entry { quantity: change.before, written: change.written_before };
            self.side_mut(change.side).ladder.set(key, before);
        }
    }

    /// Truncates both sides to `depth_max`, and appends the removals to `changes`.
    pub fn trim(&mut self, changes: &mut Vec<LevelChange>) {
        if self.depth_max == 0 {
            return;
        }
        for side in [Side::Buy, Side::Sell] {
            self.trim_side(side, changes);
        }
    }

    fn trim_side(&mut self, side: Side, changes: &mut Vec<LevelChange>) {
        let depth_max = self.depth_max;
        let Levels { ladder, known_from } = self.side_mut(side);
        let Some(excess @ 1..) = ladder.len().checked_sub(depth_max) else { return };
        ladder.drain_first(excess, |cut, entry| {
            changes.push(LevelChange {
                side,
                price: key(side, cut),
                before: entry.quantity,
                after: 0,
                written_before: entry.written,
            });
        });
        // The known range can only shrink. It stays if only levels outside it were removed.
        *known_from = (*known_from).max(ladder.first());
    }

    /// Converts the book to the smallest scales that cover both its own and `wanted`.
    pub fn widen(&mut self, wanted: Scales) -> Result<(), ScaleError> {
        let price = self.scales.price.max(wanted.price);
        let quantity = self.scales.quantity.max(wanted.quantity);
        let factor = |more: u8| power(more).ok_or(ScaleError::TooLarge);
        let prices = factor(price - self.scales.price)?;
        let quantities = factor(quantity - self.scales.quantity)?;
        let mut wide = self.clone();
        for side in [Side::Buy, Side::Sell] {
            wide.side_mut(side).multiply(side, prices, quantities).ok_or(ScaleError::TooLarge)?;
        }
        *self = Book { scales: Scales { price, quantity }, ..wide };
        Ok(())
    }

    /// Returns the CRC-32 of the best `levels` of both sides, formatted as the venue sent them:
    /// `bid1px:bid1qty:ask1px:ask1qty:bid2px:…`. A side with no more levels is skipped.
    pub fn checksum(&self, levels: usize) -> i32 {
        let mut text = String::with_capacity(levels * 64);
        let [mut bids, mut asks] =
            [Side::Buy, Side::Sell].map(|side| self.side(side).ladder.iter_back());
        for _ in 0..levels {
            for (side, level) in [(Side::Buy, bids.next()), (Side::Sell, asks.next())] {
                if let Some((it, entry)) = level {
                    self.write_level(key(side, it), entry, &mut text);
                }
            }
        }
        let text = text.strip_suffix(':').unwrap_or(&text);
        crc32fast::hash(text.as_bytes()).cast_signed()
    }

    /// `price:quantity:`
    fn write_level(&self, price: u64, entry: &Entry, text: &mut String) {
        let Entry { quantity, written } = *entry;
        write_as_written(text, u128::from(price), self.scales.price, written.price);
        text.push(':');
        write_as_written(text, quantity, self.scales.quantity, written.quantity);
        text.push(':');
    }

    /// Returns the level at `rank`, counted from the best one, with the decimal places it was sent with.
    pub fn ranked(&self, side: Side, rank: usize) -> Option<(u64, u128, DecimalPlaces)> {
        let (it, entry) = self.side(side).ladder.iter_back().nth(rank)?;
        Some((key(side, it), entry.quantity, entry.written))
    }
}

impl LevelBook for Book {
    fn price_levels(&self, side: Side) -> impl Iterator<Item = (u64, u128)> {
        self.levels(side)
    }
}

impl Levels {
    fn multiply(&mut self, side: Side, prices: u64, quantities: u64) -> Option<()> {
        let scaled = |it: u64| key(side, it).checked_mul(prices).map(|price| key(side, price));
        if let Some(from) = &mut self.known_from {
            *from = scaled(*from)?;
        }
        self.ladder.try_for_each(|it, entry| {
            *it = scaled(*it)?;
            entry.quantity = entry.quantity.checked_mul(u128::from(quantities))?;
            Some(())
        })
    }
}

/// Appends `count` × 10^-`scale` with the number of decimal places that it was sent with.
pub fn write_as_written(text: &mut String, count: u128, scale: u8, places: u8) {
    let digits = match (scale.checked_sub(places), places.checked_sub(scale)) {
        (Some(fewer), _) => count / u128::from(power(fewer).unwrap_or(1)),
        (_, Some(more)) => count * u128::from(power(more).unwrap_or(1)),
        _ => count,
    };
    // Writing into a string does not fail.
    let _ = write_count(text, digits, places);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decimal::Decimal;

    fn levels(text: &str) -> Vec<ParsedLevel> {
        let number = |text: &str| Decimal::parse(text.as_bytes()).unwrap();
        let pair = |word: &str| {
            let (price, quantity) = word.split_once('x').unwrap();
            ParsedLevel { price: number(price), quantity: number(quantity) }
        };
        text.split_whitespace().map(pair).collect()
    }

    fn book(bids: &str, asks: &str, depth_max: usize) -> Book {
        let mut book = Book::new(Scales { price: 2, quantity: 2 }, depth_max);
        let changes = &mut Vec::new();
        book.set(Side::Buy, &levels(bids), changes).unwrap();
        book.set(Side::Sell, &levels(asks), changes).unwrap();
        book
    }

    fn shown(book: &Book, side: Side) -> String {
        let words: Vec<_> = book.levels(side).map(|(p, q)| format!("{p}x{q}")).collect();
        words.join(" ")
    }

    #[test]
    fn both_sides_show_their_best_level_first() {
        let book = book("99x1 100x2 98x3", "103x1 101x2 102x3", 0);
        assert_eq!(shown(&book, Side::Buy), "10000x200 9900x100 9800x300");
        assert_eq!(shown(&book, Side::Sell), "10100x200 10200x300 10300x100");
        assert_eq!(book.crossed(), None);
    }

    #[test]
    fn a_level_that_is_removed_twice_is_counted_and_changes_nothing() {
        let mut book = book("99x1 100x2", "101x1", 0);
        let mut changes = Vec::new();
        assert_eq!(book.set(Side::Buy, &levels("100x0.00 100x0"), &mut changes), Ok(1));
        assert_eq!(changes.len(), 1);
        assert_eq!(shown(&book, Side::Buy), "9900x100");
    }

    #[test]
    fn changes_are_taken_back_in_reverse() {
        let before = book("99x1 100x2", "101x1", 0);
        let mut book = before.clone();
        let mut changes = Vec::new();
        book.set(Side::Buy, &levels("100x0 100x5.0 97x1 99x2 97x0"), &mut changes).unwrap();
        assert_eq!(shown(&book, Side::Buy), "10000x500 9900x200");
        book.undo(&changes);
        assert_eq!(shown(&book, Side::Buy), shown(&before, Side::Buy));
        assert_eq!(book.checksum(25), before.checksum(25));
    }

    #[test]
    fn a_truncated_side_reports_its_known_depth() {
        let mut book = book("96x1 97x1 98x1 99x1", "101x1", 3);
        book.ends_at_snapshot(Side::Buy, 1_000);
        assert_eq!(book.known_levels(Side::Buy), None);
        let mut cut = Vec::new();
        book.trim(&mut cut);
        assert_eq!((cut.len(), cut[0].price, cut[0].after), (1, 9_600, 0));
        assert_eq!(
            (book.known_to(Side::Buy), book.known_levels(Side::Buy)),
            (Some(9_700), Some(3))
        );
        // Beyond the truncation point, levels that we never received may be missing.
        book.set(Side::Buy, &levels("99x0 95x7"), &mut cut).unwrap();
        book.trim(&mut cut);
        assert_eq!(shown(&book, Side::Buy), "9800x100 9700x100 9500x700");
        assert_eq!(book.known_levels(Side::Buy), Some(2));
        assert_eq!(book.known_to(Side::Sell), None);
    }

    #[test]
    fn books_agree_as_far_as_both_are_known() {
        let integer = book("99x1 98x2 97x3", "101x1", 0);
        let mut cut = book("99x1 98x2", "101x1", 0);
        assert!(!integer.agrees(&cut) && integer.agrees(&integer));
        cut.ends_at_snapshot(Side::Buy, 2);
        assert!(integer.agrees(&cut) && cut.agrees(&integer));
        for (bids, asks) in [("99x1 98x1", "101x1"), ("99x1 98x2", ""), ("98x2 97x3", "101x1")] {
            assert!(!cut.agrees(&book(bids, asks, 0)), "{bids}/{asks}");
        }
    }

    #[test]
    fn a_longer_decimal_widens_the_book_and_keeps_its_levels() {
        let mut book = book("99.5x1", "101x1", 0);
        let long = levels("99.123x1");
        assert_eq!(book.set(Side::Buy, &long, &mut Vec::new()), Err(ScaleError::Wider(3)));
        book.widen(Scales { price: 3, quantity: 0 }).unwrap();
        book.set(Side::Buy, &long, &mut Vec::new()).unwrap();
        assert_eq!(shown(&book, Side::Buy), "99500x100 99123x100");
        assert_eq!(shown(&book, Side::Sell), "101000x100");
        let huge = self::book("92233720368547758x1", "", 0);
        assert_eq!(
            huge.clone().widen(Scales { price: 12, quantity: 2 }),
            Err(ScaleError::TooLarge)
        );
    }

    #[test]
    fn a_checksum_is_over_the_text_that_was_sent() {
        let text = |text: &str| crc32fast::hash(text.as_bytes()).cast_signed();
        let book = book("43231.10x4 43231x6.0", "43232.8x9", 0);
        assert_eq!(book.checksum(25), text("43231.10:4:43232.8:9:43231:6.0"));
        assert_eq!(book.checksum(1), text("43231.10:4:43232.8:9"));
        assert_eq!(Book::default().checksum(25), text(""));
    }

    #[test]
    fn imbalances_are_over_the_best_levels_there_are() {
        let book = book("100x1 99x2 98x3 97x4 96x5 95x6", "101x7", 0);
        let [five, ten, twenty] = book.imbalances().unwrap();
        assert_eq!((five.bids, five.asks), (1_500, 700));
        assert_eq!((ten.bids, twenty.bids), (2_100, 2_100));
    }
}
