//! Downloads the candle history of a venue's symbols, within a share of the venue's request weight.

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use marketdata::CandleState;
use protocol::{MILLISECOND_NS, SECOND_NS, Stamp};

use super::clock::{now_ns, sleep_until_ns};
use super::error::Error;
use super::http::Response;
use super::net::Net;
use super::options::{FeedOptions, Market};
use super::rest::{BlockedHosts, RestClient};
use crate::candle_download::CandleDownload;
use crate::candles::{Page, PageError, parse};
use crate::update::Listing;
use crate::venue::Venue;

/// A symbol takes about 28 requests, and a distant venue a quarter of a second for each.
const REQUESTS_MAX: usize = 16;
/// If the venue asks for a longer pause, clients do not wait for it.
const RETRY_AFTER_MAX_S: u64 = 5;
/// How soon a waiting client, free weight or a due retry is noticed.
const POLL_INTERVAL_NS: u64 = 20 * MILLISECOND_NS;

/// The receiver of a download. Each method gets the index of a listing.
pub trait CandleListener {
    /// Whether the mirror follows its source, and so gets all trades from now on.
    fn is_following(&self, listing: usize) -> bool;

    /// A complete state is the listing's last one.
    fn publish(&self, listing: usize, state: CandleState, is_complete: bool);

    fn warn(&self, listing: usize, warning: &str);
}

/// Returns when all histories are complete. `listings` must be in the order of the options.
pub async fn download(
    options: &FeedOptions,
    net: &Net,
    listings: &[Listing],
    listener: &dyn CandleListener,
) {
    let blocked = BlockedHosts::default();
    let mut downloads = Vec::new();
    let mut first = 0;
    for market in &options.markets {
        let rest = RestClient::new(net.clone(), blocked.clone(), options.http, &*market.venue)
            .in_background()
            .with_requests_max(REQUESTS_MAX);
        downloads.push(download_market(market, rest, listings, first, listener));
        first += market.symbols.len();
    }
    join_all(downloads).await;
}

/// `first` is the index of the market's first listing.
async fn download_market(
    market: &Market,
    rest: RestClient,
    listings: &[Listing],
    first: usize,
    listener: &dyn CandleListener,
) {
    let mut download = CandleDownload::new(&*market.venue, &market.symbols);
    let mut incomplete = Vec::from_iter(0..market.symbols.len());
    let mut in_flight = FuturesUnordered::new();
    // After a burst, a client's request would have to wait for the next second.
    let spacing_ns =
        market.venue.limits().requests_per_second.map_or(0, |rate| SECOND_NS / u64::from(rate));
    let mut next_send_ns = 0;
    while !incomplete.is_empty() {
        let now = Stamp(now_ns());
        incomplete.retain(|&symbol| {
            if let Some(state) =
                download.poll_state(symbol, listener.is_following(first + symbol), now)
            {
                listener.publish(first + symbol, state, download.is_complete(symbol));
            }
            !download.is_complete(symbol)
        });
        // No request queues for the rate limit, so a more urgent one can always pass it.
        while next_send_ns <= now.0
            && let Some(request) = download.next_request(now)
            && let Some(response) =
                rest.try_get(request.url.clone(), request.weight, request.is_awaited)
        {
            download.handle_sent(&request);
            in_flight.push(async move { (request, response.await) });
            next_send_ns = now.0 + spacing_ns;
        }
        let next_poll_ns =
            if next_send_ns > now.0 { next_send_ns } else { now.0 + POLL_INTERVAL_NS };
        tokio::select! {
            Some((request, response)) = in_flight.next() => {
                let listing = first + request.symbol;
                let page = page_of(&*market.venue, &request.url, response, listings[listing].multiplier);
                if let Some(warning) = download.handle_response(&request, page, Stamp(now_ns())) {
                    listener.warn(listing, &warning);
                }
            }
            () = sleep_until_ns(next_poll_ns) => {}
        }
    }
}

fn page_of(
    venue: &dyn Venue,
    url: &str,
    response: Result<Response, Error>,
    multiplier: u64,
) -> Result<Page, PageError> {
    let response = response.map_err(|error| PageError::Temporary(format!("{url}: {error}")))?;
    let cause = format!("{url} responds with HTTP {}", response.status);
    match response.status {
        200 => parse(&response.body, multiplier)
            .map_err(|cause| PageError::Lasting(format!("{url}: {cause}"))),
        400 if venue.is_temporary_error(&response.body) => Err(PageError::Temporary(cause)),
        400 => Err(PageError::Rejected(cause)),
        408 | 429 | 500.. if response.retry_after_s <= Some(RETRY_AFTER_MAX_S) => {
            Err(PageError::Temporary(cause))
        }
        _ => Err(PageError::Lasting(cause)),
    }
}
