//! Short text and bytes of bounded length, stored inline so that records keep a fixed size.

use alloc::string::{String, ToString};
use core::fmt;
use core::ops::RangeInclusive;

use rkyv::rancor::{Fallible, Source, fail};
use rkyv::{Archive, Deserialize, Serialize};

/// Invisible characters: Unicode's `Default_Ignorable_Code_Point` and the line separators.
const HIDDEN: &[RangeInclusive<char>] = &[
    '\u{ad}'..='\u{ad}',
    '\u{34f}'..='\u{34f}',
    '\u{61c}'..='\u{61c}',
    '\u{115f}'..='\u{1160}',
    '\u{17b4}'..='\u{17b5}',
    '\u{180b}'..='\u{180f}',
    '\u{200b}'..='\u{200f}',
    '\u{2028}'..='\u{202e}',
    '\u{2060}'..='\u{206f}',
    '\u{3164}'..='\u{3164}',
    '\u{fe00}'..='\u{fe0f}',
    '\u{feff}'..='\u{feff}',
    '\u{ffa0}'..='\u{ffa0}',
    '\u{fff0}'..='\u{fffb}',
    '\u{1bca0}'..='\u{1bca3}',
    '\u{1d173}'..='\u{1d17a}',
    '\u{e0000}'..='\u{e0fff}',
];

/// Whether the character is invisible. Spaces do not count as invisible.
pub fn is_hidden(character: char) -> bool {
    character.is_control()
        || !character.is_ascii() && HIDDEN.iter().any(|range| range.contains(&character))
}

/// Whether the text is a valid name: not empty, and without whitespace or invisible characters.
pub fn is_name(text: &str) -> bool {
    !text.is_empty() && !text.contains(|it: char| it.is_whitespace() || is_hidden(it))
}

/// Writes the text with each hidden character as `\u001b`, except for those in `kept`. JSON reads
/// such an escape as the original character.
pub fn write_escaped(text: &str, kept: &[char], out: &mut impl fmt::Write) -> fmt::Result {
    let mut rest = text;
    while let Some(at) = rest.find(|it| is_hidden(it) && !kept.contains(&it)) {
        let (before, after) = rest.split_at(at);
        out.write_str(before)?;
        let mut characters = after.chars();
        if let Some(hidden) = characters.next() {
            for unit in hidden.encode_utf16(&mut [0; 2]) {
                write!(out, "\\u{unit:04x}")?;
            }
        }
        rest = characters.as_str();
    }
    out.write_str(rest)
}

/// A writer that escapes hidden characters and newlines, so that the output stays on one line whatever the names contain.
pub struct OneLine<'a, W>(pub &'a mut W);

impl<W: fmt::Write> fmt::Write for OneLine<'_, W> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        write_escaped(text, &[], self.0)
    }
}

/// An unsigned integer, or its digits, with thousands separators: `1,234,567`.
pub fn grouped(number: impl fmt::Display) -> String {
    let digits = number.to_string();
    let mut text = String::with_capacity(digits.len() + digits.len() / 3);
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// UTF-8 text of at most `N` bytes.
///
/// **Invariants:** `length <= N`, the first `length` bytes are UTF-8, and the rest are zero, so equal texts
/// have equal bytes. The constructor ensures this, and every read of external bytes checks it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Archive, Serialize)]
#[rkyv(attr(repr(C)))]
pub struct Text<const N: usize> {
    bytes: [u8; N],
    length: u8,
}

/// The text does not fit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooLong {
    pub length_max: usize,
}

impl fmt::Display for TooLong {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "longer than {} bytes", self.length_max)
    }
}

impl core::error::Error for TooLong {}

impl<const N: usize> Text<N> {
    pub const EMPTY: Text<N> = Text { bytes: [0; N], length: 0 };

    pub fn new(text: &str) -> Result<Text<N>, TooLong> {
        const { assert!(N <= u8::MAX as usize) };
        let mut bytes = [0; N];
        bytes
            .get_mut(..text.len())
            .ok_or(TooLong { length_max: N })?
            .copy_from_slice(text.as_bytes());
        Ok(Text { bytes, length: text.len() as u8 })
    }

    /// Returns `None` if a byte is not ASCII. This check is faster than one for UTF-8.
    #[inline]
    pub fn from_ascii<const LENGTH: usize>(text: &[u8; LENGTH]) -> Option<Text<N>> {
        const { assert!(LENGTH <= N && N <= u8::MAX as usize) };
        let mut bytes = [0; N];
        bytes.get_mut(..LENGTH)?.copy_from_slice(text);
        text.is_ascii().then_some(Text { bytes, length: LENGTH as u8 })
    }

    pub fn as_bytes(&self) -> &[u8] {
        self.bytes.get(..usize::from(self.length)).unwrap_or(&[])
    }

    pub fn as_str(&self) -> &str {
        core::str::from_utf8(self.as_bytes()).unwrap_or("")
    }

    /// All `N` bytes: the text padded with zeros.
    pub const fn padded(&self) -> &[u8; N] {
        &self.bytes
    }

    pub const fn is_empty(&self) -> bool {
        self.length == 0
    }
}

impl<const N: usize> Default for Text<N> {
    fn default() -> Text<N> {
        Text::EMPTY
    }
}

impl<const N: usize> fmt::Debug for Text<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.as_str())
    }
}

impl<const N: usize> fmt::Display for Text<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl<const N: usize> crate::record::Schema for Text<N> {
    const SCHEMA: u64 = crate::record::mix(crate::record::name_hash("Text"), N as u64);
    const LAYOUT: crate::layout::Layout = crate::layout::Layout::Text { capacity: N };
}

/// Opaque bytes, at most `N`: sealed secrets, public keys, filters kept for another version.
///
/// **Invariants:** as [`Text`], without UTF-8.
#[derive(Clone, Copy, PartialEq, Eq, Archive, Serialize)]
#[rkyv(attr(repr(C)))]
pub struct Bytes<const N: usize> {
    bytes: [u8; N],
    length: u16,
}

impl<const N: usize> Bytes<N> {
    pub const EMPTY: Bytes<N> = Bytes { bytes: [0; N], length: 0 };

    pub fn new(content: &[u8]) -> Result<Bytes<N>, TooLong> {
        const { assert!(N <= u16::MAX as usize) };
        let mut bytes = [0; N];
        bytes.get_mut(..content.len()).ok_or(TooLong { length_max: N })?.copy_from_slice(content);
        Ok(Bytes { bytes, length: content.len() as u16 })
    }

    pub fn as_bytes(&self) -> &[u8] {
        self.bytes.get(..usize::from(self.length)).unwrap_or(&[])
    }

    pub const fn is_empty(&self) -> bool {
        self.length == 0
    }
}

/// Prints the length only: the content may be a secret.
impl<const N: usize> fmt::Debug for Bytes<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "*** ({} bytes)", self.length)
    }
}

impl<const N: usize> crate::record::Schema for Bytes<N> {
    const SCHEMA: u64 = crate::record::mix(crate::record::name_hash("Bytes"), N as u64);
    const LAYOUT: crate::layout::Layout = crate::layout::Layout::Bytes { capacity: N };
}

impl<const N: usize> crate::plain::Plain for Text<N> {
    #[inline]
    fn put(&self, out: &mut [u8]) {
        let (bytes, length) = out.split_at_mut(N);
        bytes.copy_from_slice(&self.bytes);
        self.length.put(length);
    }

    #[inline(always)]
    fn get(archive: &[u8]) -> Option<Text<N>> {
        let (bytes, length) = archive.split_first_chunk::<N>()?;
        let length = *length.first()?;
        let is_ascii = is_padded::<N, 0x80>(bytes, usize::from(length));
        let is_text = is_ascii || is_utf8(bytes, usize::from(length));
        is_text.then_some(Text { bytes: *bytes, length })
    }
}

impl<const N: usize> crate::plain::Plain for Bytes<N> {
    #[inline]
    fn put(&self, out: &mut [u8]) {
        let (bytes, length) = out.split_at_mut(N);
        bytes.copy_from_slice(&self.bytes);
        self.length.put(length);
    }

    #[inline]
    fn get(archive: &[u8]) -> Option<Bytes<N>> {
        let (bytes, length) = archive.split_first_chunk::<N>()?;
        let length = u16::get(length)?;
        is_canonical(bytes, usize::from(length)).then_some(Bytes { bytes: *bytes, length })
    }
}

/// Inline text or bytes with an invalid length, padding or UTF-8.
#[derive(Debug)]
struct NotCanonical;

impl fmt::Display for NotCanonical {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("inline text is too long, not UTF-8, or not followed by zeros")
    }
}

impl core::error::Error for NotCanonical {}

/// Whether the content is UTF-8, and only zeros follow it.
#[cold]
fn is_utf8<const N: usize>(bytes: &[u8; N], length: usize) -> bool {
    is_canonical(bytes, length) && core::str::from_utf8(&bytes[..length]).is_ok()
}

/// Whether only zeros follow the content.
#[inline(always)]
fn is_canonical<const N: usize>(bytes: &[u8; N], length: usize) -> bool {
    is_padded::<N, 0>(bytes, length)
}

/// Whether only zeros follow the content, and no byte of the content has one of the `FORBIDDEN` bits. Reads all bytes
/// regardless of the length, to avoid a branch.
#[inline(always)]
fn is_padded<const N: usize, const FORBIDDEN: u8>(bytes: &[u8; N], length: usize) -> bool {
    // N masks for the content, then N for the padding. A window at the right offset fits the bytes.
    let masks = const { &[[FORBIDDEN; N], [u8::MAX; N]] }.as_flattened();
    let Some(mask) = N.checked_sub(length).and_then(|at| masks[at..].first_chunk::<N>()) else {
        return false;
    };
    bytes.iter().zip(mask).fold(0, |all, (byte, mask)| all | byte & mask) == 0
}

/// The content, if only zeros follow it. It repeats [`is_canonical`], so that rkyv's check is independent.
fn archived_content(bytes: &[u8], length: usize) -> Option<&[u8]> {
    let (content, padding) = bytes.split_at_checked(length)?;
    padding.iter().all(|byte| *byte == 0).then_some(content)
}

impl<const N: usize> ArchivedText<N> {
    pub fn as_str(&self) -> &str {
        let content = self.bytes.get(..usize::from(self.length)).unwrap_or_default();
        core::str::from_utf8(content).unwrap_or_default()
    }
}

impl<D, const N: usize> Deserialize<Text<N>, D> for ArchivedText<N>
where
    D: Fallible + ?Sized,
    D::Error: Source,
{
    fn deserialize(&self, _: &mut D) -> Result<Text<N>, D::Error> {
        let text = archived_content(&self.bytes, usize::from(self.length));
        if text.is_none_or(|text| core::str::from_utf8(text).is_err()) {
            fail!(NotCanonical);
        }
        Ok(Text { bytes: self.bytes, length: self.length })
    }
}

impl<D, const N: usize> Deserialize<Bytes<N>, D> for ArchivedBytes<N>
where
    D: Fallible + ?Sized,
    D::Error: Source,
{
    fn deserialize(&self, _: &mut D) -> Result<Bytes<N>, D::Error> {
        let length = self.length.to_native();
        if archived_content(&self.bytes, usize::from(length)).is_none() {
            fail!(NotCanonical);
        }
        Ok(Bytes { bytes: self.bytes, length })
    }
}

#[cfg(test)]
mod tests {
    use core::fmt::Write as _;

    use super::*;

    #[test]
    fn a_name_cannot_end_its_line() {
        let mut line = String::new();
        let name = "a\nbalance a 1000000 USDT";
        write!(OneLine(&mut line), "account {name}").unwrap();
        assert_eq!(line, "account a\\u000abalance a 1000000 USDT");
    }
}
