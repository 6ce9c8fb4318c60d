//! The resting orders of one instrument, by price and time.
//!
//! A level is a linked queue of orders, oldest first. Each order stores the index of its queue, so a cancel
//! needs no search. [`Ladder`] finds queues by price and tracks the best one.

use crate::matching::ladder::Ladder;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase, Slab};
use crate::order_manager::divisor::Divisor;
use crate::paged::{Paged, size};
use protocol::{Amount, Price, Quantity, Side};

/// One price level, as published in market data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Level {
    pub price: Price,
    /// The visible quantity: the remaining quantity of its orders, counting only the shown part of icebergs.
    pub quantity: Amount,
    pub orders: u32,
}

/// The orders of one level. Takes half a cache line.
#[derive(Debug, Clone, Copy)]
#[repr(align(32))]
struct Queue {
    price: Price,
    /// Σ shown: fewer than 2^32 orders of less than 2^63 fit into 96 bits.
    quantity: u64,
    quantity_high: u32,
    orders: u32,
    oldest: OrderIndex,
    youngest: OrderIndex,
}

const _: () = assert!(size_of::<Queue>() == 32);

impl Queue {
    #[inline]
    fn level(&self) -> Level {
        let quantity = u128::from(self.quantity_high) << 64 | u128::from(self.quantity);
        Level { price: self.price, quantity: Amount(quantity as i128), orders: self.orders }
    }

    #[inline]
    fn add(&mut self, quantity: Quantity) {
        let (sum, carries) = self.quantity.overflowing_add(quantity.0);
        self.quantity = sum;
        self.quantity_high += u32::from(carries);
    }

    #[inline]
    fn subtract(&mut self, quantity: Quantity) {
        let (rest, borrows) = self.quantity.overflowing_sub(quantity.0);
        self.quantity = rest;
        // Overflow checks are on, so a negative total panics here.
        self.quantity_high -= u32::from(borrows);
    }
}

/// Their parts are small, because each of thousands of books may have a few levels.
type Queues = Paged<Queue, { size(64) }, { size(4_096) }>;
type FreeQueues = Paged<u32, { size(64) }, { size(4_096) }>;

/// **Invariants:** a level exists exactly while orders rest at it, and its totals are the sums of those
/// orders. The book is never crossed between commands, except during an auction.
#[derive(Debug)]
pub(crate) struct Book {
    queues: Queues,
    free: FreeQueues,
    /// By side.
    ladders: [Ladder; 2],
}

/// Would an order of this side and limit trade at `price`?
#[inline]
pub(crate) fn crosses(side: Side, limit: Price, price: Price) -> bool {
    // Branchless, because the side is unpredictable. Flipping all bits reverses the order of numbers.
    let flip = u64::from(side == Side::Sell).wrapping_neg();
    price.0 ^ flip <= limit.0 ^ flip
}

impl Book {
    /// Creates a book for prices that are almost always multiples of `tick`; pass 0 if it is unknown.
    pub(crate) fn new(tick: Price) -> Book {
        let grid = match tick.0 {
            0 => Divisor::NOTHING,
            tick => Divisor::new(tick),
        };
        Book {
            queues: Paged::default(),
            free: Paged::default(),
            ladders: [Side::Buy, Side::Sell].map(|side| Ladder::new(side, grid)),
        }
    }

    #[inline(always)]
    pub(crate) fn prefetch_page(&self, side: Side, price: Price) {
        self.ladder(side).prefetch_page(price);
    }

    /// Prefetches the price's queue and returns a guess at its index, which may be any number.
    #[inline(always)]
    pub(crate) fn prefetch_level(&self, side: Side, price: Price) -> u32 {
        let queue = self.ladder(side).guess(price);
        self.prefetch_queue(queue);
        queue
    }

    #[inline(always)]
    pub(crate) fn prefetch_queue(&self, queue: u32) {
        self.queues.prefetch(queue as usize);
    }

    #[inline(always)]
    pub(crate) fn prefetch_youngest(&self, slab: &Slab, queue: u32) {
        if let Some(queue) = self.queues.get(queue as usize) {
            slab.prefetch(queue.youngest);
        }
    }

    #[inline]
    fn ladder(&self, side: Side) -> &Ladder {
        &self.ladders[side as usize]
    }

    #[inline]
    fn ladder_mut(&mut self, side: Side) -> &mut Ladder {
        &mut self.ladders[side as usize]
    }

    #[inline(always)]
    pub(crate) fn best(&self, side: Side) -> Option<Price> {
        self.ladder(side).best().map(|at| self.queues[at as usize].price)
    }

    /// Would an order of this side and limit trade with the best of the other side?
    #[inline(always)]
    pub(crate) fn is_reached_by(&self, side: Side, limit: Price) -> bool {
        self.best(side.opposite()).is_some_and(|best| crosses(side, limit, best))
    }

    /// Whether the best bid and the best ask could trade with each other.
    pub(crate) fn is_crossed(&self) -> bool {
        let best = self.best(Side::Buy).zip(self.best(Side::Sell));
        best.is_some_and(|(bid, ask)| bid >= ask)
    }

    /// The oldest order of the best level.
    #[inline]
    pub(crate) fn front(&self, side: Side) -> Option<OrderIndex> {
        self.ladder(side).best().map(|at| self.queues[at as usize].oldest)
    }

    /// The last order of a level.
    pub(crate) fn youngest(&self, side: Side, price: Price) -> Option<OrderIndex> {
        self.ladder(side).find(price).map(|at| self.queues[at as usize].youngest)
    }

    /// Levels from best to worst.
    pub(crate) fn levels(&self, side: Side) -> impl Iterator<Item = Level> + '_ {
        self.ladder(side).levels().map(|at| self.queues[at as usize].level())
    }

    /// Orders from best to worst price, oldest first.
    pub(crate) fn orders<'a>(
        &'a self,
        slab: &'a Slab,
        side: Side,
    ) -> impl Iterator<Item = OrderIndex> + 'a {
        self.ladder(side).levels().flat_map(|at| self.queue_from(slab, at))
    }

    /// Orders of one level, oldest first.
    pub(crate) fn queue<'a>(
        &'a self,
        slab: &'a Slab,
        side: Side,
        price: Price,
    ) -> impl Iterator<Item = OrderIndex> + 'a {
        let at = self.ladder(side).find(price);
        at.into_iter().flat_map(|at| self.queue_from(slab, at))
    }

    fn queue_from<'a>(&'a self, slab: &'a Slab, at: u32) -> impl Iterator<Item = OrderIndex> + 'a {
        let first = self.queues[at as usize].oldest.some();
        core::iter::successors(first, |index| slab.get(*index).younger.some())
    }

    /// Appends the order to its price's queue with the visible quantity `shown`. Returns the updated level.
    #[inline(always)]
    pub(crate) fn insert(&mut self, slab: &mut Slab, index: OrderIndex, shown: Quantity) -> Level {
        let Order { side, price, .. } = *slab.get(index);
        assert!(!shown.is_zero(), "an order rests and shows nothing");
        let Book { queues, free, ladders } = self;
        let ladder = &mut ladders[side as usize];
        let position = ladder.position(price);
        let (at, youngest, level) = match ladder.level(position) {
            Some(at) => {
                let queue = &mut queues[at as usize];
                assert!(queue.price == price, "an order joins the level of another price");
                queue.add(shown);
                queue.orders += 1;
                let youngest = core::mem::replace(&mut queue.youngest, index);
                (at, youngest, queue.level())
            }
            None => {
                let (oldest, youngest) = (index, index);
                let (quantity, quantity_high) = (shown.0, 0);
                let queue = Queue { price, quantity, quantity_high, orders: 1, oldest, youngest };
                let at = add_queue(queues, free, queue);
                ladder.put(position, at);
                (at, OrderIndex::NONE, queue.level())
            }
        };
        slab.get_mut(youngest).younger = index;
        let order = slab.get_mut(index);
        order.older = youngest;
        order.younger = OrderIndex::NONE;
        order.phase = Phase::Resting;
        order.queue = at;
        level
    }

    /// Subtracts `quantity` from the visible quantity of a resting order's level. Returns the updated level.
    #[inline(always)]
    pub(crate) fn reduce(&mut self, order: &Order, quantity: Quantity) -> Level {
        assert_rests(order);
        let queue = &mut self.queues[order.queue as usize];
        debug_assert!(queue.price == order.price, "order {} rests at {}", order.id, queue.price);
        queue.subtract(quantity);
        queue.level()
    }

    /// Updates the level after a resting order's visible quantity has changed.
    pub(crate) fn change_shown(&mut self, order: &Order, before: Quantity, after: Quantity) {
        assert_rests(order);
        let queue = &mut self.queues[order.queue as usize];
        queue.subtract(before);
        queue.add(after);
    }

    /// Removes the order and its visible quantity from its queue. Returns the updated level.
    #[inline(always)]
    pub(crate) fn remove(&mut self, slab: &mut Slab, index: OrderIndex, shown: Quantity) -> Level {
        let order = slab.get_mut(index);
        assert_rests(order);
        order.phase = Phase::Running;
        let Order { price, older, younger, side, queue: at, .. } = *order;
        slab.get_mut(older).younger = younger;
        slab.get_mut(younger).older = older;
        let queue = &mut self.queues[at as usize];
        debug_assert!(queue.price == price, "an order leaves the level of another price");
        queue.oldest = older.if_none(younger, queue.oldest);
        queue.youngest = younger.if_none(older, queue.youngest);
        queue.subtract(shown);
        queue.orders -= 1;
        let level = queue.level();
        if level.orders == 0 {
            assert!(level.quantity.is_zero(), "an empty level shows {}", { level.quantity });
            self.ladder_mut(side).take(level.price);
            self.free.push(at);
        }
        level
    }
}

#[inline(always)]
fn add_queue(queues: &mut Queues, free: &mut FreeQueues, queue: Queue) -> u32 {
    match free.pop() {
        Some(at) => {
            queues[at as usize] = queue;
            at
        }
        None => {
            queues.push(queue);
            u32::try_from(queues.len() - 1).expect("fewer than 2^32 levels")
        }
    }
}

#[inline]
fn assert_rests(order: &Order) {
    assert!(order.phase == Phase::Resting, "order {} is not in the book", order.id);
}
