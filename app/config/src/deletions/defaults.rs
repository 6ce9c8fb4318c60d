//! The commands that put the defaults of deleted items in force.

use gateway_core::calendar::Schedule;
use node::venue::VenueState;
use protocol::command::{
    AccountName, COMMISSION_RATE_NONE, DelistInstrument, RiskLimits, SetFees, SetIdempotencyWindow,
    account_permission,
};
use protocol::instrument::Symbol;
use protocol::mirror::SetMirror;
use protocol::{Command, Envelope, FeeScope, Stamp};

use super::Deletions;
use super::ending::Ending;
use super::names::holder_of;
use crate::generated::{Generated, Prices};
use crate::item::Item;
use crate::local::IDEMPOTENCY_WINDOW;
use crate::plan::{Step, rates_text};
use crate::rate_limits::{self, RateLimit};
use crate::short_sales::Margin;
use crate::source::Source;
use crate::venue::{Account, Fees, Instrument, Key, Risk, Venue};

impl Deletions {
    /// States the defaults in the venues that `Changes::of` has returned, so that their plan has the commands. The
    /// rest is in [`Deletions::steps`] and [`Deletions::prices`].
    pub fn apply(&self, venue: &mut Venue, mut demo: Option<&mut Venue>, state: &VenueState) {
        for &(item, ending) in self.endings.values() {
            // The demo's account or instrument may have returned in place of the file's.
            match demo.as_deref_mut().filter(|demo| has_table_of(item, demo)) {
                Some(demo) => state_default(item, ending, demo, state, self.source()),
                None => state_default(item, ending, venue, state, self.source()),
            }
        }
    }

    /// The commands that no table can state. They go after those about mirrors, whose end would list a symbol again.
    pub fn steps(&self, state: &VenueState, is_mirrored: impl Fn(&Symbol) -> bool) -> Vec<Step> {
        let mut steps = Vec::new();
        for &(item, ending) in self.endings.values() {
            let is_needless = matches!(item, Item::Mirror(symbol) if !is_mirrored(&symbol));
            if let Some((command, text)) = command_of(item, ending, state).filter(|_| !is_needless)
            {
                steps.push(Step { command, text, source: self.source() });
            }
        }
        steps.sort_by(|first, second| first.text.cmp(&second.text));
        steps
    }

    /// The prices of a symbol for which the file and the demo have `given` these.
    pub fn prices(&self, symbol: Symbol, given: Prices) -> Prices {
        match given {
            _ if self.ends(Item::Instrument(symbol)) => Prices::Still,
            Prices::NotGiven if self.ends(Item::GeneratedPrices(symbol)) => Prices::Still,
            Prices::Generated(generated) if self.ends(Item::Intraday(symbol)) => {
                Prices::Generated(Generated { session: generated.session.or(Some(0)), ..generated })
            }
            _ => given,
        }
    }
}

fn has_table_of(item: Item, venue: &Venue) -> bool {
    match item {
        Item::BnbBurn(name) | Item::ShortSales(name) => {
            venue.accounts.iter().any(|account| account.name == name)
        }
        Item::Trading(symbol) | Item::Lending(symbol) | Item::Calendar(symbol) => {
            venue.instruments.iter().any(|listed| listed.definition.symbol == symbol)
        }
        _ => false,
    }
}

fn state_default(
    item: Item,
    ending: Ending,
    venue: &mut Venue,
    state: &VenueState,
    source: Source,
) {
    match (item, ending) {
        (Item::Key(key), _) => {
            let account = holder_of(&key, state);
            venue.keys.push(Key { key, account, settings: None, is_generated: false, source });
        }
        (Item::Account(name), _) => account(name, venue, state, source).permissions = 0,
        (Item::BnbBurn(name), _) => account(name, venue, state, source).bnb_burn = Some(false),
        (Item::ShortSales(name), _) => {
            account(name, venue, state, source).short_sales = Some(false)
        }
        (Item::Trading(symbol), Ending::Trading(rules)) => {
            instrument(symbol, venue).for_each(|listed| listed.trading = Some(rules));
        }
        (Item::Lending(symbol), Ending::Lending(terms)) => {
            instrument(symbol, venue).for_each(|listed| listed.lending = Some(terms));
        }
        (Item::Calendar(symbol), _) => {
            let none = Schedule::of(None, None);
            instrument(symbol, venue).for_each(|listed| listed.calendar = Some(none));
        }
        (Item::Fees(scope, name), Ending::Rates(rates)) => {
            venue.fees.push(Fees { scope, name, rates, source });
        }
        (Item::CommissionAsset, _) => venue.charges_in_quote = Some(false),
        (_, Ending::Margin(rates)) => venue.margin = Some(Margin { rates, source }),
        (Item::Risk(account, symbol), _) => {
            venue.risk.push(Risk { account, symbol, limits: RiskLimits::default(), source });
        }
        (Item::RateLimit(id), _) => {
            venue.rate_limits.retain(|limit| limit.id != id);
            venue.rate_limits.push(RateLimit { id, limit: rate_limits::default_of(id), source });
        }
        (Item::VenueLimit(key), _) => {
            venue.limits.insert(key, 0);
        }
        _ => {}
    }
}

/// The venue's table of an account. If it has none, it gets one that changes nothing.
fn account<'v>(
    name: AccountName,
    venue: &'v mut Venue,
    state: &VenueState,
    source: Source,
) -> &'v mut Account {
    let found = venue.accounts.iter().position(|account| account.name == name);
    let index = found.unwrap_or(venue.accounts.len());
    if found.is_none() {
        let current = state.accounts[&name];
        venue.accounts.push(Account {
            name,
            trade_group: current.trade_group,
            permissions: current.permissions & account_permission::ALL,
            short_sales: None,
            bnb_burn: None,
            source,
        });
    }
    &mut venue.accounts[index]
}

fn instrument(symbol: Symbol, venue: &mut Venue) -> impl Iterator<Item = &mut Instrument> {
    venue.instruments.iter_mut().filter(move |listed| listed.definition.symbol == symbol)
}

fn command_of(item: Item, ending: Ending, state: &VenueState) -> Option<(Command, String)> {
    let envelope = Envelope::INTERNAL;
    Some(match (item, ending) {
        (Item::Instrument(symbol), _) => {
            let kind =
                if state.contracts.contains_key(&symbol) { "contract" } else { "instrument" };
            let delist = DelistInstrument { envelope, symbol, at: Stamp(0) };
            (delist.into(), format!("- {kind} {symbol} is delisted"))
        }
        (Item::Fees(scope, name), Ending::Whole) => {
            let kind = if scope == FeeScope::Account { "account" } else { "instrument" };
            let text = format!("- fees of {kind} {name} {}", rates_text(state.fees(scope, &name)?));
            let none = COMMISSION_RATE_NONE;
            (SetFees { envelope, scope, name, maker: none, taker: none }.into(), text)
        }
        (Item::Mirror(symbol), Ending::Mirror(policy)) => {
            let account = AccountName::new(pnl::MIRROR_ACCOUNT).ok()?;
            let set = SetMirror { envelope, symbol, account, policy };
            (set.into(), format!("- fill policies of mirror {symbol}"))
        }
        (Item::IdempotencyWindow, _) => {
            let text = format!("~ venue {IDEMPOTENCY_WINDOW}  {} → 0", state.idempotency_window_s);
            (SetIdempotencyWindow { envelope, window_s: 0 }.into(), text)
        }
        _ => return None,
    })
}
