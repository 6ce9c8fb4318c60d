//! Market data streams: subscriptions, and the publishing of messages.
//!
//! [`Streams`] is plain data behind the core's lock. It follows the event log in stored time, so every node
//! sends the same bytes; it reads no clock and never blocks. A stream without subscribers costs nothing:
//! nothing is encoded and no change is kept.

mod connected;
mod control;
mod elapsed;
mod event_queue;
pub mod events;
mod history;
mod market_stream;
mod message_buffer;
mod missed;
pub(crate) mod name;
mod order_feed;
mod order_stream;
mod payload;
mod registry;
mod relay;
mod sbe_payload;
mod sbe_stream;
pub mod socket;
mod subscribers;
mod symbol_stream;
#[cfg(test)]
mod tests;
mod venue_stream;

pub use control::{Control, Rejection, Request, parse_control};
pub use history::{EventId, REPLAY_BYTES_MAX};
pub use message_buffer::StreamPayload;
pub use name::{MalformedName, Name, Stream};
pub use registry::{Streams, TooManyStreams};
pub use relay::Relay;
pub use socket::Start;
pub use subscribers::{ConnectionId, Encoding};

pub(crate) use subscribers::combined_parts;
