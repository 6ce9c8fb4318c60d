//! The server's FIX messages as the responses and events of the JSON API. They have only the fields that rules
//! and the judge of `outcry certify` read.

use fix::{Message, msg_type, tag};
use gateway_core::error::ApiError;
use serde_json::{Value, json};

use super::fields::{is_resent, number, seq_num, side, text};
use super::requests::FixRequest;
use crate::request::Real;

/// The codes with which a client cannot tell whether its request was executed.
pub(super) const UNKNOWN_OUTCOME: [i32; 4] = [-1000, -1001, -1006, -1007];
/// The types of messages that are always a rejection.
pub(super) const REJECTION_TYPES: [&str; 6] = ["3", "5", "9", "j", "Y", "XAR"];

#[derive(Clone, Copy)]
pub(super) struct Rejection<'a> {
    pub(super) code: Option<i32>,
    pub(super) reason: &'a str,
}

/// Returns the error that a message reports, if it is a rejection.
pub(super) fn error(message: &Message<'_>) -> Option<ApiError> {
    let Rejection { code, reason } = rejection(message)?;
    Some(match code {
        Some(code @ (-1000 | -1001 | -1006)) => {
            ApiError::new(code, reason.to_owned()).with_status(500)
        }
        None if text(message, tag::EXEC_TYPE) == "I" => ApiError::no_such_order(),
        code => ApiError::new(code.unwrap_or(-1000), reason.to_owned()),
    })
}

pub(super) fn rejection<'a>(message: &Message<'a>) -> Option<Rejection<'a>> {
    let is_rejection = match message.msg_type() {
        // The rejection of a duplicate has the status of the earlier order.
        msg_type::EXECUTION_REPORT => {
            text(message, tag::ORD_STATUS) == "8" || text(message, tag::EXEC_TYPE) == "8"
        }
        msg_type::LIST_STATUS => text(message, tag::LIST_ORDER_STATUS) == "7",
        msg_type::ORDER_MASS_CANCEL_REPORT => text(message, tag::MASS_CANCEL_RESPONSE) == "0",
        msg_type::SECURITY_LIST => !matches!(text(message, tag::SECURITY_REQUEST_RESULT), "" | "0"),
        other => REJECTION_TYPES.contains(&other),
    };
    if !is_rejection {
        return None;
    }
    // Standard FIX has the code at the start of the text.
    let reason = text(message, tag::TEXT);
    let own_field = text(message, tag::ERROR_CODE).parse().ok().map(|code| (Some(code), reason));
    let in_text = || {
        let (code, reason) = reason.split_once(' ')?;
        Some((Some(code.trim_end_matches(':').parse().ok()?), reason))
    };
    let (code, reason) = own_field.or_else(in_text).unwrap_or((None, reason));
    Some(Rejection { code, reason })
}

/// Returns the response that ends with this message. `parts` are the orders of its earlier messages.
pub(super) fn response(request: &FixRequest, message: &Message<'_>, parts: Vec<Value>) -> Real<()> {
    let is_mass_status = message.get(tag::LAST_RPT_REQUESTED).is_some();
    let (status, body) = match error(message) {
        // A mass status request without any open order gets one report that is a rejection.
        Some(error) if !is_mass_status => (error.status, error.body()),
        _ => (200, result(request, message, parts).to_string()),
    };
    Real { status, body, retry_after: None, weight: None, envelope: () }
}

fn result(request: &FixRequest, message: &Message<'_>, parts: Vec<Value>) -> Value {
    match (request.msg_type.as_str(), message.msg_type()) {
        (msg_type::ORDER_MASS_STATUS_REQUEST, _) => {
            parts.into_iter().chain(order(message)).collect()
        }
        (msg_type::ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE, _) => {
            json!({ "newOrderResponse": order(message) })
        }
        (_, msg_type::EXECUTION_REPORT) => order(message).unwrap_or_default(),
        (_, msg_type::LIST_STATUS) => {
            let ids = message.all(tag::ORDER_ID).filter_map(fix::parse_number);
            json!({ "orders": ids.map(|id| json!({ "orderId": id })).collect::<Value>() })
        }
        (_, msg_type::MARKET_DATA_SNAPSHOT) => {
            json!({ "lastUpdateId": number(message, tag::LAST_BOOK_UPDATE_ID) })
        }
        _ => json!({}),
    }
}

/// Returns the order of an ExecutionReport as a query shows it.
pub(super) fn order(message: &Message<'_>) -> Option<Value> {
    Some(json!({
        "symbol": text(message, tag::SYMBOL),
        "orderId": number(message, tag::ORDER_ID)?,
        "clientOrderId": text(message, tag::CL_ORD_ID),
        "status": status(message),
        "executedQty": text(message, tag::CUM_QTY),
    }))
}

/// Returns the user data event that a message stands for. A rejection and a status report are only responses.
pub(super) fn user_event(message: &Message<'_>) -> Option<Value> {
    let mut event = match message.msg_type() {
        _ if error(message).is_some() => return None,
        msg_type::EXECUTION_REPORT => json!({
            "e": "executionReport",
            "x": execution_type(message)?,
            "X": status(message),
            "i": number(message, tag::ORDER_ID),
            "c": text(message, tag::CL_ORD_ID),
            "C": text(message, tag::ORIG_CL_ORD_ID),
            "S": side(message),
            "z": text(message, tag::CUM_QTY),
        }),
        msg_type::LIST_STATUS => json!({
            "e": "listStatus",
            "g": number(message, tag::LIST_ID),
            "C": text(message, tag::CL_LIST_ID),
        }),
        _ => return None,
    };
    event["s"] = text(message, tag::SYMBOL).into();
    event["msgSeqNum"] = seq_num(message).into();
    if is_resent(message) {
        event["possDup"] = true.into();
    }
    Some(event)
}

/// Returns the event of a market stream that a message stands for. `book_stream` is the kind of stream of its
/// subscription, if that is for bids or offers.
pub(super) fn market_event(message: &Message<'_>, book_stream: Option<&str>) -> Option<Value> {
    let is_trade = message.all(tag::MD_ENTRY_TYPE).all(|it| it == b"2");
    let stream = match message.msg_type() {
        msg_type::MARKET_DATA_INCREMENTAL_REFRESH if is_trade => "trade",
        msg_type::MARKET_DATA_INCREMENTAL_REFRESH | msg_type::MARKET_DATA_SNAPSHOT => {
            book_stream.unwrap_or("depth")
        }
        _ => return None,
    };
    let symbol = text(message, tag::SYMBOL);
    Some(json!({
        "stream": format!("{}@{stream}", symbol.to_lowercase()),
        "data": {
            "e": if stream == "depth" { "depthUpdate" } else { stream },
            "s": symbol,
            "u": number(message, tag::LAST_BOOK_UPDATE_ID),
        },
    }))
}

fn execution_type(message: &Message<'_>) -> Option<&'static str> {
    Some(match text(message, tag::EXEC_TYPE) {
        "I" => return None,
        "4" => "CANCELED",
        "5" | "D" => "REPLACED",
        "F" => "TRADE",
        "C" if message.get(tag::PREVENTED_MATCH_ID).is_some() => "TRADE_PREVENTION",
        "C" => "EXPIRED",
        _ => "NEW",
    })
}

fn status(message: &Message<'_>) -> &'static str {
    match text(message, tag::ORD_STATUS) {
        "1" => "PARTIALLY_FILLED",
        "2" => "FILLED",
        "4" => "CANCELED",
        "6" => "PENDING_CANCEL",
        "8" => "REJECTED",
        "A" => "PENDING_NEW",
        "C" => "EXPIRED",
        _ => "NEW",
    }
}
