//! Sends the messages of standard sessions from an order thread, as soon as it has read their events. Those that it
//! cannot send, the view thread sends from the store.

use std::cell::{Cell, OnceCell};
use std::sync::Arc;
use std::time::Instant;

use fix::msg_type;
use fix_sessions::{ConnectionId, ReportedOrders, Reporter, margin_news};
use gateway_core::state::{ClientApi, OrderState};
use protocol::event::CommandBegan;
use protocol::fix_session::{FixSessionAction, FixSessionUpdate};
use protocol::{Event, Stamp};

use super::shared::{ByAccount, Shared, State, concerns_no_session};
use crate::session::machine_time;

/// The standard connections of one order thread.
#[derive(Debug, Default)]
pub(super) struct EarlyMessages {
    pub(super) connections: ByAccount,
    reported: ReportedOrders,
    /// The time of the current batch of events, whose messages are written together.
    now: OnceCell<(Instant, Stamp)>,
    /// A buffer that is reused for each report.
    report: Vec<u8>,
    /// The current batch has a message that the view thread must send.
    has_unsent: Cell<bool>,
}

fn clocks() -> (Instant, Stamp) {
    (Instant::now(), machine_time())
}

impl EarlyMessages {
    #[inline]
    fn send(&self, shared: &Shared, state: &mut State, message: (&str, &[u8]), is_urgent: bool) {
        if !shared.send_early(state, message, is_urgent, *self.now.get_or_init(clocks)) {
            self.has_unsent.set(true);
        }
    }

    #[inline]
    fn send_to_all(&self, connections: &[Arc<Shared>], message: (&str, &[u8])) {
        for shared in connections {
            self.send(shared, &mut shared.lock(), message, false);
        }
    }

    fn handle_update(
        &self,
        shared: &Arc<Shared>,
        update: &FixSessionUpdate,
        command: &CommandBegan,
    ) {
        let mut state = shared.lock();
        let is_own = state.connection.id == ConnectionId::new(command.origin, command.session);
        let msg_type = update.msg_type.as_str();
        match update.action {
            // A Logon of any connection may take the session over.
            FixSessionAction::Logon | FixSessionAction::LogonWithReset => {
                state.numbering.lose_count(command.sequence);
            }
            _ if !is_own => {}
            FixSessionAction::Send if msg_type != msg_type::LOGOUT => {
                let message = (msg_type, update.body.as_bytes());
                self.send(shared, &mut state, message, true);
            }
            _ => state.numbering.lose_count(command.sequence),
        }
    }

    // Not inlined, so that the other events pay only for the caller's check.
    #[inline(never)]
    fn apply_to_sessions(&mut self, event: &Event, command: &CommandBegan, state: &OrderState) {
        let reporter = Reporter { accounts: &state.accounts, market: &state.market, command };
        for order in self.reported.of(event) {
            let connections = self.connections.of(order.account);
            self.report.clear();
            if connections.is_empty() || !reporter.write(event, &order, &mut self.report) {
                continue;
            }
            self.send_to_all(connections, (msg_type::EXECUTION_REPORT, &self.report));
        }
        if let Some((account, news)) = margin_news(event, &state.market, state.rules_version) {
            self.send_to_all(self.connections.of(account), (news.msg_type, &news.body));
        }
        match event {
            Event::FixSessionUpdated(updated) => {
                for shared in self.connections.of(updated.update.account) {
                    self.handle_update(shared, &updated.update, command);
                }
            }
            // This gateway has attached again, which ends the sessions of its earlier connections.
            Event::GatewayAdmitted(gateway) => {
                for shared in self.connections.all() {
                    let mut state = shared.lock();
                    let ConnectionId { node, slot, .. } = state.connection.id;
                    if (node, slot) == (gateway.node, gateway.slot) {
                        state.numbering.lose_count(command.sequence);
                    }
                }
            }
            _ => {}
        }
    }
}

impl ClientApi<OrderState> for EarlyMessages {
    fn is_idle(&self) -> bool {
        self.connections.is_empty()
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, state: &OrderState) {
        if !concerns_no_session(event) {
            self.apply_to_sessions(event, command, state);
        }
    }

    fn batch_ended(&mut self, state: &OrderState) {
        self.now.take();
        // The view thread may be collecting events for a large batch.
        if self.has_unsent.take() {
            state.view_queue.job_added.notify_one();
        }
    }
}
