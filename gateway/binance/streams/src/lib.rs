//! The market-data publisher of Binance's streams: subscriptions, and the messages of spot and futures over WebSocket
//! and Server-Sent Events. It knows nothing of orders or requests.
//!
//! [`Streams`] is plain data that the view thread updates. It follows the event log in log time, so every node
//! sends the same bytes; it reads no clock and never blocks. A stream without subscribers costs nothing:
//! nothing is encoded and no change is kept.

mod ccxt_symbols;
mod connected;
mod control;
mod dialect;
mod elapsed;
mod event_queue;
pub mod events;
mod history;
mod market_stream;
mod message_buffer;
mod missed;
pub mod name;
mod notifications;
mod order_feed;
mod order_stream;
mod other_nodes;
pub mod payload;
mod position;
mod registry;
mod relay;
mod request_log;
mod route;
mod sbe_payload;
mod sbe_stream;
mod server;
mod silence;
pub mod socket;
mod source;
mod stop;
mod subscribers;
mod symbol_stream;
#[cfg(test)]
mod tests;
mod venue_feed;
mod venue_stream;
pub mod venues;

pub use control::{Control, Rejection, Request, parse_control};
pub use dialect::{BookHistory, Dialect, ExtraStreams, Publish, SPOT as SPOT_DIALECT};
pub use elapsed::Elapsed;
pub use history::{EventId, REPLAY_BYTES_MAX};
pub use message_buffer::StreamPayload;
pub use name::{MalformedName, Name, Stream};
pub use registry::{Streams, TooManyStreams};
pub use relay::Relay;
pub use route::{
    EventFilters, ListenKeyAction, ListenKeyRequest, Route, Subscriber, UserStreams,
    generate_listen_key,
};
pub use server::StreamServer;
pub use socket::Start;
pub use subscribers::{ConnectionId, combined_parts};
