//! The hook through which fault injection sees and changes the messages of a WebSocket.

use std::fmt::Debug;
use std::sync::Arc;

use accounts::Accounts;
use protocol::ApiKey;
use tokio::time::Instant;

use crate::state::OrderState;
use crate::state::stale::RequestFaults;
use crate::wire::outbox::{Close, Outbox};

/// Stands between one WebSocket and its session. A connection has one only if fault injection is enabled, and
/// calls it for each message only while it is engaged.
///
/// It wakes the connection with [`Outbox::interrupt`] when it becomes engaged or has something to do.
pub trait Interceptor: Debug + Send + Sync {
    /// Called once, before any message.
    fn opened(&self, outbox: &Arc<Outbox>);

    /// Called once, at the end.
    fn closed(&self, is_by_server: bool);

    fn is_engaged(&self) -> bool;

    /// Reports a key that the connection uses, and the user data subscription that it has just made with it.
    fn identify(&self, accounts: &Accounts, key: ApiKey, subscription: Option<u32>);

    /// Takes over a request of the WebSocket API. `session` is the key that the session is logged on with.
    fn request(&self, state: &OrderState, text: &str, session: Option<ApiKey>);

    /// Returns the next request that the session has to run.
    fn next_request(&self) -> Option<(String, RequestFaults)>;

    /// Reports a control message of a stream connection, whether or not it is engaged.
    fn control(&self, text: &str);

    /// Whether a rule has told the client to move.
    fn has_announced_stop(&self) -> bool;

    /// Whether pings and pongs are suppressed.
    fn is_mute(&self) -> bool;

    /// Takes over the complete frames in `frames`, and appends what is due to `out`. With `is_last`,
    /// everything is due.
    fn forward(&self, frames: &[u8], is_last: bool, out: &mut Vec<u8>) -> Forwarded;
}

/// What a connection does after it has written the output of [`Interceptor::forward`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Forwarded {
    /// It goes on, and calls again at this time at the latest.
    Continue(Option<Instant>),
    /// It ends with a close frame.
    Close(Close),
    /// It ends without a close frame.
    Drop,
    /// It ends with a TCP reset.
    Reset,
}

/// Passes everything in the outbox through the interceptor.
pub(super) fn forward(
    interceptor: &dyn Interceptor,
    outbox: &Outbox,
    is_last: bool,
    out: &mut Vec<u8>,
) -> Forwarded {
    // A message that was begun before the interceptor was engaged is completed unchanged.
    outbox.take_rest_of_message(out);
    forward_with(outbox, is_last, |frames, is_last| interceptor.forward(frames, is_last, out))
}

/// Empties the outbox into `forward`, which gets the messages and whether they are the last.
pub fn forward_with(
    outbox: &Outbox,
    is_last: bool,
    forward: impl FnOnce(&[u8], bool) -> Forwarded,
) -> Forwarded {
    let (mut messages, mut piece) = (Vec::new(), Vec::new());
    let close = loop {
        let close = outbox.take(&mut piece);
        if piece.is_empty() {
            break close;
        }
        messages.append(&mut piece);
    };
    match (forward(&messages, is_last || close.is_some()), close) {
        (Forwarded::Continue(_), Some(close)) => Forwarded::Close(close),
        (forwarded, _) => forwarded,
    }
}
