//! The most recent trades and aggregate trades.

use crate::recent::Recent;
use history_files::Row;
use protocol::event::Trade;
use protocol::{AggregateTradeId, Amount, OrderId, Price, Quantity, Side, Stamp, TradeId};
use std::collections::VecDeque;

/// The most trades that stand for one summary of a generated symbol.
pub(crate) const SUMMARY_TRADES_MAX: usize = 4;

part! {
    /// One trade.
    pub struct TradeRow {
        pub id: TradeId,
        pub aggregate: AggregateTradeId,
        pub price: Price,
        pub quantity: Quantity,
        /// Price × quantity, truncated to 10^-8.
        pub quote: Amount,
        pub stamp: Stamp,
        pub maker_order: OrderId,
        pub taker_order: OrderId,
        pub buyer_is_maker: bool,
    }
}

part! {
    /// Consecutive trades of one taker at one price.
    pub struct AggregateTrade {
        pub id: AggregateTradeId,
        pub price: Price,
        pub quantity: Amount,
        pub first_trade: TradeId,
        pub last_trade: TradeId,
        pub stamp: Stamp,
        pub buyer_is_maker: bool,
    }
}

impl Row for TradeRow {
    const LENGTH: usize = 73;
}

impl Row for AggregateTrade {
    const LENGTH: usize = 57;
}

/// One instrument's newest trades. **Invariants:** ids rise, stamps do not fall.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trades {
    pub(crate) rows: Recent<TradeRow>,
    pub(crate) aggregates: Recent<AggregateTrade>,
}

impl Trades {
    pub(crate) fn new(rows_max: usize, aggregates_max: usize) -> Trades {
        Trades { rows: Recent::new(rows_max), aggregates: Recent::new(aggregates_max) }
    }

    pub(crate) fn only_last(&self) -> Trades {
        let mut trades = Trades::new(1, 1);
        trades.rows.last = self.rows.last;
        trades
    }

    /// The newest trade.
    pub fn last(&self) -> Option<&TradeRow> {
        self.rows.last.as_ref()
    }

    /// The oldest trade that is kept.
    pub fn first(&self) -> Option<TradeRow> {
        self.rows.get(0)
    }

    /// How many trades are kept.
    #[cfg(test)]
    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    /// The newest trades, oldest first.
    pub fn recent(&self, limit: usize) -> impl Iterator<Item = TradeRow> {
        self.rows.range(self.rows.len().saturating_sub(limit)..self.rows.len())
    }

    /// Trades from this id on, or from the oldest that is kept.
    pub fn from_id(&self, id: TradeId, limit: usize) -> impl Iterator<Item = TradeRow> {
        self.rows.range(self.rows.partition_point(|row| row.id < id)..usize::MAX).take(limit)
    }

    /// The oldest aggregate that is kept.
    pub fn first_aggregate(&self) -> Option<AggregateTrade> {
        self.aggregates.get(0)
    }

    /// The newest aggregate; the next trade may still be part of it.
    pub fn last_aggregate(&self) -> Option<&AggregateTrade> {
        self.aggregates.last.as_ref()
    }

    /// Aggregates from this id on, or from the oldest that is kept.
    pub fn aggregates_from_id(
        &self,
        id: AggregateTradeId,
        limit: usize,
    ) -> impl Iterator<Item = AggregateTrade> {
        let start = self.aggregates.partition_point(|row| row.id < id);
        self.aggregates.range(start..usize::MAX).take(limit)
    }

    /// Returns the aggregates of a time range, both ends inclusive, oldest first. With a start, these are the
    /// first `limit` from it; without one, the last `limit` up to the end.
    pub fn aggregates_between(
        &self,
        start: Option<Stamp>,
        end: Option<Stamp>,
        limit: usize,
    ) -> impl Iterator<Item = AggregateTrade> {
        let rows = &self.aggregates;
        let until = end.map_or(rows.len(), |end| rows.partition_point(|row| row.stamp <= end));
        let from = match start {
            Some(start) => rows.partition_point(|row| row.stamp < start).min(until),
            None => until.saturating_sub(limit),
        };
        rows.range(from..until).take(limit)
    }

    pub(crate) fn apply(&mut self, trade: &Trade, stamp: Stamp) {
        let row = TradeRow {
            id: trade.trade,
            aggregate: trade.aggregate,
            price: trade.price,
            quantity: trade.quantity,
            quote: trade.quote,
            stamp,
            maker_order: trade.maker_order,
            taker_order: trade.taker_order,
            buyer_is_maker: trade.taker_side == Side::Sell,
        };
        match self.aggregates.last.as_mut().filter(|last| last.id == trade.aggregate) {
            Some(last) => last.add(&row),
            None => self.aggregates.push(AggregateTrade::of(&row)),
        }
        self.rows.push(row);
    }

    /// Inserts trades that precede all others, as far as there is room. Each is an aggregate of its own.
    pub(crate) fn prepend(&mut self, earlier: &[TradeRow]) {
        let first = self.first();
        let rows = earlier.iter().filter(|row| first.is_none_or(|first| row.id < first.id));
        self.rows.prepend(rows.copied());
        let first = self.first_aggregate();
        let rows = earlier.iter().filter(|row| first.is_none_or(|first| row.aggregate < first.id));
        self.aggregates.prepend(rows.map(AggregateTrade::of));
    }
}

impl TradeRow {
    /// Always true: every trade is at the best price available at its time.
    pub const IS_BEST_MATCH: bool = true;
}

impl AggregateTrade {
    /// One trade.
    pub fn of(row: &TradeRow) -> AggregateTrade {
        AggregateTrade {
            id: row.aggregate,
            price: row.price,
            quantity: row.quantity.into(),
            first_trade: row.id,
            last_trade: row.id,
            stamp: row.stamp,
            buyer_is_maker: row.buyer_is_maker,
        }
    }

    /// Adds the next trade of the aggregate.
    pub fn add(&mut self, row: &TradeRow) {
        self.quantity = sum(self.quantity, row.quantity.into());
        self.last_trade = row.id;
    }
}

/// Returns the saturating sum.
pub(crate) fn sum(one: Amount, other: Amount) -> Amount {
    Amount(one.0.saturating_add(other.0))
}

/// Appends a row, and returns the oldest one if it was evicted.
pub(crate) fn push_bounded<T>(rows: &mut VecDeque<T>, row: T, rows_max: usize) -> Option<T> {
    let evicted = if rows.len() >= rows_max { rows.pop_front() } else { None };
    rows.push_back(row);
    evicted
}
