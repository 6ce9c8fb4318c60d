//! A guard that removes a connection from the streams when it is dropped.

use std::sync::Arc;

use gateway_core::Gateway;
use gateway_core::state::Apis;

use super::registry::Streams;
use super::subscribers::ConnectionId;
use crate::Binance;

/// Returns the streams of one API.
pub type StreamsOf = fn(&mut Apis) -> &mut Streams;

pub(crate) fn spot_streams(apis: &mut Apis) -> &mut Streams {
    &mut apis.get_mut::<Binance>().streams
}

/// Keeps a connection registered with the streams until it is dropped.
pub(crate) struct ConnectionGuard {
    gateway: Arc<Gateway>,
    streams: StreamsOf,
    pub(crate) id: ConnectionId,
}

impl ConnectionGuard {
    /// Must not be dropped while the core is locked.
    pub(crate) fn new(
        gateway: Arc<Gateway>,
        streams: StreamsOf,
        id: ConnectionId,
    ) -> ConnectionGuard {
        ConnectionGuard { gateway, streams, id }
    }
}

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        (self.streams)(&mut self.gateway.core().apis).disconnect(self.id);
    }
}
