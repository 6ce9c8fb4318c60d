//! The fields of a received message.

use protocol::Stamp;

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
    /// The parsed bytes if they are UTF-8, else empty. One check of all costs less than one of each value.
    text: &'a str,
    /// For each [`slot`]: no field before this index has a tag of that slot.
    starts: [u8; SLOTS],
    /// Two fields have tags of the same slot.
    has_shared_slot: bool,
    /// No tag is above this. The tags of a usual order are low, and a high one may share its slot with one of them.
    tag_max: u32,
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

/// Reads a well-formed field with a tag of up to five digits, in one pass. Returns it, and what follows it.
#[inline(always)]
fn plain_field(bytes: &[u8]) -> Option<(Field<'_>, &[u8])> {
    let (tag, rest) = plain_tag(bytes)?;
    let (value, rest) = rest.split_at_checked(separator(rest)?)?;
    let rest = rest.get(1..)?;
    (tag != 0 && !value.is_empty()).then_some((Field { tag, value }, rest))
}

/// Returns the tag, and what follows its equals sign. A fixed number of bytes needs only one check of the length.
#[inline(always)]
fn plain_tag(bytes: &[u8]) -> Option<(u32, &[u8])> {
    let mut tag = 0;
    for (index, byte) in bytes.first_chunk::<6>()?.iter().enumerate() {
        match byte {
            b'0'..=b'9' => tag = tag * 10 + u32::from(byte - b'0'),
            b'=' => return Some((tag, &bytes[index + 1..])),
            _ => return None,
        }
    }
    None
}

/// Finds the first separator, eight bytes at a time.
#[inline]
fn separator(bytes: &[u8]) -> Option<usize> {
    const ONES: u64 = u64::from_le_bytes([1; 8]);
    let (words, rest) = bytes.as_chunks::<8>();
    for (at, word) in words.iter().enumerate() {
        // A separator becomes 0, and the lowest 0 is the lowest byte that the subtraction gives a new top bit.
        let word = u64::from_le_bytes(*word) ^ (ONES * u64::from(SOH));
        let zeros = word.wrapping_sub(ONES) & !word & (ONES << 7);
        if zeros != 0 {
            return Some(8 * at + zeros.trailing_zeros() as usize / 8);
        }
    }
    rest.iter().position(|it| *it == SOH).map(|at| 8 * words.len() + at)
}

impl<'a> Message<'a> {
    pub const fn of(fields: Vec<Field<'a>>) -> Message<'a> {
        Message {
            fields,
            error: None,
            text: "",
            starts: [0; SLOTS],
            has_shared_slot: true,
            tag_max: u32::MAX,
        }
    }

    /// Splits a complete message, or only a body, into its fields.
    pub fn parse(bytes: &'a [u8]) -> Message<'a> {
        let mut fields = Vec::with_capacity(FIELDS_EXPECTED);
        let mut first_error = None;
        let mut rest = bytes;
        let mut may_be_data = false;
        while !rest.is_empty() {
            if !may_be_data && let Some((field, after)) = plain_field(rest) {
                may_be_data = data_tag(field.tag).is_some();
                fields.push(field);
                rest = after;
                continue;
            }
            let mut end = rest.iter().position(|it| *it == SOH).unwrap_or(rest.len());
            match Message::field(fields.last(), rest, &mut end) {
                Ok(field) => fields.push(field),
                Err(error) => drop(first_error.get_or_insert(error)),
            }
            may_be_data = fields.last().is_some_and(|last| data_tag(last.tag).is_some());
            rest = rest.get(end + 1..).unwrap_or_default();
        }
        let mut starts = [u8::MAX; SLOTS];
        let mut slots_used = 0u64;
        let mut tag_max = 0;
        for (index, field) in fields.iter().enumerate().rev() {
            starts[slot(field.tag)] = u8::try_from(index).unwrap_or(u8::MAX);
            slots_used |= 1 << slot(field.tag);
            tag_max |= field.tag;
        }
        Message {
            has_shared_slot: fields.len() > slots_used.count_ones() as usize,
            fields,
            error: first_error,
            text: simdutf8::basic::from_utf8(bytes).unwrap_or_default(),
            starts,
            tag_max,
        }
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
        if !self.may_have_tags_from(tag) {
            return None;
        }
        let candidates = self.fields.get(usize::from(self.starts[slot(tag)])..)?;
        candidates.iter().find(|field| field.tag == tag).map(|field| field.value)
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
    pub fn all(&self, tag: u32) -> impl Iterator<Item = &'a [u8]> {
        self.fields.iter().filter(move |it| it.tag == tag).map(|it| it.value)
    }

    #[inline]
    pub fn text(&self, tag: u32) -> Result<Option<&'a str>, Reject> {
        self.read(tag, "UTF-8 text", |value| self.as_text(value))
    }

    #[inline]
    fn as_text(&self, value: &'a [u8]) -> Option<&'a str> {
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
