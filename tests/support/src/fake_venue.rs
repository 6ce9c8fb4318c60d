//! A fake venue for tests: a minimal WebSocket API and minimal streams on a local socket, with one thread per
//! connection.
#![allow(clippy::unwrap_used, reason = "a failure fails the calling test")]

use std::collections::{BTreeMap, BTreeSet};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use sdk::tungstenite::handshake::server::{Request, Response};
use sdk::tungstenite::{Message, WebSocket, accept_hdr};
use sdk::unix_us;
use serde_json::{Value, json};
use tokio::net::TcpSocket;

/// Trades sent to each subscriber of a stream; the last but one is left out when
/// [`FakeVenue::loses_a_trade`].
pub const TRADES: u64 = 20;

/// The order id that every order query returns.
pub const QUERIED_ORDER: u64 = 4711;

/// The time within which anything that a test waits for must happen.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Lets the other tasks and threads run until the condition is true.
pub async fn until(what: &str, mut is_so: impl FnMut() -> bool) {
    let (began, mut checks) = (Instant::now(), tokio::time::interval(Duration::from_millis(2)));
    while !is_so() {
        assert!(began.elapsed() < TIMEOUT, "waited in vain until {what}");
        checks.tick().await;
    }
}

pub fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap()
}

/// A socket that is bound and does not listen. Its port rejects connections, and no other test can get it.
pub fn closed_port() -> TcpSocket {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    socket
}

#[derive(Default)]
struct State {
    next_order: AtomicU64,
    open: Mutex<BTreeSet<u64>>,
    /// The methods requested so far.
    requested: Mutex<Vec<String>>,
    /// The number of `order.*` requests, by API key.
    orders_by_key: Mutex<BTreeMap<String, u64>>,
    /// Subscribers that have read all their trades.
    finished_subscribers: AtomicU64,
    /// Closes a connection after this many orders; 0 never does.
    orders_max: u64,
    loses_a_trade: bool,
}

pub struct FakeVenue {
    pub ws: String,
    state: Arc<State>,
}

impl FakeVenue {
    pub fn start() -> FakeVenue {
        FakeVenue::with(State::default())
    }

    pub fn closes_after(orders_max: u64) -> FakeVenue {
        FakeVenue::with(State { orders_max, ..State::default() })
    }

    pub fn loses_a_trade() -> FakeVenue {
        FakeVenue::with(State { loses_a_trade: true, ..State::default() })
    }

    fn with(state: State) -> FakeVenue {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let ws = format!("ws://{}", listener.local_addr().unwrap());
        let state = Arc::new(state);
        let shared = state.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let (state, stream) = (shared.clone(), stream.unwrap());
                std::thread::spawn(move || serve(&state, stream));
            }
        });
        FakeVenue { ws, state }
    }

    pub fn request_count(&self, method: &str) -> usize {
        self.state.requested.lock().unwrap().iter().filter(|requested| *requested == method).count()
    }

    pub fn order_requests_of(&self, key: &str) -> u64 {
        self.state.orders_by_key.lock().unwrap().get(key).copied().unwrap_or(0)
    }

    pub fn finished_subscribers(&self) -> u64 {
        self.state.finished_subscribers.load(Ordering::Relaxed)
    }

    pub fn open_orders(&self) -> usize {
        self.state.open.lock().unwrap().len()
    }
}

fn serve(state: &State, stream: TcpStream) {
    let mut path = String::new();
    stream.set_nodelay(true).unwrap();
    let see = |request: &Request, response: Response| {
        path = request.uri().to_string();
        Ok(response)
    };
    let Ok(mut socket) = accept_hdr(stream, see) else { return };
    match path.starts_with("/stream") {
        true => publish(state, &mut socket),
        false => respond_to_all(state, &mut socket),
    }
}

fn publish(state: &State, socket: &mut WebSocket<TcpStream>) {
    let request: Value = serde_json::from_slice(&socket.read().unwrap().into_data()).unwrap();
    let stream = &request["params"][0];
    socket.send(Message::text(json!({ "result": null, "id": request["id"] }).to_string())).unwrap();
    // Everyone is connected before the first trade that counts.
    for id in 1..=TRADES {
        if state.loses_a_trade && id == TRADES - 1 {
            continue;
        }
        let data = json!({ "e": "trade", "E": unix_us(), "t": id, "T": unix_us() });
        let message = json!({ "stream": stream, "data": data }).to_string();
        if socket.send(Message::text(message)).is_err() {
            return;
        }
    }
    // A subscriber responds to this ping after it has read the trades.
    let _ = socket.send(Message::Ping("".into()));
    while let Ok(message) = socket.read() {
        state.finished_subscribers.fetch_add(message.is_pong().into(), Ordering::Relaxed);
    }
}

fn respond_to_all(state: &State, socket: &mut WebSocket<TcpStream>) {
    let _ = socket.send(Message::Ping("are you there".into()));
    let (mut orders, mut key) = (0, String::new());
    while let Ok(message) = socket.read() {
        let Message::Text(text) = message else { continue };
        let request: Value = serde_json::from_str(&text).unwrap();
        let method = request["method"].as_str().unwrap().to_owned();
        if method == "session.logon" {
            request["params"]["apiKey"].as_str().unwrap().clone_into(&mut key);
        }
        if method.starts_with("order.") {
            orders += 1;
            *state.orders_by_key.lock().unwrap().entry(key.clone()).or_default() += 1;
        }
        if state.orders_max > 0 && orders > state.orders_max {
            return;
        }
        let mut reply = respond(state, &method, &request["params"]);
        state.requested.lock().unwrap().push(method);
        reply["id"] = request["id"].clone();
        let event = json!({ "subscriptionId": 0, "event": { "e": "unknown" } });
        let _ = socket.send(Message::text(event.to_string()));
        if socket.send(Message::text(reply.to_string())).is_err() {
            return;
        }
    }
}

fn respond(state: &State, method: &str, parameters: &Value) -> Value {
    let mut open = state.open.lock().unwrap();
    let order = |order_id: u64, status: &str| {
        let own = &parameters["newClientOrderId"];
        json!({ "symbol": parameters["symbol"], "orderId": order_id, "clientOrderId": own,
            "origClientOrderId": "of-the-order", "executedQty": "0.00000000", "status": status })
    };
    let result = match method {
        "order.place" => {
            let order_id = 1 + state.next_order.fetch_add(1, Ordering::Relaxed);
            let rests = parameters["timeInForce"] == "GTC" || parameters["type"] == "LIMIT_MAKER";
            if rests {
                open.insert(order_id);
            }
            order(order_id, if rests { "NEW" } else { "FILLED" })
        }
        "order.cancel" => {
            let order_id = parameters["orderId"].as_u64().unwrap_or_default();
            if parameters["orderId"].is_u64() && !open.remove(&order_id) {
                let error = json!({ "code": -2011, "msg": "Unknown order sent." });
                return json!({ "status": 400, "error": error });
            }
            order(order_id, "CANCELED")
        }
        "order.status" => order(QUERIED_ORDER, "FILLED"),
        "order.cancelReplace" => json!({ "newOrderResponse": order(0, "NEW") }),
        "openOrders.cancelAll" if open.is_empty() => {
            let error = json!({ "code": -2011, "msg": "Unknown order sent." });
            return json!({ "status": 400, "error": error });
        }
        "openOrders.cancelAll" => {
            open.clear();
            json!([])
        }
        "account.status" => {
            let balance = |asset| json!({ "asset": asset, "free": "1000000", "locked": "0" });
            json!({ "balances": [balance("BTC"), balance("USDT")] })
        }
        "ticker.book" => {
            let symbol = &parameters["symbols"][0];
            json!([{ "symbol": symbol, "bidPrice": "61234.00", "askPrice": "61235.00" }])
        }
        _ => json!({}),
    };
    json!({ "status": 200, "result": result })
}
