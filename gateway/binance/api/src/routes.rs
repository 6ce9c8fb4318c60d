//! The handlers of Binance's routes, and admission of connections.

use std::borrow::Cow;
use std::sync::Arc;

use axum::extract::{ConnectInfo, Request, State};
use axum::http::header::HOST;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::gateway::ConnectionPermit;
use gateway_core::json::TimeUnit;
use gateway_core::state::limits::{ClientId, LimitScope, PeerId};
use gateway_core::wire::http::{decode, with_cors};
use gateway_core::wire::listener::Peer;
use gateway_core::wire::origin::{check_client_origin, check_operator, is_of_own_tool};
use gateway_core::wire::websocket::UpgradeRequest;
use protocol::{ApiKey, KeyKind};
use websocket::Codec;

use crate::api::Api;
use crate::binary::Sbe;
use crate::rest;
use crate::socket_api::{self, CONNECT_WEIGHT, ConnectParams};
use binance_streams::socket::Connection;
use binance_streams::{Route, Start, events};

/// Bytes read from a socket at once, before other connections get their time slice. API requests come in
/// bursts; control messages of streams do not.
const REQUESTS_READ_BYTES: usize = 16 * 1024;
const SUBSCRIPTION_READ_BYTES: usize = 2 * 1024;

/// SBE streams are below this path, and at the usual paths of a host name with this beginning.
const SBE_PATH: &str = "/sbe";
const SBE_HOST: &[u8] = b"stream-sbe.";

type FromPeer = ConnectInfo<Peer>;
type Shared = State<Arc<Api>>;

pub async fn rest_route(
    State(api): Shared,
    ConnectInfo(peer): FromPeer,
    request: Request,
) -> Response {
    rest::handle(&api, &peer, request).await
}

/// Returns the decoded value of a query parameter.
pub fn query_value(query: &str, name: &str) -> Option<String> {
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    let (_, value) = pairs.into_iter().find(|(key, _)| *key == name)?;
    // `@kline_1m@+08:00` is often sent unencoded, so here `+` is not decoded as a space.
    decode(&value.replace('+', "%2B")).ok().map(Cow::into_owned)
}

/// The web UI marks its WebSockets, because their handshakes have no `Referer`.
pub fn is_web_ui_socket(uri: &Uri) -> bool {
    query_value(uri.query().unwrap_or(""), "webUi").is_some()
}

/// Returns the names of the streams that an address subscribes to.
pub fn stream_names(uri: &Uri) -> Vec<String> {
    stream_names_of(stream_path(uri), uri.query().unwrap_or(""))
}

/// Like [`stream_names`], for a path that begins with `/ws` or `/stream`.
pub fn stream_names_of(path: &str, query: &str) -> Vec<String> {
    let requested = match path.starts_with("/stream") {
        true => query_value(query, "streams").unwrap_or_default(),
        false => {
            let names = path.strip_prefix("/ws/").unwrap_or("").replace('+', "%2B");
            // A name that cannot be decoded is treated like any unknown stream: it gets no messages.
            decode(&names).map(Cow::into_owned).unwrap_or_default()
        }
    };
    requested.split('/').filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// Returns the path without the prefix that selects SBE.
fn stream_path(uri: &Uri) -> &str {
    uri.path().strip_prefix(SBE_PATH).unwrap_or(uri.path())
}

fn wants_sbe_streams(uri: &Uri, headers: &HeaderMap) -> bool {
    let prefix = headers.get(HOST).and_then(|host| host.as_bytes().get(..SBE_HOST.len()));
    uri.path().starts_with(SBE_PATH)
        || prefix.is_some_and(|prefix| prefix.eq_ignore_ascii_case(SBE_HOST))
}

/// Checks that a connection for SBE streams names an Ed25519 key. The key needs no permission.
fn check_sbe_key(gateway: &Gateway, headers: &HeaderMap) -> Result<ApiKey, ApiError> {
    let rejection = |error: ApiError| {
        let text = format!("{} SBE streams need an Ed25519 key in X-MBX-APIKEY.", error.message);
        ApiError::new(error.code, text).with_status(401)
    };
    let key = headers.get(rest::KEY_HEADER).and_then(|it| ApiKey::new(it.to_str().ok()?).ok());
    let key = key.ok_or_else(|| rejection(ApiError::key_format()))?;
    let core = gateway.current_views().map_err(|_| ApiError::shutting_down())?;
    match core.views.accounts.keys.get(&key) {
        Some(it) if it.kind == KeyKind::Ed25519 => Ok(key),
        _ => Err(rejection(ApiError::key())),
    }
}

fn unit_of(query: &str) -> Result<TimeUnit, ApiError> {
    rest::time_unit(query_value(query, "timeUnit").as_deref().map(str::as_bytes))
}

/// Counts a connection attempt, or returns the rejection.
fn count_connect(gateway: &Gateway, peer: &Peer) -> Result<(), ApiError> {
    if gateway.shared.is_stopping() {
        return Err(ApiError::shutting_down());
    }
    if !gateway.options.rate_limits {
        return Ok(());
    }
    let now = gateway.orders(peer.placement.order_thread).state.now();
    gateway.shared.limits().connects.attempt(peer.address.ip(), now).map_err(|too_many| {
        let error = ApiError::new(-1034, too_many.to_string()).with_status(429);
        ApiError { retry_after: Some(too_many.retry_after_seconds), ..error }
    })
}

/// Charges the weight of a connection to the WebSocket API, or returns the rejection.
fn charge_connect(api: &Api, peer: &Peer, id: PeerId) -> Result<(), ApiError> {
    let gateway = &api.gateway;
    let scope = api.table.scope;
    let client = ClientId::of(id, None);
    let now = gateway.orders(peer.placement.order_thread).state.now();
    gateway.shared.limits().charge(scope, &client, CONNECT_WEIGHT, now)?;
    Ok(())
}

/// Counts a connection attempt and admits it, or returns the rejection.
fn admit(gateway: &Arc<Gateway>, peer: &Peer) -> Result<ConnectionPermit, ApiError> {
    count_connect(gateway, peer)?;
    gateway.admit().ok_or_else(|| {
        let max = gateway.options.connections_max;
        let text = format!("Too many concurrent connections; current limit is '{max}'.");
        ApiError::new(-1034, text).with_status(503)
    })
}

/// Accepts a connection to the WebSocket API.
pub async fn socket_api_route(
    State(api): Shared,
    ConnectInfo(peer): FromPeer,
    headers: HeaderMap,
    upgrade: UpgradeRequest,
    uri: Uri,
) -> Result<Response, ApiError> {
    let (gateway, table, headers) = (&api.gateway, api.table, &headers);
    check_client_origin(&gateway.options, &peer, headers)?;
    let query = uri.query().unwrap_or("");
    let unit = unit_of(query)?;
    let sbe = Sbe::of_query(query)?.filter(|_| table.scope == LimitScope::Spot);
    let cancel_on_disconnect = match query_value(query, "cancelOnDisconnect").as_deref() {
        Some("true") if table.scope == LimitScope::Futures => {
            return Err(socket_api::no_cancel_on_disconnect());
        }
        Some("true") => true,
        None | Some("false") => false,
        // Ignoring an invalid value would let the client believe that it is protected.
        Some(_) => return Err(ApiError::illegal("cancelOnDisconnect", "true|false")),
    };
    let return_rate_limits = query_value(query, "returnRateLimits").as_deref() != Some("false");
    let is_of_web_ui = is_web_ui_socket(&uri);
    let id =
        peer.id_of_request(is_of_web_ui || is_of_own_tool(headers, &gateway.options.addresses));
    let admitted = admit(gateway, &peer)?;
    charge_connect(&api, &peer, id)?;
    let connection = gateway.next_connection();
    let is_operator_allowed = check_operator(&gateway.options, &peer, headers).is_ok();
    let opened = ConnectParams {
        thread: peer.placement.order_thread,
        peer: id,
        unit: if sbe.is_some() { TimeUnit::Microsecond } else { unit },
        sbe,
        return_rate_limits,
        connection,
        cancel_on_disconnect,
        operator_address: is_operator_allowed.then_some(id.address),
        is_of_web_ui,
    };
    let codec =
        Codec::new(websocket::Role::Server, gateway.options.request_bytes_max, REQUESTS_READ_BYTES);
    Ok(upgrade.on_upgrade(codec, move |socket| async move {
        peer.fairness.on_upgrade();
        socket_api::serve(&api, socket, opened, &peer.fairness, admitted).await;
    }))
}

/// Accepts a connection to the streams of spot.
pub async fn streams_route(
    State(api): Shared,
    ConnectInfo(peer): FromPeer,
    headers: HeaderMap,
    upgrade: UpgradeRequest,
    uri: Uri,
) -> Result<Response, ApiError> {
    let query = uri.query().unwrap_or("");
    let unit = unit_of(query)?;
    let is_combined = stream_path(&uri).starts_with("/stream");
    let names = stream_names(&uri);
    let admitted = admit(&api.gateway, &peer)?;
    let is_sbe = wants_sbe_streams(&uri, &headers);
    let sbe_key = if is_sbe { Some(check_sbe_key(&api.gateway, &headers)?) } else { None };
    let start = Start { is_combined, names, unit, sbe_key, is_of_web_ui: is_web_ui_socket(&uri) };
    let has_listen_keys = api.gateway.options.listen_keys && !is_sbe;
    let route = Route {
        stream_of: |name| name.stream.clone(),
        user_data: has_listen_keys.then(Vec::new),
        messages_per_second: api.gateway.options.stream_messages_per_second,
        pong_timeout: api.gateway.options.pong_timeout,
    };
    serve_streams(api, peer, upgrade, (start, route), admitted)
}

/// Accepts a connection to the streams of another API.
pub fn open_streams(
    api: Arc<Api>,
    peer: Peer,
    upgrade: UpgradeRequest,
    start: Start,
    route: Route,
) -> Result<Response, ApiError> {
    let admitted = admit(&api.gateway, &peer)?;
    serve_streams(api, peer, upgrade, (start, route), admitted)
}

fn serve_streams(
    api: Arc<Api>,
    peer: Peer,
    upgrade: UpgradeRequest,
    (start, route): (Start, Route),
    admitted: ConnectionPermit,
) -> Result<Response, ApiError> {
    let codec = Codec::new(
        websocket::Role::Server,
        api.gateway.options.request_bytes_max,
        SUBSCRIPTION_READ_BYTES,
    );
    let connection = Connection::open(&api.streams, start, route, &peer.fairness)?;
    Ok(upgrade.on_upgrade(codec, move |socket| async move {
        peer.fairness.on_upgrade();
        connection.serve(socket, &peer.fairness, admitted).await;
    }))
}

/// Serves streams as server-sent events.
pub async fn sse_route(
    State(api): Shared,
    ConnectInfo(peer): FromPeer,
    headers: HeaderMap,
    uri: Uri,
) -> Result<Response, ApiError> {
    let query = uri.query().unwrap_or("");
    let unit = unit_of(query)?;
    // Browsers retry until the node is current, which must not use up their attempts.
    let is_counted =
        api.gateway.shared.is_stopping() || api.gateway.host.check_is_current().is_ok();
    if is_counted {
        count_connect(&api.gateway, &peer)?;
    }
    let names = stream_names_of("/stream", query);
    let header = headers.get("last-event-id").and_then(|it| it.to_str().ok()).map(str::to_owned);
    let last = header.or_else(|| query_value(query, "lastEventId"));
    let streams = Arc::clone(&api.streams);
    Ok(with_cors(events::handle(streams, query, names, last, unit, peer.fairness).await))
}
