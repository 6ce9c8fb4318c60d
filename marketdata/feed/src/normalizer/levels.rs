//! A source's book, stored in the venue's units and emitted in ours. An error explains why it cannot be
//! converted.

use marketdata::PriceLevels;
use protocol::Side;

use crate::book::Scales;
use crate::decimal::Decimal;
use crate::multiplier;
use crate::update::Change;

#[derive(Debug, Default)]
pub(super) struct Levels {
    scales: Scales,
    multiplier: u64,
    quantities: PriceLevels<u128>,
    /// The changes since the last [`Levels::clear_changes`].
    moves: Vec<Move>,
}

#[derive(Debug)]
struct Move {
    side: Side,
    price: u64,
    before: u128,
    after: u128,
}

impl Levels {
    pub(super) fn new(scales: Scales, multiplier: u64) -> Levels {
        Levels { scales, multiplier, ..Levels::default() }
    }

    pub(super) fn clear(&mut self) {
        *self = Levels::new(self.scales, self.multiplier);
    }

    pub(super) fn set(&mut self, side: Side, price: u64, after: u128) {
        let before = if after == 0 {
            self.quantities.remove(side, price)
        } else {
            self.quantities.replace(side, price, after)
        };
        self.moves.push(Move { side, price, before: before.unwrap_or(0), after });
    }

    pub(super) fn clear_changes(&mut self) {
        self.moves.clear();
    }

    /// Returns the full book: bids, then asks, the best first.
    pub(super) fn snapshot(&self) -> Result<Vec<Change>, String> {
        self.check_not_crossed()?;
        let mut changes = vec![Change::Snapshot];
        for side in [Side::Buy, Side::Sell] {
            for (price, quantity) in self.quantities.levels(side) {
                changes.push(self.level(side, price, *quantity)?);
            }
        }
        Ok(changes)
    }

    /// Returns each changed level once. Removals come first, so that no change crosses the book.
    pub(super) fn changed(&mut self) -> Result<Vec<Change>, String> {
        self.check_not_crossed()?;
        self.moves.sort_by_key(|it| (it.side == Side::Sell, it.price));
        self.moves.dedup_by(|later, first| {
            let is_same = (later.side, later.price) == (first.side, first.price);
            if is_same {
                first.after = later.after;
            }
            is_same
        });
        let moved = self.moves.iter().filter(|it| it.before != it.after);
        let ordered =
            moved.clone().filter(|it| it.after == 0).chain(moved.filter(|it| it.after > 0));
        ordered.map(|it| self.level(it.side, it.price, it.after)).collect()
    }

    fn check_not_crossed(&self) -> Result<(), String> {
        match (self.quantities.best(Side::Buy), self.quantities.best(Side::Sell)) {
            (Some(bid), Some(ask)) if bid >= ask => Err("the book is crossed".to_owned()),
            _ => Ok(()),
        }
    }

    fn level(&self, side: Side, price: u64, quantity: u128) -> Result<Change, String> {
        let written = Decimal { digits: price.into(), places: self.scales.price };
        let price = multiplier::price(written.digits, written.places, self.multiplier)
            .filter(|it| !it.is_zero());
        let price = price.ok_or_else(|| format!("the price {written} does not fit"))?;
        let quantity = multiplier::quantity(quantity, self.scales.quantity, self.multiplier);
        let quantity = quantity.ok_or_else(|| format!("the quantity at {written} does not fit"))?;
        Ok(Change::Level { side, price, quantity })
    }
}
