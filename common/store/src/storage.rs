//! The store's file operations. There are as few as possible, so that tests can replace the disk and simulate
//! power failures (`SimDisk`).

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::Path;
use std::sync::{Arc, OnceLock};

use memmap2::MmapRaw;
use platform::writeback;
use rustix::fs::FallocateFlags;
use rustix::io::Errno;

use crate::descriptors::with_descriptor;
use crate::error::Error;
use crate::map::{Map, MapMut};

const PRIVATE_MODE: u32 = 0o600;
const PUBLIC_MODE: u32 = 0o644;

/// A file system.
pub trait Storage: Send + Sync {
    /// Makes the folder and those above it, if missing; only the owner may enter new ones.
    fn create_directory(&self, directory: &Path) -> io::Result<()>;

    /// Creates a file of `length` zeros with all its space allocated, so that later writes within it cannot run
    /// out of space. Fails if the file exists or the disk is full. Only the owner may open it.
    fn create(&self, path: &Path, length: u64) -> io::Result<Arc<dyn StorageFile>>;

    /// As [`Storage::create`], but other users may read the file if this storage has users.
    fn create_public(&self, path: &Path, length: u64) -> io::Result<Arc<dyn StorageFile>> {
        self.create(path, length)
    }

    fn open(&self, path: &Path, write: bool) -> io::Result<Arc<dyn StorageFile>>;

    /// Renames a file, replacing any file that has the new name.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;

    fn unlink(&self, path: &Path) -> io::Result<()>;

    /// Makes creations, renames and unlinks in the folder durable.
    fn sync_directory(&self, directory: &Path) -> io::Result<()>;

    /// The names of the files in a folder, in any order.
    fn list(&self, directory: &Path) -> io::Result<Vec<String>>;

    /// The room for new files in a folder; `None` if it is unknown or unlimited.
    fn free_bytes(&self, directory: &Path) -> Option<u64> {
        rustix::fs::statvfs(directory).ok().map(|it| it.f_bavail * it.f_frsize)
    }
}

/// An open file.
pub trait StorageFile: Send + Sync {
    /// Writes all of `bytes` at `offset`; after an error any part of them may be written.
    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;

    /// Fills all of `bytes` from `offset`; an error when the file ends before.
    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()>;

    /// Makes what was written durable.
    fn sync_data(&self) -> io::Result<()>;

    /// Makes at least the first `length` bytes durable. The kernel locks the pages that it syncs, so this lets another
    /// thread append to the file without waiting.
    fn sync_first(&self, _length: u64) -> io::Result<()> {
        self.sync_data()
    }

    /// Waits until the disk has taken the first `length` bytes. That does not make them durable.
    fn wait_for_writeback(&self, _length: u64) -> io::Result<()> {
        Ok(())
    }

    fn length(&self) -> io::Result<u64>;

    /// Maps the file to read it.
    fn map(&self) -> io::Result<Map>;

    /// Maps the file to write it; for tmpfs only, since a full disk would be a SIGBUS elsewhere.
    fn map_mut(&self) -> io::Result<MapMut>;
}

/// Real files.
#[derive(Clone, Copy, Debug, Default)]
pub struct Disk;

impl Disk {
    /// Returns the disk as a shared [`Storage`].
    pub fn shared() -> Arc<dyn Storage> {
        Arc::new(Disk)
    }
}

impl Storage for Disk {
    fn create_directory(&self, directory: &Path) -> io::Result<()> {
        create_directory(directory)
    }

    fn create(&self, path: &Path, length: u64) -> io::Result<Arc<dyn StorageFile>> {
        DiskFile::create(path, length, PRIVATE_MODE)
    }

    fn create_public(&self, path: &Path, length: u64) -> io::Result<Arc<dyn StorageFile>> {
        DiskFile::create(path, length, PUBLIC_MODE)
    }

    fn open(&self, path: &Path, write: bool) -> io::Result<Arc<dyn StorageFile>> {
        let file = with_descriptor(|| OpenOptions::new().read(true).write(write).open(path))?;
        Ok(Arc::new(DiskFile::new(file)))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        fs::rename(from, to)
    }

    fn unlink(&self, path: &Path) -> io::Result<()> {
        fs::remove_file(path)
    }

    fn sync_directory(&self, directory: &Path) -> io::Result<()> {
        sync_open_directory(&with_descriptor(|| File::open(directory))?)
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in with_descriptor(|| fs::read_dir(directory))? {
            names.extend(entry?.file_name().into_string());
        }
        Ok(names)
    }
}

struct DiskFile {
    file: Arc<File>,
    /// Made for [`StorageFile::sync_first`], and never read or written.
    sync_map: OnceLock<Option<MmapRaw>>,
}

impl DiskFile {
    fn create(path: &Path, length: u64, mode: u32) -> io::Result<Arc<dyn StorageFile>> {
        let file = create_file(path, mode)?;
        if let Err(error) = allocate_space(&file, length, fallocate) {
            // The half-made file is of no use; the first error is the one that matters.
            let _ = fs::remove_file(path);
            return Err(error);
        }
        Ok(Arc::new(DiskFile::new(file)))
    }

    fn new(file: File) -> DiskFile {
        DiskFile { file: Arc::new(file), sync_map: OnceLock::new() }
    }
}

impl StorageFile for DiskFile {
    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.file.write_all_at(bytes, offset)?;
        writeback::after_write(&self.file, offset..offset + bytes.len() as u64);
        Ok(())
    }

    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()> {
        self.file.read_exact_at(bytes, offset)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.file.sync_data()
    }

    fn sync_first(&self, length: u64) -> io::Result<()> {
        // On Linux `msync` is an `fdatasync` of a range. On macOS it would leave the data in the disk's cache.
        let map = self.sync_map.get_or_init(|| MmapRaw::map_raw(&*self.file).ok());
        match map.as_ref().filter(|map| !platform::is_portable() && length <= map.len() as u64) {
            Some(map) => map.flush_range(0, length as usize),
            None => self.sync_data(),
        }
    }

    fn wait_for_writeback(&self, length: u64) -> io::Result<()> {
        writeback::wait(&self.file, length)
    }

    fn length(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn map(&self) -> io::Result<Map> {
        Map::of(&self.file)
    }

    fn map_mut(&self) -> io::Result<MapMut> {
        MapMut::of(&self.file)
    }
}

/// Opens a file that must have at least `expected` bytes, and returns it with its length.
pub(crate) fn open_at_least(
    storage: &dyn Storage,
    path: &Path,
    write: bool,
    expected: usize,
) -> Result<(Arc<dyn StorageFile>, u64), Error> {
    let file = storage.open(path, write).map_err(Error::io("open", path))?;
    let length = file.length().map_err(Error::io("look at", path))?;
    if length < expected as u64 {
        return Err(Error::Truncated { file: path.to_owned(), length, expected: expected as u64 });
    }
    Ok((file, length))
}

/// Creates an empty file that only this user can open. Fails if the file exists.
pub fn create_private_file(path: &Path) -> io::Result<File> {
    create_file(path, PRIVATE_MODE)
}

fn create_file(path: &Path, mode: u32) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.read(true).write(true).create_new(true).mode(mode);
    with_descriptor(|| options.open(path))
}

/// Makes a folder and those above it, and makes their names durable: files in a folder whose own
/// name is lost are lost with it.
pub(crate) fn create_directory(directory: &Path) -> io::Result<()> {
    let parent = match directory.parent() {
        Some(parent) if parent == Path::new("") => Path::new("."),
        Some(parent) => parent,
        None => return Ok(()),
    };
    if !parent.is_dir() {
        create_directory(parent)?;
    }
    match DirBuilder::new().mode(0o700).create(directory) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists || !directory.is_dir() => {
            return Err(error);
        }
        _ => {}
    }
    // Sync even if the folder existed: its creator may have crashed before syncing.
    match with_descriptor(|| File::open(parent)) {
        // The parent belongs to another user, who is responsible for it.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(()),
        opened => sync_open_directory(&opened?),
    }
}

/// Some file systems, such as the shared folders of virtual machines, cannot sync a folder. That is no failed write,
/// and nothing else would make its names more durable, so this goes on as PostgreSQL and SQLite do.
fn sync_open_directory(directory: &File) -> io::Result<()> {
    const UNSUPPORTED: [Errno; 3] = [Errno::INVAL, Errno::NOTSUP, Errno::OPNOTSUPP];
    let Err(error) = directory.sync_all() else { return Ok(()) };
    if Errno::from_io_error(&error).is_some_and(|errno| UNSUPPORTED.contains(&errno)) {
        return Ok(());
    }
    Err(error)
}

fn fallocate(file: &File, length: u64) -> Result<(), Errno> {
    rustix::io::retry_on_intr(|| rustix::fs::fallocate(file, FallocateFlags::empty(), 0, length))
}

/// Allocates the space of a new file, by writing zeros if the file system cannot (`EOPNOTSUPP`). The file is
/// never sparse, because a hole could cause a SIGBUS or an error in the middle of a batch.
fn allocate_space(
    file: &File,
    length: u64,
    fallocate: impl Fn(&File, u64) -> Result<(), Errno>,
) -> io::Result<()> {
    if length == 0 {
        return Ok(());
    }
    match fallocate(file, length) {
        Err(Errno::OPNOTSUPP | Errno::NOSYS) => {
            write_zeros(&DiskFile::new(file.try_clone()?), length)
        }
        other => Ok(other?),
    }
}

/// Writes `length` zeros from the start of a file.
pub(crate) fn write_zeros(file: &dyn StorageFile, length: u64) -> io::Result<()> {
    write_zeros_between(file, 0, length)
}

/// Writes zeros from one offset up to another.
pub(crate) fn write_zeros_between(file: &dyn StorageFile, from: u64, to: u64) -> io::Result<()> {
    static ZEROS: [u8; 1 << 16] = [0; 1 << 16];
    let mut at = from;
    while at < to {
        let length = (to - at).min(ZEROS.len() as u64);
        file.write_at(&ZEROS[..length as usize], at)?;
        at += length;
        // As in a snapshot: the log's syncs must not wait behind a whole spare segment.
        if at.is_multiple_of(writeback::SMALL_STEP_BYTES) {
            file.wait_for_writeback(at)?;
        }
    }
    Ok(())
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;

    #[test]
    fn a_file_system_without_fallocate_gets_zeros_and_no_holes() {
        use std::os::unix::fs::MetadataExt;
        let folder = tempfile::tempdir().unwrap();
        let file = File::create_new(folder.path().join("file")).unwrap();
        allocate_space(&file, 300_000, |_, _| Err(Errno::OPNOTSUPP)).unwrap();
        let facts = file.metadata().unwrap();
        assert_eq!(facts.len(), 300_000);
        // Some file systems count no block before they write back.
        file.sync_all().unwrap();
        assert!(file.metadata().unwrap().blocks() * 512 >= 300_000);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_folder_that_cannot_be_synced_is_no_error() {
        // Linux responds for this device as it does for such a folder.
        let unsyncable = Path::new("/dev/null");
        let error = File::open(unsyncable).unwrap().sync_all().unwrap_err();
        assert_eq!(Errno::from_io_error(&error), Some(Errno::INVAL));
        Disk.sync_directory(unsyncable).unwrap();
        assert!(Disk.sync_directory(&unsyncable.join("missing")).is_err());
    }

    #[test]
    fn a_part_of_a_file_can_be_synced_also_after_the_file_has_grown() {
        let folder = tempfile::tempdir().unwrap();
        let file = Disk.create(&folder.path().join("file"), 8_192).unwrap();
        for offset in [5_000, 50_000] {
            file.write_at(b"frame", offset).unwrap();
            file.sync_first(offset + 5).unwrap();
            let mut bytes = [0; 5];
            file.read_at(&mut bytes, offset).unwrap();
            assert_eq!(&bytes, b"frame");
        }
    }

    #[test]
    fn a_full_disk_is_an_error_of_create_and_leaves_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        assert!(Disk.create(&path, 1 << 60).is_err());
        assert!(!path.exists());
    }

    #[test]
    fn folders_are_made_with_those_above_and_may_be_there_already() {
        let folder = tempfile::tempdir().unwrap();
        let deep = folder.path().join("one/two/three");
        Disk.create_directory(&deep).unwrap();
        Disk.create_directory(&deep).unwrap();
        assert!(deep.is_dir());
        let file = folder.path().join("file");
        File::create(&file).unwrap();
        assert!(Disk.create_directory(&file).is_err());
        assert!(Disk.create_directory(&file.join("below")).is_err());
    }

    #[test]
    fn a_new_file_is_zeros_and_never_replaces_another() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        let file = Disk.create(&path, 8192).unwrap();
        let mut bytes = [1; 8192];
        file.read_at(&mut bytes, 0).unwrap();
        assert_eq!(bytes, [0; 8192]);
        let error = Disk.create(&path, 8192).err().unwrap();
        assert_eq!(error.kind(), io::ErrorKind::AlreadyExists);
    }
}
