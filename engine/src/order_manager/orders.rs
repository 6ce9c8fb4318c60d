//! Open orders: their hot parts in a slab, their cold parts in parallel arrays, and indexes by client order
//! id and by owner.

use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase, Slab, cost, with_commission};
use crate::order_manager::chains::{Chains, Links};
use crate::order_manager::extra::Extra;
use crate::order_manager::ledger::Row;
use crate::order_manager::risk::DailyVolume;
use crate::order_manager::table::{NONE, Table, mix};
use crate::paged::Paged;
use crate::prefetch::prefetch;
use alloc::vec::Vec;
use core::ops::Range;
use protocol::command::{ClientOrderId, OrderDetails, OrderRequest, OrderTerms};
use protocol::{
    AccountId, Amount, InstrumentId, OrderId, OrderKind, OrderListId, OrderStatus, Price, Quantity,
    QuantityUnit, Side, Stamp, StpMode, TimeInForce,
};

/// The cold part of an open order. Takes two cache lines; a fill changes only the first.
#[derive(Debug, Clone, Copy)]
#[repr(C, align(64))]
pub(crate) struct OrderCold {
    pub(crate) executed_quote: Amount,
    pub(crate) executed: Quantity,
    pub(crate) prevented: Quantity,
    pub(crate) stop_price: Price,
    /// The requested quantity, in `unit`, before any amend.
    pub(crate) quantity: Quantity,
    pub(crate) amends: u32,
    pub(crate) strategy_type: u32,
    /// The time of its last change.
    pub(crate) updated: Stamp,
    /// The times at which it was placed and became active. It may not be active yet.
    pub(crate) placed: Stamp,
    pub(crate) working: Stamp,
    pub(crate) strategy_id: i64,
    pub(crate) client_order_id: ClientOrderId,
    pub(crate) time_in_force: TimeInForce,
    pub(crate) stp_mode: StpMode,
    pub(crate) unit: QuantityUnit,
}

const _: () = assert!(size_of::<OrderCold>() == 128);

impl OrderCold {
    fn new(request: &OrderRequest, now: Stamp) -> OrderCold {
        OrderCold {
            executed_quote: Amount::ZERO,
            executed: Quantity::ZERO,
            prevented: Quantity::ZERO,
            stop_price: request.stop_price,
            quantity: request.quantity,
            amends: 0,
            updated: now,
            placed: now,
            working: now,
            strategy_type: request.strategy_type,
            strategy_id: request.strategy_id,
            client_order_id: request.client_order_id,
            time_in_force: request.time_in_force,
            stp_mode: request.stp_mode,
            unit: request.quantity_unit,
        }
    }

    /// Returns the executed plus the prevented quantity.
    pub(crate) fn consumed(&self) -> Quantity {
        Quantity(self.executed.0 + self.prevented.0)
    }
}

/// An order's links in the indexes by owner and by client order id. Takes a quarter of a cache line.
#[derive(Debug, Clone, Copy)]
#[repr(align(16))]
struct OrderLinks {
    /// Neighbours among the owner's orders on the instrument, by id.
    previous: OrderIndex,
    next: OrderIndex,
    /// The next order in its hash chain of the client order id table.
    chained: OrderIndex,
    /// The hash of its client order id.
    client_id_hash: u32,
}

impl OrderLinks {
    const NONE: OrderLinks = OrderLinks {
        previous: OrderIndex::NONE,
        next: OrderIndex::NONE,
        chained: OrderIndex::NONE,
        client_id_hash: 0,
    };
}

impl Links for Paged<OrderLinks> {
    #[inline]
    fn next(&self, index: OrderIndex) -> OrderIndex {
        self[index.0 as usize].chained
    }

    #[inline]
    fn set_next(&mut self, index: OrderIndex, next: OrderIndex) {
        self[index.0 as usize].chained = next;
    }

    #[inline]
    fn hash(&self, index: OrderIndex) -> u32 {
        self[index.0 as usize].client_id_hash
    }
}

/// An account on one instrument.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Owner {
    pub(crate) account: AccountId,
    pub(crate) instrument: InstrumentId,
}

impl Owner {
    #[inline]
    pub(crate) fn of(request: &OrderRequest) -> Owner {
        Owner { account: request.account, instrument: request.instrument }
    }
}

/// An owner's open orders, as a linked list by id. It is kept after the last order closes. The fields that
/// every order changes are in one cache line, the rest in another.
#[derive(Debug, Clone, Copy)]
#[repr(C, align(64))]
pub(crate) struct OwnerOrders {
    /// Σ remaining of the BUY orders, and of the SELL orders.
    pub(crate) open: [Amount; 2],
    pub(crate) owner: Owner,
    /// Its account's balances of the instrument's base and quote.
    pub(crate) base: Row,
    pub(crate) quote: Row,
    pub(crate) count: u32,
    /// The number of open contingent orders.
    pub(crate) algos: u32,
    first: OrderIndex,
    last: OrderIndex,
    pub(crate) traded: DailyVolume,
    pub(crate) icebergs: u32,
    /// On a contract, the index of its positions and settings; otherwise `NONE`.
    pub(crate) holding: u32,
}

const _: () = assert!(core::mem::offset_of!(OwnerOrders, traded) == 64);

impl OwnerOrders {
    /// The balance that an order of this side pays from.
    #[inline]
    pub(crate) fn paying(&self, side: Side) -> Row {
        core::hint::select_unpredictable(side == Side::Buy, self.quote, self.base)
    }

    /// Appends an order to the list and returns the previous last order.
    #[inline(always)]
    fn join(
        &mut self,
        index: OrderIndex,
        side: Side,
        kind: OrderKind,
        remaining: Quantity,
    ) -> OrderIndex {
        self.count += 1;
        self.algos += u32::from(kind.is_contingent());
        self.open[side as usize] += remaining.into();
        let last = core::mem::replace(&mut self.last, index);
        self.first = last.if_none(index, self.first);
        last
    }
}

/// **Invariants:** every open order is in the slab, has a cold part, and is in `by_client_id` and in its
/// owner's list exactly once. Nothing else is.
#[derive(Debug, Default)]
pub(crate) struct Orders {
    pub(crate) slab: Slab,
    cold: Paged<OrderCold>,
    extras: Paged<Extra>,
    free_extras: Paged<u32>,
    /// Parallel to `extras`, as far as orders with details have needed it.
    details: Paged<OrderDetails>,
    links: Paged<OrderLinks>,
    by_client_id: Chains,
    owners: Paged<OwnerOrders>,
    by_owner: Table,
    /// From the log's genesis. Clients choose ids, so they must not be able to predict the hash.
    seed: u64,
    /// Log time, and its UTC day.
    pub(crate) now: Stamp,
    pub(crate) day: u32,
}

impl Orders {
    pub(crate) fn with_seed(seed: u64) -> Orders {
        Orders { slab: Slab::with_seed(seed), seed, ..Orders::default() }
    }

    pub(crate) fn len(&self) -> usize {
        self.slab.len()
    }

    #[inline(always)]
    pub(crate) fn get(&self, index: OrderIndex) -> &Order {
        self.slab.get(index)
    }

    #[inline]
    pub(crate) fn cold(&self, index: OrderIndex) -> &OrderCold {
        &self.cold[index.0 as usize]
    }

    #[inline]
    pub(crate) fn cold_mut(&mut self, index: OrderIndex) -> &mut OrderCold {
        &mut self.cold[index.0 as usize]
    }

    #[inline(always)]
    pub(crate) fn prefetch_client_id_bucket(&self, hash: u32) {
        self.by_client_id.prefetch(hash);
    }

    #[inline(always)]
    pub(crate) fn prefetch_by_client_id(&self, hash: u32) {
        self.links.prefetch(self.by_client_id.first(hash).0 as usize);
    }

    #[inline(always)]
    pub(crate) fn prefetch_owner_cell(&self, owner: Owner) {
        self.by_owner.prefetch(self.owner_hash(owner));
    }

    /// Guesses the owner's index for prefetching. The result may be any number.
    #[inline(always)]
    pub(crate) fn guess_owner(&self, owner: Owner) -> u32 {
        self.by_owner.guess(self.owner_hash(owner))
    }

    #[inline(always)]
    pub(crate) fn prefetch_owned(&self, owner: u32) {
        self.owners.prefetch(owner as usize);
    }

    /// Prefetches the links of the owner's last order. Returns `None` if there is no such owner.
    #[inline(always)]
    pub(crate) fn prefetch_last_of(&self, owner: u32) -> Option<&OwnerOrders> {
        let owned = self.owners.get(owner as usize)?;
        self.links.prefetch(owned.last.0 as usize);
        Some(owned)
    }

    /// Prefetches the first cache line of the cold part.
    #[inline(always)]
    pub(crate) fn prefetch_counts(&self, index: OrderIndex) {
        self.cold.prefetch(index.0 as usize);
    }

    /// Prefetches both cache lines of the cold part.
    #[inline(always)]
    pub(crate) fn prefetch_cold(&self, index: OrderIndex) {
        self.prefetch_counts(index);
        // The offset is not bounds-checked, because the address is only prefetched.
        prefetch(self.cold(index).client_order_id.padded(), 30);
    }

    #[inline(always)]
    pub(crate) fn prefetch_entry(&self, index: OrderIndex) {
        self.slab.prefetch(index);
        self.links.prefetch(index.0 as usize);
    }

    #[inline(always)]
    pub(crate) fn prefetch_order(&self, id: OrderId) {
        let index = self.slab.first(id);
        self.prefetch_cold(index);
        self.prefetch_entry(index);
    }

    #[inline(always)]
    pub(crate) fn prefetch_neighbours(&self, index: OrderIndex) {
        let order = self.slab.get(index);
        self.slab.prefetch(order.older);
        self.slab.prefetch(order.younger);
        let ties = self.links[index.0 as usize];
        self.links.prefetch(ties.previous.0 as usize);
        self.links.prefetch(ties.next.0 as usize);
        self.by_client_id.prefetch(ties.client_id_hash);
    }

    /// Prefetches for a loop that visits all orders by index and looks up each by its ids.
    #[inline]
    pub(crate) fn prefetch_lookups_after(&self, index: OrderIndex) {
        let names = |ahead: u32| {
            let later = OrderIndex(index.0 + ahead);
            self.links.get(later.0 as usize).map(|ties| (self.get(later).id, ties.client_id_hash))
        };
        if let Some((id, client_id_hash)) = names(16) {
            self.slab.prefetch_bucket(id);
            self.prefetch_client_id_bucket(client_id_hash);
        }
        if let Some((id, client_id_hash)) = names(8) {
            self.slab.prefetch(self.slab.first(id));
            self.prefetch_by_client_id(client_id_hash);
        }
    }

    #[inline]
    pub(crate) fn find(&self, id: OrderId) -> Option<OrderIndex> {
        self.slab.find(id)
    }

    #[inline(always)]
    pub(crate) fn client_id_hash(&self, owner: Owner, name: &ClientOrderId) -> u32 {
        let Owner { account, instrument } = owner;
        let owner_hash = mix(self.seed, account.0.into(), instrument.0.into());
        // Hashes all bytes regardless of the length, to avoid a loop and a branch. Texts that differ only in
        // trailing zeros have the same hash.
        let (words, rest) = name.padded().as_chunks::<8>();
        let mut last = [0; 8];
        last[..rest.len()].copy_from_slice(rest);
        let [a, b, c, d] = core::array::from_fn(|at| u64::from_le_bytes(words[at]));
        let hash = mix(mix(owner_hash, a, b), c, d);
        (mix(hash, u64::from_le_bytes(last), 0) >> 32) as u32
    }

    pub(crate) fn find_by_client_id(&self, owner: u32, name: &ClientOrderId) -> Option<OrderIndex> {
        let hash = self.client_id_hash(self.owned(owner).owner, name);
        self.find_hashed(owner, hash, name)
    }

    #[inline(always)]
    pub(crate) fn find_hashed(
        &self,
        owner: u32,
        hash: u32,
        name: &ClientOrderId,
    ) -> Option<OrderIndex> {
        let is_it = |index: OrderIndex| {
            self.links[index.0 as usize].client_id_hash == hash
                && self.get(index).owner == owner
                && self.cold(index).client_order_id == *name
        };
        self.by_client_id.find(&self.links, hash, is_it)
    }

    #[inline]
    fn owner_hash(&self, owner: Owner) -> u32 {
        let Owner { account, instrument } = owner;
        (mix(self.seed, account.0.into(), instrument.0.into()) >> 32) as u32
    }

    #[inline(always)]
    pub(crate) fn find_owner(&self, owner: Owner) -> Option<u32> {
        let is_it = |at: u32| self.owners[at as usize].owner == owner;
        self.by_owner.find(self.owner_hash(owner), is_it)
    }

    #[cold]
    pub(crate) fn add_owner(&mut self, owner: Owner, base: Row, quote: Row) -> u32 {
        let at = u32::try_from(self.owners.len()).expect("fewer than 2^32 owners");
        assert!(self.find_owner(owner).is_none(), "{owner:?} exists twice");
        let (first, last) = (OrderIndex::NONE, OrderIndex::NONE);
        self.owners.push(OwnerOrders {
            open: [Amount::ZERO; 2],
            owner,
            base,
            quote,
            count: 0,
            algos: 0,
            first,
            last,
            traded: DailyVolume::default(),
            icebergs: 0,
            holding: NONE,
        });
        self.by_owner.insert(self.owner_hash(owner), at);
        at
    }

    #[inline(always)]
    pub(crate) fn owned(&self, owner: u32) -> &OwnerOrders {
        &self.owners[owner as usize]
    }

    pub(crate) fn owned_mut(&mut self, owner: u32) -> &mut OwnerOrders {
        &mut self.owners[owner as usize]
    }

    /// Returns all owners that ever had an order, sorted.
    pub(crate) fn owners(&self) -> Vec<OwnerOrders> {
        let mut owners = Vec::from_iter(self.owners.iter().copied());
        owners.sort_unstable_by_key(|owned| owned.owner);
        owners
    }

    /// Returns the owners whose hash lies in the range, in arbitrary order.
    pub(crate) fn owners_in_hash_range(
        &self,
        hashes: Range<u64>,
    ) -> impl Iterator<Item = &OwnerOrders> + '_ {
        self.by_owner.in_hash_range(hashes).map(|at| &self.owners[at as usize])
    }

    #[inline(always)]
    pub(crate) fn extra(&self, index: OrderIndex) -> Option<&Extra> {
        match self.get(index).extra {
            NONE => None,
            at => Some(&self.extras[at as usize]),
        }
    }

    #[inline(always)]
    pub(crate) fn extra_mut(&mut self, index: OrderIndex) -> Option<&mut Extra> {
        match self.get(index).extra {
            NONE => None,
            at => Some(&mut self.extras[at as usize]),
        }
    }

    #[inline]
    pub(crate) fn is_on_contract(&self, index: OrderIndex) -> bool {
        self.extra(index).is_some_and(|extra| extra.contract.is_some())
    }

    /// Attaches an `Extra` to the order.
    #[inline(always)]
    pub(crate) fn add_extra(&mut self, index: OrderIndex, extra: Extra) {
        let at = match self.free_extras.pop() {
            Some(at) => {
                self.extras[at as usize] = extra;
                at
            }
            None => {
                self.extras.push(extra);
                u32::try_from(self.extras.len() - 1).expect("fewer than 2^32 open orders")
            }
        };
        let order = self.slab.get_mut(index);
        assert!(order.extra == NONE, "order {} has two extras", order.id);
        order.extra = at;
        let owner = order.owner;
        if extra.is_iceberg() {
            self.owners[owner as usize].icebergs += 1;
        }
    }

    pub(crate) fn ensure_extra(&mut self, index: OrderIndex) {
        if self.extra(index).is_none() {
            let extra = Extra::new(OrderTerms::NONE, OrderListId::NONE, self.get(index).price);
            self.add_extra(index, Extra { held: self.held(index), ..extra });
        }
    }

    pub(crate) fn details(&self, index: OrderIndex) -> Option<&OrderDetails> {
        let has_details = self.extra(index)?.has_details;
        has_details.then(|| &self.details[self.get(index).extra as usize])
    }

    /// The order must have an `Extra`.
    pub(crate) fn set_details(&mut self, index: OrderIndex, details: &OrderDetails) {
        self.extra_mut(index).expect("an order with details has an extra").has_details = true;
        let at = self.get(index).extra as usize;
        self.details.extend_to(at + 1, OrderDetails::NONE);
        self.details[at] = *details;
    }

    /// Returns the visible quantity of a resting order.
    #[inline(always)]
    pub(crate) fn shown(&self, index: OrderIndex) -> Quantity {
        match self.extra(index) {
            Some(extra) if extra.is_iceberg() => extra.shown,
            _ => self.get(index).remaining,
        }
    }

    /// Whether the order pays from a hold.
    #[inline]
    pub(crate) fn holds(&self, index: OrderIndex) -> bool {
        self.get(index).holds() || self.extra(index).is_some_and(|extra| extra.is_funded)
    }

    /// Returns the order's current hold.
    #[inline(always)]
    pub(crate) fn held(&self, index: OrderIndex) -> Amount {
        match self.extra(index) {
            None => self.get(index).hold(),
            Some(extra) => extra.held,
        }
    }

    /// Returns the hold that an order needs for its remaining quantity, ignoring its list.
    pub(crate) fn need(&self, index: OrderIndex) -> Amount {
        let order = self.get(index);
        if !self.holds(index) {
            return Amount::ZERO;
        }
        with_commission(cost(order.side, order.price, order.remaining), self.reserved_rate(order))
    }

    #[inline(always)]
    pub(crate) fn reserved_rate(&self, order: &Order) -> Option<u32> {
        match order.extra {
            NONE => None,
            at => self.extras[at as usize].reserved_rate,
        }
    }

    /// The owner's open orders, by id.
    pub(crate) fn of_owner(&self, owner: u32) -> Vec<OrderIndex> {
        let count = self.owned(owner).count;
        let indexes: Vec<OrderIndex> = self.iter_of_owner(owner).collect();
        assert!(indexes.len() == count as usize, "{} of {count} orders are listed", indexes.len());
        indexes
    }

    #[inline]
    pub(crate) fn iter_of_owner(&self, owner: u32) -> impl Iterator<Item = OrderIndex> + '_ {
        let next = |index: &OrderIndex| self.links[index.0 as usize].next.some();
        core::iter::successors(self.owned(owner).first.some(), next)
    }

    /// Returns the open orders of an instrument, in arbitrary order.
    pub(crate) fn of_instrument(
        &self,
        instrument: InstrumentId,
    ) -> impl Iterator<Item = OrderIndex> {
        let owners = (0..self.owners.len() as u32)
            .filter(move |owner| self.owned(*owner).owner.instrument == instrument);
        owners.flat_map(|owner| self.of_owner(owner))
    }

    /// Lets the quantities that were traded on an instrument today count for another day.
    pub(crate) fn move_daily_volumes(&mut self, instrument: InstrumentId, day: u32) {
        for owned in self.owners.iter_mut().filter(|owned| owned.owner.instrument == instrument) {
            owned.traded = DailyVolume { day, quantity: owned.traded.on(self.day) };
        }
    }

    pub(crate) fn clear_daily_volumes(&mut self, instrument: InstrumentId) {
        for owned in self.owners.iter_mut().filter(|owned| owned.owner.instrument == instrument) {
            owned.traded.quantity = Amount::ZERO;
        }
    }

    /// Returns all open orders, in arbitrary order.
    pub(crate) fn indexes(&self) -> impl Iterator<Item = OrderIndex> + '_ {
        self.slab.indexes()
    }

    /// All open orders, by id.
    pub(crate) fn by_id(&self) -> Vec<(OrderId, OrderIndex)> {
        let mut all = Vec::with_capacity(self.len());
        all.extend(self.indexes().map(|index| (self.get(index).id, index)));
        all.sort_unstable_by_key(|(id, _)| *id);
        all
    }

    /// Sizes the hash tables for this many orders.
    pub(crate) fn reserve(&mut self, orders: usize) {
        self.slab.reserve(orders);
        self.by_client_id.reserve(&mut self.links, orders);
    }

    /// Sorts each owner's list by id. Returns `None` if an id occurs twice.
    pub(crate) fn sort_owned(&mut self) -> Option<()> {
        let mut all = Vec::with_capacity(self.len());
        all.extend(self.indexes().map(|index| (self.get(index).id, self.get(index).owner, index)));
        all.sort_unstable_by_key(|(id, ..)| *id);
        all.is_sorted_by(|one, next| one.0 < next.0).then_some(())?;
        self.owners.iter_mut().for_each(|owned| owned.last = OrderIndex::NONE);
        for (_, owner, index) in all {
            let owned = &mut self.owners[owner as usize];
            let previous = core::mem::replace(&mut owned.last, index);
            owned.first = if previous.is_none() { index } else { owned.first };
            self.links[previous.0 as usize].next = index;
            let ties = &mut self.links[index.0 as usize];
            (ties.previous, ties.next) = (previous, OrderIndex::NONE);
        }
        Some(())
    }

    /// Adds an order. Its id must be higher than those in its owner's list.
    #[inline(always)]
    pub(crate) fn insert(
        &mut self,
        id: OrderId,
        owner: u32,
        client_id_hash: u32,
        request: &OrderRequest,
    ) -> OrderIndex {
        debug_assert!(self.get(self.owned(owner).last).id < id, "ids of an owner rise");
        self.insert_unsorted(id, owner, client_id_hash, request)
    }

    /// Like `insert`, for any id. The caller must call [`Orders::sort_owned`] afterwards.
    #[inline(always)]
    pub(crate) fn insert_unsorted(
        &mut self,
        id: OrderId,
        owner: u32,
        client_id_hash: u32,
        request: &OrderRequest,
    ) -> OrderIndex {
        debug_assert!(self.owned(owner).owner == Owner::of(request), "an order of another owner");
        let OrderRequest { side, kind, .. } = *request;
        let remaining = match request.quantity_unit {
            QuantityUnit::Base => request.quantity,
            QuantityUnit::Quote => Quantity::ZERO,
        };
        let owned = &mut self.owners[owner as usize];
        let index = self.slab.insert(Order {
            id,
            price: request.price,
            remaining,
            account: request.account,
            instrument: request.instrument,
            owner,
            paying: owned.paying(side),
            chained: OrderIndex::NONE,
            queue: NONE,
            older: OrderIndex::NONE,
            younger: OrderIndex::NONE,
            extra: NONE,
            side,
            kind,
            phase: Phase::Running,
            is_touched: false,
        });
        let previous = owned.join(index, side, kind, remaining);
        if index.0 as usize >= self.cold.len() {
            self.add_entry(index, request);
        }
        self.cold[index.0 as usize] = OrderCold::new(request, self.now);
        let chained = self.by_client_id.insert_unlinked(&mut self.links, client_id_hash, index);
        self.links[previous.0 as usize].next = index;
        self.links[index.0 as usize] =
            OrderLinks { previous, next: OrderIndex::NONE, chained, client_id_hash };
        index
    }

    /// Extends the parallel arrays. The null index also gets a cold part and links, which are meaningless.
    #[cold]
    fn add_entry(&mut self, index: OrderIndex, request: &OrderRequest) {
        self.cold.extend_to(index.0 as usize + 1, OrderCold::new(request, self.now));
        self.links.extend_to(index.0 as usize + 1, OrderLinks::NONE);
    }

    #[inline(always)]
    pub(crate) fn remove(&mut self, index: OrderIndex) {
        self.unlink_from_owner(index);
        let Order { extra, phase, .. } = *self.get(index);
        assert!(phase != Phase::Resting, "an order is forgotten while it rests");
        if extra != NONE {
            self.free_extras.push(extra);
        }
        let client_id_hash = self.links[index.0 as usize].client_id_hash;
        self.by_client_id.remove(&mut self.links, client_id_hash, index);
        self.slab.remove(index);
    }

    pub(crate) fn set_client_order_id(&mut self, index: OrderIndex, name: ClientOrderId) {
        let client_id_hash = self.client_id_hash(self.owned(self.get(index).owner).owner, &name);
        let ties = &mut self.links;
        let before = core::mem::replace(&mut ties[index.0 as usize].client_id_hash, client_id_hash);
        self.by_client_id.remove(ties, before, index);
        self.by_client_id.insert(ties, client_id_hash, index);
        self.cold_mut(index).client_order_id = name;
    }

    /// Sets an order's remaining quantity and returns the order. Only this function changes it, which keeps the
    /// owner's total correct.
    #[inline(always)]
    pub(crate) fn set_remaining(&mut self, index: OrderIndex, remaining: Quantity) -> &mut Order {
        let order = self.slab.get_mut(index);
        let before = core::mem::replace(&mut order.remaining, remaining);
        let difference = i128::from(remaining.0) - i128::from(before.0);
        let open = &mut self.owners[order.owner as usize].open[order.side as usize];
        *open += Amount(difference);
        debug_assert!(*open >= Amount::ZERO, "what an owner has open is {open}");
        self.cold[index.0 as usize].updated = self.now;
        order
    }

    /// Records the time at which the order starts trailing.
    pub(crate) fn start_trailing(&mut self, index: OrderIndex) {
        self.slab.get_mut(index).phase = Phase::Trailing;
        let now = self.now;
        self.extra_mut(index).expect("an order that trails has a delta").trailing = now;
    }

    /// Records the time at which the order was triggered or activated by its list.
    pub(crate) fn start_working(&mut self, index: OrderIndex) {
        let cold = &mut self.cold[index.0 as usize];
        (cold.working, cold.updated) = (self.now, self.now);
    }

    /// Records an execution of part of an order.
    #[inline(always)]
    pub(crate) fn execute(&mut self, index: OrderIndex, quantity: Quantity, quote: Amount) {
        let order = self.slab.get_mut(index);
        order.is_touched = true;
        let (remaining, owner) = (order.remaining.0, order.owner);
        // `remaining` is always 0 for an order by quote quantity.
        assert!(
            quantity.0 <= remaining || remaining == 0,
            "more of an order is executed than remains"
        );
        self.owners[owner as usize].traded.add(self.day, quantity);
        let cold = &mut self.cold[index.0 as usize];
        cold.executed.0 += quantity.0;
        cold.executed_quote += quote;
        self.set_remaining(index, Quantity(remaining.saturating_sub(quantity.0)));
    }

    /// Records that part of an order was prevented (docs/internals/rules.md §6).
    pub(crate) fn prevent(&mut self, index: OrderIndex, quantity: Quantity) {
        let order = self.slab.get_mut(index);
        order.is_touched = true;
        let remaining = order.remaining.0;
        assert!(
            quantity.0 <= remaining || remaining == 0,
            "more of an order is prevented than remains"
        );
        self.cold[index.0 as usize].prevented.0 += quantity.0;
        self.set_remaining(index, Quantity(remaining.saturating_sub(quantity.0)));
    }

    /// Returns the executed plus the prevented quantity. Avoids reading the cold part if that is zero.
    #[inline(always)]
    pub(crate) fn consumed(&self, index: OrderIndex) -> Quantity {
        match self.get(index).is_touched {
            true => self.cold(index).consumed(),
            false => Quantity::ZERO,
        }
    }

    pub(crate) fn status(&self, index: OrderIndex) -> OrderStatus {
        match self.get(index).is_touched && !self.cold(index).executed.is_zero() {
            true => OrderStatus::PartiallyFilled,
            false => OrderStatus::New,
        }
    }

    /// Returns the request with its current price and client order id. A pegged order has the price that its
    /// owner requested.
    pub(crate) fn request(&self, index: OrderIndex) -> OrderRequest {
        let (order, terms) = (self.get(index), self.cold(index));
        let named = self.extra(index).filter(|extra| extra.is_pegged() || extra.is_funded);
        OrderRequest {
            account: order.account,
            instrument: order.instrument,
            side: order.side,
            kind: order.kind,
            time_in_force: terms.time_in_force,
            stp_mode: terms.stp_mode,
            quantity_unit: terms.unit,
            price: named.map_or(order.price, |extra| extra.requested_price),
            quantity: terms.quantity,
            stop_price: terms.stop_price,
            client_order_id: terms.client_order_id,
            strategy_id: terms.strategy_id,
            strategy_type: terms.strategy_type,
        }
    }

    #[inline(always)]
    fn unlink_from_owner(&mut self, index: OrderIndex) {
        let OrderLinks { previous, next, .. } = self.links[index.0 as usize];
        let Order { owner, side, kind, remaining, .. } = *self.get(index);
        let is_iceberg = self.extra(index).is_some_and(Extra::is_iceberg);
        let owned = &mut self.owners[owner as usize];
        owned.count -= 1;
        owned.algos -= u32::from(kind.is_contingent());
        if is_iceberg {
            owned.icebergs -= 1;
        }
        owned.open[side as usize] -= remaining.into();
        owned.first = previous.if_none(next, owned.first);
        owned.last = next.if_none(previous, owned.last);
        debug_assert!(
            owned.first.is_none() == (owned.count == 0),
            "an owner's list and count differ"
        );
        self.links[previous.0 as usize].next = next;
        self.links[next.0 as usize].previous = previous;
    }
}
