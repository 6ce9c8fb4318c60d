//! The routes and tasks that the server takes from this crate.
//!
//! None of these functions is `async` or generic, or the server's crate would compile their code, at its own level of
//! optimization.

use std::pin::Pin;
use std::sync::Arc;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::HeaderMap;
use axum::response::Response;
use axum::routing::{any, get};
use axum::{Extension, Router};
use binance_api::Api;
use gateway_core::wire::listener::Peer;
use gateway_core::{Gateway, Host, Options};
use gateway_faults::Faults;
use gateway_fix::metrics::Metrics;
use tokio::runtime::Handle;

use crate::{admin, description, generated_markets, metrics, readiness, web_ui};

pub fn routes(gateway: &Arc<Gateway>, spot: &Arc<Api>, fix_metrics: Option<Metrics>) -> Router {
    let metrics = move |gateway, headers| metrics_route(gateway, headers, fix_metrics);
    Router::new()
        .route("/readyz", get(ready_route))
        .route("/metrics", get(metrics))
        .route("/admin/v1/{*path}", any(admin_route))
        .route("/", any(web_ui_route).with_state(Arc::clone(spot)))
        .route("/page/{*name}", any(web_ui_route).with_state(Arc::clone(spot)))
        .route("/openapi.yaml", get(|headers| description::handle(&description::OPENAPI, headers)))
        .route(
            "/asyncapi.yaml",
            get(|headers| description::handle(&description::ASYNCAPI, headers)),
        )
        .with_state(Arc::clone(gateway))
}

/// Starts the tasks that run on the view thread.
pub fn spawn_tasks(
    gateway: &Arc<Gateway>,
    spot: &Arc<Api>,
    faults: Option<Arc<Faults>>,
    view_thread: &Handle,
) {
    view_thread.spawn(web_ui::state::follow(Arc::clone(spot), faults));
    view_thread.spawn(admin::follow_ranking(Arc::clone(gateway)));
    if gateway.options.plays_generated_markets {
        view_thread.spawn(generated_markets::play(Arc::clone(gateway)));
    }
}

/// Handles a request to the admin API while the gateway does not serve.
pub fn admin_without_gateway<'a>(
    options: &'a Options,
    host: &'a Host,
    peer: &'a Peer,
    request: Request,
) -> Pin<Box<dyn Future<Output = Response> + Send + 'a>> {
    Box::pin(admin::handle(options, host, None, peer, request))
}

type FromPeer = ConnectInfo<Peer>;
type Shared = State<Arc<Gateway>>;

async fn admin_route(
    State(gateway): Shared,
    ConnectInfo(peer): FromPeer,
    request: Request,
) -> Response {
    admin::handle(&gateway.options, &gateway.host, Some(&gateway), &peer, request).await
}

async fn web_ui_route(
    State(spot): State<Arc<Api>>,
    ConnectInfo(peer): FromPeer,
    request: Request,
) -> Response {
    web_ui::handle(&spot, &peer, request).await
}

async fn metrics_route(
    State(gateway): Shared,
    headers: HeaderMap,
    fix: Option<Metrics>,
) -> Response {
    let latency = Arc::clone(&gateway.scheduler.latency);
    let totals = match latency.is_on() {
        true => tokio::task::spawn_blocking(move || latency.totals()).await.ok(),
        false => None,
    };
    metrics::handle(&gateway, fix.as_ref(), totals, &headers)
}

async fn ready_route(
    State(gateway): Shared,
    Extension(faults): Extension<Option<Arc<Faults>>>,
) -> Response {
    readiness::handle(&gateway, faults.as_deref())
}
