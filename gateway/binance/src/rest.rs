//! The REST API: one handler for all Binance paths. Parameters may be in the query or in the body, regardless
//! of the content type.

use std::sync::Arc;
use std::time::Instant as Moment;

use axum::extract::Request as HttpRequest;
use axum::http::header::ACCEPT;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::Response;
use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::state::GatewayCore;
use gateway_core::state::host::Cluster;
use gateway_core::state::limits::{ClientId, PeerId, RateLimitStatus, RateLimitUsage};
use gateway_core::state::stale::RequestFaults;
use gateway_core::wire::fairness::{Fairness, Fault, TIME_SLICE};
use gateway_core::wire::http::{empty, error_response, json, read_full_body, with_cors};
use gateway_core::wire::listener::Peer;
use protocol::{ApiKey, RateLimitKind};
use tokio::sync::oneshot;
use tokio::time::{Duration, Instant};

use super::credentials::Credentials;
use super::endpoint::Security;
use super::listen_keys;
use super::market::other_apis;
use super::params::Params;
use super::payload::payload_of_rest;
use super::reply::{ApiResponse, Reply};
use super::request::{Dispatch, Request, of_rest};
use super::rows::Rows;

pub const KEY_HEADER: &str = "x-mbx-apikey";
const TIME_UNIT_HEADER: &str = "x-mbx-time-unit";
/// How long to wait for this node to catch up when an API key is unknown.
const KEY_WAIT_MAX: Duration = Duration::from_secs(1);
/// The maximum number of characters of an unknown path that are echoed.
const PATH_SHOWN_MAX: usize = 200;

/// Handles one request.
pub async fn handle(gateway: Arc<Gateway>, peer: &Peer, request: HttpRequest) -> Response {
    if request.method() == Method::OPTIONS {
        let mut response = empty(StatusCode::NO_CONTENT);
        // A browser sends one CORS preflight before a real request.
        response.extensions_mut().insert(Fault::Invalid);
        return with_cors(response);
    }
    let (parts, body) = request.into_parts();
    let (path, query) = (parts.uri.path(), parts.uri.query().unwrap_or(""));
    let peer_id = peer.id();
    let (method, headers, fairness) = (&parts.method, &parts.headers, &*peer.fairness);
    let faults = parts.extensions.get().cloned().unwrap_or_default();
    let rest_request =
        RestRequest { method, path, query, headers, peer: peer_id, fairness, faults };
    with_cors(match read_full_body(&peer.fairness, gateway.options.request_bytes_max, body).await {
        Ok(body) => rest_request.handle(&gateway, &body).await,
        Err(error) => rest_request.reject_early(&gateway, error),
    })
}

/// The parts of an HTTP request, without its body.
struct RestRequest<'a> {
    method: &'a Method,
    path: &'a str,
    query: &'a str,
    headers: &'a HeaderMap,
    peer: PeerId,
    fairness: &'a Fairness,
    faults: RequestFaults,
}

impl RestRequest<'_> {
    async fn handle(&self, gateway: &Arc<Gateway>, body: &[u8]) -> Response {
        if self.wants_only_sbe() {
            return self.reject_early(gateway, ApiError::no_sbe());
        }
        let Ok(body) = std::str::from_utf8(body) else {
            let error = ApiError::new(-1100, "Illegal characters found in a parameter.");
            return self.reject_early(gateway, error);
        };
        // The body of a GET is ignored.
        let body = if self.method == Method::GET { "" } else { body };
        if self.query.len() > gateway.options.request_bytes_max {
            let error = ApiError::new(-1100, "The request is too large.");
            return self.reject_early(gateway, error.with_status(414));
        }
        match of_rest(self.method, self.path) {
            Some(Ok(endpoint)) => match Params::of_rest(self.query, body) {
                Ok(params) => self.run(gateway, endpoint, &params, body).await,
                Err(error) => self.reject_early(gateway, error),
            },
            Some(Err(())) => self.reject_early(gateway, not_supported()),
            None => self.handle_other_path(gateway, body),
        }
    }

    /// Whether `Accept` has `application/sbe` and no format that we support.
    fn wants_only_sbe(&self) -> bool {
        let accepted = self.headers.get_all(ACCEPT).iter().filter_map(|it| it.to_str().ok());
        let accepted: Vec<&str> = accepted.flat_map(|it| it.split(',')).map(str::trim).collect();
        let is = |what: &str| accepted.iter().any(|it| it.starts_with(what));
        is("application/sbe") && !is("application/json") && !is("*/*")
    }

    fn key(&self) -> Option<&str> {
        self.headers.get(KEY_HEADER).and_then(|it| it.to_str().ok())
    }

    fn unit(&self) -> Result<TimeUnit, ApiError> {
        match self.headers.get(TIME_UNIT_HEADER).map(HeaderValue::as_bytes) {
            None => Ok(TimeUnit::Millisecond),
            Some(unit) if unit.eq_ignore_ascii_case(b"MILLISECOND") => Ok(TimeUnit::Millisecond),
            Some(unit) if unit.eq_ignore_ascii_case(b"MICROSECOND") => Ok(TimeUnit::Microsecond),
            Some(_) => Err(time_unit_error()),
        }
    }

    async fn run(
        &self,
        gateway: &Arc<Gateway>,
        endpoint: &'static crate::endpoint::Endpoint,
        params: &Params<'_>,
        body: &str,
    ) -> Response {
        let received_at = Moment::now();
        let unit = match self.unit() {
            Ok(unit) => unit,
            Err(error) => return self.reject_early(gateway, error),
        };
        let signed = payload_of_rest(self.query, body);
        let key = self.key();
        if endpoint.security != Security::None
            && let Some(cluster) = &gateway.host.cluster
        {
            self.wait_for_key(gateway, cluster.as_ref(), key).await;
        }
        let (sender, receiver) = oneshot::channel();
        let dispatch = {
            let request = Request {
                endpoint,
                params,
                credentials: Credentials {
                    key,
                    payload: &|| signed.as_ref().map_or(String::new(), |it| it.0.clone()),
                    signature: signed.as_ref().map(|it| it.1.as_str()),
                    ..Credentials::none()
                },
                unit,
                peer: self.peer,
                is_socket: false,
                received_at,
            };
            let mut core = gateway.core();
            core.request_faults = self.faults.clone();
            let dispatch = request.run(&mut core, || Reply::Rest(sender));
            core.request_faults = RequestFaults::default();
            dispatch
        };
        let mut measured = None;
        let api_response = match dispatch {
            Dispatch::Now(api_response) => api_response,
            Dispatch::Partial(rows, used) => {
                ApiResponse { result: Ok(self.finish_rows(gateway, rows).await), used }
            }
            Dispatch::AwaitsCommand | Dispatch::AwaitsRead => match receiver.await {
                Ok((api_response, timing)) => {
                    measured = timing;
                    api_response
                }
                Err(_) => ApiResponse {
                    result: Err(ApiError::shutting_down()),
                    used: RateLimitUsage::NOTHING,
                },
            },
        };
        let mut response = to_http(api_response);
        // The latency trace ends when the response is written.
        measured.map(|measured| response.extensions_mut().insert(measured));
        response
    }

    /// Writes the rest of a long response, and yields to other connections in between.
    async fn finish_rows(&self, gateway: &Gateway, mut rows: Rows) -> String {
        loop {
            self.fairness.yield_now().await;
            if let Some(body) = rows.write(&gateway.core().views.market, TIME_SLICE) {
                return body;
            }
        }
    }

    /// Waits for this node to catch up if the key is unknown, because another node may have just added it.
    async fn wait_for_key(&self, gateway: &Gateway, cluster: &dyn Cluster, key: Option<&str>) {
        let Some(key) = key.and_then(|key| ApiKey::new(key).ok()) else { return };
        if gateway.core().views.accounts.keys.contains_key(&key) {
            return;
        }
        let read_id = cluster.request_read_index();
        let began = Instant::now();
        while !cluster.is_caught_up(read_id) && began.elapsed() < KEY_WAIT_MAX {
            tokio::time::sleep(KEY_WAIT_MAX / 1_000).await;
        }
        // If this fails, the request itself gets the same error.
        let _ = gateway.core().catch_up();
    }

    /// Charges the minimum weight of 1 to an unauthenticated client, and responds unless that is over its limit.
    fn charge_and_respond(
        &self,
        gateway: &Gateway,
        respond: impl FnOnce(&mut GatewayCore) -> Result<String, ApiError>,
    ) -> Response {
        let mut core = gateway.core();
        let (now, named) = (core.now(), self.key().and_then(|key| ApiKey::new(key).ok()));
        let client = ClientId::unproven(self.peer, named);
        let result =
            core.charge(&client, 1, now).map_err(ApiError::from).and_then(|_| respond(&mut core));
        let used =
            RateLimitUsage { weights: core.weights_used(&client, now), ..RateLimitUsage::NOTHING };
        drop(core);
        to_http(ApiResponse { result, used })
    }

    /// Rejects a request whose weight is not known yet.
    fn reject_early(&self, gateway: &Gateway, error: ApiError) -> Response {
        self.charge_and_respond(gateway, |_| Err(error))
    }

    /// Handles paths that have no endpoint: stubs of Binance's other APIs, and retired paths.
    fn handle_other_path(&self, gateway: &Gateway, body: &str) -> Response {
        if self.path == "/api/v3/userDataStream" || self.path == "/api/v1/userDataStream" {
            return self.listen_key(gateway, body);
        }
        self.charge_and_respond(gateway, |core| {
            other_apis::stub_response(self.method, self.path, core.now()).ok_or_else(|| {
                let path: String = self.path.chars().take(PATH_SHOWN_MAX).collect();
                ApiError::new(-1000, format!("Path {path} does not exist.")).with_status(404)
            })
        })
    }

    /// `userDataStream`: retired by Binance; served if `server.listen_keys` is on.
    fn listen_key(&self, gateway: &Gateway, body: &str) -> Response {
        if !gateway.options.listen_keys {
            let text = "listenKey was retired on 2026-02-20: use userDataStream.subscribe.signature \
                        of the WebSocket API, or start with the setting server.listen_keys on";
            return self.reject_early(gateway, ApiError::new(-1020, text).with_status(410));
        }
        if ![Method::POST, Method::PUT, Method::DELETE].contains(self.method) {
            return self.reject_early(gateway, not_supported());
        }
        self.charge_and_respond(gateway, |core| {
            let params = Params::of_rest(self.query, body)?;
            listen_keys::listen_key(core, self.method, self.key(), params.get("listenKey"))
        })
    }
}

/// The error for a known path with the wrong HTTP method.
fn not_supported() -> ApiError {
    ApiError::new(-1020, "This operation is not supported.").with_status(405)
}

/// The error for an invalid `timeUnit`.
pub fn time_unit_error() -> ApiError {
    ApiError::new(-1194, "Invalid value for time unit; expected either MICROSECOND or MILLISECOND.")
}

/// Encodes a response, with the usage of rate limits in its headers.
pub fn to_http(api_response: ApiResponse) -> Response {
    let mut response = match api_response.result {
        Ok(body) => json(StatusCode::OK, body),
        Err(error) => error_response(
            StatusCode::from_u16(error.status).unwrap_or(StatusCode::BAD_REQUEST),
            &error,
        ),
    };
    let headers = response.headers_mut();
    for limit in api_response.used.iter() {
        add_limit(headers, limit);
    }
    response
}

/// `X-MBX-USED-WEIGHT-1M`, `X-MBX-ORDER-COUNT-10S` and their like.
fn add_limit(headers: &mut HeaderMap, limit: &RateLimitStatus) {
    let prefix = match limit.kind {
        RateLimitKind::RequestWeight => "x-mbx-used-weight-",
        RateLimitKind::Orders => "x-mbx-order-count-",
        RateLimitKind::RawRequests => return,
    };
    let name = format!("{prefix}{}", limit.header_suffix()).to_ascii_lowercase();
    let count = HeaderValue::from(limit.count);
    if limit.kind == RateLimitKind::RequestWeight {
        headers.entry("x-mbx-used-weight").or_insert_with(|| count.clone());
    }
    if let Ok(name) = HeaderName::try_from(name) {
        headers.insert(name, count);
    }
}
