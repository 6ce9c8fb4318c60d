//! The output of the engine: events, encoded as in the event log.

use alloc::vec::Vec;
use core::hint::cold_path;

use protocol::event::{CommandAnswered, CommandRefused, Trade};
use protocol::record::{RecordView, Records, encode_into, encoded_length};
use protocol::{Event, EventRecord, Record};

/// Enough for the events of most commands.
const CAPACITY_MIN: usize = 2 << 10;
/// A buffer that has grown beyond this gives its memory back when it is cleared.
const CAPACITY_KEPT_MAX: usize = 1 << 20;
/// A large buffer reserves this many times its size, so that it is seldom copied. Unused pages cost no memory.
const RESERVE_FACTOR: usize = 8;
/// Beyond this, a buffer only doubles, because unused pages do count against a limit on the address space.
const RESERVE_MAX: usize = 128 << 20;

/// Events in the order in which they happened. Its owner logs, hashes or decodes them, and then clears it.
///
/// **Invariants:** `bytes[..length]` holds `count` complete records.
#[derive(Debug, Default)]
pub struct EventBuffer {
    bytes: Vec<u8>,
    length: usize,
    count: u32,
    /// Where each trade and each rejection begins.
    outcomes: Vec<usize>,
}

impl EventBuffer {
    /// The method that command handlers call. Emitting `CommandAnswered` through it does not compile, because
    /// only `Engine::execute` may end a response, once per command.
    #[inline(always)]
    pub fn emit<E: EventRecord>(&mut self, event: E) {
        const { assert!(E::KIND != CommandAnswered::KIND, "only `execute` ends a command's response") };
        self.append(event);
    }

    #[inline(always)]
    pub(crate) fn append<E: EventRecord>(&mut self, event: E) {
        let start = self.length;
        let end = start + encoded_length::<E>();
        let record = if end <= self.bytes.len() {
            &mut self.bytes[start..end]
        } else {
            cold_path();
            self.grow(end)
        };
        encode_into(&event, record);
        self.length = end;
        self.count = self.count.wrapping_add(1);
        if E::KIND == Trade::KIND || E::KIND == CommandRefused::KIND {
            self.outcomes.push(start);
        }
    }

    /// Makes room up to `end`, and returns the bytes between the last record and there.
    #[inline(never)]
    fn grow(&mut self, end: usize) -> &mut [u8] {
        let length = end + end.clamp(CAPACITY_MIN, CAPACITY_KEPT_MAX);
        if end > CAPACITY_KEPT_MAX && length > self.bytes.capacity() {
            self.bytes.reserve_exact((RESERVE_FACTOR * end).min(RESERVE_MAX).max(end));
        }
        self.bytes.resize(length, 0);
        &mut self.bytes[self.length..end]
    }

    /// Returns the number of events. The engine uses it to limit the consequences of a command.
    #[inline(always)]
    pub fn count(&self) -> u32 {
        self.count
    }

    /// Returns the size of all records.
    #[inline(always)]
    pub fn length(&self) -> usize {
        self.length
    }

    #[inline]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes[..self.length]
    }

    #[inline]
    pub fn records(&self) -> impl Iterator<Item = RecordView<'_>> {
        Records::new(self.bytes()).map(|record| record.expect("a record that was encoded here"))
    }

    /// Returns only the trades and rejections. The benchmarks check these, and a walk through all records would add
    /// a fifth to what they measure.
    #[inline]
    pub fn outcomes(&self) -> impl Iterator<Item = RecordView<'_>> {
        let read = |&offset: &usize| RecordView::read(&self.bytes[offset..], offset);
        self.outcomes.iter().map(read).map(|record| record.expect("a record that was encoded here"))
    }

    /// Decodes the events, and appends them to `events`.
    pub fn decode_into(&self, events: &mut Vec<Event>) {
        events.reserve(self.count as usize);
        for record in self.records() {
            events.push(Event::decode(&record).expect("an event that was encoded here"));
        }
    }

    /// Call it only between commands.
    #[inline]
    pub fn clear(&mut self) {
        self.length = 0;
        self.count = 0;
        self.outcomes.clear();
        if self.bytes.len() > CAPACITY_KEPT_MAX {
            *self = EventBuffer::default();
        }
    }
}
