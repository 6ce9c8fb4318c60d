//! The web UI at `/`: its files, which are in `gateway/web/`, and its status stream.
//!
//! The files contain no secrets. Anything beyond reading needs a token.

pub(crate) mod files;
mod market;
pub(crate) mod state;

use axum::extract::Request;
use axum::http::header::{
    ACCEPT, ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY,
    CONTENT_TYPE, ETAG, HOST, IF_NONE_MATCH, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use binance_api::Api;
use binance_api::rest;
use gateway_core::Gateway;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::wire::http::{error_response, json};
use gateway_core::wire::listener::Peer;
use gateway_core::wire::origin::{allow_origin, check_web_ui_host, configured_origin};

/// The content security policy, which allows only resources from this server.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; \
                      img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
                      require-trusted-types-for 'script'; trusted-types 'none'; connect-src 'self'";

/// Handles a request for a file. Any other request goes to the REST handler.
pub(crate) async fn handle(spot: &Api, peer: &Peer, request: Request) -> Response {
    let gateway = &spot.gateway;
    let path = request.uri().path();
    let name = path.strip_prefix("/page/").unwrap_or("index.html");
    let reads = [Method::GET, Method::HEAD].contains(request.method());
    let is_wanted = reads && (path != "/" || wants_html(request.headers()));
    if name == "market" && reads {
        let mut response = json(
            StatusCode::OK,
            market::rows(&gateway.views().views.market, &gateway.options.names),
        );
        // After a failover, the page is that of another node.
        if let Some(origin) = configured_origin(&gateway.options, request.headers()) {
            allow_origin(&mut response, origin);
        }
        return response;
    }
    let file = if name == "contracts" { Some(contracts(gateway)) } else { files::find(name) };
    let Some(file) = file.filter(|_| is_wanted) else {
        return rest::handle(spot, peer, request).await;
    };
    let headers = request.headers();
    if let Err(error) = check_web_ui_host(&gateway.options, peer, headers) {
        return error_response(StatusCode::FORBIDDEN, &error);
    }
    let mut response = file.handle(headers);
    let own = headers.get(HOST).and_then(|it| it.to_str().ok()).unwrap_or("");
    add_headers(response.headers_mut(), &file, &policy(own, &gateway.options.addresses));
    response
}

/// Lists the contracts with their stored symbols, which the futures API does not show.
fn contracts(gateway: &Gateway) -> files::File {
    let core = gateway.views();
    let contracts = core.views.market.contracts();
    let list = Json::objects(TimeUnit::Millisecond, contracts, |json, (instrument, contract)| {
        json.text_field("symbol", instrument.symbol());
        json.text_field("name", contract.symbol());
        json.text_field("wallet", instrument.definition.quote.as_str());
        json.number_field("maxLeverage", u32::from(contract.definition.leverage_max()));
    });
    files::File::new("application/json", list.into())
}

/// Whether to serve the web UI. Programs that request JSON get JSON instead.
fn wants_html(headers: &HeaderMap) -> bool {
    let accepted = headers.get(ACCEPT).and_then(|it| it.to_str().ok()).unwrap_or("");
    accepted.contains("text/html") || accepted.contains("*/*") && !accepted.contains("json")
}

fn takes_gzip(headers: &HeaderMap) -> bool {
    let accepted = headers.get(ACCEPT_ENCODING).and_then(|it| it.to_str().ok()).unwrap_or("");
    accepted.split(',').any(|it| it.trim() == "gzip" || it.trim().starts_with("gzip;q=1"))
}

fn is_cached(headers: &HeaderMap, tag: &str) -> bool {
    let known = headers.get(IF_NONE_MATCH).and_then(|it| it.to_str().ok()).unwrap_or("");
    known.split(',').any(|it| it.trim().trim_start_matches("W/") == tag)
}

fn add_headers(headers: &mut HeaderMap, file: &files::File, policy: &str) {
    let mut add = |name: HeaderName, value: &str| {
        // An invalid header value would be omitted, but all of these are valid.
        HeaderValue::from_str(value).into_iter().for_each(|value| _ = headers.insert(&name, value));
    };
    add(CONTENT_TYPE, file.kind);
    add(ETAG, &file.tag);
    add(CACHE_CONTROL, "no-cache");
    add(VARY, "accept, accept-encoding");
    add(CONTENT_SECURITY_POLICY, policy);
    add(X_CONTENT_TYPE_OPTIONS, "nosniff");
    add(REFERRER_POLICY, "no-referrer");
    add(HeaderName::from_static("cross-origin-opener-policy"), "same-origin");
    add(HeaderName::from_static("cross-origin-resource-policy"), "same-origin");
}

/// Returns the policy with the hosts that the web UI connects to: this node, named explicitly for older
/// Safari, and the other nodes.
fn policy(own: &str, others: &[String]) -> String {
    let is_plain = |it: &str| {
        let signs = b".:-[]";
        !it.is_empty() && it.bytes().all(|it| it.is_ascii_alphanumeric() || signs.contains(&it))
    };
    let mut policy = POLICY.to_owned();
    if is_plain(own) {
        policy += &format!(" ws://{own} wss://{own}");
    }
    for other in others.iter().filter(|it| is_plain(it) && *it != own) {
        policy += &format!(" http://{other} ws://{other} https://{other} wss://{other}");
    }
    policy
}

impl files::File {
    /// Returns the file, or 304 if the client has it cached.
    pub(crate) fn handle(&self, headers: &HeaderMap) -> Response {
        if is_cached(headers, &self.tag) {
            return StatusCode::NOT_MODIFIED.into_response();
        }
        self.response(takes_gzip(headers))
    }

    fn response(&self, takes_gzip: bool) -> Response {
        let packed = self.gzipped.as_ref().filter(|_| takes_gzip);
        let mut response = Response::new(packed.unwrap_or(&self.bytes).clone().into());
        if packed.is_some() {
            response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_that_request_json_get_no_html() {
        let check = |accepted: &str, expected| {
            let mut headers = HeaderMap::new();
            headers.insert(ACCEPT, accepted.parse().unwrap());
            assert_eq!(wants_html(&headers), expected, "{accepted}");
        };
        check("text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8", true);
        check("*/*", true);
        check("application/json", false);
        check("application/json, text/plain, */*", false);
        assert!(!wants_html(&HeaderMap::new()));
    }

    #[test]
    fn a_host_adds_nothing_to_the_policy_but_itself() {
        let others = ["127.0.0.1:2".to_owned(), "x; script-src *".to_owned()];
        let policy = policy("a;b.localhost", &others);
        let (_, hosts) = policy.split_once("connect-src 'self' ").unwrap();
        let other = ["http", "ws", "https", "wss"].map(|scheme| format!("{scheme}://127.0.0.1:2"));
        assert_eq!(hosts, other.join(" "));
        assert!(super::policy("[::1]:80", &[]).ends_with(" ws://[::1]:80 wss://[::1]:80"));
    }
}
