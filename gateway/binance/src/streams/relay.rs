//! What the streams of all instruments say, for those who pass it on: the same bytes as a client gets,
//! made of events alone.

use gateway_core::desk::venues::Venues;
use gateway_core::json::TimeUnit;
use gateway_core::options::Options;
use marketdata::Market;
use protocol::event::CommandBegan;
use protocol::{Event, MINUTE_NS, Sequence, Stamp};

use super::audience::{ConnectionId, Sink};
use super::basket::{Basket, Said};
use super::name::{Malformed, Name, Stream, Topic};
use super::registry::Streams;

/// The longest one.
const MONTH_NS: u64 = 31 * 24 * 60 * MINUTE_NS;
/// An average price is at most one of so long.
const AVERAGE_NS: u64 = 60 * MINUTE_NS;

/// Follows the event log with a market of its own, and subscribes to the same streams of each
/// instrument from its definition on. Equal events give equal messages in the same order.
#[derive(Debug)]
pub struct Relay {
    market: Market,
    streams: Streams,
    /// Other venues have a clock of their own, so nothing of theirs is passed on.
    venues: Venues,
    /// What follows the `@` in the names.
    topics: Vec<String>,
    connection: ConnectionId,
    basket: Basket,
    stamp: Stamp,
    sequence: Sequence,
}

impl Relay {
    /// Goes on from a market as it is after a command; from an empty one before the first.
    pub fn new(topics: Vec<String>, market: Market, stamp: Stamp, sequence: Sequence) -> Relay {
        let mut streams = Streams::new(&Options { streams_max: usize::MAX, ..Options::default() });
        if sequence != Sequence::NONE {
            streams.begin(stamp, sequence);
        }
        let basket = Basket::default();
        let sink = Sink::Basket(basket.clone());
        let connection = streams.add(sink, TimeUnit::Millisecond, false);
        let venues = Venues::default();
        let mut relay =
            Relay { market, streams, venues, topics, connection, basket, stamp, sequence };
        let symbols: Vec<String> =
            relay.market.instruments().map(|it| it.symbol().to_owned()).collect();
        symbols.iter().for_each(|symbol| relay.subscribe(symbol));
        relay
    }

    /// Is this the end of a stream's name that every instrument has: `trade`, `depth@100ms`?
    pub fn has_topic(topic: &str) -> bool {
        let name = Name::parse(&format!("a@{topic}"));
        matches!(name, Ok(Name { stream: Some(Stream::Of { .. } | Stream::Venues { .. }), .. }))
    }

    /// How far back events lie that a message of such a stream may show.
    pub fn memory_ns(topic: &str) -> u64 {
        let Ok(Name { stream: Some(Stream::Of { topic, .. }), .. }) =
            Name::parse(&format!("a@{topic}"))
        else {
            return 0;
        };
        match topic {
            Topic::Kline(interval, _) => interval.length_ns().unwrap_or(MONTH_NS),
            Topic::Ticker(kind) => kind.window().length_ns(),
            Topic::AveragePrice => AVERAGE_NS,
            _ => 0,
        }
    }

    fn subscribe(&mut self, symbol: &str) {
        let symbol = symbol.to_lowercase();
        let names = self.topics.iter().map(|topic| Name::parse(&format!("{symbol}@{topic}")));
        // A symbol that no name can have has no streams for anybody.
        let names: Result<Vec<Name>, Malformed> = names.collect();
        if let Ok(names) = names {
            // There is no bound on them.
            let _ = self.streams.subscribe(self.connection, &names, &self.market);
        }
    }

    /// One event, in the order of the log.
    pub fn apply(&mut self, event: &Event, command: &CommandBegan) {
        if let Event::CommandBegan(began) = event {
            self.settle();
            self.streams.advance(began.stamp, began.sequence, &self.market, &self.venues);
            (self.stamp, self.sequence) = (began.stamp, began.sequence);
            return;
        }
        self.market.apply(event, command.stamp);
        self.streams.apply(event, command.stamp, command.sequence, &self.market);
        match event {
            Event::InstrumentDefined(defined) => self.subscribe(defined.definition.symbol.as_str()),
            Event::CommandAnswered(_) => self.settle(),
            _ => {}
        }
    }

    /// The command is complete.
    pub fn settle(&mut self) {
        self.streams.settle(self.stamp, self.sequence, &self.market);
    }

    /// Takes what was said since the last call.
    pub fn take(&mut self) -> Vec<Said> {
        self.basket.take()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topics_are_known_with_what_they_remember() {
        for (topic, minutes) in
            [("trade", 0), ("depth@100ms", 0), ("obi", 0), ("kline_1m", 1), ("ticker", 24 * 60)]
        {
            assert!(Relay::has_topic(topic), "{topic}");
            assert_eq!(Relay::memory_ns(topic), minutes * MINUTE_NS, "{topic}");
        }
        for wrong in ["", "trades", "!ticker@arr", "btcusdt@trade", "depth@5ms"] {
            assert!(!Relay::has_topic(wrong), "{wrong}");
        }
    }
}
