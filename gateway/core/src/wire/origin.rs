//! Checks of the `Origin` and `Host` headers that browsers send. A foreign web page must not reach a server
//! on this machine, not even through a host name that its owner points here (DNS rebinding).

use std::net::IpAddr;

use axum::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_MAX_AGE, HOST, ORIGIN, REFERER, USER_AGENT, VARY,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::Response;

use crate::error::ApiError;
use crate::options::Options;
use crate::wire::listener::Peer;

/// Returns `host` of `host:port`, without the brackets of an IPv6 address.
fn host_of(authority: &str) -> &str {
    match authority.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, _)) => host,
        None => authority.split(':').next().unwrap_or(authority),
    }
}

/// Whether the web UI or one of outcry's own commands has sent the request. Their `User-Agent` is `outcry/VERSION`.
pub fn is_of_own_tool(headers: &HeaderMap, nodes: &[String]) -> bool {
    text(headers, USER_AGENT).is_some_and(|agent| agent.starts_with("outcry/"))
        || is_of_web_ui(headers, nodes)
}

/// Whether a page of this server, or of another node of its cluster, has sent the request.
pub fn is_of_web_ui(headers: &HeaderMap, nodes: &[String]) -> bool {
    let text = |name| headers.get(name).and_then(|it| it.to_str().ok());
    let page_host = text(REFERER).and_then(|it| it.split('/').nth(2));
    page_host.is_some_and(|page| Some(page) == text(HOST) || nodes.iter().any(|it| it == page))
}

/// Whether a name or address always means this machine.
fn is_loopback(host: &str) -> bool {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    let address = host.parse::<IpAddr>().map(|it| it.to_canonical().is_loopback());
    address.unwrap_or_else(|_| host == "localhost" || host.ends_with(".localhost"))
}

/// Whether it is the address at which the server was reached.
fn is_own(host: &str, peer: &Peer) -> bool {
    let own = peer.local.ip().to_canonical();
    host.parse::<IpAddr>().is_ok_and(|host| host.to_canonical() == own)
}

fn text(headers: &HeaderMap, name: HeaderName) -> Option<&str> {
    // A value that is not text matches no name.
    headers.get(name).map(|value| value.to_str().unwrap_or(""))
}

fn rejection(text: String) -> ApiError {
    ApiError::new(-1000, text).with_status(403)
}

/// Checks that `Host` names this machine, or the address where the server listens.
pub(crate) fn check_host(headers: &HeaderMap, peer: &Peer) -> Result<(), ApiError> {
    let host = host_of(text(headers, HOST).unwrap_or(""));
    if is_loopback(host) || is_own(host, peer) {
        return Ok(());
    }
    Err(rejection(
        "the admin API accepts only a `Host` that is loopback or the address of server.listen, \
         unless admin.remote is on"
            .to_owned(),
    ))
}

/// Checks that the request's origin is allowed. Most programs send no `Origin`; some send the address that
/// they call.
fn check_origin(options: &Options, peer: &Peer, headers: &HeaderMap) -> Result<(), ApiError> {
    let Some(origin) = text(headers, ORIGIN) else { return Ok(()) };
    let authority = origin.split_once("://").map_or("", |(_, authority)| authority);
    let host = host_of(authority);
    // For a remote client the server may have any name. For a local one such a name could be DNS rebinding.
    let is_of_host = !peer.is_local() && text(headers, HOST) == Some(authority);
    let is_named = configured_origin(options, headers).is_some();
    if is_loopback(host) || is_own(host, peer) || is_of_host || is_named {
        return Ok(());
    }
    Err(rejection("this origin is not allowed: add it to server.origins to allow it".to_owned()))
}

/// Checks the `Host` of a request for the web UI. An unknown name could be DNS rebinding.
pub fn check_web_ui_host(
    options: &Options,
    peer: &Peer,
    headers: &HeaderMap,
) -> Result<(), ApiError> {
    let requested = text(headers, HOST).unwrap_or("");
    let named = options.origins.iter().filter_map(|it| it.split_once("://"));
    let is_named = options.admin_remote
        || peer.is_certified_for(host_of(requested))
        || named.into_iter().any(|(_, it)| it == requested);
    match is_named || check_host(headers, peer).is_ok() {
        true => Ok(()),
        false => Err(rejection(
            "the web UI accepts only a `Host` that is loopback, the address of server.listen, or one \
             that server.origins names"
                .to_owned(),
        )),
    }
}

/// Returns the request's origin if it is configured: in `server.origins`, or as the web UI of another node.
/// Pages of other origins cannot read the admin API's responses.
pub fn configured_origin(options: &Options, headers: &HeaderMap) -> Option<HeaderValue> {
    let origin = text(headers, ORIGIN)?;
    let authority = origin.split_once("://").map_or("", |(_, authority)| authority);
    let is_named = options.origins.iter().any(|it| it.eq_ignore_ascii_case(origin))
        || options.addresses.iter().any(|it| it == authority);
    headers.get(ORIGIN).filter(|_| is_named).cloned()
}

/// Adds the CORS headers that let this origin read the response.
pub fn allow_origin(response: &mut Response, origin: HeaderValue) {
    let headers = response.headers_mut();
    headers.insert(VARY, HeaderValue::from_static("origin"));
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    for (name, value) in [
        (ACCESS_CONTROL_ALLOW_METHODS, "GET, POST, PUT, DELETE, OPTIONS"),
        (ACCESS_CONTROL_ALLOW_HEADERS, "authorization, content-type"),
        (ACCESS_CONTROL_MAX_AGE, "600"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
}

/// Checks that the caller may use operator functions. It must be on this machine, unless `admin.remote` is
/// on, and must not be a foreign page.
pub fn check_operator(options: &Options, peer: &Peer, headers: &HeaderMap) -> Result<(), ApiError> {
    if !options.admin_remote {
        if !peer.is_local() {
            return Err(rejection("the admin API accepts callers on this machine only".to_owned()));
        }
        check_host(headers, peer)?;
    }
    check_origin(options, peer, headers)
}

/// Checks that the request's origin may use the WebSocket API. Over TLS it may also be the host that is called,
/// if the certificate covers it: a foreign page cannot have that name.
pub fn check_client_origin(
    options: &Options,
    peer: &Peer,
    headers: &HeaderMap,
) -> Result<(), ApiError> {
    let [origin, host] =
        [text(headers, ORIGIN).and_then(|it| Some(it.split_once("://")?.1)), text(headers, HOST)]
            .map(|authority| authority.map(|it| it.trim_end_matches(":443")));
    match host.filter(|_| origin == host) {
        Some(host) if peer.is_certified_for(host_of(host)) => Ok(()),
        _ => check_origin(options, peer, headers),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::testing::wire::fairness;
    use crate::wire::listener::Security;

    fn peer(address: &str, local: &str) -> Peer {
        let (address, local) = (address.parse().unwrap(), local.parse().unwrap());
        Peer {
            placement: crate::testing::placement(),
            address,
            local,
            number: 1,
            is_spare: false,
            limits_by_address: false,
            lane: None,
            security: Security::Plain,
            fairness: Arc::new(fairness()),
        }
    }

    fn headers(pairs: &[(HeaderName, &str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (name.clone(), value.parse().unwrap())).collect()
    }

    #[test]
    fn a_stranger_s_page_is_rejected_whatever_name_it_gives_this_machine() {
        let here = peer("127.0.0.1:50000", "127.0.0.1:8080");
        let far = peer("192.0.2.7:50000", "192.0.2.1:8080");
        let origins = vec!["https://client.example".to_owned(), "null".to_owned()];
        let options = Options { origins, ..Options::default() };
        let check = |peer: &Peer, host: &str, origin: &str, expected: bool| {
            let headers = headers(&[(HOST, host), (ORIGIN, origin)]);
            let checked = check_origin(&options, peer, &headers);
            assert_eq!(checked.is_ok(), expected, "{host} {origin}");
        };
        for origin in [
            "http://localhost:3000",
            "http://127.0.0.1:8080",
            "https://[::1]",
            "http://app.localhost",
            "https://client.example",
            "null",
        ] {
            check(&here, "127.0.0.1:8080", origin, true);
        }
        for origin in [
            "http://evil.example",
            "http://evil.example:8080",
            "http://localhost.evil.example",
            "http://127.0.0.1.evil.example",
            "https://client.example.evil.example",
            "file://",
            "",
        ] {
            check(&here, "evil.example:8080", origin, false);
        }
        check(&far, "exchange.example:8080", "http://exchange.example:8080", true);
        check(&far, "exchange.example:8080", "http://192.0.2.1:8080", true);
        check(&far, "exchange.example:8080", "http://evil.example:8080", false);
        assert!(check_origin(&Options::default(), &here, &HeaderMap::new()).is_ok());
    }

    #[test]
    fn the_host_is_this_machine_or_where_the_server_listens() {
        let peer = peer("192.0.2.1:50000", "192.0.2.1:8080");
        assert!(peer.is_local());
        for (host, expected) in [
            ("localhost:8080", true),
            ("127.0.0.1", true),
            ("[::1]:8080", true),
            ("192.0.2.1:8080", true),
            ("192.0.2.2:8080", false),
            ("evil.example", false),
            ("", false),
        ] {
            let checked = check_host(&headers(&[(HOST, host)]), &peer);
            assert_eq!(checked.is_ok(), expected, "{host}");
        }
        assert!(check_host(&HeaderMap::new(), &peer).is_err());
    }
}
