//! What a gateway serves beside trading and market data: the admin API, the web UI, readiness, the metrics and the API
//! descriptions. No order passes through this crate, so a release build optimizes it for size.

mod admin;
mod background;
pub mod description;
pub mod generated_markets;
mod metrics;
pub mod readiness;
mod routes;
mod test_report;
mod web_ui;

pub use background::background_interval;
pub use routes::{admin_without_gateway, routes, spawn_tasks};
pub use test_report::language::Language;
