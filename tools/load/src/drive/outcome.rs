//! Reads the outcome of an order from its JSON response.

use sdk::scan;
use serde::Deserialize;

use crate::flow::Kind;

/// The outcome of an order.
pub(super) enum Outcome {
    /// In the book under this id.
    Open(u64),
    /// Accepted and done; `true` when something was executed.
    Done(bool),
    Rejected {
        code: i64,
        text: String,
    },
}

/// The parts of a response that are compared with the exchange's log.
pub(super) struct ResponseReport {
    pub(super) number: u64,
    pub(super) received_ns: u64,
    pub(super) status: u16,
    /// The order id, or the error code.
    pub(super) result: Result<u64, i64>,
}

impl ResponseReport {
    pub(super) fn of(head: scan::ResponseHead, message: &[u8], received_ns: u64) -> ResponseReport {
        let result = match head.status {
            200 => Ok(scan::number_after(message, b"\"orderId\":").unwrap_or(0)),
            _ => Err(error_code(message)),
        };
        ResponseReport { number: head.id, received_ns, status: head.status as u16, result }
    }
}

#[derive(Deserialize)]
struct ErrorResponse {
    error: ErrorBody,
}

#[derive(Deserialize)]
struct ErrorBody {
    code: i64,
}

/// The order id, client order id, status and executed quantity of a response, or its error code.
pub(super) type Recorded<'a> = Result<(u64, [&'a [u8]; 3]), i64>;

pub(super) fn recorded(kind: Kind, status: u64, message: &[u8]) -> Recorded<'_> {
    if status != 200 {
        return Err(error_code(message));
    }
    let client_order_id: &[u8] = match kind {
        Kind::Cancel => b"\"origClientOrderId\":",
        Kind::Rest | Kind::Near | Kind::Trade => b"\"clientOrderId\":",
    };
    let keys = [client_order_id, b"\"status\":", b"\"executedQty\":"];
    let order_id = scan::number_after(message, b"\"orderId\":").unwrap_or(0);
    Ok((order_id, keys.map(|key| scan::text_after(message, key).unwrap_or(b"-"))))
}

#[inline]
pub(super) fn accepted(kind: Kind, message: &[u8]) -> Outcome {
    match kind {
        Kind::Cancel => Outcome::Done(false),
        Kind::Trade => Outcome::Done(has_executed(message)),
        Kind::Rest | Kind::Near => match scan::number_after(message, b"\"orderId\":") {
            Some(order_id) if status_is(message, &[b"NEW", b"PARTIALLY_FILLED"]) => {
                Outcome::Open(order_id)
            }
            _ => Outcome::Done(true),
        },
    }
}

#[inline]
fn status_is(message: &[u8], words: &[&[u8]]) -> bool {
    scan::text_after(message, b"\"status\":").is_some_and(|status| words.contains(&status))
}

#[inline]
fn has_executed(message: &[u8]) -> bool {
    is_above_zero(scan::text_after(message, b"\"executedQty\":").unwrap_or_default())
}

#[inline]
pub(super) fn is_above_zero(decimal: &[u8]) -> bool {
    decimal.iter().any(|digit| (b'1'..=b'9').contains(digit))
}

/// The error's code; 0 when there is none.
pub(super) fn error_code(message: &[u8]) -> i64 {
    serde_json::from_slice::<ErrorResponse>(message).map_or(0, |response| response.error.code)
}
