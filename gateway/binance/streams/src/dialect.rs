//! The differences between the market streams of spot and those of futures.

use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::{AggregateTrade, Depth, DepthDiff, Instrument, Market};
use protocol::event::Trade;
use protocol::{Event, InstrumentId, Stamp, UpdateId};

use super::elapsed::Elapsed;
use super::name::{MarketTopic, Name, Stream, Topic};
use super::payload::{self, Top};

/// The instruments that streams show, and the payloads that differ. Each function gets the symbol, and writes the
/// fields of one object. A `Stamp` at the end is the time of the message.
#[derive(Debug)]
pub struct Dialect {
    /// Whether it shows the contracts, or the spot instruments.
    pub is_futures: bool,
    /// Returns the stream that a name stands for over HTTP.
    pub stream_of: fn(&Name) -> Option<Stream>,
    pub trade: fn(&mut Json, &str, &Trade, Stamp),
    pub aggregate_trade: fn(&mut Json, &str, &AggregateTrade),
    pub book_ticker: fn(&mut Json, &str, UpdateId, &Top, Stamp),
    pub depth: fn(&mut Json, &str, &DepthDiff, BookHistory, Stamp),
    /// The number is that of the levels of each side.
    pub partial_depth: fn(&mut Json, &str, &Depth, usize, BookHistory, Stamp),
    /// Adds to the fields of a ticker.
    pub ticker_tail: fn(&mut Json, &str),
    pub extra_streams: Option<ExtraStreams>,
}

/// Publishes the streams that only one dialect has, such as mark prices.
#[derive(Debug)]
pub struct ExtraStreams {
    /// Called when a command begins, after the periodic messages of the other streams.
    pub time_passed: fn(&mut dyn Publish, Elapsed, &Views),
    /// Called when the views and the other streams have applied an event.
    pub event_applied: fn(&mut dyn Publish, &Event, Stamp, &Views),
}

/// Sends a message to the subscribers of a stream. `write` is called only if there are any.
pub trait Publish {
    /// Whether an instrument's generated prices are older than this time, and so must not be sent.
    fn awaits_prices(&self, instrument: &Instrument, time: Stamp) -> bool;

    /// To a stream of one instrument.
    fn publish(&mut self, id: InstrumentId, topic: Topic, write: &dyn Fn(&mut Json));

    /// To a stream of all instruments.
    fn publish_to_market(&mut self, topic: MarketTopic, write: &dyn Fn(&mut Json));
}

/// What a depth stream remembers between its messages.
#[derive(Debug, Clone, Copy)]
pub struct BookHistory {
    /// The book's update id at the previous message, or when the stream began.
    pub previous: UpdateId,
    /// The time of the last change; `None` if there was none since the stream began.
    pub changed: Option<Stamp>,
}

pub static SPOT: Dialect = Dialect {
    is_futures: false,
    stream_of: |name| name.stream.clone(),
    trade: payload::trade,
    aggregate_trade: payload::aggregate_trade,
    book_ticker: |json, symbol, update, top, _| payload::book_ticker(json, symbol, update, top),
    depth: |json, symbol, diff, _, time| payload::depth(json, symbol, diff, time),
    partial_depth: |json, _, depth, count, _, _| payload::partial_depth(json, depth, count),
    ticker_tail: |_, _| {},
    extra_streams: None,
};

impl Dialect {
    pub(super) fn shows(&self, instrument: &Instrument) -> bool {
        instrument.contract.is_some() == self.is_futures
    }

    #[inline]
    pub(super) fn instrument<'m>(
        &self,
        market: &'m Market,
        id: InstrumentId,
    ) -> Option<&'m Instrument> {
        market.any_instrument(id).filter(|it| self.shows(it))
    }

    /// Finds an instrument by its lower-case symbol.
    pub(super) fn find<'m>(&self, symbol: &str, market: &'m Market) -> Option<&'m Instrument> {
        let by_symbol = |symbol: &str| match self.is_futures {
            true => market.contract_by_symbol(symbol).map(|it| it.0),
            false => market.by_symbol(symbol),
        };
        let found = by_symbol(&symbol.to_uppercase()).or_else(|| by_symbol(symbol))?;
        (shown_symbol(found).to_lowercase() == symbol).then_some(found)
    }
}

/// Returns the symbol that messages show. That of a contract differs from the stored one.
#[inline]
pub(super) fn shown_symbol(instrument: &Instrument) -> &str {
    instrument.contract.as_ref().map_or(instrument.symbol(), |contract| contract.symbol())
}
