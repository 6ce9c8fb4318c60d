//! The interface that each venue implements: URLs, limits, parsing and the rule of its update ids.

use crate::budget::is_regional_block;
use crate::candles::CandleRequest;
use crate::message::{Depth, ParseError, ParsedMessage};
use marketdata::Interval;
use std::fmt;

/// The venue of Binance's US company.
pub const BINANCE_US: &str = "binance-us";
/// The two generated venues. The first has Binance's API, and the second Bitget's.
pub const GENERATED_A: &str = "generated-a";
pub const GENERATED_B: &str = "generated-b";

/// Returns the venue whose API this one has.
pub fn api_of(venue: &str) -> &str {
    match venue {
        BINANCE_US | GENERATED_A => "binance",
        GENERATED_B => "bitget",
        other => other,
    }
}

/// The protocol of one market of a venue. It has no state and does no I/O.
pub trait Venue: fmt::Debug + Send + Sync {
    /// `binance`, `binance-us`, `bitget`.
    fn name(&self) -> &'static str;

    /// `spot`, `usdm`, `mix`.
    fn market(&self) -> &'static str;

    fn limits(&self) -> Limits;

    /// What a user can do whose country the venue does not serve, besides using a proxy.
    fn regional_alternative(&self) -> &'static str;

    /// Whether the body of a rejection has a code after which the venue asks for a retry.
    fn is_temporary_error(&self, _body: &[u8]) -> bool {
        false
    }

    /// How to select a newer version of the venue's API, if the venue may end this one.
    fn newer_api_advice(&self) -> Option<&'static str> {
        None
    }

    /// Returns the WebSocket URL for these symbols, which may include the subscription.
    fn connect_url(&self, symbols: &[String]) -> String;

    /// Returns the URL of a secondary connection, for data that the main one does not carry.
    fn secondary_url(&self, _symbols: &[String]) -> Option<String> {
        None
    }

    /// Texts to be sent once the connection is open.
    fn subscribe(&self, symbols: &[String]) -> Vec<String>;

    /// Returns the way to request a new snapshot of one symbol.
    fn snapshot(&self, symbol: &str) -> SnapshotMethod;

    /// Returns the way to request the smallest snapshot that suffices to check an idle book.
    fn check_snapshot(&self, symbol: &str) -> SnapshotMethod {
        self.snapshot(symbol)
    }

    /// Returns the requests for a symbol's metadata, or `None` if the address of the REST API is unknown.
    fn metadata_requests(&self, symbol: &str) -> Option<MetadataRequests>;

    /// Returns one request for the descriptions of several symbols, if that weighs less than one for each.
    fn descriptions_request(&self, _symbols: &[String]) -> Option<(String, u32)> {
        None
    }

    /// Returns the URL and the weight of the request for a symbol's newest trades.
    fn recent_trades_request(&self, symbol: &str) -> Option<(String, u32)>;

    /// Returns the request for a symbol's mark price, if the feed has one.
    fn mark_price_request(&self, _symbol: &str) -> Option<(String, u32)> {
        None
    }

    /// Returns the URL of the venue's clock, which weighs 1.
    fn time_url(&self) -> Option<String> {
        None
    }

    /// Returns the request for a symbol's candles, or `None` if the venue lacks the interval.
    fn candle_request(&self, symbol: &str, interval: Interval) -> Option<CandleRequest>;

    /// Whether the trade ids of a symbol count up by one, so that a gap shows missed trades.
    fn has_consecutive_trade_ids(&self) -> bool {
        true
    }

    /// Whether the stream has a whole book in each message, and no updates.
    fn has_only_snapshots(&self) -> bool {
        false
    }

    /// Returns the keep-alive to send on an idle connection.
    fn keep_alive(&self) -> KeepAlive;

    /// Parses one message into `parsed`, which is cleared first. Irrelevant content produces no item.
    fn parse(&self, bytes: &[u8], parsed: &mut ParsedMessage) -> Result<(), ParseError>;

    /// Parses the response from the snapshot URL: one [`Depth`] with [`Depth::is_snapshot`].
    fn parse_snapshot(&self, bytes: &[u8], parsed: &mut ParsedMessage) -> Result<(), ParseError>;

    /// Classifies an update relative to the last one in the book.
    fn continuity(&self, last: LastUpdate, depth: &Depth) -> Continuity;
}

/// Explains an HTTP status with which a venue rejects a whole country or network.
pub(crate) fn regional_advice(venue: &dyn Venue, status: u16) -> Option<String> {
    let alternative = venue.regional_alternative();
    is_regional_block(status).then(|| {
        // Binance's firewall responds with 403 to too many requests as well.
        let other_cause = if status == 403 { ". If it has worked before, you may have exceeded a rate limit: wait some minutes" } else { "" };
        format!(
            "the venue does not serve your country or network. {alternative}, or set feed.proxy or --proxy{other_cause}"
        )
    })
}

/// The URL and weight of the two requests whose responses [`crate::description`] parses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MetadataRequests {
    pub description: (String, u32),
    pub last_price: (String, u32),
}

/// The way in which a snapshot is obtained.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SnapshotMethod {
    /// By GET; updates are buffered meanwhile. `weight` counts against the venue's limit. A side with
    /// `levels_max` levels may be truncated.
    Url { url: String, weight: u32, levels_max: usize },
    /// In the stream: the first one automatically, and a new one after these texts are sent.
    Stream { texts: Vec<String>, levels_max: usize },
}

/// The way in which a client checks that the connection is alive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeepAlive {
    /// By a ping frame of the WebSocket.
    Frame,
    /// By a text message, which the venue requires at least this often even on a busy connection.
    Text { text: &'static str, every_ns: u64 },
}

/// The limits of a venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    pub symbols_per_connection: usize,
    /// The maximum age of a connection: a little less than the venue's own limit.
    pub connection_age_ns: u64,
    /// Weight of requests that may be spent in `weight_window_ns`, over all connections.
    pub weight: u32,
    pub weight_window_ns: u64,
    /// Requests that may be sent to one route in a second, if the venue limits them.
    pub requests_per_second: Option<u32>,
    /// Messages a client may send in a second.
    pub texts_per_second: u32,
    /// The subscriptions allowed per connection in `subscriptions_window_ns`, and the number that each symbol
    /// takes initially. 0 if the URL subscribes.
    pub subscriptions: u32,
    pub subscriptions_window_ns: u64,
    pub subscriptions_per_symbol: u32,
}

impl Limits {
    /// The weight that this process uses at most. The other half is left for the user's bot.
    pub fn own_weight(&self) -> u32 {
        self.weight / 2
    }
}

/// The position of a book in the venue's update sequence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LastUpdate {
    /// Id of the last update that is in the book.
    pub update: u64,
    /// The id is that of a snapshot, so the next update may overlap it.
    pub is_snapshot: bool,
}

/// The relation of an update to the last one in the book.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Continuity {
    /// It comes next.
    Next,
    /// All of it is in the book already.
    Old,
    /// Earlier updates are missing: `found` arrived instead of `expected`.
    Gap { expected: u64, found: u64 },
    /// The venue restarted its sequence.
    Restart { found: u64 },
}
