//! The venue as the file states it: instruments, accounts, keys, balances, fees, limits.

use super::fee_values::{is_quote_asset, rates};
use super::generated::Prices;
pub use super::instrument_table::Instrument;
use super::key::{
    Material, PUBLIC_KEY_ALLOWED, SECRET_LENGTH_MAX, generated_key, generated_secret, public_key,
};
use super::mirror::{self, Mirror};
pub use super::rate_limits::RateLimit;
use super::reader::{Item, Names, Result, Section};
use super::removed::{Removed, VENUE_FEES};
use super::short_sales::{Margin, read_margin};
use super::source::{ConfigError, Source, did_you_mean};
use super::{
    contract_table, fix_senders, instrument_table, item, rate_limits, rules, venue_limits,
};
use crate::import::import_response;
use gateway_core::exchange_info::quoted;
use gateway_core::exchange_info::shape::Kind;
use gateway_core::state::fix_senders::FixSenders;
use node::seal::{Sealer, Secret};
use node::venue::Rates;
use node::venue::VenueState;
use protocol::command::{
    AccountName, ApiKey, RiskLimits, TransferId, VenueLimits, account_permission, key_permission,
};
use protocol::instrument::{AssetName, Symbol};
use protocol::{Amount, FeeScope, InstrumentDefinition, KeyKind, Text};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Reads a file that the configuration names, or returns an error message.
pub(crate) type ReadFile<'f> = &'f dyn Fn(&Path) -> std::result::Result<Vec<u8>, String>;

/// The beginning of the transfer id of an account's `balances`.
const OPENING: &str = protocol::rounds::CONFIGURED_FUNDS;

/// In `balances`, it stands for each base asset that is not named there.
const OTHER_BASE_ASSETS: &str = "*";

pub(crate) const ACCOUNT_PERMISSIONS: &[(&str, u32)] = &[
    ("TRADE", account_permission::TRADE as u32),
    ("DEPOSIT", account_permission::DEPOSIT as u32),
    ("WITHDRAW", account_permission::WITHDRAW as u32),
];

pub(crate) const KEY_PERMISSIONS: &[(&str, u32)] = &[
    ("TRADE", key_permission::TRADE as u32),
    ("USER_DATA", key_permission::USER_DATA as u32),
    ("UNLIMITED", key_permission::UNLIMITED as u32),
];

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Account {
    pub name: AccountName,
    pub trade_group: u32,
    /// Without `SHORT_SALES`, which has its own key.
    pub permissions: u8,
    /// `None` keeps the current choice.
    pub short_sales: Option<bool>,
    /// Whether it pays commission in BNB. `None` keeps the current choice.
    pub bnb_burn: Option<bool>,
    pub source: Source,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Key {
    pub key: ApiKey,
    pub account: AccountName,
    /// `None` removes the key.
    pub settings: Option<KeySettings>,
    /// `key` is only a name, and the API key is generated from it.
    pub is_generated: bool,
    pub source: Source,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeySettings {
    pub kind: KeyKind,
    pub permissions: u8,
    pub material: Material,
    pub fix_senders: FixSenders,
}

impl Key {
    /// The API key that clients get.
    pub fn for_clients(&self, sealer: &Sealer) -> anyhow::Result<ApiKey> {
        if self.is_generated { generated_key(&self.key, sealer) } else { Ok(self.key) }
    }

    /// The keys that this one stands for, with all that is to be generated. The name of a generated key stays valid in
    /// signed requests.
    pub(crate) fn complete(&self, sealer: &Sealer, state: &VenueState) -> anyhow::Result<Vec<Key>> {
        let mut named = Key { is_generated: false, ..self.clone() };
        if let Some(settings) = &mut named.settings
            && settings.material == Material::GeneratedSecret
        {
            let secret = generated_secret(&self.key, sealer)?;
            settings.material = Material::Secret(Secret::new(secret.into_bytes()));
        }
        let generated = Key { key: generated_key(&self.key, sealer)?, ..named.clone() };
        match &mut named.settings {
            Some(settings) if self.is_generated => {
                settings.permissions |= key_permission::SIGNED_ONLY;
                settings.fix_senders = FixSenders::default();
            }
            None if state.keys.contains_key(&generated.key) => {}
            _ => return Ok(vec![named]),
        }
        Ok(vec![generated, named])
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deposit {
    pub id: TransferId,
    pub account: AccountName,
    pub asset: AssetName,
    pub amount: Amount,
    pub source: Source,
}

impl Deposit {
    /// Whether it is one of an account's `balances`.
    pub fn is_opening(&self) -> bool {
        self.id.as_str().starts_with(OPENING)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fees {
    pub scope: FeeScope,
    /// Symbol or account name; empty for the venue.
    pub name: Text<32>,
    pub rates: Rates,
    pub source: Source,
}

/// Risk limits for accounts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Risk {
    /// Empty: every account.
    pub account: AccountName,
    /// Empty: every instrument.
    pub symbol: Symbol,
    /// All zero removes the entry.
    pub limits: RiskLimits,
    pub source: Source,
}

/// The venue as the file describes it. A plan leaves alone what it does not state; see [`crate::Deletions`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Venue {
    pub instruments: Vec<Instrument>,
    /// Assets that accounts may hold although no instrument has them.
    pub assets: Vec<AssetName>,
    pub accounts: Vec<Account>,
    pub keys: Vec<Key>,
    pub deposits: Vec<Deposit>,
    pub fees: Vec<Fees>,
    /// Whether spot commission is charged in the quote asset. `None` keeps the current choice.
    pub charges_in_quote: Option<bool>,
    /// The file asks for commission in the received asset, so that its stocks pay none in cash either.
    pub(crate) stocks_pay_in_shares: bool,
    /// `None` keeps the current rates.
    pub margin: Option<Margin>,
    pub rate_limits: Vec<RateLimit>,
    pub risk: Vec<Risk>,
    pub mirrors: Vec<Mirror>,
    /// The limits on open orders, by their keys in `[venue]`. One that is not given is left alone.
    pub(crate) limits: BTreeMap<&'static str, u32>,
    pub(crate) removed: Removed,
}

impl Venue {
    /// The items that it states, except statuses, keys and mirrors. The last two are known only at a start.
    pub(super) fn stated_items(&self) -> Vec<item::Item> {
        use item::Item;
        let mut items = Vec::new();
        for instrument in &self.instruments {
            let symbol = instrument.definition.symbol;
            items.push(Item::Instrument(symbol));
            items.extend(instrument.trading.map(|_| Item::Trading(symbol)));
            items.extend(instrument.calendar.map(|_| Item::Calendar(symbol)));
            items.extend(instrument.lending.map(|_| Item::Lending(symbol)));
            if instrument.prices != Prices::NotGiven {
                items.push(Item::GeneratedPrices(symbol));
            }
            let session = instrument.prices.generated().and_then(|generated| generated.session);
            items.extend(session.map(|_| Item::Intraday(symbol)));
        }
        for account in &self.accounts {
            items.push(Item::Account(account.name));
            items.extend(account.bnb_burn.map(|_| Item::BnbBurn(account.name)));
            items.extend(account.short_sales.map(|_| Item::ShortSales(account.name)));
        }
        items.extend(self.fees.iter().map(|fees| Item::Fees(fees.scope, fees.name)));
        items.extend(self.charges_in_quote.map(|_| Item::CommissionAsset));
        items.extend(self.margin.as_ref().map(|_| Item::Margin));
        items.extend(self.risk.iter().map(|risk| Item::Risk(risk.account, risk.symbol)));
        for limit in &self.rate_limits {
            if limit.source != Source::Default {
                items.push(Item::RateLimit(limit.id));
            }
        }
        items.extend(self.limits.keys().copied().map(Item::VenueLimit));
        items
    }

    pub fn stocks(&self) -> impl Iterator<Item = &Instrument> {
        self.instruments.iter().filter(|listed| listed.is_stock() && listed.contract.is_none())
    }

    pub fn has_short_seller(&self) -> bool {
        self.accounts.iter().any(|account| account.short_sales == Some(true))
    }

    /// Drops everything that `other` also defines, so that `other` takes precedence.
    pub fn remove_overridden_by(&mut self, other: &Venue) {
        let symbol = |it: &Instrument| it.definition.symbol;
        // A contract never replaces a spot symbol: the plan rejects its name.
        let may_replace = |o: &Instrument, it: &Instrument| {
            symbol(o) == symbol(it) && (o.contract.is_none() || it.contract.is_some())
        };
        self.instruments.retain(|it| !other.instruments.iter().any(|o| may_replace(o, it)));
        self.accounts.retain(|it| !other.accounts.iter().any(|o| o.name == it.name));
        let opening = other.deposits.iter().filter(|deposit| deposit.is_opening());
        let with_balances = BTreeSet::from_iter(opening.map(|deposit| deposit.account));
        self.deposits.retain(|deposit| !with_balances.contains(&deposit.account));
        self.keys.retain(|it| !other.keys.iter().any(|o| o.key == it.key));
        self.fees
            .retain(|it| !other.fees.iter().any(|o| (o.scope, &o.name) == (it.scope, &it.name)));
        // The rate limits of `other` apply, including its defaults.
        self.rate_limits.clear();
        let entry = |it: &Risk| (it.account, it.symbol);
        self.risk.retain(|it| !other.risk.iter().any(|o| entry(o) == entry(it)));
        self.limits.retain(|key, _| !other.limits.contains_key(key));
    }
}

/// Reads the venue from the file, and tracks the names that must be unique.
pub(crate) struct VenueReader<'f> {
    venue: Venue,
    read_file: ReadFile<'f>,
    names: Names,
    /// Indexes into the venue's list of instruments.
    symbols: BTreeMap<Symbol, usize>,
    /// Symbols with a table of their own. A table replaces an imported definition, but never another table.
    tables: BTreeMap<Symbol, Source>,
    assets: BTreeSet<AssetName>,
    /// The first occurrence of each name that must be unique.
    accounts: BTreeMap<AccountName, Source>,
    keys: BTreeMap<ApiKey, Source>,
    deposits: BTreeMap<TransferId, Source>,
    risk: BTreeMap<(AccountName, Symbol), Source>,
}

/// The venue of an empty file.
pub(crate) fn default_venue() -> Venue {
    Venue { rate_limits: rate_limits::defaults(), ..Venue::default() }
}

pub(crate) fn read(
    top: &mut Section<'_, '_>,
    read_file: ReadFile<'_>,
    names: Names,
) -> Result<Venue> {
    let mut reader = VenueReader {
        venue: default_venue(),
        read_file,
        names,
        symbols: BTreeMap::new(),
        tables: BTreeMap::new(),
        assets: BTreeSet::new(),
        accounts: BTreeMap::new(),
        keys: BTreeMap::new(),
        deposits: BTreeMap::new(),
        risk: BTreeMap::new(),
    };
    reader.venue(top.section("venue")?)?;
    reader.instruments(top)?;
    for section in reader.venue.removed.other_tables(top, "contract")? {
        reader.contract(section)?;
    }
    reader.venue.mirrors = mirror::read(reader.venue.removed.other_tables(top, "mirror")?)?;
    let definitions = reader.venue.instruments.iter().map(|it| &it.definition);
    reader.assets = definitions.flat_map(|it| [it.base, it.quote]).collect();
    reader.assets.extend(&reader.venue.assets);
    for section in reader.venue.removed.other_tables(top, "account")? {
        reader.account(section)?;
    }
    for section in top.sections("deposit")? {
        reader.deposit(section)?;
    }
    reader.fees(top.section("fees")?)?;
    let mut margin = top.section("margin")?;
    if !reader.venue.removed.note(&mut margin, &[item::Item::Margin])? {
        reader.venue.margin = read_margin(margin)?;
    }
    for section in reader.venue.removed.other_tables(top, "rate_limit")? {
        rate_limits::read(section, &mut reader.venue.rate_limits)?;
    }
    for section in reader.venue.removed.other_tables(top, "risk")? {
        reader.risk(section)?;
    }
    let mirrors = reader.venue.mirrors.iter().map(|mirror| item::Item::Mirror(mirror.symbol));
    reader.venue.removed.check_against(reader.venue.stated_items().into_iter().chain(mirrors))?;
    Ok(reader.venue)
}

pub(crate) fn listed(names: impl Iterator<Item = impl ToString>) -> String {
    const LISTED_MAX: usize = 20;
    let mut listed: Vec<String> = names.map(|name| name.to_string()).collect();
    let more = listed.len().saturating_sub(LISTED_MAX);
    listed.truncate(LISTED_MAX);
    match (listed.len(), more) {
        (0, _) => "none, for the file defines none".to_string(),
        (_, 0) => listed.join(", "),
        (_, more) => format!("{} and {more} more", listed.join(", ")),
    }
}

impl VenueReader<'_> {
    fn venue(&mut self, mut section: Section<'_, '_>) -> Result<()> {
        for (key, _) in venue_limits::fields(VenueLimits::default()) {
            if let Some(item) = section.take(key) {
                self.venue.limits.insert(key, item.noted(|item| item.integer(0, u32::MAX))?);
            }
        }
        if let Some(item) = section.take("assets") {
            let names = item.noted(|item| item.list("a list of assets"))?;
            self.venue.assets = names.iter().map(Item::name).collect::<Result<_>>()?;
        }
        let wanted = section.take("symbols");
        match (section.take("instruments_from"), wanted) {
            (Some(file), wanted) => self.instruments_from(&file, wanted)?,
            (None, Some(wanted)) => {
                let what = format!("`{}` without `instruments_from`", wanted.path);
                return Err(wanted.error(what, "instruments_from = \"exchangeInfo.json.gz\""));
            }
            (None, None) => {}
        }
        section.finish()
    }

    fn instruments_from(
        &mut self,
        file: &Item<'_, '_>,
        wanted: Option<Item<'_, '_>>,
    ) -> Result<()> {
        const ALLOWED: &str = "the path of an exchangeInfo response, plain or compressed";
        let path = file.noted(|item| item.text(ALLOWED))?;
        let bytes = (self.read_file)(Path::new(path))
            .map_err(|what| file.error(format!("`{}`: {what}", file.path), ALLOWED))?;
        let imported = import_response(path, &bytes)
            .map_err(|error| file.error(format!("`{}`: {error}", file.path), ALLOWED))?;
        let Some(wanted) = wanted else {
            if let Some(rejected) = imported.rejected.first() {
                let count = imported.rejected.len();
                let what = format!("`{}`: {count} symbols rejected: {rejected}", file.path);
                return Err(file.error(what, "a fully valid file, or `symbols` without them"));
            }
            for definition in &imported.instruments {
                self.imported(*definition, file);
            }
            return Ok(());
        };
        let rejected: BTreeMap<&str, _> =
            imported.rejected.iter().map(|it| (it.symbol.as_str(), it)).collect();
        let known: BTreeMap<&str, _> =
            imported.instruments.iter().map(|it| (it.symbol.as_str(), it)).collect();
        for item in wanted.noted(|item| item.list("a list of symbols"))? {
            let symbol: Symbol = item.name()?;
            if let Some(rejected) = rejected.get(symbol.as_str()) {
                return Err(item.error(rejected.to_string(), "a symbol that can be imported"));
            }
            let Some(definition) = known.get(symbol.as_str()) else {
                let near = did_you_mean(symbol.as_str(), known.keys().copied());
                let what = format!("{} has no symbol {symbol}{near}", imported.file);
                return Err(
                    item.error(what, listed(imported.instruments.iter().map(|it| it.symbol)))
                );
            };
            self.imported(**definition, file);
        }
        Ok(())
    }

    fn imported(&mut self, definition: InstrumentDefinition, file: &Item<'_, '_>) {
        self.put(Instrument { status_given: true, ..Instrument::new(definition, file.source()) });
    }

    /// The later definition of a symbol replaces an imported one.
    fn put(&mut self, instrument: Instrument) {
        let symbol = instrument.definition.symbol;
        match self.symbols.get(&symbol).and_then(|at| self.venue.instruments.get_mut(*at)) {
            Some(existing) => *existing = instrument,
            None => {
                self.symbols.insert(symbol, self.venue.instruments.len());
                self.venue.instruments.push(instrument);
            }
        }
    }

    fn instruments(&mut self, top: &mut Section<'_, '_>) -> Result<()> {
        let defaults = top.section("instrument_defaults")?;
        let tables = self.venue.removed.other_tables(top, "instrument")?;
        if !top.has("instrument") && !defaults.is_absent() {
            let what =
                "[instrument_defaults] applies only to [[instrument]] tables, and there is none";
            return Err(defaults.error(what, "[[instrument]] with `symbols = [\"ABC\"]`"));
        }
        instrument_table::check_count(&tables, &defaults)?;
        for table in &tables {
            for (name, instrument) in instrument_table::read(table, &defaults)? {
                let symbol = instrument.definition.symbol;
                if let Some(first) = self.tables.insert(symbol, instrument.source.clone()) {
                    let what =
                        format!("instrument {symbol} appears twice, first at {}", first.short());
                    return Err(name.error(what, "each symbol once"));
                }
                self.put(instrument);
            }
        }
        Ok(())
    }

    fn contract(&mut self, section: Section<'_, '_>) -> Result<()> {
        let contract = contract_table::read(section)?;
        let symbol = contract.definition.symbol;
        if let Some(first) = self.venue.instruments.iter().find(|it| it.definition.symbol == symbol)
        {
            let kind = if first.contract.is_some() { "contract" } else { "spot symbol" };
            let what = format!("{symbol} is already a {kind}, at {}", first.source.short());
            let allowed = "another symbol, such as one that ends in .P";
            return Err(ConfigError::new(contract.source, what, allowed));
        }
        self.put(contract);
        Ok(())
    }

    fn account(&mut self, mut section: Section<'_, '_>) -> Result<()> {
        let at = section.need("name", "\"alice\"")?;
        let name: AccountName = at.name()?;
        section.path = format!("account.{name}");
        let source = section.source();
        if name.as_str().contains('/') {
            return Err(at.error(format!("the name {name} has a slash"), "a name without slashes"));
        }
        if let Some(first) = self.accounts.insert(name, source.clone()) {
            let what = format!("account {name} appears twice, first at {}", first.short());
            return Err(at.error(what, "each account once"));
        }
        let trade_group = section.value("trade_group", 0, "0", |item| item.integer(0, u32::MAX))?;
        let all = u32::from(account_permission::ALL);
        let shown = "[\"TRADE\", \"DEPOSIT\", \"WITHDRAW\"]";
        let permissions =
            section.value("permissions", all, shown, |item| item.bits(ACCOUNT_PERMISSIONS))?;
        let permissions = permissions as u8;
        let bnb_burn = section.optional("bnb_burn", Item::flag)?;
        let short_sales = section.optional("short_sales", Item::flag)?;
        let account = Account { name, trade_group, permissions, short_sales, bnb_burn, source };
        self.venue.accounts.push(account);
        self.opening_balances(name, &section.section("balances")?)?;
        for key in section.sections("key")? {
            self.key(name, key)?;
        }
        section.finish()
    }

    fn opening_balances(&mut self, account: AccountName, balances: &Section<'_, '_>) -> Result<()> {
        let entries = balances.entries();
        for (name, item) in &entries {
            let mut assets = Vec::new();
            if *name == OTHER_BASE_ASSETS {
                let spot = self.venue.instruments.iter().filter(|listed| listed.contract.is_none());
                let bases = BTreeSet::from_iter(spot.map(|listed| listed.definition.base));
                let is_named =
                    |base: &AssetName| entries.iter().any(|(key, _)| *key == base.as_str());
                assets.extend(bases.into_iter().filter(|base| !is_named(base)));
            } else {
                assets.push(self.asset(name, item)?);
            }
            for asset in assets {
                let id = TransferId::new(&format!("{OPENING}{account}/{asset}"));
                let id = id.map_err(|error| item.error(error.to_string(), "a shorter name"))?;
                self.put_deposit(id, account, asset, item)?;
            }
        }
        Ok(())
    }

    fn asset(&self, name: &str, at: &Item<'_, '_>) -> Result<AssetName> {
        // The assets of mirrors are known only at start-up, which rejects unknown ones.
        let has_others = self.names == Names::AlsoOthers || !self.venue.mirrors.is_empty();
        let is_known = |it: &AssetName| has_others || self.assets.contains(it);
        let asset = AssetName::new(name).ok().filter(is_known);
        let unknown = || {
            let near = did_you_mean(name, self.assets.iter().map(|it| it.as_str()));
            let what = format!("`{}`: no instrument has the asset {name:?}{near}", at.path);
            at.error(what, listed(self.assets.iter()))
        };
        asset.ok_or_else(unknown)
    }

    fn put_deposit(
        &mut self,
        id: TransferId,
        account: AccountName,
        asset: AssetName,
        amount_at: &Item<'_, '_>,
    ) -> Result<()> {
        let source = amount_at.source();
        if let Some(first) = self.deposits.insert(id, source.clone()) {
            let what = format!("deposit {id} appears twice, first at {}", first.short());
            return Err(ConfigError::new(source, what, "each id once"));
        }
        let units = amount_at.noted(|item| item.number(Kind::Amount))?;
        let amount = i128::try_from(units).map(Amount).unwrap_or(Amount::MAX);
        if amount.is_zero() {
            let what = format!("`{}`: a deposit of 0", amount_at.path);
            return Err(ConfigError::new(source, what, "more than 0, or no such line"));
        }
        self.venue.deposits.push(Deposit { id, account, asset, amount, source });
        Ok(())
    }

    fn deposit(&mut self, mut section: Section<'_, '_>) -> Result<()> {
        let id: TransferId = section.need("id", "\"bonus/alice/1\"")?.name()?;
        section.path = format!("deposit.{id}");
        let at = section.need("account", "\"alice\"")?;
        let account = at.noted(|item| item.name())?;
        self.account_exists(account, &at)?;
        let at = section.need("asset", "\"USDT\"")?;
        let asset = at.noted(|item| item.text("a text"))?;
        let asset = self.asset(asset, &at)?;
        let amount = section.need("amount", "\"1000\"")?;
        self.put_deposit(id, account, asset, &amount)?;
        section.finish()
    }

    fn account_exists(&self, name: AccountName, at: &Item<'_, '_>) -> Result<()> {
        match self.accounts.contains_key(&name) {
            true => Ok(()),
            false => {
                let near = did_you_mean(name.as_str(), self.accounts.keys().map(|it| it.as_str()));
                let allowed = listed(self.venue.accounts.iter().map(|account| account.name));
                Err(at.error(format!("`{}`: no account {name}{near}", at.path), allowed))
            }
        }
    }

    fn may_name_account(&self, name: AccountName, at: &Item<'_, '_>) -> Result<()> {
        if self.names == Names::AlsoOthers { Ok(()) } else { self.account_exists(name, at) }
    }

    fn may_name_symbol(&self, symbol: &Symbol) -> bool {
        self.names == Names::AlsoOthers || self.symbols.contains_key(symbol)
    }

    fn no_instrument(&self, symbol: &str, at: &Item<'_, '_>) -> ConfigError {
        let near = did_you_mean(symbol, self.symbols.keys().map(|it| it.as_str()));
        let what = format!("`{}`: no instrument {symbol}{near}", at.path);
        at.error(what, listed(self.symbols.keys()))
    }

    fn key(&mut self, account: AccountName, mut section: Section<'_, '_>) -> Result<()> {
        let at = section.need("key", "\"the text of the API key\"")?;
        let key: ApiKey = at.name()?;
        section.path = format!("key.{key}");
        if !key.as_str().bytes().all(|byte| byte.is_ascii_graphic()) {
            let what = format!("{key} cannot be sent as the header of a request");
            return Err(at.error(what, "a key of ASCII letters, digits and punctuation"));
        }
        let source = section.source();
        section.note("account", quoted(account.as_str()));
        if let Some(first) = self.keys.insert(key, source.clone()) {
            let what = format!("key {key} appears twice, first at {}", first.short());
            return Err(at.error(what, "each key once"));
        }
        if section.optional("remove", Item::flag)? == Some(true) {
            let is_generated =
                section.take("generate_key").is_some_and(|item| item.flag() == Ok(true));
            self.venue.keys.push(Key { key, account, settings: None, is_generated, source });
            return Ok(());
        }
        let settings = self.key_settings(&mut section)?;
        let mut is_generated = false;
        if let Some(item) = section.take("generate_key") {
            is_generated = item.noted(Item::flag)?;
            if is_generated && settings.material != Material::GeneratedSecret {
                return Err(item.error("`generate_key` without `generate_secret`", "both"));
            }
        }
        section.finish()?;
        self.venue.keys.push(Key { key, account, settings: Some(settings), is_generated, source });
        Ok(())
    }

    fn key_settings(&self, section: &mut Section<'_, '_>) -> Result<KeySettings> {
        let kind = section.need("kind", "\"hmac\"")?.noted(key_kind)?;
        let default = u32::from(key_permission::TRADE | key_permission::USER_DATA);
        let shown = "[\"TRADE\", \"USER_DATA\"]";
        let permissions =
            section.value("permissions", default, shown, |item| item.bits(KEY_PERMISSIONS))?;
        let material = match kind {
            KeyKind::Hmac => self.hmac_material(section)?,
            KeyKind::Ed25519 | KeyKind::Rsa => {
                let item = section.need("public_key", "\"\"\"-----BEGIN PUBLIC KEY-----…\"\"\"")?;
                let text = item.noted(|item| item.text(PUBLIC_KEY_ALLOWED))?;
                let der = public_key(kind, text).map_err(|what| {
                    item.error(format!("`{}`: {what}", item.path), PUBLIC_KEY_ALLOWED)
                })?;
                Material::PublicKey(der)
            }
        };
        let fix_senders = fix_senders::read(section, kind)?;
        Ok(KeySettings { kind, permissions: permissions as u8, material, fix_senders })
    }

    fn hmac_material(&self, section: &mut Section<'_, '_>) -> Result<Material> {
        if section.optional("generate_secret", Item::flag)? != Some(true) {
            return self.secret(section).map(Material::Secret);
        }
        match section.take("secret").or(section.take("secret_file")) {
            Some(item) => Err(item.error("both a secret and `generate_secret`", "one of them")),
            None => Ok(Material::GeneratedSecret),
        }
    }

    fn secret(&self, section: &mut Section<'_, '_>) -> Result<Secret> {
        let allowed = format!("1 to {SECRET_LENGTH_MAX} bytes");
        let (item, bytes) = match (section.take("secret"), section.take("secret_file")) {
            (Some(item), None) => (item.clone(), item.text(&allowed)?.as_bytes().to_vec()),
            (None, Some(item)) => {
                let path = item.noted(|item| item.text("the path of a file with the secret"))?;
                let mut bytes = (self.read_file)(Path::new(path))
                    .map_err(|what| item.error(format!("`{}`: {what}", item.path), ""))?;
                bytes.truncate(bytes.trim_ascii_end().len());
                (item, bytes)
            }
            (Some(_), Some(item)) => {
                return Err(item.error("both `secret` and `secret_file`", "one of them"));
            }
            (None, None) => {
                let what = "an HMAC key without its secret";
                return Err(section
                    .error(what, "secret = \"…\", secret_file = \"…\" or generate_secret = true"));
            }
        };
        item.note_secret();
        match bytes.len() {
            1..=SECRET_LENGTH_MAX => Ok(Secret::new(bytes)),
            length => {
                Err(item.error(format!("`{}`: a secret of {length} bytes", item.path), allowed))
            }
        }
    }

    fn fees(&mut self, mut section: Section<'_, '_>) -> Result<()> {
        if section.is_absent() {
            return Ok(());
        }
        let is_removed = self.venue.removed.note(&mut section, &VENUE_FEES)?;
        let (maker, taker) = (section.take("maker"), section.take("taker"));
        if !is_removed && (maker.is_some() || taker.is_some()) {
            let source = section.source();
            let rates = rates(&section, maker, taker)?;
            self.venue.fees.push(Fees { scope: FeeScope::Venue, name: Text::EMPTY, rates, source });
        }
        if let Some(item) = section.take("asset").filter(|_| !is_removed) {
            let is_quote = item.noted(is_quote_asset)?;
            self.venue.charges_in_quote = Some(is_quote);
            self.venue.stocks_pay_in_shares = !is_quote;
        }
        for (symbol, item) in section.section("instrument")?.entries() {
            let name = Symbol::new(symbol).map_err(|_| self.no_instrument(symbol, &item))?;
            self.fee_table(FeeScope::Instrument, name, &item)?;
        }
        for (account, item) in section.section("account")?.entries() {
            let name = AccountName::new(account);
            let name = name.map_err(|error| item.error(error.to_string(), "1 to 32 bytes"))?;
            self.fee_table(FeeScope::Account, name, &item)?;
        }
        section.finish()
    }

    fn risk(&mut self, mut section: Section<'_, '_>) -> Result<()> {
        let account: AccountName = match section.take("account") {
            Some(at) => {
                let name = at.name()?;
                self.may_name_account(name, &at)?;
                name
            }
            None => AccountName::EMPTY,
        };
        let symbol: Symbol = match section.take("symbol") {
            Some(at) => {
                let symbol = at.name()?;
                if !self.may_name_symbol(&symbol) {
                    return Err(self.no_instrument(symbol.as_str(), &at));
                }
                symbol
            }
            None => Symbol::EMPTY,
        };
        section.path = match (account.as_str(), symbol.as_str()) {
            ("", "") => "risk".to_string(),
            ("", symbol) => format!("risk.all.{symbol}"),
            (account, "") => format!("risk.{account}"),
            (account, symbol) => format!("risk.{account}.{symbol}"),
        };
        let source = section.source();
        if let Some(first) = self.risk.insert((account, symbol), source.clone()) {
            let what = format!("[{}] appears twice, first at {}", section.path, first.short());
            return Err(section.error(what, "each account and symbol once"));
        }
        let limits = rules::risk_limits(&mut section)?;
        section.finish()?;
        self.venue.risk.push(Risk { account, symbol, limits, source });
        Ok(())
    }

    fn fee_table(&mut self, scope: FeeScope, name: Text<32>, table: &Item<'_, '_>) -> Result<()> {
        if let Ok(mut section) = table.section()
            && self.venue.removed.note(&mut section, &[item::Item::Fees(scope, name)])?
        {
            return Ok(());
        }
        if scope == FeeScope::Account {
            self.may_name_account(name, table)?;
        } else if !self.may_name_symbol(&name) {
            return Err(self.no_instrument(name.as_str(), table));
        }
        let mut section = table.section()?;
        let (maker, taker) = (section.take("maker"), section.take("taker"));
        let source = section.source();
        let rates = rates(&section, maker, taker)?;
        self.venue.fees.push(Fees { scope, name, rates, source });
        section.finish()
    }
}

fn key_kind(item: &Item<'_, '_>) -> Result<KeyKind> {
    const ALLOWED: &str = "hmac, ed25519, rsa";
    let text = item.text(ALLOWED)?;
    let lower = text.bytes().all(|byte| !byte.is_ascii_uppercase());
    let kind = KeyKind::parse(&text.to_uppercase()).filter(|_| lower);
    kind.ok_or_else(|| item.error(format!("`{}`: {text:?} is unknown", item.path), ALLOWED))
}
