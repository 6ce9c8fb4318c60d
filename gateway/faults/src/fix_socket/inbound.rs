//! The effect of rules on what a FIX client sends. Its messages reach the session in their order.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use binance_api::params::Params;
use fix::{Message, tag};
use gateway_core::error::ApiError;
use gateway_core::state::OrderCore;
use methods::Method;
use serde_json::value::to_raw_value;

use super::fields::text;
use super::logon::Logon;
use super::reports::UNKNOWN_OUTCOME;
use super::requests::{FixRequest, book_stream};
use super::{Call, FixInterceptor, Handling, Held, wire};
use crate::connection::Message as Outgoing;
use crate::injected::Injected;
use crate::request::{CONNECT, Incoming, Outcome, Request};
use crate::rule::types::{Cut, Executed};

/// The most requests whose responses are awaited. Beyond that, the oldest is forgotten.
pub(super) const RUNNING_MAX: usize = 10_000;
/// The most subscriptions that are remembered. It is twice what a session accepts.
const SUBSCRIPTIONS_MAX: usize = 2_000;

impl FixInterceptor {
    /// Takes over a complete message. The session gets it from [`FixInterceptor::next_message`].
    pub fn receive(&mut self, core: &mut OrderCore, bytes: &[u8]) {
        if self.is_rejected {
            return;
        }
        let call = self.decide(core, bytes);
        let delay = call.as_ref().and_then(|call| self.delay(call));
        self.held_bytes += bytes.len();
        self.held.push_back(Held { bytes: bytes.to_vec(), call, delay });
    }

    /// Records a request, and applies the rules to it. The session rejects what cannot be read here.
    fn decide(&mut self, core: &mut OrderCore, bytes: &[u8]) -> Option<Call> {
        let (fields, encoding) = (wire::to_text(bytes)?, wire::encoding(bytes));
        let message = Message::parse(&fields);
        let is_first = self.logon.is_none();
        let logon = self.logon.get_or_insert_with(|| {
            Logon::read(&message, encoding, self.port, &core.state.shared.options.fix.comp_id)
        });
        if is_first {
            logon.find_key(&core.state);
            self.connection.record_open(&logon.path(self.port));
            logon
                .key
                .into_iter()
                .for_each(|it| self.connection.identify(&core.state.accounts, it, Some(None)));
        }
        let fix = FixRequest::read(&message).filter(|it| is_first == (it.method == CONNECT))?;
        let of_order = (self.translate_order)(&message, logon.is_standard);
        let params = to_raw_value(&fix.params(&message, logon, &of_order)).ok()?;
        let incoming = Incoming {
            client: self.connection.client.clone(),
            peer: self.peer,
            label: fix.method,
            route: None,
            method: Method::of_label(fix.method),
            params: &Params::of_json(&params).unwrap_or_default(),
            key: logon.key,
            allows: fix.allows(&message, logon),
        };
        let request = Arc::new(incoming.decide(&self.connection.state, &core.state));
        self.note_subscription(&fix, &message);
        Some(Call { handling: handling(&request, &fix), request, fix, parts: Vec::new() })
    }

    fn note_subscription(&mut self, fix: &FixRequest, message: &Message<'_>) {
        if fix.is_unsubscribe() {
            self.subscriptions.remove(&fix.id);
        } else if let Some(stream) = book_stream(message)
            && text(message, tag::SUBSCRIPTION_REQUEST_TYPE) == "1"
            && self.subscriptions.len() < SUBSCRIPTIONS_MAX
        {
            self.subscriptions.entry(fix.id.clone()).or_insert(stream);
        }
    }

    /// Starts the wait of a request that is delayed, and returns the flag that is set at its end.
    fn delay(&mut self, call: &Call) -> Option<Arc<AtomicBool>> {
        let is_late = call.handling == Handling::ExecuteLate;
        if is_late {
            self.respond_early(call);
        } else if !call.request.is_delayed() {
            return None;
        }
        let is_due = Arc::new(AtomicBool::new(false));
        let (request, flag) = (Arc::clone(&call.request), Arc::clone(&is_due));
        let connection = Arc::clone(&self.connection);
        tokio::spawn(async move {
            request.travel(&connection.state).await;
            if is_late {
                request.wait_until_late().await;
            }
            flag.store(true, Ordering::Relaxed);
            connection.wake();
        });
        Some(is_due)
    }

    /// Whether it holds back as much as a send queue may hold, so that the connection must stop reading.
    pub fn is_full(&self) -> bool {
        let limits = self.connection.state.gateway.options.outbox;
        self.held.front().is_some_and(|it| !it.is_due())
            && (self.held.len() >= limits.messages_max || self.held_bytes >= limits.bytes_max)
    }

    /// Returns the next message that the session has to handle. It sets `core.request_faults`, which the caller
    /// must reset afterwards.
    pub fn next_message(&mut self, core: &mut OrderCore) -> Option<Vec<u8>> {
        let Held { mut bytes, call, .. } = self.held.pop_front_if(|it| it.is_due())?;
        self.held_bytes -= bytes.len();
        let Some(call) = call else { return Some(bytes) };
        let mut faults = call.request.faults();
        match call.handling {
            Handling::Substitute if call.fix.method == CONNECT => {
                self.reject_logon(&call);
                return None;
            }
            Handling::Substitute => {
                bytes = wire::test_request(&bytes, &call.fix.substitute_id())?;
            }
            Handling::Reject => faults.rejection = injected_error(&call.request).map(Box::new),
            Handling::Execute | Handling::ExecuteLate => {}
        }
        if call.fix.expects_response() {
            self.running.drain(..self.running.len().saturating_sub(RUNNING_MAX - 1));
            self.running.push_back(call);
        }
        core.request_faults = faults;
        Some(bytes)
    }

    /// A Logout would take a number of the standard session that the log does not know, so that dialect gets
    /// no message.
    fn reject_logon(&mut self, call: &Call) {
        (self.is_rejected, self.held_bytes) = (true, 0);
        self.held.clear();
        let close = Cut::Close(1001);
        let outcome = match self.is_standard() {
            true => Outcome::Cut(close, None),
            false => call.request.outcome(None),
        };
        call.request.log(&self.connection.state, &outcome, Executed::No);
        self.respond(call, outcome, None);
        let rule = call.request.plan.rule().map(str::to_owned);
        let end = Outgoing { cut: Some(close), rule, ..Outgoing::default() };
        self.connection.send_in_order(end, call.request.plan.response_delay());
    }

    /// Sends the error of a request that is executed late.
    fn respond_early(&mut self, call: &Call) {
        let outcome = call.request.outcome(None);
        call.request.log(&self.connection.state, &outcome, Executed::Late);
        self.respond(call, outcome, None);
    }
}

impl Held {
    fn is_due(&self) -> bool {
        self.delay.as_ref().is_none_or(|is_over| is_over.load(Ordering::Relaxed))
    }
}

fn handling(request: &Request, fix: &FixRequest) -> Handling {
    let is_order =
        Method::of_label(fix.method).is_some_and(|method| method.kind().changes_orders());
    let is_definite = injected_error(request).is_some_and(|it| !UNKNOWN_OUTCOME.contains(&it.code));
    match request.plan.executed() {
        _ if request.plan.exclusive.is_none() => Handling::Execute,
        Executed::Yes if is_order => Handling::Execute,
        Executed::Late => Handling::ExecuteLate,
        Executed::No if is_order && is_definite => Handling::Reject,
        _ => Handling::Substitute,
    }
}

fn injected_error(request: &Request) -> Option<ApiError> {
    match request.outcome::<()>(None) {
        Outcome::Injected(Injected::Api(error), _) => Some(error),
        _ => None,
    }
}
