//! Synthetic histories and delistings. (§17)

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
        if it.has_history || it.trades > 0 {
            return Err(RejectReason::AlreadyDefined);
        }
        it.has_history = true;
        let instrument = it.id;
        self.emit(SyntheticHistorySet { instrument, until: Stamp(self.now), history });
        Ok(())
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
        if self.instrument(instrument).definition.status != InstrumentStatus::Break {
            self.change_phase(instrument, InstrumentStatus::Break);
        }
        let it = self.instrument_mut(instrument);
        (it.delists_at, it.is_delisted) = (None, true);
        self.emit(InstrumentDelisted { instrument });
        self.cancel_everything(AccountId::NONE, instrument, MassCancelCause::Administrator);
        self.close_positions(instrument);
    }
}
