//! Computes the hash of events that are not logged, in the same way as the event log.

use engine::{Engine, EventBuffer};
use protocol::{Event, RollingHash, Sequenced};

/// Events are hashed in chunks of this size. They are still in the L1 cache then, and the events of one command
/// are too few to hash efficiently.
pub(crate) const HASHED_BYTES: usize = 8 << 10;

/// Takes events and keeps only their hash.
pub struct EventsHash {
    hash: RollingHash,
    /// Events that are not in the hash yet.
    pending: EventBuffer,
}

impl EventsHash {
    /// Continues from the hash of all earlier events.
    pub fn after(hash: u64) -> EventsHash {
        EventsHash { hash: RollingHash(hash), pending: EventBuffer::default() }
    }

    /// Applies a command and hashes its events.
    pub fn apply(&mut self, engine: &mut Engine, input: &Sequenced<'_>) {
        engine.apply(input, &mut self.pending);
        if self.pending.length() >= HASHED_BYTES {
            self.hash();
        }
    }

    /// Like [`EventsHash::apply`], and also returns the command's events.
    pub fn apply_and_decode(&mut self, engine: &mut Engine, input: &Sequenced<'_>) -> Vec<Event> {
        self.hash();
        engine.apply(input, &mut self.pending);
        let mut events = Vec::new();
        self.pending.decode_into(&mut events);
        events
    }

    /// The hash of all events so far.
    pub fn hash(&mut self) -> u64 {
        self.hash.add(self.pending.bytes());
        self.pending.clear();
        self.hash.0
    }
}
