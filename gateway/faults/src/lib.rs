//! Fault injection: rules that change what a client receives (docs/reference/faults.md). The engine and its logs
//! are never changed, so they show what really happened.
//!
//! ```text
//! client ⇄ http / socket / sse / fix_socket ⇄ the APIs
//!               │
//!               ├─ request, connection ─→ rule_set: which rules hit, and what they do
//!               └─ hits, lane: what happened, and what the client received
//! ```

mod admin;
mod binary;
mod connection;
mod draw;
mod event;
mod faults;
mod fix_socket;
mod hits;
mod http;
mod injected;
mod lane;
mod latency;
mod request;
mod rewrite;
mod rule;
mod rule_set;
mod socket;
mod sse;
mod state;

pub use admin::handle_admin;
pub use faults::{Faults, LaneListeners, ServeLane, Settings};
pub use fix_socket::{FixInterceptor, FixRequestLog, TranslateOrder};
pub use http::{Disconnect, handle_http, is_intercepted};
pub use lane::FixPort;
pub use latency::{OrderLatency, parse_latency};
pub use rule::check::{VenueNames, check_name};
pub use rule::{Definition, Rule};
