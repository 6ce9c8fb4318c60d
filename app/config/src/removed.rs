//! Settings that are in force although the configuration no longer has them. A start leaves them alone, and names them.
//!
//! Some settings can also come from the admin API. Such a setting is named only if the log shows that it came from the
//! file. All others can come only from the file, so they are always named.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use node::seal::Sealer;
use node::venue::{Rates, VenueState};
use protocol::FeeScope;
use protocol::calendar::TradingCalendar;
use protocol::command::{AccountName, TradingRules, VenueLimits, account_permission};
use protocol::instrument::Symbol;
use protocol::mirror::MirrorPolicy;
use protocol::short_sales::{LendingTerms, MarginRates};

use super::Config;
use super::admin_changes::Item;
use super::generated::Prices;
use super::local::IDEMPOTENCY_WINDOW;
use super::plan::venue_limit_fields;
use super::source::Source;
use super::venue::{Instrument, Venue, default_venue, listed};

/// Whoever has a whole API key can read its account's stream, so a log gets only the beginning.
const KEY_LENGTH_SHOWN: usize = 12;

/// One line for each kind of setting, with the way to end it. `demo` has what the demo adds to the configuration.
pub fn still_in_force(
    config: &Config,
    demo: Option<&Venue>,
    state: &VenueState,
    sealer: &Sealer,
) -> Result<Vec<String>> {
    let venues = Vec::from_iter([&config.venue].into_iter().chain(demo));
    let mut removed = Removed { state, venues, found: BTreeMap::new() };
    removed.instruments();
    for instrument in &config.venue.instruments {
        removed.keys_of_instrument(instrument);
        // The demo's flags decide about prices that the file does not state.
        if demo.is_none() {
            removed.generated_prices(instrument);
        }
    }
    removed.mirrors(&config.venue);
    removed.accounts();
    removed.api_keys(sealer)?;
    removed.fees();
    removed.risk();
    let has_own_rates = state.margin_rates != MarginRates::default();
    if has_own_rates && config.venue.margin.is_none() && removed.was_in_file(Item::Margin) {
        removed.add("the rates of", "[margin]", "keep the table without its rates");
    }
    removed.rate_limits(&config.venue);
    removed.venue_limits();
    if state.idempotency_window_s != 0 && !config.is_given(IDEMPOTENCY_WINDOW) {
        removed.add("the setting", IDEMPOTENCY_WINDOW, "set it to 0");
    }
    let line = |((what, advice), names): (_, Vec<String>)| {
        format!("{what} {}: to end that, {advice}", listed(names.iter()))
    };
    Ok(removed.found.into_iter().map(line).collect())
}

struct Removed<'a> {
    state: &'a VenueState,
    venues: Vec<&'a Venue>,
    /// The names, by the kind of setting and the advice for it.
    found: BTreeMap<(&'static str, &'static str), Vec<String>>,
}

impl<'a> Removed<'a> {
    fn add(&mut self, what: &'static str, name: impl Into<String>, advice: &'static str) {
        self.found.entry((what, advice)).or_default().push(name.into());
    }

    fn was_in_file(&self, item: Item) -> bool {
        self.state.configuration.contains_key(&item.id())
    }

    /// The names of the configured items of one kind.
    fn configured<T: 'a, N: Ord>(
        &self,
        items: impl Fn(&'a Venue) -> &'a Vec<T>,
        name: impl Fn(&T) -> N,
    ) -> BTreeSet<N> {
        self.venues.iter().flat_map(|venue| items(venue)).map(name).collect()
    }

    fn instruments(&mut self) {
        let state = self.state;
        let configured = self.configured(|venue| &venue.instruments, |own| own.definition.symbol);
        for symbol in state.instruments.keys() {
            // `--mirror` defines it, and not the file.
            let is_mirrored =
                state.mirrors.contains_key(symbol) && !state.price_models.contains_key(symbol);
            let is_removed =
                self.was_in_file(Item::Filters(*symbol)) && !configured.contains(symbol);
            if is_removed && !state.is_delisted(symbol) && !is_mirrored {
                let is_contract = state.contracts.contains_key(symbol);
                let table = if is_contract { "[[contract]]" } else { "[[instrument]]" };
                self.add(table, symbol.as_str(), "delist it through the admin API");
            }
        }
    }

    fn keys_of_instrument(&mut self, instrument: &Instrument) {
        let state = self.state;
        let symbol = instrument.definition.symbol;
        let has_calendar =
            state.calendars.get(&symbol).is_some_and(|calendar| *calendar != TradingCalendar::NONE);
        if has_calendar && instrument.calendar.is_none() && self.was_in_file(Item::Calendar(symbol))
        {
            self.add("`calendar` of", symbol.as_str(), "set calendar = []");
        }
        let has_rules =
            state.trading.get(&symbol).is_some_and(|rules| *rules != TradingRules::default());
        if has_rules && instrument.trading.is_none() && self.was_in_file(Item::Trading(symbol)) {
            self.add("`trading` of", symbol.as_str(), "set trading = {}");
        }
        let has_terms = state.lending_terms(&symbol) != LendingTerms::default();
        if has_terms && instrument.lending.is_none() && self.was_in_file(Item::Lending(symbol)) {
            self.add("`borrow_fee` and `borrowable` of", symbol.as_str(), "set borrow_fee = 0");
        }
        let status = state.instruments.get(&symbol).map(|definition| definition.status);
        let is_stopped = !has_calendar && status.is_some_and(|status| !status.accepts_orders());
        if is_stopped && !instrument.status_given && self.was_in_file(Item::Status(symbol)) {
            self.add("`status` of", symbol.as_str(), "run `outcry phase trading` with the symbol");
        }
    }

    fn generated_prices(&mut self, instrument: &Instrument) {
        let symbol = instrument.definition.symbol;
        let Some(model) = self.state.price_models.get(&symbol) else { return };
        match instrument.prices {
            Prices::NotGiven => self.add("`generated` of", symbol.as_str(), "set it to false"),
            Prices::Generated(generated) if generated.session.is_none() && model.has_session() => {
                self.add("`generated.intraday` of", symbol.as_str(), "set it to false");
            }
            Prices::Generated(_) | Prices::Still => {}
        }
    }

    fn mirrors(&mut self, venue: &Venue) {
        let configured = BTreeSet::from_iter(venue.mirrors.iter().map(|mirror| mirror.symbol));
        for (symbol, policy) in &self.state.mirrors {
            let has_table = configured.contains(symbol) || configured.contains(&Symbol::EMPTY);
            let is_default = *policy == MirrorPolicy::CONSERVATIVE;
            if !has_table && !is_default && self.was_in_file(Item::Mirror(*symbol)) {
                self.add("[[mirror]] of", symbol.as_str(), "keep the table without its policies");
            }
        }
    }

    fn accounts(&mut self) {
        let state = self.state;
        let configured = self.configured(|venue| &venue.accounts, |account| account.name);
        let with_choice = self.configured(
            |venue| &venue.accounts,
            |account| account.bnb_burn.and(Some(account.name)),
        );
        let with_short_sales = self.configured(
            |venue| &venue.accounts,
            |account| account.short_sales.and(Some(account.name)),
        );
        for (name, account) in &state.accounts {
            let is_removed = self.was_in_file(Item::Account(*name)) && !configured.contains(name);
            if is_removed && account.permissions & account_permission::ALL != 0 {
                self.add("[[account]]", name.as_str(), "set permissions = []");
            }
            let is_kept = state.bnb_burn.contains(name) && !with_choice.contains(&Some(*name));
            if is_kept && self.was_in_file(Item::BnbBurn(*name)) {
                self.add("`bnb_burn` of", name.as_str(), "set it to false");
            }
            let is_kept = account.may_sell_short() && !with_short_sales.contains(&Some(*name));
            if is_kept && self.was_in_file(Item::ShortSales(*name)) {
                self.add("`short_sales` of", name.as_str(), "set it to false");
            }
        }
    }

    fn api_keys(&mut self, sealer: &Sealer) -> Result<()> {
        let state = self.state;
        let mut configured = BTreeSet::new();
        for key in self.venues.iter().flat_map(|venue| &venue.keys) {
            configured.extend(key.complete(sealer, state)?.iter().map(|complete| complete.key));
        }
        for (key, current) in &state.keys {
            if self.was_in_file(Item::Key(*key)) && !configured.contains(key) {
                let shown = key.as_str().get(..KEY_LENGTH_SHOWN).map(|start| format!("{start}…"));
                let shown = shown.unwrap_or_else(|| key.to_string());
                let account = state.account_name(current.account).unwrap_or_default();
                let name = format!("{shown} of {account}");
                self.add("[[account.key]]", name, "keep the key with remove = true");
            }
        }
        Ok(())
    }

    fn fees(&mut self) {
        let state = self.state;
        let configured =
            self.configured(|venue| &venue.fees, |fees| Item::Fees(fees.scope, fees.name).id());
        let of_venue = state.venue_fees.filter(|rates| *rates != Rates::default());
        let of_venue = of_venue.map(|_| (FeeScope::Venue, Symbol::EMPTY));
        let of_symbols = state.instrument_fees.keys().map(|name| (FeeScope::Instrument, *name));
        let of_accounts = state.account_fees.keys().map(|name| (FeeScope::Account, *name));
        for (scope, name) in of_venue.into_iter().chain(of_symbols).chain(of_accounts) {
            let item = Item::Fees(scope, name);
            if self.was_in_file(item) && !configured.contains(&item.id()) {
                let table = match scope {
                    FeeScope::Venue => "[fees]".to_owned(),
                    FeeScope::Instrument => format!("[fees.instrument.{name}]"),
                    FeeScope::Account => format!("[fees.account.{name}]"),
                };
                self.add("the rates of", table, "state the maker and taker that you want, or 0");
            }
        }
        let has_asset = self.venues.iter().any(|venue| venue.charges_in_quote.is_some());
        if state.charges_in_quote && !has_asset {
            self.add("`asset` in", "[fees]", "set it to \"received\"");
        }
    }

    fn risk(&mut self) {
        let configured = self.configured(|venue| &venue.risk, |risk| (risk.account, risk.symbol));
        for &(account, symbol) in self.state.risk.keys() {
            if self.was_in_file(Item::Risk(account, symbol))
                && !configured.contains(&(account, symbol))
            {
                self.add(
                    "[[risk]] of",
                    risk_name(account, symbol),
                    "keep the table without its limits",
                );
            }
        }
    }

    /// A default limit is given only to a new log, so one that the file has switched off stays off.
    fn rate_limits(&mut self, venue: &Venue) {
        let current = &self.state.rate_limits;
        let defaults = default_venue().rate_limits;
        let defaults = BTreeMap::from_iter(defaults.iter().map(|limit| (limit.id, limit.limit)));
        let stated = venue.rate_limits.iter().filter(|limit| limit.source != Source::Default);
        let stated = BTreeSet::from_iter(stated.map(|limit| limit.id));
        for id in BTreeSet::from_iter(current.keys().chain(defaults.keys())) {
            if self.state.rules.is_some()
                && !stated.contains(id)
                && current.get(id) != defaults.get(id)
            {
                let (kind, interval, count) = id;
                let limit = current.get(id).unwrap_or(&0);
                let name = format!("{kind} per {count} {interval} with limit = {limit}");
                self.add("[[rate_limit]]", name, "state the limit that you want, or 0 for none");
            }
        }
    }

    fn venue_limits(&mut self) {
        let over =
            |current| self.venues.iter().fold(current, |limits, venue| venue.limits.over(limits));
        let kept = venue_limit_fields(&over(self.state.limits));
        let stated = venue_limit_fields(&over(VenueLimits::default()));
        for ((key, kept), (_, stated)) in kept.into_iter().zip(stated) {
            if kept != stated {
                self.add("[venue]", key, "set it to 0");
            }
        }
    }
}

fn risk_name(account: AccountName, symbol: Symbol) -> String {
    let whose = if account.is_empty() { "all accounts" } else { account.as_str() };
    if symbol.is_empty() { whose.to_owned() } else { format!("{whose} on {symbol}") }
}
