//! The connections of the WebSocket API on one order thread, and the notice that they get when the exchange stops.

use std::collections::HashMap;
use std::sync::Arc;

use gateway_core::StopNotice;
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
    /// Set once a stop is announced.
    notice: Option<StopNotice>,
}

impl Sessions {
    pub(crate) fn add(&mut self, number: u64, outbox: Arc<Outbox>, sbe: Option<Sbe>) {
        // Its handshake has begun before the notice.
        if let Some(notice) = self.notice {
            send_notice(&outbox, sbe, notice);
        }
        self.connections.insert(number, (outbox, sbe));
    }
}

impl ClientApi<OrderState> for Sessions {
    fn is_idle(&self) -> bool {
        true
    }

    fn has_pending_responses(&self) -> bool {
        self.connections.values().any(|(outbox, _)| outbox.pending_count() > 0)
    }

    fn announce_stop(&mut self, notice: StopNotice) {
        self.notice = Some(notice);
        for (outbox, sbe) in self.connections.values() {
            send_notice(outbox, *sbe, notice);
        }
    }

    fn shut_down(&mut self, now: Stamp) {
        if self.notice.is_none() {
            self.announce_stop(StopNotice::immediate(now));
        }
        self.connections.values().for_each(|(outbox, _)| outbox.close(Close::ShuttingDown));
    }
}

/// Sends `serverShutdown` on a connection of the WebSocket API.
pub fn send_notice(outbox: &Outbox, sbe: Option<Sbe>, notice: StopNotice) {
    let unit = if sbe.is_some() { TimeUnit::Microsecond } else { TimeUnit::Millisecond };
    let event = Json::of(unit, |json| server_shutdown(json, notice));
    match sbe {
        Some(sbe) => {
            outbox.push_framed(true, None, |out| sbe.push_event(out, event.as_bytes(), None))
        }
        None => outbox.push(&[b"{\"event\":", event.as_bytes(), b"}"]),
    }
}
