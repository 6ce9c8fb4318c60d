//! Execution reports with their values in binary. The store keeps every report and sends few of them again, so it
//! leaves the formatting of numbers and times until then. Packed reports exist only in memory.
//!
//! ```text
//!   0               2        3
//!   | tag × 8 + kind | length | value: text, or a little-endian number without its high zero bytes |
//! ```

use fix::time::Precision;
use fix::{Decimal, Fields, SOH};
use protocol::{Amount, Stamp, Text};

const TEXT: u16 = 0;
const NUMBER: u16 = 1;
const DECIMAL: u16 = 2;
const TIME: u16 = 3;
const SUFFIX: u16 = 4;
const KIND_BITS: u16 = 3;

/// The destination of a report's fields: FIX text, or [`PackedFields`].
pub(crate) trait ReportFields {
    fn text(&mut self, tag: u32, text: impl AsRef<[u8]>) -> &mut Self;
    fn inline_text<const N: usize>(&mut self, tag: u32, text: &Text<N>) -> &mut Self;
    fn char(&mut self, tag: u32, value: u8) -> &mut Self;
    fn number(&mut self, tag: u32, value: u64) -> &mut Self;
    fn decimal(&mut self, tag: u32, value: impl Decimal) -> &mut Self;
    fn time_ms(&mut self, tag: u32, stamp: Stamp) -> &mut Self;
    /// Appends a hyphen and this number to the last field.
    fn suffix(&mut self, value: u64) -> &mut Self;
}

impl ReportFields for Fields<'_> {
    #[inline(always)]
    fn text(&mut self, tag: u32, text: impl AsRef<[u8]>) -> &mut Self {
        Fields::text(self, tag, text)
    }

    #[inline(always)]
    fn inline_text<const N: usize>(&mut self, tag: u32, text: &Text<N>) -> &mut Self {
        Fields::inline_text(self, tag, text)
    }

    #[inline(always)]
    fn char(&mut self, tag: u32, value: u8) -> &mut Self {
        Fields::char(self, tag, value)
    }

    #[inline(always)]
    fn number(&mut self, tag: u32, value: u64) -> &mut Self {
        Fields::number(self, tag, value)
    }

    #[inline(always)]
    fn decimal(&mut self, tag: u32, value: impl Decimal) -> &mut Self {
        Fields::decimal(self, tag, value)
    }

    #[inline(always)]
    fn time_ms(&mut self, tag: u32, stamp: Stamp) -> &mut Self {
        self.time(tag, stamp, Precision::Milliseconds)
    }

    #[inline(always)]
    fn suffix(&mut self, value: u64) -> &mut Self {
        self.0.pop();
        self.0.push(b'-');
        fix::write_integer(value, self.0);
        self.0.push(SOH);
        self
    }
}

/// Appends packed fields to a buffer.
pub(crate) struct PackedFields<'a>(pub(crate) &'a mut Vec<u8>);

#[inline(always)]
fn header(tag: u32, kind: u16, length: usize) -> [u8; 3] {
    let key = u16::try_from(tag << KIND_BITS).expect("a report has only standard tags") | kind;
    let [low, high] = key.to_le_bytes();
    [low, high, u8::try_from(length).expect("a report has only short values")]
}

impl PackedFields<'_> {
    #[inline(always)]
    fn integer(&mut self, tag: u32, kind: u16, value: u64) -> &mut Self {
        let zero_bytes = (value.leading_zeros() / u8::BITS) as usize;
        // One copy of a fixed size needs no call.
        let mut field = [0; 11];
        field[..3].copy_from_slice(&header(tag, kind, size_of::<u64>() - zero_bytes));
        field[3..].copy_from_slice(&value.to_le_bytes());
        self.0.extend_from_slice(&field);
        self.0.truncate(self.0.len() - zero_bytes);
        self
    }
}

impl ReportFields for PackedFields<'_> {
    #[inline(always)]
    fn text(&mut self, tag: u32, text: impl AsRef<[u8]>) -> &mut Self {
        self.0.extend_from_slice(&header(tag, TEXT, text.as_ref().len()));
        self.0.extend_from_slice(text.as_ref());
        self
    }

    #[inline(always)]
    fn inline_text<const N: usize>(&mut self, tag: u32, text: &Text<N>) -> &mut Self {
        let length = text.as_bytes().len();
        self.0.extend_from_slice(&header(tag, TEXT, length));
        let end = self.0.len() + length;
        self.0.extend_from_slice(text.padded());
        self.0.truncate(end);
        self
    }

    #[inline(always)]
    fn char(&mut self, tag: u32, value: u8) -> &mut Self {
        let [low, high, length] = header(tag, TEXT, 1);
        self.0.extend_from_slice(&[low, high, length, value]);
        self
    }

    #[inline(always)]
    fn number(&mut self, tag: u32, value: u64) -> &mut Self {
        self.integer(tag, NUMBER, value)
    }

    #[inline(always)]
    fn decimal(&mut self, tag: u32, value: impl Decimal) -> &mut Self {
        let amount = value.amount();
        match u64::try_from(amount.0) {
            Ok(units) => self.integer(tag, DECIMAL, units),
            Err(_) => self.text(tag, amount.to_string()),
        }
    }

    #[inline(always)]
    fn time_ms(&mut self, tag: u32, stamp: Stamp) -> &mut Self {
        self.integer(tag, TIME, stamp.0)
    }

    #[inline(always)]
    fn suffix(&mut self, value: u64) -> &mut Self {
        self.integer(0, SUFFIX, value)
    }
}

/// Returns the FIX text of what [`PackedFields`] has written.
pub(crate) fn unpack(mut packed: &[u8]) -> Vec<u8> {
    let mut text = Vec::with_capacity(2 * packed.len());
    let mut fields = Fields(&mut text);
    while let Some((&[low, high, length], rest)) = packed.split_first_chunk() {
        let key = u16::from_le_bytes([low, high]);
        let tag = u32::from(key >> KIND_BITS);
        let (value, following) = rest.split_at(length.into());
        let number = || value.iter().rfold(0, |number, byte| number << u8::BITS | u64::from(*byte));
        match key % (1 << KIND_BITS) {
            NUMBER => fields.number(tag, number()),
            DECIMAL => fields.decimal(tag, Amount(number().into())),
            TIME => fields.time_ms(tag, Stamp(number())),
            SUFFIX => fields.suffix(number()),
            _ => fields.text(tag, value),
        };
        packed = following;
    }
    text
}
