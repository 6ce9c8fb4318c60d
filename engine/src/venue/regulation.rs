//! Commands that set trading rules, calendars, risk limits and kill switches, or begin a round
//! (docs/internals/rules.md §2, 11 and 13).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::market::Market;
use crate::venue::reference_data::{ACCOUNTS_MAX, Venue};
use alloc::boxed::Box;
use alloc::vec::Vec;
use protocol::calendar::{SetTradingCalendar, TradingCalendar, TradingCalendarSet};
use protocol::command::*;
use protocol::event::*;
use protocol::instrument::{AVERAGE_MINUTES_MAX, Symbol};
use protocol::record::encode;
use protocol::rounds::{BeginRound, RoundBegan};
use protocol::*;

/// The limit for multipliers and bands, in units of 10^-8: far above any real rule, and far below overflow.
const MULTIPLE_MAX: u64 = (1 << 32) * SCALE;

fn is_valid_limits(limits: &RiskLimits) -> bool {
    let amounts = [limits.order_notional_max, limits.day_quantity_max];
    amounts.iter().all(|amount| (Amount::ZERO..=Amount::MAX).contains(amount))
}

fn is_valid_rules(rules: &TradingRules) -> bool {
    let multiples = [
        rules.bid_limit_up,
        rules.bid_limit_down,
        rules.ask_limit_up,
        rules.ask_limit_down,
        rules.volatility_band,
    ];
    let has_buckets = rules.bucket_width_ms != 0;
    rules.external_reference.is_valid()
        && rules.bucket_width_ms <= BUCKET_WIDTH_MS_MAX
        && rules.bucket_count <= REFERENCE_BUCKETS_MAX
        && has_buckets == (rules.bucket_count != 0)
        && multiples.iter().all(|multiple| *multiple <= MULTIPLE_MAX)
        && rules.volatility_minutes <= AVERAGE_MINUTES_MAX
        && rules.volatility_auction_s <= VOLATILITY_AUCTION_S_MAX
        && (rules.volatility_band == 0 || rules.volatility_auction_s != 0)
}

impl Engine {
    pub(crate) fn set_risk_limits(
        &mut self,
        set: &SetRiskLimits,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let limits = set.limits;
        if !is_valid_limits(&limits) {
            return Err(RejectReason::InvalidDefinition);
        }
        let account = self.account_or_all(&set.account)?;
        let instrument = match set.symbol.is_empty() {
            true => InstrumentId::NONE,
            false => self.instrument_of(&set.symbol)?,
        };
        let scope = (account, instrument);
        let none = RiskLimits::default();
        let current = self.venue.risk.entries.get(&scope).copied();
        if current.unwrap_or(none) == limits {
            return Err(RejectReason::NoChange);
        }
        if limits == none {
            self.venue.risk.entries.remove(&scope);
        } else if current.is_none() && self.venue.risk.entries.len() >= ACCOUNTS_MAX {
            return Err(RejectReason::TooManyDefinitions);
        } else {
            self.venue.risk.entries.insert(scope, limits);
        }
        let entries = self.venue.risk.entries.len();
        assert!(entries <= ACCOUNTS_MAX, "{entries} risk limits are more than there may be");
        out.emit(RiskLimitsSet { account, instrument, limits });
        Ok(())
    }

    pub(crate) fn set_kill_switch(
        &mut self,
        set: &SetKillSwitch,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let account = self.account_or_all(&set.account)?;
        let current = match account {
            AccountId::NONE => &mut self.venue.is_killed,
            account => &mut self.venue.accounts[account.0 as usize].is_killed,
        };
        if *current == set.engaged {
            return Err(RejectReason::NoChange);
        }
        *current = set.engaged;
        out.emit(KillSwitchSet { account, engaged: set.engaged });
        if set.engaged {
            let cause = MassCancelCause::Administrator;
            self.cancel_everything(account, InstrumentId::NONE, cause, out);
        }
        Ok(())
    }

    pub(crate) fn begin_round(&self, begin: &BeginRound, out: &mut EventBuffer) -> CheckResult {
        out.emit(RoundBegan { account: self.account_or_all(&begin.account)? });
        Ok(())
    }

    pub(crate) fn set_trading_rules(
        &mut self,
        set: &SetTradingRules,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let instrument = self.spot_instrument_of(&set.symbol)?;
        if !is_valid_rules(&set.rules) {
            return Err(RejectReason::InvalidDefinition);
        }
        let market = self.venue.market_mut(instrument);
        if market.trading_rules == set.rules {
            return Err(RejectReason::NoChange);
        }
        market.set_trading_rules(set.rules);
        out.emit(TradingRulesSet { instrument, rules: set.rules });
        Ok(())
    }

    pub(crate) fn set_calendar(&mut self, set: &SetCalendar, out: &mut EventBuffer) -> CheckResult {
        let calendar = TradingCalendar::weekly_in_utc(set.entries);
        let instrument = self.replace_calendar(&set.symbol, &calendar)?;
        out.emit(CalendarSet { instrument, entries: set.entries });
        self.remove_trading_days(instrument, out);
        Ok(())
    }

    pub(crate) fn set_trading_calendar(
        &mut self,
        set: &SetTradingCalendar,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let instrument = self.replace_calendar(&set.symbol, &set.calendar)?;
        out.emit(TradingCalendarSet { instrument, calendar: set.calendar });
        self.remove_trading_days(instrument, out);
        self.start_calendar(instrument, set, out);
        Ok(())
    }

    /// Enters the calendar's current phase, if the command asks for that.
    pub(crate) fn start_calendar(
        &mut self,
        instrument: InstrumentId,
        set: &SetTradingCalendar,
        out: &mut EventBuffer,
    ) {
        // The first tick of a log applies no calendar, so a change before it would be missed.
        if self.last_tick == Stamp(0) {
            self.last_tick = self.now;
        }
        let Some(status) = set.calendar.status_at(self.now) else { return };
        let market = self.venue.market_mut(instrument);
        // A volatility auction is a part of the trading hours, and ends by itself.
        let current = match market.rules.status {
            InstrumentStatus::VolatilityAuction => InstrumentStatus::Trading,
            other => other,
        };
        if set.enters_phase && status != current && !market.is_delisted {
            self.change_phase(instrument, status, out);
        }
    }

    fn replace_calendar(
        &mut self,
        symbol: &Symbol,
        calendar: &TradingCalendar,
    ) -> Result<InstrumentId, RejectReason> {
        let instrument = self.spot_instrument_of(symbol)?;
        require(self.is_valid_calendar(calendar), RejectReason::InvalidDefinition)?;
        let market = self.venue.market_mut(instrument);
        require(market.calendar() != calendar || market.day().is_some(), RejectReason::NoChange)?;
        self.store_calendar(instrument, calendar);
        Ok(instrument)
    }

    pub(crate) fn is_valid_calendar(&self, calendar: &TradingCalendar) -> bool {
        calendar.is_valid()
            && (self.rules >= rules::RULES_STOCK_OPERATIONS || !calendar.has_nyse_holidays())
    }

    pub(crate) fn store_calendar(&mut self, instrument: InstrumentId, calendar: &TradingCalendar) {
        let market = self.venue.market_mut(instrument);
        if *calendar == TradingCalendar::NONE {
            market.calendar = None;
            let removed = self.venue.scheduled.remove(&instrument);
            assert!(removed, "nobody looked at the calendar of {instrument}");
        } else {
            market.calendar = Some(Box::new(*calendar));
            self.venue.scheduled.insert(instrument);
        }
    }

    pub(crate) fn instrument_of(&self, symbol: &Symbol) -> Result<InstrumentId, RejectReason> {
        self.venue.instrument_named(symbol).ok_or(RejectReason::UnknownInstrument)
    }

    pub(crate) fn account_of(&self, name: &AccountName) -> Result<AccountId, RejectReason> {
        self.venue.account_named(name).ok_or(RejectReason::UnknownAccount)
    }

    /// Contracts have no trading rules and no calendars.
    pub(crate) fn spot_instrument_of(
        &mut self,
        symbol: &Symbol,
    ) -> Result<InstrumentId, RejectReason> {
        let instrument = self.instrument_of(symbol)?;
        match self.venue.market_mut(instrument).contract {
            None => Ok(instrument),
            Some(_) => Err(RejectReason::UnsupportedCombination),
        }
    }

    /// `NONE` for an empty name.
    fn account_or_all(&self, name: &AccountName) -> Result<AccountId, RejectReason> {
        match name.is_empty() {
            true => Ok(AccountId::NONE),
            false => self.account_of(name),
        }
    }

    /// Encodes the trading rules, calendars, histories, delistings, risk limits and kill switches that are set.
    pub(crate) fn describe_regulation(&self, out: &mut Vec<u8>) {
        for market in &self.venue.markets {
            market.encode_schedule(out);
            market.collection.iter().for_each(|collection| encode(&collection.indication, out));
            market.encode_listing(out);
        }
        self.venue.encode_risk_controls(out);
    }
}

impl Market {
    /// Encodes the trading rules, the calendar and the trading day. These events are also part of the saved state.
    pub(crate) fn encode_schedule(&self, out: &mut Vec<u8>) {
        let instrument = self.id;
        if self.trading_rules != TradingRules::default() {
            encode(&TradingRulesSet { instrument, rules: self.trading_rules }, out);
        }
        match self.calendar.as_deref() {
            // The state of an older log must keep its bytes.
            Some(calendar) if calendar.is_weekly_in_utc() => {
                encode(&CalendarSet { instrument, entries: calendar.entries }, out);
            }
            Some(calendar) => encode(&TradingCalendarSet { instrument, calendar: *calendar }, out),
            None => {}
        }
        if let Some(&day) = self.day() {
            encode(&trading_day::TradingDaySet { instrument, day }, out);
        }
    }

    /// Encodes the history, the price model and the delisting. These events are also part of the saved state.
    pub(crate) fn encode_listing(&self, out: &mut Vec<u8>) {
        let instrument = self.id;
        self.history.iter().for_each(|history| encode(&**history, out));
        self.price_model.iter().for_each(|set| encode(&**set, out));
        if self.delists_at != Stamp::NEVER {
            encode(&DelistingScheduled { instrument, at: self.delists_at }, out);
        }
        if self.is_delisted {
            encode(&InstrumentDelisted { instrument }, out);
        }
    }
}

impl Venue {
    /// Encodes the risk limits and the kill switches. These events are also part of the saved state.
    pub(crate) fn encode_risk_controls(&self, out: &mut Vec<u8>) {
        for (&(account, instrument), &limits) in &self.risk.entries {
            encode(&RiskLimitsSet { account, instrument, limits }, out);
        }
        if self.is_killed {
            encode(&KillSwitchSet { account: AccountId::NONE, engaged: true }, out);
        }
        for (_, id) in self.accounts.iter().zip(0u32..).filter(|(account, _)| account.is_killed) {
            encode(&KillSwitchSet { account: AccountId(id), engaged: true }, out);
        }
    }
}
