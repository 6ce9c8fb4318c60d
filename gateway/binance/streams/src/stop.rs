//! The end of streams, when the exchange stops or its node is not current.

use gateway_core::StopNotice;
use gateway_core::json::Json;
use gateway_core::wire::outbox::{Close, Outbox};
use protocol::Stamp;

use super::event_queue::End;
use super::name::MarketTopic;
use super::payload;
use super::registry::{Connection, Streams};
use super::source::Source;
use super::subscribers::{Sink, combined};

impl Streams {
    /// Sends `serverShutdown` on every connection. Their streams go on.
    pub(super) fn announce_stop(&mut self, notice: StopNotice) {
        self.notice = Some(notice);
        self.report_progress();
        self.connections.values().for_each(|connection| connection.send_notice(notice));
    }

    /// Sends `serverShutdown` on one WebSocket. Returns `false` if that is not a connection to these streams.
    pub fn send_notice_to(&self, socket: &Outbox, notice: StopNotice) -> bool {
        let found = self.connections.values().find(|connection| match &connection.sink {
            Sink::Socket(outbox) | Sink::CcxtSocket(outbox, _) => std::ptr::eq(&**outbox, socket),
            Sink::Events(_) | Sink::Buffer(_) => false,
        });
        found.inspect(|connection| connection.send_notice(notice)).is_some()
    }

    /// Closes every connection, with a notice if it has had none.
    pub fn shut_down(&mut self, now: Stamp) {
        if self.notice.is_none() {
            self.announce_stop(StopNotice::immediate(now));
        }
        self.is_stopped = true;
        self.connections.values().for_each(|connection| connection.close(Close::ShuttingDown));
    }

    /// The handshake of a new connection may have begun before the notice.
    pub(super) fn tell_of_stop(&self, connection: &Connection) {
        if let Some(notice) = self.notice {
            connection.send_notice(notice);
        }
        if self.is_stopped {
            connection.close(Close::ShuttingDown);
        }
    }

    pub(super) fn end_market_streams(&self, now: Stamp, reason: Close) {
        for connection in self.connections.values().filter(|open| open.needs_current_node()) {
            connection.send_notice(StopNotice::immediate(now));
            connection.close(reason);
        }
    }
}

impl Connection {
    /// Whether it must end when the node is not current. The stream `!state` says why the others are silent.
    pub(super) fn needs_current_node(&self) -> bool {
        let sources = || self.names.values().map(|(_, source)| source);
        sources().any(Source::is_market_data)
            && sources().all(|source| *source != Source::Market(MarketTopic::State))
    }

    fn send_notice(&self, notice: StopNotice) {
        let payload = Json::of(self.unit, |json| payload::server_shutdown(json, notice));
        let message = if self.is_combined && self.sbe_key.is_none() {
            combined("!serverShutdown", &payload)
        } else {
            payload.into()
        };
        match &self.sink {
            Sink::Socket(outbox) | Sink::CcxtSocket(outbox, _) => outbox.push_shared(&message),
            Sink::Events(queue) => queue.push_notice(message),
            Sink::Buffer(_) => {}
        }
    }

    fn close(&self, reason: Close) {
        match &self.sink {
            Sink::Socket(outbox) | Sink::CcxtSocket(outbox, _) => outbox.close(reason),
            Sink::Events(queue) => queue.end(End::Closed),
            // A relay ends with the log that it follows.
            Sink::Buffer(_) => {}
        }
    }
}
