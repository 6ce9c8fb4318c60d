//! Lenient readers of FIX fields. The session rejects what is malformed.

use fix::{Message, tag};

/// Returns the value of a tag; empty if it is missing or not text.
pub(super) fn text<'a>(message: &Message<'a>, tag: u32) -> &'a str {
    message.text(tag).ok().flatten().unwrap_or_default()
}

pub(super) fn number(message: &Message<'_>, tag: u32) -> Option<u64> {
    message.number(tag).ok().flatten()
}

pub(super) fn seq_num(message: &Message<'_>) -> u32 {
    number(message, tag::MSG_SEQ_NUM).and_then(|it| it.try_into().ok()).unwrap_or_default()
}

pub(super) fn is_resent(message: &Message<'_>) -> bool {
    text(message, tag::POSS_DUP_FLAG) == "Y"
}

pub(super) fn side(message: &Message<'_>) -> &'static str {
    match text(message, tag::SIDE) {
        "1" => "BUY",
        "2" => "SELL",
        _ => "",
    }
}
