//! The daily price limit, and the close from which it is measured (docs/internals/rules-trading-days.md §41, and
//! rules-stocks.md §46).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::average::Average;
use crate::matching::reference::{Buckets, times};
use protocol::trading_day::{SetLastClose, TradingDay};
use protocol::*;

impl Engine {
    /// Makes `day` the current one, with the limits around its previous close. Expires the orders that it excludes.
    pub(super) fn apply_price_limits(
        &mut self,
        instrument: InstrumentId,
        day: TradingDay,
        out: &mut EventBuffer,
    ) {
        let market = self.venue.market_mut(instrument);
        market.publish_day(with_price_limits(day, market.rules.price.unit()), out);
        self.expire_excluded_orders(instrument, out);
    }

    /// Fits the limits to a new tick size, and before the first trade to a new reference price.
    pub(crate) fn follow_definition(
        &mut self,
        instrument: InstrumentId,
        reference_before: Price,
        out: &mut EventBuffer,
    ) {
        let market = self.venue.market_mut(instrument);
        let Some(mut day) = market.day().copied() else { return };
        let reference = market.definition().reference_price;
        if market.last_trade.is_none() && reference != reference_before {
            day.previous.close = reference;
        }
        self.apply_price_limits(instrument, day, out);
    }

    pub(crate) fn set_last_close(
        &mut self,
        set: &SetLastClose,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let instrument = self.instrument_with_days(&set.symbol)?;
        require(!set.price.is_zero() && set.price.is_valid(), RejectReason::InvalidPrice)?;
        let mut day = self.day_of(instrument);
        require(day.previous.close != set.price, RejectReason::NoChange)?;
        day.previous.close = set.price;
        if day.open.is_zero() {
            // Price bands around the old prices would reject every price that the new limit allows.
            let market = self.venue.market_mut(instrument);
            market.last_trade = Some(set.price);
            market.average = Average::default();
            market.buckets = Buckets::default();
        }
        self.apply_price_limits(instrument, day, out);
        Ok(())
    }
}

fn with_price_limits(day: TradingDay, tick: u64) -> TradingDay {
    let close = day.previous.close;
    if day.price_limit == 0 || close.is_zero() {
        return TradingDay { lowest_price: Price::ZERO, highest_price: Price::ZERO, ..day };
    }
    // Without a whole tick, the price of a penny stock could never move.
    let width = (times(close, day.price_limit.into()).0 / tick).max(1) * tick;
    TradingDay {
        lowest_price: Price(close.0.saturating_sub(width).max(tick)).min(close),
        highest_price: Price(close.0.saturating_add(width)).min(Price::MAX),
        ..day
    }
}
