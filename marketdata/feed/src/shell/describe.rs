//! Requests for symbol metadata from the venues.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use cli_support::escaped::Escaped;
use futures_util::future::join_all;
use futures_util::{StreamExt, TryStreamExt, stream};
use hyper::body::Bytes;
use protocol::Price;

use super::clock::now_ns;
use super::http::Response;
use super::listener::{Failure, SharedListener};
use super::net::Net;
use super::options::{FeedOptions, Market};
use super::record::RecordingLine;
use super::rest::{BlockedHosts, RestClient};
use crate::description::{Catalog, Description, last_price};
use crate::update::Listing;
use crate::venue::{MetadataRequests, Venue, regional_advice};

/// At this price, 0.0001, the largest quantity is worth nine million. A cheaper symbol gets a multiplier.
const PRICE_MIN: Price = Price(10_000);
/// Expensive quote assets: a low price in one of these does not imply large quantities.
const EXPENSIVE_QUOTES: [&str; 4] = ["BTC", "ETH", "BNB", "SOL"];
/// The maximum number of characters of a venue's text that an error quotes.
const QUOTED_CHARACTERS_MAX: usize = 160;
const NO_REST_ADDRESS: &str = "its streams are at another address; name that of its REST API too";
/// It includes the wait for request weight, which takes minutes after a rejection.
const ASK_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_PAUSES_MS: [u64; 4] = [250, 500, 1_000, 2_000];

/// The most symbols in one request for descriptions.
const SYMBOLS_PER_REQUEST: usize = 100;
/// The number of symbols that the start asks about at once.
const REQUESTS_MAX: usize = 16;
/// Descriptions are requested again after this long, or later if they are large.
const WATCH_INTERVAL: Duration = Duration::from_secs(10);
const WATCH_BYTES_PER_SECOND: u64 = 16 << 10;

/// Returns the listing and the description of each source, in the order of the options. Nothing is retried.
///
/// Errors: a venue does not respond, does not have a symbol, or responds with another symbol.
pub async fn listings(options: &FeedOptions) -> Result<Vec<(Listing, Description)>, Failure> {
    let net = Net::new(&options.net)?;
    let mut listings = Vec::new();
    for Market { venue, symbols } in &options.markets {
        let mut client = MetadataClient::new(&**venue, &net, options);
        client.rest = client.rest.with_requests_max(REQUESTS_MAX);
        for group in symbols.chunks(SYMBOLS_PER_REQUEST) {
            client.prefetch(group, 0).await;
            let listing = async |symbol: &String| {
                client.listing(symbol).await.map_err(|cause| {
                    let words = format!("{} {} {symbol}: {cause}", venue.name(), venue.market());
                    Escaped(&words).to_string()
                })
            };
            // The first goes alone, because its response may describe the others too.
            listings.push(listing(&group[0]).await?);
            let others = stream::iter(group[1..].iter().map(&listing)).buffered(REQUESTS_MAX);
            listings.extend(others.try_collect::<Vec<_>>().await?);
        }
    }
    Ok(listings)
}

/// Requests the descriptions again and again, and passes each result to the callback with the index of its source.
/// It returns only if the options are invalid.
pub async fn watch_descriptions(
    options: &FeedOptions,
    on_result: impl Fn(usize, Result<Description, String>),
) -> Result<(), Failure> {
    let net = Net::new(&options.net)?;
    let watch = async |first: usize, Market { venue, symbols }: &Market| {
        let mut client = MetadataClient::new(&**venue, &net, options);
        client.rest = client.rest.in_background();
        loop {
            let by_size =
                Duration::from_secs(client.received_bytes.take() / WATCH_BYTES_PER_SECOND);
            tokio::time::sleep(WATCH_INTERVAL.max(by_size)).await;
            client.last.take();
            client.prefetched = None;
            for (at, symbol) in symbols.iter().enumerate() {
                client.prefetch(symbols, at).await;
                if let Some(requests) = venue.metadata_requests(symbol) {
                    on_result(first + at, client.description(&requests.description, symbol).await);
                }
            }
        }
    };
    let mut end = 0;
    join_all(options.markets.iter().map(|market| {
        end += market.symbols.len();
        watch(end - market.symbols.len(), market)
    }))
    .await;
    Ok(())
}

/// Sends one of the venue's requests, which is `None` without a REST address, and parses the response.
///
/// Errors: the venue cannot be asked in time, or its response is not the expected one.
pub async fn ask<T>(
    options: &FeedOptions,
    venue: &dyn Venue,
    request: Option<(String, u32)>,
    parse: fn(&[u8]) -> Result<T, String>,
) -> Result<T, String> {
    let net = Net::new(&options.net).map_err(|error| error.to_string())?;
    let request = request.ok_or(NO_REST_ADDRESS)?;
    let url = &request.0;
    let client = MetadataClient::new(venue, &net, options);
    let response = tokio::time::timeout(ASK_TIMEOUT, client.get(&request)).await;
    let body = response.map_err(|_| format!("{url}: no response in time"))??;
    parse(&body).map_err(|cause| format!("{url} responds with {cause}; check the address"))
}

/// Passes the descriptions to the listener as they arrive. Failed requests are ignored.
pub(super) async fn publish(
    options: &FeedOptions,
    net: &Net,
    listener: &SharedListener,
) -> Result<(), Failure> {
    for Market { venue, symbols } in &options.markets {
        let client = MetadataClient::new(&**venue, net, options);
        let described = symbols.iter().filter_map(|symbol| venue.metadata_requests(symbol));
        let mut requests: Vec<_> = described.map(|it| it.description).collect();
        requests.dedup();
        for request in &requests {
            let url = request.0.split('?').next().unwrap_or("");
            match &client.get(request).await {
                Ok(body) => {
                    let line = RecordingLine::Response {
                        connection: 0,
                        status: 200,
                        retry_after_s: None,
                        url,
                        body,
                    };
                    listener.borrow_mut().line(now_ns(), &line)?;
                }
                Err(cause) => listener.borrow_mut().note(None, &format!("no description: {cause}")),
            }
        }
    }
    Ok(())
}

struct MetadataClient<'a> {
    venue: &'a dyn Venue,
    rest: RestClient,
    /// The last response and its URL, cached because some responses describe all symbols at once.
    last: RefCell<Option<(String, Rc<Catalog>)>>,
    /// The response to the last request for several symbols.
    prefetched: Option<Catalog>,
    received_bytes: Cell<u64>,
}

impl<'a> MetadataClient<'a> {
    fn new(venue: &'a dyn Venue, net: &Net, options: &FeedOptions) -> MetadataClient<'a> {
        let rest = RestClient::new(net.clone(), BlockedHosts::default(), options.http, venue);
        MetadataClient {
            venue,
            rest,
            last: RefCell::new(None),
            prefetched: None,
            received_bytes: Cell::new(0),
        }
    }

    /// Requests a group of symbols before its first one is described. If that fails, each is requested singly, and
    /// the error names the symbol.
    async fn prefetch(&mut self, symbols: &[String], at: usize) {
        if at.is_multiple_of(SYMBOLS_PER_REQUEST)
            && let Some(group) = symbols.chunks(SYMBOLS_PER_REQUEST).nth(at / SYMBOLS_PER_REQUEST)
            && let Some(request) = self.venue.descriptions_request(group)
        {
            self.prefetched = self.get(&request).await.ok().and_then(|it| Catalog::read(&it));
        }
    }

    async fn listing(&self, symbol: &str) -> Result<(Listing, Description), String> {
        let MetadataRequests { description, last_price: ticker } =
            self.venue.metadata_requests(symbol).ok_or(NO_REST_ADDRESS)?;
        let description = self.description(&description, symbol).await?;
        let (url, body) = (&ticker.0, self.get(&ticker).await?);
        match last_price(&body).map_err(|cause| format!("{url}: {cause}"))? {
            (named, _) if named != symbol => Err(wrong_symbol(url, &named)),
            (_, price) => best_listing(&description, price).map(|it| (it, description)).ok_or_else(|| {
                "its tick and its lot together have more than 16 decimal places, or are too large".to_owned()
            }),
        }
    }

    async fn description(
        &self,
        request: &(String, u32),
        symbol: &str,
    ) -> Result<Description, String> {
        let (url, name) = (&request.0, [self.venue.name(), self.venue.market(), symbol]);
        if let Some(Ok(Some(found))) = self.prefetched.as_ref().map(|it| it.find(name)) {
            return Ok(found);
        }
        let catalog = match self.last.take().filter(|(sent_request, _)| sent_request == url) {
            Some((_, catalog)) => catalog,
            None => Catalog::read(&self.get(request).await?)
                .map(Rc::new)
                .ok_or_else(|| format!("{url} describes no symbols; check the address"))?,
        };
        self.last.replace(Some((url.clone(), Rc::clone(&catalog))));
        let found = catalog.find(name);
        found.map_err(|cause| format!("{url}: {cause}"))?.ok_or_else(|| {
            match catalog.names().collect::<Vec<_>>().as_slice() {
                [[_, _, named]] if *named != symbol => wrong_symbol(url, named),
                _ => format!("{url} has no such symbol; write it as the venue does"),
            }
        })
    }

    async fn get(&self, (url, weight): &(String, u32)) -> Result<Bytes, String> {
        let is_temporary = |response: &Response| {
            response.status != 200 && self.venue.is_temporary_error(&response.body)
        };
        let mut response = self.rest.get(url, *weight).await;
        for pause_ms in RETRY_PAUSES_MS {
            if !response.as_ref().is_ok_and(is_temporary) {
                break;
            }
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
            response = self.rest.get(url, *weight).await;
        }
        let response = response
            .map_err(|error| format!("{url}: {error}; check the address and the network"))?;
        self.received_bytes.update(|it| it + response.body.len() as u64);
        let regional = regional_advice(self.venue, response.status);
        let advice = match response.status {
            200 => return Ok(response.body),
            _ if is_temporary(&response) => "try again later",
            400 => "write the symbol as the venue does",
            418 | 429 | 500.. => "try again later",
            _ => regional.as_deref().unwrap_or("check the address"),
        };
        let words = quoted(&String::from_utf8_lossy(&response.body));
        let newer =
            self.venue.newer_api_advice().filter(|_| matches!(response.status, 400 | 404 | 410));
        let newer = newer.map(|advice| format!("; {advice}")).unwrap_or_default();
        Err(format!("{url} responds with HTTP {} {words}; {advice}{newer}", response.status))
    }
}

fn wrong_symbol(url: &str, named: &str) -> String {
    format!("{url} responds with another symbol, {}; check the address", quoted(named))
}

fn quoted(words: &str) -> String {
    words.chars().take(QUOTED_CHARACTERS_MAX).collect()
}

/// Returns the listing whose multiplier fits the quantities that a book at this price may reach. Powers of
/// 1,000 are preferred, so that the multiplier rarely changes between runs.
fn best_listing(description: &Description, price: u128) -> Option<Listing> {
    if price == 0 || EXPENSIVE_QUOTES.contains(&description.quote.as_str()) {
        return description.listings(price).next();
    }
    let has_room = |it: &Listing| it.price >= PRICE_MIN && it.multiplier.ilog10().is_multiple_of(3);
    description.listings(price).find(has_room).or_else(|| description.listings(price).last())
}
