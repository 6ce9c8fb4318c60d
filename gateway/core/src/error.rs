//! Answers that say no, with Binance's codes and texts (errors.md).

use std::borrow::Cow;

use accounts::Accounts;
use protocol::RejectReason;

use crate::desk::Failure;
use crate::desk::refusals::Refusal;
use crate::json::{Json, TimeUnit};

/// An answer that says no.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiError {
    /// HTTP status, and `status` of the WebSocket API.
    pub status: u16,
    pub code: i32,
    pub message: Cow<'static, str>,
    /// What goes into `data`, as JSON.
    pub data: Option<String>,
    /// Seconds for the header `Retry-After`.
    pub retry_after: Option<u64>,
}

impl ApiError {
    pub fn new(code: i32, message: impl Into<Cow<'static, str>>) -> ApiError {
        let status = match code {
            -2014 | -2015 => 401,
            -1003 => 429,
            -1008 => 503,
            -1007 => 504,
            _ => 400,
        };
        ApiError { status, code, message: message.into(), data: None, retry_after: None }
    }

    pub fn with_data(mut self, data: String) -> ApiError {
        self.data = Some(data);
        self
    }

    pub fn with_status(mut self, status: u16) -> ApiError {
        self.status = status;
        self
    }

    /// The body of a REST answer.
    pub fn body(&self) -> String {
        Json::of(TimeUnit::Millisecond, |json| self.fields(json))
    }

    /// `code`, `msg` and `data`.
    pub fn fields(&self, json: &mut Json) {
        json.number_field("code", self.code);
        json.text_field("msg", &self.message);
        if let Some(data) = &self.data {
            json.raw_field("data", data);
        }
    }

    /// A reason as it is, under one code: for what Binance has no words.
    pub fn plain(reason: RejectReason) -> ApiError {
        let status = match reason {
            RejectReason::UnknownAccount
            | RejectReason::UnknownInstrument
            | RejectReason::UnknownAsset
            | RejectReason::UnknownKey => 404,
            RejectReason::NoChange | RejectReason::DuplicateTransfer => 409,
            _ => 400,
        };
        ApiError::new(-1000, reason.as_str()).with_status(status)
    }

    pub fn mandatory(name: &str) -> ApiError {
        let text =
            format!("Mandatory parameter '{name}' was not sent, was empty/null, or malformed.");
        ApiError::new(-1102, text)
    }

    pub fn either(first: &str, second: &str) -> ApiError {
        let text = format!("Param '{first}' or '{second}' must be sent, but both were empty/null!");
        ApiError::new(-1102, text)
    }

    pub fn illegal(name: &str, range: &str) -> ApiError {
        let text =
            format!("Illegal characters found in parameter '{name}'; legal range is '{range}'.");
        ApiError::new(-1100, text)
    }

    pub fn empty(name: &str) -> ApiError {
        ApiError::new(-1105, format!("Parameter '{name}' was empty."))
    }

    pub fn not_required(name: &str) -> ApiError {
        ApiError::new(-1106, format!("Parameter '{name}' sent when not required."))
    }

    pub fn too_precise(name: &str) -> ApiError {
        ApiError::new(-1111, format!("Parameter '{name}' has too much precision."))
    }

    pub fn overflow(name: &str) -> ApiError {
        ApiError::new(-1018, format!("Parameter '{name}' overflowed."))
    }

    pub fn invalid(name: &str) -> ApiError {
        ApiError::new(-1130, format!("Data sent for parameter '{name}' is not valid."))
    }

    pub fn bad_combination() -> ApiError {
        ApiError::new(-1128, "Combination of optional parameters invalid.")
    }

    pub fn only_together(first: &str, second: &str) -> ApiError {
        let text = format!(
            "Combination of optional fields invalid. \
             Recommendation: '{first}' and '{second}' must both be sent."
        );
        ApiError::new(-1128, text)
    }

    pub fn too_many(expected: usize, sent: usize) -> ApiError {
        let text = format!("Too many parameters; expected '{expected}' and received '{sent}'.");
        ApiError::new(-1101, text)
    }

    pub fn asset() -> ApiError {
        ApiError::new(-1108, "Invalid asset.")
    }

    pub fn symbol() -> ApiError {
        ApiError::new(-1121, "Invalid symbol.")
    }

    /// What a symbol's own rules refuse: the order does not reach the matching engine (errors.md, -1013).
    pub fn by_rules(message: impl Into<Cow<'static, str>>) -> ApiError {
        ApiError::new(-1013, message)
    }

    pub fn filter(name: &str) -> ApiError {
        ApiError::by_rules(format!("Filter failure: {name}"))
    }

    pub fn outside_window() -> ApiError {
        ApiError::new(-1021, "Timestamp for this request is outside of the recvWindow.")
    }

    pub fn key() -> ApiError {
        ApiError::new(-2015, "Invalid API-key, IP, or permissions for action.")
    }

    pub fn busy() -> ApiError {
        let text = "Server is currently overloaded with other requests. \
                    Please try again in a few minutes.";
        ApiError::new(-1008, text)
    }

    pub fn timeout() -> ApiError {
        let text = "Timeout waiting for response from backend server. \
                    Send status unknown; execution status unknown.";
        ApiError::new(-1007, text)
    }

    pub fn no_sbe() -> ApiError {
        ApiError::new(-1155, "SBE is not enabled.").with_status(406)
    }

    pub fn shutting_down() -> ApiError {
        ApiError::new(-1016, "This service is no longer available.").with_status(503)
    }

    pub fn unknown_order() -> ApiError {
        ApiError::new(-2011, "Unknown order sent.")
    }

    pub fn no_such_order() -> ApiError {
        ApiError::new(-2013, "Order does not exist.")
    }
}

/// A refusal as operators see it.
pub fn refusal(json: &mut Json, refusal: &Refusal, accounts: &Accounts) {
    json.text_field("e", "refusal");
    json.time_field("E", refusal.stamp);
    json.number_field("number", refusal.number);
    match accounts.account(refusal.account) {
        Some(account) => json.text_field("account", account.name.as_str()),
        None => json.null_field("account"),
    }
    json.text_field("method", refusal.method);
    json.object_field("asked", |json| {
        refusal.asked.iter().for_each(|(name, value)| json.text_field(name, value));
    });
    json.number_field("code", refusal.code);
    json.text_field("msg", &refusal.text);
    match refusal.check {
        Some(reason) => json.text_field("check", reason.as_str()),
        None => json.null_field("check"),
    }
}

impl From<Failure> for ApiError {
    fn from(why: Failure) -> ApiError {
        match why {
            Failure::Stopping => ApiError::shutting_down(),
            Failure::Busy => ApiError::busy(),
            Failure::Unknown => ApiError::timeout(),
        }
    }
}
