//! Writing of fields and of complete messages.

use protocol::{Amount, Price, Quantity, SCALE, Stamp};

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

impl Fields<'_> {
    #[inline(always)]
    fn field(&mut self, tag: u32, value: impl FnOnce(&mut Vec<u8>)) -> &mut Self {
        match tag {
            0..10 => self.0.extend_from_slice(&[b'0' + tag as u8, b'=']),
            10..100 => self.0.extend_from_slice(&[digit(tag / 10), digit(tag), b'=']),
            100..1_000 => {
                self.0.extend_from_slice(&[digit(tag / 100), digit(tag / 10), digit(tag), b'=']);
            }
            10_000..100_000 => {
                let [a, b, c, d, e] = [10_000, 1_000, 100, 10, 1].map(|it| digit(tag / it));
                self.0.extend_from_slice(&[a, b, c, d, e, b'=']);
            }
            _ => {
                write_integer(tag, self.0);
                self.0.push(b'=');
            }
        }
        value(self.0);
        self.0.push(SOH);
        self
    }

    /// Writes text. A separator in it becomes a space, so that it cannot add a field. FIX has no empty values, so
    /// empty text writes nothing.
    #[inline]
    pub fn text(&mut self, tag: u32, text: impl AsRef<[u8]>) -> &mut Self {
        match text.as_ref() {
            [] => self,
            text => self.field(tag, |out| {
                out.extend(text.iter().map(|it| if *it == SOH { b' ' } else { *it }));
            }),
        }
    }

    /// Writes a value of one character, such as that of an enum.
    #[inline(always)]
    pub fn char(&mut self, tag: u32, value: u8) -> &mut Self {
        self.field(tag, |out| out.push(if value == SOH { b' ' } else { value }))
    }

    #[inline(always)]
    pub fn flag(&mut self, tag: u32, value: bool) -> &mut Self {
        self.char(tag, if value { b'Y' } else { b'N' })
    }

    #[inline]
    pub fn number(&mut self, tag: u32, value: impl itoa::Integer + TryInto<u64>) -> &mut Self {
        self.field(tag, |out| write_integer(value, out))
    }

    /// Writes a price, a quantity or an amount with eight decimals.
    #[inline]
    pub fn decimal(&mut self, tag: u32, value: impl Decimal) -> &mut Self {
        self.field(tag, |out| decimal(value.amount(), out))
    }

    #[inline]
    pub fn time(&mut self, tag: u32, stamp: Stamp, precision: Precision) -> &mut Self {
        self.field(tag, |out| time::write(stamp, precision, out))
    }

    /// Writes the length of a data field, and then that field, which has the next tag.
    pub fn data(&mut self, length_tag: u32, data: &[u8]) -> &mut Self {
        self.number(length_tag, data.len()).field(length_tag + 1, |out| out.extend_from_slice(data))
    }
}

const fn digit(number: u32) -> u8 {
    b'0' + (number % 10) as u8
}

/// Appends what `write` puts into a buffer, up to the end that it returns. A copy of a fixed size needs no call.
#[inline(always)]
fn append(out: &mut Vec<u8>, write: impl FnOnce(&mut digits::Buffer) -> usize) {
    let start = out.len();
    out.extend_from_slice(&digits::Buffer::default());
    let length = out.last_chunk_mut().map_or(0, write);
    out.truncate(start + length);
}

/// Appends a number without a tag or a separator.
#[inline]
pub fn write_integer(value: impl itoa::Integer + TryInto<u64>, out: &mut Vec<u8>) {
    match value.try_into() {
        Ok(value) if value < SCALE * SCALE => append(out, |room| digits::integer(value, room, 0)),
        _ => out.extend_from_slice(itoa::Buffer::new().format(value).as_bytes()),
    }
}

fn decimal(value: Amount, out: &mut Vec<u8>) {
    match u64::try_from(value.0) {
        Ok(0) => out.extend_from_slice(b"0.00000000"),
        Ok(units) => append(out, |room| {
            let point = digits::integer(units / SCALE, room, 0);
            room[point] = b'.';
            digits::eight(units % SCALE, room, point + 1)
        }),
        Err(_) => out.extend_from_slice(value.to_string().as_bytes()),
    }
}

/// The header of a message that is sent.
#[derive(Debug, Clone, Copy)]
pub struct Header<'a> {
    pub msg_type: &'a str,
    pub sender_comp_id: &'a str,
    pub target_comp_id: &'a str,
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
