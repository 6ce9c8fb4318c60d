//! Client programs of the venue: the demo bots, the load generator, the round-trip probe, the stream
//! subscribers, a FIX client, and a terminal dashboard.
//!
//! They use only the venue's APIs and streams, and from this workspace only `client`, `tls`, the codecs,
//! and the fixed-point numbers and enums of `protocol`. Nothing here prints: results are returned or
//! passed to a callback.

pub mod audited;
pub mod bots;
mod connection;
#[cfg(test)]
mod fake;
pub mod fanout;
pub mod fix_client;
mod latency;
pub mod load;
pub mod probe;
mod scan;
mod session;
pub mod top;
mod usage;

pub use latency::{Latencies, Percentiles, PercentilesHeading};
pub use sdk::Credentials;
pub use session::SessionError;
pub use tls::client::trust;
pub use usage::CpuTime;
