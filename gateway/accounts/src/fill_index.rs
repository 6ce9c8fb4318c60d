//! Finds the fills of one order among those of its account.
//!
//! The fills are divided into groups by their row numbers. A group is indexed by the first search that covers all of it,
//! so the fills of a short-lived order need no index.

use std::collections::BTreeMap;
use std::ops::Range;

use protocol::OrderId;

use crate::index_budget::may_index;

const POSITION_BITS: u32 = 12;
pub(crate) const ROWS_PER_GROUP: u64 = 1 << POSITION_BITS;

#[derive(Debug, Clone, Default)]
pub(crate) struct FillIndex {
    /// The sorted entries of each indexed group. An entry has the low bits of a fill's order id, and below them the
    /// fill's position in the group.
    groups: BTreeMap<u64, Box<[u32]>>,
}

impl FillIndex {
    /// Returns those of these rows that may belong to the order, ascending. They must be within one group.
    pub(crate) fn candidates(
        &mut self,
        order_of: impl Fn(u64) -> Option<OrderId>,
        order: OrderId,
        numbers: Range<u64>,
    ) -> Vec<u64> {
        let group = numbers.start / ROWS_PER_GROUP;
        let first = group * ROWS_PER_GROUP;
        if numbers == (first..first + ROWS_PER_GROUP) && !self.groups.contains_key(&group) {
            if !may_index(ROWS_PER_GROUP) {
                return Vec::new();
            }
            // A group with a damaged row gets no index, which would hide the damage from later searches.
            let entries =
                numbers.clone().map(|number| Some(entry(order_of(number)?, number - first)));
            if let Some(mut entries) = entries.collect::<Option<Box<[u32]>>>() {
                entries.sort_unstable();
                self.groups.insert(group, entries);
            }
        }
        let Some(entries) = self.groups.get(&group) else { return numbers.collect() };
        let lowest = entry(order, 0);
        let from_order = &entries[entries.partition_point(|entry| *entry < lowest)..];
        let positions = from_order.iter().map(|entry| u64::from(entry - lowest));
        let positions = positions.take_while(|position| *position < ROWS_PER_GROUP);
        positions
            .map(|position| first + position)
            .filter(|number| numbers.contains(number))
            .collect()
    }

    /// Drops the groups before this row.
    pub(crate) fn evict_before(&mut self, number: u64) {
        self.groups = self.groups.split_off(&(number / ROWS_PER_GROUP));
    }
}

fn entry(order: OrderId, position: u64) -> u32 {
    ((order.0 << POSITION_BITS) | position) as u32
}
