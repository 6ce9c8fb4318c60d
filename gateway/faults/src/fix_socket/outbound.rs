//! The effect of rules on what a FIX session sends. Delays keep the order of its messages.

use std::sync::Arc;
use std::time::Duration;

use fix::{Message, msg_type, tag};
use gateway_core::error::ApiError;
use gateway_core::wire::intercept::Forwarded;

use super::fields::{is_resent, seq_num, text};
use super::requests::Part;
use super::{Call, FixInterceptor, Handling, Numbers, reports, wire};
use crate::connection::Message as Outgoing;
use crate::request::Outcome;
use crate::rule::types::{Action, Cut, Executed};
use crate::rule_set::{ALL_ACTIONS, Allows};

/// A message of the session: its bytes, and its fields in the text encoding.
#[derive(Clone, Copy)]
pub(super) struct Sent<'a> {
    bytes: &'a [u8],
    message: &'a Message<'a>,
}

impl FixInterceptor {
    /// Takes over the complete messages of the session, and appends what is due to `out`. `last_number` is the
    /// last MsgSeqNum that the session had used before they were taken. With `is_last`, everything
    /// is due. The core must not be locked.
    pub fn forward(
        &mut self,
        mut messages: &[u8],
        last_number: u32,
        is_last: bool,
        out: &mut Vec<u8>,
    ) -> Forwarded {
        self.dropped.clear();
        while let Some((bytes, rest)) = wire::split(messages) {
            match wire::to_text(bytes) {
                Some(text) => self.take_over(Sent { bytes, message: &Message::parse(&text) }),
                None => {
                    self.connection.client.record_unreadable();
                    self.pass(bytes.to_vec());
                }
            }
            messages = rest;
        }
        let mut due = self.connection.take_due(is_last);
        if !self.is_standard() {
            let unchanged = Numbers { of_session: last_number, sent: last_number };
            let numbers = self.numbers.get_or_insert(unchanged);
            for message in &mut due.messages {
                numbers.sent = numbers.sent.wrapping_add(1);
                wire::renumber(message, numbers.sent);
            }
            self.numbers.take_if(|it| it.sent == it.of_session && due.next.is_none());
        }
        due.messages.iter().for_each(|message| out.extend_from_slice(message));
        due.end(out)
    }

    /// The MsgSeqNums of the messages that a rule has dropped in the last call of `forward`.
    pub fn dropped(&self) -> &[u32] {
        &self.dropped
    }

    pub(super) fn is_standard(&self) -> bool {
        self.logon.as_ref().is_some_and(|it| it.is_standard)
    }

    fn take_over(&mut self, sent: Sent<'_>) {
        let Sent { bytes, message } = sent;
        if !self.is_standard() {
            let of_session = seq_num(message);
            let sent = self.numbers.map_or(of_session.wrapping_sub(1), |it| it.sent);
            self.numbers = Some(Numbers { of_session, sent });
        }
        match self.find_call(message) {
            Some((at, Part::Leading)) => {
                self.running[at].parts.extend(reports::order(message));
                self.pass(bytes.to_vec());
            }
            Some((at, Part::Last)) => {
                self.running.remove(at).into_iter().for_each(|call| self.complete(call, sent));
            }
            None if msg_type::is_gap_filled(message.msg_type()) && self.connection.is_mute() => {}
            None => self.send(sent, Outgoing::of(bytes.to_vec()), Duration::ZERO),
        }
    }

    /// Returns the index of the running request to whose response the message belongs.
    fn find_call(&self, message: &Message<'_>) -> Option<(usize, Part)> {
        if is_resent(message) {
            return None;
        }
        let part = |call: &Call| match (call.handling, message.msg_type()) {
            (Handling::Substitute, msg_type::HEARTBEAT) => {
                (text(message, tag::TEST_REQ_ID) == call.fix.substitute_id()).then_some(Part::Last)
            }
            (Handling::Substitute, sent) if sent != msg_type::REJECT => None,
            _ => call.fix.part_of_response(message),
        };
        self.running.iter().enumerate().find_map(|(at, call)| Some((at, part(call)?)))
    }

    /// Applies the plan of a request to the last message of its response.
    fn complete(&mut self, mut call: Call, sent: Sent<'_>) {
        let real = reports::response(&call.fix, sent.message, std::mem::take(&mut call.parts));
        let (real, executed) = match call.handling {
            Handling::Execute => (Some(real), Executed::Yes),
            // A standard session ignores an order after a gap, and then executes its resend.
            Handling::Reject if real.status == 200 => (Some(real), Executed::Yes),
            Handling::Reject | Handling::Substitute => (None, Executed::No),
            Handling::ExecuteLate => {
                call.request.report_late(&self.connection.state, &real);
                return self.send(sent, Outgoing::of(sent.bytes.to_vec()), Duration::ZERO);
            }
        };
        if sent.message.msg_type() == msg_type::MARKET_DATA_REQUEST_REJECT {
            self.subscriptions.remove(&call.fix.id);
        }
        let outcome = call.request.outcome(real);
        call.request.log(&self.connection.state, &outcome, executed);
        let is_withheld = matches!(outcome, Outcome::Cut(..));
        let silenced_by = (!is_withheld)
            .then(|| self.connection.silences_response(self.connection.state.position()));
        match silenced_by.flatten() {
            Some(rule) => {
                self.dropped.push(seq_num(sent.message));
                call.request.record(&outcome, Some(&rule));
            }
            None => self.respond(&call, outcome, Some(sent)),
        }
    }

    /// Sends what the client gets for a request. It takes the place of `sent`, if there is such a message.
    pub(super) fn respond(&mut self, call: &Call, outcome: Outcome<()>, sent: Option<Sent<'_>>) {
        let Some(logon) = &self.logon else { return };
        let plan = &call.request.plan;
        let number = sent.map_or(0, |it| seq_num(it.message));
        let error = |error: &ApiError| wire::error(logon, &call.fix, number, error);
        let (bytes, cut) = match (&outcome, sent) {
            (Outcome::Cut(Cut::Hang, _), _) => return call.request.record(&outcome, None),
            (Outcome::Cut(cut, Some(_)), Some(sent)) => (sent.bytes.to_vec(), Some(*cut)),
            (Outcome::Cut(cut, _), _) => (error(&ApiError::timeout()), Some(*cut)),
            (Outcome::Injected(injected, _), _) => {
                let injected = injected.clone().into_error();
                let is_rejection = |it: &Sent<'_>| {
                    call.handling == Handling::Reject
                        && reports::error(it.message).is_some_and(|it| it.code == injected.code)
                };
                (
                    sent.filter(is_rejection)
                        .map_or_else(|| error(&injected), |it| it.bytes.into()),
                    None,
                )
            }
            (Outcome::Real(_), Some(sent)) if plan.adds_fields => {
                (wire::add_field(sent.bytes), None)
            }
            (Outcome::Real(_), sent) => (sent.map_or_else(Vec::new, |it| it.bytes.into()), None),
        };
        // The report that acknowledges an order is an event too, so the rules for user data can hit it.
        let is_report = |it: &Sent<'_>| it.message.msg_type() != msg_type::MARKET_DATA_SNAPSHOT;
        let real = sent.filter(|it| matches!(outcome, Outcome::Real(_)) && is_report(it));
        let message = Outgoing {
            cut,
            rule: plan.rule().map(str::to_owned),
            response: Some((Arc::clone(&call.request), outcome)),
            ..Outgoing::of(bytes)
        };
        match real {
            Some(sent) => self.send(sent, message, plan.response_delay()),
            None => self.connection.send_in_order(message, plan.response_delay()),
        }
    }

    /// Queues a message after `delay`, and applies the rules to it if it is an event.
    fn send(&mut self, sent: Sent<'_>, mut outgoing: Outgoing, delay: Duration) {
        let has_reports = self.logon.as_ref().is_some_and(|it| it.has_reports);
        let book_stream = self.subscriptions.get(text(sent.message, tag::MD_REQ_ID)).copied();
        let json = reports::user_event(sent.message).filter(|_| has_reports);
        let Some(json) = json.or_else(|| reports::market_event(sent.message, book_stream)) else {
            return self.connection.send_in_order(outgoing, delay);
        };
        let json = json.to_string();
        let event = self.connection.parse_event(&json);
        let mut plan = self.connection.decide_event(&event, self.allows(sent.message));
        plan.after += delay;
        if plan.adds_fields {
            outgoing.bytes = wire::add_field(&outgoing.bytes);
        }
        if matches!(plan.exclusive, Some(Action::Drop | Action::Silence { .. })) {
            self.dropped.push(seq_num(sent.message));
        }
        // A standard session ends if a number comes again without PossDupFlag. A swapped message may come
        // after its resend.
        let mut copy = None;
        match plan.exclusive.as_ref().filter(|_| self.is_standard()) {
            Some(Action::Repeat) => copy = Some(wire::as_duplicate(&outgoing.bytes)),
            Some(Action::Swap { .. }) => outgoing.bytes = wire::as_duplicate(&outgoing.bytes),
            _ => {}
        }
        self.connection.send_event(&event, &plan, outgoing, copy);
    }

    /// Returns the actions that have an effect on an event.
    fn allows(&self, message: &Message<'_>) -> Allows {
        match (self.is_standard(), is_resent(message)) {
            (false, _) => ALL_ACTIONS,
            (true, false) => |it| *it != Action::Novelty,
            (true, true) => |it| matches!(it, Action::Silence { .. }),
        }
    }

    fn pass(&self, bytes: Vec<u8>) {
        self.connection.send_in_order(Outgoing::of(bytes), Duration::ZERO);
    }
}
