//! Trading phases of an instrument: their changes by commands, calendars and volatility. (§11, §2)

use super::limits::check_trading_rules;
use super::*;

impl Model {
    pub(super) fn set_instrument_status(&mut self, command: &SetInstrumentStatus) -> CheckResult {
        let at = self.find_instrument(&command.symbol).ok_or(RejectReason::UnknownInstrument)?;
        let Instrument { id, definition, .. } = &self.instruments[at];
        if command.status == InstrumentStatus::VolatilityAuction {
            return Err(RejectReason::InvalidDefinition);
        }
        if command.status.is_auction() && self.is_contract(*id) {
            return Err(RejectReason::UnsupportedCombination);
        }
        if self.instrument(*id).day.is_some() {
            return self.set_status_of_day(*id, command.status);
        }
        if definition.status == command.status {
            return Err(RejectReason::NoChange);
        }
        self.change_phase(*id, command.status);
        Ok(())
    }

    pub(super) fn change_phase(&mut self, id: InstrumentId, status: InstrumentStatus) {
        if let Some(day) = self.instrument(id).day {
            return self.change_phase_of_day(id, TradingDay { phase: status, ..day }, true);
        }
        self.instrument_mut(id).definition.status = status;
        self.instrument_mut(id).is_delisted = false;
        self.emit(InstrumentStatusSet { instrument: id, status });
        let ends = matches!(status, InstrumentStatus::Trading | InstrumentStatus::Closed);
        if status.is_auction() {
            let it = self.instrument_mut(id);
            if !it.collecting {
                it.collecting = true;
                it.published_indication = Indication::NONE;
            }
        } else if ends && self.instrument(id).collecting {
            self.uncross(id);
        }
    }

    // The volatility band.

    /// The middle of the band, if there is a band.
    pub(super) fn middle(&self, instrument: InstrumentId) -> Option<Price> {
        let rules = self.instrument(instrument).trading_rules;
        match rules.volatility_band {
            0 => None,
            _ => self.average_price(instrument, rules.volatility_minutes),
        }
    }

    /// The order was about to trade at a price outside of the band.
    pub(super) fn interrupt(&mut self, taker: OrderId, price: Price, reference: Price) {
        let OrderRequest { instrument, kind, time_in_force, .. } = self.order(taker).request;
        let rules = self.instrument(instrument).trading_rules;
        let until = Stamp(self.now + u64::from(rules.volatility_auction_s) * SECOND_NS);
        self.instrument_mut(instrument).until = until;
        self.emit(TradingInterrupted { instrument, price, reference, until });
        self.change_phase(instrument, InstrumentStatus::VolatilityAuction);
        match kind.is_limit() && time_in_force.may_rest() {
            true => self.rest(taker),
            false => self.expire(taker, OrderStatus::Expired, CloseReason::Interrupted),
        }
    }

    // Time.

    pub(super) fn tick(&mut self) {
        let last = self.last_tick.replace(self.now);
        for at in 0..self.instruments.len() {
            let id = self.instruments[at].id;
            if self.instrument(id).delists_at.is_some_and(|at| at.0 <= self.now) {
                self.delist(id);
            }
            let due = last.and_then(|last| self.status_by_calendar(id, last.into()));
            let due = due.filter(|_| !self.instrument(id).is_delisted);
            let status = self.instrument(id).definition.status;
            if self.instrument(id).day.is_some() {
                self.tick_day(id, last.unwrap_or(0));
            } else if let Some(due) = due.filter(|due| *due != status) {
                self.change_phase(id, due);
            }
            let Instrument { definition, until, .. } = self.instrument(id);
            let is_interrupted = definition.status == InstrumentStatus::VolatilityAuction;
            if is_interrupted && Stamp(self.now) >= *until {
                self.change_phase(id, InstrumentStatus::Trading);
            }
            if self.instrument(id).collecting {
                self.refresh_with_indication(id);
            }
        }
        self.end_utc_lending_days(last);
        self.tick_futures(last);
    }

    // Settings.

    pub(super) fn check_spot(&self, at: usize) -> CheckResult {
        match self.is_contract(self.instruments[at].id) {
            true => Err(RejectReason::UnsupportedCombination),
            false => Ok(()),
        }
    }

    pub(super) fn set_trading_rules(&mut self, command: &SetTradingRules) -> CheckResult {
        let at = self.find_instrument(&command.symbol).ok_or(RejectReason::UnknownInstrument)?;
        self.check_spot(at)?;
        let rules = command.rules;
        check_trading_rules(&rules)?;
        let it = &mut self.instruments[at];
        if it.trading_rules == rules {
            return Err(RejectReason::NoChange);
        }
        let buckets = |rules: &TradingRules| (rules.bucket_width_ms, rules.bucket_count);
        if buckets(&it.trading_rules) != buckets(&rules) {
            it.reference_trades.clear();
        }
        it.trading_rules = rules;
        let instrument = it.id;
        self.emit(TradingRulesSet { instrument, rules });
        Ok(())
    }
}
