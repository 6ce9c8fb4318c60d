//! The view of other venues' books. It is built from the feed log, which this process or another writes, and
//! which a [`FeedLink`] reads. The log may appear later, or be replaced.
//!
//! [`FeedLink`]: super::link::FeedLink

use marketdata::{
    FeedSource, FeedUpdate, Feeds, Instrument, Market, NO_FEED_WRITER, SignalHistory,
};
use protocol::feed::{FeedChannelChanged, FeedReason};
use protocol::{FeedState, Stamp};

protocol::text_enum! {
    /// The state of the feed log.
    #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
    pub enum LogState {
        /// There is none.
        #[default]
        Absent = "absent",
        /// No process writes it.
        Silent = "silent",
        Live = "live",
    }
}

/// The view of the feed log.
#[derive(Debug, Default)]
pub struct Venues {
    pub feeds: Feeds,
    pub log: LogState,
    /// The error, if the log exists but cannot be read.
    pub problem: Option<String>,
    /// The time of the feed, if it is that of a recording.
    pub recorded_time: Option<Stamp>,
    /// The exchange's own books are those of a recording.
    pub is_exchange_recorded: bool,
    /// A process has written the feed since this one started.
    pub has_been_live: bool,
    pub history: SignalHistory,
}

impl Venues {
    pub fn is_live(&self) -> bool {
        self.log == LogState::Live
    }

    /// Whether our own book of a symbol has invented or recorded prices, and other venues have current ones. It is then
    /// left out wherever books are combined.
    pub fn hides(&self, own: &Instrument, symbol: &str) -> bool {
        let is_of_past = self.is_exchange_recorded && self.recorded_time.is_none();
        self.has_been_live
            && (own.has_generated_prices() || is_of_past)
            && self.sources_of(symbol).next().is_some()
    }

    /// Returns a source's effective state. No source is synced while the log has no writer.
    pub fn current<'a>(&self, source: &'a FeedSource) -> FeedUpdate<'a> {
        FeedUpdate::current(source, self.is_live())
    }

    /// The same for its book, its trades and its mark price.
    pub fn channels(&self, source: &FeedSource) -> impl Iterator<Item = FeedChannelChanged> {
        let (state, reason) =
            (FeedState::Down, FeedReason::new(NO_FEED_WRITER).unwrap_or_default());
        source.channels().map(move |it| {
            if self.is_live() { it } else { FeedChannelChanged { state, reason, ..it } }
        })
    }

    /// Returns the sources of a symbol, ignoring case.
    pub fn sources_of(&self, symbol: &str) -> impl Iterator<Item = &FeedSource> {
        let lower = symbol.to_lowercase();
        self.feeds.sources().filter(move |source| source.symbol().to_lowercase() == lower)
    }
}

/// Returns our own instrument for a symbol, ignoring case.
pub fn own<'m>(market: &'m Market, symbol: &str) -> Option<&'m Instrument> {
    let found = market.by_symbol(&symbol.to_uppercase()).or_else(|| market.by_symbol(symbol))?;
    (found.symbol().to_lowercase() == symbol.to_lowercase()).then_some(found)
}
