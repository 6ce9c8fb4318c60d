//! The audited trader: it logs every order and response, so that a cluster can be checked against them.
//!
//! It logs each order before sending it, and each response before counting it. If the outcome of an order is
//! unknown, it queries the order by its client order id on any node that responds, and never resends it. Only
//! one order is in flight at a time.

mod entry;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use protocol::Side;
use sdk::{Credentials, Endpoint, Outcome, Socket, SocketError, UrlError, unix_ms};
use serde_json::{Value, json};

pub(crate) use entry::{AuditEntry, AuditEvent};

use load::LoadSymbol;
use load::log_on;

/// The time to wait for a response before the outcome counts as unknown.
const TIMEOUT: Duration = Duration::from_millis(1_500);
/// The timeout for connecting and logging on to a node.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(300);
/// The interval between attempts to return to the home node.
const HOME_RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// The pause after a round in which no node accepted the connection.
const RETRY_PAUSE: Duration = Duration::from_millis(2);
/// `recvWindow` of an order.
const WINDOW_MS: u64 = 1_000;
/// "Not found" is final this long after an order's `recvWindow` has expired.
const FINAL_MS: u64 = 2_000;
/// The interval between two queries for the same order.
const QUERY_INTERVAL_MS: u64 = 100;
/// After every this many orders, the open ones are canceled.
const ORDERS_PER_ROUND: u32 = 50;
/// The interval between orders during a timing measurement.
pub(crate) const FAST_INTERVAL: Duration = Duration::from_millis(1);
/// The longest sleep, which limits how late a switch to the fast interval is noticed.
const SLEEP: Duration = Duration::from_millis(10);
/// The maximum number of orders that are sent late, after a period in which nothing could be sent.
const BACKLOG_MAX: u32 = 20;
/// The time allowed at shutdown for resolving unknown outcomes.
const END_TIMEOUT: Duration = Duration::from_secs(20);

const CODE_BUSY: i64 = -1008;
const CODE_NO_SUCH_ORDER: i64 = -2013;

#[derive(Debug, Clone)]
pub(crate) struct AuditedTraderOptions {
    /// `ws://host:port` of each node.
    pub(crate) nodes: Vec<String>,
    /// The node that it trades on whenever it can.
    pub(crate) home: usize,
    pub(crate) credentials: Credentials,
    pub(crate) symbol: LoadSymbol,
    /// Client order ids are `NAME-NUMBER`.
    pub(crate) name: String,
    /// The audit log, which gets a line for each [`AuditEntry`].
    pub(crate) file: PathBuf,
    /// The interval between orders.
    pub(crate) interval: Duration,
    /// The zero point of the audit log's clock.
    pub(crate) epoch: Instant,
    /// Until this time on that clock, in microseconds, orders are sent at [`FAST_INTERVAL`], to measure
    /// exactly when an outage ends.
    pub(crate) fast_until_us: Arc<AtomicU64>,
}

/// A fatal error of the trader. An unreachable node is not one.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AuditedTraderError {
    #[error("{0}")]
    Url(UrlError),
    #[error("recorder: {0}")]
    File(io::Error),
    /// A running node rejects the API key.
    #[error("{0}")]
    Rejected(SocketError),
}

/// Trades until `stop` is true, then resolves the outcomes that are still unknown.
pub(crate) fn trade(
    options: AuditedTraderOptions,
    stop: &AtomicBool,
) -> Result<(), AuditedTraderError> {
    let file = File::options().create(true).append(true).open(&options.file);
    let file = file.map_err(AuditedTraderError::File)?;
    for ws in &options.nodes {
        Endpoint::parse(ws).map_err(AuditedTraderError::Url)?;
    }
    let mut trader = AuditedTrader {
        // The node before its home, so that the home node is tried first.
        last_node: options.home + options.nodes.len().saturating_sub(1),
        file,
        session: None,
        home_tried: Instant::now(),
        number: 0,
        unresolved: VecDeque::new(),
        options,
    };
    let mut last_due = Instant::now();
    while !stop.load(Ordering::Acquire) {
        let (interval, now) = (trader.interval(), Instant::now());
        let due = last_due + interval;
        if let Some(wait) = due.checked_duration_since(now).filter(|wait| !wait.is_zero()) {
            thread::sleep(wait.min(SLEEP));
            continue;
        }
        let oldest = now.checked_sub(interval * BACKLOG_MAX).unwrap_or(now);
        last_due = due.max(oldest);
        trader.step()?;
    }
    let deadline = Instant::now() + END_TIMEOUT;
    while !trader.unresolved.is_empty() && Instant::now() < deadline {
        trader.query_unresolved()?;
        thread::sleep(RETRY_PAUSE);
    }
    Ok(())
}

/// An order whose outcome is not known.
struct UnresolvedOrder {
    number: u32,
    /// The time from which "not found" is final, and that of the next query, in milliseconds since 1970.
    final_ms: u64,
    next_ms: u64,
}

struct AuditedTrader {
    options: AuditedTraderOptions,
    file: File,
    /// The node that it trades on.
    session: Option<(usize, Socket)>,
    last_node: usize,
    home_tried: Instant,
    /// The number of the last order.
    number: u32,
    unresolved: VecDeque<UnresolvedOrder>,
}

/// The outcome of an order according to a response.
enum OrderOutcome {
    Accepted { order: u64 },
    Rejected { code: i64 },
    Unknown,
}

impl OrderOutcome {
    fn of(response: &Value) -> OrderOutcome {
        let status = response["status"].as_u64().unwrap_or(0) as u16;
        let code = response["error"]["code"].as_i64();
        match (Outcome::of(status, code), response["result"]["orderId"].as_u64(), code) {
            (Outcome::Acknowledged, Some(order), _) => OrderOutcome::Accepted { order },
            (Outcome::Rejected, _, Some(code)) => OrderOutcome::Rejected { code },
            _ => OrderOutcome::Unknown,
        }
    }
}

impl AuditedTrader {
    fn step(&mut self) -> Result<(), AuditedTraderError> {
        self.go_home()?;
        self.query_unresolved()?;
        if self.number.is_multiple_of(ORDERS_PER_ROUND) {
            self.cancel_all()?;
        }
        self.place()
    }

    fn interval(&self) -> Duration {
        let is_fast = self.now_us() < self.options.fast_until_us.load(Ordering::Acquire);
        if is_fast { FAST_INTERVAL.min(self.options.interval) } else { self.options.interval }
    }

    fn now_us(&self) -> u64 {
        u64::try_from(self.options.epoch.elapsed().as_micros()).unwrap_or(u64::MAX)
    }

    fn write(
        &mut self,
        node: usize,
        number: u32,
        event: AuditEvent,
    ) -> Result<(), AuditedTraderError> {
        let entry = AuditEntry::new(self.now_us(), node, number, event);
        self.file.write_all(format!("{entry}\n").as_bytes()).map_err(AuditedTraderError::File)
    }

    /// Periodically tries to return to its home node, if it is connected to another.
    fn go_home(&mut self) -> Result<(), AuditedTraderError> {
        let home = self.options.home;
        let is_away = self.session.as_ref().is_some_and(|(node, _)| *node != home);
        if is_away && self.home_tried.elapsed() >= HOME_RETRY_INTERVAL {
            self.home_tried = Instant::now();
            if let Some(session) = self.open_session(home)? {
                self.session = Some((home, session));
            }
        }
        Ok(())
    }

    /// Opens a session on a node. `None` if the node is unavailable.
    fn open_session(&self, node: usize) -> Result<Option<Socket>, AuditedTraderError> {
        let Some(ws) = self.options.nodes.get(node) else { return Ok(None) };
        match log_on(ws, &self.options.credentials, CONNECT_TIMEOUT) {
            Ok(mut session) => {
                session.timeout = TIMEOUT;
                Ok(Some(session))
            }
            // Only 4xx is fatal. A node that is starting, stopping or has no majority responds with 503.
            Err(SocketError::Rejected(rejection)) if (400..500).contains(&rejection.status) => {
                Err(AuditedTraderError::Rejected(SocketError::Rejected(rejection)))
            }
            Err(_) => Ok(None),
        }
    }

    /// Returns the current node, or connects to the next available one. `None` if all are unavailable.
    fn connected(&mut self) -> Result<Option<usize>, AuditedTraderError> {
        if let Some((node, _)) = self.session {
            return Ok(Some(node));
        }
        for step in 1..=self.options.nodes.len() {
            let node = (self.last_node + step) % self.options.nodes.len();
            if let Some(session) = self.open_session(node)? {
                (self.session, self.last_node) = (Some((node, session)), node);
                self.home_tried = Instant::now();
                return Ok(Some(node));
            }
        }
        thread::sleep(RETRY_PAUSE);
        Ok(None)
    }

    /// Sends one request about its symbol. The outcome is unknown if the connection was lost meanwhile.
    fn request(&mut self, method: &str, mut parameters: Value) -> OrderOutcome {
        parameters["symbol"] = self.options.symbol.symbol.as_str().into();
        let response = self.session.as_mut().and_then(|it| it.1.request(method, &parameters).ok());
        if response.is_none() {
            self.session = None;
        }
        OrderOutcome::of(&response.unwrap_or_default())
    }

    fn place(&mut self) -> Result<(), AuditedTraderError> {
        let Some(node) = self.connected()? else { return Ok(()) };
        self.number += 1;
        let (number, timestamp) = (self.number, unix_ms());
        let parameters = self.order(number, timestamp);
        self.write(node, number, AuditEvent::Sent)?;
        match self.request("order.place", parameters) {
            OrderOutcome::Accepted { order } => {
                self.write(node, number, AuditEvent::Accepted { order })
            }
            OrderOutcome::Rejected { code } => {
                if code == CODE_BUSY {
                    // This node cannot trade now; another one may.
                    self.session = None;
                }
                self.write(node, number, AuditEvent::Rejected { code })
            }
            OrderOutcome::Unknown => {
                self.session = None;
                let final_ms = timestamp + WINDOW_MS + FINAL_MS;
                self.unresolved.push_back(UnresolvedOrder { number, final_ms, next_ms: 0 });
                self.write(node, number, AuditEvent::Unknown)?;
                self.query_unresolved()
            }
        }
    }

    /// Alternates buys and sells, all at one price, so that the traders' orders match each other.
    fn order(&self, number: u32, timestamp: u64) -> Value {
        let LoadSymbol { price, quantity, .. } = &self.options.symbol;
        let side = if number.is_multiple_of(2) { Side::Buy } else { Side::Sell };
        json!({
            "side": side.to_string(), "type": "LIMIT", "timeInForce": "GTC",
            "price": price.to_string(), "quantity": quantity.to_string(),
            "newClientOrderId": format!("{}-{number}", self.options.name),
            "newOrderRespType": "ACK", "recvWindow": WINDOW_MS, "timestamp": timestamp,
        })
    }

    /// Queries each order whose outcome is unknown and whose next query is due.
    fn query_unresolved(&mut self) -> Result<(), AuditedTraderError> {
        let now = unix_ms();
        for _ in 0..self.unresolved.len() {
            let Some(mut unresolved) = self.unresolved.pop_front() else { break };
            if unresolved.next_ms <= now {
                if self.query_order(&unresolved)? {
                    continue;
                }
                unresolved.next_ms = now + QUERY_INTERVAL_MS;
            }
            self.unresolved.push_back(unresolved);
        }
        Ok(())
    }

    /// Queries one order, and returns whether its outcome is now known.
    fn query_order(&mut self, unresolved: &UnresolvedOrder) -> Result<bool, AuditedTraderError> {
        let Some(node) = self.connected()? else { return Ok(false) };
        let (number, timestamp) = (unresolved.number, unix_ms());
        let id = format!("{}-{number}", self.options.name);
        let parameters = json!({ "origClientOrderId": id, "timestamp": timestamp });
        let event = match self.request("order.status", parameters) {
            OrderOutcome::Accepted { order } => AuditEvent::Accepted { order },
            OrderOutcome::Rejected { code: CODE_NO_SUCH_ORDER }
                if timestamp > unresolved.final_ms =>
            {
                AuditEvent::Absent
            }
            OrderOutcome::Rejected { code: CODE_BUSY } => {
                self.session = None;
                return Ok(false);
            }
            _ => return Ok(false),
        };
        self.write(node, number, event)?;
        Ok(true)
    }

    fn cancel_all(&mut self) -> Result<(), AuditedTraderError> {
        if self.connected()?.is_some() {
            // Having no open orders is fine, and any that are missed now are canceled next time.
            self.request("openOrders.cancelAll", json!({ "timestamp": unix_ms() }));
        }
        Ok(())
    }
}
