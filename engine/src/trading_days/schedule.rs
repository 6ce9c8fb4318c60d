//! The beginning and the end of an instrument's trading days (docs/internals/rules-trading-days.md §38).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::market::Market;
use crate::order_manager::risk::DailyVolume;
use alloc::vec::Vec;
use protocol::calendar::{ScheduledDay, TradingCalendar, TradingCalendarSet};
use protocol::instrument::Symbol;
use protocol::trading_day::*;
use protocol::*;

/// Limits the events of the first tick after a long downtime.
const MISSED_DAYS_MAX: u64 = 31;

impl Engine {
    pub(crate) fn set_trading_days(
        &mut self,
        set: &SetTradingDays,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let SetTradingDays { plain, price_limit } = *set;
        let calendar = plain.calendar;
        let instrument = self.spot_instrument_of(&plain.symbol)?;
        let is_valid = self.is_valid_calendar(&calendar)
            && calendar.has_day_ends()
            && price_limit <= PRICE_LIMIT_MAX;
        require(is_valid, RejectReason::InvalidDefinition)?;
        let market = self.venue.market_mut(instrument);
        let current = market.day().copied();
        let has_limit = current.is_some_and(|day| day.price_limit == price_limit);
        require(!has_limit || *market.calendar() != calendar, RejectReason::NoChange)?;
        self.store_calendar(instrument, &calendar);
        out.emit(TradingCalendarSet { instrument, calendar });
        if let Some(current) = current {
            self.reschedule_day(instrument, TradingDay { price_limit, ..current }, out);
            if plain.enters_phase {
                self.follow_calendar(instrument, Stamp(0), out);
            }
        } else {
            self.start_calendar(instrument, &plain, out);
            self.begin_first_day(instrument, price_limit, out);
        }
        Ok(())
    }

    fn begin_first_day(
        &mut self,
        instrument: InstrumentId,
        price_limit: u32,
        out: &mut EventBuffer,
    ) {
        let market = self.venue.market_mut(instrument);
        let status = market.rules.status;
        let scheduled = market.calendar().status_at(self.now).unwrap_or(InstrumentStatus::Closed);
        let is_halted = status == InstrumentStatus::Halt && scheduled != status;
        let phase = if is_halted { scheduled } else { status };
        let close = market.last_price().unwrap_or_default();
        let times = market.calendar().next_trading_day(0, self.now);
        let day = TradingDay {
            phase,
            is_halted,
            needs_auction: is_halted,
            has_opened: phase.accepts_orders(),
            is_in_final_auction: phase == InstrumentStatus::ClosingAuction
                && self.now >= times.final_auction,
            previous: DayPrices { close, ..DayPrices::default() },
            price_limit,
            ..TradingDay::NONE
        };
        self.orders.move_daily_volumes(instrument, DailyVolume::TRADING_DAY);
        self.schedule_day(instrument, day, times, out);
    }

    /// Fits the current day to a new calendar.
    fn reschedule_day(&mut self, instrument: InstrumentId, day: TradingDay, out: &mut EventBuffer) {
        let calendar = self.venue.market_mut(instrument).calendar();
        let times = calendar.next_trading_day(day.previous.date, self.now);
        if times.date > day.date && day.has_opened {
            self.close_market(instrument, false, out);
            self.end_day(instrument, times, day.price_limit, out);
        } else {
            self.schedule_day(instrument, day, times, out);
        }
    }

    /// Gives a day its date, times and price limits, and expires the orders that these exclude.
    fn schedule_day(
        &mut self,
        instrument: InstrumentId,
        day: TradingDay,
        times: ScheduledDay,
        out: &mut EventBuffer,
    ) {
        let day = with_times(day, times, self.venue.market_mut(instrument).calendar());
        self.apply_price_limits(instrument, day, out);
    }

    /// Does nothing for an instrument without trading days.
    pub(crate) fn remove_trading_days(&mut self, instrument: InstrumentId, out: &mut EventBuffer) {
        if self.venue.market_mut(instrument).day().is_some() {
            self.expire_orders_that_need_days(instrument, out);
            self.orders.move_daily_volumes(instrument, self.orders.day);
            self.venue.market_mut(instrument).publish_day(TradingDay::NONE, out);
        }
    }

    pub(crate) fn end_trading_day(
        &mut self,
        end: &EndTradingDay,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let mut instruments = if end.symbol.is_empty() {
            let with_days = self.venue.markets.iter().filter(|market| market.day().is_some());
            Vec::from_iter(with_days.map(|market| market.id))
        } else {
            Vec::from([self.instrument_with_days(&end.symbol)?])
        };
        require(!instruments.is_empty(), RejectReason::NoTradingDays)?;
        instruments.retain(|instrument| self.day_of(*instrument).date == end.date);
        require(!instruments.is_empty(), RejectReason::NoChange)?;
        for instrument in instruments {
            self.close_market(instrument, false, out);
            self.advance_day(instrument, out);
        }
        Ok(())
    }

    /// Ends the days that are over, and then applies the calendar's last change after `before`.
    pub(crate) fn follow_calendar(
        &mut self,
        instrument: InstrumentId,
        before: Stamp,
        out: &mut EventBuffer,
    ) {
        let now = self.now;
        let mut day = self.day_of(instrument);
        while day.ends <= now && day.ends != Stamp::NEVER {
            let calendar = self.venue.market_mut(instrument).calendar();
            let last_phase = calendar.status_at(Stamp(day.ends.0.saturating_sub(1)));
            let has_missed_opening =
                day.phase == InstrumentStatus::OpeningAuction && last_phase != Some(day.phase);
            self.close_market(instrument, has_missed_opening, out);
            self.advance_day(instrument, out);
            day = self.day_of(instrument);
        }
        let market = self.venue.market_mut(instrument);
        let Some(due) = market.calendar().status_due(before.max(day.begins).min(now), now) else {
            return;
        };
        let is_interrupted =
            due == InstrumentStatus::Trading && day.phase == InstrumentStatus::VolatilityAuction;
        if !is_interrupted && !market.is_delisted {
            let phase = self.defer_opening(instrument, due);
            self.enter_phase(
                instrument,
                TradingDay { phase, ..day },
                now >= day.final_auction,
                out,
            );
        }
    }

    /// Runs the closing auction, even if a downtime or the operator has left no time for it.
    fn close_market(
        &mut self,
        instrument: InstrumentId,
        has_missed_opening: bool,
        out: &mut EventBuffer,
    ) {
        let mut day = self.day_of(instrument);
        let market = self.venue.market_mut(instrument);
        if market.is_delisted {
            return;
        }
        if has_missed_opening {
            // The market never opened, so the collected orders must not trade after its hours.
            day.needs_auction = true;
        } else if !market.awaiting_close.is_empty() && !day.is_halted {
            self.change_phase(instrument, InstrumentStatus::ClosingAuction, out);
            day = self.day_of(instrument);
        }
        self.enter_phase(
            instrument,
            TradingDay { phase: InstrumentStatus::Closed, ..day },
            false,
            out,
        );
    }

    fn advance_day(&mut self, instrument: InstrumentId, out: &mut EventBuffer) {
        let day = self.day_of(instrument);
        let earliest_end = Stamp(self.now.0.saturating_sub(MISSED_DAYS_MAX * DAY_NS));
        let calendar = self.venue.market_mut(instrument).calendar();
        let next = calendar.next_trading_day(day.date, earliest_end);
        self.end_day(instrument, next, day.price_limit, out);
    }

    fn end_day(
        &mut self,
        instrument: InstrumentId,
        next: ScheduledDay,
        next_price_limit: u32,
        out: &mut EventBuffer,
    ) {
        self.expire_day_orders(instrument, next.date, out);
        let day = self.day_of(instrument);
        let close = closing_price(&day, self.venue.market_mut(instrument));
        let prices = DayPrices { date: day.date, open: day.open, close };
        self.end_lending_day(instrument, day.date, next.date, out);
        out.emit(TradingDayEnded { instrument, prices });
        self.orders.clear_daily_volumes(instrument);
        let next_day = TradingDay {
            phase: day.phase,
            is_halted: day.is_halted,
            needs_auction: day.needs_auction,
            previous: prices,
            price_limit: next_price_limit,
            ..TradingDay::NONE
        };
        self.schedule_day(instrument, next_day, next, out);
    }

    /// After the clock was set back, gives each current day the date of the new time.
    pub(crate) fn set_trading_dates_back(&mut self) {
        for market in &mut self.venue.markets {
            let Some(mut day) = market.day().copied() else { continue };
            let times = market.calendar().next_trading_day(0, self.now);
            day.previous.date = day.previous.date.min(times.date - 1);
            market.set_day(with_times(day, times, market.calendar()));
        }
    }

    pub(super) fn instrument_with_days(
        &mut self,
        symbol: &Symbol,
    ) -> Result<InstrumentId, RejectReason> {
        let instrument = self.instrument_of(symbol)?;
        require(self.venue.market_mut(instrument).day().is_some(), RejectReason::NoTradingDays)?;
        Ok(instrument)
    }

    pub(super) fn day_of(&self, instrument: InstrumentId) -> TradingDay {
        *self.venue.market(instrument).and_then(Market::day).expect("it has trading days")
    }
}

fn closing_price(day: &TradingDay, market: &Market) -> Price {
    if !day.close.is_zero() {
        return day.close;
    }
    market.last_trade.filter(|_| !day.open.is_zero()).unwrap_or(day.previous.close)
}

fn with_times(day: TradingDay, times: ScheduledDay, calendar: &TradingCalendar) -> TradingDay {
    let ScheduledDay { date, final_auction, ends } = times;
    let previous = calendar.trading_day(day.previous.date).filter(|previous| previous.date != 0);
    let begins = previous.map_or(Stamp(0), |previous| previous.ends);
    TradingDay { date, begins, final_auction, ends, ..day }
}
