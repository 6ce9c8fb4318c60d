//! An in-memory buffer of stream messages, which a relay reads in place of a socket.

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
pub(super) type MessageBuffer = Arc<Mutex<Vec<StreamPayload>>>;
