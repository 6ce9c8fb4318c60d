//! The closed orders of one account on one instrument: either those with fills, or the others.
//!
//! Closing an order updates no index, because few orders are ever queried. A search scans the newest keys. If it must
//! go further back, it first adds the keys since the last such search to an index, so each key is read once.

use std::cell::RefCell;
use std::ops::{Range, RangeInclusive};

use history_files::{Blocks, RowList};
use protocol::command::ClientOrderId;
use protocol::{AccountId, InstrumentId, OrderId, Stamp};

use crate::closed_key::{ClosedKey, NameHash};
use crate::id_index::IdIndex;
use crate::index_budget::may_index;
use crate::order::Order;
use crate::order_rows::{DetailedOrder, PackedOrder};
use crate::page::Page;
use crate::row_index::RowIndex;

/// Most searches are for an order that has just closed, and need no index.
const SCANNED_KEYS: u64 = 32;
/// The index of names grows in steps, so that a query can pause between them.
const KEYS_PER_STEP: u64 = 1_024;

/// The values of [`ClosedKey::list`].
const COMPLETE: u8 = 0;
const PACKED: u8 = 1;
const DETAILED: u8 = 2;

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
    /// How many of the newest orders count as recent. Their client order ids have an index of their own, so that only
    /// a search for an older or unknown one pays for an index of all.
    recent_max: u64,
    /// Client order ids that an open order has given up, each with the number of the next key at that time.
    forgotten: Vec<(ClientOrderId, u64)>,
    indexes: RefCell<Option<Box<Indexes>>>,
}

#[derive(Debug, Clone, Default)]
struct Indexes {
    ids: IdIndex,
    /// Each takes 8 to 16 bytes for an order that it covers, once a search has needed it.
    recent_names: Option<RowIndex>,
    all_names: Option<RowIndex>,
}

impl ClosedOrders {
    pub(crate) const fn new(
        owner: (AccountId, InstrumentId),
        orders_max: usize,
        recent_max: usize,
    ) -> ClosedOrders {
        ClosedOrders {
            owner,
            keys: RowList::new(orders_max),
            packed: RowList::new(orders_max),
            complete: RowList::new(orders_max),
            detailed: RowList::new(orders_max),
            has_details: false,
            last_placed: Stamp(0),
            recent_max: recent_max as u64,
            forgotten: Vec::new(),
            indexes: RefCell::new(None),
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
        let mut newest = self.keys.iter().rev().take(SCANNED_KEYS as usize);
        let key = newest.find(|key| key.order == id).or_else(|| self.by_id(id..=id, true).next());
        self.order(&key?)
    }

    /// Returns the orders of a page, in no particular order. The page's times refer to when they were placed.
    pub(crate) fn page(&self, page: &Page) -> impl Iterator<Item = Order> {
        let lowest = self.id_placed_before(page.start).unwrap_or(OrderId::NONE);
        let highest = self.id_placed_after(page.end).unwrap_or(OrderId(u64::MAX));
        let keys = self.by_id(lowest.max(OrderId(page.from))..=highest, page.is_from_start);
        let orders = keys.filter_map(|key| self.order(&key));
        orders.filter(|order| page.holds(order.id.0, order.created)).take(page.limit)
    }

    fn by_id(
        &self,
        ids: RangeInclusive<OrderId>,
        is_ascending: bool,
    ) -> impl Iterator<Item = ClosedKey> {
        let mut indexes = self.indexes.borrow_mut();
        indexes.get_or_insert_default().ids.search(&self.keys, ids, is_ascending)
    }

    /// Returns the id of an order that was placed shortly before this time. Ids and times increase together.
    fn id_placed_before(&self, time: Stamp) -> Option<OrderId> {
        if time == Stamp(0) {
            return None;
        }
        let count = self.keys.partition_point(|key| key.last_placed < time);
        let placed = self.keys.get(count.checked_sub(1)?)?.last_placed;
        Some(self.keys.get(self.keys.partition_point(|key| key.last_placed < placed))?.order)
    }

    /// Returns the id of an order that was placed shortly after this time.
    pub(crate) fn id_placed_after(&self, mut time: Stamp) -> Option<OrderId> {
        if time >= self.last_placed {
            return None;
        }
        // Only a key that has raised `last_placed` has its own order's time there. Of the first kept one, that is unknown.
        if self.keys.numbers().start > 0 {
            time = time.max(self.keys.front()?.last_placed);
        }
        Some(self.keys.get(self.keys.partition_point(|key| key.last_placed <= time))?.order)
    }

    /// Returns the order with this client order id that was closed last, unless that was before `since`.
    pub(crate) fn find_named(&self, name: &ClientOrderId, since: Stamp) -> Option<Order> {
        let recent = self.recent();
        let found = self.find_named_among(name, recent.clone()).or_else(|| {
            let newest_other = self.keys.by_number(recent.start.checked_sub(1)?)?;
            if newest_other.closed < since {
                return None;
            }
            self.find_named_among(name, self.keys.numbers())
        });
        found.filter(|order| order.updated >= since)
    }

    /// The numbers of the recent keys.
    fn recent(&self) -> Range<u64> {
        let kept = self.keys.numbers();
        kept.start.max(kept.end.saturating_sub(self.recent_max))..kept.end
    }

    /// `numbers` are those of the recent keys, or of all.
    fn find_named_among(&self, name: &ClientOrderId, numbers: Range<u64>) -> Option<Order> {
        let forgotten = self.forgotten_names().find(|(forgotten, _)| forgotten == name);
        let first = forgotten.map_or(0, |(_, next)| next).clamp(numbers.start, numbers.end);
        let NameHash(hash) = NameHash::of(name);
        let named_order = |key: ClosedKey| {
            if key.name_hash != hash {
                return None;
            }
            self.order(&key).filter(|order| order.client_order_id == *name)
        };
        let scan_from = |number: u64| self.keys_in(number..numbers.end).rev().find_map(named_order);
        if numbers.end - first <= SCANNED_KEYS {
            return scan_from(first);
        }
        let mut indexes = self.indexes.borrow_mut();
        let Indexes { recent_names, all_names, .. } = &mut **indexes.get_or_insert_default();
        let slot = if numbers == self.recent() { recent_names } else { all_names };
        if slot.is_none()
            && let Some(order) = scan_from(numbers.end - SCANNED_KEYS)
        {
            return Some(order);
        }
        *slot = self.updated_index(&numbers, slot.take());
        let Some(index) = slot else { return scan_from(first) };
        let candidates = index.candidates(hash.into()).take_while(|number| *number >= first);
        candidates.filter_map(|number| self.keys.by_number(number)).find_map(named_order)
    }

    fn keys_in(&self, numbers: Range<u64>) -> impl DoubleEndedIterator<Item = ClosedKey> {
        let first_kept = self.keys.numbers().start;
        self.keys.range((numbers.start - first_kept) as usize..(numbers.end - first_kept) as usize)
    }

    /// Returns `None` if a key is damaged. An index without it would hide the damage from later searches.
    fn updated_index(&self, numbers: &Range<u64>, index: Option<RowIndex>) -> Option<RowIndex> {
        let count = (numbers.end - numbers.start) as usize;
        let index = index.filter(|index| index.can_cover(numbers));
        let mut index = index.unwrap_or_else(|| RowIndex::new(numbers.start, count));
        while index.end() < numbers.end {
            let step = index.end()..numbers.end.min(index.end() + KEYS_PER_STEP);
            if !may_index(step.end - step.start) {
                break;
            }
            self.keys_in(step.clone()).for_each(|key| index.push(key.name_hash.into()));
            if index.end() != step.end {
                return None;
            }
        }
        Some(index)
    }

    /// An open order has given this client order id up. Recent orders must not appear under it in its place.
    pub(crate) fn forget_name(&mut self, name: &ClientOrderId) {
        let recent = self.recent();
        if self.find_named_among(name, recent.clone()).is_some() {
            self.forgotten.retain(|(other, next)| other != name && *next > recent.start);
            self.forgotten.push((*name, recent.end));
        }
    }

    /// The names that hide a recent order.
    pub(crate) fn forgotten_names(&self) -> impl Iterator<Item = (ClientOrderId, u64)> {
        let first_recent = self.recent().start;
        self.forgotten.iter().copied().filter(move |(_, next)| *next > first_recent)
    }

    /// Appends those of the other orders that have fills.
    pub(crate) fn copy_filled_from(&mut self, other: &ClosedOrders) {
        for number in other.keys.numbers() {
            let Some(key) = other.keys.by_number(number) else { continue };
            let Some(order) = other.order(&key).filter(Order::has_fills) else { continue };
            let is_forgotten = other
                .forgotten_names()
                .any(|(name, next)| name == order.client_order_id && number < next);
            self.push(&order, if is_forgotten { NameHash::NONE } else { NameHash(key.name_hash) });
        }
    }

    /// Evicts all but this many orders.
    pub(crate) fn keep_newest(&mut self, count: usize) {
        self.keys.keep_newest(count);
        self.packed.keep_newest(count);
        self.complete.keep_newest(count);
        self.detailed.keep_newest(count);
        // An index never shrinks, so one that is far too large is dropped.
        if let Some(indexes) = self.indexes.get_mut() {
            indexes.all_names.take_if(|index| index.capacity() / 4 > count);
        }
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
        self.keys.keep_newest(intact);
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
