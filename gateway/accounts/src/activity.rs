//! The orders and fills of one account on one instrument.
//!
//! History is only appended to, and has no index: every order would pay for one, and few are ever queried. A
//! query scans ids and hashes, newest first.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::hash::BuildHasher;

use protocol::command::ClientOrderId;
use protocol::event::{MatchPrevented, OrderAmended};
use protocol::{
    AccountId, Amount, AssetId, InstrumentId, OrderId, OrderListId, Price, Quantity, Side, Stamp,
    TradeId,
};
use rustc_hash::{FxHashMap, FxSeededState};

use crate::futures::account::FillOutcome;
use crate::index::Orders;
use crate::order::Order;
use crate::packed::PackedOrder;
use crate::prefetch::prefetch;
use crate::retention::push_bounded;

part! {
    /// One side's view of a trade, for its owner.
    pub struct Fill {
        pub trade: TradeId,
        pub order: OrderId,
        /// The order's list; `NONE` if it is in no list.
        pub list: OrderListId,
        pub price: Price,
        pub quantity: Quantity,
        pub quote: Amount,
        pub commission: Amount,
        pub commission_asset: AssetId,
        pub side: Side,
        pub is_maker: bool,
        pub stamp: Stamp,
    }
}

part! {
    pub struct Prevented {
        pub event: MatchPrevented,
        pub stamp: Stamp,
    }
}

part! {
    pub struct Amendment {
        pub event: OrderAmended,
        pub stamp: Stamp,
    }
}

/// The extent of the evicted history of an account on an instrument. 0 means that nothing was evicted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Gone {
    /// When the newest evicted order was placed.
    pub placed: Stamp,
    /// When the last evicted order was closed.
    pub closed: Stamp,
    /// The time of the newest evicted fill.
    pub filled: Stamp,
}

impl Gone {
    /// Marks everything before `stamp` as evicted.
    pub(crate) const fn before(stamp: Stamp) -> Gone {
        Gone { placed: stamp, closed: stamp, filled: stamp }
    }
}

/// The hash of a client order id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NameHash(u32);

impl NameHash {
    /// For an order that is no longer found by its client order id.
    pub(crate) const NONE: NameHash = NameHash(0);

    pub(crate) fn of(name: &ClientOrderId, seed: usize) -> NameHash {
        NameHash(FxSeededState::with_seed(seed).hash_one(name.padded()) as u32 | 1)
    }
}

// docs/internals/capacity.md states these sizes.
const _: () = assert!(size_of::<(OrderId, NameHash)>() + size_of::<Option<PackedOrder>>() <= 112);
const _: () = assert!(size_of::<Fill>() <= 96);

/// The orders and fills of an account on one instrument.
#[derive(Debug, Clone)]
pub struct Activity {
    owner: (AccountId, InstrumentId),
    pub(crate) open: FxHashMap<OrderId, NameHash>,
    /// In the order of closing.
    closed: VecDeque<(OrderId, NameHash)>,
    /// One for each of `closed`, except those of the current command. `None` if the order is in [`Orders`].
    packed: VecDeque<Option<PackedOrder>>,
    pub fills: VecDeque<Fill>,
    /// On a contract, one for each of `fills`.
    pub(crate) outcomes: VecDeque<FillOutcome>,
    /// Set by the first order on a contract.
    pub(crate) is_contract: bool,
    pub prevented: VecDeque<Prevented>,
    pub amendments: VecDeque<Amendment>,
    pub(crate) evicted: Gone,
}

impl Activity {
    pub(crate) fn new(owner: (AccountId, InstrumentId), evicted: Gone) -> Activity {
        Activity {
            owner,
            open: FxHashMap::default(),
            closed: VecDeque::new(),
            packed: VecDeque::new(),
            fills: VecDeque::new(),
            outcomes: VecDeque::new(),
            is_contract: false,
            prevented: VecDeque::new(),
            amendments: VecDeque::new(),
            evicted,
        }
    }

    /// Returns the ids of the open orders, ascending.
    pub fn open(&self) -> impl Iterator<Item = OrderId> + '_ {
        sorted(self.open.keys().copied())
    }

    /// Returns the ids of all kept orders, ascending.
    pub fn orders(&self) -> impl DoubleEndedIterator<Item = OrderId> + '_ {
        sorted(self.open.keys().copied().chain(self.closed.iter().map(|it| it.0)))
    }

    /// Returns the fills on a contract, oldest first.
    pub fn contract_fills(&self) -> impl DoubleEndedIterator<Item = (&Fill, FillOutcome)> {
        self.fills.iter().zip(self.outcomes.iter().copied())
    }

    pub fn open_count(&self) -> usize {
        self.open.len()
    }

    /// Loads the rows that closing an order writes and evicts, and with `is_fill` those of a fill.
    #[inline]
    pub(crate) fn prefetch_history(&self, is_fill: bool) {
        prefetch_next_row(&self.closed);
        prefetch_next_row(&self.packed);
        if self.evicted.closed > Stamp(0) {
            self.packed.front().into_iter().for_each(|it| prefetch(it));
        }
        if is_fill {
            prefetch_next_row(&self.fills);
        }
    }

    pub(crate) fn add_fill(&mut self, fill: Fill, fills_max: usize) {
        if let Some(oldest) = push_bounded(&mut self.fills, fill, fills_max) {
            self.evicted.filled = oldest.stamp;
        }
    }

    /// Moves an order to the history. [`Activity::settle`] must follow when its command has ended.
    pub(crate) fn close(&mut self, id: OrderId) {
        self.closed.extend(self.open.remove_entry(&id));
    }

    /// Packs the orders that were just closed, and evicts the oldest ones above the limit.
    pub(crate) fn settle(&mut self, orders: &mut Orders, closed_max: usize, packs: bool) {
        for &(id, _) in self.closed.range(self.packed.len()..) {
            let packed = orders.get(id).filter(|_| packs).and_then(PackedOrder::of);
            if packed.is_some() {
                orders.remove(id);
            }
            self.packed.push_back(packed);
        }
        while self.closed.len() > closed_max
            && let Some(((id, _), packed)) = self.closed.pop_front().zip(self.packed.pop_front())
        {
            let (placed, closed) = match packed {
                Some(it) => (it.created, it.updated),
                None => {
                    let times = orders.get(id).map(|it| (it.created, it.updated));
                    orders.remove(id);
                    times.unwrap_or_default()
                }
            };
            self.evicted.placed = self.evicted.placed.max(placed);
            self.evicted.closed = self.evicted.closed.max(closed);
        }
    }

    /// Moves the packed orders back to `orders`.
    pub(crate) fn unpack_all(&mut self, orders: &mut Orders) {
        for ((id, _), packed) in self.closed.iter().zip(&mut self.packed) {
            packed.take().into_iter().for_each(|it| orders.insert(it.unpack(*id, self.owner)));
        }
    }

    fn closed_order<'a>(&self, at: usize, orders: &'a Orders) -> Option<Cow<'a, Order>> {
        let (id, _) = *self.closed.get(at)?;
        match self.packed.get(at) {
            Some(Some(packed)) => Some(Cow::Owned(packed.unpack(id, self.owner))),
            _ => orders.get(id).map(Cow::Borrowed),
        }
    }

    /// Returns the closed orders in the order of closing.
    pub(crate) fn closed_orders<'a>(
        &'a self,
        orders: &'a Orders,
    ) -> impl DoubleEndedIterator<Item = (Cow<'a, Order>, NameHash)> {
        let entries = self.closed.iter().enumerate();
        entries.filter_map(|(at, (_, name))| Some((self.closed_order(at, orders)?, *name)))
    }

    /// Returns all kept orders by ascending id.
    pub(crate) fn all<'a>(
        &'a self,
        orders: &'a Orders,
    ) -> impl DoubleEndedIterator<Item = Cow<'a, Order>> {
        let open = self.open.keys().map(|id| (*id, None));
        let closed = self.closed.iter().enumerate().map(|(at, it)| (it.0, Some(at)));
        sorted(open.chain(closed)).filter_map(|(id, at)| match at {
            Some(at) => self.closed_order(at, orders),
            None => orders.get(id).map(Cow::Borrowed),
        })
    }

    pub(crate) fn find_closed<'a>(
        &self,
        id: OrderId,
        orders: &'a Orders,
    ) -> Option<Cow<'a, Order>> {
        self.closed_order(self.closed.iter().rposition(|it| it.0 == id)?, orders)
    }

    /// Returns the open order with this client order id, or else the one that was closed last.
    pub(crate) fn find_named<'a>(
        &self,
        name: &ClientOrderId,
        hash: NameHash,
        orders: &'a Orders,
    ) -> Option<Cow<'a, Order>> {
        let open = self.open.iter().filter(|it| *it.1 == hash).filter_map(|it| orders.get(*it.0));
        let open = open.filter(|it| it.client_order_id == *name).max_by_key(|it| it.id);
        let closed = || self.closed_order(self.closed_with(name, hash, orders).next()?, orders);
        open.map(Cow::Borrowed).or_else(closed)
    }

    /// An open order has given this client order id up. Older orders must not appear under it in its place.
    pub(crate) fn forget_name(&mut self, name: &ClientOrderId, hash: NameHash, orders: &Orders) {
        for at in Vec::from_iter(self.closed_with(name, hash, orders)) {
            self.closed[at].1 = NameHash::NONE;
        }
    }

    /// Returns the indexes of the closed orders with this client order id, newest first.
    fn closed_with(
        &self,
        name: &ClientOrderId,
        hash: NameHash,
        orders: &Orders,
    ) -> impl Iterator<Item = usize> {
        let candidates = self.closed.iter().enumerate().rev().filter(move |(_, it)| it.1 == hash);
        candidates.map(|(at, _)| at).filter(|at| {
            self.closed_order(*at, orders).is_some_and(|it| it.client_order_id == *name)
        })
    }
}

fn sorted<T: Ord>(items: impl Iterator<Item = T>) -> std::vec::IntoIter<T> {
    let mut items = Vec::from_iter(items);
    items.sort_unstable();
    items.into_iter()
}

#[inline]
fn prefetch_next_row<T>(rows: &VecDeque<T>) {
    rows.back().into_iter().for_each(|last| prefetch(std::ptr::from_ref(last).wrapping_add(1)));
}
