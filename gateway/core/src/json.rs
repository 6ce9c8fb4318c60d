//! A writer for Binance's JSON: prices and amounts as strings with eight decimals, ids and times as numbers.
//!
//! Every value is followed by a comma, and a closing bracket removes the last one. So the writer is a plain
//! buffer without nesting state, and a field name is copied in one piece with its punctuation.

mod digits;
mod quoted;

pub use quoted::QuotedEnum;

use json_scan::first_special;
use protocol::{Amount, Price, Quantity, Stamp, Text};

use digits::DIGITS;

/// The unit in which times are written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum TimeUnit {
    #[default]
    Millisecond,
    Microsecond,
}

impl TimeUnit {
    /// A log time in this unit.
    #[inline]
    pub const fn of(self, stamp: Stamp) -> u64 {
        match self {
            TimeUnit::Millisecond => stamp.0 / 1_000_000,
            TimeUnit::Microsecond => stamp.0 / 1_000,
        }
    }
}

/// A number in units of 10^-8 that is written as a decimal string.
pub trait Decimal: Copy {
    fn parts(self) -> (bool, u128);
}

impl Decimal for Price {
    #[inline]
    fn parts(self) -> (bool, u128) {
        (false, u128::from(self.0))
    }
}

impl Decimal for Quantity {
    #[inline]
    fn parts(self) -> (bool, u128) {
        (false, u128::from(self.0))
    }
}

impl Decimal for Amount {
    #[inline]
    fn parts(self) -> (bool, u128) {
        (self.0 < 0, self.0.unsigned_abs())
    }
}

/// The initial capacity. Most texts fit without growing.
const INITIAL_CAPACITY: usize = 1_024;

/// A JSON text being written.
///
/// **Invariants:** the text is `out[..at]`. The bytes after it are scratch space, so that a value can be
/// written in fixed-length pieces after a single capacity check.
#[derive(Debug, Clone, Default)]
pub struct Json {
    out: Vec<u8>,
    /// Narrower than an index, so that adding a length to it needs no check for overflow.
    at: u32,
    unit: TimeUnit,
    /// The last time written. Most messages repeat the same time several times.
    time: FormattedTime,
}

#[derive(Debug, Clone)]
struct FormattedTime {
    stamp: Stamp,
    /// The digits with their comma, and the length of those.
    text: digits::Buffer,
    length: usize,
}

impl FormattedTime {
    #[inline(never)]
    fn of(stamp: Stamp, unit: TimeUnit) -> FormattedTime {
        let mut time = FormattedTime { stamp, ..FormattedTime::default() };
        time.length = digits::number(unit.of(stamp), &mut time.text);
        time
    }
}

impl Default for FormattedTime {
    /// The same in each unit.
    #[inline]
    fn default() -> FormattedTime {
        let mut text = digits::Buffer::default();
        text[..2].copy_from_slice(b"0,");
        FormattedTime { stamp: Stamp(0), text, length: 2 }
    }
}

// Even the rare functions are `#[inline]`. The compiler then sees that they keep no pointer to the writer, and holds its
// fields in registers from one value to the next.
impl Json {
    #[inline]
    pub fn new(unit: TimeUnit) -> Json {
        Json::with_capacity(INITIAL_CAPACITY, unit)
    }

    /// Creates a writer for a text of about this many bytes.
    #[inline]
    pub fn with_capacity(bytes: usize, unit: TimeUnit) -> Json {
        Json { out: vec![0; bytes], unit, ..Json::default() }
    }

    /// Continues a text whose last array or object is still open.
    pub fn resume(text: String, unit: TimeUnit) -> Json {
        Json { at: text.len() as u32, out: text.into_bytes(), unit, ..Json::default() }
    }

    /// Starts a new text in the same buffer.
    #[inline]
    pub fn reset(&mut self, unit: TimeUnit) {
        self.at = 0;
        if self.unit != unit {
            self.unit = unit;
            self.time = FormattedTime::default();
        }
    }

    /// Bytes of the text so far.
    #[inline]
    pub fn length(&self) -> usize {
        self.at as usize
    }

    /// Reserves capacity for this many more bytes.
    pub fn reserve(&mut self, bytes: usize) {
        self.out.reserve(bytes);
    }

    /// Appends `end` and returns the text.
    pub fn close(mut self, end: &str) -> String {
        self.uncomma();
        self.put(end.as_bytes());
        self.finish()
    }

    /// One object as a text of its own.
    #[inline]
    pub fn of(unit: TimeUnit, fields: impl FnOnce(&mut Json)) -> String {
        let mut json = Json::new(unit);
        json.object(fields);
        json.finish()
    }

    /// An array with one object for each item, as a text of its own.
    pub fn objects<T>(
        unit: TimeUnit,
        items: impl IntoIterator<Item = T>,
        fields: impl FnMut(&mut Json, T),
    ) -> String {
        Json::list(unit, |json| json.each_object(items, fields))
    }

    /// One array as a text of its own.
    #[inline]
    pub fn list(unit: TimeUnit, items: impl FnOnce(&mut Json)) -> String {
        let mut json = Json::new(unit);
        json.array(items);
        json.finish()
    }

    #[inline]
    pub fn finish(mut self) -> String {
        self.uncomma();
        self.out.truncate(self.length());
        // Only valid UTF-8 was written.
        String::from_utf8(self.out).unwrap_or_default()
    }

    /// Returns the text as bytes, without validating UTF-8 again.
    #[inline]
    pub fn bytes(&mut self) -> &[u8] {
        self.uncomma();
        &self.out[..self.length()]
    }

    /// Takes the text so far. The buffer is then empty and keeps its capacity.
    #[cfg(test)]
    pub(crate) fn take(&mut self) -> String {
        let text = String::from_utf8_lossy(self.bytes()).into_owned();
        self.at = 0;
        text
    }

    #[inline]
    fn uncomma(&mut self) {
        self.at -= u32::from(self.out.get(self.length().wrapping_sub(1)) == Some(&b','));
    }

    /// Returns this many bytes of space after the text.
    #[inline(always)]
    fn spare(&mut self, length: usize) -> &mut [u8] {
        let at = self.length();
        if at + length <= self.out.len() {
            &mut self.out[at..at + length]
        } else {
            &mut self.grow(length)[..length]
        }
    }

    #[cold]
    #[inline]
    fn grow(&mut self, length: usize) -> &mut [u8] {
        let at = self.length();
        let end = at + length + INITIAL_CAPACITY / 4;
        assert!(u32::try_from(end).is_ok(), "a JSON text of more than 4 GiB");
        self.out.resize(end, 0);
        &mut self.out[at..]
    }

    #[inline(always)]
    fn put(&mut self, bytes: &[u8]) {
        self.value(None, bytes.len(), |out| {
            out.copy_from_slice(bytes);
            bytes.len()
        });
    }

    /// Writes a value of at most `length_max` bytes, with or without a name. `write` returns its length.
    // Inlined: names are literals, so that each is one copy of a known length.
    #[inline(always)]
    fn value(
        &mut self,
        name: Option<&str>,
        length_max: usize,
        write: impl FnOnce(&mut [u8]) -> usize,
    ) {
        let at = self.at;
        let before = name.map_or(0, |name| name.len() + 3);
        let (head, value) = self.spare(before + length_max).split_at_mut(before);
        if let Some(name) = name {
            head[0] = b'"';
            head[1..=name.len()].copy_from_slice(name.as_bytes());
            head[before - 2..].copy_from_slice(b"\":");
        }
        self.at = at + (before + write(value)) as u32;
    }

    /// Like `value`, for at most `N` bytes.
    #[inline(always)]
    fn piece<const N: usize>(
        &mut self,
        name: Option<&str>,
        write: impl FnOnce(&mut [u8; N]) -> usize,
    ) {
        self.value(name, N, |out| out.first_chunk_mut().map_or(0, write));
    }

    /// Writes a constant value.
    #[inline(always)]
    fn known<const N: usize>(&mut self, name: &str, value: &[u8; N]) {
        self.piece(Some(name), |out| {
            *out = *value;
            N
        });
    }

    #[inline(always)]
    fn name(&mut self, name: &str) {
        self.known(name, b"");
    }

    // Values: elements of an array, or the whole text.

    #[inline]
    pub fn object(&mut self, fields: impl FnOnce(&mut Json)) {
        self.put(b"{");
        fields(self);
        self.uncomma();
        self.put(b"},");
    }

    #[inline]
    pub fn array(&mut self, items: impl FnOnce(&mut Json)) {
        self.put(b"[");
        items(self);
        self.uncomma();
        self.put(b"],");
    }

    #[inline]
    pub fn text(&mut self, text: &str) {
        self.put(b"\"");
        match first_special(text.as_bytes()) {
            None => self.put(text.as_bytes()),
            Some(_) => self.escape(text),
        }
        self.put(b"\",");
    }

    /// Writes the content of a string, escaped as RFC 8259 requires.
    #[cold]
    #[inline]
    fn escape(&mut self, text: &str) {
        for byte in text.bytes() {
            match byte {
                b'"' | b'\\' => self.put(&[b'\\', byte]),
                b'\n' => self.put(b"\\n"),
                0..=0x1f => self.put(format!("\\u{byte:04x}").as_bytes()),
                other => self.put(&[other]),
            }
        }
    }

    /// Writes a string that is stored inline. It is copied with its padding.
    #[inline(always)]
    fn inline_text<const N: usize>(&mut self, name: Option<&str>, text: &Text<N>) {
        let length = text.as_bytes().len();
        // Padding bytes count as special too.
        if first_special(text.padded()).is_some_and(|at| at < length) {
            return self.rare(name, &Json::quoted(text.as_str()));
        }
        self.value(name, N + 3, |out| {
            out[0] = b'"';
            out[1..=N].copy_from_slice(text.padded());
            out[1 + length..3 + length].copy_from_slice(b"\",");
            length + 3
        });
    }

    #[cold]
    fn quoted(text: &str) -> String {
        let mut json = Json::default();
        json.text(text);
        json.finish()
    }

    /// Appends JSON that is already encoded.
    #[inline]
    pub fn raw(&mut self, json: &str) {
        self.put(json.as_bytes());
        self.put(b",");
    }

    #[inline]
    pub fn decimal(&mut self, value: impl Decimal) {
        self.any_decimal(None, value.parts(), DIGITS);
    }

    /// Writes units of 10^-`places` as a decimal string.
    #[inline]
    pub fn scaled(&mut self, units: u128, places: u8) {
        self.any_decimal(None, (false, units), usize::from(places));
    }

    #[inline(always)]
    fn any_decimal(
        &mut self,
        name: Option<&str>,
        (is_negative, units): (bool, u128),
        places: usize,
    ) {
        match u64::try_from(units) {
            Ok(units) if places == DIGITS && !is_negative => {
                self.piece(name, |out| digits::quoted_decimal(units, out));
            }
            _ => self.rare(name, &digits::any_quoted_decimal(is_negative, units, places)),
        }
    }

    #[inline]
    pub fn number(&mut self, value: impl Into<i128>) {
        self.any_number(None, value.into());
    }

    #[inline(always)]
    fn any_number(&mut self, name: Option<&str>, value: i128) {
        match (u64::try_from(value), name) {
            (Ok(value), _) => self.piece(name, |out| digits::number(value, out)),
            // Binance uses -1 for "none" everywhere.
            (_, Some(name)) if value == -1 => self.known(name, b"-1,"),
            _ => self.rare(name, itoa::Buffer::new().format(value)),
        }
    }

    #[cold]
    #[inline]
    fn rare(&mut self, name: Option<&str>, json: &str) {
        name.into_iter().for_each(|name| self.name(name));
        self.raw(json);
    }

    #[inline]
    pub fn time(&mut self, stamp: Stamp) {
        self.any_time(None, stamp);
    }

    #[inline(always)]
    fn any_time(&mut self, name: Option<&str>, stamp: Stamp) {
        if stamp != self.time.stamp {
            self.time = FormattedTime::of(stamp, self.unit);
        }
        let FormattedTime { text, length, .. } = self.time;
        // A time has at most 17 digits.
        self.piece(name, |out: &mut [u8; 24]| {
            out.copy_from_slice(&text[..24]);
            length
        });
    }

    // Fields of an object.

    #[inline]
    pub fn object_field(&mut self, name: &str, fields: impl FnOnce(&mut Json)) {
        self.name(name);
        self.object(fields);
    }

    /// Writes an array with one object for each item.
    #[inline]
    pub fn objects_field<T>(
        &mut self,
        name: &str,
        items: impl IntoIterator<Item = T>,
        fields: impl FnMut(&mut Json, T),
    ) {
        self.array_field(name, |json| json.each_object(items, fields));
    }

    #[inline]
    fn each_object<T>(
        &mut self,
        items: impl IntoIterator<Item = T>,
        mut fields: impl FnMut(&mut Json, T),
    ) {
        for item in items {
            self.object(|json| fields(json, item));
        }
    }

    #[inline]
    pub fn array_field(&mut self, name: &str, items: impl FnOnce(&mut Json)) {
        self.name(name);
        self.array(items);
    }

    #[inline(always)]
    pub fn text_field(&mut self, name: &str, text: &str) {
        self.name(name);
        self.text(text);
    }

    /// Like `text_field`, for a symbol, an asset or a client order id.
    #[inline(always)]
    pub fn inline_field<const N: usize>(&mut self, name: &str, text: &Text<N>) {
        self.inline_text(Some(name), text);
    }

    /// Writes a constant string that needs no escaping.
    #[inline(always)]
    pub fn word_field(&mut self, name: &str, word: &'static str) {
        self.value(Some(name), word.len() + 3, |out| {
            out[0] = b'"';
            out[1..=word.len()].copy_from_slice(word.as_bytes());
            out[1 + word.len()..].copy_from_slice(b"\",");
            word.len() + 3
        });
    }

    /// Like `word_field`, for a pre-quoted enum value that every order has.
    #[inline(always)]
    pub fn enum_field(&mut self, name: &str, term: impl QuotedEnum) {
        let quoted = term.quoted();
        self.piece(Some(name), |out| {
            *out = quoted.bytes;
            quoted.length
        });
    }

    #[inline(always)]
    pub fn raw_field(&mut self, name: &str, json: &str) {
        self.name(name);
        self.raw(json);
    }

    #[inline(always)]
    pub fn decimal_field(&mut self, name: &str, value: impl Decimal) {
        self.any_decimal(Some(name), value.parts(), DIGITS);
    }

    #[inline(always)]
    pub fn number_field(&mut self, name: &str, value: impl Into<i128>) {
        self.any_number(Some(name), value.into());
    }

    #[inline(always)]
    pub fn flag_field(&mut self, name: &str, value: bool) {
        self.piece(Some(name), |out| {
            *out = if value { *b"true,   " } else { *b"false,  " };
            6 - usize::from(value)
        });
    }

    #[inline(always)]
    pub fn null_field(&mut self, name: &str) {
        self.known(name, b"null,");
    }

    /// Leaves the field out unless it is true.
    #[inline]
    pub fn flag_if_set(&mut self, name: &str, value: bool) {
        self.optional_field(name, value.then_some(true), Json::flag_field);
    }

    #[inline]
    pub fn texts_field(&mut self, name: &str, texts: impl IntoIterator<Item = impl AsRef<str>>) {
        self.array_field(name, |json| texts.into_iter().for_each(|text| json.text(text.as_ref())));
    }

    /// Writes the field with `write`, or leaves it out if it has no value.
    #[inline]
    pub fn optional_field<T>(
        &mut self,
        name: &str,
        value: Option<T>,
        write: impl FnOnce(&mut Json, &str, T),
    ) {
        if let Some(value) = value {
            write(self, name, value);
        }
    }

    /// Writes the field with `write`, or as `null` if it has no value.
    #[inline]
    pub fn field_or_null<T>(
        &mut self,
        name: &str,
        value: Option<T>,
        write: impl FnOnce(&mut Json, &str, T),
    ) {
        match value {
            Some(value) => write(self, name, value),
            None => self.null_field(name),
        }
    }

    #[inline(always)]
    pub fn time_field(&mut self, name: &str, stamp: Stamp) {
        self.any_time(Some(name), stamp);
    }

    /// Writes units of 10^-`places` as a decimal string.
    #[inline]
    pub fn scaled_field(&mut self, name: &str, units: u128, places: u8) {
        self.any_decimal(Some(name), (false, units), usize::from(places));
    }

    /// Writes a fixed-point number as a string. `value` is in units of 10^-`digits`.
    pub fn fixed_field(&mut self, name: &str, value: i128, digits: usize) {
        self.any_decimal(Some(name), (value < 0, value.unsigned_abs()), digits);
    }
}

#[cfg(test)]
mod tests {
    use protocol::SCALE;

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
    fn integers_are_written_as_the_standard_library_does() {
        let mut numbers = vec![0, 1, 9, 10, u64::MAX, SCALE * SCALE - 1, SCALE * SCALE];
        let mut generated = 1u64;
        for shift in 0..64_000 {
            generated = generated.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695);
            numbers.push(generated >> (shift % 64));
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
    fn what_needs_an_escape_is_found_at_every_position() {
        for length in 0..40 {
            for position in 0..length {
                for special in ['"', '\\', '\n', '\0', '\u{1f}', 'a', '\u{7f}', ' ', '!'] {
                    let mut text = vec!['x'; length];
                    text[position] = special;
                    let text: String = text.into_iter().collect();
                    let mut json = Json::new(TimeUnit::Millisecond);
                    json.text(&text);
                    let written = json.take();
                    assert_eq!(serde_json::from_str::<String>(&written).unwrap(), text);
                    json.inline_text(None, &Text::<39>::new(&text).unwrap());
                    assert_eq!(json.finish(), written);
                }
            }
        }
    }

    #[test]
    fn a_text_is_the_same_wherever_its_room_ends() {
        let write = |room| {
            let mut json = Json::with_capacity(room, TimeUnit::Millisecond);
            json.object(|json| {
                json.decimal_field("a", Price(u64::MAX));
                json.number_field("b", u64::MAX);
                json.enum_field("c", protocol::OrderKind::TakeProfitLimit);
                json.inline_field("d", &Text::<8>::new("12345678").unwrap());
                json.time_field("e", Stamp(1_700_000_000_123_456_789));
                json.flag_field("f", false);
                json.number_field("g", -2i64);
            });
            json.finish()
        };
        let expected = "{\"a\":\"184467440737.09551615\",\"b\":18446744073709551615,\
            \"c\":\"TAKE_PROFIT_LIMIT\",\"d\":\"12345678\",\"e\":1700000000123,\"f\":false,\"g\":-2}";
        (0..200).for_each(|room| assert_eq!(write(room), expected, "{room}"));
    }

    #[test]
    fn microseconds_are_shown_when_asked_for() {
        let stamp = Stamp(1_700_000_000_123_456_789);
        let mut json = Json::default();
        for unit in [TimeUnit::Millisecond, TimeUnit::Microsecond, TimeUnit::Millisecond] {
            json.reset(unit);
            let stamps = [stamp, Stamp(0), Stamp::NEVER, stamp, stamp];
            json.array(|json| stamps.into_iter().for_each(|stamp| json.time(stamp)));
            assert_eq!(
                json.take(),
                format!("{:?}", stamps.map(|stamp| unit.of(stamp))).replace(' ', "")
            );
        }
        assert_eq!(TimeUnit::Microsecond.of(stamp), 1_700_000_000_123_456);
    }
}
