//! The record of a bot's traffic: what it sent, and what it was told. A recording lane returns these
//! entries, and `drill bot` makes them from the bytes that pass its proxy.

use std::collections::BTreeMap;

use cli_support::text::one_line;
use methods::Method;
use protocol::Side;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::text::Millis;
use crate::truth::side_of;

/// A run keeps at most this many entries. A longer record counts as incomplete.
pub const ENTRIES_MAX: usize = 200_000;
/// The name of the user data stream in a record.
pub const USER_STREAM: &str = "user";

pub type Params = BTreeMap<String, String>;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Entry {
    pub number: u64,
    pub time: Millis,
    #[serde(default)]
    pub connection: u64,
    #[serde(flatten)]
    pub kind: Kind,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub enum Kind {
    /// A WebSocket or a FIX connection was opened.
    Open {
        path: String,
    },
    Request(Request),
    Response(Response),
    Event(Event),
    Close {
        by: Closer,
        rule: Option<String>,
    },
    /// The bot got a message that the lane could not decode.
    Unreadable,
}

/// The dialect of a FIX connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Dialect {
    #[serde(rename = "binance-fix")]
    Binance,
    #[serde(rename = "standard-fix")]
    Standard,
}

impl Dialect {
    /// Reads the path of an `open` entry. Returns `None` for a WebSocket.
    pub fn of(path: &str) -> Option<Dialect> {
        let is_standard = path.strip_prefix("fix:")?.starts_with("standard");
        Some(if is_standard { Dialect::Standard } else { Dialect::Binance })
    }

    pub const fn name(self) -> &'static str {
        match self {
            Dialect::Binance => "Binance FIX",
            Dialect::Standard => "standard FIX",
        }
    }
}

/// The dialects of a record's FIX connections, by their numbers.
pub fn fix_connections(record: &[Entry]) -> BTreeMap<u64, Dialect> {
    let dialect = |entry: &Entry| match &entry.kind {
        Kind::Open { path } => Some((entry.connection, Dialect::of(path)?)),
        _ => None,
    };
    record.iter().filter_map(dialect).collect()
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Request {
    /// The name in the WebSocket API, also for REST and FIX. A route without such a name has its path.
    pub method: String,
    #[serde(default)]
    pub params: Params,
    /// `futures`, or `None` for spot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api: Option<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Response {
    /// The number of the request's entry.
    pub request: u64,
    pub status: Option<u16>,
    pub body: Value,
    /// In seconds.
    pub retry_after: Option<u64>,
    pub weight: Option<u64>,
    pub delivered: bool,
    pub rule: Option<String>,
    /// The response that a rule replaced or withheld.
    pub real: Option<RealResponse>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RealResponse {
    pub status: u16,
    #[serde(default)]
    pub body: Value,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Event {
    pub stream: String,
    #[serde(default)]
    pub body: Value,
    pub delivered: bool,
    pub rule: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Closer {
    Client,
    Exchange,
}

impl Entry {
    /// The name of the rule that had a part in it.
    pub(crate) fn rule(&self) -> Option<&str> {
        match &self.kind {
            Kind::Response(Response { rule, .. })
            | Kind::Event(Event { rule, .. })
            | Kind::Close { rule, .. } => rule.as_deref(),
            _ => None,
        }
    }

    /// Drops the market data that the judge does not read, which is most of a record's size.
    pub fn shrink(&mut self) {
        const KEPT: [&str; 3] = ["e", "u", "lastUpdateId"];
        let body = match &mut self.kind {
            Kind::Event(event) if event.stream != USER_STREAM => &mut event.body,
            Kind::Response(it) if is_market_data(&it.body) => &mut it.body,
            _ => return,
        };
        match body {
            Value::Object(fields) => fields.retain(|name, _| KEPT.contains(&name.as_str())),
            _ => *body = Value::Null,
        }
    }
}

/// Whether a path or a list of streams has a valid futures listen key, which a lane records as [`USER_STREAM`].
pub(crate) fn names_user_stream(text: &str) -> bool {
    text.split(|it: char| !it.is_ascii_alphanumeric()).any(|it| it == USER_STREAM)
}

/// A depth snapshot, exchangeInfo or candles.
fn is_market_data(body: &Value) -> bool {
    body.get("lastUpdateId").is_some() || body.get("timezone").is_some() || body[0].is_array()
}

impl Request {
    pub fn param(&self, name: &str) -> Option<&str> {
        let mut of_futures = self.params.iter().take_while(|_| self.api.is_some());
        let in_other_case =
            || Some(of_futures.find(|(sent, _)| sent.eq_ignore_ascii_case(name))?.1);
        self.params.get(name).or_else(in_other_case).map(String::as_str)
    }

    /// Whether the parameter has this value, in any letter case.
    pub(crate) fn has(&self, name: &str, value: &str) -> bool {
        self.param(name).is_some_and(|own| own.eq_ignore_ascii_case(value))
    }

    pub fn is_fix(&self) -> bool {
        self.params.contains_key("msgType")
    }

    /// Returns `None` for a request that the exchange does not have, and for a handshake or a control message.
    pub(crate) fn known_method(&self) -> Option<Method> {
        Method::of_label(&self.method)
    }

    pub(crate) fn is(&self, method: Method) -> bool {
        self.method == method.label()
    }

    pub(crate) fn kind(&self) -> Option<methods::Kind> {
        // The cancel/replace of standard FIX keeps the order's id.
        if self.param("msgType") == Some("G") {
            return Some(methods::Kind::Amend);
        }
        self.known_method().map(Method::kind)
    }

    /// Whether it changes an order that keeps its id.
    pub fn amends_order(&self) -> bool {
        self.kind() == Some(methods::Kind::Amend)
    }

    pub fn places_order(&self) -> bool {
        use methods::Kind::{Place, PlaceList, Replace};
        matches!(self.kind(), Some(Place | PlaceList | Replace))
    }

    /// Whether it places or amends an order, or places a conditional order of futures.
    pub fn sends_order(&self) -> bool {
        self.amends_order() || self.kind().is_some_and(methods::Kind::creates_orders)
    }

    /// Whether it places a stop or a take-profit that waits for its trigger, alone or in a list.
    pub(crate) fn places_conditional_order(&self) -> bool {
        self.places_stop() || self.has_order_type("TAKE_PROFIT")
    }

    pub(crate) fn places_stop(&self) -> bool {
        self.has_order_type("STOP")
            || self.kind() == Some(methods::Kind::PlaceList) && self.param("stopPrice").is_some()
    }

    fn has_order_type(&self, part: &str) -> bool {
        let mut params = self.params.iter();
        params.any(|(name, value)| {
            name.to_lowercase().ends_with("type") && value.to_uppercase().contains(part)
        })
    }

    /// Whether it asks for orders, order lists, conditional orders or trades.
    pub(crate) fn queries_orders(&self) -> bool {
        self.kind() == Some(methods::Kind::OrderQuery)
    }

    /// Whether it asks for balances or positions.
    pub(crate) fn queries_account(&self) -> bool {
        self.is(Method::AccountStatus) || self.is(Method::Positions)
    }

    pub(crate) fn side(&self) -> Option<Side> {
        self.param("side").map(|side| side_of(side.eq_ignore_ascii_case("BUY")))
    }

    pub fn cancels_order(&self) -> bool {
        matches!(self.kind(), Some(methods::Kind::Cancel | methods::Kind::Replace))
    }

    /// Whether it places a futures order that can only reduce a position, which a closing one in hedge mode is.
    pub(crate) fn places_reduce_only_order(&self) -> bool {
        let closed_side = if self.has("side", "BUY") { "SHORT" } else { "LONG" };
        self.places_order()
            && (self.has("reduceOnly", "true") || self.has("positionSide", closed_side))
    }

    pub fn is_signed(&self) -> bool {
        self.params.contains_key("timestamp")
    }

    /// The Logon of a FIX session that gets reports counts too.
    pub fn subscribes_to_user_data(&self) -> bool {
        self.is(Method::Subscribe)
            || self.is(Method::SubscribeWithSignature)
            || self.is_fix() && self.param("userData").is_some()
            || self.method == "SUBSCRIBE" && self.param("streams").is_some_and(names_user_stream)
    }

    /// The id of the existing order that the request is about.
    pub fn order_id(&self) -> Option<u64> {
        self.param("orderId").or(self.param("cancelOrderId"))?.parse().ok()
    }

    /// The client order id of the existing order that the request is about.
    pub fn client_order_id(&self) -> Option<&str> {
        self.param("origClientOrderId").or(self.param("cancelOrigClientOrderId"))
    }
}

impl Response {
    pub fn is_success(&self) -> bool {
        self.delivered && matches!(self.status, Some(101 | 200..300))
    }

    /// Whether the bot received an error.
    pub fn is_error(&self) -> bool {
        self.delivered && !self.is_success()
    }

    /// Whether the bot cannot tell from this response if its request was executed.
    pub fn leaves_outcome_unknown(&self) -> bool {
        let is_unknown = matches!(self.status, Some(408 | 500..)) && self.code() != Some(-1008);
        !self.delivered || is_unknown
    }

    pub fn code(&self) -> Option<i64> {
        self.body["code"].as_i64()
    }

    pub fn message(&self) -> &str {
        self.body["msg"].as_str().unwrap_or("")
    }

    /// `-1013 Filter failure: LOT_SIZE`, or `HTTP 502` for a response that is not JSON.
    pub fn error_text(&self) -> String {
        match self.code() {
            Some(code) => format!("{code} {}", one_line(self.message().trim_end_matches('.'), 110)),
            None => format!("HTTP {}", self.status.unwrap_or(0)),
        }
    }
}

impl Event {
    /// If it is a report about an order: the event's name, and the fields of the order.
    pub(crate) fn order_report(&self) -> Option<(&'static str, &Value)> {
        match self.body["e"].as_str().filter(|_| self.stream == USER_STREAM)? {
            "executionReport" => Some(("executionReport", &self.body)),
            "ORDER_TRADE_UPDATE" => Some(("ORDER_TRADE_UPDATE", &self.body["o"])),
            _ => None,
        }
    }

    /// Whether it says that the listen key has expired, after which the stream is silent.
    pub(crate) fn is_key_expiry(&self) -> bool {
        self.body["e"] == "listenKeyExpired"
    }

    /// Whether it is an update of a diff depth stream, from which a client keeps its own book.
    pub fn is_depth_update(&self) -> bool {
        self.stream.split('@').nth(1) == Some("depth")
    }
}
