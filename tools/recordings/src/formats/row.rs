//! The common form of a row of an archive file, and the trait of row readers.

use anyhow::Result;
use protocol::Side;

/// Reads a file row by row.
pub(crate) trait Reader: Send {
    /// Fills in the next row, or returns `false` at the end. On an error the row number is set, and so is the
    /// time if it could be read.
    fn read(&mut self, row: &mut Row) -> Result<bool>;

    /// Returns the symbols seen so far.
    fn names(&self) -> &[Name];

    /// Returns what was left out or corrected so far.
    fn notes(&self) -> Notes {
        Notes::default()
    }

    /// Returns why the rows so far must not be played, although each of them is valid.
    fn rejection(&self) -> Option<String> {
        None
    }
}

/// Changes or leaves out the rows of another reader.
pub(crate) trait RowFilter: Send {
    /// As [`Reader::read`], with the rows of `source`. What it leaves out or corrects goes into `notes`.
    fn read(&mut self, source: &mut dyn Reader, row: &mut Row, notes: &mut Notes) -> Result<bool>;
}

/// The reader of the rows that a filter makes of those of `source`.
pub(crate) fn filtered(
    source: Box<dyn Reader>,
    filter: impl RowFilter + 'static,
) -> Box<dyn Reader> {
    Box::new(FilteredReader { source, filter, notes: Notes::default() })
}

struct FilteredReader<F> {
    source: Box<dyn Reader>,
    filter: F,
    notes: Notes,
}

impl<F: RowFilter> Reader for FilteredReader<F> {
    fn read(&mut self, row: &mut Row) -> Result<bool> {
        self.filter.read(self.source.as_mut(), row, &mut self.notes)
    }

    fn names(&self) -> &[Name] {
        self.source.names()
    }

    fn notes(&self) -> Notes {
        self.source.notes().and(&self.notes)
    }

    fn rejection(&self) -> Option<String> {
        self.source.rejection()
    }
}

/// Each kind of irregularity in a file, with the number of the first row that has it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Notes(pub(crate) Vec<(u64, &'static str)>);

impl Notes {
    pub(crate) fn add(&mut self, number: u64, what: &'static str) {
        if self.0.iter().all(|it| it.1 != what) {
            self.0.push((number, what));
        }
    }

    pub(crate) fn and(mut self, other: &Notes) -> Notes {
        other.0.iter().for_each(|&(number, what)| self.add(number, what));
        self
    }
}

/// The venue of a file that does not show where it is from.
pub(crate) const UNKNOWN_VENUE: &str = "file";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Name {
    pub(crate) venue: String,
    pub(crate) market: String,
    pub(crate) symbol: String,
    /// The market is a guess, because files of other markets look the same.
    pub(crate) is_market_guessed: bool,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Row {
    /// The line or row number, from 1.
    pub(crate) number: u64,
    /// 0 in a snapshot that has no time.
    pub(crate) time: u64,
    /// An index into the reader's names.
    pub(crate) name: usize,
    /// The venue's id of a trade or a top-of-book update, if the file may have to be sorted by it.
    pub(crate) id: Option<u64>,
    pub(crate) event: Event<u128>,
}

/// An event of a row. With `u128`, numbers are in 10^-12 of the venue's units; with `u64`, in 10^-8 of ours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Event<N> {
    Trade {
        taker: Option<Side>,
        price: N,
        quantity: N,
    },
    /// Open, high, low and close; `bought` is the taker buy volume.
    Candle {
        prices: [N; 4],
        volume: u128,
        bought: u128,
        until: u64,
    },
    Level {
        side: Side,
        price: N,
        quantity: N,
        origin: Origin,
    },
    /// Clears one side or both, either from the best price up to `until` or completely.
    Clear {
        side: Option<Side>,
        until: Option<N>,
    },
    /// Best bid and best ask.
    Top {
        prices: [N; 2],
        quantities: [N; 2],
    },
    /// The total resting quantity within some distance of the price, and its mean price.
    Band {
        side: Side,
        mean: N,
        quantity: N,
    },
    /// A new order, or the new state of an order.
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
    /// A contract's prices; 0 and `None` are values that the row lacks. The rate is in units of 10^-8.
    Ticker {
        mark: N,
        index: N,
        rate: Option<i64>,
        funding_time: u64,
    },
    /// A funding payment, with the time since the previous one; that is 0 if it is unknown.
    Funding {
        rate: i64,
        interval_ns: u64,
    },
    /// No file covers the book from here on.
    #[default]
    Gap,
}

/// The kind of message that a level belongs to.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    #[default]
    Update,
    /// A snapshot of the best levels. An [`Event::Clear`] has already removed those that it replaces.
    Refresh,
    /// A snapshot that replaces the book.
    Snapshot,
}

/// The kind of market data that an event carries.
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
    /// A level of a snapshot of the best levels.
    pub(crate) fn refreshed(side: Side, price: N, quantity: N) -> Event<N> {
        Event::Level { side, price, quantity, origin: Origin::Refresh }
    }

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
    /// Returns the last time that the row covers.
    pub(crate) fn until(&self) -> u64 {
        if let Event::Candle { until, .. } = self.event { until } else { self.time }
    }
}
