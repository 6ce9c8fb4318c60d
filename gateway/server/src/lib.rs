//! The edge: Binance Spot's REST API, WebSocket API and streams over one port, and the admin API.
//!
//! ```text
//! server ─→ binance ─┐              ┌─→ link (ring)
//!        ─→ admin ───┴─→ desk ──────┤
//!                                   └── views ←── event log
//! ```
//! The [`desk`] knows commands, events and its views, never the engine: what a rule decides comes as an
//! event. [`binance`] and [`admin`] say it to clients, each in its own words. `wire` is what both need of
//! sockets. [`latency`] measures how long all of it takes.

pub mod admin;
pub mod binance;
pub mod calendar;
pub mod description;
pub mod desk;
#[cfg(test)]
mod document;
pub mod error;
pub mod exchange_info;
pub mod gateway;
pub mod json;
pub mod latency;
mod metrics;
mod mirror;
pub mod options;
pub mod page;
mod readiness;
mod scan;
pub mod server;
#[cfg(test)]
mod testing;
pub mod wire;

pub use binance::{Binance, Gateway};
pub use desk::{
    Alarm, Broken, FeedLink, FeedPolled, Full, Host, Link, NodeState, Polled, Untold, Views,
    link::ReportState,
};
pub use options::{Options, Role};
pub use wire::conduct::Visits;
