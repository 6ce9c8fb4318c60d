//! The Binance adapter: spot (also Binance.US and our own exchange) and USD-M futures.
//!
//! The sequencing rules that real recordings follow:
//!
//! | | an update is old | the first after snapshot L | the next ones |
//! |---|---|---|---|
//! | spot | `u` ≤ L | `U` ≤ L + 1 ≤ `u` | `U` ≤ previous `u` + 1 |
//! | USD-M | `u` < L | `U` ≤ L ≤ `u`, or `pu` ≤ L | `pu` = previous `u` |
//!
//! USD-M serves books at `/public` and trades and mark prices at `/market`. Spot has separate hosts for data
//! that neither needs an API key nor counts against one.
//!
//! The documented rule for spot, "L within [`U`; `u`]", rejects valid updates. A USD-M update covers
//! everything after `pu`, so one with `pu` ≤ L ≤ `u` misses nothing even if `U` > L.

use crate::candles::CandleRequest;
use crate::decimal::Decimal;
use crate::message::{
    Depth, Item, ParseError, ParsedMark, ParsedMessage, ParsedQuote, ParsedTrade, Symbol,
};
use crate::reserve;
use crate::scan::ScanMarketData;
use crate::time::event_ns;
use crate::url::encoded;
use crate::venue::{
    BINANCE_US, Continuity, GENERATED_A, KeepAlive, LastUpdate, Limits, MetadataRequests,
    SnapshotMethod, Venue,
};
use json_scan::JsonScanner;
use marketdata::Interval;
use protocol::futures::is_funding_rate;
use protocol::{SECOND_NS, Side};
use std::borrow::Cow;
use std::ops::Range;

type Result<T> = std::result::Result<T, ParseError>;

/// Ten minutes less than the age at which Binance closes a connection.
const CONNECTION_AGE_NS: u64 = (24 * 3600 - 600) * SECOND_NS;
/// Keeps the URL, which lists the streams of all symbols, below 8 KB.
const SYMBOLS_PER_CONNECTION: usize = 60;
/// The USD-M paths for books and for trades.
const PUBLIC: &str = "/public";
const MARKET: &str = "/market";
const PATHS: [&str; 2] = [PUBLIC, MARKET];
/// Levels per side of the snapshot that checks an idle book.
const CHECK_LEVELS: u32 = 100;

protocol::text_enum! {
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Market {
        Spot = "spot",
        UsdM = "usdm",
    }
}

/// One market of Binance, or of an exchange with the same API.
#[derive(Debug, Clone)]
pub struct Binance {
    name: &'static str,
    market: Market,
    /// `wss://…`, without path.
    ws_url: String,
    /// `https://…`, without path.
    rest_url: String,
    snapshot_levels: u32,
    /// Whether it subscribes to the best bid and ask too.
    has_quotes: bool,
}

impl Binance {
    pub fn spot() -> Binance {
        Binance {
            name: "binance",
            has_quotes: true,
            market: Market::Spot,
            ws_url: "wss://data-stream.binance.vision".into(),
            rest_url: "https://data-api.binance.vision".into(),
            snapshot_levels: 5_000,
        }
    }

    pub fn usdm() -> Binance {
        Binance {
            market: Market::UsdM,
            ws_url: "wss://fstream.binance.com".into(),
            rest_url: "https://fapi.binance.com".into(),
            snapshot_levels: 1_000,
            ..Binance::spot()
        }
    }

    pub fn us() -> Binance {
        let hosts = Binance::spot()
            .at(Some("wss://stream.binance.us:9443"), Some("https://api.binance.us"));
        Binance { name: BINANCE_US, ..hosts }
    }

    /// The generated venue with this API. It has no address yet.
    pub fn generated() -> Binance {
        Binance { name: GENERATED_A, ..Binance::spot().at(Some(""), Some("")) }
    }

    /// Quotes are half of the traffic, and only recordings keep them.
    #[must_use]
    pub fn with_quotes(self, has_quotes: bool) -> Binance {
        Binance { has_quotes, ..self }
    }

    /// Overrides the addresses, for another host, a testnet or our own exchange.
    #[must_use]
    pub fn at(mut self, ws_url: Option<&str>, rest_url: Option<&str>) -> Binance {
        let set = |own: &mut String, other: Option<&str>| {
            if let Some(other) = other {
                *own = other.trim_end_matches('/').to_owned();
            }
        };
        set(&mut self.ws_url, ws_url);
        if self.market == Market::UsdM {
            // A URL that ends in one of the two paths means the host of both.
            let host = PATHS.iter().find_map(|path| self.ws_url.strip_suffix(path));
            self.ws_url = host.unwrap_or(&self.ws_url).to_owned();
        }
        set(&mut self.rest_url, rest_url);
        self
    }

    /// Sets the levels per side of a snapshot request: 5, 10, 20, 50, 100, 500, 1000, or up to 7500 on spot.
    #[must_use]
    pub fn with_snapshot_levels(mut self, levels: u32) -> Binance {
        self.snapshot_levels = levels;
        self
    }

    /// Chooses the smallest snapshot that has the levels that are kept (0 is all) and their reserve. With many books it
    /// is smaller, so that all of them can start at once.
    #[must_use]
    pub fn with_snapshots_for(self, levels_kept: usize, books: usize) -> Binance {
        let budget = self.limits().own_weight() as usize;
        let with_reserve = reserve::snapshot_levels(levels_kept);
        let mut chosen = CHECK_LEVELS;
        for levels in [500, 1_000, 5_000] {
            let start_weight = books * self.weight(levels) as usize;
            let is_larger_better = if levels_kept == 0 || levels_kept > chosen as usize {
                start_weight < budget
            } else {
                // A reserve is worth less than the weight that a reconnect in the same minute needs.
                with_reserve > chosen as usize && 2 * start_weight < budget
            };
            if is_larger_better && levels <= self.snapshot_levels {
                chosen = levels;
            }
        }
        self.with_snapshot_levels(chosen)
    }

    fn weight(&self, levels: u32) -> u32 {
        match (self.market, levels) {
            (Market::Spot, ..=100) => 5,
            (Market::Spot, ..=500) => 25,
            (Market::Spot, ..=1_000) => 50,
            (Market::Spot, ..=5_000) => 250,
            (Market::Spot, _) => 500,
            (Market::UsdM, ..=50) => 2,
            (Market::UsdM, ..=100) => 5,
            (Market::UsdM, ..=500) => 10,
            (Market::UsdM, _) => 20,
        }
    }

    fn streams_url(&self, path: &str, symbols: &[String], streams: &[&str]) -> String {
        let lower = symbols.iter().map(|symbol| encoded(&symbol.to_lowercase()));
        let of = |symbol: String| streams.iter().map(move |stream| format!("{symbol}{stream}"));
        let all: Vec<String> = lower.flat_map(of).collect();
        format!("{}{path}/stream?streams={}", self.ws_url, all.join("/"))
    }

    fn depth(&self, symbol: &str, levels: u32) -> SnapshotMethod {
        let path = match self.market {
            Market::Spot => "/api/v3/depth",
            Market::UsdM => "/fapi/v1/depth",
        };
        let (rest_url, symbol) = (&self.rest_url, encoded(symbol));
        SnapshotMethod::Url {
            url: format!("{rest_url}{path}?symbol={symbol}&limit={levels}"),
            weight: self.weight(levels),
            levels_max: levels as usize,
        }
    }
}

impl Venue for Binance {
    fn name(&self) -> &'static str {
        self.name
    }

    fn market(&self) -> &'static str {
        self.market.as_str()
    }

    fn limits(&self) -> Limits {
        let (weight, texts_per_second) = match self.market {
            Market::Spot if self.name == BINANCE_US => (1_200, 5),
            Market::Spot => (6_000, 5),
            Market::UsdM => (2_400, 10),
        };
        Limits {
            symbols_per_connection: SYMBOLS_PER_CONNECTION,
            connection_age_ns: CONNECTION_AGE_NS,
            weight,
            weight_window_ns: 60 * SECOND_NS,
            requests_per_second: None,
            texts_per_second,
            subscriptions: 0,
            subscriptions_window_ns: 0,
            subscriptions_per_symbol: 0,
        }
    }

    fn regional_alternative(&self) -> &'static str {
        let default = Binance::spot();
        match self.market {
            Market::Spot if self.name == BINANCE_US => "Outside the USA, follow binance",
            Market::Spot if self.ws_url == default.ws_url && self.rest_url == default.rest_url => {
                "Follow bitget, or in the USA binance-us (stream.binance.us)"
            }
            Market::Spot => {
                "Use the default hosts, data-stream.binance.vision and data-api.binance.vision, which serve market \
                 data where binance.com does not. In the USA you can also follow binance-us (stream.binance.us)"
            }
            Market::UsdM => {
                "Futures have no other hosts: follow binance (data-stream.binance.vision), binance-us or \
                 bitget-usdt-futures"
            }
        }
    }

    fn connect_url(&self, symbols: &[String]) -> String {
        let (path, mut streams) = match self.market {
            Market::Spot => ("", vec!["@depth@100ms", "@aggTrade"]),
            Market::UsdM => (PUBLIC, vec!["@depth@100ms"]),
        };
        streams.extend(self.has_quotes.then_some("@bookTicker"));
        self.streams_url(path, symbols, &streams)
    }

    fn secondary_url(&self, symbols: &[String]) -> Option<String> {
        match self.market {
            Market::Spot => None,
            Market::UsdM => {
                Some(self.streams_url(MARKET, symbols, &["@aggTrade", "@markPrice@1s"]))
            }
        }
    }

    fn subscribe(&self, _symbols: &[String]) -> Vec<String> {
        Vec::new()
    }

    fn snapshot(&self, symbol: &str) -> SnapshotMethod {
        self.depth(symbol, self.snapshot_levels)
    }

    fn check_snapshot(&self, symbol: &str) -> SnapshotMethod {
        self.depth(symbol, self.snapshot_levels.min(CHECK_LEVELS))
    }

    fn metadata_requests(&self, symbol: &str) -> Option<MetadataRequests> {
        let (rest_url, symbol) = (&self.rest_url, encoded(symbol));
        Some(match self.market {
            Market::Spot => MetadataRequests {
                description: (format!("{rest_url}/api/v3/exchangeInfo?symbol={symbol}"), 20),
                last_price: (format!("{rest_url}/api/v3/ticker/price?symbol={symbol}"), 2),
            },
            Market::UsdM => MetadataRequests {
                description: (format!("{rest_url}/fapi/v1/exchangeInfo"), 1),
                last_price: (format!("{rest_url}/fapi/v2/ticker/price?symbol={symbol}"), 1),
            },
        })
    }

    fn descriptions_request(&self, symbols: &[String]) -> Option<(String, u32)> {
        let list = encoded(&serde_json::Value::from(symbols).to_string());
        let url = format!("{}/api/v3/exchangeInfo?symbols={list}", self.rest_url);
        (self.market == Market::Spot && symbols.len() > 1).then_some((url, 20))
    }

    fn recent_trades_request(&self, symbol: &str) -> Option<(String, u32)> {
        let (path, weight) = match self.market {
            Market::Spot => ("/api/v3/aggTrades", 4),
            Market::UsdM => ("/fapi/v1/aggTrades", 20),
        };
        Some((format!("{}{path}?symbol={}&limit=1000", self.rest_url, encoded(symbol)), weight))
    }

    fn mark_price_request(&self, symbol: &str) -> Option<(String, u32)> {
        let url = format!("{}/fapi/v1/premiumIndex?symbol={}", self.rest_url, encoded(symbol));
        (self.market == Market::UsdM).then_some((url, 1))
    }

    fn time_url(&self) -> Option<String> {
        let api = if self.market == Market::Spot { "api/v3" } else { "fapi/v1" };
        Some(format!("{}/{api}/time", self.rest_url))
    }

    fn candle_request(&self, symbol: &str, interval: Interval) -> Option<CandleRequest> {
        let (path, weight) = match (self.market, interval) {
            (Market::Spot, _) => ("/api/v3/klines", 2),
            (Market::UsdM, Interval::Seconds1) => return None,
            (Market::UsdM, _) => ("/fapi/v1/klines", 5),
        };
        let (rest_url, symbol, rows_max) = (&self.rest_url, encoded(symbol), 1_000);
        let url = format!("{rest_url}{path}?symbol={symbol}&interval={interval}&limit={rows_max}");
        Some(CandleRequest { url, weight, rows_max })
    }

    fn keep_alive(&self) -> KeepAlive {
        KeepAlive::Frame
    }

    fn parse(&self, bytes: &[u8], parsed: &mut ParsedMessage) -> Result<()> {
        parsed.clear();
        let mut scan = JsonScanner::new(bytes);
        let mut fields = Fields::default();
        match scan.peek() {
            Some(b'[') => scan.skip()?,
            _ => fields.enveloped(&mut scan, parsed)?,
        }
        scan.end()?;
        if let Some(item) = fields.item().map_err(|what| scan.error(what))? {
            parsed.items.push(item);
        }
        Ok(())
    }

    fn parse_snapshot(&self, bytes: &[u8], parsed: &mut ParsedMessage) -> Result<()> {
        parsed.clear();
        let mut scan = JsonScanner::new(bytes);
        let mut fields = Fields::default();
        fields.scan(&mut scan, parsed)?;
        scan.end()?;
        let snapshot = fields.snapshot().map_err(|what| scan.error(what))?;
        parsed.items.push(Item::Depth(snapshot));
        Ok(())
    }

    fn continuity(&self, last: LastUpdate, depth: &Depth) -> Continuity {
        match self.market {
            Market::Spot => continuity_spot(last, depth),
            Market::UsdM => continuity_usdm(last, depth),
        }
    }
}

fn continuity_spot(last: LastUpdate, depth: &Depth) -> Continuity {
    let expected = last.update.saturating_add(1);
    match depth.first <= expected {
        _ if depth.last <= last.update => Continuity::Old,
        true => Continuity::Next,
        false => Continuity::Gap { expected, found: depth.first },
    }
}

fn continuity_usdm(last: LastUpdate, depth: &Depth) -> Continuity {
    let previous = depth.previous;
    if last.is_snapshot {
        let reaches_back = previous.unwrap_or(depth.first) <= last.update;
        return match reaches_back || depth.first <= last.update {
            _ if depth.last < last.update => Continuity::Old,
            true => Continuity::Next,
            false => {
                let found = previous.unwrap_or(depth.first);
                Continuity::Gap { expected: last.update, found }
            }
        };
    }
    match previous {
        _ if depth.last <= last.update => Continuity::Old,
        Some(previous) if previous == last.update => Continuity::Next,
        _ => Continuity::Gap { expected: last.update, found: previous.unwrap_or(depth.first) },
    }
}

/// The fields that a message may have. Binance names most of them with one letter.
#[derive(Default)]
struct Fields<'a> {
    stream: Option<Cow<'a, [u8]>>,
    event: Option<Cow<'a, [u8]>>,
    symbol: Option<Cow<'a, [u8]>>,
    sent: Option<u64>,
    first: Option<u64>,
    last: Option<u64>,
    previous: Option<u64>,
    snapshot: Option<u64>,
    /// Levels of an update, and of a snapshot.
    update_sides: (Option<Range<usize>>, Option<Range<usize>>),
    snapshot_sides: (Option<Range<usize>>, Option<Range<usize>>),
    bid: (Option<Decimal>, Option<Decimal>),
    ask: (Option<Decimal>, Option<Decimal>),
    trade: Option<u64>,
    aggregate: Option<u64>,
    price: Option<Decimal>,
    quantity: Option<Decimal>,
    buyer_is_maker: Option<bool>,
    index: Option<Decimal>,
    rate: Option<Cow<'a, [u8]>>,
    time: Option<u64>,
    message: Option<Cow<'a, [u8]>>,
    is_response: bool,
    /// A futures trade that no order of the book took part in.
    is_off_book: bool,
}

impl<'a> Fields<'a> {
    /// Parses a message, with or without the `{"stream":…,"data":{…}}` envelope.
    fn enveloped(&mut self, scan: &mut JsonScanner<'a>, parsed: &mut ParsedMessage) -> Result<()> {
        let mut is_inside = false;
        scan.object(|name, scan| match (name, scan.peek()) {
            // If a key occurs twice, the last value counts, whatever it is.
            (b"data", first) if is_inside || first == Some(b'{') => {
                is_inside = true;
                *self = Fields { stream: self.stream.take(), ..Fields::default() };
                if first == Some(b'{') { self.scan(scan, parsed) } else { scan.skip() }
            }
            (b"stream", _) => self.field(name, scan, parsed),
            _ if is_inside => scan.skip(),
            _ => self.field(name, scan, parsed),
        })
    }

    fn scan(&mut self, scan: &mut JsonScanner<'a>, parsed: &mut ParsedMessage) -> Result<()> {
        scan.object(|name, scan| self.field(name, scan, parsed))
    }

    #[inline]
    fn field(
        &mut self,
        name: &[u8],
        scan: &mut JsonScanner<'a>,
        parsed: &mut ParsedMessage,
    ) -> Result<()> {
        match name {
            [letter] => self.short_field(*letter, scan, parsed),
            _ => self.long_field(name, scan, parsed),
        }
    }

    fn short_field(
        &mut self,
        letter: u8,
        scan: &mut JsonScanner<'a>,
        parsed: &mut ParsedMessage,
    ) -> Result<()> {
        match letter {
            b'e' => self.event = scan.maybe(JsonScanner::text)?,
            b'E' => self.sent = scan.maybe(JsonScanner::unsigned)?,
            b's' => self.symbol = scan.maybe(JsonScanner::text)?,
            b'U' => self.first = scan.maybe(JsonScanner::unsigned)?,
            b'u' => self.last = scan.maybe(JsonScanner::unsigned)?,
            b'b' => match scan.peek() {
                Some(b'[') => self.update_sides.0 = Some(scan.levels(&mut parsed.levels)?),
                _ => (self.update_sides.0, self.bid.0) = (None, scan.maybe(JsonScanner::decimal)?),
            },
            // In an aggregate trade, `a` is the id.
            b'a' => match scan.peek() {
                Some(b'[') => self.update_sides.1 = Some(scan.levels(&mut parsed.levels)?),
                Some(b'"') => {
                    (self.update_sides.1, self.ask.0) = (None, scan.maybe(JsonScanner::decimal)?)
                }
                _ => {
                    (self.update_sides.1, self.aggregate) =
                        (None, scan.maybe(JsonScanner::unsigned)?)
                }
            },
            b'B' => self.bid.1 = scan.maybe(JsonScanner::decimal)?,
            b'A' => self.ask.1 = scan.maybe(JsonScanner::decimal)?,
            b't' => self.trade = scan.maybe(JsonScanner::unsigned)?,
            b'p' => self.price = scan.maybe(JsonScanner::decimal)?,
            b'q' => self.quantity = scan.maybe(JsonScanner::decimal)?,
            b'm' => self.buyer_is_maker = scan.maybe(JsonScanner::boolean)?,
            b'i' => self.index = scan.maybe(JsonScanner::decimal)?,
            b'r' => self.rate = scan.maybe(JsonScanner::text)?,
            b'X' => {
                self.is_off_book = matches!(
                    scan.maybe(JsonScanner::text)?.as_deref(),
                    Some(b"INSURANCE_FUND" | b"ADL" | b"NA")
                )
            }
            b'T' => self.time = scan.maybe(JsonScanner::unsigned)?,
            _ => scan.skip()?,
        }
        Ok(())
    }

    fn long_field(
        &mut self,
        name: &[u8],
        scan: &mut JsonScanner<'a>,
        parsed: &mut ParsedMessage,
    ) -> Result<()> {
        let levels = &mut parsed.levels;
        match name {
            b"pu" => self.previous = scan.maybe(JsonScanner::unsigned)?,
            b"bids" => self.snapshot_sides.0 = scan.maybe(|scan| scan.levels(levels))?,
            b"asks" => self.snapshot_sides.1 = scan.maybe(|scan| scan.levels(levels))?,
            b"lastUpdateId" => self.snapshot = scan.maybe(JsonScanner::unsigned)?,
            b"stream" => self.stream = scan.maybe(JsonScanner::text)?,
            b"msg" => self.message = scan.maybe(JsonScanner::text)?,
            b"error" if scan.peek() == Some(b'{') => {
                let mut error = Fields::default();
                error.scan(scan, parsed)?;
                self.message = error.message;
            }
            b"result" => (self.is_response, ()) = (true, scan.skip()?),
            _ => scan.skip()?,
        }
        Ok(())
    }

    fn item(&mut self) -> std::result::Result<Option<Item>, &'static str> {
        if let Some(message) = &self.message {
            let reason = String::from_utf8_lossy(message).into();
            return Ok(Some(Item::Rejected { symbol: None, is_book: false, reason }));
        }
        match self.event.as_deref() {
            Some(b"depthUpdate") => self.update().map(|it| Some(Item::Depth(it))),
            Some(b"trade" | b"aggTrade") if self.is_off_book => {
                let id = self.trade.or(self.aggregate).unwrap_or(0);
                Ok(Some(Item::OffBookTrade { symbol: self.symbol()?, id }))
            }
            Some(b"trade") => self.parsed_trade(self.trade).map(|it| Some(Item::Trade(it))),
            Some(b"aggTrade") => self.parsed_trade(self.aggregate).map(|it| Some(Item::Trade(it))),
            Some(b"bookTicker") => self.quote().map(|it| Some(Item::Quote(it))),
            Some(b"markPriceUpdate") => self.mark().or_else(|_| self.other()).map(Some),
            Some(b"serverShutdown") => Ok(Some(Item::ServerShutdown)),
            None if self.is_quote() => self.quote().map(|it| Some(Item::Quote(it))),
            None if self.is_response => Ok(Some(Item::Ack)),
            _ => match self.symbol.is_some() || self.stream.is_some() {
                true => self.other().map(Some),
                false => Ok(None),
            },
        }
    }

    /// A spot book ticker has no event type, so it is recognized by its fields.
    fn is_quote(&self) -> bool {
        self.last.is_some() && self.bid.0.is_some() && self.ask.0.is_some()
    }

    /// A message about a symbol that does not affect its book.
    fn other(&self) -> std::result::Result<Item, &'static str> {
        if self.symbol.is_some() {
            return Ok(Item::Other { symbol: self.symbol()? });
        }
        let stream = self.stream.as_deref().unwrap_or(&[]);
        let name = stream.split(|&byte| byte == b'@').next().unwrap_or(&[]);
        let symbol = text_of(name)?.to_uppercase();
        Ok(Item::Other { symbol: Symbol::new(&symbol).map_err(|_| "the symbol is too long")? })
    }

    fn symbol(&self) -> std::result::Result<Symbol, &'static str> {
        let symbol = self.symbol.as_deref().ok_or("no symbol")?;
        Symbol::new(text_of(symbol)?).map_err(|_| "the symbol is too long")
    }

    fn update(&mut self) -> std::result::Result<Depth, &'static str> {
        let (first, last) = (self.first.ok_or("no U")?, self.last.ok_or("no u")?);
        if first > last {
            return Err("U above u");
        }
        Ok(Depth {
            symbol: self.symbol()?,
            is_snapshot: false,
            first,
            last,
            previous: self.previous,
            event_ns: event_ns(self.sent.unwrap_or(0)),
            checksum: None,
            levels_max: None,
            bids: self.update_sides.0.take().ok_or("no bids")?,
            asks: self.update_sides.1.take().ok_or("no asks")?,
        })
    }

    fn snapshot(&mut self) -> std::result::Result<Depth, &'static str> {
        let last = self.snapshot.ok_or("no lastUpdateId")?;
        Ok(Depth {
            symbol: Symbol::EMPTY,
            is_snapshot: true,
            first: last,
            last,
            previous: None,
            event_ns: event_ns(self.sent.unwrap_or(0)),
            checksum: None,
            levels_max: None,
            bids: self.snapshot_sides.0.take().ok_or("no bids")?,
            asks: self.snapshot_sides.1.take().ok_or("no asks")?,
        })
    }

    fn parsed_trade(&self, id: Option<u64>) -> std::result::Result<ParsedTrade, &'static str> {
        let taker = match self.buyer_is_maker.ok_or("no m")? {
            true => Side::Sell,
            false => Side::Buy,
        };
        Ok(ParsedTrade {
            symbol: self.symbol()?,
            id: id.ok_or("no trade id")?,
            is_aggregate: self.event.as_deref() == Some(b"aggTrade"),
            price: self.price.ok_or("no price")?,
            quantity: self.quantity.ok_or("no quantity")?,
            taker,
            event_ns: event_ns(self.sent.unwrap_or(0)),
        })
    }

    fn mark(&self) -> std::result::Result<Item, &'static str> {
        Ok(Item::Mark(ParsedMark {
            symbol: self.symbol()?,
            mark: self.price.ok_or("no price")?,
            index: self.index,
            funding_rate: self.rate.as_deref().and_then(funding_rate),
            funding_ns: event_ns(self.time.unwrap_or(0)),
            event_ns: event_ns(self.sent.unwrap_or(0)),
        }))
    }

    fn quote(&self) -> std::result::Result<ParsedQuote, &'static str> {
        let pair = |(price, quantity): (Option<_>, Option<_>)| {
            Ok::<_, &'static str>((price.ok_or("no price")?, quantity.ok_or("no quantity")?))
        };
        Ok(ParsedQuote {
            symbol: self.symbol()?,
            update: self.last.ok_or("no u")?,
            bid: pair(self.bid)?,
            ask: pair(self.ask)?,
        })
    }
}

/// Parses a signed rate to units of 10^-8.
fn funding_rate(text: &[u8]) -> Option<i64> {
    let (sign, size) = text.strip_prefix(b"-").map_or((1, text), |size| (-1, size));
    let size = i64::try_from(Decimal::parse(size)?.at_scale(8).ok()?).ok()?;
    Some(sign * size).filter(|it| is_funding_rate(*it))
}

fn text_of(bytes: &[u8]) -> std::result::Result<&str, &'static str> {
    std::str::from_utf8(bytes).map_err(|_| "not UTF-8")
}
