//! A hash index of the newest rows of a list. Rows are added in their order, and never removed.

use std::hash::{BuildHasher, RandomState};
use std::ops::Range;

use crate::ids::mix;

/// Marks the end of a chain. Entries count rows from 1.
const NONE: u32 = 0;

/// Each bucket has a chain of rows, newest first. A new row overwrites the link of the row that is as much older as there are links,
/// so the index never grows.
#[derive(Debug, Clone)]
pub struct RowIndex {
    /// The number of the first row that was added.
    first: u64,
    count: u32,
    /// Clients choose some keys, and must not be able to fill one bucket.
    seed: u64,
    /// The newest entry of each bucket. Both lengths are the same power of two.
    newest: Box<[u32]>,
    /// For each of the newest entries, the one before it in its bucket.
    earlier: Box<[u32]>,
}

impl RowIndex {
    /// Creates an index that finds at least this many rows. `first` is the number of the row that is added first.
    pub fn new(first: u64, rows: usize) -> RowIndex {
        let entries = || vec![NONE; rows.next_power_of_two()].into_boxed_slice();
        let seed = RandomState::new().hash_one(first);
        RowIndex { first, count: 0, seed, newest: entries(), earlier: entries() }
    }

    /// How many of the newest rows it finds.
    pub fn capacity(&self) -> usize {
        self.earlier.len()
    }

    /// The number of the row that is added next.
    pub fn end(&self) -> u64 {
        self.first + u64::from(self.count)
    }

    /// Whether it finds all of these rows, once those from [`RowIndex::end`] on are added.
    pub fn can_cover(&self, rows: &Range<u64>) -> bool {
        (self.first..=self.end()).contains(&rows.start)
            && self.end() <= rows.end
            && rows.end - rows.start <= self.earlier.len() as u64
            && rows.end - self.first < u64::from(u32::MAX)
    }

    #[inline]
    pub fn push(&mut self, key: u64) {
        self.count += 1;
        let earlier = std::mem::replace(&mut self.newest[self.bucket(key)], self.count);
        self.earlier[self.link(self.count)] = earlier;
    }

    /// Returns the numbers of the rows that may have this key, newest first.
    pub fn candidates(&self, key: u64) -> impl Iterator<Item = u64> {
        let is_kept =
            |entry: &u32| *entry != NONE && ((self.count - entry) as usize) < self.earlier.len();
        let newest = Some(self.newest[self.bucket(key)]).filter(is_kept);
        let chain = std::iter::successors(newest, move |entry| {
            Some(self.earlier[self.link(*entry)]).filter(is_kept)
        });
        chain.map(|entry| self.first + u64::from(entry - 1))
    }

    fn bucket(&self, key: u64) -> usize {
        mix(key ^ self.seed) as usize & (self.newest.len() - 1)
    }

    fn link(&self, entry: u32) -> usize {
        entry as usize & (self.earlier.len() - 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_meets_every_kept_row_of_its_key_and_few_others() {
        let key_of = |row: u64| row % 3_000;
        let mut index = RowIndex::new(50, 4_000);
        (50..20_000).for_each(|row| index.push(key_of(row)));
        assert!(index.can_cover(&(16_000..20_000)) && !index.can_cover(&(15_000..20_000)));
        let mut visited = 0;
        for key in 0..6_000 {
            visited += index.candidates(key).count();
            let found = index.candidates(key).filter(|row| *row >= 16_000 && key_of(*row) == key);
            assert!(found.eq((16_000..20_000).rev().filter(|row| key_of(*row) == key)), "{key}");
        }
        assert!(visited < 2 * 6_000, "{visited}");
    }
}
