//! Orders and books as the engine shows them to other crates.

use crate::matching::book::Level;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::Phase;
use crate::order_manager::extra::Extra;
use crate::order_manager::orders::Orders;
use protocol::command::{OrderDetails, OrderRequest, OrderTerms};
use protocol::futures::ContractTerms;
use protocol::*;

/// An open order as tools and tests see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenOrder {
    pub order: OrderId,
    pub request: OrderRequest,
    pub executed: Quantity,
    pub executed_quote: Amount,
    pub prevented: Quantity,
    pub remaining: Quantity,
    pub placed: Stamp,
    pub updated: Stamp,
    /// The time at which it became active. Meaningless while it waits.
    pub working: Stamp,
    /// The time at which it started trailing; 0 if it has not, or if an older build did not store it.
    pub trailing: Stamp,
    /// It waits for its trigger, its list or the close, so it is neither in the book nor in an auction.
    pub is_waiting: bool,
    /// Trails the price, or waits for the first trade to do so.
    pub is_trailing: bool,
    pub terms: OrderTerms,
    pub details: Option<OrderDetails>,
    /// Its list, if that is open; `NONE` otherwise.
    pub list: OrderListId,
    /// Waits for the working order of its list.
    pub is_pending: bool,
    /// The price determined by its peg; 0 if it is not pegged or has no price yet.
    pub pegged_price: Price,
    /// Set for an order on a contract.
    pub contract: Option<ContractTerms>,
}

impl OpenOrder {
    pub(crate) fn of(orders: &Orders, index: OrderIndex) -> OpenOrder {
        let (order, cold) = (orders.get(index), orders.cold(index));
        let extra = orders.extra(index);
        let is_pegged = extra.is_some_and(Extra::is_pegged)
            && !matches!(
                order.phase,
                Phase::Pending | Phase::Waiting | Phase::Trailing | Phase::Due
            );
        OpenOrder {
            order: order.id,
            request: orders.request(index),
            executed: cold.executed,
            executed_quote: cold.executed_quote,
            prevented: cold.prevented,
            remaining: order.remaining,
            placed: cold.placed,
            updated: cold.updated,
            working: cold.working,
            trailing: extra.map_or(Stamp(0), |extra| extra.trailing),
            is_waiting: !matches!(order.phase, Phase::Resting | Phase::Collected),
            is_trailing: order.phase == Phase::Trailing,
            terms: extra.map_or(OrderTerms::NONE, |extra| extra.terms),
            details: orders.details(index).copied(),
            list: extra.map_or(OrderListId::NONE, |extra| extra.list),
            is_pending: order.phase == Phase::Pending,
            pegged_price: if is_pegged { order.price } else { Price::ZERO },
            contract: extra.and_then(|extra| extra.contract),
        }
    }
}

/// A read-only view of one instrument's book.
#[derive(Debug, Clone, Copy)]
pub struct OrderBook<'a> {
    pub(crate) market: &'a crate::matching::market::Market,
    pub(crate) orders: &'a Orders,
}

impl<'a> OrderBook<'a> {
    /// The levels of real orders from best to worst, as published in market data.
    pub fn levels(&self, side: Side) -> impl Iterator<Item = Level> + 'a + use<'a> {
        let published = self.market.published_levels(side);
        let current = published.is_none().then(|| self.market.book.levels(side));
        published.into_iter().flatten().chain(current.into_iter().flatten())
    }

    /// The levels of real orders and of a synthetic book together, as clients see them.
    pub fn public_levels(&self, side: Side) -> impl Iterator<Item = Level> + 'a + use<'a> {
        let real = self.levels(side).map(|it| (it.price, it.quantity, it.orders));
        let all = self.market.synthetic_book().merged(side, real);
        all.map(|(price, quantity, orders)| Level { price, quantity, orders })
    }

    pub fn last_trade_price(&self) -> Option<Price> {
        self.market.last_trade
    }

    /// The id of the latest change.
    pub fn last_update(&self) -> UpdateId {
        self.market.counters.update
    }

    /// Whether an auction collects orders.
    pub fn is_collecting(&self) -> bool {
        self.market.is_collecting()
    }

    /// The resting orders of one side with their displayed quantities, in priority order.
    pub fn resting(&self, side: Side) -> impl Iterator<Item = (OrderId, Quantity)> + 'a + use<'a> {
        let orders = self.orders;
        let indexes = self.market.book.orders(&orders.slab, side);
        indexes.map(|index| (orders.get(index).id, orders.shown(index)))
    }

    /// The orders of one level with their remaining quantities, oldest first.
    pub fn queue(
        &self,
        side: Side,
        price: Price,
    ) -> impl Iterator<Item = (OrderId, Quantity)> + 'a {
        let orders = self.orders;
        self.market.book.queue(&orders.slab, side, price).map(|index| {
            let order = orders.get(index);
            (order.id, order.remaining)
        })
    }
}
