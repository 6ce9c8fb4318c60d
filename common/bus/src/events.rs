//! Reads the event log: every event, with the command that it belongs to.

use std::cell::Cell;

use anyhow::{Context, Result};
use protocol::event::{
    BalanceChanged, BookChanged, CommandAnswered, CommandBegan, KeyRemoved, OrderAccepted,
    OrderClosed, OrderFilled, Trade,
};
use protocol::{AccountId, ApiKey, RecordError};
use protocol::{Event, Record, RecordView, Records, RollingHash};
use store::reader::{Cursor, ReadFrom};
use store::{CursorKind, Reader, ReaderSlot};

use crate::Readers;

/// The size of a batch, which should fit the fastest CPU cache.
const BATCH_EVENTS: usize = 128;
const BEGINS_IN_A_COMMAND: &str = "the event log begins in a command";
/// Fills the places of a batch before their first use.
const UNUSED_EVENT: Event =
    Event::KeyRemoved(KeyRemoved { account: AccountId::NONE, key: ApiKey::EMPTY });

/// Decodes the next event in its final place, and returns `false` if there is none. A copy would move the bytes of the
/// largest event, and stall on the decoder's stores.
#[inline]
fn decode_next(event: &mut Event, records: &mut Records<'_>) -> Result<bool, RecordError> {
    macro_rules! frequent {
        ($($name:ident)*) => {
            // These own no memory, so overwriting one needs no call of the destructor.
            if !matches!(event, $(Event::$name(_))|*) {
                *event = UNUSED_EVENT;
            }
            match records.next_kind() {
                $(Some($name::KIND) if let Some(record) = records.next_as() => {
                    std::mem::forget(std::mem::replace(event, Event::$name(record)));
                    return Ok(true);
                })*
                _ => {}
            }
        };
    }
    frequent!(CommandBegan CommandAnswered BalanceChanged BookChanged OrderAccepted OrderFilled OrderClosed Trade);
    let Some(view) = records.next() else { return Ok(false) };
    *event = Event::decode(&view?)?;
    Ok(true)
}

/// Passes a batch to the callback, with the command of its first event. `command` is the newest one so far.
fn deliver(
    batch: &[Event],
    command: &mut Option<CommandBegan>,
    on_batch: &mut dyn FnMut(&[Event], &CommandBegan),
) -> Result<()> {
    let began = |event: &Event| match event {
        Event::CommandBegan(began) => Some(*began),
        _ => None,
    };
    if let Some(first) = batch.first() {
        on_batch(batch, &began(first).or(*command).context(BEGINS_IN_A_COMMAND)?);
        *command = batch.iter().rev().find_map(began).or(*command);
    }
    Ok(())
}

/// An event read from the log, with its command and its position.
#[derive(Debug)]
pub struct LoggedEvent<'a> {
    pub event: &'a Event,
    /// The command that caused the event.
    pub command: &'a CommandBegan,
    /// The event as stored in the log: header, archive and padding.
    pub record: &'a [u8],
    hashed: &'a LazyHash<'a>,
    /// The offset in the frame at which the event ends.
    end: usize,
}

/// A frame's records, and how many of their bytes are hashed so far. Hashing is cheap for many records at
/// once and expensive one by one, so it is put off until a caller needs the hash.
#[derive(Debug)]
struct LazyHash<'a> {
    records: &'a [u8],
    hash: Cell<(RollingHash, usize)>,
}

impl LazyHash<'_> {
    fn up_to(&self, end: usize) -> RollingHash {
        let (mut hash, at) = self.hash.get();
        hash.add(self.records.get(at..end).unwrap_or_default());
        self.hash.set((hash, end));
        hash
    }
}

impl LoggedEvent<'_> {
    /// The hash over all events up to this one.
    pub fn hash(&self) -> u64 {
        self.hashed.up_to(self.end).0
    }
}

/// Error: the log no longer has the events that a reader has already read. It was restored or truncated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the events up to command {sequence} differ from those that were read before")]
pub struct HistoryMismatch {
    /// The last command that the reader had seen.
    pub sequence: u64,
}

/// A cursor over the event log, in this or another process. It never blocks the writer.
pub struct EventReader {
    reader: Reader,
    readers: Readers,
    hash: RollingHash,
    command: Option<CommandBegan>,
    slot: Option<ReaderSlot>,
    /// The value of the `published` cursor when the reader last caught up with it.
    published: u64,
    is_drained: bool,
    stops_at_fence: bool,
    /// Events up to this cursor are not delivered; only their hash is checked.
    seen_before: Option<Cursor>,
    /// A reused buffer.
    batch: Vec<Event>,
}

impl EventReader {
    /// Starts at the oldest event that the log retains.
    pub fn from_start(readers: &Readers) -> Result<EventReader> {
        EventReader::open(readers, ReadFrom::Start)
    }

    /// Starts at the first event that is published after this call.
    pub fn from_now(readers: &Readers) -> Result<EventReader> {
        let published = readers.cursors.position(CursorKind::Published);
        EventReader::open(readers, ReadFrom::Position(published))
    }

    /// Starts at the frame that begins at this position.
    pub fn from_position(readers: &Readers, position: u64) -> Result<EventReader> {
        EventReader::open(readers, ReadFrom::Position(position))
    }

    /// Resumes after a command whose events were all read. It seeks by sequence number, because another node
    /// or a restart may have split the same events into different frames.
    ///
    /// Errors: retention has removed the following events. A [`HistoryMismatch`] is reported when the first
    /// event is read.
    pub fn after(readers: &Readers, seen: Cursor) -> Result<EventReader> {
        let from = ReadFrom::Sequence(seen.sequence.saturating_add(1));
        let mut reader = EventReader::open(readers, from)?;
        reader.seen_before = Some(seen);
        Ok(reader)
    }

    fn open(readers: &Readers, from: ReadFrom) -> Result<EventReader> {
        let limit = readers.cursors.position(CursorKind::Published);
        let reader = readers.event_frames(from, limit)?;
        let hash = RollingHash(reader.tail().hash);
        let slot = readers.claim(reader.position());
        let readers = readers.clone();
        Ok(EventReader {
            reader,
            readers,
            hash,
            command: None,
            slot,
            published: 0,
            is_drained: true,
            stops_at_fence: false,
            seen_before: None,
            batch: Vec::new(),
        })
    }

    /// Makes it read nothing after a fence. A reader needs this if its output outlives the site, because the
    /// successor's log continues from the fence with other commands.
    pub fn stop_at_fence(&mut self) {
        self.stops_at_fence = true;
    }

    /// Whether the last poll read everything that was published, and so ended at a command boundary.
    pub fn is_drained(&self) -> bool {
        self.is_drained
    }

    /// The hash over all events before the next one.
    pub fn hash(&self) -> u64 {
        self.hash.0
    }

    /// The last command whose events were all read, and the hash up to there. `None` in the middle of a
    /// command, and after [`EventReader::after`] until a new event has been read.
    pub fn cursor(&self) -> Option<Cursor> {
        let tail = self.reader.tail();
        let is_new = tail.ends_command && self.seen_before.is_none();
        is_new.then_some(Cursor { sequence: tail.sequence, hash: self.hash.0 })
    }

    /// Was anything published since the last poll?
    pub fn has_new_events(&self) -> bool {
        self.readers.cursors.position(CursorKind::Published) != self.published
    }

    /// The position up to which events are published.
    pub fn published(&self) -> u64 {
        self.readers.cursors.position(CursorKind::Published)
    }

    /// Where the next frame begins.
    pub fn position(&self) -> u64 {
        self.reader.position()
    }

    /// Calls `on_event` for every new published event. Returns true if there were any.
    ///
    /// Errors: the log is damaged, or truncation or retention has removed the reader's position.
    pub fn poll(&mut self, on_event: impl FnMut(LoggedEvent<'_>) -> Result<()>) -> Result<bool> {
        self.poll_some(usize::MAX, on_event)
    }

    /// As [`EventReader::poll`], but stops after the frame in which `events_max` is reached. In that case
    /// `has_new_events` stays true.
    pub fn poll_some(
        &mut self,
        events_max: usize,
        on_event: impl FnMut(LoggedEvent<'_>) -> Result<()>,
    ) -> Result<bool> {
        let published = self.readers.cursors.position(CursorKind::Published);
        self.poll_below(published, events_max, on_event)
    }

    /// As [`EventReader::poll_below`], for a reader that looks ahead. It passes the events in batches, each with the
    /// command of its first event.
    pub fn poll_batches(
        &mut self,
        published: u64,
        events_max: usize,
        on_batch: &mut dyn FnMut(&[Event], &CommandBegan),
    ) -> Result<bool> {
        let mut batch = std::mem::take(&mut self.batch);
        batch.resize(BATCH_EVENTS, UNUSED_EVENT);
        let mut filled = 0;
        let has_events = self.poll_frames(published, events_max, |mut records, _, command| {
            while decode_next(&mut batch[filled], &mut records)? {
                filled += 1;
                if filled == BATCH_EVENTS {
                    deliver(&batch, command, on_batch)?;
                    filled = 0;
                }
            }
            Ok(())
        })?;
        deliver(&batch[..filled], &mut self.command, on_batch)?;
        self.batch = batch;
        Ok(has_events)
    }

    /// As [`EventReader::poll_some`], but reads only up to `published`, an earlier value of that cursor.
    pub fn poll_below(
        &mut self,
        published: u64,
        events_max: usize,
        mut on_event: impl FnMut(LoggedEvent<'_>) -> Result<()>,
    ) -> Result<bool> {
        self.poll_frames(published, events_max, |records, hashed, command| {
            for view in records {
                let view = view?;
                // Borrowed in place: a copy would stall on the decoder's stores.
                let decoded = Event::decode(&view);
                let event = decoded.as_ref().map_err(|error| *error)?;
                if let Event::CommandBegan(began) = event {
                    *command = Some(*began);
                }
                let command = command.as_ref().context(BEGINS_IN_A_COMMAND)?;
                let end = view.offset + view.bytes.len();
                on_event(LoggedEvent { event, command, record: view.bytes, hashed, end })?;
            }
            Ok(())
        })
    }

    /// Passes the new records of each frame to the callback, which keeps the newest command up to date.
    #[inline]
    fn poll_frames(
        &mut self,
        published: u64,
        events_max: usize,
        mut on_records: impl FnMut(Records<'_>, &LazyHash<'_>, &mut Option<CommandBegan>) -> Result<()>,
    ) -> Result<bool> {
        let (mut seen, mut is_drained) = (0, false);
        let fence = if self.stops_at_fence { self.readers.cursors.fence() } else { None };
        while seen < events_max {
            let tail = self.reader.tail();
            if fence.is_some_and(|fence| tail.ends_command && tail.sequence >= fence) {
                is_drained = true;
                break;
            }
            let Some(frame) = self.reader.next(published).context("event log")? else {
                is_drained = true;
                break;
            };
            seen += frame.header.count as usize;
            let hashed = LazyHash { records: frame.payload, hash: Cell::new((self.hash, 0)) };
            let mut records = Records::new(frame.payload);
            if let Some(before) = self.seen_before
                && skip_seen(&mut records, before, &hashed)?
            {
                self.seen_before = None;
            }
            on_records(records, &hashed, &mut self.command)?;
            self.hash = match frame.header.flags.is_hashed() {
                // The store has verified this hash, or this process has computed it.
                true => RollingHash(frame.header.hash),
                false => hashed.up_to(frame.payload.len()),
            };
            anyhow::ensure!(
                self.hash.0 == frame.header.hash,
                "event log: the hash of the frame at position {} is not that of its events",
                frame.position
            );
        }
        self.is_drained = is_drained;
        if is_drained {
            self.published = published;
        }
        let seen = seen > 0;
        if let Some(slot) = self.slot.as_ref().filter(|_| seen) {
            let tail = self.reader.tail();
            slot.set_position(tail.position, tail.sequence, tail.hash);
        }
        Ok(seen)
    }
}

/// Skips the records up to a cursor, and checks their hash. Returns whether a later record follows in this frame.
fn skip_seen(records: &mut Records<'_>, seen: Cursor, hashed: &LazyHash<'_>) -> Result<bool> {
    while let Some(view) = records.clone().next().transpose()? {
        if begins_after(&view, seen.sequence)? {
            let is_same = hashed.up_to(view.offset).0 == seen.hash;
            anyhow::ensure!(is_same, HistoryMismatch { sequence: seen.sequence });
            return Ok(true);
        }
        records.next();
    }
    Ok(false)
}

/// Whether this record begins a command after `sequence`.
pub(crate) fn begins_after(view: &RecordView<'_>, sequence: u64) -> Result<bool> {
    Ok(view.kind == CommandBegan::KIND && view.decode::<CommandBegan>()?.sequence.0 > sequence)
}
