//! Keeps the stream of a browser alive while a node cannot serve it. An `EventSource` gives up after any status but 200,
//! so in place of a 503 it gets an empty stream, after which it connects again.

use axum::body::Body;
use axum::http::header::{ACCEPT, CACHE_CONTROL, CONNECTION, CONTENT_TYPE};
use axum::http::{Method, Request, StatusCode};
use axum::response::{IntoResponse, Response};
use gateway_core::wire::http::with_cors;

const PATHS: [&str; 3] = ["/stream/sse", "/public/stream/sse", "/market/stream/sse"];
const MEDIA_TYPE: &str = "text/event-stream";
/// It has no empty line, because that would make some clients forget their last event id.
const BODY: &str = ": This node cannot serve the stream now: see /readyz.\nretry: 2000\n";

/// Returns the function that adapts the response to this request.
pub(crate) fn adapter<B>(request: &Request<B>) -> fn(Response) -> Response {
    let is_event_source = PATHS.contains(&request.uri().path())
        && request.method() == Method::GET
        && request.headers().get(ACCEPT).is_some_and(|accepted| accepted == MEDIA_TYPE);
    if is_event_source { replace_unavailable } else { std::convert::identity }
}

fn replace_unavailable(response: Response) -> Response {
    if response.status() != StatusCode::SERVICE_UNAVAILABLE {
        return response;
    }
    let headers = [(CONTENT_TYPE, MEDIA_TYPE), (CACHE_CONTROL, "no-store"), (CONNECTION, "close")];
    with_cors((headers, Body::from(BODY)).into_response())
}
