//! One value in a row of a query's result.

use std::borrow::Cow;
use std::fmt;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Cell<'a> {
    /// SQL NULL.
    None,
    Text(Cow<'a, str>),
    /// A number as its digits.
    Number(Cow<'a, str>),
}

impl Cell<'_> {
    /// The text to display, which is empty for NULL.
    pub(crate) fn text(&self) -> &str {
        match self {
            Cell::None => "",
            Cell::Text(text) | Cell::Number(text) => text,
        }
    }

    /// Whether it should be right-aligned. Decimals may come as text.
    pub(crate) fn is_numeric(&self) -> bool {
        match self {
            Cell::None | Cell::Number(_) => true,
            Cell::Text(text) => {
                let digits = text.strip_prefix('-').unwrap_or(text);
                let is_digit = |byte: u8| byte.is_ascii_digit() || byte == b'.';
                !digits.is_empty() && digits.bytes().all(is_digit)
            }
        }
    }

    pub(crate) fn into_owned(self) -> Cell<'static> {
        match self {
            Cell::None => Cell::None,
            Cell::Text(text) => Cell::Text(text.into_owned().into()),
            Cell::Number(text) => Cell::Number(text.into_owned().into()),
        }
    }
}

/// Displays a text on one line. Characters that move the cursor, hide text or end the line are escaped, as in
/// `\u000a`.
pub(crate) struct OneLine<'a>(pub(crate) &'a str);

impl fmt::Display for OneLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        protocol::text::write_escaped(self.0, &[], f)
    }
}
