//! The owner and the pagination of a history query.

use std::ops::Range;

use protocol::command::AccountName;
use protocol::instrument::Symbol;
use protocol::{AccountId, InstrumentId, Stamp};

/// An account on an instrument.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Owner {
    pub account: AccountId,
    pub name: AccountName,
    pub instrument: InstrumentId,
    pub symbol: Symbol,
}

/// A range of rows, which are sorted by ascending id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Page {
    /// The lowest id; 0 for no limit.
    pub from: u64,
    /// The time range, both ends included.
    pub start: Stamp,
    pub end: Stamp,
    /// Whether to return the first `limit` rows or the last ones.
    pub is_from_start: bool,
    pub limit: usize,
}

impl Page {
    pub const fn newest(limit: usize) -> Page {
        Page { from: 0, start: Stamp(0), end: Stamp::NEVER, is_from_start: false, limit }
    }

    /// Returns the first or the last `limit` rows, in their order. The others are not read, and so not decoded.
    pub fn cut<T>(&self, rows: impl DoubleEndedIterator<Item = T>) -> Vec<T> {
        if self.is_from_start {
            return rows.take(self.limit).collect();
        }
        let mut newest = Vec::from_iter(rows.rev().take(self.limit));
        newest.reverse();
        newest
    }

    /// Leaves out the rows after this time.
    pub fn up_to(self, end: Stamp) -> Page {
        Page { end: self.end.min(end), ..self }
    }

    pub fn holds(&self, id: u64, stamp: Stamp) -> bool {
        id >= self.from && stamp >= self.start && stamp <= self.end
    }
}

/// Splits row numbers at the multiples of `group_rows`.
pub(crate) fn by_group(
    numbers: Range<u64>,
    group_rows: u64,
) -> impl DoubleEndedIterator<Item = Range<u64>> {
    let groups = numbers.start / group_rows..numbers.end.div_ceil(group_rows);
    groups.map(move |group| {
        let first = group * group_rows;
        first.max(numbers.start)..(first + group_rows).min(numbers.end)
    })
}
