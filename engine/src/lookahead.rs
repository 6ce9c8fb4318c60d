//! Lookahead: prefetches the memory that upcoming commands will need while earlier commands run.
//!
//! This is only an optimization. It holds no engine state and affects no result.

use crate::engine::Engine;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::Order;
use crate::order_manager::orders::Owner;
use crate::order_manager::table::NONE;
use core::hint::select_unpredictable;
use protocol::command::{CancelOrder, NewOrder, OrderRequest, ReplaceOrder};
use protocol::futures::NewContractOrder;
use protocol::{
    AccountId, Command, InstrumentId, OrderId, Price, Record, RecordError, RecordView, Side,
};

pub use crate::prefetch::prefetch_item;

/// The number of commands that are prefetched together. Each level of indirection is followed for all of
/// them in one step, so the CPU waits for many cache lines at once, with no mispredicted branch in between.
const GROUP: usize = STEPS * COMMANDS_PER_STEP;
const STEPS: usize = 5;

/// The number of commands that run between two steps, while the prefetched lines arrive. With one long
/// burst of prefetches, many loads would still miss.
const COMMANDS_PER_STEP: usize = 4;

/// With fewer open orders everything fits into the CPU cache, and prefetching only adds work.
const ORDERS_MIN: usize = 1 << 12;

/// The data that a command will access.
#[derive(Debug, Clone, Copy)]
pub enum PrefetchTarget {
    Nothing,
    Open(OrderId),
    New(NewOrderKeys),
}

/// The lookup keys of a new order.
#[derive(Debug, Clone, Copy)]
pub struct NewOrderKeys {
    client_id_hash: u32,
    owner: Owner,
    side: Side,
    price: Price,
}

/// An upcoming command, decoded or not.
pub trait UpcomingCommand {
    fn target(&self, engine: &Engine) -> PrefetchTarget;
}

impl UpcomingCommand for &Command {
    #[inline]
    fn target(&self, engine: &Engine) -> PrefetchTarget {
        match self {
            Command::CancelOrder(cancel) => PrefetchTarget::Open(cancel.order),
            Command::ReplaceOrder(replace) => PrefetchTarget::Open(replace.order),
            Command::NewOrder(new) => engine.target_of(&new.request),
            Command::NewContractOrder(new) => engine.target_of(&new.request),
            _ => PrefetchTarget::Nothing,
        }
    }
}

/// Records are decoded again when they run. Keeping the decoded value would need a copy, which costs as
/// much.
impl UpcomingCommand for Result<RecordView<'_>, RecordError> {
    #[inline]
    fn target(&self, engine: &Engine) -> PrefetchTarget {
        let Ok(view) = self else { return PrefetchTarget::Nothing };
        let target = match view.kind {
            CancelOrder::KIND => {
                view.decode().map(|it: CancelOrder| PrefetchTarget::Open(it.order))
            }
            ReplaceOrder::KIND => {
                view.decode().map(|it: ReplaceOrder| PrefetchTarget::Open(it.order))
            }
            NewOrder::KIND => view.decode().map(|it: NewOrder| engine.target_of(&it.request)),
            NewContractOrder::KIND => {
                view.decode().map(|it: NewContractOrder| engine.target_of(&it.request))
            }
            _ => return PrefetchTarget::Nothing,
        };
        target.unwrap_or(PrefetchTarget::Nothing)
    }
}

/// Prefetches for a batch of commands: for the next group while the current one runs.
#[derive(Debug)]
pub struct Lookahead<I> {
    upcoming: I,
    group: Group,
    /// The next step.
    step: usize,
    /// Commands left until the next step.
    left: usize,
}

impl<I: Iterator<Item: UpcomingCommand>> Lookahead<I> {
    /// Starts on a batch of `count` commands that is applied next. Returns `None` if all orders fit into the
    /// CPU cache, or if the batch is too short to overlap prefetching with execution.
    #[inline]
    pub fn over(upcoming: I, count: usize, engine: &Engine) -> Option<Lookahead<I>> {
        if engine.orders.len() < ORDERS_MIN || count < COMMANDS_PER_STEP {
            return None;
        }
        let mut ahead = Lookahead { upcoming, group: Group::EMPTY, step: 0, left: 0 };
        (0..STEPS).for_each(|_| ahead.take_step(engine));
        Some(ahead)
    }

    /// Call this once before each command.
    #[inline]
    pub fn advance(&mut self, engine: &Engine) {
        if self.left == 0 {
            self.take_step(engine);
            self.left = COMMANDS_PER_STEP;
        }
        self.left -= 1;
    }

    #[inline(never)]
    fn take_step(&mut self, engine: &Engine) {
        let group = &mut self.group;
        match self.step {
            0 => group.gather(self.upcoming.by_ref().take(GROUP), engine),
            1 => group.prefetch_found(engine),
            2 => group.prefetch_second(engine),
            3 => group.prefetch_neighbours(engine),
            _ => group.prefetch_sums(engine),
        }
        self.step = (self.step + 1) % STEPS;
    }
}

/// The targets of a group of commands, with the indexes found so far. These are guesses; a wrong one only
/// wastes a prefetch.
#[derive(Debug)]
struct Group {
    open: List<(OrderId, OrderIndex)>,
    new: List<(NewOrderKeys, FoundIndexes)>,
}

#[derive(Debug, Clone, Copy)]
struct FoundIndexes {
    owner: u32,
    queue: u32,
}

#[derive(Debug)]
struct List<T> {
    items: [T; GROUP],
    count: usize,
}

impl<T: Copy> List<T> {
    const fn of(nothing: T) -> List<T> {
        List { items: [nothing; GROUP], count: 0 }
    }

    #[inline(always)]
    fn push(&mut self, item: T) {
        self.items[self.count] = item;
        self.count += 1;
    }

    #[inline(always)]
    fn all(&mut self) -> &mut [T] {
        &mut self.items[..self.count]
    }
}

impl FoundIndexes {
    const NONE: FoundIndexes = FoundIndexes { owner: NONE, queue: NONE };
}

impl Group {
    const EMPTY: Group = {
        let owner = Owner { account: AccountId::NONE, instrument: InstrumentId::NONE };
        let nowhere =
            NewOrderKeys { client_id_hash: 0, owner, side: Side::Buy, price: Price::ZERO };
        let new = List::of((nowhere, FoundIndexes::NONE));
        Group { open: List::of((OrderId::NONE, OrderIndex::NONE)), new }
    };

    /// Prefetches what can be located from the commands alone.
    #[inline(always)]
    fn gather(&mut self, commands: impl Iterator<Item: UpcomingCommand>, engine: &Engine) {
        let Engine { orders, venue, last_order, .. } = engine;
        (self.open.count, self.new.count) = (0, 0);
        for command in commands {
            match command.target(engine) {
                PrefetchTarget::Nothing => {}
                PrefetchTarget::Open(order) => {
                    orders.slab.prefetch_bucket(order);
                    self.open.push((order, OrderIndex::NONE));
                }
                PrefetchTarget::New(keys) => {
                    orders.prefetch_client_id_bucket(keys.client_id_hash);
                    orders.prefetch_owner_cell(keys.owner);
                    venue.prefetch_account(keys.owner.account);
                    if let Some(market) = venue.market(keys.owner.instrument) {
                        market.book.prefetch_page(keys.side, keys.price);
                    }
                    self.new.push((keys, FoundIndexes::NONE));
                }
            }
        }
        // The group that is running now also consumes order ids.
        orders.slab.prefetch_buckets_after(*last_order, 2 * self.new.count);
    }

    /// Prefetches the orders, owners and levels that the hash tables point to.
    fn prefetch_found(&mut self, Engine { orders, venue, .. }: &Engine) {
        for (order, index) in self.open.all() {
            *index = orders.slab.first(*order);
            orders.prefetch_entry(*index);
        }
        for (keys, found) in self.new.all() {
            orders.prefetch_by_client_id(keys.client_id_hash);
            found.owner = orders.guess_owner(keys.owner);
            orders.prefetch_owned(found.owner);
            if let Some(market) = venue.market(keys.owner.instrument) {
                found.queue = market.book.prefetch_level(keys.side, keys.price);
            }
        }
    }

    /// Prefetches orders that were second in their hash chains. For a new order, prefetches the orders that it
    /// will be linked after and the balance that it pays from.
    fn prefetch_second(&mut self, Engine { orders, venue, ledger, .. }: &Engine) {
        for (order, index) in self.open.all() {
            let first = orders.get(*index);
            *index = select_unpredictable(first.id == *order, *index, first.chained);
            orders.prefetch_entry(*index);
            orders.prefetch_cold(*index);
        }
        for (keys, found) in self.new.all() {
            if let Some(owned) = orders.prefetch_last_of(found.owner) {
                ledger.prefetch(owned.paying(keys.side));
            }
            if let Some(market) = venue.market(keys.owner.instrument) {
                market.book.prefetch_youngest(&orders.slab, found.queue);
            }
        }
    }

    /// Prefetches the list neighbours of the orders that will be unlinked.
    fn prefetch_neighbours(&mut self, Engine { orders, .. }: &Engine) {
        self.open.all().iter().for_each(|(_, index)| orders.prefetch_neighbours(*index));
    }

    /// Prefetches the totals that include those orders: owner, balance, account and level.
    fn prefetch_sums(&mut self, Engine { orders, venue, ledger, .. }: &Engine) {
        for (_, index) in self.open.all() {
            let Order { account, instrument, queue, paying, owner, .. } = *orders.get(*index);
            orders.prefetch_owned(owner);
            ledger.prefetch(paying);
            venue.prefetch_account(account);
            if let Some(market) = venue.market(instrument) {
                market.book.prefetch_queue(queue);
            }
        }
    }
}

impl Engine {
    /// Prefetches everything that a replace changes. Its loads are too far apart in the code for the CPU to
    /// overlap them by itself.
    #[inline(always)]
    pub(crate) fn prefetch_around(&self, index: OrderIndex) {
        let Order { instrument, queue, paying, owner, older, younger, .. } =
            *self.orders.get(index);
        self.ledger.prefetch(paying);
        self.orders.prefetch_owned(owner);
        self.orders.slab.prefetch(older);
        self.orders.slab.prefetch(younger);
        self.orders.prefetch_counts(index);
        if let Some(market) = self.venue.market(instrument) {
            market.book.prefetch_queue(queue);
        }
    }

    #[inline(always)]
    fn target_of(&self, request: &OrderRequest) -> PrefetchTarget {
        let owner = Owner::of(request);
        let client_id_hash = self.orders.client_id_hash(owner, &request.client_order_id);
        PrefetchTarget::New(NewOrderKeys {
            client_id_hash,
            owner,
            side: request.side,
            price: request.price,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::order_manager::table::mix;
    use crate::state::sweep::tests::{apply, opened, order};
    use alloc::vec::Vec;
    use protocol::CancelRestrictions;

    /// Returns a resting order or a cancel. Some of them refer to things that do not exist.
    fn command(number: u64) -> Command {
        let Command::NewOrder(mut new) = order(number) else { unreachable!() };
        let (pick, request) = (mix(2, number, 0), &mut new.request);
        request.price.0 += if request.side == Side::Sell { 100 } else { 0 };
        match pick % 64 {
            0 => request.instrument = InstrumentId((pick >> 32) as u32),
            1 => request.instrument = InstrumentId::NONE,
            2 => request.account = AccountId((pick >> 32) as u32),
            3 => request.price = Price(pick),
            _ => {}
        }
        let order = match (pick >> 8) % 16 {
            0 => OrderId(pick),
            1 => OrderId::NONE,
            2..6 => OrderId((pick >> 16) % number),
            _ => return new.into(),
        };
        let Owner { account, instrument } = Owner::of(request);
        let (envelope, restrictions) = (new.envelope, CancelRestrictions::None);
        CancelOrder { envelope, account, instrument, order, restrictions }.into()
    }

    #[test]
    fn prefetching_for_any_command_changes_nothing() {
        let (mut looking, mut blind) = (opened(), opened());
        let first = blind.last_sequence().0 - 1;
        let commands: Vec<Command> = (first..first + 12_000).map(command).collect();
        let mut prefetched = 0;
        for batch in commands.chunks(3 * GROUP + 5) {
            let mut ahead = Lookahead::over(batch.iter(), batch.len(), &looking);
            prefetched += u32::from(ahead.is_some());
            for command in batch {
                ahead.iter_mut().for_each(|ahead| ahead.advance(&looking));
                assert_eq!(
                    apply(&mut looking, command.clone()),
                    apply(&mut blind, command.clone())
                );
            }
        }
        assert!(prefetched > 10, "{prefetched} batches were looked at");
        assert_eq!(looking.state_hash(), blind.state_hash());
    }
}
