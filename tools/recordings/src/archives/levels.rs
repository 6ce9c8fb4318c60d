//! Reconstruction of a book that was recorded by price level.

use anyhow::Result;
use feed::update::Change;
use marketdata::crosses;
use protocol::{Price, Quantity, Side};

use crate::book::{Book, level, lose};
use crate::formats::row::{Event, Origin};

#[derive(Default)]
pub(super) struct ByLevelBook {
    book: Book,
    /// If true, updates before the first snapshot are ignored, because there is no book to apply them to.
    has_snapshots: bool,
    is_in_snapshot: bool,
    /// The levels that the current message has set, in order, each with its quantity before.
    touched: Vec<(Side, Price, Quantity)>,
}

impl ByLevelBook {
    pub(super) fn new(has_snapshots: bool) -> ByLevelBook {
        ByLevelBook { has_snapshots, ..ByLevelBook::default() }
    }

    /// Applies one message, and returns its changes.
    pub(super) fn follow(&mut self, events: &[Event<u64>]) -> Result<Vec<Change>> {
        self.touched.clear();
        // Some venues send consecutive snapshots.
        self.is_in_snapshot = self.is_in_snapshot && !is_complete_snapshot(events);
        let mut is_new = false;
        for event in events {
            match *event {
                Event::Level { side, price: price @ 1.., quantity, origin } => {
                    is_new |= self.begin(origin);
                    self.set(side, Price(price), Quantity(quantity));
                }
                Event::Clear { side: Some(side), until } => self.clear(side, until.map(Price)),
                Event::Clear { side: None, .. } => {
                    Side::ALL.iter().for_each(|it| self.clear(*it, None))
                }
                Event::Gap => return Ok(lose(&mut self.book)),
                _ => {}
            }
        }
        self.uncross();
        self.book.check_size()?;
        Ok(if is_new { self.book.snapshot() } else { self.changes() })
    }

    /// Starts a new book if a level of this origin calls for one, and returns whether it did.
    fn begin(&mut self, origin: Origin) -> bool {
        let begins = match origin {
            Origin::Snapshot => !self.is_in_snapshot || !self.book.is_valid,
            Origin::Refresh => !self.book.is_valid,
            Origin::Update => !self.has_snapshots && !self.book.is_valid,
        };
        self.is_in_snapshot = origin == Origin::Snapshot;
        if begins {
            self.book.apply(&Change::Snapshot);
        }
        begins
    }

    fn set(&mut self, side: Side, price: Price, quantity: Quantity) {
        if self.book.is_valid {
            self.touched.push((side, price, self.book.quantity(side, price)));
            self.book.set(side, price, quantity);
        }
    }

    fn clear(&mut self, side: Side, until: Option<Price>) {
        let is_within = |best: &Price| until.is_none_or(|until| crosses(side, best.0, until.0));
        while let Some(best) = self.book.best(side).filter(is_within) {
            self.set(side, best, Quantity::ZERO);
        }
    }

    /// Venues sometimes omit removals. Of two levels that cross, this removes the older one.
    fn uncross(&mut self) {
        if !self.book.is_crossed() {
            return;
        }
        for (side, price, _) in self.touched.clone().into_iter().rev() {
            if !self.book.quantity(side, price).is_zero() {
                self.clear(side.opposite(), Some(price));
            }
        }
    }

    /// Returns each changed level once, removals first, so that the book is never crossed in between.
    fn changes(&mut self) -> Vec<Change> {
        self.touched.sort_by_key(|&(side, price, _)| (side, price));
        self.touched.dedup_by_key(|&mut (side, price, _)| (side, price));
        let changed = |&(side, price, before): &(Side, Price, Quantity)| {
            let now = self.book.quantity(side, price);
            (now != before).then(|| level(side, price.0, now.0))
        };
        let mut changes: Vec<Change> = self.touched.iter().filter_map(changed).collect();
        changes.sort_by_key(|it| !matches!(it, Change::Level { quantity: Quantity::ZERO, .. }));
        changes
    }
}

fn is_complete_snapshot(events: &[Event<u64>]) -> bool {
    Side::ALL.iter().all(|wanted| {
        events.iter().any(|it| matches!(it, Event::Level { side, origin: Origin::Snapshot, .. } if side == wanted))
    })
}
