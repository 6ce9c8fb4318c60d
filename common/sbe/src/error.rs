//! The reasons why a message cannot be decoded or encoded.

use std::fmt;

/// An invalid message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Error {
    Truncated,
    TrailingBytes,
    /// The id of another schema.
    SchemaId(u16),
    /// An unknown template id.
    Template(u16),
    TooDeep,
    /// `tag` is the FIX tag, or 0 in the other schemas.
    Field {
        name: &'static str,
        tag: u32,
        problem: FieldError,
    },
}

/// The problem with one field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FieldError {
    Missing,
    Invalid,
    TooLarge,
    /// A group has more entries than the message can hold.
    Count,
}

impl fmt::Display for Error {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Truncated => out.write_str("the message ends too early"),
            Error::TrailingBytes => out.write_str("the message is longer than its fields"),
            Error::SchemaId(id) => write!(out, "the message has the schema id {id}"),
            Error::Template(id) => write!(out, "the schema has no template {id}"),
            Error::TooDeep => out.write_str("messages are nested too deeply"),
            Error::Field { name, problem, .. } => {
                let problem = match problem {
                    FieldError::Missing => "is required",
                    FieldError::Invalid => "has an invalid value",
                    FieldError::TooLarge => "is too large for its type",
                    FieldError::Count => "has more entries than the message can hold",
                };
                write!(out, "{name} {problem}")
            }
        }
    }
}

impl std::error::Error for Error {}
