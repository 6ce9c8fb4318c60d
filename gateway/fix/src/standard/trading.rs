//! A standard session on the order entry or the drop copy port. Everything that it sends goes through the log.

use std::sync::Arc;

use fix::Message;
use fix::frame::FrameError;
use fix_sessions::{Connection, ConnectionId, Logon, Update};
use gateway_core::gateway::OrderGuard;
use gateway_core::state::disconnect::DisconnectProtection;
use gateway_core::state::{CommandSender, ExecutedCommand, Failure, OrderState, PendingRequest};
use gateway_core::wire::fairness::Fault;
use gateway_core::wire::outbox::{Close, PendingResponse};
use gateway_core::wire::threads::Thread;
use parking_lot::Mutex;
use protocol::fix_session::UpdateFixSession;
use protocol::rules::RULES_FIX;
use protocol::{Envelope, Event};
use tokio::time::Instant;

use super::connections::{Connections, StandardFix};
use super::orders;
use super::shared::{Admitted, Shared, clocks};
use crate::Role;
use crate::session::Session;

/// With this many commands in flight, a connection reads no further message.
const IN_FLIGHT_MAX: usize = 1_024;

pub(super) struct TradingSession {
    api: StandardFix,
    shared: Arc<Shared>,
    /// The Logon, which has been handled, is still to be passed in.
    awaits_own_logon: bool,
    protection: DisconnectProtection,
    /// A time in the past, for a timeout that is due at once.
    opened: Instant,
}

impl TradingSession {
    /// Sends the Logon to the log. Errors: the text of the rejection.
    pub(super) fn log_on(
        api: &StandardFix,
        core: &mut OrderGuard<'_>,
        admitted: Admitted,
        logon: &Logon<'_>,
    ) -> Result<TradingSession, String> {
        if core.state.rules_version < RULES_FIX {
            return Err(
                "Standard FIX is available once every node of the cluster is upgraded.".into()
            );
        }
        let Admitted { caller, comp_ids, messages_max, .. } = admitted;
        let is_drop_copy = admitted.client.role == Role::DropCopy;
        let id = ConnectionId::new(core.link.origin(), api.connections.lock().next_id());
        let ids = (id, caller.account, logon.session_name(is_drop_copy));
        let (connection, update) =
            Connection::log_on(ids, comp_ids, logon, &api.connections.lock().store, messages_max)?;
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
        })
    }

    /// Sends the session's updates to the log, and starts a resend that was requested.
    fn flush(&self, core: &mut OrderGuard<'_>) {
        let mut state = self.shared.lock();
        state.has_updates = false;
        while let Some(update) = state.connection.poll_update() {
            if !send_update(&self.api, core, &self.shared, state.connection.id, update) {
                state.connection.close();
            }
        }
        let needs_transmit = state.connection.is_resending() || state.connection.is_closed();
        drop(state);
        if needs_transmit {
            self.shared.transmit(&self.api.connections.lock().store);
        }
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
        _counted: PendingResponse::of(shared.outbox()),
    };
    core.send(command, sender, pending).is_ok()
}

struct PendingUpdate {
    connections: Arc<Mutex<Connections>>,
    shared: Arc<Shared>,
    _counted: PendingResponse,
}

impl PendingRequest for PendingUpdate {
    fn respond(self: Box<Self>, executed: ExecutedCommand<'_>, state: &OrderState) {
        let is_rejected = executed.events.iter().any(|it| matches!(it, Event::CommandRefused(_)));
        state.view_queue.push(
            executed.position,
            Box::new(move |_| {
                self.shared.transmit(&self.connections.lock().store);
                if is_rejected || self.shared.lock().connection.session().is_none() {
                    self.shared.close(Close::LoggedOut);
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

    fn handle_message(
        &mut self,
        core: &mut OrderGuard<'_>,
        message: &Message<'_>,
        received_at: Instant,
    ) -> Option<Fault> {
        if std::mem::take(&mut self.awaits_own_logon) {
            return None;
        }
        let views = self.api.gateway.views();
        let mut state = self.shared.lock();
        let fault = match state.connection.handle_message(message, clocks(core, received_at)) {
            Some(request) => orders::run(
                core,
                &views.views,
                &self.shared,
                &mut state.connection,
                message,
                request,
                received_at,
            ),
            None => message.error.as_ref().map(|_| Fault::Invalid),
        };
        drop(state);
        drop(views);
        self.flush(core);
        fault
    }

    /// The standard ignores garbled bytes. The next message shows the gap.
    fn handle_garbled(&mut self, _: &mut OrderGuard<'_>, _: FrameError) {}

    fn next_timeout(&self) -> Option<Instant> {
        let mut state = self.shared.lock();
        match state.has_updates {
            true => Some(self.opened),
            false => state.connection.session()?.next_timeout().map(Instant::from_std),
        }
    }

    fn handle_timer(&mut self, core: &mut OrderGuard<'_>, now: Instant) {
        if let Some(session) = self.shared.lock().connection.session() {
            session.handle_timer(now.into_std());
        }
        self.flush(core);
    }

    fn is_reading(&self) -> bool {
        self.shared.lock().connection.session().is_some()
            && self.shared.outbox().pending_count() < IN_FLIGHT_MAX
    }

    fn has_more_to_send(&self) -> bool {
        self.shared.lock().has_backlog
    }

    fn handle_written(&mut self, _: &mut OrderGuard<'_>) {
        self.shared.transmit(&self.api.connections.lock().store);
    }

    fn closed(&mut self, core: &mut OrderGuard<'_>, _: Option<Close>) {
        self.api.connections.lock().remove(&self.shared);
        let mut state = self.shared.lock();
        state.connection.close();
        // The client has logged on again, and the orders may be those of the new connection.
        if !state.connection.is_replaced() {
            send_update(
                &self.api,
                core,
                &self.shared,
                state.connection.id,
                state.connection.last_update(),
            );
            core.cancel_on_disconnect(&mut self.protection);
        }
    }
}
