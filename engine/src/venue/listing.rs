//! The beginning and the end of a listing: a synthetic history, a price model, and the delisting
//! (docs/internals/rules-venue.md §17 and §32).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::market::Market;
use protocol::command::{DelistInstrument, SetSyntheticHistory};
use protocol::event::{DelistingScheduled, InstrumentDelisted, SyntheticHistorySet};
use protocol::instrument::SyntheticHistory;
use protocol::price_model::{PriceModel, PriceModelSet, SetPriceModel};
use protocol::rules::RULES_JOINT_PRICES;
use protocol::trading_day::TradingDay;
use protocol::*;

impl Engine {
    pub(crate) fn set_synthetic_history(
        &mut self,
        set: &SetSyntheticHistory,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let instrument = self.instrument_of(&set.symbol)?;
        let SyntheticHistory { price, tick, step, volume_per_second, .. } = set.history;
        let numbers = [price.0, tick.0, step.0, volume_per_second.0];
        let are_valid = numbers.iter().all(|number| (1..=Price::MAX.0).contains(number));
        require(are_valid, RejectReason::InvalidDefinition)?;
        let market = self.venue.market_mut(instrument);
        require(!market.has_past(), RejectReason::AlreadyDefined)?;
        let history = SyntheticHistorySet { instrument, until: self.now, history: set.history };
        market.history = Some(history.into());
        out.emit(history);
        Ok(())
    }

    pub(crate) fn set_price_model(
        &mut self,
        set: &SetPriceModel,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let instrument = self.instrument_of(&set.symbol)?;
        let model = set.model;
        let none = PriceModel::default();
        require(model == none || model.is_valid(), RejectReason::InvalidDefinition)?;
        let market = self.venue.market_mut(instrument);
        let current = market.price_model.as_ref().map_or(none, |current| current.model);
        require(model != current, RejectReason::NoChange)?;
        let history = match &market.price_model {
            Some(current) if !model.is_none() => current.history,
            None if !market.has_past() => model,
            // The candles of the market that it has mirrored do not lead to the generated prices.
            None if market.mirror.is_some() && self.rules >= RULES_JOINT_PRICES => model,
            _ => none,
        };
        let event = PriceModelSet { instrument, model, history };
        if model.is_none() {
            market.price_model = None;
            market.history = None;
        } else {
            market.price_model = Some(event.into());
        }
        out.emit(event);
        Ok(())
    }

    pub(crate) fn delist_instrument(
        &mut self,
        delist: &DelistInstrument,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let (instrument, at) = (self.instrument_of(&delist.symbol)?, delist.at);
        let market = self.venue.market_mut(instrument);
        require(!market.is_delisted && market.delists_at != at, RejectReason::NoChange)?;
        if at <= self.now && at != Stamp::NEVER {
            self.delist(instrument, out);
        } else {
            self.venue.schedule_delisting(instrument, at);
            out.emit(DelistingScheduled { instrument, at });
        }
        Ok(())
    }

    /// Stops trading, and closes all open orders and positions of the instrument.
    pub(crate) fn delist(&mut self, instrument: InstrumentId, out: &mut EventBuffer) {
        self.venue.schedule_delisting(instrument, Stamp::NEVER);
        let market = self.venue.market_mut(instrument);
        if let Some(&day) = market.day() {
            let day = TradingDay { phase: InstrumentStatus::Break, is_halted: false, ..day };
            self.enter_phase(instrument, day, false, out);
        } else if market.rules.status != InstrumentStatus::Break {
            self.change_phase(instrument, InstrumentStatus::Break, out);
        }
        self.venue.market_mut(instrument).is_delisted = true;
        out.emit(InstrumentDelisted { instrument });
        self.cancel_everything(AccountId::NONE, instrument, MassCancelCause::Administrator, out);
        if self.venue.market_mut(instrument).contract.is_some() {
            self.close_delisted_positions(instrument, out);
        }
    }
}

impl Market {
    /// Whether it has candles already, or gets them from a source.
    fn has_past(&self) -> bool {
        self.history.is_some()
            || self.price_model.is_some()
            || self.last_trade.is_some()
            || self.mirror.is_some()
    }

    /// The price of its price model, if that was set within this time of `now`.
    pub(crate) fn generated_price(&self, span_ns: u64, now: Stamp) -> Option<Price> {
        let model = &self.price_model.as_ref()?.model;
        model.was_set_within(span_ns, now).then_some(model.price)
    }
}
