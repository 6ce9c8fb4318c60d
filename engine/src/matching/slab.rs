//! The slab of open orders, addressed by index and by id. It holds the fields that books and matching need,
//! in one cache line per order. Less frequently used fields are in [`crate::order_manager::orders`].

use crate::matching::order_index::OrderIndex;
use crate::order_manager::chains::{Chains, Links};
use crate::order_manager::ledger::Row;
use crate::order_manager::table::{NONE, mix};
use crate::paged::Paged;
use core::hint::cold_path;
use core::ops::Range;
use protocol::{
    AccountId, Amount, InstrumentId, OrderId, OrderKind, Price, Quantity, SCALE, Side, notional,
};

/// The lifecycle state of an open order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Being matched right now, or about to be.
    Running,
    /// In the book.
    Resting,
    /// Waits for its stop price.
    Waiting,
    /// Trails the price, or waits for the first trade to do so.
    Trailing,
    /// Its stop price was reached, and it is in the trigger queue.
    Due,
    /// Belongs to an order list and waits until the working order is filled.
    Pending,
    /// A market order that waits outside the book for the end of an auction.
    Collected,
    /// Waits outside the book for the beginning of the day's final auction.
    AwaitingClose,
}

/// The hot part of an open order.
#[derive(Debug, Clone, Copy)]
#[repr(align(64))]
pub(crate) struct Order {
    /// `NONE` marks a free entry.
    pub(crate) id: OrderId,
    /// Its limit; 0 for a market kind.
    pub(crate) price: Price,
    /// The quantity that can still be executed; 0 for an order by quote quantity.
    pub(crate) remaining: Quantity,
    pub(crate) account: AccountId,
    pub(crate) instrument: InstrumentId,
    /// The index of its owner in [`crate::order_manager::orders::Orders`].
    pub(crate) owner: u32,
    /// The balance that it pays from.
    pub(crate) paying: Row,
    /// The next order in its hash chain of the id table.
    pub(crate) chained: OrderIndex,
    /// The queue it rests in.
    pub(crate) queue: u32,
    /// Neighbours in its queue.
    pub(crate) older: OrderIndex,
    pub(crate) younger: OrderIndex,
    /// The index of its `Extra` in [`crate::order_manager::orders::Orders`], if it has one.
    pub(crate) extra: u32,
    pub(crate) side: Side,
    pub(crate) kind: OrderKind,
    pub(crate) phase: Phase,
    /// Part of it was executed or prevented, so the totals in its cold part are not all 0.
    pub(crate) is_touched: bool,
}

const _: () = assert!(size_of::<Order>() == 64);

impl Order {
    /// Does an order of this kind and side hold funds while it is open?
    #[inline]
    pub(crate) fn holds(&self) -> bool {
        if self.kind.is_limit() {
            return true;
        }
        cold_path();
        self.kind.is_contingent() && self.side == Side::Sell
    }

    /// Whether it is in the book and has no `Extra`.
    #[inline(always)]
    pub(crate) fn rests_plainly(&self) -> bool {
        self.extra == NONE && self.phase == Phase::Resting
    }

    /// Returns the hold for the remaining quantity. It is always computed from the rule, never decremented.
    #[inline(always)]
    pub(crate) fn hold(&self) -> Amount {
        match self.holds() {
            true => cost(self.side, self.price, self.remaining),
            false => Amount::ZERO,
        }
    }
}

/// Returns the most that an order pays: the notional of a buy, or the quantity of a sell. Branchless, because
/// the side is unpredictable.
#[inline(always)]
pub(crate) fn cost(side: Side, price: Price, quantity: Quantity) -> Amount {
    // A sell pays in the base asset, which is the same as a price of 1.
    notional(core::hint::select_unpredictable(side == Side::Buy, price, Price(SCALE)), quantity)
}

/// Returns a cost with the commission that an order adds to it, if the order has reserved a rate.
#[inline(always)]
pub(crate) fn with_commission(cost: Amount, reserved_rate: Option<u32>) -> Amount {
    match reserved_rate {
        None => cost,
        Some(rate) => cost + share(cost, rate),
    }
}

/// Returns `floor(amount × rate)`. The rate is in units of 10^-8.
#[inline]
pub(crate) fn share(amount: Amount, rate: u32) -> Amount {
    let product = amount.0.unsigned_abs() * u128::from(rate);
    match u64::try_from(product) {
        Ok(product) => Amount(i128::from(product / SCALE)),
        Err(_) => Amount((product / u128::from(SCALE)) as i128),
    }
}

pub(super) const EMPTY_ORDER: Order = Order {
    extra: crate::order_manager::table::NONE,
    id: OrderId::NONE,
    price: Price::ZERO,
    remaining: Quantity::ZERO,
    account: AccountId::VENUE,
    instrument: InstrumentId::NONE,
    owner: 0,
    paying: Row::NONE,
    chained: OrderIndex::NONE,
    queue: NONE,
    older: OrderIndex::NONE,
    younger: OrderIndex::NONE,
    side: Side::Buy,
    kind: OrderKind::Limit,
    phase: Phase::Running,
    is_touched: false,
};

/// The order entries, and the factor that hashes their ids.
#[derive(Debug)]
struct SlabEntries {
    orders: Paged<Order>,
    /// Odd, and unpredictable for clients.
    factor: u64,
}

/// Log2 of the number of consecutive ids that share a row of buckets. A row fills one cache line.
const ROW_BITS: u32 = 4;

impl SlabEntries {
    /// Ids are sequential, so new orders share a row, but clients cannot choose where that row lies. A client
    /// that leaves every 16th order open can make hash chains and sweep slices at most 16 times as long as
    /// usual.
    #[inline]
    fn hash_of(&self, id: OrderId) -> u32 {
        let row = ((id.0 >> ROW_BITS).wrapping_mul(self.factor) >> 32) as u32;
        row << ROW_BITS | id.0 as u32 & ((1 << ROW_BITS) - 1)
    }
}

impl Links for SlabEntries {
    #[inline]
    fn next(&self, index: OrderIndex) -> OrderIndex {
        self.orders[index.0 as usize].chained
    }

    #[inline]
    fn set_next(&mut self, index: OrderIndex, next: OrderIndex) {
        self.orders[index.0 as usize].chained = next;
    }

    #[inline]
    fn hash(&self, index: OrderIndex) -> u32 {
        self.hash_of(self.orders[index.0 as usize].id)
    }
}

/// **Invariants:** each open order is at its index and in `by_id` exactly once, and nothing else is. Free
/// entries form a list that starts at `free` and is linked through `younger`.
#[derive(Debug)]
pub(crate) struct Slab {
    entries: SlabEntries,
    by_id: Chains,
    free: OrderIndex,
}

impl Default for Slab {
    fn default() -> Slab {
        Slab::with_seed(0)
    }
}

impl Slab {
    pub(crate) fn with_seed(seed: u64) -> Slab {
        let mut orders = Paged::default();
        orders.push(EMPTY_ORDER);
        let entries = SlabEntries { orders, factor: mix(seed, 0, 0) | 1 };
        Slab { entries, by_id: Chains::default(), free: OrderIndex::NONE }
    }

    pub(crate) fn len(&self) -> usize {
        self.by_id.len()
    }

    #[inline(always)]
    pub(crate) fn get(&self, index: OrderIndex) -> &Order {
        &self.entries.orders[index.0 as usize]
    }

    #[inline(always)]
    pub(crate) fn get_mut(&mut self, index: OrderIndex) -> &mut Order {
        &mut self.entries.orders[index.0 as usize]
    }

    #[inline(always)]
    pub(crate) fn find(&self, id: OrderId) -> Option<OrderIndex> {
        let hash = self.entries.hash_of(id);
        self.by_id.find(&self.entries, hash, |index| self.get(index).id == id)
    }

    #[inline(always)]
    pub(crate) fn prefetch_bucket(&self, id: OrderId) {
        self.by_id.prefetch(self.entries.hash_of(id));
    }

    /// Prefetches the buckets of the next `count` ids to be assigned.
    #[inline(always)]
    pub(crate) fn prefetch_buckets_after(&self, last: OrderId, count: usize) {
        for row in 1..=count.div_ceil(1 << ROW_BITS) as u64 {
            self.prefetch_bucket(OrderId(last.0.wrapping_add(row << ROW_BITS)));
        }
    }

    #[inline(always)]
    pub(crate) fn first(&self, id: OrderId) -> OrderIndex {
        self.by_id.first(self.entries.hash_of(id))
    }

    #[inline(always)]
    pub(crate) fn prefetch(&self, index: OrderIndex) {
        self.entries.orders.prefetch(index.0 as usize);
    }

    /// Returns the orders whose bit-reversed id hash lies in the range, in arbitrary order.
    pub(crate) fn in_hash_range(&self, range: Range<u64>) -> impl Iterator<Item = OrderIndex> + '_ {
        self.by_id.in_hash_range(&self.entries, range)
    }

    /// Returns all open orders, in arbitrary order.
    pub(crate) fn indexes(&self) -> impl Iterator<Item = OrderIndex> + '_ {
        let indexes = self.entries.orders.iter().zip(0..);
        indexes.filter(|(order, _)| order.id != OrderId::NONE).map(|(_, index)| OrderIndex(index))
    }

    /// Sizes the table of ids for this many orders.
    pub(crate) fn reserve(&mut self, orders: usize) {
        self.by_id.reserve(&mut self.entries, orders);
    }

    /// Adds an order whose id is not in the slab yet.
    #[inline(always)]
    pub(crate) fn insert(&mut self, order: Order) -> OrderIndex {
        debug_assert!(order.id != OrderId::NONE, "an order without an id");
        let index = self.free.some().unwrap_or_else(|| self.add_entry());
        let hash = self.entries.hash_of(order.id);
        let chained = self.by_id.insert_unlinked(&mut self.entries, hash, index);
        let entry = self.get_mut(index);
        assert!(entry.id == OrderId::NONE, "order {} is in the free list", entry.id);
        self.free = core::mem::replace(entry, Order { chained, ..order }).younger;
        index
    }

    #[cold]
    fn add_entry(&mut self) -> OrderIndex {
        self.entries.orders.push(EMPTY_ORDER);
        OrderIndex(
            u32::try_from(self.entries.orders.len() - 1).expect("fewer than 2^32 open orders"),
        )
    }

    #[inline(always)]
    pub(crate) fn remove(&mut self, index: OrderIndex) {
        let hash = self.entries.hash(index);
        self.by_id.remove(&mut self.entries, hash, index);
        let free = core::mem::replace(&mut self.free, index);
        let order = self.get_mut(index);
        assert!(order.id != OrderId::NONE, "the entry is already free");
        order.id = OrderId::NONE;
        order.younger = free;
    }
}
