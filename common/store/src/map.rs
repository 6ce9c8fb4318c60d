//! The one module that maps memory: files read by many processes, rings and cursors shared with
//! them.
//!
//! Atomic words are safe to use. Plain bytes are `unsafe`, and their users rule out a concurrent write:
//!
//! | memory | why nobody writes what is borrowed |
//! |---|---|
//! | ring | it has one producer and one consumer, and its counters keep them apart |
//! | frame cache | it has one writer, and readers copy atomic words |
//! | segment | nothing is borrowed: readers copy atomic words |
//! | snapshot, history file | bytes are written once, before they are read |
//!
//! As with any mapped file, this cannot cover writes that go to the file directly, or that come from a process
//! which ignores the folder's locks.
#![allow(unsafe_code)]

use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering, fence};

use memmap2::{MmapOptions, MmapRaw};

use crate::memory::{Memory, Words};

/// The exit code when mapped memory is lost: `EX_TEMPFAIL`, which asks for a restart.
pub const EXIT_MEMORY_LOST: i32 = 75;

/// Installs a SIGBUS handler that exits with an explanation if a mapped file is truncated or its file system
/// runs out of space. Without it the system only prints "bus error".
pub fn exit_on_lost_memory() -> io::Result<()> {
    let end = || {
        let line =
            b"outcry: a file in shared memory was truncated by another process, or there is no room \
                     for it: start again; the data folder has all that its durability promised\n";
        // If stderr is closed, the message is lost.
        let _ = rustix::io::write(rustix::stdio::stderr(), line);
        signal_hook::low_level::exit(EXIT_MEMORY_LOST);
    };
    // SAFETY: both calls may be made inside of a signal handler, and nothing else is done there.
    unsafe { signal_hook::low_level::register(signal_hook::consts::SIGBUS, end) }.map(drop)
}

/// A map that is only read.
#[derive(Clone, Debug)]
pub struct Map {
    memory: Arc<MmapRaw>,
}

/// A map that is read and written.
#[derive(Clone, Debug)]
pub struct MapMut {
    memory: Arc<MmapRaw>,
    id: MemoryId,
}

/// Equal for all maps of the same memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MemoryId {
    File { device: u64, inode: u64 },
    Anonymous { address: usize },
}

impl Map {
    /// Maps a file read-only, at its current length.
    pub(crate) fn of(file: &File) -> io::Result<Map> {
        let memory = MmapOptions::new().map_raw_read_only(file)?;
        Ok(Map { memory: Arc::new(memory) })
    }

    /// Maps a file read-only that may grow to `length`. The caller must read only bytes that the file has.
    pub fn of_growing(file: &File, length: usize) -> io::Result<Map> {
        let memory = MmapOptions::new().len(length).map_raw_read_only(file)?;
        Ok(Map { memory: Arc::new(memory) })
    }

    pub fn length(&self) -> usize {
        self.memory.len()
    }

    /// A reference that ends when the memory is unmapped.
    #[cfg(test)]
    pub(crate) fn downgrade(&self) -> std::sync::Weak<MmapRaw> {
        Arc::downgrade(&self.memory)
    }

    /// Some bytes of the map; `None` beyond its end.
    ///
    /// # Safety
    ///
    /// The file must have these bytes, and nobody may write them while the slice lives.
    #[inline]
    pub unsafe fn bytes(&self, offset: usize, length: usize) -> Option<&[u8]> {
        // SAFETY: the caller keeps the same contract.
        unsafe { slice(&self.memory, offset, length) }
    }
}

impl Words for Map {
    /// Always has acquire ordering, implemented in a way that read-only memory allows.
    #[inline]
    fn load(&self, offset: usize, _: Ordering) -> u64 {
        let value = words(&self.memory, offset, 1)[0].load(Ordering::Relaxed);
        fence(Ordering::Acquire);
        value
    }

    #[inline]
    fn load_words(&self, offset: usize, bytes: &mut [u8]) {
        load_words(&self.memory, offset, bytes);
    }
}

impl MapMut {
    /// Maps a file for reading and writing, and prefaults its pages.
    pub(crate) fn of(file: &File) -> io::Result<MapMut> {
        let memory = MmapOptions::new().populate().map_raw(file)?;
        let metadata = file.metadata()?;
        let id = MemoryId::File { device: metadata.dev(), inode: metadata.ino() };
        Ok(MapMut { memory: Arc::new(memory), id })
    }

    /// Zeroed memory of this process.
    pub(crate) fn anonymous(length: usize) -> io::Result<MapMut> {
        let memory = MmapOptions::new().len(length.max(1)).map_anon()?;
        let id = MemoryId::Anonymous { address: memory.as_ptr().addr() };
        Ok(MapMut { memory: Arc::new(MmapRaw::from(memory)), id })
    }

    pub(crate) fn id(&self) -> MemoryId {
        self.id
    }

    /// Returns a read-only handle to the same memory.
    pub(crate) fn share(&self) -> Map {
        Map { memory: Arc::clone(&self.memory) }
    }

    pub fn length(&self) -> usize {
        self.memory.len()
    }

    /// Returns the first half of the word at `offset`.
    ///
    /// # Safety
    ///
    /// The word must never be accessed as 64 bits.
    #[inline]
    pub(crate) unsafe fn half_word(&self, offset: usize) -> &AtomicU32 {
        // SAFETY: the four bytes lie inside an aligned word of the map and live as long as it does. Every
        // process accesses them atomically and with this size alone (the caller's promise).
        unsafe { AtomicU32::from_ptr(self.word(offset).as_ptr().cast()) }
    }

    /// Returns the shared word at `offset`. Panics if it is unaligned or out of range.
    #[inline]
    pub(crate) fn word(&self, offset: usize) -> &AtomicU64 {
        &words(&self.memory, offset, 1)[0]
    }
}

impl Words for MapMut {
    #[inline]
    fn load(&self, offset: usize, order: Ordering) -> u64 {
        self.word(offset).load(order)
    }

    #[inline]
    fn load_words(&self, offset: usize, bytes: &mut [u8]) {
        load_words(&self.memory, offset, bytes);
    }
}

impl Memory for MapMut {
    #[inline]
    fn store(&self, offset: usize, value: u64, order: Ordering) {
        self.word(offset).store(value, order);
    }

    #[inline]
    fn store_words(&self, offset: usize, bytes: &[u8]) {
        let chunks = bytes.as_chunks().0;
        for (word, bytes) in words(&self.memory, offset, chunks.len()).iter().zip(chunks) {
            word.store(u64::from_ne_bytes(*bytes), Ordering::Relaxed);
        }
    }

    #[inline]
    unsafe fn write(&self, offset: usize, bytes: &[u8]) {
        let end = offset.checked_add(bytes.len());
        assert!(end.is_some_and(|end| end <= self.memory.len()), "write beyond the end of a map");
        // SAFETY: the range is inside the map (asserted above), and the caller keeps others out of it.
        unsafe {
            let to = self.memory.as_mut_ptr().add(offset);
            std::ptr::copy_nonoverlapping(bytes.as_ptr(), to, bytes.len());
        }
    }

    #[inline]
    unsafe fn read<R>(&self, offset: usize, length: usize, read: impl FnOnce(&[u8]) -> R) -> R {
        // SAFETY: the caller keeps writers out until `read` returns.
        read(unsafe { slice(&self.memory, offset, length) }.unwrap_or_default())
    }
}

/// # Safety
///
/// As for [`Map::bytes`].
#[inline]
unsafe fn slice(memory: &MmapRaw, offset: usize, length: usize) -> Option<&[u8]> {
    let end = offset.checked_add(length)?;
    if end > memory.len() {
        return None;
    }
    // SAFETY: the range is inside the map, which lives as long as the reference. The caller keeps writers out.
    Some(unsafe { std::slice::from_raw_parts(memory.as_ptr().add(offset), length) })
}

#[inline]
fn load_words(memory: &MmapRaw, offset: usize, bytes: &mut [u8]) {
    let chunks = bytes.as_chunks_mut().0;
    for (word, bytes) in words(memory, offset, chunks.len()).iter().zip(chunks) {
        *bytes = word.load(Ordering::Relaxed).to_ne_bytes();
    }
}

/// Returns `count` shared words from `offset` on. Panics if they are unaligned or out of range.
#[inline]
fn words(memory: &MmapRaw, offset: usize, count: usize) -> &[AtomicU64] {
    let is_inside = memory.len().checked_sub(offset).is_some_and(|left| count <= left / 8);
    assert!(is_inside && offset.is_multiple_of(8), "words outside of a map, or not aligned");
    // SAFETY: the words are inside the map and aligned (maps begin at a page), and live as long as
    // the reference. The contracts of the plain accesses rule out a conflict with them.
    unsafe { std::slice::from_raw_parts(memory.as_ptr().add(offset).cast::<AtomicU64>(), count) }
}
