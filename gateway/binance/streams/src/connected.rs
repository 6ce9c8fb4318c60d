//! A guard that removes a connection from the streams when it is dropped.

use std::sync::Arc;

use super::server::StreamServer;
use super::subscribers::ConnectionId;

/// Keeps a connection registered with the streams until it is dropped. They must not be locked then.
pub(crate) struct ConnectionGuard {
    pub(crate) server: Arc<StreamServer>,
    pub(crate) id: ConnectionId,
}

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        self.server.market.lock().disconnect(self.id);
    }
}
