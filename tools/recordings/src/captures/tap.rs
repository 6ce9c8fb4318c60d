//! A tap on the engine's events that emits the net effect of each replayed event on the book.
//!
//! A replay cancels whole levels and re-enters them. So changes use *stable ids* instead of the engine's
//! order ids, and a new order of the engine can inherit the stable id of an earlier one. All trades are
//! emitted first, in order, and then the difference between the emitted queues and the engine's.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem::take;

use feed::update::Change;
use protocol::{Event, OrderId, Price, Quantity, Side};

use marketdata::{PriceLevels, crosses};

/// Closed orders are pruned when they outnumber the open ones by this many.
const CLOSED_MAX: usize = 4_096;

type Level = (Side, Price);
/// Stable id and quantity, oldest first.
type Queue = Vec<(u64, u64)>;
/// The engine's orders of a level.
pub(super) type Orders<'a> = &'a dyn Fn(Side, Price) -> Vec<(OrderId, Quantity)>;

/// The stable id of a maker that the book does not show.
const HIDDEN: u64 = 0;

#[derive(Debug, Clone, Copy)]
pub(super) struct Trade {
    pub(super) taker_side: Side,
    pub(super) price: Price,
    pub(super) quantity: Quantity,
}

#[derive(Debug, Default)]
pub(super) struct Tap {
    stable_ids: HashMap<OrderId, u64>,
    last_stable_id: u64,
    /// The number of open orders at the last pruning.
    open: usize,
    /// Levels that may differ from `emitted`.
    touched: BTreeSet<Level>,
    /// Trades that have not been emitted yet, each with its maker's stable id.
    trades: Vec<(u64, Trade)>,
    /// **Invariants:** not crossed; no queue is empty; empty unless `is_trusted`.
    emitted: PriceLevels<Queue>,
    is_trusted: bool,
}

impl Tap {
    pub(super) fn absorb(&mut self, event: &Event) {
        match event {
            Event::OrderAccepted(accepted) => self.arrive(accepted.order),
            Event::OrderReplaced(replaced) => self.arrive(replaced.order),
            Event::BookChanged(level) => drop(self.touched.insert((level.side, level.price))),
            Event::Trade(it) => {
                let trade =
                    Trade { taker_side: it.taker_side, price: it.price, quantity: it.quantity };
                self.trades.push((self.stable_id(it.maker_order), trade));
            }
            _ => (),
        }
    }

    /// Adds a trade of the exchange for which the engine had no order.
    pub(super) fn add_hidden(&mut self, trade: Trade) {
        self.trades.push((HIDDEN, trade));
    }

    fn arrive(&mut self, order: OrderId) {
        self.last_stable_id += 1;
        self.stable_ids.insert(order, self.last_stable_id);
    }

    fn stable_id(&self, order: OrderId) -> u64 {
        self.stable_ids.get(&order).copied().unwrap_or(HIDDEN)
    }

    pub(super) fn inherit(&mut self, successor: OrderId, of: OrderId) {
        if let Some(&stable_id) = self.stable_ids.get(&of) {
            self.stable_ids.insert(successor, stable_id);
        }
    }

    pub(super) fn trades(&self) -> impl Iterator<Item = &Trade> {
        self.trades.iter().map(|(_, trade)| trade)
    }

    /// Returns the changes of each update since the last call. `lost` is the reason why the book is invalid
    /// now, if it is.
    pub(super) fn take_changes(
        &mut self,
        lost: Option<&str>,
        orders: Orders<'_>,
    ) -> Vec<Vec<Change>> {
        let mut updates = Vec::new();
        if !self.is_trusted && lost.is_some() && self.trades.is_empty() {
            return updates;
        }
        let now: BTreeMap<Level, Queue> =
            self.touched.iter().map(|&level| (level, self.queue(level, orders))).collect();
        let mut changes = if self.is_trusted {
            self.fills(&now)
        } else {
            updates.push([vec![Change::Snapshot], self.differences(&now)].concat());
            self.trades.drain(..).map(|(_, trade)| unnamed(&trade)).collect()
        };
        if lost.is_none() {
            changes.extend(self.differences(&now));
            self.touched.clear();
            self.forget_closed(orders);
        }
        updates.extend(Some(changes).filter(|it| !it.is_empty()));
        if let Some(reason) = lost {
            self.touched.extend(levels(&take(&mut self.emitted)));
            updates.push(vec![Change::Lost { reason: reason.to_owned() }]);
        }
        self.is_trusted = lost.is_none();
        updates
    }

    /// Returns the engine's queue, with the pieces of a split order merged again.
    fn queue(&self, (side, price): Level, orders: Orders<'_>) -> Queue {
        let mut queue = Queue::new();
        for (order, Quantity(quantity)) in orders(side, price) {
            match (self.stable_id(order), queue.last_mut()) {
                (stable_id, Some((last, sum))) if stable_id == *last => *sum += quantity,
                (stable_id, _) => queue.push((stable_id, quantity)),
            }
        }
        queue
    }

    /// Returns the changes for the pending trades. If the exchange left the maker's quantity unchanged, it
    /// filled hidden quantity. Such a trade names no order, and the maker keeps its queue position.
    fn fills(&mut self, now: &BTreeMap<Level, Queue>) -> Vec<Change> {
        let (trades, mut changes) = (take(&mut self.trades), Vec::new());
        let mut met = BTreeSet::new();
        for &(order, trade) in &trades {
            let (side, price, quantity) =
                (trade.taker_side.opposite(), trade.price, trade.quantity);
            let stays = quantity_of(order, now.get(&(side, price)));
            let is_new = order != HIDDEN
                && met.insert(order)
                && quantity_of(order, self.emitted.get(side, price.0)) == 0;
            if is_new
                && !self
                    .emitted
                    .best(trade.taker_side)
                    .is_some_and(|best| crosses(side, price.0, best))
            {
                let its = trades.iter().filter(|it| it.0 == order).map(|it| it.1.quantity.0);
                changes.push(self.add((side, price), order, its.fold(stays, u64::saturating_add)));
            }
            let left = quantity_of(order, self.emitted.get(side, price.0)).checked_sub(quantity.0);
            match left.filter(|&left| left >= stays) {
                Some(left) => {
                    self.shrink(
                        (side, price),
                        |stable_id, before| if stable_id == order { left } else { before },
                    );
                    changes.push(Change::Fill { order, quantity });
                }
                None => changes.push(unnamed(&trade)),
            }
        }
        changes
    }

    /// Returns all reductions before all additions, so that the book is never crossed in between.
    fn differences(&mut self, now: &BTreeMap<Level, Queue>) -> Vec<Change> {
        let (mut changes, mut arrivals) = (Vec::new(), Vec::new());
        for (&level, queue) in now {
            let mut rest = queue.iter().peekable();
            self.shrink(level, |order, before| {
                let left = rest.next_if(|it| it.0 == order && it.1 <= before).map_or(0, |it| it.1);
                changes.extend(
                    (left < before).then_some(Change::Reduce { order, left: Quantity(left) }),
                );
                left
            });
            arrivals.extend(rest.map(|&(order, quantity)| (level, order, quantity)));
        }
        changes.extend(
            arrivals.into_iter().map(|(level, order, quantity)| self.add(level, order, quantity)),
        );
        changes
    }

    fn add(&mut self, (side, price): Level, order: u64, quantity: u64) -> Change {
        self.emitted.get_or_default(side, price.0).push((order, quantity));
        Change::Add { order, side, price, quantity: Quantity(quantity) }
    }

    /// Calls `left` with each stable id and its quantity, oldest first, to get the new quantity.
    fn shrink(&mut self, (side, price): Level, mut left: impl FnMut(u64, u64) -> u64) {
        let Some(queue) = self.emitted.get_mut(side, price.0) else { return };
        queue.retain_mut(|(stable_id, quantity)| {
            *quantity = left(*stable_id, *quantity);
            *quantity > 0
        });
        if queue.is_empty() {
            self.emitted.remove(side, price.0);
        }
    }

    fn forget_closed(&mut self, orders: Orders<'_>) {
        if self.stable_ids.len() > 2 * self.open + CLOSED_MAX {
            let open = levels(&self.emitted).flat_map(|(side, price)| orders(side, price));
            self.stable_ids = open.map(|(order, _)| (order, self.stable_id(order))).collect();
            self.open = self.stable_ids.len();
        }
    }
}

fn levels(book: &PriceLevels<Queue>) -> impl Iterator<Item = Level> {
    let of = |side| book.levels(side).map(move |(price, _)| (side, Price(price)));
    of(Side::Buy).chain(of(Side::Sell))
}

fn quantity_of(stable_id: u64, queue: Option<&Queue>) -> u64 {
    queue.into_iter().flatten().find(|it| it.0 == stable_id).map_or(0, |it| it.1)
}

fn unnamed(trade: &Trade) -> Change {
    Change::Trade { taker: trade.taker_side, price: trade.price, quantity: trade.quantity }
}
