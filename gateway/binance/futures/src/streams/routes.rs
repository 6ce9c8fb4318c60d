//! The routes `/public`, `/market` and `/private`.

use std::sync::Arc;

use axum::Router;
use axum::extract::{ConnectInfo, Request, State};
use axum::handler::Handler;
use axum::http::header::HOST;
use axum::http::{StatusCode, Uri};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use binance_api::Api;
use binance_api::routes::{is_web_ui_socket, open_streams};
use binance_streams::{Route, Start};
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

/// At the host names of futures, `/ws` and `/stream` are those of `/public` and not spot's.
pub async fn by_host(State(api): State<Arc<Api>>, mut request: Request, next: Next) -> Response {
    let (uri, host) = (request.uri(), request.headers().get(HOST).and_then(|it| it.to_str().ok()));
    let is_old_path = matches!(uri.path().split('/').nth(1), Some("ws" | "stream"))
        && uri.path() != "/stream/sse";
    let is_of_futures =
        |host: &str| host.contains("fstream.") || host.contains(".binancefuture.com");
    if is_old_path
        && host.is_some_and(is_of_futures)
        && let Ok(public) = format!("/public{uri}").parse()
    {
        *request.uri_mut() = public;
        return streams_route.call(request, api).await;
    }
    next.run(request).await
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
        // Binance waits ten minutes here, and one on spot.
        pong_timeout: api.gateway.options.pong_timeout.saturating_mul(10),
    };
    let start =
        Start { is_combined, names, is_of_web_ui: is_web_ui_socket(&uri), ..Start::default() };
    open_streams(api, peer, upgrade, start, route).into_response()
}
