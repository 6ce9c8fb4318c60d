//! Fault injection on a FIX connection of either dialect.
//!
//! It works on whole messages, before the session reads them and after the session has numbered them. Rules and
//! the lane's record see the JSON equivalent of each message.

mod fields;
mod inbound;
mod logon;
mod outbound;
mod reports;
mod request_log;
mod requests;
#[cfg(test)]
mod tests;
mod wire;

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use binance_api::params::Params;
use fix::Message;
use gateway_core::state::limits::PeerId;
use gateway_core::wire::listener::Peer;
use gateway_core::wire::outbox::Outbox;
use serde_json::Value;

use crate::connection::Connection;
use crate::faults::Faults;
use crate::lane::FixPort;
use crate::request::{Outcome, Request};
use crate::rule::types::{Cut, Executed, Via};
use logon::Logon;
pub use request_log::FixRequestLog;
use requests::FixRequest;

/// The dialects' own translation of an order message to the parameters of REST. The flag is set for standard FIX.
pub type TranslateOrder = for<'a> fn(&Message<'a>, bool) -> Params<'a>;

/// Stands between one FIX connection and its session. The connection has one only if fault injection is enabled.
///
/// It wakes the connection with [`Outbox::interrupt`] when it becomes engaged or has something to do.
pub struct FixInterceptor {
    connection: Arc<Connection>,
    peer: PeerId,
    port: FixPort,
    translate_order: TranslateOrder,
    /// `None` before the first message.
    logon: Option<Logon>,
    /// A rule has rejected the Logon, so the session gets nothing.
    is_rejected: bool,
    /// The kind of stream of each market data subscription, by its MDReqID.
    subscriptions: HashMap<String, &'static str>,
    /// Received messages that the session has not got yet, in their order.
    held: VecDeque<Held>,
    held_bytes: usize,
    /// Requests that the session has got and not responded to, oldest first.
    running: VecDeque<Call>,
    numbers: Option<Numbers>,
    dropped: Vec<u32>,
}

struct Held {
    bytes: Vec<u8>,
    /// `None` for a message that is not a request.
    call: Option<Call>,
    /// If it is delayed: whether the delay is over.
    delay: Option<Arc<AtomicBool>>,
}

/// A request on its way through the session.
struct Call {
    request: Arc<Request>,
    fix: FixRequest,
    handling: Handling,
    /// The orders of a response that takes several messages.
    parts: Vec<Value>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Handling {
    Execute,
    /// The session rejects it with the rule's error.
    Reject,
    /// The session gets a TestRequest with its MsgSeqNum. What the client gets takes the place and the number
    /// of the Heartbeat.
    Substitute,
    /// The client has got its error already.
    ExecuteLate,
}

/// Binance FIX cannot resend, so its messages are numbered again after rules have dropped, added or moved some.
#[derive(Debug, Clone, Copy)]
struct Numbers {
    /// The last MsgSeqNum that the session has used.
    of_session: u32,
    /// The last one that the client has got.
    sent: u32,
}

impl FixInterceptor {
    pub fn new(
        faults: &Faults,
        peer: &Peer,
        port: FixPort,
        outbox: &Arc<Outbox>,
        translate_order: TranslateOrder,
    ) -> FixInterceptor {
        let connection = faults.add_connection(faults.client(peer, Via::Fix, true));
        let woken = Arc::downgrade(outbox);
        connection
            .wake_with(Box::new(move || woken.upgrade().iter().for_each(|it| it.interrupt())));
        FixInterceptor {
            connection,
            peer: peer.id(),
            port,
            translate_order,
            logon: None,
            is_rejected: false,
            subscriptions: HashMap::new(),
            held: VecDeque::new(),
            held_bytes: 0,
            running: VecDeque::new(),
            numbers: None,
            dropped: Vec::new(),
        }
    }

    /// Whether all that the connection sends has to go through [`FixInterceptor::forward`].
    #[inline]
    pub fn is_engaged(&self) -> bool {
        self.connection.is_engaged()
            || !(self.held.is_empty() && self.running.is_empty())
            || self.numbers.is_some()
    }

    /// Whether the next message has to go through [`FixInterceptor::receive`]. A rule that is added later needs
    /// to know the Logon and the subscriptions.
    #[inline]
    pub fn wants_input(&self) -> bool {
        self.is_engaged() || self.logon.is_none() || self.port == FixPort::MarketData
    }

    /// Records the end of the connection, and of the requests that have no response. The core must not be locked.
    pub fn closed(self, is_by_server: bool) {
        let held = self.held.into_iter().filter_map(|it| Some((it.call?, false)));
        for (call, is_started) in self.running.into_iter().map(|it| (it, true)).chain(held) {
            if call.handling != Handling::ExecuteLate {
                let is_executed = is_started && call.handling == Handling::Execute;
                let executed = if is_executed { Executed::Yes } else { Executed::No };
                let outcome = Outcome::<()>::Cut(Cut::Hang, None);
                call.request.log(&self.connection.state, &outcome, executed);
                call.request.record(&outcome, None);
            }
        }
        self.connection.closed(is_by_server);
    }
}
