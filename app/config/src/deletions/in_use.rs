//! The deletions that are refused, because orders, positions, loans or a contract need the item.

use std::collections::BTreeMap;

use engine::Engine;
use node::venue::VenueState;
use protocol::{AccountId, InstrumentId, TimeInForce};

use super::names::name;
use super::{Deletions, KeyText};
use crate::item::Item;
use crate::plan::PlanError;
use crate::source::ConfigError;

/// What an item is needed for.
#[derive(Default)]
struct Uses {
    orders: usize,
    positions: usize,
}

impl Deletions {
    /// Whether [`Deletions::check_open_orders`] can fail.
    pub fn may_destroy_orders(&self) -> bool {
        self.items().any(Item::may_be_in_use)
    }

    /// Fails if an account, an instrument or a calendar that ends has open orders or positions.
    pub fn check_open_orders(&self, engine: &Engine) -> Result<(), PlanError> {
        let state = VenueState::of(engine);
        let uses = uses_by_item(engine, &state);
        let mut refusals = Vec::new();
        for item in self.items() {
            let Some(Uses { orders, positions }) = uses.get(&item.id()) else { continue };
            let selector = match item {
                Item::Account(name) => format!("account={name}"),
                Item::Instrument(symbol) | Item::Calendar(symbol) => format!("symbol={symbol}"),
                _ => continue,
            };
            if *orders > 0 {
                let step = format!("cancel them (DELETE /admin/v1/orders?{selector})");
                refusals.push(self.refusal(
                    item,
                    &state,
                    &format!("open orders ({orders})"),
                    &step,
                ));
            }
            if *positions > 0 {
                let need = format!("open positions ({positions})");
                refusals.push(self.refusal(item, &state, &need, "close them"));
            }
        }
        if refusals.is_empty() { Ok(()) } else { Err(PlanError(refusals)) }
    }

    /// The refusals that the state of the venue is enough for.
    pub(super) fn loans_in_use(&self, state: &VenueState) -> Vec<ConfigError> {
        const REPAY: &str = "let the loan be repaid (`outcry recall` buys shares in)";
        let mut refusals = Vec::new();
        for item in self.items() {
            match item {
                Item::ShortSales(name) if self.ends(Item::Account(name)) => {}
                Item::Account(name) | Item::ShortSales(name) => {
                    if let Some(asset) = state.borrowed_asset(state.accounts[&name].id) {
                        let need = format!("a loan: the account owes {asset}");
                        refusals.push(self.refusal(item, state, &need, REPAY));
                    }
                }
                Item::Instrument(symbol) => {
                    let definition = &state.instruments[&symbol];
                    let borrower = state.borrower_of(definition.base);
                    if let Some(borrower) = borrower.filter(|_| definition.is_stock()) {
                        let need = format!("a loan to {borrower}");
                        refusals.push(self.refusal(item, state, &need, REPAY));
                    }
                    for (contract, terms) in &state.contracts {
                        let stays =
                            !self.ends(Item::Instrument(*contract)) && !state.is_delisted(contract);
                        if terms.index_symbol == symbol && stays {
                            let need = format!("the index of contract {contract}");
                            refusals.push(self.refusal(item, state, &need, "change that `index`"));
                        }
                    }
                }
                _ => {}
            }
        }
        refusals
    }

    fn refusal(&self, item: Item, state: &VenueState, need: &str, step: &str) -> ConfigError {
        let name = name(item, state, KeyText::Beginning);
        let what = format!(
            "cannot delete {name}, which has {need}: put it back, start the exchange, {step}, and delete it then"
        );
        ConfigError::new(&self.file, what, "")
    }
}

/// The uses of accounts, instruments and calendars, by the item's id.
fn uses_by_item(engine: &Engine, state: &VenueState) -> BTreeMap<u64, Uses> {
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
        let needs_days = !matches!(
            request.time_in_force,
            TimeInForce::Gtc | TimeInForce::Ioc | TimeInForce::Fok
        );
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
    uses
}
