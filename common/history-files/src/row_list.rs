//! A list of rows that grows at its end, and evicts its oldest rows.

use std::fmt;
use std::marker::PhantomData;
use std::ops::Range;

use protocol::plain::Plain;

use crate::blocks::{Block, Blocks};
use crate::damage;
use crate::file::BLOCK_BYTES;

/// A row of history. Its encoding is part of the format of the files.
pub trait Row: Plain {
    /// The bytes of its encoding.
    const LENGTH: usize;
}

/// The newest rows of one kind, oldest first. Indexes count from the oldest row that is kept.
pub struct RowList<T> {
    blocks: Blocks,
    row: PhantomData<T>,
}

impl<T: Row> RowList<T> {
    const ROWS_PER_BLOCK: u64 = (BLOCK_BYTES / T::LENGTH) as u64;

    pub const fn new(rows_max: usize) -> RowList<T> {
        RowList { blocks: Blocks::new(T::LENGTH, rows_max), row: PhantomData }
    }

    /// Appends a row. If the list is at its limit, that evicts the oldest one.
    #[inline]
    pub fn push(&mut self, row: &T) {
        let tail = self.blocks.tail_mut();
        let offset = tail.len();
        tail.resize(offset + T::LENGTH, 0);
        row.put(&mut tail[offset..]);
        self.blocks.end += 1;
        if offset + 2 * T::LENGTH > BLOCK_BYTES {
            self.blocks.finish_block();
        }
    }

    #[inline]
    pub fn len(&self) -> usize {
        (self.blocks.end - self.blocks.start()) as usize
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub const fn rows_max(&self) -> usize {
        self.blocks.rows_max as usize
    }

    /// The numbers of the rows that are kept. A row's number counts all rows before it, and never changes.
    pub fn numbers(&self) -> Range<u64> {
        self.blocks.start()..self.blocks.end
    }

    #[inline]
    pub fn by_number(&self, number: u64) -> Option<T> {
        if self.numbers().contains(&number) { self.read(number) } else { None }
    }

    #[inline]
    pub fn get(&self, index: usize) -> Option<T> {
        self.by_number(self.blocks.start().checked_add(index as u64)?)
    }

    pub fn front(&self) -> Option<T> {
        self.get(0)
    }

    pub fn back(&self) -> Option<T> {
        self.get(self.len().checked_sub(1)?)
    }

    /// The newest row that was evicted, unless it was lost with a file.
    pub fn last_evicted(&self) -> Option<T> {
        self.read(self.blocks.start().checked_sub(1)?)
    }

    #[inline]
    fn read(&self, number: u64) -> Option<T> {
        let offset = (number % Self::ROWS_PER_BLOCK) as usize * T::LENGTH;
        T::get(self.blocks.block(number / Self::ROWS_PER_BLOCK).get(offset..offset + T::LENGTH)?)
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = T> {
        self.range(0..self.len())
    }

    /// Returns the rows with these indexes, as far as they exist.
    #[inline]
    pub fn range(&self, indexes: Range<usize>) -> impl DoubleEndedIterator<Item = T> {
        let until = self.blocks.start() + indexes.end.min(self.len()) as u64;
        let from = until.min(self.blocks.start().saturating_add(indexes.start as u64));
        let blocks = from / Self::ROWS_PER_BLOCK..until.div_ceil(Self::ROWS_PER_BLOCK);
        let rows = blocks.flat_map(move |block| {
            let first = block * Self::ROWS_PER_BLOCK;
            let offset = |number: u64| {
                number.saturating_sub(first).min(Self::ROWS_PER_BLOCK) as usize * T::LENGTH
            };
            let bytes = self.blocks.block(block).get(offset(from)..offset(until));
            bytes.unwrap_or_default().chunks_exact(T::LENGTH)
        });
        rows.filter_map(T::get)
    }

    /// The rows that are not in a file, evicted ones included. `None` stands for bytes that are no valid row.
    pub fn heap_rows(&self) -> impl Iterator<Item = Option<T>> {
        self.blocks.iter().flat_map(|block| block.heap_bytes().chunks_exact(T::LENGTH)).map(T::get)
    }

    /// Returns the index of the first row that fails the test. All rows that pass it must come first.
    pub fn partition_point(&self, is_before: impl Fn(&T) -> bool) -> usize {
        let mut candidates = 0..self.len();
        while !candidates.is_empty() {
            let middle = candidates.start.midpoint(candidates.end);
            let passes = |index| self.get(index).is_some_and(|row| is_before(&row));
            match self.damaged_around(middle) {
                None if passes(middle) => candidates.start = middle + 1,
                None => candidates.end = middle,
                // The rows beside a damaged block usually show that the result is not within it.
                Some(hole) if hole.end < candidates.end && passes(hole.end) => {
                    candidates.start = hole.end + 1;
                }
                Some(hole) if hole.start > candidates.start && !passes(hole.start - 1) => {
                    candidates.end = hole.start - 1;
                }
                Some(_) => {
                    damage::note_missed_rows();
                    return middle;
                }
            }
        }
        candidates.start
    }

    /// The indexes of the block with this row, if that block is damaged.
    fn damaged_around(&self, index: usize) -> Option<Range<usize>> {
        let start = self.blocks.start();
        let block = (start + index as u64) / Self::ROWS_PER_BLOCK;
        if self.blocks.try_block(block).is_some() {
            return None;
        }
        let first_index =
            |block: u64| (block * Self::ROWS_PER_BLOCK).saturating_sub(start) as usize;
        Some(first_index(block)..first_index(block + 1))
    }

    /// Evicts all but this many rows.
    pub fn keep_newest(&mut self, count: usize) {
        self.blocks.evicted_below = self.blocks.end - count.min(self.len()) as u64;
        self.blocks.drop_evicted();
    }

    /// Changes every row that is kept, and the last evicted one. They move to the heap.
    pub fn change_all(&mut self, change: impl Fn(&mut T)) {
        for block in self.blocks.full.iter_mut().chain([&mut self.blocks.tail]) {
            let Some(mut bytes) = block.bytes().map(<[u8]>::to_vec) else { continue };
            for encoded in bytes.chunks_exact_mut(T::LENGTH) {
                if let Some(mut row) = T::get(encoded) {
                    change(&mut row);
                    row.put(encoded);
                }
            }
            *block = Block::Heap(bytes);
        }
    }

    /// How many of the oldest rows a load has dropped because of a missing or damaged file.
    pub const fn lost(&self) -> usize {
        self.blocks.lost as usize
    }

    /// If rows were lost, takes a list that was rebuilt from the log in place of this one, provided that it is longer.
    /// Both must end with the same row.
    pub fn repair_from(&mut self, rebuilt: &RowList<T>) {
        self.fill_holes(rebuilt, |_, row| row);
        if self.lost() > 0 && rebuilt.len() > self.len() {
            let lost = (self.len() + self.lost()).saturating_sub(rebuilt.len());
            self.blocks = Blocks { lost: lost as u64, ..rebuilt.blocks.clone() };
        }
    }

    /// Takes the rows of damaged blocks from a list that was rebuilt from the log, and ends with the same row. `adapt`
    /// gets the row before in this list, and a rebuilt one.
    pub fn fill_holes(&mut self, rebuilt: &RowList<T>, adapt: impl Fn(Option<&T>, T) -> T) {
        for index in 0..=self.blocks.full.len() {
            let Block::Lost { checksum } =
                *self.blocks.full.get(index).unwrap_or(&self.blocks.tail)
            else {
                continue;
            };
            let first = (self.blocks.first_block + index as u64) * Self::ROWS_PER_BLOCK;
            let rows_from_end = (self.blocks.end - first) as usize;
            let Some(from) = rebuilt.len().checked_sub(rows_from_end) else { continue };
            let mut before = first.checked_sub(1).and_then(|number| self.read(number));
            let mut bytes = Vec::new();
            for row in rebuilt.range(from..from + Self::ROWS_PER_BLOCK as usize) {
                let row = adapt(before.as_ref(), row);
                let offset = bytes.len();
                bytes.resize(offset + T::LENGTH, 0);
                row.put(&mut bytes[offset..]);
                before = Some(row);
            }
            if crc32c::crc32c(&bytes) == checksum {
                *self.blocks.full.get_mut(index).unwrap_or(&mut self.blocks.tail) =
                    Block::Heap(bytes);
            }
        }
    }

    /// The fields that a push uses, for a prefetch.
    #[inline]
    pub const fn fields(&self) -> *const [u8; 64] {
        (&raw const self.blocks).cast()
    }

    /// The place to which the next row is written, for a prefetch.
    #[inline]
    pub fn next_row(&self) -> *const [u8; 64] {
        self.blocks.tail.heap_bytes().as_ptr_range().end.cast()
    }

    /// The bytes of the list, to store, save or load them.
    pub const fn blocks(&mut self) -> &mut Blocks {
        &mut self.blocks
    }
}

impl<T: Row> FromIterator<T> for RowList<T> {
    /// Makes a list without a limit.
    fn from_iter<I: IntoIterator<Item = T>>(rows: I) -> RowList<T> {
        let mut list = RowList::new(usize::MAX);
        rows.into_iter().for_each(|row| list.push(&row));
        list
    }
}

impl<T> Clone for RowList<T> {
    fn clone(&self) -> RowList<T> {
        RowList { blocks: self.blocks.clone(), row: PhantomData }
    }
}

impl<T: Row + PartialEq> PartialEq for RowList<T> {
    fn eq(&self, other: &RowList<T>) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<T: Row + Eq> Eq for RowList<T> {}

impl<T: Row + fmt::Debug> fmt::Debug for RowList<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}
