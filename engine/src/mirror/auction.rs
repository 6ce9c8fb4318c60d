//! The part that a synthetic book takes in an auction (docs/internals/rules-venue.md §37).
//!
//! Its levels count in the indication as they are. For the uncross, those that reach the price become orders of the
//! mirror, as they do for a taker.

use super::commands::MirrorUpdater;
use super::mirrored::SourceKey;
use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::auction::auction_levels;
use crate::matching::book::crosses;
use alloc::vec::Vec;
use protocol::synthetic::SyntheticBook;
use protocol::*;

impl Engine {
    /// Turns the levels that reach this price into orders. Returns false if the mirror could not place all of them.
    pub(crate) fn place_synthetic_levels(
        &mut self,
        instrument: InstrumentId,
        book: &SyntheticBook,
        auction_price: Price,
        makers: &mut Vec<OrderId>,
        out: &mut EventBuffer,
    ) -> bool {
        let mut mirror = MirrorUpdater { engine: self, instrument, out };
        for &side in Side::ALL {
            let levels = auction_levels(book, side);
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
