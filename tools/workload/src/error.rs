//! The errors of reading and replaying an operation file, with their offsets.

use std::fmt;
use std::io;

use super::operation::RECORD_LENGTH;

/// The reason why a file cannot be replayed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{0}")]
    Unreadable(io::Error),
    /// The content violates the format.
    #[error("byte {offset}: {what}")]
    Invalid { offset: u64, what: String },
}

impl Error {
    pub(super) fn invalid(offset: u64, what: impl Into<String>) -> Error {
        Error::Invalid { offset, what: what.into() }
    }

    /// An error about an operation. `number` counts from 0 and includes the prefill.
    pub(super) fn of_operation(number: u64, what: impl fmt::Display) -> Error {
        Error::invalid(offset_of(number), format!("operation {number}: {what}"))
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Error {
        Error::Unreadable(error)
    }
}

fn offset_of(number: u64) -> u64 {
    RECORD_LENGTH as u64 * (1 + number)
}
