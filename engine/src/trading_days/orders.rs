//! Orders that last for a day, until a date or for one auction (docs/internals/rules-trading-days.md §40).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::draft::Draft;
use alloc::vec::Vec;
use protocol::command::OrderDetails;
use protocol::event::OrderTriggered;
use protocol::trading_day::TradingDay;
use protocol::*;

/// Checks an order's details, and whether its time in force fits the order and the instrument.
pub(crate) fn check_time_in_force(draft: &Draft<'_>, market: &Market) -> CheckResult {
    let new = draft.request;
    let details = draft.details.unwrap_or(&OrderDetails::NONE);
    let is_dated = new.time_in_force == TimeInForce::Gtd;
    let details_fit = (is_dated || details.expire_date == 0)
        && (new.side == Side::Sell || details.short_sale == ShortSale::None);
    require(details_fit, RejectReason::UnsupportedCombination)?;
    if !new.time_in_force.needs_trading_days() {
        return Ok(());
    }
    let day = market.day().ok_or(RejectReason::NoTradingDays)?;
    let fits = if new.time_in_force.is_for_auction() {
        matches!(new.kind, OrderKind::Limit | OrderKind::Market)
            && new.quantity_unit == QuantityUnit::Base
            && !draft.has_options
    } else {
        !is_dated || new.kind != OrderKind::Market
    };
    require(fits && !draft.is_listed, RejectReason::UnsupportedCombination)?;
    require(!is_dated || details.expire_date >= day.date, RejectReason::InvalidExpireDate)
}

/// Checks whether the status accepts the order.
pub(crate) fn check_phase(draft: &Draft<'_>, day: &TradingDay, now: Stamp) -> CheckResult {
    let new = draft.request;
    let status = day.status();
    require(status.accepts_orders(), RejectReason::MarketClosed)?;
    let needs_continuous_trading = new.kind == OrderKind::LimitMaker
        || (!new.kind.is_contingent() && !new.time_in_force.may_rest())
        || new.quantity_unit == QuantityUnit::Quote
        || draft.is_pegged()
        || draft.is_listed;
    require(!status.is_auction() || !needs_continuous_trading, RejectReason::NotInAuction)?;
    match new.time_in_force {
        TimeInForce::AtOpening => {
            require(status == InstrumentStatus::OpeningAuction, RejectReason::NoOpeningAuction)
        }
        TimeInForce::AtClose => {
            let has_auction = day.is_in_final_auction || now < day.final_auction;
            require(has_auction, RejectReason::NoClosingAuction)
        }
        _ => Ok(()),
    }
}

impl Engine {
    /// Keeps an order outside the book until the final auction, which may be running already.
    pub(crate) fn await_close(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let order = self.orders.slab.get_mut(index);
        order.phase = Phase::AwaitingClose;
        let Order { id, instrument, .. } = *order;
        self.venue.market_mut(instrument).awaiting_close.insert(id, index);
        self.join_final_auction(instrument, out);
    }

    /// Adds the waiting orders to the final auction, if that accepts orders now.
    pub(super) fn join_final_auction(&mut self, instrument: InstrumentId, out: &mut EventBuffer) {
        let day = self.day_of(instrument);
        if !day.is_in_final_auction || day.status() != InstrumentStatus::ClosingAuction {
            return;
        }
        for (order, index) in core::mem::take(&mut self.venue.market_mut(instrument).awaiting_close)
        {
            let account = self.orders.get(index).account;
            let execution = self.venue.market_mut(instrument).next_execution();
            self.orders.slab.get_mut(index).phase = Phase::Running;
            self.orders.start_working(index);
            out.emit(OrderTriggered { order, account, instrument, execution });
            self.join_auction(index);
        }
    }

    /// Expires the orders whose auction is over.
    pub(super) fn expire_auction_orders(
        &mut self,
        instrument: InstrumentId,
        out: &mut EventBuffer,
    ) {
        let day = self.day_of(instrument);
        self.expire_orders(instrument, out, |engine, index| {
            let has_joined = engine.orders.get(index).phase != Phase::AwaitingClose;
            let is_over = match engine.orders.cold(index).time_in_force {
                TimeInForce::AtOpening => day.phase != InstrumentStatus::OpeningAuction,
                TimeInForce::AtClose => has_joined && !day.is_in_final_auction,
                _ => false,
            };
            is_over.then_some(CloseReason::EndOfAuction)
        });
    }

    pub(super) fn expire_day_orders(
        &mut self,
        instrument: InstrumentId,
        next_date: u32,
        out: &mut EventBuffer,
    ) {
        self.expire_orders(instrument, out, |engine, index| {
            match engine.orders.cold(index).time_in_force {
                TimeInForce::Gtd if engine.expire_date(index) >= next_date => None,
                // A halt has left this market order without its auction.
                TimeInForce::Gtc if engine.orders.get(index).phase == Phase::Collected => {
                    Some(CloseReason::EndOfDay)
                }
                other => expiry_reason(other),
            }
        });
    }

    pub(super) fn expire_orders_that_need_days(
        &mut self,
        instrument: InstrumentId,
        out: &mut EventBuffer,
    ) {
        self.expire_orders(instrument, out, |engine, index| {
            expiry_reason(engine.orders.cold(index).time_in_force)
        });
    }

    /// Expires the orders that the day's date or its price limits exclude. A bid above the highest price could
    /// never trade, and would block all sellers.
    pub(super) fn expire_excluded_orders(
        &mut self,
        instrument: InstrumentId,
        out: &mut EventBuffer,
    ) {
        let date = self.day_of(instrument).date;
        let range = self.venue.market_mut(instrument).rules.daily_range;
        self.expire_orders(instrument, out, |engine, index| {
            let is_dated = engine.orders.cold(index).time_in_force == TimeInForce::Gtd;
            if is_dated && engine.expire_date(index) < date {
                return Some(CloseReason::GoodTillDate);
            }
            let Order { kind, side, price, .. } = *engine.orders.get(index);
            let is_beyond = match side {
                Side::Buy => price > range.highest,
                Side::Sell => price < range.lowest && !price.is_zero(),
            };
            let is_excluded = is_beyond && kind.is_limit() && !engine.is_mirrored(index);
            is_excluded.then_some(CloseReason::PriceRange)
        });
    }

    fn expire_date(&self, index: OrderIndex) -> u32 {
        self.orders.details(index).map_or(0, |details| details.expire_date)
    }

    /// Expires each order of the instrument for which there is a reason, by id.
    fn expire_orders(
        &mut self,
        instrument: InstrumentId,
        out: &mut EventBuffer,
        reason_of: impl Fn(&Engine, OrderIndex) -> Option<CloseReason>,
    ) {
        let mut expiring = Vec::new();
        for index in self.orders.of_instrument(instrument) {
            if let Some(reason) = reason_of(self, index) {
                expiring.push((self.orders.get(index).id, reason));
            }
        }
        expiring.sort_unstable();
        for (order, reason) in expiring {
            // It may have closed with another order of its list.
            if let Some(index) = self.orders.find(order) {
                self.expire(index, reason, out);
            }
        }
    }
}

const fn expiry_reason(time_in_force: TimeInForce) -> Option<CloseReason> {
    match time_in_force {
        TimeInForce::Gtc | TimeInForce::Ioc | TimeInForce::Fok => None,
        TimeInForce::Day => Some(CloseReason::EndOfDay),
        TimeInForce::Gtd => Some(CloseReason::GoodTillDate),
        TimeInForce::AtOpening | TimeInForce::AtClose => Some(CloseReason::EndOfAuction),
    }
}
