//! A [`Storage`] that records the writes and syncs in progress in one folder, so that another thread can notice
//! a disk that hangs.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use crate::map::{Map, MapMut};
use crate::storage::{Storage, StorageFile};

/// More than the number of threads that write a node's logs.
const OPERATIONS_MAX: usize = 16;

/// The operations in progress.
#[derive(Debug)]
pub struct DiskActivity {
    zero: Instant,
    /// Start time of each operation, in nanoseconds after `zero`; 0 marks a free entry.
    began: [AtomicU64; OPERATIONS_MAX],
}

impl Default for DiskActivity {
    fn default() -> DiskActivity {
        DiskActivity { zero: Instant::now(), began: Default::default() }
    }
}

impl DiskActivity {
    /// How long the oldest operation has been in progress; zero if there is none.
    pub fn longest(&self) -> Duration {
        let began = self.began.iter().map(|it| it.load(Ordering::Relaxed)).filter(|it| *it > 0);
        Duration::from_nanos(began.min().map_or(0, |began| self.now().saturating_sub(began)))
    }

    fn now(&self) -> u64 {
        (self.zero.elapsed().as_nanos() as u64).max(1)
    }

    fn during<T>(&self, operation: impl FnOnce() -> T) -> T {
        let (now, order) = (self.now(), Ordering::Relaxed);
        let slot = self.began.iter().find(|it| it.compare_exchange(0, now, order, order).is_ok());
        let outcome = operation();
        slot.inspect(|slot| slot.store(0, order));
        outcome
    }
}

/// Records the operations on files in `folder`. Others, such as snapshot writes, may legitimately take long.
pub struct MonitoredStorage {
    pub storage: Arc<dyn Storage>,
    pub folder: PathBuf,
    pub activity: Arc<DiskActivity>,
}

impl MonitoredStorage {
    fn wrap(&self, path: &Path, file: Arc<dyn StorageFile>, is_new: bool) -> Arc<dyn StorageFile> {
        if !path.starts_with(&self.folder) {
            return file;
        }
        let (activity, is_new) = (Arc::clone(&self.activity), AtomicBool::new(is_new));
        Arc::new(MonitoredFile { file, activity, is_new })
    }

    fn during<T>(&self, path: &Path, operation: impl FnOnce() -> T) -> T {
        if path.starts_with(&self.folder) { self.activity.during(operation) } else { operation() }
    }
}

impl Storage for MonitoredStorage {
    fn create_directory(&self, directory: &Path) -> io::Result<()> {
        self.storage.create_directory(directory)
    }

    fn create(&self, path: &Path, length: u64) -> io::Result<Arc<dyn StorageFile>> {
        Ok(self.wrap(path, self.storage.create(path, length)?, true))
    }

    fn create_public(&self, path: &Path, length: u64) -> io::Result<Arc<dyn StorageFile>> {
        Ok(self.wrap(path, self.storage.create_public(path, length)?, true))
    }

    fn open(&self, path: &Path, write: bool) -> io::Result<Arc<dyn StorageFile>> {
        Ok(self.wrap(path, self.storage.open(path, write)?, false))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.during(to, || self.storage.rename(from, to))
    }

    fn unlink(&self, path: &Path) -> io::Result<()> {
        self.storage.unlink(path)
    }

    fn sync_directory(&self, directory: &Path) -> io::Result<()> {
        self.during(directory, || self.storage.sync_directory(directory))
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<String>> {
        self.storage.list(directory)
    }

    fn free_bytes(&self, directory: &Path) -> Option<u64> {
        self.storage.free_bytes(directory)
    }
}

struct MonitoredFile {
    file: Arc<dyn StorageFile>,
    activity: Arc<DiskActivity>,
    /// The file has not been synced yet. Its first sync writes an entire spare segment, which nobody waits for.
    is_new: AtomicBool,
}

impl StorageFile for MonitoredFile {
    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.activity.during(|| self.file.write_at(bytes, offset))
    }

    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()> {
        self.file.read_at(bytes, offset)
    }

    fn sync_data(&self) -> io::Result<()> {
        match self.is_new.swap(false, Ordering::Relaxed) {
            true => self.file.sync_data(),
            false => self.activity.during(|| self.file.sync_data()),
        }
    }

    fn sync_first(&self, length: u64) -> io::Result<()> {
        self.activity.during(|| self.file.sync_first(length))
    }

    fn wait_for_writeback(&self, length: u64) -> io::Result<()> {
        self.file.wait_for_writeback(length)
    }

    fn length(&self) -> io::Result<u64> {
        self.file.length()
    }

    fn map(&self) -> io::Result<Map> {
        self.file.map()
    }

    fn map_mut(&self) -> io::Result<MapMut> {
        self.file.map_mut()
    }
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_operation_counts_until_it_ends() {
        let activity = DiskActivity::default();
        activity.during(|| {
            while activity.longest() < Duration::from_millis(1) {}
            activity.during(|| assert!(activity.longest() >= Duration::from_millis(1)));
            assert!(activity.longest() >= Duration::from_millis(1));
        });
        assert_eq!(activity.longest(), Duration::ZERO);
    }
}
