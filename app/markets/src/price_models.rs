//! The commands with which a start gives instruments their price models, or takes them away.

use std::collections::{BTreeMap, BTreeSet};

use cli_support::text::decimal;
use config::generated::{Generated, Prices};
use config::plan::Step;
use config::{Deletions, Instrument, Source, Venue, history};
use generator::{PricePath, is_dollar};
use node::venue::VenueState;
use protocol::hash::hash_bytes;
use protocol::instrument::{AssetName, Symbol, SyntheticHistory};
use protocol::price_model::{PriceModel, SetPriceModel};
use protocol::{
    Command, DAY_NS, Envelope, InstrumentDefinition, InstrumentStatus, MINUTE_NS, Price, Stamp,
};

use crate::demo::{DemoMarket, QUIET_SYMBOL};

/// The instruments that are mirrors of generated prices.
#[derive(Debug, Default)]
pub struct GeneratedBooks {
    pub all: Vec<InstrumentDefinition>,
    /// Those whose assets the demo's accounts get: all that are new, and those that the user has asked for.
    pub requested: BTreeSet<Symbol>,
}

pub struct Planner<'a> {
    pub state: &'a VenueState,
    pub configured: &'a Venue,
    pub deletions: &'a Deletions,
    pub demo: Option<(&'a Venue, &'a DemoMarket)>,
    /// The instruments that follow a live or a recorded market.
    pub mirrored: &'a [InstrumentDefinition],
    /// On recorded time nobody plays generated books.
    pub is_recorded: bool,
    pub is_single_node: bool,
    pub now: Stamp,
}

/// Whether the data folder has this symbol without generated prices. Its orders would be filled at invented prices,
/// so it gets a generated book only on request.
fn is_taken(symbol: &Symbol, state: &VenueState) -> bool {
    state.instruments.contains_key(symbol) && !state.price_models.contains_key(symbol)
}

/// Removes the demo's default symbols that the data folder has for another purpose.
pub fn remove_taken(demo: &mut Venue, market: &DemoMarket, state: &VenueState) {
    let named = market.named_symbols();
    demo.instruments.retain(|instrument| {
        let symbol = &instrument.definition.symbol;
        let has_book = instrument.prices.generated().is_some_and(|prices| prices.has_book);
        !has_book || named.contains(symbol.as_str()) || !is_taken(symbol, state)
    });
}

pub fn set_model(symbol: Symbol, model: PriceModel) -> Command {
    SetPriceModel { envelope: Envelope::INTERNAL, symbol, model }.into()
}

/// The changes of `generated` that a start without the demo would make, for `config plan`.
pub fn steps(
    configured: &Venue,
    deletions: &Deletions,
    state: &VenueState,
    now: Stamp,
) -> Vec<Step> {
    let planner = Planner {
        state,
        configured,
        deletions,
        demo: None,
        mirrored: &[],
        is_recorded: false,
        // A single node also sets unchanged models again, which is no edit.
        is_single_node: false,
        now,
    };
    let (commands, _) = planner.plan();
    let step = |command: Command| {
        let Command::SetPriceModel(set) = &command else { return None };
        let SetPriceModel { symbol, model, .. } = **set;
        let text = if model.is_none() {
            format!("- generated prices of {symbol}")
        } else if state.price_models.contains_key(&symbol) {
            format!("~ generated prices of {symbol} with other settings")
        } else {
            format!("+ generated prices of {symbol} from {}", decimal(model.price))
        };
        Some(Step { command, text, source: Source::Default })
    };
    commands.into_iter().filter_map(step).collect()
}

/// The model that begins at the reference price at this time.
pub fn first_model(
    definition: &InstrumentDefinition,
    generated: Generated,
    time: Stamp,
) -> PriceModel {
    let Generated { seed, volatility, trend, has_book, .. } = generated;
    let SyntheticHistory { price, tick, step, mut volume_per_second, .. } =
        history::of(definition, seed);
    if generated.is_stock {
        // Otherwise all stocks would trade the same number of shares.
        let percent = 40 + hash_bytes(definition.symbol.as_bytes(), 0) % 61;
        volume_per_second.0 = (volume_per_second.0 / 100 * percent).max(step.0);
    }
    PriceModel {
        seed: generated.model_seed(),
        origin: time,
        price,
        time,
        tick,
        step,
        volume_per_second,
        volatility,
        trend,
        has_book,
    }
}

/// Each first day has its own prices, so that a new demo does not repeat an earlier one.
pub fn in_current_series(model: PriceModel) -> PriceModel {
    model.in_series(((model.origin.0 / DAY_NS) as u32).max(1))
}

/// What a symbol that is added later shares with the others.
pub struct ExistingModels {
    origin: Option<Stamp>,
    /// For each asset that has a generated price in dollars: that price now, and its reference price.
    changes: BTreeMap<AssetName, [Price; 2]>,
    now: Stamp,
}

impl ExistingModels {
    pub fn of<'a>(
        models: impl Iterator<Item = (&'a InstrumentDefinition, PriceModel)>,
        now: Stamp,
    ) -> ExistingModels {
        let mut existing = ExistingModels { origin: None, changes: BTreeMap::new(), now };
        for (definition, model) in models {
            existing.origin.get_or_insert(model.origin);
            if is_dollar(definition.quote.as_str()) && !definition.reference_price.is_zero() {
                let price = PricePath::new(model, definition).model_at(now).price;
                existing.changes.insert(definition.base, [price, definition.reference_price]);
            }
        }
        existing
    }

    /// A model that has the origin of the others, and fits their current prices.
    pub fn join(&self, definition: &InstrumentDefinition, generated: Generated) -> PriceModel {
        let mut model = first_model(definition, generated, self.now);
        model.origin = self.origin.unwrap_or(self.now);
        if let Some(&[now, reference]) = self.changes.get(&definition.base) {
            model.price = generator::scaled(model.price, now, reference);
        }
        if let Some(&[now, reference]) = self.changes.get(&definition.quote) {
            model.price = generator::scaled(model.price, reference, now);
        }
        model
    }
}

impl Planner<'_> {
    pub fn plan(&self) -> (Vec<Command>, GeneratedBooks) {
        let mut commands = Vec::new();
        let mut books = GeneratedBooks::default();
        let models = self.state.price_models.iter();
        let models = models.map(|(symbol, model)| (&self.state.instruments[symbol], *model));
        let existing = ExistingModels::of(models, self.now);
        for (definition, prices) in self.instruments() {
            let symbol = definition.symbol;
            let current = self.state.price_models.get(&symbol).copied().unwrap_or_default();
            let model = match prices {
                Prices::NotGiven => current,
                Prices::Still => PriceModel::default(),
                Prices::Generated(generated) if current.is_none() => {
                    let mut model = existing.join(definition, generated);
                    // A stock's reference price may be far outside of its daily limit by now.
                    if generated.is_stock || symbol.as_str() == definition.base.as_str() {
                        model.price = self.state.last_price(&symbol).unwrap_or(model.price);
                    }
                    in_current_series(model)
                }
                Prices::Generated(generated) => self.continued(current, definition, generated),
            };
            if model != current {
                commands.push(set_model(symbol, model));
            }
            // The demo leaves a symbol without a statement still: with `--no-bots`, and its quiet symbol.
            let is_paused = prices == Prices::NotGiven && self.demo.is_some();
            if model.has_book && !is_paused && !self.is_recorded {
                books.all.push(*definition);
                books.requested.extend(current.is_none().then_some(symbol));
            }
        }
        let configured = self.configured.instruments.iter().map(|wanted| wanted.definition.symbol);
        let named = self.demo.iter().flat_map(|(_, market)| &market.named);
        books.requested.extend(configured);
        books.requested.extend(named.filter_map(|pair| Symbol::new(&pair.symbol()).ok()));
        (commands, books)
    }

    /// All instruments that may have a model, each with what this start wants for it.
    fn instruments<'s>(&'s self) -> Vec<(&'s InstrumentDefinition, Prices)> {
        let mut all = BTreeMap::new();
        let moving = self.demo.map(|(_, market)| market).filter(|market| market.moves);
        // The symbols of earlier starts follow the flags too, so that cross rates stay consistent.
        for (symbol, model) in &self.state.price_models {
            let is_stock = model.is_stock();
            let prices = moving.map(|market| {
                Prices::Generated(Generated { is_stock, ..market.generated(model.has_book) })
            });
            all.insert(symbol, (&self.state.instruments[symbol], prices.unwrap_or_default()));
        }
        for Instrument { definition, prices, .. } in
            self.demo.iter().flat_map(|(demo, _)| &demo.instruments)
        {
            all.insert(&definition.symbol, (definition, *prices));
        }
        let named = moving.map(DemoMarket::named_symbols).unwrap_or_default();
        for instrument in &self.configured.instruments {
            let prices = match moving.filter(|_| self.gets_demo_prices(instrument, &named)) {
                Some(market) => Prices::Generated(Generated {
                    is_stock: instrument.has_trading_days(),
                    ..market.generated(true)
                }),
                None => instrument.prices,
            };
            all.insert(&instrument.definition.symbol, (&instrument.definition, prices));
        }
        for definition in self.mirrored {
            all.insert(&definition.symbol, (definition, Prices::Still));
        }
        let without_deleted = |(definition, given): (&'s InstrumentDefinition, Prices)| {
            (definition, self.deletions.prices(definition.symbol, given))
        };
        all.into_values().map(without_deleted).collect()
    }

    /// Whether the demo gives a market to an instrument of the configuration. One with a history, a calendar or
    /// another status is meant for a test that makes the market itself.
    fn gets_demo_prices(&self, instrument: &Instrument, named: &BTreeSet<String>) -> bool {
        let Instrument { definition, contract, .. } = instrument;
        let shown = contract.map_or(definition.symbol, |terms| terms.name);
        let is_plain = instrument.history_seed.is_none()
            && instrument.calendar.is_none()
            && definition.status == InstrumentStatus::Trading
            && shown.as_str() != QUIET_SYMBOL
            && !is_taken(&definition.symbol, self.state);
        instrument.prices == Prices::NotGiven
            && !definition.reference_price.is_zero()
            && (is_plain || named.contains(definition.symbol.as_str()))
    }

    /// Other settings apply from now on, at the current price.
    fn continued(
        &self,
        current: PriceModel,
        definition: &InstrumentDefinition,
        generated: Generated,
    ) -> PriceModel {
        let Generated { volatility, trend, has_book, .. } = generated;
        let session = generated.session.or(Some(current.seed & PriceModel::SESSION));
        let seed = Generated { session, ..generated }.model_seed();
        let with_settings =
            |model| in_current_series(PriceModel { seed, volatility, trend, has_book, ..model });
        // The price has moved during the stop. A model with a new time lets the engine treat that as a jump, which
        // matters for the price band of a book of orders, and for liquidations.
        let has_jumped = self.is_single_node
            && (!has_book || self.state.contracts.contains_key(&definition.symbol))
            && !current.was_set_within(MINUTE_NS, self.now);
        if with_settings(current) == current && !has_jumped {
            return current;
        }
        with_settings(PricePath::new(current, definition).model_at(self.now))
    }
}
