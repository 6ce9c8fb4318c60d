//! Generated stocks: their source obeys the price limits, and trades in auctions
//! (docs/internals/rules-trading-days.md §43).

use super::commands::MirrorUpdater;
use crate::matching::auction::Clearing;
use crate::matching::market::Market;
use crate::matching::reference::{DailyRange, is_outside};
use protocol::synthetic::SourcePoint;
use protocol::*;

impl Market {
    pub(crate) fn is_generated_stock(&self) -> bool {
        self.day().is_some() && self.price_model.is_some() && self.synthetic().is_some()
    }

    /// What the traders of the source buy from each other in the running auction.
    pub(crate) fn paired_volume(&self) -> Quantity {
        let mirror = self.mirror.as_ref().filter(|_| self.is_generated_stock());
        mirror.and_then(|mirror| mirror.fillable).unwrap_or_default()
    }

    /// Adds that volume to the result of the orders.
    pub(crate) fn with_paired_volume(&self, of_orders: Option<Clearing>) -> Option<Clearing> {
        let paired = Amount::from(self.paired_volume());
        if paired.is_zero() {
            return of_orders;
        }
        let DailyRange { lowest, highest } = self.rules.daily_range;
        let lowest = self.book.best(Side::Buy).map_or(lowest, |bid| bid.max(lowest));
        let highest = self.book.best(Side::Sell).map_or(highest, |ask| ask.min(highest));
        let price = self.synthetic()?.price.max(lowest).min(highest);
        let mut all =
            of_orders.unwrap_or(Clearing { price, demand: Amount::ZERO, supply: Amount::ZERO });
        all.demand += paired;
        all.supply += paired;
        Some(all)
    }
}

impl MirrorUpdater<'_> {
    /// Returns the point as it counts within the daily price limit.
    pub(super) fn within_daily_limit(&self, point: &SourcePoint) -> SourcePoint {
        let DailyRange { lowest, highest } = self.market().rules.daily_range;
        if point.price > highest {
            SourcePoint { price: highest, taker: Side::Sell, ..*point }
        } else if point.price < lowest {
            SourcePoint { price: lowest, taker: Side::Buy, ..*point }
        } else {
            *point
        }
    }

    /// Returns the middle of the volatility band, if this point would trade outside of that band.
    pub(super) fn breached_band(&self, point: &SourcePoint) -> Option<Price> {
        let market = self.market();
        let middle = market.band_middle(self.engine.now)?;
        let is_breached = is_outside(point.price, middle, market.trading_rules.volatility_band);
        (is_breached && point.is_trade && self.may_trade()).then_some(middle)
    }

    /// The paired volume of the auction after this trade.
    pub(super) fn paired_with(&self, trade: &SourcePoint) -> Quantity {
        let paired = self.market().paired_volume();
        let sum = Quantity(paired.0 + trade.quantity.0);
        if sum.is_valid() { sum } else { paired }
    }
}
