//! Messages that a session sends, before and after they have a number.

use std::borrow::Cow;
use std::time::Duration;

use fix::time::Precision;
use fix::{Fields, Header, Reject, msg_type, tag};
use protocol::fix_session::{CompId, FIX_BODY_LENGTH_MAX, FixSessionAction, FixSessionUpdate};
use protocol::{AccountId, Bytes, Stamp, Text};

use crate::packed::unpack;

/// The longest Text (58), and the longest value of a client that is sent back. With these, every body fits into
/// [`FIX_BODY_LENGTH_MAX`].
const TEXT_LENGTH_MAX: usize = 200;
pub(crate) const ECHO_LENGTH_MAX: usize = 64;

/// A message that has no number yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outgoing {
    /// `Send`, or a status request that the store responds to.
    pub action: FixSessionAction,
    pub msg_type: &'static str,
    pub body: Vec<u8>,
    /// The MsgSeqNum of the request whose result it reports, or 0.
    pub responds_to: u32,
}

impl Outgoing {
    pub fn new(msg_type: &'static str, write: impl FnOnce(&mut Fields<'_>)) -> Outgoing {
        let mut body = Vec::new();
        write(&mut Fields(&mut body));
        debug_assert!(body.len() <= FIX_BODY_LENGTH_MAX, "{}", fix::shown(&body));
        Outgoing { action: FixSessionAction::Send, msg_type, body, responds_to: 0 }
    }

    /// The Logon that confirms the client's.
    pub fn logon(heartbeat: Duration, resets: bool) -> Outgoing {
        let response = Outgoing::new(msg_type::LOGON, |fields| {
            fields.char(tag::ENCRYPT_METHOD, b'0');
            fields.number(tag::HEART_BT_INT, heartbeat.as_secs());
            if resets {
                fields.flag(tag::RESET_SEQ_NUM_FLAG, true);
            }
        });
        let action =
            if resets { FixSessionAction::LogonWithReset } else { FixSessionAction::Logon };
        Outgoing { action, ..response }
    }

    pub fn logout(text: &str) -> Outgoing {
        Outgoing::new(msg_type::LOGOUT, |fields| write_text(fields, text))
    }

    pub(crate) fn resend_request(begin: u32) -> Outgoing {
        Outgoing::new(msg_type::RESEND_REQUEST, |fields| {
            fields.number(tag::BEGIN_SEQ_NO, begin).number(tag::END_SEQ_NO, 0);
        })
    }

    /// A session-level Reject of the message with this number and type.
    pub fn reject(number: u32, rejected_type: &str, reject: &Reject) -> Outgoing {
        Outgoing::new(msg_type::REJECT, |fields| {
            fields.number(tag::REF_SEQ_NUM, number);
            if let Some(tag) = reject.tag.and_then(|it| i32::try_from(it).ok()) {
                fields.number(tag::REF_TAG_ID, tag);
            }
            fields.text(tag::REF_MSG_TYPE, echoed(rejected_type));
            fields.number(tag::SESSION_REJECT_REASON, reject.reason as u8);
            write_text(fields, &reject.text);
        })
    }

    pub fn news(headline: &str, text: &str) -> Outgoing {
        Outgoing::new(msg_type::NEWS, |fields| {
            fields.text(tag::HEADLINE, headline).number(tag::NO_LINES_OF_TEXT, 1);
            write_text(fields, text);
        })
    }

    /// A BusinessMessageReject for a type of message that this port does not support.
    pub fn unsupported(number: u32, rejected_type: &str, text: &str) -> Outgoing {
        Outgoing::business_reject(number, rejected_type, b'3', text)
    }

    /// A BusinessMessageReject with the reason "other".
    pub fn failed(number: u32, rejected_type: &str, text: &str) -> Outgoing {
        Outgoing::business_reject(number, rejected_type, b'0', text)
    }

    fn business_reject(number: u32, rejected_type: &str, reason: u8, text: &str) -> Outgoing {
        Outgoing::new(msg_type::BUSINESS_MESSAGE_REJECT, |fields| {
            fields.number(tag::REF_SEQ_NUM, number).text(tag::REF_MSG_TYPE, echoed(rejected_type));
            write_text(fields.char(tag::BUSINESS_REJECT_REASON, reason), text);
        })
    }

    /// Returns the update that sends this message in a session of the log.
    pub fn update(&self, account: AccountId, comp_id: CompId) -> FixSessionUpdate {
        FixSessionUpdate {
            account,
            comp_id,
            action: self.action,
            responds_to: self.responds_to,
            msg_type: Text::new(self.msg_type).unwrap_or_default(),
            body: Bytes::new(&self.body).unwrap_or(Bytes::EMPTY),
        }
    }

    pub(crate) fn stored(&self, stamp: Stamp) -> StoredMessage<'_> {
        StoredMessage::new(self.msg_type, &self.body, stamp)
    }
}

pub(crate) fn write_text(fields: &mut Fields<'_>, text: &str) {
    fields.text(tag::TEXT, &text[..text.floor_char_boundary(TEXT_LENGTH_MAX)]);
}

/// Returns the part of a client's value that is sent back.
pub(crate) fn echoed(value: &str) -> &str {
    &value[..value.floor_char_boundary(ECHO_LENGTH_MAX)]
}

/// Returns a client's value that is sent back whole, or rejects it as too long.
pub fn check_length(tag: u32, value: &str, bytes_max: usize) -> Result<&str, Reject> {
    if value.len() > bytes_max {
        return Err(Reject::value(tag, &format!("at most {bytes_max} bytes long")));
    }
    Ok(value)
}

/// A message that is kept for resends.
#[derive(Debug, Clone, Copy)]
pub struct StoredMessage<'a> {
    pub msg_type: &'a str,
    /// The log time at which it got its number.
    pub stamp: Stamp,
    pub(crate) body: &'a [u8],
    /// The body is [packed](crate::packed), and no FIX text yet.
    pub(crate) is_packed: bool,
}

impl<'a> StoredMessage<'a> {
    pub(crate) const fn new(msg_type: &'a str, body: &'a [u8], stamp: Stamp) -> StoredMessage<'a> {
        StoredMessage { msg_type, stamp, body, is_packed: false }
    }

    /// The body as FIX text.
    pub fn text(&self) -> Cow<'a, [u8]> {
        if self.is_packed { unpack(self.body).into() } else { self.body.into() }
    }
}

impl PartialEq for StoredMessage<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.msg_type == other.msg_type && self.stamp == other.stamp && self.text() == other.text()
    }
}

impl Eq for StoredMessage<'_> {}

/// The two parties of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CompIds {
    pub exchange: CompId,
    pub client: CompId,
}

impl CompIds {
    /// Returns the header of the messages to the client, without a type and a number. `now` is the machine's time.
    #[inline]
    pub fn header(&self, now: Stamp) -> Header<'_> {
        Header {
            msg_type: "",
            sender_comp_id: self.exchange.as_bytes(),
            target_comp_id: self.client.as_bytes(),
            msg_seq_num: 0,
            sending_time: now,
            precision: Precision::Milliseconds,
            orig_sending_time: None,
        }
    }
}
