//! A wrapper of the WebSocket client that panics where a test cannot go on, and decodes SBE.

use std::io::Write;
use std::time::{Duration, Instant};

use sdk::{Message, SocketError, tungstenite};
use serde_json::{Value, json};
use test_support::TIMEOUT;

/// The result of a read.
#[derive(Debug, Clone, PartialEq)]
pub enum ReadResult {
    Message(Value),
    /// Closed or cut off: the code and reason of the close frame, 0 without one.
    Closed(u16, String),
    Silence,
}

pub struct Socket(sdk::Socket);

impl Socket {
    /// `base`: `ws://host:port`, or `wss://host:port` with a CA that this process trusts.
    #[track_caller]
    pub fn open(base: &str, path: &str) -> Socket {
        Socket::try_open(base, path).unwrap_or_else(|status| panic!("{path}: {status}"))
    }

    /// If the upgrade is rejected, the error has the status and the body.
    pub fn try_open(base: &str, path: &str) -> Result<Socket, String> {
        match sdk::Socket::open(base, path, TIMEOUT) {
            Ok(mut socket) => {
                socket.decode = match path.contains("responseFormat=sbe") {
                    true => |message| Ok(decode_sbe(message)),
                    false => |message| Ok(decode_json(message)),
                };
                Ok(Socket(socket))
            }
            Err(SocketError::Upgrade { status, body }) => {
                Err(format!("{} {body}", status.as_u16()))
            }
            Err(error) => Err(error.to_string()),
        }
    }

    pub fn send(&mut self, text: impl Into<String>) {
        self.0.send(text).unwrap();
    }

    /// Fails if the connection is closed or accepts no more data.
    pub fn try_send(&mut self, message: Message) -> Result<(), tungstenite::Error> {
        self.0.inner.send(message)
    }

    /// Bytes as they are, whether they are frames or not.
    pub fn send_raw(&mut self, bytes: &[u8]) {
        self.0.inner.get_mut().write_all(bytes).unwrap();
    }

    pub fn set_write_timeout(&mut self, timeout: Duration) {
        self.0.inner.get_ref().socket().set_write_timeout(Some(timeout)).unwrap();
    }

    /// Waits for the next message, and responds to pings meanwhile.
    #[track_caller]
    pub fn next(&mut self) -> Value {
        match self.next_within(TIMEOUT) {
            ReadResult::Message(message) => message,
            other => panic!("no message: {other:?}"),
        }
    }

    pub fn next_within(&mut self, timeout: Duration) -> ReadResult {
        match self.0.receive(timeout) {
            Ok(message) => message.map_or(ReadResult::Silence, ReadResult::Message),
            Err(SocketError::Closed { code, reason }) => ReadResult::Closed(code, reason),
            Err(error) => ReadResult::Closed(0, error.to_string()),
        }
    }

    /// The next message as it was sent, byte for byte.
    #[track_caller]
    pub fn next_text(&mut self) -> String {
        let message = self.0.read_until(Instant::now() + TIMEOUT).unwrap().expect("no message");
        message.to_text().unwrap().to_owned()
    }

    /// Reads to the end of the connection.
    #[track_caller]
    pub fn until_closed(&mut self) -> (Vec<Value>, u16, String) {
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
    pub fn find(&mut self, mut predicate: impl FnMut(&Value) -> bool) -> Value {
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
    pub fn call(&mut self, method: &str, params: &Value) -> Value {
        self.0.request(method, params).expect(method)
    }

    /// On the WebSocket API: the events of all commands that have had their responses. A ping follows them.
    #[track_caller]
    pub fn events_so_far(&mut self) -> Vec<Value> {
        self.ok("ping", &json!({}));
        self.0.events.drain(..).collect()
    }

    /// The result of a request that must succeed.
    #[track_caller]
    pub fn ok(&mut self, method: &str, params: &Value) -> Value {
        let mut response = self.call(method, params);
        assert_eq!(response["status"], 200, "{method}: {response}");
        response["result"].take()
    }
}

fn decode_json(message: &Message) -> Value {
    let Message::Text(text) = message else { panic!("a binary frame among JSON: {message:?}") };
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}

/// Returns the message as it would be in JSON.
fn decode_sbe(message: &Message) -> Value {
    let Message::Binary(bytes) = message else { panic!("a text frame among SBE: {message}") };
    let mut json = sbe::spot::socket_json(&sbe::SPOT.decode(bytes).unwrap());
    if let Some(id) = json["id"].as_str().and_then(|it| it.parse::<u64>().ok()) {
        json["id"] = id.into();
    }
    json
}
