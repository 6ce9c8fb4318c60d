//! The versions of FIX, as BeginString (8) names them.

use crate::{Message, tag};

/// The length of `8=FIX.4.4`, its separator and `9=`.
pub(crate) const PREFIX_LENGTH: usize = 12;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Version {
    Fix42,
    #[default]
    Fix44,
}

impl Version {
    /// Returns the version of a received message. Only a complete message of FIX 4.2 is not FIX 4.4.
    pub fn of(message: &Message<'_>) -> Version {
        let is_old = message.get(tag::BEGIN_STRING) == Some(Version::Fix42.as_str().as_bytes());
        if is_old { Version::Fix42 } else { Version::Fix44 }
    }

    /// The same for the message with which these bytes begin. It may be incomplete.
    #[inline]
    pub fn at_start_of(bytes: &[u8]) -> Version {
        if bytes.starts_with(b"8=FIX.4.2") { Version::Fix42 } else { Version::Fix44 }
    }

    /// Its BeginString.
    pub const fn as_str(self) -> &'static str {
        match self {
            Version::Fix42 => "FIX.4.2",
            Version::Fix44 => "FIX.4.4",
        }
    }

    /// The bytes that each of its messages begins with, up to the digits of BodyLength.
    #[inline]
    pub const fn prefix(self) -> &'static [u8; PREFIX_LENGTH] {
        match self {
            Version::Fix42 => b"8=FIX.4.2\x019=",
            Version::Fix44 => b"8=FIX.4.4\x019=",
        }
    }
}
