//! Reads the plain forms of JSON as slices of a text: strings without escapes, booleans, and numbers without an
//! exponent. Every other form is an error here, after which the caller can try `serde_json`.

use crate::scanner::{JsonScanner, Result};
use crate::special::first_special;

impl<'a> JsonScanner<'a, str> {
    #[inline]
    pub fn of_text(text: &'a str) -> JsonScanner<'a, str> {
        JsonScanner { source: text, at: 0 }
    }

    /// Like [`JsonScanner::object`], for names without escapes.
    #[inline(always)]
    pub fn plain_object(
        &mut self,
        field: impl FnMut(&'a str, &mut Self) -> Result<()>,
    ) -> Result<()> {
        self.fields(Self::plain_text, field)
    }

    /// Reads a string without escapes.
    #[inline(always)]
    pub fn plain_text(&mut self) -> Result<&'a str> {
        self.expect(b'"', "no text")?;
        let begin = self.at;
        let rest = self.rest();
        match first_special(rest) {
            Some(length) if rest[length] == b'"' => {
                self.at += length + 1;
                self.slice(begin, begin + length)
            }
            _ => Err(self.error("no plain text")),
        }
    }

    /// Reads a string, a boolean or a number. A string is returned without its quotation marks.
    #[inline(always)]
    pub fn plain_value(&mut self) -> Result<&'a str> {
        let first = self.peek();
        let begin = self.at;
        match first {
            Some(b'"') => return self.plain_text(),
            Some(b't' | b'f') => drop(self.boolean()?),
            _ => self.skip_decimal()?,
        }
        self.slice(begin, self.at)
    }

    /// Like [`JsonScanner::plain_value`], but a string keeps its quotation marks.
    #[inline(always)]
    pub fn raw_plain_value(&mut self) -> Result<&'a str> {
        self.peek();
        let begin = self.at;
        self.plain_value()?;
        self.slice(begin, self.at)
    }

    #[inline(always)]
    fn slice(&self, begin: usize, end: usize) -> Result<&'a str> {
        self.source.get(begin..end).ok_or_else(|| self.error("not UTF-8"))
    }
}
