//! The gateway's server: its threads, and all of its HTTP routes on one port.
//!
//! ```text
//! server ─┬─→ binance-spot, binance-futures ─→ binance-api ─→ binance-streams ─→ gateway-core
//!         └─→ gateway-fix, gateway-faults, gateway-admin
//! ```

mod apis;
mod connections;
mod event_source;
pub mod fallback;
mod polling_loop;
mod routes;
pub mod server;
mod sse;
mod tasks;
mod view_batches;

pub use apis::Apis;
