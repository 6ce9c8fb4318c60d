//! The scanner: a cursor with a method for each kind of value.

use std::borrow::Cow;

use crate::special::{are_digits, plain_ascii_length};

/// The maximum nesting depth of skipped values.
const NESTING_MAX: u32 = 64;

/// The reason why a message cannot be used, in human-readable form.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{what} at byte {at}")]
pub struct ParseError {
    pub what: &'static str,
    /// Offset in the message.
    pub at: usize,
}

pub(crate) type Result<T> = std::result::Result<T, ParseError>;

/// A cursor in a JSON message. The source is bytes, or a `str` if the message is known to be UTF-8.
#[derive(Debug)]
pub struct JsonScanner<'a, S: ?Sized = [u8]> {
    pub(crate) source: &'a S,
    pub(crate) at: usize,
}

impl<S: ?Sized> Clone for JsonScanner<'_, S> {
    fn clone(&self) -> Self {
        JsonScanner { source: self.source, at: self.at }
    }
}

impl<'a> JsonScanner<'a> {
    pub fn new(bytes: &'a [u8]) -> JsonScanner<'a> {
        JsonScanner { source: bytes, at: 0 }
    }
}

impl<'a, S: AsRef<[u8]> + ?Sized> JsonScanner<'a, S> {
    #[inline(always)]
    fn bytes(&self) -> &'a [u8] {
        self.source.as_ref()
    }

    /// Returns the bytes that are not consumed yet.
    #[inline(always)]
    pub fn rest(&self) -> &'a [u8] {
        self.bytes().get(self.at..).unwrap_or(&[])
    }

    /// Returns the next bytes without consuming them, or `None` if fewer are left.
    #[inline(always)]
    pub fn ahead<const N: usize>(&self) -> Option<&'a [u8; N]> {
        self.bytes().get(self.at..)?.first_chunk()
    }

    /// Consumes bytes of [`JsonScanner::rest`] that the caller has parsed itself.
    #[inline(always)]
    pub fn advance(&mut self, count: usize) {
        self.at += count;
    }

    // Inlined, so that the scanner can stay in registers.
    #[inline(always)]
    pub fn error(&self, what: &'static str) -> ParseError {
        std::hint::cold_path();
        ParseError { what, at: self.at }
    }

    /// Returns the next byte that is not whitespace, without consuming it.
    #[inline(always)]
    pub fn peek(&mut self) -> Option<u8> {
        loop {
            match self.bytes().get(self.at) {
                Some(b' ' | b'\t' | b'\r' | b'\n') => self.at += 1,
                other => return other.copied(),
            }
        }
    }

    /// Consumes this byte if it is the next one.
    #[inline(always)]
    pub fn take(&mut self, byte: u8) -> bool {
        // Most messages have no whitespace, so the first comparison decides.
        if self.bytes().get(self.at) == Some(&byte) || self.peek() == Some(byte) {
            self.at += 1;
            return true;
        }
        false
    }

    /// Consumes this text if it comes next, without any whitespace before it.
    #[inline(always)]
    pub fn take_text(&mut self, text: &str) -> bool {
        let is_next = self.bytes().get(self.at..self.at + text.len()) == Some(text.as_bytes());
        if is_next {
            self.at += text.len();
        }
        is_next
    }

    /// Consumes this byte, or else fails with `what`.
    #[inline(always)]
    pub fn expect(&mut self, byte: u8, what: &'static str) -> Result<()> {
        if self.take(byte) { Ok(()) } else { Err(self.error(what)) }
    }

    /// Checks that only whitespace is left.
    #[inline]
    pub fn end(&mut self) -> Result<()> {
        match self.peek() {
            None => Ok(()),
            Some(_) => Err(self.error("trailing data after the end")),
        }
    }

    /// Calls `field` for each key of an object, with the scanner before the value. `field` must consume the
    /// entire value.
    pub fn object(&mut self, mut field: impl FnMut(&[u8], &mut Self) -> Result<()>) -> Result<()> {
        let mut has_field = self.begin_object()?;
        while has_field {
            let name = self.text()?;
            self.expect(b':', "no colon")?;
            field(&name, self)?;
            has_field = self.end_field()?;
        }
        Ok(())
    }

    /// Consumes the start of an object, and returns whether a field follows.
    #[inline(always)]
    pub fn begin_object(&mut self) -> Result<bool> {
        self.expect(b'{', "no object")?;
        Ok(!self.take(b'}'))
    }

    /// Consumes what follows a field's value, and returns whether the object has another field.
    #[inline(always)]
    pub fn end_field(&mut self) -> Result<bool> {
        if self.take(b',') {
            return Ok(true);
        }
        self.expect(b'}', "an unterminated object").map(|()| false)
    }

    /// Calls `element` for each element of an array. It must consume the entire value.
    pub fn array(&mut self, mut element: impl FnMut(&mut Self) -> Result<()>) -> Result<()> {
        self.expect(b'[', "no array")?;
        if self.take(b']') {
            return Ok(());
        }
        loop {
            element(self)?;
            if !self.take(b',') {
                return self.expect(b']', "an unterminated array");
            }
        }
    }

    /// Reads a string, which is borrowed if it has no escapes.
    #[inline]
    pub fn text(&mut self) -> Result<Cow<'a, [u8]>> {
        let (inner, is_plain) = self.quoted()?;
        if is_plain {
            return Ok(Cow::Borrowed(inner));
        }
        self.unescaped(inner)
    }

    #[cold]
    fn unescaped(&self, inner: &[u8]) -> Result<Cow<'a, [u8]>> {
        let quoted = [b"\"", inner, b"\""].concat();
        let text: String = serde_json::from_slice(&quoted).map_err(|_| self.error("no text"))?;
        Ok(Cow::Owned(text.into_bytes()))
    }

    /// Returns the bytes between quotes, and whether they are plain ASCII without escapes.
    #[inline]
    fn quoted(&mut self) -> Result<(&'a [u8], bool)> {
        self.expect(b'"', "no text")?;
        let begin = self.at;
        let mut is_ascii = true;
        let mut is_plain = true;
        loop {
            self.skip_plain();
            match self.bytes().get(self.at) {
                Some(b'"') => break,
                Some(b'\\') => {
                    is_plain = false;
                    self.at += 1;
                    self.escape()?;
                }
                Some(0..=0x1f) => return Err(self.error("a control character in a string")),
                Some(byte) => {
                    is_ascii &= byte.is_ascii();
                    self.at += 1;
                }
                None => return Err(self.error("an unterminated string")),
            }
        }
        let inner = self.bytes().get(begin..self.at).unwrap_or(&[]);
        if !is_ascii && std::str::from_utf8(inner).is_err() {
            return Err(self.error("not UTF-8"));
        }
        self.at += 1;
        Ok((inner, is_plain))
    }

    /// Skips the plain ASCII bytes of a string, 16 at a time.
    #[inline(always)]
    fn skip_plain(&mut self) {
        while let Some(chunk) = self.ahead() {
            let length = plain_ascii_length(chunk);
            self.at += length;
            if length < chunk.len() {
                return;
            }
        }
    }

    #[cold]
    fn escape(&mut self) -> Result<()> {
        let length = match self.bytes().get(self.at) {
            Some(b'"' | b'\\' | b'/' | b'b' | b'f' | b'n' | b'r' | b't') => 1,
            Some(b'u') => {
                let digits = self.bytes().get(self.at + 1..self.at + 5).unwrap_or(&[]);
                if digits.len() < 4 || !digits.iter().all(u8::is_ascii_hexdigit) {
                    return Err(self.error("no escape"));
                }
                5
            }
            _ => return Err(self.error("no escape")),
        };
        self.at += length;
        Ok(())
    }

    /// Reads an unsigned integer, quoted or not.
    pub fn unsigned(&mut self) -> Result<u64> {
        let quoted = self.take(b'"');
        let begin = self.at;
        let mut number = 0_u64;
        while let Some(digit @ b'0'..=b'9') = self.bytes().get(self.at) {
            let more =
                number.checked_mul(10).and_then(|it| it.checked_add(u64::from(digit - b'0')));
            number = more.ok_or_else(|| self.error("too large a number"))?;
            self.at += 1;
        }
        let first = self.bytes().get(begin);
        if self.at == begin || (self.at > begin + 1 && first == Some(&b'0')) {
            return Err(self.error("no whole number"));
        }
        self.number_end(quoted)?;
        Ok(number)
    }

    /// Reads a signed 64-bit integer, quoted or not.
    pub fn signed(&mut self) -> Result<i64> {
        let quoted = self.take(b'"');
        let negative = self.bytes().get(self.at) == Some(&b'-');
        self.at += usize::from(negative);
        let begin = self.at;
        while let Some(b'0'..=b'9') = self.bytes().get(self.at) {
            self.at += 1;
        }
        let digits = self.bytes().get(begin..self.at).unwrap_or(&[]);
        if digits.is_empty() || (digits.len() > 1 && digits.first() == Some(&b'0')) {
            return Err(self.error("no whole number"));
        }
        let begin = begin - usize::from(negative);
        let text = self.bytes().get(begin..self.at).and_then(|it| std::str::from_utf8(it).ok());
        let number = text.and_then(|it| it.parse().ok());
        let number = number.ok_or_else(|| self.error("too large a number"))?;
        self.number_end(quoted)?;
        Ok(number)
    }

    /// Reads a number, quoted or not. `parse` gets the bytes from its first digit on, and returns its value and
    /// length.
    #[inline(always)]
    pub fn number<T>(
        &mut self,
        what: &'static str,
        parse: impl FnOnce(&[u8]) -> Option<(T, usize)>,
    ) -> Result<T> {
        let quoted = self.take(b'"');
        let Some((number, length)) = parse(self.rest()) else {
            return Err(self.error(what));
        };
        self.at += length;
        self.number_end(quoted)?;
        Ok(number)
    }

    /// Expects the closing quote or, for an unquoted number, a byte that does not continue it.
    #[inline(always)]
    fn number_end(&mut self, quoted: bool) -> Result<()> {
        match self.bytes().get(self.at) {
            Some(b'"') if quoted => {
                self.at += 1;
                Ok(())
            }
            Some(b'.' | b'e' | b'E' | b'+' | b'-' | b'0'..=b'9') if !quoted => {
                Err(self.error("no such number"))
            }
            _ if quoted => Err(self.error("no such number")),
            _ => Ok(()),
        }
    }

    #[inline(always)]
    pub fn boolean(&mut self) -> Result<bool> {
        let value = self.peek() == Some(b't');
        self.word(if value { b"true" } else { b"false" })?;
        Ok(value)
    }

    #[inline(always)]
    fn word(&mut self, word: &[u8]) -> Result<()> {
        if !self.rest().starts_with(word) {
            return Err(self.error("no value"));
        }
        self.at += word.len();
        Ok(())
    }

    /// Reads a value with `read`. If that fails, skips the value and returns `None`.
    pub fn maybe<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<Option<T>> {
        self.peek();
        let begin = self.at;
        if let Ok(value) = read(self) {
            return Ok(Some(value));
        }
        self.at = begin;
        self.skip()?;
        Ok(None)
    }

    /// Skips one value.
    pub fn skip(&mut self) -> Result<()> {
        self.skip_nested(NESTING_MAX)
    }

    fn skip_nested(&mut self, nesting: u32) -> Result<()> {
        let deeper = || nesting.checked_sub(1);
        match self.peek() {
            Some(b'"') => self.quoted().map(|_| ()),
            Some(b'{') => match deeper() {
                Some(nesting) => self.object(|_, scan| scan.skip_nested(nesting)),
                None => Err(self.error("nested too deep")),
            },
            Some(b'[') => match deeper() {
                Some(nesting) => self.array(|scan| scan.skip_nested(nesting)),
                None => Err(self.error("nested too deep")),
            },
            Some(b't') => self.word(b"true"),
            Some(b'f') => self.word(b"false"),
            Some(b'n') => self.word(b"null"),
            _ => self.skip_number(),
        }
    }

    /// Skips a number up to its exponent.
    #[inline(always)]
    pub(crate) fn skip_decimal(&mut self) -> Result<()> {
        self.at += usize::from(self.bytes().get(self.at) == Some(&b'-'));
        let begin = self.at;
        let digits = self.skip_digits();
        if digits == 0 || (digits > 1 && self.bytes().get(begin) == Some(&b'0')) {
            return Err(self.error("no value"));
        }
        if self.bytes().get(self.at) == Some(&b'.') {
            self.at += 1;
            self.some_digits()?;
        }
        Ok(())
    }

    fn skip_number(&mut self) -> Result<()> {
        self.skip_decimal()?;
        if let Some(b'e' | b'E') = self.bytes().get(self.at) {
            self.at += 1;
            self.at += usize::from(matches!(self.bytes().get(self.at), Some(b'+' | b'-')));
            self.some_digits()?;
        }
        Ok(())
    }

    #[inline(always)]
    fn some_digits(&mut self) -> Result<()> {
        if self.skip_digits() == 0 { Err(self.error("no number")) } else { Ok(()) }
    }

    #[inline(always)]
    fn skip_digits(&mut self) -> usize {
        let begin = self.at;
        if self.ahead().is_some_and(are_digits) {
            self.at += 8;
        }
        while let Some(b'0'..=b'9') = self.bytes().get(self.at) {
            self.at += 1;
        }
        self.at - begin
    }
}
