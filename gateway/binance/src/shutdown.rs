//! The notice that connections of the WebSocket API get when the exchange stops.

use gateway_core::json::{Json, TimeUnit};
use gateway_core::wire::outbox::{Close, Outbox};
use protocol::Stamp;

use crate::binary::Sbe;
use crate::streams::payload::server_shutdown;

/// Notifies a connection that the exchange stops, and closes it.
pub(crate) fn shut_down(outbox: &Outbox, sbe: Option<Sbe>, stamp: Stamp) {
    let unit = if sbe.is_some() { TimeUnit::Microsecond } else { TimeUnit::Millisecond };
    let event = Json::of(unit, |json| server_shutdown(json, stamp));
    match sbe {
        Some(sbe) => {
            outbox.push_framed(true, None, |out| sbe.push_event(out, event.as_bytes(), None))
        }
        None => outbox.push(&[b"{\"event\":", event.as_bytes(), b"}"]),
    }
    outbox.close(Close::ShuttingDown);
}
