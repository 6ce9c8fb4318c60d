//! The feed API: `GET /feed/v1/status`, `obi`, `history`, `book` and `mirror`. An extension of Binance's API
//! (docs/reference/feed.md).

#[cfg(test)]
mod tests;

use std::borrow::Cow;

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::mirror::write_fidelity;
use gateway_core::request_log::flags;
use gateway_core::state::Views;
use gateway_core::state::venues::{Venues, own};
use marketdata::{FeedSource, FeedUpdate, Instrument, LevelBook, ObiDepths};
use methods::Method;

use crate::market::query;
use binance_api::endpoint::{Call, Endpoint, weight};
use binance_api::market_data::price_time;
use binance_api::params::Params;
use binance_streams::venues::ConsolidatedView;
use binance_streams::venues::{
    BookRow, OWN_SCALE, OWN_VENUE, own_names, write_best, write_channels, write_levels,
    write_sample,
};

const LIMIT_DEFAULT: usize = 100;
const LIMIT_MAX: usize = 5_000;

/// REST only.
pub(crate) const ENDPOINTS: &[Endpoint] = &[
    query(Method::FeedStatus, &[], &["symbol", "venue", "market"], weight::<2>, status),
    query(Method::FeedImbalance, &["symbol"], &["venue", "market", "depth"], weight::<2>, obi),
    query(Method::FeedBook, &["symbol"], &["venue", "market", "limit"], weight::<5>, book),
    query(Method::FeedHistory, &["symbol"], &["venue", "market"], weight::<5>, history),
    query(Method::FeedMirror, &[], &["symbol"], weight::<2>, mirror),
];

/// The filter that a request applies to the sources.
struct SourceFilter<'a> {
    symbol: Option<&'a str>,
    venue: Option<&'a str>,
    market: Option<&'a str>,
}

impl<'a> SourceFilter<'a> {
    fn of(params: &'a Params<'_>) -> SourceFilter<'a> {
        let get = |name| params.get(name);
        SourceFilter { symbol: get("symbol"), venue: get("venue"), market: get("market") }
    }

    /// `full_name` is that of the venue and its market, as in `binance-usdm`.
    fn wants(&self, venue: &str, market: &str, full_name: &str) -> bool {
        self.venue.is_none_or(|it| it == venue || it == full_name)
            && self.market.is_none_or(|it| it == market)
    }

    fn sources<'v>(&self, view: &'v Venues) -> Vec<&'v FeedSource> {
        let is_wanted = |source: &&FeedSource| {
            let definition = source.definition();
            self.symbol.is_none_or(|it| it.to_lowercase() == source.symbol().to_lowercase())
                && self.wants(
                    definition.venue.as_str(),
                    definition.market.as_str(),
                    &source.venue_name(),
                )
        };
        view.feeds.sources().filter(is_wanted).collect()
    }

    /// Our own book. That of a contract is chosen only if nothing else matches.
    fn own<'v>(&self, views: &'v Views) -> Option<&'v Instrument> {
        let [spot, contract] = self.own_books(views);
        let is_contract = || {
            self.wants(OWN_VENUE, "usdm", "outcry-usdm") && self.sources(&views.venues).is_empty()
        };
        spot.filter(|_| self.wants(OWN_VENUE, "spot", OWN_VENUE))
            .or(contract.filter(|_| is_contract()))
    }

    fn own_books<'v>(&self, views: &'v Views) -> [Option<&'v Instrument>; 2] {
        let symbol = self.symbol.unwrap_or_default();
        [
            own(&views.market, symbol),
            views.market.contract_by_symbol(&symbol.to_uppercase()).map(|it| it.0),
        ]
    }

    /// Returns the error for a filter that matches nothing. It lists what exists.
    fn no_match(&self, views: &Views) -> ApiError {
        let sources = views.venues.sources_of(self.symbol.unwrap_or_default());
        let text = match names(self.own_books(views).into_iter().flatten(), sources).as_str() {
            "" if self.symbol.is_none() => {
                "Invalid venue or market; GET /feed/v1/status lists the sources.".to_owned()
            }
            "" => "Invalid symbol; GET /feed/v1/status lists the sources.".to_owned(),
            there => format!("Invalid venue or market; the symbol is at {there}."),
        };
        let error = ApiError::new(-1121, text);
        let is_recorded =
            views.host.mirrors.as_ref().is_some_and(|mirrors| mirrors.clock().is_some());
        match self.feed_advice(views) {
            Some(_) if is_recorded => error.with_advice(
                "the recording has no such book or quotes: GET /feed/v1/status lists those that it has",
            ),
            Some(advice) => error.with_advice(&advice),
            None => error,
        }
    }

    /// How to get the books that the filter asks for. `None` if it asks for our own.
    fn feed_advice(&self, views: &Views) -> Option<String> {
        let venue = match (self.venue, self.market) {
            (Some(venue), _) if venue.starts_with(OWN_VENUE) => return None,
            (None | Some("binance"), Some("usdm")) => Some("binance-usdm"),
            (None | Some("bitget"), Some("mix")) => Some("bitget-usdt-futures"),
            (venue, _) => venue,
        };
        let advice = flags::missing_feed(self.symbol.unwrap_or("BTCUSDT"), venue, views);
        Some(format!("no feed has this book: {advice}"))
    }
}

fn names<'a>(
    own: impl IntoIterator<Item = &'a Instrument>,
    sources: impl IntoIterator<Item = &'a FeedSource>,
) -> String {
    let own = own.into_iter().map(|it| own_names(it)[..2].join("/"));
    let others = sources
        .into_iter()
        .map(|it| format!("{}/{}", it.definition().venue, it.definition().market));
    Vec::from_iter(own.chain(others)).join(", ")
}

/// `mirror`: one object for each mirror.
fn mirror(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    if views.host.mirrors.is_none() && !views.controls.mirrors.is_empty() {
        let text =
            "Only the process that runs with --mirror or --market has the state of its mirrors.";
        let advice =
            flags::missing_mirror(call.params.get("symbol").unwrap_or("BTCUSDT"), &views.venues);
        return Err(ApiError::new(-1020, text)
            .with_advice(&format!("if no process has a mirror, {advice}")));
    }
    let mut mirrors = views.host.fidelity();
    if let Some(symbol) = call.params.get("symbol") {
        mirrors.retain(|it| it.symbol.as_str().eq_ignore_ascii_case(symbol));
        if mirrors.is_empty() {
            let advice = format!(
                "{symbol} is not mirrored: {}",
                flags::missing_mirror(symbol, &views.venues)
            );
            return Err(ApiError::symbol().with_advice(&advice));
        }
    }
    Ok(Json::objects(call.unit, &mirrors, write_fidelity))
}

/// `status`: one object for each source, and the state of the feed log.
fn status(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let (source_filter, view) = (SourceFilter::of(call.params), &views.venues);
    let sources = source_filter.sources(view);
    let is_narrowed = source_filter.symbol.is_some()
        || source_filter.venue.is_some()
        || source_filter.market.is_some();
    if sources.is_empty() && is_narrowed {
        return Err(source_filter.no_match(views));
    }
    Ok(Json::of(call.unit, |json| {
        json.text_field("log", view.log.as_str());
        json.field_or_null("problem", view.problem.as_deref(), Json::text_field);
        json.objects_field("sources", sources, |json, source| source_status(json, view, source));
    }))
}

fn source_status(json: &mut Json, view: &Venues, source: &FeedSource) {
    let row = BookRow::of_update(&view.current(source), &ObiDepths::default());
    row.write_head(json);
    let best = source.book().map(LevelBook::best_levels).unwrap_or_default();
    write_best(json, ["bid", "ask"], best, source.scales());
    match best.bid.zip(best.ask).map(|(bid, ask)| i128::from(ask.price) - i128::from(bid.price)) {
        Some(spread) => json.fixed_field("spread", spread, source.scales().0.into()),
        None => json.null_field("spread"),
    }
    row.write_obi(json);
    let status = source.status();
    let count = |of: fn(&protocol::feed::FeedStatusChanged) -> u64| status.map_or(0, of);
    json.number_field("messages", count(|it| it.messages));
    let rate = source.messages_per_second_thousandths();
    json.fixed_field("messagesPerSecond", i128::from(rate), 3);
    json.number_field("gaps", count(|it| it.gaps));
    json.number_field("resyncs", count(|it| it.resyncs));
    json.number_field("dropped", count(|it| it.dropped));
    let lag_ns = status.map_or(0, |it| it.lag_ns);
    // Milliseconds with six decimals, which is nanosecond precision.
    json.fixed_field("lagMs", i128::from(lag_ns), 6);
    let definition = source.definition();
    json.number_field("priceScale", definition.price_scale);
    json.number_field("quantityScale", definition.quantity_scale);
    json.number_field("depthMax", definition.depth_max);
    row.write_times(json);
    json.text_field("name", &source.name());
    json.object_field("channels", |json| write_channels(json, view.channels(source)));
}

/// `obi`: one object for each venue that has the symbol, our own first.
fn obi(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let symbol = call.params.required("symbol")?;
    let source_filter = SourceFilter::of(call.params);
    let sources = source_filter.sources(&views.venues);
    let is_shown = |own: &&Instrument| sources.is_empty() || !views.venues.hides(own, symbol);
    let own = source_filter.own(views).filter(is_shown);
    if own.is_none() && sources.is_empty() {
        return Err(source_filter.no_match(views));
    }
    let checked = |text: &str| {
        let depths = text.parse::<ObiDepths>()?;
        sources.iter().try_for_each(|it| it.check_depths(&depths)).map(|()| depths)
    };
    let depths = call.params.get("depth").map(checked).transpose();
    let depths = depths
        .map_err(|why| ApiError::new(-1130, format!("Invalid depth: {why}.")))?
        .unwrap_or_default();
    let others = sources.iter().map(|it| BookRow::of_update(&views.venues.current(it), &depths));
    Ok(Json::list(call.unit, |json| {
        if let Some(own) = own {
            json.object(|json| {
                BookRow::own(own, &depths, None, price_time(views, call, own)).write_signals(json);
                json.text_field(
                    "source",
                    &gateway_core::price_source::of(own, &views.host.fidelity(), views),
                );
            });
        }
        others.for_each(|row| json.object(|json| row.write_signals(json)));
    }))
}

/// `history`: one object for each other venue that has the symbol, or one for our own book.
fn history(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    call.params.required("symbol")?;
    let source_filter = SourceFilter::of(call.params);
    let sources = source_filter.sources(&views.venues);
    let depths = ObiDepths::default();
    let history = &views.venues.history;
    let mut books = Vec::from_iter(sources.into_iter().map(|source| {
        let row = BookRow::of_update(&views.venues.current(source), &depths);
        (row, Cow::Borrowed(history.of(source)))
    }));
    // Whoever asks for a pair of a feed without naming our venue wants the feed's books.
    let wants_own = books.is_empty() || call.params.has("venue");
    if let Some(own) = source_filter.own(views).filter(|own| own.is_stock() || wants_own) {
        let now = views.stamp.max(views.latest_trade);
        let samples = history.of_own(own, now, call.shared.options.plays_generated_markets);
        let samples = samples.map_err(|why| ApiError::new(-1121, why))?;
        let row = BookRow::own(own, &depths, None, views.stamp);
        books.insert(0, (row, Cow::Owned(samples)));
    }
    if books.is_empty() {
        return Err(source_filter.no_match(views));
    }
    Ok(Json::objects(call.unit, books, |json, (row, samples)| {
        row.write_head(json);
        json.objects_field("samples", samples.iter(), write_sample);
    }))
}

/// `book`: that of one venue, or the consolidated one.
fn book(views: &Views, call: &Call<'_>) -> Result<String, ApiError> {
    let limit = call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let symbol = call.params.required("symbol")?;
    let source_filter = SourceFilter::of(call.params);
    let own = source_filter.own(views);
    if source_filter.venue.is_none() && source_filter.market.is_none() {
        let together = ConsolidatedView::of(views.into(), own, symbol, limit);
        if !together.is_known() {
            return Err(source_filter.no_match(views));
        }
        return Ok(Json::of(call.unit, |json| {
            json.text_field("symbol", symbol);
            together.fields(json);
        }));
    }
    let respond = |row: BookRow<'_>, levels: &dyn Fn(&mut Json)| {
        Ok(Json::of(call.unit, |json| {
            row.write_head(json);
            row.write_times(json);
            levels(json);
        }))
    };
    match (own, source_filter.sources(&views.venues).as_slice()) {
        (Some(own), []) => {
            let row = BookRow::own(own, &ObiDepths::default(), None, price_time(views, call, own));
            respond(row, &|json| write_levels(json, &own.depth, (OWN_SCALE, OWN_SCALE), limit))
        }
        (None, [source]) => {
            let update = views.venues.current(source);
            let book = source.book().ok_or_else(|| no_book(&update))?;
            let row = BookRow::of_update(&update, &ObiDepths::default());
            respond(row, &|json| write_levels(json, book, source.scales(), limit))
        }
        (None, []) => Err(source_filter.no_match(views)),
        (own, several) => {
            let names = names(own, several.iter().copied());
            Err(ApiError::new(-1128, format!("Send 'venue' and 'market' of one of {names}.")))
        }
    }
}

fn no_book(FeedUpdate { source, state, reason, .. }: &FeedUpdate<'_>) -> ApiError {
    let (name, colon) = (names(None, [*source]), if reason.is_empty() { "" } else { ": " });
    let text = format!("No book of {name} yet, the feed is {state}{colon}{reason}.");
    ApiError::new(-1000, text).with_status(503)
}
