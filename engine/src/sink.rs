//! Where events go: the log's writer encodes them in place, tests collect them, benches count.

use alloc::vec::Vec;
use protocol::{Event, EventRecord};

/// Takes events in the order in which they happen.
pub trait EventSink {
    fn emit<E: EventRecord>(&mut self, event: E);

    /// Grows by one with each event, and wraps. It may begin anew between commands. The engine asks
    /// because a command stops running its consequences after a bound.
    fn count(&self) -> u32;
}

impl EventSink for Vec<Event> {
    fn emit<E: EventRecord>(&mut self, event: E) {
        self.push(event.into());
    }

    fn count(&self) -> u32 {
        self.len() as u32
    }
}
