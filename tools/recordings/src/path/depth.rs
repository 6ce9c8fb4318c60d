//! The depth of the books that the engine computes, which follows the recent volume.

use feed::update::{Change, Detail, Listing, MarketUpdate};
use protocol::synthetic::BookShape;
use protocol::{MILLISECOND_NS, Price, Quantity, SCALE, Stamp};

use super::statistics::Average;
use crate::part::UpdateIterator;

/// With candles, the best level has the volume of this time.
const DEPTH_MS: u128 = 3_000;
/// With trades, it has this many mean trades.
const DEPTH_TRADES: u128 = 10;
/// Without any volume, it is worth this much of the quote asset.
const DEPTH_VALUE: u128 = 100_000;
/// The number of candles, and of trades, over which the volume is averaged.
const CANDLES: u128 = 32;
const TRADES: u128 = 256;

struct BookDepth {
    listing: Listing,
    shape: BookShape,
    /// The earlier volume is forgotten at this time. `NEVER` once that has happened.
    played_from: Stamp,
    has_snapshot: bool,
    volume: Average,
    /// `None` before the first update, and before the first that is played.
    depth: Option<Quantity>,
    price: Price,
}

/// Adds the depth to the updates of the listings that have only trades or candles.
pub(crate) fn with_depth(
    updates: UpdateIterator,
    listings: impl Iterator<Item = Listing>,
    shape: BookShape,
    played_from: Stamp,
) -> UpdateIterator {
    let mut books = Vec::from_iter(listings.map(|listing| {
        (listing.detail == Detail::Trades).then(|| BookDepth {
            listing,
            shape,
            played_from,
            has_snapshot: false,
            volume: Average::default(),
            depth: None,
            price: Price::ZERO,
        })
    }));
    Box::new(updates.map(move |update| {
        let mut update = update?;
        if let Some(book) = books[update.listing].as_mut().filter(|_| !update.is_of_contract()) {
            book.follow(&mut update);
        }
        Ok(update)
    }))
}

impl BookDepth {
    fn follow(&mut self, update: &mut MarketUpdate) {
        let is_played = match update.changes.last() {
            Some(Change::Candle(candle)) => super::reaches(candle, update.time, self.played_from),
            _ => update.time >= self.played_from,
        };
        if is_played {
            self.played_from = Stamp::NEVER;
            self.volume = Average::default();
            self.depth = None;
        }
        let mut of_candle = None;
        for change in &update.changes {
            match change {
                Change::Trade { price, quantity, .. } => {
                    self.volume.add(u128::from(quantity.0) * DEPTH_TRADES, TRADES);
                    self.price = *price;
                }
                Change::Candle(candle) => {
                    let length_ms =
                        candle.until.0.saturating_sub(update.time.0) / MILLISECOND_NS + 1;
                    let volume = candle.volume.0.unsigned_abs() * DEPTH_MS / u128::from(length_ms);
                    of_candle = Some(volume.max((!candle.volume.is_zero()).into()));
                    self.price = candle.prices[0];
                }
                _ => {}
            }
        }
        // The depth comes from the earlier candles if there are any, so that it does not tell this one's volume.
        if let Some(volume) = of_candle.filter(|_| self.depth.is_none()) {
            self.volume.add(volume, CANDLES);
        }
        self.set_depth(update);
        of_candle.into_iter().for_each(|volume| self.volume.add(volume, CANDLES));
    }

    /// Adds the depth to an update if it has changed by more than an eighth.
    fn set_depth(&mut self, update: &mut MarketUpdate) {
        let depth = match self.volume.mean {
            0 if self.depth.is_some() => return,
            0 => DEPTH_VALUE * u128::from(SCALE).pow(2) / u128::from(self.price.0.max(1)),
            mean => mean,
        };
        let depth = self.shape.depth_for_tick(depth, self.price, self.listing.tick_at(update.time));
        let depth = u64::try_from(depth).unwrap_or(u64::MAX).clamp(1, Quantity::MAX.0);
        if self.depth.is_some_and(|it| it.0.abs_diff(depth) <= it.0 / 8) {
            return;
        }
        let last_place = 10u64.pow(depth.ilog10().saturating_sub(1));
        let quantity = Quantity(depth / last_place * last_place);
        update.changes.insert(0, Change::Depth { quantity });
        self.depth = Some(quantity);
        if !std::mem::replace(&mut self.has_snapshot, true) {
            update.changes.insert(0, Change::Snapshot);
        }
    }
}
