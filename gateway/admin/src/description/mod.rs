//! The machine-readable API descriptions, `/openapi.yaml` and `/asyncapi.yaml`.
//!
//! The operations of spot and futures are generated from the endpoint tables. The other parts are YAML files, and
//! each is valid by itself. `tests/system/src/description.rs` checks the result against the code.

mod futures;
mod generate;
mod operation;
mod parameters;
mod spot;

use std::sync::LazyLock;

use axum::body::Bytes;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE, ETAG, VARY};
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use gateway_core::wire::http::with_cors;
use tokio::task::spawn_blocking;

use crate::web_ui::files::File;

const YAML: &str = "application/yaml";

macro_rules! parts {
    ($($name:literal),* $(,)?) => { concat!($(include_str!(concat!($name, ".yaml"))),*) };
}

/// Returns the description of REST, the admin API, and the other HTTP routes.
pub fn openapi() -> String {
    let other_parts = parts![
        "openapi/server",
        "openapi/admin",
        "openapi/listings",
        "openapi/short-sales",
        "openapi/mirrors",
        "openapi/faults",
        "openapi/tests",
        "openapi/components",
        "openapi/market-responses",
        "openapi/trading-responses",
        "openapi/futures-schemas",
        "openapi/admin-schemas",
        "openapi/test-schemas",
        "openapi/short-sale-schemas",
        "openapi/fault-schemas",
        "openapi/stock-schemas",
        "mirror-schemas",
    ];
    [parts!["openapi/head"], &generate::paths(), other_parts].concat()
}

/// Returns the description of the WebSocket API, market streams and user data.
pub fn asyncapi() -> String {
    let other_parts = parts![
        "asyncapi/requests",
        "asyncapi/futures-streams",
        "asyncapi/futures-requests",
        "asyncapi/events",
        "asyncapi/futures-events",
        "mirror-schemas",
    ];
    [parts!["asyncapi/head", "asyncapi/streams"], &generate::socket_messages(), other_parts]
        .concat()
}

pub(crate) static OPENAPI: LazyLock<File> =
    LazyLock::new(|| File::new(YAML, Bytes::from(openapi())));
pub(crate) static ASYNCAPI: LazyLock<File> =
    LazyLock::new(|| File::new(YAML, Bytes::from(asyncapi())));

/// Serves one of the descriptions. Any origin may read it, because nothing in it is secret.
pub(crate) async fn handle(file: &'static LazyLock<File>, headers: HeaderMap) -> Response {
    // The first request generates it, which would hold the view thread for 20 ms. A panic there is repeated here.
    let _ = spawn_blocking(|| _ = LazyLock::force(file)).await;
    let mut response = file.handle(&headers);
    let own = response.headers_mut();
    own.insert(CONTENT_TYPE, HeaderValue::from_static(YAML));
    own.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    own.insert(VARY, HeaderValue::from_static("accept-encoding"));
    // Hexadecimal digits are always a valid header value.
    HeaderValue::from_str(&file.tag).into_iter().for_each(|tag| _ = own.insert(ETAG, tag));
    with_cors(response)
}

#[cfg(test)]
mod tests {
    use axum::http::StatusCode;
    use axum::http::header::{CONTENT_ENCODING, IF_NONE_MATCH};

    use super::*;

    #[tokio::test]
    async fn a_cached_description_gets_not_modified() {
        for file in [&OPENAPI, &ASYNCAPI] {
            let first = handle(file, HeaderMap::new()).await;
            assert_eq!(
                (first.status(), first.headers()[CONTENT_TYPE].as_bytes()),
                (StatusCode::OK, YAML.as_bytes())
            );
            assert!(!first.headers().contains_key(CONTENT_ENCODING));
            let known = HeaderMap::from_iter([(IF_NONE_MATCH, first.headers()[ETAG].clone())]);
            assert_eq!(handle(file, known).await.status(), StatusCode::NOT_MODIFIED);
        }
    }
}
