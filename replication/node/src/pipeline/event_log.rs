//! The writer of the event log: the engine's events are hashed, put into frames, and
//! published at the ends of commands. While a node recovers, the events that replay gives are
//! compared with those that are there.

use std::hint::cold_path;
use std::sync::Arc;

use engine::{Engine, EventBuffer};
use platform::writeback::{SMALL_STEP_BYTES, STEP_BYTES};
use protocol::{RollingHash, Sequenced};
use replication::Durability;
use store::reader::ReadFrom;
use store::runtime::CursorPosition;
use store::segment::LogKind;
use store::{
    CursorKind, Cursors, Error, FrameFlags, FrameKind, FrameMeta, Reader, Storage, Syncer, Tail,
    Writer,
};

use super::background_sync::{self, BackgroundSync};
use super::hashing::HASHED_BYTES;
use super::simulated::SimulatedMarket;
use crate::flags::Flags;
use crate::recovery::comparison::{Comparison, Divergence};

/// A batch is written when it is this long, even when more is to be applied.
const BATCH_BYTES_MAX: usize = 64 << 10;

/// With more unsynced segments than these, the background sync is too slow and the writer syncs by itself.
const UNSYNCED_SEGMENTS_MAX: usize = 64;

/// **Invariants:** the open frame holds events of commands `first_sequence ..= sequence` and has room for
/// `room` bytes more, and none is open when that is 0. Between commands, `pending` fits into that room.
/// `hash` covers the open frame and every event before it.
/// While events are compared no frame is open, and `hash` covers all of the frame that they are compared with.
pub struct EventLog {
    writer: Writer,
    hash: RollingHash,
    /// The newest events, which are in neither the open frame nor the hash.
    pending: EventBuffer,
    room: usize,
    /// Set during recovery, until the replay has reached the end of the existing events.
    comparison: Option<Comparison>,
    /// The number of events in the open frame.
    count: u32,
    first_sequence: u64,
    /// The command being applied, its stamp, and the last one completed.
    sequence: u64,
    stamp: u64,
    completed: u64,
    background_sync: Option<BackgroundSync>,
    /// Whether a command since the last [`EventLog::take_needs_sync`] was not simulated. Until that is first called it
    /// stays set, so no command is examined.
    needs_sync: bool,
    simulated: SimulatedMarket,
}

impl EventLog {
    pub(crate) fn new(writer: Writer, hash: u64, completed: u64, flags: Arc<Flags>) -> EventLog {
        EventLog {
            writer,
            hash: RollingHash(hash),
            pending: EventBuffer::default(),
            room: 0,
            comparison: None,
            count: 0,
            first_sequence: 0,
            sequence: completed,
            stamp: 0,
            completed,
            background_sync: None,
            needs_sync: true,
            simulated: SimulatedMarket::new(flags),
        }
    }

    /// Syncs on a thread of its own from here on.
    pub(crate) fn start_background_sync(&mut self, durability: Durability) -> std::io::Result<()> {
        let step_bytes = if durability == Durability::Sync { SMALL_STEP_BYTES } else { STEP_BYTES };
        let syncer = self.writer.syncer();
        let sync = move || syncer.sync().map_or_else(|error| error.is_retryable(), |_| true);
        self.background_sync = Some(BackgroundSync::start(
            self.position(),
            background_sync::PERIOD,
            step_bytes,
            sync,
        )?);
        Ok(())
    }

    /// The disk is full, and little room is left in the last segment.
    pub(crate) fn is_low_on_space(&self) -> bool {
        self.writer.is_low_on_space()
    }

    /// From here on events are compared with those of the log, up to its end.
    pub(crate) fn compare(
        &mut self,
        storage: Arc<dyn Storage>,
        directory: &std::path::Path,
        from: u64,
    ) -> Result<(), Error> {
        let tail = *self.writer.tail();
        // The writer has verified these frames when it opened the log, and each byte is compared.
        let from = ReadFrom::Position(from);
        let reader = Reader::open(storage, directory, LogKind::Events, from, tail.position, false)?;
        let comparison = Comparison::new(reader, &tail);
        self.comparison = (tail.sequence > self.completed).then_some(comparison);
        Ok(())
    }

    /// The hash over all events so far. Between commands only.
    pub fn hash(&self) -> u64 {
        let mut hash = self.hash;
        hash.add(self.pending.bytes());
        hash.0
    }

    pub(crate) fn position(&self) -> u64 {
        self.writer.tail().position
    }

    /// Applies a command, and logs its events or compares them with those of the log.
    #[inline]
    pub(crate) fn apply(
        &mut self,
        engine: &mut Engine,
        input: &Sequenced<'_>,
    ) -> Result<(), Divergence> {
        self.sequence = input.sequence.0;
        self.stamp = input.stamp.0;
        if self.needs_sync {
            engine.apply(input, &mut self.pending);
        } else {
            self.apply_and_examine(engine, input);
        }
        if self.pending.length() >= self.room {
            cold_path();
            if self.comparison.is_some() {
                return self.compare_pending();
            }
            self.make_room();
        } else if self.pending.length() >= HASHED_BYTES {
            self.write_pending();
        }
        self.completed = self.sequence;
        Ok(())
    }

    #[inline(never)]
    fn apply_and_examine(&mut self, engine: &mut Engine, input: &Sequenced<'_>) {
        let start = self.pending.length();
        engine.apply(input, &mut self.pending);
        let events = &self.pending.bytes()[start..];
        self.needs_sync = !self.simulated.covers(input.command, events, engine);
    }

    /// Whether the commands since the last call must be durable before their events are published.
    pub(super) fn take_needs_sync(&mut self) -> bool {
        std::mem::take(&mut self.needs_sync)
    }

    fn compare_pending(&mut self) -> Result<(), Divergence> {
        self.completed = self.sequence;
        let Some(comparison) = &mut self.comparison else { return Ok(()) };
        let is_over = comparison.end_command(self.completed, self.pending.bytes(), &mut self.hash);
        self.pending.clear();
        if is_over? {
            self.comparison = None;
        }
        Ok(())
    }

    /// Begins a frame if none is open, and further ones for the pending events that do not fit.
    #[inline(never)]
    fn make_room(&mut self) {
        // A command that was executed before has no events, and an empty frame is not valid.
        if self.pending.count() == 0 {
            return;
        }
        if self.room == 0 {
            self.begin_frame();
        }
        if self.pending.length() < self.room {
            return;
        }
        let mut pending = std::mem::take(&mut self.pending);
        for record in pending.records() {
            if record.bytes.len() >= self.room {
                self.finish_frame(FrameFlags::default());
                self.begin_frame();
            }
            self.write(record.bytes, 1);
        }
        pending.clear();
        self.pending = pending;
    }

    /// Moves the pending events into the open frame. Doing that after each command would stall on the stores that
    /// have just encoded them.
    fn write_pending(&mut self) {
        let mut pending = std::mem::take(&mut self.pending);
        self.write(pending.bytes(), pending.count());
        pending.clear();
        self.pending = pending;
    }

    fn write(&mut self, records: &[u8], count: u32) {
        assert!(records.len() < self.room, "the events fit into the open frame");
        self.hash.add(records);
        self.writer.extend(records.len()).copy_from_slice(records);
        self.room -= records.len();
        self.count += count;
    }

    /// Ends the open frame where a command ends.
    fn end_frame(&mut self) {
        if self.room > 0 {
            self.write_pending();
            self.finish_frame(FrameFlags::ENDS_COMMAND);
        }
    }

    fn finish_frame(&mut self, flags: FrameFlags) {
        let meta = FrameMeta {
            kind: FrameKind::Events,
            flags: FrameFlags(flags.0 | FrameFlags::HASHED.0),
            count: self.count,
            term: 0,
            first_sequence: self.first_sequence,
            last_sequence: self.completed,
            stamp: self.stamp,
            hash: self.hash.0,
        };
        self.writer.resume().finish(&meta);
        self.room = 0;
    }

    /// Is there so much to write that readers should not wait for more?
    pub(crate) fn is_batch_full(&self) -> bool {
        self.writer.unwritten_bytes() >= BATCH_BYTES_MAX
    }

    /// Writes the emitted events and makes them visible to readers. Call it only between commands. `note` is
    /// called with the last command's sequence just before they become visible.
    pub(crate) fn publish(
        &mut self,
        cursors: &Cursors,
        note: impl FnOnce(u64),
    ) -> Result<(), Error> {
        self.store(|end| {
            note(end.sequence);
            cursors.publish(CursorKind::Published, end.position, end.sequence);
        })
    }

    /// Writes the emitted events, and calls `on_written` with their end if there were any. Call it only between commands.
    pub(super) fn store(&mut self, on_written: impl FnOnce(CursorPosition)) -> Result<(), Error> {
        self.end_frame();
        if self.writer.unwritten_bytes() > 0 {
            self.writer.write()?;
            let Tail { position, sequence, .. } = *self.writer.tail();
            on_written(CursorPosition { position, sequence });
            if let Some(background_sync) = &mut self.background_sync {
                background_sync.written(self.writer.tail().position);
            }
            if self.writer.unsynced_segments() > UNSYNCED_SEGMENTS_MAX {
                self.writer.sync()?;
            }
        }
        Ok(())
    }

    pub(crate) fn publish_tail(&self, cursors: &Cursors) {
        let tail = self.writer.tail();
        cursors.publish(CursorKind::Published, tail.position, tail.sequence);
    }

    /// Makes everything published durable, from any thread.
    pub(crate) fn syncer(&self) -> Syncer {
        self.writer.syncer()
    }

    fn begin_frame(&mut self) {
        self.first_sequence = self.sequence;
        self.count = 0;
        // One more than what fits, because 0 means that no frame is open.
        self.room = self.payload_length_max() + 1;
        self.writer.begin();
    }

    fn payload_length_max(&self) -> usize {
        // A frame is at most as long as a batch, so that readers in other processes get it soon enough.
        self.writer.payload_length_max().min(BATCH_BYTES_MAX)
    }
}
