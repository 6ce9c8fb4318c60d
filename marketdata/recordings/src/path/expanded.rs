//! The updates of a part of a recording, prepared for books that the engine computes: candles are replaced by
//! their trades, and the depth of the book follows the recent volume.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::iter::Peekable;

use anyhow::Result;
use feed::update::{Candle, Change, Detail, Listing, MarketUpdate};
use protocol::{MILLISECOND_NS, Price, Quantity, SCALE, Stamp};

use super::CandlePaths;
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

pub(crate) struct Expanded {
    recorded: Peekable<std::iter::Fuse<UpdateIterator>>,
    listings: Vec<Listing>,
    states: Vec<ListingState>,
    paths: CandlePaths,
    /// The time of the first queued update of each listing that has one.
    due: BinaryHeap<Reverse<(Stamp, usize)>>,
}

#[derive(Default)]
struct ListingState {
    /// The updates that are not due yet.
    queued: VecDeque<MarketUpdate>,
    volume: Average,
    /// `None` before the first update.
    depth: Option<Quantity>,
    price: Price,
}

impl Expanded {
    pub(crate) fn new(recorded: UpdateIterator, listings: &[Listing], seed: u64) -> Expanded {
        Expanded {
            recorded: recorded.fuse().peekable(),
            listings: listings.to_vec(),
            states: listings.iter().map(|_| ListingState::default()).collect(),
            paths: CandlePaths::new(seed),
            due: BinaryHeap::new(),
        }
    }

    fn expand(&mut self, mut update: MarketUpdate) {
        let (index, time) = (update.listing, update.time);
        let (listing, state) = (&self.listings[index], &mut self.states[index]);
        let was_empty = state.queued.is_empty();
        let is_candle = |change: &mut Change| matches!(change, Change::Candle(_));
        let candles: Vec<_> = update.changes.extract_if(.., is_candle).collect();
        state.add_trades(update);
        for change in candles {
            if let Change::Candle(candle) = change {
                let updates = self.paths.expand((index, listing), time, &candle);
                state.add_candle(updates, time, &candle);
            }
        }
        self.due
            .extend(state.queued.front().filter(|_| was_empty).map(|it| Reverse((it.time, index))));
    }

    fn pop_queued(&mut self) -> Option<MarketUpdate> {
        let Reverse((_, index)) = self.due.pop()?;
        let queued = &mut self.states[index].queued;
        let update = queued.pop_front();
        self.due.extend(queued.front().map(|it| Reverse((it.time, index))));
        update
    }
}

impl ListingState {
    fn add_trades(&mut self, mut update: MarketUpdate) {
        for change in &update.changes {
            if let Change::Trade { price, quantity, .. } = *change {
                self.volume.add(u128::from(quantity.0) * DEPTH_TRADES, TRADES);
                self.price = price;
            }
        }
        if !update.changes.is_empty() {
            self.set_depth(&mut update);
            self.queued.push_back(update);
        }
    }

    /// The depth comes from the earlier candles, so that it does not tell this one's volume.
    fn add_candle(&mut self, mut updates: Vec<MarketUpdate>, time: Stamp, candle: &Candle) {
        let length_ms = candle.until.0.saturating_sub(time.0) / MILLISECOND_NS + 1;
        let volume = u128::from(candle.volume.0) * DEPTH_MS / u128::from(length_ms);
        let volume = volume.max((!candle.volume.is_zero()).into());
        if self.depth.is_none() {
            self.volume.add(volume, CANDLES);
        }
        // A candle without trades needs no updates but the last, which keeps the market open until it closes.
        let is_idle = candle.volume.is_zero() && candle.prices.iter().all(|it| *it == self.price);
        if is_idle {
            updates.drain(..updates.len() - 1);
            updates[0].changes = vec![Change::Waypoint { price: self.price }];
        }
        self.price = candle.prices[3];
        self.set_depth(&mut updates[0]);
        self.volume.add(volume, CANDLES);
        self.queued.extend(updates);
    }

    /// Adds the depth to an update if it has changed by more than an eighth.
    fn set_depth(&mut self, update: &mut MarketUpdate) {
        let depth = match self.volume.mean {
            0 if self.depth.is_some() => return,
            0 => DEPTH_VALUE * u128::from(SCALE).pow(2) / u128::from(self.price.0.max(1)),
            mean => mean,
        };
        let depth = u64::try_from(depth).unwrap_or(u64::MAX).clamp(1, Quantity::MAX.0);
        if self.depth.is_some_and(|it| it.0.abs_diff(depth) <= it.0 / 8) {
            return;
        }
        let last_place = 10u64.pow(depth.ilog10().saturating_sub(1));
        let quantity = Quantity(depth / last_place * last_place);
        update.changes.insert(0, Change::Depth { quantity });
        if self.depth.replace(quantity).is_none() {
            update.changes.insert(0, Change::Snapshot);
        }
    }
}

impl Iterator for Expanded {
    type Item = Result<MarketUpdate>;

    fn next(&mut self) -> Option<Result<MarketUpdate>> {
        loop {
            // The rest of a valid candle is played before an error.
            let recorded = self.recorded.peek().and_then(|it| it.as_ref().ok());
            let next = recorded.map_or(Stamp::NEVER, |update| update.time);
            if self.due.peek().is_some_and(|Reverse((time, _))| *time <= next) {
                return self.pop_queued().map(Ok);
            }
            match self.recorded.next()? {
                Ok(update) if update.is_of_contract() => return Some(Ok(update)),
                Ok(update) if self.listings[update.listing].detail == Detail::Trades => {
                    self.expand(update)
                }
                other => return Some(other),
            }
        }
    }
}
