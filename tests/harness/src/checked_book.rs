//! Follows the updates of a capture with a book that checks the invariants of [`feed::update`].

use std::collections::HashMap;
use std::path::PathBuf;

use anyhow::Result;
use feed::update::{Change, Detail, Listing, MarketUpdate};
use marketdata::rank;
use protocol::{Price, Quantity, Side, Stamp};
use recordings::captures::updates::{Kind, updates};

#[derive(Default, Clone)]
pub struct Book {
    is_trusted: bool,
    /// Bids and asks, the best last.
    pub levels: [Vec<(u64, u64)>; 2],
    orders: HashMap<u64, (Side, Price, u64)>,
    pub trades: Vec<(Side, Price, Quantity)>,
}

impl Book {
    fn apply(&mut self, update: &MarketUpdate, listing: &Listing) {
        for (at, change) in update.changes.iter().enumerate() {
            assert!(self.is_trusted || *change == Change::Snapshot, "{update:?}");
            match *change {
                Change::Candle(_)
                | Change::Waypoint { .. }
                | Change::Gap
                | Change::Volume { .. }
                | Change::Depth { .. }
                | Change::Tick { .. }
                | Change::Mark { .. }
                | Change::MarkCandle(_)
                | Change::FundingRate { .. } => {
                    panic!("{change:?} in a capture")
                }
                Change::Snapshot | Change::Lost { .. } => {
                    self.is_trusted = *change == Change::Snapshot;
                    assert!(at == 0 && (self.is_trusted || update.changes.len() == 1));
                    (self.levels, self.orders) = Default::default();
                }
                Change::Level { side, price, quantity } => {
                    assert_eq!(listing.detail, Detail::Levels);
                    self.set(listing, side, price, |_| quantity.0);
                }
                Change::Trade { taker, price, quantity } => {
                    self.trades.push((taker, price, quantity))
                }
                Change::Add { order, side, price, quantity } => {
                    assert!(order > 0 && quantity.0 > 0 && listing.detail == Detail::Orders);
                    assert_eq!(self.orders.insert(order, (side, price, quantity.0)), None);
                    self.set(listing, side, price, |level| level + quantity.0);
                }
                Change::Reduce { order, left } => {
                    self.take(listing, order, self.orders[&order].2 - left.0)
                }
                Change::Fill { order, quantity } => {
                    let (side, price, _) = self.orders[&order];
                    self.trades.push((side.opposite(), price, quantity));
                    self.take(listing, order, quantity.0);
                }
            }
        }
    }

    fn take(&mut self, listing: &Listing, order: u64, taken: u64) {
        let (side, price, before) = self.orders.remove(&order).unwrap();
        assert!((1..=before).contains(&taken));
        self.orders.extend((taken < before).then_some((order, (side, price, before - taken))));
        self.set(listing, side, price, |level| level - taken);
    }

    fn set(&mut self, listing: &Listing, side: Side, price: Price, after: impl Fn(u64) -> u64) {
        let levels = &mut self.levels[usize::from(side == Side::Sell)];
        let at = levels.partition_point(|it| rank(side, it.0) > rank(side, price.0));
        let before = levels.get(at).filter(|it| it.0 == price.0).map_or(0, |it| it.1);
        let quantity = after(before);
        levels.splice(
            at..at + usize::from(before > 0),
            (quantity > 0).then_some((price.0, quantity)),
        );
        assert!(price.0.is_multiple_of(listing.tick.0) && quantity.is_multiple_of(listing.lot.0));
        let best = self.levels[0].last().zip(self.levels[1].last());
        assert!(best.is_none_or(|(bid, ask)| bid.0 < ask.0), "crossed: {best:?}");
    }
}

/// Calls `each` with every update and the book after it.
pub fn follow(
    kind: Kind,
    paths: &[PathBuf],
    listings: &[Listing],
    mut each: impl FnMut(&MarketUpdate, &Book),
) -> Result<Vec<Book>> {
    let (mut books, mut time) = (vec![Book::default(); listings.len()], Stamp(0));
    for update in updates(kind, paths, listings)? {
        let update = update?;
        assert!(std::mem::replace(&mut time, update.time) <= update.time);
        books[update.listing].apply(&update, &listings[update.listing]);
        each(&update, &books[update.listing]);
    }
    Ok(books)
}
