//! The stream that a subscribed name stands for, and the lookup of its state.

use marketdata::Market;
use protocol::InstrumentId;

use super::dialect::Dialect;
use super::market_stream::MarketStream;
use super::name::{MarketTopic, Stream, Topic, VenueTopic};
use super::subscribers::Subscribers;
use super::symbol_stream::SymbolStream;
use super::venue_stream::VenueStream;

/// The source of the messages for a stream name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Source {
    /// There is no such stream.
    Silent,
    /// The instrument is not defined yet.
    Awaited(Box<str>),
    Of(InstrumentId, Topic),
    Market(MarketTopic),
    Venues(Box<str>, VenueTopic),
}

impl Source {
    /// Whether it shows this exchange's markets.
    pub(super) fn is_market_data(&self) -> bool {
        match self {
            Source::Of(..) | Source::Awaited(_) => true,
            Source::Market(topic) => !matches!(topic, MarketTopic::State | MarketTopic::Latency),
            Source::Silent | Source::Venues(..) => false,
        }
    }
}

/// The streams of single instruments, of the whole market, and across venues.
type AllStreams<'a> = (&'a mut [Vec<SymbolStream>], &'a mut [MarketStream], &'a mut [VenueStream]);

pub(super) fn subscribers_mut<'a>(
    (streams, market_streams, venue_streams): AllStreams<'a>,
    source: &Source,
) -> Option<&'a mut Subscribers> {
    match source {
        Source::Silent | Source::Awaited(_) => None,
        Source::Of(id, topic) => {
            let streams = streams.get_mut(index_of(*id)?)?;
            let at = streams.binary_search_by_key(topic, |stream| stream.topic).ok()?;
            streams.get_mut(at).map(|stream| &mut stream.subscribers)
        }
        Source::Market(topic) => {
            let stream = market_streams.iter_mut().find(|stream| stream.topic == *topic)?;
            Some(&mut stream.subscribers)
        }
        Source::Venues(symbol, topic) => {
            let is_it =
                |stream: &&mut VenueStream| (&stream.symbol, &stream.topic) == (symbol, topic);
            venue_streams.iter_mut().find(is_it).map(|stream| &mut stream.subscribers)
        }
    }
}

#[inline]
pub(super) fn streams_mut(
    streams: &mut [Vec<SymbolStream>],
    id: InstrumentId,
) -> Option<&mut Vec<SymbolStream>> {
    streams.get_mut(index_of(id)?).filter(|streams| !streams.is_empty())
}

/// Returns the index of an instrument's streams.
pub(super) fn index_of(id: InstrumentId) -> Option<usize> {
    id.0.checked_sub(1).map(|index| index as usize)
}

pub(super) fn id_of(index: usize) -> InstrumentId {
    // The index came from an id, so it fits.
    InstrumentId(index as u32 + 1)
}

pub(super) fn source_of(stream: Option<&Stream>, dialect: &Dialect, market: &Market) -> Source {
    match stream {
        None => Source::Silent,
        Some(Stream::Market(topic)) => Source::Market(*topic),
        Some(Stream::Venues { symbol, .. }) if is_contract(symbol, market) => Source::Silent,
        Some(Stream::Venues { symbol, topic }) => Source::Venues(symbol.clone(), *topic),
        Some(Stream::Of { symbol, topic }) => match dialect.find(symbol, market) {
            Some(instrument) => Source::Of(instrument.id, *topic),
            None => Source::Awaited(symbol.clone()),
        },
    }
}

/// Whether this is the stored symbol of a contract, in lower case.
fn is_contract(symbol: &str, market: &Market) -> bool {
    market.contracts().any(|(instrument, _)| instrument.symbol().to_lowercase() == symbol)
}
