//! What a feed knows of other venues, beside our own books. It comes from a log of its own, which
//! somebody writes in this process or another; the [`FeedLink`] is the way to it. The log may come
//! later, and be another one after a while.
//!
//! [`FeedLink`]: super::link::FeedLink

use marketdata::{FeedSource, Feeds, Instrument, Market};
use protocol::FeedState;

/// Why a source is down although nobody has said so.
const NO_WRITER: &str = "nobody keeps the feed";

/// What is known of the log itself.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum LogState {
    /// There is none.
    #[default]
    Absent,
    /// Nobody writes it.
    Silent,
    Live,
}

impl LogState {
    pub const fn as_str(self) -> &'static str {
        match self {
            LogState::Absent => "absent",
            LogState::Silent => "silent",
            LogState::Live => "live",
        }
    }
}

/// The view of the feed log.
#[derive(Debug, Default)]
pub struct Venues {
    pub feeds: Feeds,
    pub log: LogState,
    /// Why the log cannot be read, if it is there and cannot.
    pub problem: Option<String>,
}

impl Venues {
    /// What a source's book is worth: nothing is synced that nobody keeps.
    pub fn state(&self, source: &FeedSource) -> FeedState {
        match self.log {
            LogState::Live => source.state(),
            LogState::Absent | LogState::Silent => FeedState::Down,
        }
    }

    /// Why it is in that state; may be empty.
    pub fn reason<'a>(&self, source: &'a FeedSource) -> &'a str {
        match self.log {
            LogState::Live => source.status().map_or("", |status| status.reason.as_str()),
            LogState::Absent | LogState::Silent => NO_WRITER,
        }
    }

    pub fn is_synced(&self, source: &FeedSource) -> bool {
        self.state(source) == FeedState::Synced && source.book().is_some()
    }

    /// The sources of a symbol, whose letters may be of any case.
    pub fn sources_of(&self, symbol: &str) -> impl Iterator<Item = &FeedSource> {
        let lower = symbol.to_lowercase();
        self.feeds.sources().filter(move |source| source.symbol().to_lowercase() == lower)
    }
}

/// Our own instrument of a symbol whose letters may be of any case.
pub fn own<'m>(market: &'m Market, symbol: &str) -> Option<&'m Instrument> {
    let found = market.by_symbol(&symbol.to_uppercase()).or_else(|| market.by_symbol(symbol))?;
    (found.symbol().to_lowercase() == symbol.to_lowercase()).then_some(found)
}
