//! The user data of one order thread's connections to the WebSocket API.

use gateway_core::error::ApiError;
use gateway_core::latency::{LatencyReport, LatencySelection, report};
use gateway_core::state::publishers::LatencyPublisher;
use gateway_core::state::{ClientApi, OrderState};
use gateway_core::wire::outbox::Close;
use protocol::event::CommandBegan;
use protocol::{Event, Stamp};

use super::filter::EventAttributes;
use super::{Filter, Listener, Users, Wrapper};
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
        let is_meant = |listener: &Listener| {
            listener.connection == connection
                && id.is_none_or(|id| listener.wrap == Wrapper::Subscription(id))
        };
        if id.is_some() && !self.users.listeners.values().flatten().any(is_meant) {
            let text = "User Data Stream subscription not active.";
            return Err(ApiError::new(-2036, text));
        }
        self.users.retain(|listener| !is_meant(listener), Some(now));
        Ok(())
    }

    fn ids(&self, connection: u64) -> Vec<u32> {
        self.users.of_connection(connection)
    }

    fn logged_out(&mut self, connection: u64, now: Stamp) {
        self.users.retain(
            |listener| listener.connection != connection || !listener.is_of_logon,
            Some(now),
        );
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
        let about = EventAttributes { event: report::EVENT, ..EventAttributes::default() };
        let wants = |listener: &Listener| listener.filter.accepts(&about);
        let accounts = self.users.listeners.iter().filter(|(_, of)| of.iter().any(wants));
        LatencySelection { all: false, accounts: accounts.map(|(account, _)| *account).collect() }
    }

    fn publish_latency(&mut self, latencies: &LatencyReport, now: (Stamp, u64)) {
        let about = EventAttributes { event: report::EVENT, ..EventAttributes::default() };
        for (account, stats) in &latencies.accounts {
            self.users.send(*account, about, |json| report::event(json, stats, now));
        }
    }
}
