//! Trailing stops that follow the price (docs/internals/rules.md §4, trailing-stop-faq.md).

use crate::matching::order_index::OrderIndex;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use protocol::{OrderId, Price, Side};

const SCALE_BIPS: u128 = 10_000;

/// Orders with the same extreme (the highest or lowest price seen), sorted by which triggers first.
#[derive(Debug)]
struct Group {
    extreme: Price,
    by_delta: BTreeMap<(u32, OrderId), OrderIndex>,
}

/// The started orders of one side.
///
/// **Invariants:** an order that started earlier has seen more trades, so its extreme is at least as extreme.
/// Groups are sorted with the most extreme first, have distinct extremes and are never empty. A new extreme
/// therefore only affects groups at the end, which are merged.
#[derive(Debug, Default)]
struct TrailingSide {
    groups: Vec<Group>,
}

/// Is `price` more extreme than `other` for orders of this side? A sell follows the highest.
fn is_beyond(side: Side, price: Price, other: Price) -> bool {
    match side {
        Side::Sell => price > other,
        Side::Buy => price < other,
    }
}

/// `price × 10^4 ≤ extreme × (10^4 − delta)` for a sell, `price × 10^4 ≥ extreme × (10^4 + delta)` for a buy.
fn fires(delta: u32, extreme: Price, price: Price) -> bool {
    let distance = u128::from(extreme.0.abs_diff(price.0));
    u128::from(delta) * u128::from(extreme.0.max(1)) <= distance * SCALE_BIPS
}

impl TrailingSide {
    fn start(&mut self, side: Side, extreme: Price, delta: u32, order: OrderId, index: OrderIndex) {
        // Search from the end: it is nearly always the last group, or a new one after it.
        let behind = self
            .groups
            .iter()
            .rposition(|group| !is_beyond(side, extreme, group.extreme))
            .map_or(0, |at| at + 1);
        let is_there = behind > 0 && self.groups[behind - 1].extreme == extreme;
        if !is_there {
            self.groups.insert(behind, Group { extreme, by_delta: BTreeMap::new() });
        }
        let is_sorted = |pair: &[Group]| is_beyond(side, pair[0].extreme, pair[1].extreme);
        debug_assert!(self.groups.windows(2).all(is_sorted), "extremes out of order");
        let at = if is_there { behind - 1 } else { behind };
        let previous = self.groups[at].by_delta.insert((delta, order), index);
        assert!(previous.is_none(), "order {order} follows twice");
    }

    fn remove(&mut self, delta: u32, order: OrderId) {
        let group =
            self.groups.iter_mut().find(|group| group.by_delta.contains_key(&(delta, order)));
        let Some(group) = group else { panic!("order {order} does not follow the price") };
        group.by_delta.remove(&(delta, order));
        self.groups.retain(|group| !group.by_delta.is_empty());
    }

    /// Removes the orders that trigger at `price`, then updates the extremes.
    fn follow(&mut self, side: Side, price: Price, due: &mut Vec<(OrderId, OrderIndex)>) {
        let before = due.len();
        for group in &mut self.groups {
            if !is_beyond(side, group.extreme, price) {
                break;
            }
            while let Some(first) = group.by_delta.first_entry() {
                if !fires(first.key().0, group.extreme, price) {
                    break;
                }
                let ((_, order), index) = first.remove_entry();
                due.push((order, index));
            }
        }
        if due.len() > before {
            self.groups.retain(|group| !group.by_delta.is_empty());
        }
        self.raise(side, price);
    }

    fn raise(&mut self, side: Side, price: Price) {
        let overtaken = |group: &Group| is_beyond(side, price, group.extreme);
        let Some(mut last) = self.groups.pop_if(|group| overtaken(group)) else { return };
        assert!(!price.is_zero(), "orders follow no price");
        last.extreme = price;
        while let Some(mut next) =
            self.groups.pop_if(|group| overtaken(group) || group.extreme == price)
        {
            // Merge the smaller group into the larger.
            if next.by_delta.len() > last.by_delta.len() {
                core::mem::swap(&mut next.by_delta, &mut last.by_delta);
            }
            last.by_delta.append(&mut next.by_delta);
        }
        self.groups.push(last);
    }
}

/// **Invariants:** each order is in exactly one of the three fields.
#[derive(Debug, Default)]
pub(crate) struct TrailingStops {
    sells: TrailingSide,
    buys: TrailingSide,
    /// Placed without a stop price before the instrument's first trade.
    unstarted: BTreeMap<OrderId, OrderIndex>,
}

impl TrailingStops {
    pub(crate) fn is_empty(&self) -> bool {
        self.sells.groups.is_empty() && self.buys.groups.is_empty() && self.unstarted.is_empty()
    }

    fn side_mut(&mut self, side: Side) -> &mut TrailingSide {
        match side {
            Side::Sell => &mut self.sells,
            Side::Buy => &mut self.buys,
        }
    }

    /// Adds an order that waits for the first trade.
    pub(crate) fn wait(&mut self, order: OrderId, index: OrderIndex) {
        let previous = self.unstarted.insert(order, index);
        assert!(previous.is_none(), "order {order} waits twice");
    }

    /// Removes and returns the orders that waited for the first trade, by id.
    #[inline]
    pub(crate) fn take_unstarted(&mut self) -> Vec<(OrderId, OrderIndex)> {
        match self.unstarted.is_empty() {
            true => Vec::new(),
            false => core::mem::take(&mut self.unstarted).into_iter().collect(),
        }
    }

    pub(crate) fn start(
        &mut self,
        side: Side,
        extreme: Price,
        delta: u32,
        order: OrderId,
        index: OrderIndex,
    ) {
        self.side_mut(side).start(side, extreme, delta, order, index);
    }

    pub(crate) fn remove(&mut self, side: Side, delta: u32, order: OrderId) {
        if self.unstarted.remove(&order).is_none() {
            self.side_mut(side).remove(delta, order);
        }
    }

    /// Applies a trade: moves the orders that it triggers to `due`, unsorted, and updates the other extremes.
    pub(crate) fn follow(&mut self, price: Price, due: &mut Vec<(OrderId, OrderIndex)>) {
        self.sells.follow(Side::Sell, price, due);
        self.buys.follow(Side::Buy, price, due);
    }

    /// Returns the nearest price at which a started order of this side triggers.
    pub(crate) fn nearest_trigger(&self, side: Side) -> Option<Price> {
        let groups = match side {
            Side::Sell => &self.sells.groups,
            Side::Buy => &self.buys.groups,
        };
        let triggers = groups.iter().filter_map(|group| {
            let ((delta, _), _) = group.by_delta.first_key_value()?;
            let distance = (u128::from(*delta) * u128::from(group.extreme.0)).div_ceil(SCALE_BIPS);
            let distance = u64::try_from(distance).ok()?;
            match side {
                Side::Sell => group.extreme.0.checked_sub(distance),
                Side::Buy => group.extreme.0.checked_add(distance),
            }
        });
        if side == Side::Sell { triggers.max() } else { triggers.min() }.map(Price)
    }

    /// The extreme of an order, if it was started.
    pub(crate) fn extreme(&self, side: Side, delta: u32, order: OrderId) -> Option<Price> {
        let followers = match side {
            Side::Sell => &self.sells,
            Side::Buy => &self.buys,
        };
        let holds = |group: &&Group| group.by_delta.contains_key(&(delta, order));
        followers.groups.iter().find(holds).map(|group| group.extreme)
    }

    /// Returns all orders by id, with the extreme of those that have started.
    pub(crate) fn by_order(&self) -> Vec<(OrderId, OrderIndex, Option<Price>)> {
        let waiting = self.unstarted.iter().map(|(order, index)| (*order, *index, None));
        let groups = self.sells.groups.iter().chain(&self.buys.groups);
        let started = groups.flat_map(|group| {
            let of_group = group.by_delta.iter();
            of_group.map(|((_, order), index)| (*order, *index, Some(group.extreme)))
        });
        let mut all: Vec<_> = waiting.chain(started).collect();
        all.sort_unstable();
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The same rule for one order at a time, as docs/internals/rules.md states it.
    fn naive(orders: &mut Vec<(OrderId, Side, u32, u64)>, price: u64) -> Vec<OrderId> {
        let is_due = |side: Side, delta: u32, extreme: u64| match side {
            Side::Sell => delta < 10_000 && price * 10_000 <= extreme * u64::from(10_000 - delta),
            Side::Buy => price * 10_000 >= extreme * u64::from(10_000 + delta),
        };
        let mut due = Vec::new();
        orders.retain_mut(|(order, side, delta, extreme)| {
            if is_due(*side, *delta, *extreme) {
                due.push(*order);
                return false;
            }
            *extreme = match *side {
                Side::Sell => price.max(*extreme),
                Side::Buy => price.min(*extreme),
            };
            true
        });
        due.sort_unstable();
        due
    }

    #[test]
    fn groups_fire_as_single_orders_would() {
        let mut seed = 7u64;
        let mut draw = |below: u64| {
            seed = seed
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            (seed >> 33) % below
        };
        let (mut trailing, mut orders) = (TrailingStops::default(), Vec::new());
        let (mut price, mut fired) = (1_000u64, 0);
        for number in 1..20_000u64 {
            match draw(4) {
                0 => {
                    let (order, index) = (OrderId(number), OrderIndex(number as u32));
                    let side = if draw(2) == 0 { Side::Buy } else { Side::Sell };
                    let delta = 1 + draw(900) as u32;
                    trailing.start(side, Price(price), delta, order, index);
                    orders.push((order, side, delta, price));
                }
                1 if !orders.is_empty() && draw(8) == 0 => {
                    let (order, side, delta, _) = orders.remove(draw(orders.len() as u64) as usize);
                    trailing.remove(side, delta, order);
                }
                _ => {
                    price = (price + draw(41)).saturating_sub(20).max(1);
                    let mut due = Vec::new();
                    trailing.follow(Price(price), &mut due);
                    let mut due: Vec<_> = due.into_iter().map(|(order, _)| order).collect();
                    due.sort_unstable();
                    fired += due.len();
                    assert_eq!(due, naive(&mut orders, price), "at {price}");
                }
            }
            let extremes: Vec<_> = trailing
                .by_order()
                .into_iter()
                .map(|(order, _, extreme)| (order, extreme))
                .collect();
            let expected: Vec<_> = orders
                .iter()
                .map(|(order, _, _, extreme)| (*order, Some(Price(*extreme))))
                .collect();
            assert_eq!(extremes, expected);
        }
        assert!(fired > 1_000, "{fired}");
    }
}
