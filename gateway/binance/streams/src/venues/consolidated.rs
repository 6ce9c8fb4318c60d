//! The consolidated book of one symbol, and its JSON.

use std::collections::BTreeMap;

use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::venues::Venues;
use marketdata::{
    CONSOLIDATED_SCALE, Consolidated, ConsolidatedLevel, FeedSource, Instrument, Ladder,
};
use protocol::Stamp;

use super::payload::{OWN_SCALE, own_names};
use crate::payload::head;

/// Levels per side in the stream.
const STREAM_LEVELS: usize = 20;

/// The books of other venues, and what tells which of our own orders are copies of those.
#[derive(Clone, Copy)]
pub struct VenueBooks<'a> {
    pub(crate) venues: &'a Venues,
    views: Option<&'a Views>,
}

impl<'a> From<&'a Views> for VenueBooks<'a> {
    fn from(views: &'a Views) -> VenueBooks<'a> {
        VenueBooks { venues: &views.venues, views: Some(views) }
    }
}

impl<'a> From<&'a Venues> for VenueBooks<'a> {
    fn from(venues: &'a Venues) -> VenueBooks<'a> {
        VenueBooks { venues, views: None }
    }
}

impl VenueBooks<'_> {
    /// The quantities of a mirror's copied orders, by side and price.
    fn copied(&self, own: &Instrument) -> Option<[BTreeMap<u64, u128>; 2]> {
        let Views { controls, accounts, .. } = self.views?;
        let open = accounts.account(controls.mirrors.get(&own.id)?.account)?.on(own.id)?.open();
        let mut sides = [BTreeMap::new(), BTreeMap::new()];
        for order in open.filter_map(|id| accounts.any_order(id)) {
            let left = order.quantity.0.saturating_sub(order.executed.0);
            *sides[order.side as usize].entry(order.price.0).or_default() += u128::from(left);
        }
        Some(sides)
    }
}

/// The consolidated books of one symbol.
pub struct ConsolidatedView<'a> {
    view: &'a Venues,
    own: Option<&'a Instrument>,
    /// By ascending id. Our own book comes before them.
    sources: Vec<&'a FeedSource>,
    book: Consolidated,
    /// For each book in `book`, its index in the list of venues.
    venue_indexes: Vec<usize>,
    price_scale: u8,
    quantity_scale: u8,
}

impl<'a> ConsolidatedView<'a> {
    pub fn of(
        books: VenueBooks<'a>,
        own: Option<&'a Instrument>,
        symbol: &str,
        levels: usize,
    ) -> ConsolidatedView<'a> {
        let view = books.venues;
        let sources: Vec<&FeedSource> = view.sources_of(symbol).collect();
        let (mut ladders, mut venue_indexes) = (Vec::new(), Vec::new());
        if let Some(own) = own.filter(|own| !view.hides(own, symbol)) {
            // The venue of a mirror has the copied quantity too, which must count once.
            let copied = sources.first().and_then(|_| books.copied(own));
            ladders.push(Ladder::of_depth(&own.depth, copied.unwrap_or_default()));
            venue_indexes.push(0);
        }
        for (index, source) in (usize::from(own.is_some())..).zip(&sources) {
            if let Some(ladder) = Ladder::of_source(source).filter(|_| view.is_live()) {
                ladders.push(ladder);
                venue_indexes.push(index);
            }
        }
        let widest = |scale: fn(&Ladder<'_>) -> u8| {
            ladders.iter().map(scale).max().unwrap_or(OWN_SCALE).min(CONSOLIDATED_SCALE)
        };
        let (price_scale, quantity_scale) =
            (widest(|ladder| ladder.price_scale), widest(|ladder| ladder.quantity_scale));
        let book = Consolidated::of(ladders, levels);
        ConsolidatedView { view, own, sources, book, venue_indexes, price_scale, quantity_scale }
    }

    /// Whether any venue has the symbol.
    pub fn is_known(&self) -> bool {
        self.own.is_some() || !self.sources.is_empty()
    }

    fn is_included(&self, index: usize) -> bool {
        let book = self.venue_indexes.iter().position(|it| *it == index);
        book.is_some_and(|book| !self.book.left_out.contains(&book))
    }

    /// Writes all venues that have the symbol. Levels refer to them by their index in this list.
    fn venues(&self, json: &mut Json, names: [&str; 5]) {
        let row = |json: &mut Json, index, texts: [&str; 3], update: Option<u64>| {
            json.object(|json| {
                for (name, text) in names.iter().zip(texts) {
                    json.text_field(name, text);
                }
                let [.., update_name, included_name] = names;
                json.field_or_null(update_name, update, Json::number_field);
                json.flag_field(included_name, self.is_included(index));
            });
        };
        let mut index = 0;
        if let Some(own) = self.own {
            let state = protocol::FeedState::Synced.as_str();
            let [venue, market, _] = own_names(own);
            row(json, 0, [venue, market, state], Some(own.depth.last_update().0));
            index = 1;
        }
        for (index, source) in (index..).zip(&self.sources) {
            let definition = source.definition();
            let state = self.view.current(source).state.as_str();
            let texts = [definition.venue.as_str(), definition.market.as_str(), state];
            row(json, index, texts, source.book().map(|book| book.update));
        }
    }

    fn levels(&self, json: &mut Json, levels: &[ConsolidatedLevel]) {
        let narrowed = |count: u128, scale: u8| {
            // No book has more decimals than the largest scale, so nothing is truncated.
            count / 10u128.pow(u32::from(CONSOLIDATED_SCALE.saturating_sub(scale)))
        };
        for level in levels {
            json.array(|json| {
                json.scaled(narrowed(level.price, self.price_scale), self.price_scale);
                json.scaled(narrowed(level.quantity, self.quantity_scale), self.quantity_scale);
                json.array(|json| {
                    for (book, quantity) in &level.books {
                        let index = self.venue_indexes.get(*book).copied().unwrap_or(0);
                        json.array(|json| {
                            json.number(index as u64);
                            let quantity = narrowed(*quantity, self.quantity_scale);
                            json.scaled(quantity, self.quantity_scale);
                        });
                    }
                });
            });
        }
    }

    /// Fields of the snapshot.
    pub fn fields(&self, json: &mut Json) {
        json.array_field("venues", |json| {
            self.venues(json, ["venue", "market", "state", "lastUpdateId", "isIncluded"]);
        });
        json.flag_field("isCrossed", self.book.is_crossed());
        json.array_field("bids", |json| self.levels(json, &self.book.bids));
        json.array_field("asks", |json| self.levels(json, &self.book.asks));
    }
}

/// One message of `<symbol>@consolidated`.
pub(crate) fn consolidated(
    json: &mut Json,
    view: VenueBooks<'_>,
    own: Option<&Instrument>,
    symbol: &str,
    time: Stamp,
) {
    let together = ConsolidatedView::of(view, own, symbol, STREAM_LEVELS);
    let named = own.map(|it| own_names(it)[2]);
    let named = named.or_else(|| together.sources.first().map(|source| source.symbol()));
    head(json, "consolidated", time, named.unwrap_or(symbol));
    json.array_field("v", |json| together.venues(json, ["v", "m", "st", "u", "in"]));
    json.flag_field("x", together.book.is_crossed());
    json.array_field("b", |json| together.levels(json, &together.book.bids));
    json.array_field("a", |json| together.levels(json, &together.book.asks));
}
