//! HTTP helpers for queries, bodies and responses, shared by all APIs.

use std::borrow::Cow;

use axum::body::{Body, HttpBody};
use axum::http::header::{CONTENT_TYPE, RETRY_AFTER};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;
use protocol::hex;
use tokio::time::timeout;

use super::fairness::{Fairness, Fault};
use crate::error::ApiError;

const JSON: &str = "application/json;charset=UTF-8";
/// The content type, the rate limits and CORS. Room for them saves growing the map twice.
const USUAL_HEADERS: usize = 12;
/// This much of an oversized body is read and discarded before the request is rejected.
const DISCARDED_BYTES_MAX: usize = 1024 * 1024;

/// Reads a request's body. It must arrive completely, in time, and within the size limit.
pub async fn read_full_body(
    fairness: &Fairness,
    bytes_max: usize,
    body: Body,
) -> Result<Vec<u8>, ApiError> {
    // Most requests have none, and then need no timer.
    if body.is_end_stream() {
        return Ok(Vec::new());
    }
    let reading = timeout(fairness.receive_timeout(), read_body(body, bytes_max));
    let too_late = |_| wrong_body(408, "The body of the request did not arrive in time.");
    let body = reading.await.map_err(too_late)??;
    fairness.on_parsed(body.len());
    Ok(body)
}

/// Splits a query or a form at each `&`. For short pieces, `str::split` takes three times as long.
pub fn split_parameters(text: &str) -> impl Iterator<Item = &str> {
    let mut start = 0;
    let ends = memchr::memchr_iter(b'&', text.as_bytes()).chain([text.len()]);
    ends.map(move |end| &text[std::mem::replace(&mut start, end + 1)..end])
}

/// Whether [`decode`] may change this text, or a part of it.
pub fn has_escapes(text: &str) -> bool {
    memchr::memchr2(b'%', b'+', text.as_bytes()).is_some()
}

/// Percent-decodes a name or value; `+` is a space.
pub fn decode(text: &str) -> Result<Cow<'_, str>, ApiError> {
    percent_decode(text, b' ')
        .ok_or_else(|| ApiError::new(-1100, "Illegal characters found in a parameter."))
}

/// Strict percent-decoding, in which `+` becomes `plus`. Allocates only if the text has `%` or `+`.
///
/// `None`: a `%` is not followed by two hex digits, or the result is not UTF-8.
#[inline]
pub fn percent_decode(text: &str, plus: u8) -> Option<Cow<'_, str>> {
    if !has_escapes(text) {
        return Some(Cow::Borrowed(text));
    }
    let (mut bytes, mut rest) = (Vec::with_capacity(text.len()), text.as_bytes());
    while let Some((&byte, after)) = rest.split_first() {
        rest = after;
        match byte {
            b'+' => bytes.push(plus),
            b'%' => {
                let (digits, after) = rest.split_first_chunk()?;
                bytes.push(hex::decode_byte(*digits)?);
                rest = after;
            }
            other => bytes.push(other),
        }
    }
    String::from_utf8(bytes).map(Cow::Owned).ok()
}

fn wrong_body(status: u16, text: &'static str) -> ApiError {
    ApiError::new(-1100, text).with_status(status)
}

async fn read_body(body: Body, bytes_max: usize) -> Result<Vec<u8>, ApiError> {
    let too_large = || wrong_body(413, "The request is too large.");
    let passed_max = bytes_max.saturating_add(DISCARDED_BYTES_MAX);
    if body.size_hint().lower() > passed_max as u64 {
        return Err(too_large());
    }
    let (mut pieces, mut buffer, mut received) = (body.into_data_stream(), Vec::new(), 0);
    while let Some(piece) = pieces.next().await {
        // It ended early, or does not match its headers.
        let piece =
            piece.map_err(|_| wrong_body(400, "The body of the request cannot be read."))?;
        received += piece.len();
        match received <= bytes_max {
            true => buffer.extend_from_slice(&piece),
            // Keep reading, because a client that is still writing would not read the rejection.
            false if received <= passed_max => buffer = Vec::new(),
            false => break,
        }
    }
    if received <= bytes_max { Ok(buffer) } else { Err(too_large()) }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        error_response(StatusCode::from_u16(self.status).unwrap_or(StatusCode::BAD_REQUEST), &self)
    }
}

/// Returns the REST response for an error.
pub fn error_response(status: StatusCode, error: &ApiError) -> Response {
    // Over REST the time to wait is in a header; `data` is the WebSocket API's (web-socket-api.md).
    let is_limited = error.retry_after.is_some() && error.data.is_some();
    let body = match is_limited {
        true => ApiError { data: None, ..error.clone() }.body(),
        false => error.body(),
    };
    let mut response = json(status, body);
    if let Some(fault) = Fault::of(error) {
        response.extensions_mut().insert(fault);
    }
    if let Some(seconds) = error.retry_after {
        response.headers_mut().insert(RETRY_AFTER, HeaderValue::from(seconds));
    }
    response
}

/// A JSON body.
pub fn json(status: StatusCode, body: String) -> Response {
    let mut response = Response::new(Body::from(body));
    *response.status_mut() = status;
    *response.headers_mut() = HeaderMap::with_capacity(USUAL_HEADERS);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(JSON));
    response
}

/// Allows every origin, which is safe because nothing here relies on cookies.
pub fn with_cors(mut response: Response) -> Response {
    static ALLOWED: [(HeaderName, HeaderValue); 5] = [
        fixed_header("access-control-allow-origin", "*"),
        fixed_header("access-control-allow-methods", "GET, POST, PUT, DELETE, OPTIONS"),
        fixed_header(
            "access-control-allow-headers",
            "authorization, content-type, x-mbx-apikey, x-mbx-time-unit, x-mbx-sbe, last-event-id",
        ),
        fixed_header(
            "access-control-expose-headers",
            "retry-after, x-mbx-used-weight, x-mbx-used-weight-1m, x-mbx-order-count-10s, x-mbx-order-count-1d, x-mbx-sbe-deprecated",
        ),
        fixed_header("access-control-max-age", "600"),
    ];
    response.headers_mut().reserve(ALLOWED.len());
    for (name, value) in &ALLOWED {
        response.headers_mut().insert(name.clone(), value.clone());
    }
    response
}

const fn fixed_header(name: &'static str, value: &'static str) -> (HeaderName, HeaderValue) {
    (HeaderName::from_static(name), HeaderValue::from_static(value))
}
