//! Subscriptions to user data on connections of the WebSocket API. Only spot has them.

use std::sync::Arc;

use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::state::OrderState;
use gateway_core::wire::outbox::Outbox;
use protocol::Stamp;

use crate::binary::Sbe;
use crate::endpoint::Caller;
use crate::params::Params;

/// A new subscription to the user data of the caller's account.
pub struct Subscription {
    pub outbox: Arc<Outbox>,
    /// Number of the connection.
    pub connection: u64,
    /// The subscriptions of a connection count from 0.
    pub id: u32,
    pub unit: TimeUnit,
    /// `None` for JSON.
    pub sbe: Option<Sbe>,
    pub caller: Caller,
    /// Opened by `userDataStream.subscribe`: `session.logout` ends it.
    pub is_of_logon: bool,
}

/// The subscriptions of all connections of one order thread.
pub trait UserSubscriptions: Send {
    /// `params` are those of the request, which may have a filter.
    fn subscribe(
        &mut self,
        subscription: Subscription,
        params: &Params<'_>,
        state: &OrderState,
    ) -> Result<(), ApiError>;

    /// Ends one subscription of a connection, or all. Each gets a termination event.
    fn unsubscribe(&mut self, connection: u64, id: Option<u32>, now: Stamp)
    -> Result<(), ApiError>;

    /// Returns the ids of a connection's subscriptions, ascending.
    fn ids(&self, connection: u64) -> Vec<u32>;

    /// Ends the subscriptions that were opened with the session's key.
    fn logged_out(&mut self, connection: u64, now: Stamp);

    fn disconnected(&mut self, connection: u64);
}
