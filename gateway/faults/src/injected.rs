//! The error responses that rules send, as Binance and the CDN in front of it send them.

use std::time::Duration;

use axum::http::StatusCode;
use binance_api::over_the_limit;
use binance_futures::{of_any_command, too_many_futures_orders};
use gateway_core::error::ApiError;
use gateway_core::state::limits::{RateLimitExceeded, RateLimitStatus, TooManyOrders};
use protocol::{RateLimitInterval, RateLimitKind, RejectReason, Stamp};
use serde::de::IgnoredAny;
use serde_json::Value;

use crate::rule::types::{Api, Failure, NamedError};

/// The codes of futures whose text is that of a rejection by the engine.
const FUTURES_REJECTIONS: [i32; 8] = [-2018, -2019, -2021, -2022, -2027, -4118, -5021, -5022];
/// Other errors that only futures have, with their texts.
const FUTURES_ERRORS: [(i32, &str); 4] = [
    (-1125, "This listenKey does not exist."),
    (-4088, "User can not place order currently."),
    (-4164, "Order's notional must be no smaller than 5 (unless you choose reduce only)."),
    (
        -4400,
        "Futures Trading Quantitative Rules violated, only reduceOnly order is allowed, please try again later.",
    ),
];

/// Returns Binance's limit of request weight per minute, which its error messages name.
pub(crate) const fn weight_per_minute(api: Api) -> u32 {
    match api {
        Api::Spot => 6_000,
        Api::Futures => 2_400,
    }
}

const fn orders_per_10_seconds(api: Api) -> u32 {
    match api {
        Api::Spot => 100,
        Api::Futures => 300,
    }
}

/// A response in place of the real one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Injected {
    Api(ApiError),
    /// It does not come from the API, so it has none of its headers.
    Page {
        status: u16,
        body: String,
        is_from_firewall: bool,
    },
}

impl Injected {
    /// `wait` is how long a rate limit lasts, and `now` the exchange's time.
    pub(crate) fn of(failure: &Failure, api: Api, wait: Duration, now: Stamp) -> Injected {
        match failure {
            Failure::Code { status, code, message } => {
                let error = ApiError::new(*code, message.clone()).with_status(*status);
                let retry_after = [418, 429].contains(status).then(|| whole_seconds(wait));
                Injected::Api(ApiError { retry_after, ..error })
            }
            Failure::Body { status, body } => {
                Injected::Page { status: *status, body: body.clone(), is_from_firewall: false }
            }
            Failure::Named { error, status, .. } => named(*error, *status, api, wait, now),
        }
    }

    pub(crate) fn status(&self) -> u16 {
        match self {
            Injected::Api(error) => error.status,
            Injected::Page { status, .. } => *status,
        }
    }

    pub(crate) fn body(&self) -> String {
        match self {
            Injected::Api(error) => error.body(),
            Injected::Page { body, .. } => body.clone(),
        }
    }

    /// Returns what a WebSocket gets, which can carry no page: an error, or else the body if that is JSON and
    /// the client reads JSON.
    pub(crate) fn for_socket(self, is_sbe: bool) -> Injected {
        match self {
            Injected::Page { ref body, .. } if is_json(body) && !is_sbe => self,
            other => Injected::Api(other.into_error()),
        }
    }

    /// Returns it as an error of the API with the same status. A page becomes -1000, unless its body has a code.
    pub(crate) fn into_error(self) -> ApiError {
        let (status, body) = match self {
            Injected::Api(error) => return error,
            Injected::Page { status, body, .. } => (status, body),
        };
        let body: Value = serde_json::from_str(&body).unwrap_or_default();
        let code = body["code"].as_i64().and_then(|it| i32::try_from(it).ok());
        let message = body["msg"].as_str().unwrap_or(reason(status));
        ApiError::new(code.unwrap_or(-1000), message.to_owned()).with_status(status)
    }
}

pub(crate) fn is_json(text: &str) -> bool {
    serde_json::from_str::<IgnoredAny>(text).is_ok()
}

fn whole_seconds(wait: Duration) -> u64 {
    wait.as_secs() + u64::from(wait.subsec_nanos() > 0)
}

fn reason(status: u16) -> &'static str {
    StatusCode::from_u16(status).ok().and_then(|it| it.canonical_reason()).unwrap_or("Error")
}

fn named(error: NamedError, status: u16, api: Api, wait: Duration, now: Stamp) -> Injected {
    let page = |title: &str, text: &str| Injected::Page {
        status,
        body: format!(
            "<html>\r\n<head><title>{title}</title></head>\r\n<body>\r\n<h1>{title}</h1>\r\n{text}</body>\r\n</html>\r\n"
        ),
        is_from_firewall: error == NamedError::Firewall,
    };
    let usual = |code| usual_error(code, api).unwrap_or_else(ApiError::timeout);
    let api_error = match error {
        NamedError::Gateway => return page(&format!("{status} {}", reason(status)), ""),
        NamedError::Firewall => {
            return page(
                "ERROR: The request could not be satisfied",
                "<p>Request blocked.</p>\r\n",
            );
        }
        NamedError::Timeout => usual(-1007),
        NamedError::Unknown => usual(-1000),
        NamedError::Internal => usual(-1001),
        NamedError::Bus => usual(-1006),
        NamedError::Busy => usual(-1008),
        NamedError::Weight | NamedError::Ban => {
            too_much_weight(error == NamedError::Ban, api, wait, now)
        }
        NamedError::Orders => too_many_orders(api, wait, now),
        NamedError::Region => ApiError::new(0, "Service unavailable from a restricted location."),
        NamedError::Maintenance if api == Api::Futures => usual(-1016),
        NamedError::Forbidden if api == Api::Futures => usual(-4088),
        NamedError::Maintenance => ApiError::new(-2010, "Rest API trading is not enabled."),
        NamedError::Forbidden => {
            ApiError::new(-2010, "This symbol is not permitted for this account.")
        }
    };
    Injected::Api(api_error.with_status(status))
}

fn later(now: Stamp, wait: Duration) -> Stamp {
    Stamp(now.0.saturating_add(u64::try_from(wait.as_nanos()).unwrap_or(u64::MAX)))
}

fn too_much_weight(is_ban: bool, api: Api, wait: Duration, now: Stamp) -> ApiError {
    let hit = RateLimitStatus {
        kind: RateLimitKind::RequestWeight,
        interval: RateLimitInterval::Minute,
        interval_count: 1,
        limit: weight_per_minute(api),
        count: weight_per_minute(api) + 1,
    };
    let (retry_at, retry_after_seconds) = (later(now, wait), whole_seconds(wait));
    let ban_until = is_ban.then_some(retry_at);
    over_the_limit(api, RateLimitExceeded { hit, now, retry_at, retry_after_seconds, ban_until })
}

fn too_many_orders(api: Api, wait: Duration, now: Stamp) -> ApiError {
    let exceeded = TooManyOrders {
        limit: orders_per_10_seconds(api),
        interval: RateLimitInterval::Second,
        interval_count: 10,
        retry_at: later(now, wait),
        retry_after_seconds: whole_seconds(wait),
    };
    match api {
        Api::Spot => exceeded.into(),
        Api::Futures => too_many_futures_orders(exceeded),
    }
}

/// Returns the error that Binance usually sends with this code, if a rule need not give its text.
pub(crate) fn usual_error(code: i32, api: Api) -> Option<ApiError> {
    let server = |text| ApiError::new(code, text).with_status(500);
    Some(match code {
        -1000 => server("An unknown error occurred while processing the request."),
        -1001 => server("Internal error; unable to process your request. Please try again."),
        -1003 => too_much_weight(false, api, Duration::ZERO, Stamp(0)),
        -1006 => server(
            "An unexpected response was received from the message bus. Execution status unknown.",
        ),
        -1007 => ApiError::timeout(),
        -1008 => ApiError::busy(),
        -1013 => ApiError::filter("LOT_SIZE"),
        -1015 => too_many_orders(api, Duration::ZERO, Stamp(0)),
        -1016 => ApiError::shutting_down(),
        -1021 => ApiError::outside_window(),
        -1022 => ApiError::new(code, "Signature for this request is not valid."),
        -1121 => ApiError::symbol(),
        -2010 => ApiError::new(code, "Account has insufficient balance for requested action."),
        -2011 => ApiError::unknown_order(),
        -2013 => ApiError::no_such_order(),
        -2014 => ApiError::new(code, "API-key format invalid."),
        -2015 => ApiError::key(),
        _ if FUTURES_REJECTIONS.contains(&code) => {
            let mut errors = RejectReason::ALL.iter().copied().filter_map(of_any_command);
            let (_, text) = errors.find(|(known, _)| *known == code)?;
            ApiError::new(code, text)
        }
        _ => ApiError::new(code, FUTURES_ERRORS.iter().find(|it| it.0 == code)?.1),
    })
}
