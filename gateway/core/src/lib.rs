//! The core of the gateway: everything that no single API owns.
//!
//! ```text
//! an API ─→ desk ─┬─→ link (ring)
//!                 └── views ←── event log
//! ```
//! The [`desk`] knows commands, events and its views, never the engine: what a rule decides comes as an
//! event. [`wire`] is what every API needs of sockets. [`latency`] measures how long all of it takes.

pub mod calendar;
pub mod desk;
pub mod error;
pub mod exchange_info;
pub mod facts;
pub mod gateway;
pub mod json;
pub mod latency;
pub mod mirror;
pub mod options;
pub mod scan;
pub mod testing;
pub mod wire;

pub use desk::{
    Alarm, Broken, FeedLink, FeedPolled, Full, Host, Link, NodeState, Polled, Untold, Views,
    host::ReportState,
};
pub use gateway::Gateway;
pub use options::{Options, Role};
pub use wire::conduct::Visits;
