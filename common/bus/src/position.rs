//! The place at which a reader of the event store resumes.

use std::fmt;
use std::str::FromStr;

use anyhow::{Context, Error};
use protocol::Sequence;

/// A command, and the history that leads to it. After a forced promotion or a restore, the same sequence number
/// belongs to another command.
///
/// As text it is `85-1f0c3a9e5d7b2468`, or a plain sequence number, whose history is not checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EventPosition {
    pub(crate) next: Sequence,
    /// The hash of all events before that command.
    pub(crate) hash: Option<u64>,
}

impl fmt::Display for EventPosition {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.hash {
            Some(hash) => write!(out, "{}-{hash:016x}", self.next),
            None => write!(out, "{}", self.next),
        }
    }
}

impl FromStr for EventPosition {
    type Err = Error;

    fn from_str(text: &str) -> Result<EventPosition, Error> {
        const EXPECTED: &str =
            "expected a sequence number, or a position such as 85-1f0c3a9e5d7b2468";
        let mut parts = text.trim().splitn(2, '-');
        let next = Sequence(parts.next().unwrap_or_default().parse().context(EXPECTED)?);
        let hash = parts.next().map(|hash| u64::from_str_radix(hash, 16));
        Ok(EventPosition { next, hash: hash.transpose().context(EXPECTED)? })
    }
}
