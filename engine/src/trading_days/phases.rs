//! Halts and changes of phase of an instrument that has trading days (docs/internals/rules-trading-days.md §39).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use protocol::event::InstrumentStatusSet;
use protocol::rules::RULES_STOCK_OPERATIONS;
use protocol::trading_day::{LiftHalt, SetPhase, TradingDay};
use protocol::*;

/// The length of the auction after a halt, unless the instrument states that of a volatility auction.
const REOPENING_AUCTION_S: u32 = 30;

impl Engine {
    /// Makes `day` the current state, and applies its phase and halt. `is_final` says whether a closing auction that
    /// begins now is the day's last.
    pub(crate) fn enter_phase(
        &mut self,
        instrument: InstrumentId,
        mut day: TradingDay,
        is_final: bool,
        out: &mut EventBuffer,
    ) {
        if day.status() == InstrumentStatus::Trading && day.needs_auction {
            day.phase = InstrumentStatus::VolatilityAuction;
            self.schedule_reopening(instrument);
        }
        let status = day.status();
        let was_in_final_auction = day.is_in_final_auction;
        let is_pause = !day.phase.accepts_orders() && day.phase != InstrumentStatus::Closed;
        if day.phase == InstrumentStatus::ClosingAuction {
            day.is_in_final_auction |= is_final;
        } else if !is_pause {
            day.is_in_final_auction = false;
        }
        day.needs_auction &= !status.is_auction();
        day.has_opened |= day.phase.accepts_orders();

        let market = self.venue.market_mut(instrument);
        let was_collecting = market.is_collecting();
        market.publish_day(day, out);
        if status != market.rules.status {
            out.emit(InstrumentStatusSet { instrument, status });
        }
        market.set_status(status);
        if status.is_auction() {
            market.collect();
            self.venue.collecting.insert(instrument);
        } else if was_collecting && !is_pause && !day.needs_auction {
            let close = self.uncross(instrument, out);
            if was_in_final_auction && !close.is_zero() {
                let closed = TradingDay { close, ..self.day_of(instrument) };
                self.venue.market_mut(instrument).publish_day(closed, out);
            }
        }
        if was_collecting && !is_pause {
            self.expire_auction_orders(instrument, out);
        }
        self.join_final_auction(instrument, out);
    }

    fn schedule_reopening(&mut self, instrument: InstrumentId) {
        let market = self.venue.market_mut(instrument);
        let length_s = match market.trading_rules.volatility_auction_s {
            0 => REOPENING_AUCTION_S,
            stated => stated,
        };
        market.collect().until = Stamp(self.now.0.saturating_add(u64::from(length_s) * SECOND_NS));
    }

    /// Executes a `SetInstrumentStatus`.
    pub(crate) fn set_status_of_day(
        &mut self,
        instrument: InstrumentId,
        status: InstrumentStatus,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let current = self.day_of(instrument);
        let mut day = current;
        if status == InstrumentStatus::Halt {
            day.is_halted = true;
            day.needs_auction = true;
            if day.phase == InstrumentStatus::VolatilityAuction {
                day.phase = InstrumentStatus::Trading;
            }
        } else if self.rules >= RULES_STOCK_OPERATIONS {
            day.phase = status;
            day.is_halted = false;
            require(day != current, RejectReason::NoChange)?;
            day.needs_auction = false;
        } else {
            day.phase = status;
            day.is_halted &= status != InstrumentStatus::Trading;
        }
        require(day != current, RejectReason::NoChange)?;
        self.enter_phase(instrument, day, status == InstrumentStatus::ClosingAuction, out);
        Ok(())
    }

    pub(crate) fn set_phase(&mut self, set: &SetPhase, out: &mut EventBuffer) -> CheckResult {
        let instrument = self.instrument_with_days(&set.symbol)?;
        let is_settable =
            !matches!(set.phase, InstrumentStatus::VolatilityAuction | InstrumentStatus::Halt);
        require(is_settable, RejectReason::InvalidDefinition)?;
        let is_listed = !self.venue.market_mut(instrument).is_delisted;
        require(is_listed && self.day_of(instrument).phase != set.phase, RejectReason::NoChange)?;
        self.change_phase(instrument, set.phase, out);
        Ok(())
    }

    pub(crate) fn lift_halt(&mut self, lift: &LiftHalt, out: &mut EventBuffer) -> CheckResult {
        let instrument = self.instrument_with_days(&lift.symbol)?;
        let day = self.day_of(instrument);
        require(day.is_halted, RejectReason::NoChange)?;
        self.enter_phase(instrument, TradingDay { is_halted: false, ..day }, false, out);
        Ok(())
    }
}
