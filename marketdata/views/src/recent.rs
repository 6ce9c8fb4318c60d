//! The newest trades or bars of one instrument.

use core::ops::Range;

use history_files::{Blocks, Row, RowList};

/// A list of rows whose last row may still change. That row is saved as a record, so it survives a lost history file.
///
/// **Invariants:** `last` is set unless the list is empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Recent<T: Row> {
    older: RowList<T>,
    pub(crate) last: Option<T>,
}

impl<T: Row + Copy> Recent<T> {
    /// It keeps at least one row.
    pub(crate) const fn new(rows_max: usize) -> Recent<T> {
        Recent { older: RowList::new(rows_max.saturating_sub(1)), last: None }
    }

    pub(crate) const fn rows_max(&self) -> usize {
        self.older.rows_max() + 1
    }

    #[inline]
    pub(crate) fn push(&mut self, row: T) {
        if let Some(finished) = self.last.replace(row) {
            self.older.push(&finished);
        }
    }

    /// Inserts rows before all others, as far as there is room.
    pub(crate) fn prepend(&mut self, earlier: impl Iterator<Item = T>) {
        let later = std::mem::replace(self, Recent::new(self.rows_max()));
        earlier.chain(later.range(0..later.len())).for_each(|row| self.push(row));
    }

    pub(crate) fn len(&self) -> usize {
        self.older.len() + usize::from(self.last.is_some())
    }

    pub(crate) fn get(&self, index: usize) -> Option<T> {
        if index == self.older.len() { self.last } else { self.older.get(index) }
    }

    /// The newest row that was evicted.
    pub(crate) fn last_evicted(&self) -> Option<T> {
        self.older.last_evicted()
    }

    /// Returns the rows with these indexes, as far as they exist.
    pub(crate) fn range(&self, indexes: Range<usize>) -> impl Iterator<Item = T> {
        let last = self.last.filter(|_| indexes.contains(&self.older.len()));
        self.older.range(indexes).chain(last)
    }

    /// Returns the index of the first row that fails the test. All rows that pass it must come first.
    pub(crate) fn partition_point(&self, is_before: impl Fn(&T) -> bool) -> usize {
        if self.last.as_ref().is_some_and(&is_before) {
            return self.len();
        }
        self.older.partition_point(is_before)
    }

    /// Checks the rows that a load has taken from the saved views themselves. Those in files have a checksum.
    pub(crate) fn is_sorted_by(&self, precedes: impl Fn(&T, &T) -> bool) -> bool {
        let Some(last) = self.last else { return self.older.numbers().end == 0 };
        let rows = self.older.heap_rows().chain([Some(last)]);
        rows.is_sorted_by(|row, next| {
            row.as_ref().zip(next.as_ref()).is_some_and(|(row, next)| precedes(row, next))
        })
    }

    pub(crate) const fn blocks(&mut self) -> &mut Blocks {
        self.older.blocks()
    }

    /// Takes rows that were rebuilt from the log in place of those that were lost with a file, except for the first
    /// `skipped` ones. Returns whether rows are still missing.
    pub(crate) fn repair(&mut self, rebuilt: &Recent<T>, skipped: usize) -> bool {
        self.older.fill_holes(&rebuilt.older, |_, row| row);
        if self.older.lost() > 0 {
            let rows = rebuilt.older.range(skipped..usize::MAX);
            let mut older = RowList::new(self.older.rows_max());
            rows.for_each(|row| older.push(&row));
            self.older.repair_from(&older);
        }
        self.older.lost() > 0
    }
}
