//! A chained hash table of open orders: the orders in one bucket form a linked list.
//!
//! Nearly every command inserts or removes an order. An insert prepends to a chain and a removal unlinks from
//! it, regardless of what else is in the table. The links are stored with the order's other fields. Data that
//! is never removed uses a [`crate::order_manager::table`] instead.
//!
//! The table grows and shrinks by linear hashing: a few buckets at a time are split in two, or merged again. So no
//! command moves more than a few orders, however many are open.

use crate::matching::order_index::OrderIndex;
use crate::paged::{Paged, size};
use core::ops::Range;

/// The buckets that are added or removed in one step, and those of the smallest table.
const STEP_BUCKETS: usize = 64;

/// The table grows when it has fewer buckets per entry than this, because each step along a chain costs a
/// cache miss and a mispredicted branch. A bucket that is not split yet has twice the entries of the others.
const BUCKETS_PER_ENTRY_MIN: usize = 8;

/// The table shrinks when it has more buckets per entry than this, because the state hash sweep visits all
/// buckets of a range, even empty ones.
const BUCKETS_PER_ENTRY_MAX: usize = 32;
// One step for each insert or removal must keep up with them.
const _: () = assert!(BUCKETS_PER_ENTRY_MAX <= STEP_BUCKETS);

/// The storage of the chain links.
pub(crate) trait Links {
    /// Returns the next entry of the chain.
    fn next(&self, index: OrderIndex) -> OrderIndex;
    fn set_next(&mut self, index: OrderIndex, next: OrderIndex);
    /// Returns the hash that the entry was inserted with.
    fn hash(&self, index: OrderIndex) -> u32;
}

/// **Invariants:** the number of buckets is a multiple of [`STEP_BUCKETS`]. Each entry is in the chain of its hash
/// exactly once.
#[derive(Debug)]
pub(crate) struct Chains {
    /// The first entry of each chain.
    first: Paged<OrderIndex, { size(1_024) }, { size(262_144) }>,
    /// The length of `first`, which takes more instructions to find.
    buckets: usize,
    /// The number of buckets, rounded up to a power of two, less one.
    mask: usize,
    len: usize,
}

impl Default for Chains {
    fn default() -> Chains {
        let mut first = Paged::default();
        first.extend_to(STEP_BUCKETS, OrderIndex::NONE);
        Chains { first, buckets: STEP_BUCKETS, mask: STEP_BUCKETS - 1, len: 0 }
    }
}

impl Chains {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    /// The low bits of a hash. If their bucket does not exist yet, it is one bit less.
    #[inline(always)]
    fn bucket(&self, hash: u32) -> usize {
        let split = hash as usize & self.mask;
        core::hint::select_unpredictable(split < self.buckets, split, split & self.mask >> 1)
    }

    /// Returns the entry in this hash's chain for which `is_match` is true.
    #[inline(always)]
    pub(crate) fn find(
        &self,
        links: &impl Links,
        hash: u32,
        is_match: impl Fn(OrderIndex) -> bool,
    ) -> Option<OrderIndex> {
        let mut index = self.first(hash);
        while !index.is_none() {
            if is_match(index) {
                return Some(index);
            }
            index = links.next(index);
        }
        None
    }

    /// Prefetches the bucket of a hash.
    #[inline(always)]
    pub(crate) fn prefetch(&self, hash: u32) {
        self.first.prefetch(self.bucket(hash));
    }

    /// Returns the first entry of a hash's chain, which is usually the wanted one.
    #[inline(always)]
    pub(crate) fn first(&self, hash: u32) -> OrderIndex {
        self.first[self.bucket(hash)]
    }

    /// Grows the table to hold this many entries.
    pub(crate) fn reserve(&mut self, links: &mut impl Links, indexes: usize) {
        while indexes > self.buckets / BUCKETS_PER_ENTRY_MIN {
            self.grow(links);
        }
    }

    /// Adds an entry that is not in any chain.
    #[inline(always)]
    pub(crate) fn insert(&mut self, links: &mut impl Links, hash: u32, index: OrderIndex) {
        let next = self.insert_unlinked(links, hash, index);
        links.set_next(index, next);
    }

    /// Like `insert`, but the caller must set the entry's link to the returned index.
    #[inline(always)]
    pub(crate) fn insert_unlinked(
        &mut self,
        links: &mut impl Links,
        hash: u32,
        index: OrderIndex,
    ) -> OrderIndex {
        debug_assert!(!index.is_none(), "the null index joins a chain");
        if self.len >= self.buckets / BUCKETS_PER_ENTRY_MIN {
            self.grow(links);
        }
        self.len += 1;
        self.put_first(hash, index)
    }

    /// Makes the entry the first of its chain and returns the previous first entry.
    #[inline(always)]
    fn put_first(&mut self, hash: u32, index: OrderIndex) -> OrderIndex {
        let bucket = self.bucket(hash);
        core::mem::replace(&mut self.first[bucket], index)
    }

    /// Adds buckets, and splits those that had their entries so far.
    #[cold]
    #[inline(never)]
    fn grow(&mut self, links: &mut impl Links) {
        let added = self.buckets..self.buckets + STEP_BUCKETS;
        assert!(added.end <= 1 << 31, "fewer than 2^28 open orders");
        self.first.extend_to(added.end, OrderIndex::NONE);
        self.buckets = added.end;
        self.mask = added.end.next_power_of_two() - 1;
        for bucket in added {
            let chain =
                core::mem::replace(&mut self.first[bucket & self.mask >> 1], OrderIndex::NONE);
            self.put_all(links, chain);
        }
    }

    /// Removes the last buckets, and merges each with the one from which it was split.
    #[cold]
    #[inline(never)]
    fn shrink(&mut self, links: &mut impl Links) {
        let length = self.buckets - STEP_BUCKETS;
        let chains: [_; STEP_BUCKETS] = core::array::from_fn(|offset| self.first[length + offset]);
        self.first.truncate(length);
        self.buckets = length;
        self.mask = length.next_power_of_two() - 1;
        for chain in chains {
            self.put_all(links, chain);
        }
    }

    /// Puts each entry of a chain that is in no bucket into the bucket of its hash.
    #[inline]
    fn put_all(&mut self, links: &mut impl Links, mut index: OrderIndex) {
        while !index.is_none() {
            let next = links.next(index);
            links.set_next(index, self.put_first(links.hash(index), index));
            index = next;
        }
    }

    /// Removes an entry from the chain of its hash.
    #[inline(always)]
    pub(crate) fn remove(&mut self, links: &mut impl Links, hash: u32, index: OrderIndex) {
        let next = links.next(index);
        let bucket = self.bucket(hash);
        let mut before = self.first[bucket];
        self.len -= 1;
        if before == index {
            self.first[bucket] = next;
        } else {
            loop {
                assert!(!before.is_none(), "slot {index:?} is in no chain");
                let after = links.next(before);
                if after == index {
                    break;
                }
                before = after;
            }
            links.set_next(before, next);
        }
        if (self.buckets - STEP_BUCKETS) / BUCKETS_PER_ENTRY_MAX > self.len {
            self.shrink(links);
        }
    }

    /// Returns the entries whose bit-reversed hash lies in the range, in arbitrary order. Reversing the bits maps
    /// a range to a set of buckets at any table size. The range must end at or before 2^32.
    pub(crate) fn in_hash_range<'a>(
        &'a self,
        links: &'a impl Links,
        range: Range<u64>,
    ) -> impl Iterator<Item = OrderIndex> + 'a {
        // Every bucket of this many bits exists, and some are split by the next bit.
        let bits = self.buckets.ilog2();
        let prefix = |reversed: u64| reversed >> (u32::BITS - bits);
        let prefixes =
            if range.is_empty() { 0..0 } else { prefix(range.start)..prefix(range.end - 1) + 1 };
        let buckets = move |prefix: u64| {
            // The high bits of the reversed hash are the reversed low bits, which select the bucket.
            let low = (prefix as u32).reverse_bits() as usize >> (u32::BITS - bits);
            [low, low | 1 << bits]
        };
        prefixes
            .flat_map(buckets)
            .filter_map(|bucket| self.first.get(bucket)?.some())
            .flat_map(|first| {
                core::iter::successors(Some(first), |index| links.next(*index).some())
            })
            .filter(move |index| range.contains(&links.hash(*index).reverse_bits().into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::order_manager::table::mix;
    use alloc::collections::BTreeSet;
    use alloc::vec::Vec;

    /// Entries that are hashed by their index, with many collisions.
    struct Numbers(Vec<OrderIndex>);

    fn hash_of(index: OrderIndex) -> u32 {
        (mix(7, u64::from(index.0 / 3), 0) >> 32) as u32
    }

    impl Links for Numbers {
        fn next(&self, index: OrderIndex) -> OrderIndex {
            self.0[index.0 as usize]
        }

        fn set_next(&mut self, index: OrderIndex, next: OrderIndex) {
            self.0[index.0 as usize] = next;
        }

        fn hash(&self, index: OrderIndex) -> u32 {
            hash_of(index)
        }
    }

    #[test]
    fn chains_hold_what_a_set_holds() {
        let mut links = Numbers(alloc::vec![OrderIndex::NONE; 1_001]);
        let (mut chains, mut set) = (Chains::default(), BTreeSet::new());
        for step in 0..20_000u64 {
            let index = OrderIndex(1 + (mix(step, 3, 5) % 1_000) as u32);
            let hash = hash_of(index);
            let found = chains.find(&links, hash, |at| at == index);
            assert_eq!(found.is_some(), set.contains(&index));
            if set.remove(&index) {
                chains.remove(&mut links, hash, index);
            } else {
                set.insert(index);
                chains.insert(&mut links, hash, index);
            }
            assert_eq!(chains.len(), set.len());
        }
        assert_eq!(chains.in_hash_range(&links, 0..1 << 32).collect::<BTreeSet<_>>(), set);
    }

    /// A loaded engine sweeps a table that was never larger, and must get the same result.
    #[test]
    fn a_table_that_was_larger_has_the_same_entries_in_every_range_and_is_small_again() {
        let mut links = [(); 2].map(|()| Numbers(alloc::vec![OrderIndex::NONE; 10_001]));
        let mut chains = [(); 2].map(|()| Chains::default());
        (1..=10_000)
            .map(OrderIndex)
            .for_each(|index| chains[0].insert(&mut links[0], hash_of(index), index));
        let buckets = chains[0].first.len();
        for index in (1..=10_000).map(OrderIndex) {
            let stays = index.0.is_multiple_of(100);
            match stays {
                true => chains[1].insert(&mut links[1], hash_of(index), index),
                false => chains[0].remove(&mut links[0], hash_of(index), index),
            }
            let before = chains[0].first.len();
            let buckets_max = BUCKETS_PER_ENTRY_MAX * chains[0].len() + 2 * STEP_BUCKETS;
            assert!(before <= buckets_max, "{before} buckets");
        }
        assert!(chains[0].first.len() * 16 <= buckets);
        assert_ne!(chains[0].first.len(), chains[1].first.len());
        let step = (1u64 << 32) / 37;
        for part in 0..38 {
            let range = part * step..((part + 1) * step).min(1 << 32);
            let [large, small] = [0, 1].map(|at| {
                let mut found: Vec<OrderIndex> =
                    chains[at].in_hash_range(&links[at], range.clone()).collect();
                found.sort_unstable();
                found
            });
            assert_eq!(large, small, "{range:?}");
        }
    }

    /// Counts the links that are changed.
    struct Counted(Numbers, usize);

    impl Links for Counted {
        fn next(&self, index: OrderIndex) -> OrderIndex {
            self.0.next(index)
        }

        fn set_next(&mut self, index: OrderIndex, next: OrderIndex) {
            self.1 += 1;
            self.0.set_next(index, next);
        }

        fn hash(&self, index: OrderIndex) -> u32 {
            hash_of(index)
        }
    }

    #[test]
    fn no_insert_and_no_removal_moves_more_than_a_few_entries() {
        let mut links = Counted(Numbers(alloc::vec![OrderIndex::NONE; 100_001]), 0);
        let mut chains = Chains::default();
        for change in [Chains::insert, Chains::remove] {
            for index in (1..=100_000).map(OrderIndex) {
                change(&mut chains, &mut links, hash_of(index), index);
                let moved = core::mem::take(&mut links.1);
                assert!(moved <= 2 * STEP_BUCKETS, "{moved} at {index:?}");
            }
        }
        assert_eq!(chains.first.len(), STEP_BUCKETS);
    }

    #[test]
    fn ranges_of_hashes_together_hold_every_entry_once() {
        for count in [0u32, 1, 5, 100, 3_000] {
            let mut links = Numbers(alloc::vec![OrderIndex::NONE; count as usize + 1]);
            let mut chains = Chains::default();
            let indexes = (1..=count).map(OrderIndex);
            indexes.clone().for_each(|index| chains.insert(&mut links, hash_of(index), index));
            let step = (1u64 << 32) / 37;
            let mut found = Vec::new();
            for part in 0..38 {
                let end = ((part + 1) * step).min(1 << 32);
                found.extend(chains.in_hash_range(&links, part * step..end));
            }
            found.sort_unstable();
            assert_eq!(found, indexes.collect::<Vec<_>>());
        }
    }
}
