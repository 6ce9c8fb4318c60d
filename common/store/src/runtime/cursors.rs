//! The live cursors: the log position that each stage has reached.

use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::layout::{CURSORS_FILE, LINE};
use crate::error::Error;
use crate::leftovers::mark_in_use;
use crate::map::{Map, MapMut};
use crate::memory::{Memory, Words};

/// The cursors of the writers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CursorKind {
    /// Command log: written by `replication`, whether durable or not.
    Appended = 0,
    /// Command log: `apply` may go up to here.
    Committed = 1,
    /// Command log: the engine has applied up to here.
    Applied = 2,
    /// Event log: readers may go up to here; moves at ends of commands.
    Published = 3,
    /// Command log: on disk up to here.
    Durable = 4,
    /// Event log: on disk up to here.
    EventsDurable = 5,
}

const CURSORS: usize = 6;
/// The first two words of this line are unused.
const FENCE_OFFSET: usize = LINE * (CURSORS + 1) + 16;
const _: () = assert!(CURSORS_FILE.bytes >= FENCE_OFFSET + 8);

impl CursorKind {
    /// Each cursor, in the order of the file.
    pub const ALL: [CursorKind; CURSORS] = [
        CursorKind::Appended,
        CursorKind::Committed,
        CursorKind::Applied,
        CursorKind::Published,
        CursorKind::Durable,
        CursorKind::EventsDurable,
    ];

    fn offset(self) -> usize {
        LINE * (self as usize + 1)
    }
}

/// A cursor's value: a position in its log and the last command up to there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CursorPosition {
    pub position: u64,
    pub sequence: u64,
}

/// The cursors file, mapped for writing. Each cursor has one writer.
///
/// ```text
///   0        128               256                                     896
///   | header | appended        | committed | applied | published | …   | cuts            | …
///              position u64      position                                count u64
///              sequence u64      sequence                                last common u64
///                                                                        fence u64
/// ```
#[derive(Clone, Debug)]
pub struct Cursors {
    map: MapMut,
    in_use: Option<Arc<File>>,
}

impl Cursors {
    pub(super) fn open(directory: &Path) -> Result<Cursors, Error> {
        Ok(Cursors { map: CURSORS_FILE.map_mut(directory)?, in_use: mark_in_use(directory) })
    }

    /// Creates cursors that are private to this process, for tests and tools.
    pub fn anonymous() -> io::Result<Cursors> {
        Ok(Cursors { map: MapMut::anonymous(CURSORS_FILE.bytes)?, in_use: None })
    }

    /// Moves a cursor. A reader that sees the new value also sees everything written before this call.
    #[inline]
    pub fn publish(&self, kind: CursorKind, position: u64, sequence: u64) {
        publish(&self.map, kind, CursorPosition { position, sequence });
    }

    #[inline]
    pub fn position(&self, kind: CursorKind) -> u64 {
        position(&self.map, kind)
    }

    /// The position, and a sequence that belongs to it or to a later one.
    #[inline]
    pub fn load(&self, kind: CursorKind) -> CursorPosition {
        load(&self.map, kind)
    }

    /// Sets the command at which the exchange is fenced; 0 if it is not. Call it before that command is published.
    pub fn set_fence(&self, sequence: u64) {
        self.map.word(FENCE_OFFSET).store(sequence, Ordering::Release);
    }

    /// The same cursors, only to be read.
    pub fn reader(&self) -> CursorsReader {
        CursorsReader { map: self.map.share(), _in_use: self.in_use.clone() }
    }
}

/// The cursors' file mapped read-only, for any process.
#[derive(Clone, Debug)]
pub struct CursorsReader {
    map: Map,
    _in_use: Option<Arc<File>>,
}

impl CursorsReader {
    /// Maps the cursors in a runtime folder.
    pub fn open(directory: &Path) -> Result<CursorsReader, Error> {
        Ok(CursorsReader { map: CURSORS_FILE.map(directory)?, _in_use: mark_in_use(directory) })
    }

    #[inline]
    pub fn position(&self, kind: CursorKind) -> u64 {
        position(&self.map, kind)
    }

    /// The position, and a sequence that belongs to it or to a later one.
    #[inline]
    pub fn load(&self, kind: CursorKind) -> CursorPosition {
        load(&self.map, kind)
    }

    /// The command at which the exchange is fenced, if it is.
    pub fn fence(&self) -> Option<u64> {
        Some(self.map.load(FENCE_OFFSET, Ordering::Acquire)).filter(|sequence| *sequence > 0)
    }
}

#[inline]
fn publish(memory: &impl Memory, kind: CursorKind, cursor: CursorPosition) {
    memory.store(kind.offset() + 8, cursor.sequence, Ordering::Release);
    memory.store(kind.offset(), cursor.position, Ordering::Release);
}

#[inline]
fn position(words: &impl Words, kind: CursorKind) -> u64 {
    words.load(kind.offset(), Ordering::Acquire)
}

#[inline]
fn load(words: &impl Words, kind: CursorKind) -> CursorPosition {
    let position = position(words, kind);
    CursorPosition { position, sequence: words.load(kind.offset() + 8, Ordering::Acquire) }
}

#[cfg(all(test, loom))]
mod model_tests {
    use super::*;
    use crate::memory::model::{Model, check};

    #[test]
    fn a_position_brings_its_bytes_and_its_sequence_along() {
        const KIND: CursorKind = CursorKind::Appended;
        check(|| {
            let (cursors, log) = (Model::new(2 * LINE), Model::new(32));
            let (moved, written) = (cursors.clone(), log.clone());
            let writer = loom::thread::spawn(move || {
                for sequence in 1..=2 {
                    written.write(16 * (sequence as usize - 1), &[7; 16]);
                    publish(&moved, KIND, CursorPosition { position: 16 * sequence, sequence });
                }
            });
            let seen = load(&cursors, KIND);
            assert!(16 * seen.sequence >= seen.position);
            log.read(0, seen.position as usize, |bytes| assert!(bytes.iter().all(|it| *it == 7)));
            writer.join().unwrap();
        });
    }
}
