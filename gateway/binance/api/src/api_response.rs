//! The response to a request, and its form in HTTP.

use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use gateway_core::error::ApiError;
use gateway_core::state::limits::{RateLimitStatus, RateLimitUsage};
use gateway_core::wire::http::json;
use protocol::RateLimitKind;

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
    let prefix = match limit.kind {
        RateLimitKind::RequestWeight => "x-mbx-used-weight-",
        RateLimitKind::Orders => "x-mbx-order-count-",
        RateLimitKind::RawRequests => return,
    };
    let name = format!("{prefix}{}", limit.header_suffix());
    let count = HeaderValue::from(limit.count);
    if limit.kind == RateLimitKind::RequestWeight {
        headers
            .entry(const { HeaderName::from_static("x-mbx-used-weight") })
            .or_insert_with(|| count.clone());
    }
    if let Ok(name) = HeaderName::try_from(name) {
        headers.insert(name, count);
    }
}
