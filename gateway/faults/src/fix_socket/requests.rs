//! FIX requests as the methods and parameters of the WebSocket API, and the messages that respond to them.

use binance_api::params::Params;
use fix::{Message, msg_type, tag};
use methods::{Kind, Method};
use serde_json::{Map, Value};

use super::fields::{is_resent, seq_num, text};
use super::logon::Logon;
use crate::request::CONNECT;
use crate::rule::types::{Action, Executed};
use crate::rule_set::Allows;

/// The methods of requests that no rule matches, like the control messages of streams.
const SUBSCRIBE: &str = "SUBSCRIBE";
const UNSUBSCRIBE: &str = "UNSUBSCRIBE";
const RESEND: &str = "RESEND";
const UNSUPPORTED: &str = "UNSUPPORTED";
/// A longer id is cut short.
const ID_LENGTH_MAX: usize = 128;

/// A request in the terms of the JSON API.
#[derive(Debug, Clone)]
pub(super) struct FixRequest {
    pub(super) method: &'static str,
    pub(super) msg_type: String,
    pub(super) seq_num: u32,
    /// The id that its response repeats.
    pub(super) id: String,
    /// The id of the order or list that it names, if the response may have no other.
    target_id: String,
    /// An XCN that ends with the failure of its cancel.
    stops_on_failure: bool,
}

/// The part that a message has in the response to a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    /// More messages follow.
    Leading,
    Last,
}

impl FixRequest {
    /// Returns `None` for a message that only keeps the session going.
    pub(super) fn read(message: &Message<'_>) -> Option<FixRequest> {
        let names_list = [tag::LIST_ID, tag::ORIG_CL_LIST_ID].map(|it| message.get(it).is_some());
        let (method, id_tag) = match message.msg_type() {
            msg_type::HEARTBEAT
            | msg_type::TEST_REQUEST
            | msg_type::REJECT
            | msg_type::SEQUENCE_RESET
            | msg_type::LOGOUT => return None,
            msg_type::LOGON => (CONNECT, 0),
            msg_type::RESEND_REQUEST => (RESEND, 0),
            msg_type::NEW_ORDER_SINGLE => (Method::PlaceOrder.label(), tag::CL_ORD_ID),
            msg_type::NEW_ORDER_LIST => (list_method(message).label(), tag::CL_LIST_ID),
            msg_type::ORDER_CANCEL_REQUEST if names_list.contains(&true) => {
                (Method::CancelOrderList.label(), tag::CL_ORD_ID)
            }
            msg_type::ORDER_CANCEL_REQUEST => (Method::CancelOrder.label(), tag::CL_ORD_ID),
            msg_type::ORDER_CANCEL_REPLACE_REQUEST
            | msg_type::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE => {
                (Method::CancelReplace.label(), tag::CL_ORD_ID)
            }
            msg_type::ORDER_AMEND_KEEP_PRIORITY_REQUEST => {
                (Method::AmendOrder.label(), tag::CL_ORD_ID)
            }
            msg_type::ORDER_MASS_CANCEL_REQUEST => {
                (Method::CancelAllOrders.label(), tag::CL_ORD_ID)
            }
            msg_type::ORDER_STATUS_REQUEST => (Method::OrderStatus.label(), tag::CL_ORD_ID),
            msg_type::ORDER_MASS_STATUS_REQUEST => {
                (Method::OpenOrders.label(), tag::MASS_STATUS_REQ_ID)
            }
            msg_type::LIMIT_QUERY => (Method::OrderRateLimits.label(), tag::REQ_ID),
            msg_type::SECURITY_LIST_REQUEST => {
                (Method::ExchangeInfo.label(), tag::INSTRUMENT_REQ_ID)
            }
            msg_type::MARKET_DATA_REQUEST => (market_data_method(message), tag::MD_REQ_ID),
            msg_type::SECURITY_STATUS_REQUEST => (UNSUPPORTED, tag::SECURITY_STATUS_REQ_ID),
            msg_type::TRADING_SESSION_STATUS_REQUEST => (UNSUPPORTED, tag::TRAD_SES_REQ_ID),
            _ => (UNSUPPORTED, 0),
        };
        let targets = [tag::ORDER_ID, tag::ORIG_CL_ORD_ID, tag::LIST_ID, tag::ORIG_CL_LIST_ID];
        let target_id = targets.map(|it| id(message, it)).into_iter().find(|it| !it.is_empty());
        Some(FixRequest {
            method,
            msg_type: id(message, tag::MSG_TYPE).to_owned(),
            seq_num: seq_num(message),
            id: id(message, id_tag).to_owned(),
            target_id: target_id.unwrap_or_default().to_owned(),
            stops_on_failure: text(message, tag::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE_MODE)
                == "1",
        })
    }

    pub(super) fn is_unsubscribe(&self) -> bool {
        self.method == UNSUBSCRIBE
    }

    /// Whether a response is sure to come. A subscription to trades has none, unless it fails.
    pub(super) fn expects_response(&self) -> bool {
        ![SUBSCRIBE, UNSUBSCRIBE, RESEND].contains(&self.method)
    }

    /// Returns the TestReqID of the TestRequest that the session gets in its place.
    pub(super) fn substitute_id(&self) -> String {
        format!("fault-{}", self.seq_num)
    }

    /// Returns the actions that have an effect on it.
    pub(super) fn allows(&self, message: &Message<'_>, logon: &Logon) -> Allows {
        if is_resent(message) || self.method.starts_with(|it: char| it.is_ascii_uppercase()) {
            return |_| false;
        }
        match (logon.is_standard, window(message, logon).is_some()) {
            (true, _) => |it| !is_late(it) && !matches!(it, Action::Lag(_) | Action::Novelty),
            (false, false) => |it| !is_late(it) && !matches!(it, Action::Lag(_) | Action::Clock(_)),
            (false, true) => |it| !matches!(it, Action::Lag(_)),
        }
    }

    /// Returns its parameters as a JSON object. `of_order` are those that its dialect has translated. Keys, secrets
    /// and signatures are left out.
    pub(super) fn params(
        &self,
        message: &Message<'_>,
        logon: &Logon,
        of_order: &Params<'_>,
    ) -> Value {
        let mut params = Map::new();
        let mut add = |name: &str, value: &str| {
            if !value.is_empty() {
                params.insert(name.to_owned(), value.into());
            }
        };
        add("msgType", &self.msg_type);
        add("msgSeqNum", text(message, tag::MSG_SEQ_NUM));
        for (tag, name) in self.identifying_tags() {
            add(name, text(message, *tag));
        }
        for (name, value) in of_order.pairs() {
            add(name, value);
        }
        if self.method == CONNECT && logon.has_reports {
            add("userData", "true");
        }
        if let Some(window) = window(message, logon) {
            let sent = message.time(tag::SENDING_TIME).ok().flatten().unwrap_or_default();
            add("timestamp", &(sent.0 / 1_000).to_string());
            add("recvWindow", window);
        }
        params.into()
    }

    /// Returns the tags that identify it, with their names. A message has these even if its dialect rejects it.
    fn identifying_tags(&self) -> impl Iterator<Item = &'static (u32, &'static str)> {
        const COMMON: &[(u32, &str)] = &[(tag::SYMBOL, "symbol"), (tag::POSS_DUP_FLAG, "possDup")];
        let own: &[(u32, &str)] = match (self.method, Method::of_label(self.method)) {
            (CONNECT, _) => &[(tag::SENDER_COMP_ID, "senderCompId")],
            (RESEND, _) => &[(tag::BEGIN_SEQ_NO, "beginSeqNo"), (tag::END_SEQ_NO, "endSeqNo")],
            (_, Some(Method::CancelReplace)) => &[
                (tag::CL_ORD_ID, "newClientOrderId"),
                (tag::ORDER_ID, "cancelOrderId"),
                (tag::ORIG_CL_ORD_ID, "cancelOrigClientOrderId"),
            ],
            (_, Some(Method::OrderStatus)) => {
                &[(tag::ORDER_ID, "orderId"), (tag::CL_ORD_ID, "origClientOrderId")]
            }
            (_, Some(Method::CancelOrderList)) => {
                &[(tag::LIST_ID, "orderListId"), (tag::ORIG_CL_LIST_ID, "listClientOrderId")]
            }
            (_, Some(method)) if method.kind() == Kind::PlaceList => {
                &[(tag::CL_LIST_ID, "listClientOrderId")]
            }
            _ => &[
                (tag::CL_ORD_ID, "newClientOrderId"),
                (tag::ORDER_ID, "orderId"),
                (tag::ORIG_CL_ORD_ID, "origClientOrderId"),
            ],
        };
        COMMON.iter().chain(own)
    }

    /// Returns the part that a message of the server has in its response, if any.
    pub(super) fn part_of_response(&self, message: &Message<'_>) -> Option<Part> {
        use msg_type as t;
        let has_id = |tag| id(message, tag) == self.id;
        let has_target = |tags: &[u32]| tags.iter().any(|it| id(message, *it) == self.target_id);
        let is_report = |types: &[&str]| types.contains(&text(message, tag::EXEC_TYPE));
        let is_last = match (self.msg_type.as_str(), message.msg_type()) {
            (t::LOGON, sent) => [t::LOGON, t::LOGOUT, t::REJECT].contains(&sent),
            (_, t::REJECT | t::BUSINESS_MESSAGE_REJECT) => {
                message.number(tag::REF_SEQ_NUM) == Ok(Some(self.seq_num.into()))
            }
            (t::ORDER_MASS_STATUS_REQUEST, t::EXECUTION_REPORT) => {
                let is_last = text(message, tag::LAST_RPT_REQUESTED) == "Y";
                let part = if is_last { Part::Last } else { Part::Leading };
                return has_id(tag::MASS_STATUS_REQ_ID).then_some(part);
            }
            (t::ORDER_STATUS_REQUEST, t::EXECUTION_REPORT) => {
                is_report(&["I"]) && message.get(tag::MASS_STATUS_REQ_ID).is_none()
            }
            (t::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE, t::ORDER_CANCEL_REJECT) => {
                self.stops_on_failure && has_target(&[tag::ORDER_ID, tag::ORIG_CL_ORD_ID])
            }
            (
                t::NEW_ORDER_SINGLE | t::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE,
                t::EXECUTION_REPORT,
            ) => has_id(tag::CL_ORD_ID) && is_report(&["0", "8", "A", "I"]),
            (t::ORDER_CANCEL_REQUEST, t::EXECUTION_REPORT) => {
                has_id(tag::CL_ORD_ID) && is_report(&["4"])
            }
            (t::ORDER_CANCEL_REQUEST, t::LIST_STATUS) => {
                self.method == Method::CancelOrderList.label()
                    && has_target(&[tag::LIST_ID, tag::CL_LIST_ID, tag::ORIG_CL_LIST_ID])
            }
            (
                t::ORDER_CANCEL_REPLACE_REQUEST | t::ORDER_AMEND_KEEP_PRIORITY_REQUEST,
                t::EXECUTION_REPORT,
            ) => has_id(tag::CL_ORD_ID) && is_report(&["4", "5"]),
            (t::ORDER_CANCEL_REQUEST | t::ORDER_CANCEL_REPLACE_REQUEST, t::ORDER_CANCEL_REJECT)
            | (t::ORDER_AMEND_KEEP_PRIORITY_REQUEST, t::ORDER_AMEND_REJECT)
            | (t::ORDER_MASS_CANCEL_REQUEST, t::ORDER_MASS_CANCEL_REPORT) => has_id(tag::CL_ORD_ID),
            (t::NEW_ORDER_LIST, t::LIST_STATUS) => has_id(tag::CL_LIST_ID),
            (t::SECURITY_STATUS_REQUEST, t::SECURITY_STATUS) => has_id(tag::SECURITY_STATUS_REQ_ID),
            (t::TRADING_SESSION_STATUS_REQUEST, t::TRADING_SESSION_STATUS) => {
                has_id(tag::TRAD_SES_REQ_ID)
            }
            (t::LIMIT_QUERY, t::LIMIT_RESPONSE) => has_id(tag::REQ_ID),
            (t::SECURITY_LIST_REQUEST, t::SECURITY_LIST) => has_id(tag::INSTRUMENT_REQ_ID),
            (t::MARKET_DATA_REQUEST, t::MARKET_DATA_SNAPSHOT | t::MARKET_DATA_REQUEST_REJECT) => {
                has_id(tag::MD_REQ_ID)
            }
            _ => false,
        };
        is_last.then_some(Part::Last)
    }
}

fn id<'a>(message: &Message<'a>, tag: u32) -> &'a str {
    let id = text(message, tag);
    &id[..id.floor_char_boundary(ID_LENGTH_MAX)]
}

/// Returns the RecvWindow of an order message of Binance FIX. Without one, the exchange does not check its time.
fn window<'a>(message: &Message<'a>, logon: &'a Logon) -> Option<&'a str> {
    let is_order = ["D", "E", "F", "q", "XCN", "XAK"].contains(&message.msg_type());
    let windows = [text(message, tag::RECV_WINDOW), &logon.recv_window];
    windows.into_iter().find(|it| is_order && !logon.is_standard && !it.is_empty())
}

const fn is_late(action: &Action) -> bool {
    matches!(
        action,
        Action::Fail { executed: Executed::Late, .. }
            | Action::Cut { executed: Executed::Late, .. }
    )
}

fn list_method(message: &Message<'_>) -> Method {
    let has_three = text(message, tag::NO_ORDERS) == "3";
    match (text(message, tag::CONTINGENCY_TYPE), text(message, tag::OPO) == "Y", has_three) {
        ("1", ..) => Method::PlaceOco,
        (_, false, false) => Method::PlaceOto,
        (_, false, true) => Method::PlaceOtoco,
        (_, true, false) => Method::PlaceOpo,
        (_, true, true) => Method::PlaceOpoco,
    }
}

/// A subscription that begins with a snapshot is the query for such a snapshot.
fn market_data_method(message: &Message<'_>) -> &'static str {
    match (text(message, tag::SUBSCRIPTION_REQUEST_TYPE), book_stream(message)) {
        ("2", _) => UNSUBSCRIBE,
        (_, Some("depth")) => Method::Depth.label(),
        (_, Some(_)) => Method::BookTicker.label(),
        (_, None) => SUBSCRIBE,
    }
}

/// Returns the kind of stream of a MarketDataRequest for bids or offers.
pub(super) fn book_stream(message: &Message<'_>) -> Option<&'static str> {
    let is_for_book = message.all(tag::MD_ENTRY_TYPE).any(|it| it != b"2");
    is_for_book
        .then(|| if text(message, tag::MARKET_DEPTH) == "1" { "bookTicker" } else { "depth" })
}
