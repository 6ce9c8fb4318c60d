//! Why a stream that a client has asked for can never send.

use gateway_core::request_log::{Silence, flags};
use gateway_core::state::Views;
use user_input::spelling;

use super::dialect::Dialect;
use super::name::{Name, Stream, VenueTopic};
use super::source::{Source, source_of};

/// The usual topics of spot and futures, from which a misspelt one gets its suggestion.
const TOPICS: [&str; 18] = [
    "trade",
    "aggTrade",
    "bookTicker",
    "depth",
    "depth@100ms",
    "depth5",
    "depth10",
    "depth20",
    "kline_1m",
    "kline_1h",
    "kline_1d",
    "ticker",
    "miniTicker",
    "avgPrice",
    "markPrice",
    "forceOrder",
    "obi",
    "consolidated",
];

pub(super) fn silence_of(
    name: &Name,
    source: &Source,
    dialect: &Dialect,
    views: &Views,
) -> Option<Silence> {
    match source {
        Source::Awaited(symbol) => Some(Silence::NoSuchSymbol(symbol.to_string())),
        Source::Silent if dialect.is_futures && (dialect.stream_of)(name).is_some() => {
            Some(Silence::OtherPath(path_of(name)))
        }
        Source::Silent => Some(Silence::NoSuchStream(similar_name(name, dialect.stream_of))),
        Source::Venues(symbol, VenueTopic::Imbalance(..) | VenueTopic::Consolidated)
            if dialect.find(symbol, &views.market).is_none()
                && views.venues.sources_of(symbol).next().is_none() =>
        {
            let feed_advice = flags::missing_feed(symbol, None, views);
            Some(Silence::NoSuchBook { symbol: symbol.to_uppercase(), feed_advice })
        }
        Source::Of(..) | Source::Market(_) | Source::Venues(..) => None,
    }
}

pub(super) fn silence_over_http(text: &str, dialect: &Dialect, views: &Views) -> Option<Silence> {
    let Ok(name) = Name::parse(text) else { return Some(Silence::NoSuchStream(None)) };
    let source = source_of((dialect.stream_of)(&name).as_ref(), dialect, &views.market);
    silence_of(&name, &source, dialect, views)
}

/// Returns the name of an existing stream whose topic resembles that of `name`.
pub(super) fn similar_name(name: &Name, stream_of: fn(&Name) -> Option<Stream>) -> Option<String> {
    let (symbol, topic) = name.text.split_once('@')?;
    let with_topic = |topic: &str| Name::parse(&format!("{symbol}@{topic}")).ok();
    let exists = |topic: &&str| with_topic(topic).is_some_and(|name| stream_of(&name).is_some());
    let nearest = with_topic(spelling::nearest(topic, TOPICS.into_iter().filter(exists))?)?;
    // An SBE connection lacks streams whose names are right for JSON.
    (nearest.text != name.text).then(|| nearest.text.to_string())
}

/// The path of futures that has this stream.
fn path_of(name: &Name) -> &'static str {
    let is_public = ["@depth", "bookTicker", "@trade"].iter().any(|word| name.text.contains(word));
    let is_of_venues = matches!(name.stream, Some(Stream::Venues { .. }));
    if is_public || is_of_venues { "/public" } else { "/market" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_advice_names_the_path_that_has_the_stream() {
        for (topic, path) in [
            ("depth5", "/public"),
            ("obi", "/public"),
            ("consolidated", "/public"),
            ("aggTrade", "/market"),
        ] {
            assert_eq!(
                path_of(&Name::parse(&format!("btcusdt@{topic}")).unwrap()),
                path,
                "{topic}"
            );
        }
    }
}
