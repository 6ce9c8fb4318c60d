//! The REST API: one handler for all Binance paths. Parameters may be in the query or in the body, regardless
//! of the content type.

use std::time::Instant as Moment;

use axum::extract::Request as HttpRequest;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::gateway::OrderGuard;
use gateway_core::json::TimeUnit;
use gateway_core::request_log::{Received, Via};
use gateway_core::state::limits::{ClientId, LimitScope, PeerId, RateLimitUsage};
use gateway_core::state::long_queries::QueryPermit;
use gateway_core::state::stale::RequestFaults;
use gateway_core::wire::fairness::{Fairness, Fault};
use gateway_core::wire::http::{read_full_body, with_cors};
use gateway_core::wire::listener::Peer;
use gateway_core::wire::origin::is_of_own_tool;
use protocol::Stamp;
use tokio::sync::oneshot;

use crate::api::Api;
pub use crate::api_response::to_http;
use crate::binary::{Sbe, accepts_json};
use crate::credentials::Credentials;
use crate::endpoint::Security;
use crate::other_apis;
use crate::params::Params;
use crate::payload::payload_of_rest;
use crate::query;
use crate::rate_limit_key::over_the_limit;
use crate::reply::{ApiResponse, Reply, RestResponse, SBE_RESULT};
use crate::request::{Dispatch, Request};

pub const KEY_HEADER: HeaderName = HeaderName::from_static("x-mbx-apikey");
const TIME_UNIT_HEADER: HeaderName = HeaderName::from_static("x-mbx-time-unit");
/// The maximum number of characters of an unknown path that are echoed.
const PATH_SHOWN_MAX: usize = 200;

/// Handles one request to the endpoints of this API. Spot also gets the paths that no API has.
pub async fn handle(api: &Api, peer: &Peer, request: HttpRequest) -> Response {
    let Api { gateway, table, .. } = api;
    if request.method() == Method::OPTIONS {
        let mut response = StatusCode::NO_CONTENT.into_response();
        // A browser sends one CORS preflight before a real request.
        response.extensions_mut().insert(Fault::Invalid);
        return with_cors(response);
    }
    let (parts, body) = request.into_parts();
    let (path, query) = (parts.uri.path(), parts.uri.query().unwrap_or(""));
    let peer_id = peer.id_of_request(is_of_own_tool(&parts.headers, &gateway.options.addresses));
    let (method, headers, thread) = (&parts.method, &parts.headers, peer.placement.order_thread);
    let faults = parts.extensions.get().cloned().unwrap_or_default();
    let format = match table.scope {
        LimitScope::Spot => Sbe::of_headers(headers),
        LimitScope::Futures => Ok(None),
    };
    let sbe = *format.as_ref().unwrap_or(&Some(Sbe::PREVIOUS));
    let rest_request = RestRequest {
        api,
        method,
        path,
        query,
        headers,
        peer: peer_id,
        fairness: &peer.fairness,
        thread,
        faults,
        sbe,
    };
    let body = read_full_body(&peer.fairness, gateway.options.request_bytes_max, body).await;
    with_cors(match format.and(body) {
        Ok(body) => rest_request.handle(&body).await,
        Err(error) => rest_request.reject_early(error),
    })
}

/// The parts of an HTTP request, without its body.
struct RestRequest<'a> {
    api: &'a Api,
    method: &'a Method,
    path: &'a str,
    query: &'a str,
    headers: &'a HeaderMap,
    peer: PeerId,
    fairness: &'a Fairness,
    /// The index of its order thread.
    thread: usize,
    faults: RequestFaults,
    /// `None` for JSON.
    sbe: Option<Sbe>,
}

impl RestRequest<'_> {
    async fn handle(&self, body: &[u8]) -> Response {
        let Ok(body) = std::str::from_utf8(body) else {
            let error = ApiError::new(-1100, "Illegal characters found in a parameter.");
            return self.reject_early(error);
        };
        // The body of a GET is ignored.
        let body = if self.method == Method::GET { "" } else { body };
        if self.query.len() > self.api.gateway.options.request_bytes_max {
            let error = ApiError::new(-1100, "The request is too large.");
            return self.reject_early(error.with_status(414));
        }
        match self.api.table.of_rest(self.method.as_str(), self.path) {
            Some(Ok(endpoint)) => match Params::of_rest(self.query, body) {
                Ok(mut params) => {
                    params.set_api(self.api.table.scope);
                    self.run(endpoint, &params, body).await
                }
                Err(error) => self.reject_early(error),
            },
            Some(Err(())) => self.reject_early(not_supported()),
            None => self.handle_other_path(body).await,
        }
    }

    /// Returns the format for the result of this method: JSON if it has no template.
    ///
    /// Errors: it has no template, and the client accepts only SBE.
    fn format(
        &self,
        method: Option<methods::Method>,
        params: &Params<'_>,
    ) -> Result<Option<Sbe>, ApiError> {
        match self.sbe.map(|sbe| sbe.for_method(method, params)) {
            Some(sbe) if sbe.has_template() => Ok(Some(sbe)),
            Some(_) if !accepts_json(self.headers) => {
                let text = "This endpoint has no SBE response. Accept application/json.";
                Err(ApiError::new(-1155, text).with_status(406))
            }
            _ => Ok(None),
        }
    }

    fn key(&self) -> Option<&str> {
        self.headers.get(KEY_HEADER).and_then(|it| it.to_str().ok())
    }

    async fn run(
        &self,
        endpoint: &'static crate::endpoint::Endpoint,
        params: &Params<'_>,
        body: &str,
    ) -> Response {
        let received_at = Moment::now();
        let gateway = &self.api.gateway;
        let unit = time_unit(self.headers.get(TIME_UNIT_HEADER).map(HeaderValue::as_bytes));
        let (unit, sbe) = match (unit, self.format(Some(endpoint.method), params)) {
            (Ok(unit), Ok(None)) => (unit, None),
            (Ok(_), Ok(sbe)) => (TimeUnit::Microsecond, sbe),
            (Err(error), _) | (_, Err(error)) => return self.reject_early(error),
        };
        let signed = payload_of_rest(self.query, body);
        let key = self.key();
        if endpoint.security != Security::None
            && gateway.host.cluster.is_some()
            && gateway.orders(self.thread).may_lack_key(key)
        {
            gateway.catch_up_with_cluster(self.thread).await;
        }
        let (sender, receiver) = oneshot::channel();
        let dispatch = {
            let mut core = self.lock_core(endpoint.is_command()).await;
            let request = Request {
                scope: self.api.table.scope,
                endpoint,
                params,
                credentials: Credentials {
                    key,
                    payload: &|| signed.as_ref().map_or(String::new(), |it| it.0.clone()),
                    signature: signed.as_ref().map(|it| &*it.1),
                    ..Credentials::none()
                },
                unit,
                peer: self.peer,
                is_socket: false,
                received_at,
                now: None,
            };
            core.request_faults = self.faults.clone();
            let dispatch =
                request.run(&mut core, self.api, || Reply::Rest { sender, is_sbe: sbe.is_some() });
            core.request_faults = RequestFaults::default();
            if matches!(dispatch, Dispatch::AwaitsCommand) {
                core.execute_soon(self.fairness, self.peer.connection, 1, received_at.into());
            }
            dispatch
        };
        let mut measured = None;
        let response = match dispatch {
            Dispatch::Now(response) => RestResponse::Json(response),
            Dispatch::AwaitsCommand | Dispatch::AwaitsQuery => match receiver.await {
                Ok((response, timing)) => {
                    measured = timing;
                    response
                }
                // A 503 would tell a load balancer that it may send the order again.
                Err(_) if matches!(dispatch, Dispatch::AwaitsCommand) => {
                    RestResponse::Json(ApiError::timeout().into())
                }
                Err(_) => RestResponse::Json(ApiError::shutting_down().into()),
            },
        };
        let result = match &response {
            RestResponse::Json(response) | RestResponse::Long(response, _) => {
                response.result.as_deref()
            }
            RestResponse::Sbe(..) => Ok(SBE_RESULT),
        };
        self.log(Some(endpoint.method), params, result);
        let mut response = match (response, sbe) {
            (RestResponse::Json(response) | RestResponse::Long(response, _), None) => {
                to_http(response)
            }
            (RestResponse::Json(response), Some(sbe)) => {
                translate(gateway, sbe, response, None).await
            }
            (RestResponse::Long(response, permit), Some(sbe)) => {
                translate(gateway, sbe, response, Some(permit)).await
            }
            (RestResponse::Sbe(body, used), sbe) => {
                sbe.unwrap_or(Sbe::CURRENT).http_result(body, used)
            }
        };
        // The latency trace ends when the response is written.
        measured.map(|measured| response.extensions_mut().insert(measured));
        response
    }

    fn log(
        &self,
        method: Option<methods::Method>,
        params: &Params<'_>,
        result: Result<&str, &ApiError>,
    ) {
        let Some(log) = &self.api.gateway.shared.request_log else { return };
        let is_own = is_of_own_tool(self.headers, &self.api.gateway.options.addresses);
        if is_own || self.path == "/favicon.ico" {
            return;
        }
        // A stream's address that has no route may end in a listen key.
        let path = self.path.split_once("/ws/").map_or(self.path, |(start, _)| start);
        let received = Received {
            via: Via::Rest,
            is_futures: self.api.table.scope == LimitScope::Futures,
            name: &format!("{} {path}", self.method),
            method,
            key: self.key(),
            session: None,
            unparsed: None,
            is_faulted: self.faults.replaces_response,
        };
        let core = self.api.gateway.orders(self.thread);
        let state = &core.state;
        let logged =
            log.begin(&state.accounts, &state.market, state.now(), &received, params.pairs());
        drop(core);
        if let Some(logged) = logged {
            logged.finish(result);
        }
    }

    /// Locks the core of its order thread. A command first waits while the views are too far behind.
    async fn lock_core(&self, is_command: bool) -> OrderGuard<'_> {
        let released = {
            // Unlocking delivers the commands that wait for a batch, so the usual request locks only once.
            let core = self.api.gateway.orders(self.thread);
            let mut released = None;
            if is_command {
                core.hold_back(|| {
                    let (guard, dropped) = oneshot::channel::<()>();
                    released = Some(dropped);
                    guard
                });
            }
            match released {
                Some(released) => released,
                None => return core,
            }
        };
        let _ = released.await;
        self.api.gateway.orders(self.thread)
    }

    /// Charges the minimum weight of 1 to an unauthenticated client. Returns the exchange's time, or an error if that is
    /// over the client's limit.
    fn charge_minimum(&self) -> (Result<Stamp, ApiError>, RateLimitUsage) {
        let now = self.api.gateway.orders(self.thread).state.now();
        let scope = self.api.table.scope;
        let client = ClientId::of(self.peer, None);
        let mut limits = self.api.gateway.shared.limits();
        let charged = limits.charge(scope, &client, 1, now).map_err(|it| over_the_limit(scope, it));
        let weights = limits.weights_used(scope, &client, now);
        (charged.map(|_| now), RateLimitUsage { weights, ..RateLimitUsage::NOTHING })
    }

    fn charge_and_respond(
        &self,
        sbe: Option<Sbe>,
        respond: impl FnOnce(Stamp) -> Result<String, ApiError>,
    ) -> Response {
        let (charged, used) = self.charge_minimum();
        let result = charged.and_then(respond);
        self.log(None, &Params::of_rest(self.query, "").unwrap_or_default(), result.as_deref());
        encode(ApiResponse { result, used }, sbe)
    }

    /// Rejects a request whose weight is not known yet.
    fn reject_early(&self, error: ApiError) -> Response {
        self.charge_and_respond(self.sbe, |_| Err(error))
    }

    /// Handles paths that have no endpoint: stubs of Binance's other APIs, and retired paths.
    async fn handle_other_path(&self, body: &str) -> Response {
        if self.path == "/api/v3/userDataStream" || self.path == "/api/v1/userDataStream" {
            return self.listen_key(body).await;
        }
        let format = self.format(None, &Params::default());
        self.charge_and_respond(self.sbe.filter(|_| format.is_err()), |now| {
            let stub = other_apis::stub_response(self.method, self.path, now);
            let stub = stub.ok_or_else(|| {
                let path: String = self.path.chars().take(PATH_SHOWN_MAX).collect();
                let error = match path.starts_with("/fapi/") || path.starts_with("/futures/") {
                    true => ApiError::new(
                        -5000,
                        format!("Path {path}, Method {} is invalid", self.method),
                    ),
                    false => ApiError::new(-1000, format!("Path {path} does not exist.")),
                };
                error.with_status(404)
            })?;
            format.map(|_| stub)
        })
    }

    /// `userDataStream`: retired by Binance; served if `server.listen_keys` is on.
    async fn listen_key(&self, body: &str) -> Response {
        if !self.api.gateway.options.listen_keys {
            let text = "listenKey was retired on 2026-02-20: use userDataStream.subscribe.signature \
                        of the WebSocket API, or start with the setting server.listen_keys on";
            return self.reject_early(ApiError::new(-1020, text).with_status(410));
        }
        // Version 1 of the path is served like version 3.
        let path = self.path.replace("/v1/", "/v3/");
        let method = methods::Method::of_spot_route(self.method.as_str(), &path);
        let Some(action) = method.and_then(query::listen_key_action) else {
            return self.reject_early(not_supported());
        };
        let (charged, used) = self.charge_minimum();
        let (sender, receiver) = oneshot::channel();
        let submitted =
            charged.and_then(|_| Params::of_rest(self.query, body)).and_then(|params| {
                let request =
                    (action, &Credentials { key: self.key(), ..Credentials::none() }, &params);
                let reply = || Reply::Rest { sender, is_sbe: false };
                query::submit_listen_key(
                    &mut self.api.gateway.orders(self.thread),
                    self.api,
                    request,
                    used,
                    reply,
                )
            });
        let response = match receiver.await {
            Ok((RestResponse::Json(response), _)) => response,
            _ => ApiResponse { result: submitted.and(Err(ApiError::shutting_down())), used },
        };
        self.log(method, &Params::default(), response.result.as_deref());
        encode(response, self.sbe.map(|sbe| sbe.for_method(method, &Params::default())))
    }
}

fn encode(response: ApiResponse, sbe: Option<Sbe>) -> Response {
    match sbe {
        Some(sbe) => sbe.to_http(response),
        None => to_http(response),
    }
}

/// Translates a response to SBE; a long one on a thread that may block.
async fn translate(
    gateway: &Gateway,
    sbe: Sbe,
    response: ApiResponse,
    permit: Option<QueryPermit>,
) -> Response {
    if !Sbe::is_slow(&response, gateway.options.sizes()) {
        return sbe.to_http(response);
    }
    let translated = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        sbe.to_http(response)
    })
    .await;
    translated.unwrap_or_else(|_| sbe.to_http(ApiError::shutting_down().into()))
}

/// The error for a known path with the wrong HTTP method.
fn not_supported() -> ApiError {
    ApiError::not_supported().with_status(405)
}

/// Reads the time unit that a header or a parameter names.
pub(crate) fn time_unit(name: Option<&[u8]>) -> Result<TimeUnit, ApiError> {
    let text = "Invalid value for time unit; expected either MICROSECOND or MILLISECOND.";
    match name {
        None => Ok(TimeUnit::Millisecond),
        Some(name) if name.eq_ignore_ascii_case(b"MILLISECOND") => Ok(TimeUnit::Millisecond),
        Some(name) if name.eq_ignore_ascii_case(b"MICROSECOND") => Ok(TimeUnit::Microsecond),
        Some(_) => Err(ApiError::new(-1194, text)),
    }
}
