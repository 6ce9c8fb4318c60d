//! The mark of a contract that has a synthetic book. It moves along with the book's price, so that a stop or a
//! liquidation meets the book where the mark reaches it (docs/internals/rules-futures.md §29).

use crate::engine::Engine;
use crate::sink::EventSink;
use protocol::futures::*;
use protocol::*;

/// The move of the mark while the book moves to one point.
#[derive(Debug, Clone, Copy)]
pub(crate) struct MarkPath {
    from: Price,
    pub(crate) to: Price,
    /// The mark less the book's price, at that point.
    offset: i128,
}

impl MarkPath {
    /// The mark while the book is at this price.
    pub(crate) fn mark_at(&self, price: Price) -> Price {
        let [low, high] =
            [self.from.min(self.to), self.from.max(self.to)].map(|it| i128::from(it.0));
        Price((i128::from(price.0) + self.offset).clamp(low, high) as u64)
    }

    fn price_at(&self, mark: Price) -> Price {
        Price((i128::from(mark.0) - self.offset).clamp(1, Price::MAX.0.into()) as u64)
    }
}

impl Engine {
    /// Returns how the mark moves while the book moves to this price; `None` if it stays.
    pub(crate) fn take_mark_path(
        &mut self,
        instrument: InstrumentId,
        price: Price,
    ) -> Option<MarkPath> {
        let contract = self.venue.market_mut(instrument).contract.as_mut()?;
        let target = core::mem::take(&mut contract.mark_target);
        let to = if contract.follows_trades { price.min(CONTRACT_PRICE_MAX) } else { target };
        let from = if contract.prices.mark.is_zero() { to } else { contract.prices.mark };
        let offset = i128::from(to.0) - i128::from(price.0);
        (!to.is_zero() && !contract.prices.is_pinned).then_some(MarkPath { from, to, offset })
    }

    /// Returns the book's price at which the mark next triggers an algo order or a liquidation, on its way up or down.
    pub(crate) fn next_mark_halt(
        &self,
        instrument: InstrumentId,
        path: &MarkPath,
        rises: bool,
    ) -> Option<Price> {
        let contract = self.contract(instrument);
        let mark = contract.prices.mark;
        let side = if rises { Side::Buy } else { Side::Sell };
        let algos = [contract.stops.nearest(rises), contract.trailing.nearest_trigger(side)];
        let liquidations = self.liquidation_prices(instrument).into_iter();
        let beyond = liquidations.map(|it| Price(if rises { it.0 + 1 } else { it.0 - 1 }));
        let marks = algos.into_iter().flatten().chain(beyond);
        let nearest = match rises {
            true => marks.filter(|it| mark < *it && *it <= path.to).min(),
            false => marks.filter(|it| mark > *it && *it >= path.to).max(),
        };
        nearest.map(|mark| path.price_at(mark))
    }

    pub(crate) fn move_mark(
        &mut self,
        instrument: InstrumentId,
        mark: Price,
        time: Stamp,
        out: &mut impl EventSink,
    ) {
        let contract = self.contract(instrument);
        let index = if contract.follows_trades { mark } else { contract.prices.index };
        let prices = ContractPricesSet { index, mark, ..contract.prices };
        self.change_prices(prices, time.max(self.now), out);
    }
}
