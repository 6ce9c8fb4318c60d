//! The book of a source, and the changes that must be sent to the engine for each update.

use std::collections::{BTreeMap, HashMap};

use feed::update::Change;
use marketdata::{PriceLevels, rank};
use protocol::mirror::{SourceChange, UpdateScope};
use protocol::{Amount, Price, Quantity, Side};

/// No further update is merged into one that has this many changes.
const MERGED_CHANGES_MAX: usize = 100_000;

/// Order ids and quantities, oldest first. A source without order data has one entry with the id 0.
type Queue = Vec<(u64, Quantity)>;

#[derive(Debug, Default)]
pub struct SourceBook {
    queues: PriceLevels<Queue>,
    orders: HashMap<u64, (Side, Price)>,
    /// For each side, the engine knows the levels with a rank below this.
    known: [u64; 2],
    is_trusted: bool,
    scope: Option<UpdateScope>,
    changes: Vec<SourceChange>,
    /// By rank: the quantities that the engine has in place of the source's, from a trade until the next
    /// update of the book.
    overrides: [BTreeMap<u64, Quantity>; 2],
}

impl SourceBook {
    pub fn apply(&mut self, change: &Change) {
        match *change {
            Change::Snapshot => {
                *self = SourceBook { is_trusted: true, ..SourceBook::default() };
                self.resend_snapshot();
            }
            Change::Lost { .. } => *self = SourceBook::default(),
            _ if !self.is_trusted => {}
            Change::Level { side, price, quantity } => self.set((side, price), 0, |_| quantity),
            Change::Trade { taker, price, quantity } => {
                self.trade((taker.opposite(), price), 0, quantity);
                if self.orders.is_empty() {
                    Side::ALL.iter().for_each(|&side| self.hide_passed(side, (taker, price)));
                }
            }
            Change::Add { order, side, price, quantity } => {
                self.orders.insert(order, (side, price));
                self.set((side, price), order, |_| quantity);
            }
            Change::Candle(_)
            | Change::Waypoint { .. }
            | Change::Depth { .. }
            | Change::Tick { .. }
            | Change::Volume { .. }
            | Change::Gap
            | Change::Mark { .. }
            | Change::MarkCandle(_)
            | Change::FundingRate { .. } => {}
            Change::Reduce { order, left } => {
                let Some(&at) = self.orders.get(&order) else { return };
                self.set(at, order, |_| left);
            }
            Change::Fill { order, quantity } => {
                let Some(&at) = self.orders.get(&order) else { return };
                self.trade(at, order, quantity);
                self.set(at, order, |before| Quantity(before.0.saturating_sub(quantity.0)));
            }
        }
    }

    /// Applies a change of an order, for a book that is not sent to the engine. Returns the order's level after it.
    pub(crate) fn apply_to_level(&mut self, change: &Change) -> Option<(Side, Price, u128)> {
        let at = match *change {
            Change::Add { side, price, .. } => Some((side, price)),
            Change::Reduce { order, .. } | Change::Fill { order, .. } => {
                self.orders.get(&order).copied()
            }
            _ => None,
        };
        self.apply(change);
        self.changes.clear();
        let (side, price) = at?;
        let queue = self.queues.get(side, price.0).into_iter().flatten();
        Some((side, price, queue.map(|it| u128::from(it.1.0)).sum()))
    }

    pub(crate) fn is_trusted(&self) -> bool {
        self.is_trusted
    }

    /// Records that the source has updated its book, even if nothing has changed.
    pub fn touch(&mut self) {
        self.scope = self.scope.max(Some(UpdateScope::Changes));
        for &side in Side::ALL {
            while let Some((at, _)) = self.overrides[side as usize].pop_first() {
                let queue = self.queues.by_rank(side).get(&at).and_then(|queue| queue.first());
                let known = queue.filter(|_| at < self.known[side as usize]);
                self.send_level(side, at, known.map_or(Quantity::ZERO, |it| it.1));
            }
        }
    }

    /// Hides the levels that cannot exist any longer after a trade. The source reports their removal later,
    /// and until then a stop or a market order would get their prices. If that leaves nothing, their quantity
    /// is offered at the trade's price.
    fn hide_passed(&mut self, side: Side, (taker, price): (Side, Price)) {
        let (index, at) = (side as usize, rank(side, price.0));
        // The taker's own side has nothing at the trade's price either.
        let end = at.saturating_add((side == taker).into()).min(self.known[index]);
        let levels = self.queues.by_rank(side);
        let overrides = &self.overrides[index];
        let recorded = levels.range(..end).filter(|it| !overrides.contains_key(it.0));
        let recorded = recorded.map(|(at, queue)| (*at, queue[0].1));
        let moved = overrides.range(..end).map(|(at, quantity)| (*at, *quantity));
        let passed: Vec<_> = recorded.chain(moved.filter(|it| !it.1.is_zero())).collect();
        if passed.is_empty() {
            return;
        }
        let is_left = levels.range(end..self.known[index]).any(|it| !overrides.contains_key(it.0))
            || overrides.range(end..).any(|it| !it.1.is_zero());
        let sum = passed.iter().fold(0, |sum: u64, it| sum.saturating_add(it.1.0));
        let hidden = passed.iter().map(|it| (it.0, Quantity::ZERO));
        for (at, quantity) in
            hidden.chain((!is_left).then_some((at, Quantity(sum).min(Quantity::MAX))))
        {
            self.overrides[index].insert(at, quantity);
            self.send_level(side, at, quantity);
        }
    }

    fn send_level(&mut self, side: Side, at: u64, quantity: Quantity) {
        let price = Price(rank(side, at));
        self.changes.push(SourceChange { is_trade: false, side, price, order: 0, quantity });
    }

    /// Makes the next update a full snapshot, and drops the pending changes.
    pub fn resend_snapshot(&mut self) {
        (self.known, self.scope) = ([0; 2], Some(UpdateScope::Whole));
        self.changes.clear();
        self.overrides = Default::default();
    }

    /// Whether the changes that are not sent yet include a trade, and leave room for more.
    pub(crate) fn has_unsent_trade(&self) -> bool {
        self.changes.len() < MERGED_CHANGES_MAX && self.changes.iter().any(|it| it.is_trade)
    }

    /// Returns the changes to the best `depth` levels (0 means all) since the last call.
    pub fn take_update(&mut self, depth: u32) -> Option<(UpdateScope, Vec<SourceChange>)> {
        let scope = self.scope.take().filter(|_| self.is_trusted)?;
        let mut changes = std::mem::take(&mut self.changes);
        for &side in Side::ALL.iter().filter(|_| scope != UpdateScope::Trades) {
            let levels = self.queues.by_rank(side);
            let behind = (depth > 0).then(|| levels.keys().nth(depth as usize)).flatten();
            let end = behind.copied().unwrap_or(u64::MAX);
            let before = std::mem::replace(&mut self.known[side as usize], end);
            // These levels enter or leave the mirrored depth.
            for (at, queue) in levels.range(end.min(before)..end.max(before)) {
                let price = Price(rank(side, *at));
                changes.extend(queue.iter().map(|&(order, quantity)| {
                    let quantity = if end > before { quantity } else { Quantity::ZERO };
                    SourceChange { is_trade: false, side, price, order, quantity }
                }));
            }
        }
        Some((scope, changes))
    }

    /// The middle between the source's best bid and best ask, if it has both.
    pub(crate) fn middle(&self) -> Option<Price> {
        Some(Price(self.queues.best(Side::Buy)?.midpoint(self.queues.best(Side::Sell)?)))
    }

    /// By rank, with their quantities.
    pub(crate) fn levels(&self, side: Side) -> impl Iterator<Item = (u64, Amount)> + '_ {
        let sum = |queue: &Queue| queue.iter().map(|order| Amount::from(order.1)).sum();
        self.queues.by_rank(side).iter().map(move |(at, queue)| (*at, sum(queue)))
    }

    fn trade(&mut self, (side, price): (Side, Price), order: u64, quantity: Quantity) {
        self.scope = self.scope.max(Some(UpdateScope::Trades));
        self.changes.push(SourceChange { is_trade: true, side, price, order, quantity });
    }

    fn set(
        &mut self,
        (side, price): (Side, Price),
        order: u64,
        new: impl Fn(Quantity) -> Quantity,
    ) {
        self.touch();
        let queue = self.queues.get_or_default(side, price.0);
        let index = queue.iter().position(|it| it.0 == order).unwrap_or_else(|| {
            queue.push((order, Quantity::ZERO));
            queue.len() - 1
        });
        let quantity = new(queue[index].1);
        queue[index].1 = quantity;
        if quantity.is_zero() {
            queue.remove(index);
            self.orders.remove(&order);
        }
        if queue.is_empty() {
            self.queues.remove(side, price.0);
        }
        if rank(side, price.0) < self.known[side as usize] {
            self.changes.push(SourceChange { is_trade: false, side, price, order, quantity });
        }
    }
}
