//! The values of a rule's `on`: the requests, connections and events that it is about.

use std::collections::BTreeSet;
use std::fmt;

use binance_api::endpoint::Endpoint;
use binance_api::params::Params;
use binance_api::request::session_methods;
use binance_api::table::EndpointTable;
use binance_futures::FUTURES;
use binance_spot::SPOT;
use gateway_core::state::limits::LimitScope;
use gateway_core::wire::QUOTE_SUBSTITUTE;
use methods::{Kind, Method};
use serde_json::value::RawValue;

use super::fields::suggestion;

/// The execution types of spot's reports.
const EXECUTIONS: [&str; 7] =
    ["NEW", "CANCELED", "REPLACED", "REJECTED", "TRADE", "EXPIRED", "TRADE_PREVENTION"];
/// The event types of spot's user data. FIX has only the first two.
pub(crate) const USER_EVENTS: [&str; 6] = [
    "executionReport",
    "listStatus",
    "outboundAccountPosition",
    "balanceUpdate",
    "marginCall",
    "eventStreamTerminated",
];
/// The execution type and the event types that only futures have.
pub(crate) const FUTURES_EVENTS: [&str; 8] = [
    "AMENDMENT",
    "TRADE_LITE",
    "MARGIN_CALL",
    "ORDER_TRADE_UPDATE",
    "ALGO_UPDATE",
    "ACCOUNT_CONFIG_UPDATE",
    "ACCOUNT_UPDATE",
    "listenKeyExpired",
];
/// The execution types that spot and futures have in common.
const SHARED_EXECUTIONS: [&str; 4] = ["NEW", "CANCELED", "TRADE", "EXPIRED"];
/// Paths that clients request although they have no endpoint in the table.
const OTHER_PATHS: [&str; 5] = ["/sapi/", "/fapi/", "/dapi/", "/eapi/", "/api/v3/userDataStream"];
/// The methods that FIX messages stand for.
pub(crate) const FIX_METHODS: &[Method] = &[
    Method::PlaceOrder,
    Method::CancelOrder,
    Method::CancelReplace,
    Method::AmendOrder,
    Method::CancelAllOrders,
    Method::CancelOrderList,
    Method::PlaceOco,
    Method::PlaceOto,
    Method::PlaceOtoco,
    Method::PlaceOpo,
    Method::PlaceOpoco,
    Method::OrderStatus,
    Method::OpenOrders,
    Method::OrderRateLimits,
    Method::ExchangeInfo,
    Method::Depth,
    Method::BookTicker,
];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Target {
    /// A method of the WebSocket API, and the same request over REST.
    Method(String),
    /// A REST path, with any verb.
    Path(String),
    Trade,
    /// New futures orders that can open or increase a position.
    Opening,
    Query,
    AnyRequest,
    Connect,
    /// User data of one execution type or event type, or all of it.
    User(Option<String>),
    /// Market streams whose name fits a pattern with `*`.
    Stream(String),
}

impl Target {
    pub(crate) fn parse(text: &str) -> Result<Target, String> {
        if let Some(pattern) = text.strip_prefix("stream:") {
            return Ok(Target::Stream(pattern.to_owned()));
        }
        if let Some(kind) = text.strip_prefix("user:") {
            let known = [&EXECUTIONS[..], &USER_EVENTS, &FUTURES_EVENTS].concat();
            return match known.iter().find(|name| name.eq_ignore_ascii_case(kind)) {
                Some(kind) => Ok(Target::User(Some((*kind).to_owned()))),
                None => Err(format!(
                    "`on`: user data has no events {kind:?}; use one of {}",
                    known.join(", ")
                )),
            };
        }
        let is_path =
            paths().any(|path| path == text) || OTHER_PATHS.iter().any(|it| text.starts_with(it));
        match text {
            "trade" => Ok(Target::Trade),
            "opening" => Ok(Target::Opening),
            "query" => Ok(Target::Query),
            "*" => Ok(Target::AnyRequest),
            "connect" => Ok(Target::Connect),
            "user" => Ok(Target::User(None)),
            "stream" => Ok(Target::Stream("*".to_owned())),
            _ if text.starts_with('/') && is_path => Ok(Target::Path(text.to_owned())),
            _ if method_names().any(|name| name == text) => Ok(Target::Method(text.to_owned())),
            _ => {
                let known = method_names().chain(paths());
                Err(format!(
                    "`on`: no request is named {text:?}{}; use a method of the WebSocket API such as \
                     order.place, a REST path, trade, query, *, connect, user or stream:PATTERN",
                    suggestion(text, known)
                ))
            }
        }
    }

    pub(crate) const fn is_request(&self) -> bool {
        !matches!(self, Target::Connect | Target::User(_) | Target::Stream(_))
    }

    pub(crate) const fn is_event(&self) -> bool {
        matches!(self, Target::User(_) | Target::Stream(_))
    }

    /// Returns the endpoints that it covers.
    pub(super) fn endpoints(&self) -> impl Iterator<Item = &'static Endpoint> {
        let tables = [&SPOT, &FUTURES].into_iter().filter(|table| match self {
            Target::Path(path) => table_of(path).scope == table.scope,
            _ => true,
        });
        tables.flat_map(EndpointTable::endpoints).filter(|endpoint| self.covers(endpoint.method))
    }

    pub(super) fn methods(&self) -> impl Iterator<Item = Method> {
        self.endpoints().map(|endpoint| endpoint.method)
    }

    fn covers(&self, method: Method) -> bool {
        match self {
            Target::Method(label) => method.label() == label,
            Target::Path(path) => method.routes().any(|route| route.path == path),
            Target::Trade => method.kind().changes_orders(),
            Target::Opening => can_open(method),
            Target::Query => !method.kind().changes_orders(),
            Target::AnyRequest => true,
            Target::Connect | Target::User(_) | Target::Stream(_) => false,
        }
    }

    /// Whether this API has requests or events that it covers.
    pub(super) fn exists_in(&self, api: LimitScope) -> bool {
        let is_futures = api == LimitScope::Futures;
        let table = if is_futures { &FUTURES } else { &SPOT };
        match self {
            Target::Method(label) if session_methods().any(|method| method.label() == label) => {
                !is_futures || label.starts_with("session.") || FUTURES.of_name(label).is_some()
            }
            Target::Method(_) => table.endpoints().any(|endpoint| self.covers(endpoint.method)),
            Target::Opening => is_futures,
            Target::Path(path) => table_of(path).scope == api,
            Target::User(Some(kind)) => {
                SHARED_EXECUTIONS.contains(&&**kind)
                    || FUTURES_EVENTS.contains(&&**kind) == is_futures
            }
            _ => true,
        }
    }

    /// Whether it is a method that only a session of the WebSocket API has.
    pub(super) fn is_session_method(&self) -> bool {
        let Target::Method(label) = self else { return false };
        Method::of_label(label).is_some_and(|method| method.kind() == Kind::Session)
    }

    /// Whether FIX has messages that it covers.
    pub(super) fn exists_in_fix(&self) -> bool {
        match self {
            Target::Method(_) => FIX_METHODS.iter().any(|method| self.covers(*method)),
            Target::Path(_) => false,
            Target::User(Some(kind)) => {
                EXECUTIONS.contains(&&**kind) || USER_EVENTS[..2].contains(&&**kind)
            }
            _ => true,
        }
    }

    /// Whether all its requests come without an API key.
    pub(super) fn is_public(&self) -> bool {
        let mut covered = self.methods().peekable();
        covered.peek().is_some() && covered.all(is_public)
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Method(text) | Target::Path(text) => f.write_str(text),
            Target::Opening => f.write_str("opening"),
            Target::Trade => f.write_str("trade"),
            Target::Query => f.write_str("query"),
            Target::AnyRequest => f.write_str("*"),
            Target::Connect => f.write_str("connect"),
            Target::User(None) => f.write_str("user"),
            Target::User(Some(kind)) => write!(f, "user:{kind}"),
            Target::Stream(pattern) => write!(f, "stream:{pattern}"),
        }
    }
}

/// Returns the endpoints that serve a path.
pub(crate) fn table_of(path: &str) -> &'static EndpointTable {
    if binance_futures::has_path(path) { &FUTURES } else { &SPOT }
}

/// Returns the names by which a rule can select a method.
fn method_names() -> impl Iterator<Item = &'static str> {
    Method::ALL.iter().filter(|method| method.name().is_some()).map(|method| method.label())
}

fn paths() -> impl Iterator<Item = &'static str> {
    Method::ALL.iter().flat_map(|method| method.routes()).map(|route| route.path)
}

/// The names that a lane's record gives to requests.
pub(crate) fn recorded_methods() -> BTreeSet<&'static str> {
    Method::ALL.iter().map(|method| method.label()).chain(["connect"]).collect()
}

/// Whether a request ignores an API key.
pub(crate) fn is_public(method: Method) -> bool {
    matches!(method.kind(), Kind::PriceQuery | Kind::PublicQuery)
}

/// Whether a request of futures can open a position.
fn can_open(method: Method) -> bool {
    matches!(method.kind(), Kind::Place | Kind::PlaceConditional)
}

/// Whether the text fits the pattern, in which `*` stands for any characters. Letter case is ignored in the
/// symbol, which ends at the first `@`.
pub(crate) fn fits(pattern: &str, text: &str) -> bool {
    let pattern = match pattern.split_once('@') {
        Some((symbol, rest)) if !symbol.contains(['!', '*']) => {
            format!("{}@{rest}", symbol.to_lowercase())
        }
        _ => pattern.to_owned(),
    };
    let mut parts = pattern.split('*');
    let Some(mut rest) = parts.next().and_then(|first| text.strip_prefix(first)) else {
        return false;
    };
    let Some(last) = parts.next_back() else { return rest.is_empty() };
    for part in parts {
        match rest.split_once(part) {
            Some((_, after)) => rest = after,
            None => return false,
        }
    }
    rest.ends_with(last)
}

/// Whether a futures request has a new order that is not reduce-only.
pub(crate) fn opens_position(label: &str, params: &Params<'_>) -> bool {
    if !Method::of_label(label).is_some_and(can_open) {
        return false;
    }
    let reduces = |order: &Params<'_>| {
        let is = |name, value| order.get(name).is_some_and(|it| it.eq_ignore_ascii_case(value));
        is("reduceOnly", "true")
            || is("closePosition", "true")
            || is("positionSide", if is("side", "SELL") { "LONG" } else { "SHORT" })
    };
    if !params.has("batchOrders") {
        return !reduces(params);
    }
    batch_orders(params).iter().any(|order| !reduces(order))
}

/// Returns the orders in a futures batch.
pub(crate) fn batch_orders(params: &Params<'_>) -> Vec<Params<'static>> {
    let Some(batch) = params.get("batchOrders") else { return Vec::new() };
    let batch = batch.replace(QUOTE_SUBSTITUTE, "\"");
    let orders: Vec<&RawValue> = serde_json::from_str(&batch).unwrap_or_default();
    orders.into_iter().flat_map(Params::of_batch_item).map(|order| order.to_owned()).collect()
}
