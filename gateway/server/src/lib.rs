//! The gateway's server: Binance Spot's APIs, the admin API, the web UI and the metrics on one port.
//!
//! ```text
//! server ─→ gateway-binance ─┬─→ gateway-core
//!        ─→ admin, web_ui ───┘
//! ```

mod admin;
mod apis;
mod connections;
pub mod description;
mod metrics;
mod readiness;
pub mod server;
mod sse;
pub mod standby;
mod tasks;
mod web_ui;

pub use apis::Apis;
