//! The exchange's order queues, rebuilt from its order rows and fills, with the engine's order that
//! represents each of its orders.
//!
//! A modification to another price or a larger size moves an order to the back of the queue. So does any
//! modification of a completely filled order (the next slice of an iceberg).

use marketdata::{PriceLevels, crosses};
use protocol::{OrderId, Side};
use std::collections::{HashMap, VecDeque};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct RestingOrder {
    /// The exchange's id.
    pub(super) id: u64,
    /// The engine's order id; `OrderId::NONE` while the engine does not have it.
    pub(super) order: OrderId,
    /// In lots.
    pub(super) remaining: u64,
    /// What the engine's order has traded, in lots.
    pub(super) executed: u64,
    /// The time priority, across all prices.
    pub(super) arrival: u64,
}

/// Oldest first. **Invariants:** no queue is empty; every order has a remaining quantity; `levels_by_id` has
/// the same orders with their arrivals, by which every queue is sorted.
#[derive(Debug, Default)]
pub(super) struct Queues {
    levels: PriceLevels<VecDeque<RestingOrder>>,
    levels_by_id: HashMap<u64, (Side, u64, u64)>,
    arrivals: u64,
}

impl Queues {
    pub(super) fn level_of(&self, id: u64) -> Option<(Side, u64)> {
        self.levels_by_id.get(&id).map(|(side, price, _)| (*side, *price))
    }

    /// Returns the number of orders at a price.
    pub(super) fn count(&self, side: Side, price: u64) -> usize {
        self.levels.get(side, price).map_or(0, VecDeque::len)
    }

    pub(super) fn get(&self, id: u64) -> Option<&RestingOrder> {
        let (side, price, arrival) = *self.levels_by_id.get(&id)?;
        let queue = self.levels.get(side, price)?;
        queue.get(index_of(queue, arrival)?)
    }

    pub(super) fn get_mut(&mut self, id: u64) -> Option<&mut RestingOrder> {
        let (side, price, arrival) = *self.levels_by_id.get(&id)?;
        let queue = self.levels.get_mut(side, price)?;
        queue.get_mut(index_of(queue, arrival)?)
    }

    /// Appends an order to the back of the level's queue.
    pub(super) fn push(&mut self, side: Side, price: u64, resting: RestingOrder) {
        self.arrivals += 1;
        let resting = RestingOrder { arrival: self.arrivals, ..resting };
        self.levels_by_id.insert(resting.id, (side, price, self.arrivals));
        self.levels.get_or_default(side, price).push_back(resting);
    }

    pub(super) fn remove(&mut self, id: u64) -> Option<RestingOrder> {
        let (side, price, arrival) = self.levels_by_id.remove(&id)?;
        let queue = self.levels.get_mut(side, price)?;
        let resting = queue.remove(index_of(queue, arrival)?);
        if queue.is_empty() {
            self.levels.remove(side, price);
        }
        resting
    }

    pub(super) fn clear(&mut self) {
        self.levels.clear();
        self.levels_by_id.clear();
    }

    pub(super) fn queue(&self, side: Side, price: u64) -> impl Iterator<Item = &RestingOrder> {
        self.levels.get(side, price).into_iter().flatten()
    }

    /// Price and queue, best first.
    pub(super) fn levels(
        &self,
        side: Side,
    ) -> impl Iterator<Item = (u64, &VecDeque<RestingOrder>)> {
        self.levels.levels(side)
    }

    /// Oldest first over both sides.
    pub(super) fn by_arrival(&self) -> Vec<(Side, u64, RestingOrder)> {
        let side = |side| {
            let levels = self.levels.levels(side);
            levels.flat_map(move |(price, queue)| queue.iter().map(move |it| (side, price, *it)))
        };
        let mut orders: Vec<_> = side(Side::Buy).chain(side(Side::Sell)).collect();
        orders.sort_by_key(|(_, _, resting)| resting.arrival);
        orders
    }

    /// Would an order of this side and price trade?
    pub(super) fn would_trade(&self, side: Side, price: u64) -> bool {
        self.levels.best(side.opposite()).is_some_and(|best| crosses(side, price, best))
    }

    pub(super) fn is_crossed(&self) -> bool {
        self.levels.best(Side::Buy).is_some_and(|best| self.would_trade(Side::Buy, best))
    }
}

/// Returns the queue index of the order with this arrival.
fn index_of(queue: &VecDeque<RestingOrder>, arrival: u64) -> Option<usize> {
    queue.binary_search_by_key(&arrival, |resting| resting.arrival).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resting(id: u64, remaining: u64) -> RestingOrder {
        RestingOrder { id, order: OrderId::NONE, remaining, executed: 0, arrival: 0 }
    }

    #[test]
    fn orders_are_sorted_by_price_and_then_by_arrival() {
        let mut queues = Queues::default();
        for (id, price) in [(1, 10), (2, 11), (3, 10)] {
            queues.push(Side::Buy, price, resting(id, 5));
        }
        queues.push(Side::Sell, 12, resting(4, 5));
        let again = queues.remove(1).unwrap();
        queues.push(Side::Buy, 10, again);
        let ids = |queues: &Queues| queues.queue(Side::Buy, 10).map(|it| it.id).collect::<Vec<_>>();
        assert_eq!(ids(&queues), [3, 1]);
        let oldest: Vec<_> = queues.by_arrival().iter().map(|it| it.2.id).collect();
        assert_eq!(oldest, [2, 3, 4, 1]);
        assert!(queues.would_trade(Side::Sell, 11) && !queues.would_trade(Side::Sell, 12));
        assert!(!queues.is_crossed());
        queues.push(Side::Buy, 12, resting(5, 1));
        assert!(queues.is_crossed());
    }
}
