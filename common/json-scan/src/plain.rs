//! Reads the plain forms of JSON as slices of a text: strings without escapes, booleans, and numbers without an
//! exponent. Every other form is an error here, after which the caller can try `serde_json`.

use crate::scanner::{JsonScanner, Result};
use crate::special::first_special;

impl<'a> JsonScanner<'a, str> {
    #[inline]
    pub fn of_text(text: &'a str) -> JsonScanner<'a, str> {
        JsonScanner { source: text, at: 0 }
    }

    /// Reads a field's name without escapes, and its colon.
    #[inline(always)]
    pub fn plain_name(&mut self) -> Result<&'a str> {
        let name = self.plain_text()?;
        self.expect(b':', "no colon").map(|()| name)
    }

    /// Reads a string without escapes.
    #[inline(always)]
    pub fn plain_text(&mut self) -> Result<&'a str> {
        self.expect(b'"', "no text")?;
        self.rest_of_text()
    }

    /// Reads a string after its first quotation mark.
    #[inline(always)]
    fn rest_of_text(&mut self) -> Result<&'a str> {
        let rest = self.source.get(self.at..).unwrap_or_default();
        match first_special(rest.as_bytes()) {
            Some(length) if rest.as_bytes().get(length) == Some(&b'"') => {
                self.at += length + 1;
                Ok(&rest[..length])
            }
            _ => Err(self.error("no plain text")),
        }
    }

    /// Reads a string, a boolean or a number. A string is returned without its quotation marks.
    #[inline(always)]
    pub fn plain_value(&mut self) -> Result<&'a str> {
        if self.take(b'"') {
            return self.rest_of_text();
        }
        let begin = self.at;
        match self.rest().first() {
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
