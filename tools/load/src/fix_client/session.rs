//! The client's side of a FIX session, without I/O: Logon, sequence numbers, and resends in both directions.

use std::collections::VecDeque;

use fix::time::{self, Precision};
use fix::{Fields, Header, Message, Version, msg_type, tag};
use protocol::Stamp;

use super::key::FixKey;
use crate::session::SessionError;

/// HeartBtInt, in seconds. The session sends no heartbeats by itself, but responds to a TestRequest.
const HEARTBEAT_S: u32 = 30;
/// The number of application messages that a resumable session keeps. Older ones are gap-filled.
const KEPT_MAX: usize = 100_000;
/// MessageHandling (25035): the server runs messages in the order of their numbers.
const SEQUENTIAL: u32 = 2;

#[derive(Debug)]
struct SentMessage {
    number: u32,
    msg_type: &'static str,
    time: Stamp,
    body: Vec<u8>,
}

#[derive(Debug)]
pub struct FixSession {
    key: FixKey,
    sender_comp_id: String,
    pub target_comp_id: String,
    /// Only standard FIX has another one than 4.4.
    pub version: Version,
    /// Its numbers go on in the next connection.
    is_resumable: bool,
    /// Both directions are in FIX SBE.
    pub is_sbe: bool,
    is_logged_on: bool,
    next_outbound: u32,
    next_inbound: u32,
    /// The number that revealed the last gap. The ResendRequest for that gap is not repeated.
    gap_end: u32,
    sent: VecDeque<SentMessage>,
}

impl FixSession {
    /// Creates a session whose numbers start at 1 with every Logon.
    pub fn new(key: FixKey, sender_comp_id: &str) -> FixSession {
        let target = if matches!(key, FixKey::Hmac(_)) { "OUTCRY" } else { "SPOT" };
        FixSession {
            key,
            sender_comp_id: sender_comp_id.to_owned(),
            target_comp_id: target.to_owned(),
            version: Version::Fix44,
            is_resumable: false,
            is_sbe: false,
            is_logged_on: false,
            next_outbound: 1,
            next_inbound: 1,
            gap_end: 0,
            sent: VecDeque::new(),
        }
    }

    /// Creates a standard session that keeps its numbers and messages from one connection to the next. Its
    /// SenderCompID must be new to the account.
    pub fn resumable(credentials: sdk::Credentials, sender_comp_id: &str) -> FixSession {
        FixSession {
            is_resumable: true,
            ..FixSession::new(FixKey::Hmac(credentials), sender_comp_id)
        }
    }

    pub const fn is_standard(&self) -> bool {
        matches!(self.key, FixKey::Hmac(_))
    }

    /// Whether the server has confirmed the last Logon.
    pub const fn is_logged_on(&self) -> bool {
        self.is_logged_on
    }

    pub const fn next_inbound(&self) -> u32 {
        self.next_inbound
    }

    /// Writes the first message of a connection.
    pub fn log_on(&mut self, now: Stamp, out: &mut Vec<u8>) {
        (self.is_logged_on, self.gap_end) = (false, 0);
        if !self.is_resumable {
            (self.next_outbound, self.next_inbound) = (1, 1);
        }
        let header = self.header(msg_type::LOGON, self.next_outbound, now);
        let start = out.len();
        header.write_as(self.version, out, |fields| {
            fields.number(tag::ENCRYPT_METHOD, 0).number(tag::HEART_BT_INT, HEARTBEAT_S);
            if !self.is_resumable {
                fields.flag(tag::RESET_SEQ_NUM_FLAG, true);
            }
            match &self.key {
                FixKey::Hmac(it) => {
                    fields.text(tag::USERNAME, &it.key).text(tag::PASSWORD, &it.secret)
                }
                FixKey::Ed25519(api_key, private) => fields
                    .data(tag::RAW_DATA_LENGTH, private.sign(&signed_payload(&header)).as_bytes())
                    .text(tag::USERNAME, api_key)
                    .number(tag::MESSAGE_HANDLING, SEQUENTIAL),
            };
        });
        self.encode(out, start);
        self.next_outbound += 1;
    }

    /// In FIX SBE, converts the tag-value message that begins at `start` and ends `out`.
    #[inline]
    fn encode(&self, out: &mut Vec<u8>, start: usize) {
        if self.is_sbe {
            let frame = sbe::tag_value::from_text(&out.split_off(start));
            out.extend(frame.expect("the client's own messages fit their templates"));
        }
    }

    /// Writes a frame of FIX SBE directly, and returns its number.
    #[inline]
    pub(crate) fn send_sbe(
        &mut self,
        now: Stamp,
        out: &mut Vec<u8>,
        write_frame: impl FnOnce(&mut Vec<u8>),
    ) -> u32 {
        let start = out.len();
        write_frame(out);
        sbe::frame::finish(&mut out[start..], self.next_outbound, (now.0 / 1_000) as i64);
        self.next_outbound += 1;
        self.next_outbound - 1
    }

    /// Counts an application message that the caller has read itself, unless its number is not the next one.
    #[inline]
    pub(crate) fn accept(&mut self, number: u32) -> bool {
        let is_next = number == self.next_inbound;
        self.next_inbound += u32::from(is_next);
        is_next
    }

    /// Writes a message, and returns its number.
    #[inline]
    pub fn send(
        &mut self,
        msg_type: &'static str,
        now: Stamp,
        out: &mut Vec<u8>,
        write_body: impl FnOnce(&mut Fields<'_>),
    ) -> u32 {
        let (number, mut kept) = (self.next_outbound, None);
        let message_start = out.len();
        self.header(msg_type, number, now).write_as(self.version, out, |fields| {
            let start = fields.0.len();
            write_body(fields);
            if self.is_resumable && !msg_type::is_gap_filled(msg_type) {
                kept = Some(fields.0[start..].to_vec());
            }
        });
        self.encode(out, message_start);
        self.sent.extend(kept.map(|body| SentMessage { number, msg_type, time: now, body }));
        if self.sent.len() > KEPT_MAX {
            self.sent.pop_front();
        }
        self.next_outbound += 1;
        number
    }

    /// Asks for all messages from this number on.
    pub fn request_resend(&mut self, first: u32, now: Stamp, out: &mut Vec<u8>) {
        self.send(msg_type::RESEND_REQUEST, now, out, |fields| {
            fields.number(tag::BEGIN_SEQ_NO, first).number(tag::END_SEQ_NO, 0);
        });
    }

    /// Handles a message, and writes what the session responds. Returns `true` for the next application message
    /// or Reject in sequence. An error ends the connection. `now` is called only if there is a response.
    pub fn handle(
        &mut self,
        message: &Message<'_>,
        now: impl Fn() -> Stamp,
        out: &mut Vec<u8>,
    ) -> Result<bool, SessionError> {
        let kind = message.msg_type();
        if !self.is_logged_on && kind != msg_type::LOGON {
            // The rejection of a Logon may be outside the session's numbers.
            return Err(SessionError::Rejected { method: "Logon", response: text_of(message) });
        }
        if Version::of(message) != self.version {
            return Err(SessionError::Fix(format!(
                "a message is not in {}",
                self.version.as_str()
            )));
        }
        self.is_logged_on = true;
        let number = number_of(message, tag::MSG_SEQ_NUM)?;
        if number < self.next_inbound {
            return match message.flag(tag::POSS_DUP_FLAG) {
                Ok(Some(true)) => self.skip_filled_gap(message).map(|()| false),
                _ if kind == msg_type::LOGOUT => Err(logout(message)),
                _ => Err(SessionError::Fix(format!(
                    "message {number} has no PossDupFlag, but {} is next",
                    self.next_inbound
                ))),
            };
        }
        let is_next = number == self.next_inbound;
        self.next_inbound += u32::from(is_next);
        match kind {
            msg_type::LOGOUT => return Err(logout(message)),
            // Both sides may have a gap, so this cannot wait for its turn.
            msg_type::RESEND_REQUEST => self.resend(message, now(), out)?,
            msg_type::SEQUENCE_RESET if is_next => self.skip_filled_gap(message)?,
            msg_type::TEST_REQUEST => {
                let id = message.get(tag::TEST_REQ_ID).unwrap_or_default();
                self.send(msg_type::HEARTBEAT, now(), out, |it| _ = it.text(tag::TEST_REQ_ID, id));
            }
            _ => {}
        }
        // A message after a gap is dropped. The request has no end, so that message is resent too.
        if !is_next && self.next_inbound > self.gap_end {
            self.gap_end = number;
            self.request_resend(self.next_inbound, now(), out);
        }
        Ok(is_next && !msg_type::is_gap_filled(kind))
    }

    /// A gap fill may begin at a number that was received already, and end after the next one.
    fn skip_filled_gap(&mut self, message: &Message<'_>) -> Result<(), SessionError> {
        if message.msg_type() == msg_type::SEQUENCE_RESET {
            self.next_inbound = self.next_inbound.max(number_of(message, tag::NEW_SEQ_NO)?);
        }
        Ok(())
    }

    /// Responds to a ResendRequest: with the kept messages, and with a gap fill for each run of others.
    fn resend(
        &self,
        request: &Message<'_>,
        now: Stamp,
        out: &mut Vec<u8>,
    ) -> Result<(), SessionError> {
        let mut next = number_of(request, tag::BEGIN_SEQ_NO)?;
        let end = match number_of(request, tag::END_SEQ_NO)? {
            0 => self.next_outbound,
            last => self.next_outbound.min(last + 1),
        };
        let again = |msg_type, number, first_sent: Stamp| Header {
            orig_sending_time: Some(first_sent.min(now)),
            ..self.header(msg_type, number, now)
        };
        let fill_gap = |first: u32, end: u32, out: &mut Vec<u8>| {
            if first < end {
                again(msg_type::SEQUENCE_RESET, first, now).write_as(self.version, out, |fields| {
                    fields.flag(tag::GAP_FILL_FLAG, true).number(tag::NEW_SEQ_NO, end);
                });
            }
        };
        let kept = self.sent.range(self.sent.partition_point(|it| it.number < next)..);
        for sent in kept.take_while(|it| it.number < end) {
            fill_gap(next, sent.number, out);
            let header = again(sent.msg_type, sent.number, sent.time);
            header.write_as(self.version, out, |fields| fields.0.extend_from_slice(&sent.body));
            next = sent.number + 1;
        }
        fill_gap(next, end, out);
        Ok(())
    }

    fn header<'a>(&'a self, msg_type: &'a str, msg_seq_num: u32, now: Stamp) -> Header<'a> {
        Header {
            msg_type,
            sender_comp_id: self.sender_comp_id.as_bytes(),
            target_comp_id: self.target_comp_id.as_bytes(),
            msg_seq_num,
            sending_time: now,
            precision: Precision::Milliseconds,
            orig_sending_time: None,
        }
    }
}

/// Returns what the Logon of Binance FIX signs: five fields of its header, with separators between them.
fn signed_payload(header: &Header<'_>) -> Vec<u8> {
    let Header { msg_type, sender_comp_id, target_comp_id, msg_seq_num, .. } = header;
    let number = msg_seq_num.to_string();
    let mut sent = Vec::new();
    time::write(header.sending_time, header.precision, &mut sent);
    [msg_type.as_bytes(), sender_comp_id, target_comp_id, number.as_bytes(), &sent].join(&fix::SOH)
}

/// Reads a sequence number, which has at most 31 bits.
fn number_of(message: &Message<'_>, tag: u32) -> Result<u32, SessionError> {
    let number = message.number(tag).ok().flatten().and_then(|it| i32::try_from(it).ok());
    let wrong = || SessionError::Fix(format!("a message has no sequence number in tag {tag}"));
    number.map(i32::cast_unsigned).ok_or_else(wrong)
}

fn text_of(message: &Message<'_>) -> String {
    let text = sdk::shown(message.get(tag::TEXT).unwrap_or(b"no reason given"));
    text.replace(char::is_control, " ")
}

fn logout(message: &Message<'_>) -> SessionError {
    SessionError::LoggedOut(text_of(message))
}
