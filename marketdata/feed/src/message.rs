//! The parsed form of a venue's message: depth, trades and quotes, the same for all venues.

pub use json_scan::ParseError;

use crate::decimal::Decimal;
use protocol::Side;
use std::ops::Range;

/// The contents of one message. It is reused between messages, so that parsing does not allocate.
#[derive(Debug, Default)]
pub struct ParsedMessage {
    pub items: Vec<Item>,
    /// Levels of all depth items, one after the other.
    pub levels: Vec<ParsedLevel>,
}

impl ParsedMessage {
    pub fn clear(&mut self) {
        self.items.clear();
        self.levels.clear();
    }

    /// Returns the levels in this range, or an empty slice if the range is invalid.
    pub fn levels(&self, range: &Range<usize>) -> &[ParsedLevel] {
        self.levels.get(range.clone()).unwrap_or(&[])
    }

    pub(crate) fn depths(&self) -> impl Iterator<Item = &Depth> {
        self.items.iter().filter_map(|item| match item {
            Item::Depth(depth) => Some(depth),
            _ => None,
        })
    }
}

/// One level as sent. A quantity of zero removes the level.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ParsedLevel {
    pub price: Decimal,
    pub quantity: Decimal,
}

/// One element of a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Item {
    Depth(Depth),
    Trade(ParsedTrade),
    /// A futures trade that no order of the book took part in. It has an id among the other trades.
    OffBookTrade {
        symbol: Symbol,
        id: u64,
    },
    Quote(ParsedQuote),
    Mark(ParsedMark),
    /// Data about this symbol that a book does not need, such as a candle or a ticker.
    Other {
        symbol: Symbol,
    },
    /// The venue's response to a ping or to a subscription.
    Ack,
    /// A rejection by the venue, with the symbol if the venue names it.
    Rejected {
        symbol: Option<Symbol>,
        /// Whether the symbol's book depends on the rejected subscription.
        is_book: bool,
        reason: String,
    },
    /// The venue is about to end the connection.
    ServerShutdown,
}

/// An update or a snapshot of a book.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Depth {
    pub symbol: Symbol,
    pub is_snapshot: bool,
    /// Ids of the first and last change in it; 0 where the venue sends none.
    pub first: u64,
    pub last: u64,
    /// Id of the update before it, where the venue sends it.
    pub previous: Option<u64>,
    /// The venue's time in nanoseconds since 1970; 0 if it sends none.
    pub event_ns: u64,
    /// CRC32 over the best levels after it, where the venue sends one.
    pub checksum: Option<i32>,
    /// The number of levels per side at which a snapshot is truncated, if the message states it.
    pub levels_max: Option<usize>,
    /// Ranges of [`ParsedMessage::levels`].
    pub bids: Range<usize>,
    pub asks: Range<usize>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParsedTrade {
    pub symbol: Symbol,
    /// 0 where the venue sends none.
    pub id: u64,
    pub is_aggregate: bool,
    pub price: Decimal,
    pub quantity: Decimal,
    pub taker: Side,
    pub event_ns: u64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParsedQuote {
    pub symbol: Symbol,
    pub update: u64,
    pub bid: (Decimal, Decimal),
    pub ask: (Decimal, Decimal),
}

/// The mark price and the funding rate of a futures contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ParsedMark {
    pub symbol: Symbol,
    pub mark: Decimal,
    pub index: Option<Decimal>,
    /// In units of 10^-8. A contract with a delivery date has none.
    pub funding_rate: Option<i64>,
    /// The next funding time; 0 if there is none.
    pub funding_ns: u64,
    pub event_ns: u64,
}

/// A venue's symbol as it appears in its messages (upper case at both venues).
pub type Symbol = protocol::feed::FeedSymbol;
