//! Produces the stream messages of all instruments for republishing. They are built from events alone, and
//! have the same bytes that a client gets.

use gateway_core::json::TimeUnit;
use gateway_core::options::Options;
use gateway_core::state::venues::Venues;
use marketdata::Market;
use protocol::event::CommandBegan;
use protocol::{Event, MINUTE_NS, Sequence, Stamp};

use super::message_buffer::{MessageBuffer, StreamPayload};
use super::name::{MalformedName, Name, Stream, Topic};
use super::registry::Streams;
use super::subscribers::{ConnectionId, Sink};

/// The longest month.
const MONTH_NS: u64 = 31 * 24 * 60 * MINUTE_NS;
/// The longest window of an average price.
const AVERAGE_NS: u64 = 60 * MINUTE_NS;

/// Follows the event log with its own market view, and subscribes to the same streams for each instrument
/// once it is defined. The same events produce the same messages in the same order.
#[derive(Debug)]
pub struct Relay {
    market: Market,
    streams: Streams,
    /// Other venues have their own clock, so their data is not relayed.
    venues: Venues,
    /// The part of the stream names after the `@`.
    topics: Vec<String>,
    connection: ConnectionId,
    buffer: MessageBuffer,
    stamp: Stamp,
    sequence: Sequence,
}

impl Relay {
    /// Starts from the market after a given command, or from an empty market before the first command.
    pub fn new(topics: Vec<String>, market: Market, stamp: Stamp, sequence: Sequence) -> Relay {
        let mut streams = Streams::new(&Options { streams_max: usize::MAX, ..Options::default() });
        if sequence != Sequence::NONE {
            streams.begin(stamp, sequence);
        }
        let buffer = MessageBuffer::default();
        let sink = Sink::Buffer(buffer.clone());
        let connection = streams.add(sink, TimeUnit::Millisecond, false);
        let venues = Venues::default();
        let mut relay =
            Relay { market, streams, venues, topics, connection, buffer, stamp, sequence };
        let symbols: Vec<String> =
            relay.market.instruments().map(|it| it.symbol().to_owned()).collect();
        symbols.iter().for_each(|symbol| relay.subscribe(symbol));
        relay
    }

    /// Whether every instrument has a stream with this topic, such as `trade` or `depth@100ms`, that can be
    /// relayed. `orders` cannot: a relay that resumes from a snapshot of the engine would change the ids.
    pub fn has_topic(topic: &str) -> bool {
        match Name::parse(&format!("a@{topic}")).ok().and_then(|name| name.stream) {
            Some(Stream::Of { topic, .. }) => topic != Topic::Orders,
            Some(Stream::Venues { .. }) => true,
            Some(Stream::Market(_)) | None => false,
        }
    }

    /// Returns how far back the events go that a message of this topic may depend on.
    pub fn lookback_ns(topic: &str) -> u64 {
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
        // A symbol that is not valid in a stream name has no streams.
        let names: Result<Vec<Name>, MalformedName> = names.collect();
        if let Ok(names) = names {
            // The relay has no limit on streams.
            let _ = self.streams.subscribe(self.connection, &names, &self.market);
        }
    }

    /// Applies one event, in the order of the log.
    pub fn apply(&mut self, event: &Event, command: &CommandBegan) {
        if let Event::CommandBegan(began) = event {
            self.settle();
            self.streams.advance(began.stamp, began.sequence, &self.market, &self.venues);
            (self.stamp, self.sequence) = (began.stamp, began.sequence);
            return;
        }
        if let Event::SourceTraded(traded) = event {
            for (stamp, trade) in traded.each() {
                self.streams.advance_instrument(trade.instrument, stamp, &self.market);
                self.apply(&trade.into(), &CommandBegan { stamp, ..*command });
            }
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

    /// Called when the command is complete.
    pub fn settle(&mut self) {
        self.streams.settle(self.stamp, self.sequence, &self.market);
    }

    /// Takes the messages since the last call.
    pub fn take(&mut self) -> Vec<StreamPayload> {
        std::mem::take(&mut *self.buffer.lock())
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
            assert_eq!(Relay::lookback_ns(topic), minutes * MINUTE_NS, "{topic}");
        }
        for wrong in ["", "trades", "!ticker@arr", "btcusdt@trade", "depth@5ms", "orders"] {
            assert!(!Relay::has_topic(wrong), "{wrong}");
        }
    }
}
