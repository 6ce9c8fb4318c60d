//! The book that results from market updates, from which a snapshot can be taken at any time.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use feed::update::{Change, MarketUpdate};
use protocol::{Price, Quantity, Side, Stamp};

use marketdata::PriceLevels;

/// The maximum number of levels or orders in one book.
pub(crate) const ENTRIES_MAX: usize = 4_000_000;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Order {
    pub(crate) side: Side,
    pub(crate) price: Price,
    pub(crate) left: Quantity,
    arrival: u64,
}

/// **Invariants:** `queues` has price, arrival and id of each of `orders`, and nothing else.
#[derive(Debug, Clone, Default)]
pub(crate) struct Book {
    /// The book has had a snapshot, and has not been lost since.
    pub(crate) is_valid: bool,
    pub(crate) is_in_gap: bool,
    update_id: u64,
    levels: PriceLevels<Quantity>,
    orders: BTreeMap<u64, Order>,
    queues: [BTreeSet<(Price, u64, u64)>; 2],
    arrivals: u64,
    /// Of a book that the engine computes: its depth, the last price, and the volume of the open candle.
    depth: Option<Quantity>,
    price: Option<Price>,
    volume: Option<Quantity>,
}

pub(crate) fn level(side: Side, price: u64, quantity: u64) -> Change {
    Change::Level { side, price: Price(price), quantity: Quantity(quantity) }
}

impl Book {
    pub(crate) fn follow(&mut self, update: &MarketUpdate) -> Result<()> {
        update.changes.iter().for_each(|change| self.apply(change));
        if !update.is_of_contract() {
            self.is_in_gap = update.is_gap();
        }
        if update.update_id != 0 {
            self.update_id = update.update_id;
        }
        self.check_size()
    }

    pub(crate) fn check_size(&self) -> Result<()> {
        ensure!(self.size() <= ENTRIES_MAX, "a book has more than {ENTRIES_MAX} levels or orders");
        Ok(())
    }

    pub(crate) fn size(&self) -> usize {
        self.levels.count() + self.orders.len()
    }

    pub(crate) fn apply(&mut self, change: &Change) {
        match *change {
            Change::Snapshot => *self = Book { is_valid: true, ..Book::default() },
            Change::Lost { .. } => *self = Book::default(),
            Change::Level { side, price, quantity } => self.set(side, price, quantity),
            Change::Trade { price, .. } | Change::Waypoint { price } => self.price = Some(price),
            Change::Depth { quantity } => self.depth = Some(quantity),
            Change::Volume { quantity } => self.volume = Some(quantity),
            Change::Gap
            | Change::Tick { .. }
            | Change::Candle(_)
            | Change::Mark { .. }
            | Change::MarkCandle(_)
            | Change::FundingRate { .. } => {}
            Change::Add { order, side, price, quantity } => {
                self.reduce(order, Quantity::ZERO);
                self.arrivals += 1;
                self.orders
                    .insert(order, Order { side, price, left: quantity, arrival: self.arrivals });
                self.queues[side as usize].insert((price, self.arrivals, order));
            }
            Change::Reduce { order, left } => self.reduce(order, left),
            Change::Fill { order, quantity } => {
                let left = self.order(order).map_or(0, |it| it.left.0.saturating_sub(quantity.0));
                self.reduce(order, Quantity(left));
            }
        }
    }

    pub(crate) fn set(&mut self, side: Side, price: Price, quantity: Quantity) {
        match quantity.is_zero() {
            true => _ = self.levels.remove(side, price.0),
            false => self.levels.set(side, price.0, quantity),
        }
    }

    fn reduce(&mut self, id: u64, left: Quantity) {
        let Some(order) = self.orders.get_mut(&id) else { return };
        order.left = left;
        if left.is_zero() {
            self.queues[order.side as usize].remove(&(order.price, order.arrival, id));
            self.orders.remove(&id);
        }
    }

    pub(crate) fn order(&self, id: u64) -> Option<Order> {
        self.orders.get(&id).copied()
    }

    pub(crate) fn order_ids(&self, side: Side) -> Vec<u64> {
        self.queues[side as usize].iter().map(|(.., id)| *id).collect()
    }

    pub(crate) fn quantity(&self, side: Side, price: Price) -> Quantity {
        self.levels.get(side, price.0).copied().unwrap_or_default()
    }

    pub(crate) fn best(&self, side: Side) -> Option<Price> {
        let orders = self.queues[side as usize].iter().map(|(price, ..)| *price);
        let mut prices = self.levels.best(side).map(Price).into_iter().chain(orders);
        match side {
            Side::Buy => prices.next_back(),
            Side::Sell => prices.next(),
        }
    }

    pub(crate) fn is_crossed(&self) -> bool {
        self.best(Side::Buy).zip(self.best(Side::Sell)).is_some_and(|(bid, ask)| bid >= ask)
    }

    /// Returns [`Change::Snapshot`] and the contents: levels from the best on, and orders in arrival order.
    pub(crate) fn snapshot(&self) -> Vec<Change> {
        let mut changes = vec![Change::Snapshot];
        if let Some(quantity) = self.depth {
            changes.push(Change::Depth { quantity });
            changes.extend(self.price.map(|price| Change::Waypoint { price }));
            changes.extend(self.volume.map(|quantity| Change::Volume { quantity }));
        }
        for &side in Side::ALL {
            changes.extend(self.levels.levels(side).map(|(price, it)| level(side, price, it.0)));
        }
        let mut orders: Vec<_> = self.orders.iter().collect();
        orders.sort_unstable_by_key(|(_, order)| order.arrival);
        changes.extend(orders.into_iter().map(|(&order, it)| Change::Add {
            order,
            side: it.side,
            price: it.price,
            quantity: it.left,
        }));
        changes
    }
}

/// Returns a snapshot update for each valid book.
pub(crate) fn snapshots(books: &[Book], time: Stamp) -> impl Iterator<Item = MarketUpdate> {
    let valid = books.iter().enumerate().filter(|(_, book)| book.is_valid);
    valid.map(move |(listing, book)| MarketUpdate {
        listing,
        time,
        update_id: book.update_id,
        changes: book.snapshot(),
    })
}

/// Empties a book whose files have ended. Returns [`Change::Lost`] if it was valid.
pub(crate) fn lose(book: &mut Book) -> Vec<Change> {
    let reason = "no file has the book of this time".to_owned();
    std::mem::take(book).is_valid.then_some(Change::Lost { reason }).into_iter().collect()
}
