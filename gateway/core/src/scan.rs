//! A one-pass JSON scanner for requests of the usual shape: an object of plain strings, numbers and booleans.
//! It accepts nothing that `serde_json` would reject or parse differently, and leaves everything else to
//! `serde_json`.

/// A position in a JSON text.
pub struct Scanner<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Scanner<'a> {
    #[inline]
    pub fn new(text: &'a str) -> Scanner<'a> {
        Scanner { text, at: 0 }
    }

    #[inline]
    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    #[inline]
    fn skip_whitespace(&mut self) {
        while let Some(b' ' | b'\t' | b'\n' | b'\r') = self.peek() {
            self.at += 1;
        }
    }

    /// Whether this byte is next, after any whitespace.
    #[cold]
    #[inline]
    fn is_at(&mut self, byte: u8) -> bool {
        self.skip_whitespace();
        self.peek() == Some(byte)
    }

    /// Consumes this byte if it is next, after any whitespace.
    #[inline]
    pub fn consume(&mut self, byte: u8) -> bool {
        let is_next = self.peek() == Some(byte) || self.is_whitespace() && self.is_at(byte);
        self.at += usize::from(is_next);
        is_next
    }

    #[inline]
    fn is_whitespace(&self) -> bool {
        self.peek().is_some_and(|byte| byte <= b' ')
    }

    /// Whether the input has ended.
    #[inline]
    pub fn is_at_end(&mut self) -> bool {
        self.skip_whitespace();
        self.at == self.text.len()
    }

    /// Reads a string without escapes.
    #[inline(always)]
    pub fn text(&mut self) -> Option<&'a str> {
        if self.peek() != Some(b'"') && !self.is_at(b'"') {
            return None;
        }
        let start = self.at + 1;
        let rest = self.text.as_bytes().get(start..)?;
        let length = first_special(rest)?;
        self.at = start + length + 1;
        if rest[length] != b'"' {
            return None;
        }
        self.text.get(start..start + length)
    }

    /// A name and its colon.
    #[inline(always)]
    pub fn name(&mut self) -> Option<&'a str> {
        let name = self.text()?;
        self.consume(b':').then_some(name)
    }

    /// Reads a value. Returns its raw text, and the same without quotation marks.
    #[inline(always)]
    pub fn value(&mut self) -> Option<(&'a str, &'a str)> {
        self.skip_whitespace();
        let start = self.at;
        match self.peek()? {
            b'"' => {
                let text = self.text()?;
                Some((self.text.get(start..self.at)?, text))
            }
            b't' => self.word("true"),
            b'f' => self.word("false"),
            _ => {
                self.number()?;
                let number = self.text.get(start..self.at)?;
                Some((number, number))
            }
        }
    }

    #[inline]
    fn word(&mut self, word: &'static str) -> Option<(&'a str, &'a str)> {
        let found = self.text.get(self.at..self.at + word.len()).filter(|it| *it == word)?;
        self.at += word.len();
        Some((found, found))
    }

    /// Reads a number without an exponent.
    #[inline]
    fn number(&mut self) -> Option<()> {
        if self.peek() == Some(b'-') {
            self.at += 1;
        }
        let (first, length) = (self.peek(), self.digits()?);
        if first == Some(b'0') && length > 1 {
            return None;
        }
        if self.peek() == Some(b'.') {
            self.at += 1;
            self.digits()?;
        }
        // A number with an exponent is left to `serde_json`.
        (!matches!(self.peek(), Some(b'e' | b'E'))).then_some(())
    }

    /// Reads digits and returns their number; `None` if there are none.
    #[inline]
    fn digits(&mut self) -> Option<usize> {
        let start = self.at;
        while self.peek().is_some_and(|byte| byte.is_ascii_digit()) {
            self.at += 1;
        }
        Some(self.at - start).filter(|length| *length > 0)
    }
}

const ONES: u64 = 0x0101_0101_0101_0101;

/// Marks the bytes of a word that end a string or need an escape. Only the lowest mark is exact.
#[inline]
const fn special(word: u64) -> u64 {
    let (quote, slash) = (word ^ (ONES * 0x22), word ^ (ONES * 0x5c));
    let below = word.wrapping_sub(ONES * 0x20) & !word;
    let quote = quote.wrapping_sub(ONES) & !quote;
    let slash = slash.wrapping_sub(ONES) & !slash;
    (below | quote | slash) & (ONES * 0x80)
}

/// Returns the position of the first byte that ends a string or needs an escape.
#[inline(always)]
pub(crate) fn first_special(bytes: &[u8]) -> Option<usize> {
    let (words, rest) = bytes.as_chunks::<8>();
    for (at, word) in words.iter().enumerate() {
        let marks = special(u64::from_le_bytes(*word));
        if marks != 0 {
            return Some(8 * at + marks.trailing_zeros() as usize / 8);
        }
    }
    let at = rest.iter().position(|byte| matches!(byte, ..b' ' | b'"' | b'\\'))?;
    Some(8 * words.len() + at)
}
