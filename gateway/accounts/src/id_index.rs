//! Finds the keys of closed orders by id, although they are in the order of closing.
//!
//! Most orders close soon after they are placed, so consecutive keys have similar ids. The index has only the lowest
//! and the highest id of each group of keys, and a search reads the groups that may have what it wants.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::ops::RangeInclusive;

use history_files::RowList;
use protocol::OrderId;

use crate::closed_key::ClosedKey;
use crate::index_budget::may_index;

const KEYS_PER_GROUP: u64 = 128;
const ANY_ID: RangeInclusive<OrderId> = OrderId(0)..=OrderId(u64::MAX);

#[derive(Debug, Clone, Default)]
pub(crate) struct IdIndex {
    first_group: u64,
    /// The ids of each full group.
    groups: VecDeque<RangeInclusive<OrderId>>,
}

/// Something that a search has yet to visit, with its number. Of equal rank, a key is visited before a group.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Candidate {
    Key(u64),
    Group(u64),
}

impl IdIndex {
    /// Returns the keys with these ids, by ascending or descending id.
    pub(crate) fn search<'a>(
        &mut self,
        keys: &'a RowList<ClosedKey>,
        ids: RangeInclusive<OrderId>,
        is_ascending: bool,
    ) -> impl Iterator<Item = ClosedKey> + use<'a> {
        self.update(keys);
        // Lower ranks come first. No key has a lower rank than its group.
        let rank = move |group: &RangeInclusive<OrderId>| {
            let lowest = *ids.start().max(group.start());
            let highest = *ids.end().min(group.end());
            let rank = if is_ascending { lowest.0 } else { u64::MAX - highest.0 };
            (lowest <= highest).then_some(rank)
        };
        // The last group is not full.
        let groups = self.groups.iter().chain([&ANY_ID]).zip(self.first_group..);
        let mut candidates = BinaryHeap::from_iter(
            groups.filter_map(|(ids, group)| Some(Reverse((rank(ids)?, Candidate::Group(group))))),
        );
        std::iter::from_fn(move || {
            loop {
                let Reverse((_, candidate)) = candidates.pop()?;
                match candidate {
                    Candidate::Key(number) => return keys.by_number(number),
                    Candidate::Group(group) => {
                        candidates.extend(ids_in(keys, group).filter_map(|(number, id)| {
                            Some(Reverse((rank(&(id?..=id?))?, Candidate::Key(number))))
                        }));
                    }
                }
            }
        })
    }

    /// Removes the groups that were evicted, and adds those that have become full.
    fn update(&mut self, keys: &RowList<ClosedKey>) {
        let kept = keys.numbers();
        let first_group = kept.start / KEYS_PER_GROUP;
        let evicted = (first_group - self.first_group) as usize;
        self.groups.drain(..evicted.min(self.groups.len()));
        self.first_group = first_group;
        for group in first_group + self.groups.len() as u64..kept.end / KEYS_PER_GROUP {
            if !may_index(KEYS_PER_GROUP) {
                return;
            }
            self.groups.push_back(id_range(keys, group).unwrap_or(ANY_ID));
        }
    }
}

/// Returns `None` if a key is damaged. A range without its id would hide the damage from later searches.
fn id_range(keys: &RowList<ClosedKey>, group: u64) -> Option<RangeInclusive<OrderId>> {
    let mut lowest = OrderId(u64::MAX);
    let mut highest = OrderId(0);
    for (_, id) in ids_in(keys, group) {
        lowest = lowest.min(id?);
        highest = highest.max(id?);
    }
    Some(lowest..=highest)
}

/// Returns the number of each kept key of a group, and its id unless it is damaged.
fn ids_in(keys: &RowList<ClosedKey>, group: u64) -> impl Iterator<Item = (u64, Option<OrderId>)> {
    let kept = keys.numbers();
    let first = group * KEYS_PER_GROUP;
    let numbers = first.max(kept.start)..(first + KEYS_PER_GROUP).min(kept.end);
    numbers.map(|number| (number, keys.by_number(number).map(|key| key.order)))
}
