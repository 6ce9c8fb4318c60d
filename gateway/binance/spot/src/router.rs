//! The HTTP and WebSocket routes of spot.

use std::sync::Arc;

use axum::Router;
use axum::routing::any;

use binance_api::Api;
use binance_api::routes::{rest_route, socket_api_route, streams_route};

pub fn is_rest_path(path: &str) -> bool {
    ["/api/", "/sapi/", "/feed/"].iter().any(|prefix| path.starts_with(prefix))
}

/// Returns the WebSocket and stream routes. The REST API gets the paths that no route has, and explains the error.
pub fn routes() -> Router<Arc<Api>> {
    Router::new()
        .route("/ws-api/v3", any(socket_api_route))
        .route("/ws", any(streams_route))
        .route("/ws/{*names}", any(streams_route))
        .route("/stream", any(streams_route))
        // Some clients append a connection number to the path. It is ignored.
        .route("/stream/{*number}", any(streams_route))
        .route("/sbe/ws", any(streams_route))
        .route("/sbe/ws/{*names}", any(streams_route))
        .route("/sbe/stream", any(streams_route))
        .route("/sbe/stream/{*number}", any(streams_route))
        .fallback(rest_route)
}
