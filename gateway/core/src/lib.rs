//! The core of the gateway: everything that no single API owns.
//!
//! ```text
//! an API ─→ state ─┬─→ link (ring)
//!                  └── views ←── event log
//! ```
//! [`state`] knows commands, events and its views, but never the engine: every decision of a trading rule
//! arrives as an event. [`wire`] is the socket handling that all APIs share. [`latency`] measures how long
//! requests take.

pub mod calendar;
pub mod error;
pub mod exchange_info;
pub mod facts;
pub mod gateway;
pub mod json;
pub mod latency;
pub mod mirror;
pub mod numbered;
pub mod options;
pub mod price_source;
pub mod request_log;
pub mod secret_filter;
pub mod sizes;
pub mod state;
mod stop;
pub mod testing;
pub mod wire;

pub use gateway::Gateway;
pub use options::{Options, Role};
pub use state::{
    EventLink, EventLogError, ExplainError, FeedLink, FeedPollResult, Host, Link, NodeState,
    RingFull, StopNotice, Views, WakeSignal, host::ReportState,
};
pub use stop::CLUSTER_NOTICE;
pub use wire::fairness::SocketCounter;
