//! The HTTP and WebSocket routes of futures.

use std::sync::Arc;

use axum::Router;
use axum::routing::any;
use binance_api::Api;
use binance_api::routes::socket_api_route;
use methods::Method;

/// The only route of futures below the paths of spot.
const TRANSFER_PATH: &str = Method::Transfer.futures_route().expect("a REST route").path;
const SOCKET_API_PATH: &str = "/ws-fapi/v1";

/// Returns the WebSocket and stream routes.
pub fn routes() -> Router<Arc<Api>> {
    Router::new().route(SOCKET_API_PATH, any(socket_api_route)).merge(crate::streams::routes())
}

pub fn is_rest_path(path: &str) -> bool {
    path.starts_with("/fapi/") || path.starts_with("/futures/data/") || path == TRANSFER_PATH
}

/// Whether the futures API serves this path. All others belong to spot.
pub fn has_path(path: &str) -> bool {
    is_rest_path(path) || path == SOCKET_API_PATH
}
