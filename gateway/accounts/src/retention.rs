//! The limits of the private history.

use std::collections::VecDeque;

/// The limits that all accounts share do not fall below these with `fills_max`, which is for one account.
const ALL_FILLS_MIN: usize = 20_000_000;
const PLACEMENTS_MIN: usize = 100_000;
/// Lists, algo orders and income are on the heap, so they cannot be as many as fills.
const EXECUTED_MAX: usize = 100_000;

/// Retention limits of the private history, for each account and instrument.
#[derive(Debug, Clone, Copy)]
pub struct Kept {
    /// Closed orders without fills. It also limits prevented matches, amendments, and lists and algo orders without fills.
    pub closed_orders_max: usize,
    pub fills_max: usize,
}

impl Kept {
    /// The number of income rows per account.
    pub fn income_max(&self) -> usize {
        self.executed_max().saturating_mul(4)
    }

    /// The number of older order lists with fills per account, and that of older algo orders that have placed an order.
    pub(crate) fn executed_max(&self) -> usize {
        self.fills_max.min(EXECUTED_MAX).max(self.closed_orders_max)
    }

    /// Orders with fills are never kept for less long than the others.
    pub(crate) fn filled_orders_max(&self) -> usize {
        self.fills_max.max(self.closed_orders_max)
    }

    /// The number of fills of all accounts together.
    pub(crate) fn all_fills_max(&self) -> usize {
        self.fills_max.saturating_mul(2).max(ALL_FILLS_MIN)
    }

    /// The number of the exchange's newest orders whose owner is known.
    pub(crate) fn placements_max(&self) -> usize {
        self.fills_max.max(PLACEMENTS_MIN)
    }
}

/// Appends an item, and returns the oldest one if it was evicted.
pub(crate) fn push_bounded<T>(list: &mut VecDeque<T>, item: T, max: usize) -> Option<T> {
    let oldest = if list.len() >= max { list.pop_front() } else { None };
    list.push_back(item);
    oldest
}
