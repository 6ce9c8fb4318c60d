//! The routes `/public`, `/market` and `/private`.

use std::sync::Arc;

use axum::Router;
use axum::extract::{ConnectInfo, State};
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use gateway_binance::Api;
use gateway_binance::routes::open_streams;
use gateway_binance::streams::{Route, Start};
use gateway_core::wire::listener::Peer;
use gateway_core::wire::websocket::UpgradeRequest;

use super::address::{Address, Category};

pub fn routes() -> Router<Arc<Api>> {
    let mut router = Router::new();
    for category in ["public", "market", "private"] {
        // Some clients append a connection number to `/stream`. It is ignored.
        for form in ["ws", "ws/", "ws/{*names}", "stream", "stream/{*number}"] {
            router = router.route(&format!("/{category}/{form}"), any(streams_route));
        }
    }
    router
}

async fn streams_route(
    State(api): State<Arc<Api>>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    upgrade: UpgradeRequest,
    uri: Uri,
) -> Response {
    let Some(Address { category, is_combined, names, events }) = Address::parse(&uri) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let route = Route {
        stream_of: category.stream_of(),
        user_data: (category == Category::Private).then_some(events),
        // Binance allows 10 for futures, and 5 for spot.
        messages_per_second: api.gateway.options.stream_messages_per_second.saturating_mul(2),
    };
    open_streams(api, peer, upgrade, Start { is_combined, names, ..Start::default() }, route)
}
