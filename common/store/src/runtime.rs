//! The runtime folder in shared memory: live cursors, reader slots, control block, frame caches and rings.
//!
//! It is recreated after each boot of the machine, survives process restarts, and is removed at the last
//! clean shutdown. Crash recovery never trusts its contents; it reads the logs.
//!
//! | file | content | module |
//! |---|---|---|
//! | `cursors` | how far each stage is; the sequence is stored before the position | `cursors` |
//! | `readers`, `reader-N` | the readers that retention waits for; without `/proc`, their locks | `readers` |
//! | `commands`, `events` | the frame caches | `cache` |
//! | `board`, `wake-node` | the control block; the pipe that wakes a node without a futex | `control_block` |
//! | `ring-N`, `bell-N` | an attached process's ring; the named pipe that wakes it | `ring` |
//! | `times` | the times of the stages for the latest commands | `times` |
//!
//! `layout` has their header, formats and sizes. An attached process of another format is rejected.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use rustix::fs::Access;

use crate::bytes::FieldsMut;
use crate::cache::{CacheReader, FrameCache, RING_OFFSET, Ring};
use crate::error::Error;
use crate::leftovers;
use crate::replace::Replacement;
use crate::storage::{Disk, Storage};
use crate::times::{TIMES_BYTES, Times};

mod control_block;
mod cursors;
mod layout;
mod readers;
mod watch;

pub use control_block::{ControlBlock, SLOTS, StatusWord, slots_in};
pub use cursors::{CursorKind, CursorPosition, Cursors, CursorsReader};
pub use layout::{LINE, READER_SLOTS};
pub use readers::{Process, ReaderFacts, ReaderSlot, ReaderSlots};
pub use watch::Watch;

use layout::{
    COMMANDS_FILE, CONTROL_BLOCK_FILE, CURSORS_FILE, EVENTS_FILE, READERS_FILE, TIMES_FILE,
};
use layout::{STAGES, SharedFile};

/// The locations at which a runtime folder is searched for and created.
#[derive(Clone, Debug)]
pub struct RuntimeOptions {
    /// A tmpfs if the system has one.
    pub shared_memory: PathBuf,
    /// Where the folder goes when there is no room there, usually in the data folder.
    pub fallback: PathBuf,
    /// Unique per data folder, except that the nodes of a cluster share it.
    pub log_id: u128,
    /// Distinguishes the nodes of a cluster; `None` for a single node.
    pub node: Option<u32>,
    /// The boot of the machine, see [`platform::boot_id`].
    pub boot_id: u128,
    /// The space needed for cursors, slots, caches, rings and in-memory logs.
    pub bytes_needed: u64,
}

impl RuntimeOptions {
    pub fn new(fallback: &Path, log_id: u128) -> RuntimeOptions {
        RuntimeOptions {
            shared_memory: platform::shared_memory(),
            fallback: fallback.to_owned(),
            log_id,
            node: None,
            boot_id: platform::boot_id(),
            bytes_needed: ((512 << 10) + COMMANDS_FILE.bytes + EVENTS_FILE.bytes) as u64,
        }
    }
}

/// Returns the name of a log's folder in shared memory.
pub fn home_name(log_id: u128, node: Option<u32>) -> String {
    match node {
        None => format!("outcry-{log_id:032x}"),
        Some(node) => format!("outcry-{log_id:032x}-{node}"),
    }
}

/// Why the folder is not in shared memory.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Warning {
    #[error("there is no {path}; cursors and rings go to the data folder")]
    NoSharedMemory { path: PathBuf },
    #[error("this user may not write into {path}; cursors and rings go to the data folder")]
    ClosedSharedMemory { path: PathBuf },
    #[error(
        "{path} has {free_bytes} bytes free of {needed_bytes} needed; cursors and rings go to \
         the data folder (in a container: raise its shm size)"
    )]
    SmallSharedMemory { path: PathBuf, free_bytes: u64, needed_bytes: u64 },
    #[error(
        "{path} belongs to another copy of this exchange; cursors and rings go to the data folder"
    )]
    TakenSharedMemory { path: PathBuf },
    #[error("cursors and rings stay in the data folder until all processes have stopped")]
    BegunElsewhere,
}

/// The runtime folder of a node.
#[derive(Debug)]
pub struct Runtime {
    directory: PathBuf,
    home: PathBuf,
    log_id: u128,
    boot_id: u128,
    warning: Option<Warning>,
}

impl Runtime {
    /// Finds or makes the folder; the caller holds the data folder's [`crate::Lock`].
    ///
    /// A folder of another boot is emptied first.
    pub fn open(options: &RuntimeOptions) -> Result<Runtime, Error> {
        let shared = options.shared_memory.join(home_name(options.log_id, options.node));
        let shared = Runtime::at(shared, options, None);
        let beside = Runtime::at(options.fallback.clone(), options, None);
        // A folder created during this boot stays where it is, even if space is short there, because other
        // processes may be attached to it.
        let warning =
            if leftovers::belongs_to_another(&shared.home, &options.fallback, options.log_id) {
                Some(Warning::TakenSharedMemory { path: shared.home.clone() })
            } else if beside.is_intact() {
                shared_memory_warning(options).or(Some(Warning::BegunElsewhere))
            } else {
                // Remove a fallback folder from an earlier boot, because readers check that location first.
                if CursorsReader::open(&beside.directory).is_ok() {
                    beside.remove()?;
                }
                shared_memory_warning(options).filter(|_| !shared.is_intact())
            };
        let runtime = match warning {
            None => shared,
            warning => Runtime::at(options.fallback.clone(), options, warning),
        };
        if runtime.warning.is_none() {
            let signed = leftovers::write_owner_file(&runtime.home, &options.fallback);
            signed.map_err(Error::io("write into", &runtime.home))?;
        }
        runtime.prepare()?;
        let files = [TIMES_FILE, CONTROL_BLOCK_FILE, COMMANDS_FILE, EVENTS_FILE];
        for file in files.into_iter().filter(|it| !runtime.is_valid(*it)) {
            runtime.make(file)?;
        }
        Ok(runtime)
    }

    /// Opens exactly `home/run`, with no fallback, for a log whose readers expect it there.
    pub fn within(home: &Path, log_id: u128) -> Result<Runtime, Error> {
        let runtime = Runtime::at(home.to_owned(), &RuntimeOptions::new(home, log_id), None);
        runtime.prepare()?;
        Ok(runtime)
    }

    fn at(home: PathBuf, options: &RuntimeOptions, warning: Option<Warning>) -> Runtime {
        let (log_id, boot_id) = (options.log_id, options.boot_id);
        Runtime { directory: home.join("run"), home, log_id, boot_id, warning }
    }

    /// `…/run`: cursors, reader slots, rings.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// `…/log`: the segments of both logs, for durability `memory`.
    pub fn log_directory(&self) -> PathBuf {
        self.home.join("log")
    }

    /// Why the folder is not in shared memory, if it is not.
    pub fn warning(&self) -> Option<&Warning> {
        self.warning.as_ref()
    }

    /// Opens the cursors for writing.
    pub fn cursors(&self) -> Result<Cursors, Error> {
        Cursors::open(&self.directory)
    }

    /// The command log's frame cache.
    pub fn command_cache(&self) -> Result<FrameCache, Error> {
        self.cache(COMMANDS_FILE)
    }

    /// The event log's frame cache.
    pub fn event_cache(&self) -> Result<FrameCache, Error> {
        self.cache(EVENTS_FILE)
    }

    fn cache(&self, file: SharedFile) -> Result<FrameCache, Error> {
        Ok(FrameCache(Ring::new(file.map_mut(&self.directory)?, file.bytes - RING_OFFSET)))
    }

    /// The reader slots.
    pub fn readers(&self) -> Result<ReaderSlots, Error> {
        ReaderSlots::open(&self.directory)
    }

    /// Completes a clean shutdown: removes `run` unless a running reader is still attached, and returns whether
    /// it did. In-memory logs are kept.
    pub fn close(self) -> Result<bool, Error> {
        remove_unless_read(&self.directory)
    }

    fn prepare(&self) -> Result<(), Error> {
        if self.is_intact() {
            return Ok(());
        }
        self.remove()?;
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&self.directory)
            .map_err(Error::io("create", &self.directory))?;
        self.make(CURSORS_FILE)?;
        self.make(READERS_FILE)
    }

    fn remove(&self) -> Result<(), Error> {
        match fs::remove_dir_all(&self.directory) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(Error::io("remove", &self.directory)),
        }
    }

    /// Whether both files exist and belong to this log and this boot.
    fn is_intact(&self) -> bool {
        self.is_valid(CURSORS_FILE) && self.is_valid(READERS_FILE)
    }

    fn is_valid(&self, shared: SharedFile) -> bool {
        let Ok(file) = Disk.open(&self.directory.join(shared.name), false) else { return false };
        let mut header = [0; LINE];
        file.length().is_ok_and(|length| length == shared.bytes as u64)
            && file.read_at(&mut header, 0).is_ok()
            && header == self.header(shared)
    }

    /// Starts each file.
    ///
    /// ```text
    ///   0              8        12     16                   32                   48        128
    ///   | magic        | format | 0    | log id             | boot id            | zeros    |
    /// ```
    fn header(&self, file: SharedFile) -> [u8; LINE] {
        let mut bytes = [0; LINE];
        FieldsMut::new(&mut bytes)
            .put(file.magic)
            .u32(file.format)
            .u32(0)
            .u128(self.log_id)
            .u128(self.boot_id);
        bytes
    }

    fn make(&self, shared: SharedFile) -> Result<(), Error> {
        let path = self.directory.join(shared.name);
        Replacement::of(&path)
            .replace(&Disk, shared.bytes as u64, |file| file.write_at(&self.header(shared), 0))?;
        Ok(())
    }
}

/// Removes a runtime folder unless a running reader is attached, and returns whether it did. The caller holds
/// the data folder's [`crate::Lock`].
pub fn remove_unless_read(directory: &Path) -> Result<bool, Error> {
    let readers = ReaderSlots::open(directory)?;
    readers.reap();
    if !readers.list().is_empty() {
        return Ok(false);
    }
    fs::remove_dir_all(directory).map_err(Error::io("remove", directory))?;
    directory.parent().into_iter().for_each(leftovers::remove_if_empty);
    Ok(true)
}

/// The event log's frame cache in a runtime folder, to read it.
pub fn event_cache(directory: &Path) -> Result<CacheReader, Error> {
    Ok(CacheReader::new(Ring::new(EVENTS_FILE.map(directory)?, EVENTS_FILE.bytes - RING_OFFSET)))
}

/// Opens the batch times of one stage. Stages are numbered from 0.
pub fn times<const N: usize>(directory: &Path, stage: usize) -> Result<Times<N>, Error> {
    assert!(stage < STAGES, "there is no stage {stage}");
    Ok(Times::at(TIMES_FILE.map_mut(directory)?, LINE + stage * TIMES_BYTES))
}

fn shared_memory_warning(options: &RuntimeOptions) -> Option<Warning> {
    let path = options.shared_memory.clone();
    let Ok(facts) = rustix::fs::statvfs(&path) else {
        return Some(Warning::NoSharedMemory { path });
    };
    if rustix::fs::access(&path, Access::WRITE_OK).is_err() {
        return Some(Warning::ClosedSharedMemory { path });
    }
    let free_bytes = facts.f_bavail.saturating_mul(facts.f_frsize);
    let needed_bytes = options.bytes_needed;
    let enough = free_bytes >= needed_bytes;
    (!enough).then_some(Warning::SmallSharedMemory { path, free_bytes, needed_bytes })
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;

    fn options(folder: &Path) -> RuntimeOptions {
        let shared_memory = folder.join("shm");
        fs::create_dir_all(&shared_memory).unwrap();
        RuntimeOptions {
            shared_memory,
            boot_id: 5,
            ..RuntimeOptions::new(&folder.join("fallback"), 0xABC)
        }
    }

    #[test]
    fn cursors_are_seen_by_readers_of_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let runtime = Runtime::open(&options(folder.path())).unwrap();
        assert!(runtime.warning().is_none());
        let (cursors, reader) =
            (runtime.cursors().unwrap(), CursorsReader::open(runtime.directory()).unwrap());
        for (kind, number) in CursorKind::ALL.into_iter().zip(1..) {
            assert_eq!(reader.load(kind), CursorPosition::default());
            cursors.publish(kind, number * 100, number);
        }
        for (kind, number) in CursorKind::ALL.into_iter().zip(1..) {
            let cursor = CursorPosition { position: number * 100, sequence: number };
            assert_eq!((reader.load(kind), cursors.load(kind)), (cursor, cursor));
        }
    }

    #[test]
    fn a_published_position_brings_its_bytes_and_sequence_along() {
        let cursors = Cursors::anonymous().unwrap();
        let reader = cursors.reader();
        std::thread::scope(|scope| {
            scope.spawn(|| {
                for number in 1..=200_000 {
                    cursors.publish(CursorKind::Published, number * 3, number);
                }
            });
            let mut last = 0;
            while last < 600_000 {
                let cursor = reader.load(CursorKind::Published);
                assert!(cursor.position >= last && cursor.sequence * 3 >= cursor.position);
                last = cursor.position;
            }
        });
    }

    #[test]
    fn the_folder_is_kept_over_restarts_and_made_anew_at_another_boot() {
        let folder = tempfile::tempdir().unwrap();
        let mut options = options(folder.path());
        let position = |options: &RuntimeOptions| {
            let cursors = Runtime::open(options).unwrap().cursors().unwrap();
            cursors.position(CursorKind::Applied)
        };
        let cursors = Runtime::open(&options).unwrap().cursors().unwrap();
        cursors.publish(CursorKind::Applied, 9, 1);
        assert_eq!(position(&options), 9);
        options.boot_id = 6;
        assert_eq!(position(&options), 0);
    }

    #[test]
    fn without_room_in_shared_memory_the_folder_is_elsewhere_with_a_warning() {
        let folder = tempfile::tempdir().unwrap();
        let small = RuntimeOptions { bytes_needed: u64::MAX, ..options(folder.path()) };
        let runtime = Runtime::open(&small).unwrap();
        assert!(matches!(runtime.warning(), Some(Warning::SmallSharedMemory { .. })));
        assert_eq!(runtime.directory(), folder.path().join("fallback/run"));
        let none = RuntimeOptions { shared_memory: folder.path().join("none"), ..small };
        let runtime = Runtime::open(&none).unwrap();
        assert!(matches!(runtime.warning(), Some(Warning::NoSharedMemory { .. })));
        runtime.cursors().unwrap().publish(CursorKind::Applied, 1, 1);
    }

    #[test]
    fn a_folder_begun_in_shared_memory_stays_there_when_it_fills_up() {
        let folder = tempfile::tempdir().unwrap();
        let options = options(folder.path());
        let before = Runtime::open(&options).unwrap();
        let later = RuntimeOptions { bytes_needed: u64::MAX, ..options };
        let after = Runtime::open(&later).unwrap();
        assert_eq!((after.directory(), after.warning()), (before.directory(), None));
    }

    #[test]
    fn a_backup_beside_its_original_has_cursors_of_its_own() {
        let folder = tempfile::tempdir().unwrap();
        let open = |name| {
            let fallback = folder.path().join(name);
            fs::create_dir_all(&fallback).unwrap();
            fs::write(fallback.join("node"), format!("cluster {:032x}\n", 0xABC)).unwrap();
            Runtime::open(&RuntimeOptions { fallback, ..options(folder.path()) }).unwrap()
        };
        let (original, backup) = (open("original"), open("backup"));
        assert_ne!(original.directory(), backup.directory());
        assert_eq!(open("original").directory(), original.directory());
        original.close().unwrap();
        assert_eq!(open("backup").directory(), backup.directory());
    }

    #[test]
    fn a_clean_shutdown_removes_the_folder_unless_a_reader_lives() {
        let folder = tempfile::tempdir().unwrap();
        let options = options(folder.path());
        let runtime = Runtime::open(&options).unwrap();
        let directory = runtime.directory().to_owned();
        let slot = runtime.readers().unwrap().claim(5).unwrap();
        assert!(!runtime.close().unwrap() && directory.exists());
        drop(slot);
        let runtime = Runtime::open(&options).unwrap();
        let dead = Process { start: 1, ..Process::current() };
        runtime.readers().unwrap().claim_for(dead, 5).map(std::mem::forget).unwrap();
        assert!(runtime.close().unwrap() && !directory.exists());
    }

    #[test]
    fn a_damaged_file_is_rejected_by_readers_and_made_anew_by_the_server() {
        let folder = tempfile::tempdir().unwrap();
        let options = options(folder.path());
        let runtime = Runtime::open(&options).unwrap();
        let path = runtime.directory().join(CURSORS_FILE.name);
        for bytes in [&b"short"[..], &[0; CURSORS_FILE.bytes]] {
            fs::write(&path, bytes).unwrap();
            assert!(CursorsReader::open(runtime.directory()).is_err());
            Runtime::open(&options).unwrap();
            assert!(CursorsReader::open(runtime.directory()).is_ok());
        }
    }
}
