//! The FIX API of the gateway: three ports, each of which speaks Binance FIX and standard FIX 4.2 and 4.4.
//!
//! ```text
//! accept → connection → dialect → a Session → command → core … events → outbox → connection
//! ```
//! The port decides the [`Role`], and the TargetCompID of the first message decides the dialect. Only `connection`
//! and `input` do I/O.

pub mod binance;
mod connection;
mod dialect;
mod framing;
mod input;
pub mod market_data;
pub mod metrics;
mod role;
pub mod session;
mod session_log;
mod standard;
mod translation;

pub use connection::accept;
pub use dialect::Fix;
pub use fix_sessions::Store as SessionStore;
pub use role::Role;
