//! Writes the venue's JSON: prices and amounts as text with eight digits, ids and times as numbers.
//!
//! Every value is followed by a comma, and what closes takes the last one away: so a writer is a
//! plain buffer, nothing nests, and a name is one piece with what stands around it.

use std::io::Write as _;
use std::ops::Range;

use protocol::{Amount, Price, Quantity, SCALE, Stamp};

use crate::scan::special;

/// In which unit times are shown.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum TimeUnit {
    #[default]
    Millisecond,
    Microsecond,
}

impl TimeUnit {
    /// A stored time in this unit.
    pub const fn of(self, stamp: Stamp) -> u64 {
        match self {
            TimeUnit::Millisecond => stamp.0 / 1_000_000,
            TimeUnit::Microsecond => stamp.0 / 1_000,
        }
    }
}

/// Whole counts of 10^-8 that are shown as decimal text.
pub trait Decimal: Copy {
    fn parts(self) -> (bool, u128);
}

impl Decimal for Price {
    fn parts(self) -> (bool, u128) {
        (false, u128::from(self.0))
    }
}

impl Decimal for Quantity {
    fn parts(self) -> (bool, u128) {
        (false, u128::from(self.0))
    }
}

impl Decimal for Amount {
    fn parts(self) -> (bool, u128) {
        (self.0 < 0, self.0.unsigned_abs())
    }
}

/// Digits after the point of every number that counts 10^-8.
const DIGITS: usize = 8;
/// Most texts fit without growing.
const ROOM: usize = 1_024;
/// Times in milliseconds that have 13 digits: from 2001 to 2286.
const USUAL_TIMES: Range<u64> = 1_000_000_000_000..10_000_000_000_000;
/// Longer names are written in pieces.
const NAME_MAX: usize = 28;

/// A JSON text being written.
#[derive(Debug, Clone, Default)]
pub struct Json {
    out: Vec<u8>,
    unit: TimeUnit,
    /// The time written last, and its digits with their comma: most texts say the same one several times.
    time: (u64, [u64; 2]),
}

impl Json {
    pub fn new(unit: TimeUnit) -> Json {
        Json { out: Vec::with_capacity(ROOM), unit, time: (0, [0; 2]) }
    }

    /// Writes into a buffer that was used before.
    pub fn over(mut buffer: Vec<u8>, unit: TimeUnit) -> Json {
        buffer.clear();
        Json { out: buffer, unit, time: (0, [0; 2]) }
    }

    /// Goes on behind a text whose last array or object is still open.
    pub fn onward(text: String, unit: TimeUnit) -> Json {
        Json { out: text.into_bytes(), ..Json::over(Vec::new(), unit) }
    }

    /// Bytes of the text so far.
    pub fn length(&self) -> usize {
        self.out.len()
    }

    /// So many bytes more fit without a copy of the text.
    pub fn make_room(&mut self, bytes: usize) {
        self.out.reserve(bytes);
    }

    /// The whole text, ended by what closes it.
    pub fn close(mut self, end: &str) -> String {
        self.uncomma();
        self.put(end.as_bytes());
        self.finish()
    }

    /// One object as a text of its own.
    pub fn of(unit: TimeUnit, fields: impl FnOnce(&mut Json)) -> String {
        let mut json = Json::new(unit);
        json.object(fields);
        json.finish()
    }

    /// One array as a text of its own.
    pub fn list(unit: TimeUnit, items: impl FnOnce(&mut Json)) -> String {
        let mut json = Json::new(unit);
        json.array(items);
        json.finish()
    }

    pub fn finish(self) -> String {
        // It is made of texts.
        String::from_utf8(self.finish_bytes()).unwrap_or_default()
    }

    /// The same for those who write bytes: nobody looks at each again.
    pub fn finish_bytes(mut self) -> Vec<u8> {
        self.uncomma();
        self.out
    }

    pub fn unit(&self) -> TimeUnit {
        self.unit
    }

    /// The text so far; the buffer is empty after and keeps its room.
    pub fn take(&mut self) -> String {
        self.uncomma();
        let text = String::from_utf8_lossy(&self.out).into_owned();
        self.out.clear();
        text
    }

    fn uncomma(&mut self) {
        if self.out.last() == Some(&b',') {
            self.out.pop();
        }
    }

    #[inline(always)]
    fn put(&mut self, bytes: &[u8]) {
        self.out.extend_from_slice(bytes);
    }

    // Inlined: names are literals, so that each is one copy of a known length.
    #[inline(always)]
    fn name(&mut self, name: &str) {
        let length = name.len();
        let mut piece = [b'"'; NAME_MAX + 3];
        match piece.get_mut(1..=length) {
            Some(place) if length <= NAME_MAX => {
                place.copy_from_slice(name.as_bytes());
                piece[length + 2] = b':';
                self.put(&piece[..length + 3]);
            }
            _ => self.long_name(name),
        }
    }

    /// A name and the quotation mark of its value.
    #[inline(always)]
    fn name_of_text(&mut self, name: &str) {
        let length = name.len();
        let mut piece = [b'"'; NAME_MAX + 4];
        match piece.get_mut(1..=length) {
            Some(place) if length <= NAME_MAX => {
                place.copy_from_slice(name.as_bytes());
                piece[length + 2] = b':';
                self.put(&piece[..length + 4]);
            }
            _ => {
                self.long_name(name);
                self.put(b"\"");
            }
        }
    }

    #[cold]
    fn long_name(&mut self, name: &str) {
        self.put(b"\"");
        self.put(name.as_bytes());
        self.put(b"\":");
    }

    // Values: elements of an array, or the whole text.

    pub fn object(&mut self, fields: impl FnOnce(&mut Json)) {
        self.put(b"{");
        fields(self);
        self.uncomma();
        self.put(b"},");
    }

    pub fn array(&mut self, items: impl FnOnce(&mut Json)) {
        self.put(b"[");
        items(self);
        self.uncomma();
        self.put(b"],");
    }

    pub fn text(&mut self, text: &str) {
        self.put(b"\"");
        self.quoted(text);
    }

    /// What stands behind the first quotation mark.
    #[inline(always)]
    fn quoted(&mut self, text: &str) {
        escape(text, &mut self.out);
        self.put(b"\",");
    }

    /// JSON that is written already.
    pub fn raw(&mut self, json: &str) {
        self.put(json.as_bytes());
        self.put(b",");
    }

    pub fn decimal(&mut self, value: impl Decimal) {
        self.put(b"\"");
        self.quoted_decimal(value.parts(), DIGITS);
    }

    /// What stands behind the first quotation mark.
    fn quoted_decimal(&mut self, parts: (bool, u128), places: usize) {
        match (parts, places, u64::try_from(parts.1)) {
            ((_, 0), DIGITS, _) => self.put(b"0.00000000\","),
            ((is_negative, _), DIGITS, Ok(units)) => {
                if is_negative {
                    self.put(b"-");
                }
                whole(units / SCALE, &mut self.out);
                let [a, b, c, d, e, f, g, h] = eight_digits(units % SCALE).to_le_bytes();
                self.put(&[b'.', a, b, c, d, e, f, g, h, b'"', b',']);
            }
            _ => {
                decimal(parts, places, &mut self.out);
                self.put(b"\",");
            }
        }
    }

    /// Counts of 10^-`places` as text.
    pub fn scaled(&mut self, units: u128, places: u8) {
        self.put(b"\"");
        self.quoted_decimal((false, units), usize::from(places));
    }

    #[inline]
    pub fn number(&mut self, value: impl Into<i128>) {
        match value.into() {
            // The venue's word for none, everywhere.
            -1 => self.put(b"-1,"),
            value => {
                match u64::try_from(value) {
                    Ok(value) => whole(value, &mut self.out),
                    Err(_) => self.put(itoa::Buffer::new().format(value).as_bytes()),
                }
                self.put(b",");
            }
        }
    }

    pub fn time(&mut self, stamp: Stamp) {
        let time = self.unit.of(stamp);
        if !USUAL_TIMES.contains(&time) {
            return self.number(time);
        }
        if time != self.time.0 {
            // Made in registers: read back from the text, digits would wait for their own stores.
            let (first, last) = (eight_digits(time / SCALE), eight_digits(time % SCALE));
            self.time = (time, [first >> 24 | last << 40, last >> 24 | u64::from(b',') << 40]);
        }
        for half in self.time.1 {
            self.put(&half.to_le_bytes());
        }
        self.out.truncate(self.out.len() - 2);
    }

    // Fields of an object.

    pub fn object_field(&mut self, name: &str, fields: impl FnOnce(&mut Json)) {
        self.name(name);
        self.object(fields);
    }

    pub fn array_field(&mut self, name: &str, items: impl FnOnce(&mut Json)) {
        self.name(name);
        self.array(items);
    }

    #[inline(always)]
    pub fn text_field(&mut self, name: &str, text: &str) {
        self.name_of_text(name);
        self.quoted(text);
    }

    /// One of our own words: nothing in it needs an escape.
    #[inline(always)]
    pub fn word_field(&mut self, name: &str, word: &'static str) {
        self.name_of_text(name);
        self.put(word.as_bytes());
        self.put(b"\",");
    }

    #[inline(always)]
    pub fn raw_field(&mut self, name: &str, json: &str) {
        self.name(name);
        self.raw(json);
    }

    #[inline(always)]
    pub fn decimal_field(&mut self, name: &str, value: impl Decimal) {
        self.name_of_text(name);
        self.quoted_decimal(value.parts(), DIGITS);
    }

    #[inline(always)]
    pub fn number_field(&mut self, name: &str, value: impl Into<i128>) {
        self.name(name);
        self.number(value);
    }

    #[inline(always)]
    pub fn flag_field(&mut self, name: &str, value: bool) {
        self.name(name);
        self.put(if value { b"true," } else { b"false," });
    }

    #[inline(always)]
    pub fn null_field(&mut self, name: &str) {
        self.name(name);
        self.put(b"null,");
    }

    #[inline(always)]
    pub fn time_field(&mut self, name: &str, stamp: Stamp) {
        self.name(name);
        self.time(stamp);
    }

    /// Counts of 10^-`places` as text.
    pub fn scaled_field(&mut self, name: &str, units: u128, places: u8) {
        self.name_of_text(name);
        self.quoted_decimal((false, units), usize::from(places));
    }

    /// A fixed-point number as text: `value` counts 10^-`digits`.
    pub fn fixed_field(&mut self, name: &str, value: i128, digits: usize) {
        self.name_of_text(name);
        self.quoted_decimal((value < 0, value.unsigned_abs()), digits);
    }
}

/// The eight digits of a number below 10^8, the first in the lowest byte: halves, pairs and digits
/// are each divided side by side in one word.
const fn eight_digits(number: u64) -> u64 {
    let halves = (number / 10_000) | ((number % 10_000) << 32);
    let hundreds = ((halves * 10_486) >> 20) & 0x0000_007f_0000_007f;
    let pairs = hundreds | ((halves - hundreds * 100) << 16);
    let tens = ((pairs * 103) >> 10) & 0x000f_000f_000f_000f;
    let digits = tens | ((pairs - tens * 10) << 8);
    digits | ASCII_ZEROS
}

const ASCII_ZEROS: u64 = 0x3030_3030_3030_3030;

fn whole(number: u64, out: &mut Vec<u8>) {
    if number >= SCALE * SCALE {
        return out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
    }
    if number < 10 {
        return out.push(b'0' + number as u8);
    }
    let (first, last) = (number / SCALE, number % SCALE);
    let front = if first > 0 { first } else { last };
    let digits = eight_digits(front);
    // The last digit stays, whatever it is.
    let zeros = ((digits ^ ASCII_ZEROS) | (1 << 56)).trailing_zeros() / 8;
    out.extend_from_slice(&(digits >> (8 * zeros)).to_le_bytes());
    out.truncate(out.len() - zeros as usize);
    if first > 0 {
        out.extend_from_slice(&eight_digits(last).to_le_bytes());
    }
}

#[cold]
fn decimal((negative, units): (bool, u128), places: usize, out: &mut Vec<u8>) {
    if negative {
        out.push(b'-');
    }
    let mut room = itoa::Buffer::new();
    let digits = room.format(units);
    let zeros = (places + 1).saturating_sub(digits.len());
    let padded = "0".repeat(zeros) + digits;
    let (whole, fraction) = padded.split_at(padded.len() - places);
    out.extend_from_slice(whole.as_bytes());
    if places > 0 {
        out.push(b'.');
        out.extend_from_slice(fraction.as_bytes());
    }
}

/// Is there a byte that JSON wants escaped? Eight at a time.
#[inline]
fn has_special(text: &[u8]) -> bool {
    let (words, rest) = text.as_chunks::<8>();
    let found = words.iter().fold(0, |found, word| found | special(u64::from_le_bytes(*word)));
    // Blanks fill the last word up: they are not special.
    let blanks = BLANKS << (8 * rest.len());
    let last = rest.iter().rev().fold(0, |last, byte| last << 8 | u64::from(*byte));
    found | special(last | blanks) != 0
}

const BLANKS: u64 = 0x2020_2020_2020_2020;

/// Text inside quotation marks, as RFC 8259 wants it.
#[inline]
fn escape(text: &str, out: &mut Vec<u8>) {
    if !has_special(text.as_bytes()) {
        return out.extend_from_slice(text.as_bytes());
    }
    escape_each(text, out);
}

#[cold]
fn escape_each(text: &str, out: &mut Vec<u8>) {
    for byte in text.bytes() {
        match byte {
            b'"' | b'\\' => out.extend([b'\\', byte]),
            b'\n' => out.extend(b"\\n"),
            0..=0x1f => {
                // Writing to a buffer does not fail.
                let _ = write!(out, "\\u{byte:04x}");
            }
            other => out.push(other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_of_money_are_text_and_ids_are_numbers() {
        let text = Json::of(TimeUnit::Millisecond, |json| {
            json.decimal_field("price", Price(5_000_000_000_001));
            json.decimal_field("free", Amount(-150_000_000));
            json.decimal_field("sum", Amount(i128::from(u64::MAX) * 10));
            json.fixed_field("percent", -94_999, 3);
            json.fixed_field("small", 5, 3);
            json.fixed_field("count", 12, 0);
            json.number_field("id", 7u64);
            json.number_field("none", -1i64);
            json.time_field("time", Stamp(1_700_000_000_123_456_789));
            json.array_field("list", |json| {
                json.text("a\"b\\c\n\u{1}é");
                json.array(|_| {});
                json.object(|_| {});
            });
            json.flag_field("yes", true);
            json.null_field("nothing");
        });
        assert_eq!(
            text,
            "{\"price\":\"50000.00000001\",\"free\":\"-1.50000000\",\
             \"sum\":\"1844674407370.95516150\",\"percent\":\"-94.999\",\"small\":\"0.005\",\
             \"count\":\"12\",\"id\":7,\"none\":-1,\"time\":1700000000123,\
             \"list\":[\"a\\\"b\\\\c\\n\\u0001é\",[],{}],\"yes\":true,\"nothing\":null}"
        );
        let parsed: serde_json::Value = serde_json::from_str(&text).unwrap();
        assert_eq!(parsed["list"][0], "a\"b\\c\n\u{1}é");
    }

    #[test]
    fn whole_numbers_are_written_as_the_standard_library_does() {
        let mut numbers = vec![0, 1, 9, 10, u64::MAX, SCALE * SCALE - 1, SCALE * SCALE];
        let mut drawn = 1u64;
        for shift in 0..64_000 {
            drawn = drawn.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695);
            numbers.push(drawn >> (shift % 64));
        }
        for number in numbers {
            let mut json = Json::new(TimeUnit::Millisecond);
            json.number(number);
            assert_eq!(json.finish(), number.to_string());
            let mut json = Json::new(TimeUnit::Millisecond);
            json.decimal(Price(number));
            let expected = format!("\"{}.{:08}\"", number / SCALE, number % SCALE);
            assert_eq!(json.finish(), expected);
        }
    }

    #[test]
    fn what_needs_an_escape_is_found_at_every_place() {
        for length in 0..40 {
            for place in 0..length {
                for special in ['"', '\\', '\n', '\u{1f}', 'a', '\u{7f}', ' ', '!'] {
                    let mut text = vec!['x'; length];
                    text[place] = special;
                    let text: String = text.into_iter().collect();
                    let mut json = Json::new(TimeUnit::Millisecond);
                    json.text(&text);
                    let read: String = serde_json::from_str(&json.finish()).unwrap();
                    assert_eq!(read, text);
                }
            }
        }
    }

    #[test]
    fn microseconds_are_shown_when_asked_for() {
        let stamp = Stamp(1_700_000_000_123_456_789);
        assert_eq!(TimeUnit::Microsecond.of(stamp), 1_700_000_000_123_456);
    }
}
