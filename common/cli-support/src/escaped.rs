//! Escaping of untrusted text for output to a terminal.

use std::fmt;

use protocol::text::is_hidden;

/// Displays text safely: terminal control characters and characters that change the text direction are
/// written as `\u{…}`.
#[derive(Debug, Clone, Copy)]
pub struct Escaped<'a>(pub &'a str);

impl Escaped<'_> {
    /// Whether the text needs no escaping.
    pub fn is_plain(self) -> bool {
        !self.0.contains(is_hidden)
    }
}

impl fmt::Display for Escaped<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut rest = self.0;
        while let Some(at) = rest.find(is_hidden) {
            let (plain, behind) = rest.split_at(at);
            out.write_str(plain)?;
            let mut characters = behind.chars();
            characters.next().map_or(Ok(()), |it| write!(out, "{}", it.escape_unicode()))?;
            rest = characters.as_str();
        }
        out.write_str(rest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        #[track_caller]
        fn check(text: &str, expected: &str) {
            assert_eq!(Escaped(text).to_string(), expected);
            assert_eq!(Escaped(text).is_plain(), text == expected);
        }
        check("币安人生USDT é, 1 + 1", "币安人生USDT é, 1 + 1");
        check("\x1b[2Ja\r\nb\u{9b}1m", "\\u{1b}[2Ja\\u{d}\\u{a}b\\u{9b}1m");
        check("a\u{202e}b", "a\\u{202e}b");
        check("BTC\u{ad}USDT\u{e0041}", "BTC\\u{ad}USDT\\u{e0041}");
        check("", "");
    }
}
