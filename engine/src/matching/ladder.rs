//! The price levels of one side of a book, sorted by price.
//!
//! A price is an integer number of grid units. 64 adjacent prices share a page, which exists while one of
//! them has orders. Within a page a bitmap finds the next level, and pages are linked to each other. An
//! ordered map of the pages is used only when a page is added or removed, or when a lookup misses a small
//! direct-mapped page cache. So a book with close prices needs no search, and a sparse one needs one search
//! of the map.

use crate::order_manager::divisor::{Divisor, gcd};
use crate::order_manager::table::NONE;
use crate::paged::{Paged, size};
use crate::prefetch::prefetch;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use protocol::{Price, Side};

const PAGE: u64 = 64;

/// The grid unit is checked again after this many new pages, plus half the number of existing pages.
const PAGES_BETWEEN_CHECKS: usize = 64;

/// The page cache grows no further, because it is filled again each time. A book with more pages searches the map more often.
const CACHED_PAGES_MAX: usize = 1 << 14;

#[derive(Debug, Clone)]
struct Page {
    number: u64,
    /// A bit for each level that exists.
    occupied: u64,
    /// The adjacent existing pages, however far away their prices are.
    better: u32,
    worse: u32,
    levels: [u32; PAGE as usize],
}

#[derive(Debug, Clone, Copy)]
struct CachedPage {
    number: u64,
    page: u32,
}

/// An empty cache entry: no page has this number.
const NO_PAGE: CachedPage = CachedPage { number: u64::MAX, page: NONE };

/// The position in the ladder at which a price's level is or would be.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LadderPosition {
    page: u32,
    key: u64,
}

/// **Invariants:** every page has a level. `by_number` holds exactly the existing pages, and the links follow
/// its order. Every entry of `page_cache` is correct. `best` has the smallest key.
#[derive(Debug)]
pub(crate) struct Ladder {
    /// XOR mask that converts between a grid index and a key. Keys increase from the best price to the worst.
    flip: u64,
    grid: Divisor,
    best: u32,
    best_key: u64,
    pages: Paged<Page, { size(8) }, { size(256) }>,
    free: Paged<u32, { size(64) }, { size(256) }>,
    by_number: BTreeMap<u64, u32>,
    page_cache: Vec<CachedPage>,
    /// Pages opened since the grid unit was last checked.
    pages_opened: usize,
}

impl Ladder {
    pub(crate) fn new(side: Side, grid: Divisor) -> Ladder {
        Ladder {
            flip: match side {
                Side::Buy => u64::MAX,
                Side::Sell => 0,
            },
            grid,
            best: NONE,
            best_key: u64::MAX,
            pages: Paged::default(),
            free: Paged::default(),
            by_number: BTreeMap::new(),
            page_cache: Vec::new(),
            pages_opened: 0,
        }
    }

    /// The best level.
    #[inline]
    pub(crate) fn best(&self) -> Option<u32> {
        Some(self.best).filter(|level| *level != NONE)
    }

    #[inline]
    fn key(&self, price: Price) -> Option<u64> {
        self.grid.quotient(price.0).map(|index| index ^ self.flip)
    }

    #[inline]
    fn cached_page(&self, number: u64) -> Option<u32> {
        let mask = self.page_cache.len().wrapping_sub(1);
        let cached = self.page_cache.get(number as usize & mask)?;
        (cached.number == number).then_some(cached.page)
    }

    /// Returns the page of a price and the offset in it, if the page is in the cache.
    #[inline(always)]
    fn cached_position(&self, price: Price) -> Option<(&Page, usize)> {
        let key = self.key(price)?;
        Some((self.pages.get(self.cached_page(key / PAGE)? as usize)?, (key % PAGE) as usize))
    }

    #[inline(always)]
    pub(crate) fn prefetch_page(&self, price: Price) {
        if let Some((page, at)) = self.cached_position(price) {
            prefetch(core::slice::from_ref(&page.occupied), 0);
            prefetch(&page.levels, at);
        }
    }

    /// Guesses the level of a price for prefetching. The result may be any number.
    #[inline(always)]
    pub(crate) fn guess(&self, price: Price) -> u32 {
        self.cached_position(price).map_or(NONE, |(page, at)| page.levels[at])
    }

    /// The level of a price.
    pub(crate) fn find(&self, price: Price) -> Option<u32> {
        let key = self.key(price)?;
        let number = key / PAGE;
        let page = self.cached_page(number).or_else(|| self.by_number.get(&number).copied())?;
        self.level(LadderPosition { page, key })
    }

    /// Returns the position of a price. If it has no level, the caller must put one there.
    #[inline(always)]
    pub(crate) fn position(&mut self, price: Price) -> LadderPosition {
        if let Some(key) = self.key(price)
            && let Some(page) = self.cached_page(key / PAGE)
        {
            return LadderPosition { page, key };
        }
        self.position_slow(price)
    }

    #[cold]
    #[inline(never)]
    fn position_slow(&mut self, price: Price) -> LadderPosition {
        if self.key(price).is_none() {
            self.rebuild(gcd(self.grid.unit(), price.0));
        } else if self.pages_opened > self.by_number.len() / 2 + PAGES_BETWEEN_CHECKS {
            self.check_grid(price);
        }
        let key = self.key(price).expect("the grid was made to fit");
        let number = key / PAGE;
        let page = match self.by_number.get(&number) {
            Some(page) => *page,
            None => self.open_page(number),
        };
        self.remember(CachedPage { number, page });
        LadderPosition { page, key }
    }

    fn remember(&mut self, cached: CachedPage) {
        if self.page_cache.len() < CACHED_PAGES_MAX.min(2 * self.by_number.len()) {
            let length = (4 * self.by_number.len()).next_power_of_two().clamp(16, CACHED_PAGES_MAX);
            self.page_cache.clear();
            self.page_cache.resize(length, NO_PAGE);
            for (number, page) in &self.by_number {
                self.page_cache[*number as usize & (length - 1)] =
                    CachedPage { number: *number, page: *page };
            }
        }
        let mask = self.page_cache.len() - 1;
        self.page_cache[cached.number as usize & mask] = cached;
    }

    fn open_page(&mut self, number: u64) -> u32 {
        let better = self.by_number.range(..number).next_back().map_or(NONE, |(_, page)| *page);
        let worse = self.by_number.range(number..).next().map_or(NONE, |(_, page)| *page);
        let levels = [NONE; PAGE as usize];
        let page = Page { number, occupied: 0, better, worse, levels };
        let at = match self.free.pop() {
            Some(at) => {
                self.pages[at as usize] = page;
                at
            }
            None => {
                self.pages.push(page);
                u32::try_from(self.pages.len() - 1).expect("fewer than 2^32 pages")
            }
        };
        self.link(better, worse, at, at);
        let previous = self.by_number.insert(number, at);
        assert!(previous.is_none(), "page {number} exists twice");
        self.pages_opened += 1;
        at
    }

    #[cold]
    #[inline(never)]
    fn close_page(&mut self, at: u32) {
        let Page { number, better, worse, occupied, .. } = self.pages[at as usize];
        assert!(occupied == 0, "page {number} is closed with levels");
        self.link(better, worse, worse, better);
        let removed = self.by_number.remove(&number);
        assert!(removed == Some(at), "page {number} is {removed:?}, not {at}");
        let mask = self.page_cache.len().wrapping_sub(1);
        if let Some(cached) = self.page_cache.get_mut(number as usize & mask)
            && cached.number == number
        {
            *cached = NO_PAGE;
        }
        self.free.push(at);
    }

    /// Sets the links of the pages `better` and `worse` that point towards each other.
    fn link(&mut self, better: u32, worse: u32, next_worse: u32, next_better: u32) {
        if let Some(page) = self.pages.get_mut(better as usize) {
            page.worse = next_worse;
        }
        if let Some(page) = self.pages.get_mut(worse as usize) {
            page.better = next_better;
        }
    }

    /// Returns the level at a position.
    #[inline(always)]
    pub(crate) fn level(&self, position: LadderPosition) -> Option<u32> {
        let page = &self.pages[position.page as usize];
        let at = position.key % PAGE;
        (page.occupied >> at & 1 != 0).then(|| page.levels[at as usize])
    }

    /// Puts a level at an empty position.
    #[inline(always)]
    pub(crate) fn put(&mut self, position: LadderPosition, level: u32) {
        let page = &mut self.pages[position.page as usize];
        let at = position.key % PAGE;
        assert!(page.occupied >> at & 1 == 0, "a level is put where one is");
        page.occupied |= 1 << at;
        page.levels[at as usize] = level;
        if position.key < self.best_key || self.best == NONE {
            (self.best, self.best_key) = (level, position.key);
        }
    }

    /// Removes the level of a price.
    #[inline]
    pub(crate) fn take(&mut self, price: Price) {
        let LadderPosition { page, key } = self.position(price);
        let at = key % PAGE;
        let occupied = &mut self.pages[page as usize].occupied;
        assert!(*occupied >> at & 1 != 0, "a level is taken where none is");
        *occupied &= !(1 << at);
        if key == self.best_key {
            (self.best_key, self.best) =
                self.after(LadderPosition { page, key }).unwrap_or((u64::MAX, NONE));
        }
        if self.pages[page as usize].occupied == 0 {
            self.close_page(page);
        }
        debug_assert!(
            (self.best == NONE) == self.by_number.is_empty(),
            "levels without a best one"
        );
    }

    /// Returns the key and the next worse level after a position.
    #[inline]
    fn after(&self, position: LadderPosition) -> Option<(u64, u32)> {
        let mut page = &self.pages[position.page as usize];
        // Two shifts, because one shift by 64 would overflow at the last position of a page.
        let mut bits = page.occupied >> (position.key % PAGE) >> 1 << (position.key % PAGE) << 1;
        if bits == 0 {
            page = self.pages.get(page.worse as usize)?;
            bits = page.occupied;
        }
        let at = u64::from(bits.trailing_zeros());
        Some((page.number * PAGE + at, page.levels[at as usize]))
    }

    /// Keys and levels from best to worst.
    fn iter(&self) -> impl Iterator<Item = (u64, u32)> + '_ {
        let first = (self.best != NONE).then_some((self.best_key, self.best));
        core::iter::successors(first, |(key, _)| {
            let number = key / PAGE;
            let page = self.cached_page(number).or_else(|| self.by_number.get(&number).copied());
            self.after(LadderPosition { page: page.expect("a level is in a page"), key: *key })
        })
    }

    /// Levels from best to worst.
    pub(crate) fn levels(&self) -> impl Iterator<Item = u32> + '_ {
        self.iter().map(|(_, level)| level)
    }

    /// Makes the grid coarser if the prices that required a fine one have left the book. A coarse grid keeps
    /// adjacent levels in one page.
    fn check_grid(&mut self, price: Price) {
        self.pages_opened = 0;
        let index = self.grid.quotient(price.0).unwrap_or(1);
        let mut common = index;
        for (key, _) in self.iter() {
            common = gcd(common, key ^ self.flip);
            if common == 1 {
                return;
            }
        }
        self.rebuild(self.grid.unit() * common);
    }

    #[cold]
    fn rebuild(&mut self, unit: u64) {
        assert!(unit != 0, "a grid without a unit");
        let prices: Vec<(Price, u32)> = self
            .iter()
            .map(|(key, level)| (Price((key ^ self.flip) * self.grid.unit()), level))
            .collect();
        let flip = self.flip;
        *self = Ladder { flip, ..Ladder::new(Side::Sell, Divisor::new(unit)) };
        for (price, level) in prices {
            // A check of the grid would see only the prices so far, and make it too coarse for the others.
            self.pages_opened = 0;
            let position = self.position(price);
            self.put(position, level);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::order_manager::table::mix;

    /// Returns a price from one of several distributions: close, on a coarse grid, far apart or arbitrary.
    fn price(step: u64) -> Price {
        let number = mix(3, step, 0);
        Price(match number % 16 {
            0 => 1 + number % Price::MAX.0,
            1 => 1 + (number >> 32) % 1_000,
            2 | 3 => (1 + (number >> 32) % 64) << 50,
            _ => (50_000 + (number >> 32) % 300) * 1_000_000,
        })
    }

    fn check(ladder: &Ladder, model: &BTreeMap<Price, u32>, side: Side) {
        let mut expected: Vec<u32> = model.values().copied().collect();
        if side == Side::Buy {
            expected.reverse();
        }
        assert_eq!(ladder.levels().collect::<Vec<_>>(), expected);
        assert_eq!(ladder.best(), expected.first().copied());
        assert!(model.iter().all(|(price, level)| ladder.find(*price) == Some(*level)));
        assert!(ladder.by_number.len() <= model.len());
    }

    #[test]
    fn a_price_between_those_of_many_pages_makes_the_grid_finer() {
        let (mut ladder, mut model) = (Ladder::new(Side::Sell, Divisor::new(100)), BTreeMap::new());
        for (level, price) in (0..).zip((1..=1_000).map(|it| Price(it * 100)).chain([Price(101)])) {
            let position = ladder.position(price);
            ladder.put(position, level);
            model.insert(price, level);
        }
        check(&ladder, &model, Side::Sell);
    }

    #[test]
    fn a_ladder_holds_what_an_ordered_map_holds() {
        for (side, tick) in [(Side::Buy, 0), (Side::Sell, 0), (Side::Buy, 1_000_000)] {
            let grid = if tick == 0 { Divisor::NOTHING } else { Divisor::new(tick) };
            let (mut ladder, mut model) = (Ladder::new(side, grid), BTreeMap::new());
            for step in 0..6_000u64 {
                let price = price(step % 1_500);
                let position = ladder.position(price);
                match model.remove(&price) {
                    Some(level) => {
                        assert_eq!(ladder.level(position), Some(level));
                        ladder.take(price);
                    }
                    None => {
                        assert_eq!(ladder.level(position), None);
                        ladder.put(position, step as u32);
                        model.insert(price, step as u32);
                    }
                }
                if step % 37 == 0 {
                    check(&ladder, &model, side);
                }
            }
            check(&ladder, &model, side);
        }
    }

    #[test]
    fn a_grid_recovers_from_a_price_that_was_removed() {
        let mut ladder = Ladder::new(Side::Sell, Divisor::NOTHING);
        let add = |ladder: &mut Ladder, price| {
            let position = ladder.position(Price(price));
            ladder.put(position, 1);
        };
        add(&mut ladder, 7);
        for at in 1..=1_000 {
            add(&mut ladder, at * 1_000_000);
        }
        assert_eq!((ladder.grid.unit(), ladder.by_number.len()), (1, 1_001));
        ladder.take(Price(7));
        for at in 1_001..3_000 {
            add(&mut ladder, at * 1_000_000);
        }
        assert_eq!((ladder.grid.unit(), ladder.by_number.len()), (1_000_000, 47));
    }
}
