//! A guard that removes a connection from the streams when it is dropped.

use std::sync::Arc;

use gateway_core::error::ApiError;

use super::server::StreamServer;
use super::subscribers::ConnectionId;

/// Keeps a connection registered with the streams until it is dropped. They must not be locked then.
pub(crate) struct ConnectionGuard {
    pub(crate) server: Arc<StreamServer>,
    pub(crate) id: ConnectionId,
}

impl ConnectionGuard {
    /// Fails if its streams would present old data as current.
    pub(super) fn check_is_current(&self) -> Result<(), ApiError> {
        let streams = self.server.market.lock();
        if streams.connections.get(&self.id).is_some_and(|open| open.needs_current_node()) {
            self.server.gateway.host.check_is_current()?;
        }
        Ok(())
    }
}

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        self.server.market.lock().disconnect(self.id);
    }
}
