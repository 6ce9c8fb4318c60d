//! What one row of a file says.

use anyhow::Result;
use protocol::Side;

/// Reads a file row by row.
pub(crate) trait Reader: Send {
    /// Fills in the next row; `false` at the end. On an error the place is set, and the time if it
    /// could be read.
    fn read(&mut self, row: &mut Row) -> Result<bool>;

    /// The symbols that were met so far.
    fn names(&self) -> &[Name];
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Name {
    pub(crate) venue: String,
    pub(crate) market: String,
    pub(crate) symbol: String,
    /// The file looks the same in other markets.
    pub(crate) is_market_guessed: bool,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Row {
    /// Line or row, from 1.
    pub(crate) place: u64,
    /// 0: of a snapshot that has none.
    pub(crate) time: u64,
    /// Which of the reader's names.
    pub(crate) name: usize,
    /// The venue's number of a trade or a top, where the file may have to be sorted by it.
    pub(crate) id: Option<u64>,
    pub(crate) event: Event<u128>,
}

/// With `u128` in 10^-12 of the venue's units, with `u64` in 10^-8 of ours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Event<N> {
    Trade {
        taker: Option<Side>,
        price: N,
        quantity: N,
    },
    /// Open, high, low and close; `bought` is the volume of takers who bought.
    Candle {
        prices: [N; 4],
        volume: N,
        bought: N,
        until: u64,
    },
    Level {
        side: Side,
        price: N,
        quantity: N,
        origin: Origin,
    },
    /// One side or both go, from the best price up to this one or altogether.
    Clear {
        side: Option<Side>,
        until: Option<N>,
    },
    /// Best bid and best ask.
    Top {
        prices: [N; 2],
        quantities: [N; 2],
    },
    /// All that rests within some distance of the price, and its mean price.
    Band {
        side: Side,
        mean: N,
        quantity: N,
    },
    /// An order is new, or is so now.
    Order {
        order: u64,
        side: Option<Side>,
        price: N,
        quantity: N,
    },
    Cancel {
        order: u64,
    },
    Fill {
        order: u64,
        price: N,
        quantity: N,
    },
    /// No file tells of the book from here on.
    #[default]
    Gap,
}

/// What a level is part of.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    #[default]
    Update,
    /// A snapshot of the best levels. What it replaces, an [`Event::Clear`] has said.
    Refresh,
    /// A snapshot that replaces the book.
    Snapshot,
}

/// What events tell of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Topic {
    Trades,
    Book,
    Top,
    Bands,
}

impl Topic {
    pub(crate) const ALL: [Topic; 4] = [Topic::Trades, Topic::Book, Topic::Top, Topic::Bands];
}

impl<N> Event<N> {
    pub(crate) fn topic(&self) -> Topic {
        match self {
            Event::Trade { .. } | Event::Candle { .. } => Topic::Trades,
            Event::Top { .. } => Topic::Top,
            Event::Band { .. } => Topic::Bands,
            _ => Topic::Book,
        }
    }
}

impl Row {
    /// The last time that it tells of.
    pub(crate) fn until(&self) -> u64 {
        if let Event::Candle { until, .. } = self.event { until } else { self.time }
    }
}
