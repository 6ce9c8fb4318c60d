//! Downloads the candle history of a venue's symbols, within a share of the venue's request weight.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use marketdata::{Bar, Interval, Past};
use protocol::{MILLISECOND_NS, MINUTE_NS, Stamp};

use super::clock::now_ns;
use super::http::Response;
use super::net::Net;
use super::options::FeedOptions;
use super::rest::{BlockedHosts, RestClient};
use crate::candles::{CandleRequest, parse};
use crate::update::Listing;
use crate::venue::Venue;

/// The number of candles to get of each interval: as many as one `klines` request returns.
const CANDLES: usize = 1_000;
/// The number of one-minute candles: the longest window of a ticker is seven days.
const MINUTES: usize = 7 * 24 * 60 + 2;
/// The most requests for one interval of one symbol.
const PAGES_MAX: usize = 12;
/// A symbol takes about 28 requests, and a distant venue a quarter of a second for each.
const REQUESTS_MAX: usize = 16;
/// A page that fails is requested this often in all.
const PAGE_TRIES: u32 = 3;
/// If the venue asks for a longer pause, the start does not wait for it.
const RETRY_AFTER_MAX_S: u64 = 5;
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// Up to this age, one request for seconds and one for minutes bring a history up to date.
const UPDATE_AGE_MAX_NS: u64 = 10 * MINUTE_NS;

/// The client for one market of a venue.
pub struct CandleClient {
    venue: Arc<dyn Venue>,
    rest: RestClient,
}

/// The candles of one symbol that have been downloaded.
#[derive(Debug, Default)]
pub struct CandleHistory {
    intervals: BTreeMap<Interval, BTreeMap<Stamp, Bar>>,
    /// When the last complete download began; 0 before the first.
    downloaded_ns: u64,
}

impl CandleClient {
    /// Returns a client for each market of the options, in their order.
    pub fn of_markets(options: &FeedOptions, net: &Net) -> Vec<CandleClient> {
        let blocked = BlockedHosts::default();
        let clients = options.markets.iter().map(|market| {
            let rest = RestClient::new(net.clone(), blocked.clone(), options.http, &*market.venue)
                .in_background()
                .with_requests_max(REQUESTS_MAX);
            CandleClient { venue: Arc::clone(&market.venue), rest }
        });
        clients.collect()
    }

    /// Downloads the candles that `history` lacks. A page that keeps failing ends it.
    pub async fn update(
        &self,
        listing: &Listing,
        history: &mut CandleHistory,
    ) -> Result<(), String> {
        let began_ns = now_ns();
        let is_recent = began_ns.saturating_sub(history.downloaded_ns) < UPDATE_AGE_MAX_NS;
        let download = async |interval, count| {
            Ok::<_, String>((interval, self.download(listing, interval, count).await?))
        };
        let mut downloaded = Vec::new();
        if !is_recent {
            let all = Interval::ALL.into_iter().filter(|it| *it != Interval::Seconds1);
            downloaded = try_join_all(all.map(|it| download(it, self.count(listing, it)))).await?;
            *history = CandleHistory::default();
        }
        // The open candle comes from the shortest interval, so that is requested last.
        for interval in [Interval::Minutes1, Interval::Seconds1] {
            downloaded.push(download(interval, CANDLES).await?);
        }
        for (interval, bars) in downloaded.into_iter().filter(|it| !it.1.is_empty()) {
            history.intervals.entry(interval).or_default().extend(bars);
        }
        history.downloaded_ns = if is_recent { history.downloaded_ns } else { began_ns };
        Ok(())
    }

    /// An interval that the venue lacks is built from one of half its length, which then needs twice as many.
    fn count(&self, listing: &Listing, interval: Interval) -> usize {
        let lacks = |longer| self.venue.candle_request(&listing.symbol, longer).is_none();
        match interval {
            Interval::Minutes1 => MINUTES,
            Interval::Hours1 if lacks(Interval::Hours2) => 2 * CANDLES,
            Interval::Hours4 if lacks(Interval::Hours8) => 2 * CANDLES,
            _ => CANDLES,
        }
    }

    /// Requests pages from the newest to the oldest, until there are `count` candles or no older ones.
    async fn download(
        &self,
        listing: &Listing,
        interval: Interval,
        count: usize,
    ) -> Result<BTreeMap<Stamp, Bar>, String> {
        let mut bars = BTreeMap::<Stamp, Bar>::new();
        let Some(request) = self.venue.candle_request(&listing.symbol, interval) else {
            return Ok(bars);
        };
        for _ in 0..PAGES_MAX {
            // Pages overlap by one candle, so none is lost whether or not the venue includes `endTime`.
            let (end, known) = (bars.keys().next().copied(), bars.len());
            let may_be_rejected = end.is_some() || interval == Interval::Seconds1;
            let page = self.page(&request, end, listing.multiplier, may_be_rejected).await?;
            let is_last = page.len() + 1 < request.rows_max;
            bars.extend(page.into_iter().map(|bar| (bar.open_stamp, bar)));
            if is_last || bars.len() == known || bars.len() >= count {
                break;
            }
        }
        Ok(bars)
    }

    /// With `may_be_rejected`, the status 400 means that the venue does not serve these candles.
    async fn page(
        &self,
        request: &CandleRequest,
        end: Option<Stamp>,
        multiplier: u64,
        may_be_rejected: bool,
    ) -> Result<Vec<Bar>, String> {
        let end = end.map(|end| format!("&endTime={}", end.0 / MILLISECOND_NS));
        let url = format!("{}{}", request.url, end.unwrap_or_default());
        let mut response = self.rest.get(&url, request.weight).await;
        for _ in 1..PAGE_TRIES {
            let is_final = |response: &Response| {
                let is_temporary = matches!(response.status, 408 | 429 | 500..);
                !is_temporary || response.retry_after_s > Some(RETRY_AFTER_MAX_S)
            };
            if response.as_ref().is_ok_and(is_final) {
                break;
            }
            // After a 429 the client itself waits as long as the venue asks.
            tokio::time::sleep(RETRY_PAUSE).await;
            response = self.rest.get(&url, request.weight).await;
        }
        let response = response.map_err(|error| format!("{url}: {error}"))?;
        match response.status {
            200 => parse(&response.body, multiplier).map_err(|cause| format!("{url}: {cause}")),
            400 if may_be_rejected => Ok(Vec::new()),
            status => Err(format!("{url} responds with HTTP {status}")),
        }
    }
}

impl CandleHistory {
    /// The history can end exactly at the start of each period of this interval.
    pub fn shortest_interval(&self) -> Interval {
        self.intervals.keys().next().copied().unwrap_or(Interval::Minutes1)
    }

    /// Returns the history up to `end`.
    pub fn until(&self, end: Stamp) -> Past {
        let intervals = self.intervals.iter();
        let bars = intervals.map(|(interval, bars)| (*interval, bars.values().copied().collect()));
        Past::of_candles(bars.collect(), end)
    }
}
