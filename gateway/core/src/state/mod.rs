//! The state of a gateway, shared by all client APIs.
//!
//! ```text
//! requests ─→ OrderCore ─→ ring … event log ─┬─→ OrderCore: responses, user data
//!                 └── queries ───────────────┴─→ ViewCore: history, books, market data
//! ```
//! Each order thread has an [`OrderCore`], and the view thread has the [`ViewCore`]. Both pass events to their
//! [`ClientApi`]s, which encode them for clients. Rate limits and bans are in the [`SharedState`].

pub mod access;
mod apis;
pub mod checkpoints;
mod cluster_cancels;
pub mod console;
pub mod controls;
pub mod counts;
pub mod disconnect;
mod failure;
pub mod fix_senders;
mod futures_checkpoint;
pub mod history_storage;
pub mod host;
mod job_queue;
mod late_orders;
pub mod lending;
pub mod limits;
pub mod link;
pub mod lists;
mod loans_checkpoint;
pub mod long_queries;
mod order_core;
mod order_state;
pub mod own_accounts;
pub mod pending;
mod price_readers;
pub mod publishers;
mod reads;
pub mod rejections;
pub mod request_ids;
pub mod response_cache;
pub mod rounds;
mod shared;
pub mod signature;
pub mod stale;
mod staleness;
mod sweep;
#[cfg(test)]
mod tests;
pub mod venues;
mod view_core;
pub mod views;

pub use apis::{Apis, ClientApi, StopNotice, publish_event};
pub use failure::Failure;
pub use host::{ExplainError, Host, NodeFaults, NodeState};
pub use job_queue::{Job, VIEW_LAG_MAX};
pub use link::{
    EventLink, EventLogError, FeedLink, FeedPollResult, HistoryError, HistoryLink, HistoryStore,
    Link, RingFull, WakeSignal,
};
pub use order_core::{OrderCore, placed_orders};
pub use order_state::OrderState;
pub use pending::{CommandSender, ExecutedCommand, PendingRequest};
pub use shared::SharedState;
pub use staleness::Staleness;
pub use view_core::{ORDER_BOOKS_UNUSED_MAX, ViewCore, ViewQueue};
pub use views::Views;
