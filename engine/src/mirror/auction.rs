//! The part that a synthetic book takes in an auction (docs/internals/rules-venue.md §37).
//!
//! Its levels count in the indication as they are. For the uncross, those that reach the price become orders of the
//! mirror, as they do for a taker.

use super::commands::MirrorUpdater;
use super::mirrored::SourceKey;
use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::auction::{Interest, SourceLevels};
use crate::matching::book::crosses;
use alloc::vec::Vec;
use protocol::*;

impl Engine {
    /// The orders of the running auction, and the levels that the source adds to them.
    pub(crate) fn auction_interest(&self, instrument: InstrumentId) -> (Interest, SourceLevels) {
        let market = self.venue.market(instrument).expect("the instrument exists");
        let mut interest = market.interest(&self.orders);
        if self.has_stock_auctions(market) {
            interest.market_bids.iter_mut().for_each(|(upper, _)| *upper = Price::MAX);
        }
        let source = if self.is_recorded_stock(market) {
            market.recorded_levels(&mut interest)
        } else {
            SourceLevels::of_book(&self.synthetic_book_in_auction(instrument).unwrap_or_default())
        };
        (interest, source)
    }

    /// Turns the levels that reach this price into orders. Returns false if the mirror could not place all of them.
    pub(crate) fn place_synthetic_levels(
        &mut self,
        instrument: InstrumentId,
        source: &SourceLevels,
        auction_price: Price,
        makers: &mut Vec<OrderId>,
        out: &mut EventBuffer,
    ) -> bool {
        let mut mirror = MirrorUpdater { engine: self, instrument, out };
        for &side in Side::ALL {
            let levels = source.of_side(side);
            for (price, quantity) in levels.filter(|level| crosses(side, level.0, auction_price)) {
                let key = SourceKey { side, price, order: 0 };
                let Some(index) = mirror.accept(key, quantity, TimeInForce::Gtc) else {
                    return false;
                };
                mirror.engine.rest(index);
                makers.push(mirror.engine.orders.get(index).id);
            }
        }
        true
    }
}
