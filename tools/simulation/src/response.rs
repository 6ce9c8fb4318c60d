//! The line that a simulation writes for each response.

use std::fmt;
use std::io::Write;

/// Receives one line for each response to a producer; see [`ResponseLine`].
pub type ResponseWriter = Box<dyn Write + Send>;

/// One response: the command's sequence, the hash over all events up to its `CommandAnswered`, its sender,
/// and the order that it placed (0 for none). The hash covers every id, fill and balance so far.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ResponseLine {
    pub sequence: u64,
    pub events_hash: u64,
    pub slot: u8,
    pub incarnation: u32,
    pub number: u64,
    pub order: u64,
}

impl fmt::Display for ResponseLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ResponseLine { sequence, events_hash, slot, incarnation, number, order } = self;
        write!(f, "{sequence} {events_hash:016x} {slot} {incarnation} {number} {order}")
    }
}
