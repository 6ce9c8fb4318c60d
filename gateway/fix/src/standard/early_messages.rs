//! Sends the messages of standard sessions from an order thread, as soon as it has read their events. Those that it
//! cannot send, the view thread sends from the store.

use std::cell::OnceCell;
use std::sync::Arc;
use std::time::Instant;

use fix::msg_type;
use fix_sessions::{ConnectionId, ReportedOrders, Reporter, margin_news};
use gateway_core::state::{ClientApi, OrderState};
use protocol::event::CommandBegan;
use protocol::fix_session::{FixSessionAction, FixSessionUpdate};
use protocol::{Event, Stamp};

use super::shared::{ByAccount, Shared};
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
}

fn clocks() -> (Instant, Stamp) {
    (Instant::now(), machine_time())
}

#[inline]
fn send_to_all(connections: &[Arc<Shared>], message: (&str, &[u8]), now: (Instant, Stamp)) {
    for shared in connections {
        shared.send_early(&mut shared.lock(), message, false, now);
    }
}

impl EarlyMessages {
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
                shared.send_early(&mut state, message, true, *self.now.get_or_init(clocks));
            }
            _ => state.numbering.lose_count(command.sequence),
        }
    }
}

impl ClientApi<OrderState> for EarlyMessages {
    fn is_idle(&self) -> bool {
        self.connections.is_empty()
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, state: &OrderState) {
        let reporter = Reporter { accounts: &state.accounts, market: &state.market, command };
        for order in self.reported.of(event) {
            let connections = self.connections.of(order.account);
            self.report.clear();
            if connections.is_empty() || !reporter.write(event, &order, &mut self.report) {
                continue;
            }
            let message = (msg_type::EXECUTION_REPORT, self.report.as_slice());
            send_to_all(connections, message, *self.now.get_or_init(clocks));
        }
        if let Some((account, news)) = margin_news(event, &state.market, state.rules_version) {
            let message = (news.msg_type, news.body.as_slice());
            send_to_all(self.connections.of(account), message, *self.now.get_or_init(clocks));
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

    fn batch_ended(&mut self, _: &OrderState) {
        self.now.take();
    }
}
