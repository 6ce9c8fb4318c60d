//! Limits the time that one run of a query spends on indexes.
//!
//! Orders and fills update no index, so the first query that needs one may have millions of rows to add. It adds a slice
//! of them and runs again later, and market data and other queries go on in between.

use std::cell::Cell;

/// About a millisecond of work.
const ROWS_PER_SLICE: u64 = 16_384;

#[derive(Clone, Copy)]
enum Budget {
    Unlimited,
    Rows(u64),
    Exceeded,
}

thread_local! {
    static BUDGET: Cell<Budget> = const { Cell::new(Budget::Unlimited) };
}

/// Runs a query that may add only a slice of rows to indexes. Returns `None` if that was not enough: the result would lack
/// rows. The indexes keep what was added, so repeating the query completes it.
pub fn with_index_slice<T>(query: impl FnOnce() -> T) -> Option<T> {
    BUDGET.set(Budget::Rows(ROWS_PER_SLICE));
    let result = query();
    match BUDGET.replace(Budget::Unlimited) {
        Budget::Exceeded => None,
        Budget::Unlimited | Budget::Rows(_) => Some(result),
    }
}

/// Whether this many more rows may be added now. If not, the result of the current query is dropped.
pub(crate) fn may_index(rows: u64) -> bool {
    debug_assert!(rows <= ROWS_PER_SLICE, "no slice would ever allow it");
    let budget = match BUDGET.get() {
        Budget::Unlimited => Budget::Unlimited,
        Budget::Rows(left) => left.checked_sub(rows).map_or(Budget::Exceeded, Budget::Rows),
        Budget::Exceeded => Budget::Exceeded,
    };
    BUDGET.set(budget);
    !matches!(budget, Budget::Exceeded)
}
