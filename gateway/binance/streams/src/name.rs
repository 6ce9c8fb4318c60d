//! Names of streams: `btcusdt@depth@100ms`, `!miniTicker@arr`.
//!
//! Every well-formed name is accepted, as on Binance; a stream that does not exist sends nothing. Responses
//! and wrappers repeat the client's own text.

use std::sync::Arc;

use marketdata::{Interval, ObiDepths, UpdateDetails};
use protocol::{MILLISECOND_NS, MINUTE_NS};

/// Longer than any name with the longest symbol, and than the listen keys that old clients send.
const NAME_LENGTH_MAX: usize = 128;

/// How often a stream sends. Spot has only the first two.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Speed {
    /// Every 100 ms.
    Fast,
    /// Every second; the default for a name without a speed.
    Slow,
    Every250Ms,
    Every500Ms,
    Every3Seconds,
    /// After each command that changes the book.
    AtOnce,
}

impl Speed {
    pub const fn interval_ns(self) -> u64 {
        match self {
            Speed::Fast => 100 * MILLISECOND_NS,
            Speed::Slow => 1_000 * MILLISECOND_NS,
            Speed::Every250Ms => 250 * MILLISECOND_NS,
            Speed::Every500Ms => 500 * MILLISECOND_NS,
            Speed::Every3Seconds => 3_000 * MILLISECOND_NS,
            Speed::AtOnce => 1,
        }
    }

    fn parse(text: Option<&str>) -> Option<Speed> {
        match text {
            None | Some("1000ms") => Some(Speed::Slow),
            Some("100ms") => Some(Speed::Fast),
            Some(_) => None,
        }
    }
}

/// Levels of one side that a partial book shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Levels {
    Five,
    Ten,
    Twenty,
}

impl Levels {
    pub const fn count(self) -> usize {
        match self {
            Levels::Five => 5,
            Levels::Ten => 10,
            Levels::Twenty => 20,
        }
    }

    pub fn parse(text: &str) -> Option<Levels> {
        match text {
            "5" => Some(Levels::Five),
            "10" => Some(Levels::Ten),
            "20" => Some(Levels::Twenty),
            _ => None,
        }
    }
}

/// The time zone in which a candle's period begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Zone {
    Utc,
    /// `@+08:00`, the only other one that Binance offers.
    Utc8,
}

impl Zone {
    pub const fn offset_minutes(self) -> i32 {
        match self {
            Zone::Utc => 0,
            Zone::Utc8 => 8 * 60,
        }
    }
}

protocol::text_enum! {
    /// Width of a rolling window ticker.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Window {
        Hour1 = "1h",
        Hours4 = "4h",
        Day1 = "1d",
    }
}

impl Window {
    /// Returns the value of the field `e`.
    pub const fn event_name(self) -> &'static str {
        match self {
            Window::Hour1 => "1hTicker",
            Window::Hours4 => "4hTicker",
            Window::Day1 => "1dTicker",
        }
    }

    pub const fn length_ns(self) -> u64 {
        match self {
            Window::Hour1 => 60 * MINUTE_NS,
            Window::Hours4 => 4 * 60 * MINUTE_NS,
            Window::Day1 => 24 * 60 * MINUTE_NS,
        }
    }
}

/// Which statistics a ticker stream shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TickerKind {
    /// 24 hours, six numbers.
    Mini,
    /// 24 hours, everything.
    Full,
    /// 24 hours of a contract, without the best bid and ask.
    Contract,
    Rolling(Window),
}

impl TickerKind {
    pub const fn window(self) -> Window {
        match self {
            TickerKind::Mini | TickerKind::Full | TickerKind::Contract => Window::Day1,
            TickerKind::Rolling(window) => window,
        }
    }

    fn parse(text: &str) -> Option<TickerKind> {
        match text {
            "miniTicker" => Some(TickerKind::Mini),
            "ticker" => Some(TickerKind::Full),
            _ => Window::parse(text.strip_prefix("ticker_")?).map(TickerKind::Rolling),
        }
    }
}

/// The content of a stream of one instrument. Messages with the same time are sent in the order of these
/// variants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Topic {
    Trade,
    AggregateTrade,
    BookTicker,
    /// Changes of the book.
    Depth(Speed),
    /// The best levels.
    PartialDepth(Levels, Speed),
    Kline(Interval, Zone),
    Ticker(TickerKind),
    AveragePrice,
    ReferencePrice,
    /// *Ours*: the indicative and the final result of an auction.
    Auction,
    /// *Ours*: the changes of single orders.
    Orders,
    Sbe(SbeTopic),
    /// Only contracts have this and the following topics.
    ContinuousKline(Interval),
    /// The futures API writes the messages of this and the next topic, with `Streams::publish`.
    MarkPrice(Speed),
    Liquidation,
}

protocol::text_enum! {
    /// The content of an SBE stream. Only SBE connections have these, and they have no others.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum SbeTopic {
        Trade = "trade",
        BestBidAsk = "bestBidAsk",
        Depth = "depth",
        Depth20 = "depth20",
    }
}

impl Topic {
    fn parse(text: &str) -> Option<Topic> {
        let (kind, option) = match text.split_once('@') {
            Some((kind, option)) => (kind, Some(option)),
            None => (text, None),
        };
        if let Some(levels) = kind.strip_prefix("depth") {
            let speed = Speed::parse(option)?;
            return match levels {
                "" => Some(Topic::Depth(speed)),
                _ => Some(Topic::PartialDepth(Levels::parse(levels)?, speed)),
            };
        }
        if let Some(interval) = kind.strip_prefix("kline_") {
            let zone = match option {
                None => Zone::Utc,
                Some("+08:00") => Zone::Utc8,
                Some(_) => return None,
            };
            return Some(Topic::Kline(Interval::parse(interval)?, zone));
        }
        match (kind, option) {
            ("trade", None) => Some(Topic::Trade),
            ("aggTrade", None) => Some(Topic::AggregateTrade),
            ("bookTicker", None) => Some(Topic::BookTicker),
            ("avgPrice", None) => Some(Topic::AveragePrice),
            ("referencePrice", None) => Some(Topic::ReferencePrice),
            ("auction", None) => Some(Topic::Auction),
            ("orders", None) => Some(Topic::Orders),
            (_, None) => TickerKind::parse(kind).map(Topic::Ticker),
            _ => None,
        }
    }
}

/// The content of a stream of all instruments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum MarketTopic {
    /// `!bookTicker`, retired by Binance.
    BookTickers,
    /// `!miniTicker@arr`, `!ticker_1h@arr`, and `!ticker@arr`, which is retired too.
    Tickers(TickerKind),
    /// *Ours*: the status of the exchange and its nodes.
    State,
    /// *Ours*: order latency.
    Latency,
    /// The futures API writes the messages of this and the next topic, with `Streams::publish_to_market`.
    MarkPrices(Speed),
    Liquidations,
    ContractInfo,
}

impl MarketTopic {
    /// Parses a name without its exclamation mark. Some clients add a speed, of which there is only one.
    fn parse(text: &str) -> Option<MarketTopic> {
        match text {
            "bookTicker" => return Some(MarketTopic::BookTickers),
            "state" => return Some(MarketTopic::State),
            "latency" => return Some(MarketTopic::Latency),
            _ => {}
        }
        let (kind, rest) = text.split_once('@')?;
        match rest {
            "arr" | "arr@1000ms" | "arr@3000ms" => {
                TickerKind::parse(kind).map(MarketTopic::Tickers)
            }
            _ => None,
        }
    }
}

/// The content of a stream over all venues that have a symbol. *Ours*.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum VenueTopic {
    /// Order book imbalance, a message for each venue.
    Imbalance(ObiDepths, Speed, UpdateDetails),
    /// One book over all venues.
    Consolidated,
    /// How closely our book follows the one that it mirrors.
    Mirror,
}

impl VenueTopic {
    fn parse(text: &str) -> Option<VenueTopic> {
        match text {
            "consolidated" => Some(VenueTopic::Consolidated),
            "mirror" => Some(VenueTopic::Mirror),
            _ => {
                let mut parts = text.split('@').peekable();
                let depths = parts.next()?.strip_prefix("obi")?;
                let mut details = UpdateDetails::default();
                if let Some(part) = parts.next_if(|part| part.starts_with("levels")) {
                    let count = part.strip_prefix("levels")?.parse().ok();
                    details.levels =
                        count.filter(|count| (1..=UpdateDetails::LEVELS_MAX).contains(count))?;
                }
                details.has_trades = parts.next_if_eq(&"trades").is_some();
                let speed = match (parts.next(), parts.next()) {
                    (Some("0ms"), None) => Speed::AtOnce,
                    (Some("100ms") | None, None) => Speed::Fast,
                    _ => return None,
                };
                let depths =
                    if depths.is_empty() { ObiDepths::default() } else { depths.parse().ok()? };
                Some(VenueTopic::Imbalance(depths, speed, details))
            }
        }
    }
}

/// A stream that has messages.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Stream {
    Of {
        /// In lower case, as in the name.
        symbol: Box<str>,
        topic: Topic,
    },
    Market(MarketTopic),
    /// The symbol need not be one of ours.
    Venues {
        /// In lower case, as in the name.
        symbol: Box<str>,
        topic: VenueTopic,
    },
}

impl Stream {
    fn parse(text: &str) -> Option<Stream> {
        if let Some(market) = text.strip_prefix('!') {
            return MarketTopic::parse(market).map(Stream::Market);
        }
        let (symbol, topic) = text.split_once('@')?;
        let symbol = symbol.into();
        if let Some(topic) = VenueTopic::parse(topic) {
            return Some(Stream::Venues { symbol, topic });
        }
        Some(Stream::Of { symbol, topic: Topic::parse(topic)? })
    }
}

/// A well-formed name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Name {
    /// As the client wrote it.
    pub text: Arc<str>,
    /// `None` if no such stream exists.
    pub stream: Option<Stream>,
}

/// The text cannot be a stream's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MalformedName;

impl Name {
    pub fn parse(text: &str) -> Result<Name, MalformedName> {
        if !is_well_formed(text) {
            return Err(MalformedName);
        }
        Ok(Name { text: text.into(), stream: Stream::parse(text) })
    }

    /// Returns the stream that has this name on an SBE connection.
    pub fn sbe_stream(&self) -> Option<Stream> {
        let (symbol, topic) = self.text.split_once('@')?;
        let topic = SbeTopic::parse(topic)?;
        Some(Stream::Of { symbol: symbol.into(), topic: Topic::Sbe(topic) })
    }
}

/// A name consists of parts of letters, digits and a few symbols, joined by `@`. The first may begin with
/// `!`.
fn is_well_formed(text: &str) -> bool {
    let parts = text.strip_prefix('!').unwrap_or(text);
    let is_legal = |it: char| it.is_alphanumeric() || matches!(it, '_' | '-' | '.' | '+' | ':');
    text.len() <= NAME_LENGTH_MAX
        && parts.split('@').all(|part| !part.is_empty() && part.chars().all(is_legal))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn parsed(text: &str) -> Option<Stream> {
        Name::parse(text).expect("a well-formed name").stream
    }

    #[test]
    fn what_does_not_exist_is_silent() {
        for text in [
            "0",
            "btcusdt",
            "btcusdt@referencePrice@1000ms",
            "btcusdt@blockTrade",
            "btcusdt@obi@250ms",
            "btcusdt@obi@levels101",
            "btcusdt@depth7",
            "btcusdt@depth@250ms",
            "btcusdt@kline_1H",
            "btcusdt@kline_1m@+09:00",
            "btcusdt@trade@100ms",
            "btcusdt@aggtrade",
            "!ticker",
            "!depth@arr",
            "pqia91ma19a5s61cv6a81va65sdf19v8a65a1a5s61cv6a81va65sdf19v8a65a1",
        ] {
            assert_eq!(parsed(text), None, "{text}");
        }
    }

    #[test]
    fn malformed_names_are_rejected() {
        let long = "a".repeat(NAME_LENGTH_MAX + 1);
        for text in
            ["", "@", "!", "@trade", "a@", "a@@b", "not a name", "a/b", "a\"b", "a\nb", &long]
        {
            assert_eq!(Name::parse(text), Err(MalformedName), "{text:?}");
        }
    }
}
