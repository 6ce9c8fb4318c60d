//! The addresses of futures streams, and the streams that each path has.

use axum::http::Uri;
use binance_api::routes::{query_value, stream_names_of};
use binance_streams::name::{Levels, MarketTopic, Speed, TickerKind, Topic, VenueTopic, Zone};
use binance_streams::{Name, Stream};
use marketdata::Interval;

/// The first part of a stream's path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Category {
    Public,
    Market,
    Private,
}

/// What the URL of a connection asks for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Address {
    pub category: Category,
    pub is_combined: bool,
    /// Names of streams, and listen keys.
    pub names: Vec<String>,
    /// Listen keys of which only some events are wanted, each with the types of those.
    pub events: Vec<(String, Vec<String>)>,
}

impl Address {
    /// Returns `None` if the path is not one of futures streams.
    pub fn parse(uri: &Uri) -> Option<Address> {
        let categories = [
            ("/public", Category::Public),
            ("/market", Category::Market),
            ("/private", Category::Private),
        ];
        let (path, category) = categories
            .into_iter()
            .find_map(|(prefix, category)| Some((uri.path().strip_prefix(prefix)?, category)))?;
        let query = uri.query().unwrap_or("");
        let (names, events) = (stream_names_of(path, query), Vec::new());
        let mut address =
            Address { category, is_combined: path.starts_with("/stream"), names, events };
        if category == Category::Private {
            query.split('&').for_each(|pair| address.read_private(pair));
        }
        Some(address)
    }

    /// Reads `listenKey=KEY`, or `events=A/B`, which applies to the key before it.
    fn read_private(&mut self, pair: &str) {
        self.names.extend(query_value(pair, "listenKey"));
        if let (Some(events), Some(key)) = (query_value(pair, "events"), self.names.last()) {
            let events = events.split(['/', ',']).filter(|it| !it.is_empty());
            self.events.push((key.clone(), events.map(str::to_owned).collect()));
        }
    }
}

impl Category {
    /// Returns the function that finds a stream of this path by its name.
    pub fn stream_of(self) -> fn(&Name) -> Option<Stream> {
        match self {
            Category::Public => public_stream,
            Category::Market => market_stream,
            Category::Private => |_| None,
        }
    }
}

/// Over HTTP, one subscription can have the streams of both paths.
pub fn any_stream(name: &Name) -> Option<Stream> {
    public_stream(name).or_else(|| market_stream(name))
}

fn public_stream(name: &Name) -> Option<Stream> {
    if let Some(Stream::Venues {
        topic: VenueTopic::Imbalance(..) | VenueTopic::Consolidated,
        ..
    }) = name.stream
    {
        return name.stream.clone();
    }
    if &*name.text == "!bookTicker" {
        return Some(Stream::Market(MarketTopic::BookTickers));
    }
    let (symbol, topic) = name.text.split_once('@')?;
    let topic = match topic {
        "trade" => Topic::Trade,
        "bookTicker" => Topic::BookTicker,
        _ => depth_topic(topic.strip_prefix("depth")?)?,
    };
    Some(Stream::Of { symbol: symbol.into(), topic })
}

/// Parses what follows `depth`.
fn depth_topic(text: &str) -> Option<Topic> {
    let (levels, speed) = text.split_once('@').unwrap_or((text, "250ms"));
    let speed = match speed {
        "0ms" => Speed::AtOnce,
        "100ms" => Speed::Fast,
        "250ms" => Speed::Every250Ms,
        "500ms" => Speed::Every500Ms,
        _ => return None,
    };
    match levels {
        "" => Some(Topic::Depth(speed)),
        _ => Some(Topic::PartialDepth(Levels::parse(levels)?, speed)),
    }
}

fn market_stream(name: &Name) -> Option<Stream> {
    if &*name.text == "!contractInfo" {
        return Some(Stream::Market(MarketTopic::ContractInfo));
    }
    let (symbol, topic) = name.text.split_once('@')?;
    if let Some(kind) = symbol.strip_prefix('!') {
        return Some(Stream::Market(match (kind, topic) {
            ("markPrice", "arr" | "arr@3s") => MarketTopic::MarkPrices(Speed::Every3Seconds),
            ("markPrice", "arr@1s") => MarketTopic::MarkPrices(Speed::Slow),
            ("ticker", "arr") => MarketTopic::Tickers(TickerKind::Contract),
            ("miniTicker", "arr") => MarketTopic::Tickers(TickerKind::Mini),
            ("forceOrder", "arr") => MarketTopic::Liquidations,
            _ => return None,
        }));
    }
    if let Some(interval) = topic.strip_prefix("continuousKline_") {
        let topic = Topic::ContinuousKline(Interval::parse(interval)?);
        return Some(Stream::Of { symbol: symbol.strip_suffix("_perpetual")?.into(), topic });
    }
    let topic = match topic {
        "aggTrade" => Topic::AggregateTrade,
        "markPrice" | "markPrice@3s" => Topic::MarkPrice(Speed::Every3Seconds),
        "markPrice@1s" => Topic::MarkPrice(Speed::Slow),
        "ticker" => Topic::Ticker(TickerKind::Contract),
        "miniTicker" => Topic::Ticker(TickerKind::Mini),
        "forceOrder" => Topic::Liquidation,
        _ => Topic::Kline(Interval::parse(topic.strip_prefix("kline_")?)?, Zone::Utc),
    };
    Some(Stream::Of { symbol: symbol.into(), topic })
}
