//! The order book by price level, and the differences between two of its states.

use protocol::event::BookChanged;
use protocol::synthetic::{SyntheticBook, SyntheticBookSet};
use protocol::{Amount, LevelQuantity, Price, Side, UpdateId};

use crate::price_levels::PriceLevels;

/// The resting quantity and number of orders at one price.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Level {
    pub price: Price,
    pub quantity: Amount,
    pub orders: u32,
}

/// One instrument's book: its real orders, and its synthetic levels if it has any. **Invariants:** no level is
/// empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Depth {
    last_update: UpdateId,
    real: PriceLevels<Level>,
    /// The previous synthetic book and the current one.
    synthetic: [SyntheticBook; 2],
}

impl Depth {
    pub fn has_synthetic_book(&self) -> bool {
        !self.synthetic[1].is_empty()
    }

    /// Returns the id of the newest applied change; 0 before the first.
    pub fn last_update(&self) -> UpdateId {
        self.last_update
    }

    pub fn best(&self, side: Side) -> Option<Level> {
        match self.synthetic[1].is_empty() {
            true => self.real_levels(side).next(),
            false => self.levels(side).next(),
        }
    }

    /// From the best price outwards.
    pub fn levels(&self, side: Side) -> impl Iterator<Item = Level> + '_ {
        let real = self.real_levels(side).map(|it| (it.price, it.quantity, it.orders));
        let all = self.synthetic[1].merged(side, real);
        all.map(|(price, quantity, orders)| Level { price, quantity, orders })
    }

    pub(crate) fn real_levels(&self, side: Side) -> impl Iterator<Item = Level> + '_ {
        self.real.levels(side).map(|(_, level)| *level)
    }

    pub fn level(&self, side: Side, price: Price) -> Option<Level> {
        let real = self.real.get(side, price.0).copied();
        let synthetic = self.synthetic[1].quantity_at(side, price);
        if synthetic.is_zero() {
            return real;
        }
        let (quantity, orders) = real.map_or((Amount::ZERO, 0), |it| (it.quantity, it.orders));
        Some(Level {
            price,
            quantity: quantity + synthetic.into(),
            orders: orders.saturating_add(1),
        })
    }

    /// How many prices one side has.
    pub fn levels_count(&self, side: Side) -> usize {
        let synthetic = self.synthetic[1].levels(side);
        let only_synthetic = synthetic.filter(|(price, _)| self.real.get(side, price.0).is_none());
        self.real.count_of(side) + only_synthetic.count()
    }

    /// Returns a change that was just applied as clients see it: with the synthetic quantity at its price.
    #[inline]
    pub fn published(&self, change: &BookChanged) -> BookChanged {
        if self.synthetic[1].is_empty() {
            return *change;
        }
        let level = self.level(change.side, change.price);
        let (quantity, orders) = level.map_or((Amount::ZERO, 0), |it| (it.quantity, it.orders));
        BookChanged { quantity: LevelQuantity::new(quantity), orders, ..*change }
    }

    /// Returns the changes of levels that a synthetic book has caused which was just applied. Removals come
    /// first, and all have the same update id.
    pub fn synthetic_changes(&self, set: &SyntheticBookSet) -> Vec<BookChanged> {
        let (mut removed, mut changed) = (Vec::new(), Vec::new());
        for &side in Side::ALL {
            let [before, now] = self.synthetic.map(|book| book.levels(side).collect::<Vec<_>>());
            let is_gone = |price: &Price| now.iter().all(|level| level.0 != *price);
            removed.extend(before.iter().map(|it| it.0).filter(is_gone).map(|price| (side, price)));
            changed.extend(now.iter().filter(|it| !before.contains(it)).map(|it| (side, it.0)));
        }
        let SyntheticBookSet { instrument, update, .. } = *set;
        let change = |(side, price)| {
            let level = self.level(side, price);
            let (quantity, orders) = level.map_or((Amount::ZERO, 0), |it| (it.quantity, it.orders));
            BookChanged {
                instrument,
                update,
                side,
                price,
                quantity: LevelQuantity::new(quantity),
                orders,
            }
        };
        removed.into_iter().chain(changed).map(change).collect()
    }

    /// Returns the previous synthetic book and the current one.
    pub(crate) fn synthetic_books(&self) -> [SyntheticBook; 2] {
        self.synthetic
    }

    pub(crate) fn set_synthetic(&mut self, set: &SyntheticBookSet) {
        (self.last_update, self.synthetic) = (set.update, [self.synthetic[1], set.book]);
    }

    pub(crate) fn apply(&mut self, change: &BookChanged) {
        self.last_update = change.update;
        if !change.quantity.is_zero() {
            let BookChanged { side, price, quantity, orders, .. } = *change;
            self.real.set(side, price.0, Level { price, quantity: quantity.into(), orders });
        } else {
            self.real.remove(change.side, change.price.0);
        }
    }

    pub(crate) fn skip_update_ids(&mut self, gap: u64) {
        self.last_update.0 = self.last_update.0.saturating_add(gap);
    }

    /// Restores the state other than the levels from a snapshot.
    pub(crate) fn restore(&mut self, last_update: UpdateId) {
        self.last_update = last_update;
    }
}

/// Fewer changes than this are not compacted.
const COMPACTED_AT_LEAST: usize = 256;

/// The levels that changed between two moments, each with its last quantity.
///
/// Memory stays within about twice the number of different prices.
#[derive(Debug, Clone, Default)]
pub struct DepthDiff {
    first_update: UpdateId,
    last_update: UpdateId,
    bids: Changes,
    asks: Changes,
}

/// Changes in the order they came.
#[derive(Debug, Clone, Default)]
struct Changes {
    rows: Vec<(Price, Amount)>,
    /// Length at which repeated prices are dropped.
    compact_at: usize,
}

impl DepthDiff {
    pub fn new() -> DepthDiff {
        DepthDiff::default()
    }

    pub fn add(&mut self, change: &BookChanged) {
        if self.is_empty() {
            self.first_update = change.update;
        }
        self.last_update = change.update;
        let quantity = change.quantity.into();
        match change.side {
            Side::Buy => self.bids.add(change.price, quantity),
            Side::Sell => self.asks.add(change.price, quantity),
        }
    }

    /// Returns the id of the first change since the last [`clear`](DepthDiff::clear); 0 if there is none.
    pub fn first_update(&self) -> UpdateId {
        self.first_update
    }

    pub fn last_update(&self) -> UpdateId {
        self.last_update
    }

    /// Returns prices and new quantities, best price first. A quantity of 0 means that the level was removed.
    pub fn bids(&self) -> Vec<(Price, Amount)> {
        let mut rows = self.bids.compacted();
        rows.reverse();
        rows
    }

    /// Returns prices and new quantities, best price first. A quantity of 0 means that the level was removed.
    pub fn asks(&self) -> Vec<(Price, Amount)> {
        self.asks.compacted()
    }

    pub fn is_empty(&self) -> bool {
        self.last_update == UpdateId::NONE
    }

    /// Forgets the changes and keeps the memory.
    pub fn clear(&mut self) {
        (self.first_update, self.last_update) = (UpdateId::NONE, UpdateId::NONE);
        self.bids.rows.clear();
        self.asks.rows.clear();
    }
}

impl Changes {
    fn add(&mut self, price: Price, quantity: Amount) {
        match self.rows.last_mut() {
            Some(last) if last.0 == price => last.1 = quantity,
            _ => self.rows.push((price, quantity)),
        }
        if self.rows.len() >= self.compact_at.max(COMPACTED_AT_LEAST) {
            self.rows = self.compacted();
            self.compact_at = 2 * self.rows.len();
        }
    }

    /// By rising price, the last quantity of each.
    fn compacted(&self) -> Vec<(Price, Amount)> {
        let mut rows = self.rows.clone();
        rows.sort_by_key(|row| row.0);
        // The sort is stable: of equal prices the last is the newest.
        rows.dedup_by(|newer, kept| {
            let same = newer.0 == kept.0;
            if same {
                kept.1 = newer.1;
            }
            same
        });
        rows
    }
}
