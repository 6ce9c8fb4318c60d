//! FIX messages as bytes in either encoding, and the changes that rules make to them.

use std::borrow::Cow;

use fix::time::Precision;
use fix::{Fields, Header, Message, msg_type, tag};
use gateway_core::error::ApiError;
use protocol::{MILLISECOND_NS, Stamp};
use sbe::frame::{ENCODING_TYPE, HEADER_BYTES, SOFH_BYTES};

use super::fields::{seq_num, text};
use super::logon::{Encoding, Logon};
use super::requests::FixRequest;
use crate::binary;
use crate::lane::now_ms;

/// A tag from Binance's range that it does not use.
const NEW_TAG: u32 = 29_999;
/// The value of BusinessRejectReason that leaves the reason to the text.
const OTHER_REASON: u8 = b'0';
/// The place of MsgSeqNum in a frame of FIX SBE.
const SBE_SEQ_NUM: std::ops::Range<usize> = 14..18;
/// The tags that [`Header::write`] writes.
const HEADER_TAGS: [u32; 10] = [8, 9, 10, 34, 35, 43, 49, 52, 56, 122];

pub(super) fn encoding(bytes: &[u8]) -> Encoding {
    let is_sbe = bytes.get(4..SOFH_BYTES) == Some(&ENCODING_TYPE.to_le_bytes());
    if is_sbe { Encoding::Sbe } else { Encoding::Text }
}

/// Splits off the first of the complete messages that a session has written.
pub(super) fn split(messages: &[u8]) -> Option<(&[u8], &[u8])> {
    let length = match encoding(messages) {
        Encoding::Text => fix::frame::next(messages, usize::MAX).ok(),
        Encoding::Sbe => sbe::frame::next(messages, usize::MAX).ok(),
    };
    let length = length.flatten().unwrap_or(messages.len());
    (length > 0).then(|| messages.split_at(length))
}

/// Returns the MsgType of a message that a session has written, without reading its other fields.
pub(super) fn type_of(bytes: &[u8]) -> Option<&str> {
    match encoding(bytes) {
        Encoding::Text => {
            let field = bytes.split(|byte| *byte == fix::SOH).nth(2)?;
            str::from_utf8(field.strip_prefix(b"35=")?).ok()
        }
        Encoding::Sbe => {
            let header = sbe::FIX.header(&bytes[SOFH_BYTES..]).ok()?;
            Some(sbe::FIX.template(header.template).ok()?.msg_type)
        }
    }
}

/// Returns a message in the text encoding, or `None` if it cannot be decoded.
pub(super) fn to_text(bytes: &[u8]) -> Option<Cow<'_, [u8]>> {
    match encoding(bytes) {
        Encoding::Text => Some(Cow::Borrowed(bytes)),
        Encoding::Sbe => sbe::tag_value::to_text(bytes).ok().map(Cow::Owned),
    }
}

fn encode(text: Vec<u8>, encoding: Encoding) -> Vec<u8> {
    match encoding {
        Encoding::Text => text,
        // The schema has templates for the messages that are made here.
        Encoding::Sbe => sbe::tag_value::from_text(&text).unwrap_or_default(),
    }
}

/// Returns the rejection of a whole request: a Reject in Binance FIX, a BusinessMessageReject in standard FIX.
pub(super) fn error(logon: &Logon, request: &FixRequest, number: u32, error: &ApiError) -> Vec<u8> {
    let (msg_type, precision) = match logon.is_standard {
        true => (msg_type::BUSINESS_MESSAGE_REJECT, Precision::Milliseconds),
        false => (msg_type::REJECT, Precision::Microseconds),
    };
    let header = Header {
        msg_type,
        sender_comp_id: logon.server_comp_id.as_bytes(),
        target_comp_id: logon.client_comp_id.as_bytes(),
        msg_seq_num: number,
        sending_time: Stamp(now_ms() * MILLISECOND_NS),
        precision,
        orig_sending_time: None,
    };
    let mut message = Vec::new();
    header.write(&mut message, |fields| {
        fields.number(tag::REF_SEQ_NUM, request.seq_num).text(tag::REF_MSG_TYPE, &request.msg_type);
        match logon.is_standard {
            true => fields
                .text(tag::BUSINESS_REJECT_REF_ID, &request.id)
                .char(tag::BUSINESS_REJECT_REASON, OTHER_REASON)
                .text(tag::TEXT, format!("{} {}", error.code, error.message)),
            false => fields.number(tag::ERROR_CODE, error.code).text(tag::TEXT, &*error.message),
        };
    });
    let mut bytes = encode(message, logon.encoding);
    if logon.is_deprecated && encoding(&bytes) == Encoding::Sbe {
        sbe::frame::downgrade(&mut bytes, 0);
    }
    bytes
}

/// Returns a TestRequest with the header of a client's message.
pub(super) fn test_request(bytes: &[u8], id: &str) -> Option<Vec<u8>> {
    let (text, mut changed) = (to_text(bytes)?, Vec::new());
    let header = Header { msg_type: msg_type::TEST_REQUEST, ..header(&Message::parse(&text)) };
    header.write(&mut changed, |fields| _ = fields.text(tag::TEST_REQ_ID, id));
    Some(encode(changed, encoding(bytes)))
}

pub(super) fn renumber(bytes: &mut Vec<u8>, number: u32) {
    if encoding(bytes) == Encoding::Sbe {
        return bytes[SBE_SEQ_NUM].copy_from_slice(&number.to_le_bytes());
    }
    let message = Message::parse(bytes);
    if seq_num(&message) != number {
        *bytes = rewrite(&message, Header { msg_seq_num: number, ..header(&message) });
    }
}

/// Returns a message of standard FIX with PossDupFlag.
pub(super) fn as_duplicate(bytes: &[u8]) -> Vec<u8> {
    let message = Message::parse(bytes);
    let header = header(&message);
    rewrite(&message, Header { orig_sending_time: Some(header.sending_time), ..header })
}

/// Adds a field that no client knows.
pub(super) fn add_field(bytes: &[u8]) -> Vec<u8> {
    if encoding(bytes) == Encoding::Sbe {
        let mut frame = binary::add_field(bytes, SOFH_BYTES, HEADER_BYTES);
        let length = frame.len() as u32;
        frame[..4].copy_from_slice(&length.to_le_bytes());
        return frame;
    }
    let mut message = Message::parse(bytes);
    if message.get(NEW_TAG).is_none() {
        message.fields.push(fix::Field { tag: NEW_TAG, value: b"Y" });
    }
    rewrite(&message, header(&message))
}

fn header<'a>(message: &Message<'a>) -> Header<'a> {
    let time = |tag| message.time(tag).ok().flatten();
    let has_microseconds = text(message, tag::SENDING_TIME).len() > "20260131-12:00:00.000".len();
    Header {
        msg_type: message.msg_type(),
        sender_comp_id: text(message, tag::SENDER_COMP_ID).as_bytes(),
        target_comp_id: text(message, tag::TARGET_COMP_ID).as_bytes(),
        msg_seq_num: seq_num(message),
        sending_time: time(tag::SENDING_TIME).unwrap_or_default(),
        precision: if has_microseconds { Precision::Microseconds } else { Precision::Milliseconds },
        orig_sending_time: time(tag::ORIG_SENDING_TIME),
    }
}

fn rewrite(message: &Message<'_>, header: Header<'_>) -> Vec<u8> {
    let mut bytes = Vec::new();
    header.write(&mut bytes, |fields: &mut Fields<'_>| {
        for field in message.fields.iter().filter(|it| !HEADER_TAGS.contains(&it.tag)) {
            fields.text(field.tag, field.value);
        }
    });
    bytes
}
