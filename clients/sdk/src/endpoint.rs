//! The address of a server, and blocking connections to it.

use std::io;
use std::time::Duration;

use tls::client::BlockingStream;
use tungstenite::client::IntoClientRequest;
use tungstenite::handshake::client::Request;
use tungstenite::http::{HeaderValue, header};

/// By this name the exchange knows its own tools. It leaves their REST requests out of its request log, and counts their
/// request weight apart from a bot's.
pub(crate) const USER_AGENT: &str = concat!("outcry/", env!("CARGO_PKG_VERSION"));

const DEFAULT_PORT: u16 = 80;
const DEFAULT_TLS_PORT: u16 = 443;

/// `ws://host[:port]` or `wss://host[:port]`, without a path. With TLS, it trusts what [`tls::client`] does.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endpoint {
    pub host: String,
    port: u16,
    pub is_tls: bool,
}

impl Endpoint {
    pub fn parse(url: &str) -> Result<Endpoint, UrlError> {
        let wrong = || UrlError(url.to_owned());
        match url.split_once("://") {
            Some(("ws", authority)) => Endpoint::of(authority, false).ok_or_else(wrong),
            Some(("wss", authority)) => Endpoint::of(authority, true).ok_or_else(wrong),
            _ => Err(wrong()),
        }
    }

    /// Parses `host[:port]`.
    pub fn of(authority: &str, is_tls: bool) -> Option<Endpoint> {
        let authority = authority.trim_end_matches('/');
        let (host, port) = match authority.rsplit_once(':') {
            Some((host, port)) if !port.ends_with(']') => (host, port.parse().ok()?),
            _ => (authority, if is_tls { DEFAULT_TLS_PORT } else { DEFAULT_PORT }),
        };
        match host.is_empty() || host.contains(['/', '?', ' ', '\r', '\n']) {
            true => None,
            false => Some(Endpoint { host: host.to_owned(), port, is_tls }),
        }
    }

    /// Connects, with the TLS handshake if there is one. Reads and writes wait at most `timeout`.
    pub fn connect(&self, timeout: Duration) -> io::Result<BlockingStream> {
        let socket = std::net::TcpStream::connect(self.address())?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(timeout))?;
        socket.set_write_timeout(Some(timeout))?;
        match self.is_tls {
            true => tls::client::connect_blocking(&self.host, socket),
            false => Ok(BlockingStream::plain(socket)),
        }
    }

    /// Returns the socket address.
    pub fn address(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }

    /// Returns the request that opens a WebSocket at a path that begins with `/`.
    pub fn upgrade_request(&self, path: &str) -> tungstenite::Result<Request> {
        let mut request = self.url(path).into_client_request()?;
        request.headers_mut().insert(header::USER_AGENT, HeaderValue::from_static(USER_AGENT));
        Ok(request)
    }

    /// Returns the full URL of a path that begins with `/`.
    fn url(&self, path: &str) -> String {
        format!("{}://{}{path}", if self.is_tls { "wss" } else { "ws" }, self.address())
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not of the form ws://host:port or wss://host:port: {0}")]
pub struct UrlError(String);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_endpoint_is_a_host_and_a_port() {
        #[track_caller]
        fn check(url: &str, expected: Option<&str>) {
            assert_eq!(
                Endpoint::parse(url).ok().map(|endpoint| endpoint.url("/x")).as_deref(),
                expected
            );
        }
        check("ws://127.0.0.1:8080", Some("ws://127.0.0.1:8080/x"));
        check("ws://localhost/", Some("ws://localhost:80/x"));
        check("ws://[::1]:9", Some("ws://[::1]:9/x"));
        check("ws://[::1]", Some("ws://[::1]:80/x"));
        check("wss://localhost", Some("wss://localhost:443/x"));
        check("https://localhost", None);
        check("ws://", None);
        check("ws://a:b", None);
        check("ws://a/b:1", None);
    }
}
