//! The Binance Spot API on top of the gateway core, with Binance's names and error codes: REST, the WebSocket
//! API, market streams and user data. Our extensions follow the same conventions: server-sent events, and
//! books of other venues.
//!
//! ```text
//! rest / socket_api → request → endpoint → command → core … events → waiting → responses
//!                                                             └────→ streams, users → outbox
//! ```

mod api;
mod api_response;
mod audit_trail;
mod binary;
mod clock;
pub mod console;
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
pub mod reply;
pub mod reports;
pub mod request;
mod responses;
pub mod rest;
pub mod routes;
mod rows;
mod sent_command;
pub mod session_request;
pub mod socket_api;
mod socket_subscriptions;
pub mod subscriptions;

mod endpoints;
pub mod market_data;
pub mod not_found;
mod order_handler;
mod other_apis;
mod router;
pub mod streams;
pub mod table;
#[cfg(test)]
mod testing;
mod trading;
mod users;
pub mod window;

pub use api::Api;
pub use binary::Sbe;
pub use credentials::session_key;
pub use endpoints::SPOT;
pub use executions::ResponseKind;
pub use expect::{CommandResult, Expect};
pub use order_handler::OrderHandler;
pub use rate_limit_key::over_the_limit;
pub use reply::{ApiResponse, socket_response};
pub use router::routes;
pub use trading::readers;

/// Adds the spot API to a gateway.
pub fn register(gateway: &std::sync::Arc<gateway_core::Gateway>) -> std::sync::Arc<Api> {
    let users = listen_keys::ListenKeyStreams::default();
    let streams = streams::StreamServer::register(gateway, &streams::SPOT_DIALECT, users);
    let mut subscriptions: Vec<
        std::sync::Arc<parking_lot::Mutex<dyn subscriptions::UserSubscriptions>>,
    > = Vec::new();
    for thread in &gateway.order_threads {
        let mut core = thread.lock();
        let of_thread = core.register(socket_subscriptions::SocketSubscriptions::default());
        core.latency_publishers.add(of_thread.clone());
        subscriptions.push(of_thread);
    }
    Api::register(&SPOT, streams, subscriptions)
}
