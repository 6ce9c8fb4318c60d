//! The configuration plan: the commands that start-up proposes to bring the state to the configuration.
//!
//! Anything that the configuration does not state is left alone, so [`crate::Deletions`] states the defaults of deleted
//! items. A difference that no command can resolve fails the plan, with the line of the file.

use super::contract::{DEFAULT_RATES, DEMO_WALLET, INSURANCE_ACCOUNT, collision};
use super::instrument_fields::instrument_fields;
use super::key::Material;
use super::local::IDEMPOTENCY_WINDOW;
use super::rules::{risk_text, rules_fields};
use super::short_sales::{lending_text, margin_text};
use super::source::{ConfigError, Source};
use super::venue::{ACCOUNT_PERMISSIONS, KEY_PERMISSIONS};
use super::venue::{Deposit, Fees, Instrument, Key, KeySettings, RateLimit, Risk, Venue};
use super::{
    Account, Config, calendar, fix_senders, history, names, stock_commission, venue_limits,
};
use engine::RULES_VERSION;
use gateway_core::calendar::Schedule;
use gateway_core::exchange_info::shape::{FILTERS, decimal_text};
use gateway_core::state::fix_senders::FixSenders;
use gateway_core::state::limits::RULES_PER_KIND_MAX;
use node::seal::Sealer;
use node::venue::{AccountState, KeyState, Rates, VenueState};
use protocol::command::*;
use protocol::event::TransferExecuted;
use protocol::futures::{ContractDefinition, DefineContract};
use protocol::instrument::{AssetName, Symbol};
use protocol::price_model::PriceModel;
use protocol::short_sales::{LendingTerms, MarginRates, SetLendingTerms, SetMarginRates};
use protocol::{
    Amount, Bytes, Command, Envelope, FeeScope, InstrumentDefinition, KeyKind, RateLimitKind,
    TransferDirection,
};
use std::collections::BTreeMap;
use std::fmt;

/// One command and its description.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// With `Envelope::INTERNAL`; the caller sets the origin.
    pub command: Command,
    /// `+ account alice …`; more than one line where several fields change.
    pub text: String,
    /// The place in the configuration that requires it.
    pub source: Source,
}

/// The commands in an order in which they succeed. Prints as what a start would propose.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plan {
    /// The log is empty: [`Plan::genesis`] goes first.
    pub is_new: bool,
    pub steps: Vec<Step>,
}

impl Plan {
    pub fn is_empty(&self) -> bool {
        !self.is_new && self.steps.is_empty()
    }

    /// The first command of a new log. The caller generates the seed. A gateway joins after it, and the other
    /// commands carry that gateway's origin.
    pub fn genesis(&self, seed: u64) -> Option<Command> {
        let genesis = Genesis { envelope: Envelope::INTERNAL, seed, rules: RULES_VERSION };
        self.is_new.then(|| genesis.into())
    }

    /// The plan's text, and below it the differences from the file that the admin API has made, and a start keeps.
    pub fn text_with_differences(&self, kept: &Plan) -> String {
        let mut text =
            if self.is_empty() { "nothing to propose\n".to_owned() } else { self.to_string() };
        text += "not applied, because the admin API has changed it and the file has not:\n";
        let lines = kept.steps.iter().flat_map(|step| step.text.lines());
        text.extend(lines.map(|line| format!("  {line}\n")));
        text
    }

    /// The commands after genesis.
    pub fn commands(&self) -> impl Iterator<Item = &Command> {
        self.steps.iter().map(|step| &step.command)
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_empty() {
            return writeln!(f, "nothing to propose: the state is as configured");
        }
        if self.is_new {
            writeln!(f, "+ genesis with version {RULES_VERSION} of the rules")?;
        }
        self.steps.iter().try_for_each(|step| writeln!(f, "{}", step.text))
    }
}

/// How many conflicts are printed.
const CONFLICTS_SHOWN_MAX: usize = 20;

/// Differences that cannot be proposed, each with its location.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlanError(pub Vec<ConfigError>);

impl fmt::Display for PlanError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, conflict) in self.0.iter().take(CONFLICTS_SHOWN_MAX).enumerate() {
            let line_feed = if index == 0 { "" } else { "\n" };
            write!(f, "{line_feed}! {conflict}")?;
        }
        match self.0.len().saturating_sub(CONFLICTS_SHOWN_MAX) {
            0 => Ok(()),
            more => write!(f, "\n! and {more} more"),
        }
    }
}

impl std::error::Error for PlanError {}

/// Compares the configuration with the state.
pub fn plan(config: &Config, state: &VenueState, sealer: &Sealer) -> Result<Plan, PlanError> {
    unchecked(config, state, sealer)?.checked(state)
}

/// Like [`plan`], without the memory of a scratch engine, for a caller that makes [`Plan::dry_run`] on its own engine.
pub fn unchecked(config: &Config, state: &VenueState, sealer: &Sealer) -> Result<Plan, PlanError> {
    check_names(&[&config.venue], state)?;
    let mut plan = compare(config, &[], state, sealer)?;
    plan.steps.extend(commission_steps(config, &[&config.venue], state));
    Ok(plan)
}

/// Like [`plan`], for a configuration on top of the demo's. The demo's contracts and deposits come last, because
/// the configuration may define their index and their assets in the demo's place.
pub fn plan_with_demo(
    (config, demo): (&Config, &Config),
    state: &VenueState,
    sealer: &Sealer,
) -> Result<Plan, PlanError> {
    let demo = without_collisions(demo, &config.venue, state);
    check_names(&[&config.venue, &demo.venue], state)?;
    let mut spot = demo.clone();
    spot.venue.remove_contracts(|_| true);
    // Both are compared with the same state, so the demo's value would be set twice, or win over the configured one.
    spot.venue.charges_in_quote.take_if(|_| config.venue.charges_in_quote.is_some());
    spot.venue.stocks_pay_in_shares |= config.venue.stocks_pay_in_shares;
    let configured = compare(config, &[], state, sealer)?;
    let of_demo = compare(&spot, &config.venue.accounts, state, sealer)?;
    let mut contracts = Planner::new(state, sealer);
    contracts.contracts(&demo.venue);
    let mut contracts = contracts.finish()?.steps;
    // Both may propose the insurance account.
    contracts.retain(|it| configured.steps.iter().all(|step| step.command != it.command));
    let is_deposit = |it: &Step| matches!(it.command, Command::Transfer(_));
    let (demo_deposits, mut steps): (Vec<_>, Vec<_>) =
        of_demo.steps.into_iter().partition(is_deposit);
    let may_need_contract = |step: &Step| {
        is_deposit(step) || matches!(step.command, Command::SetFees(_) | Command::SetRiskLimits(_))
    };
    let (later, earlier): (Vec<_>, Vec<_>) =
        configured.steps.into_iter().partition(may_need_contract);
    steps.extend([earlier, contracts, later, demo_deposits].concat());
    steps.extend(commission_steps(config, &[&config.venue, &demo.venue], state));
    Plan { steps, ..configured }.checked(state)
}

fn commission_steps(config: &Config, venues: &[&Venue], state: &VenueState) -> Vec<Step> {
    let mut steps = Vec::new();
    for definition in stock_commission::redefinitions(config, venues, state) {
        let symbol = definition.symbol;
        let old = instrument_fields(&state.instruments[&symbol]);
        let text =
            changed_lines(&format!("instrument {symbol}"), &old, &instrument_fields(&definition));
        let command = DefineInstrument { envelope: ENVELOPE, definition }.into();
        steps.push(Step { command, text, source: Source::Default });
    }
    steps
}

/// The demo without those of its own contracts whose names are in use, and without funds that no contract needs.
pub fn without_collisions(demo: &Config, configured: &Venue, state: &VenueState) -> Config {
    let mut fitting = demo.clone();
    fitting.venue.remove_contracts(|it| {
        matches!(it.source, Source::File(_))
            && collision(it, &[configured, &demo.venue], state).is_some()
    });
    let is_used = |it: &Instrument| it.definition.quote.as_str() == DEMO_WALLET;
    if !fitting.venue.contracts().chain(configured.contracts()).any(is_used) {
        fitting.venue.deposits.retain(|it| it.asset.as_str() != DEMO_WALLET);
    }
    fitting
}

fn check_names(venues: &[&Venue], state: &VenueState) -> Result<(), PlanError> {
    let instruments = venues.iter().flat_map(|it| &it.instruments);
    let mut found: Vec<_> = instruments.filter_map(|it| collision(it, venues, state)).collect();
    found.extend(names::undefined(venues, state));
    if found.is_empty() { Ok(()) } else { Err(PlanError(found)) }
}

/// `other_accounts` are defined elsewhere, and may get deposits too.
fn compare(
    config: &Config,
    other_accounts: &[Account],
    state: &VenueState,
    sealer: &Sealer,
) -> Result<Plan, PlanError> {
    let venue = &config.venue;
    let stocks_pay_in_shares = venue.stocks_pay_in_shares;
    let mut planner = Planner { stocks_pay_in_shares, ..Planner::new(state, sealer) };
    let is_new = state.rules.is_none();
    planner.rules();
    for instrument in venue.instruments.iter().filter(|it| it.contract.is_none()) {
        let symbol = instrument.definition.symbol;
        planner.at(&instrument.source).instrument(instrument);
        instrument.history_seed.iter().for_each(|seed| planner.history(instrument, *seed));
        instrument.trading.iter().for_each(|rules| planner.trading(symbol, *rules));
        instrument.calendar.iter().for_each(|calendar| planner.calendar(instrument, calendar));
        instrument.lending.iter().for_each(|terms| planner.lending(symbol, *terms));
    }
    venue.margin.iter().for_each(|margin| planner.at(&margin.source).margin(margin.rates));
    venue.assets.iter().for_each(|name| planner.at(&Source::Default).asset(*name));
    venue.accounts.iter().for_each(|it| planner.at(&it.source).account(it));
    venue.accounts.iter().for_each(|it| planner.at(&it.source).bnb_burn(it));
    planner.contracts(venue);
    venue.fees.iter().for_each(|it| planner.at(&it.source).fees(it));
    if let Some(is_quote) = venue.charges_in_quote {
        planner.at(&Source::Default).commission_asset(is_quote);
    }
    venue.keys.iter().for_each(|it| planner.at(&it.source).key(it));
    let steps = planner.steps.iter().map(|step| (&step.command, &step.source));
    planner.conflicts.extend(fix_senders::conflicts(steps, state, sealer));
    // Limits that are only our default are for a new log: an old one has its own.
    let limits = venue.rate_limits.iter().filter(|it| is_new || it.source != Source::Default);
    planner.rate_limits(&limits.collect::<Vec<_>>());
    planner.at(&Source::Default).venue_limits(&venue.limits);
    if is_new || config.is_given(IDEMPOTENCY_WINDOW) {
        planner.idempotency_window(config.local.idempotency_window_s);
    }
    venue.risk.iter().for_each(|it| planner.at(&it.source).risk(it));
    let accounts = venue.accounts.iter().chain(other_accounts);
    let holders = accounts.map(|account| (account.name, account.permissions)).collect();
    venue.deposits.iter().for_each(|it| planner.at(&it.source).deposit(it, &holders));
    planner.finish()
}

struct Planner<'p> {
    state: &'p VenueState,
    sealer: &'p Sealer,
    /// The source of the item that is being compared.
    source: Source,
    steps: Vec<Step>,
    conflicts: Vec<ConfigError>,
    /// The text of each change of a calendar, with the first symbol that has it.
    calendar_changes: BTreeMap<String, Symbol>,
    stocks_pay_in_shares: bool,
}

const ENVELOPE: Envelope = Envelope::INTERNAL;

impl<'p> Planner<'p> {
    fn new(state: &'p VenueState, sealer: &'p Sealer) -> Planner<'p> {
        Planner {
            state,
            sealer,
            source: Source::Default,
            steps: Vec::new(),
            conflicts: Vec::new(),
            calendar_changes: BTreeMap::new(),
            stocks_pay_in_shares: false,
        }
    }

    fn finish(self) -> Result<Plan, PlanError> {
        if !self.conflicts.is_empty() {
            return Err(PlanError(self.conflicts));
        }
        Ok(Plan { is_new: self.state.rules.is_none(), steps: self.steps })
    }

    /// Sets the source of the next steps.
    fn at(&mut self, source: &Source) -> &mut Self {
        self.source = source.clone();
        self
    }

    fn propose(&mut self, command: impl Into<Command>, text: String) {
        self.steps.push(Step { command: command.into(), text, source: self.source.clone() });
    }

    fn conflict(&mut self, source: &Source, what: String, allowed: impl Into<String>) {
        self.conflicts.push(ConfigError::new(source, what, allowed));
    }

    /// Proposes the contracts, with the insurance account and their default commission.
    fn contracts(&mut self, venue: &Venue) {
        let name = insurance_account();
        let is_missing = !self.state.accounts.contains_key(&name)
            && venue.accounts.iter().all(|it| it.name != name);
        if let Some(first) = venue.contracts().next().filter(|_| is_missing) {
            let permissions = account_permission::DEPOSIT | account_permission::WITHDRAW;
            let source = first.source.clone();
            let account = Account {
                name,
                trade_group: 0,
                permissions,
                short_sales: None,
                bnb_burn: None,
                source,
            };
            self.at(&first.source).account(&account);
        }
        for contract in venue.contracts() {
            self.at(&contract.source).instrument(contract);
            contract.history_seed.iter().for_each(|seed| self.history(contract, *seed));
            let (scope, name) = (FeeScope::Instrument, contract.definition.symbol);
            let is_given = venue.fees.iter().any(|it| (it.scope, it.name) == (scope, name));
            if !is_given && !self.state.instrument_fees.contains_key(&name) {
                let source = contract.source.clone();
                self.fees(&Fees { scope, name, rates: DEFAULT_RATES, source });
            }
        }
    }

    fn define(&mut self, wanted: &Instrument, definition: InstrumentDefinition, text: String) {
        let (envelope, insurance) = (ENVELOPE, insurance_account());
        match wanted.contract {
            Some(contract) => {
                self.propose(DefineContract { envelope, definition, contract, insurance }, text);
            }
            None => self.propose(DefineInstrument { envelope, definition }, text),
        }
    }

    fn instrument(&mut self, wanted: &Instrument) {
        let mut definition = wanted.definition;
        if self.stocks_pay_in_shares && definition.is_stock() {
            definition.flags |= protocol::instrument::flag::COMMISSION_IN_SHARES;
        }
        let symbol = definition.symbol;
        let kind = if wanted.contract.is_some() { "contract" } else { "instrument" };
        let Some(current) = self.state.instruments.get(&symbol) else {
            let filters = FILTERS.iter().filter(|shape| definition.filters.has(shape.bit));
            let filters: String = filters.map(|shape| format!(" {}", shape.name())).collect();
            let InstrumentDefinition { base, quote, status, .. } = definition;
            let text = format!("+ {kind} {symbol} {base}/{quote} {status}{filters}");
            return self.define(wanted, definition, text);
        };
        let assets =
            [("base", current.base, definition.base), ("quote", current.quote, definition.quote)];
        let mut is_other = false;
        for (what, current, wanted_asset) in assets.iter().filter(|it| it.1 != it.2) {
            is_other = true;
            let what = format!("cannot change {what} of {symbol} from {current} to {wanted_asset}");
            self.conflict(&wanted.source, what, current.as_str());
        }
        if is_other {
            return;
        }
        if !wanted.status_given {
            definition.status = current.status;
        }
        // The status has its own command: a definition may not change it.
        let status = definition.status;
        definition.status = current.status;
        let terms = self.state.contracts.get(&symbol);
        let (mut old, mut new) = (instrument_fields(current), instrument_fields(&definition));
        old.extend(terms.into_iter().flat_map(contract_fields));
        new.extend(wanted.contract.iter().flat_map(contract_fields));
        let mut text = changed_lines(&format!("{kind} {symbol}"), &old, &new);
        if text.is_empty() {
            text = format!("~ {kind} {symbol} in what its absent filters hold");
        }
        if definition != *current || wanted.contract.as_ref() != terms {
            self.define(wanted, definition, text);
        }
        // A volatility auction ends by itself.
        let is_interrupted = current.status == protocol::InstrumentStatus::VolatilityAuction;
        if status != current.status && !is_interrupted {
            let text = format!("~ {kind} {symbol} status  {} → {status}", current.status);
            self.propose(SetInstrumentStatus { envelope: ENVELOPE, symbol, status }, text);
        }
    }

    fn asset(&mut self, name: AssetName) {
        if !self.state.assets().any(|asset| self.state.asset_name(asset) == Some(name)) {
            self.propose(DefineAsset { envelope: ENVELOPE, name }, format!("+ asset {name}"));
        }
    }

    /// Only a new instrument gets a history: an older one may have trades of that time. Generated prices bring their
    /// own.
    fn history(&mut self, wanted: &Instrument, seed: u32) {
        let symbol = wanted.definition.symbol;
        if !self.state.instruments.contains_key(&symbol) && wanted.prices.generated().is_none() {
            let mut history = history::of(&wanted.definition, seed);
            if wanted.has_trading_days() {
                history.seed |= PriceModel::STOCK;
            }
            let text = format!("+ synthetic history of {symbol} from seed {seed}");
            self.propose(SetSyntheticHistory { envelope: ENVELOPE, symbol, history }, text);
        }
    }

    fn bnb_burn(&mut self, wanted: &Account) {
        let (account, current) = (wanted.name, self.state.bnb_burn.contains(&wanted.name));
        if let Some(is_enabled) = wanted.bnb_burn.filter(|it| *it != current) {
            let text = format!("~ account {account} bnb_burn  {current} → {is_enabled}");
            self.propose(SetBnbBurn { envelope: ENVELOPE, account, is_enabled }, text);
        }
    }

    fn account(&mut self, wanted: &Account) {
        let Account { name, trade_group, mut permissions, .. } = *wanted;
        let current = self.state.accounts.get(&name);
        if wanted.short_sales.unwrap_or(current.is_some_and(AccountState::may_sell_short)) {
            permissions |= account_permission::SHORT_SALES;
        } else if let Some(asset) = current.and_then(|own| self.state.borrowed_asset(own.id)) {
            let what = format!("cannot end the short sales of account {name}: it owes {asset}");
            let allowed = "short_sales = true until it has repaid; `outcry recall` buys shares in";
            return self.conflict(&wanted.source, what, allowed);
        }
        let shown = account_text(trade_group, permissions);
        let text = match current {
            Some(current)
                if (current.trade_group, current.permissions) == (trade_group, permissions) =>
            {
                return;
            }
            Some(current) => {
                let old = account_text(current.trade_group, current.permissions);
                format!("~ account {name}  {old} → {shown}")
            }
            None => format!("+ account {name} {shown}"),
        };
        self.propose(DefineAccount { envelope: ENVELOPE, name, trade_group, permissions }, text);
    }

    fn fees(&mut self, wanted: &Fees) {
        let Fees { scope, name, rates, .. } = wanted;
        let (current, of) = match scope {
            // Nothing was set: they are 0.
            FeeScope::Venue => {
                (Some(self.state.venue_fees.unwrap_or_default()), "the venue".to_string())
            }
            FeeScope::Instrument => {
                (self.state.instrument_fees.get(name).copied(), format!("instrument {name}"))
            }
            FeeScope::Account => {
                (self.state.account_fees.get(name).copied(), format!("account {name}"))
            }
        };
        let text = match current {
            Some(current) if current == *rates => return,
            Some(current) => {
                format!("~ fees of {of}  {} → {}", rates_text(current), rates_text(*rates))
            }
            None => format!("+ fees of {of} {}", rates_text(*rates)),
        };
        let (scope, name, Rates { maker, taker }) = (*scope, *name, *rates);
        self.propose(SetFees { envelope: ENVELOPE, scope, name, maker, taker }, text);
    }

    fn key(&mut self, wanted: &Key) {
        match wanted.complete(self.sealer, self.state) {
            Ok(keys) => keys.iter().for_each(|key| self.complete_key(key)),
            Err(error) => self.conflict(&wanted.source, format!("{error:#}"), ""),
        }
    }

    fn complete_key(&mut self, Key { key, account, settings, source, .. }: &Key) {
        let current = self.state.keys.get(key);
        let Some(settings) = settings else {
            let removal = Command::from(RemoveKey { envelope: ENVELOPE, key: *key });
            // A generated key may be listed both by itself and through its name.
            if current.is_some() && self.steps.iter().all(|step| step.command != removal) {
                self.propose(removal, format!("- key {key} of account {account}"));
            }
            return;
        };
        let shown = key_text(account, settings.kind, settings.permissions, &settings.fix_senders);
        let text = match current {
            None => format!("+ key {key} {shown}"),
            Some(current) => {
                let holder = self.state.account_name(current.account).unwrap_or_default();
                let senders = fix_senders::stored(key, current.material.as_bytes(), self.sealer);
                let old = key_text(&holder, current.kind, current.permissions, &senders);
                match self.is_same_material(key, current, settings) {
                    true if old == shown => return,
                    true => format!("~ key {key}  {old} → {shown}"),
                    false => format!("~ key {key}  {old} → {shown}, with other material ***"),
                }
            }
        };
        let material = match &settings.material {
            Material::PublicKey(der) => Bytes::new(der).map_err(|error| error.to_string()),
            Material::GeneratedSecret => unreachable!("the key has its secret"),
            Material::Secret(secret) => self
                .sealer
                .seal(&settings.fix_senders.join(secret.as_bytes()), key.as_str().as_bytes())
                .map_err(|error| error.to_string())
                .and_then(|sealed| Bytes::new(&sealed).map_err(|error| error.to_string())),
        };
        match material {
            Ok(material) => {
                let (account, key) = (*account, *key);
                let KeySettings { kind, permissions, .. } = *settings;
                let envelope = ENVELOPE;
                let command = AddKey { envelope, account, key, kind, permissions, material };
                self.propose(command, text);
            }
            Err(what) => self.conflict(source, format!("cannot store key {key}: {what}"), ""),
        }
    }

    /// Sealing is randomized, so secrets are compared unsealed. A secret that this directory's key cannot unseal
    /// is useless, and is sealed again.
    fn is_same_material(&self, key: &ApiKey, current: &KeyState, settings: &KeySettings) -> bool {
        match &settings.material {
            _ if current.kind != settings.kind => false,
            Material::GeneratedSecret => unreachable!("the key has its secret"),
            Material::PublicKey(der) => current.material.as_bytes() == der,
            Material::Secret(secret) => {
                let aad = key.as_str().as_bytes();
                let joined = self.sealer.unseal(current.material.as_bytes(), aad);
                joined
                    .is_ok_and(|joined| FixSenders::split(joined.as_bytes()).0 == secret.as_bytes())
            }
        }
    }

    /// Removals come first, because they make room for other limits. A gateway applies only
    /// `RULES_PER_KIND_MAX` limits of a kind and ignores the rest.
    fn rate_limits(&mut self, wanted: &[&RateLimit]) {
        let mut current = self.state.rate_limits.clone();
        for it in wanted {
            match it.limit {
                0 => current.remove(&it.id),
                limit => current.insert(it.id, limit),
            };
        }
        for kind in RateLimitKind::ALL {
            let of_kind = current.keys().filter(|(it, ..)| it == kind);
            let windows: Vec<String> =
                of_kind.map(|(_, interval, count)| format!("{count} {interval}")).collect();
            if windows.len() > RULES_PER_KIND_MAX {
                let last =
                    wanted.iter().rfind(|it| it.id.0 == *kind && it.source != Source::Default);
                let source = last.map_or(Source::Default, |it| it.source.clone());
                let (count, windows) = (windows.len(), windows.join(", "));
                let what = format!("{count} rate limits of kind {kind}: per {windows}");
                let allowed = format!("{RULES_PER_KIND_MAX} of a kind; limit = 0 takes one away");
                self.conflict(&source, what, allowed);
            }
        }
        let (removed, kept): (Vec<&RateLimit>, Vec<_>) =
            wanted.iter().partition(|it| it.limit == 0);
        removed.into_iter().chain(kept).for_each(|it| self.at(&it.source).rate_limit(it));
    }

    fn rate_limit(&mut self, wanted: &RateLimit) {
        let RateLimit { id, limit, .. } = wanted;
        let (kind, interval, interval_count) = *id;
        let what = format!("rate limit {kind} per {interval_count} {interval}");
        let text = match (self.state.rate_limits.get(id), *limit) {
            (None, 0) => return,
            (Some(current), limit) if *current == limit => return,
            (None, limit) => format!("+ {what} {limit}"),
            (Some(current), 0) => format!("- {what} {current}"),
            (Some(current), limit) => format!("~ {what}  {current} → {limit}"),
        };
        let limit = *limit;
        let command = SetRateLimit { envelope: ENVELOPE, kind, interval, interval_count, limit };
        self.propose(command, text);
    }

    fn venue_limits(&mut self, wanted: &BTreeMap<&str, u32>) {
        let current = self.state.limits;
        let mut limits = current;
        for (key, limit) in venue_limits::by_key(&mut limits) {
            *limit = wanted.get(key).copied().unwrap_or(*limit);
        }
        if limits != current {
            let text = changed_lines(
                "venue",
                &venue_limits::fields(current),
                &venue_limits::fields(limits),
            );
            self.propose(SetVenueLimits { envelope: ENVELOPE, limits }, text);
        }
    }

    /// Upgrades an old log to the newest rules from this point on.
    fn rules(&mut self) {
        if let Some(rules) = self.state.rules.filter(|rules| *rules < RULES_VERSION) {
            let text = format!("~ version of the rules  {rules} → {RULES_VERSION}");
            self.propose(SetRules { envelope: ENVELOPE, rules: RULES_VERSION }, text);
        }
    }

    fn idempotency_window(&mut self, window_s: u32) {
        let current = self.state.idempotency_window_s;
        if window_s != current {
            let text = format!("~ venue {IDEMPOTENCY_WINDOW}  {current} → {window_s}");
            self.propose(SetIdempotencyWindow { envelope: ENVELOPE, window_s }, text);
        }
    }

    fn trading(&mut self, symbol: Symbol, rules: TradingRules) {
        let current = self.state.trading.get(&symbol).copied().unwrap_or_default();
        let subject = format!("trading of {symbol}");
        let text = changed_lines(&subject, &rules_fields(&current), &rules_fields(&rules));
        if !text.is_empty() {
            self.propose(SetTradingRules { envelope: ENVELOPE, symbol, rules }, text);
        }
    }

    fn lending(&mut self, symbol: Symbol, terms: LendingTerms) {
        let current = self.state.lending_terms(&symbol);
        if terms != current {
            let change = format!("{} → {}", lending_text(current), lending_text(terms));
            let text = format!("~ lending of {symbol}  {change}");
            self.propose(SetLendingTerms { envelope: ENVELOPE, symbol, terms }, text);
        }
    }

    fn margin(&mut self, rates: MarginRates) {
        let current = self.state.margin_rates;
        if rates != current {
            let text = format!("~ margin  {} → {}", margin_text(current), margin_text(rates));
            self.propose(SetMarginRates { envelope: ENVELOPE, rates }, text);
        }
    }

    fn calendar(&mut self, instrument: &Instrument, wanted: &Schedule) {
        let symbol = instrument.definition.symbol;
        let current =
            Schedule::of(self.state.calendars.get(&symbol), self.state.trading_days.get(&symbol));
        if current == *wanted {
            return;
        }
        let enters_phase = match self.state.instruments.get(&symbol) {
            Some(existing) => wanted.enters_phase(existing.status, &current),
            None => instrument.begins_in_phase,
        };
        let mut change = calendar::change_text(&current, wanted);
        let first = *self.calendar_changes.entry(change.clone()).or_insert(symbol);
        if first != symbol {
            change = format!("like {first}");
        }
        self.propose(
            wanted.command(symbol, enters_phase),
            format!("~ calendar of {symbol}  {change}"),
        );
    }

    fn commission_asset(&mut self, is_quote: bool) {
        if is_quote != self.state.charges_in_quote {
            let change = if is_quote { "received → quote" } else { "quote → received" };
            let text = format!("~ fees of the venue asset  {change}");
            self.propose(SetCommissionAsset { envelope: ENVELOPE, is_quote }, text);
        }
    }

    fn risk(&mut self, wanted: &Risk) {
        let Risk { account, symbol, limits, .. } = *wanted;
        let current = self.state.risk.get(&(account, symbol)).copied();
        let whose = match account.as_str() {
            "" => "all accounts".to_string(),
            name => format!("account {name}"),
        };
        let what = match symbol.as_str() {
            "" => format!("risk of {whose}"),
            symbol => format!("risk of {whose} on {symbol}"),
        };
        let is_none = limits == RiskLimits::default();
        let text = match current {
            Some(current) if current == limits => return,
            None if is_none => return,
            Some(current) if is_none => format!("- {what} {}", risk_text(&current)),
            Some(current) => format!("~ {what}  {} → {}", risk_text(&current), risk_text(&limits)),
            None => format!("+ {what} {}", risk_text(&limits)),
        };
        self.propose(SetRiskLimits { envelope: ENVELOPE, account, symbol, limits }, text);
    }

    /// `holders`: the configured accounts with their permissions.
    fn deposit(&mut self, wanted: &Deposit, holders: &BTreeMap<AccountName, u8>) {
        let Deposit { id, account, asset, amount, source } = wanted;
        if let Some(executed) = self.state.transfers.get(id) {
            if let Some(what) = self.transfer_differs(wanted, executed) {
                let what = format!("cannot change deposit {id}: {what}");
                self.conflict(source, what, "as it was executed, or a [[deposit]] with a new id");
            }
            return;
        }
        if holders.get(account).is_none_or(|it| it & account_permission::DEPOSIT == 0) {
            let what = format!("account {account} may not deposit, and {id} is a deposit to it");
            return self.conflict(source, what, "permissions with \"DEPOSIT\"");
        }
        let shown = amount_text(*amount);
        let text = format!("+ deposit {id}: {shown} {asset} to {account}");
        let command = Transfer {
            envelope: ENVELOPE,
            transfer: *id,
            account: *account,
            asset: *asset,
            direction: TransferDirection::Deposit,
            amount: *amount,
        };
        self.propose(command, text);
    }

    fn transfer_differs(&self, wanted: &Deposit, executed: &TransferExecuted) -> Option<String> {
        let account = self.state.account_name(executed.account).unwrap_or_default();
        let asset = self.state.asset_name(executed.asset).unwrap_or_default();
        let is_same = executed.direction == TransferDirection::Deposit
            && (account, asset, executed.amount) == (wanted.account, wanted.asset, wanted.amount);
        let (what, amount) = (executed.direction, amount_text(executed.amount));
        (!is_same).then(|| {
            let wanted_amount = amount_text(wanted.amount);
            format!(
                "executed as {what} of {amount} {asset}, account {account}; the file says \
                 {wanted_amount} {}, account {}",
                wanted.asset, wanted.account
            )
        })
    }
}

/// One line for each field that differs. Both lists have the same keys in the same order.
fn changed_lines<K, V>(subject: &str, old: &[(K, V)], new: &[(K, V)]) -> String
where
    K: fmt::Display,
    V: fmt::Display + PartialEq,
{
    let mut lines = Vec::new();
    for ((key, old), (_, new)) in old.iter().zip(new) {
        if old != new {
            lines.push(format!("~ {subject} {key}  {old} → {new}"));
        }
    }
    lines.join("\n")
}

fn amount_text(amount: Amount) -> String {
    decimal_text(amount.0.unsigned_abs())
}

pub(crate) fn rates_text(rates: Rates) -> String {
    let text = |rate: u32| decimal_text(u128::from(rate));
    format!("maker {} taker {}", text(rates.maker), text(rates.taker))
}

fn bit_names(set: u8, names: &[(&str, u32)]) -> String {
    let members = names.iter().filter(|(_, bit)| u32::from(set) & bit != 0);
    let members = Vec::from_iter(members.map(|(name, _)| *name));
    format!("[{}]", members.join(" "))
}

fn account_text(trade_group: u32, permissions: u8) -> String {
    let group = match trade_group {
        0 => String::new(),
        group => format!("trade group {group} "),
    };
    let may_sell_short = permissions & account_permission::SHORT_SALES != 0;
    let short_sales = if may_sell_short { " with short sales" } else { "" };
    format!("{group}{}{short_sales}", bit_names(permissions, ACCOUNT_PERMISSIONS))
}

fn key_text(account: &AccountName, kind: KeyKind, permissions: u8, senders: &FixSenders) -> String {
    // No file can state this one: it comes with a generated key.
    let signed_only = ("SIGNED_ONLY", u32::from(key_permission::SIGNED_ONLY));
    let names = [KEY_PERMISSIONS, &[signed_only]].concat();
    let text = format!("of account {account} {kind} {}", bit_names(permissions, &names));
    if senders.is_empty() { text } else { format!("{text}, FIX senders {senders}") }
}

fn insurance_account() -> AccountName {
    AccountName::new(INSURANCE_ACCOUNT).unwrap_or_default()
}

/// The changeable terms of a contract, as text.
fn contract_fields(it: &ContractDefinition) -> [(String, String); 6] {
    let rate = |rate: u32| decimal_text(rate.into());
    let brackets = it
        .ranges()
        .map(|it| it.bracket)
        .map(|it| format!("{}x at {} to {}", it.leverage, rate(it.rate), amount_text(it.cap)));
    let sign = if it.funding_rate < 0 { "-" } else { "" };
    [
        ("index", format!("{:?}", it.index_symbol.as_str())),
        ("funding_rate", format!("{sign}{}", decimal_text(it.funding_rate.unsigned_abs().into()))),
        ("funding_interval_hours", (it.funding_interval_s / 3_600).to_string()),
        ("liquidation_fee", rate(it.liquidation_fee)),
        ("market_take_bound", rate(it.take_bound)),
        ("brackets", brackets.collect::<Vec<_>>().join(", ")),
    ]
    .map(|(key, value)| (key.to_owned(), value))
}
