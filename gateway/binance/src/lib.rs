//! The Binance Spot API on top of the gateway core, with Binance's names and error codes: REST, the WebSocket
//! API, market streams and user data. Our extensions follow the same conventions: server-sent events, and
//! books of other venues.
//!
//! ```text
//! rest / socket_api → request → endpoint → command → core … events → waiting → responses
//!                                                             └────→ streams, users → outbox
//! ```

mod actions;
mod api;
mod api_response;
mod audit_trail;
mod binary;
mod clock;
mod console;
mod credentials;
#[cfg(test)]
mod document;
pub mod endpoint;
mod executions;
mod expect;
pub mod feeds;
pub mod history_query;
mod ids;
mod listen_keys;
mod market;
mod query;
mod sessions;

pub mod params;
pub mod payload;
mod rate_limit_key;
pub mod rejection;
mod reply;
pub mod reports;
pub mod request;
mod responses;
pub mod rest;
pub mod routes;
mod rows;
mod sent_command;
pub mod session_request;
mod shutdown;
pub mod socket_api;

pub mod streams;
pub mod table;
#[cfg(test)]
mod testing;
mod trading;
mod users;
mod waiting;
pub mod window;

pub use actions::too_many_futures_orders;
pub use api::Api;
pub use binary::Sbe;
pub use credentials::session_key;
pub use executions::ResponseKind;
pub use expect::Expect;
pub use listen_keys::generate_listen_key;
pub use market::parts as market_parts;
pub use rate_limit_key::over_the_limit;
pub use reply::{ApiResponse, socket_response};
pub use trading::readers;

/// Adds the spot API to a gateway.
pub fn register(gateway: &std::sync::Arc<gateway_core::Gateway>) -> std::sync::Arc<Api> {
    let users = listen_keys::ListenKeyStreams::default();
    let streams = streams::StreamServer::register(gateway, &streams::SPOT_DIALECT, users);
    Api::register(&request::SPOT, streams)
}
