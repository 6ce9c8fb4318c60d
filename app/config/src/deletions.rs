//! Finds the keys, accounts and settings that were deleted from the configuration file, so that the start removes them.
//!
//! An item ends if the log shows that it came from the file, and neither the file nor the demo states it now. A value
//! that the admin API has set since then stays. Where the log cannot show that the user means it, the start is refused.
//! A deletion or an edit that would destroy orders, positions or loans waits.

mod change;
mod defaults;
mod ending;
mod in_use;
mod names;
mod waiting;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use engine::Engine;
use node::venue::VenueState;
use protocol::command::{
    AccountName, FieldChecksums, RecordConfiguration, VenueLimits, account_permission,
    key_permission,
};
use protocol::instrument::Symbol;
use protocol::rules::RULES_OPERATIONS;
use protocol::{Command, Envelope, FeeScope, Text};

use super::contract::INSURANCE_ACCOUNT;
use super::item::{Item, Provenance};
use super::key::generated_key;
use super::plan::PlanError;
use super::source::{ConfigError, FileLocation, Source};
use super::venue::{Venue, listed};
use super::{Changes, Config, rate_limits, venue_limits};
use change::Waiting;
use ending::Ending;
pub use names::KeyText;
use names::holder_of;

/// The accounts of every demo.
const DEMO_ACCOUNTS: [&str; 5] = ["demo-a", "demo-b", "demo-maker", "demo-noise", "demo-taker"];

/// The items that end, each with what takes its place.
#[derive(Debug, Default)]
pub struct Deletions {
    /// The file's name, for messages.
    file: std::sync::Arc<str>,
    endings: BTreeMap<u64, (Item, Ending)>,
    waiting: Vec<Waiting>,
    /// The ids of the deleted items that wait, or are part of one that does.
    postponed: BTreeSet<u64>,
    /// Whether something goes ahead that a new order could make wait.
    has_preventable_change: bool,
}

/// Why an item that nothing states would end.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cause {
    /// The file has its table with `remove = true`.
    Removed,
    /// The file had it when it was last applied.
    Deleted,
    /// It may come from a file that the user no longer remembers, or from another site.
    Unconfirmed,
}

impl Deletions {
    /// Finds the deletions, and records them in `changes`. Call it after [`Changes::of`] has seen the configuration
    /// and the demo's. `changed` is its result for the configuration, and loses the edits that wait.
    ///
    /// Only the `engine` of the state knows orders and positions. Without it, the log's record of what waits counts.
    ///
    /// Errors: the file seems to be another exchange's, or a deletion needs a confirmation.
    pub fn find(
        config: &Config,
        changed: &mut Venue,
        changes: &mut Changes<'_>,
        engine: Option<&Engine>,
        keys: KeyText,
    ) -> Result<Deletions> {
        let state = changes.state();
        let Some(file) = config.exchange_file.clone().filter(|_| state.rules.is_some()) else {
            return Ok(Deletions::default());
        };
        let is_demo_folder = DEMO_ACCOUNTS.iter().all(|name| {
            AccountName::new(name).is_ok_and(|name| state.accounts.contains_key(&name))
        });
        let is_before_upgrade = changes.is_before_upgrade();
        let instruments = config.venue.instruments.iter();
        let generated = instruments.filter(|listed| listed.prices.generated().is_some());
        let generated = generated.map(|listed| listed.definition.symbol).collect();
        let mut finder =
            Finder { config, state, changes, generated, is_demo_folder, is_before_upgrade };
        finder.check_accounts(&file)?;
        let mut deletions = Deletions { file, ..Deletions::default() };
        let unconfirmed = finder.collect(&mut deletions)?;
        let mut refusals = Vec::new();
        let plan_command = config.plan_command().unwrap_or_default();
        for item in finder.without_parts(unconfirmed)? {
            refusals.push(names::unconfirmed(&deletions.file, item, state, keys, &plan_command));
        }
        if !refusals.is_empty() {
            return Err(PlanError(refusals).into());
        }
        deletions.hold_back(changed, changes, engine);
        deletions.record(config, changes)?;
        Ok(deletions)
    }

    fn record(&self, config: &Config, changes: &mut Changes<'_>) -> Result<()> {
        let state = changes.state();
        // `remove = true` acts once, so that the admin API can set the item again.
        let removed = config.venue.removed.items();
        let removed = removed.filter(|item| !self.postponed.contains(&item.id()));
        for item in removed.chain(self.items()) {
            let fields = match item {
                Item::Instrument(symbol) if self.ends(item) => {
                    vec![state.instruments[&symbol].status as u32]
                }
                // An account's permissions may be the admin API's. They return with it, unless the file states others.
                Item::Account(name) if let Some(account) = state.accounts.get(&name) => {
                    let of_file = state.configuration.get(&item.id()).map_or(0, |record| record[1]);
                    vec![(account.permissions & account_permission::ALL).into(), of_file]
                }
                _ => Vec::new(),
            };
            changes.record_end(item, &fields)?;
        }
        Ok(())
    }

    /// The records for a promotion. This site's file has never had these items, so its next start must not end them
    /// unasked.
    pub fn records_of_other_site(&self, state: &VenueState) -> Vec<Command> {
        let mut commands = Vec::new();
        for (&item, record) in &state.configuration {
            if self.endings.contains_key(&item) && Provenance::of(record) == Provenance::File {
                let fields = Provenance::OtherSite.record(record);
                let envelope = Envelope::INTERNAL;
                commands.push(RecordConfiguration { envelope, item, fields }.into());
            }
        }
        commands
    }

    /// The names of the items that end, for the log.
    pub fn summary(&self, state: &VenueState) -> Option<String> {
        let names = self.items().map(|item| names::name(item, state, KeyText::Beginning));
        (!self.endings.is_empty()).then(|| listed(names))
    }

    fn items(&self) -> impl Iterator<Item = Item> {
        self.endings.values().map(|(item, _)| *item)
    }

    fn ends(&self, item: Item) -> bool {
        self.endings.contains_key(&item.id())
    }

    fn source(&self) -> Source {
        Source::File(FileLocation { file: self.file.clone(), line: 1, column: 1 })
    }
}

struct Finder<'f, 'a> {
    config: &'f Config,
    state: &'a VenueState,
    changes: &'f mut Changes<'a>,
    /// The symbols to which the file gives generated prices.
    generated: BTreeSet<Symbol>,
    is_demo_folder: bool,
    is_before_upgrade: bool,
}

impl Finder<'_, '_> {
    /// The file of another exchange would disable every account of this one.
    fn check_accounts(&mut self, file: &str) -> Result<()> {
        let venue = &self.config.venue;
        let state = self.state;
        let is_known = venue.accounts.iter().any(|own| state.accounts.contains_key(&own.name))
            || state.accounts.keys().any(|name| venue.removed.contains(Item::Account(*name)));
        if venue.accounts.is_empty() || is_known {
            return Ok(());
        }
        let mut missing = Vec::new();
        for name in state.accounts.keys() {
            if self.cause(Item::Account(*name))?.is_some() {
                missing.push(name);
            }
        }
        if missing.is_empty() {
            return Ok(());
        }
        let what = format!(
            "it has accounts, but none of this exchange's ({}), so it seems to be the file of another exchange",
            listed(missing.into_iter())
        );
        let allowed = "another folder in --data; or, to replace all accounts, an [[account]] with the name of an old \
                       one and remove = true";
        Err(PlanError(vec![ConfigError::new(file, what, allowed)]).into())
    }

    /// Adds the items that end, and returns those that need a confirmation.
    fn collect(&mut self, deletions: &mut Deletions) -> Result<Vec<Item>> {
        // Only `outcry cluster --demo` sets this. It writes its nodes' files itself, and drops symbols from them.
        let is_demo_file = self.config.local.gateway.kills_nodes;
        let mut unconfirmed = Vec::new();
        for item in settings_of(self.state) {
            if self.is_stated(item) {
                continue;
            }
            if self.waits_for_its_instrument(item) || is_demo_file && item.may_be_in_use() {
                self.changes.keep_record(item);
                continue;
            }
            let Some(mut cause) = self.cause(item)? else { continue };
            let is_confirmed = owners(item, self.state)
                .any(|owner| deletions.ends(owner) || self.config.venue.removed.contains(owner));
            if cause == Cause::Unconfirmed && is_confirmed {
                cause = Cause::Deleted;
            }
            let record = self.record_of(item).filter(|_| cause != Cause::Removed);
            match Ending::of(item, record, self.changes)? {
                Some(_) if cause == Cause::Unconfirmed && is_demo_file => {}
                Some(_) if cause == Cause::Unconfirmed => unconfirmed.push(item),
                Some(ending) => _ = deletions.endings.insert(item.id(), (item, ending)),
                None => {}
            }
        }
        Ok(unconfirmed)
    }

    fn is_stated(&mut self, item: Item) -> bool {
        let venue = &self.config.venue;
        match item {
            Item::Mirror(symbol) => {
                let mut tables = venue.mirrors.iter();
                let has_table =
                    tables.any(|table| table.symbol == symbol || table.symbol.is_empty());
                if has_table {
                    self.changes.keep_record(item);
                }
                has_table
            }
            // Without generated prices it has no meaning of its own.
            Item::Intraday(symbol) if !self.generated.contains(&symbol) => true,
            _ => self.changes.is_stated(item),
        }
    }

    /// A deleted instrument keeps these, so that it returns with its last close. They are compared when it does.
    fn waits_for_its_instrument(&self, item: Item) -> bool {
        match item {
            Item::Trading(symbol) | Item::Calendar(symbol) | Item::Lending(symbol) => {
                !self.changes.is_stated(Item::Instrument(symbol))
            }
            _ => false,
        }
    }

    fn record_of(&self, item: Item) -> Option<FieldChecksums> {
        self.state.configuration.get(&item.id()).copied()
    }

    /// `None` if the item is not the file's to end.
    fn cause(&mut self, item: Item) -> Result<Option<Cause>> {
        let provenance = self.record_of(item).as_ref().map(Provenance::of);
        let removed = &self.config.venue.removed;
        let is_removed = removed.contains(item)
            || matches!(item, Item::Mirror(_)) && removed.contains(Item::Mirror(Symbol::EMPTY));
        Ok(match provenance {
            Some(Provenance::Ended) => None,
            _ if is_removed => Some(Cause::Removed),
            Some(Provenance::File) => Some(Cause::Deleted),
            Some(Provenance::OtherSite) => Some(Cause::Unconfirmed),
            _ if self.was_in_file_before_upgrade(item)? => Some(Cause::Unconfirmed),
            _ => None,
        })
    }

    /// Earlier releases have recorded the items of the demo and of flags like those of the file.
    fn was_in_file_before_upgrade(&mut self, item: Item) -> Result<bool> {
        if !self.is_before_upgrade || self.may_come_from_a_flag(item) {
            return Ok(false);
        }
        if self.record_of(item).is_some() || item.is_only_configured() {
            return Ok(true);
        }
        // The first releases recorded nothing, but their log shows who has made a key or an account.
        let has_no_records = self.state.rules < Some(RULES_OPERATIONS);
        let account = match item {
            Item::Account(name) if has_no_records => name,
            Item::Key(key) if has_no_records => holder_of(&key, self.state),
            _ => return Ok(false),
        };
        Ok(!self.is_demo_account(account) && !self.changes.may_be_set_by_admin(item)?)
    }

    fn may_come_from_a_flag(&self, item: Item) -> bool {
        let state = self.state;
        match item {
            Item::Account(name)
            | Item::BnbBurn(name)
            | Item::ShortSales(name)
            | Item::Fees(FeeScope::Account, name) => self.is_demo_account(name),
            Item::Instrument(symbol) => {
                let is_mirrored = state.mirrors.contains_key(&symbol)
                    && !state.price_models.contains_key(&symbol);
                is_mirrored || self.is_demo_folder
            }
            Item::Risk(account, symbol) => {
                self.is_demo_folder && account.is_empty() && symbol.is_empty()
            }
            Item::Trading(_)
            | Item::Calendar(_)
            | Item::Lending(_)
            | Item::GeneratedPrices(_)
            | Item::Intraday(_)
            | Item::Fees(..)
            | Item::CommissionAsset => self.is_demo_folder,
            _ => false,
        }
    }

    fn is_demo_account(&self, name: AccountName) -> bool {
        self.is_demo_folder && DEMO_ACCOUNTS.contains(&name.as_str())
    }

    /// Leaves out the items that the confirmation of another one includes.
    fn without_parts(&self, mut unconfirmed: Vec<Item>) -> Result<Vec<Item>> {
        let ids = BTreeSet::from_iter(unconfirmed.iter().map(|item| item.id()));
        let mut generated = BTreeSet::new();
        for item in &unconfirmed {
            if let Item::Key(name) = item
                && self.state.keys[name].permissions & key_permission::SIGNED_ONLY != 0
            {
                generated.insert(Item::Key(generated_key(name, self.changes.sealer())?).id());
            }
        }
        unconfirmed.retain(|item| {
            let has_owner = owners(*item, self.state).any(|owner| ids.contains(&owner.id()));
            !has_owner && !generated.contains(&item.id())
        });
        Ok(unconfirmed)
    }
}

/// Every item that may differ from its default. One comes after its [`owners`].
fn settings_of(state: &VenueState) -> Vec<Item> {
    let mut items = Vec::new();
    for (&name, account) in &state.accounts {
        if [INSURANCE_ACCOUNT, pnl::MIRROR_ACCOUNT].contains(&name.as_str()) {
            continue;
        }
        if account.permissions & account_permission::ALL != 0 {
            items.push(Item::Account(name));
        }
        if account.may_sell_short() {
            items.push(Item::ShortSales(name));
        }
    }
    for &symbol in state.instruments.keys() {
        if !state.is_delisted(&symbol) {
            items.push(Item::Instrument(symbol));
        }
        items.extend([Item::Trading(symbol), Item::Calendar(symbol), Item::Lending(symbol)]);
    }
    for (&symbol, model) in &state.price_models {
        items.push(Item::GeneratedPrices(symbol));
        if model.has_session() {
            items.push(Item::Intraday(symbol));
        }
    }
    items.extend(state.keys.keys().copied().map(Item::Key));
    items.extend(state.bnb_burn.iter().copied().map(Item::BnbBurn));
    items.extend(state.mirrors.keys().copied().map(Item::Mirror));
    items.extend(state.risk.keys().map(|&(account, symbol)| Item::Risk(account, symbol)));
    items.extend(state.instrument_fees.keys().map(|name| Item::Fees(FeeScope::Instrument, *name)));
    items.extend(state.account_fees.keys().map(|name| Item::Fees(FeeScope::Account, *name)));
    items.extend([Item::Fees(FeeScope::Venue, Text::EMPTY), Item::Margin]);
    items.extend(limits_of(state));
    if state.charges_in_quote {
        items.push(Item::CommissionAsset);
    }
    items
}

/// The limits that differ from their defaults.
fn limits_of(state: &VenueState) -> Vec<Item> {
    let mut items = Vec::new();
    let defaults = rate_limits::defaults().into_iter().map(|limit| limit.id);
    for id in BTreeSet::from_iter(state.rate_limits.keys().copied().chain(defaults)) {
        if state.rate_limits.get(&id).copied().unwrap_or(0) != rate_limits::default_of(id) {
            items.push(Item::RateLimit(id));
        }
    }
    let defaults = venue_limits::fields(VenueLimits::default());
    for (key, limit) in venue_limits::fields(state.limits) {
        if !defaults.contains(&(key, limit)) {
            items.push(Item::VenueLimit(key));
        }
    }
    if state.idempotency_window_s != 0 {
        items.push(Item::IdempotencyWindow);
    }
    items
}

/// The items of which this one is a part: a file cannot state it without them.
fn owners(item: Item, state: &VenueState) -> impl Iterator<Item = Item> {
    let owners = match item {
        Item::Key(key) => vec![Item::Account(holder_of(&key, state))],
        Item::BnbBurn(name) | Item::ShortSales(name) | Item::Fees(FeeScope::Account, name) => {
            vec![Item::Account(name)]
        }
        Item::GeneratedPrices(symbol)
        | Item::Mirror(symbol)
        | Item::Fees(FeeScope::Instrument, symbol) => vec![Item::Instrument(symbol)],
        Item::Risk(account, symbol) => vec![Item::Account(account), Item::Instrument(symbol)],
        _ => Vec::new(),
    };
    owners.into_iter()
}
