//! The command log as raft sees it: one entry is one frame.
//!
//! | entry | context | data | frame |
//! |---|---|---|---|
//! | commands | flags, count, first sequence, stamp | the records | `Commands` |
//! | a leader's first | – | – | `Empty` |
//! | change of members | – | protobuf | `Configuration`: a length (u32), then the data |
//!
//! Term, index, sequence and stamp are the same on all nodes. The checksum differs between nodes, because it
//! is chained from the segment header, which contains the node's number.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use raft::eraftpb::{ConfState, Entry, EntryType, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, StorageError};
use store::segment;
use store::{
    Error, Fields, Frame, FrameFlags, FrameKind, FrameMeta, LogKind, ReadFrom, Reader, Storage,
    Tail,
};
use tracing::error;

use crate::command_log::CommandLog;
use crate::disk_entries::DiskEntries;
use crate::flush::FrameEnd;

/// The frame metadata in the context of an entry of commands. Term and index are in the entry itself.
///
/// ```text
///   0       4       8                16       24
///   | flags | count | first sequence | stamp  |
/// ```
const CONTEXT_LENGTH: usize = 24;
/// What an entry costs in memory besides its data.
const ENTRY_OVERHEAD: usize = 128;

pub(crate) fn context(count: u32, first_sequence: u64, stamp: u64) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(CONTEXT_LENGTH);
    bytes.extend_from_slice(&u32::from(FrameFlags::ENDS_COMMAND.0).to_le_bytes());
    bytes.extend_from_slice(&count.to_le_bytes());
    bytes.extend_from_slice(&first_sequence.to_le_bytes());
    bytes.extend_from_slice(&stamp.to_le_bytes());
    bytes
}

/// A cached entry, appended since the node started.
struct CachedEntry {
    entry: Entry,
    end: FrameEnd,
}

/// **Invariants:** `cached` holds the newest frames, without a gap; the frame before them ends at `before`
/// and has the term `before_term`.
pub(crate) struct Entries {
    pub(crate) log: CommandLog,
    storage: Arc<dyn Storage>,
    directory: PathBuf,
    /// The end of the compacted prefix of the log. The snapshot writer removes old segments, so this is read
    /// again whenever a frame is missing.
    first: Cell<Tail>,
    /// `first` was moved past a frame that cannot be read.
    is_damaged: Cell<bool>,
    cached: VecDeque<CachedEntry>,
    cached_bytes: usize,
    cached_bytes_max: usize,
    before: FrameEnd,
    before_term: u64,
    /// Reads the frames that are no longer cached.
    older: RefCell<DiskEntries>,
    /// The bytes that may still be sent in this iteration, of the entries up to `limited_to`.
    budget: Cell<u64>,
    limited_to: u64,
    /// raft's initial state.
    pub(crate) hard_state: HardState,
    pub(crate) members: ConfState,
}

impl Entries {
    pub(crate) fn new(
        log: CommandLog,
        storage: Arc<dyn Storage>,
        directory: PathBuf,
        cached_bytes_max: usize,
    ) -> Result<Entries, Error> {
        let first = segment::first_tail(storage.as_ref(), &directory, LogKind::Commands)?;
        let tail = *log.tail();
        assert!(first.index <= tail.index, "a log begins before its end");
        let older = RefCell::new(DiskEntries::new(Arc::clone(&storage), directory.clone()));
        Ok(Entries {
            log,
            storage,
            directory,
            first: Cell::new(first),
            is_damaged: Cell::new(false),
            cached: VecDeque::new(),
            cached_bytes: 0,
            cached_bytes_max,
            before: FrameEnd::of(&tail),
            before_term: term_of(tail.index, tail.term),
            older,
            budget: Cell::new(0),
            limited_to: 0,
            hard_state: HardState::default(),
            members: ConfState::default(),
        })
    }

    /// The cache may begin before the log on disk does.
    pub(crate) fn first_index(&self) -> u64 {
        self.first.get().index.min(self.before.index).saturating_add(1)
    }

    pub(crate) fn is_damaged(&self) -> bool {
        self.is_damaged.get()
    }

    pub(crate) fn last_index(&self) -> u64 {
        self.log.tail().index
    }

    /// Like [`Entries::end_of`], but `None` if the disk would have to be read.
    pub(crate) fn cached_end_of(&self, index: u64) -> Option<FrameEnd> {
        if index == self.before.index {
            return Some(self.before);
        }
        self.cached(index).map(|cached| cached.end)
    }

    /// Where the frame with this index ends.
    pub(crate) fn end_of(&self, index: u64) -> Result<FrameEnd, Error> {
        if let Some(end) = self.cached_end_of(index) {
            return Ok(end);
        }
        if index == self.first.get().index {
            return Ok(FrameEnd::of(&self.first.get()));
        }
        let reader = self.open_reader(index.saturating_add(1))?;
        match reader.tail().index == index {
            true => Ok(FrameEnd::of(reader.tail())),
            false => Err(Error::NotABoundary { position: reader.position() }),
        }
    }

    /// The index of the frame that holds this command, or else of the last frame.
    pub(crate) fn index_of(&self, sequence: u64) -> Result<u64, Error> {
        let (storage, limit) = (Arc::clone(&self.storage), self.log.written_position());
        let (kind, from) = (LogKind::Commands, ReadFrom::Sequence(sequence));
        let mut reader = Reader::open(storage, &self.directory, kind, from, limit, true)?;
        let frame = reader.next(limit)?;
        Ok(frame.map_or(self.last_index(), |frame| frame.header.index))
    }

    fn cached(&self, index: u64) -> Option<&CachedEntry> {
        let at = index.checked_sub(self.before.index)?.checked_sub(1)?;
        self.cached.get(usize::try_from(at).ok()?)
    }

    /// Truncates the log after the frame with this index.
    pub(crate) fn truncate(&mut self, index: u64) -> Result<(), Error> {
        let end = self.end_of(index)?;
        self.older.get_mut().clear();
        self.log.truncate(end)?;
        while self.cached.back().is_some_and(|cached| cached.end.index > index) {
            let removed = self.cached.pop_back();
            self.cached_bytes -= removed.map_or(0, |cached| cost(&cached.entry));
        }
        if index < self.before.index {
            self.before = end;
            self.before_term = term_of(index, self.log.tail().term);
        }
        assert_eq!(self.last_index(), index, "the log ends where it was cut");
        self.check_cache();
        Ok(())
    }

    /// Asserts that the cache holds the newest frames, without a gap.
    fn check_cache(&self) {
        let cached = self.cached.len() as u64;
        assert_eq!(self.before.index + cached, self.last_index(), "a kept frame is missing");
        assert!(cached > 0 || self.cached_bytes == 0, "bytes of nothing are kept");
    }

    /// Appends an entry as the next frame; an error when it does not follow.
    pub(crate) fn append(&mut self, entry: &Entry) -> Result<(), Error> {
        let tail = *self.log.tail();
        let meta = meta_of(entry, &tail).ok_or(Error::Cluster {
            what: "an entry of the leader does not follow this node's log: empty the folder and \
                   start again",
        })?;
        if entry.data.len() > self.log.frame_payload_max() {
            let what = "a frame of the leader is longer than this node's segments: raise \
                        log.segment_bytes to 2097152 or more";
            return Err(Error::Cluster { what });
        }
        match meta.kind {
            FrameKind::Configuration => {
                let length = (entry.data.len() as u32).to_le_bytes();
                self.log.append(&meta, &[&length[..], &entry.data].concat());
            }
            _ => self.log.append(&meta, &entry.data),
        }
        self.cached_bytes += cost(entry);
        let end = FrameEnd::of(self.log.tail());
        assert_eq!(end.index, entry.index, "one entry is one frame");
        self.cached.push_back(CachedEntry { entry: entry.clone(), end });
        self.check_cache();
        Ok(())
    }

    /// Evicts the oldest committed entries while the cache is too large.
    pub(crate) fn trim(&mut self, committed: u64) {
        while self.cached_bytes > self.cached_bytes_max
            && self.cached.front().is_some_and(|cached| cached.end.index <= committed)
            && let Some(removed) = self.cached.pop_front()
        {
            self.cached_bytes -= cost(&removed.entry);
            (self.before, self.before_term) = (removed.end, removed.entry.term);
        }
        self.check_cache();
    }

    /// Opens a reader before the frame with this index, or at the end of the log.
    fn open_reader(&self, index: u64) -> Result<Reader, Error> {
        let (storage, limit) = (Arc::clone(&self.storage), self.log.written_position());
        let from = ReadFrom::Index(index);
        Reader::open(storage, &self.directory, LogKind::Commands, from, limit, true)
    }

    /// Begins an iteration, in which about `bytes` of the entries up to `committed` may be sent. Only nodes that catch
    /// up need those, and raft asks again at their next response.
    pub(crate) fn limit_catch_up(&mut self, committed: u64, bytes: u64) {
        self.limited_to = committed;
        self.budget.set(bytes);
        self.older.get_mut().begin_poll();
    }

    /// Runs `read` with this iteration's budget, or with an unlimited one.
    fn with_budget<T>(&self, is_limited: bool, read: impl FnOnce(&mut u64) -> T) -> T {
        let mut budget = if is_limited { self.budget.get() } else { u64::MAX };
        let result = read(&mut budget);
        if is_limited {
            self.budget.set(budget);
        }
        result
    }

    /// Reads uncached entries, until they reach `bytes_max` or the budget has run out.
    fn read_older(
        &self,
        indexes: Range<u64>,
        bytes_max: u64,
        budget: &mut u64,
    ) -> Result<Vec<Entry>, Error> {
        let mut older = self.older.borrow_mut();
        let end = self.log.written_position();
        let mut entries = Vec::new();
        if !older.seek(indexes.start, end, budget)? {
            return Ok(entries);
        }
        let mut bytes = 0;
        for index in indexes {
            let frame = older.next(end)?.ok_or(Error::NotABoundary { position: end })?;
            let entry = entry_of(&frame)?;
            assert_eq!(entry.index, index, "frames are read one after the other");
            bytes += cost(&entry) as u64;
            entries.push(entry);
            if bytes >= bytes_max.min(*budget) {
                break;
            }
        }
        *budget = budget.saturating_sub(bytes);
        Ok(entries)
    }

    fn read_cached(
        &self,
        indexes: Range<u64>,
        bytes_max: u64,
        budget: &mut u64,
    ) -> raft::Result<Vec<Entry>> {
        let mut entries = Vec::new();
        let mut bytes = 0;
        for index in indexes {
            let cached = self.cached(index).ok_or(StorageError::Unavailable)?;
            bytes += cost(&cached.entry) as u64;
            if bytes > bytes_max.min(*budget) && !entries.is_empty() {
                break;
            }
            entries.push(cached.entry.clone());
        }
        *budget = budget.saturating_sub(bytes);
        Ok(entries)
    }

    /// Reports a frame that was removed or is damaged as compacted, because any other error would make raft
    /// panic. For the other nodes this log then begins after that frame, and a node that needs it gets a
    /// snapshot.
    fn report_compacted(&self, index: u64, error: &Error) -> raft::Error {
        self.older.borrow_mut().clear();
        let first = segment::first_tail(self.storage.as_ref(), &self.directory, LogKind::Commands);
        let first = first.ok().filter(|first| index <= first.index).unwrap_or_else(|| {
            if !self.is_damaged.replace(true) {
                error!(
                    "{error}. Trading goes on, and nodes that need this part of the log \
                     fetch a snapshot; `outcry verify` shows the damage"
                );
            }
            self.next_segment_after(index)
        });
        if first.index > self.first.get().index {
            self.first.set(first);
        }
        raft::Error::Store(StorageError::Compacted)
    }

    /// The start of the first segment after a frame, or of the cache if there is no such segment.
    fn next_segment_after(&self, index: u64) -> Tail {
        let segments = store::inspect(self.storage.as_ref(), &self.directory).map(|it| it.segments);
        let headers = segments.into_iter().flatten().filter_map(|segment| segment.header.ok());
        let later = headers.filter(|it| it.kind == LogKind::Commands && it.first_index > index);
        later.map(|header| header.tail()).min_by_key(|tail| tail.index).unwrap_or_else(|| {
            let FrameEnd { index, position, sequence } = self.before;
            Tail { index, position, sequence, term: self.before_term, ..Tail::default() }
        })
    }

    /// `None` if the search must go on in a later iteration. A leader then probes at that index without the term.
    fn older_term(&self, index: u64) -> Result<Option<u64>, Error> {
        let mut older = self.older.borrow_mut();
        if older.known_term(index).is_none() {
            let end = self.log.written_position();
            self.with_budget(index < self.limited_to, |budget| older.seek(index + 1, end, budget))?;
        }
        Ok(older.known_term(index).map(|term| term_of(index, term)))
    }
}

/// Frames from before the first election have term 0, which means "no such entry" to raft.
fn term_of(index: u64, term: u64) -> u64 {
    if index == 0 { 0 } else { term.max(1) }
}

fn cost(entry: &Entry) -> usize {
    entry.data.len() + ENTRY_OVERHEAD
}

/// The frame metadata for an entry. `None` if the entry does not follow the tail.
fn meta_of(entry: &Entry, tail: &Tail) -> Option<FrameMeta> {
    let follows = tail.index.checked_add(1) == Some(entry.index) && entry.term >= tail.term;
    let mut meta = FrameMeta {
        kind: FrameKind::Empty,
        flags: FrameFlags::ENDS_COMMAND,
        count: 0,
        term: entry.term,
        first_sequence: tail.sequence.checked_add(1)?,
        last_sequence: tail.sequence,
        stamp: tail.stamp,
        hash: 0,
    };
    if entry.entry_type != EntryType::EntryNormal {
        meta.kind = FrameKind::Configuration;
        return follows.then_some(meta);
    }
    if entry.data.is_empty() {
        return follows.then_some(meta);
    }
    let mut context = Fields::new(&entry.context);
    meta.kind = FrameKind::Commands;
    meta.flags = FrameFlags(context.u32()? as u16);
    meta.count = context.u32()?;
    let first_sequence = context.u64()?;
    meta.stamp = context.u64()?;
    meta.last_sequence = tail.sequence.checked_add(u64::from(meta.count))?;
    let follows = follows
        && meta.count > 0
        && first_sequence == meta.first_sequence
        && meta.stamp >= tail.stamp
        && entry.data.len().is_multiple_of(16);
    follows.then_some(meta)
}

fn entry_of(frame: &Frame<'_>) -> Result<Entry, Error> {
    let header = &frame.header;
    let mut entry = Entry::default();
    (entry.index, entry.term) = (header.index, term_of(header.index, header.term));
    match header.kind {
        FrameKind::Commands => {
            let context = context(header.count, header.first_sequence, header.stamp);
            (entry.context, entry.data) = (context.into(), frame.payload.to_vec().into());
        }
        FrameKind::Configuration => {
            let length = frame.payload.first_chunk().map(|length| u32::from_le_bytes(*length));
            let end = length.and_then(|length| (length as usize).checked_add(4));
            let change = end.and_then(|end| frame.payload.get(4..end)).ok_or(Error::Cluster {
                what: "a frame with a membership change is incomplete: empty the folder and start \
                       again",
            })?;
            entry.entry_type = EntryType::EntryConfChange;
            entry.data = change.to_vec().into();
        }
        FrameKind::Empty | FrameKind::Events | FrameKind::Feed => {}
    }
    Ok(entry)
}

/// raft's storage. The entries can be taken out of it to start another raft node.
pub(crate) struct RaftStorage(pub(crate) Option<Box<Entries>>);

impl RaftStorage {
    fn get(&self) -> raft::Result<&Entries> {
        self.0.as_deref().ok_or(raft::Error::Store(StorageError::Unavailable))
    }
}

impl raft::Storage for RaftStorage {
    fn initial_state(&self) -> raft::Result<RaftState> {
        let entries = self.get()?;
        Ok(RaftState::new(entries.hard_state.clone(), entries.members.clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        context: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        let (entries, bytes_max) = (self.get()?, max_size.into().unwrap_or(u64::MAX));
        if low < entries.first_index() {
            return Err(raft::Error::Store(StorageError::Compacted));
        }
        let is_limited = context.can_async() && low <= entries.limited_to;
        let found = entries.with_budget(is_limited, |budget| {
            if *budget == 0 {
                return Ok(Vec::new());
            }
            if low > entries.before.index {
                return entries.read_cached(low..high, bytes_max, budget);
            }
            let high = high.min(entries.before.index.saturating_add(1));
            let older = entries.read_older(low..high, bytes_max, budget);
            older.map_err(|error| entries.report_compacted(low, &error))
        })?;
        if is_limited && found.is_empty() {
            return Err(StorageError::LogTemporarilyUnavailable.into());
        }
        Ok(found)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        let entries = self.get()?;
        if index == entries.first.get().index {
            return Ok(term_of(index, entries.first.get().term));
        }
        if index == entries.before.index {
            return Ok(entries.before_term);
        }
        if let Some(cached) = entries.cached(index) {
            return Ok(cached.entry.term);
        }
        if index < entries.first_index() {
            return Err(raft::Error::Store(StorageError::Compacted));
        }
        if index > entries.last_index() {
            return Err(raft::Error::Store(StorageError::Unavailable));
        }
        let term =
            entries.older_term(index).map_err(|error| entries.report_compacted(index, &error))?;
        Ok(term.ok_or(StorageError::Unavailable)?)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.get()?.first_index())
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.get()?.last_index())
    }

    /// A node receives a snapshot before it starts, never while it runs.
    fn snapshot(&self, _: u64, _: u64) -> raft::Result<Snapshot> {
        Err(raft::Error::Store(StorageError::SnapshotTemporarilyUnavailable))
    }
}
