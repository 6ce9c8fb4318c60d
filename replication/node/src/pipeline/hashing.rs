//! An event sink that only computes the hash, in the same way as the event log.

use std::hint::cold_path;

use engine::{Engine, EventSink};
use protocol::record::{RECORD_LENGTH_MAX, encode_into, encoded_length};
use protocol::{Event, EventRecord, RollingHash, Sequenced};

/// Events are hashed in chunks of this size, or when the hash is requested. They are still in the L1 cache
/// then, and the events of one command are too few to hash efficiently.
const HASHED_BYTES: usize = 8 << 10;
const _: () = assert!(RECORD_LENGTH_MAX <= HASHED_BYTES);

/// Takes events and keeps only their hash.
pub struct EventsHash {
    hash: RollingHash,
    /// Records that are not in the hash yet, up to `end`.
    records: Box<[u8; HASHED_BYTES]>,
    end: usize,
    count: u32,
}

impl EventsHash {
    /// Continues from the hash of all earlier events.
    pub fn after(hash: u64) -> EventsHash {
        EventsHash {
            hash: RollingHash(hash),
            records: Box::new([0; HASHED_BYTES]),
            end: 0,
            count: 0,
        }
    }

    /// Applies a command and hashes its events. [`Engine::apply`] is generic, so calling it from another crate
    /// would compile the engine again.
    #[inline(never)]
    pub fn apply(&mut self, engine: &mut Engine, input: &Sequenced<'_>) {
        engine.apply(input, self);
    }

    #[inline(always)]
    pub fn add<E: EventRecord>(&mut self, event: &E) {
        let mut at = self.end;
        if at > HASHED_BYTES - encoded_length::<E>() {
            cold_path();
            self.hash();
            at = 0;
        }
        self.end = at + encode_into(event, &mut self.records[at..]);
        self.count = self.count.wrapping_add(1);
    }

    /// Adds events that another sink has collected.
    pub fn add_all(&mut self, events: &[Event]) {
        let mut records = Vec::new();
        events.iter().for_each(|event| event.encode(&mut records));
        self.hash();
        self.hash.add(&records);
    }

    /// The hash of all events so far.
    #[inline(never)]
    pub fn hash(&mut self) -> u64 {
        self.hash.add(&self.records[..self.end]);
        self.end = 0;
        self.hash.0
    }
}

impl EventSink for EventsHash {
    #[inline(always)]
    fn append<E: EventRecord>(&mut self, event: E) {
        self.add(&event);
    }

    #[inline(always)]
    fn count(&self) -> u32 {
        self.count
    }
}
