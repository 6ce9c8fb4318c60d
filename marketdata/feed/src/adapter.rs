//! The interface of the feed's I/O-free core: its inputs, its outputs and the venue trait.
//!
//! A [`Session`](crate::session::Session) is one WebSocket connection with its symbols. It is a pure
//! state machine: its driver owns the sockets, clocks and random numbers. Each [`Input`] comes with its
//! receive time (nanoseconds since 1970, UTC), and the resulting output goes into a [`Sink`].
//! A [`Venue`] implements one exchange's protocol: its messages, update ids and sequencing rules. To add a
//! venue, add one file that implements the trait.

use crate::book::Scales;
use crate::decimal::Decimal;
use crate::source::Source;
use protocol::Side;
use protocol::feed::FeedEvent;

pub use crate::message::{
    Depth, Item, ParseError, ParsedLevel, ParsedMark, ParsedMessage, ParsedQuote, ParsedTrade,
    Symbol,
};
pub use crate::venue::{
    BINANCE_US, Continuity, GENERATED_A, GENERATED_B, KeepAlive, LastUpdate, Limits,
    MetadataRequests, SnapshotMethod, Venue, api_of,
};

/// An I/O or timer event that the driver passes to a session.
#[derive(Debug, Clone, Copy)]
pub enum Input<'a> {
    /// The WebSocket is open.
    Opened,
    /// The WebSocket has closed, or could not be opened. The session responds with [`Action::Connect`]. The
    /// driver chooses the delay, because backoff with jitter needs random numbers.
    Closed { reason: &'a str },
    /// Like [`Input::Closed`], but the venue has rejected our country or network.
    Blocked { reason: &'a str },
    /// The WebSocket of [`Action::Renew`] has replaced the old one. It may repeat the old one's last
    /// messages.
    Renewed,
    /// One complete text message.
    Text(&'a [u8]),
    /// A message from the secondary connection ([`Venue::secondary_url`]). It does not show that the main
    /// connection is alive.
    Secondary(&'a [u8]),
    /// A ping or pong frame from the venue, so the connection is alive. The driver replies to pings itself.
    Ping,
    /// The response to the [`Action::Request`] with this id. `retry_after_s` is the `Retry-After` header.
    Response { id: u64, status: u16, retry_after_s: Option<u64>, body: &'a [u8] },
    /// The request got no response, for example because the connection was refused or timed out.
    Failed { id: u64, reason: &'a str },
    /// The venue's clock, as the response to a request that was sent at `sent_ns`.
    VenueTime { sent_ns: u64, venue_ns: u64 },
    /// Requests are waiting for the venue's rate limit.
    RateLimited,
    /// A timer tick. It must come no later than [`Session::wake_ns`](crate::session::Session::wake_ns).
    Tick,
}

/// An I/O operation that a session needs its driver to perform.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Open a WebSocket to this URL. Results in [`Input::Opened`] or [`Input::Closed`].
    Connect { url: String },
    /// Close the WebSocket because it is silent. Results in [`Input::Closed`].
    Disconnect { reason: String },
    /// Open a second WebSocket to this URL, send these texts on it, and then replace the current one with
    /// it. Results in [`Input::Renewed`], or in [`Input::Closed`] if the current one closes first.
    Renew { url: String, texts: Vec<String> },
    /// Send a text message. It is silently dropped if there is no connection.
    Send { text: String },
    /// Send a ping frame; the pong that comes back is [`Input::Ping`].
    Ping,
    /// GET this URL. Results in [`Input::Response`] or [`Input::Failed`] with the same id. `weight` counts
    /// against the venue's rate limit, which the driver enforces across all sessions.
    Request { id: u64, url: String, weight: u32 },
    /// Like [`Action::Request`], but only to compare a book with the venue's. The response is neither
    /// loaded as a book nor recorded.
    CheckBook { id: u64, url: String, weight: u32 },
    /// Cancel a request. A response that still arrives does no harm.
    CancelRequest { id: u64 },
}

/// Receives a session's output, in order.
pub trait Sink {
    /// A record of the feed log, which is what subscribers see. A book may be shown only at
    /// [`FeedEvent::FeedBookCommitted`].
    fn change(&mut self, change: FeedEvent);

    fn action(&mut self, action: Action);

    /// A diagnostic for the operator: a gap with its ids, a rejection by the venue, an unparsable message.
    fn note(&mut self, _source: Option<u32>, _note: Note<'_>) {}

    /// Called before the changes that it causes.
    fn cause(&mut self, _source: u32, _cause: Cause) {}

    /// `depth` has been applied to a book; called before its [`FeedEvent::FeedBookCommitted`]. For sinks
    /// that need the book itself and the parsed message.
    fn applied(&mut self, _source: &Source, _depth: &Depth, _parsed: &ParsedMessage) {}

    /// A trade of the venue.
    fn trade(&mut self, _trade: &Trade) {}

    /// The mark price of a futures contract.
    fn mark(&mut self, _mark: &Mark) {}

    /// A best bid and ask that the venue sent in addition to its depth updates.
    fn quote(&mut self, _quote: &Quote) {}
}

/// A sink that stores all output, for tests and simple drivers.
#[derive(Debug, Default)]
pub struct CollectingSink {
    pub changes: Vec<FeedEvent>,
    pub actions: Vec<Action>,
    /// As text.
    pub notes: Vec<String>,
}

impl Sink for CollectingSink {
    fn change(&mut self, change: FeedEvent) {
        self.changes.push(change);
    }

    fn action(&mut self, action: Action) {
        self.actions.push(action);
    }

    fn note(&mut self, _source: Option<u32>, note: Note<'_>) {
        self.notes.push(note.to_string());
    }
}

/// The cause of a source's change of state or reset, where a listener needs more than the feed log's reason text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cause {
    /// This update needs more decimal places, so the whole book is published again. That is no snapshot.
    WiderScales { update: u64 },
    /// A number has more decimal places than a book can have, so the source is down.
    TooManyDecimals,
    /// The venue's checksum differs, or an update has crossed the book.
    WrongBook { evidence: String },
    /// The venue has accepted the subscription, and has sent no snapshot in time.
    NoSnapshot,
    /// The book was idle, so it is subscribed to again. Its next snapshot does not show that the stream works.
    Resubscribed,
}

/// A diagnostic about one source, or about the whole connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Note<'a> {
    /// The update ids show that messages are missing: `found` arrived instead of `expected`.
    #[error("gap: expected {expected}, found {found}")]
    Gap { expected: u64, found: u64 },
    /// The checksum shows that messages are missing.
    #[error("gap: checksum sent {sent}, computed {computed}")]
    Checksum { sent: i32, computed: i32 },
    /// An update arrived before the snapshot that should precede it.
    #[error("gap: no snapshot before {found}")]
    NoSnapshot { found: u64 },
    /// The venue restarted its sequence numbers.
    #[error("the venue restarted its sequence at {found}")]
    Restarted { found: u64 },
    /// There is a gap between a snapshot and the buffered updates, the earliest of which is `first`.
    #[error("snapshot {snapshot} does not reach the first kept update {first}")]
    SnapshotTooOld { snapshot: u64, first: u64 },
    /// An update that was already applied: a duplicate, or out of order.
    #[error("repeated update {update}")]
    Repeated { update: u64 },
    /// The bid is at or above the ask after a complete update.
    #[error("crossed book: bid {bid}, ask {ask}")]
    Crossed { bid: Decimal, ask: Decimal },
    /// A message that cannot be parsed.
    #[error("unreadable: {reason}")]
    Unreadable { reason: &'a str },
    /// The venue rejected a request or a subscription.
    #[error("refused: {reason}")]
    Rejected { reason: &'a str },
    /// No update has arrived for `seconds`; `found` is the result of the idle check.
    #[error("silent for {seconds} s, and {found}")]
    Silent { seconds: u64, found: &'a str },
    /// A book has come whose symbol was not subscribed to.
    #[error(
        "the venue sends the book of {symbol:?} unasked: if that is a new name, follow it instead of the old one"
    )]
    Renamed { symbol: &'a str },
    /// A new connection is about to replace this one.
    #[error("a new connection is opened: {reason}")]
    Renewing { reason: &'a str },
}

/// A trade. `scales` are those of its source, or wider ones if its numbers need them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Trade {
    pub source: u32,
    pub scales: Scales,
    /// 0 where the venue sends none.
    pub id: u64,
    /// Whether it is an aggregate of trades that another stream sends singly. Aggregates have their own ids.
    pub is_aggregate: bool,
    pub price: u64,
    pub quantity: u128,
    pub taker: Side,
    pub event_ns: u64,
    pub receive_ns: u64,
}

/// A mark price in the venue's own units.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mark {
    pub source: u32,
    pub prices: ParsedMark,
    pub receive_ns: u64,
}

/// Best bid and ask as the venue sent them, in `scales`: those of their source, or wider ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Quote {
    pub source: u32,
    pub scales: Scales,
    /// 0 where the venue sends none.
    pub update: u64,
    /// Price and quantity.
    pub bid: (u64, u128),
    pub ask: (u64, u128),
    pub receive_ns: u64,
}
