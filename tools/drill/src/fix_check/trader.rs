//! A trader that keeps one standard FIX session, as a FIX engine would: after a lost connection it logs on to the
//! next node with its next number, and leaves the rest to resends.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use fix::time::Precision;
use fix::{Message, Version, msg_type, tag};
use load::LoadSymbol;
use load::SessionError;
use load::fix_client::{FixConnection, FixSession, now};
use protocol::random::Random;
use protocol::{OrderId, Price, Quantity};
use sdk::Credentials;

use super::record::{Received, Record, Request};
use super::reports::{self, Report, exec_type};
use crate::cluster::FixPorts;

/// The time between two requests.
const INTERVAL: Duration = Duration::from_millis(4);
/// It sends nothing while this many requests have no response.
const IN_FLIGHT_MAX: usize = 64;
const OPEN_ORDERS_MAX: usize = 20;
/// It leaves a node that owes a response and is silent for this long. The time doubles until a node responds.
const SILENCE_MIN: Duration = Duration::from_millis(300);
const SILENCE_MAX: Duration = Duration::from_secs(10);
const RECONNECT_PAUSE: Duration = Duration::from_millis(20);
/// After each Logon it asks for this many messages again, to compare the copies of different nodes.
const COMPARED_MESSAGES: u32 = 30;
/// At the end, the time for the last responses.
const END_TIMEOUT: Duration = Duration::from_secs(30);

/// The drill's instructions.
#[derive(Debug, Default)]
pub(crate) struct Control {
    /// The node to move to, counted from 1. The trader sets it to 0 when that node has accepted an order.
    pub(super) wanted_node: AtomicUsize,
    /// Cancel all orders, and log out.
    pub(super) stop: AtomicBool,
}

pub(super) struct Trader {
    ports: FixPorts,
    symbol: LoadSymbol,
    control: Arc<Control>,
    session: FixSession,
    random: Random,
    /// Counted from 1.
    node: usize,
    silence_max: Duration,
    /// The first request after it noticed [`Control::wanted_node`] on that node.
    first_wanted: Option<u32>,
    stopped_at: Option<Instant>,
    state: State,
}

/// The part of the trader that received messages change.
#[derive(Default)]
struct State {
    record: Record,
    /// The ClOrdID of each request without a response, and the order that it changes, by its number.
    in_flight: BTreeMap<u32, (String, Option<OrderId>)>,
    /// The last report of each open order, and its Side.
    open: BTreeMap<OrderId, (Report, u8)>,
    /// The number of the last request that was confirmed.
    last_accepted: u32,
    highest_received: u64,
    /// The current connection has got the response to its Logon.
    is_logged_on: bool,
    /// Its node has announced that it stops.
    has_stop_notice: bool,
    is_canceling_all: bool,
    has_canceled_all: bool,
}

/// The reason why the trader leaves a node that works.
enum Leave {
    Move,
    End,
}

impl Trader {
    pub(super) fn new(
        ports: FixPorts,
        version: Version,
        symbol: LoadSymbol,
        credentials: Credentials,
        drill: &str,
        control: Arc<Control>,
    ) -> Trader {
        let mut session = FixSession::resumable(credentials, drill);
        session.version = version;
        if let Some(comp_id) = &ports.comp_id {
            session.target_comp_id.clone_from(comp_id);
        }
        let record = Record { prefix: reports::prefix(drill), ..Record::default() };
        Trader {
            ports,
            symbol,
            control,
            session,
            random: Random::new(1),
            node: 1,
            silence_max: SILENCE_MIN,
            first_wanted: None,
            stopped_at: None,
            state: State { record, ..State::default() },
        }
    }

    /// It gives up at once when `abort` is set.
    pub(super) fn run(mut self, abort: &AtomicBool) -> Record {
        let mut last_error = "none".to_owned();
        while !self.gives_up(abort) {
            self.node = self.wanted_node().unwrap_or(self.node);
            match self.trade(abort) {
                Ok(Leave::Move) => {}
                Ok(Leave::End) => return self.state.record,
                Err(error) if is_violation(&error) => {
                    return Record {
                        failure: Some(format!("node {}: {error}", self.node)),
                        ..self.state.record
                    };
                }
                Err(error) => {
                    last_error = format!("node {}: {error}", self.node);
                    self.node = self.node % self.ports.addresses.len() + 1;
                    thread::sleep(RECONNECT_PAUSE);
                }
            }
        }
        let what = match self.wanted_node() {
            Some(node) => format!("node {node} accepted no order"),
            None => "the last responses did not arrive".to_owned(),
        };
        Record { failure: Some(format!("{what} (last error: {last_error})")), ..self.state.record }
    }

    fn wanted_node(&self) -> Option<usize> {
        Some(self.control.wanted_node.load(Ordering::Acquire)).filter(|it| *it != 0)
    }

    fn gives_up(&mut self, abort: &AtomicBool) -> bool {
        if self.control.stop.load(Ordering::Acquire) {
            self.stopped_at.get_or_insert_with(Instant::now);
        }
        abort.load(Ordering::Acquire)
            || self.stopped_at.is_some_and(|it| it.elapsed() > END_TIMEOUT)
    }

    /// Trades over one connection.
    fn trade(&mut self, abort: &AtomicBool) -> Result<Leave, SessionError> {
        let mut connection =
            FixConnection::open(&self.ports.addresses[self.node - 1], SILENCE_MAX)?;
        connection.set_read_timeout(INTERVAL)?;
        self.state.is_logged_on = false;
        self.state.has_stop_notice = false;
        self.session.log_on(now(), &mut connection.out);
        let (mut heard, mut sent, mut has_compared) = (Instant::now(), Instant::now(), false);
        while !self.gives_up(abort) {
            let owes = !self.state.is_logged_on
                || !self.state.in_flight.is_empty()
                || self.stopped_at.is_some();
            if self.poll(&mut connection)? || !owes {
                heard = Instant::now();
            } else if heard.elapsed() > self.silence_max {
                self.silence_max = (self.silence_max * 2).min(SILENCE_MAX);
                return Err(SessionError::Socket(std::io::ErrorKind::TimedOut.into()));
            }
            if self.state.has_stop_notice {
                self.log_out(connection);
                self.node = self.node % self.ports.addresses.len() + 1;
                return Ok(Leave::Move);
            }
            // Every second move drops the connection without a Logout, with requests in flight.
            if self.wanted_node().is_some_and(|it| it != self.node) {
                if self.random.below(2) == 0 {
                    self.log_out(connection);
                }
                return Ok(Leave::Move);
            }
            let has_gap = u64::from(self.session.next_inbound()) <= self.state.highest_received;
            if !self.state.is_logged_on || has_gap {
                continue;
            }
            if !std::mem::replace(&mut has_compared, true) {
                let first = self.session.next_inbound().saturating_sub(COMPARED_MESSAGES).max(1);
                self.session.request_resend(first, now(), &mut connection.out);
            }
            if self.state.has_canceled_all && self.state.in_flight.is_empty() {
                self.log_out(connection);
                return Ok(Leave::End);
            }
            if sent.elapsed() >= INTERVAL {
                sent = Instant::now();
                self.send_next(&mut connection.out);
            }
        }
        Ok(Leave::Move)
    }

    /// Returns whether anything has arrived.
    fn poll(&mut self, connection: &mut FixConnection) -> Result<bool, SessionError> {
        let (node, accepted_before) = (self.node, self.state.last_accepted);
        let has_read = connection.poll(&mut self.session, |message, is_next| {
            self.state.receive(node, message, is_next)
        })?;
        if self.state.last_accepted > accepted_before {
            self.silence_max = SILENCE_MIN;
            if self.first_wanted.take_if(|it| *it <= self.state.last_accepted).is_some() {
                self.control.wanted_node.store(0, Ordering::Release);
            }
        }
        Ok(has_read)
    }

    /// Sends a Logout, and reads until the node ends the connection or is silent.
    fn log_out(&mut self, mut connection: FixConnection) {
        self.session.send(msg_type::LOGOUT, now(), &mut connection.out, |_| {});
        let _ = connection.set_read_timeout(SILENCE_MIN);
        while matches!(self.poll(&mut connection), Ok(true)) {}
    }

    fn send_next(&mut self, out: &mut Vec<u8>) {
        if self.stopped_at.is_none() {
            if self.state.in_flight.len() < IN_FLIGHT_MAX {
                self.send_request(out);
            }
        } else if self.session.version == Version::Fix42 {
            // It has no mass cancel.
            if self.state.oldest_idle_order().is_some() {
                self.send_request(out);
            }
            self.state.has_canceled_all =
                self.state.open.is_empty() && self.state.in_flight.is_empty();
        } else if !self.state.has_canceled_all
            && !std::mem::replace(&mut self.state.is_canceling_all, true)
        {
            // After its report, no event can concern the account.
            self.session.send(msg_type::ORDER_MASS_CANCEL_REQUEST, now(), out, |fields| {
                fields.text(tag::CL_ORD_ID, format!("{}end", self.state.record.prefix));
                // For all symbols.
                fields.char(tag::MASS_CANCEL_REQUEST_TYPE, b'7');
                fields.time(tag::TRANSACT_TIME, now(), Precision::Milliseconds);
            });
        }
    }

    /// Places an order near the other traders' price, or changes or cancels its oldest one. A tenth of the orders
    /// are far too large, so that rejections are in flight during faults too.
    fn send_request(&mut self, out: &mut Vec<u8>) {
        let LoadSymbol { symbol, price, tick, quantity } = &self.symbol;
        let mut price = Price((price.0 + self.random.below(7) * tick.0).saturating_sub(3 * tick.0));
        let quantity = Quantity(quantity.0 * self.random.between(1, 3));
        let oldest = self.state.oldest_idle_order();
        let is_full = self.state.open.len() >= OPEN_ORDERS_MAX;
        let choices = if is_full { 3 } else { 10 };
        let choice = if self.stopped_at.is_some() { 0 } else { self.random.below(choices) };
        let (kind, exec_type, order, quantity) = match (choice, oldest) {
            (0, Some(_)) => (msg_type::ORDER_CANCEL_REQUEST, exec_type::CANCELED, oldest, quantity),
            (1..4, Some((report, _))) => {
                price = if choice == 1 { report.price } else { price };
                (msg_type::ORDER_CANCEL_REPLACE_REQUEST, exec_type::REPLACED, oldest, quantity)
            }
            (4, _) => {
                (msg_type::NEW_ORDER_SINGLE, exec_type::NEW, None, Quantity(Quantity::MAX.0 / 2))
            }
            _ => (msg_type::NEW_ORDER_SINGLE, exec_type::NEW, None, quantity),
        };
        let side = order.map_or_else(|| self.random.pick(b"12"), |it| it.1);
        let client_order_id =
            format!("{}{}", self.state.record.prefix, self.state.record.requests.len());
        let number = self.session.send(kind, now(), out, |fields| {
            fields
                .text(tag::CL_ORD_ID, &client_order_id)
                .text(tag::SYMBOL, symbol)
                .char(tag::SIDE, side);
            if let Some((report, _)) = order {
                fields.text(tag::ORIG_CL_ORD_ID, report.client_order_id.as_bytes());
            }
            if kind != msg_type::ORDER_CANCEL_REQUEST {
                fields
                    .char(tag::ORD_TYPE, b'2')
                    .decimal(tag::PRICE, price)
                    .decimal(tag::ORDER_QTY, quantity);
            }
            fields.time(tag::TRANSACT_TIME, now(), Precision::Milliseconds);
        });
        if self.wanted_node() == Some(self.node) {
            self.first_wanted.get_or_insert(number);
        }
        self.state.in_flight.insert(number, (client_order_id.clone(), order.map(|it| it.0.order)));
        self.state.record.requests.push(Request { number, client_order_id, exec_type });
    }
}

/// Whether an error is more than a lost connection, or a node that cannot serve now.
fn is_violation(error: &SessionError) -> bool {
    match error {
        SessionError::Fix(_) => true,
        // The trader never repeats a number. Further Logons would hide this, because each has a higher one.
        SessionError::LoggedOut(text) | SessionError::Rejected { response: text, .. } => {
            text.contains("MsgSeqNum too low")
        }
        _ => false,
    }
}

impl State {
    /// Returns the oldest open order for which no request is in flight.
    fn oldest_idle_order(&self) -> Option<(Report, u8)> {
        let is_idle = |order| self.in_flight.values().all(|it| it.1 != Some(order));
        self.open.values().copied().find(|(report, _)| is_idle(report.order))
    }

    /// `is_next` is set for an application message in sequence.
    fn receive(&mut self, node: usize, message: &Message<'_>, is_next: bool) {
        let kind = message.msg_type();
        self.is_logged_on |= kind == msg_type::LOGON;
        // The rejection of a Logon is not part of the session.
        if !self.is_logged_on {
            return;
        }
        let received = Received::of(node, message);
        self.has_stop_notice |= kind == msg_type::NEWS && !received.is_possible_duplicate;
        self.highest_received = self.highest_received.max(received.number);
        self.record.received.push(received);
        if !is_next {
            return;
        }
        let (id, number) =
            (message.get(tag::CL_ORD_ID), message.number(tag::REF_SEQ_NUM).ok().flatten());
        let request = self.in_flight.iter().find_map(|(&own, (own_id, _))| {
            (id == Some(own_id.as_bytes()) || number == Some(own.into())).then_some(own)
        });
        if let Some(report) = Report::of(message)
            .filter(|it| it.client_order_id.as_str().starts_with(&self.record.prefix))
        {
            self.last_accepted = self.last_accepted.max(request.unwrap_or(0));
            match (message.get(tag::ORD_STATUS), message.get(tag::SIDE)) {
                (Some(b"0" | b"1" | b"5"), Some(&[side])) => {
                    self.open.insert(report.order, (report, side))
                }
                _ => self.open.remove(&report.order),
            };
        }
        match request {
            Some(request) => _ = self.in_flight.remove(&request),
            None if matches!(kind, msg_type::EXECUTION_REPORT | msg_type::NEWS) => {}
            // The response to the mass cancel, which is sent again if it was rejected.
            None => {
                self.is_canceling_all = false;
                self.has_canceled_all |=
                    message.get(tag::MASS_CANCEL_RESPONSE).is_some_and(|it| it != b"0");
            }
        }
    }
}
