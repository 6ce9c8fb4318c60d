//! Prints the name of a stream, to check the parser with. The gateway itself only repeats the client's text.

use binance_streams::name::{MarketTopic, Speed, Stream, TickerKind, Topic, VenueTopic, Zone};
use marketdata::ObiDepths;

pub(super) fn stream_name(stream: &Stream) -> String {
    match stream {
        Stream::Of { symbol, topic } => format!("{symbol}@{}", topic_name(*topic)),
        Stream::Market(topic) => market_topic_name(*topic),
        Stream::Venues { symbol, topic } => format!("{symbol}@{}", venue_topic_name(*topic)),
    }
}

fn suffix(speed: Speed) -> &'static str {
    match speed {
        Speed::Fast => "@100ms",
        Speed::Every500Ms => "@500ms",
        Speed::AtOnce => "@0ms",
        Speed::Slow | Speed::Every250Ms | Speed::Every3Seconds => "",
    }
}

fn ticker_name(kind: TickerKind) -> String {
    match kind {
        TickerKind::Mini => "miniTicker".into(),
        TickerKind::Full | TickerKind::Contract => "ticker".into(),
        TickerKind::Rolling(window) => format!("ticker_{}", window.as_str()),
    }
}

fn topic_name(topic: Topic) -> String {
    match topic {
        Topic::Trade => "trade".into(),
        Topic::AggregateTrade => "aggTrade".into(),
        Topic::BookTicker => "bookTicker".into(),
        Topic::Depth(speed) => format!("depth{}", suffix(speed)),
        Topic::PartialDepth(levels, speed) => format!("depth{}{}", levels.count(), suffix(speed)),
        Topic::Kline(interval, Zone::Utc) => format!("kline_{interval}"),
        Topic::Kline(interval, Zone::Utc8) => format!("kline_{interval}@+08:00"),
        Topic::Ticker(kind) => ticker_name(kind),
        Topic::AveragePrice => "avgPrice".into(),
        Topic::ReferencePrice => "referencePrice".into(),
        Topic::Auction => "auction".into(),
        Topic::Orders => "orders".into(),
        Topic::Sbe(topic) => topic.as_str().into(),
        Topic::ContinuousKline(interval) => format!("continuousKline_{interval}"),
        Topic::MarkPrice(Speed::Slow) => "markPrice@1s".into(),
        Topic::MarkPrice(_) => "markPrice".into(),
        Topic::Liquidation => "forceOrder".into(),
    }
}

fn market_topic_name(topic: MarketTopic) -> String {
    match topic {
        MarketTopic::BookTickers => "!bookTicker".into(),
        MarketTopic::Latency => "!latency".into(),
        MarketTopic::Tickers(kind) => format!("!{}@arr", ticker_name(kind)),
        MarketTopic::State => "!state".into(),
        MarketTopic::MarkPrices(Speed::Slow) => "!markPrice@arr@1s".into(),
        MarketTopic::MarkPrices(_) => "!markPrice@arr".into(),
        MarketTopic::Liquidations => "!forceOrder@arr".into(),
        MarketTopic::ContractInfo => "!contractInfo".into(),
    }
}

fn venue_topic_name(topic: VenueTopic) -> String {
    match topic {
        VenueTopic::Imbalance(depths, speed, details) => {
            let mut name = "obi".to_owned();
            if depths != ObiDepths::default() {
                name += &Vec::from_iter(depths.iter().map(|depth| depth.to_string())).join("_");
            }
            if details.levels > 0 {
                name += &format!("@levels{}", details.levels);
            }
            if details.has_trades {
                name += "@trades";
            }
            if speed == Speed::AtOnce {
                name += suffix(speed);
            }
            name
        }
        VenueTopic::Consolidated => "consolidated".into(),
        VenueTopic::Mirror => "mirror".into(),
    }
}

#[cfg(test)]
mod tests {
    use binance_streams::name::{Levels, Name, Window};
    use marketdata::{Interval, UpdateDetails};

    use super::*;

    fn parsed(text: &str) -> Option<Stream> {
        Name::parse(text).unwrap().stream
    }

    #[test]
    fn every_stream_is_printed_and_read_back() {
        let speeds = [Speed::Fast, Speed::Slow];
        let windows = [Window::Hour1, Window::Hours4, Window::Day1];
        let mut kinds = vec![TickerKind::Mini, TickerKind::Full];
        kinds.extend(windows.map(TickerKind::Rolling));
        let mut topics =
            vec![Topic::Trade, Topic::AggregateTrade, Topic::BookTicker, Topic::AveragePrice];
        topics.extend([Topic::ReferencePrice, Topic::Auction, Topic::Orders]);
        topics.extend(speeds.map(Topic::Depth));
        for levels in [Levels::Five, Levels::Ten, Levels::Twenty] {
            topics.extend(speeds.map(|speed| Topic::PartialDepth(levels, speed)));
        }
        for zone in [Zone::Utc, Zone::Utc8] {
            topics.extend(Interval::ALL.map(|interval| Topic::Kline(interval, zone)));
        }
        topics.extend(kinds.iter().map(|kind| Topic::Ticker(*kind)));
        let mut streams: Vec<Stream> = topics
            .into_iter()
            .map(|topic| Stream::Of { symbol: "btcusdt".into(), topic })
            .collect();
        streams.push(Stream::Market(MarketTopic::BookTickers));
        streams.push(Stream::Market(MarketTopic::State));
        streams.push(Stream::Market(MarketTopic::Latency));
        streams.extend(kinds.iter().map(|kind| Stream::Market(MarketTopic::Tickers(*kind))));
        streams.extend(
            [
                VenueTopic::Imbalance(ObiDepths::default(), Speed::Fast, UpdateDetails::default()),
                VenueTopic::Imbalance(
                    "1,2.5bps".parse().unwrap(),
                    Speed::AtOnce,
                    UpdateDetails { levels: 3, has_trades: true },
                ),
                VenueTopic::Consolidated,
            ]
            .map(|topic| Stream::Venues { symbol: "btcusdt".into(), topic }),
        );
        for stream in streams {
            assert_eq!(parsed(&stream_name(&stream)).as_ref(), Some(&stream));
        }
    }

    #[test]
    fn the_venues_names_are_known() {
        let check = |text: &str, canonical: &str| {
            let stream = parsed(text).map(|stream| stream_name(&stream));
            assert_eq!(stream.as_deref(), Some(canonical), "{text}");
        };
        for text in [
            "btcusdt@aggTrade",
            "btcusdt@depth@100ms",
            "btcusdt@depth5@100ms",
            "btcusdt@kline_1M",
            "btcusdt@kline_1m@+08:00",
            "!miniTicker@arr",
            "!ticker_4h@arr",
            "币安人生usdt@trade",
        ] {
            check(text, text);
        }
        check("btcusdt@depth@1000ms", "btcusdt@depth");
        check("btcusdt@depth20@1000ms", "btcusdt@depth20");
        check("!miniTicker@arr@1000ms", "!miniTicker@arr");
        check("!ticker@arr@3000ms", "!ticker@arr");
    }
}
