//! The price path inside candles, generated from a seed (docs/internals/recordings.md).
//!
//! The path must not tell how its candle ends. So it is a random walk that happens to have nearly the candle's
//! shape (`walk`, `library`), at the volatility of the recent candles (`statistics`), stretched to fit exactly
//! (`fit`). `trades` converts it to market updates, and `expanded` merges those with the rest of a recording.

mod expanded;
mod fit;
mod library;
mod statistics;
mod trades;
mod walk;

use std::collections::HashMap;

use feed::update::{Candle, Listing, MarketUpdate};
use protocol::Stamp;
use protocol::random::Random;

pub(crate) use expanded::Expanded;
use library::Libraries;
use statistics::Statistics;
pub(crate) use trades::TRADES_MAX;
pub(crate) use walk::STEPS;
use walk::Walk;

/// Converts the candles of any number of listings, each in time order.
pub(crate) struct CandlePaths {
    random: Random,
    libraries: Libraries,
    statistics: HashMap<usize, Statistics>,
}

impl CandlePaths {
    pub(crate) fn new(seed: u64) -> CandlePaths {
        let (random, libraries) = (Random::lane(seed, 0), Libraries::new(seed));
        CandlePaths { random, libraries, statistics: HashMap::new() }
    }

    /// Returns the updates of a candle that opens at `time`. Their trades add up to exactly that candle.
    pub(crate) fn expand(
        &mut self,
        (index, listing): (usize, &Listing),
        time: Stamp,
        candle: &Candle,
    ) -> Vec<MarketUpdate> {
        let ticks = fit::Ticks::of(candle, listing.tick);
        let statistics = self.statistics.entry(index).or_default();
        let estimate = statistics.add(ticks.shape());
        let seed = self.libraries.pick(ticks.shape(), &estimate, &mut self.random);
        let prices = ticks.fit(&Walk::new(seed, estimate.roughness));
        trades::updates(&prices, (index, listing), (time, candle), &mut self.random)
    }
}

#[cfg(test)]
mod tests;
