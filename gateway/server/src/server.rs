//! One port for everything: which path goes where, and the tasks that keep a gateway alive.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::header::CONNECTION;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use axum::routing::{any, get};
use gateway_core::Gateway;
use gateway_core::desk::Broken;
use gateway_core::desk::venues::LogState;
use gateway_core::error::ApiError;
use gateway_core::latency::{Measured, Wanted};
use gateway_core::options::{Options, Role};
use gateway_core::wire::conduct::Fault;
use gateway_core::wire::http::{json, refused};
use gateway_core::wire::listener::{Connection, Peer, Port};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;
use tokio::time::Instant;

use crate::{admin, description, metrics, page, readiness};

/// How often a feed is looked at: its writer may be another process, which cannot wake us.
const FEED_INTERVAL: Duration = Duration::from_millis(20);
/// The same, while there is none.
const FEED_LOOK: Duration = Duration::from_millis(250);
/// How often requests without an answer are looked for.
const SWEEP_INTERVAL: Duration = Duration::from_millis(500);
/// How often it is counted how long requests took.
const COUNT_INTERVAL: Duration = Duration::from_millis(20);
/// Connections of the time before the start have this long to end.
const HAND_OVER: Duration = Duration::from_millis(100);
/// Connections that are told to end have this long to do so.
const DRAIN: Duration = Duration::from_millis(1_500);
const DRAIN_LOOK: Duration = Duration::from_millis(10);
/// Headers of a request, beside what a query may take.
const HEADERS_BYTES_MAX: usize = 32 * 1024;
/// Where the paths of the admin API begin.
const ADMIN: &str = "/admin/v1/";

/// Serves until the gateway is told to stop, then drains.
///
/// Errors: the event log cannot be read on.
pub async fn serve(gateway: Arc<Gateway>, listener: TcpListener) -> Result<(), Broken> {
    let pump = tokio::spawn(pump(Arc::clone(&gateway)));
    if gateway.desk().follows_feed() {
        tokio::spawn(pump_feed(Arc::clone(&gateway)));
    }
    tokio::spawn(page::state::follow(Arc::clone(&gateway)));
    if gateway.turns.latency.is_on() {
        tokio::spawn(count_latency(Arc::clone(&gateway)));
    }
    let turns = Arc::clone(&gateway.turns);
    tokio::spawn(async move {
        if let Some(timer) = &turns.hold {
            timer.run().await;
        }
    });
    let app = routes(Arc::clone(&gateway));
    let port = Port::new(listener, &gateway.options, &gateway.turns);
    let (stopping, leavers) = (gateway.stopping.clone(), port.leavers());
    let head_bytes_max = gateway.options.request_bytes_max + HEADERS_BYTES_MAX;
    let drained = async {
        accept(port, app, head_bytes_max, stopping.clone()).await;
        gateway.desk().shut_down();
        while !leavers.have_all_gone() {
            tokio::time::sleep(DRAIN_LOOK).await;
        }
    };
    tokio::select! {
        () = drained => Ok(()),
        broken = pump => Err(broken.unwrap_or_else(|error| Broken(error.to_string()))),
        // Connections end by themselves; what is left after the time is cut.
        () = async {
            stopped(gateway.stopping.clone()).await;
            tokio::time::sleep(DRAIN).await;
        } => Ok(()),
    }
}

/// Answers everything with 503 until `until` says that the exchange is there, or is gone.
pub async fn starting(
    listener: TcpListener,
    options: &Options,
    until: tokio::sync::watch::Receiver<bool>,
) {
    let not_yet = || async { readiness::starting() };
    let refuse = || async {
        let error = ApiError::new(-1016, "The exchange is starting: see /readyz.");
        refused(StatusCode::SERVICE_UNAVAILABLE, &error)
    };
    let app = Router::new().route("/healthz", get(healthy)).route("/readyz", get(not_yet));
    let port = Port::new(listener, options, &Arc::default());
    let leavers = port.leavers();
    accept(port, app.fallback(refuse), HEADERS_BYTES_MAX, until).await;
    let told = Instant::now();
    while !leavers.have_all_gone() && told.elapsed() < HAND_OVER {
        tokio::time::sleep(DRAIN_LOOK).await;
    }
}

/// Accepts connections and serves each in a task of its own, until it is to stop.
async fn accept(
    mut port: Port,
    app: Router,
    head_bytes_max: usize,
    stopping: tokio::sync::watch::Receiver<bool>,
) {
    let mut http = http1::Builder::new();
    http.max_buf_size(head_bytes_max);
    let app = TowerToHyperService::new(app);
    loop {
        let (connection, peer) = tokio::select! {
            accepted = port.accept() => accepted,
            () = stopped(stopping.clone()) => return,
        };
        let (app, http, stopping) = (app.clone(), http.clone(), stopping.clone());
        tokio::spawn(async move {
            let has_begun = tokio::select! {
                has_begun = connection.has_begun() => has_begun,
                () = stopped(stopping.clone()) => false,
            };
            if has_begun {
                // Most that are open say nothing: they take no room for it.
                Box::pin(converse(&http, &app, connection, peer, stopping)).await;
            }
        });
    }
}

/// Answers requests until the client or the exchange has enough.
async fn converse(
    http: &http1::Builder,
    app: &TowerToHyperService<Router>,
    connection: Connection,
    peer: Peer,
    stopping: tokio::sync::watch::Receiver<bool>,
) {
    let service = service_fn(|request| attend(app, &peer, request));
    let served = http.serve_connection(TokioIo::new(connection), service);
    let mut served = pin!(served.with_upgrades());
    tokio::select! {
        // Whatever was wrong with it, it is over.
        _ = served.as_mut() => return,
        () = stopped(stopping) => served.as_mut().graceful_shutdown(),
    }
    let _ = served.await;
}

/// Answers one request when it is its connection's turn, and looks at what it was.
async fn attend(
    app: &TowerToHyperService<Router>,
    peer: &Peer,
    mut request: hyper::Request<Incoming>,
) -> Result<Response, Infallible> {
    let conduct = &peer.conduct;
    conduct.asked(head_bytes(&request));
    conduct.give_way().await;
    let path = request.uri().path();
    let is_kept_for =
        ["/healthz", "/readyz", "/metrics"].contains(&path) || path.starts_with(ADMIN);
    let mut response = match peer.is_spare && !is_kept_for {
        true => {
            let text = "Too many open sockets: see server.sockets_max.";
            refused(StatusCode::SERVICE_UNAVAILABLE, &ApiError::new(-1034, text))
        }
        false => {
            request.extensions_mut().insert(ConnectInfo(peer.clone()));
            // It never fails.
            app.call(request).await?
        }
    };
    let fault = response.extensions_mut().remove::<Fault>();
    let measured = response.extensions_mut().remove::<Measured>();
    // What is left of such a body is not read.
    let is_cut = [StatusCode::REQUEST_TIMEOUT, StatusCode::PAYLOAD_TOO_LARGE];
    let is_cut = is_cut.contains(&response.status());
    if conduct.judge(fault, Instant::now()).is_some() || peer.is_spare || is_cut {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    conduct.answered(measured);
    Ok(response)
}

/// How long a request's head was, as it is usually written.
fn head_bytes(request: &hyper::Request<Incoming>) -> usize {
    let target = request.uri().path_and_query().map_or(1, |target| target.as_str().len());
    let headers = request.headers().iter().map(|(name, value)| name.as_str().len() + value.len());
    let headers: usize = headers.map(|length| length + ": \r\n".len()).sum();
    request.method().as_str().len() + target + headers + "  HTTP/1.1\r\n\r\n".len()
}

async fn healthy() -> Response {
    json(StatusCode::OK, "{}".to_owned())
}

async fn stopped(mut stopping: tokio::sync::watch::Receiver<bool>) {
    // The sender is gone: nobody is left who could want us.
    let _ = stopping.wait_for(|stop| *stop).await;
}

/// Reads the event log as it grows; ends only when it cannot.
async fn pump(gateway: Arc<Gateway>) -> Broken {
    loop {
        let pumped = {
            let mut desk = gateway.desk();
            // The commands that connections have left for one batch.
            desk.link.deliver();
            desk.sweep();
            desk.pump().map(|has_folded| has_folded || desk.link.lingers())
        };
        match pumped {
            Err(broken) => return broken,
            Ok(true) => tokio::task::yield_now().await,
            Ok(false) => {
                let news = gateway.alarm.wait(|| gateway.desk().has_news());
                // The sweep must come round on a quiet exchange, too.
                let _ = tokio::time::timeout(SWEEP_INTERVAL, news).await;
            }
        }
    }
}

/// Reads the feed's log as it grows, until the exchange stops.
async fn pump_feed(gateway: Arc<Gateway>) {
    let mut stopping = gateway.stopping.clone();
    loop {
        let wait = match gateway.desk().views.venues.log {
            LogState::Absent => FEED_LOOK,
            LogState::Silent | LogState::Live => FEED_INTERVAL,
        };
        tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => return,
            () = tokio::time::sleep(wait) => {}
        }
        // Others get the lock in between.
        while gateway.desk().pump_feed() {
            tokio::task::yield_now().await;
        }
    }
}

/// Counts how long requests took, where nobody waits for it.
async fn count_latency(gateway: Arc<Gateway>) {
    let (mut stopping, mut told) = (gateway.stopping.clone(), 0);
    loop {
        tokio::select! {
            _ = stopping.wait_for(|stop| *stop) => return,
            () = tokio::time::sleep(COUNT_INTERVAL) => {}
        }
        let latency = Arc::clone(&gateway.turns.latency);
        let second = latency.second();
        let wanted = match std::mem::replace(&mut told, second) == second {
            true => Wanted::default(),
            false => gateway.desk().apis.wants_latency(),
        };
        if !wanted.is_empty() {
            let now = (gateway.desk().now(), latency.now());
            let tell = move || latency.tell(&wanted);
            // A panic there was printed by its own hook.
            let Ok(told) = tokio::task::spawn_blocking(tell).await else { continue };
            gateway.desk().apis.measured(&told, now);
        } else if latency.has_news() {
            let _ = tokio::task::spawn_blocking(move || latency.count()).await;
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
        .route("/", any(page_route))
        .route("/page/{*name}", any(page_route))
        .route("/openapi.yaml", get(openapi_route))
        .route("/asyncapi.yaml", get(asyncapi_route))
        .merge(gateway_binance::routes::routes())
        .with_state(gateway);
    match role {
        Role::All => routes,
        Role::Api | Role::Streams => routes.layer(from_fn_with_state(role, within_role)),
    }
}

/// Refuses what gateways of another role serve.
async fn within_role(State(role): State<Role>, request: Request, next: Next) -> Response {
    let needed = match (request.uri().path().split('/').nth(1), role) {
        (Some("healthz" | "readyz" | "metrics" | "openapi.yaml" | "asyncapi.yaml"), _) => None,
        (Some("" | "page"), _) => Some("all"),
        (Some("ws" | "stream"), role) => (role == Role::Api).then_some("streams or all"),
        (_, role) => (role == Role::Streams).then_some("api or all"),
    };
    let Some(needed) = needed else { return next.run(request).await };
    let text = format!("This gateway does not serve that: ask one with the role {needed}.");
    refused(StatusCode::NOT_FOUND, &ApiError::new(-1020, text))
}

type From = ConnectInfo<Peer>;
type Shared = State<Arc<Gateway>>;

async fn admin_route(
    State(gateway): Shared,
    ConnectInfo(peer): From,
    request: Request,
) -> Response {
    admin::answer(&gateway, &peer, request).await
}

async fn page_route(State(gateway): Shared, ConnectInfo(peer): From, request: Request) -> Response {
    page::answer(gateway, &peer, request).await
}

async fn openapi_route(headers: HeaderMap) -> Response {
    description::answer(&description::OPENAPI, &headers)
}

async fn asyncapi_route(headers: HeaderMap) -> Response {
    description::answer(&description::ASYNCAPI, &headers)
}

async fn metrics_route(State(gateway): Shared, headers: HeaderMap) -> Response {
    let latency = Arc::clone(&gateway.turns.latency);
    let totals = match latency.is_on() {
        true => tokio::task::spawn_blocking(move || latency.totals()).await.ok(),
        false => None,
    };
    metrics::answer(&gateway, totals, &headers)
}

async fn ready_route(State(gateway): Shared) -> Response {
    readiness::answer(&gateway)
}
