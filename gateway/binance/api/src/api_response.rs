//! The response to a request, and its form in HTTP.

use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use gateway_core::error::ApiError;
use gateway_core::state::limits::{RateLimitStatus, RateLimitUsage};
use gateway_core::wire::http::json;
use protocol::{RateLimitInterval, RateLimitKind};

/// The response to a request, independent of the transport.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiResponse {
    /// The JSON result, or the error.
    pub result: Result<String, ApiError>,
    pub used: RateLimitUsage,
}

impl From<ApiError> for ApiResponse {
    /// A rejection that shows no usage of rate limits.
    fn from(error: ApiError) -> ApiResponse {
        ApiResponse { result: Err(error), used: RateLimitUsage::NOTHING }
    }
}

/// Encodes a response, with the usage of rate limits in its headers.
pub fn to_http(api_response: ApiResponse) -> Response {
    let mut response = match api_response.result {
        Ok(body) => json(StatusCode::OK, body),
        Err(error) => error.into_response(),
    };
    let headers = response.headers_mut();
    for limit in api_response.used.iter() {
        add_limit(headers, limit);
    }
    response
}

/// `X-MBX-USED-WEIGHT-1M`, `X-MBX-ORDER-COUNT-10S` and their like.
fn add_limit(headers: &mut HeaderMap, limit: &RateLimitStatus) {
    let Some(name) = header_name(limit) else { return };
    let count = HeaderValue::from(limit.count);
    if limit.kind == RateLimitKind::RequestWeight {
        headers
            .entry(const { HeaderName::from_static("x-mbx-used-weight") })
            .or_insert_with(|| count.clone());
    }
    headers.insert(name, count);
}

/// The names of the default limits are constants, because making a name takes as long as matching an order.
fn header_name(limit: &RateLimitStatus) -> Option<HeaderName> {
    let prefix = match (limit.kind, limit.interval_count, limit.interval) {
        (RateLimitKind::RequestWeight, 1, RateLimitInterval::Minute) => {
            return Some(const { HeaderName::from_static("x-mbx-used-weight-1m") });
        }
        (RateLimitKind::Orders, 10, RateLimitInterval::Second) => {
            return Some(const { HeaderName::from_static("x-mbx-order-count-10s") });
        }
        (RateLimitKind::Orders, 1, RateLimitInterval::Day) => {
            return Some(const { HeaderName::from_static("x-mbx-order-count-1d") });
        }
        (RateLimitKind::RequestWeight, ..) => "x-mbx-used-weight-",
        (RateLimitKind::Orders, ..) => "x-mbx-order-count-",
        (RateLimitKind::RawRequests, ..) => return None,
    };
    HeaderName::try_from(format!("{prefix}{}", limit.header_suffix())).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_of_each_limit_ends_with_its_interval() {
        let kinds = [
            (RateLimitKind::RequestWeight, "x-mbx-used-weight-"),
            (RateLimitKind::Orders, "x-mbx-order-count-"),
        ];
        for (kind, prefix) in kinds {
            for &interval in RateLimitInterval::ALL {
                for interval_count in [1, 10] {
                    let limit =
                        RateLimitStatus { kind, interval, interval_count, limit: 9, count: 1 };
                    let expected = format!("{prefix}{}", limit.header_suffix()).to_lowercase();
                    assert_eq!(header_name(&limit).unwrap(), expected.as_str());
                }
            }
        }
    }
}
