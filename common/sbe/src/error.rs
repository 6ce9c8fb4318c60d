//! The reasons why a message cannot be decoded or encoded.

/// An invalid message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("the message ends too early")]
    Truncated,
    #[error("the message is longer than its fields")]
    TrailingBytes,
    /// The id of another schema.
    #[error("the message has the schema id {0}")]
    SchemaId(u16),
    /// An unknown template id.
    #[error("the schema has no template {0}")]
    Template(u16),
    #[error("messages are nested too deeply")]
    TooDeep,
    /// `tag` is the FIX tag, or 0 in the other schemas.
    #[error("{name} {problem}")]
    Field { name: &'static str, tag: u32, problem: FieldError },
}

/// The problem with one field.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum FieldError {
    #[error("is required")]
    Missing,
    #[error("has an invalid value")]
    Invalid,
    #[error("is too large for its type")]
    TooLarge,
    /// A group has more entries than the message can hold.
    #[error("has more entries than the message can hold")]
    Count,
}
