//! Error responses, with Binance's codes and texts (errors.md).

use std::borrow::Cow;

use accounts::Accounts;
use protocol::{InstrumentStatus, MILLISECOND_NS, RateLimitKind, RejectReason};

use crate::json::{Json, TimeUnit};
use crate::secret_filter::SECRETS;
use crate::state::access::Throttled;
use crate::state::limits::{RateLimitExceeded, RateLimitStatus, TooManyOrders};
use crate::state::rejections::Rejection;
use crate::state::{Failure, HistoryError};

/// An error response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiError {
    /// HTTP status, and `status` of the WebSocket API.
    pub status: u16,
    pub code: i32,
    pub message: Cow<'static, str>,
    /// The field `data`, as JSON.
    pub data: Option<String>,
    /// Seconds for the header `Retry-After`.
    pub retry_after: Option<u64>,
    /// The parameter that it is about. FIX reports the tag of that parameter.
    pub parameter: Option<Box<str>>,
    /// The next step for the client's owner, where the code does not tell it. Only the request log shows it,
    /// because responses keep Binance's texts.
    pub advice: Option<Box<str>>,
    /// The engine's reason, and the instrument's status at that time. The request log tells them before the advice.
    pub reason: Option<RejectReason>,
    pub instrument_status: Option<InstrumentStatus>,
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
        ApiError {
            status,
            code,
            message: message.into(),
            data: None,
            retry_after: None,
            parameter: None,
            advice: None,
            reason: None,
            instrument_status: None,
        }
    }

    pub fn with_data(mut self, data: String) -> ApiError {
        self.data = Some(data);
        self
    }

    pub fn with_parameter(mut self, name: &str) -> ApiError {
        self.parameter = Some(name.into());
        self
    }

    pub fn with_advice(mut self, advice: &str) -> ApiError {
        self.advice = Some(advice.into());
        self
    }

    pub fn with_status(mut self, status: u16) -> ApiError {
        self.status = status;
        self
    }

    /// Returns the body of a REST response.
    pub fn body(&self) -> String {
        Json::of(TimeUnit::Millisecond, |json| self.fields(json))
    }

    /// `code`, `msg` and `data`.
    pub fn fields(&self, json: &mut Json) {
        json.number_field("code", self.code);
        json.text_field("msg", &self.message);
        json.optional_field("data", self.data.as_deref(), Json::raw_field);
    }

    /// An error with the reason's own text and a generic code, for cases that Binance has no error for.
    pub fn plain(reason: RejectReason) -> ApiError {
        if reason == RejectReason::DeadlinePassed {
            return ApiError::new(
                -1008,
                "The command expired in flight and was not executed: send it again.",
            );
        }
        if reason == RejectReason::Fenced {
            return ApiError::fenced();
        }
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
        ApiError::new(-1102, text).with_parameter(name)
    }

    pub fn either(first: &str, second: &str) -> ApiError {
        let text = format!("Param '{first}' or '{second}' must be sent, but both were empty/null!");
        ApiError::new(-1102, text).with_parameter(first)
    }

    pub fn illegal(name: &str, range: &str) -> ApiError {
        let text =
            format!("Illegal characters found in parameter '{name}'; legal range is '{range}'.");
        ApiError::new(-1100, text).with_parameter(name)
    }

    pub fn not_required(name: &str) -> ApiError {
        ApiError::new(-1106, format!("Parameter '{name}' sent when not required."))
            .with_parameter(name)
    }

    pub fn too_precise(name: &str) -> ApiError {
        ApiError::new(-1111, format!("Parameter '{name}' has too much precision."))
            .with_parameter(name)
    }

    pub fn overflow(name: &str) -> ApiError {
        ApiError::new(-1018, format!("Parameter '{name}' overflowed.")).with_parameter(name)
    }

    pub fn invalid(name: &str) -> ApiError {
        ApiError::new(-1130, format!("Data sent for parameter '{name}' is not valid."))
            .with_parameter(name)
    }

    pub fn bad_combination() -> ApiError {
        ApiError::new(-1128, "Combination of optional parameters invalid.")
    }

    pub fn only_together(first: &str, second: &str) -> ApiError {
        let text = format!(
            "Combination of optional fields invalid. \
             Recommendation: '{first}' and '{second}' must both be sent."
        );
        ApiError::new(-1128, text).with_parameter(first)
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

    /// A rejection by a symbol's own rules: the order does not reach the matching engine (errors.md, -1013).
    pub fn by_rules(message: impl Into<Cow<'static, str>>) -> ApiError {
        ApiError::new(-1013, message)
    }

    /// Like [`ApiError::by_rules`], for an order type or an option that the symbol does not have.
    pub fn not_allowed(message: &'static str) -> ApiError {
        ApiError::by_rules(message).with_advice(
            "use only the order types and options that the symbol allows in exchangeInfo",
        )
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

    pub fn key_format() -> ApiError {
        ApiError::new(-2014, "API-key format invalid.")
    }

    pub fn not_supported() -> ApiError {
        ApiError::new(-1020, "This operation is not supported.")
    }

    pub fn busy() -> ApiError {
        let text = "Server is currently overloaded with other requests. \
                    Please try again in a few minutes.";
        ApiError::new(-1008, text)
    }

    pub fn missing_candles() -> ApiError {
        let error = ApiError::new(
            -1008,
            "The mirror has not got its venue's candles yet. Please try again.",
        );
        let advice = "repeat the request, or mirror fewer symbols. /readyz and the exchange's log say if the download fails";
        ApiError { advice: Some(advice.into()), ..error }
    }

    pub fn cut_off() -> ApiError {
        ApiError::new(
            -1008,
            "This node is cut off from its cluster: use another node, or try again.",
        )
    }

    pub fn behind() -> ApiError {
        ApiError::new(
            -1008,
            "This node is too far behind its cluster: use another node, or try again.",
        )
    }

    pub fn standby() -> ApiError {
        ApiError::new(
            -1008,
            "This exchange is a standby, and serves only reads: connect to the primary.",
        )
    }

    pub fn standby_behind() -> ApiError {
        ApiError::new(-1008, "This standby is too far behind its primary: connect to the primary.")
    }

    pub fn fenced() -> ApiError {
        ApiError::new(
            -1008,
            "This exchange is fenced, because another site has taken over or is about to: connect to that.",
        )
    }

    pub fn timeout() -> ApiError {
        let text = "Timeout waiting for response from backend server. \
                    Send status unknown; execution status unknown.";
        ApiError::new(-1007, text)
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

impl From<Throttled> for ApiError {
    fn from(throttled: Throttled) -> ApiError {
        let error =
            ApiError::new(-1003, "Too many wrong tokens from this address: try again later.");
        ApiError { retry_after: Some(throttled.retry_after.as_secs() + 1), ..error }
    }
}

/// Writes a rejection as operators see it.
pub fn rejection(json: &mut Json, rejection: &Rejection, accounts: &Accounts) {
    json.text_field("e", "refusal");
    json.time_field("E", rejection.stamp);
    json.number_field("number", rejection.number);
    let name = accounts.account(rejection.account).map(|account| account.name.as_str());
    json.field_or_null("account", name, Json::text_field);
    json.text_field("method", rejection.method);
    json.flag_if_set("isFutures", rejection.is_futures);
    json.object_field("asked", |json| {
        for (name, value) in &rejection.params {
            json.text_field(name, &SECRETS.hide(value));
        }
    });
    json.number_field("code", rejection.code);
    let message = SECRETS.hide(&rejection.text);
    json.text_field("msg", &message);
    json.text_field("text", rejection.check_text.unwrap_or(message.trim_end_matches('.')));
    json.field_or_null("check", rejection.check.map(RejectReason::as_str), Json::text_field);
}

impl From<Failure> for ApiError {
    fn from(why: Failure) -> ApiError {
        match why {
            Failure::Stopping => ApiError::shutting_down(),
            Failure::Busy => ApiError::busy(),
            Failure::Standby => ApiError::standby(),
            Failure::Fenced => ApiError::fenced(),
            Failure::NotUpgraded => {
                ApiError::new(-1020, "This works once all nodes of the cluster are upgraded.")
            }
            Failure::Unknown => ApiError::timeout(),
        }
    }
}

impl From<RateLimitExceeded> for ApiError {
    fn from(error: RateLimitExceeded) -> ApiError {
        let RateLimitStatus { kind, interval, interval_count, limit, .. } = error.hit;
        let text = match (error.ban_until, kind) {
            (Some(until), _) => format!(
                "Way too much request weight used; IP banned until {}. \
                 Please use WebSocket Streams for live updates to avoid bans.",
                until.0 / MILLISECOND_NS
            ),
            (None, RateLimitKind::RequestWeight) => format!(
                "Too much request weight used; current limit is {limit} request weight per \
                 {interval_count} {interval}. Please use WebSocket Streams for live updates to \
                 avoid polling the API."
            ),
            (None, RateLimitKind::RawRequests | RateLimitKind::Orders) => format!(
                "Too many requests; current limit is {limit} requests per {interval_count} \
                 {interval}. Please use WebSocket Streams for live updates to avoid polling the \
                 API."
            ),
        };
        let status = if error.ban_until.is_some() { 418 } else { 429 };
        let (now, retry) = (error.now.0 / MILLISECOND_NS, error.retry_at.0 / MILLISECOND_NS);
        let data = format!("{{\"serverTime\":{now},\"retryAfter\":{retry}}}");
        let mut rejected = ApiError::new(-1003, text).with_status(status).with_data(data);
        rejected.retry_after = Some(error.retry_after_seconds);
        rejected
    }
}

impl From<TooManyOrders> for ApiError {
    fn from(error: TooManyOrders) -> ApiError {
        let TooManyOrders { limit, interval, interval_count, .. } = error;
        let text = format!(
            "Too many orders placed without trading; current limit is {limit} non-trading orders per \
             {interval_count} {interval}. Unable to place new orders until trades occur or window resets."
        );
        let mut rejected = ApiError::new(-1015, text).with_status(429);
        rejected.retry_after = Some(error.retry_after_seconds);
        rejected
    }
}

impl From<HistoryError> for ApiError {
    fn from(why: HistoryError) -> ApiError {
        match why {
            HistoryError::Busy => ApiError::busy(),
            HistoryError::Behind => ApiError::new(
                -1008,
                "The history up to this moment is still being written. Please try again in a moment.",
            ),
            HistoryError::Unreadable(why) => {
                ApiError::new(-1000, format!("The history cannot be read: {why}")).with_status(500)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::{RateLimitInterval, SECOND_NS, Stamp};

    use super::*;

    #[test]
    fn limits_are_rejected_in_the_words_of_binance() {
        let hit = |kind, interval_count, limit| RateLimitStatus {
            kind,
            interval: RateLimitInterval::Minute,
            interval_count,
            limit,
            count: limit + 1,
        };
        let too_many = |hit, ban_until| RateLimitExceeded {
            hit,
            now: Stamp(0),
            retry_at: Stamp(60 * SECOND_NS),
            retry_after_seconds: 60,
            ban_until,
        };
        let weight = hit(RateLimitKind::RequestWeight, 1, 6_000);
        let error = ApiError::from(too_many(weight, None));
        let text = "Too much request weight used; current limit is 6000 request weight per 1 MINUTE. \
                    Please use WebSocket Streams for live updates to avoid polling the API.";
        assert_eq!((error.status, error.code, &*error.message), (429, -1003, text));
        assert_eq!(error.data.unwrap(), "{\"serverTime\":0,\"retryAfter\":60000}");
        let error = ApiError::from(too_many(weight, Some(Stamp(120 * SECOND_NS))));
        let text = "Way too much request weight used; IP banned until 120000. \
                    Please use WebSocket Streams for live updates to avoid bans.";
        assert_eq!((error.status, &*error.message), (418, text));
        let requests = hit(RateLimitKind::RawRequests, 5, 1);
        let text = "Too many requests; current limit is 1 requests per 5 MINUTE. \
                    Please use WebSocket Streams for live updates to avoid polling the API.";
        assert_eq!(ApiError::from(too_many(requests, None)).message, text);
        let orders = TooManyOrders {
            limit: 3,
            interval: RateLimitInterval::Second,
            interval_count: 10,
            retry_at: Stamp(20 * SECOND_NS),
            retry_after_seconds: 7,
        };
        let error = ApiError::from(orders);
        let text = "Too many orders placed without trading; current limit is 3 non-trading orders per \
                    10 SECOND. Unable to place new orders until trades occur or window resets.";
        assert_eq!((error.code, &*error.message, error.retry_after), (-1015, text, Some(7)));
    }
}
