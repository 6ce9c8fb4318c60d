//! The read model of all sessions: their sequence numbers, and their newest messages.
//!
//! **Invariants:** the numbers depend only on the events, so they are equal on every node. Which events cause a
//! message is therefore part of the rules version.

mod message_queue;
mod saved;

use std::borrow::Cow;

use accounts::{Accounts, Order};
use fix::{Message, msg_type, tag};
use marketdata::Market;
use protocol::command::{
    CancelAllOrders, CancelNamedOrder, CancelOrder, MassCancel, ModifyOrder,
    ModifyOrderWithDetails, OrderRequest,
};
use protocol::event::CommandBegan;
use protocol::fix_session::{
    CompId, FixSessionAction, FixSessionUpdate, TimedFixLogon, UpdateFixSession, is_fix_connection,
};
use protocol::{
    AccountId, Event, InstrumentId, OrderId, Record, RejectReason, SECOND_NS, Sequence, Stamp,
};
use rustc_hash::FxHashMap;

use self::message_queue::MessageQueue;
use crate::connection_id::ConnectionId;
use crate::executed::{Executed, ExecutedIds};
use crate::margin_news::margin_news;
use crate::message::{Outgoing, StoredMessage};
use crate::orders::Orders;
use crate::reports::{ReportedOrders, Reporter};
use crate::responses::lost_mass_cancel_report;
use crate::session::{SENDING_TIME_TOLERANCE_S, too_low};

/// The limit on an account's sessions for order entry, and on those for drop copy. One more replaces the session that
/// was unused for the longest time.
pub const SESSIONS_PER_ACCOUNT_MAX: usize = 16;

/// The close reports on all of an account's orders faster than a client reads. So a session keeps up to this many
/// times its usual number of messages, for this long.
const BURST_FACTOR: usize = 16;
const BURST_KEPT_NS: u64 = 600 * SECOND_NS;

/// Ends the name of a drop copy session. So a key that may only read cannot take over a session that trades.
pub(crate) const DROP_COPY_SUFFIX: &str = " (drop copy)";

/// Whether the sessions with these names count toward the same limit.
pub(crate) fn is_same_kind(name: &CompId, other: &CompId) -> bool {
    name.as_str().ends_with(DROP_COPY_SUFFIX) == other.as_str().ends_with(DROP_COPY_SUFFIX)
}

/// The connection that is logged on to a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Owner {
    pub connection: ConnectionId,
    /// The number of the response to its Logon.
    pub first_outbound: u32,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredSession {
    pub comp_id: CompId,
    pub owner: Option<Owner>,
    pub next_inbound: u32,
    pub next_outbound: u32,
    /// The command of the last Logon or disconnect.
    last_used: Sequence,
    /// When its numbers last started at 1.
    started: Stamp,
    /// The newest messages. The last has the number before `next_outbound`.
    messages: MessageQueue,
    /// The requests in flight limit their count.
    unreported: Vec<Unreported>,
}

/// A result that only the gateway can report, because it has the request. The next Logon sends this message if the
/// gateway never did.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Unreported {
    /// The request's MsgSeqNum.
    request: u32,
    msg_type: String,
    body: Vec<u8>,
    stamp: Stamp,
}

impl Unreported {
    fn new(request: u32, message: StoredMessage<'_>) -> Unreported {
        let body = message.text().into_owned();
        Unreported { request, msg_type: message.msg_type.to_owned(), body, stamp: message.stamp }
    }

    fn message(&self) -> StoredMessage<'_> {
        StoredMessage::new(&self.msg_type, &self.body, self.stamp)
    }
}

impl StoredSession {
    fn new(comp_id: CompId, started: Stamp) -> StoredSession {
        StoredSession {
            comp_id,
            owner: None,
            next_inbound: 1,
            next_outbound: 1,
            last_used: Sequence(0),
            started,
            messages: MessageQueue::default(),
            unreported: Vec::new(),
        }
    }

    /// Whether the daily reset time, in seconds after midnight, has come since its numbers started at 1. The client's
    /// clock may be ahead.
    pub fn is_of_earlier_day(&self, reset_time_s: u32, now: Stamp) -> bool {
        const DAY_S: u64 = 86_400;
        let day = |second: u64| (second + DAY_S - u64::from(reset_time_s)) / DAY_S;
        day(self.started.0 / SECOND_NS) < day(now.0 / SECOND_NS + SENDING_TIME_TOLERANCE_S)
    }

    /// The number of the oldest message that is kept.
    pub fn first_kept(&self) -> u32 {
        self.next_outbound - self.messages.len() as u32
    }

    #[inline]
    pub fn message(&self, number: u32) -> Option<StoredMessage<'_>> {
        self.messages.get(number.checked_sub(self.first_kept())? as usize)
    }

    fn push(&mut self, message: StoredMessage<'_>, kept_max: usize) {
        if self.messages.len() >= kept_max {
            self.messages.pop_front();
            // After a burst, the session returns to its limit.
            let is_old = |oldest: StoredMessage<'_>| {
                oldest.stamp.0.saturating_add(BURST_KEPT_NS) < message.stamp.0
            };
            while self.messages.len() >= kept_max && self.messages.get(0).is_some_and(is_old) {
                self.messages.pop_front();
            }
        }
        self.messages.push_back(message);
        self.next_outbound = self.next_outbound.saturating_add(1);
    }

    /// Responds to a Logon with this number.
    fn log_on(&mut self, number: u32, response: StoredMessage<'_>, kept_max: usize) {
        let (expected, stamp) = (self.next_inbound, response.stamp);
        if number < expected {
            return self.push(Outgoing::logout(&too_low(expected, number)).stored(stamp), kept_max);
        }
        self.push(response, kept_max);
        match number == expected {
            true => self.next_inbound += 1,
            false => self.push(Outgoing::resend_request(expected).stored(stamp), kept_max),
        }
        for unreported in std::mem::take(&mut self.unreported) {
            self.push(unreported.message(), kept_max);
        }
    }
}

/// What the current command has shown so far.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct CommandState {
    rejected: Option<RejectReason>,
    closed_orders: u32,
}

/// The sessions of all accounts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Store {
    /// The number of messages that each session keeps.
    kept_max: usize,
    sessions: FxHashMap<AccountId, Vec<StoredSession>>,
    /// The account of each connection that owns a session.
    owners: FxHashMap<ConnectionId, AccountId>,
    executed: FxHashMap<AccountId, ExecutedIds>,
    /// The store began at a snapshot of the engine, so it may lack sessions that other nodes have.
    pub is_incomplete: bool,
    /// The time of the last forced promotion or loss in a power failure; 0 if there was none.
    forced_at: Stamp,
    command: CommandState,
    reported: ReportedOrders,
    changed: [AccountId; 2],
    /// Reused for each report, and empty between them.
    packed: Vec<u8>,
}

impl Store {
    pub fn new(kept_max: usize) -> Store {
        Store {
            kept_max: kept_max.max(1),
            sessions: FxHashMap::default(),
            owners: FxHashMap::default(),
            executed: FxHashMap::default(),
            is_incomplete: false,
            forced_at: Stamp(0),
            command: CommandState::default(),
            reported: ReportedOrders::default(),
            changed: [AccountId::NONE; 2],
            packed: Vec::new(),
        }
    }

    /// The number of messages that each session keeps.
    pub const fn kept_max(&self) -> usize {
        self.kept_max
    }

    #[inline]
    pub fn of_account(&self, account: AccountId) -> &[StoredSession] {
        self.sessions.get(&account).map_or(&[], Vec::as_slice)
    }

    pub fn session(&self, account: AccountId, comp_id: &CompId) -> Option<&StoredSession> {
        self.of_account(account).iter().find(|it| it.comp_id == *comp_id)
    }

    /// Whether a Logon with this number continues a session of which a former primary may have sent more messages.
    pub fn may_repeat_numbers(&self, account: AccountId, comp_id: &CompId, number: u32) -> bool {
        match self.session(account, comp_id) {
            Some(session) => session.started < self.forced_at,
            None => number > 1 && self.forced_at > Stamp(0),
        }
    }

    /// Returns the session that this connection is logged on to.
    #[inline]
    pub fn owned_by(&self, account: AccountId, connection: ConnectionId) -> Option<&StoredSession> {
        self.of_account(account).iter().find(|it| is_owner(connection, it))
    }

    pub fn orders<'a>(
        &'a self,
        account: AccountId,
        accounts: &'a Accounts,
        market: &'a Market,
    ) -> Orders<'a> {
        Orders { account, accounts, market, executed: self.executed.get(&account) }
    }

    /// Returns the accounts whose sessions the last event has changed.
    #[inline]
    pub fn changed(&self) -> impl Iterator<Item = AccountId> {
        self.changed.into_iter().filter(|it| *it != AccountId::NONE)
    }

    /// Whether this event can change the store.
    #[inline]
    pub fn needs(&self, event: &Event) -> bool {
        !self.sessions.is_empty()
            || matches!(event, Event::FixSessionUpdated(_) | Event::Promoted(_))
    }

    /// Applies one event, which the other read models have already applied.
    #[inline]
    pub fn apply(
        &mut self,
        event: &Event,
        command: &CommandBegan,
        accounts: &Accounts,
        market: &Market,
        rules_version: u32,
    ) {
        if self.needs(event) {
            self.changed = [AccountId::NONE; 2];
            self.remember_ids(event, command);
            self.apply_to_sessions(event, command, Reporter { accounts, market, command });
            if let Some((account, news)) = margin_news(event, market, rules_version) {
                // It comes among the reports of a close, which a lower limit would drop.
                let kept_max = self.kept_max.saturating_mul(BURST_FACTOR);
                for session in self.sessions.get_mut(&account).into_iter().flatten() {
                    session.push(news.stored(command.stamp), kept_max);
                }
                self.changed[0] = account;
            }
        }
    }

    /// Remembers the ClOrdID of a request, and one that an order loses.
    fn remember_ids(&mut self, event: &Event, command: &CommandBegan) {
        let accepted =
            |it: &OrderRequest, order| (it.account, it.instrument, order, it.client_order_id, None);
        let (account, instrument, order, id, before) = match event {
            _ if let Some(opened) = event.opened_order() => accepted(opened.request, opened.order),
            Event::OrderClosed(it) => {
                (it.account, it.instrument, it.order, it.cancel_client_order_id, None)
            }
            Event::OrderAmended(it) => (
                it.account,
                it.instrument,
                it.order,
                it.client_order_id,
                Some(it.client_order_id_before),
            ),
            Event::OrderRenamed(it) => (
                it.account,
                it.instrument,
                it.order,
                it.client_order_id,
                Some(it.client_order_id_before),
            ),
            _ => return,
        };
        let is_request = is_fix_connection(command.session) && !id.is_empty();
        if (is_request || before.is_some()) && self.sessions.contains_key(&account) {
            let ids = self.executed.entry(account).or_default();
            if let Some(before) =
                before.filter(|it| ids.get(it.as_bytes()).is_none_or(|it| it.order != order))
            {
                ids.insert(before.as_bytes(), Executed { instrument, order, number: 0 });
            }
            if is_request {
                ids.insert(id.as_bytes(), Executed { instrument, order, number: command.request });
            }
        }
    }

    /// Only its report brings the ClOrdID of a mass cancel into the log.
    fn remember_mass_cancel(&mut self, update: &FixSessionUpdate) {
        let report = Message::parse(update.body.as_bytes());
        if let Some(id) = report
            .get(tag::CL_ORD_ID)
            .filter(|_| report.get(tag::MASS_CANCEL_RESPONSE) != Some(b"0"))
        {
            let executed = Executed {
                instrument: InstrumentId::NONE,
                order: OrderId::NONE,
                number: update.responds_to,
            };
            self.executed.entry(update.account).or_default().insert(id, executed);
        }
    }

    /// The order that an OrderStatusRequest asks for.
    fn requested_order(&self, update: &FixSessionUpdate, reporter: Reporter<'_>) -> Option<Order> {
        let request = Message::parse(update.body.as_bytes());
        let [symbol, name] =
            [tag::SYMBOL, tag::CL_ORD_ID].map(|it| request.required(it).unwrap_or_default());
        let id = request.number(tag::ORDER_ID).ok().flatten().filter(|it| *it > 0);
        self.orders(update.account, reporter.accounts, reporter.market)
            .find(symbol, id, name)
            .map(Cow::into_owned)
    }

    fn apply_to_sessions(&mut self, event: &Event, command: &CommandBegan, reporter: Reporter<'_>) {
        for (index, order) in self.reported.of(event).enumerate() {
            let Some(sessions) = self.sessions.get_mut(&order.account) else { continue };
            let is_response = is_fix_connection(command.session);
            self.command.closed_orders +=
                u32::from(is_response && matches!(event, Event::OrderClosed(_)));
            if !reporter.pack(event, &order, &mut self.packed) {
                continue;
            }
            let report =
                StoredMessage { is_packed: true, ..execution_report(&self.packed, command.stamp) };
            let factor = if command.may_change_phases() { BURST_FACTOR } else { 1 };
            for session in sessions {
                session.push(report, self.kept_max.saturating_mul(factor));
            }
            self.packed.clear();
            self.changed[index] = order.account;
        }
        match event {
            Event::FixSessionUpdated(it) => self.update(&it.update, command, reporter),
            Event::CommandRefused(it) => self.command.rejected = Some(it.reason),
            Event::CommandAnswered(_) => {
                let state = std::mem::take(&mut self.command);
                if is_fix_connection(command.session) {
                    self.end_command(command, &state);
                }
            }
            Event::Promoted(promoted) if promoted.may_lack_orders() => {
                self.forced_at = command.stamp
            }
            Event::GatewayAdmitted(it) => self.disconnect_gateway((it.node, it.slot)),
            _ => {}
        }
    }

    fn owned_mut(&mut self, command: &CommandBegan) -> Option<&mut StoredSession> {
        let connection = ConnectionId::new(command.origin, command.session);
        let sessions = self.sessions.get_mut(self.owners.get(&connection)?)?;
        sessions.iter_mut().find(|it| is_owner(connection, it))
    }

    /// Counts the message that caused a connection's command as received.
    fn end_command(&mut self, command: &CommandBegan, state: &CommandState) {
        use RejectReason::{Fenced, NotLoggedOn, NumberGap, StaleIncarnation};
        // These commands were not executed. An update that was has counted its number already.
        if matches!(state.rejected, Some(NumberGap | StaleIncarnation | NotLoggedOn | Fenced))
            || matches!(command.kind, UpdateFixSession::KIND | TimedFixLogon::KIND)
        {
            return;
        }
        let Some(session) = self.owned_mut(command) else { return };
        let number = command.request;
        session.next_inbound = session.next_inbound.max(number.saturating_add(1));
        let request_type = match command.kind {
            CancelOrder::KIND | CancelNamedOrder::KIND => msg_type::ORDER_CANCEL_REQUEST,
            ModifyOrder::KIND | ModifyOrderWithDetails::KIND => {
                msg_type::ORDER_CANCEL_REPLACE_REQUEST
            }
            CancelAllOrders::KIND | MassCancel::KIND => msg_type::ORDER_MASS_CANCEL_REQUEST,
            _ => msg_type::NEW_ORDER_SINGLE,
        };
        let is_mass_cancel = request_type == msg_type::ORDER_MASS_CANCEL_REQUEST;
        let response = match state.rejected {
            None | Some(RejectReason::UnknownOrder) if is_mass_cancel => {
                lost_mass_cancel_report(command, state.closed_orders)
            }
            Some(reason) => {
                let text = format!("The request was rejected: {reason}.");
                Outgoing::failed(number, request_type, &text)
            }
            None => return,
        };
        session.unreported.push(Unreported::new(number, response.stored(command.stamp)));
    }

    fn update(
        &mut self,
        update: &FixSessionUpdate,
        command: &CommandBegan,
        reporter: Reporter<'_>,
    ) {
        let (kept_max, stamp, body) = (self.kept_max, command.stamp, update.body.as_bytes());
        let message = || StoredMessage::new(update.msg_type.as_str(), body, stamp);
        self.changed[0] = update.account;
        if matches!(update.action, FixSessionAction::Logon | FixSessionAction::LogonWithReset) {
            if let Some(session) = self.take_over(update, command) {
                session.log_on(command.request, message(), kept_max);
            }
            return;
        }
        if update.msg_type.as_str() == msg_type::ORDER_MASS_CANCEL_REPORT {
            self.remember_mass_cancel(update);
        }
        let is_status = update.action == FixSessionAction::OrderStatus;
        let order = is_status.then(|| self.requested_order(update, reporter)).flatten();
        let Some(session) = self.owned_mut(command) else { return };
        session.next_inbound = session.next_inbound.max(command.request.saturating_add(1));
        session.unreported.retain(|unreported| unreported.request != update.responds_to);
        let mut report = |body: &[u8]| session.push(execution_report(body, stamp), kept_max);
        match update.action {
            FixSessionAction::OrderStatus => {
                reporter.order_status(
                    update.account,
                    order.as_ref(),
                    &Message::parse(body),
                    &mut report,
                );
            }
            FixSessionAction::MassStatus => {
                reporter.mass_status(update.account, &Message::parse(body), &mut report);
            }
            FixSessionAction::Disconnect => {
                (session.owner, session.last_used) = (None, command.sequence);
                self.owners.remove(&ConnectionId::new(command.origin, command.session));
            }
            _ => session.push(message(), kept_max),
        }
    }

    /// Makes the connection of a Logon the owner of its session. Returns `None` if the numbers are unknown here.
    fn take_over(
        &mut self,
        update: &FixSessionUpdate,
        command: &CommandBegan,
    ) -> Option<&mut StoredSession> {
        let resets = update.action == FixSessionAction::LogonWithReset;
        let is_known = self.session(update.account, &update.comp_id).is_some();
        if self.is_incomplete && !is_known && !resets {
            return None;
        }
        let sessions = self.sessions.entry(update.account).or_default();
        let same_kind =
            sessions.iter().enumerate().filter(|it| is_same_kind(&it.1.comp_id, &update.comp_id));
        let replaced = match sessions.iter().position(|it| it.comp_id == update.comp_id) {
            None if same_kind.clone().count() >= SESSIONS_PER_ACCOUNT_MAX => {
                same_kind.min_by_key(|(_, it)| (it.owner.is_some(), it.last_used)).map(|it| it.0)
            }
            found => found,
        };
        let replaced = replaced.map(|at| sessions.remove(at));
        if let Some(owner) = replaced.as_ref().and_then(|it| it.owner) {
            self.owners.remove(&owner.connection);
        }
        let continued = replaced.filter(|_| is_known && !resets);
        let mut session =
            continued.unwrap_or_else(|| StoredSession::new(update.comp_id, command.stamp));
        let connection = ConnectionId::new(command.origin, command.session);
        session.owner = Some(Owner { connection, first_outbound: session.next_outbound });
        session.last_used = command.sequence;
        self.owners.insert(connection, update.account);
        sessions.push(session);
        sessions.last_mut()
    }

    /// A gateway has started, so the connections of its predecessor are gone.
    fn disconnect_gateway(&mut self, gateway: (u8, u8)) {
        self.owners.retain(|it, _| (it.node, it.slot) != gateway);
        for session in self.sessions.values_mut().flatten() {
            session.owner.take_if(|it| (it.connection.node, it.connection.slot) == gateway);
        }
    }
}

#[inline]
fn is_owner(connection: ConnectionId, session: &StoredSession) -> bool {
    session.owner.is_some_and(|it| it.connection == connection)
}

const fn execution_report(body: &[u8], stamp: Stamp) -> StoredMessage<'_> {
    StoredMessage::new(msg_type::EXECUTION_REPORT, body, stamp)
}
