//! Paths for the candles of related symbols, which move together.
//!
//! `relations` expresses each symbol's returns by those of other symbols and a residual. `search` draws paths
//! from that model which nearly have the recorded highs and lows, and `exact` makes them fit. All of this is
//! statistics on logarithmic returns. The four prices of a candle never pass through a float.
//!
//! Separate walks would drift apart and meet again at the close, which a pairs bot could trade. A symbol follows up
//! to 8 of the 200 symbols before it; one without a relation stays apart. `triangles` have exact factors and no
//! residual. The search tries more candidates for larger candles.
#![expect(clippy::float_arithmetic, reason = "statistics, with the same result on every machine")]

mod exact;
mod regression;
mod relations;
mod returns;
mod search;
mod triangles;

use feed::update::Listing;
use protocol::random::Random;
use protocol::{Price, Stamp};

use super::fit::Ticks;
use super::statistics::Estimate;
use super::walk::POINTS;
use relations::Relations;
use returns::CandleReturns;
use search::Search;

pub(super) struct RelatedPaths {
    relations: Relations,
    seed: u64,
    /// `None` until it is needed after a restart.
    search: Option<Search>,
}

impl RelatedPaths {
    pub(super) fn new(listings: &[Listing], seed: u64) -> RelatedPaths {
        RelatedPaths { relations: Relations::new(listings), seed, search: None }
    }

    /// Forgets the earlier candles of a listing.
    pub(super) fn restart(&mut self, listing: usize) {
        if self.relations.forget(listing) {
            self.search = None;
        }
    }

    /// Takes the candles of one period with their listings. Returns a path for each that is related to another.
    pub(super) fn generate(
        &mut self,
        time: Stamp,
        candles: &[(usize, Ticks, Estimate)],
    ) -> Vec<Option<[Price; POINTS]>> {
        let returns = candles.iter().map(|it| (it.0, CandleReturns::of(&it.1, &it.2)));
        let models = self.relations.add(time, &Vec::from_iter(returns));
        let search = self.search.get_or_insert_with(|| Search::new(Random::lane(self.seed, 2)));
        let mut paths = search.paths(&models);
        exact::fit(&models, &mut paths);
        let mut prices = vec![None; candles.len()];
        for (model, path) in models.iter().zip(&paths) {
            prices[model.position] = Some(returns::prices(path, &candles[model.position].1));
        }
        prices
    }
}
