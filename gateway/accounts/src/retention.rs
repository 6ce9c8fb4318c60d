//! The limits of the private history.

use std::collections::VecDeque;

/// Retention limits of the private history.
#[derive(Debug, Clone, Copy)]
pub struct Kept {
    pub closed_orders_max: usize,
    pub fills_max: usize,
}

impl Kept {
    /// The number of income rows per account. A fill makes up to two.
    pub const fn income_max(&self) -> usize {
        self.fills_max.saturating_mul(4)
    }
}

/// Appends an item, and returns the oldest one if it was evicted.
pub(crate) fn push_bounded<T>(list: &mut VecDeque<T>, item: T, max: usize) -> Option<T> {
    let oldest = if list.len() >= max { list.pop_front() } else { None };
    list.push_back(item);
    oldest
}
