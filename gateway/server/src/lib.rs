//! The gateway's server: Binance Spot's APIs, the admin API, the web UI and the metrics on one port.
//!
//! ```text
//! server ─┬─→ binance-spot, binance-futures ─→ binance-api ─→ binance-streams ─→ gateway-core
//!         └─→ gateway-fix, gateway-faults
//! ```

mod admin;
mod apis;
mod connections;
pub mod description;
mod event_source;
pub mod fallback;
pub mod generated_markets;
mod metrics;
mod polling_loop;
mod readiness;
pub mod server;
mod sse;
mod tasks;
mod test_report;
mod view_batches;
mod web_ui;

pub use apis::Apis;
pub use test_report::language::Language;
