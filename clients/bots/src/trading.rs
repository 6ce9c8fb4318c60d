//! The trading loop of one bot on one connection: it sends the strategy's decisions, and applies responses
//! and events to the bot's state.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::mpsc::SyncSender;
use std::time::Duration;

use protocol::Quantity;
use sdk::{API_PATH, Credentials, Endpoint, unix_ms};
use serde_json::{Value, json};
use tokio::time::MissedTickBehavior;

use super::market::BotSymbol;
use super::message::{self, ErrorBody, Incoming};
use super::pace::Pace;
use super::state::{BotState, Intent, Phase};
use super::trader::Trader;
use crate::connection::{Connection, ConnectionError};
use sdk::symbol_json;

/// The interval of the trading loop.
const TICK: Duration = Duration::from_millis(50);
const TICK_MS: u64 = 50;
const TICKS_PER_SECOND: u64 = 1_000 / TICK_MS;

/// Above this many pending requests, no more are sent.
pub(super) const PENDING_MAX: usize = 64;

/// The maximum number of orders that a bot places at once after connecting.
const OPENING_ORDERS_MAX: usize = 1_000;

/// The connection is dropped if a request gets no response for this many ticks.
const RESPONSE_TICKS_MAX: u64 = 10 * TICKS_PER_SECOND;

/// The number of ticks between two requests for the best prices.
const TOUCH_TICKS: u64 = TICKS_PER_SECOND;

/// After this many consecutive rejections, a bot pauses for a second.
const REJECTIONS_MAX: u32 = 20;
const PAUSE_TICKS: u64 = TICKS_PER_SECOND;

/// The longest pause after hitting a rate limit.
const PAUSE_TICKS_MAX: u64 = 60 * TICKS_PER_SECOND;

/// The cost of one request in the allowance, which grows by `rate × TICK_MS` each tick.
const REQUEST_COST: u64 = 1_000;

/// The request statistics of one bot.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tally {
    /// Connections that got as far as trading.
    pub connections: u64,
    pub requests: u64,
    pub accepted: u64,
    pub rejected: u64,
}

/// Error codes which mean that the order is not open: cancel rejected, order unknown.
const CODES_NOT_OPEN: [i64; 2] = [-2011, -2013];

/// The error code of an order that fails a filter.
const CODE_FILTER: i64 = -1013;

/// Changed filters are read again this often, because no order fails when they are changed back.
const FILTER_TICKS: u64 = 5 * TICKS_PER_SECOND;

/// The subject of a pending request.
#[derive(Debug, Clone, Copy)]
enum SentRequest {
    Order { intent: Intent, new_number: Option<u64> },
    Touches,
    Filters,
}

/// The state of one connection.
#[derive(Default)]
struct Session {
    /// By request id, with the tick in which it was sent.
    pending: BTreeMap<u64, (SentRequest, u64)>,
    tick: u64,
    allowance: u64,
    paused_until: u64,
    /// The tick from which the best prices are requested again.
    touches_due: u64,
    rejections_in_a_row: u32,
    /// The tick at which the filters are read next. `None` until an order fails one, which means that an operator
    /// may have changed it.
    filters_due: Option<u64>,
}

pub(super) struct Bot<T> {
    pub(super) name: &'static str,
    /// The prefix of its client order ids.
    prefix: String,
    trader: T,
    credentials: Credentials,
    pub(super) state: BotState,
    session: Session,
    /// Requests per second.
    rate: u64,
    pub(super) pace: Pace,
    /// Whether it requests the best prices once a second.
    pub(super) polls_touches: bool,
    /// Notified when its opening orders are placed.
    pub(super) opened: Option<SyncSender<()>>,
    pub(super) tally: Tally,
}

impl<T: Trader> Bot<T> {
    pub(super) fn new(
        name: &'static str,
        trader: T,
        credentials: Credentials,
        symbols: &[BotSymbol],
        rate: u32,
    ) -> Bot<T> {
        Bot {
            name,
            prefix: format!("{name}-"),
            trader,
            credentials,
            state: BotState::new(symbols.to_vec()),
            session: Session::default(),
            rate: u64::from(rate),
            pace: Pace::default(),
            polls_touches: false,
            opened: None,
            tally: Tally::default(),
        }
    }

    /// Connects and trades until the connection is lost. May be dropped at any time.
    pub(super) async fn trade(
        &mut self,
        endpoint: &Endpoint,
    ) -> Result<Infallible, ConnectionError> {
        let mut connection = Connection::open(endpoint, API_PATH).await?;
        self.set_up(&mut connection).await?;
        self.tally.connections += 1;
        self.session = Session::default();
        self.open(&mut connection).await?;
        let mut ticks = tokio::time::interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                biased;
                message = connection.next_message() => self.handle_message(&message?)?,
                _ = ticks.tick() => self.tick(&mut connection).await?,
            }
        }
    }

    /// Logs on, and brings its orders and balances in line with the venue's.
    async fn set_up(&mut self, connection: &mut Connection) -> Result<(), ConnectionError> {
        connection.logon(&self.credentials).await?;
        connection.call("userDataStream.subscribe", "{}").await?;
        for instrument in 0..self.state.symbols.len() {
            self.reconcile(connection, instrument).await?;
        }
        self.state.touches.fill(None);
        let parameters = format!("{{\"timestamp\":{}}}", unix_ms());
        let account = connection.call("account.status", &parameters).await?;
        message::apply_account(&mut self.state, &account);
        Ok(())
    }

    /// Keeps the open orders whose state it knows, and cancels the others. Canceling all of them after a
    /// failover would show the users' bots an empty book.
    async fn reconcile(
        &mut self,
        connection: &mut Connection,
        instrument: usize,
    ) -> Result<(), ConnectionError> {
        let symbol = self.state.symbols[instrument].symbol.clone();
        let parameters = json!({ "symbol": symbol, "timestamp": unix_ms() });
        if self.tally.connections == 0 {
            return cancel(connection, "openOrders.cancelAll", &parameters).await;
        }
        let response = connection.call("openOrders.status", &parameters.to_string()).await?;
        let response: Value = serde_json::from_str(&response).unwrap_or_default();
        let mut kept = Vec::new();
        for order in response["result"].as_array().into_iter().flatten() {
            let text = |field: &str| order[field].as_str().unwrap_or_default();
            let number = message::order_number(&self.prefix, text("clientOrderId"));
            match number.and_then(|it| self.state.orders.get_mut(&it)) {
                Some(own) if own.phase == Phase::Open => {
                    own.filled = Quantity::parse(text("executedQty")).unwrap_or(own.filled);
                    kept.extend(number);
                }
                _ => {
                    let id = &order["orderId"];
                    let parameters =
                        json!({ "symbol": symbol, "orderId": id, "timestamp": unix_ms() });
                    cancel(connection, "order.cancel", &parameters).await?;
                }
            }
        }
        self.state.orders.retain(|it, own| own.order.instrument != instrument || kept.contains(it));
        Ok(())
    }

    /// Places the strategy's opening orders, and waits for their responses.
    async fn open(&mut self, connection: &mut Connection) -> Result<(), ConnectionError> {
        self.trader.tick();
        for _ in 0..OPENING_ORDERS_MAX {
            let Some(new) = self.trader.opening_order(&self.state) else { break };
            self.send_intent(Intent::Place(new), connection).await?;
        }
        connection.flush().await?;
        while !self.session.pending.is_empty() {
            let next =
                tokio::time::timeout(TICK * RESPONSE_TICKS_MAX as u32, connection.next_message());
            let message = next.await.map_err(|_| ConnectionError::Timeout)??;
            self.handle_message(&message)?;
        }
        // Nobody may be waiting.
        let _ = self.opened.as_ref().map(|opened| opened.try_send(()));
        Ok(())
    }

    async fn tick(&mut self, connection: &mut Connection) -> Result<(), ConnectionError> {
        self.session.tick += 1;
        self.session.check_timeout()?;
        self.trader.tick();
        let tick = self.session.tick;
        let BotState { symbols, is_due, .. } = &mut self.state;
        for (symbol, is_due) in symbols.iter().zip(is_due) {
            *is_due = self.trader.is_behind() || self.pace.is_due(tick, &symbol.symbol, false);
        }
        // The allowance is capped, so that a stall is not followed by a burst.
        let per_tick = self.rate * TICK_MS;
        self.session.allowance =
            (self.session.allowance + per_tick).min(per_tick.max(REQUEST_COST) * 2);
        if self.trader.is_behind() {
            self.session.allowance = PENDING_MAX as u64 * REQUEST_COST;
        }
        if self.session.tick < self.session.paused_until {
            return Ok(());
        }
        if self.session.filters_due.is_some_and(|due| due <= self.session.tick) {
            self.session.filters_due = Some(self.session.tick + FILTER_TICKS);
            self.request("exchangeInfo", SentRequest::Filters, connection).await?;
        }
        let is_active = self.state.is_due.contains(&true);
        if self.polls_touches && is_active && tick >= self.session.touches_due {
            self.session.touches_due = tick + TOUCH_TICKS;
            self.request("ticker.book", SentRequest::Touches, connection).await?;
        }
        while self.session.may_send() {
            self.session.allowance -= REQUEST_COST;
            let Some(intent) = self.trader.decide(&self.state) else { continue };
            self.send_intent(intent, connection).await?;
        }
        connection.flush().await
    }

    async fn send_intent(
        &mut self,
        intent: Intent,
        connection: &mut Connection,
    ) -> Result<(), ConnectionError> {
        let new_number = self.state.sent(&intent);
        let request = message::request(&self.state, &self.prefix, &intent, new_number, unix_ms());
        let Some((method, parameters)) = request else { return Ok(()) };
        let id = connection.request(method, &parameters).await?;
        self.tally.requests += 1;
        let pending = SentRequest::Order { intent, new_number };
        self.session.pending.insert(id, (pending, self.session.tick));
        Ok(())
    }

    /// Sends a query about all its symbols.
    async fn request(
        &mut self,
        method: &'static str,
        subject: SentRequest,
        connection: &mut Connection,
    ) -> Result<(), ConnectionError> {
        let symbols: Vec<_> =
            self.state.symbols.iter().map(|symbol| symbol_json(&symbol.symbol)).collect();
        let parameters = format!("{{\"symbols\":[{}]}}", symbols.join(","));
        let id = connection.request(method, &parameters).await?;
        self.session.pending.insert(id, (subject, self.session.tick));
        Ok(())
    }

    fn handle_message(&mut self, message: &str) -> Result<(), ConnectionError> {
        let Ok(incoming) = serde_json::from_str::<Incoming<'_>>(message) else { return Ok(()) };
        if let Some(event) = incoming.event {
            message::apply_event(&mut self.state, &self.prefix, event);
            return Ok(());
        }
        let pending = incoming.id.and_then(|id| self.session.pending.remove(&id));
        let status = incoming.status.unwrap_or_default();
        if status >= 500 {
            return Err(ConnectionError::UnknownOutcome { status });
        }
        if status != 200 {
            self.tally.rejected += 1;
            self.session.rejected(status, incoming.error.as_ref());
        }
        match pending {
            Some((SentRequest::Order { intent, new_number }, _)) => {
                if status == 200 {
                    self.tally.accepted += 1;
                    self.session.rejections_in_a_row = 0;
                    self.accepted(&intent, new_number, &incoming);
                } else {
                    self.rejected(&intent, new_number, incoming.error.as_ref());
                }
            }
            Some((SentRequest::Touches, _)) if let Some(result) = incoming.result => {
                message::apply_touches(&mut self.state, result);
            }
            Some((SentRequest::Filters, _)) if let Some(result) = incoming.result => {
                message::apply_filters(&mut self.state, result);
            }
            _ => {}
        }
        Ok(())
    }

    fn accepted(&mut self, intent: &Intent, new_number: Option<u64>, incoming: &Incoming<'_>) {
        let update = match intent {
            Intent::Place(_) => incoming.result.and_then(message::placed),
            Intent::Replace { .. } => incoming.result.and_then(message::replaced),
            _ => None,
        };
        match *intent {
            Intent::Cancel { number } | Intent::Replace { number, .. } => {
                self.state.remove_order(number);
            }
            Intent::Amend { number, quantity } => self.state.mark_open(number, Some(quantity)),
            Intent::Place(_) => {}
        }
        let (Some(number), Intent::Place(new) | Intent::Replace { new, .. }) = (new_number, intent)
        else {
            return;
        };
        match update {
            Some((status, filled)) => self.state.update_order(number, status, filled),
            // For an order that may rest, its events will report the state.
            None if new.can_rest() => {}
            None => self.state.remove_order(number),
        }
    }

    fn rejected(&mut self, intent: &Intent, new_number: Option<u64>, error: Option<&ErrorBody>) {
        if let Some(number) = new_number {
            self.state.remove_order(number);
        }
        let (Intent::Cancel { number }
        | Intent::Replace { number, .. }
        | Intent::Amend { number, .. }) = *intent
        else {
            return;
        };
        match error.is_some_and(means_not_open) {
            true => self.state.remove_order(number),
            false => self.state.mark_open(number, None),
        }
    }
}

/// It is no error if there is nothing to cancel.
async fn cancel(
    connection: &mut Connection,
    method: &'static str,
    parameters: &Value,
) -> Result<(), ConnectionError> {
    match connection.call(method, &parameters.to_string()).await {
        Err(ConnectionError::Rejected(rejection))
            if rejection.code == Some(sdk::Rejection::UNKNOWN_ORDER) =>
        {
            Ok(())
        }
        result => result.map(drop),
    }
}

/// Whether a rejection means that the order to change is not open, or that it was canceled although its
/// replacement was rejected.
fn means_not_open(error: &ErrorBody) -> bool {
    let Some(data) = &error.data else { return CODES_NOT_OPEN.contains(&error.code) };
    let cancel_code = data.cancel_response.as_ref().and_then(|response| response.code);
    data.cancel_result.as_deref() == Some("SUCCESS")
        || cancel_code.is_some_and(|code| CODES_NOT_OPEN.contains(&code))
}

impl Session {
    fn may_send(&self) -> bool {
        self.allowance >= REQUEST_COST && self.pending.len() < PENDING_MAX
    }

    fn check_timeout(&self) -> Result<(), ConnectionError> {
        let oldest = self.pending.first_key_value();
        let is_late = |(_, pending): &(SentRequest, u64)| pending + RESPONSE_TICKS_MAX < self.tick;
        match oldest.is_some_and(|(_, pending)| is_late(pending)) {
            true => Err(ConnectionError::Timeout),
            false => Ok(()),
        }
    }

    /// Pauses until a rate limit has expired, or after too many other rejections.
    fn rejected(&mut self, status: u16, error: Option<&ErrorBody>) {
        if error.is_some_and(|error| error.code == CODE_FILTER) {
            self.filters_due = Some(self.tick);
        }
        self.rejections_in_a_row += 1;
        let mut pause = 0;
        if self.rejections_in_a_row >= REJECTIONS_MAX {
            self.rejections_in_a_row = 0;
            pause = PAUSE_TICKS;
        }
        if status == 429 || status == 418 {
            let data = error.and_then(|error| error.data.as_ref());
            let wait_ms = data.and_then(|data| data.retry_after?.checked_sub(data.server_time?));
            let ticks = wait_ms.map_or(PAUSE_TICKS, |wait_ms| wait_ms / TICK_MS + 1);
            pause = ticks.min(PAUSE_TICKS_MAX);
        }
        self.paused_until = self.paused_until.max(self.tick + pause);
    }
}
