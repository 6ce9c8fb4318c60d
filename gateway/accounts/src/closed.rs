//! The closed orders of one account on one instrument.
//!
//! Closing an order updates no index, because few orders are ever queried. A search scans the newest keys. If it must
//! go further back, it first adds the keys since the last such search to an index, so each key is read once.

use std::cell::RefCell;

use history_files::{Blocks, Row, RowList};
use protocol::command::ClientOrderId;
use protocol::record::mix;
use protocol::{AccountId, InstrumentId, OrderId, Stamp};

use crate::order::Order;
use crate::order_rows::{DetailedOrder, PackedOrder};
use crate::row_index::RowIndex;

/// Most searches are for an order that has just closed, and need no index.
const SCANNED_KEYS: u64 = 32;

/// The values of [`ClosedKey::list`].
const COMPLETE: u8 = 0;
const PACKED: u8 = 1;
const DETAILED: u8 = 2;

part! {
    /// The row that every closed order has, in the order of closing.
    pub struct ClosedKey {
        pub order: OrderId,
        pub name_hash: u32,
        /// Which list has the order, and its number there.
        pub list: u8,
        pub row: u64,
        /// The latest time at which this order or an earlier closed one was placed.
        pub last_placed: Stamp,
        pub closed: Stamp,
    }
}

impl Row for ClosedKey {
    const LENGTH: usize = 37;
}

/// The hash of a client order id. It is in the history files, so it must never change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NameHash(u32);

impl NameHash {
    /// For an order that is not found by its client order id.
    pub(crate) const NONE: NameHash = NameHash(0);

    #[inline]
    pub(crate) fn of(name: &ClientOrderId) -> NameHash {
        let (words, _) = name.padded().as_chunks::<4>();
        let hash = words.iter().fold(0, |hash, word| mix(hash, u32::from_le_bytes(*word).into()));
        NameHash((hash >> 32) as u32 | 1)
    }
}

/// What a search compares the keys by.
#[derive(Debug, Clone, Copy)]
enum SearchBy {
    Id,
    Name,
}

impl SearchBy {
    fn value(self, key: &ClosedKey) -> u64 {
        match self {
            SearchBy::Id => key.order.0,
            SearchBy::Name => key.name_hash.into(),
        }
    }
}

/// **Invariants:** each kept key's row is kept too, because all lists have the same limit.
#[derive(Debug, Clone)]
pub(crate) struct ClosedOrders {
    owner: (AccountId, InstrumentId),
    keys: RowList<ClosedKey>,
    packed: RowList<PackedOrder>,
    /// The orders that packing would change.
    complete: RowList<Order>,
    detailed: RowList<DetailedOrder>,
    /// Whether `detailed` is among the saved lists. It is not until it is used, so older views keep their form.
    pub(crate) has_details: bool,
    last_placed: Stamp,
    /// Client order ids that an open order has given up, each with the number of the next key at that time.
    forgotten: Vec<(ClientOrderId, u64)>,
    /// By [`SearchBy`]. Each takes 8 to 16 bytes for a kept order, once a search has needed it.
    indexes: RefCell<[Option<Box<RowIndex>>; 2]>,
}

impl ClosedOrders {
    pub(crate) const fn new(owner: (AccountId, InstrumentId), orders_max: usize) -> ClosedOrders {
        ClosedOrders {
            owner,
            keys: RowList::new(orders_max),
            packed: RowList::new(orders_max),
            complete: RowList::new(orders_max),
            detailed: RowList::new(orders_max),
            has_details: false,
            last_placed: Stamp(0),
            forgotten: Vec::new(),
            indexes: RefCell::new([None, None]),
        }
    }

    #[inline]
    pub(crate) fn push(&mut self, order: &Order, name: NameHash) {
        let list = if let Some(packed) = &PackedOrder::of(order) {
            self.packed.push(packed);
            PACKED
        } else if order.details.is_some() {
            self.has_details = true;
            self.detailed.push(&DetailedOrder(order.clone()));
            DETAILED
        } else {
            self.complete.push(order);
            COMPLETE
        };
        let row = self.next_row_number(list) - 1;
        self.last_placed = self.last_placed.max(order.created);
        self.keys.push(&ClosedKey {
            order: order.id,
            name_hash: name.0,
            list,
            row,
            last_placed: self.last_placed,
            closed: order.updated,
        });
    }

    pub(crate) const fn keys(&self) -> &RowList<ClosedKey> {
        &self.keys
    }

    pub(crate) fn order(&self, key: &ClosedKey) -> Option<Order> {
        match key.list {
            PACKED => Some(self.packed.by_number(key.row)?.unpack(key.order, self.owner)),
            DETAILED => Some(self.detailed.by_number(key.row)?.0),
            _ => self.complete.by_number(key.row),
        }
    }

    #[inline]
    fn next_row_number(&self, list: u8) -> u64 {
        match list {
            PACKED => self.packed.numbers().end,
            DETAILED => self.detailed.numbers().end,
            _ => self.complete.numbers().end,
        }
    }

    pub(crate) fn find(&self, id: OrderId) -> Option<Order> {
        self.search(SearchBy::Id, id.0, 0, |_| true)
    }

    /// Like [`ClosedOrders::find`], for a search through many lists, which must not give each of them an index.
    pub(crate) fn scan_for(&self, id: OrderId) -> Option<Order> {
        self.order(&self.keys.iter().rfind(|key| key.order == id)?)
    }

    /// Returns the order with this client order id that was closed last.
    pub(crate) fn find_named(&self, name: &ClientOrderId) -> Option<Order> {
        let forgotten = self.forgotten.iter().find(|(forgotten, _)| forgotten == name);
        let first = forgotten.map_or(0, |(_, next)| *next);
        let NameHash(hash) = NameHash::of(name);
        self.search(SearchBy::Name, hash.into(), first, |order| order.client_order_id == *name)
    }

    /// Returns the last wanted order whose key has this value, and at least the number `first`.
    fn search(
        &self,
        by: SearchBy,
        value: u64,
        first: u64,
        is_wanted: impl Fn(&Order) -> bool,
    ) -> Option<Order> {
        let kept = self.keys.numbers();
        let first = first.clamp(kept.start, kept.end);
        let wanted_order = |key: ClosedKey| {
            if by.value(&key) == value { self.order(&key).filter(&is_wanted) } else { None }
        };
        let scan_from = |number: u64| {
            let keys = self.keys.range((number - kept.start) as usize..self.keys.len());
            keys.rev().find_map(wanted_order)
        };
        if kept.end - first <= SCANNED_KEYS {
            return scan_from(first);
        }
        let slot = &mut self.indexes.borrow_mut()[by as usize];
        if slot.is_none()
            && let Some(order) = scan_from(kept.end - SCANNED_KEYS)
        {
            return Some(order);
        }
        *slot = self.updated_index(by, slot.take());
        let Some(index) = slot else { return scan_from(first) };
        let numbers = index.candidates(value).take_while(|number| *number >= first);
        numbers.filter_map(|number| self.keys.by_number(number)).find_map(wanted_order)
    }

    /// Returns `None` if a key is damaged. An index without it would hide the damage from later searches.
    fn updated_index(&self, by: SearchBy, index: Option<Box<RowIndex>>) -> Option<Box<RowIndex>> {
        let kept = self.keys.numbers();
        let index = index.filter(|index| index.can_cover(&kept));
        let mut index =
            index.unwrap_or_else(|| Box::new(RowIndex::new(kept.start, self.keys.len())));
        let new_keys = self.keys.range((index.end() - kept.start) as usize..self.keys.len());
        new_keys.for_each(|key| index.push(by.value(&key)));
        Some(index).filter(|index| index.end() == kept.end)
    }

    /// An open order has given this client order id up. Older orders must not appear under it in its place.
    pub(crate) fn forget_name(&mut self, name: &ClientOrderId) {
        if self.find_named(name).is_some() {
            let numbers = self.keys.numbers();
            self.forgotten.retain(|(other, next)| other != name && *next > numbers.start);
            self.forgotten.push((*name, numbers.end));
        }
    }

    /// The names that hide a kept order.
    pub(crate) fn forgotten_names(&self) -> impl Iterator<Item = (ClientOrderId, u64)> {
        self.forgotten.iter().copied().filter(|(_, next)| *next > self.keys.numbers().start)
    }

    pub(crate) fn restore_forgotten_name(&mut self, name: ClientOrderId, next: u64) {
        self.forgotten.push((name, next));
    }

    /// The fields that appending a packed order changes, for a prefetch.
    #[inline]
    pub(crate) fn usual_lists(&self) -> [*const [u8; 64]; 2] {
        [self.keys.fields(), self.packed.fields()]
    }

    /// The places to which the next order is written, for a prefetch.
    #[inline]
    pub(crate) fn next_rows(&self) -> [*const [u8; 64]; 2] {
        [self.keys.next_row(), self.packed.next_row()]
    }

    pub(crate) fn lists(&mut self) -> impl Iterator<Item = &mut Blocks> {
        let detailed = self.has_details.then_some(self.detailed.blocks());
        [self.keys.blocks(), self.packed.blocks(), self.complete.blocks()]
            .into_iter()
            .chain(detailed)
    }

    /// Call it when the lists are loaded.
    pub(crate) fn finish_load(&mut self) {
        self.indexes.take();
        if let Some(key) = self.keys.back().or_else(|| self.keys.last_evicted()) {
            self.last_placed = key.last_placed;
        }
    }

    /// Restores the invariant after a file was lost, and takes the orders that were rebuilt from the log if they are
    /// more. Returns whether orders are still missing.
    pub(crate) fn repair(&mut self, rebuilt: Option<&ClosedOrders>) -> bool {
        if let Some(rebuilt) = rebuilt {
            self.fill_holes(rebuilt);
        }
        if self.keys.lost() + self.packed.lost() + self.complete.lost() + self.detailed.lost() == 0
        {
            return false;
        }
        let count = self.keys.len() + self.keys.lost();
        let intact = self.keys.iter().rev().take_while(|key| self.order(key).is_some()).count();
        self.keys.evict(self.keys.len() - intact);
        if let Some(rebuilt) = rebuilt.filter(|rebuilt| rebuilt.keys.len() > intact) {
            *self = rebuilt.clone();
        }
        self.keys.len() < count
    }

    fn fill_holes(&mut self, rebuilt: &ClosedOrders) {
        self.packed.fill_holes(&rebuilt.packed, |_, row| row);
        self.complete.fill_holes(&rebuilt.complete, |_, row| row);
        self.detailed.fill_holes(&rebuilt.detailed, |_, row| row);
        // The rebuilt lists begin later, so they number their rows differently.
        let ahead = [COMPLETE, PACKED, DETAILED]
            .map(|list| self.next_row_number(list).saturating_sub(rebuilt.next_row_number(list)));
        self.keys.fill_holes(&rebuilt.keys, |before, key| ClosedKey {
            row: key.row + ahead[usize::from(key.list)],
            last_placed: before
                .map_or(key.last_placed, |before| before.last_placed.max(key.last_placed)),
            ..key
        });
        self.finish_load();
    }

    /// Replaces every time after `now` with `now`.
    pub(crate) fn set_time_back(&mut self, now: Stamp) {
        self.last_placed = self.last_placed.min(now);
        self.keys.change_all(|key| {
            key.last_placed = key.last_placed.min(now);
            key.closed = key.closed.min(now);
        });
        self.packed.change_all(|order| {
            order.created = order.created.min(now);
            order.updated = order.updated.min(now);
        });
        let set_back = |order: &mut Order| {
            order.created = order.created.min(now);
            order.updated = order.updated.min(now);
            order.working = order.working.map(|time| time.min(now));
            order.trailing = order.trailing.map(|time| time.min(now));
        };
        self.complete.change_all(set_back);
        self.detailed.change_all(|DetailedOrder(order)| set_back(order));
    }
}
