//! Binance's Spot API: its endpoints, responses and user data, with Binance's names and error codes. Our extensions
//! follow the same conventions.
//!
//! ```text
//! endpoints → trading → command → core … events → order_handler → responses
//!                                          └────→ users → send queue
//! ```

mod audit_trail;
#[cfg(test)]
mod document;
mod endpoints;
mod executions;
mod expect;
mod feeds;
mod funds_advice;
mod ids;
mod listen_keys;
mod market;
pub mod order_fields;
mod order_handler;
pub mod reports;
mod responses;
mod router;
mod sbe_orders;
mod sent_command;
pub mod session_request;
mod stock_account;
#[cfg(test)]
mod testing;
mod trading;
mod users;
mod usual_orders;

use std::sync::Arc;

use binance_api::Api;
use binance_api::subscriptions::UserSubscriptions;
use binance_streams::{SPOT_DIALECT, StreamServer};
use gateway_core::Gateway;
use parking_lot::Mutex;

pub use endpoints::SPOT;
pub use executions::ResponseKind;
pub use expect::{CommandResult, Expect};
use listen_keys::ListenKeyStreams;
pub use order_handler::OrderHandler;
pub use router::{is_rest_path, routes};
pub use stock_account::write_stock_accounts;
pub use trading::readers;
use users::socket_subscriptions::SocketSubscriptions;

/// Adds the spot API to a gateway.
pub fn register(gateway: &Arc<Gateway>) -> Arc<Api> {
    let streams = StreamServer::register(gateway, &SPOT_DIALECT, ListenKeyStreams::default());
    let mut subscriptions: Vec<Arc<Mutex<dyn UserSubscriptions>>> = Vec::new();
    for thread in &gateway.order_threads {
        let mut core = thread.lock();
        let of_thread = core.register(SocketSubscriptions::default());
        core.latency_publishers.add(of_thread.clone());
        subscriptions.push(of_thread);
    }
    Api::register(&SPOT, streams, subscriptions, Some(usual_orders::send))
}
