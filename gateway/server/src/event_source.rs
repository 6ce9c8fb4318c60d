//! Keeps the stream of a browser alive while a node cannot serve it. An `EventSource` gives up after any status but 200,
//! so in place of a rejection that will pass it gets an empty stream, after which it connects again.

use axum::body::Body;
use axum::http::header::{ACCEPT, CACHE_CONTROL, CONNECTION, CONTENT_TYPE, RETRY_AFTER};
use axum::http::{Method, Request, StatusCode};
use axum::response::{IntoResponse, Response};
use gateway_core::wire::http::with_cors;

const PATHS: [&str; 3] = ["/stream/sse", "/public/stream/sse", "/market/stream/sse"];
const MEDIA_TYPE: &str = "text/event-stream";
/// The browser waits this long, or for as long as the rejection says.
const RETRY_SECONDS_MIN: u64 = 2;

/// Returns the function that adapts the response to this request.
pub(crate) fn adapter<B>(request: &Request<B>) -> fn(Response) -> Response {
    let is_event_source = PATHS.contains(&request.uri().path())
        && request.method() == Method::GET
        && request.headers().get(ACCEPT).is_some_and(|accepted| accepted == MEDIA_TYPE);
    if is_event_source { replace_passing_rejection } else { std::convert::identity }
}

fn replace_passing_rejection(response: Response) -> Response {
    let reason = match response.status() {
        StatusCode::TOO_MANY_REQUESTS | StatusCode::IM_A_TEAPOT => {
            "This client is above a rate limit."
        }
        status if status.is_server_error() => "This node cannot serve the stream now: see /readyz.",
        _ => return response,
    };
    let stated =
        response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
    let retry_ms = stated.unwrap_or(0).max(RETRY_SECONDS_MIN).saturating_mul(1_000);
    // It has no empty line, because that would make some clients forget their last event id.
    let body = format!(": {reason}\nretry: {retry_ms}\n");
    let headers = [(CONTENT_TYPE, MEDIA_TYPE), (CACHE_CONTROL, "no-store"), (CONNECTION, "close")];
    with_cors((headers, Body::from(body)).into_response())
}
