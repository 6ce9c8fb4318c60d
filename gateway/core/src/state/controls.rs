//! Operator settings that clients do not see: calendars, risk limits, kill switches and mirrors. Trading
//! rules are stored with their instrument in the market view.

use std::collections::{BTreeMap, BTreeSet};

use protocol::calendar::TradingCalendar;
use protocol::command::RiskLimits;
use protocol::mirror::MirrorSet;
use protocol::rounds::is_of_added_account;
use protocol::rules::RULES_BROKER_MARGIN;
use protocol::{AccountId, Amount, AssetId, Event, InstrumentId, Stamp};

/// The current settings, built from events.
#[derive(Debug, Default)]
pub struct Controls {
    /// The version of the rules in force.
    pub rules_version: u32,
    pub(super) calendars: Calendars,
    /// `NONE` means all accounts, or all instruments.
    risk: BTreeMap<(AccountId, InstrumentId), RiskLimits>,
    /// The client order id of a closed order stays reserved for this long.
    pub idempotency_window_s: u32,
    /// The kill switch of the venue is engaged.
    pub is_venue_stopped: bool,
    /// Accounts whose kill switch is engaged.
    pub stopped: BTreeSet<AccountId>,
    pub mirrors: BTreeMap<InstrumentId, MirrorSet>,
    /// The running countdowns on contracts. Those from before the start may be missing.
    pub countdowns: BTreeSet<(AccountId, InstrumentId)>,
    /// The accounts that have a pending margin call, each with its currency.
    pub margin_calls: BTreeSet<(AccountId, AssetId)>,
    /// The starting funds of the accounts that `outcry account add` has made.
    pub added_funds: BTreeMap<(AccountId, AssetId), Amount>,
}

impl Controls {
    pub fn apply(&mut self, event: &Event) {
        self.calendars.apply(event);
        match event {
            Event::RiskLimitsSet(set) => {
                let entry = (set.account, set.instrument);
                match set.limits == RiskLimits::default() {
                    true => self.risk.remove(&entry),
                    false => self.risk.insert(entry, set.limits),
                };
            }
            Event::TransferExecuted(deposit) if is_of_added_account(&deposit.transfer) => {
                self.added_funds.insert((deposit.account, deposit.asset), deposit.amount);
            }
            Event::RulesSet(set) => self.rules_version = set.rules,
            Event::IdempotencyWindowSet(set) => self.idempotency_window_s = set.window_s,
            Event::MirrorSet(set) => {
                match set.account {
                    AccountId::NONE => self.mirrors.remove(&set.instrument),
                    _ => self.mirrors.insert(set.instrument, *set),
                };
            }
            Event::CountdownSet(set) => {
                match set.until == Stamp::NEVER {
                    true => self.countdowns.remove(&(set.account, set.instrument)),
                    false => self.countdowns.insert((set.account, set.instrument)),
                };
            }
            Event::MarginCalled(call) if call.is_met() => {
                self.margin_calls.remove(&(call.account, call.asset));
            }
            // Under older rules a call is not pending, and so no event would end it.
            Event::MarginCalled(call) if self.rules_version >= RULES_BROKER_MARGIN => {
                self.margin_calls.insert((call.account, call.asset));
            }
            Event::KillSwitchSet(set) => match (set.account, set.engaged) {
                (AccountId::NONE, engaged) => self.is_venue_stopped = engaged,
                (account, true) => {
                    self.stopped.insert(account);
                }
                (account, false) => {
                    self.stopped.remove(&account);
                }
            },
            _ => {}
        }
    }

    pub fn calendar(&self, instrument: InstrumentId) -> &TradingCalendar {
        self.calendars.of(instrument)
    }

    /// Returns all entries: those for all accounts first, then by account.
    pub fn risk(&self) -> impl Iterator<Item = (AccountId, InstrumentId, &RiskLimits)> {
        self.risk.iter().map(|((account, instrument), limits)| (*account, *instrument, limits))
    }

    pub fn risk_of(&self, account: AccountId, instrument: InstrumentId) -> RiskLimits {
        self.risk.get(&(account, instrument)).copied().unwrap_or_default()
    }
}

/// The calendar of each instrument.
#[derive(Debug, Clone, Default)]
pub struct Calendars(BTreeMap<InstrumentId, TradingCalendar>);

impl Calendars {
    pub(super) fn apply(&mut self, event: &Event) {
        match event {
            Event::CalendarSet(set) => {
                self.0.insert(set.instrument, TradingCalendar::weekly_in_utc(set.entries));
            }
            Event::TradingCalendarSet(set) => _ = self.0.insert(set.instrument, set.calendar),
            _ => {}
        }
    }

    pub fn of(&self, instrument: InstrumentId) -> &TradingCalendar {
        self.0.get(&instrument).unwrap_or(&TradingCalendar::NONE)
    }
}

#[cfg(test)]
mod tests {
    use protocol::command::CalendarEntry;
    use protocol::event::{CalendarSet, KillSwitchSet, RiskLimitsSet};

    use super::*;

    #[test]
    fn the_last_setting_wins() {
        let mut controls = Controls::default();
        let (account, instrument) = (AccountId(3), InstrumentId(2));
        let limits = RiskLimits { open_orders_max: 5, ..RiskLimits::default() };
        let all = (AccountId::NONE, InstrumentId::NONE);
        controls.apply(&RiskLimitsSet { account, instrument, limits }.into());
        let (everyone, anything) = all;
        controls.apply(&RiskLimitsSet { account: everyone, instrument: anything, limits }.into());
        assert_eq!(
            controls.risk().map(|it| (it.0, it.1)).collect::<Vec<_>>(),
            [all, (account, instrument)]
        );
        let none = RiskLimits::default();
        controls.apply(&RiskLimitsSet { account, instrument, limits: none }.into());
        assert_eq!((controls.risk().count(), controls.risk_of(account, instrument)), (1, none));
        for (account, engaged) in [(account, true), (AccountId::NONE, true), (account, false)] {
            controls.apply(&KillSwitchSet { account, engaged }.into());
        }
        assert!(controls.is_venue_stopped && controls.stopped.is_empty());
        let mut entries = controls.calendar(instrument).entries;
        entries[0] = CalendarEntry { weekdays: 1, ..CalendarEntry::NONE };
        controls.apply(&CalendarSet { instrument, entries }.into());
        assert_eq!(controls.calendar(instrument).entries, entries);
    }
}
