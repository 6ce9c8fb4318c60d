//! Mirrors other markets into the exchange (docs/concepts/fills.md). Market updates from a feed or a recording become
//! commands, and the resulting events are used to measure fidelity. The engine decides how an update affects
//! local orders.
//!
//! ```text
//! feed ──────→ LiveMirrors ─┐
//!                           ├─→ Mirrors ─ SourceBook ─ commands ─→ node
//! recording ─→ Player ──────┘      └───── Gauge ←───── events ─────┘
//!                 ↑                         │
//!                 └─ requests ─ MirrorStatus      the gateway's access to both
//! ```
#![deny(clippy::float_arithmetic)]

mod contract;
mod contract_past;
mod exchange;
mod gauge;
mod joint_steps;
mod live;
mod local_orders;
mod margins;
mod mirrors;
mod past;
mod player;
mod points;
mod position;
mod recorded_feed;
mod recorded_source;
mod rounds;
mod source;
mod status;
mod venue_rules;

pub use gauge::ENDED;
pub use live::LiveMirrors;
pub use mirrors::{Mirrors, NO_DATA};
pub use past::RecordedPast;
pub use player::Player;
pub use position::PositionTracker;
pub use recorded_feed::RecordedFeed;
pub use recorded_source::{RecordedSource, has_recorded_book};
pub use rounds::{Rounds, Schedule, UpdateStream};
pub use source::SourceBook;
pub use status::{ClockFollower, MirrorStatus};
pub use venue_rules::VenueRules;
