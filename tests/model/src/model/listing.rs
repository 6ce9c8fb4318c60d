//! Synthetic histories, price models and delistings. (§17, §32)

use protocol::price_model::{PriceModel, PriceModelSet, SetPriceModel};

use super::*;

impl Model {
    pub(super) fn set_synthetic_history(&mut self, command: &SetSyntheticHistory) -> CheckResult {
        if self.rules < 5 {
            return Err(RejectReason::UnknownRules);
        }
        let at = self.find_instrument(&command.symbol).ok_or(RejectReason::UnknownInstrument)?;
        let history = command.history;
        let numbers =
            [history.price.0, history.tick.0, history.step.0, history.volume_per_second.0];
        if numbers.iter().any(|number| *number == 0 || *number > Price::MAX.0) {
            return Err(RejectReason::InvalidDefinition);
        }
        let it = &mut self.instruments[at];
        if it.has_history || it.price_model.is_some() || it.last_trade.is_some() {
            return Err(RejectReason::AlreadyDefined);
        }
        it.has_history = true;
        let instrument = it.id;
        self.emit(SyntheticHistorySet { instrument, until: Stamp(self.now), history });
        Ok(())
    }

    pub(super) fn set_price_model(&mut self, command: &SetPriceModel) -> CheckResult {
        if self.rules < 12 {
            return Err(RejectReason::UnknownRules);
        }
        let at = self.find_instrument(&command.symbol).ok_or(RejectReason::UnknownInstrument)?;
        let model = command.model;
        let removes = model == PriceModel::default();
        let numbers = [model.price.0, model.tick.0, model.step.0, model.volume_per_second.0];
        let is_invalid = numbers.iter().any(|number| *number == 0 || *number > Price::MAX.0)
            || model.volatility > 20 * SCALE
            || model.trend.unsigned_abs() > SCALE / 10;
        if is_invalid && !removes {
            return Err(RejectReason::InvalidDefinition);
        }
        let instrument = &mut self.instruments[at];
        if instrument.price_model.map(|set| set.model).unwrap_or_default() == model {
            return Err(RejectReason::NoChange);
        }
        let mut set = PriceModelSet { instrument: instrument.id, model, history: model };
        if removes {
            instrument.has_history = false;
        } else if let Some(before) = instrument.price_model {
            set.history = before.history;
        } else if instrument.has_history || instrument.last_trade.is_some() {
            set.history = PriceModel::default();
        }
        instrument.price_model = (!removes).then_some(set);
        self.emit(set);
        Ok(())
    }

    /// The price of a model whose time is at most this many seconds from now. (§35)
    pub(super) fn new_generated_price(&self, id: InstrumentId, seconds: u64) -> Option<Price> {
        let model = self.instrument(id).price_model?.model;
        let is_new = model.time.0.abs_diff(self.now) <= seconds * SECOND_NS;
        (self.rules >= 16 && is_new).then_some(model.price)
    }

    pub(super) fn delist_instrument(&mut self, command: &DelistInstrument) -> CheckResult {
        if self.rules < 5 {
            return Err(RejectReason::UnknownRules);
        }
        let at = self.find_instrument(&command.symbol).ok_or(RejectReason::UnknownInstrument)?;
        let it = &mut self.instruments[at];
        let (instrument, time) = (it.id, Some(command.at).filter(|at| *at != Stamp::NEVER));
        if it.is_delisted || it.delists_at == time {
            return Err(RejectReason::NoChange);
        }
        it.delists_at = time;
        match time {
            Some(time) if time.0 <= self.now => self.delist(instrument),
            _ => self.emit(DelistingScheduled { instrument, at: command.at }),
        }
        Ok(())
    }

    pub(super) fn delist(&mut self, instrument: InstrumentId) {
        if let Some(day) = self.instrument(instrument).day {
            let day = TradingDay { phase: InstrumentStatus::Break, is_halted: false, ..day };
            self.change_phase_of_day(instrument, day, false);
        } else if self.instrument(instrument).definition.status != InstrumentStatus::Break {
            self.change_phase(instrument, InstrumentStatus::Break);
        }
        let it = self.instrument_mut(instrument);
        (it.delists_at, it.is_delisted) = (None, true);
        self.emit(InstrumentDelisted { instrument });
        self.cancel_everything(AccountId::NONE, instrument, MassCancelCause::Administrator);
        self.close_positions(instrument);
    }
}
