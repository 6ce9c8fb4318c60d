//! Connects to a node that trades. Each attempt has a thread, so that the other connections stay on schedule.

use std::thread::{self, JoinHandle};
use std::time::Duration;

use sdk::{Credentials, Rest, SocketError, unix_ms};
use serde_json::json;

use crate::LoadSymbol;
use crate::session::{RawConnection, SessionError, log_on, subscribe};

const TIMEOUT: Duration = Duration::from_secs(2);
/// A node with a wrong clock rejects all signed requests with this code.
pub(super) const CODE_WRONG_TIMESTAMP: i64 = -1021;

/// A connection and its node, if one was made. Errors: a running node rejects the API key.
type Attempt = Result<Option<(RawConnection, usize)>, SessionError>;

pub(super) struct Connector {
    client: Client,
    attempt: Option<JoinHandle<Attempt>>,
}

#[derive(Clone)]
struct Client {
    nodes: Vec<String>,
    credentials: Credentials,
    symbol: LoadSymbol,
}

impl Connector {
    pub(super) fn new(
        nodes: &[String],
        credentials: &Credentials,
        symbol: &LoadSymbol,
    ) -> Connector {
        let client = Client {
            nodes: nodes.to_vec(),
            credentials: credentials.clone(),
            symbol: symbol.clone(),
        };
        Connector { client, attempt: None }
    }

    pub(super) fn is_busy(&self) -> bool {
        self.attempt.is_some()
    }

    /// Begins to try these nodes in turn.
    pub(super) fn start(&mut self, nodes: Vec<usize>) {
        let client = self.client.clone();
        let connect =
            move || nodes.into_iter().find_map(|node| client.connect(node).transpose()).transpose();
        self.attempt = Some(thread::spawn(connect));
    }

    /// Begins to connect to a node if its `/readyz` passes, as a load balancer would.
    pub(super) fn start_if_ready(&mut self, node: usize) {
        let client = self.client.clone();
        let connect = move || if client.is_ready(node) { client.connect(node) } else { Ok(None) };
        self.attempt = Some(thread::spawn(connect));
    }

    pub(super) fn poll(&mut self) -> Attempt {
        let Some(attempt) = self.attempt.take_if(|attempt| attempt.is_finished()) else {
            return Ok(None);
        };
        attempt.join().expect("connecting does not panic")
    }
}

impl Client {
    fn is_ready(&self, node: usize) -> bool {
        let rest = Rest::new(&self.nodes[node].replacen("ws", "http", 1)).with_timeout(TIMEOUT);
        rest.get("/readyz").is_ok_and(|response| response.status == 200)
    }

    fn connect(&self, node: usize) -> Attempt {
        let mut socket = match log_on(&self.nodes[node], &self.credentials, TIMEOUT) {
            Ok(socket) => socket,
            Err(SocketError::Rejected(rejection))
                if (400..500).contains(&rejection.status)
                    && rejection.code != Some(CODE_WRONG_TIMESTAMP) =>
            {
                return Err(SocketError::Rejected(rejection).into());
            }
            Err(_) => return Ok(None),
        };
        // A standby and a node without a leader accept the logon too. A test order needs the log.
        let LoadSymbol { symbol, price, quantity, .. } = &self.symbol;
        let order = json!({
            "symbol": symbol, "side": "BUY", "type": "LIMIT", "timeInForce": "IOC",
            "price": price.to_string(), "quantity": quantity.to_string(), "timestamp": unix_ms(),
        });
        let response = socket.request("order.test", &order).unwrap_or_default();
        if response["status"].as_u64().is_none_or(|status| status >= 500) {
            return Ok(None);
        }
        Ok(subscribe(socket).ok().map(|connection| (connection, node)))
    }
}
