//! The prices at which a ranking values the symbols that are no mirrors. The ranked accounts must not be able to set
//! them with a small trade.

use std::collections::{BTreeMap, BTreeSet};

use generator::PricePath;
use protocol::event::Trade;
use protocol::price_model::PriceModel;
use protocol::{AccountId, AssetId, Event, InstrumentDefinition, InstrumentId, Price, Stamp};
use rkyv::with::{AsVec, Skip};
use rkyv::{Archive, Deserialize, Serialize};

use crate::math::mul_div;

#[derive(Debug, Clone, Copy)]
pub(super) struct NewPrice {
    pub(super) instrument: InstrumentId,
    pub(super) price: Price,
}

#[derive(Debug, Clone, Archive, Serialize, Deserialize)]
struct Symbol {
    definition: InstrumentDefinition,
    base: AssetId,
    is_mirror: bool,
    model: Option<PriceModel>,
    #[rkyv(with = Skip)]
    path: Option<PricePath>,
    /// The last price that was set here, or 0.
    price: Price,
}

#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub(super) struct Valuation {
    #[rkyv(with = AsVec)]
    symbols: BTreeMap<InstrumentId, Symbol>,
    /// A contract without generated prices is valued at its mark.
    #[rkyv(with = AsVec)]
    contracts: BTreeSet<InstrumentId>,
    /// The symbols that were defined since the last order.
    new_symbols: Vec<InstrumentId>,
}

impl Valuation {
    pub(super) fn apply(&mut self, event: &Event) {
        match event {
            Event::ContractDefined(defined) => _ = self.contracts.insert(defined.instrument),
            Event::InstrumentDefined(defined)
                if !self.symbols.contains_key(&defined.instrument) =>
            {
                let symbol = Symbol {
                    definition: defined.definition,
                    base: defined.base,
                    is_mirror: false,
                    model: None,
                    path: None,
                    price: Price::ZERO,
                };
                self.symbols.insert(defined.instrument, symbol);
                self.new_symbols.push(defined.instrument);
            }
            Event::MirrorSet(set) => {
                if let Some(symbol) = self.symbols.get_mut(&set.instrument) {
                    symbol.is_mirror = set.account != AccountId::NONE;
                }
            }
            Event::PriceModelSet(set) => {
                if let Some(symbol) = self.symbols.get_mut(&set.instrument) {
                    symbol.model = Some(set.model).filter(|model| !model.is_none());
                    symbol.path = None;
                }
            }
            _ => {}
        }
    }

    /// The trackers take the prices of a mirror from its source. A generated symbol with a synthetic book is one too.
    pub(super) fn is_mirror(&self, instrument: InstrumentId) -> bool {
        self.symbols.get(&instrument).is_some_and(|symbol| symbol.is_mirror)
    }

    /// Whether it has generated prices that the log does not show, because bots quote them.
    pub(super) fn is_generated(&self, instrument: InstrumentId) -> bool {
        self.symbols.get(&instrument).is_some_and(|symbol| symbol.quoted_model().is_some())
    }

    /// Returns the generated prices that have changed.
    pub(super) fn generated_prices(&mut self, now: Stamp) -> Vec<NewPrice> {
        let mut changed = Vec::new();
        for (&instrument, symbol) in &mut self.symbols {
            let Some(model) = symbol.quoted_model() else { continue };
            let path = symbol.path.get_or_insert_with(|| PricePath::new(model, &symbol.definition));
            let price = path.price(now);
            if price != symbol.price {
                symbol.price = price;
                changed.push(NewPrice { instrument, price });
            }
        }
        changed
    }

    /// Returns the first prices of the new symbols that have no source of prices. Call it once users act: a source
    /// is set some commands after its symbol, and the step to its first price would count as a profit.
    pub(super) fn take_reference_prices(&mut self) -> Vec<NewPrice> {
        let mut prices = Vec::new();
        while let Some(instrument) = self.new_symbols.pop() {
            let Some(symbol) = self.without_source(instrument) else { continue };
            if symbol.price.is_zero() {
                symbol.price = symbol.definition.reference_price;
                prices.push(NewPrice { instrument, price: symbol.price });
            }
        }
        prices
    }

    /// Moves the price of a symbol without a source toward that of a trade, by the traded share of what the accounts
    /// hold. So their holdings together change by at most the trade's quantity times the distance of its price.
    pub(super) fn price_after(
        &mut self,
        trade: &Trade,
        held: impl FnOnce(AssetId) -> i128,
    ) -> Option<NewPrice> {
        let symbol = self.without_source(trade.instrument)?;
        let known = [symbol.price, symbol.definition.reference_price];
        let before = known.into_iter().find(|price| !price.is_zero()).unwrap_or(trade.price);
        let distance = i128::from(trade.price.0) - i128::from(before.0);
        let quantity = i128::from(trade.quantity.0);
        let step = mul_div(distance, quantity, held(symbol.base).max(quantity));
        let price = Price(u64::try_from(i128::from(before.0) + step).ok()?);
        let has_changed = price != symbol.price;
        symbol.price = price;
        has_changed.then_some(NewPrice { instrument: trade.instrument, price })
    }

    fn without_source(&mut self, instrument: InstrumentId) -> Option<&mut Symbol> {
        if self.contracts.contains(&instrument) {
            return None;
        }
        self.symbols.get_mut(&instrument).filter(|own| !own.is_mirror && own.model.is_none())
    }
}

impl Symbol {
    fn quoted_model(&self) -> Option<PriceModel> {
        self.model.filter(|model| !self.is_mirror && !model.has_book)
    }
}
