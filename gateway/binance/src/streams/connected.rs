//! A guard that removes a connection from the streams when it is dropped.

use std::sync::Arc;

use super::subscribers::ConnectionId;
use crate::api::Api;

/// Keeps a connection registered with the streams until it is dropped. They must not be locked then.
pub(crate) struct ConnectionGuard {
    pub(crate) api: Arc<Api>,
    pub(crate) id: ConnectionId,
}

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        self.api.streams.lock().market_streams().disconnect(self.id);
    }
}
