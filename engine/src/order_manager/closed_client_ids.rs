//! The client order ids of recently closed orders. They stay reserved so that a request that is resent by
//! mistake is not executed twice (docs/internals/rules.md §14).
//!
//! Ids are stored in the order in which they closed, and hash tables index them. No result depends on the
//! layout of those tables. An eviction only moves a number, and later commands remove a few evicted ids each. So no command
//! waits for all ids of a busy second.

use crate::order_manager::orders::Owner;
use crate::order_manager::table::mix;
use crate::paged;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::ops::Range;
use hashbrown::HashTable;
use protocol::command::ClientOrderId;
use protocol::record::encode;
use protocol::{AccountId, InstrumentId, SECOND_NS, Stamp, record};

/// Beyond this many ids, the oldest are evicted early.
const IDS_MAX: u64 = 1 << 22;
const PAGE_IDS: u64 = paged::size(256) as u64;
/// Each hash table doubles by itself, so no insert moves more than a small part of the ids.
const SHARDS: usize = 1_024;
/// The most evicted ids that are removed for each new one, and at each tick.
const REMOVED_PER_ID: u64 = 2;
const REMOVED_PER_TICK: u64 = 256;

record! { 0x030d, length 12,
    /// The idempotency window, if one is set.
    pub struct ClosedNamesState {
        pub window_s: u32,
        /// The hash of all ids that were ever reserved.
        pub hash: u64,
    }
}

record! { 0x030e, length 54,
    pub struct ClosedNameState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// Empty if the id was released early.
        pub name: ClientOrderId,
        /// The id belongs to an order list.
        pub is_list: bool,
        pub closed: Stamp,
    }
}

/// A client order id with its owner and its hash under the log's seed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ClientIdKey<'a> {
    pub(crate) owner: Owner,
    pub(crate) hash: u32,
    pub(crate) text: &'a ClientOrderId,
    pub(crate) is_list: bool,
}

#[derive(Debug, Clone, Copy)]
struct ClosedEntry {
    owner: Owner,
    text: ClientOrderId,
    hash: u32,
    is_list: bool,
    at: Stamp,
}

impl ClosedEntry {
    fn is(&self, name: &ClientIdKey<'_>) -> bool {
        let ClientIdKey { owner, hash, text, is_list } = *name;
        (self.hash, self.owner, self.is_list) == (hash, owner, is_list) && self.text == *text
    }
}

/// Entries that are numbered consecutively from the first one ever added.
#[derive(Debug, Default)]
struct Entries {
    /// The first page has the entry `numbers.start`.
    pages: VecDeque<Vec<ClosedEntry>>,
    numbers: Range<u64>,
}

impl Entries {
    fn page_of(&self, number: u64) -> usize {
        (number / PAGE_IDS - self.numbers.start / PAGE_IDS) as usize
    }

    fn get(&self, number: u64) -> &ClosedEntry {
        &self.pages[self.page_of(number)][(number % PAGE_IDS) as usize]
    }

    fn get_mut(&mut self, number: u64) -> &mut ClosedEntry {
        let page = self.page_of(number);
        &mut self.pages[page][(number % PAGE_IDS) as usize]
    }

    fn push(&mut self, entry: ClosedEntry) {
        let page = self.page_of(self.numbers.end);
        if page == self.pages.len() {
            self.pages.push_back(Vec::with_capacity(PAGE_IDS as usize));
        }
        self.pages[page].push(entry);
        self.numbers.end += 1;
    }

    fn remove_oldest(&mut self) {
        self.numbers.start += 1;
        if self.numbers.start.is_multiple_of(PAGE_IDS) {
            self.pages.pop_front();
        }
    }
}

/// **Invariants:** `shards` hold exactly the numbers of the entries whose id is not empty.
#[derive(Debug, Default)]
pub(crate) struct ClosedClientIds {
    /// 0 disables the reservation.
    window_s: u32,
    entries: Entries,
    /// The entries below this number are evicted. They are no part of the state.
    evicted_below: u64,
    /// Empty until the first id is reserved.
    shards: Vec<HashTable<u64>>,
    hash: u64,
}

fn shard_of(hash: u32) -> usize {
    hash as usize % SHARDS
}

/// Spreads a 32-bit hash over 64 bits, because the hash table uses both high and low bits.
fn spread(hash: u32) -> u64 {
    mix(0, hash.into(), 0)
}

impl ClosedClientIds {
    #[inline]
    pub(crate) fn is_enabled(&self) -> bool {
        self.window_s != 0
    }

    pub(crate) fn window_s(&self) -> u32 {
        self.window_s
    }

    /// The hash of all ids reserved so far.
    pub(crate) fn hash(&self) -> u64 {
        self.hash
    }

    /// Changes the window. Ids that were free before the change stay free.
    pub(crate) fn set_window(&mut self, window_s: u32, now: Stamp) {
        self.pass_time(now);
        self.window_s = window_s;
        self.pass_time(now);
        if window_s == 0 {
            // Without a window, earlier ids must leave no trace in the state.
            self.hash = 0;
        }
    }

    fn is_expired(&self, closed: &ClosedEntry, now: Stamp) -> bool {
        now.0 >= closed.at.0.saturating_add(u64::from(self.window_s) * SECOND_NS)
    }

    /// The numbers of the entries that are not evicted.
    fn kept(&self) -> Range<u64> {
        self.evicted_below..self.entries.numbers.end
    }

    fn is_in_order(&self, closed: Stamp) -> bool {
        self.kept().next_back().is_none_or(|last| self.entries.get(last).at <= closed)
    }

    /// Evicts the ids whose window has expired.
    pub(crate) fn pass_time(&mut self, now: Stamp) {
        self.evict_expired(now);
        self.remove_evicted(REMOVED_PER_TICK);
    }

    /// The entries are sorted by time, so the search can take growing steps.
    fn evict_expired(&mut self, now: Stamp) {
        let mut step = 1;
        while step > 0 {
            let last = self.evicted_below + step - 1;
            if self.kept().contains(&last) && self.is_expired(self.entries.get(last), now) {
                self.evicted_below = last + 1;
                step *= 2;
            } else {
                step /= 2;
            }
        }
    }

    fn remove_evicted(&mut self, count_max: u64) {
        let first = self.entries.numbers.start;
        for number in first..self.evicted_below.min(first + count_max) {
            let ClosedEntry { text, hash, .. } = self.entries.get(number);
            if !text.is_empty() {
                let shard = &mut self.shards[shard_of(*hash)];
                let found = shard.find_entry(spread(*hash), |other| *other == number);
                let is_removed = found.map(|found| found.remove()).is_ok();
                assert!(is_removed, "the closed name {text} is in no table");
            }
            self.entries.remove_oldest();
        }
    }

    /// Returns when the order with this id closed, if that was within the window.
    pub(crate) fn find(&self, name: &ClientIdKey<'_>, now: Stamp) -> Option<Stamp> {
        let is_match = |number: &u64| self.entries.get(*number).is(name);
        let number = *self.shards.get(shard_of(name.hash))?.find(spread(name.hash), is_match)?;
        let closed = self.entries.get(number);
        let is_reserved = number >= self.evicted_below && !self.is_expired(closed, now);
        is_reserved.then_some(closed.at)
    }

    /// Reserves the id of an order or list that has just closed.
    pub(crate) fn reserve(&mut self, name: &ClientIdKey<'_>, now: Stamp) {
        self.evict_expired(now);
        self.free(name);
        if self.entries.numbers.end - self.evicted_below >= IDS_MAX {
            self.evicted_below += 1;
        }
        self.remove_evicted(REMOVED_PER_ID);
        assert!(self.is_in_order(now), "ids close out of order");
        self.hash = mix(self.hash, name.hash.into(), now.0);
        let ClientIdKey { owner, hash, text, is_list } = *name;
        self.push(ClosedEntry { owner, text: *text, hash, is_list, at: now });
        let count = self.entries.numbers.end - self.entries.numbers.start;
        assert!(count <= IDS_MAX, "{count} closed names");
    }

    fn push(&mut self, closed: ClosedEntry) {
        let number = self.entries.numbers.end;
        self.entries.push(closed);
        self.shards.resize_with(SHARDS, HashTable::new);
        if !closed.text.is_empty() {
            let hash_of = |number: &u64| spread(self.entries.get(*number).hash);
            self.shards[shard_of(closed.hash)].insert_unique(spread(closed.hash), number, hash_of);
        }
    }

    /// Releases an id for immediate reuse.
    pub(crate) fn free(&mut self, name: &ClientIdKey<'_>) {
        let Some(shard) = self.shards.get_mut(shard_of(name.hash)) else { return };
        let is_match = |number: &u64| self.entries.get(*number).is(name);
        if let Ok(found) = shard.find_entry(spread(name.hash), is_match) {
            let (number, _) = found.remove();
            self.entries.get_mut(number).text = ClientOrderId::EMPTY;
        }
    }

    pub(crate) fn save(&self, out: &mut Vec<u8>) {
        if !self.is_enabled() {
            return;
        }
        encode(&ClosedNamesState { window_s: self.window_s, hash: self.hash }, out);
        for number in self.kept() {
            let ClosedEntry { owner, text, is_list, at, .. } = self.entries.get(number);
            let Owner { account, instrument } = *owner;
            let (name, is_list, closed) = (*text, *is_list, *at);
            encode(&ClosedNameState { account, instrument, name, is_list, closed }, out);
        }
    }

    pub(crate) fn restore(&mut self, state: &ClosedNamesState) {
        (self.window_s, self.hash) = (state.window_s, state.hash);
    }

    /// Restores one id from a snapshot. `hash` is its hash under the log's seed. Returns `None` if it closed
    /// before the previously restored one.
    pub(crate) fn restore_id(&mut self, state: &ClosedNameState, hash: u32) -> Option<()> {
        let ClosedNameState { account, instrument, name, is_list, closed } = *state;
        let owner = Owner { account, instrument };
        let is_in_order = self.is_in_order(closed);
        is_in_order.then(|| self.push(ClosedEntry { owner, text: name, hash, is_list, at: closed }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::Text;

    const OWNER: Owner = Owner { account: AccountId(1), instrument: InstrumentId(1) };

    fn at(seconds: u64) -> Stamp {
        Stamp(seconds * SECOND_NS)
    }

    fn text(name: &str) -> ClientOrderId {
        Text::new(name).unwrap()
    }

    /// All ids get the same hash, to test that collisions are resolved.
    fn of(text: &ClientOrderId) -> ClientIdKey<'_> {
        ClientIdKey { owner: OWNER, hash: 7, text, is_list: false }
    }

    fn indexed(names: &ClosedClientIds) -> usize {
        names.shards.iter().map(HashTable::len).sum()
    }

    #[test]
    fn many_ids_expire_at_once_and_are_removed_in_steps() {
        let mut names = ClosedClientIds::default();
        names.set_window(10, at(0));
        let texts = Vec::from_iter((0..5_000).map(|number| text(&alloc::format!("{number}"))));
        let key = |number: usize| ClientIdKey { hash: number as u32, ..of(&texts[number]) };
        (0..5_000).for_each(|number| names.reserve(&key(number), at(1 + number as u64 / 4_000)));
        names.pass_time(at(11));
        assert_eq!(names.kept(), 4_000..5_000);
        assert_eq!(indexed(&names), 5_000 - REMOVED_PER_TICK as usize);
        names.set_window(60, at(11));
        names.reserve(&key(3_998), at(11));
        let found = [3_997, 3_998, 4_000].map(|number| names.find(&key(number), at(11)));
        assert_eq!(found, [None, Some(at(11)), Some(at(2))]);
        (0..20).for_each(|_| names.pass_time(at(12)));
        let pages = 5_001_u64.div_ceil(PAGE_IDS) - 4_000 / PAGE_IDS;
        assert_eq!((indexed(&names), names.entries.pages.len() as u64), (1_001, pages));
    }

    #[test]
    fn a_name_is_held_for_the_window_and_free_after_it() {
        let mut names = ClosedClientIds::default();
        names.set_window(10, at(0));
        let (a, b) = (text("a"), text("b"));
        names.reserve(&of(&a), at(1));
        names.reserve(&of(&b), at(2));
        let held = |names: &ClosedClientIds, now| {
            [&a, &b].map(|it| names.find(&of(it), at(now)).is_some())
        };
        assert_eq!(held(&names, 10), [true, true]);
        assert_eq!(held(&names, 11), [false, true]);
        assert_eq!(names.find(&of(&b), at(3)), Some(at(2)));
        assert_eq!(names.find(&ClientIdKey { is_list: true, ..of(&b) }, at(3)), None);
        names.pass_time(at(11));
        assert_eq!((names.kept().count(), indexed(&names)), (1, 1));
        names.free(&of(&b));
        assert_eq!(held(&names, 11), [false, false]);
        names.reserve(&of(&b), at(12));
        assert_eq!(held(&names, 21), [false, true]);
    }

    /// Otherwise a state loaded from a snapshot would continue with different hashes.
    #[test]
    fn nothing_is_left_of_a_window_that_was_taken_away() {
        let mut names = ClosedClientIds::default();
        names.set_window(10, at(0));
        names.reserve(&of(&text("a")), at(1));
        names.set_window(0, at(2));
        assert_eq!((names.kept().count(), indexed(&names), names.hash()), (0, 0, 0));
    }

    #[test]
    fn a_longer_window_takes_back_no_name_that_was_free() {
        let mut names = ClosedClientIds::default();
        names.set_window(10, at(0));
        let a = text("a");
        names.reserve(&of(&a), at(1));
        names.set_window(60, at(11));
        assert_eq!(names.find(&of(&a), at(11)), None);
    }
}
