//! Writing of fields and of complete messages.

use std::iter::repeat_n;

use protocol::{Amount, Price, Quantity, SCALE, Stamp, Text};

use crate::frame::checksum;
use crate::time::{self, Precision};
use crate::version::PREFIX_LENGTH;
use crate::{SOH, Version, tag};

/// A number in units of 10^-8.
pub trait Decimal: Copy {
    fn amount(self) -> Amount;
}

impl Decimal for Amount {
    fn amount(self) -> Amount {
        self
    }
}

impl Decimal for Price {
    fn amount(self) -> Amount {
        Amount(self.0.into())
    }
}

impl Decimal for Quantity {
    fn amount(self) -> Amount {
        self.into()
    }
}

/// Appends fields to a buffer.
#[derive(Debug)]
pub struct Fields<'a>(pub &'a mut Vec<u8>);

/// The digits of the longest tag, and its equals sign.
const TAG_LENGTH_MAX: usize = 11;

impl Fields<'_> {
    /// Writes a field whose value needs at most `N` bytes. `write` returns its length. Tags are constants, so the
    /// whole field takes one check of the capacity, and no call to copy.
    #[inline(always)]
    fn short<const N: usize>(
        &mut self,
        tag: u32,
        write: impl FnOnce(&mut [u8; N]) -> usize,
    ) -> &mut Self {
        let start = self.0.len();
        let tag_length = tag_length(tag);
        self.0.extend(repeat_n(SOH, tag_length + N + 1));
        let (name, value) = self.0[start..].split_at_mut(tag_length);
        put_tag(tag, name);
        let length = value.first_chunk_mut().map_or(0, write);
        value[length] = SOH;
        self.0.truncate(start + tag_length + length + 1);
        self
    }

    /// Writes a field of any length.
    #[inline(always)]
    fn long(&mut self, tag: u32, value: impl Iterator<Item = u8>) -> &mut Self {
        let name = &mut [0; TAG_LENGTH_MAX][..tag_length(tag)];
        put_tag(tag, name);
        self.0.extend_from_slice(name);
        self.0.extend(value);
        self.0.push(SOH);
        self
    }

    /// Writes text. A separator in it becomes a space, so that it cannot add a field. FIX has no empty values, so
    /// empty text writes nothing.
    #[inline]
    pub fn text(&mut self, tag: u32, text: impl AsRef<[u8]>) -> &mut Self {
        match text.as_ref() {
            [] => self,
            text => self.long(tag, text.iter().copied().map(without_separator)),
        }
    }

    /// Like [`Fields::text`], for a symbol, an asset or a client order id. It is copied with its padding.
    #[inline(always)]
    pub fn inline_text<const N: usize>(&mut self, tag: u32, text: &Text<N>) -> &mut Self {
        if text.is_empty() {
            return self;
        }
        self.short(tag, |value: &mut [u8; N]| {
            for (place, byte) in value.iter_mut().zip(text.padded()) {
                *place = without_separator(*byte);
            }
            text.as_bytes().len()
        })
    }

    /// Writes a value of one character, such as that of an enum.
    #[inline(always)]
    pub fn char(&mut self, tag: u32, character: u8) -> &mut Self {
        self.short(tag, |value| {
            *value = [without_separator(character)];
            1
        })
    }

    #[inline(always)]
    pub fn flag(&mut self, tag: u32, value: bool) -> &mut Self {
        self.char(tag, if value { b'Y' } else { b'N' })
    }

    #[inline(always)]
    pub fn number(&mut self, tag: u32, number: impl itoa::Integer + TryInto<u64>) -> &mut Self {
        match number.try_into() {
            Ok(number) => self.short(tag, |value| put_integer(number, value)),
            Err(_) => self.rare(tag, itoa::Buffer::new().format(number)),
        }
    }

    /// Writes a price, a quantity or an amount with eight decimals.
    #[inline(always)]
    pub fn decimal(&mut self, tag: u32, number: impl Decimal) -> &mut Self {
        match u64::try_from(number.amount().0) {
            Ok(units) => self.short(tag, |value| put_decimal(units, value)),
            Err(_) => self.rare(tag, number.amount()),
        }
    }

    #[cold]
    fn rare(&mut self, tag: u32, value: impl ToString) -> &mut Self {
        self.text(tag, value.to_string())
    }

    #[inline(always)]
    pub fn time(&mut self, tag: u32, stamp: Stamp, precision: Precision) -> &mut Self {
        self.short(tag, |value| time::put(stamp, precision, value))
    }

    /// Writes the length of a data field, and then that field, which has the next tag.
    pub fn data(&mut self, length_tag: u32, data: &[u8]) -> &mut Self {
        self.number(length_tag, data.len()).long(length_tag + 1, data.iter().copied())
    }
}

#[inline(always)]
const fn without_separator(byte: u8) -> u8 {
    if byte == SOH { b' ' } else { byte }
}

#[inline(always)]
const fn digit(number: u32) -> u8 {
    b'0' + (number % 10) as u8
}

/// The length of a tag with its equals sign.
#[inline(always)]
fn tag_length(tag: u32) -> usize {
    tag.checked_ilog10().unwrap_or(0) as usize + 2
}

/// Fills `name`, which has the [`tag_length`].
#[inline(always)]
fn put_tag(mut tag: u32, name: &mut [u8]) {
    let [digits @ .., equals] = name else { return };
    *equals = b'=';
    for place in digits.iter_mut().rev() {
        *place = digit(tag);
        tag /= 10;
    }
}

/// Appends a number without a tag or a separator.
#[inline]
pub fn write_integer(number: impl Into<u64>, out: &mut Vec<u8>) {
    let start = out.len();
    out.extend_from_slice(&digits::Buffer::default());
    let length = out.last_chunk_mut().map_or(0, |value| put_integer(number.into(), value));
    out.truncate(start + length);
}

fn put_integer(number: u64, value: &mut digits::Buffer) -> usize {
    if number < SCALE * SCALE {
        return digits::integer(number, value, 0);
    }
    let end = digits::integer(number / SCALE, value, 0);
    digits::eight(number % SCALE, value, end)
}

/// About half of the decimals in a report are zero.
#[inline(always)]
fn put_decimal(units: u64, value: &mut digits::Buffer) -> usize {
    const ZERO: &[u8] = b"0.00000000";
    if units != 0 {
        return put_nonzero_decimal(units, value);
    }
    value[..ZERO.len()].copy_from_slice(ZERO);
    ZERO.len()
}

fn put_nonzero_decimal(units: u64, value: &mut digits::Buffer) -> usize {
    let point = digits::integer(units / SCALE, value, 0);
    value[point] = b'.';
    digits::eight(units % SCALE, value, point + 1)
}

/// The header of a message that is sent.
#[derive(Debug, Clone, Copy)]
pub struct Header<'a> {
    pub msg_type: &'a str,
    pub sender_comp_id: &'a [u8],
    pub target_comp_id: &'a [u8],
    pub msg_seq_num: u32,
    pub sending_time: Stamp,
    pub precision: Precision,
    /// OrigSendingTime. With it, the message has PossDupFlag.
    pub orig_sending_time: Option<Stamp>,
}

/// Most bodies have a length of three digits. Others are moved once they are written.
const LENGTH_PLACEHOLDER: &[u8] = b"000";

impl Header<'_> {
    /// Appends a complete message of FIX 4.4: this header, the fields that `body` writes, and CheckSum.
    #[inline]
    pub fn write(&self, out: &mut Vec<u8>, body: impl FnOnce(&mut Fields<'_>)) {
        self.write_as(Version::Fix44, out, body);
    }

    /// Like [`Header::write`], with the BeginString of this version.
    #[inline]
    pub fn write_as(
        &self,
        version: Version,
        out: &mut Vec<u8>,
        body: impl FnOnce(&mut Fields<'_>),
    ) {
        write_message(version, out, |fields| {
            self.write_fields(fields.0);
            body(fields);
        });
    }

    fn write_fields(&self, out: &mut Vec<u8>) {
        let mut fields = Fields(out);
        fields
            .text(tag::MSG_TYPE, self.msg_type)
            .text(tag::SENDER_COMP_ID, self.sender_comp_id)
            .text(tag::TARGET_COMP_ID, self.target_comp_id)
            .number(tag::MSG_SEQ_NUM, self.msg_seq_num)
            .time(tag::SENDING_TIME, self.sending_time, self.precision);
        if let Some(first_sent) = self.orig_sending_time {
            fields.flag(tag::POSS_DUP_FLAG, true);
            fields.time(tag::ORIG_SENDING_TIME, first_sent, self.precision);
        }
    }
}

/// Appends a complete message, whose fields from MsgType on are those that `write` writes.
#[inline]
pub fn write_message(version: Version, out: &mut Vec<u8>, write: impl FnOnce(&mut Fields<'_>)) {
    let start = out.len();
    out.extend_from_slice(version.prefix());
    out.extend_from_slice(LENGTH_PLACEHOLDER);
    out.push(SOH);
    write(&mut Fields(out));
    finish(start, out);
}

/// Fills in BodyLength and appends CheckSum, for the message that begins at `start`.
fn finish(start: usize, out: &mut Vec<u8>) {
    let placeholder = start + PREFIX_LENGTH..start + PREFIX_LENGTH + LENGTH_PLACEHOLDER.len();
    let length = out.len() - placeholder.end - 1;
    if let Ok(length @ 100..1_000) = u32::try_from(length) {
        out[placeholder].copy_from_slice(&[digit(length / 100), digit(length / 10), digit(length)]);
    } else {
        out.splice(placeholder, itoa::Buffer::new().format(length).bytes());
    }
    let [a, b, c] = checksum(&out[start..]);
    out.extend_from_slice(&[b'1', b'0', b'=', a, b, c, SOH]);
}
