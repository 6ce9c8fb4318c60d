//! Fault injection on HTTP: REST requests, and the handshakes of WebSockets and event streams.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::body::{Body, Bytes, to_bytes};
use axum::extract::Request as HttpRequest;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE, RETRY_AFTER};
use axum::http::request::Parts as RequestParts;
use axum::http::{HeaderValue, Method, StatusCode, Uri};
use axum::response::Response;
use binance_api::params::Params;
use binance_api::rest::{KEY_HEADER, to_http};
use binance_api::routes::{is_web_ui_socket, query_value, stream_names};
use binance_api::{ApiResponse, Sbe};
use binance_futures::streams::Address;
use futures_util::{StreamExt, stream};
use gateway_core::error::ApiError;
use gateway_core::state::limits::RateLimitUsage;
use gateway_core::wire::http::{error_response, json, read_full_body, with_cors};
use gateway_core::wire::listener::Peer;
use gateway_core::wire::origin::is_of_web_ui;
use protocol::ApiKey;
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::connection::without_listen_key;
use crate::faults::Faults;
use crate::injected::{Injected, is_json, weight_per_minute};
use crate::request::{CONNECT, Incoming, Outcome, Real, Request};
use crate::rule::target::table_of;
use crate::rule::types::{Api, Cut, Via};
use crate::rule_set::ALL_ACTIONS;
use crate::socket::{Handshake, SocketInterceptor};
use crate::state::Client;
use crate::{binary, sse};

const SSE_PATH: &str = "/stream/sse";
const STATUS_PATH: &str = "/sapi/v1/system/status";
const IN_MAINTENANCE: &str = r#"{"status":1,"msg":"system maintenance"}"#;
const WEIGHT_HEADERS: [&str; 2] = ["x-mbx-used-weight", "x-mbx-used-weight-1m"];

/// The connection must end without a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Disconnect;

/// A response without its body, unless that is a stream.
struct Envelope {
    response: Response,
    /// The body, if it is SBE. The rules then see its JSON equivalent.
    sbe_body: Option<Vec<u8>>,
}

/// The first part of a path, which tells its API.
fn api_of(path: &str) -> &str {
    path.split('/').nth(1).unwrap_or_default()
}

fn is_handshake(path: &str) -> bool {
    ["ws", "stream", "ws-api", "sbe", "ws-fapi", "public", "market", "private"]
        .contains(&api_of(path))
}

/// Whether a request has to go through [`handle_http`]. Those of operators and of the web UI never do.
pub fn is_intercepted<B>(faults: &Faults, peer: &Peer, request: &HttpRequest<B>) -> bool {
    let path = request.uri().path();
    if is_handshake(path) {
        return !is_web_ui_socket(request.uri());
    }
    let own = [
        "",
        "admin",
        "page",
        "healthz",
        "readyz",
        "metrics",
        "openapi.yaml",
        "asyncapi.yaml",
        "favicon.ico",
    ];
    (peer.lane.is_some() || faults.state.covers_main_port.load(Ordering::Relaxed))
        && !own.contains(&api_of(path))
        && request.method() != Method::OPTIONS
        && !is_of_web_ui(request.headers(), &faults.state.gateway.options.addresses)
}

/// Applies the rules to a request, which `serve` executes.
pub async fn handle_http<F: Future<Output = Response> + Send + 'static>(
    faults: &Faults,
    peer: &Peer,
    request: HttpRequest,
    serve: impl FnOnce(HttpRequest) -> F + Send + 'static,
) -> Result<Response, Disconnect> {
    let (mut parts, body) = request.into_parts();
    let body =
        match read_full_body(&peer.fairness, faults.state.gateway.options.request_bytes_max, body)
            .await
        {
            Ok(body) => body,
            Err(error) => return Ok(with_cors(error_response(status_of(error.status), &error))),
        };
    let (uri, is_handshake) = (parts.uri.clone(), is_handshake(parts.uri.path()));
    let via = if is_handshake && !uri.path().ends_with(SSE_PATH) { Via::Socket } else { Via::Rest };
    let api = match Address::parse(&uri) {
        Some(_) if is_handshake => Api::Futures,
        _ => table_of(uri.path()).scope,
    };
    let client = Client { api, ..faults.client(peer, via, is_handshake) };
    let sbe = Sbe::of_headers(&parts.headers)
        .unwrap_or(Some(Sbe::PREVIOUS))
        .filter(|_| !is_handshake && api == Api::Spot);
    let request = Arc::new(decide(faults, client.clone(), peer, &parts, &body));
    let is_in_maintenance = uri.path() == STATUS_PATH
        && faults.state.rules().is_in_maintenance(client.lane_name(), Instant::now());
    let own_client = client.clone();
    let execute = move |request_faults| async move {
        parts.extensions.insert(request_faults);
        let response = serve(HttpRequest::from_parts(parts, Body::from(body))).await;
        let mut real = read_response(response, is_handshake, &own_client).await;
        if is_in_maintenance && real.status == 200 {
            IN_MAINTENANCE.clone_into(&mut real.body);
        }
        Some(real)
    };
    // A task of its own, because the exchange executes a request even if its client has stopped waiting.
    let (sender, outcome) = oneshot::channel();
    let (state, own) = (Arc::clone(&faults.state), Arc::clone(&request));
    tokio::spawn(async move {
        let outcome = Arc::clone(&own).run(state, execute).await;
        if let Err(outcome) = sender.send(outcome) {
            own.record(&outcome.undelivered(), None);
        }
    });
    let outcome = outcome.await.map_err(|_| Disconnect)?;
    request.record(&outcome, None);
    match outcome {
        Outcome::Real(real) if is_handshake && real.status < 300 => {
            Ok(open(faults, client, peer, &uri, real.envelope.response))
        }
        Outcome::Real(Real { status, body, envelope: Envelope { response, sbe_body }, .. }) => {
            let sbe_body = sbe_body.map(|it| binary::change_result(it, status, &request.plan));
            Ok(response.map(|_| sbe_body.unwrap_or(body.into_bytes()).into()))
        }
        Outcome::Injected(injected, real) => Ok(with_cors(inject(injected, &request, real, sbe))),
        Outcome::Cut(cut, real) => cut_off(cut, real, sbe, peer, faults).await,
    }
}

fn decide(
    faults: &Faults,
    client: Client,
    peer: &Peer,
    parts: &RequestParts,
    body: &[u8],
) -> Request {
    let (path, query) = (parts.uri.path(), parts.uri.query().unwrap_or_default());
    let body = std::str::from_utf8(body).ok().filter(|_| parts.method != Method::GET);
    let verb = parts.method.as_str();
    let method = match table_of(path).of_rest(verb, path) {
        Some(Ok(endpoint)) => Some(endpoint.method),
        // The retired listen keys of spot have no endpoint, and two versions of their path.
        _ if path == "/api/v1/userDataStream" => {
            methods::Method::of_spot_route(verb, "/api/v3/userDataStream")
        }
        _ => methods::Method::of_spot_route(verb, path),
    };
    let label =
        if is_handshake(path) { CONNECT } else { method.map_or(path, |method| method.label()) };
    let mut params = Params::default();
    let mut shown_path = path.to_owned();
    match label {
        CONNECT => shown_path = shown_address(faults, &parts.uri),
        // The API rejects parameters that cannot be parsed.
        _ => params = Params::of_rest(query, body.unwrap_or_default()).unwrap_or_default(),
    }
    params.set_api(table_of(path).scope);
    let key = parts.headers.get(KEY_HEADER).and_then(|it| ApiKey::new(it.to_str().ok()?).ok());
    let route = Some((parts.method.as_str(), shown_path.as_str()));
    let core = faults.state.gateway.orders(peer.placement.order_thread);
    let (peer, allows) = (peer.id(), ALL_ACTIONS);
    Incoming { client, peer, label, route, method, params: &params, key, allows }
        .decide(&faults.state, &core.state)
}

/// Returns the streams and listen keys that an address subscribes to.
fn subscribed_names(uri: &Uri) -> Vec<String> {
    Address::parse(uri).map_or_else(|| stream_names(uri), |address| address.names)
}

/// Returns the address of a handshake without its listen keys.
fn shown_address(faults: &Faults, uri: &Uri) -> String {
    let address = uri.path_and_query().map_or("", |it| it.as_str()).to_owned();
    subscribed_names(uri).iter().fold(address, |address, name| {
        address.replace(name, without_listen_key(&faults.state, name))
    })
}

/// Reads the body, unless it is that of an accepted handshake. Then it stays in the envelope.
async fn read_response(response: Response, is_handshake: bool, client: &Client) -> Real<Envelope> {
    let [retry_after, weight] = [RETRY_AFTER.as_str(), WEIGHT_HEADERS[0]]
        .map(|name| response.headers().get(name)?.to_str().ok()?.parse().ok());
    let status = response.status().as_u16();
    if is_handshake && status < 300 {
        let envelope = Envelope { response, sbe_body: None };
        return Real { status, body: String::new(), retry_after, weight, envelope };
    }
    let (mut parts, body) = response.into_parts();
    let body = to_bytes(body, usize::MAX).await.unwrap_or_default();
    // A rule may change the body.
    parts.headers.remove(CONTENT_LENGTH);
    let is_sbe = parts.headers.get(CONTENT_TYPE).is_some_and(|it| it == sbe::spot::MEDIA_TYPE);
    let sbe_body = is_sbe.then(|| body.to_vec());
    let text =
        if is_sbe { binary::body_json(&body) } else { Some(String::from_utf8_lossy(&body).into()) };
    let body = text.unwrap_or_else(|| {
        client.record_unreadable();
        String::new()
    });
    let envelope = Envelope { response: Response::from_parts(parts, Body::empty()), sbe_body };
    Real { status, body, retry_after, weight, envelope }
}

/// Puts an accepted WebSocket or event stream under the rules.
fn open(faults: &Faults, client: Client, peer: &Peer, uri: &Uri, response: Response) -> Response {
    let query = uri.query().unwrap_or_default();
    let sbe = Sbe::of_query(query).ok().flatten().filter(|_| !client.is_of_futures());
    let connection = faults.add_connection(Client { is_sbe: sbe.is_some(), ..client });
    let path = shown_address(faults, uri);
    connection.subscribe(subscribed_names(uri));
    if uri.path().ends_with(SSE_PATH) {
        return response
            .map(|body| sse::intercept(body, connection, &path, Arc::clone(&peer.fairness)));
    }
    let returns_limits = query_value(query, "returnRateLimits").as_deref() != Some("false");
    peer.fairness.intercept(SocketInterceptor::new(
        connection,
        Handshake { peer: peer.id(), path, returns_limits, sbe },
    ));
    response
}

fn status_of(status: u16) -> StatusCode {
    StatusCode::from_u16(status).unwrap_or(StatusCode::BAD_REQUEST)
}

fn error_to_http(error: ApiError, used: RateLimitUsage, sbe: Option<Sbe>) -> Response {
    let response = ApiResponse { result: Err(error), used };
    match sbe {
        Some(sbe) => sbe.to_http(response),
        None => to_http(response),
    }
}

fn inject(
    injected: Injected,
    request: &Request,
    real: Option<Real<Envelope>>,
    sbe: Option<Sbe>,
) -> Response {
    let error = match injected {
        Injected::Api(error) => error,
        Injected::Page { status, body, is_from_firewall } => {
            let is_html = !is_json(&body);
            let mut response = json(status_of(status), body);
            if is_html {
                response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/html"));
            }
            if is_from_firewall {
                response
                    .headers_mut()
                    .insert("x-cache", HeaderValue::from_static("Error from cloudfront"));
            }
            return response;
        }
    };
    let is_over_weight = error.code == -1003;
    let mut response = error_to_http(error, request.used, sbe);
    // The client is not at fault, so its connection is not closed for this.
    response.extensions_mut().clear();
    let headers = response.headers_mut();
    let real_headers = real.iter().flat_map(|it| it.envelope.response.headers());
    for (name, value) in real_headers.filter(|it| it.0.as_str().starts_with("x-mbx-")) {
        headers.insert(name, value.clone());
    }
    for name in WEIGHT_HEADERS.into_iter().filter(|_| is_over_weight) {
        headers.insert(name, HeaderValue::from(weight_per_minute(request.client.api) + 1));
    }
    response
}

async fn cut_off(
    cut: Cut,
    real: Option<Real<Envelope>>,
    sbe: Option<Sbe>,
    peer: &Peer,
    faults: &Faults,
) -> Result<Response, Disconnect> {
    match cut {
        Cut::Reset => peer.fairness.reset_on_close(),
        Cut::Close(_) => {}
        // This is dropped earlier if the client disconnects.
        Cut::Hang => tokio::time::sleep(faults.state.gateway.options.idle_timeout).await,
        Cut::Half => {
            let (mut response, body) = match real {
                Some(Real { body, envelope, .. }) => {
                    (envelope.response, envelope.sbe_body.unwrap_or(body.into_bytes()).into())
                }
                None => {
                    let error = error_to_http(ApiError::timeout(), RateLimitUsage::NOTHING, sbe);
                    let (parts, body) = error.into_parts();
                    let body = to_bytes(body, usize::MAX).await.unwrap_or_default();
                    (Response::from_parts(parts, Body::empty()), body)
                }
            };
            response.headers_mut().insert(CONTENT_LENGTH, HeaderValue::from(body.len()));
            let half = Bytes::slice(&body, ..body.len() / 2);
            let failure = async {
                // The first half is written before the connection fails.
                tokio::task::yield_now().await;
                Err(io::Error::from(io::ErrorKind::ConnectionAborted))
            };
            *response.body_mut() =
                Body::from_stream(stream::iter([Ok(half)]).chain(stream::once(failure)));
            return Ok(response);
        }
    }
    Err(Disconnect)
}
