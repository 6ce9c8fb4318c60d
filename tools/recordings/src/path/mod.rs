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
use protocol::hash::hash_bytes;
use protocol::random::Random;
use protocol::{Price, Side, Stamp};

pub(crate) use depth::with_depth;
pub(crate) use expanded::Expanded;
use library::Library;
use related::RelatedPaths;
use statistics::Statistics;
pub(crate) use trades::{TRADES_MAX, split, step_time, step_time_in};
use volume::RecentVolumes;
pub use walk::STEPS;
use walk::Walk;

/// Converts the candles of any number of listings, each in time order.
pub(crate) struct CandlePaths {
    seed: u64,
    related: Option<RelatedPaths>,
    symbols: HashMap<usize, SymbolPaths>,
}

/// What the paths of one listing depend on. Listings share none of it, so a further symbol changes only the paths of
/// those that move with it.
#[derive(Default)]
struct SymbolPaths {
    library: Option<Library>,
    statistics: Statistics,
    volumes: RecentVolumes,
    /// The price and the taker's side of the last trade.
    last_trade: Option<(Price, Side)>,
}

/// Whether a candle that opens at this time is still open at `from`, or begins later. Some files give the next
/// candle's open as the close time.
pub(crate) fn reaches(candle: &Candle, open: Stamp, from: Stamp) -> bool {
    open >= from || candle.until > from
}

/// Random numbers for one purpose that depend only on the seed, the symbol and the time.
pub(crate) fn random_for(seed: u64, purpose: u64, listing: &Listing, time: Stamp) -> Random {
    let names = [listing.base.as_str(), listing.quote.as_str()];
    let of_symbol = names.iter().fold(seed, |hash, name| hash_bytes(name.as_bytes(), hash));
    Random::lane(Random::lane(of_symbol, purpose).number(), time.0)
}

impl CandlePaths {
    pub(crate) fn new(seed: u64) -> CandlePaths {
        CandlePaths { seed, related: None, symbols: HashMap::new() }
    }

    /// Forgets the earlier candles of a listing.
    pub(crate) fn restart(&mut self, listing: usize) {
        self.symbols.remove(&listing);
        self.related.iter_mut().for_each(|related| related.restart(listing));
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
            let ticks = fit::Ticks::of(candle, listings[index].tick_at(time));
            let estimate =
                self.symbols.entry(index).or_default().statistics.add(ticks.prices_shape());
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
            let symbol = self.symbols.entry(index).or_default();
            // The volumes of a file have no effect on its paths.
            let mut path_random = random_for(self.seed, 0, &listings[index], time);
            let mut trades_random = random_for(self.seed, 4, &listings[index], time);
            let library =
                Library::for_roughness(&mut symbol.library, self.seed, estimate.roughness);
            // A related candle uses up a walk too, so that the later ones do not depend on it.
            let walk = library.pick(ticks.shape(), &estimate, &mut path_random);
            let prices = related
                .next()
                .flatten()
                .unwrap_or_else(|| ticks.fit(&Walk::new(walk, estimate.roughness)));
            let first = || (prices[0], trades_random.pick(Side::ALL));
            let mut trades = trades::place(&prices, symbol.last_trade.get_or_insert_with(first));
            let volume_left =
                symbol.volumes.share(candle, listings[index].lot, &mut trades, &mut trades_random);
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
