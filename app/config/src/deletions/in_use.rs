//! The orders, positions, loans and contracts that need an item, and so keep it from being deleted or edited.

use std::collections::BTreeMap;

use engine::Engine;
use node::venue::VenueState;
use protocol::command::AccountName;
use protocol::instrument::Symbol;
use protocol::{AccountId, InstrumentId};

use crate::item::Item;

const REPAY: &str = "let the loan be repaid (`outcry recall` buys shares in)";

#[derive(Debug)]
pub(super) struct Obstacle {
    /// What the item has, such as `open orders (2)`.
    pub(super) need: String,
    /// What removes the obstacle.
    pub(super) step: String,
}

impl Obstacle {
    pub(super) fn new(need: impl Into<String>, step: impl Into<String>) -> Obstacle {
        Obstacle { need: need.into(), step: step.into() }
    }
}

/// What an item is needed for.
#[derive(Default)]
pub(super) struct Uses {
    orders: usize,
    positions: usize,
    has_margin_call: bool,
}

impl Uses {
    pub(super) fn obstacles(&self, item: Item) -> Vec<Obstacle> {
        let mut obstacles = Vec::new();
        if self.orders > 0 {
            let selector = match item {
                Item::Account(name) => format!("account={name}"),
                Item::Instrument(symbol) | Item::Calendar(symbol) => format!("symbol={symbol}"),
                _ => unreachable!("no order needs {item:?}"),
            };
            let step = format!("cancel them (DELETE /admin/v1/orders?{selector})");
            obstacles.push(Obstacle::new(format!("open orders ({})", self.orders), step));
        }
        if self.positions > 0 {
            let need = format!("open positions ({})", self.positions);
            obstacles.push(Obstacle::new(need, "close them"));
        }
        if self.has_margin_call {
            obstacles.push(Obstacle::new("a margin call", "let it end"));
        }
        obstacles
    }
}

pub(super) fn loan_to(name: AccountName, state: &VenueState) -> Option<Obstacle> {
    let asset = state.borrowed_asset(state.accounts[&name].id)?;
    Some(Obstacle::new(format!("a loan: the account owes {asset}"), REPAY))
}

pub(super) fn loan_of_shares(symbol: Symbol, state: &VenueState) -> Option<Obstacle> {
    let definition = &state.instruments[&symbol];
    let borrower = state.borrower_of(definition.base).filter(|_| definition.is_stock())?;
    Some(Obstacle::new(format!("a loan to {borrower}"), REPAY))
}

/// The engine lets no instrument become a stock, or stop being one, while anything is borrowed.
pub(super) fn any_loan(state: &VenueState) -> Option<Obstacle> {
    let mut accounts = state.accounts.iter();
    let (borrower, _) = accounts.find(|(_, account)| state.borrowed_asset(account.id).is_some())?;
    Some(Obstacle::new(format!("to stay as it is during a loan to {borrower}"), REPAY))
}

/// The uses of accounts, instruments and calendars, by the item's id.
pub(super) fn uses_by_item(engine: &Engine, state: &VenueState) -> BTreeMap<u64, Uses> {
    let symbols = BTreeMap::from_iter(state.symbols());
    let items_of = |account: AccountId, instrument: InstrumentId, needs_trading_days: bool| {
        let name = state.account_name(account).unwrap_or_default();
        // A mirror's orders and positions are the simulated market, and nobody's property.
        if name.as_str() == pnl::MIRROR_ACCOUNT {
            return Vec::new();
        }
        let symbol = symbols.get(&instrument).copied().unwrap_or_default();
        let mut items = vec![Item::Account(name), Item::Instrument(symbol)];
        if needs_trading_days {
            items.push(Item::Calendar(symbol));
        }
        items
    };
    let mut with_order = Vec::new();
    for order in engine.open_orders() {
        let request = order.request;
        let needs_days = request.time_in_force.needs_trading_days();
        with_order.extend(items_of(request.account, request.instrument, needs_days));
    }
    for algo in engine.open_algo_orders() {
        with_order.extend(items_of(algo.request.account, algo.request.instrument, false));
    }
    let mut uses = BTreeMap::<u64, Uses>::new();
    with_order.into_iter().for_each(|item| uses.entry(item.id()).or_default().orders += 1);
    for position in engine.positions() {
        // The insurance account cannot trade, so only a delisting closes its positions.
        let is_insurance = state.account_name(position.account).unwrap_or_default().as_str()
            == crate::contract::INSURANCE_ACCOUNT;
        if !is_insurance {
            for item in items_of(position.account, position.instrument, false) {
                uses.entry(item.id()).or_default().positions += 1;
            }
        }
    }
    for name in engine.called_accounts().filter_map(|account| state.account_name(account)) {
        for item in [Item::Account(name), Item::ShortSales(name)] {
            uses.entry(item.id()).or_default().has_margin_call = true;
        }
    }
    uses
}
