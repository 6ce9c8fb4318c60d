//! The contracts of a venue: their defaults, and the names that they cannot share with other instruments.

use anyhow::Result;
use node::venue::{Rates, VenueState};
use protocol::InstrumentDefinition;
use protocol::command::account_permission;
use protocol::futures::ContractDefinition;
use protocol::instrument::{AssetName, Symbol, filter};

pub use super::contract_table::WALLET_SUFFIX;
use super::contract_table::{
    CONTRACT_FILTERS, SYMBOL_SUFFIX, add_default_price_band, default_terms,
};
use super::source::{ConfigError, Source};
use super::venue::{Instrument, Venue};

/// The house account that takes over what a liquidation cannot sell.
pub const INSURANCE_ACCOUNT: &str = "insurance";
/// The commission of a contract that has no rates of its own.
pub(super) const DEFAULT_RATES: Rates = Rates { maker: 20_000, taker: 50_000 };
/// The wallet in which the demo's accounts get funds, if a contract uses it.
pub const DEMO_WALLET: &str = "USDT.F";

/// Makes a contract with default terms from a definition that has the names of `/fapi`, such as BTCUSDT and USDT.
pub fn define(shown: InstrumentDefinition) -> Result<Instrument> {
    let symbol = Symbol::new(&format!("{}{SYMBOL_SUFFIX}", shown.symbol))?;
    let wallet = AssetName::new(&format!("{}{WALLET_SUFFIX}", shown.quote))?;
    let InstrumentDefinition { status, reference_price, mut filters, .. } = shown;
    if filters.has(filter::NOTIONAL) && !filters.has(filter::MIN_NOTIONAL) {
        filters.present |= filter::MIN_NOTIONAL;
        (filters.min_notional.min, filters.min_notional.apply_to_market) =
            (filters.notional.min, true);
    }
    filters.present &= CONTRACT_FILTERS;
    let empty = InstrumentDefinition::of_contract(symbol, shown.base, wallet);
    let mut definition = InstrumentDefinition { status, reference_price, filters, ..empty };
    add_default_price_band(&mut definition);
    let contract = Some(default_terms(shown.symbol, shown.quote));
    Ok(Instrument { contract, ..Instrument::new(definition, Source::Default) })
}

impl Venue {
    /// Drops these contracts with their fees and risk limits.
    pub fn remove_contracts(&mut self, is_removed: impl Fn(&Instrument) -> bool) {
        let removed = self.instruments.extract_if(.., |it| it.contract.is_some() && is_removed(it));
        let removed: Vec<Symbol> = removed.map(|it| it.definition.symbol).collect();
        let is_of_instrument = |scope| scope == protocol::FeeScope::Instrument;
        self.fees.retain(|it| !(is_of_instrument(it.scope) && removed.contains(&it.name)));
        self.risk.retain(|it| !removed.contains(&it.symbol));
    }

    pub fn contracts(&self) -> impl Iterator<Item = &Instrument> {
        self.instruments.iter().filter(|it| it.contract.is_some())
    }
}

/// An instrument, with its terms if it is a contract.
type Listed<'a> = (&'a InstrumentDefinition, Option<&'a ContractDefinition>);

/// Finds out whether an instrument collides with one that the state has or that these venues define.
pub(super) fn collision(
    wanted: &Instrument,
    venues: &[&Venue],
    state: &VenueState,
) -> Option<ConfigError> {
    let own = (&wanted.definition, wanted.contract.as_ref());
    let error = |(what, allowed)| ConfigError::new(&wanted.source, what, allowed);
    let Some(terms) = &wanted.contract else {
        let mut contracts = state.contracts.iter();
        let collides =
            |(symbol, terms)| between((state.instruments.get(symbol)?, Some(terms)), own);
        return contracts.find_map(collides).map(|(what, _)| error((what, "another name")));
    };
    let stored = state.instruments.values().map(|it| (it, state.contracts.get(&it.symbol)));
    let configured = venues.iter().flat_map(|it| &it.instruments);
    let all = stored.chain(configured.map(|it| (&it.definition, it.contract.as_ref())));
    let (symbol, index) = (wanted.definition.symbol, terms.index_symbol);
    let lacks_index = || {
        let is_there = |(it, terms): Listed<'_>| terms.is_none() && it.symbol == index;
        let what = format!("the index of contract {symbol} is {index}, which is no spot symbol");
        let is_lacking = !index.is_empty() && !all.clone().any(is_there);
        is_lacking.then_some((what, "the symbol of an [[instrument]], or no `index`"))
    };
    let lacks_insurance = || {
        let what = format!("contract {symbol} needs the account name {INSURANCE_ACCOUNT}");
        let allowed = "a venue without a trading account of that name";
        is_insurance_taken(venues, state).then_some((what, allowed))
    };
    let collides = all.clone().find_map(|other| between(own, other));
    collides.or_else(lacks_index).or_else(lacks_insurance).map(error)
}

/// Returns the collision between a contract and another instrument, and what would be allowed.
fn between((own, terms): Listed<'_>, other: Listed<'_>) -> Option<(String, &'static str)> {
    let (terms, symbol, wallet, (other, other_terms)) = (terms?, own.symbol, own.quote, other);
    let (is_same, name) = (symbol == other.symbol, other.symbol);
    let found = match other_terms {
        None if is_same => (
            format!("{symbol} cannot be both a contract and a spot symbol"),
            "another `symbol`, such as one that ends in .P; `api_symbol` is the name on /fapi",
        ),
        _ if wallet == other.base
            || wallet == other_terms.map_or(other.quote, |it| it.margin_asset) =>
        {
            let what =
                format!("{wallet} cannot be both the wallet of {symbol} and an asset of {name}");
            (what, "another `wallet`")
        }
        None => return None,
        Some(it) if is_same && (it.name, it.margin_asset) != (terms.name, terms.margin_asset) => (
            format!("cannot change contract {symbol} from {} in {}", it.name, it.margin_asset),
            "its first `api_symbol` and `quote`",
        ),
        Some(it) if !is_same && it.name == terms.name => (
            format!("contracts {symbol} and {name} would both be {} on /fapi", it.name),
            "another `api_symbol`",
        ),
        Some(it) if (wallet == other.quote) != (terms.margin_asset == it.margin_asset) => (
            format!("contracts {symbol} and {name} differ in only one of `quote` and `wallet`"),
            "one wallet for each quote asset",
        ),
        Some(_) => return None,
    };
    Some(found)
}

/// Whether a user's account has the name of the insurance account, which never may trade.
fn is_insurance_taken(venues: &[&Venue], state: &VenueState) -> bool {
    let configured = venues.iter().flat_map(|it| &it.accounts).map(|it| (&it.name, it.permissions));
    let mut all = state.accounts.iter().map(|(name, it)| (name, it.permissions)).chain(configured);
    state.contracts.is_empty()
        && all.any(|(name, permissions)| {
            name.as_str() == INSURANCE_ACCOUNT && permissions & account_permission::TRADE != 0
        })
}
