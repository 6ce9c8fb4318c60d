//! Reads the frames that are no longer cached, for nodes that catch up.
//!
//! A segment has no index, so finding a frame means reading all before it. That would keep the leader from sending
//! heartbeats. So a search may be spread over several calls, and its results are kept.

use std::collections::{BTreeMap, VecDeque};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;

use store::{Error, Frame, LogKind, ReadFrom, Reader, Storage};

/// Enough for each other node of the largest cluster.
const READERS_MAX: usize = 8;
/// Skipping a frame costs about this many times less than sending it.
const SKIP_COST_DIVISOR: u64 = 8;
/// A reader keeps a removed segment on the disk, so all are closed after this many iterations without use.
const UNUSED_POLLS_MAX: u32 = 10_000;

pub(crate) struct DiskEntries {
    storage: Arc<dyn Storage>,
    directory: PathBuf,
    /// The most recently used comes last.
    readers: VecDeque<Reader>,
    /// For each term, the first and the last frame that was read. Terms never fall, so all between have that term.
    terms: BTreeMap<u64, RangeInclusive<u64>>,
    unused_polls: u32,
}

impl DiskEntries {
    pub(crate) fn new(storage: Arc<dyn Storage>, directory: PathBuf) -> DiskEntries {
        DiskEntries {
            storage,
            directory,
            readers: VecDeque::new(),
            terms: BTreeMap::new(),
            unused_polls: 0,
        }
    }

    pub(crate) fn clear(&mut self) {
        self.readers.clear();
        self.terms.clear();
    }

    pub(crate) fn begin_poll(&mut self) {
        self.unused_polls = self.unused_polls.saturating_add(1);
        if self.unused_polls == UNUSED_POLLS_MAX {
            self.clear();
        }
    }

    /// The term of a frame that was read or skipped.
    pub(crate) fn known_term(&self, index: u64) -> Option<u64> {
        self.terms.iter().find(|(_, indexes)| indexes.contains(&index)).map(|(term, _)| *term)
    }

    /// Moves towards the frame with this index, and subtracts the cost from `budget`. Returns false if that has run
    /// out first. `end` is the written position of the log.
    pub(crate) fn seek(&mut self, index: u64, end: u64, budget: &mut u64) -> Result<bool, Error> {
        self.unused_polls = 0;
        let reader = self.take_nearest_reader(index, end)?;
        let mut last = reader.tail().index;
        note_term(&mut self.terms, last, reader.tail().term);
        if self.readers.len() == READERS_MAX {
            self.readers.pop_front();
        }
        self.readers.push_back(reader);
        while last + 1 < index {
            if *budget == 0 {
                return Ok(false);
            }
            let frame = self.next(end)?.ok_or(Error::NotABoundary { position: end })?;
            *budget = budget.saturating_sub(u64::from(frame.header.length) / SKIP_COST_DIVISOR);
            last = frame.header.index;
        }
        Ok(true)
    }

    /// The next frame after [`DiskEntries::seek`].
    pub(crate) fn next(&mut self, end: u64) -> Result<Option<Frame<'_>>, Error> {
        let Some(reader) = self.readers.back_mut() else { return Ok(None) };
        let frame = reader.next(end)?;
        if let Some(frame) = &frame {
            note_term(&mut self.terms, frame.header.index, frame.header.term);
        }
        Ok(frame)
    }

    fn take_nearest_reader(&mut self, index: u64, end: u64) -> Result<Reader, Error> {
        if let Some(reader) = self.take_reader(index - 1..=index - 1) {
            return Ok(reader);
        }
        let storage = Arc::clone(&self.storage);
        let from = ReadFrom::SegmentOf(index);
        let new = Reader::open(storage, &self.directory, LogKind::Commands, from, end, true)?;
        Ok(self.take_reader(new.tail().index..=index - 1).unwrap_or(new))
    }

    /// Removes the furthest reader whose last frame is in this range.
    fn take_reader(&mut self, range: RangeInclusive<u64>) -> Option<Reader> {
        let last_frame = |place: &usize| self.readers[*place].tail().index;
        let places = (0..self.readers.len()).filter(|place| range.contains(&last_frame(place)));
        let place = places.max_by_key(last_frame)?;
        self.readers.remove(place)
    }
}

fn note_term(terms: &mut BTreeMap<u64, RangeInclusive<u64>>, index: u64, term: u64) {
    let known = terms.entry(term).or_insert(index..=index);
    *known = index.min(*known.start())..=index.max(*known.end());
}
