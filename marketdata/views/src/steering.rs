//! The state that a test has set for the generated venues. The admin API writes it, and the venues' server reads it.
//!
//! The venues count time in steps. A change holds from a step that no reader has seen, so that a snapshot and a stream
//! agree on every step.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use protocol::{Price, Quantity};

use crate::{Instrument, Market};

pub const GENERATED_VENUES: [&str; 2] = ["generated-a", "generated-b"];
/// The levels on each side of a generated book.
pub const LEVELS_MAX: usize = 120;
/// An imbalance of 1.
pub const IMBALANCE_SCALE: i64 = 10_000;
/// A connection that lags by more changes than this gets the oldest one early.
const CHANGES_KEPT: usize = 256;

/// How the books move until they are set: the values of `feed.generated`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Motion {
    /// Prices and sizes come from the generator.
    #[default]
    Moving,
    /// Only the sizes do. The price is the exchange's last price.
    Following,
    /// The books are balanced, at the price that the exchange began with or was moved to.
    Still,
}

/// Each side begins with its best level.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Book {
    pub bids: Vec<(Price, Quantity)>,
    pub asks: Vec<(Price, Quantity)>,
}

/// A book that a test has set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Shape {
    /// The same at every depth, in units of [`IMBALANCE_SCALE`].
    Imbalance(i64),
    Levels(Book),
}

/// A failure of a venue. It lasts until the test ends it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outage {
    /// Its connections stay open, but it sends nothing.
    Silence,
    /// It skips one update of each book, and holds back the snapshots that would repair them.
    Gap,
    /// It closes its connections, and holds back new ones.
    Disconnect,
}

/// A price that replaces the generator's. The best levels are one tick from it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FixedPrice {
    pub price: Price,
    pub tick: Price,
}

/// The state of the venues in one step.
#[derive(Debug, Clone, Default)]
pub struct Steered {
    pub motion: Motion,
    /// The venue and the symbol of each book that the feed reads.
    pub books: BTreeSet<(&'static str, String)>,
    pub shapes: BTreeMap<(&'static str, String), Shape>,
    /// By symbol.
    pub prices: BTreeMap<String, FixedPrice>,
    /// By venue, each with its first step.
    pub outages: BTreeMap<&'static str, (Outage, u64)>,
}

#[derive(Debug, Default)]
pub struct Steering(Mutex<Changes>);

#[derive(Debug, Default)]
struct Changes {
    /// Each with its first step, ascending.
    states: VecDeque<(u64, Arc<Steered>)>,
    newest_read: u64,
}

impl Steering {
    pub const fn new() -> Steering {
        Steering(Mutex::new(Changes { states: VecDeque::new(), newest_read: 0 }))
    }

    /// Returns the state in a step, which no later change alters.
    pub fn at(&self, step: u64) -> Arc<Steered> {
        let mut changes = self.lock();
        changes.newest_read = changes.newest_read.max(step);
        let begun = changes.states.iter().rfind(|(first_step, _)| *first_step <= step);
        begun.or(changes.states.front()).map(|(_, state)| Arc::clone(state)).unwrap_or_default()
    }

    /// Returns the state after all changes.
    pub fn newest(&self) -> Arc<Steered> {
        self.lock().newest()
    }

    /// Returns the first step that has the change. The function gets it too.
    pub fn change(&self, change: impl FnOnce(&mut Steered, u64)) -> u64 {
        let mut changes = self.lock();
        let mut state = Steered::clone(&changes.newest());
        let step = changes.newest_read + 1;
        change(&mut state, step);
        changes.states.retain(|(first_step, _)| *first_step < step);
        if changes.states.len() == CHANGES_KEPT {
            changes.states.pop_front();
        }
        changes.states.push_back((step, Arc::new(state)));
        step
    }

    /// Takes the exchange's prices, as far as the motion asks for that. Call it before the feed starts, and then
    /// periodically.
    pub fn follow(&self, market: &Market) {
        let state = self.newest();
        for (_, symbol) in &state.books {
            let fixed = state.prices.get(symbol).map(|fixed| fixed.price);
            let wants_price = match state.motion {
                Motion::Moving => false,
                Motion::Following => true,
                Motion::Still => fixed.is_none(),
            };
            let Some(own) = market.by_symbol(symbol).filter(|_| wants_price) else { continue };
            let price = own.ticker_price().unwrap_or(own.definition.reference_price);
            if !price.is_zero() && fixed != Some(price) {
                self.set_price(own, price);
            }
        }
    }

    /// Moves the books of the exchange's symbol to a price. Levels that were set move by as much. Returns the first
    /// step that has the price.
    pub fn set_price(&self, own: &Instrument, price: Price) -> u64 {
        let tick = own.definition.filters.price.tick.max(Price(1));
        self.change(|state, _| {
            let before = state.prices.insert(own.symbol().to_owned(), FixedPrice { price, tick });
            let Some(before) = before else { return };
            for ((_, symbol), shape) in &mut state.shapes {
                if let Shape::Levels(book) = shape
                    && symbol == own.symbol()
                {
                    book.shift(before.price, price);
                }
            }
        })
    }

    fn lock(&self) -> MutexGuard<'_, Changes> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Changes {
    fn newest(&self) -> Arc<Steered> {
        self.states.back().map(|(_, state)| Arc::clone(state)).unwrap_or_default()
    }
}

impl Book {
    /// A level that would have no price above zero is removed.
    fn shift(&mut self, from: Price, to: Price) {
        for side in [&mut self.bids, &mut self.asks] {
            for (price, _) in side.iter_mut() {
                *price = Price(price.0.saturating_add(to.0).saturating_sub(from.0));
            }
            side.retain(|(price, _)| !price.is_zero());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_never_alters_a_step_that_was_read() {
        let steering = Steering::new();
        steering.change(|state, _| state.motion = Motion::Still);
        assert_eq!(steering.at(100).motion, Motion::Still);
        assert_eq!(steering.change(|state, _| state.motion = Motion::Following), 101);
        let silence =
            |state: &mut Steered, step| _ = state.outages.insert("venue", (Outage::Silence, step));
        assert_eq!(steering.change(silence), 101);
        assert_eq!(steering.at(101).motion, Motion::Following);
        assert_eq!(steering.at(101).outages.len(), 1);
        assert_eq!(steering.at(100).motion, Motion::Still);
        assert_eq!(steering.change(|_, _| {}), 102);
    }
}
