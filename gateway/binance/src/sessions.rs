//! The connections of the WebSocket API on one order thread, and their subscriptions to user data.

use std::collections::HashMap;
use std::sync::Arc;

use gateway_core::latency::{LatencyReport, LatencySelection};
use gateway_core::state::publishers::LatencyPublisher;
use gateway_core::state::{ClientApi, OrderState};
use gateway_core::wire::outbox::Outbox;
use protocol::event::CommandBegan;
use protocol::{Event, Stamp};

use crate::binary::Sbe;
use crate::shutdown;
use crate::users::Users;

#[derive(Default)]
pub(crate) struct Sessions {
    pub(crate) users: Users,
    /// By number, each with its choice of SBE.
    pub(crate) connections: HashMap<u64, (Arc<Outbox>, Option<Sbe>)>,
}

impl ClientApi<OrderState> for Sessions {
    fn is_idle(&self) -> bool {
        self.users.is_idle()
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, state: &OrderState) {
        self.users.apply(event, (command.sequence, command.stamp), &state.accounts, &state.market);
    }

    fn settle(&mut self, state: &OrderState) {
        self.users.settle(state.stamp, &state.accounts, &state.market);
    }

    fn end_user_streams(&mut self, now: Stamp) {
        self.users.close_all(now);
    }

    fn shut_down(&mut self, now: Stamp) {
        self.connections.values().for_each(|(outbox, sbe)| shutdown::shut_down(outbox, *sbe, now));
    }
}

impl LatencyPublisher for Sessions {
    fn wants_latency(&self) -> LatencySelection {
        LatencySelection { all: false, accounts: self.users.want_latency() }
    }

    fn publish_latency(&mut self, latencies: &LatencyReport, now: (Stamp, u64)) {
        for (account, stats) in &latencies.accounts {
            self.users.publish_latency(*account, stats, now);
        }
    }
}
