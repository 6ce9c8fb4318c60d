//! The fields of a received message.

use protocol::Stamp;
use wide::u8x16;

use crate::{Reject, RejectReason, SOH, parse_number, tag, time};

/// A tag and its value, which is not empty.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Field<'a> {
    pub tag: u32,
    pub value: &'a [u8],
}

/// The fields of a message in the order received, including header and trailer.
#[derive(Debug, Clone, Eq)]
pub struct Message<'a> {
    pub fields: Vec<Field<'a>>,
    /// The first malformed field. It is not in `fields`, but those after it are, so that a Reject can name the
    /// message.
    pub error: Option<Reject>,
    /// Empty unless the fields were parsed.
    bytes: &'a [u8],
    /// The same if they are UTF-8, else empty. One check of all costs less than one of each value.
    text: &'a str,
    /// For each [`slot`]: no field before this index has a tag of that slot.
    starts: [u8; SLOTS],
    /// Two fields have tags of the same slot.
    has_shared_slot: bool,
    /// No tag is above this. The tags of a usual order are low, and a high one may share its slot with one of them.
    tag_max: u32,
    /// The fields were parsed, and each has ended at the first separator.
    is_plain: bool,
}

/// The private fields only speed up reading, so they do not count.
impl PartialEq for Message<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.fields == other.fields && self.error == other.error
    }
}

impl Default for Message<'_> {
    fn default() -> Self {
        Message::of(Vec::new())
    }
}

/// Enough for an order or its report, so that parsing allocates once.
const FIELDS_EXPECTED: usize = 40;

const SLOTS: usize = 64;

/// The tags of a usual order each have a slot of their own.
const fn slot(tag: u32) -> usize {
    tag as usize % SLOTS
}

/// Returns the tag of the data field whose length this tag gives. Such a value may contain separators.
const fn data_tag(length_tag: u32) -> Option<u32> {
    match length_tag {
        93 => Some(89),
        90 | 95 | 212 | 348 | 350 | 352 | 354 | 356 | 358 | 360 | 362 | 364 | 445 | 618 | 621 => {
            Some(length_tag + 1)
        }
        _ => None,
    }
}

/// Reads a well-formed field, without its separator, whose tag has up to five digits.
#[inline(always)]
fn plain_field(bytes: &[u8]) -> Option<Field<'_>> {
    let (tag, value) = match bytes {
        [a, b, b'=', value @ ..] => (plain_tag([a, b])?, value),
        [a, b, c, b'=', value @ ..] => (plain_tag([a, b, c])?, value),
        [a, b'=', value @ ..] => (plain_tag([a])?, value),
        [a, b, c, d, b'=', value @ ..] => (plain_tag([a, b, c, d])?, value),
        [a, b, c, d, e, b'=', value @ ..] => (plain_tag([a, b, c, d, e])?, value),
        _ => return None,
    };
    (tag != 0 && !value.is_empty()).then_some(Field { tag, value })
}

#[inline(always)]
fn plain_tag<const N: usize>(digits: [&u8; N]) -> Option<u32> {
    digits.into_iter().try_fold(0, |tag, byte| {
        let digit = u32::from(*byte).wrapping_sub(b'0'.into());
        (digit < 10).then(|| 10 * tag + digit)
    })
}

/// Separators are searched in this many bytes at once.
const BLOCK_BYTES: usize = 64;

/// Returns a bit for each separator among at most [`BLOCK_BYTES`].
#[inline(always)]
fn separators(bytes: &[u8]) -> u64 {
    let mut padded = [0; BLOCK_BYTES];
    let block = bytes.first_chunk().unwrap_or_else(|| {
        padded[..bytes.len()].copy_from_slice(bytes);
        &padded
    });
    let marks = |part: &[u8; 16]| u8x16::from(*part).simd_eq(u8x16::splat(SOH)).to_bitmask();
    block.as_chunks().0.iter().rfold(0, |all, part| all << 16 | u64::from(marks(part)))
}

impl<'a> Message<'a> {
    pub const fn of(fields: Vec<Field<'a>>) -> Message<'a> {
        Message {
            fields,
            error: None,
            bytes: &[],
            text: "",
            starts: [0; SLOTS],
            has_shared_slot: true,
            tag_max: u32::MAX,
            is_plain: false,
        }
    }

    /// Splits a complete message, or only a body, into its fields.
    pub fn parse(bytes: &'a [u8]) -> Message<'a> {
        let mut fields = Vec::with_capacity(FIELDS_EXPECTED);
        let mut error = None;
        let mut is_plain = true;
        let mut start = 0;
        // Nearly all messages have only plain fields. From the first other one on, the rest is read byte by byte.
        'blocks: for (number, block) in bytes.chunks(BLOCK_BYTES).enumerate() {
            let mut ends = separators(block);
            while ends != 0 {
                let end = number * BLOCK_BYTES + ends.trailing_zeros() as usize;
                ends &= ends - 1;
                let field = plain_field(&bytes[start..end]);
                let Some(field) = field.filter(|field| data_tag(field.tag).is_none()) else {
                    break 'blocks;
                };
                fields.push(field);
                start = end + 1;
            }
        }
        while let Some(rest @ [_, ..]) = bytes.get(start..) {
            is_plain = false;
            let mut end = rest.iter().position(|byte| *byte == SOH).unwrap_or(rest.len());
            match Message::field(fields.last(), rest, &mut end) {
                Ok(field) => fields.push(field),
                Err(reject) => drop(error.get_or_insert(reject)),
            }
            start += end + 1;
        }
        let mut starts = [u8::MAX; SLOTS];
        let mut has_shared_slot = false;
        let mut tag_max = 0;
        for (index, field) in fields.iter().enumerate() {
            match &mut starts[slot(field.tag)] {
                first @ &mut u8::MAX => *first = u8::try_from(index).unwrap_or(u8::MAX),
                _ => has_shared_slot = true,
            }
            tag_max |= field.tag;
        }
        let text = simdutf8::basic::from_utf8(bytes).unwrap_or_default();
        Message { fields, error, bytes, text, starts, has_shared_slot, tag_max, is_plain }
    }

    /// Reads the field at the start of `rest`. `end` is the first separator; a data field moves it.
    #[cold]
    fn field(
        previous: Option<&Field<'a>>,
        rest: &'a [u8],
        end: &mut usize,
    ) -> Result<Field<'a>, Reject> {
        let equals = rest[..*end].iter().position(|it| *it == b'=');
        let tag = equals.and_then(|at| u32::try_from(parse_number(&rest[..at])?).ok());
        let (Some(equals), Some(tag @ 1..)) = (equals, tag) else {
            let text = "A field does not begin with a tag number.".into();
            return Err(Reject { tag: None, reason: RejectReason::InvalidTagNumber, text });
        };
        if let Some(length) = previous.filter(|it| data_tag(it.tag) == Some(tag)) {
            let data_end = parse_number(length.value)
                .and_then(|it| usize::try_from(it).ok()?.checked_add(equals + 1))
                .filter(|it| rest.get(*it) == Some(&SOH));
            *end = data_end
                .ok_or_else(|| Reject::value(length.tag, &format!("the length of tag {tag}")))?;
        }
        match &rest[equals + 1..*end] {
            [] => {
                let text = format!("Tag {tag} has no value.");
                Err(Reject::new(tag, RejectReason::TagWithoutValue, text))
            }
            value => Ok(Field { tag, value }),
        }
    }

    /// Returns MsgType; empty if it is missing or not text.
    #[inline]
    pub fn msg_type(&self) -> &'a str {
        self.get(tag::MSG_TYPE).and_then(|value| self.as_text(value)).unwrap_or("")
    }

    /// Returns the first value of a tag.
    #[inline]
    pub fn get(&self, tag: u32) -> Option<&'a [u8]> {
        if self.may_have_tags_from(tag) { self.all(tag).next() } else { None }
    }

    /// Returns the bytes that were parsed. They are empty for a message that was made of fields.
    #[inline]
    pub const fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Returns true only if all values are printable ASCII. It is quicker than a check of each.
    pub fn is_known_as_printable(&self) -> bool {
        let is_allowed = |byte: &u8| (b' '..=b'~').contains(byte) | (*byte == SOH);
        self.is_plain && self.bytes.iter().fold(true, |all, byte| all & is_allowed(byte))
    }

    /// Returns false only if no tag appears twice.
    #[inline]
    pub const fn may_repeat_tags(&self) -> bool {
        self.has_shared_slot
    }

    /// Returns false only if all tags are lower than this one.
    #[inline]
    pub const fn may_have_tags_from(&self, tag: u32) -> bool {
        tag <= self.tag_max
    }

    /// Returns every value of a tag.
    #[inline]
    pub fn all(&self, tag: u32) -> impl Iterator<Item = &'a [u8]> {
        let candidates = self.fields.get(usize::from(self.starts[slot(tag)])..).unwrap_or_default();
        candidates.iter().filter(move |field| field.tag == tag).map(|field| field.value)
    }

    #[inline]
    pub fn text(&self, tag: u32) -> Result<Option<&'a str>, Reject> {
        self.read(tag, "UTF-8 text", |value| self.as_text(value))
    }

    /// Returns a value as text, if it is UTF-8. That takes no new check for a value of this message.
    #[inline]
    pub fn as_text(&self, value: &'a [u8]) -> Option<&'a str> {
        let start = value.as_ptr().addr().wrapping_sub(self.text.as_ptr().addr());
        let checked = self.text.get(start..start.wrapping_add(value.len()));
        checked.or_else(|| str::from_utf8(value).ok())
    }

    #[inline]
    pub fn required(&self, tag: u32) -> Result<&'a str, Reject> {
        self.text(tag)?.ok_or_else(|| Reject::missing(tag))
    }

    #[inline]
    pub fn number(&self, tag: u32) -> Result<Option<u64>, Reject> {
        self.read(tag, "a whole number without a sign", parse_number)
    }

    #[inline]
    pub fn flag(&self, tag: u32) -> Result<Option<bool>, Reject> {
        self.read(tag, "Y or N", |it| matches!(it, b"Y" | b"N").then_some(it == b"Y"))
    }

    #[inline]
    pub fn time(&self, tag: u32) -> Result<Option<Stamp>, Reject> {
        self.read(tag, "a UTC time such as 20260131-12:00:00.000", time::parse)
    }

    #[inline]
    fn read<T>(
        &self,
        tag: u32,
        expected: &str,
        parse: impl FnOnce(&'a [u8]) -> Option<T>,
    ) -> Result<Option<T>, Reject> {
        self.get(tag).map(|it| parse(it).ok_or_else(|| Reject::format(tag, expected))).transpose()
    }
}

/// Returns a message as text for people, with `|` for the separator.
pub fn shown(message: &[u8]) -> String {
    String::from_utf8_lossy(message).replace(char::from(SOH), "|")
}
