//! The notice that connections of the WebSocket API get when the exchange stops.

use gateway_core::json::{Json, TimeUnit};
use gateway_core::wire::outbox::{Close, Outbox};
use protocol::Stamp;

use crate::executions;

/// What every WebSocket API connection is told before the exchange stops.
fn shutdown_notice(stamp: Stamp) -> String {
    let event = Json::of(TimeUnit::Millisecond, |json| {
        executions::server_shutdown(json, stamp);
    });
    format!("{{\"event\":{event}}}")
}

/// Tells a connection that the exchange stops, and ends it.
pub(crate) fn shut_down(outbox: &Outbox, stamp: Stamp) {
    outbox.push(&[shutdown_notice(stamp).as_bytes()]);
    outbox.close(Close::ShuttingDown);
}
