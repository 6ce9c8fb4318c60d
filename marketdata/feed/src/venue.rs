//! The interface that each venue implements: URLs, limits, parsing and the rule of its update ids.

use crate::message::{Depth, Read, ReadError};
use std::fmt;

/// A venue's dialect for one of its markets: no state, no I/O.
pub trait Venue: fmt::Debug + Send + Sync {
    /// `binance`, `bitget`.
    fn name(&self) -> &'static str;

    /// `spot`, `usdm`, `mix`.
    fn market(&self) -> &'static str;

    fn limits(&self) -> Limits;

    /// Where the connection for these symbols goes; part of it may be the subscription.
    fn connect_url(&self, symbols: &[String]) -> String;

    /// Where a second connection goes, for what the first one does not have.
    fn beside_url(&self, _symbols: &[String]) -> Option<String> {
        None
    }

    /// Texts to be sent once the connection is open.
    fn subscribe(&self, symbols: &[String]) -> Vec<String>;

    /// How a new snapshot of one symbol is asked for.
    fn snapshot(&self, symbol: &str) -> SnapshotBy;

    /// How a book of which nothing comes is compared with the venue's: a snapshot as small as will do.
    fn look(&self, symbol: &str) -> SnapshotBy {
        self.snapshot(symbol)
    }

    /// Where a symbol is described; none: the address of the venue's REST API is not known.
    fn described_at(&self, symbol: &str) -> Option<DescribedAt>;

    /// What is sent on a silent line, so that it answers if it lives.
    fn keep_alive(&self) -> KeepAlive;

    /// Reads one message; `read` is emptied first. What is of no interest gives no item.
    fn read(&self, bytes: &[u8], read: &mut Read) -> Result<(), ReadError>;

    /// Reads the answer of the snapshot's URL: one [`Depth`] with [`Depth::is_snapshot`].
    fn read_snapshot(&self, bytes: &[u8], read: &mut Read) -> Result<(), ReadError>;

    /// Whether an update follows what the book has.
    fn place(&self, last: Last, depth: &Depth) -> Place;
}

/// Two requests whose answers [`crate::description`] reads: URL and weight.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DescribedAt {
    pub description: (String, u32),
    pub last_price: (String, u32),
}

/// How a snapshot comes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SnapshotBy {
    /// By GET; updates are kept meanwhile. `weight` counts against the venue's limit; a side with
    /// `levels_max` levels may go on behind its end.
    Url { url: String, weight: u32, levels_max: usize },
    /// In the stream: the first one by itself, a new one after these texts.
    Stream { texts: Vec<String>, levels_max: usize },
}

/// How a client asks whether the line lives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeepAlive {
    /// By a ping frame of the WebSocket.
    Frame,
    /// By a text, which the venue wants at least this often even on a busy line.
    Text { text: &'static str, every_ns: u64 },
}

/// What a venue allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    pub symbols_per_connection: usize,
    /// How old a connection may become: a little less than the venue's own bound.
    pub connection_age_ns: u64,
    /// Weight of requests that may be spent in `weight_window_ns`, over all connections.
    pub weight: u32,
    pub weight_window_ns: u64,
    /// Messages a client may send in a second.
    pub texts_per_second: u32,
    /// Subscriptions of a connection in `subscriptions_window_ns`, and how many a symbol begins with;
    /// 0 where the URL subscribes.
    pub subscriptions: u32,
    pub subscriptions_window_ns: u64,
    pub subscriptions_per_symbol: u32,
}

/// Where a book stands in the venue's count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Last {
    /// Id of the last update that is in the book.
    pub update: u64,
    /// It is a snapshot's: the next update may reach back behind it.
    pub is_snapshot: bool,
}

/// What an update is to a book.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// It comes next.
    Next,
    /// All of it is in the book already.
    Old,
    /// Something before it is missing; `expected` is what was to come.
    Gap { expected: u64, found: u64 },
    /// The venue's count began anew.
    Restart { found: u64 },
}
