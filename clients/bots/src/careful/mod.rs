//! A trader that can prove what it was told, on a venue of several nodes.
//!
//! It writes down each order before it sends it and each answer before it counts it. When the
//! outcome of an order is not known, it asks for it by its client order id, on whichever node
//! answers, and never sends it a second time. One order is under way at a time.

mod note;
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
use serde_json::Value;

pub use note::{Note, What};

use crate::credentials::Credentials;
use crate::handshake::{API_PATH, Endpoint, HandshakeError};
use crate::load::LoadSymbol;
use crate::session::{Session, SessionError, symbol_json, unix_ms};

/// How long an answer is waited for before the outcome counts as unknown.
const PATIENCE: Duration = Duration::from_millis(1_500);
/// How long a node may take to let the trader in.
const WELCOME: Duration = Duration::from_millis(300);
/// Between two visits to a home that is away.
const HOME_LOOK: Duration = Duration::from_millis(500);
/// Between two rounds in which no node let the trader in.
const ROUND: Duration = Duration::from_millis(2);
/// `recvWindow` of an order.
const WINDOW_MS: u64 = 1_000;
/// "Not found" is final so long after an order's time was over.
const FINAL_MS: u64 = 2_000;
/// Between two questions for the same order.
const QUESTION_MS: u64 = 100;
/// After so many orders those that are left open are canceled.
const ORDERS_PER_ROUND: u32 = 50;
/// From order to order, when time is measured.
pub const HURRY: Duration = Duration::from_millis(1);
/// The longest sleep, in which a hurry is not noticed.
const SLEEP: Duration = Duration::from_millis(10);
/// Orders that were due while nothing could be sent and are made up for.
const BACKLOG_MAX: u32 = 20;
/// How long the end may take until every outcome is known.
const END_PATIENCE: Duration = Duration::from_secs(20);

/// Codes that leave the outcome open: time-out, a server that stops.
const CODES_UNKNOWN: [i64; 2] = [-1007, -1016];
const CODE_BUSY: i64 = -1008;
const CODE_NO_SUCH_ORDER: i64 = -2013;

#[derive(Debug, Clone)]
pub struct CarefulOptions {
    /// `ws://host:port` of each node.
    pub nodes: Vec<String>,
    /// The node that it trades on whenever it can.
    pub home: usize,
    pub credentials: Credentials,
    pub symbol: LoadSymbol,
    /// Client order ids are `NAME-NUMBER`.
    pub name: String,
    /// Gets a line for each [`Note`].
    pub file: PathBuf,
    /// From order to order.
    pub interval: Duration,
    /// When the clock of the notes began.
    pub epoch: Instant,
    /// Until this time on that clock, in microseconds, orders follow each other in a
    /// [`HURRY`], to see exactly when something ends.
    pub hurry_until_us: Arc<AtomicU64>,
}

/// Why a trader cannot go on at all; a node that is away is no reason.
#[derive(Debug)]
pub enum CarefulError {
    Url(HandshakeError),
    File(io::Error),
    /// A node that serves does not take the key.
    Refused(SessionError),
}

impl std::fmt::Display for CarefulError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            CarefulError::Url(error) => write!(f, "{error}"),
            CarefulError::File(error) => write!(f, "recorder: {error}"),
            CarefulError::Refused(error) => write!(f, "{error}"),
        }
    }
}

impl std::error::Error for CarefulError {}

impl From<io::Error> for CarefulError {
    fn from(error: io::Error) -> CarefulError {
        CarefulError::File(error)
    }
}

/// Trades until `stop` is true, then finds out what is still unknown.
pub fn trade(options: CarefulOptions, stop: &AtomicBool) -> Result<(), CarefulError> {
    let nodes = options.nodes.iter().map(|ws| Endpoint::parse(ws)).collect::<Result<_, _>>();
    let file = File::options().create(true).append(true).open(&options.file)?;
    let nodes: Vec<Endpoint> = nodes.map_err(CarefulError::Url)?;
    let mut trader = Trader {
        // The one before its home, so that home comes next.
        last_node: options.home + nodes.len().saturating_sub(1),
        nodes,
        symbol: symbol_json(&options.symbol.symbol),
        file,
        at: None,
        home_visited: Instant::now(),
        number: 0,
        open_questions: VecDeque::new(),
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
        trader.turn()?;
    }
    let deadline = Instant::now() + END_PATIENCE;
    while !trader.open_questions.is_empty() && Instant::now() < deadline {
        trader.ask_questions()?;
        thread::sleep(ROUND);
    }
    Ok(())
}

/// An order whose outcome is not known.
struct Question {
    number: u32,
    /// When "not found" is final, and when it is asked for next; milliseconds since 1970.
    final_ms: u64,
    next_ms: u64,
}

struct Trader {
    options: CarefulOptions,
    nodes: Vec<Endpoint>,
    /// As JSON.
    symbol: String,
    file: File,
    /// The node that it trades on.
    at: Option<(usize, Session)>,
    last_node: usize,
    home_visited: Instant,
    /// Of the last order.
    number: u32,
    open_questions: VecDeque<Question>,
}

/// What an answer says about an order.
enum Said {
    Accepted { order: u64 },
    Refused { code: i64 },
    Nothing,
}

impl Said {
    fn of(answer: &[u8]) -> Said {
        let Ok(answer) = serde_json::from_slice::<Value>(answer) else { return Said::Nothing };
        let order = answer.pointer("/result/orderId").and_then(Value::as_u64);
        let code = answer.pointer("/error/code").and_then(Value::as_i64);
        match (order, code) {
            (Some(order), _) => Said::Accepted { order },
            (None, Some(code)) if !CODES_UNKNOWN.contains(&code) => Said::Refused { code },
            _ => Said::Nothing,
        }
    }
}

impl Trader {
    fn turn(&mut self) -> Result<(), CarefulError> {
        self.go_home()?;
        self.ask_questions()?;
        if self.number.is_multiple_of(ORDERS_PER_ROUND) {
            self.cancel_all()?;
        }
        self.place()
    }

    fn interval(&self) -> Duration {
        let is_hurried = self.now_us() < self.options.hurry_until_us.load(Ordering::Acquire);
        if is_hurried { HURRY.min(self.options.interval) } else { self.options.interval }
    }

    fn now_us(&self) -> u64 {
        u64::try_from(self.options.epoch.elapsed().as_micros()).unwrap_or(u64::MAX)
    }

    fn write(&mut self, node: usize, number: u32, what: What) -> Result<(), CarefulError> {
        let note = Note::new(self.now_us(), node, number, what);
        Ok(self.file.write_all(format!("{note}\n").as_bytes())?)
    }

    /// Back to its own node, now and then, if it is elsewhere.
    fn go_home(&mut self) -> Result<(), CarefulError> {
        let home = self.options.home;
        let is_away = self.at.as_ref().is_some_and(|(node, _)| *node != home);
        if is_away && self.home_visited.elapsed() >= HOME_LOOK {
            self.home_visited = Instant::now();
            if let Some(session) = self.enter(home)? {
                self.at = Some((home, session));
            }
        }
        Ok(())
    }

    /// A session on a node; none when it is away.
    fn enter(&self, node: usize) -> Result<Option<Session>, CarefulError> {
        let Some(endpoint) = self.nodes.get(node) else { return Ok(None) };
        let entered = Session::open_within(endpoint, API_PATH, WELCOME).and_then(|mut session| {
            session.logon(&self.options.credentials)?;
            session.set_patience(PATIENCE)?;
            Ok(session)
        });
        match entered {
            Ok(session) => Ok(Some(session)),
            // A node that starts, stops or has no majority says 503.
            Err(SessionError::Refused { method, answer }) if answer.contains("\"status\":4") => {
                Err(CarefulError::Refused(SessionError::Refused { method, answer }))
            }
            Err(_) => Ok(None),
        }
    }

    /// The node that it is on, or the next one that lets it in; none when all are away.
    fn connected(&mut self) -> Result<Option<usize>, CarefulError> {
        if let Some((node, _)) = self.at {
            return Ok(Some(node));
        }
        for step in 1..=self.nodes.len() {
            let node = (self.last_node + step) % self.nodes.len();
            if let Some(session) = self.enter(node)? {
                (self.at, self.last_node) = (Some((node, session)), node);
                self.home_visited = Instant::now();
                return Ok(Some(node));
            }
        }
        thread::sleep(ROUND);
        Ok(None)
    }

    /// One request; none when the connection was lost over it.
    fn ask(&mut self, method: &'static str, parameters: &str) -> Option<Vec<u8>> {
        let (_, session) = self.at.as_mut()?;
        match session.ask(method, parameters) {
            Ok((_, answer)) => Some(answer),
            Err(_) => {
                self.at = None;
                None
            }
        }
    }

    fn place(&mut self) -> Result<(), CarefulError> {
        let Some(node) = self.connected()? else { return Ok(()) };
        self.number += 1;
        let (number, timestamp) = (self.number, unix_ms());
        let parameters = self.order(number, timestamp);
        self.write(node, number, What::Sent)?;
        let answer = self.ask("order.place", &parameters);
        match answer.map_or(Said::Nothing, |answer| Said::of(&answer)) {
            Said::Accepted { order } => self.write(node, number, What::Accepted { order }),
            Said::Refused { code } => {
                if code == CODE_BUSY {
                    // This node cannot trade now; another one may.
                    self.at = None;
                }
                self.write(node, number, What::Refused { code })
            }
            Said::Nothing => {
                self.at = None;
                let final_ms = timestamp + WINDOW_MS + FINAL_MS;
                self.open_questions.push_back(Question { number, final_ms, next_ms: 0 });
                self.write(node, number, What::Unknown)?;
                self.ask_questions()
            }
        }
    }

    /// Buys and sells in turn, all at one price: traders meet each other.
    fn order(&self, number: u32, timestamp: u64) -> String {
        let LoadSymbol { price, quantity, .. } = &self.options.symbol;
        let side = if number.is_multiple_of(2) { Side::Buy } else { Side::Sell };
        format!(
            "{{\"symbol\":{},\"side\":\"{side}\",\"type\":\"LIMIT\",\"timeInForce\":\"GTC\",\
             \"price\":\"{price}\",\"quantity\":\"{quantity}\",\"newClientOrderId\":\"{}-{number}\",\
             \"newOrderRespType\":\"ACK\",\"recvWindow\":{WINDOW_MS},\"timestamp\":{timestamp}}}",
            self.symbol, self.options.name
        )
    }

    /// Asks for each order whose outcome is not known and whose turn it is.
    fn ask_questions(&mut self) -> Result<(), CarefulError> {
        let now = unix_ms();
        for _ in 0..self.open_questions.len() {
            let Some(mut question) = self.open_questions.pop_front() else { break };
            if question.next_ms <= now {
                if self.ask_question(&question)? {
                    continue;
                }
                question.next_ms = now + QUESTION_MS;
            }
            self.open_questions.push_back(question);
        }
        Ok(())
    }

    /// Is the outcome known now?
    fn ask_question(&mut self, question: &Question) -> Result<bool, CarefulError> {
        let Some(node) = self.connected()? else { return Ok(false) };
        let (number, timestamp) = (question.number, unix_ms());
        let parameters = format!(
            "{{\"symbol\":{},\"origClientOrderId\":\"{}-{number}\",\"timestamp\":{timestamp}}}",
            self.symbol, self.options.name
        );
        let answer = self.ask("order.status", &parameters);
        let what = match answer.map_or(Said::Nothing, |answer| Said::of(&answer)) {
            Said::Accepted { order } => What::Accepted { order },
            Said::Refused { code: CODE_NO_SUCH_ORDER } if timestamp > question.final_ms => {
                What::Absent
            }
            Said::Refused { code: CODE_BUSY } => {
                self.at = None;
                return Ok(false);
            }
            _ => return Ok(false),
        };
        self.write(node, number, what)?;
        Ok(true)
    }

    fn cancel_all(&mut self) -> Result<(), CarefulError> {
        if self.connected()?.is_some() {
            let parameters = format!("{{\"symbol\":{},\"timestamp\":{}}}", self.symbol, unix_ms());
            // Having none is fine, and what is missed now is caught the next time.
            self.ask("openOrders.cancelAll", &parameters);
        }
        Ok(())
    }
}
