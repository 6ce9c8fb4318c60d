//! The list in which each record of a client's traffic keeps its newest entries.

use std::collections::VecDeque;

/// Entries that are numbered from 1, so that a reader can ask for those after the last one that it has.
#[derive(Debug)]
pub struct NumberedList<T, const LENGTH_MAX: usize> {
    kept: VecDeque<T>,
    /// The number of entries before the first that is kept.
    dropped: u64,
}

impl<T, const LENGTH_MAX: usize> Default for NumberedList<T, LENGTH_MAX> {
    fn default() -> Self {
        NumberedList { kept: VecDeque::new(), dropped: 0 }
    }
}

impl<T, const LENGTH_MAX: usize> NumberedList<T, LENGTH_MAX> {
    /// The number of the newest entry; 0 before the first.
    pub fn newest(&self) -> u64 {
        self.dropped + self.kept.len() as u64
    }

    /// Returns the oldest entry if that had to make room.
    pub fn push(&mut self, entry: T) -> Option<T> {
        let oldest = if self.kept.len() == LENGTH_MAX { self.pop_oldest() } else { None };
        self.kept.push_back(entry);
        oldest
    }

    pub fn pop_oldest(&mut self) -> Option<T> {
        self.kept.pop_front().inspect(|_| self.dropped += 1)
    }

    /// The kept entries after this number, oldest first.
    pub fn after(&self, number: u64) -> impl DoubleEndedIterator<Item = &T> {
        let known = number.clamp(self.dropped, self.newest()) - self.dropped;
        self.kept.range(known as usize..)
    }

    /// How many entries after this number are no longer kept.
    pub const fn lost_after(&self, number: u64) -> u64 {
        self.dropped.saturating_sub(number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_gets_the_kept_entries_after_its_last_one_and_the_count_of_the_others() {
        let mut list = NumberedList::<u64, 3>::default();
        let dropped = Vec::from_iter((1..=5).filter_map(|number| list.push(number)));
        assert_eq!((dropped, list.newest()), (vec![1, 2], 5));
        for (last, expected, lost) in
            [(0, &[3, 4, 5][..], 2), (2, &[3, 4, 5], 0), (4, &[5], 0), (u64::MAX, &[], 0)]
        {
            assert_eq!(Vec::from_iter(list.after(last).copied()), expected);
            assert_eq!(list.lost_after(last), lost);
        }
    }
}
