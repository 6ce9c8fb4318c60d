//! A WebSocket client that exposes messages, silence, and the way in which the connection ended.

use std::collections::VecDeque;
use std::io::{self, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use test_support::TIMEOUT;
use tls::client::{BlockingStream, connect_blocking};
use tokio_tungstenite::tungstenite::{self, Message, WebSocket, client};

/// The result of a read.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum ReadResult {
    Message(Value),
    /// Closed or cut off: the code and reason of the close frame, 0 without one.
    Closed(u16, String),
    Silence,
}

pub(super) struct Socket {
    inner: WebSocket<BlockingStream>,
    /// Messages that were read while waiting for a response.
    buffered: VecDeque<Value>,
    next_id: u64,
    /// A connection to the WebSocket API with SBE. Its messages are decoded to JSON.
    is_sbe: bool,
}

impl Socket {
    /// `base`: `ws://host:port`, or `wss://host:port` with a CA that this process trusts.
    #[track_caller]
    pub(super) fn open(base: &str, path: &str) -> Socket {
        Socket::try_open(base, path).unwrap_or_else(|status| panic!("{path}: {status}"))
    }

    /// If the upgrade is rejected, the error has the status and the body.
    pub(super) fn try_open(base: &str, path: &str) -> Result<Socket, String> {
        let (scheme, address) = base.split_once("://").unwrap();
        let stream = TcpStream::connect(address).unwrap();
        stream.set_nodelay(true).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.set_write_timeout(Some(TIMEOUT)).unwrap();
        let stream = match scheme {
            "wss" => connect_blocking("localhost", stream).unwrap(),
            _ => BlockingStream::plain(stream),
        };
        match client::client(format!("{base}{path}"), stream) {
            Ok((inner, _)) => {
                let is_sbe = path.contains("responseFormat=sbe");
                Ok(Socket { inner, buffered: VecDeque::new(), next_id: 1, is_sbe })
            }
            Err(tungstenite::HandshakeError::Failure(tungstenite::Error::Http(response))) => {
                let body = response.body().as_deref().unwrap_or_default();
                Err(format!("{} {}", response.status().as_u16(), String::from_utf8_lossy(body)))
            }
            Err(error) => Err(error.to_string()),
        }
    }

    pub(super) fn send(&mut self, text: impl Into<String>) {
        self.inner.send(Message::text(text.into())).unwrap();
    }

    /// Fails if the connection is closed or accepts no more data.
    pub(super) fn try_send(&mut self, message: Message) -> Result<(), tungstenite::Error> {
        self.inner.send(message)
    }

    /// Bytes as they are, whether they are frames or not.
    pub(super) fn send_raw(&mut self, bytes: &[u8]) {
        self.inner.get_mut().write_all(bytes).unwrap();
    }

    pub(super) fn set_write_timeout(&mut self, timeout: Duration) {
        self.inner.get_ref().socket().set_write_timeout(Some(timeout)).unwrap();
    }

    /// Waits for the next message, and responds to pings meanwhile.
    #[track_caller]
    pub(super) fn next(&mut self) -> Value {
        match self.next_within(TIMEOUT) {
            ReadResult::Message(message) => message,
            other => panic!("no message: {other:?}"),
        }
    }

    pub(super) fn next_within(&mut self, timeout: Duration) -> ReadResult {
        if let Some(message) = self.buffered.pop_front() {
            return ReadResult::Message(message);
        }
        self.read(Instant::now() + timeout)
    }

    /// The next message as it was sent, byte for byte.
    #[track_caller]
    pub(super) fn next_text(&mut self) -> String {
        self.inner.get_ref().socket().set_read_timeout(Some(TIMEOUT)).unwrap();
        loop {
            if let Message::Text(text) = self.inner.read().unwrap() {
                return text.to_string();
            }
        }
    }

    fn read(&mut self, deadline: Instant) -> ReadResult {
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            // A timeout of zero would mean no timeout.
            let left = left.max(Duration::from_millis(1));
            self.inner.get_ref().socket().set_read_timeout(Some(left)).unwrap();
            match self.inner.read() {
                Ok(Message::Binary(bytes)) if self.is_sbe => {
                    let mut json = sbe::spot::socket_json(&sbe::SPOT.decode(&bytes).unwrap());
                    if let Some(id) = json["id"].as_str().and_then(|it| it.parse::<u64>().ok()) {
                        json["id"] = id.into();
                    }
                    return ReadResult::Message(json);
                }
                Ok(Message::Text(text)) => {
                    assert!(!self.is_sbe, "a text frame among SBE: {text}");
                    let parsed = serde_json::from_str(&text);
                    return ReadResult::Message(parsed.unwrap_or_else(|it| panic!("{it}: {text}")));
                }
                Ok(Message::Close(frame)) => {
                    let frame = frame.map(|it| (u16::from(it.code), it.reason.to_string()));
                    let (code, reason) = frame.unwrap_or_default();
                    return ReadResult::Closed(code, reason);
                }
                Ok(_) => {}
                Err(tungstenite::Error::Io(error)) if is_timeout(&error) => {
                    if Instant::now() >= deadline {
                        return ReadResult::Silence;
                    }
                }
                Err(error) => return ReadResult::Closed(0, error.to_string()),
            }
        }
    }

    /// Reads to the end of the connection.
    #[track_caller]
    pub(super) fn until_closed(&mut self) -> (Vec<Value>, u16, String) {
        let mut messages = Vec::new();
        loop {
            match self.next_within(TIMEOUT) {
                ReadResult::Message(message) => messages.push(message),
                ReadResult::Closed(code, reason) => return (messages, code, reason),
                ReadResult::Silence => panic!("still open after {} messages", messages.len()),
            }
        }
    }

    /// The next message that satisfies the predicate. Others are dropped.
    #[track_caller]
    pub(super) fn find(&mut self, mut predicate: impl FnMut(&Value) -> bool) -> Value {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let message = self.next();
            if predicate(&message) {
                return message;
            }
            assert!(Instant::now() < deadline, "it never came");
        }
    }

    /// Sends a request and returns its response. Events that arrive before it are kept for [`Socket::next`].
    #[track_caller]
    pub(super) fn call(&mut self, method: &str, params: &Value) -> Value {
        let id = self.next_id;
        self.next_id += 1;
        self.send(json!({ "id": id, "method": method, "params": params }).to_string());
        let deadline = Instant::now() + TIMEOUT;
        loop {
            match self.read(deadline) {
                ReadResult::Message(message) if message["id"] == id => return message,
                ReadResult::Message(message) => self.buffered.push_back(message),
                other => panic!("{method} has no answer: {other:?}"),
            }
        }
    }

    /// On the WebSocket API: the events of all commands that have had their responses. A ping follows them.
    #[track_caller]
    pub(super) fn events_so_far(&mut self) -> Vec<Value> {
        self.ok("ping", &json!({}));
        self.buffered.drain(..).collect()
    }

    /// The result of a request that must succeed.
    #[track_caller]
    pub(super) fn ok(&mut self, method: &str, params: &Value) -> Value {
        let mut response = self.call(method, params);
        assert_eq!(response["status"], 200, "{method}: {response}");
        response["result"].take()
    }
}

pub(super) fn is_timeout(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut)
}
