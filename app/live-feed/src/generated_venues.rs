//! Gives the generated venues the prices of the demo that reads or mirrors them.

use std::collections::BTreeMap;
use std::path::Path;

use config::generated::Generated;
use feed::shell::clock::now_ns;
use generator::PricePath;
use marketdata::Market;
use markets::price_models::{ExistingModels, in_current_series};
use node::offline::{Folder, UnconfirmedPolicy};
use node::venue::VenueState;
use protocol::price_model::PriceModel;
use protocol::{InstrumentDefinition, Stamp};

use crate::generated::{FOLLOWED_PRICES, api_of};
use crate::mirroring::source_of;

#[derive(Clone)]
pub struct GeneratedVenues {
    /// The symbols that are read, as the venues define them.
    symbols: Vec<InstrumentDefinition>,
    generated: Generated,
    /// The time of the newest model that the venues follow.
    newest: Stamp,
}

impl GeneratedVenues {
    /// Returns `None` unless one of these `VENUE:SYMBOL` is at a generated venue. A mirror reads its first prices
    /// before the exchange starts, so they come from the data folder.
    pub fn of<'a>(
        books: impl Iterator<Item = &'a String>,
        generated: Generated,
        data: &Path,
    ) -> Option<GeneratedVenues> {
        let markets = books.filter_map(|book| {
            let (venue, symbol) = source_of(book).split_once(':')?;
            mock_venue::Market::new(api_of(venue)?, &symbol.to_uppercase())
        });
        let symbols = Vec::from_iter(markets.map(|market| market.definition));
        if symbols.is_empty() {
            return None;
        }
        // The start itself reports a folder that cannot be read.
        let folder = Folder::open_with(data, UnconfirmedPolicy::Exclude);
        let engine = folder.and_then(|folder| folder.latest());
        let state = engine.map(|engine| VenueState::of(&engine)).unwrap_or_default();
        let models = state.price_models.iter();
        let models = models.map(|(symbol, model)| (&state.instruments[symbol], *model));
        let venues = GeneratedVenues { symbols, generated, newest: Stamp(0) };
        venues.follow(&Vec::from_iter(models));
        Some(venues)
    }

    /// Call it periodically, so that the venues follow a move too.
    pub fn follow_views(&mut self, market: &Market) {
        let models = market.all_instruments().filter_map(|instrument| {
            Some((&instrument.definition, instrument.price_model.as_ref()?.model))
        });
        let models = Vec::from_iter(models);
        let newest = models.iter().map(|(_, model)| model.time).max().unwrap_or_default();
        if std::mem::replace(&mut self.newest, newest) != newest {
            self.follow(&models);
        }
    }

    fn follow(&self, models: &[(&InstrumentDefinition, PriceModel)]) {
        let now = Stamp(now_ns());
        let own = BTreeMap::from_iter(models.iter().map(|(own, model)| (own.symbol, *model)));
        let existing = ExistingModels::of(models.iter().copied(), now);
        for definition in &self.symbols {
            let joined = existing.join(definition, self.generated);
            let model =
                own.get(&definition.symbol).map_or(in_current_series(joined), |own| PriceModel {
                    tick: joined.tick,
                    step: joined.step,
                    volume_per_second: joined.volume_per_second,
                    ..*own
                });
            FOLLOWED_PRICES.set(definition.symbol.as_str(), PricePath::new(model, definition), now);
        }
    }
}
