//! Trading dates, halts and the daily price limit. (§38, §39, §41)

use super::calendar::{status_between, times_of};
use super::*;
use protocol::InstrumentStatus::*;
use protocol::calendar::{ScheduledDay, TradingCalendarSet};
use protocol::trading_day::*;

impl Model {
    pub(super) fn execute_version_19(&mut self, command: &Command) -> CheckResult {
        if self.rules < 19 {
            return Err(RejectReason::UnknownRules);
        }
        match command {
            Command::SetTradingDays(set) => self.set_trading_days(set),
            Command::EndTradingDay(end) => self.end_trading_day(end),
            Command::SetPhase(set) => self.set_phase(set),
            Command::LiftHalt(lift) => self.lift_halt(lift),
            Command::NewOrderWithDetails(NewOrderWithDetails { plain, details, is_restored }) => {
                if *is_restored {
                    return self.restore_spot_order(plain, Some(*details));
                }
                self.new_order(plain.request, plain.terms, Some(*details), plain.dry_run)
            }
            Command::CancelReplaceWithDetails(replace) => {
                self.cancel_replace(&replace.plain, Some(replace.details))
            }
            _ => unreachable!("it is of another version"),
        }
    }

    pub(super) fn day(&self, id: InstrumentId) -> TradingDay {
        self.instrument(id).day.expect("it has trading days")
    }

    fn find_with_days(&self, symbol: &instrument::Symbol) -> Result<InstrumentId, RejectReason> {
        let at = self.find_instrument(symbol).ok_or(RejectReason::UnknownInstrument)?;
        self.instruments[at].day.ok_or(RejectReason::NoTradingDays)?;
        Ok(self.instruments[at].id)
    }

    fn set_day(&mut self, instrument: InstrumentId, day: Option<TradingDay>) {
        if self.instrument(instrument).day == day {
            return;
        }
        // Today's fills still count when trading days are switched on or off.
        let before = self.day_of_fills(instrument);
        self.instrument_mut(instrument).day = day;
        let after = self.day_of_fills(instrument);
        for fill in &mut self.fills {
            if fill.instrument == instrument && fill.day == before {
                fill.day = after;
            }
        }
        self.emit(TradingDaySet { instrument, day: day.unwrap_or(TradingDay::NONE) });
    }

    fn set_trading_days(&mut self, set: &SetTradingDays) -> CheckResult {
        let SetTradingDays { plain, price_limit } = *set;
        let id = self.check_new_calendar(&plain.symbol, &plain.calendar)?;
        let weekly = TradingCalendar::weekly_in_utc(plain.calendar.entries);
        if (100..107).all(|date| times_of(&weekly, date).is_none())
            || u64::from(price_limit) > SCALE
        {
            return Err(RejectReason::InvalidDefinition);
        }
        let Instrument { calendar, day, .. } = *self.instrument(id);
        if calendar == plain.calendar && day.is_some_and(|day| day.price_limit == price_limit) {
            return Err(RejectReason::NoChange);
        }
        self.instrument_mut(id).calendar = plain.calendar;
        self.emit(TradingCalendarSet { instrument: id, calendar: plain.calendar });
        let Some(day) = day else {
            self.start_calendar(id, &plain);
            self.begin_first_day(id, price_limit);
            return Ok(());
        };
        let next = self.next_day(id, day.previous.date, self.now);
        if next.date > day.date && day.has_opened {
            self.end_day(id, false, next, price_limit);
        } else {
            self.begin_day(id, TradingDay { price_limit, ..day }, next);
        }
        if plain.enters_phase {
            self.tick_day(id, 0);
        }
        Ok(())
    }

    pub(super) fn remove_days(&mut self, id: InstrumentId) {
        if self.instrument(id).day.is_some() {
            self.expire_where(id, |order| order.reason_of_expiry());
            self.set_day(id, None);
        }
    }

    fn next_day(&self, id: InstrumentId, after_date: u32, after: u64) -> ScheduledDay {
        let first = (after_date + 1).max((after / DAY_NS) as u32 - 2);
        let mut days = (first..).filter_map(|date| times_of(&self.instrument(id).calendar, date));
        days.find(|day| day.ends.0 > after).expect("every week has one")
    }

    fn begin_first_day(&mut self, id: InstrumentId, price_limit: u32) {
        let times = self.next_day(id, 0, self.now);
        let phase = self.instrument(id).definition.status;
        let mut day = TradingDay { phase, price_limit, ..TradingDay::NONE };
        if phase == Halt {
            day.phase = self.status_by_calendar(id, i128::MIN).expect("it has entries");
            day.is_halted = day.phase != Halt;
            day.needs_auction = day.is_halted;
        }
        day.has_opened = day.phase == Trading || day.phase.is_auction();
        day.is_in_final_auction = day.phase == ClosingAuction && times.final_auction.0 <= self.now;
        day.previous.close = self.last_price(id).unwrap_or(Price::ZERO);
        self.begin_day(id, day, times);
    }

    /// Steps 5 and 6 of the end of a day.
    fn begin_day(&mut self, id: InstrumentId, mut day: TradingDay, times: ScheduledDay) {
        let calendar = &self.instrument(id).calendar;
        day.date = times.date;
        day.begins = times_of(calendar, day.previous.date).map_or(Stamp(0), |before| before.ends);
        day.final_auction = times.final_auction;
        day.ends = times.ends;
        self.set_limits(id, day);
    }

    pub(super) fn set_last_close(&mut self, set: &SetLastClose) -> CheckResult {
        let id = self.find_with_days(&set.symbol)?;
        if set.price.is_zero() || set.price > Price::MAX {
            return Err(RejectReason::InvalidPrice);
        }
        let mut day = self.day(id);
        if day.previous.close == set.price {
            return Err(RejectReason::NoChange);
        }
        day.previous.close = set.price;
        if day.open.is_zero() {
            let instrument = self.instrument_mut(id);
            instrument.last_trade = Some(set.price);
            instrument.minutes.clear();
            instrument.reference_trades.clear();
        }
        self.set_limits(id, day);
        Ok(())
    }

    pub(super) fn set_limits(&mut self, id: InstrumentId, mut day: TradingDay) {
        let definition = &self.instrument(id).definition;
        day.lowest_price = Price::ZERO;
        day.highest_price = Price::ZERO;
        let close = i128::from(day.previous.close.0);
        if day.price_limit > 0 && close > 0 {
            let has_tick = definition.filters.has(instrument::filter::PRICE);
            let tick = if has_tick { definition.filters.price.tick.0.max(1).into() } else { 1 };
            let exact = close * i128::from(day.price_limit) / i128::from(SCALE);
            let width = (exact - exact % tick).max(tick);
            day.lowest_price = Price((close - width).max(tick.min(close)) as u64);
            day.highest_price = Price((close + width).min(Price::MAX.0.into()) as u64);
        }
        self.set_day(id, Some(day));
        self.expire_where(id, |order| {
            if order.expire_date().is_some_and(|date| date < day.date) {
                return order.reason_of_expiry();
            }
            let is_beyond = match order.request.side {
                _ if day.highest_price.is_zero() || order.price().is_zero() => false,
                Side::Buy => order.price() > day.highest_price,
                Side::Sell => order.price() < day.lowest_price,
            };
            is_beyond.then_some(CloseReason::PriceRange)
        });
    }

    fn end_trading_day(&mut self, end: &EndTradingDay) -> CheckResult {
        let with_days = self.instruments.iter().filter(|instrument| instrument.day.is_some());
        let mut ids = Vec::from_iter(with_days.map(|instrument| instrument.id));
        if !end.symbol.is_empty() {
            ids = vec![self.find_with_days(&end.symbol)?];
        }
        let mut result =
            Err(if ids.is_empty() { RejectReason::NoTradingDays } else { RejectReason::NoChange });
        for id in ids {
            if self.day(id).date == end.date {
                self.end_scheduled_day(id, false);
                result = Ok(());
            }
        }
        result
    }

    pub(super) fn tick_day(&mut self, id: InstrumentId, last_tick: u64) {
        while self.day(id).ends.0 <= self.now {
            let TradingDay { phase, ends, .. } = self.day(id);
            let scheduled = status_between(&self.instrument(id).calendar, i128::MIN, ends.0 - 1);
            self.end_scheduled_day(
                id,
                phase == OpeningAuction && scheduled != Some(OpeningAuction),
            );
        }
        let day = self.day(id);
        match self.status_by_calendar(id, last_tick.max(day.begins.0).into()) {
            Some(Trading) if day.phase == VolatilityAuction => {}
            Some(phase) if !self.instrument(id).is_delisted => {
                self.change_phase_of_day(
                    id,
                    TradingDay { phase, ..day },
                    day.final_auction.0 <= self.now,
                );
            }
            _ => {}
        }
    }

    fn end_scheduled_day(&mut self, id: InstrumentId, never_opened: bool) {
        let next = self.next_day(id, self.day(id).date, self.now - 31 * DAY_NS);
        self.end_day(id, never_opened, next, self.day(id).price_limit);
    }

    fn end_day(
        &mut self,
        id: InstrumentId,
        never_opened: bool,
        next: ScheduledDay,
        price_limit: u32,
    ) {
        if !self.instrument(id).is_delisted {
            if !never_opened && !self.day(id).is_halted && !self.awaiting_close(id).is_empty() {
                self.change_phase(id, ClosingAuction);
            }
            let needs_auction = never_opened || self.day(id).needs_auction;
            self.change_phase_of_day(
                id,
                TradingDay { phase: Closed, needs_auction, ..self.day(id) },
                false,
            );
        }
        self.expire_where(id, |order| {
            if order.expire_date().is_some_and(|date| date >= next.date) {
                return None;
            }
            let is_collected = order.location == OrderLocation::Collected;
            order.reason_of_expiry().or(is_collected.then_some(CloseReason::EndOfDay))
        });
        let TradingDay { date, open, mut close, previous, phase, is_halted, needs_auction, .. } =
            self.day(id);
        if open.is_zero() {
            close = previous.close;
        } else if close.is_zero() {
            close = self.instrument(id).last_trade.expect("it has opened");
        }
        let previous = DayPrices { date, open, close };
        self.end_lending_day(id, date, next.date);
        self.emit(TradingDayEnded { instrument: id, prices: previous });
        self.fills.retain(|fill| fill.instrument != id);
        let day = TradingDay {
            previous,
            phase,
            is_halted,
            needs_auction,
            price_limit,
            ..TradingDay::NONE
        };
        self.begin_day(id, day, next);
    }

    pub(super) fn note_open(&mut self, id: InstrumentId, open: Price) {
        if let Some(day) = self.instrument(id).day.filter(|day| day.open.is_zero()) {
            self.set_day(id, Some(TradingDay { open, ..day }));
        }
    }

    // Halts and phases.

    pub(super) fn set_status_of_day(
        &mut self,
        id: InstrumentId,
        status: InstrumentStatus,
    ) -> CheckResult {
        let day = self.day(id);
        let (phase, is_halted) = match status {
            Halt if day.phase == VolatilityAuction => (Trading, true),
            Halt => (day.phase, true),
            Trading => (Trading, false),
            other => (other, day.is_halted && self.rules < 20),
        };
        if phase == day.phase && is_halted == day.is_halted {
            return Err(RejectReason::NoChange);
        }
        let needs_auction = is_halted || (day.needs_auction && self.rules < 20);
        self.change_phase_of_day(
            id,
            TradingDay { phase, is_halted, needs_auction, ..day },
            status != Halt,
        );
        Ok(())
    }

    fn set_phase(&mut self, set: &SetPhase) -> CheckResult {
        let id = self.find_with_days(&set.symbol)?;
        if [VolatilityAuction, Halt].contains(&set.phase) {
            return Err(RejectReason::InvalidDefinition);
        }
        if self.day(id).phase == set.phase || self.instrument(id).is_delisted {
            return Err(RejectReason::NoChange);
        }
        self.change_phase(id, set.phase);
        Ok(())
    }

    fn lift_halt(&mut self, lift: &LiftHalt) -> CheckResult {
        let id = self.find_with_days(&lift.symbol)?;
        if !self.day(id).is_halted {
            return Err(RejectReason::NoChange);
        }
        self.change_phase_of_day(id, TradingDay { is_halted: false, ..self.day(id) }, false);
        Ok(())
    }

    /// The steps of §39. `day` has the new phase and halt.
    pub(super) fn change_phase_of_day(
        &mut self,
        id: InstrumentId,
        mut day: TradingDay,
        is_final: bool,
    ) {
        if day.phase == Trading && !day.is_halted && day.needs_auction {
            let stated = self.instrument(id).trading_rules.volatility_auction_s;
            let seconds = if stated == 0 { 30 } else { stated.into() };
            self.instrument_mut(id).until = Stamp(self.now + seconds * SECOND_NS);
            day.phase = VolatilityAuction;
        }
        let status = if day.is_halted { Halt } else { day.phase };
        let was_final = day.is_in_final_auction;
        let pauses = [Break, CancelOnly, Halt].contains(&day.phase);
        day.is_in_final_auction =
            pauses && was_final || day.phase == ClosingAuction && (was_final || is_final);
        day.has_opened |= !pauses && day.phase != Closed;
        day.needs_auction &= !status.is_auction();
        self.set_day(id, Some(day));
        if self.instrument(id).definition.status != status {
            self.instrument_mut(id).definition.status = status;
            self.instrument_mut(id).is_delisted = false;
            self.emit(InstrumentStatusSet { instrument: id, status });
        }
        let instrument = self.instrument_mut(id);
        if status.is_auction() && !instrument.collecting {
            instrument.collecting = true;
            instrument.published_indication = Indication::NONE;
        } else if [Trading, Closed].contains(&status) && instrument.collecting && !day.needs_auction
        {
            let price = self.uncross(id);
            if was_final && !price.is_zero() {
                self.set_day(id, Some(TradingDay { close: price, ..self.day(id) }));
            }
        }
        self.expire_where(id, |order| match order.request.time_in_force {
            _ if pauses || order.location == OrderLocation::AwaitingClose => None,
            TimeInForce::AtOpening if day.phase != OpeningAuction => order.reason_of_expiry(),
            TimeInForce::AtClose if day.phase != ClosingAuction => order.reason_of_expiry(),
            _ => None,
        });
        self.join_final_auction(id);
    }

    // The daily price limit.

    pub(super) fn day_with_limit(&self, id: InstrumentId) -> Option<TradingDay> {
        self.instrument(id).day.filter(|day| !day.highest_price.is_zero())
    }

    pub(super) fn within_daily_limit(&self, id: InstrumentId, price: Price) -> Price {
        self.day_with_limit(id)
            .map_or(price, |day| price.max(day.lowest_price).min(day.highest_price))
    }

    pub(super) fn check_daily_limit(&self, id: InstrumentId, prices: &[Price]) -> CheckResult {
        if prices.iter().any(|price| self.within_daily_limit(id, *price) != *price) {
            return Err(RejectReason::DailyPriceLimit);
        }
        Ok(())
    }
}
