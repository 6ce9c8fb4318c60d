//! The gateway's server on one port: its routes, and its background tasks.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use axum::routing::{any, get};
use axum::{Extension, Router};
use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::latency::LatencySelection;
use gateway_core::options::Role;
use gateway_core::state::EventLogError;
use gateway_core::state::venues::LogState;
use gateway_core::wire::http::error_response;
use gateway_core::wire::listener::LanePorts;
use gateway_core::wire::listener::{Peer, Port};
use gateway_faults::{Faults, LaneListeners, ServeLane};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::connections::{App, HEADERS_BYTES_MAX, accept, healthy, stopped};
use crate::{admin, description, metrics, readiness, web_ui};

/// How often a feed is polled. Its writer may be another process, which cannot wake us.
const FEED_INTERVAL: Duration = Duration::from_millis(20);
/// The same while there is no feed log.
const ABSENT_FEED_INTERVAL: Duration = Duration::from_millis(250);
/// How often pending requests are checked for timeouts.
const SWEEP_INTERVAL: Duration = Duration::from_millis(500);
/// How often latency samples are aggregated.
const AGGREGATE_INTERVAL: Duration = Duration::from_millis(20);
/// Connections have this long to close at shutdown.
const DRAIN: Duration = Duration::from_millis(1_500);
const DRAIN_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Serves until the gateway is stopped, then drains. `faults` is `None` unless fault injection is enabled.
///
/// Errors: reading the event log has failed.
pub async fn serve(
    gateway: Arc<Gateway>,
    faults: Option<Arc<Faults>>,
    listener: TcpListener,
    fix_ports: Vec<(gateway_fix::Role, TcpListener)>,
) -> Result<(), EventLogError> {
    let pump = tokio::spawn(pump(Arc::clone(&gateway)));
    if gateway.core().follows_feed() {
        tokio::spawn(pump_feed(Arc::clone(&gateway)));
    }
    tokio::spawn(web_ui::state::follow(Arc::clone(&gateway), faults.clone()));
    if gateway.scheduler.latency.is_on() {
        tokio::spawn(aggregate_latency(Arc::clone(&gateway)));
    }
    let scheduler = Arc::clone(&gateway.scheduler);
    tokio::spawn(async move {
        if let Some(timer) = &scheduler.hold {
            timer.run().await;
        }
    });
    let routes = routes(Arc::clone(&gateway));
    let port = Port::new(listener, &gateway.options, &gateway.scheduler);
    let (stopping, drain_watch) = (gateway.stopping.clone(), port.drain_watch());
    let head_bytes_max = gateway.options.request_bytes_max + HEADERS_BYTES_MAX;
    let roles: Vec<_> = fix_ports.iter().map(|it| it.0).collect();
    for (role, listener) in fix_ports {
        let port = port.lanes(&gateway.options).open_other(listener);
        tokio::spawn(gateway_fix::accept(Arc::clone(&gateway), faults.clone(), role, port));
    }
    if let Some(faults) = &faults {
        let lanes = port.lanes(&gateway.options);
        serve_lanes(faults, Arc::clone(&gateway), routes.clone(), lanes, roles, head_bytes_max);
    }
    let drained = async {
        accept(port, App::new(routes, faults.clone()), head_bytes_max, stopping.clone()).await;
        faults.iter().for_each(|it| it.stop_lanes());
        gateway.core().shut_down();
        while !drain_watch.is_drained() {
            tokio::time::sleep(DRAIN_POLL_INTERVAL).await;
        }
    };
    tokio::select! {
        () = drained => Ok(()),
        broken = pump => Err(broken.unwrap_or_else(|error| EventLogError(error.to_string()))),
        // Connections close by themselves. Those left after the timeout are dropped.
        () = async {
            stopped(gateway.stopping.clone()).await;
            tokio::time::sleep(DRAIN).await;
        } => Ok(()),
    }
}

/// Sets how the ports of lanes are served. Each lane has a port for each of these FIX roles.
fn serve_lanes(
    faults: &Faults,
    gateway: Arc<Gateway>,
    routes: Router,
    lanes: LanePorts,
    roles: Vec<gateway_fix::Role>,
    head_bytes_max: usize,
) {
    let fix_ports = roles.iter().map(|it| it.port()).collect();
    let serve: ServeLane =
        Box::new(move |faults, LaneListeners { http, fix }, number, stopping| {
            let mut fix_tasks = JoinSet::new();
            for (&role, listener) in roles.iter().zip(fix) {
                let (gateway, port) = (Arc::clone(&gateway), lanes.open(listener, number));
                fix_tasks.spawn(gateway_fix::accept(
                    gateway,
                    Some(Arc::clone(&faults)),
                    role,
                    port,
                ));
            }
            let (port, app) = (lanes.open(http, number), App::new(routes.clone(), Some(faults)));
            tokio::spawn(async move {
                accept(port, app, head_bytes_max, stopping).await;
                fix_tasks.shutdown().await;
            })
        });
    faults.serve_lanes_with(serve, fix_ports);
}

/// Reads the event log as it grows. Returns only if reading fails.
async fn pump(gateway: Arc<Gateway>) -> EventLogError {
    loop {
        gateway.host.heartbeat.fetch_add(1, Ordering::Relaxed);
        let pumped = {
            let mut core = gateway.core();
            // The commands that connections have left for one batch.
            core.link.deliver();
            core.sweep();
            core.pump().map(|has_folded| has_folded || core.link.should_spin())
        };
        match pumped {
            Err(broken) => return broken,
            Ok(true) => tokio::task::yield_now().await,
            Ok(false) => {
                let new_events = gateway.wake_signal.wait(|| gateway.core().has_work());
                // The sweep must also run on an idle exchange.
                let _ = tokio::time::timeout(SWEEP_INTERVAL, new_events).await;
            }
        }
    }
}

/// Reads the feed's log as it grows, until the exchange stops.
async fn pump_feed(gateway: Arc<Gateway>) {
    let mut stopping = gateway.stopping.clone();
    loop {
        let wait = match gateway.core().views.venues.log {
            LogState::Absent => ABSENT_FEED_INTERVAL,
            LogState::Silent | LogState::Live => FEED_INTERVAL,
        };
        tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => return,
            () = tokio::time::sleep(wait) => {}
        }
        // Others get the lock in between.
        while gateway.core().pump_feed() {
            tokio::task::yield_now().await;
        }
    }
}

/// Aggregates latency samples, off the order path.
async fn aggregate_latency(gateway: Arc<Gateway>) {
    let (mut stopping, mut latencies) = (gateway.stopping.clone(), 0);
    loop {
        tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => return,
            () = tokio::time::sleep(AGGREGATE_INTERVAL) => {}
        }
        let latency = Arc::clone(&gateway.scheduler.latency);
        let second = latency.second();
        let wanted = match std::mem::replace(&mut latencies, second) == second {
            true => LatencySelection::default(),
            false => gateway.core().apis.wants_latency(),
        };
        if !wanted.is_empty() {
            let now = (gateway.core().now(), latency.now());
            let make_report = move || latency.report(&wanted);
            // A panic there was printed by its own hook.
            let Ok(latencies) = tokio::task::spawn_blocking(make_report).await else { continue };
            gateway.core().apis.publish_latency(&latencies, now);
        } else if latency.has_samples() {
            let _ = tokio::task::spawn_blocking(move || latency.aggregate()).await;
        }
    }
}

fn routes(gateway: Arc<Gateway>) -> Router {
    let role = gateway.options.role;
    let routes = Router::new()
        .route("/healthz", get(healthy))
        .route("/readyz", get(ready_route))
        .route("/metrics", get(metrics_route))
        .route("/admin/v1/{*path}", any(admin_route))
        .route("/", any(web_ui_route))
        .route("/page/{*name}", any(web_ui_route))
        .route("/openapi.yaml", get(openapi_route))
        .route("/asyncapi.yaml", get(asyncapi_route))
        .merge(gateway_futures::routes())
        .merge(gateway_binance::routes::routes())
        .with_state(gateway);
    match role {
        Role::All => routes,
        Role::Api | Role::Streams => routes.layer(from_fn_with_state(role, within_role)),
    }
}

/// Rejects requests that are for gateways of another role.
async fn within_role(State(role): State<Role>, request: Request, next: Next) -> Response {
    let needed = match (request.uri().path().split('/').nth(1), role) {
        (Some("healthz" | "readyz" | "metrics" | "openapi.yaml" | "asyncapi.yaml"), _) => None,
        (Some("" | "page"), _) => Some("all"),
        (Some("ws" | "stream" | "public" | "market"), role) => {
            (role == Role::Api).then_some("streams or all")
        }
        (_, role) => (role == Role::Streams).then_some("api or all"),
    };
    let Some(needed) = needed else { return next.run(request).await };
    let text = format!("This gateway does not serve that: use one with the role {needed}.");
    error_response(StatusCode::NOT_FOUND, &ApiError::new(-1020, text))
}

type FromPeer = ConnectInfo<Peer>;
type Shared = State<Arc<Gateway>>;

async fn admin_route(
    State(gateway): Shared,
    ConnectInfo(peer): FromPeer,
    request: Request,
) -> Response {
    admin::handle(&gateway, &peer, request).await
}

async fn web_ui_route(
    State(gateway): Shared,
    ConnectInfo(peer): FromPeer,
    request: Request,
) -> Response {
    web_ui::handle(gateway, &peer, request).await
}

async fn openapi_route(headers: HeaderMap) -> Response {
    description::handle(&description::OPENAPI, &headers)
}

async fn asyncapi_route(headers: HeaderMap) -> Response {
    description::handle(&description::ASYNCAPI, &headers)
}

async fn metrics_route(State(gateway): Shared, headers: HeaderMap) -> Response {
    let latency = Arc::clone(&gateway.scheduler.latency);
    let totals = match latency.is_on() {
        true => tokio::task::spawn_blocking(move || latency.totals()).await.ok(),
        false => None,
    };
    metrics::handle(&gateway, totals, &headers)
}

async fn ready_route(
    State(gateway): Shared,
    Extension(faults): Extension<Option<Arc<Faults>>>,
) -> Response {
    readiness::handle(&gateway, faults.as_deref())
}
