//! The connections of the WebSocket API on one order thread, and the notice that they get when the exchange stops.

use std::collections::HashMap;
use std::sync::Arc;

use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::{ClientApi, OrderState};
use gateway_core::wire::outbox::{Close, Outbox};
use protocol::Stamp;

use crate::binary::Sbe;
use binance_streams::payload::server_shutdown;

#[derive(Default)]
pub(crate) struct Sessions {
    /// By number, each with its choice of SBE.
    pub(crate) connections: HashMap<u64, (Arc<Outbox>, Option<Sbe>)>,
}

impl ClientApi<OrderState> for Sessions {
    fn is_idle(&self) -> bool {
        true
    }

    fn has_pending_responses(&self) -> bool {
        self.connections.values().any(|(outbox, _)| outbox.pending_count() > 0)
    }

    fn shut_down(&mut self, now: Stamp) {
        for (outbox, sbe) in self.connections.values() {
            shut_down(outbox, *sbe, now);
        }
    }
}

/// Notifies a connection that the exchange stops, and closes it.
fn shut_down(outbox: &Outbox, sbe: Option<Sbe>, stamp: Stamp) {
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
