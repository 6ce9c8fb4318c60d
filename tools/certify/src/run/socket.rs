//! A blocking connection to a WebSocket API or a futures user data stream on the exchange's main port.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use sdk::Credentials;
use serde_json::{Value, json};

use crate::clock::{self, Millis, now};

const TIMEOUT: Duration = Duration::from_secs(30);
const IDLE_MAX: Millis = 10_000;
/// The exchange ends every connection after 24 hours.
const AGE_MAX: Millis = 23 * 3_600_000;
/// A futures stream is closed if it gets more than 10 messages in a second, and a pong is one of them.
const FLUSH_INTERVAL: Millis = 125;

/// A request as it is sent, without its id.
pub(super) type SocketRequest = Value;

/// A signed request. `params` is an object of strings.
pub(super) fn signed(key: &Credentials, method: &str, mut params: Value) -> SocketRequest {
    params["recvWindow"] = "60000".into();
    json!({ "method": method, "params": key.signed(params, now()) })
}

pub(super) struct Socket {
    socket: sdk::Socket,
    next_flush: Millis,
    last_use: Millis,
    opened: Millis,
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
        let socket =
            sdk::Socket::open(&http.replacen("http", "ws", 1), &format!("/{path}"), TIMEOUT)?;
        Ok(Socket { socket, next_flush: now(), last_use: now(), opened: now() })
    }

    /// Whether its owner has to replace it.
    pub(super) fn is_old(&self) -> bool {
        now() >= self.opened + AGE_MAX
    }

    /// The user data events that arrived between responses, with their envelopes.
    pub(super) fn take_events(&mut self) -> impl Iterator<Item = Value> {
        self.socket.events.drain(..)
    }

    /// Returns the result. A rejection is an error.
    pub(super) fn call(&mut self, request: SocketRequest) -> Result<Value> {
        let method = request["method"].clone();
        let mut response = self.batch(vec![request])?.pop().unwrap_or_default();
        ensure!(response["status"] == 200, "{method} was rejected: {}", response["error"]["msg"]);
        Ok(response["result"].take())
    }

    /// Pings are answered only during a request, and the exchange closes a connection that does not answer them.
    pub(super) fn keep_open(&mut self) -> Result<()> {
        if now() >= self.last_use + IDLE_MAX {
            self.call(json!({ "method": "session.status", "params": {} }))?;
        }
        Ok(())
    }

    /// Reads all events that a stream has queued so far.
    pub(super) fn flush_events(&mut self) -> Result<()> {
        if now() < self.next_flush {
            clock::sleep(self.next_flush.saturating_sub(now()))?;
        }
        self.batch(vec![json!({ "method": "LIST_SUBSCRIPTIONS" })])?;
        self.next_flush = now() + FLUSH_INTERVAL;
        Ok(())
    }

    /// Sends requests in one write, so that they are executed in order and almost at once. Returns their
    /// responses, including rejections.
    pub(super) fn batch(&mut self, requests: Vec<SocketRequest>) -> Result<Vec<Value>> {
        self.last_use = now();
        let queue =
            |it: Value| self.socket.queue(it["method"].as_str().unwrap_or(""), &it["params"]);
        let ids: Result<Vec<u64>, _> = requests.into_iter().map(queue).collect();
        ids.and_then(|ids| ids.into_iter().map(|id| self.socket.response(id)).collect())
            .context("the connection to the exchange was lost")
    }
}
