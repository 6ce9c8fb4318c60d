//! Records of the feed log: the sources of another venue's market data, their state and their books. The
//! feed handler writes this log, and it is read like the event log.
//!
//! A source is one symbol of one market of one venue. Its prices and quantities are in units of
//! 10^-`price_scale` and 10^-`quantity_scale`, as set by [`FeedSourceDefined`]. The changes of one venue
//! message end with [`FeedBookCommitted`]; a book must not be shown in between. A reader that started after
//! a source's [`FeedSourceDefined`] skips that source until the next [`FeedCheckpointBegan`], which repeats
//! all state.

use crate::text::Text;
use crate::words::{Side, words};

/// Decimal places that a price or a quantity of a feed may have.
pub const FEED_SCALE_MAX: u8 = 12;

/// Name of a venue: `binance`, `bitget`.
pub type FeedVenue = Text<16>;
/// Market of a venue: `spot`, `usdm`, `mix`.
pub type FeedMarket = Text<8>;
/// The venue's own symbol for the instrument.
pub type FeedSymbol = Text<32>;
/// The reason for a feed's current state.
pub type FeedReason = Text<64>;

words! {
    /// How far the book of a source can be trusted.
    pub enum FeedState {
        /// Not connected yet, or disconnected.
        Connecting = "connecting",
        /// Messages are buffered until a snapshot arrives.
        Buffering = "buffering",
        /// The book matches the venue's.
        Synced = "synced",
        /// A gap was found: the book is the last one before it.
        Resyncing = "resyncing",
        /// Messages arrive too late, or none has arrived for too long.
        Stale = "stale",
        /// Reconnecting has stopped until it is requested again.
        Down = "down",
    }
}

record! { 0x0400, length 4,
    /// Starts a checkpoint: the definition, status and complete book of every source follow. It is the first
    /// record of each segment, so a reader can start at any segment.
    pub struct FeedCheckpointBegan {
        /// How many sources there are.
        pub sources: u32,
    }
}

record! { 0x0401, length 69,
    /// Defines a source or changes its scales. After a change, a [`FeedBookReset`] and the complete book in
    /// the new scales follow. The source keeps its id.
    pub struct FeedSourceDefined {
        pub source: u32,
        pub venue: FeedVenue,
        pub market: FeedMarket,
        pub symbol: FeedSymbol,
        /// Decimal places of prices; at most [`FEED_SCALE_MAX`].
        pub price_scale: u8,
        /// Decimal places of quantities; at most [`FEED_SCALE_MAX`].
        pub quantity_scale: u8,
        /// Levels kept per side; 0 keeps all.
        pub depth_max: u32,
    }
}

record! { 0x0402, length 110,
    /// The state and the counters of a source.
    pub struct FeedStatusChanged {
        pub source: u32,
        pub state: FeedState,
        /// Empty while all is well.
        pub reason: FeedReason,
        /// Messages of any kind received for this source.
        pub messages: u64,
        /// Gaps detected by ids or checksums.
        pub gaps: u64,
        /// Rebuilds of the book after a gap, a disconnect or a restart of the venue.
        pub resyncs: u64,
        /// Messages that were rejected or arrived too late.
        pub dropped: u64,
        /// Receive time minus event time of the last message; may be negative if the clocks differ.
        pub lag_ns: i64,
    }
}

record! { 0x0403, length 4,
    /// Clears the book. The complete book follows, up to a [`FeedBookCommitted`].
    pub struct FeedBookReset {
        pub source: u32,
    }
}

record! { 0x0404, length 29,
    /// One level of a book, after the change.
    pub struct FeedLevelChanged {
        pub source: u32,
        pub side: Side,
        /// In units of the source's `price_scale`.
        pub price: u64,
        /// In units of the source's `quantity_scale`; 0 removes the level.
        pub quantity: u128,
    }
}

record! { 0x0405, length 28,
    /// One message of the venue is applied: the book may be shown.
    pub struct FeedBookCommitted {
        pub source: u32,
        /// The venue's own id of the update.
        pub update: u64,
        /// The venue's timestamp in nanoseconds since 1970; 0 if it sends none.
        pub event_ns: u64,
        /// Our clock when the message came, nanoseconds since 1970.
        pub receive_ns: u64,
    }
}

words! {
    /// A kind of data of a source.
    pub enum FeedChannel {
        Book = "book",
        Trades = "trades",
        Mark = "mark",
    }
}

record! {
    0x0406, length 95,
    /// The freshness of one channel. The state of a book is that of its newest [`FeedStatusChanged`].
    pub struct FeedChannelChanged {
        pub source: u32,
        pub channel: FeedChannel,
        pub state: FeedState,
        pub reason: FeedReason,
        /// Receive time minus event time of the last message.
        pub lag_ns: i64,
        /// The part of the lag that the difference between the clocks and the shortest transit do not explain.
        pub delay_ns: u64,
        /// When the last message came; 0 before the first.
        pub receive_ns: u64,
    }
}

record! {
    0x0407, length 24,
    /// How far a book is complete. Beyond that, it has only the levels that have changed since its snapshot.
    pub struct FeedDepthChanged {
        pub source: u32,
        /// The most levels per side that can be complete.
        pub levels_max: u32,
        /// The worst price of each side down to which no level is missing; 0 if the whole side is complete.
        pub bid: u64,
        pub ask: u64,
    }
}

part! {
    /// The best level of one side. Both fields are 0 if the side is empty.
    #[derive(Default)]
    pub struct FeedLevel {
        pub price: u64,
        pub quantity: u128,
    }
}

record! {
    0x0408, length 84,
    /// Sets the running totals of a source: after its first definition, and as its last record in a checkpoint.
    pub struct FeedSourceRestored {
        pub source: u32,
        /// When the writer defined the source, by its clock.
        pub began_ns: u64,
        /// The number of updates and changes of state since then.
        pub sequence: u64,
        /// The sum of the order flow imbalances of those updates, in units of 10^-12.
        pub order_flow: i128,
        /// As of the last complete message.
        pub bid: FeedLevel,
        pub ask: FeedLevel,
    }
}

record! {
    0x0409, length 69,
    /// A trade of the venue. A checkpoint repeats the last one of each source.
    pub struct FeedTraded {
        pub source: u32,
        /// It counts the source's trades in this log from 1, so that a reader knows how many it has missed.
        pub number: u64,
        /// The venue's id; 0 if it has none.
        pub id: u64,
        pub taker: Side,
        /// Both in units of 10^-12.
        pub price: u128,
        pub quantity: u128,
        pub event_ns: u64,
        pub receive_ns: u64,
    }
}

record_sum! {
    /// One record of the feed log.
    pub enum FeedEvent: FeedRecord, schemas FEED_SCHEMA {
        FeedCheckpointBegan,
        FeedSourceDefined,
        FeedStatusChanged,
        FeedBookReset,
        FeedLevelChanged,
        FeedBookCommitted,
        FeedChannelChanged,
        FeedDepthChanged,
        FeedSourceRestored,
        FeedTraded,
    }
}

const _: () = assert!(crate::record::encoded_length::<FeedLevelChanged>() <= 48);
