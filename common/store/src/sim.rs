//! A disk in memory whose power can be cut, for tests here and in other crates.
//!
//! It keeps synced data apart from data that was only written. [`SimDisk::cut`] returns the disk as it might
//! be after a power failure. Everything synced survives. Of the later writes, any subset of 512-byte sectors
//! survives, each in any of its later versions. Of the later creations, renames and unlinks, any subset
//! survives. A seed decides all of this.
//!
//! All maps of a file have one address here. So a test must not read above a published cursor while another thread
//! writes.
#![allow(unsafe_code)]

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use protocol::random::Random;

use crate::map::{Map, MapMut};
use crate::memory::Memory;
use crate::replace::Replacement;
use crate::storage::{Storage, StorageFile};

/// The unit that a disk writes atomically.
pub const SECTOR: usize = 512;

/// A disk in memory. Clones are the same disk.
#[derive(Clone, Default)]
pub struct SimDisk {
    inner: Arc<Mutex<Inner>>,
}

#[derive(Default)]
struct Inner {
    files: BTreeMap<u64, SimFile>,
    next_file: u64,
    directories: BTreeSet<PathBuf>,
    names: BTreeMap<PathBuf, u64>,
    durable_names: BTreeMap<PathBuf, u64>,
    /// Changes of names since their folder was last synced, in order.
    unsynced_names: Vec<NameChange>,
    faults: Faults,
    operations: u64,
}

#[derive(Clone, Copy, Default)]
struct Faults {
    syncs_lie: bool,
    capacity: Option<u64>,
    bytes_before_full: Option<u64>,
    syncs_before_error: Option<u64>,
    syncs_recover: bool,
    operations_before_off: Option<u64>,
}

struct SimFile {
    /// The contents that processes see.
    content: MapMut,
    length: usize,
    /// The contents on stable storage.
    synced: Vec<u8>,
    ever_synced: bool,
    /// Writes since the last sync, in order.
    unsynced: Vec<(usize, Vec<u8>)>,
}

#[derive(Clone)]
enum NameChange {
    Create(PathBuf, u64),
    Rename(PathBuf, PathBuf, u64),
    Unlink(PathBuf),
}

impl NameChange {
    fn touches(&self, directory: &Path) -> bool {
        let path = match self {
            NameChange::Create(path, _) | NameChange::Unlink(path) => path,
            NameChange::Rename(_, to, _) => to,
        };
        path.parent() == Some(directory)
    }

    fn apply(&self, names: &mut BTreeMap<PathBuf, u64>) {
        match self {
            NameChange::Create(path, file) => {
                names.insert(path.clone(), *file);
            }
            NameChange::Rename(from, to, file) => {
                if names.get(from) == Some(file) {
                    names.remove(from);
                }
                names.insert(to.clone(), *file);
            }
            NameChange::Unlink(path) => {
                names.remove(path);
            }
        }
    }
}

impl SimDisk {
    pub fn new() -> SimDisk {
        SimDisk::default()
    }

    /// Returns the disk as a shared [`Storage`].
    pub fn shared(&self) -> Arc<dyn Storage> {
        Arc::new(self.clone())
    }

    /// The disk after a power cut now. This one stays as it is, so one run can be cut many times.
    pub fn cut(&self, seed: u64) -> SimDisk {
        let inner = self.lock();
        let mut random = Random::new(seed);
        let names = inner.names_after_cut(&mut random);
        let mut files = BTreeMap::new();
        for (&id, file) in &inner.files {
            // Every file consumes a random number, so that one name more or less does not affect the others.
            let survivor = file.after_cut(&mut Random::new(random.number()));
            if names.values().any(|&named| named == id) {
                files.insert(id, survivor);
            }
        }
        let inner = Inner {
            files,
            next_file: inner.next_file,
            directories: inner.directories.clone(),
            durable_names: names.clone(),
            names,
            ..Inner::default()
        };
        SimDisk { inner: Arc::new(Mutex::new(inner)) }
    }

    /// Makes syncs return `Ok` without doing anything. A valid power-cut test must fail with this set.
    pub fn set_syncs_lie(&self, lie: bool) {
        self.lock().faults.syncs_lie = lie;
    }

    /// Limits the total size of all files. Creating more fails with `ENOSPC`.
    pub fn set_capacity(&self, bytes: Option<u64>) {
        self.lock().faults.capacity = bytes;
    }

    /// After this many more bytes, writes stop short with `ENOSPC`, until this is set again.
    pub fn fail_writes_after(&self, bytes: Option<u64>) {
        self.lock().faults.bytes_before_full = bytes;
    }

    /// After this many more syncs, each fails with `EIO`, until this is set again.
    pub fn fail_syncs_after(&self, syncs: Option<u64>) {
        let faults = &mut self.lock().faults;
        (faults.syncs_before_error, faults.syncs_recover) = (syncs, false);
    }

    /// Fails the next sync with `EIO` and lets later ones succeed, like a kernel that drops the dirty pages.
    pub fn fail_one_sync(&self) {
        let faults = &mut self.lock().faults;
        (faults.syncs_before_error, faults.syncs_recover) = (Some(0), true);
    }

    /// Turns the power off after this many more mutating operations. Later ones fail and change nothing.
    pub fn power_off_after(&self, operations: Option<u64>) {
        self.lock().faults.operations_before_off = operations;
    }

    /// The number of mutating operations so far.
    pub fn operations(&self) -> u64 {
        self.lock().operations
    }

    /// The bytes of a file as processes see them.
    pub fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        let inner = self.lock();
        let id = inner.find(path)?;
        Ok(inner.file(id)?.visible())
    }

    /// Corrupts a file directly and durably, for example by flipping bits, truncating or overwriting.
    pub fn damage(&self, path: &Path, change: impl FnOnce(&mut Vec<u8>)) -> io::Result<()> {
        let mut inner = self.lock();
        let id = inner.find(path)?;
        let mut bytes = inner.file(id)?.visible();
        change(&mut bytes);
        inner.files.insert(id, SimFile::of(bytes)?);
        Ok(())
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Cuts the power at every operation of `replace`. Panics unless the file then has its old or its new content, and the
/// new one if the call has succeeded. A second call after the cut must succeed.
pub fn check_replacement<T, E: Debug>(path: &Path, replace: impl Fn(&SimDisk) -> Result<T, E>) {
    let complete = SimDisk::new();
    replace(&complete).expect("the power is on");
    let new = complete.read(path).expect("the file is written");
    for operations in 0..=complete.operations() {
        let disk = SimDisk::new();
        Replacement::of(path).write(&disk, "old").expect("the power is on");
        disk.power_off_after(Some(operations));
        let has_succeeded = replace(&disk).is_ok();
        for seed in 0..32 {
            let after = disk.cut(seed);
            let found = after.read(path).unwrap_or_default();
            let is_valid = found == new || found == b"old" && !has_succeeded;
            assert!(is_valid, "cut after {operations} operations, seed {seed}");
            replace(&after).expect("the power is on again");
        }
    }
}

impl Inner {
    fn find(&self, path: &Path) -> io::Result<u64> {
        self.names.get(path).copied().ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn file(&self, id: u64) -> io::Result<&SimFile> {
        self.files.get(&id).ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn change_name(&mut self, change: NameChange) {
        change.apply(&mut self.names);
        self.unsynced_names.push(change);
    }

    /// Counts one mutating operation. Fails if the power is off.
    fn operate(&mut self) -> io::Result<()> {
        if !spend(&mut self.faults.operations_before_off, 1) {
            return Err(io::Error::other("the power is off"));
        }
        self.operations += 1;
        Ok(())
    }

    /// Counts one sync; `Ok(false)` when syncs lie.
    fn sync(&mut self) -> io::Result<bool> {
        self.operate()?;
        if !spend(&mut self.faults.syncs_before_error, 1) {
            if self.faults.syncs_recover {
                self.faults.syncs_before_error = None;
            }
            return Err(rustix::io::Errno::IO.into());
        }
        Ok(!self.faults.syncs_lie)
    }

    fn used(&self) -> u64 {
        let living = |id: &u64| self.names.values().any(|named| named == id);
        let living = self.files.iter().filter(|(id, _)| living(id));
        living.map(|(_, file)| file.length as u64).sum()
    }

    fn names_after_cut(&self, random: &mut Random) -> BTreeMap<PathBuf, u64> {
        let mut names = self.durable_names.clone();
        let percent = any_percent(random);
        for change in &self.unsynced_names {
            if random.chance(percent, 100) {
                change.apply(&mut names);
            }
        }
        names
    }
}

/// Takes `amount` from a budget, if there is one; false when it is exhausted.
fn spend(budget: &mut Option<u64>, amount: u64) -> bool {
    match budget {
        None => true,
        Some(left) if *left >= amount => {
            *left -= amount;
            true
        }
        Some(_) => false,
    }
}

/// Picks the percentage of unsynced data that survives: often 0 or 100, otherwise anything in between.
fn any_percent(random: &mut Random) -> u64 {
    match random.below(4) {
        0 => 0,
        1 => 100,
        _ => random.below(101),
    }
}

impl SimFile {
    fn of(bytes: Vec<u8>) -> io::Result<SimFile> {
        let content = MapMut::anonymous(bytes.len())?;
        // SAFETY: nobody else has this memory yet.
        unsafe { content.write(0, &bytes) };
        let (length, synced) = (bytes.len(), bytes);
        Ok(SimFile { content, length, synced, ever_synced: true, unsynced: Vec::new() })
    }

    fn read<R>(&self, offset: usize, length: usize, read: impl FnOnce(&[u8]) -> R) -> R {
        // SAFETY: the disk is locked, and a writer with a map stays above the cursor (see the module).
        unsafe { self.content.read(offset, length, read) }
    }

    fn visible(&self) -> Vec<u8> {
        self.read(0, self.length, <[u8]>::to_vec)
    }

    /// Appends zeros if the file is shorter. Its earlier maps no longer follow it.
    fn grow_to(&mut self, length: usize) -> io::Result<()> {
        if length > self.length {
            let mut bytes = self.visible();
            bytes.resize(length, 0);
            self.content = SimFile::of(bytes)?.content;
            self.length = length;
            self.synced.resize(length, 0);
        }
        Ok(())
    }

    fn write(&mut self, bytes: &[u8], offset: usize) {
        // SAFETY: the disk is locked, and readers on other threads stay below the cursor (see the module).
        unsafe { self.content.write(offset, bytes) };
        self.unsynced.push((offset, bytes.to_vec()));
    }

    /// Makes the first bytes durable, and no others.
    fn sync(&mut self, length: usize) {
        self.unsynced.retain_mut(|(offset, bytes)| {
            let count = length.saturating_sub(*offset).min(bytes.len());
            self.synced[*offset..*offset + count].copy_from_slice(&bytes[..count]);
            bytes.drain(..count);
            *offset += count;
            !bytes.is_empty()
        });
        self.ever_synced = true;
    }

    fn after_cut(&self, random: &mut Random) -> SimFile {
        let mut bytes = self.synced.clone();
        let percent = any_percent(random);
        for (offset, written) in &self.unsynced {
            keep_some_sectors(&mut bytes, *offset, written, percent, random);
        }
        if !self.ever_synced && random.chance(30, 100) {
            bytes.truncate(random.below(bytes.len() as u64 + 1) as usize);
        }
        SimFile::of(bytes).expect("memory for a simulated file")
    }
}

/// Copies a random subset of the sectors that `written` touches.
fn keep_some_sectors(
    bytes: &mut [u8],
    offset: usize,
    written: &[u8],
    percent: u64,
    random: &mut Random,
) {
    let end = offset + written.len();
    let mut at = offset;
    while at < end {
        let next = ((at / SECTOR + 1) * SECTOR).min(end);
        if random.chance(percent, 100) {
            bytes[at..next].copy_from_slice(&written[at - offset..next - offset]);
        }
        at = next;
    }
}

impl Storage for SimDisk {
    fn free_bytes(&self, _: &Path) -> Option<u64> {
        let inner = self.lock();
        Some(inner.faults.capacity?.saturating_sub(inner.used()))
    }

    fn create_directory(&self, directory: &Path) -> io::Result<()> {
        let mut inner = self.lock();
        inner.operate()?;
        inner.directories.extend(directory.ancestors().map(Path::to_owned));
        Ok(())
    }

    fn create(&self, path: &Path, length: u64) -> io::Result<Arc<dyn StorageFile>> {
        let mut inner = self.lock();
        inner.operate()?;
        if inner.names.contains_key(path) {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        let used = inner.used().saturating_add(length);
        if inner.faults.capacity.is_some_and(|capacity| used > capacity) {
            return Err(rustix::io::Errno::NOSPC.into());
        }
        let id = inner.next_file;
        inner.next_file += 1;
        let mut file = SimFile::of(vec![0; length as usize])?;
        file.ever_synced = false;
        inner.files.insert(id, file);
        inner.change_name(NameChange::Create(path.to_owned(), id));
        Ok(Arc::new(SimHandle { disk: self.clone(), id, write: true }))
    }

    fn open(&self, path: &Path, write: bool) -> io::Result<Arc<dyn StorageFile>> {
        let id = self.lock().find(path)?;
        Ok(Arc::new(SimHandle { disk: self.clone(), id, write }))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut inner = self.lock();
        inner.operate()?;
        let id = inner.find(from)?;
        inner.change_name(NameChange::Rename(from.to_owned(), to.to_owned(), id));
        Ok(())
    }

    fn unlink(&self, path: &Path) -> io::Result<()> {
        let mut inner = self.lock();
        inner.operate()?;
        inner.find(path)?;
        inner.change_name(NameChange::Unlink(path.to_owned()));
        Ok(())
    }

    fn sync_directory(&self, directory: &Path) -> io::Result<()> {
        let mut inner = self.lock();
        if !inner.sync()? {
            return Ok(());
        }
        let changes = std::mem::take(&mut inner.unsynced_names);
        for change in changes {
            if change.touches(directory) {
                change.apply(&mut inner.durable_names);
            } else {
                inner.unsynced_names.push(change);
            }
        }
        Ok(())
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<String>> {
        let inner = self.lock();
        if !inner.directories.contains(directory) {
            return Err(io::ErrorKind::NotFound.into());
        }
        let inside = inner.names.keys().filter(|path| path.parent() == Some(directory));
        let names = inside.filter_map(|path| path.file_name());
        Ok(names.map(|name| name.to_string_lossy().into_owned()).collect())
    }
}

struct SimHandle {
    disk: SimDisk,
    id: u64,
    write: bool,
}

impl StorageFile for SimHandle {
    fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let mut inner = self.disk.lock();
        inner.operate()?;
        if !self.write {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        let fits = match &mut inner.faults.bytes_before_full {
            None => bytes.len(),
            Some(left) => {
                let fits = bytes.len().min(usize::try_from(*left).unwrap_or(usize::MAX));
                *left -= fits as u64;
                fits
            }
        };
        let file = inner.files.get_mut(&self.id).ok_or(io::ErrorKind::NotFound)?;
        file.grow_to(offset as usize + fits)?;
        file.write(&bytes[..fits], offset as usize);
        if fits < bytes.len() { Err(rustix::io::Errno::NOSPC.into()) } else { Ok(()) }
    }

    fn read_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()> {
        let inner = self.disk.lock();
        let file = inner.file(self.id)?;
        let start = usize::try_from(offset).unwrap_or(usize::MAX);
        if start.saturating_add(bytes.len()) > file.length {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        file.read(start, bytes.len(), |found| bytes.copy_from_slice(found));
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        self.sync_first(u64::MAX)
    }

    fn sync_first(&self, length: u64) -> io::Result<()> {
        let mut inner = self.disk.lock();
        if inner.sync()? {
            inner.files.get_mut(&self.id).ok_or(io::ErrorKind::NotFound)?.sync(length as usize);
        }
        Ok(())
    }

    fn length(&self) -> io::Result<u64> {
        Ok(self.disk.lock().file(self.id)?.length as u64)
    }

    fn map(&self) -> io::Result<Map> {
        Ok(self.disk.lock().file(self.id)?.content.share())
    }

    /// What is written through the map is never synced: as on tmpfs, a cut loses it.
    fn map_mut(&self) -> io::Result<MapMut> {
        Ok(self.disk.lock().file(self.id)?.content.clone())
    }
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;

    fn disk() -> (SimDisk, PathBuf, Arc<dyn StorageFile>) {
        let disk = SimDisk::new();
        let path = PathBuf::from("/d/file");
        disk.create_directory(Path::new("/d")).unwrap();
        let file = disk.create(&path, 4096).unwrap();
        (disk, path, file)
    }

    #[test]
    fn a_cut_keeps_what_was_synced() {
        let (disk, path, file) = disk();
        file.write_at(&[1; 2000], 0).unwrap();
        file.sync_data().unwrap();
        disk.sync_directory(Path::new("/d")).unwrap();
        file.write_at(&[2; 1000], 2000).unwrap();
        for seed in 0..200 {
            let bytes = disk.cut(seed).read(&path).unwrap();
            assert_eq!(bytes[..2000], [1; 2000], "seed {seed}");
            assert!(bytes[2000..3000].iter().all(|byte| [0, 2].contains(byte)), "seed {seed}");
        }
    }

    #[test]
    fn a_cut_keeps_any_subset_of_later_sectors_and_names() {
        let (disk, path, file) = disk();
        file.write_at(&[1; 4096], 0).unwrap();
        let mut seen = BTreeSet::new();
        for seed in 0..300 {
            seen.insert(disk.cut(seed).read(&path).ok().map(|bytes| {
                let sector = |at: usize| bytes.get(at).copied();
                (sector(0), sector(1024), sector(4095))
            }));
        }
        assert!(seen.contains(&None), "the name may vanish");
        assert!(seen.contains(&Some((Some(1), Some(1), Some(1)))), "all may stay");
        assert!(seen.contains(&Some((Some(0), Some(1), Some(0)))), "a middle one may stay alone");
        assert!(seen.contains(&Some((Some(0), Some(0), Some(0)))), "none may stay");
    }

    #[test]
    fn a_lying_sync_keeps_nothing_for_sure() {
        let (disk, path, file) = disk();
        disk.set_syncs_lie(true);
        file.write_at(&[1; 512], 0).unwrap();
        file.sync_data().unwrap();
        disk.sync_directory(Path::new("/d")).unwrap();
        assert!((0..50).any(|seed| disk.cut(seed).read(&path).is_err()));
    }

    #[test]
    fn the_same_seed_cuts_the_same_way() {
        let (disk, path, file) = disk();
        file.write_at(&[7; 4096], 0).unwrap();
        for seed in 0..50 {
            let (one, two) = (disk.cut(seed).read(&path), disk.cut(seed).read(&path));
            assert_eq!(one.ok(), two.ok());
        }
    }

    #[test]
    fn faults_come_when_they_were_ordered() {
        let (disk, path, file) = disk();
        disk.fail_writes_after(Some(100));
        let error = file.write_at(&[1; 200], 0).err().unwrap();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        assert_eq!(disk.read(&path).unwrap()[99..101], [1, 0]);
        disk.fail_writes_after(None);
        disk.fail_syncs_after(Some(1));
        file.sync_data().unwrap();
        assert!(file.sync_data().is_err());
        disk.set_capacity(Some(5000));
        let error = disk.create(Path::new("/d/other"), 1000).err().unwrap();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        disk.power_off_after(Some(1));
        file.write_at(&[1; 1], 0).unwrap();
        assert!(file.write_at(&[1; 1], 0).is_err());
    }
}
