//! The WebSocket client, for streams and for the WebSocket API.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tls::client::BlockingStream;
use tungstenite::client::client_with_config;
use tungstenite::error::{Error, ProtocolError};
use tungstenite::http::StatusCode;
use tungstenite::protocol::WebSocketConfig;
use tungstenite::{HandshakeError, Message, WebSocket};

use crate::credentials::{Credentials, unix_ms};
use crate::endpoint::{Endpoint, UrlError};
use crate::rejection::Rejection;

/// The path of the WebSocket API, with the option that omits rate limits from responses.
pub const API_PATH: &str = "/ws-api/v3?returnRateLimits=false";

/// tungstenite clears this many bytes before each read, so a larger buffer adds latency.
const READ_BUFFER_BYTES: usize = 8 << 10;
#[derive(Debug, thiserror::Error)]
pub enum SocketError {
    #[error(transparent)]
    Url(#[from] UrlError),
    #[error("upgrade rejected: HTTP/1.1 {status}")]
    Upgrade { status: StatusCode, body: String },
    /// This includes timeouts: see [`is_timeout`].
    #[error("socket: {0}")]
    Io(io::Error),
    /// With the content of the close frame. The code is 0 if there was none.
    #[error("closed by the server")]
    Closed { code: u16, reason: String },
    /// The server broke the WebSocket protocol, or sent a message that cannot be decoded.
    #[error("{0}")]
    Malformed(String),
    #[error(transparent)]
    Rejected(Rejection),
}

impl From<Error> for SocketError {
    fn from(error: Error) -> SocketError {
        use ProtocolError::{HandshakeIncomplete, ResetWithoutClosingHandshake};
        match error {
            Error::Io(error) => SocketError::Io(error),
            Error::Http(response) => {
                let body = String::from_utf8_lossy(response.body().as_deref().unwrap_or_default());
                SocketError::Upgrade { status: response.status(), body: body.into_owned() }
            }
            Error::ConnectionClosed
            | Error::AlreadyClosed
            | Error::Protocol(HandshakeIncomplete | ResetWithoutClosingHandshake) => {
                SocketError::Closed { code: 0, reason: error.to_string() }
            }
            other => SocketError::Malformed(other.to_string()),
        }
    }
}

/// A connection. It responds to pings whenever it reads.
pub struct Socket {
    /// For single frames, and for the stream below.
    pub inner: WebSocket<BlockingStream>,
    /// The messages that arrived while a request waited for its response.
    pub events: VecDeque<Value>,
    /// Decodes a text or binary message. The default parses JSON.
    pub decode: fn(&Message) -> Result<Value, String>,
    /// How long a request waits for its response.
    pub timeout: Duration,
    last_id: u64,
}

impl Socket {
    /// `base` is `ws://host:port` or `wss://host:port`, and `path` begins with `/`.
    pub fn open(base: &str, path: &str, timeout: Duration) -> Result<Socket, SocketError> {
        let endpoint = Endpoint::parse(base)?;
        let stream = endpoint.connect(timeout).map_err(SocketError::Io)?;
        let config = WebSocketConfig::default().read_buffer_size(READ_BUFFER_BYTES);
        let inner = match client_with_config(endpoint.upgrade_request(path)?, stream, Some(config))
        {
            Ok((inner, _)) => inner,
            Err(HandshakeError::Failure(error)) => return Err(error.into()),
            Err(HandshakeError::Interrupted(_)) => return Err(timed_out()),
        };
        let decode = |it: &Message| {
            serde_json::from_slice(&it.clone().into_data()).map_err(|it| it.to_string())
        };
        Ok(Socket { inner, events: VecDeque::new(), decode, timeout, last_id: 0 })
    }

    /// Authenticates the connection, so that later requests need no signature.
    pub fn logon(&mut self, credentials: &Credentials) -> Result<Value, SocketError> {
        self.call("session.logon", &credentials.signed(json!({}), unix_ms()))
    }

    /// Sends a request and returns its result. A status other than 200 is an error.
    pub fn call(&mut self, method: &str, params: &Value) -> Result<Value, SocketError> {
        let id = self.queue(method, params)?;
        match self.wait_for(id)? {
            (mut response, _) if response["status"] == 200 => Ok(response["result"].take()),
            (_, sent) => Err(SocketError::Rejected(Rejection::of(method, &sent.into_data()))),
        }
    }

    /// Sends a request and returns its whole response, whatever the status.
    pub fn request(&mut self, method: &str, params: &Value) -> Result<Value, SocketError> {
        let id = self.queue(method, params)?;
        Ok(self.wait_for(id)?.0)
    }

    /// Buffers a request and returns its id. Ids count from 1. [`Socket::response`] sends all buffered requests
    /// in one write.
    pub fn queue(&mut self, method: &str, params: &Value) -> Result<u64, SocketError> {
        self.last_id += 1;
        let request = json!({ "id": self.last_id, "method": method, "params": params });
        self.inner.write(Message::text(request.to_string()))?;
        Ok(self.last_id)
    }

    /// Returns the response to a queued request. Responses may be taken in any order.
    pub fn response(&mut self, id: u64) -> Result<Value, SocketError> {
        let arrived = self.events.iter().position(|it| it["id"] == id);
        arrived.and_then(|it| self.events.remove(it)).map_or_else(|| Ok(self.wait_for(id)?.0), Ok)
    }

    /// Returns the response both decoded and as it was sent.
    fn wait_for(&mut self, id: u64) -> Result<(Value, Message), SocketError> {
        self.inner.flush()?;
        let deadline = Instant::now() + self.timeout;
        loop {
            let message = self.read_until(deadline)?.ok_or_else(timed_out)?;
            match (self.decode)(&message).map_err(SocketError::Malformed)? {
                response if response["id"] == id => return Ok((response, message)),
                event => self.events.push_back(event),
            }
        }
    }

    pub fn send(&mut self, text: impl Into<String>) -> Result<(), SocketError> {
        Ok(self.inner.send(Message::text(text.into()))?)
    }

    /// The oldest of [`Socket::events`], or else the next message. `None` if none arrives within `timeout`.
    pub fn receive(&mut self, timeout: Duration) -> Result<Option<Value>, SocketError> {
        if let Some(event) = self.events.pop_front() {
            return Ok(Some(event));
        }
        let message = self.read_until(Instant::now() + timeout)?;
        message.map(|it| (self.decode)(&it).map_err(SocketError::Malformed)).transpose()
    }

    /// The next text or binary message from the connection, not decoded. `None` if none arrives in time.
    pub fn read_until(&mut self, deadline: Instant) -> Result<Option<Message>, SocketError> {
        loop {
            // A socket does not accept a timeout of zero.
            let left =
                deadline.saturating_duration_since(Instant::now()).max(Duration::from_millis(1));
            self.inner.get_ref().socket().set_read_timeout(Some(left)).map_err(SocketError::Io)?;
            match self.read() {
                Ok(None) => {}
                Err(SocketError::Io(error)) if is_timeout(&error) => return Ok(None),
                read => return read,
            }
        }
    }

    /// Reads one message without changing the socket's timeout or mode. `None` after a ping, a pong or a signal.
    pub fn read(&mut self) -> Result<Option<Message>, SocketError> {
        match self.inner.read() {
            Ok(Message::Close(frame)) => {
                let (code, reason) =
                    frame.map(|it| (it.code.into(), it.reason.to_string())).unwrap_or_default();
                Err(SocketError::Closed { code, reason })
            }
            Err(Error::Io(error)) if error.kind() == ErrorKind::Interrupted => Ok(None),
            read => Ok(Some(read?).filter(|it| it.is_text() || it.is_binary())),
        }
    }
}

/// The error that the OS reports when a read times out.
fn timed_out() -> SocketError {
    SocketError::Io(rustix::io::Errno::AGAIN.into())
}

pub fn is_timeout(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut)
}

/// A symbol as JSON text with its quotes.
pub fn symbol_json(symbol: &str) -> String {
    serde_json::Value::from(symbol).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    const TIMEOUT: Duration = Duration::from_secs(180);
    const REJECTION: &str = r#"{"id":3,"status":400,"error":{}}"#;

    #[test]
    fn responses_are_matched_by_id_and_events_are_kept() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let base = format!("ws://{}", listener.local_addr().unwrap());
        let server = std::thread::spawn(move || {
            let mut socket = tungstenite::accept(listener.accept().unwrap().0).unwrap();
            for replies in
                [&[][..], &[r#"{"id":2}"#, r#"{"event":7}"#, r#"{"id":1}"#], &[REJECTION]]
            {
                socket.read().unwrap();
                replies.iter().for_each(|it| socket.send(Message::text(*it)).unwrap());
            }
        });
        let mut socket = Socket::open(&base, "/", TIMEOUT).unwrap();
        assert_eq!(socket.receive(Duration::ZERO).unwrap(), None);
        for id in ["a", "b"].map(|method| socket.queue(method, &json!({})).unwrap()) {
            assert_eq!(socket.response(id).unwrap(), json!({ "id": id }));
        }
        let error = socket.call("c", &json!({})).unwrap_err();
        assert_eq!(error.to_string(), format!("c rejected: {REJECTION}"));
        assert_eq!(socket.receive(TIMEOUT).unwrap(), Some(json!({ "event": 7 })));
        assert!(matches!(socket.receive(TIMEOUT), Err(SocketError::Closed { code: 0, .. })));
        server.join().unwrap();
    }
}
