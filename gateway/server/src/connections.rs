//! The accept loop, and HTTP on one connection.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::http::header::CONNECTION;
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::Response;
use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::latency::RequestTiming;
use gateway_core::state::SharedState;
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::http::{error_response, with_cors};
use gateway_core::wire::listener::{Accepted, Connection, Peer, Port, Security};
use gateway_core::wire::threads::Thread;
use gateway_faults::{Disconnect, Faults, handle_http, is_intercepted};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use status::SiteRole;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::event_source;
use crate::routes::Routes;

/// The size limit of a request's headers, in addition to that of its query.
pub(crate) const HEADERS_BYTES_MAX: usize = 32 * 1024;
/// The path prefix of the admin API.
const ADMIN: &str = "/admin/v1/";
const LAG_HEADER: &str = "x-outcry-lag-ms";
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The routes of a port, and the fault injection in front of them if that is enabled.
#[derive(Clone)]
pub(crate) struct App {
    routes: Routes,
    faults: Option<Arc<Faults>>,
    /// `None` on the fallback server and on lanes.
    gateway: Option<Arc<SharedState>>,
}

impl App {
    pub(crate) fn new(routes: Routes, faults: Option<Arc<Faults>>) -> App {
        App { routes, faults, gateway: None }
    }

    pub(crate) fn of(self, gateway: &Gateway) -> App {
        App { gateway: Some(Arc::clone(&gateway.shared)), ..self }
    }

    /// The responses of a standby carry its lag.
    fn lag_ms(&self) -> Option<u64> {
        let host = &self.gateway.as_ref()?.host;
        let lag =
            host.site.as_ref().filter(|_| host.node.site_role() == SiteRole::Standby)?.lag()?;
        Some(lag.time.as_millis() as u64)
    }

    async fn call(&self, peer: &Peer, request: hyper::Request<Incoming>) -> io::Result<Response> {
        let adapt = event_source::adapter(&request);
        let request = request.map(Body::new);
        let Some(faults) = self.faults.as_ref().filter(|it| is_intercepted(it, peer, &request))
        else {
            return Ok(adapt(self.routes.call(peer, request).await));
        };
        let (routes, own_peer) = (self.routes.clone(), peer.clone());
        let serve = move |request| async move { adapt(routes.call(&own_peer, request).await) };
        let handled = Box::pin(handle_http(faults, peer, request, serve)).await;
        handled.map_err(|Disconnect| io::ErrorKind::ConnectionAborted.into())
    }
}

/// Accepts connections and serves each in its own task, until `stopping`. Then it closes the port. With a `grace`,
/// the connections that are open by then get that long to send a request.
pub(crate) async fn accept(
    mut port: Port,
    app: App,
    head_bytes_max: usize,
    stopping: watch::Receiver<bool>,
    grace: Duration,
) {
    let mut http = http1::Builder::new();
    http.max_buf_size(head_bytes_max);
    // The connections close when this is dropped.
    let (_open, closing) = watch::channel(false);
    let serve = |accepted: Accepted| {
        let (app, http, closing) = (app.clone(), http.clone(), closing.clone());
        accepted.placement().spawn(
            Thread::Orders,
            Box::pin(async move {
                let opened = tokio::select! {
                    opened = accepted.open() => opened,
                    () = stopped(closing.clone()) => None,
                };
                if let Some((connection, peer)) = opened {
                    // Boxed here, so that connections that send nothing use no memory for it.
                    Box::pin(serve_connection(&http, &app, connection, peer, closing)).await;
                }
            }),
        );
    };
    loop {
        tokio::select! {
            accepted = port.accept() => serve(accepted),
            () = stopped(stopping.clone()) => break,
        }
    }
    if !grace.is_zero() {
        let drain_watch = port.drain_watch();
        port.close().into_iter().for_each(serve);
        wait_while(grace, || !drain_watch.is_drained()).await;
    }
}

pub(crate) async fn wait_while(timeout: Duration, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + timeout;
    while condition() && Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;
    }
}

/// Serves requests until the client disconnects or the exchange stops.
async fn serve_connection(
    http: &http1::Builder,
    app: &App,
    connection: Connection,
    peer: Peer,
    stopping: watch::Receiver<bool>,
) {
    let service = service_fn(|request| handle_request(app, &peer, request));
    let served = http.serve_connection(TokioIo::new(connection), service);
    let mut served = pin!(served.with_upgrades());
    tokio::select! {
        // The connection has ended; any error is ignored.
        _ = served.as_mut() => return,
        () = stopped(stopping) => served.as_mut().graceful_shutdown(),
    }
    let _ = served.await;
}

/// Handles one request in its connection's time slice, and records whether it was valid.
async fn handle_request(
    app: &App,
    peer: &Peer,
    mut request: hyper::Request<Incoming>,
) -> io::Result<Response> {
    let fairness = &peer.fairness;
    fairness.on_request_head(head_bytes(&request));
    let thread = thread_of(request.uri().path());
    peer.placement.move_to(thread).await;
    fairness.yield_if_due().await;
    if matches!(peer.security, Security::Forbidden) {
        return Ok(tls_required());
    }
    // hyper limits only the sum of the headers and the query.
    if header_bytes(&request) > HEADERS_BYTES_MAX {
        return Ok(headers_too_large());
    }
    let path = request.uri().path();
    if path.starts_with(ADMIN) {
        fairness.activity().record_admin_request();
    }
    let is_reserved_path =
        ["/healthz", "/readyz", "/metrics"].contains(&path) || path.starts_with(ADMIN);
    let is_query = request.method() == Method::GET;
    let mut response = match peer.is_spare && !is_reserved_path {
        true => {
            let text = "Too many open sockets: see server.sockets_max.";
            let adapt = event_source::adapter(&request);
            adapt(error_response(StatusCode::SERVICE_UNAVAILABLE, &ApiError::new(-1034, text)))
        }
        false => {
            if is_reserved_path {
                request.extensions_mut().insert(app.faults.clone());
            }
            app.call(peer, request).await?
        }
    };
    if is_query && !fairness.admit_body(response.body().size_hint().lower() as usize) {
        response = with_cors(error_response(StatusCode::SERVICE_UNAVAILABLE, &ApiError::busy()));
    }
    if let Some(lag_ms) = app.lag_ms() {
        response.headers_mut().insert(LAG_HEADER, lag_ms.into());
    }
    let fault = response.extensions_mut().remove::<Fault>();
    let measured = response.extensions_mut().remove::<RequestTiming>();
    // The rest of such a body is not read, so the connection must close.
    let is_cut = [StatusCode::REQUEST_TIMEOUT, StatusCode::PAYLOAD_TOO_LARGE];
    let is_cut = is_cut.contains(&response.status());
    let mut must_close =
        fairness.record_validity(fault, Instant::now()).is_some() || peer.is_spare || is_cut;
    if let Some(gateway) = app.gateway.as_ref().filter(|gateway| gateway.is_stopping()) {
        // The next request then opens a new connection, which a load balancer can send elsewhere.
        must_close |= response.status() != StatusCode::SWITCHING_PROTOCOLS;
        if thread == Thread::Orders && !is_reserved_path && !response.status().is_server_error() {
            gateway.count_request_since_notice();
        }
    }
    if must_close {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    fairness.on_response(measured);
    Ok(response)
}

/// Returns the thread that serves a path.
fn thread_of(path: &str) -> Thread {
    match path.split('/').nth(1) {
        Some("ws" | "stream" | "sbe" | "public" | "market" | "private") => Thread::Writer,
        Some("" | "page" | "admin" | "metrics" | "readyz" | "openapi.yaml" | "asyncapi.yaml") => {
            Thread::Views
        }
        _ => Thread::Orders,
    }
}

fn tls_required() -> Response {
    closing_error(StatusCode::FORBIDDEN, "This server requires TLS: use https:// or wss://.")
}

fn headers_too_large() -> Response {
    let text = "The headers of a request may have at most 32 KiB.";
    closing_error(StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, text)
}

fn closing_error(status: StatusCode, text: &'static str) -> Response {
    let mut response = error_response(status, &ApiError::new(-1000, text));
    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    response
}

/// Estimates the size of a request's head, assuming the usual formatting.
fn head_bytes(request: &hyper::Request<Incoming>) -> usize {
    let target = request.uri().path_and_query().map_or(1, |target| target.as_str().len());
    request.method().as_str().len() + target + header_bytes(request) + "  HTTP/1.1\r\n\r\n".len()
}

fn header_bytes(request: &hyper::Request<Incoming>) -> usize {
    let headers = request.headers().iter();
    headers.map(|(name, value)| name.as_str().len() + value.len() + ": \r\n".len()).sum()
}

pub(crate) async fn stopped(mut stopping: watch::Receiver<bool>) {
    // If the sender is dropped, that also means stop.
    let _ = stopping.wait_for(|stop| *stop).await;
}
