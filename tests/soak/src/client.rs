//! The client that all threads of a test share. It records every request and response.

use std::io;
use std::net::{SocketAddr, TcpStream};
use std::ops::Deref;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use anyhow::{Result, anyhow};
use sdk::{Credentials, Rest, SocketError};
use serde_json::{Value, json};

use crate::history::{Call, Fill, History, Order, Outcome, WINDOW_MS, is_futures};
use crate::record::{Ms, Record, lock, seconds};
use crate::verdicts::{Check, Verdicts};

pub(crate) const NODES: [usize; 3] = [1, 2, 3];
pub(crate) const TOKEN: &str = "the-admin-token-of-the-soak-test-on-loopback";
pub(crate) const SYMBOL: &str = "BTCUSDT";
pub(crate) const FUTURES_SYMBOL: &str = "XRPUSDT";
pub(crate) const NOT_FOUND: i64 = -2013;
const TIMEOUT: Duration = Duration::from_secs(3);
/// A read of a WebSocket returns after this time, so that its thread can stop.
const READ_TIMEOUT: Duration = Duration::from_millis(200);

/// The faults of a node, as the workload may know them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Health {
    Good,
    /// It responds, but its links are slow or cut.
    Lagging,
    /// It is paused or does not run.
    Away,
}

#[derive(Clone)]
pub(crate) struct Client(Arc<Shared>);

pub(crate) struct Shared {
    pub(crate) addresses: Vec<SocketAddr>,
    /// Empty if the version under test has neither FIX nor futures.
    pub(crate) fix_addresses: Vec<SocketAddr>,
    pub(crate) record: Record,
    history: Mutex<History>,
    verdicts: Mutex<Verdicts>,
    health: Mutex<[Health; 3]>,
    counter: AtomicU64,
}

impl Deref for Client {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

/// A response. Status 0 means that none arrived.
#[derive(Debug, Clone)]
pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) body: Value,
    pub(crate) call: Call,
}

impl Response {
    pub(crate) fn is_ok(&self) -> bool {
        self.status == 200
    }

    pub(crate) fn code(&self) -> Option<i64> {
        self.body["code"].as_i64()
    }

    /// The body of a success.
    pub(crate) fn ok(self) -> Option<Value> {
        self.is_ok().then_some(self.body)
    }
}

/// An order to place: a limit order for one unit.
#[derive(Clone, Copy)]
pub(crate) struct NewOrder<'a> {
    pub(crate) account: &'a str,
    /// A key's secret is its text, and each account has a key of its own name.
    pub(crate) key: &'a str,
    pub(crate) has_deleted_key: bool,
    pub(crate) symbol: &'a str,
    pub(crate) side: &'a str,
    pub(crate) price: u32,
    pub(crate) time_in_force: &'a str,
}

impl<'a> NewOrder<'a> {
    /// A bid far below the traders' price.
    pub(crate) fn resting(account: &'a str) -> NewOrder<'a> {
        let (key, symbol, side, time_in_force) = (account, SYMBOL, "BUY", "GTC");
        NewOrder { account, key, has_deleted_key: false, symbol, side, price: 10, time_in_force }
    }

    /// Like `resting`, but it expires at once.
    pub(crate) fn immediate(account: &'a str) -> NewOrder<'a> {
        NewOrder { time_in_force: "IOC", ..NewOrder::resting(account) }
    }

    fn parameters(&self, name: &str, window_ms: Ms) -> Value {
        json!({
            "symbol": self.symbol, "side": self.side, "type": "LIMIT", "quantity": "1",
            "price": self.price.to_string(), "timeInForce": self.time_in_force,
            "newClientOrderId": name, "newOrderRespType": "ACK", "recvWindow": window_ms,
        })
    }
}

impl Client {
    pub(crate) fn new(
        addresses: Vec<SocketAddr>,
        fix_addresses: Vec<SocketAddr>,
        record: Record,
    ) -> Client {
        let (history, verdicts, counter) = Default::default();
        let health = Mutex::new([Health::Good; 3]);
        Client(Arc::new(Shared {
            addresses,
            fix_addresses,
            record,
            history,
            verdicts,
            health,
            counter,
        }))
    }

    pub(crate) fn now(&self) -> Ms {
        self.record.now()
    }

    pub(crate) fn history(&self) -> MutexGuard<'_, History> {
        lock(&self.history)
    }

    pub(crate) fn verdicts(&self) -> MutexGuard<'_, Verdicts> {
        lock(&self.verdicts)
    }

    pub(crate) fn set_health(&self, health: [Health; 3]) {
        *lock(&self.health) = health;
    }

    pub(crate) fn nodes_with(&self, wanted: Health) -> Vec<usize> {
        let health = *lock(&self.health);
        NODES.into_iter().filter(|node| health[node - 1] == wanted).collect()
    }

    /// A number that the run has not used before.
    pub(crate) fn unique(&self) -> u64 {
        self.counter.fetch_add(1, Ordering::Relaxed) + 1
    }

    /// Counts one case of a check that is decided now.
    pub(crate) fn expect(&self, check: Check, holds: bool, failure: impl FnOnce() -> String) {
        let failure = (!holds).then(|| format!("at {}: {}", seconds(self.now()), failure()));
        self.add_verdict(check, failure.as_deref());
    }

    pub(crate) fn require(&self, check: Check, outcome: Result<()>) {
        if let Err(error) = outcome {
            self.expect(check, false, || format!("{error:#}"));
        }
    }

    pub(crate) fn add_verdict(&self, check: Check, failure: Option<&str>) {
        if let Some(failure) = failure {
            self.record.write("failure", 0, &json!([format!("{check:?}"), failure]));
        }
        self.verdicts().add(check, failure);
    }

    pub(crate) fn get(&self, node: usize, path: &str) -> Response {
        self.http(node, ("GET", path, &Value::Null), self.now(), |rest| rest.get(path))
    }

    pub(crate) fn admin(&self, node: usize, method: &str, path: &str, body: &Value) -> Response {
        let send = |rest: Rest| rest.with_token(TOKEN).admin(method, path, body);
        self.http(node, (method, &format!("/admin/v1/{path}"), body), self.now(), send)
    }

    pub(crate) fn admin_get(&self, node: usize, path: &str) -> Response {
        self.admin(node, "GET", path, &Value::Null)
    }

    /// Sends a POST to the admin API without reading the response. Dropping the socket disconnects the caller.
    pub(crate) fn admin_without_waiting(&self, node: usize, path: &str) -> Result<TcpStream> {
        let address = self.addresses[node - 1];
        self.record.write("request", node, &json!([self.unique(), "POST", path]));
        let mut socket = TcpStream::connect(address)?;
        let request = format!(
            "POST /admin/v1/{path} HTTP/1.1\r\nHost: {address}\r\n\
             Authorization: Bearer {TOKEN}\r\nContent-Length: 0\r\n\r\n"
        );
        std::io::Write::write_all(&mut socket, request.as_bytes())?;
        Ok(socket)
    }

    /// Places an order over REST, and adds it to the history.
    pub(crate) fn place(&self, node: usize, new: NewOrder<'_>) -> (Order, Response) {
        let name = format!("o{}", self.unique());
        let path = if new.symbol == FUTURES_SYMBOL { "/fapi/v1/order" } else { "/api/v3/order" };
        let response =
            self.signed(node, ("POST", path), new.key, &new.parameters(&name, WINDOW_MS));
        (self.note_order(name, new, WINDOW_MS, &response), response)
    }

    pub(crate) fn query(&self, node: usize, order: &Order) -> Response {
        let parameters = json!({ "symbol": SYMBOL, "origClientOrderId": order.name });
        self.signed(node, ("GET", "/api/v3/order"), &order.account, &parameters)
    }

    /// An account's fills from a trade id on, or its newest ones. `None` after an error.
    pub(crate) fn fills(&self, node: usize, account: &str, from: Option<u64>) -> Option<Vec<Fill>> {
        let (path, symbol) = match is_futures(account) {
            true => ("/fapi/v1/userTrades", FUTURES_SYMBOL),
            false => ("/api/v3/myTrades", SYMBOL),
        };
        let mut parameters = json!({ "symbol": symbol, "limit": 30 });
        if let Some(id) = from {
            parameters["fromId"] = id.into();
        }
        let fills = self.signed(node, ("GET", path), account, &parameters).ok()?;
        let fill =
            |it: &Value| Some(Fill { trade: it["id"].as_u64()?, order: it["orderId"].as_u64()? });
        fills.as_array()?.iter().map(fill).collect()
    }

    fn note_order(
        &self,
        name: String,
        new: NewOrder<'_>,
        window_ms: Ms,
        received: &Response,
    ) -> Order {
        let order = Order {
            name,
            account: new.account.to_owned(),
            call: received.call,
            deadline: received.call.sent + window_ms,
            id: received.body["orderId"].as_u64(),
            stamp: received.body["transactTime"].as_i64().map(|it| it - self.record.start_unix_ms),
            has_deleted_key: new.has_deleted_key,
        };
        self.history().orders.push(order.clone());
        order
    }

    pub(crate) fn signed(
        &self,
        node: usize,
        (method, path): (&str, &str),
        key: &str,
        parameters: &Value,
    ) -> Response {
        let sent = self.now();
        let mut parameters = parameters.clone();
        parameters["timestamp"] = (self.record.start_unix_ms + sent).into();
        let fields = parameters.as_object().into_iter().flatten();
        let texts: Vec<(&str, String)> = fields.map(|(name, it)| (&**name, plain(it))).collect();
        let pairs: Vec<(&str, &str)> = texts.iter().map(|(name, it)| (*name, &**it)).collect();
        let send = |rest: Rest| rest.signed(&Credentials::new(key, key), method, path, &pairs);
        self.http(node, (method, path, &parameters), sent, send)
    }

    /// Records a request, makes it with `send`, and records the response.
    fn http(
        &self,
        node: usize,
        (method, path, content): (&str, &str, &Value),
        sent: Ms,
        send: impl FnOnce(Rest) -> io::Result<sdk::Response>,
    ) -> Response {
        let (id, base) = (self.unique(), self.addresses[node - 1].to_string());
        self.record.write("request", node, &json!([id, method, path, content]));
        let response = send(Rest::new(&base).with_timeout(TIMEOUT));
        let (status, text) =
            response.map_or_else(|error| (0, error.to_string()), |it| (it.status, it.text()));
        let body = serde_json::from_str(&text).unwrap_or(Value::String(text));
        self.record.write("response", node, &json!([id, status, body]));
        self.response(node, sent, status, body)
    }

    fn response(&self, node: usize, sent: Ms, status: u16, body: Value) -> Response {
        let outcome = Outcome::of(status, body["code"].as_i64());
        Response { status, body, call: Call { node, sent, responded: self.now(), outcome } }
    }

    /// Opens a connection to the WebSocket API.
    pub(crate) fn connect(&self, node: usize) -> Result<Socket> {
        let address = self.addresses[node - 1];
        let socket = sdk::Socket::open(&format!("ws://{address}"), "/ws-api/v3", TIMEOUT)
            .map_err(|error| anyhow!("no WebSocket at node {node}: {error}"))?;
        Ok(Socket { client: self.clone(), node, id: self.unique(), socket, events: Vec::new() })
    }
}

/// A parameter as it is signed.
fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// A connection to the WebSocket API.
pub(crate) struct Socket {
    client: Client,
    node: usize,
    id: u64,
    socket: sdk::Socket,
    /// Events of user streams that were received and not yet taken.
    pub(crate) events: Vec<Value>,
}

impl Socket {
    /// Sends a signed request and waits for its response.
    pub(crate) fn call(&mut self, method: &str, key: &str, parameters: Value) -> Response {
        let sent = self.send(0, method, key, parameters);
        let deadline = sent + TIMEOUT.as_millis() as Ms;
        let mut response = Ok(None);
        while matches!(response, Ok(None)) && self.client.now() < deadline {
            response = self.read();
        }
        self.response(sent, &response.ok().flatten().unwrap_or_default())
    }

    /// Places many orders without waiting for each response, and adds them to the history.
    pub(crate) fn place_many(&mut self, new: NewOrder<'_>, count: usize) {
        const WINDOW_MS: Ms = 10_000;
        let mut orders = Vec::new();
        for id in 0..count {
            let name = format!("o{}", self.client.unique());
            let sent = self.send(id, "order.place", new.key, new.parameters(&name, WINDOW_MS));
            orders.push((name, self.response(sent, &Value::Null)));
        }
        let (mut missing, deadline) = (count, self.client.now() + WINDOW_MS);
        while missing > 0 && self.client.now() < deadline {
            let Ok(response) = self.read() else { break };
            let Some(response) = response else { continue };
            if let Some((_, received)) =
                response["id"].as_u64().and_then(|it| orders.get_mut(it as usize))
            {
                (*received, missing) = (self.response(received.call.sent, &response), missing - 1);
            }
        }
        for (name, response) in orders {
            self.client.note_order(name, new, WINDOW_MS, &response);
        }
    }

    /// Waits briefly for one message, and returns it if it is a response. Fails if the connection has ended.
    pub(crate) fn read(&mut self) -> Result<Option<Value>> {
        let mut message = match self.socket.receive(READ_TIMEOUT) {
            Ok(Some(message)) => message,
            Ok(None) => return Ok(None),
            Err(SocketError::Closed { code, reason }) => {
                return Err(self.ended(&format!("{code} {reason}")));
            }
            Err(error) => return Err(self.ended(&error.to_string())),
        };
        self.client.record.write("received", self.node, &json!([self.id, message]));
        let Some(event) = message.get_mut("event") else { return Ok(Some(message)) };
        self.events.push(event.take());
        Ok(None)
    }

    fn ended(&self, reason: &str) -> anyhow::Error {
        self.client.record.write("closed", self.node, &json!([self.id, reason]));
        anyhow!("the connection has ended: {reason}")
    }

    fn send(&mut self, id: usize, method: &str, key: &str, parameters: Value) -> Ms {
        let sent = self.client.now();
        let now_ms = (self.client.record.start_unix_ms + sent).unsigned_abs();
        let parameters = Credentials::new(key, key).signed(parameters, now_ms);
        let request = json!({ "id": id, "method": method, "params": parameters });
        self.client.record.write("sent", self.node, &json!([self.id, request]));
        // A failed write shows as a missing response.
        let _ = self.socket.send(request.to_string());
        sent
    }

    fn response(&self, sent: Ms, message: &Value) -> Response {
        let status = message["status"].as_u64().unwrap_or(0) as u16;
        let body = message.get("result").unwrap_or(&message["error"]).clone();
        self.client.response(self.node, sent, status, body)
    }
}
