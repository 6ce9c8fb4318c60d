//! The HTTP and WebSocket routes of futures.

use std::sync::Arc;

use axum::Router;
use axum::routing::any;
use gateway_binance::Api;
use gateway_binance::request::SPOT;
use gateway_binance::routes::{rest_route, socket_api_route};
use gateway_binance::table::EndpointTable;

use crate::endpoints::{FUTURES, TRANSFER_PATH};

const SOCKET_API_PATH: &str = "/ws-fapi/v1";

pub fn routes() -> Router<Arc<Api>> {
    Router::new()
        .route("/fapi/{*path}", any(rest_route))
        .route("/futures/data/{*path}", any(rest_route))
        .route(TRANSFER_PATH, any(rest_route))
        .route(SOCKET_API_PATH, any(socket_api_route))
        .merge(crate::streams::routes())
}

/// Returns the endpoints that serve a path: those of futures, or else those of spot.
pub fn table_of(path: &str) -> &'static EndpointTable {
    match path.starts_with("/fapi/")
        || path.starts_with("/futures/data/")
        || [TRANSFER_PATH, SOCKET_API_PATH].contains(&path)
    {
        true => &FUTURES,
        false => &SPOT,
    }
}
