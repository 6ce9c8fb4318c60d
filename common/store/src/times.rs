//! The times at which numbered records passed a stage: a ring of the newest batches, with one writer and any
//! number of readers. Nobody blocks; a lookup of an overwritten batch finds nothing.
//!
//! ```text
//!   written ──┐
//!   … | first, last, at … | first, last, at … |  being written  | …
//! ```

use std::sync::atomic::{AtomicU64, Ordering};

use crate::map::MapMut;
use crate::memory::Memory;

/// Batches kept: more than a writer produces in 20 ms, the interval at which readers poll.
#[cfg(not(loom))]
pub const BATCHES: u64 = 1 << 12;
#[cfg(loom)]
pub const BATCHES: u64 = 2;

/// Offsets: the count of batches ever written, the index of the first valid batch, and the batches.
const WRITTEN: usize = 0;
const BEGUN: usize = 8;
const FIRST_BATCH: usize = 128;
const BATCH_BYTES: usize = 32;
/// Memory that the times of one stage take.
pub const TIMES_BYTES: usize = FIRST_BATCH + BATCHES as usize * BATCH_BYTES;

/// **Invariants:** the record numbers of valid batches increase.
///
/// Each batch has `N` times, two at most.
pub struct Times<const N: usize, M = MapMut> {
    memory: M,
    offset: usize,
    /// The index of the last batch found. Readers look up consecutive numbers.
    near: AtomicU64,
}

/// The batch of a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BatchTimes<const N: usize> {
    /// The number of its first record.
    pub first: u64,
    /// The times that the writer recorded.
    pub at: [u64; N],
}

impl<const N: usize, M: Memory> Times<N, M> {
    /// Uses the [`TIMES_BYTES`] bytes from `offset` on.
    pub(crate) fn at(memory: M, offset: usize) -> Times<N, M> {
        const { assert!(16 + 8 * N <= BATCH_BYTES) };
        Times { memory, offset, near: AtomicU64::new(0) }
    }

    /// Where a word of a batch lies: first, last, then its times.
    #[inline]
    fn word(&self, index: u64, word: usize) -> usize {
        self.offset + FIRST_BATCH + (index % BATCHES) as usize * BATCH_BYTES + 8 * word
    }

    /// Records the times of the records `first ..= last`. There must be only one writer.
    #[inline]
    pub fn record(&self, first: u64, last: u64, at: [u64; N]) {
        let index = self.memory.load(self.offset + WRITTEN, Ordering::Relaxed);
        // A reader that sees one of these stores also sees the count that includes the previous batch, and so
        // knows that the old batch here is being overwritten.
        for (word, value) in [first, last].into_iter().chain(at).enumerate() {
            self.memory.store(self.word(index, word), value, Ordering::Release);
        }
        self.memory.store(self.offset + WRITTEN, index + 1, Ordering::Release);
    }

    /// Restarts the numbering, which invalidates all earlier batches.
    pub fn begin(&self) {
        self.memory.store(
            self.offset + BEGUN,
            self.memory.load(self.offset + WRITTEN, Ordering::Relaxed),
            Ordering::Release,
        );
    }

    /// The batch of a record, if it is kept.
    #[inline]
    pub fn find(&self, number: u64) -> Option<BatchTimes<N>> {
        let written = self.memory.load(self.offset + WRITTEN, Ordering::Acquire);
        let begun = self.memory.load(self.offset + BEGUN, Ordering::Acquire);
        let oldest = (written + 1).saturating_sub(BATCHES).max(begun);
        let near = self.near.load(Ordering::Relaxed);
        let is_kept = |index: &u64| (oldest..written).contains(index);
        let found =
            (near..near + 2).filter(is_kept).find_map(|it| Some((it, self.read(it, number)?)));
        let (index, passed) = found.or_else(|| {
            let index = self.search(oldest, written, number);
            Some((index, self.read(index, number).filter(|_| is_kept(&index))?))
        })?;
        self.near.store(index, Ordering::Relaxed);
        Some(passed)
    }

    /// Returns the index of the first batch that does not end before the number.
    fn search(&self, mut from: u64, mut to: u64, number: u64) -> u64 {
        while from < to {
            let middle = from + (to - from) / 2;
            match self.memory.load(self.word(middle, 1), Ordering::Acquire) < number {
                true => from = middle + 1,
                false => to = middle,
            }
        }
        from
    }

    /// Returns the batch at this index if it contains the number and was not overwritten while being read.
    fn read(&self, index: u64, number: u64) -> Option<BatchTimes<N>> {
        let load = |word| self.memory.load(self.word(index, word), Ordering::Acquire);
        let (first, last, at) = (load(0), load(1), std::array::from_fn(|it| load(2 + it)));
        let is_intact =
            self.memory.load(self.offset + WRITTEN, Ordering::Relaxed) < index + BATCHES;
        (is_intact && (first..=last).contains(&number)).then_some(BatchTimes { first, at })
    }
}

#[cfg(test)]
#[cfg(loom)]
mod model_tests {
    use super::*;
    use crate::memory::model::{Model, check};
    use std::sync::Arc;

    #[test]
    fn what_is_found_was_noted_as_it_is() {
        check(|| {
            let times = Arc::new(Times::at(Model::new(TIMES_BYTES), 0));
            times.record(1, 1, [10]);
            times.record(2, 3, [20]);
            let writer = Arc::clone(&times);
            // Overwrites the first batch.
            let thread = loom::thread::spawn(move || writer.record(4, 4, [40]));
            let found = times.find(3);
            assert!(found.is_none_or(|it| it == BatchTimes { first: 2, at: [20] }), "{found:?}");
            let found = times.find(4);
            assert!(found.is_none_or(|it| it == BatchTimes { first: 4, at: [40] }), "{found:?}");
            assert_eq!(times.find(1), None);
            thread.join().unwrap();
            assert_eq!(times.find(4), Some(BatchTimes { first: 4, at: [40] }));
        });
    }
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;

    #[test]
    fn a_record_is_found_in_its_batch_as_long_as_that_is_kept() {
        let times = Times::at(MapMut::anonymous(TIMES_BYTES).unwrap(), 0);
        assert!(times.find(1).is_none());
        for batch in 1..=20_000 {
            times.record(batch * 10, batch * 10 + 4, [batch]);
        }
        let found = |number: u64| times.find(number).map(|it| (it.first, it.at[0]));
        assert_eq!(found(200_003), Some((200_000, 20_000)));
        assert_eq!(found(180_000), Some((180_000, 18_000)));
        assert_eq!(found(180_014), Some((180_010, 18_001)));
        for number in [200_005, 180_005, 30_000, 0, u64::MAX] {
            assert_eq!(found(number), None, "{number}");
        }
        let oldest = 20_000 - BATCHES + 2;
        assert_eq!(found(oldest * 10), Some((oldest * 10, oldest)));
        assert_eq!(found(oldest * 10 - 10), None);
    }

    #[test]
    fn what_came_before_numbers_began_anew_is_void() {
        let times = Times::at(MapMut::anonymous(TIMES_BYTES).unwrap(), 0);
        times.record(1, 9, [1]);
        times.begin();
        assert_eq!(times.find(5), None);
        times.record(4, 6, [2]);
        assert_eq!(times.find(5), Some(BatchTimes { first: 4, at: [2] }));
        assert_eq!(times.find(8), None);
    }
}
