//! A standard session on the order entry or the drop copy port. Everything that it sends goes through the log.

use std::sync::Arc;
use std::time::Duration;

use fix::Message;
use fix::frame::FrameError;
use fix_sessions::{Connection, ConnectionId, Logon, Update};
use gateway_core::gateway::OrderGuard;
use gateway_core::state::disconnect::DisconnectProtection;
use gateway_core::state::stale::RequestFaults;
use gateway_core::state::{CommandSender, ExecutedCommand, Failure, OrderState, PendingRequest};
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::outbox::{Close, PendingResponse};
use gateway_core::wire::threads::Thread;
use parking_lot::Mutex;
use protocol::command::key_permission;
use protocol::fix_session::{FixSessionAction, UpdateFixSession};
use protocol::rules::RULES_FIX;
use protocol::{Envelope, Event};
use tokio::time::Instant;

use super::connections::{Connections, StandardFix};
use super::log_budget::{FULL_DISK_COST, LogBudget};
use super::orders::Context;
use super::shared::{Admitted, Shared, clocks};
use super::{numbers, orders};
use crate::session::Session;
use crate::{Role, session_log};

/// With this many commands in flight, a connection reads no further message.
const IN_FLIGHT_MAX: usize = 1_024;
/// How often a waiting message checks the requests of other connections.
const RETRY_INTERVAL: Duration = Duration::from_millis(2);

/// A message that waits for an earlier request.
struct WaitingMessage {
    bytes: Vec<u8>,
    received_at: Instant,
    faults: RequestFaults,
}

pub(super) struct TradingSession {
    api: StandardFix,
    shared: Arc<Shared>,
    /// The Logon, which has been handled, is still to be passed in.
    awaits_own_logon: bool,
    protection: DisconnectProtection,
    /// A time in the past, for a timeout that is due at once.
    opened: Instant,
    waiting: Option<WaitingMessage>,
    /// No message is read until then.
    paused_until: Option<Instant>,
    budget: LogBudget,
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
        if core.state.rules_version < RULES_FIX {
            return Err(
                "Standard FIX is available once every node of the cluster is upgraded.".into()
            );
        }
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
        let id = ConnectionId::new(core.link.origin(), connections.next_id());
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
        if !send_update(api, core, &shared, id, update) {
            return Err("-1008 This node has no leader, or is overloaded. Connect again, or to another node.".into());
        }
        api.connections.lock().add(&shared);
        let mut protection = DisconnectProtection::default();
        protection.logged_on(caller.account, Some(logon.cancels_on_disconnect && !is_drop_copy));
        Ok(TradingSession {
            api: api.clone(),
            shared,
            awaits_own_logon: true,
            protection,
            opened: Instant::now(),
            waiting: None,
            paused_until: None,
            budget,
        })
    }

    /// Runs a message, unless it has to wait for an earlier request.
    fn run(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received_at: Instant,
    ) -> Option<Fault> {
        let (view_core, connections) = (self.api.gateway.views(), self.api.connections.lock());
        let must_wait =
            message.error.is_none() && orders::must_wait(message, &self.shared, &connections);
        let (views, mut state) = (&view_core.views, self.shared.lock());
        state.has_waiting_message = must_wait;
        if must_wait {
            let bytes = message
                .fields
                .iter()
                .flat_map(|it| {
                    [it.tag.to_string().as_bytes(), b"=", it.value, &[fix::SOH]].concat()
                })
                .collect();
            self.waiting =
                Some(WaitingMessage { bytes, received_at, faults: core.request_faults.clone() });
            self.paused_until = Some(Instant::now() + RETRY_INTERVAL);
            return None;
        }
        let Some(request) = state.connection.handle_message(message, clocks(core, received_at))
        else {
            return message.error.as_ref().map(|_| Fault::Invalid);
        };
        let orders =
            connections.store.orders(state.connection.account, &views.accounts, &views.market);
        let context =
            Context { shared: &self.shared, connections: &self.api.connections, views, orders };
        orders::run(core, &context, &mut state, message, request, received_at)
    }

    /// Sends the session's updates to the log, and starts a resend or a reset that was requested. `is_response`:
    /// a message of the client has caused them.
    fn flush(&mut self, core: &mut OrderGuard<'_>, is_response: bool) {
        let (mut connections, mut state) = (self.api.connections.lock(), self.shared.lock());
        state.has_updates = false;
        let mut commands = 0;
        while let Some(update) = state.connection.poll_update().or_else(|| {
            // A reset discards the messages that are not sent yet.
            let is_due = !state.has_backlog && state.connection.session()?.wants_reset();
            state.connection.reset(
                is_due.then(|| ConnectionId::new(core.link.origin(), connections.next_id()))?,
            )
        }) {
            commands += 1;
            if !send_update(&self.api, core, &self.shared, state.connection.id, update) {
                state.connection.close();
                state.connection.end_reason = Some("the log takes no commands now".into());
            }
        }
        let needs_transmit = state.connection.is_resending() || state.connection.is_closed();
        drop(state);
        if needs_transmit {
            self.shared.transmit(&connections.store);
        }
        drop(connections);
        if commands > 0 {
            self.charge(core, commands, is_response);
        }
    }

    /// Slows down a read-only key, and on a full disk a client whose requests use the space that is kept for cancels.
    fn charge(&mut self, core: &OrderGuard<'_>, commands: u32, is_response: bool) {
        let cost = match is_response && core.state.shared.host.node.is_disk_low() {
            true => FULL_DISK_COST,
            false if self.shared.admitted.may(core, key_permission::TRADE) => return,
            false => 1,
        };
        self.paused_until =
            self.paused_until.max(self.budget.charge(cost * commands, Instant::now()));
    }
}

/// Returns `false` if the update could not be sent.
fn send_update(
    api: &StandardFix,
    core: &mut OrderGuard<'_>,
    shared: &Arc<Shared>,
    id: ConnectionId,
    (received, update): Update,
) -> bool {
    let sender =
        CommandSender { numbers: Some((id.number, received)), ..CommandSender::of(update.account) };
    // It needs no deadline, because the engine rejects it once another connection has the session.
    let command = UpdateFixSession { envelope: Envelope::INTERNAL, update }.into();
    let pending = PendingUpdate {
        connections: Arc::clone(&api.connections),
        shared: Arc::clone(shared),
        is_logon: matches!(
            update.action,
            FixSessionAction::Logon | FixSessionAction::LogonWithReset
        ),
        _counted: PendingResponse::of(shared.outbox()),
    };
    core.send(command, sender, Box::new(pending)).is_ok()
}

struct PendingUpdate {
    connections: Arc<Mutex<Connections>>,
    shared: Arc<Shared>,
    is_logon: bool,
    _counted: PendingResponse,
}

impl PendingRequest for PendingUpdate {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, state: &OrderState) {
        let is_rejected = executed.events.iter().any(|it| matches!(it, Event::CommandRefused(_)));
        state.view_queue.push(
            executed.position,
            Box::new(move |_| {
                self.shared.transmit(&self.connections.lock().store);
                let mut state = self.shared.lock();
                let connection = &mut state.connection;
                if is_rejected || self.is_logon && connection.session().is_none() {
                    connection.is_rejected |= self.is_logon && !connection.is_closed();
                    connection.close();
                    connection
                        .end_reason
                        .get_or_insert_with(|| "the engine has rejected its command".into());
                    self.shared.outbox().close(Close::LoggedOut);
                }
            }),
        );
    }

    fn fail(self: Box<Self>, _: Failure) {
        self.shared.close(Close::CutOff);
    }
}

impl Session for TradingSession {
    fn thread(&self) -> Thread {
        Thread::Views
    }

    fn cancels_on_disconnect(&self) -> bool {
        self.protection.is_enabled()
    }

    fn handle_message(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received_at: Instant,
    ) -> Option<Fault> {
        if std::mem::take(&mut self.awaits_own_logon) {
            return None;
        }
        let fault = self.run(core, message, received_at);
        self.flush(core, true);
        fault
    }

    fn handle_garbled(&mut self, core: &mut OrderGuard<'_>, error: FrameError, skipped: &[u8]) {
        self.shared
            .lock()
            .connection
            .session()
            .into_iter()
            .for_each(|it| it.handle_garbled(error, skipped));
        self.flush(core, true);
    }

    fn next_timeout(&self) -> Option<Instant> {
        let mut state = self.shared.lock();
        let timer =
            state.connection.session().and_then(|it| it.next_timeout()).map(Instant::from_std);
        [state.has_updates.then_some(self.opened), timer, self.paused_until]
            .into_iter()
            .flatten()
            .min()
    }

    fn handle_timer(&mut self, core: &mut OrderGuard<'_>, now: Instant) {
        self.paused_until.take_if(|it| *it <= now || self.waiting.is_some());
        if let Some(session) = self.shared.lock().connection.session() {
            session.handle_timer(now.into_std());
        }
        self.flush(core, false);
        if let Some(WaitingMessage { bytes, received_at, faults }) = self.waiting.take() {
            core.request_faults = faults;
            self.handle_message(core, &Message::parse(&bytes), received_at);
            core.request_faults = RequestFaults::default();
        }
    }

    fn is_reading(&self) -> bool {
        self.paused_until.is_none()
            && self.shared.lock().connection.session().is_some_and(|it| it.is_active())
            && self.shared.outbox().pending_count() < IN_FLIGHT_MAX
    }

    fn begin_logout(&mut self, core: &mut OrderGuard<'_>, reason: Close) -> bool {
        let is_logged_on =
            self.shared.lock().connection.session().map(|it| it.logout(reason.frame().1)).is_some();
        self.flush(core, true);
        is_logged_on
    }

    fn has_more_to_send(&self) -> bool {
        self.shared.lock().has_backlog
    }

    fn handle_written(&mut self, core: &mut OrderGuard<'_>) {
        self.shared.transmit(&self.api.connections.lock().store);
        self.flush(core, false);
    }

    fn closed(&mut self, core: &mut OrderGuard<'_>, reason: Option<Close>) {
        self.api.connections.lock().remove(&self.shared);
        let mut state = self.shared.lock();
        state.connection.close();
        let (Admitted { client, comp_ids, .. }, connection) =
            (&self.shared.admitted, &state.connection);
        let log =
            if connection.is_rejected { session_log::logon_failed } else { session_log::ended };
        log(
            client,
            comp_ids.client.as_str(),
            connection.end_reason.as_deref().unwrap_or(session_log::reason_of(reason)),
        );
        // The client has logged on again, and the orders may be those of the new connection.
        if !state.connection.is_replaced() {
            send_update(
                &self.api,
                core,
                &self.shared,
                state.connection.id,
                state.connection.last_update(),
            );
            if !connection.is_rejected {
                core.cancel_on_disconnect(&mut self.protection);
            }
        }
    }
}
