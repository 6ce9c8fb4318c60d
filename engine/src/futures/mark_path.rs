//! The mark of a contract that has a synthetic book. It moves along with the book's price, so that a stop or a
//! liquidation meets the book where the mark reaches it (docs/internals/rules-futures.md §29).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use protocol::futures::*;
use protocol::rules::RULES_RECORDED_VOLUME;
use protocol::synthetic::SourcePoint;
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
        let trailing =
            contract.trailing.nearest_trigger(side).map(|it| self.trailing_halt(it, path.to));
        let algos = [contract.stops.nearest(rises), trailing];
        let liquidations = self.liquidation_prices(instrument).into_iter();
        let beyond = liquidations.map(|it| Price(if rises { it.0 + 1 } else { it.0 - 1 }));
        let marks = algos.into_iter().flatten().chain(beyond);
        let nearest = match rises {
            true => marks.filter(|it| mark < *it && *it <= path.to).min(),
            false => marks.filter(|it| mark > *it && *it >= path.to).max(),
        };
        nearest.map(|mark| path.price_at(mark))
    }

    /// Returns where a move to `target` halts for a trailing stop. A generated path lacks the small reversals that
    /// would trigger it earlier, so a fill at the trigger price would be too good.
    pub(crate) fn trailing_halt(&self, trigger: Price, target: Price) -> Price {
        let half = trigger.0.abs_diff(target.0) / 2;
        match target < trigger {
            _ if self.rules < RULES_RECORDED_VOLUME => trigger,
            true => Price(trigger.0 - half),
            false => Price(trigger.0 + half),
        }
    }

    pub(crate) fn move_mark(
        &mut self,
        instrument: InstrumentId,
        mark: Price,
        point: &SourcePoint,
        out: &mut EventBuffer,
    ) {
        let (contract, time) = (self.contract(instrument), point.stamp.max(self.now));
        let mut prices = ContractPricesSet { mark, ..contract.prices };
        if contract.follows_trades || self.does_index_follow(&contract.prices) {
            prices.index = mark;
        }
        // The open of a candle is published even if it equals the close before it.
        let is_new_minute = time.0 / MINUTE_NS > prices.time.0 / MINUTE_NS;
        if self.rules >= RULES_RECORDED_VOLUME && !point.is_continuous && is_new_minute {
            prices.time = time;
        }
        self.change_prices(prices, time, out);
    }

    /// An index that equals the mark moves along with it.
    pub(super) fn does_index_follow(&self, prices: &ContractPricesSet) -> bool {
        self.rules >= RULES_RECORDED_VOLUME && prices.index == prices.mark
    }
}
