//! Queries the orders that got no response, as a careful bot would, and cancels those that are open.

use std::sync::mpsc::{Receiver, TryRecvError};
use std::thread;
use std::time::{Duration, Instant};

use load::failover::{FailoverOptions, UnknownOrder, WINDOW_MS};
use load::log_on;
use sdk::{Socket, SocketError, unix_ms};
use serde_json::{Value, json};

use crate::requests::OrderOutcome;

const TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// "Not found" is final two seconds after the end of an order's `recvWindow`.
const FINAL_AFTER: Duration = Duration::from_millis(WINDOW_MS + 2_001);
/// The time at the end of a drill for the queries that are left.
const END_TIMEOUT: Duration = Duration::from_secs(20);
/// The queries that are sent with one write.
const BATCH_LENGTH: usize = 256;
/// Half of the default of `history.closed_orders`. "Not found" says nothing about an older order.
const REMEMBERED_ORDERS: u64 = 2_000;
const CODE_NO_SUCH_ORDER: i32 = -2013;

struct Query {
    number: usize,
    order: UnknownOrder,
    /// `None` when nothing is left to do.
    due: Option<Instant>,
}

pub(super) struct UnknownOrders {
    options: FailoverOptions,
    epoch: Instant,
    /// The node to ask. It changes after each round, because any node may be down or cut off.
    node: usize,
    outcomes: Vec<(usize, OrderOutcome)>,
}

impl UnknownOrders {
    pub(super) fn new(options: FailoverOptions, epoch: Instant) -> UnknownOrders {
        UnknownOrders { options, epoch, node: 0, outcomes: Vec::new() }
    }

    /// Runs until the sender is dropped and no query is left. Returns the outcomes by the orders' numbers.
    pub(super) fn resolve(
        mut self,
        orders: &Receiver<(usize, UnknownOrder)>,
    ) -> Vec<(usize, OrderOutcome)> {
        let mut queries = Vec::new();
        let mut deadline = None;
        while deadline.is_none_or(|deadline| !queries.is_empty() && Instant::now() < deadline) {
            match orders.try_recv() {
                Ok((number, order)) => {
                    queries.push(Query { number, order, due: Some(self.epoch) });
                    continue;
                }
                Err(TryRecvError::Disconnected) => {
                    _ = deadline.get_or_insert(Instant::now() + END_TIMEOUT)
                }
                Err(TryRecvError::Empty) => {}
            }
            let mut accounts = 0..self.options.credentials.len();
            // After an error, the next node gets the queries that are left.
            let _ = accounts.try_for_each(|account| self.query_account(account, &mut queries));
            self.node = (self.node + 1) % self.options.nodes.len();
            queries.retain(|query| query.due.is_some());
            thread::sleep(POLL_INTERVAL);
        }
        self.outcomes
    }

    fn query_account(&mut self, account: usize, queries: &mut [Query]) -> Result<(), SocketError> {
        let now = Instant::now();
        let own = queries.iter_mut().filter(|query| query.order.account == account);
        let mut due = Vec::from_iter(own.filter(|query| query.due.is_some_and(|due| due <= now)));
        if due.is_empty() {
            return Ok(());
        }
        let mut socket =
            log_on(&self.options.nodes[self.node], &self.options.credentials[account], TIMEOUT)?;
        for batch in due.chunks_mut(BATCH_LENGTH) {
            let asked_at = Instant::now();
            let ids = batch.iter().map(|query| self.send(&mut socket, query));
            let ids: Vec<u64> = ids.collect::<Result<_, _>>()?;
            for (query, id) in batch.iter_mut().zip(ids) {
                self.handle_response(query, &socket.response(id)?, asked_at);
            }
        }
        Ok(())
    }

    /// A cancel is repeated without its client order id, so the log still shows whether the first one was executed.
    fn send(&self, socket: &mut Socket, query: &Query) -> Result<u64, SocketError> {
        let symbol = &self.options.symbols[query.order.symbol].symbol;
        let mut params = json!({ "symbol": symbol, "timestamp": unix_ms() });
        if let Some(order) = query.order.cancels {
            params["orderId"] = order.into();
            return socket.queue("order.cancel", &params);
        }
        params["origClientOrderId"] = format!("{}-{}", self.options.name, query.number).into();
        socket.queue("order.status", &params)
    }

    fn handle_response(&mut self, query: &mut Query, response: &Value, asked_at: Instant) {
        let sent_at = self.epoch + Duration::from_nanos(query.order.sent_ns);
        let result = &response["result"];
        if response["status"].as_u64() >= Some(500) {
            return;
        }
        query.due = None;
        if query.order.cancels.is_some() {
            return;
        }
        if let Some(order) = result["orderId"].as_u64() {
            self.outcomes.push((query.number, OrderOutcome::Accepted { order }));
            if result["status"] == "NEW" || result["status"] == "PARTIALLY_FILLED" {
                query.order.cancels = Some(order);
                query.due = Some(asked_at);
            }
        } else if asked_at < sent_at + FINAL_AFTER {
            query.due = Some(sent_at + FINAL_AFTER);
        } else if response["error"]["code"] == CODE_NO_SUCH_ORDER && self.is_remembered(sent_at) {
            self.outcomes.push((query.number, OrderOutcome::Rejected { code: CODE_NO_SUCH_ORDER }));
        }
    }

    /// Whether the nodes would still know an order of that time. They keep the newest of each account and symbol.
    fn is_remembered(&self, sent_at: Instant) -> bool {
        let FailoverOptions { credentials, symbols, rate, .. } = &self.options;
        let later_orders = sent_at.elapsed().as_millis() as u64 * rate / 1_000;
        later_orders / (credentials.len() * symbols.len()) as u64 <= REMEMBERED_ORDERS
    }
}
