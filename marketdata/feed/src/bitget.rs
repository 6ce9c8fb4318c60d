//! The Bitget adapter: protocol v1 (recordings of 2022), v2, and v3 (unified account).
//!
//! The channels `books` and `books50` send a snapshot and then updates; the others send only snapshots. An
//! update names its predecessor: `pseq` is the previous `seq`, and 0 restarts the sequence. The first update
//! may overlap its snapshot. Without `pseq` (v2 spot), `seq` must increase. Bitget removed the checksum in
//! May 2026. It is verified whenever it is present and not 0; in v1 it is the only way to detect a gap.

use crate::candles::{self, CandleRequest};
use crate::decimal::Decimal;
use crate::message::{Depth, Item, ParseError, ParsedMessage, ParsedTrade, Symbol};
use crate::scan::ScanMarketData;
use crate::time::event_ns;
use crate::url::encoded;
use crate::venue::{
    Continuity, GENERATED_B, KeepAlive, LastUpdate, Limits, MetadataRequests, SnapshotMethod, Venue,
};
use json_scan::JsonScanner;
use marketdata::Interval;
use protocol::{SECOND_NS, Side};
use std::borrow::Cow;
use std::ops::Range;

type Result<T> = std::result::Result<T, ParseError>;

const CONNECTION_AGE_NS: u64 = (24 * 3600 - 600) * SECOND_NS;
/// Bitget recommends fewer than 50 channels per connection, and each symbol takes two.
const SYMBOLS_PER_CONNECTION: usize = 24;
/// The limit per connection.
const SUBSCRIPTIONS_PER_HOUR: u32 = 240;
/// Levels per side of a `books` snapshot that has no `maxDepth`.
const SNAPSHOT_LEVELS_MAX: usize = 400;
/// The code of the error that announces a service upgrade, up to a minute before it resets the connection.
const RESET_NOTICE: u64 = 30_033;
/// The maximum number of items in one message.
const ITEMS_MAX: usize = 10_000;
/// Bitget closes a connection that has not sent this for two minutes.
const PING: KeepAlive = KeepAlive::Text { text: "ping", every_ns: 25 * SECOND_NS };

protocol::text_enum! {
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Version {
        V2 = "v2",
        V3 = "v3",
    }
}

protocol::text_enum! {
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Product {
        Spot = "spot",
        UsdtFutures = "usdt-futures",
        CoinFutures = "coin-futures",
        UsdcFutures = "usdc-futures",
    }
}

protocol::text_enum! {
    /// The depth channel to subscribe to.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Channel {
        Books = "books",
        Books1 = "books1",
        Books5 = "books5",
        /// Only in v2.
        Books15 = "books15",
        /// Only in v3.
        Books50 = "books50",
    }
}

/// One product line of Bitget.
#[derive(Debug, Clone)]
pub struct Bitget {
    name: &'static str,
    version: Version,
    product: Product,
    channel: Channel,
    ws_url: String,
    rest_url: Option<String>,
}

impl Bitget {
    pub fn new(version: Version, product: Product, channel: Channel) -> Bitget {
        let ws_url = format!("wss://ws.bitget.com/{version}/ws/public");
        let rest_url = Some("https://api.bitget.com".to_owned());
        Bitget { name: "bitget", version, product, channel, ws_url, rest_url }
    }

    /// The generated venue with this API. It has no address yet.
    pub fn generated() -> Bitget {
        let spot = Bitget::new(Version::V2, Product::Spot, Channel::Books);
        Bitget { name: GENERATED_B, ws_url: String::new(), rest_url: None, ..spot }
    }

    /// Overrides the WebSocket URL, including its path. Bitget's own REST API does not describe the
    /// symbols of such a server.
    #[must_use]
    pub fn at(mut self, ws_url: Option<&str>) -> Bitget {
        if let Some(ws_url) = ws_url {
            self.ws_url = ws_url.to_owned();
            self.rest_url = None;
        }
        self
    }

    /// Overrides the URL of the REST API, without a path.
    #[must_use]
    pub fn with_rest_url(mut self, rest_url: Option<&str>) -> Bitget {
        self.rest_url = rest_url.map(|it| it.trim_end_matches('/').to_owned()).or(self.rest_url);
        self
    }

    /// The parameter that a v2 request about futures needs.
    fn v2_product(&self) -> String {
        match self.product {
            Product::Spot => String::new(),
            _ => format!("&productType={}", self.product.as_str().to_uppercase()),
        }
    }

    /// The URL of a v3 request about one symbol.
    fn v3_url(&self, route: &str, symbol: &str) -> Option<String> {
        let rest_url = self.rest_url.as_ref()?;
        let category = self.product.as_str().to_uppercase();
        Some(format!(
            "{rest_url}/api/v3/market/{route}?category={category}&symbol={}",
            encoded(symbol)
        ))
    }

    fn argument(&self, channel: &str, symbol: &str) -> String {
        let product = self.product.as_str();
        let symbol = serde_json::Value::from(symbol);
        match self.version {
            Version::V2 => {
                let product = product.to_uppercase();
                format!(r#"{{"instType":"{product}","channel":"{channel}","instId":{symbol}}}"#)
            }
            Version::V3 => {
                format!(r#"{{"instType":"{product}","topic":"{channel}","symbol":{symbol}}}"#)
            }
        }
    }
}

fn operation(name: &str, arguments: &[String]) -> String {
    format!(r#"{{"op":"{name}","args":[{}]}}"#, arguments.join(","))
}

impl Venue for Bitget {
    fn name(&self) -> &'static str {
        self.name
    }

    fn market(&self) -> &'static str {
        match self.product {
            Product::Spot => "spot",
            _ => "mix",
        }
    }

    fn limits(&self) -> Limits {
        Limits {
            symbols_per_connection: SYMBOLS_PER_CONNECTION,
            connection_age_ns: CONNECTION_AGE_NS,
            // Bitget allows an IP address 6,000 requests a minute, which spot and futures share.
            weight: 3_000,
            weight_window_ns: 60 * SECOND_NS,
            // Bitget allows 20. The rest is room for requests that are delayed on their way.
            requests_per_second: Some(15),
            texts_per_second: 10,
            subscriptions: SUBSCRIPTIONS_PER_HOUR,
            subscriptions_window_ns: 3_600 * SECOND_NS,
            subscriptions_per_symbol: 2,
        }
    }

    fn regional_alternative(&self) -> &'static str {
        "Bitget has no other hosts: follow binance or binance-us"
    }

    fn is_temporary_error(&self, body: &[u8]) -> bool {
        // Bitget's own releases and its maintenance cause these.
        const CODES: [&str; 7] = ["40015", "40200", "40308", "40604", "40725", "40808", "45001"];
        let error = serde_json::from_slice::<serde_json::Value>(body);
        error.is_ok_and(|error| CODES.iter().any(|code| error["code"] == *code))
    }

    fn newer_api_advice(&self) -> Option<&'static str> {
        (self.version == Version::V2 && self.name != GENERATED_B).then_some(
            "if Bitget has ended its API v2, set feed.bitget_version or --bitget-version to v3",
        )
    }

    fn connect_url(&self, _symbols: &[String]) -> String {
        self.ws_url.clone()
    }

    /// Each message has at most 20 arguments, because Bitget limits it to 4,096 bytes.
    fn subscribe(&self, symbols: &[String]) -> Vec<String> {
        let trades = match self.version {
            Version::V2 => "trade",
            Version::V3 => "publicTrade",
        };
        let channels = [self.channel.as_str(), trades];
        let arguments =
            symbols.iter().flat_map(|symbol| channels.map(|it| self.argument(it, symbol)));
        let arguments: Vec<String> = arguments.collect();
        arguments.chunks(20).map(|some| operation("subscribe", some)).collect()
    }

    fn snapshot(&self, symbol: &str) -> SnapshotMethod {
        let argument = [self.argument(self.channel.as_str(), symbol)];
        SnapshotMethod::Stream {
            texts: vec![operation("unsubscribe", &argument), operation("subscribe", &argument)],
            levels_max: match self.channel {
                Channel::Books => SNAPSHOT_LEVELS_MAX,
                Channel::Books1 => 1,
                Channel::Books5 => 5,
                Channel::Books15 => 15,
                Channel::Books50 => 50,
            },
        }
    }

    fn metadata_requests(&self, symbol: &str) -> Option<MetadataRequests> {
        if self.version == Version::V3 {
            return Some(MetadataRequests {
                description: (self.v3_url("instruments", symbol)?, 1),
                last_price: (self.v3_url("tickers", symbol)?, 1),
            });
        }
        let (rest_url, symbol) = (self.rest_url.as_ref()?, encoded(symbol));
        let paths = match self.product {
            Product::Spot => ["spot/public/symbols", "spot/market/tickers"],
            _ => ["mix/market/contracts", "mix/market/ticker"],
        };
        let product = self.v2_product();
        let [description, last_price] =
            paths.map(|path| (format!("{rest_url}/api/v2/{path}?symbol={symbol}{product}"), 1));
        Some(MetadataRequests { description, last_price })
    }

    fn recent_trades_request(&self, symbol: &str) -> Option<(String, u32)> {
        if self.version == Version::V3 {
            return Some((format!("{}&limit=100", self.v3_url("fills", symbol)?), 1));
        }
        let path = format!("{}/api/v2/{}/market/fills", self.rest_url.as_ref()?, self.market());
        Some((format!("{path}?symbol={}{}&limit=100", encoded(symbol), self.v2_product()), 1))
    }

    fn time_url(&self) -> Option<String> {
        let path = match self.version {
            Version::V2 => "/api/v2/public/time",
            Version::V3 => "/api/v3/market/time",
        };
        Some(format!("{}{path}", self.rest_url.as_ref()?))
    }

    fn candle_request(&self, symbol: &str, interval: Interval) -> Option<CandleRequest> {
        if self.version == Version::V3 {
            // All its products have the intervals and the limits of v2's futures.
            let (name, rows_max) = candles::of_bitget(interval, false)?;
            let url =
                format!("{}&interval={name}&limit={rows_max}", self.v3_url("candles", symbol)?);
            return Some(CandleRequest { url, weight: 1, rows_max });
        }
        let (rest_url, symbol) = (self.rest_url.as_ref()?, encoded(symbol));
        let (granularity, rows_max) = candles::of_bitget(interval, self.product == Product::Spot)?;
        let product = self.v2_product();
        let path = format!("/api/v2/{}/market/candles", self.market());
        let query = format!("symbol={symbol}{product}&granularity={granularity}&limit={rows_max}");
        Some(CandleRequest { url: format!("{rest_url}{path}?{query}"), weight: 1, rows_max })
    }

    fn has_consecutive_trade_ids(&self) -> bool {
        false
    }

    fn has_only_snapshots(&self) -> bool {
        !matches!(self.channel, Channel::Books | Channel::Books50)
    }

    fn keep_alive(&self) -> KeepAlive {
        PING
    }

    fn parse(&self, bytes: &[u8], parsed: &mut ParsedMessage) -> Result<()> {
        parsed.clear();
        if bytes == b"pong" {
            parsed.items.push(Item::Ack);
            return Ok(());
        }
        let mut scan = JsonScanner::new(bytes);
        let mut message = Message::default();
        message.scan(&mut scan, parsed)?;
        scan.end()?;
        message.finish(parsed).map_err(|what| scan.error(what))
    }

    fn parse_snapshot(&self, bytes: &[u8], parsed: &mut ParsedMessage) -> Result<()> {
        self.parse(bytes, parsed)
    }

    fn continuity(&self, last: LastUpdate, depth: &Depth) -> Continuity {
        let found = depth.last;
        match depth.previous {
            // v1 has no sequence numbers; only the checksum reveals a gap.
            None if found == 0 => Continuity::Next,
            None if found > last.update => Continuity::Next,
            None => Continuity::Old,
            Some(0) => Continuity::Restart { found },
            Some(previous) if previous == last.update => Continuity::Next,
            Some(_) if found <= last.update => Continuity::Old,
            Some(previous) if last.is_snapshot && previous < last.update => Continuity::Next,
            Some(previous) => Continuity::Gap { expected: last.update, found: previous },
        }
    }
}

/// The envelope of a message: the fields around `data`.
#[derive(Default)]
struct Message<'a> {
    event: Option<Cow<'a, [u8]>>,
    action: Option<Cow<'a, [u8]>>,
    channel: Option<Cow<'a, [u8]>>,
    symbol: Option<Cow<'a, [u8]>>,
    text: Option<Cow<'a, [u8]>>,
    code: Option<u64>,
    sent: Option<u64>,
    has_data: bool,
}

impl<'a> Message<'a> {
    fn scan(&mut self, scan: &mut JsonScanner<'a>, parsed: &mut ParsedMessage) -> Result<()> {
        scan.object(|name, scan| {
            match (name, scan.peek()) {
                (b"action", _) => self.action = scan.maybe(JsonScanner::text)?,
                (b"event", _) => self.event = scan.maybe(JsonScanner::text)?,
                (b"msg", _) => self.text = scan.maybe(JsonScanner::text)?,
                (b"code", _) => self.code = scan.maybe(JsonScanner::unsigned)?,
                (b"ts", _) => self.sent = scan.maybe(JsonScanner::unsigned)?,
                (b"arg", Some(b'{')) => self.argument(scan)?,
                // If a key occurs twice, the last value counts, whatever it is.
                (b"data", first) => {
                    self.has_data = first == Some(b'[');
                    parsed.clear();
                    if self.has_data {
                        scan.array(|scan| entry(scan, parsed))?
                    } else {
                        scan.skip()?
                    }
                }
                _ => scan.skip()?,
            }
            Ok(())
        })
    }

    fn argument(&mut self, scan: &mut JsonScanner<'a>) -> Result<()> {
        scan.object(|name, scan| {
            match name {
                b"channel" | b"topic" => self.channel = scan.maybe(JsonScanner::text)?,
                b"instId" | b"symbol" => self.symbol = scan.maybe(JsonScanner::text)?,
                _ => scan.skip()?,
            }
            Ok(())
        })
    }

    /// Completes the parsed items with the fields of the envelope.
    fn finish(self, parsed: &mut ParsedMessage) -> std::result::Result<(), &'static str> {
        if !self.has_data {
            parsed.clear();
            parsed.items.extend(match self.event.as_deref() {
                Some(b"error") if self.code == Some(RESET_NOTICE) => Some(Item::ServerShutdown),
                Some(b"error") => Some(self.rejected()),
                Some(_) => Some(Item::Ack),
                None => None,
            });
            return Ok(());
        }
        let symbol = self.symbol.as_deref().ok_or("no symbol")?;
        let symbol = std::str::from_utf8(symbol).map_err(|_| "not UTF-8")?;
        let symbol = Symbol::new(symbol).map_err(|_| "the symbol is too long")?;
        let is_snapshot = match self.action.as_deref() {
            Some(b"snapshot") => true,
            Some(b"update") => false,
            _ => return Err("no action"),
        };
        match self.channel.as_deref() {
            Some(channel) if channel.starts_with(b"books") => {
                self.books(symbol, is_snapshot, parsed)
            }
            Some(b"trade" | b"publicTrade") => {
                let has_trade = parsed.items.iter().any(|item| matches!(item, Item::Trade(_)));
                if !is_snapshot && !has_trade && !parsed.items.is_empty() {
                    return Err("no trade");
                }
                // The channel's first message contains historical trades.
                parsed.items.retain(|item| matches!(item, Item::Trade(_)) && !is_snapshot);
                for item in &mut parsed.items {
                    if let Item::Trade(trade) = item {
                        trade.symbol = symbol;
                    }
                }
                // A message may have its newest trade first.
                parsed.items.sort_by_key(|item| match item {
                    Item::Trade(trade) => (trade.event_ns, trade.id),
                    _ => (0, 0),
                });
                if parsed.items.is_empty() {
                    parsed.items.push(Item::Other { symbol });
                }
                Ok(())
            }
            _ => {
                parsed.clear();
                parsed.items.push(Item::Other { symbol });
                Ok(())
            }
        }
    }

    /// The rejected subscription is named in `arg`, or in the error text.
    fn rejected(&self) -> Item {
        let text = String::from_utf8_lossy(self.text.as_deref().unwrap_or(b""));
        let own = |value: &Option<Cow<'_, [u8]>>| {
            value.as_deref().map(|it| String::from_utf8_lossy(it).into_owned())
        };
        let symbol = own(&self.symbol).or_else(|| named_in(&text, &["instId:", "symbol:"]));
        let channel = own(&self.channel).or_else(|| named_in(&text, &["channel:", "topic:"]));
        Item::Rejected {
            symbol: symbol.and_then(|it| Symbol::new(&it).ok()).filter(|it| !it.is_empty()),
            is_book: channel.is_none_or(|it| it.starts_with("books")),
            reason: format!("{} {text}", self.code.unwrap_or(0)),
        }
    }

    fn books(
        &self,
        symbol: Symbol,
        is_snapshot: bool,
        parsed: &mut ParsedMessage,
    ) -> std::result::Result<(), &'static str> {
        for item in &mut parsed.items {
            let Item::Depth(depth) = item else { return Err("no book") };
            depth.symbol = symbol;
            depth.is_snapshot = is_snapshot;
            if depth.event_ns == 0 {
                depth.event_ns = event_ns(self.sent.unwrap_or(0));
            }
        }
        Ok(())
    }
}

/// Returns the word that follows one of `names`, as in v2's `instId:BTCUSDT` or v3's `"symbol":"BTCUSDT"`.
fn named_in(text: &str, names: &[&str]) -> Option<String> {
    let unquoted = text.replace(['"', '\''], "");
    let (_, value) = names.iter().find_map(|name| unquoted.split_once(name))?;
    let is_end = |character: char| character.is_whitespace() || ",;}".contains(character);
    value.trim_start().split(is_end).next().map(str::to_owned)
}

/// Parses one element of `data`. Its own fields determine its type.
fn entry(scan: &mut JsonScanner<'_>, parsed: &mut ParsedMessage) -> Result<()> {
    if parsed.items.len() >= ITEMS_MAX {
        return Err(scan.error("too many entries"));
    }
    let item = match scan.peek() {
        Some(b'[') => row(scan)?,
        Some(b'{') => Entry::default().scan(scan, &mut parsed.levels)?,
        _ => {
            scan.skip()?;
            None
        }
    };
    // A placeholder for an unusable element keeps the others from being mistaken for a book.
    parsed.items.push(item.unwrap_or(Item::Ack));
    Ok(())
}

/// Parses a v1 trade: `[time, price, quantity, side]`. A candle has more elements.
fn row(scan: &mut JsonScanner<'_>) -> Result<Option<Item>> {
    let mut at = 0;
    let (mut sent, mut price, mut quantity, mut taker) = (None, None, None, None);
    scan.array(|scan| {
        at += 1;
        match at {
            1 => sent = scan.maybe(JsonScanner::unsigned)?,
            2 => price = scan.maybe(JsonScanner::decimal)?,
            3 => quantity = scan.maybe(JsonScanner::decimal)?,
            4 => taker = scan.maybe(JsonScanner::text)?.and_then(|it| side(&it)),
            _ => scan.skip()?,
        }
        Ok(())
    })?;
    Ok(trade(0, sent, price, quantity, taker))
}

fn side(text: &[u8]) -> Option<Side> {
    match text {
        b"buy" => Some(Side::Buy),
        b"sell" => Some(Side::Sell),
        _ => None,
    }
}

fn trade(
    id: u64,
    sent: Option<u64>,
    price: Option<Decimal>,
    quantity: Option<Decimal>,
    taker: Option<Side>,
) -> Option<Item> {
    Some(Item::Trade(ParsedTrade {
        symbol: Symbol::EMPTY,
        id,
        is_aggregate: false,
        price: price?,
        quantity: quantity?,
        taker: taker?,
        event_ns: event_ns(sent.unwrap_or(0)),
    }))
}

/// The fields of a book or of a trade. v2 uses full names, v3 single letters.
#[derive(Default)]
struct Entry {
    bids: Option<Range<usize>>,
    asks: Option<Range<usize>>,
    checksum: Option<i64>,
    sequence: Option<u64>,
    previous: Option<u64>,
    levels_max: Option<u64>,
    sent: Option<u64>,
    id: Option<u64>,
    price: Option<Decimal>,
    quantity: Option<Decimal>,
    taker: Option<Side>,
}

impl Entry {
    fn scan(
        mut self,
        scan: &mut JsonScanner<'_>,
        levels: &mut Vec<crate::message::ParsedLevel>,
    ) -> Result<Option<Item>> {
        scan.object(|name, scan| {
            match name {
                b"bids" | b"b" => self.bids = scan.maybe(|scan| scan.levels(levels))?,
                b"asks" | b"a" => self.asks = scan.maybe(|scan| scan.levels(levels))?,
                b"checksum" => self.checksum = scan.maybe(JsonScanner::signed)?,
                b"seq" => self.sequence = scan.maybe(JsonScanner::unsigned)?,
                b"pseq" => self.previous = scan.maybe(JsonScanner::unsigned)?,
                b"maxDepth" | b"maxdepth" => self.levels_max = scan.maybe(JsonScanner::unsigned)?,
                b"ts" | b"T" => self.sent = scan.maybe(JsonScanner::unsigned)?,
                b"tradeId" | b"i" => self.id = scan.maybe(JsonScanner::unsigned)?,
                b"price" | b"p" => self.price = scan.maybe(JsonScanner::decimal)?,
                b"size" | b"v" => self.quantity = scan.maybe(JsonScanner::decimal)?,
                b"side" | b"S" => {
                    self.taker = scan.maybe(JsonScanner::text)?.and_then(|it| side(&it));
                }
                _ => scan.skip()?,
            }
            Ok(())
        })?;
        self.item().map_err(|what| scan.error(what))
    }

    fn item(self) -> std::result::Result<Option<Item>, &'static str> {
        let (bids, asks) = match (self.bids, self.asks) {
            (Some(bids), Some(asks)) => (bids, asks),
            (None, None) => {
                let Entry { sent, price, quantity, taker, .. } = self;
                return Ok(trade(self.id.unwrap_or(0), sent, price, quantity, taker));
            }
            _ => return Err("a book with one side"),
        };
        // Sent as signed, or as the same 32 bits without sign.
        let checksum = match self.checksum.unwrap_or(0) {
            0 => None,
            sent => Some(
                i32::try_from(sent)
                    .or_else(|_| u32::try_from(sent).map(u32::cast_signed))
                    .map_err(|_| "no checksum")?,
            ),
        };
        let sequence = self.sequence.unwrap_or(0);
        Ok(Some(Item::Depth(Depth {
            symbol: Symbol::EMPTY,
            is_snapshot: false,
            first: sequence,
            last: sequence,
            previous: self.previous,
            event_ns: event_ns(self.sent.unwrap_or(0)),
            checksum,
            levels_max: self.levels_max.and_then(|it| it.try_into().ok()).filter(|it| *it > 0),
            bids,
            asks,
        })))
    }
}
