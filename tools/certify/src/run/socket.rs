//! A blocking connection to a WebSocket API or a futures user data stream on the exchange's main port.

use std::net::TcpStream;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use clients::Credentials;
use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::{Message, WebSocket, client};

use crate::text::now;

const TIMEOUT: Duration = Duration::from_secs(30);
/// A futures stream is closed if it gets more than 10 messages in a second, and a pong is one of them.
const FLUSH_INTERVAL: Duration = Duration::from_millis(125);

/// A request as it is sent, without its id.
pub(super) type SocketRequest = Value;

/// A signed request. `params` is an object of strings.
pub(super) fn signed(key: &Credentials, method: &str, mut params: Value) -> SocketRequest {
    params["apiKey"] = key.key.as_str().into();
    params["timestamp"] = now().to_string().into();
    params["recvWindow"] = "60000".into();
    let fields = params.as_object().into_iter().flatten();
    let pairs: Vec<(&str, &str)> =
        fields.filter_map(|(name, it)| Some((&**name, it.as_str()?))).collect();
    params["signature"] = key.sign(&pairs).into();
    json!({ "method": method, "params": params })
}

pub(super) struct Socket {
    socket: WebSocket<TcpStream>,
    /// The user data events that arrived between responses, with their envelopes. The owner takes them.
    pub(super) events: Vec<Value>,
    next_flush: Instant,
}

impl Socket {
    /// Logs on with an UNLIMITED key, so that unsigned requests have no rate limit either.
    pub(super) fn open(http: &str, key: &Credentials, is_futures: bool) -> Result<Socket> {
        let api = if is_futures { "ws-fapi/v1" } else { "ws-api/v3" };
        let mut socket = Socket::connect(http, &format!("{api}?returnRateLimits=false"))?;
        socket.call(signed(key, "session.logon", json!({})))?;
        Ok(socket)
    }

    pub(super) fn connect(http: &str, path: &str) -> Result<Socket> {
        let host = http.trim_start_matches("http://");
        let stream = TcpStream::connect(host)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.set_nodelay(true)?;
        let url = format!("ws://{host}/{path}");
        let (socket, _) = client(url, stream).map_err(|error| anyhow!("{error}"))?;
        Ok(Socket { socket, events: Vec::new(), next_flush: Instant::now() })
    }

    /// Returns the result. A rejection is an error.
    pub(super) fn call(&mut self, request: SocketRequest) -> Result<Value> {
        let method = request["method"].clone();
        let mut response = self.batch(vec![request])?.pop().unwrap_or_default();
        ensure!(response["status"] == 200, "{method} was rejected: {}", response["error"]["msg"]);
        Ok(response["result"].take())
    }

    /// Reads all events that a stream has queued so far.
    pub(super) fn flush_events(&mut self) -> Result<()> {
        thread::sleep(self.next_flush.saturating_duration_since(Instant::now()));
        self.batch(vec![json!({ "method": "LIST_SUBSCRIPTIONS" })])?;
        self.next_flush = Instant::now() + FLUSH_INTERVAL;
        Ok(())
    }

    /// Sends requests in one write, so that they are executed in order and almost at once. Returns their
    /// responses, including rejections.
    pub(super) fn batch(&mut self, requests: Vec<SocketRequest>) -> Result<Vec<Value>> {
        self.exchange(requests).context("the connection to the exchange was lost")
    }

    fn exchange(&mut self, requests: Vec<SocketRequest>) -> Result<Vec<Value>> {
        let mut responses = vec![Value::Null; requests.len()];
        for (id, mut request) in requests.into_iter().enumerate() {
            request["id"] = id.into();
            self.socket.write(Message::text(request.to_string()))?;
        }
        self.socket.flush()?;
        while responses.iter().any(Value::is_null) {
            let Message::Text(text) = self.socket.read()? else { continue };
            let message: Value = serde_json::from_str(&text)?;
            match message["id"].as_u64().and_then(|id| responses.get_mut(id as usize)) {
                Some(response) => *response = message,
                None => self.events.push(message),
            }
        }
        Ok(responses)
    }
}
