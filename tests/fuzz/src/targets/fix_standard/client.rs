//! A model of a client's FIX engine, written from the session rules of FIX 4.4. It panics where an engine would
//! log out or raise an alarm.

use std::collections::BTreeMap;

use fix::time::Precision;
use fix::{Header, Message, msg_type, shown, tag};
use protocol::Stamp;

/// The highest tag of FIX 4.4.
const TAG_MAX: u32 = 956;
/// The fields that differ when a message is resent.
const TRANSPORT_TAGS: [u32; 5] = [
    tag::BODY_LENGTH,
    tag::CHECK_SUM,
    tag::POSS_DUP_FLAG,
    tag::SENDING_TIME,
    tag::ORIG_SENDING_TIME,
];

pub(super) fn encode(
    kind: &str,
    number: u32,
    first_sent: Option<Stamp>,
    now: Stamp,
    body: &[u8],
) -> Vec<u8> {
    let header = Header {
        msg_type: kind,
        sender_comp_id: b"CLIENT",
        target_comp_id: b"OUTCRY",
        msg_seq_num: number,
        sending_time: now,
        precision: Precision::Milliseconds,
        orig_sending_time: first_sent,
    };
    let mut bytes = Vec::new();
    header.write(&mut bytes, |fields| fields.0.extend_from_slice(body));
    bytes
}

/// Converts `|` to the separator.
pub(super) fn body(text: &str) -> Vec<u8> {
    text.replace('|', "\x01").into_bytes()
}

pub(super) fn logon(number: u32, now: Stamp) -> Vec<u8> {
    encode(msg_type::LOGON, number, None, now, &body("98=0|108=2|553=key|554=secret|"))
}

/// Parses a message of the exchange, and checks its form.
pub(super) fn checked(bytes: &[u8]) -> Message<'_> {
    let message = Message::parse(bytes);
    assert_eq!(fix::frame::next(bytes, 2_000), Ok(Some(bytes.len())), "{}", shown(bytes));
    assert_eq!(message.error, None, "{}", shown(bytes));
    for field in &message.fields {
        assert!(field.tag <= TAG_MAX && message.all(field.tag).count() == 1, "{}", shown(bytes));
    }
    assert!(message.fields.len() > 8 || message.msg_type() != msg_type::EXECUTION_REPORT);
    message
}

#[derive(Default)]
pub(super) struct Client {
    /// Each message that it has numbered: type, body and time. The index is the number minus 1.
    pub(super) sent: Vec<(&'static str, Vec<u8>, Stamp)>,
    /// The last number that it has processed.
    received: u32,
    /// The number at which it last asked for a resend on this connection.
    resend_requested: Option<u32>,
    pub(super) is_logged_on: bool,
    /// Every application message that has arrived, without the fields that a resend changes.
    seen: BTreeMap<u32, Vec<(u32, Vec<u8>)>>,
    /// The application messages that it has processed, in order.
    pub(super) processed: Vec<Vec<u8>>,
    pub(super) output: Vec<Vec<u8>>,
    pub(super) last_heartbeat: Vec<u8>,
    /// The numbers of processed messages that came as a resend, and of orders that it resent.
    pub(super) resends: (u32, u32),
}

impl Client {
    /// Numbers a message. While it is not logged on, the message is only stored.
    pub(super) fn send(&mut self, kind: &'static str, fields: &str, now: Stamp) {
        self.sent.push((kind, body(fields), now));
        if self.is_logged_on {
            self.output.push(encode(kind, self.sent.len() as u32, None, now, &body(fields)));
        }
    }

    /// Returns the Logon of a new connection.
    pub(super) fn log_on(&mut self, now: Stamp) -> Vec<u8> {
        (self.is_logged_on, self.resend_requested) = (false, None);
        self.output.clear();
        self.sent.push((msg_type::LOGON, Vec::new(), now));
        logon(self.sent.len() as u32, now)
    }

    pub(super) fn receive(&mut self, bytes: &[u8], now: Stamp) {
        let message = checked(bytes);
        let number = |tag| message.number(tag).ok().flatten().expect("a number") as u32;
        let (kind, own_number) = (message.msg_type(), number(tag::MSG_SEQ_NUM));
        let is_resent = message.get(tag::POSS_DUP_FLAG).is_some();
        assert!(own_number > self.received || is_resent, "a number is too low: {}", shown(bytes));
        assert!(kind != msg_type::REJECT && !shown(bytes).contains("too low"), "{}", shown(bytes));
        self.compare_with_earlier(own_number, &message);
        self.is_logged_on |= kind == msg_type::LOGON;
        if kind == msg_type::RESEND_REQUEST && own_number > self.received {
            self.resend(number(tag::BEGIN_SEQ_NO), now);
        }
        if own_number > self.received + 1
            && self.is_logged_on
            && self.resend_requested != Some(self.received)
        {
            self.request_resend(now);
        }
        if own_number != self.received + 1 {
            return;
        }
        self.received = own_number;
        let id = message.get(tag::TEST_REQ_ID).unwrap_or_default();
        match kind {
            msg_type::SEQUENCE_RESET => self.received = number(tag::NEW_SEQ_NO) - 1,
            msg_type::TEST_REQUEST => {
                self.send(msg_type::HEARTBEAT, &format!("112={}|", shown(id)), now)
            }
            msg_type::HEARTBEAT => self.last_heartbeat = id.to_vec(),
            _ if msg_type::is_gap_filled(kind) => {}
            _ => {
                self.resends.0 += u32::from(is_resent);
                self.processed.push(bytes.to_vec());
            }
        }
    }

    pub(super) fn request_resend(&mut self, now: Stamp) {
        self.resend_requested = Some(self.received);
        self.send(msg_type::RESEND_REQUEST, &format!("7={}|16=0|", self.received + 1), now);
    }

    fn compare_with_earlier(&mut self, number: u32, message: &Message<'_>) {
        if msg_type::is_gap_filled(message.msg_type()) {
            return;
        }
        let fields = message.fields.iter().filter(|it| !TRANSPORT_TAGS.contains(&it.tag));
        let fields: Vec<_> = fields.map(|it| (it.tag, it.value.to_vec())).collect();
        if let Some(earlier) = self.seen.insert(number, fields.clone()) {
            assert_eq!(earlier, fields, "message {number} has changed");
            assert!(message.get(tag::POSS_DUP_FLAG).is_some(), "message {number} came twice");
        }
    }

    fn resend(&mut self, first: u32, now: Stamp) {
        for (number, (kind, fields, at)) in (1..).zip(&self.sent).skip(first as usize - 1) {
            self.output.push(match msg_type::is_gap_filled(kind) {
                true => {
                    let fields = body(&format!("123=Y|36={}|", number + 1));
                    encode(msg_type::SEQUENCE_RESET, number, Some(now), now, &fields)
                }
                false => {
                    self.resends.1 += 1;
                    encode(kind, number, Some(*at), now, fields)
                }
            });
        }
    }
}
