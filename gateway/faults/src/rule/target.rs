//! The values of a rule's `on`: the requests, connections and events that it is about.

use std::collections::BTreeSet;
use std::fmt;

use gateway_binance::endpoint::{Endpoint, Handler, Security};
use gateway_binance::params::Params;
use gateway_binance::request::{SPOT, session_methods};
use gateway_core::state::limits::LimitScope;
use gateway_core::wire::QUOTE_SUBSTITUTE;
use gateway_futures::{FUTURES, table_of};
use serde_json::value::RawValue;

use super::fields::suggestion;

/// The execution types and event types of user data. FIX lacks the last three.
const USER_EVENTS: [&str; 12] = [
    "NEW",
    "CANCELED",
    "REPLACED",
    "REJECTED",
    "TRADE",
    "EXPIRED",
    "TRADE_PREVENTION",
    "executionReport",
    "listStatus",
    "outboundAccountPosition",
    "balanceUpdate",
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
/// The futures paths whose commands place, change or cancel orders.
const FUTURES_ORDER_PATHS: [&str; 5] = [
    "/fapi/v1/order",
    "/fapi/v1/batchOrders",
    "/fapi/v1/allOpenOrders",
    "/fapi/v1/algoOrder",
    "/fapi/v1/algoOpenOrders",
];
const PLACING_METHODS: [&str; 3] = ["order.place", "algoOrder.place", "batchOrders.place"];
/// Paths that clients request although they have no endpoint in the table.
const OTHER_PATHS: [&str; 5] = ["/sapi/", "/fapi/", "/dapi/", "/eapi/", "/api/v3/userDataStream"];
/// The methods that FIX messages stand for.
pub(crate) const FIX_METHODS: &str = "order.place order.cancel order.cancelReplace order.amend.keepPriority \
    openOrders.cancelAll orderList.cancel orderList.place.oco orderList.place.oto orderList.place.otoco \
    orderList.place.opo orderList.place.opoco order.status openOrders.status account.rateLimits.orders \
    exchangeInfo depth ticker.book";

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
            return match USER_EVENTS
                .iter()
                .chain(&FUTURES_EVENTS)
                .find(|it| it.eq_ignore_ascii_case(kind))
            {
                Some(kind) => Ok(Target::User(Some((*kind).to_owned()))),
                None => Err(format!(
                    "`on`: user data has no events {kind:?}; use one of {}, {}",
                    USER_EVENTS.join(", "),
                    FUTURES_EVENTS.join(", ")
                )),
            };
        }
        let is_path = endpoints().any(|it| it.rest.1 == text)
            || OTHER_PATHS.iter().any(|it| text.starts_with(it));
        match text {
            "trade" => Ok(Target::Trade),
            "opening" => Ok(Target::Opening),
            "query" => Ok(Target::Query),
            "*" => Ok(Target::AnyRequest),
            "connect" => Ok(Target::Connect),
            "user" => Ok(Target::User(None)),
            "stream" => Ok(Target::Stream("*".to_owned())),
            _ if text.starts_with('/') && is_path => Ok(Target::Path(text.to_owned())),
            _ if methods().any(|it| it == text) => Ok(Target::Method(text.to_owned())),
            _ => {
                let known = methods().chain(endpoints().map(|it| it.rest.1));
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

    /// Returns the endpoints of the table that it covers.
    pub(super) fn endpoints(&self) -> impl Iterator<Item = &'static Endpoint> {
        endpoints().filter(move |it| self.covers(it))
    }

    fn covers(&self, it: &Endpoint) -> bool {
        match self {
            Target::Method(method) => without_version(it.method) == method,
            Target::Path(path) => it.rest.1 == path,
            Target::Trade => changes_orders(it),
            Target::Opening => PLACING_METHODS.contains(&it.method),
            Target::Query => !changes_orders(it),
            Target::AnyRequest => true,
            Target::Connect | Target::User(_) | Target::Stream(_) => false,
        }
    }

    /// Whether this API has requests or events that it covers.
    pub(super) fn exists_in(&self, api: LimitScope) -> bool {
        let is_futures = api == LimitScope::Futures;
        let table = if is_futures { &FUTURES } else { &SPOT };
        match self {
            Target::Method(method) if session_methods().any(|it| it == method) => {
                !is_futures || method.starts_with("session.") || FUTURES.of_method(method).is_some()
            }
            Target::Method(_) => table.endpoints().any(|it| self.covers(it)),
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
        let has_path = |it: &str| ["start", "ping", "stop"].iter().any(|end| it.ends_with(end));
        matches!(self, Target::Method(it) if self.endpoints().next().is_none() && !has_path(it))
    }

    /// Whether FIX has messages that it covers.
    pub(super) fn exists_in_fix(&self) -> bool {
        match self {
            Target::Method(method) => FIX_METHODS.split(' ').any(|it| it == method),
            Target::Path(_) => false,
            Target::User(Some(kind)) => USER_EVENTS[..USER_EVENTS.len() - 3].contains(&&**kind),
            _ => true,
        }
    }

    /// Whether all its requests come without an API key.
    pub(super) fn is_public(&self) -> bool {
        let mut covered = self.endpoints().peekable();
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

fn endpoints() -> impl Iterator<Item = &'static Endpoint> {
    SPOT.endpoints().chain(FUTURES.endpoints())
}

fn methods() -> impl Iterator<Item = &'static str> {
    let of_endpoints = endpoints().map(|it| without_version(it.method));
    of_endpoints.filter(|it| !it.is_empty()).chain(session_methods())
}

/// The names that a lane's record gives to requests. An endpoint without a method is named by its path.
pub(crate) fn recorded_methods() -> BTreeSet<&'static str> {
    let paths = endpoints().filter(|it| it.method.is_empty()).map(|it| it.rest.1);
    methods().chain(paths).chain(["connect"]).collect()
}

/// Returns the name of a method for rules and records, which is the same for all its versions.
pub(crate) fn without_version(method: &str) -> &str {
    ["v1/", "v2/", "v3/"].iter().find_map(|it| method.strip_prefix(it)).unwrap_or(method)
}

/// Whether the endpoint ignores an API key.
pub(crate) fn is_public(endpoint: &Endpoint) -> bool {
    endpoint.security == Security::None && !matches!(endpoint.handler, Handler::ListenKey(_))
}

/// Whether the endpoint places, changes or cancels orders.
pub(crate) fn changes_orders(endpoint: &Endpoint) -> bool {
    match endpoint.handler {
        Handler::Command(_) => !["", "order.test"].contains(&endpoint.method),
        Handler::Actions(_) => FUTURES_ORDER_PATHS.contains(&endpoint.rest.1),
        _ => false,
    }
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
pub(crate) fn opens_position(method: &str, params: &Params<'_>) -> bool {
    let reduces = |order: &Params<'_>| {
        let is = |name, value| order.get(name).is_some_and(|it| it.eq_ignore_ascii_case(value));
        is("reduceOnly", "true")
            || is("closePosition", "true")
            || is("positionSide", if is("side", "SELL") { "LONG" } else { "SHORT" })
    };
    let Some(batch) = params.get("batchOrders").map(|it| it.replace(QUOTE_SUBSTITUTE, "\"")) else {
        return PLACING_METHODS.contains(&method) && !reduces(params);
    };
    let orders: Vec<&RawValue> = serde_json::from_str(&batch).unwrap_or_default();
    PLACING_METHODS.contains(&method)
        && orders.into_iter().flat_map(Params::of_json).any(|it| !reduces(&it))
}
