//! Programs that use the venue from outside: the bots of the demo, the load generator, the probe
//! of round trips, the stream subscribers, and a view for terminals.
//!
//! They know the APIs and streams and nothing else of the venue; of this
//! workspace only the exact numbers and words of `protocol`. Nothing here prints: what is worth
//! telling is returned, or goes through a callback.

pub mod bots;
pub mod careful;
mod connection;
mod credentials;
#[cfg(test)]
mod fake;
pub mod fanout;
mod handshake;
pub mod http;
mod latency;
pub mod load;
pub mod probe;
mod scan;
mod session;
pub mod top;
mod usage;
mod wire;

pub use credentials::Credentials;
pub use handshake::{Endpoint, HandshakeError};
pub use latency::{Latencies, Percentiles, PercentilesHeading};
pub use session::SessionError;
pub use usage::{CpuTime, memory_bytes};
pub use wire::WireError;
