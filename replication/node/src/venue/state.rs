//! The configurable part of the venue's state, built by folding events.

use engine::Engine;
use protocol::calendar::TradingCalendar;
use protocol::command::{
    AccountName, ApiKey, FieldChecksums, KEY_MATERIAL_LENGTH_MAX, RiskLimits, TradingRules,
    TransferId, VenueLimits, account_permission,
};
use protocol::event::{FeesSet, TransferExecuted};
use protocol::futures::ContractDefinition;
use protocol::instrument::{AssetName, Symbol};
use protocol::mirror::MirrorPolicy;
use protocol::price_model::PriceModel;
use protocol::short_sales::{LendingTerms, MarginRates};
use protocol::trading_day::TradingDay;
use protocol::{
    AccountId, AssetId, Bytes, Event, FeeScope, InstrumentDefinition, InstrumentId,
    InstrumentStatus, KeyKind, Price, RateLimitInterval, RateLimitKind, Text,
};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AccountState {
    pub id: AccountId,
    pub trade_group: u32,
    pub permissions: u8,
}

impl AccountState {
    pub fn may_sell_short(&self) -> bool {
        self.permissions & account_permission::SHORT_SALES != 0
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyState {
    pub account: AccountId,
    pub kind: KeyKind,
    pub permissions: u8,
    /// Sealed secret or DER of a public key.
    pub material: Bytes<KEY_MATERIAL_LENGTH_MAX>,
}

/// Commission rates in counts of 10^-8.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Rates {
    pub maker: u32,
    pub taker: u32,
}

/// The key of a rate limit.
pub type RateLimitId = (RateLimitKind, RateLimitInterval, u32);

/// The state of the venue: what a configuration is compared with.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct VenueState {
    /// The version of the rules. `None` before genesis.
    pub rules: Option<u32>,
    pub instruments: BTreeMap<Symbol, InstrumentDefinition>,
    /// The terms of those instruments that are contracts.
    pub contracts: BTreeMap<Symbol, ContractDefinition>,
    pub accounts: BTreeMap<AccountName, AccountState>,
    pub keys: BTreeMap<ApiKey, KeyState>,
    pub venue_fees: Option<Rates>,
    pub instrument_fees: BTreeMap<Symbol, Rates>,
    pub account_fees: BTreeMap<AccountName, Rates>,
    /// Spot commission is charged in the quote asset.
    pub charges_in_quote: bool,
    /// The accounts that pay their commission in BNB.
    pub bnb_burn: BTreeSet<AccountName>,
    pub margin_rates: MarginRates,
    pub rate_limits: BTreeMap<RateLimitId, u32>,
    pub limits: VenueLimits,
    pub idempotency_window_s: u32,
    pub trading: BTreeMap<Symbol, TradingRules>,
    pub calendars: BTreeMap<Symbol, TradingCalendar>,
    pub trading_days: BTreeMap<Symbol, TradingDay>,
    pub mirrors: BTreeMap<Symbol, MirrorPolicy>,
    pub price_models: BTreeMap<Symbol, PriceModel>,
    /// An empty name is every account, every instrument.
    pub risk: BTreeMap<(AccountName, Symbol), RiskLimits>,
    /// Every transfer that was executed, by its id.
    pub transfers: BTreeMap<TransferId, TransferExecuted>,
    /// Checksums of the configuration file's fields when it was last applied, by item.
    pub configuration: BTreeMap<u64, FieldChecksums>,
    /// A state that begins with saved read models lacks the trades before them.
    last_trades: BTreeMap<Symbol, Price>,
    /// They have the status BREAK, which a calendar or an operator can give to others too.
    delisted: BTreeSet<Symbol>,
    /// It lacks the stocks that have the default terms.
    lending: BTreeMap<Symbol, LendingTerms>,
    /// The assets that each account owes.
    loans: BTreeSet<(AccountId, AssetId)>,
    symbols: BTreeMap<InstrumentId, Symbol>,
    /// The terms of a new contract, until its instrument is defined.
    new_contracts: BTreeMap<InstrumentId, ContractDefinition>,
    names: BTreeMap<AccountId, AccountName>,
    assets: BTreeMap<AssetId, AssetName>,
}

impl VenueState {
    /// The venue as an engine has it.
    pub fn of(engine: &Engine) -> VenueState {
        let (mut state, mut events) = (VenueState::default(), Vec::new());
        engine.describe(&mut events);
        engine.describe_loans(&mut events);
        events.iter().for_each(|event| state.apply(event));
        for (instrument, symbol) in &state.symbols {
            let price = engine.order_book(*instrument).and_then(|book| book.last_trade_price());
            state.last_trades.extend(price.map(|price| (*symbol, price)));
        }
        state
    }

    /// The price of the last trade, or before a trading day's first one the last close. `None` if it has never traded.
    pub fn last_price(&self, symbol: &Symbol) -> Option<Price> {
        let last_trade = self.last_trades.get(symbol).copied();
        let Some(day) = self.trading_days.get(symbol) else { return last_trade };
        if !day.open.is_zero() {
            return last_trade.or(Some(day.open));
        }
        let has_moved = day.previous.close != self.instruments.get(symbol)?.reference_price;
        (last_trade.is_some() || has_moved).then_some(day.previous.close)
    }

    pub fn is_delisted(&self, symbol: &Symbol) -> bool {
        self.delisted.contains(symbol)
    }

    pub fn lending_terms(&self, stock: &Symbol) -> LendingTerms {
        self.lending.get(stock).copied().unwrap_or_default()
    }

    /// The first asset that an account owes.
    pub fn borrowed_asset(&self, account: AccountId) -> Option<AssetName> {
        let (_, asset) = self.loans.iter().find(|(borrower, _)| *borrower == account)?;
        self.asset_name(*asset)
    }

    /// The first account that owes this asset.
    pub fn borrower_of(&self, asset: AssetName) -> Option<AccountName> {
        let (account, _) =
            self.loans.iter().find(|(_, owed)| self.asset_name(*owed) == Some(asset))?;
        self.account_name(*account)
    }

    pub fn symbols(&self) -> impl Iterator<Item = (InstrumentId, Symbol)> {
        self.symbols.iter().map(|(id, symbol)| (*id, *symbol))
    }

    /// Folds one event. Events of orders change nothing here.
    #[inline]
    pub fn apply(&mut self, event: &Event) {
        use Event::*;
        // A start-up replays millions of these.
        let is_frequent = matches!(
            event,
            CommandBegan(_) | CommandAnswered(_) | BalanceChanged(_) | BookChanged(_)
        );
        if !is_frequent {
            self.fold(event);
        }
    }

    fn fold(&mut self, event: &Event) {
        match event {
            Event::RulesSet(event) => self.rules = Some(event.rules),
            Event::AssetDefined(event) => {
                self.assets.insert(event.asset, event.name);
            }
            Event::InstrumentDefined(event) => {
                self.symbols.insert(event.instrument, event.definition.symbol);
                self.instruments.insert(event.definition.symbol, event.definition);
                self.end_delisting(event.instrument, event.definition.status);
                let terms = self.new_contracts.remove(&event.instrument);
                self.contracts.extend(terms.map(|it| (event.definition.symbol, it)));
            }
            Event::ContractDefined(event) => {
                match self.symbols.get(&event.instrument) {
                    Some(symbol) => self.contracts.insert(*symbol, event.contract),
                    None => self.new_contracts.insert(event.instrument, event.contract),
                };
            }
            Event::InstrumentStatusSet(event) => {
                let symbol = self.symbols.get(&event.instrument);
                let definition = symbol.and_then(|symbol| self.instruments.get_mut(symbol));
                if let Some(definition) = definition {
                    definition.status = event.status;
                }
                self.end_delisting(event.instrument, event.status);
            }
            Event::InstrumentDelisted(event) => {
                self.delisted.extend(self.symbols.get(&event.instrument));
            }
            Event::AccountDefined(event) => {
                let (id, trade_group) = (event.account, event.trade_group);
                let account = AccountState { id, trade_group, permissions: event.permissions };
                self.names.insert(id, event.name);
                self.accounts.insert(event.name, account);
            }
            Event::KeyAdded(event) => {
                let key = KeyState {
                    account: event.account,
                    kind: event.kind,
                    permissions: event.permissions,
                    material: event.material,
                };
                self.keys.insert(event.key, key);
            }
            Event::KeyRemoved(event) => {
                self.keys.remove(&event.key);
            }
            Event::FeesSet(event) => self.set_fees(event),
            Event::BnbBurnSet(event) => {
                let name = self.account_name(event.account).unwrap_or_default();
                match event.is_enabled {
                    true => self.bnb_burn.insert(name),
                    false => self.bnb_burn.remove(&name),
                };
            }
            Event::RateLimitSet(event) => {
                let id = (event.kind, event.interval, event.interval_count);
                let limit = (event.limit != 0).then_some(event.limit);
                set_entry(&mut self.rate_limits, Some(&id), limit);
            }
            Event::VenueLimitsSet(event) => self.limits = event.limits,
            Event::IdempotencyWindowSet(event) => self.idempotency_window_s = event.window_s,
            Event::TradingRulesSet(event) => {
                if let Some(symbol) = self.symbols.get(&event.instrument) {
                    self.trading.insert(*symbol, event.rules);
                }
            }
            Event::CalendarSet(event) => {
                if let Some(symbol) = self.symbols.get(&event.instrument) {
                    self.calendars.insert(*symbol, TradingCalendar::weekly_in_utc(event.entries));
                }
            }
            Event::TradingCalendarSet(event) => {
                if let Some(symbol) = self.symbols.get(&event.instrument) {
                    self.calendars.insert(*symbol, event.calendar);
                }
            }
            Event::TradingDaySet(event) => {
                let symbol = self.symbols.get(&event.instrument);
                set_entry(&mut self.trading_days, symbol, event.current());
            }
            Event::CommissionAssetSet(event) => self.charges_in_quote = event.is_quote,
            Event::MarginRatesSet(event) => self.margin_rates = event.rates,
            Event::LendingTermsSet(event) => {
                let symbol = self.symbols.get(&event.instrument);
                let is_set = event.terms != LendingTerms::default();
                set_entry(&mut self.lending, symbol, is_set.then_some(event.terms));
            }
            Event::LoanChanged(loan) if loan.borrowed.is_zero() => {
                self.loans.remove(&(loan.account, loan.asset));
            }
            Event::LoanChanged(loan) => {
                self.loans.insert((loan.account, loan.asset));
            }
            Event::MirrorSet(event) => {
                let symbol = self.symbols.get(&event.instrument);
                let is_set = event.account != AccountId::NONE;
                set_entry(&mut self.mirrors, symbol, is_set.then_some(event.policy));
            }
            Event::PriceModelSet(event) => {
                let symbol = self.symbols.get(&event.instrument);
                let is_set = !event.model.is_none();
                set_entry(&mut self.price_models, symbol, is_set.then_some(event.model));
            }
            Event::RiskLimitsSet(event) => {
                let account = self.names.get(&event.account).copied().unwrap_or_default();
                let symbol = self.symbols.get(&event.instrument).copied().unwrap_or_default();
                let is_set = event.limits != RiskLimits::default();
                set_entry(&mut self.risk, Some(&(account, symbol)), is_set.then_some(event.limits));
            }
            Event::ConfigurationRecorded(event) => {
                self.configuration.insert(event.item, event.fields);
            }
            Event::Trade(trade) => {
                if let Some(symbol) = self.symbols.get(&trade.instrument) {
                    self.last_trades.insert(*symbol, trade.price);
                }
            }
            Event::TransferExecuted(event) => {
                self.transfers.insert(event.transfer, *event);
            }
            _ => {}
        }
    }

    /// Any status but BREAK lists an instrument again.
    fn end_delisting(&mut self, instrument: InstrumentId, status: InstrumentStatus) {
        if status != InstrumentStatus::Break
            && let Some(symbol) = self.symbols.get(&instrument)
        {
            self.delisted.remove(symbol);
        }
    }

    fn set_fees(&mut self, event: &FeesSet) {
        let rates = Rates { maker: event.maker, taker: event.taker };
        let (own_rates, name) = match event.scope {
            FeeScope::Venue => return self.venue_fees = Some(rates),
            FeeScope::Instrument => {
                (&mut self.instrument_fees, self.symbols.get(&event.instrument))
            }
            FeeScope::Account => (&mut self.account_fees, self.names.get(&event.account)),
        };
        set_entry(own_rates, name, (!event.is_removal()).then_some(rates));
    }

    /// The rates that are set in this scope. `name` is empty for the venue.
    pub fn fees(&self, scope: FeeScope, name: &Text<32>) -> Option<Rates> {
        match scope {
            FeeScope::Venue => self.venue_fees,
            FeeScope::Instrument => self.instrument_fees.get(name).copied(),
            FeeScope::Account => self.account_fees.get(name).copied(),
        }
    }

    pub fn account_name(&self, account: AccountId) -> Option<AccountName> {
        self.names.get(&account).copied()
    }

    /// Ids of all assets.
    pub fn assets(&self) -> impl Iterator<Item = AssetId> + Clone + '_ {
        self.assets.keys().copied()
    }

    pub fn asset_name(&self, asset: AssetId) -> Option<AssetName> {
        self.assets.get(&asset).copied()
    }
}

/// Inserts the value, or removes the entry if there is no value. An unknown key changes nothing.
fn set_entry<K: Ord + Copy, V>(map: &mut BTreeMap<K, V>, key: Option<&K>, value: Option<V>) {
    let Some(key) = key else { return };
    match value {
        Some(value) => map.insert(*key, value),
        None => map.remove(key),
    };
}
