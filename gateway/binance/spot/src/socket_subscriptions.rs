//! The user data of one order thread's connections to the WebSocket API.

use gateway_core::error::ApiError;
use gateway_core::latency::{LatencyReport, LatencySelection};
use gateway_core::state::publishers::LatencyPublisher;
use gateway_core::state::{ClientApi, OrderState};
use gateway_core::wire::outbox::Close;
use protocol::event::CommandBegan;
use protocol::{Event, Stamp};

use crate::users::{Filter, Listener, Users, Wrapper};
use binance_api::credentials::may_listen;
use binance_api::params::Params;
use binance_api::subscriptions::{Subscription, UserSubscriptions};

/// The limit on a connection's subscriptions over its lifetime.
const SUBSCRIPTION_ID_MAX: u32 = 65_535;

#[derive(Default)]
pub(crate) struct SocketSubscriptions {
    users: Users,
}

impl UserSubscriptions for SocketSubscriptions {
    fn subscribe(
        &mut self,
        subscription: Subscription,
        params: &Params<'_>,
        state: &OrderState,
    ) -> Result<(), ApiError> {
        let Subscription { outbox, connection, id, unit, sbe, caller, is_of_logon } = subscription;
        let filter = Filter::read(params, &state.market)?;
        let account = may_listen(state, caller)?;
        state.shared.host.check_is_current()?;
        if id >= SUBSCRIPTION_ID_MAX {
            return Err(ApiError::new(
                -2042,
                "Maximum subscription ID reached for this connection.",
            ));
        }
        let wrap = Wrapper::Subscription(id);
        let listener =
            Listener { outbox, connection, wrap, unit, sbe, key: caller.key, is_of_logon, filter };
        self.users.subscribe(account, listener)
    }

    fn unsubscribe(
        &mut self,
        connection: u64,
        id: Option<u32>,
        now: Stamp,
    ) -> Result<(), ApiError> {
        self.users.unsubscribe(connection, id, now)
    }

    fn ids(&self, connection: u64) -> Vec<u32> {
        self.users.of_connection(connection)
    }

    fn logged_out(&mut self, connection: u64, now: Stamp) {
        self.users.logged_out(connection, now);
    }

    fn disconnected(&mut self, connection: u64) {
        self.users.disconnected(connection);
    }
}

impl ClientApi<OrderState> for SocketSubscriptions {
    fn is_idle(&self) -> bool {
        self.users.is_idle()
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, state: &OrderState) {
        self.users.apply(event, command, &state.accounts, &state.market);
    }

    fn settle(&mut self, state: &OrderState) {
        self.users.settle(state.stamp, &state.accounts, &state.market);
    }

    fn end_user_streams(&mut self, now: Stamp, reason: Close) {
        self.users.close_all(now, reason);
    }
}

impl LatencyPublisher for SocketSubscriptions {
    fn wants_latency(&self) -> LatencySelection {
        LatencySelection { all: false, accounts: self.users.want_latency() }
    }

    fn publish_latency(&mut self, latencies: &LatencyReport, now: (Stamp, u64)) {
        for (account, stats) in &latencies.accounts {
            self.users.publish_latency(*account, stats, now);
        }
    }
}
