//! The writer that moves blocks from the heap into files, and keeps the files within their limit.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use platform::writeback;
use rustc_hash::FxHashMap;
use store::{Disk, SnapshotFacts, Storage};

use crate::blocks::{Block, Blocks, StoredBlock};
use crate::file::{
    BLOCK_BYTES, FILE_BYTES_MAX, FileEntry, FileState, HEADER_BYTES, HistoryFile, numbers_in,
    path_of,
};

/// Blocks are written in batches of this size, which stay in the CPU cache.
const BATCH_BYTES: usize = 256 << 10;
/// A snapshot writes at most this much of the blocks that are not full, because queries wait meanwhile. It includes the
/// others in the saved views.
const PARTIAL_BYTES_MAX: usize = 1 << 20;
/// The files may take twice the size of their live blocks, and this many files more.
const SPARE_FILES: usize = 2;
/// Emptying a file copies up to half of it. More than one at a time lets the writer catch up.
const EMPTIED_FILES_MAX: usize = 2;
/// Market data waits while blocks are copied. So one call copies at most this much, and twice the bytes of the new blocks.
const COPIED_BYTES: usize = 512 << 10;

/// Appends blocks to the history files of one folder. Only one writer of a folder may keep its files.
pub struct HistoryWriter {
    folder: PathBuf,
    /// Its files have no name, so they end with the process.
    is_private: bool,
    file_bytes: usize,
    current: Option<(Arc<File>, Arc<HistoryFile>)>,
    next_number: u64,
    /// Whether the next call looks for files to empty, which reads the place of every block.
    checks_files: bool,
    buffer: Vec<u8>,
}

impl HistoryWriter {
    /// Creates the writer of the process that saves the views.
    pub fn new(folder: &Path) -> HistoryWriter {
        HistoryWriter {
            folder: folder.to_owned(),
            is_private: false,
            file_bytes: FILE_BYTES_MAX,
            current: None,
            next_number: 1,
            checks_files: true,
            buffer: Vec::new(),
        }
    }

    /// Creates a writer for any other process. Its files are never saved.
    pub fn private(folder: &Path) -> HistoryWriter {
        HistoryWriter { is_private: true, ..HistoryWriter::new(folder) }
    }

    /// Makes its files smaller than [`FILE_BYTES_MAX`].
    pub fn with_file_bytes(self, bytes: usize) -> HistoryWriter {
        let file_bytes = bytes.clamp(HEADER_BYTES + BLOCK_BYTES, FILE_BYTES_MAX);
        HistoryWriter { file_bytes, ..self }
    }

    /// Writes the full blocks that are on the heap. `lists` must be all lists that use these files.
    ///
    /// After an error the blocks that were not written stay on the heap, and the next call tries again.
    pub fn store(&mut self, lists: &mut [&mut Blocks]) -> io::Result<()> {
        let emptied = self.files_to_empty(lists);
        let is_emptied =
            |block: &Block| block.file().is_some_and(|file| emptied.contains(&file_id(file)));
        let mut blocks = Vec::new();
        for list in lists {
            if emptied.is_empty() {
                // Most lists have no new block.
                if list.full.back().is_some_and(|newest| newest.file().is_none()) {
                    let stored = list.full.iter().rposition(|block| block.file().is_some());
                    blocks.extend(list.full.range_mut(stored.map_or(0, |last| last + 1)..));
                }
            } else {
                let full = list.full.iter_mut();
                blocks.extend(full.filter(|block| block.file().is_none() || is_emptied(block)));
                blocks.extend(Some(&mut list.tail).filter(|tail| is_emptied(tail)));
            }
        }
        limit_copies(&mut blocks);
        self.write_all(&mut blocks)
    }

    /// Writes what is on the heap, before the lists are saved: all full blocks, and the smallest of the others.
    pub fn store_all(&mut self, lists: &mut [&mut Blocks]) -> io::Result<()> {
        self.current.take_if(|(_, file)| file.state().has_failed);
        self.checks_files = true;
        self.store(lists)?;
        let is_on_heap = |block: &&mut Block| !block.heap_bytes().is_empty();
        let mut blocks = Vec::new();
        let mut tails = Vec::new();
        for list in lists {
            blocks.extend(list.full.iter_mut().filter(is_on_heap));
            tails.extend(Some(&mut list.tail).filter(is_on_heap));
        }
        tails.sort_by_cached_key(|tail| tail.heap_bytes().len());
        let mut bytes = 0;
        blocks.extend(tails.into_iter().take_while(|tail| {
            bytes += tail.heap_bytes().len();
            bytes <= PARTIAL_BYTES_MAX
        }));
        self.write_all(&mut blocks)
    }

    /// Returns the files that a snapshot of these lists names. From now on only [`crate::remove_unlisted`] removes
    /// them.
    pub fn files_to_save(&mut self, lists: &[&mut Blocks]) -> UnsyncedFiles {
        let used = lists.iter().flat_map(|list| list.iter()).filter_map(Block::file);
        // The current file may get more blocks, so it must stay even if it has no live block now.
        let current = self.current.as_ref().map(|(_, file)| file);
        let by_number = FxHashMap::from_iter(used.chain(current).map(|file| (file.number, file)));
        let mut files = Vec::new();
        for file in BTreeMap::from_iter(by_number).into_values() {
            let mut state = file.state();
            state.temporary_path = None;
            files.push((Arc::clone(file), state.entry));
        }
        // Files that are begun later must have higher numbers than all that exist now.
        self.skip_used_numbers();
        UnsyncedFiles { folder: self.folder.clone(), files, next_number: self.next_number }
    }

    /// Returns the files that have failed. If the files take more than their limit, it adds those with the fewest live
    /// bytes. A few old rows of quiet accounts would otherwise keep any number of files.
    fn files_to_empty(&mut self, lists: &[&mut Blocks]) -> BTreeSet<usize> {
        if !self.checks_files {
            return BTreeSet::new();
        }
        let mut files = FxHashMap::default();
        for block in lists.iter().flat_map(|list| list.iter()) {
            if let Some(StoredBlock { file, length, .. }) = block.stored() {
                let (_, live_bytes) = files.entry(file_id(file)).or_insert((file, 0));
                *live_bytes += *length as usize;
            }
        }
        if let Some((_, current)) = &self.current {
            files.remove(&file_id(current));
        }
        files.retain(|_, (file, _)| !file.is_damaged() || file.state().has_failed);
        let mut files = Vec::from_iter(files.into_values());
        files.sort_unstable_by_key(|(file, live_bytes)| (*live_bytes, file.number));
        let live_bytes: usize = files.iter().map(|(_, live_bytes)| live_bytes).sum();
        let surplus = files.len().saturating_sub(2 * live_bytes / self.file_bytes + SPARE_FILES);
        self.checks_files = surplus > 0;
        let emptiest = files.iter().take(surplus.min(EMPTIED_FILES_MAX));
        let failed = files.iter().filter(|(file, _)| file.state().has_failed);
        emptiest.chain(failed).map(|(file, _)| file_id(file)).collect()
    }

    fn write_all(&mut self, mut blocks: &mut [&mut Block]) -> io::Result<()> {
        while !blocks.is_empty() {
            let written = self.write_batch(blocks)?;
            blocks = &mut blocks[written..];
        }
        Ok(())
    }

    /// Writes the first blocks with one system call, and returns their number.
    fn write_batch(&mut self, blocks: &mut [&mut Block]) -> io::Result<usize> {
        let room_in = |file: &HistoryFile| self.file_bytes - file.state().entry.length as usize;
        if let Some((full, _)) = self.current.take_if(|(_, file)| room_in(file) < BLOCK_BYTES) {
            // It ends just before its last step is complete.
            writeback::start(&full, self.file_bytes as u64);
        }
        let current = match self.current.take() {
            Some(current) => current,
            None => self.create_file()?,
        };
        let (handle, file) = self.current.insert(current);
        let mut offset = file.state().entry.length;
        let room = BATCH_BYTES.min(self.file_bytes - offset as usize);
        self.buffer.clear();
        // The length and the checksum of each block; `None` for a damaged one.
        let mut batch = Vec::new();
        for block in blocks.iter() {
            let Some(bytes) = block.bytes() else {
                batch.push(None);
                continue;
            };
            if self.buffer.len() + bytes.len() > room {
                break;
            }
            self.buffer.extend_from_slice(bytes);
            let checksum =
                block.stored().map_or_else(|| crc32c::crc32c(bytes), |stored| stored.checksum);
            batch.push(Some((bytes.len() as u32, checksum)));
        }
        // A full disk is an error here. A write through the map would end the process with a signal.
        let start = u64::from(offset);
        handle.write_all_at(&self.buffer, start)?;
        writeback::after_write(handle, start..start + self.buffer.len() as u64);
        for (block, written) in blocks.iter_mut().zip(&batch) {
            if let Some((length, checksum)) = *written {
                **block = Block::Stored(StoredBlock::new(file, offset, length, checksum));
                offset += length;
            } else if let Some(stored) = block.stored()
                && stored.file.state().has_failed
            {
                let checksum = stored.checksum;
                **block = Block::Lost { checksum };
            }
        }
        let entry = &mut file.state().entry;
        entry.length = offset;
        entry.checksum = crc32c::crc32c_append(entry.checksum, &self.buffer);
        Ok(batch.len())
    }

    fn create_file(&mut self) -> io::Result<(Arc<File>, Arc<HistoryFile>)> {
        self.skip_used_numbers();
        let number = self.next_number;
        self.next_number += 1;
        self.checks_files = true;
        let (handle, temporary_path) = if self.is_private {
            (tempfile::tempfile_in(&self.folder)?, None)
        } else {
            let path = path_of(&self.folder, number);
            (store::storage::create_private_file(&path)?, Some(path))
        };
        let length = HEADER_BYTES as u32;
        let entry = FileEntry { number, sequence: 0, events_hash: 0, length, checksum: 0 };
        let state =
            FileState { entry, has_header: false, synced: 0, has_failed: false, temporary_path };
        let file = HistoryFile::map(&handle, state)?;
        Ok((Arc::new(handle), Arc::new(file)))
    }

    fn skip_used_numbers(&mut self) {
        // If the folder cannot be read, creating the file says why.
        let highest = numbers_in(&self.folder).unwrap_or_default().into_iter().max();
        self.next_number = self.next_number.max(highest.unwrap_or(0).saturating_add(1));
    }
}

/// Leaves out the stored blocks that exceed [`COPIED_BYTES`]. The next calls copy them. A file that has failed is emptied at once.
fn limit_copies(blocks: &mut Vec<&mut Block>) {
    let new_bytes: usize = blocks.iter().map(|block| block.heap_bytes().len()).sum();
    let mut copied_bytes = 0;
    blocks.retain(|block| match block.stored() {
        Some(stored) if !stored.file.state().has_failed => {
            copied_bytes += stored.length as usize;
            copied_bytes <= COPIED_BYTES + 2 * new_bytes
        }
        _ => true,
    });
}

/// Tells files apart. Their numbers do not, because a private writer may use the number of a loaded file.
fn file_id(file: &Arc<HistoryFile>) -> usize {
    Arc::as_ptr(file).addr()
}

/// The files of a snapshot that is about to be written, each as it was when the views were saved.
pub struct UnsyncedFiles {
    folder: PathBuf,
    files: Vec<(Arc<HistoryFile>, FileEntry)>,
    /// Files from this number on were begun after the views were saved.
    pub next_number: u64,
}

impl UnsyncedFiles {
    /// Makes the files durable, and returns their entries. Files that have no header yet get the snapshot's
    /// fingerprint.
    pub fn sync(&self, snapshot: &SnapshotFacts) -> io::Result<Vec<FileEntry>> {
        // All are tried, so that the next snapshot knows each file that has failed.
        let mut entries = Vec::new();
        for (file, saved) in &self.files {
            let path = path_of(&self.folder, file.number);
            let entry = sync_file(file, &path, *saved, snapshot).map_err(|error| {
                file.state().has_failed = true;
                io::Error::new(error.kind(), format!("cannot sync {}: {error}", path.display()))
            });
            entries.push(entry);
        }
        Disk.sync_directory(&self.folder)?;
        entries.into_iter().collect()
    }
}

fn sync_file(
    file: &HistoryFile,
    path: &Path,
    mut entry: FileEntry,
    snapshot: &SnapshotFacts,
) -> io::Result<FileEntry> {
    // The lock is not held during I/O, because the writer takes it for every batch.
    let FileState { entry: current, has_header, synced, .. } = *file.state();
    entry.sequence = if has_header { current.sequence } else { snapshot.sequence };
    entry.events_hash = if has_header { current.events_hash } else { snapshot.events_hash };
    if has_header && synced >= entry.length {
        // A snapshot must not name a file that someone has removed.
        return fs::metadata(path).map(|_| entry);
    }
    let handle = File::options().write(true).open(path)?;
    if !has_header {
        handle.write_all_at(&entry.header(snapshot.identity.cluster), 0)?;
    }
    handle.sync_data()?;
    let mut state = file.state();
    state.entry.sequence = entry.sequence;
    state.entry.events_hash = entry.events_hash;
    state.has_header = true;
    state.synced = entry.length;
    Ok(entry)
}
