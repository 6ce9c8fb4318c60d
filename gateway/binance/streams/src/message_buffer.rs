//! An in-memory buffer of stream messages, which a relay reads in place of a socket.

use std::mem;
use std::sync::Arc;

use parking_lot::Mutex;

/// One message of a stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamPayload {
    /// The stream's name: `btcusdt@trade`.
    pub stream: Arc<str>,
    /// One JSON value.
    pub payload: Arc<str>,
}

/// Holds messages until they are taken. The relay empties it after each command.
#[derive(Debug, Clone, Default)]
pub(super) struct MessageBuffer(Arc<Mutex<Vec<StreamPayload>>>);

impl MessageBuffer {
    pub(super) fn put(&self, stream: &Arc<str>, payload: &Arc<str>) {
        let message = StreamPayload { stream: Arc::clone(stream), payload: Arc::clone(payload) };
        self.0.lock().push(message);
    }

    pub(super) fn take(&self) -> Vec<StreamPayload> {
        mem::take(&mut *self.0.lock())
    }
}
