//! Reconstruction of a book that was recorded by order.
//!
//! Such a source reports an execution three times: as a trade, as the fill of an order, and as that order's
//! change or removal. The market updates contain it once.

use std::collections::BTreeMap;
use std::mem::take;

use anyhow::Result;
use feed::update::Change;
use protocol::{Price, Quantity, Side};

use crate::book::{Book, lose};
use crate::formats::row::Event;

#[derive(Default)]
pub(super) struct ByOrderBook {
    book: Book,
    /// The changes of the current message, and the quantity that it has filled at each price.
    changes: Vec<Change>,
    filled: BTreeMap<Price, u64>,
}

impl ByOrderBook {
    /// Applies one message, and returns its changes. Quantity that they report as fills is removed from
    /// `trades`.
    pub(super) fn follow(
        &mut self,
        events: &[Event<u64>],
        trades: &mut Vec<Change>,
    ) -> Result<Vec<Change>> {
        self.filled.clear();
        for event in events {
            match *event {
                Event::Order { order, side, price, quantity } => {
                    self.put(order, side, Price(price), Quantity(quantity))
                }
                Event::Cancel { order } => self.reduce(order, Quantity::ZERO),
                Event::Fill { order, price, quantity: quantity @ 1.. } => {
                    self.fill(order, Price(price), Quantity(quantity))
                }
                Event::Clear { side: Some(side), .. } => self.clear(side),
                Event::Clear { side: None, .. } => Side::ALL.iter().for_each(|it| self.clear(*it)),
                Event::Gap => return Ok(lose(&mut self.book)),
                _ => {}
            }
        }
        self.book.check_size()?;
        Ok(if self.changes.is_empty() { Vec::new() } else { self.take_changes(trades) })
    }

    fn take_changes(&mut self, trades: &mut Vec<Change>) -> Vec<Change> {
        let (was_valid, changes) = (self.book.is_valid, take(&mut self.changes));
        self.book.is_valid = !self.book.is_crossed();
        match (was_valid, self.book.is_valid) {
            (true, true) => {
                trades.retain_mut(|trade| self.keep_unfilled(trade));
                changes
            }
            (true, false) => {
                vec![Change::Lost { reason: "the book is crossed, as in an auction".into() }]
            }
            (false, true) => self.book.snapshot(),
            (false, false) => Vec::new(),
        }
    }

    fn keep_unfilled(&mut self, trade: &mut Change) -> bool {
        let Change::Trade { price, quantity, .. } = trade else { return true };
        let filled = self.filled.entry(*price).or_default();
        let reported = quantity.0.min(*filled);
        *filled -= reported;
        quantity.0 -= reported;
        !quantity.is_zero()
    }

    /// Adds or updates an order. It keeps its queue position unless its price changes or it grows.
    fn put(&mut self, order: u64, side: Option<Side>, price: Price, quantity: Quantity) {
        let known = self.book.order(order);
        let Some(side) = side.or(known.map(|it| it.side)) else { return };
        if known.is_some_and(|it| (it.side, it.price) == (side, price) && quantity <= it.left) {
            return self.reduce(order, quantity);
        }
        self.reduce(order, Quantity::ZERO);
        if !price.is_zero() && !quantity.is_zero() {
            self.change(Change::Add { order, side, price, quantity });
        }
    }

    fn reduce(&mut self, order: u64, left: Quantity) {
        if self.book.order(order).is_some_and(|it| left < it.left) {
            self.change(Change::Reduce { order, left });
        }
    }

    fn fill(&mut self, order: u64, price: Price, quantity: Quantity) {
        // A fill at a price other than the order's own means that the order is the taker.
        let Some(resting) = self.book.order(order).filter(|it| it.price == price) else { return };
        let quantity = quantity.min(resting.left);
        let filled = self.filled.entry(price).or_default();
        *filled = filled.saturating_add(quantity.0);
        self.change(Change::Fill { order, quantity });
    }

    fn clear(&mut self, side: Side) {
        self.book.order_ids(side).into_iter().for_each(|it| self.reduce(it, Quantity::ZERO));
    }

    fn change(&mut self, change: Change) {
        self.book.apply(&change);
        self.changes.push(change);
    }
}
