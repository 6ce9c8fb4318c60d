//! A standard session on the order entry or the drop copy port. Everything that it sends goes through the log.
//!
//! It runs on its order thread, and moves to the view thread for a request that needs the views.

use std::sync::Arc;
use std::time::Duration;

use fix::frame::FrameError;
use fix::{Message, Version, msg_type, tag};
use fix_sessions::{Connection, ConnectionId, Logon, RequestKind, Update};
use gateway_core::gateway::OrderGuard;
use gateway_core::state::disconnect::DisconnectProtection;
use gateway_core::state::{CommandSender, ExecutedCommand, Failure, OrderState, PendingRequest};
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::outbox::{Close, PendingResponse};
use gateway_core::wire::threads::Thread;
use protocol::command::key_permission;
use protocol::fix_session::{FixSessionAction, TimedFixLogon, UpdateFixSession};
use protocol::{AccountId, Envelope, Event, RejectReason, Sequence, Stamp};
use tokio::time::Instant;

use super::connections::{Connections, StandardFix};
use super::log_budget::{FULL_DISK_COST, LogBudget};
use super::orders::Context;
use super::pending_order::Requester;
use super::rejected_logon::reject_logon;
use super::shared::{Admitted, Shared, State, clocks};
use super::{numbers, orders, usual_orders};
use crate::session::{Deferred, Received, Session};
use crate::{Role, session_log};

const EARLIER_LOGON: &str = "SendingTime (52) is earlier than that of this session's last Logon. Check your clock, \
                             and log on again.";
/// With this many commands in flight, a connection reads no further message.
const IN_FLIGHT_MAX: usize = 1_024;
/// How often a waiting message checks the requests of other connections.
const RETRY_INTERVAL: Duration = Duration::from_millis(2);
/// A connection returns to its order thread after this many usual requests in a row. A move costs about as much as
/// a few orders, so a client that often needs the views stays with them.
const USUAL_REQUESTS_TO_RETURN: u32 = 32;

pub(super) struct TradingSession {
    api: StandardFix,
    requester: Arc<Requester>,
    /// The Logon, which has been handled, is still to be passed in.
    awaits_own_logon: bool,
    /// The SendingTime of the Logon.
    logon_sent: Stamp,
    protection: DisconnectProtection,
    /// A time in the past, for a timeout that is due at once.
    opened: Instant,
    /// The usual requests after which it leaves the view thread; 0 on its order thread.
    requests_until_return: u32,
    /// No message is read until then, or until a request ends: the next one waits for an earlier request.
    waits_until: Option<Instant>,
    /// No message is read until then.
    paused_until: Option<Instant>,
    budget: LogBudget,
}

/// The reason why a request was put back.
enum Obstacle {
    EarlierRequest,
    NeedsViews,
}

impl TradingSession {
    /// Sends the Logon to the log. Errors: the text of the rejection.
    pub(super) fn log_on(
        api: &StandardFix,
        core: &mut OrderGuard<'_>,
        admitted: Admitted,
        logon: &Logon<'_>,
    ) -> Result<TradingSession, String> {
        let is_primary = core.state.shared.check_is_primary();
        is_primary.map_err(|error| format!("{} {}", error.code, error.message))?;
        let Admitted { caller, comp_ids, messages_max, .. } = admitted;
        let is_drop_copy = admitted.client.role == Role::DropCopy;
        let (mut connections, name) = (api.connections.lock(), logon.session_name(is_drop_copy));
        let may_trade = admitted.may(core, key_permission::TRADE);
        let budget = connections.budgets.entry((caller.account, may_trade)).or_default().clone();
        if !may_trade && budget.charge(0, Instant::now()).is_some() {
            return Err("-1015 The read-only sessions of this account have caused too many \
                 messages. Try again later."
                .into());
        }
        let starts_anew = numbers::check(core, &connections, (caller.account, name), logon)?;
        let id = api.next_id(core);
        let (connection, update) = Connection::log_on(
            (id, caller.account, name),
            comp_ids,
            (logon, starts_anew),
            &connections.store,
            messages_max,
        )?;
        drop(connections);
        // The Logon, and the end of the connection.
        budget.charge(if may_trade { 0 } else { 2 }, Instant::now());
        let shared = Shared::new(admitted, connection);
        let requester = Arc::new(Requester { shared, connections: Arc::clone(&api.connections) });
        if !send_update(core, &requester, id, logon.sent, update) {
            return Err("-1008 This node has no leader, or is overloaded. Connect again, or to another node.".into());
        }
        api.connections.lock().trading.add(&requester.shared);
        api.early_messages[core.index].lock().connections.add(&requester.shared);
        let mut protection = DisconnectProtection::default();
        protection.logged_on(caller.account, Some(logon.cancels_on_disconnect && !is_drop_copy));
        Ok(TradingSession {
            api: api.clone(),
            requester,
            awaits_own_logon: true,
            logon_sent: logon.sent,
            protection,
            opened: Instant::now(),
            requests_until_return: 0,
            waits_until: None,
            paused_until: None,
            budget,
        })
    }

    #[inline]
    fn shared(&self) -> &Arc<Shared> {
        &self.requester.shared
    }

    /// Runs a session message or a usual request. Any other request is put back.
    #[inline]
    fn run_without_views(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received: Received,
    ) -> Result<Option<Fault>, Obstacle> {
        let shared = &self.requester.shared;
        let mut state = shared.lock();
        let Some(mut request) = state.connection.handle_message(message, clocks(core, received))
        else {
            drop(state);
            self.flush(core, true);
            return Ok(message.error.as_ref().map(|_| Fault::Invalid));
        };
        adapt(&mut request, message, &core.state, state.connection.account);
        let ids = state.recent.ids_of(message);
        let obstacle = if state.recent.is_in_flight(ids) {
            state.has_waiting_message = true;
            Obstacle::EarlierRequest
        } else if shared.admitted.client.role == Role::OrderEntry
            && !may_be_repeated(message)
            && let [Some(id), ..] = ids
            && usual_orders::try_send(
                core,
                &self.requester,
                &mut state,
                message,
                &request,
                id,
                received,
            )
            .is_some()
        {
            self.requests_until_return = self.requests_until_return.saturating_sub(1);
            return Ok(None);
        } else {
            Obstacle::NeedsViews
        };
        if let Some(session) = state.connection.session() {
            session.put_back_request();
        }
        Err(obstacle)
    }

    /// Runs any request. It must be called on the view thread.
    fn run_with_views(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received: Received,
    ) -> Result<Option<Fault>, Obstacle> {
        let mut view_core = self.api.gateway.views();
        // The order thread may have read on since this slice began. If the log cannot be read, the gateway stops.
        let _ = view_core.catch_up();
        let connections = self.api.connections.lock();
        if must_wait_for_views(message, self.shared(), &connections, view_core.complete_sequence())
        {
            self.shared().lock().has_waiting_message = true;
            return Err(Obstacle::EarlierRequest);
        }
        let mut state = self.shared().lock();
        let request = state.connection.handle_message(message, clocks(core, received));
        let fault = request.and_then(|mut request| {
            let account = state.connection.account;
            adapt(&mut request, message, &core.state, account);
            let views = &view_core.views;
            let orders = connections.store.orders(account, &views.accounts, &views.market);
            let context = Context { requester: &self.requester, views, orders };
            orders::run(core, &context, &mut state, message, request, received.at)
        });
        drop((state, connections, view_core));
        self.flush(core, true);
        Ok(fault)
    }

    /// Sends the session's updates to the log, and starts a resend or a reset that was requested. `is_response`:
    /// a message of the client has caused them.
    fn flush(&mut self, core: &mut OrderGuard<'_>, is_response: bool) {
        let mut state = self.shared().lock();
        state.has_updates = false;
        let mut commands = 0;
        while let Some(update) = state.connection.poll_update().or_else(|| {
            // A reset discards the messages that are not sent yet.
            let is_due = state.has_sent_all() && state.connection.session()?.wants_reset();
            state.connection.reset(is_due.then(|| self.api.next_id(core))?)
        }) {
            // The exchange causes the updates of a subscription, so they must not slow the client down.
            let is_status = matches!(
                update.1.msg_type.as_str(),
                msg_type::SECURITY_STATUS | msg_type::TRADING_SESSION_STATUS
            );
            commands += u32::from(is_response || !is_status);
            if !send_update(core, &self.requester, state.connection.id, self.logon_sent, update) {
                state.connection.close();
                state.connection.end_reason = Some("the log takes no commands now".into());
            }
        }
        if state.connection.is_closed() {
            self.shared().outbox().close(Close::LoggedOut);
        } else if state.connection.is_resending() && !state.has_backlog {
            self.request_transmit(core, &mut state);
        }
        drop(state);
        if commands > 0 {
            self.charge(core, commands, is_response);
        }
    }

    /// Has the view thread queue the stored messages that are due.
    fn request_transmit(&self, core: &OrderGuard<'_>, state: &mut State) {
        if std::mem::replace(&mut state.is_transmit_requested, true) {
            return;
        }
        let requester = Arc::clone(&self.requester);
        core.query(Box::new(move |_| {
            let Requester { shared, connections } = &*requester;
            shared.lock().is_transmit_requested = false;
            shared.transmit(&connections.lock().store);
        }));
    }

    /// Slows down a read-only key, and on a full disk a client whose requests use the space that is kept for cancels.
    fn charge(&mut self, core: &OrderGuard<'_>, commands: u32, is_response: bool) {
        let cost = match is_response && core.state.shared.host.node.is_disk_low() {
            true => FULL_DISK_COST,
            false if self.shared().admitted.may(core, key_permission::TRADE) => return,
            false => 1,
        };
        self.paused_until =
            self.paused_until.max(self.budget.charge(cost * commands, Instant::now()));
    }
}

fn is_resend(message: &Message<'_>) -> bool {
    message.get(tag::POSS_RESEND) == Some(b"Y")
}

/// Whether the client says that it has sent this request before.
#[inline]
fn may_be_repeated(message: &Message<'_>) -> bool {
    let is_set = |tag| message.all(tag).any(|value| value == b"Y");
    is_set(tag::POSS_RESEND) || is_set(tag::POSS_DUP_FLAG)
}

/// Whether the checks of a request depend on one that the views do not have yet. They have the commands up to `applied`.
fn must_wait_for_views(
    message: &Message<'_>,
    own: &Shared,
    connections: &Connections,
    applied: Sequence,
) -> bool {
    let needs_all_earlier = match message.msg_type() {
        msg_type::ORDER_MASS_CANCEL_REQUEST => {
            message.get(tag::SIDE).is_some() || is_resend(message)
        }
        // It may keep a price or a quantity that an earlier change has set.
        msg_type::ORDER_CANCEL_REPLACE_REQUEST => Version::of(message) == Version::Fix42,
        _ => false,
    };
    if needs_all_earlier {
        let state = own.lock();
        return own.has_pending_requests(&state) || state.recent.last_command > applied;
    }
    let ids = own.lock().recent.ids_of(message);
    let has_it = |shared: &Shared| shared.lock().recent.is_after(ids, applied);
    // A request may be sent again on another connection.
    let of_account = connections.trading.of(own.admitted.caller.account);
    has_it(own) || is_resend(message) && of_account.iter().any(|other| has_it(other))
}

/// Returns `false` if the update could not be sent.
fn send_update(
    core: &mut OrderGuard<'_>,
    requester: &Arc<Requester>,
    id: ConnectionId,
    logon_sent: Stamp,
    (received, update): Update,
) -> bool {
    let sender =
        CommandSender { numbers: Some((id.number, received)), ..CommandSender::of(update.account) };
    // It needs no deadline, because the engine rejects it once another connection has the session.
    let plain = UpdateFixSession { envelope: Envelope::INTERNAL, update };
    let is_logon =
        matches!(update.action, FixSessionAction::Logon | FixSessionAction::LogonWithReset);
    let is_timed = is_logon && core.state.shared.host.cluster.is_some();
    let command =
        if is_timed { TimedFixLogon { plain, sent: logon_sent }.into() } else { plain.into() };
    let pending = PendingUpdate {
        requester: Arc::clone(requester),
        is_logon,
        number: received,
        counted: PendingResponse::of(requester.shared.outbox()),
    };
    core.send(command, sender, Box::new(pending)).is_ok()
}

struct PendingUpdate {
    requester: Arc<Requester>,
    is_logon: bool,
    /// That of the client's last message.
    number: u32,
    counted: PendingResponse,
}

impl PendingRequest for PendingUpdate {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, state: &OrderState) {
        let rejection = executed.events.iter().find_map(|event| match event {
            Event::CommandRefused(it) => Some(it.reason),
            _ => None,
        });
        let now = state.shared.system_time();
        state.view_queue.push(
            executed.position,
            Box::new(move |_| {
                let PendingUpdate { requester, is_logon, number, counted } = *self;
                let Requester { shared, connections } = &*requester;
                shared.transmit(&connections.lock().store);
                let mut state = shared.lock();
                let connection = &mut state.connection;
                if let Some(reason) = rejection.filter(|_| is_logon && connection.is_logging_on()) {
                    let text = match reason {
                        RejectReason::NotLoggedOn => EARLIER_LOGON,
                        _ => "The exchange has rejected this Logon.",
                    };
                    let Admitted { client, counts, comp_ids, .. } = &shared.admitted;
                    reject_logon(client, counts, *comp_ids, Some(number), text, now);
                    connection.end_reason = Some(text.to_owned());
                }
                if rejection.is_some() || is_logon && connection.session().is_none() {
                    connection.is_rejected |= is_logon && !connection.is_closed();
                    connection.close();
                    connection
                        .end_reason
                        .get_or_insert_with(|| "the engine has rejected its command".into());
                    shared.outbox().close(Close::LoggedOut);
                }
                // The connection may have stopped reading because of its pending commands.
                drop(counted);
                shared.outbox().interrupt();
            }),
        );
    }

    fn fail(self: Box<Self>, _: Failure) {
        self.requester.shared.close(Close::CutOff);
    }
}

impl Session for TradingSession {
    fn thread(&self) -> Thread {
        if self.requests_until_return > 0 { Thread::Views } else { Thread::Orders }
    }

    fn is_resumable(&self) -> bool {
        true
    }

    fn cancels_on_disconnect(&self) -> bool {
        self.protection.is_enabled()
    }

    fn handle_message(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received: Received,
    ) -> Result<Option<Fault>, Deferred> {
        if std::mem::take(&mut self.awaits_own_logon) {
            return Ok(None);
        }
        let mut handled = self.run_without_views(core, message, received);
        if let Err(Obstacle::NeedsViews) = handled {
            let is_on_view_thread = self.thread() == Thread::Views;
            self.requests_until_return = USUAL_REQUESTS_TO_RETURN;
            if is_on_view_thread {
                handled = self.run_with_views(core, message, received);
            }
        }
        if let Err(Obstacle::EarlierRequest) = handled {
            self.waits_until = Some(Instant::now() + RETRY_INTERVAL);
        }
        handled.map_err(|_| Deferred)
    }

    fn handle_garbled(&mut self, core: &mut OrderGuard<'_>, error: FrameError, skipped: &[u8]) {
        if let Some(session) = self.shared().lock().connection.session() {
            session.handle_garbled(error, skipped, self.shared().admitted.version);
        }
        self.flush(core, true);
    }

    fn next_timeout(&self) -> Option<Instant> {
        let mut state = self.shared().lock();
        let timer =
            state.connection.session().and_then(|it| it.next_timeout()).map(Instant::from_std);
        [state.has_updates.then_some(self.opened), timer, self.waits_until, self.paused_until]
            .into_iter()
            .flatten()
            .min()
    }

    fn handle_timer(&mut self, core: &mut OrderGuard<'_>, now: Instant) {
        self.paused_until.take_if(|until| *until <= now);
        self.waits_until = None;
        let mut state = self.shared().lock();
        state.has_waiting_message = false;
        if let Some(session) = state.connection.session() {
            session.handle_timer(now.into_std());
        }
        drop(state);
        self.flush(core, false);
    }

    fn is_reading(&self) -> bool {
        self.waits_until.is_none()
            && self.paused_until.is_none()
            && self.shared().lock().connection.session().is_some_and(|session| session.is_active())
            && self.shared().outbox().pending_count() < IN_FLIGHT_MAX
    }

    fn begin_logout(&mut self, core: &mut OrderGuard<'_>, reason: Close) -> bool {
        let is_logged_on = self
            .shared()
            .lock()
            .connection
            .session()
            .map(|it| it.logout(reason.frame().1))
            .is_some();
        self.flush(core, true);
        is_logged_on
    }

    fn has_more_to_send(&self) -> bool {
        let state = self.shared().lock();
        state.has_backlog && !state.is_transmit_requested
    }

    fn handle_written(&mut self, core: &mut OrderGuard<'_>) {
        self.request_transmit(core, &mut self.shared().lock());
    }

    fn closed(&mut self, core: &mut OrderGuard<'_>, reason: Option<Close>) {
        let shared = &self.requester.shared;
        self.api.early_messages[core.index].lock().connections.remove(shared);
        let mut state = shared.lock();
        // The engine may still reject its Logon.
        let is_logging_on = state.connection.is_logging_on();
        state.connection.close();
        let (Admitted { client, comp_ids, .. }, connection) = (&shared.admitted, &state.connection);
        let log =
            if connection.is_rejected { session_log::logon_failed } else { session_log::ended };
        log(
            client,
            comp_ids.client.as_str(),
            connection.end_reason.as_deref().unwrap_or(session_log::reason_of(reason)),
        );
        if !connection.is_replaced() {
            send_update(
                core,
                &self.requester,
                connection.id,
                self.logon_sent,
                connection.last_update(),
            );
        }
        // A session that is taken over keeps its orders. But the client of a node that hung has left before its Logon.
        let is_taken_over = connection.is_replaced() && !core.has_just_stalled();
        if !is_taken_over && !is_logging_on && !connection.is_rejected {
            core.cancel_on_disconnect(&mut self.protection);
        }
        let requester = Arc::clone(&self.requester);
        core.query(Box::new(move |_| {
            requester.connections.lock().trading.remove(&requester.shared)
        }));
    }
}

fn adapt(
    request: &mut RequestKind<'_>,
    message: &Message<'_>,
    state: &OrderState,
    account: AccountId,
) {
    let closes = |instrument| state.calendars.of(instrument).closes();
    request.adapt(message, &state.market, &state.accounts, account, closes);
}
