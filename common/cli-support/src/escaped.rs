//! Escaping of text for terminals, so that text from files, recordings and users cannot move the cursor,
//! change colours, reverse the writing direction or hide.
//!
//! Unprintable characters are written like `\u001b`, which JSON reads as the same character.

use std::fmt;
use std::io::{self, Write};

use protocol::text::write_escaped;

/// Displays text on one line: newlines and tabs are escaped too.
#[derive(Debug, Clone, Copy)]
pub struct Escaped<'a>(pub &'a str);

impl fmt::Display for Escaped<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_escaped(self.0, &[], out)
    }
}

/// Escapes text for a terminal. Newlines and tabs are kept.
pub fn escaped(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    // Writing to a `String` cannot fail.
    let _ = write_escaped(text, &['\n', '\t'], &mut shown);
    shown
}

/// A writer that escapes its output as [`escaped`] does.
///
/// Each write must end at a character boundary, as those of `write!` and `serde_json` do.
pub struct EscapingWriter<W>(pub W);

impl<W: Write> Write for EscapingWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let is_plain = |byte: &u8| matches!(byte, b' '..=b'~' | b'\n' | b'\t');
        match bytes.iter().all(is_plain) {
            true => self.0.write_all(bytes)?,
            false => self.0.write_all(escaped(&String::from_utf8_lossy(bytes)).as_bytes())?,
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_moves_or_hides_is_escaped_and_the_rest_stays() {
        #[track_caller]
        fn check(text: &str, expected: &str) {
            assert_eq!(escaped(text), expected);
            let mut screen = EscapingWriter(Vec::new());
            io::Write::write_all(&mut screen, text.as_bytes()).unwrap();
            assert_eq!(screen.0, expected.as_bytes());
        }
        check("größe 1\t2\n日本\n", "größe 1\t2\n日本\n");
        check("\x1b[31mred\r\x07", "\\u001b[31mred\\u000d\\u0007");
        check("a\u{202e}b\u{200b}c\u{9b}d", "a\\u202eb\\u200bc\\u009bd");
        check("\u{e0041}", "\\udb40\\udc41");
    }

    #[test]
    fn a_name_stays_on_its_line() {
        assert_eq!(Escaped("币安 é\x1b[2J\r\n").to_string(), "币安 é\\u001b[2J\\u000d\\u000a");
    }
}
