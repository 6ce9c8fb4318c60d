//! Checks of a message's form: its header, and which fields its body has.

use fix::{Field, Message, RejectReason, tag};

use super::reject::{GARBLED, Reject};

/// The fields that a message body, or an entry of a repeating group, may have. There are at most 64.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Layout {
    pub(crate) required: &'static [u32],
    pub(crate) optional: &'static [u32],
}

/// The header after BeginString and BodyLength.
const HEADER: Layout = Layout {
    required: &[
        tag::MSG_TYPE,
        tag::SENDER_COMP_ID,
        tag::TARGET_COMP_ID,
        tag::MSG_SEQ_NUM,
        tag::SENDING_TIME,
    ],
    optional: &[tag::RECV_WINDOW],
};

impl Layout {
    /// Checks that each field is allowed and appears once, and that none is missing.
    pub(crate) fn check(&self, fields: &[Field<'_>]) -> Result<(), Reject> {
        let mut seen = 0u64;
        for &Field { tag, .. } in fields {
            let bit = 1 << self.position(tag).ok_or_else(|| misplaced(tag))?;
            if seen & bit != 0 {
                return Err(repeated(tag));
            }
            seen |= bit;
        }
        self.required
            .get(seen.trailing_ones() as usize)
            .map_or(Ok(()), |tag| Err(Reject::missing(*tag)))
    }

    pub(crate) fn has(&self, tag: u32) -> bool {
        self.position(tag).is_some()
    }

    fn position(&self, tag: u32) -> Option<usize> {
        self.required.iter().chain(self.optional).position(|it| *it == tag)
    }
}

/// Checks the characters and the header of a message. Returns the fields of its body.
pub(crate) fn body<'m, 'a>(message: &'m Message<'a>) -> Result<&'m [Field<'a>], Reject> {
    if let Some(error) = &message.error {
        return Err(error.clone().into());
    }
    let fields = match message.fields.as_slice() {
        [_, _, fields @ .., _] if fields.first().is_some_and(|it| it.tag == tag::MSG_TYPE) => {
            fields
        }
        _ => {
            let reject = Reject::new(GARBLED, "MsgType (35) is not the third tag in a message.");
            return Err(reject.at(tag::MSG_TYPE, RejectReason::TagOutOfRequiredOrder));
        }
    };
    if !message.is_known_as_printable()
        && let Some(field) = fields.iter().find(|it| !is_printable(it))
    {
        let text = "Only printable ASCII characters and SOH (Start of Header) are allowed.";
        return Err(Reject::new(GARBLED, text).at(field.tag, RejectReason::IncorrectDataFormat));
    }
    let (header, body) = fields.split_at(fields.iter().take_while(|it| HEADER.has(it.tag)).count());
    HEADER.check(header).map_err(|reject| {
        // A header field that seems to be missing may follow the body.
        body.iter().find(|it| HEADER.has(it.tag)).map_or(reject, |it| misplaced(it.tag))
    })?;
    Ok(body)
}

/// Returns the fields of a message's body, without checking its header.
pub(crate) fn unchecked_body<'m, 'a>(message: &'m Message<'a>) -> &'m [Field<'a>] {
    let [_begin_string, _body_length, fields @ .., _check_sum] = message.fields.as_slice() else {
        return &[];
    };
    let header_length = fields.iter().take_while(|field| HEADER.has(field.tag)).count();
    &fields[header_length..]
}

/// A symbol may also have letters that are not ASCII.
fn is_printable(field: &Field<'_>) -> bool {
    let is_text = || str::from_utf8(field.value).is_ok_and(|it| !it.contains(char::is_control));
    field.value.iter().all(|it| matches!(it, b' '..=b'~')) || field.tag == tag::SYMBOL && is_text()
}

pub(crate) fn repeated(tag: u32) -> Reject {
    let reject = Reject::new(-1171, format!("Tag '{tag}' appears more than once."));
    reject.at(tag, RejectReason::TagAppearsMoreThanOnce)
}

fn misplaced(tag: u32) -> Reject {
    if HEADER.has(tag) || [tag::BEGIN_STRING, tag::BODY_LENGTH, tag::CHECK_SUM].contains(&tag) {
        let reject = Reject::new(-1172, format!("Tag '{tag}' specified out of required order."));
        return reject.at(tag, RejectReason::TagOutOfRequiredOrder);
    }
    let reject = Reject::new(-1170, format!("Tag '{tag}' not defined for this message type."));
    reject.at(tag, RejectReason::TagNotDefinedForMessageType)
}

/// Whether this is an id of 1 to `length_max` letters, digits, `-` and `_`.
pub(crate) fn is_id(value: &[u8], length_max: usize) -> bool {
    (1..=length_max).contains(&value.len()) && accounts::ids::has_spot_characters(value)
}
