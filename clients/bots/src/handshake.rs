//! Asynchronous connections, and the HTTP/1.1 upgrade to WebSocket (RFC 6455, section 4).

use std::io;

use client::Endpoint;
use tls::Stream;
use tokio_tungstenite::tungstenite::handshake::client::generate_key;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;

/// The path of the WebSocket API, with the option that omits rate limits from responses.
pub(crate) const API_PATH: &str = "/ws-api/v3?returnRateLimits=false";

/// Connects, with the TLS handshake if there is one. The caller sets the timeout.
pub(crate) async fn connect(endpoint: &Endpoint) -> io::Result<Stream> {
    let socket = tokio::net::TcpStream::connect(endpoint.address()).await?;
    socket.set_nodelay(true)?;
    match endpoint.is_tls {
        true => tls::client::connect(&endpoint.host, socket).await,
        false => Ok(Stream::Plain(socket)),
    }
}

/// The reason why a WebSocket could not be opened.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HandshakeError {
    /// The server responded with a status other than 101.
    #[error("upgrade rejected: {response}")]
    Rejected { response: String },
    /// The response's `Sec-WebSocket-Accept` does not match the key.
    #[error("upgrade response for another key")]
    WrongAccept,
}

/// An upgrade request, and the key that its response must match.
pub(crate) struct Upgrade {
    key: String,
    pub(crate) request: String,
}

impl Upgrade {
    pub(crate) fn new(endpoint: &Endpoint, path: &str) -> Upgrade {
        let key = generate_key();
        let request = format!(
            "GET {path} HTTP/1.1\r\nHost: {}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\
             Sec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n\r\n",
            endpoint.address()
        );
        Upgrade { key, request }
    }

    /// Checks that the response `head` accepts this request.
    pub(crate) fn check(&self, head: &[u8]) -> Result<(), HandshakeError> {
        let head = String::from_utf8_lossy(head);
        let mut lines = head.lines();
        let status = lines.next().unwrap_or_default();
        if status.split(' ').nth(1) != Some("101") {
            return Err(HandshakeError::Rejected { response: status.to_owned() });
        }
        let expected = derive_accept_key(self.key.as_bytes());
        let accepted = lines.filter_map(|line| line.split_once(':')).any(|(name, value)| {
            name.eq_ignore_ascii_case("sec-websocket-accept") && value.trim() == expected
        });
        if accepted { Ok(()) } else { Err(HandshakeError::WrongAccept) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_response_to_its_own_key_opens_a_socket() {
        let endpoint = Endpoint::parse("ws://127.0.0.1:1").unwrap();
        let upgrade = Upgrade::new(&endpoint, "/stream");
        let accept = derive_accept_key(upgrade.key.as_bytes());
        let response = |accept: &str| {
            format!("HTTP/1.1 101 Switching Protocols\r\nsec-websocket-accept: {accept}\r\n\r\n")
        };
        assert_eq!(upgrade.check(response(&accept).as_bytes()), Ok(()));
        assert_eq!(upgrade.check(response("x").as_bytes()), Err(HandshakeError::WrongAccept));
        let rejected = upgrade.check(b"HTTP/1.1 404 Not Found\r\n\r\n");
        assert_eq!(
            rejected,
            Err(HandshakeError::Rejected { response: "HTTP/1.1 404 Not Found".into() })
        );
    }
}
