//! The price path inside candles, generated from a seed (docs/internals/recordings.md).
//!
//! The path must not tell how its candle ends. So it is a random walk that happens to have nearly the candle's
//! shape (`walk`, `library`), at the volatility of the recent candles (`statistics`), stretched to fit exactly
//! (`fit`). The candles of `related` symbols get their paths together. `trades` converts a path to market
//! updates, with quantities from `volume`, and `expanded` merges those with the rest of a recording. `depth` adds
//! the depth of the book.
//!
//! Candles of few trades have shorter wicks than a fine random walk, so their walks have fewer moves too. The
//! library has 14,400 walks. A candle takes an unused one, and new walks replace the used ones.

mod depth;
mod expanded;
mod fit;
mod library;
mod related;
mod statistics;
mod trades;
mod volume;
mod walk;

use std::collections::{BTreeSet, HashMap};

use feed::update::{Candle, Listing, MarketUpdate};
use protocol::random::Random;
use protocol::{Price, Side, Stamp};

pub(crate) use depth::with_depth;
pub(crate) use expanded::Expanded;
use library::Libraries;
use related::RelatedPaths;
use statistics::Statistics;
pub use trades::step_time;
pub(crate) use trades::{TRADES_MAX, split};
use volume::RecentVolumes;
pub use walk::STEPS;
use walk::Walk;

/// Converts the candles of any number of listings, each in time order.
pub(crate) struct CandlePaths {
    seed: u64,
    /// For the prices, and for the trades. The volumes of a file have no effect on its paths.
    random: Random,
    trades_random: Random,
    libraries: Libraries,
    related: Option<RelatedPaths>,
    statistics: HashMap<usize, Statistics>,
    volumes: HashMap<usize, RecentVolumes>,
    /// The price and the taker's side of each listing's last trade.
    last_trades: HashMap<usize, (Price, Side)>,
}

impl CandlePaths {
    pub(crate) fn new(seed: u64) -> CandlePaths {
        let (random, libraries) = (Random::lane(seed, 0), Libraries::new(seed));
        let (related, statistics, volumes) = Default::default();
        CandlePaths {
            seed,
            random,
            trades_random: Random::lane(seed, 4),
            libraries,
            related,
            statistics,
            volumes,
            last_trades: HashMap::new(),
        }
    }

    /// Takes the candles of one period that opens at `time`, each with the index of its listing. Returns the
    /// updates of each, whose trades add up to exactly that candle.
    pub(crate) fn expand(
        &mut self,
        listings: &[Listing],
        time: Stamp,
        candles: &[(usize, Candle)],
    ) -> Vec<Vec<MarketUpdate>> {
        let measured = Vec::from_iter(candles.iter().map(|&(index, ref candle)| {
            let ticks = fit::Ticks::of(candle, listings[index].tick);
            let estimate = self.statistics.entry(index).or_default().add(ticks.shape());
            (index, ticks, estimate)
        }));
        let mut related = Vec::new();
        // Files that overlap have a listing twice, just before that ends the replay.
        if candles.len() > 1
            && BTreeSet::from_iter(candles.iter().map(|it| it.0)).len() == candles.len()
        {
            let paths = self.related.get_or_insert_with(|| RelatedPaths::new(listings, self.seed));
            related = paths.generate(time, &measured);
        }
        let (mut related, mut all) = (related.into_iter(), Vec::new());
        for ((index, ticks, estimate), (_, candle)) in measured.into_iter().zip(candles) {
            let prices = related.next().flatten().unwrap_or_else(|| {
                let seed = self.libraries.pick(ticks.shape(), &estimate, &mut self.random);
                ticks.fit(&Walk::new(seed, estimate.roughness))
            });
            let first = || (prices[0], self.trades_random.pick(Side::ALL));
            let mut trades =
                trades::place(&prices, self.last_trades.entry(index).or_insert_with(first));
            let volumes = self.volumes.entry(index).or_default();
            let volume_left =
                volumes.share(candle, listings[index].lot, &mut trades, &mut self.trades_random);
            all.push(trades::updates(
                (index, listings[index].lot),
                &prices,
                (trades, volume_left),
                (time, candle.until),
            ));
        }
        all
    }
}

#[cfg(test)]
mod tests;
