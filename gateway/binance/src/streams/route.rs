//! WebSocket routes for market streams, and for user data by listen key.

use std::sync::Arc;

use gateway_core::json::TimeUnit;
use gateway_core::state::GatewayCore;
use gateway_core::wire::outbox::Outbox;

use super::connected::StreamsOf;
use super::control::Request;
use super::name::{Name, Stream};

/// The streams of a path.
pub struct Route {
    pub streams: StreamsOf,
    /// Returns the stream that a name stands for on a JSON connection.
    pub stream_of: fn(&Name) -> Option<Stream>,
    /// `None` if listen keys are not accepted as names.
    pub user_data: Option<Box<dyn UserData>>,
    /// How many control messages, pings and pongs a client may send in a second.
    pub messages_per_second: u32,
}

/// The subscriptions to user data whose names are listen keys.
pub trait UserData: Send + Sync {
    /// Applies a control message that the market streams have executed. The names in the URL come as a
    /// subscription too.
    fn follow(&self, core: &mut GatewayCore, to: &Subscriber, request: &Request, is_combined: bool);

    fn disconnect(&self, core: &mut GatewayCore, subscriber: &Subscriber);
}

/// A stream connection that may subscribe to user data.
#[derive(Debug, Clone)]
pub struct Subscriber {
    pub outbox: Arc<Outbox>,
    /// Number of the connection.
    pub connection: u64,
    pub unit: TimeUnit,
}
