//! Binance's API for USD-M perpetual futures: `/fapi`, `/ws-fapi/v1`, the streams, and transfers between the spot
//! and the futures wallet. Parsing, authentication and the transports are those of `binance-api`.
//!
//! The API shows a contract and its wallet by the names of their definition (`BTCUSDT`, `USDT`), not by the names
//! under which they are stored.

mod account;
mod actions;
mod commands;
mod endpoints;
mod exchange_info;
mod fields;
mod market;
mod names;
mod order_json;
mod order_params;
mod orders;
mod read;
mod rejection;
mod results;
mod routes;
mod statistics;
pub mod streams;

use std::sync::Arc;

use binance_api::Api;
use binance_streams::StreamServer;
use gateway_core::Gateway;

pub use actions::too_many_futures_orders;
pub use endpoints::FUTURES;
pub use rejection::of_any_command;
pub use routes::{has_path, is_rest_path, routes};

/// Adds the futures API to a gateway.
pub fn register(gateway: &Arc<Gateway>) -> Arc<Api> {
    let users = streams::FuturesUserStreams::default();
    let streams = StreamServer::register(gateway, &streams::DIALECT, users);
    Api::register(&FUTURES, streams, Vec::new(), None)
}
