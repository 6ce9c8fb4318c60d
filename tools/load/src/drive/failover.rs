//! The load generator for a cluster whose nodes fail. Each account has one connection, to its home node if that
//! is ready and else to another. It moves when a node announces its stop. No order is ever sent again. The caller gets an event for each order and each outcome.

mod connector;

use std::time::{Duration, Instant};

use rustc_hash::FxHashSet;
use sdk::{Credentials, unix_ms};

use super::outcome::{Outcome, ResponseReport};
use super::{CODE_CANCEL_REJECTED, Connection, InFlightOrder, LoadDriver, Response};
use crate::flow::Kind;
use crate::{LoadError, LoadOptions, LoadSymbol};
use connector::{CODE_WRONG_TIMESTAMP, Connector};

/// The `recvWindow` of each request.
pub const WINDOW_MS: u64 = 2_000;
/// A connection is given up when it has orders in flight, and no response arrives for this long.
const SILENCE_MAX_NS: u64 = 5_000_000_000;
/// A connection has up to half a second of its orders in flight, within these limits. Further orders take other
/// connections, or wait.
const IN_FLIGHT_MIN: u64 = 64;
const IN_FLIGHT_MAX: u64 = 2_048;
/// The other connections can send this many orders while one waits for a response.
const TABLE_LENGTH: usize = 1 << 19;
/// Half of the usual limit, because the flow does not know of orders whose responses were lost.
const OPEN_ORDERS_MAX: usize = 100;
/// The intervals between attempts to connect: without a working node, and to return to the home node.
const RETRY_NS: u64 = 5_000_000;
const HOME_RETRY_NS: u64 = 250_000_000;

#[derive(Debug, Clone)]
pub struct FailoverOptions {
    /// `ws://host:port` of each node. The first must trade at the start.
    pub nodes: Vec<String>,
    /// The home of account `i` is node `i mod nodes`.
    pub credentials: Vec<Credentials>,
    pub symbols: Vec<LoadSymbol>,
    /// Orders per second of all accounts together; cancels count too.
    pub rate: u64,
    /// Client order ids are `NAME-NUMBER`.
    pub name: String,
    /// Every order is an IOC bid at its symbol's price, in place of the usual mix.
    pub has_only_probes: bool,
}

/// Orders and cancels are numbered from 0. Times count from [`FailoverLoad::epoch`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderEvent {
    /// `node` counts from 0.
    Sent {
        number: u64,
        node: usize,
        due_ns: u64,
        sent_ns: u64,
        is_cancel: bool,
    },
    Ended {
        number: u64,
        at_ns: u64,
        result: OrderResult,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderResult {
    Accepted { order: u64 },
    Rejected { code: i64 },
    Unknown(UnknownOrder),
}

/// An order or a cancel that may have been executed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnknownOrder {
    pub account: usize,
    pub symbol: usize,
    pub sent_ns: u64,
    /// For a cancel, the id of its order.
    pub cancels: Option<u64>,
    /// The node closed the connection. Otherwise it was silent, or responded that the outcome is unknown.
    pub is_closed: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ConnectionState {
    Open,
    /// It gets no new orders, but its responses are still read.
    Draining,
    Closed,
}

struct Account {
    home: usize,
    node: usize,
    state: ConnectionState,
    in_flight: u64,
    /// The time of the last response, or of the first order after all were responded to.
    waiting_since_ns: u64,
    connector: Connector,
    connect_at_ns: u64,
    /// The next connection and its node, until the current one has no orders in flight.
    replacement: Option<(Connection, usize)>,
}

impl Account {
    fn begin_to_move(&mut self) {
        if self.state == ConnectionState::Open {
            self.state = ConnectionState::Draining;
            self.connect_at_ns = 0;
        }
    }
}

pub struct FailoverLoad {
    driver: LoadDriver,
    accounts: Vec<Account>,
    nodes: usize,
    in_flight_max: u64,
    /// The orders of the schedule that were sent or skipped.
    scheduled: u64,
    skipped: u64,
    /// The numbers of the orders in flight that are not of the schedule.
    extra_orders: FxHashSet<u64>,
    /// The caller takes these.
    pub events: Vec<OrderEvent>,
}

impl FailoverLoad {
    pub fn open(options: &FailoverOptions) -> Result<FailoverLoad, LoadError> {
        let FailoverOptions { nodes, credentials, symbols, rate, name, has_only_probes } = options;
        let first = nodes.first().ok_or(LoadError::Options("no nodes"))?;
        let load_options = LoadOptions {
            connections: credentials.len(),
            rate: *rate,
            in_flight_max: TABLE_LENGTH,
            open_orders_max: OPEN_ORDERS_MAX,
            ..LoadOptions::new(first, credentials.clone(), symbols.clone())
        };
        let mut driver = LoadDriver::open(load_options)?;
        driver.flow.name_all_requests(name, WINDOW_MS);
        if *has_only_probes {
            driver.flow.send_only_probes(symbols);
        }
        driver.receiver.reports = Some(Vec::new());
        let account = |index: usize| Account {
            home: index % nodes.len(),
            node: 0,
            state: ConnectionState::Open,
            in_flight: 0,
            waiting_since_ns: 0,
            connector: Connector::new(nodes, &credentials[index], &symbols[0]),
            connect_at_ns: 0,
            replacement: None,
        };
        Ok(FailoverLoad {
            driver,
            accounts: (0..credentials.len()).map(account).collect(),
            nodes: nodes.len(),
            in_flight_max: (rate / 2 / credentials.len() as u64)
                .clamp(IN_FLIGHT_MIN, IN_FLIGHT_MAX),
            scheduled: 0,
            skipped: 0,
            extra_orders: FxHashSet::default(),
            events: Vec::new(),
        })
    }

    /// The start of the schedule.
    pub fn epoch(&self) -> Instant {
        self.driver.start
    }

    pub fn in_flight(&self) -> u64 {
        self.driver.receiver.in_flight
    }

    /// The number of scheduled orders that were sent, and are no longer in flight.
    pub fn completed(&self) -> u64 {
        let in_flight = self.in_flight().saturating_sub(self.extra_orders.len() as u64);
        self.scheduled.saturating_sub(in_flight + self.skipped)
    }

    /// How long ago the next order was due.
    pub fn lag(&self) -> Duration {
        let due_ns = self.driver.schedule.intended_ns(self.scheduled);
        Duration::from_nanos(self.driver.elapsed_ns().saturating_sub(due_ns))
    }

    /// The time until the next order is due.
    pub fn idle_time(&self) -> Duration {
        let due_ns = self.driver.schedule.intended_ns(self.scheduled);
        Duration::from_nanos(due_ns.saturating_sub(self.driver.elapsed_ns()))
    }

    /// Leaves out the orders that are due.
    pub fn skip_due(&mut self) {
        let due = self.driver.schedule.due(self.driver.elapsed_ns());
        self.skipped += due - self.scheduled;
        self.scheduled = due;
    }

    /// Sends the orders that are due, on the next connections that have room.
    pub fn send_due(&mut self) {
        let schedule = self.driver.schedule;
        let due = schedule.due(self.driver.elapsed_ns());
        let timestamp_ms = unix_ms();
        for _ in 0..self.accounts.len() {
            if self.scheduled >= due {
                return;
            }
            self.driver.wake_ups += 1;
            let index = self.driver.wake_ups % self.accounts.len();
            while self.scheduled < due
                && self.send(index, timestamp_ms, schedule.intended_ns(self.scheduled))
            {
                self.scheduled += 1;
            }
            self.flush(index);
        }
    }

    /// Sends orders to a node outside of the schedule, unless it has more than `in_flight_max` in flight.
    pub fn send_extra(&mut self, node: usize, count: u64, in_flight_max: u64) {
        let is_there =
            |account: &Account| account.node == node && account.state == ConnectionState::Open;
        let Some(index) = self.accounts.iter().position(is_there) else { return };
        if self.accounts[index].in_flight <= in_flight_max {
            for _ in 0..count {
                let number = self.driver.next;
                if self.send(index, unix_ms(), self.driver.elapsed_ns()) {
                    self.extra_orders.insert(number);
                }
            }
            self.flush(index);
        }
    }

    /// Reads the responses that have arrived, and replaces connections. It never waits.
    pub fn poll(&mut self) -> Result<(), LoadError> {
        // The time is taken first, so that a pause of this thread is not taken for the silence of a node.
        let now = self.driver.elapsed_ns();
        for index in self.driver.readable() {
            if self.accounts[index].state != ConnectionState::Closed {
                self.receive(index)?;
            }
        }
        for index in 0..self.accounts.len() {
            self.flush(index);
            let account = &self.accounts[index];
            if account.in_flight > 0 && now > account.waiting_since_ns + SILENCE_MAX_NS {
                self.give_up(index, false);
            }
            self.reconnect(index, now)?;
        }
        Ok(())
    }

    fn send(&mut self, index: usize, timestamp_ms: u64, due_ns: u64) -> bool {
        let account = &mut self.accounts[index];
        let number = self.driver.next;
        let has_room =
            account.state == ConnectionState::Open && account.in_flight < self.in_flight_max;
        if !has_room || !self.driver.send(index, timestamp_ms, due_ns) {
            return false;
        }
        let InFlightOrder { sent_ns, kind, .. } =
            self.driver.receiver.entry(number).expect("it is in flight");
        if account.in_flight == 0 {
            account.waiting_since_ns = sent_ns;
        }
        account.in_flight += 1;
        let is_cancel = kind == Kind::Cancel;
        self.events.push(OrderEvent::Sent {
            number,
            node: account.node,
            due_ns,
            sent_ns,
            is_cancel,
        });
        true
    }

    fn flush(&mut self, index: usize) {
        let account = &mut self.accounts[index];
        // After a failed write there may still be responses to read.
        if account.state != ConnectionState::Closed && self.driver.flush(index).is_err() {
            account.state = ConnectionState::Draining;
        }
    }

    fn receive(&mut self, index: usize) -> Result<(), LoadError> {
        let is_closed = self.driver.receive_from(index).is_err();
        for report in self.driver.receiver.reports.replace(Vec::new()).unwrap_or_default() {
            self.handle_response(index, &report);
        }
        self.driver.receiver.settle(&mut self.driver.flow)?;
        if is_closed {
            self.give_up(index, true);
        } else if self.driver.connections[index].has_stop_notice {
            self.accounts[index].begin_to_move();
        }
        Ok(())
    }

    fn handle_response(&mut self, index: usize, report: &ResponseReport) {
        let &ResponseReport { number, received_ns, status, result } = report;
        let Some(entry) = self.driver.receiver.entry(number) else { return };
        let account = &mut self.accounts[index];
        account.in_flight = account.in_flight.saturating_sub(1);
        account.waiting_since_ns = received_ns;
        let cannot_trade = status >= 500 || result == Err(CODE_WRONG_TIMESTAMP);
        if cannot_trade {
            account.begin_to_move();
        }
        let result = match result {
            Ok(order) => OrderResult::Accepted { order },
            Err(code) if sdk::Outcome::of(status, Some(code)) == sdk::Outcome::Rejected => {
                OrderResult::Rejected { code }
            }
            Err(_) => unknown(&entry, false),
        };
        self.extra_orders.remove(&number);
        self.events.push(OrderEvent::Ended { number, at_ns: received_ns, result });
    }

    /// Ends a connection. The outcome of its orders in flight is unknown.
    fn give_up(&mut self, index: usize, is_closed: bool) {
        let at_ns = self.driver.elapsed_ns();
        let LoadDriver { receiver, flow, next, .. } = &mut self.driver;
        let account = &mut self.accounts[index];
        let newest_first = (next.saturating_sub(TABLE_LENGTH as u64)..*next).rev();
        let entries = newest_first.filter_map(|number| receiver.entry(number));
        let own = entries.filter(|entry| entry.account as usize == index);
        for entry in Vec::from_iter(own.take(account.in_flight as usize)) {
            let number = entry.number;
            self.extra_orders.remove(&number);
            self.events.push(OrderEvent::Ended {
                number,
                at_ns,
                result: unknown(&entry, is_closed),
            });
            // With this code the flow forgets the order, which the caller cancels.
            let outcome = Outcome::Rejected { code: CODE_CANCEL_REJECTED, text: String::new() };
            receiver.count(Response { number, received_ns: at_ns, outcome }, flow);
        }
        flow.user_data_missed(index);
        account.in_flight = 0;
        account.state = ConnectionState::Closed;
        account.connect_at_ns = 0;
    }

    fn reconnect(&mut self, index: usize, now: u64) -> Result<(), LoadError> {
        let failed = |error| LoadError::Session { connection: index, error };
        let account = &mut self.accounts[index];
        if let Some((raw, node)) = account.connector.poll().map_err(failed)? {
            account.replacement = Some((Connection::of(raw, index).map_err(failed)?, node));
            if account.state == ConnectionState::Open {
                account.state = ConnectionState::Draining;
            }
        }
        if let Some((connection, node)) = account.replacement.take_if(|_| account.in_flight == 0) {
            self.driver.connections[index] = connection;
            account.node = node;
            account.state = ConnectionState::Open;
            account.connect_at_ns = now + HOME_RETRY_NS;
        }
        if now < account.connect_at_ns
            || account.replacement.is_some()
            || account.connector.is_busy()
        {
            return Ok(());
        }
        if account.state != ConnectionState::Open {
            let others_first = (1..=self.nodes).map(|step| (account.node + step) % self.nodes);
            account.connector.start(others_first.collect());
            account.connect_at_ns = now + RETRY_NS;
        } else if account.node != account.home {
            account.connector.start_if_ready(account.home);
            account.connect_at_ns = now + HOME_RETRY_NS;
        }
        Ok(())
    }
}

fn unknown(entry: &InFlightOrder, is_closed: bool) -> OrderResult {
    OrderResult::Unknown(UnknownOrder {
        account: entry.account as usize,
        symbol: entry.symbol as usize,
        sent_ns: entry.sent_ns,
        cancels: (entry.kind == Kind::Cancel).then_some(entry.order_id),
        is_closed,
    })
}
