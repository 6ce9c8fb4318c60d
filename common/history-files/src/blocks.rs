//! The bytes of a list of rows, whatever their type.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::damage;
use crate::file::{BLOCK_BYTES, HistoryFile};

/// Consecutive rows of one list.
#[derive(Clone)]
pub(crate) enum Block {
    Heap(Vec<u8>),
    /// On the heap, and shared with a snapshot that is being written.
    Frozen(Arc<Vec<u8>>),
    Stored(StoredBlock),
    /// It was damaged at a start. Only rows that have this checksum can take its place.
    Lost {
        checksum: u32,
    },
}

pub(crate) struct StoredBlock {
    pub(crate) file: Arc<HistoryFile>,
    pub(crate) offset: u32,
    pub(crate) length: u32,
    pub(crate) checksum: u32,
    /// The last round in which it was found intact.
    checked_in: AtomicU32,
}

impl StoredBlock {
    pub(crate) fn new(
        file: &Arc<HistoryFile>,
        offset: u32,
        length: u32,
        checksum: u32,
    ) -> StoredBlock {
        StoredBlock {
            file: Arc::clone(file),
            offset,
            length,
            checksum,
            checked_in: AtomicU32::new(0),
        }
    }

    fn bytes(&self) -> Option<&[u8]> {
        let round = damage::round();
        if self.checked_in.load(Ordering::Relaxed) != round {
            if !self.file.check(self.offset, self.length, self.checksum) {
                self.file.set_damaged();
                return None;
            }
            self.checked_in.store(round, Ordering::Relaxed);
        }
        Some(self.file.bytes(self.offset, self.length))
    }
}

impl Clone for StoredBlock {
    fn clone(&self) -> StoredBlock {
        StoredBlock::new(&self.file, self.offset, self.length, self.checksum)
    }
}

impl Block {
    pub(crate) const EMPTY: Block = Block::Heap(Vec::new());

    /// `None` if it is damaged.
    #[inline]
    pub(crate) fn bytes(&self) -> Option<&[u8]> {
        match self {
            Block::Stored(stored) => stored.bytes(),
            Block::Lost { .. } => None,
            Block::Heap(_) | Block::Frozen(_) => Some(self.heap_bytes()),
        }
    }

    /// Empty unless it is on the heap.
    #[inline]
    pub(crate) fn heap_bytes(&self) -> &[u8] {
        match self {
            Block::Heap(bytes) => bytes,
            Block::Frozen(bytes) => bytes,
            Block::Stored(_) | Block::Lost { .. } => &[],
        }
    }

    pub(crate) fn stored(&self) -> Option<&StoredBlock> {
        match self {
            Block::Stored(stored) => Some(stored),
            Block::Heap(_) | Block::Frozen(_) | Block::Lost { .. } => None,
        }
    }

    pub(crate) fn file(&self) -> Option<&Arc<HistoryFile>> {
        self.stored().map(|stored| &stored.file)
    }
}

/// The blocks of one list. Rows are numbered from 0, so a row's number tells its block.
///
/// **Invariants:** every block in `full` has `rows_per_block` rows, and `tail` has fewer. The blocks hold all rows from
/// [`Blocks::start`] on, and usually the one before it.
#[derive(Clone)]
// The fields that a push uses come first, and share a cache line.
#[repr(C)]
pub struct Blocks {
    pub(crate) tail: Block,
    /// The number of the next row.
    pub(crate) end: u64,
    pub(crate) full: VecDeque<Block>,
    /// The number of the first block in `full`, or of `tail`.
    pub(crate) first_block: u64,
    /// Rows below this number are evicted, whatever the limit is now.
    pub(crate) evicted_below: u64,
    pub(crate) rows_max: u64,
    pub(crate) row_bytes: usize,
    /// How many rows a load has dropped because of a missing or damaged file.
    pub(crate) lost: u64,
}

impl Blocks {
    pub(crate) const fn new(row_bytes: usize, rows_max: usize) -> Blocks {
        Blocks {
            tail: Block::EMPTY,
            end: 0,
            full: VecDeque::new(),
            first_block: 0,
            evicted_below: 0,
            rows_max: rows_max as u64,
            row_bytes,
            lost: 0,
        }
    }

    pub(crate) const fn rows_per_block(&self) -> u64 {
        (BLOCK_BYTES / self.row_bytes) as u64
    }

    /// The number of the oldest row that is kept.
    #[inline]
    pub(crate) fn start(&self) -> u64 {
        self.evicted_below.max(self.end.saturating_sub(self.rows_max))
    }

    /// Whether a block between its others was damaged at a start.
    pub fn has_holes(&self) -> bool {
        self.iter().any(|block| matches!(block, Block::Lost { .. }))
    }

    /// Returns no bytes if the block was dropped, and `None` if it is damaged.
    #[inline]
    pub(crate) fn try_block(&self, number: u64) -> Option<&[u8]> {
        match number.checked_sub(self.first_block) {
            Some(index) => self.full.get(index as usize).unwrap_or(&self.tail).bytes(),
            None => Some(&[]),
        }
    }

    /// Returns no bytes if the block was dropped or is damaged. Damage fails the current query.
    #[inline]
    pub(crate) fn block(&self, number: u64) -> &[u8] {
        self.try_block(number).unwrap_or_else(|| {
            damage::note_missed_rows();
            &[]
        })
    }

    /// Returns the last block for appending. A snapshot may have frozen it, or moved it into a file.
    #[inline]
    pub(crate) fn tail_mut(&mut self) -> &mut Vec<u8> {
        if !matches!(self.tail, Block::Heap(_)) {
            self.copy_tail_to_heap();
        }
        match &mut self.tail {
            Block::Heap(bytes) => bytes,
            _ => unreachable!("the block was just copied to the heap"),
        }
    }

    fn copy_tail_to_heap(&mut self) {
        if let Some(bytes) = self.tail.bytes() {
            self.tail = Block::Heap(bytes.to_vec());
        } else {
            // No row can follow damaged ones, so the next one begins a new block.
            self.end = self.end.next_multiple_of(self.rows_per_block());
            self.finish_block();
        }
    }

    /// Returns a copy that shares the last block.
    pub(crate) fn freeze(&mut self) -> Blocks {
        self.drop_evicted();
        if let Block::Heap(bytes) = &mut self.tail
            && !bytes.is_empty()
        {
            self.tail = Block::Frozen(Arc::new(std::mem::take(bytes)));
        }
        self.clone()
    }

    /// Begins the next block. Call it when the last one is full.
    pub(crate) fn finish_block(&mut self) {
        let next = Block::Heap(Vec::with_capacity(BLOCK_BYTES));
        self.full.push_back(std::mem::replace(&mut self.tail, next));
        self.drop_evicted();
    }

    /// Drops the blocks before the newest evicted row.
    pub(crate) fn drop_evicted(&mut self) {
        let first_needed = self.start().saturating_sub(1) / self.rows_per_block();
        while self.first_block < first_needed && self.full.pop_front().is_some() {
            self.first_block += 1;
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Block> {
        self.full.iter().chain([&self.tail])
    }
}
