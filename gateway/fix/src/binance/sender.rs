//! The outgoing messages of one session: their header, their numbers and their queue.

use std::sync::Arc;

use fix::time::Precision;
use fix::{Fields, Header, Message, RejectReason, msg_type, tag};
use gateway_core::wire::fan_out::WakeList;
use gateway_core::wire::outbox::{Close, Outbox};
use parking_lot::Mutex;
use protocol::{MILLISECOND_NS, SECOND_NS, Stamp};
use sbe::template::fix as template;
use sbe::{Writer, frame, tag_value};
use tokio::time::Instant;

use super::COMP_ID;
use crate::market_data::session::Sender as MarketDataSender;
use crate::metrics::Counts;
use crate::session::machine_time;

/// The TargetCompID of a response to a client that sent no valid SenderCompID.
const UNKNOWN_CLIENT: &str = "UNKNOWN";

/// Numbers and queues a session's messages. Clones share the numbers.
#[derive(Debug, Clone)]
pub struct Sender(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    outbox: Arc<Outbox>,
    counts: Arc<Counts>,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    client_comp_id: String,
    last_number: u32,
    last_sent: Instant,
    /// The same moment on the machine's clock.
    last_sent_at: Stamp,
    /// That of the last message.
    sending_time: Stamp,
    encoding: Encoding,
    /// The text of the Logout, or of the Reject of the Logon.
    end_reason: Option<String>,
}

/// The encoding of a session's responses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Encoding {
    Text,
    Sbe {
        /// ExecutionReportAck takes the place of ExecutionReport.
        is_mini: bool,
        /// The client asked for an earlier version of the schema than ours, and gets the previous one.
        is_deprecated: bool,
    },
}

impl Encoding {
    /// SBE for a client that names this version, until its Logon is accepted.
    pub(super) fn sbe(version: Option<u64>) -> Encoding {
        let is_deprecated = version.is_none_or(|it| it < sbe::SchemaId::FIX.version.into());
        Encoding::Sbe { is_mini: false, is_deprecated }
    }
}

impl Sender {
    pub fn new(outbox: Arc<Outbox>, counts: Arc<Counts>) -> Sender {
        let client_comp_id = UNKNOWN_CLIENT.to_owned();
        let state = Mutex::new(State {
            client_comp_id,
            last_number: 0,
            last_sent: Instant::now(),
            last_sent_at: Stamp(0),
            sending_time: Stamp(0),
            encoding: Encoding::Text,
            end_reason: None,
        });
        Sender(Arc::new(Shared { outbox, counts, state }))
    }

    /// Queues a message that is written at once.
    #[inline]
    pub fn send(&self, msg_type: &str, mut body: impl FnMut(&mut Fields<'_>)) {
        self.queue(msg_type, true, &mut body);
    }

    /// Like `send`, for a message that under load may wait briefly for the session's next response.
    #[inline]
    pub fn send_event(&self, msg_type: &str, mut body: impl FnMut(&mut Fields<'_>)) {
        self.queue(msg_type, false, &mut body);
    }

    /// Like `send_event`, for an execution report. `sbe` appends it as a frame, and is told whether to write the short
    /// form. `now` is the machine's time, which the reports of one batch of events share.
    #[inline]
    pub(super) fn send_report(
        &self,
        now: Stamp,
        mut text: impl FnMut(&mut Fields<'_>),
        sbe: impl FnOnce(&mut Vec<u8>, bool),
    ) {
        let state = &mut *self.0.state.lock();
        self.0.outbox.push_framed(false, None, |out| match state.encoding {
            Encoding::Text => self.write(state, now, out, msg_type::EXECUTION_REPORT, &mut text),
            Encoding::Sbe { is_mini, .. } => {
                self.write_sbe(state, now, out, |out| sbe(out, is_mini))
            }
        });
    }

    /// Like `send`, for a message that counts as a reject in the metrics.
    pub fn send_reject(&self, msg_type: &str, mut body: impl FnMut(&mut Fields<'_>)) {
        self.0.counts.rejects.increment();
        self.queue(msg_type, true, &mut body);
    }

    /// Sends a Logout and ends the connection. It does nothing if that has ended already.
    pub fn log_out(&self, text: &str) {
        self.send(msg_type::LOGOUT, |fields| _ = fields.text(tag::TEXT, text));
        self.close(text);
    }

    pub(super) fn raise_limits(&self) {
        self.0.outbox.raise_limits();
    }

    /// Ends the connection without a Logout.
    pub(super) fn close(&self, reason: &str) {
        self.0.state.lock().end_reason.get_or_insert_with(|| reason.to_owned());
        self.0.outbox.close(Close::LoggedOut);
    }

    /// Returns the client's SenderCompID, and why the session has ended the connection, if it has.
    pub(super) fn end(&self) -> (String, Option<String>) {
        let state = self.0.state.lock();
        (state.client_comp_id.clone(), state.end_reason.clone())
    }

    fn queue(&self, msg_type: &str, is_urgent: bool, body: &mut dyn FnMut(&mut Fields<'_>)) {
        let mut state = self.0.state.lock();
        self.0.outbox.push_framed(is_urgent, None, |out| {
            self.write(&mut state, machine_time(), out, msg_type, body)
        });
    }

    /// Appends a message with the next number.
    fn write(
        &self,
        state: &mut State,
        now: Stamp,
        out: &mut Vec<u8>,
        msg_type: &str,
        body: &mut dyn FnMut(&mut Fields<'_>),
    ) {
        if let Encoding::Sbe { is_mini, .. } = state.encoding {
            return self.write_sbe(state, now, out, |out| translate(out, msg_type, body, is_mini));
        }
        let (msg_seq_num, sending_time) = self.next_message(state, now);
        let header = Header {
            msg_seq_num,
            msg_type,
            sender_comp_id: COMP_ID.as_bytes(),
            target_comp_id: state.client_comp_id.as_bytes(),
            sending_time,
            precision: Precision::Microseconds,
            orig_sending_time: None,
        };
        header.write(out, body);
    }

    /// Completes the frame that `append` writes, with the next number.
    fn write_sbe(
        &self,
        state: &mut State,
        now: Stamp,
        out: &mut Vec<u8>,
        append: impl FnOnce(&mut Vec<u8>),
    ) {
        let start = out.len();
        append(out);
        if let Encoding::Sbe { is_deprecated: true, .. } = state.encoding {
            frame::downgrade(out, start);
        }
        let (number, sending_time) = self.next_message(state, now);
        frame::finish(&mut out[start..], number, (sending_time.0 / 1_000) as i64);
    }

    /// Returns the number and the SendingTime of the next message.
    #[inline]
    fn next_message(&self, state: &mut State, now: Stamp) -> (u32, Stamp) {
        // A response may have been queued since the batch of a report began. A larger step is one of the clock.
        let is_overtaken = (now.0..now.0 + SECOND_NS).contains(&state.sending_time.0);
        state.sending_time = if is_overtaken { state.sending_time } else { now };
        // Heartbeats need no finer time, so a burst does not read their clock for each message.
        if now.0.abs_diff(state.last_sent_at.0) > MILLISECOND_NS {
            (state.last_sent, state.last_sent_at) = (Instant::now(), now);
        }
        state.last_number = state.last_number.wrapping_add(1);
        self.0.counts.sent.increment();
        (state.last_number, state.sending_time)
    }

    pub(super) fn encoding(&self) -> Encoding {
        self.0.state.lock().encoding
    }

    pub(super) fn set_encoding(&self, encoding: Encoding) {
        self.0.state.lock().encoding = encoding;
    }

    pub fn outbox(&self) -> &Arc<Outbox> {
        &self.0.outbox
    }

    pub(super) fn last_number(&self) -> u32 {
        self.0.state.lock().last_number
    }

    pub(super) fn set_client_comp_id(&self, comp_id: &str) {
        comp_id.clone_into(&mut self.0.state.lock().client_comp_id);
    }

    pub(super) fn last_sent(&self) -> Instant {
        self.0.state.lock().last_sent
    }
}

impl MarketDataSender for Sender {
    fn send(&self, msg_type: &str, mut body: &dyn Fn(&mut Fields<'_>), wake_list: &mut WakeList) {
        if matches!(msg_type, msg_type::REJECT | msg_type::MARKET_DATA_REQUEST_REJECT) {
            self.0.counts.rejects.increment();
        }
        let mut state = self.0.state.lock();
        self.0.outbox.publish_framed(wake_list, |out| {
            self.write(&mut state, machine_time(), out, msg_type, &mut body)
        });
    }

    fn send_sbe(&self, template: u16, block_length: u16, body: &[u8], wake_list: &mut WakeList) {
        let mut state = self.0.state.lock();
        self.0.outbox.publish_framed(wake_list, |out| {
            self.write_sbe(&mut state, machine_time(), out, |out| {
                frame::begin(out, template, block_length);
                out.extend_from_slice(body);
            });
        });
    }
}

/// Appends the SBE frame for the tag-value fields that `body` writes, or a Reject if the schema cannot hold them.
fn translate(
    out: &mut Vec<u8>,
    msg_type: &str,
    body: &mut dyn FnMut(&mut Fields<'_>),
    is_mini: bool,
) {
    let mut text = Vec::new();
    body(&mut Fields(&mut text));
    let message = Message::parse(&text);
    let template = match tag_value::template_of(msg_type, &message) {
        template::EXECUTION_REPORT if is_mini => template::EXECUTION_REPORT_ACK,
        template => template,
    };
    if let Err(error) = tag_value::append_frame(template, &message, out) {
        frame::begin(out, template::REJECT, 13);
        let mut writer = Writer(out);
        writer
            .optional_u32(None)
            .optional_u32(None)
            .u8(RejectReason::Other as u8)
            .i32(-1000)
            .text8("");
        writer.text16(&format!(
            "A message of type {msg_type} cannot be encoded in SBE, because {error}."
        ));
    }
}
