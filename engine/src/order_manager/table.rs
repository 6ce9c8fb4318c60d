//! An insert-only hash index. It uses open addressing, so a lookup touches one cache line of cells.
//!
//! A cell holds a hash and an index; the caller compares the entry at that index with its key. Data that must
//! be removed uses [`crate::order_manager::chains`] instead. No result depends on the order of insertion.

use crate::prefetch::prefetch;
use alloc::boxed::Box;
use core::ops::{Range, RangeInclusive};

/// The null index.
pub(crate) const NONE: u32 = u32::MAX;

const EMPTY: u64 = u64::MAX;

/// Cells of the smallest shard.
const CELLS_MIN: usize = 8;

/// The high bits of a hash that select its shard. Each shard doubles by itself, so no insert moves more than a small
/// part of the table.
const SHARD_BITS: u32 = 8;
/// The other bits.
const REST_BITS: u32 = u32::BITS - SHARD_BITS;

#[derive(Debug)]
pub(crate) struct Table {
    shards: Box<[Shard; 1 << SHARD_BITS]>,
}

impl Default for Table {
    fn default() -> Table {
        Table { shards: Box::new(core::array::from_fn(|_| Shard::default())) }
    }
}

impl Table {
    #[inline(always)]
    fn shard(&self, hash: u32) -> &Shard {
        &self.shards[(hash >> REST_BITS) as usize]
    }

    #[inline(always)]
    pub(crate) fn prefetch(&self, hash: u32) {
        let shard = self.shard(hash);
        prefetch(&shard.cells, shard.home(hash));
    }

    /// Guesses the index for prefetching. It is right if the entry is in its home cell or the next one.
    #[inline(always)]
    pub(crate) fn guess(&self, hash: u32) -> u32 {
        let shard = self.shard(hash);
        let cell = |at: usize| shard.cells.get(shard.home(hash) + at).copied().unwrap_or(EMPTY);
        core::hint::select_unpredictable((cell(0) >> 32) as u32 == hash, cell(0), cell(1)) as u32
    }

    /// Returns the index under this hash for which `is_match` is true.
    #[inline(always)]
    pub(crate) fn find(&self, hash: u32, is_match: impl Fn(u32) -> bool) -> Option<u32> {
        let shard = self.shard(hash);
        let mask = shard.cells.len().wrapping_sub(1);
        let mut at = shard.home(hash);
        loop {
            let cell = *shard.cells.get(at & mask)?;
            if (cell >> 32) as u32 == hash && cell != EMPTY && is_match(cell as u32) {
                return Some(cell as u32);
            }
            if cell == EMPTY {
                return None;
            }
            at += 1;
        }
    }

    /// Adds an index that is not under this hash yet.
    #[inline]
    pub(crate) fn insert(&mut self, hash: u32, index: u32) {
        assert!(index != NONE, "the null index cannot be inserted");
        let shard = &mut self.shards[(hash >> REST_BITS) as usize];
        if 2 * (shard.len as usize + 1) > shard.cells.len() {
            shard.grow();
        }
        shard.len += 1;
        shard.put(u64::from(hash) << 32 | u64::from(index));
    }

    /// Returns the indexes whose hash lies in the range, in arbitrary order. The range must end at or before
    /// 2^32.
    pub(crate) fn in_hash_range(&self, hashes: Range<u64>) -> impl Iterator<Item = u32> + '_ {
        let shards = hashes.start >> REST_BITS..hashes.end.div_ceil(1 << REST_BITS);
        shards.flat_map(move |shard| {
            let start = hashes.start.max(shard << REST_BITS);
            let last = hashes.end.min((shard + 1) << REST_BITS) - 1;
            self.shards[shard as usize].in_hash_range(start as u32..=last as u32)
        })
    }
}

/// **Invariants:** the number of cells is 0 or a power of two, and at most half of them are full. No cell is
/// empty between a full cell and the home cell of its hash.
#[derive(Debug, Default)]
struct Shard {
    /// The hash in the upper half, the index in the lower.
    cells: Box<[u64]>,
    len: u32,
    /// The rest of a hash, shifted right by this many bits, is its home cell.
    shift: u32,
}

impl Shard {
    #[inline]
    fn home(&self, hash: u32) -> usize {
        (hash << SHARD_BITS >> self.shift) as usize
    }

    #[inline]
    fn put(&mut self, cell: u64) {
        let mask = self.cells.len() - 1;
        let mut at = self.home((cell >> 32) as u32) & mask;
        while self.cells[at] != EMPTY {
            at = (at + 1) & mask;
        }
        self.cells[at] = cell;
    }

    #[cold]
    #[inline(never)]
    fn grow(&mut self) {
        let length = (2 * self.cells.len()).max(CELLS_MIN);
        assert!(length <= 1 << REST_BITS, "fewer than 2^23 entries in a shard");
        self.shift = u32::BITS - length.trailing_zeros();
        let cells = core::mem::replace(&mut self.cells, alloc::vec![EMPTY; length].into());
        cells.into_iter().filter(|cell| *cell != EMPTY).for_each(|cell| self.put(cell));
    }

    fn in_hash_range(&self, hashes: RangeInclusive<u32>) -> impl Iterator<Item = u32> + '_ {
        let mask = self.cells.len().wrapping_sub(1);
        let first = self.home(*hashes.start());
        let last = self.home(*hashes.end());
        // Continue past the last home cell up to an empty cell, but wrap around at most once.
        let cells = (first..first + self.cells.len()).map(move |at| (at, self.cells[at & mask]));
        cells
            .take_while(move |(at, cell)| *at <= last || *cell != EMPTY)
            .filter(move |(_, cell)| *cell != EMPTY && hashes.contains(&((cell >> 32) as u32)))
            .map(|(_, cell)| cell as u32)
    }
}

/// Hashes two numbers. Nobody can force collisions without knowing the seed.
#[inline]
pub(crate) fn mix(seed: u64, one: u64, other: u64) -> u64 {
    let product = u128::from(seed ^ one ^ 0x9e37_79b9_7f4a_7c15)
        * u128::from(seed.rotate_left(32) ^ other ^ 0xd6e8_feb8_6659_fd93);
    (product >> 64) as u64 ^ product as u64
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::collections::BTreeSet;

    /// Few distinct homes, so that cells run into each other and around the end.
    fn hash_of(index: u32) -> u32 {
        let spread = (mix(7, u64::from(index), 0) >> 32) as u32;
        if index.is_multiple_of(3) { spread | 0xffff_ff00 } else { spread }
    }

    #[test]
    fn a_table_holds_what_a_set_holds() {
        let (mut table, mut set) = (Table::default(), BTreeSet::new());
        for step in 0u64..5_000 {
            let index = (mix(1, step, 0) % 1_500) as u32;
            let hash = hash_of(index);
            assert_eq!(table.find(hash, |at| at == index).is_some(), set.contains(&index));
            if set.insert(index) {
                table.insert(hash, index);
            }
        }
        assert_eq!(table.in_hash_range(0..1 << 32).collect::<BTreeSet<_>>(), set);
    }

    #[test]
    fn ranges_of_hashes_together_hold_every_index_once() {
        for count in [0u32, 1, 5, 100, 3_000] {
            let mut table = Table::default();
            (0..count).for_each(|index| table.insert(hash_of(index), index));
            let step = (1u64 << 32) / 37;
            let mut found: alloc::vec::Vec<u32> = (0..38)
                .flat_map(|part| {
                    let end = ((part + 1) * step).min(1 << 32);
                    table.in_hash_range(part * step..end).collect::<alloc::vec::Vec<_>>()
                })
                .collect();
            found.sort_unstable();
            assert_eq!(found, (0..count).collect::<alloc::vec::Vec<_>>());
        }
    }
}
