//! The HTTP and WebSocket routes of futures.

use std::sync::Arc;

use axum::Router;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use axum::routing::any;
use gateway_binance::request::SPOT;
use gateway_binance::rest;
use gateway_binance::routes::open_socket_api;
use gateway_binance::table::EndpointTable;
use gateway_core::Gateway;
use gateway_core::wire::listener::Peer;
use gateway_core::wire::websocket::UpgradeRequest;

use crate::endpoints::{FUTURES, TRANSFER_PATH};

const SOCKET_API_PATH: &str = "/ws-fapi/v1";

pub fn routes() -> Router<Arc<Gateway>> {
    Router::new()
        .route("/fapi/{*path}", any(rest_route))
        .route(TRANSFER_PATH, any(rest_route))
        .route(SOCKET_API_PATH, any(socket_api_route))
        .merge(crate::streams::routes())
}

/// Returns the endpoints that serve a path: those of futures, or else those of spot.
pub fn table_of(path: &str) -> &'static EndpointTable {
    match path.starts_with("/fapi/") || [TRANSFER_PATH, SOCKET_API_PATH].contains(&path) {
        true => &FUTURES,
        false => &SPOT,
    }
}

async fn rest_route(
    State(gateway): State<Arc<Gateway>>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    request: Request,
) -> Response {
    rest::handle_with(&FUTURES, gateway, &peer, request).await
}

async fn socket_api_route(
    State(gateway): State<Arc<Gateway>>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    headers: HeaderMap,
    upgrade: UpgradeRequest,
    uri: Uri,
) -> Response {
    open_socket_api(&FUTURES, gateway, peer, &headers, upgrade, &uri)
}
