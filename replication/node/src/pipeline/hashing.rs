//! Events that are only hashed, as the event log does it.

use std::hint::cold_path;

use engine::EventSink;
use protocol::record::{RECORD_LENGTH_MAX, encode_into, encoded_length};
use protocol::{Event, EventRecord, RollingHash};

/// Events are hashed when there are so many bytes of them, or when somebody asks for the hash: they
/// are in the nearest cache then, and one command's are too few for the hash to get going.
const HASHED_BYTES: usize = 8 << 10;
const _: () = assert!(RECORD_LENGTH_MAX <= HASHED_BYTES);

/// Takes events and keeps their hash alone.
pub struct EventsHash {
    hash: RollingHash,
    /// Records that are not in the hash yet, up to `end`.
    records: Box<[u8; HASHED_BYTES]>,
    end: usize,
    count: u32,
}

impl EventsHash {
    /// Goes on from the hash over all events before.
    pub fn after(hash: u64) -> EventsHash {
        EventsHash {
            hash: RollingHash(hash),
            records: Box::new([0; HASHED_BYTES]),
            end: 0,
            count: 0,
        }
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

    /// Events that another sink has taken.
    pub fn add_all(&mut self, events: &[Event]) {
        let mut records = Vec::new();
        events.iter().for_each(|event| event.encode(&mut records));
        self.hash();
        self.hash.add(&records);
    }

    /// Over all events so far.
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
