//! The ownership of folders in shared memory, and the cleanup of those whose data folder was removed. They would
//! use memory until the machine reboots.

use std::fs;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use crate::storage::{Disk, Storage};

/// The name prefix of all our folders in shared memory.
const PREFIX: &str = "outcry-";
/// The owner file in each folder. It holds the file system id and the path of the owning data folder.
const OWNER_NAME: &str = "data";

/// With a log in memory, both folders count the starts in this file.
const STARTS_NAME: &str = "log/starts";
/// A new folder has its owner file within this time.
const OWNER_FILE_DELAY: Duration = Duration::from_secs(1);

/// An unused folder in shared memory, and its size.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leftover {
    pub folder: PathBuf,
    pub bytes: u64,
}

/// Creates a folder in shared memory, with an owner file that names the data folder.
pub(crate) fn write_owner_file(home: &Path, data: &Path) -> std::io::Result<()> {
    Disk.create_directory(home)?;
    let (disk, data) = (disk_of(data), std::path::absolute(data)?);
    let signature = [format!("{disk} ").as_bytes(), data.as_os_str().as_encoded_bytes()].concat();
    fs::write(home.join(OWNER_NAME), signature)
}

/// The data folder to which a folder in shared memory belongs.
pub fn owner_of(home: &Path) -> Option<PathBuf> {
    let signature = fs::read_to_string(home.join(OWNER_NAME)).ok()?;
    Some(signature.split_once(' ')?.1.into())
}

/// Whether the folder belongs to another data folder with the same log, of which `data` is a copy or a backup.
pub fn belongs_to_another(home: &Path, data: &Path, log_id: u128) -> bool {
    let Some(owner) = &owner_of(home) else { return false };
    let which = |folder: &Path| fs::metadata(folder).map(|it| (it.dev(), it.ino())).ok();
    let node = fs::read_to_string(owner.join("node")).unwrap_or_default();
    let has_owner = node.contains(&format!("{log_id:032x}")) && !is_outdated(owner, home);
    has_owner && which(owner) != which(data) || is_outdated(data, home)
}

/// Whether the log in memory has been started since the data folder was copied.
fn is_outdated(data: &Path, home: &Path) -> bool {
    data.join("node").exists() && starts(data) < starts(home)
}

fn starts(folder: &Path) -> u64 {
    fs::metadata(folder.join(STARTS_NAME)).map_or(0, |file| file.len())
}

/// Makes `data` the owner of the log in `home`, and all copies of `data` outdated.
pub fn claim_log(home: &Path, data: &Path) -> std::io::Result<()> {
    let count = starts(data).max(starts(home)) + 1;
    // The data folder is first, so that a crash does not make it outdated. The count is the length of the file,
    // which changes atomically and needs no space.
    for folder in [data, home] {
        Disk.create_directory(&folder.join("log"))?;
        fs::File::options()
            .append(true)
            .create(true)
            .mode(0o600)
            .open(folder.join(STARTS_NAME))?
            .set_len(count)?;
    }
    write_owner_file(home, data)
}

/// Makes a copy that has got a log of its own outdated for good.
pub fn release_log(data: &Path) {
    // A folder of an older version has no such file.
    let _ = fs::remove_file(data.join(STARTS_NAME));
}

impl Leftover {
    pub fn at(folder: PathBuf) -> Leftover {
        Leftover { bytes: size(&folder), folder }
    }

    /// Whether it may have the only copy of acknowledged commands. Its data folder could have been moved.
    pub fn has_log_of_a_crash(&self) -> bool {
        self.folder.join("log").exists() && self.folder.join("run").exists()
    }
}

/// Removes the folder if it contains only the owner file.
pub(crate) fn remove_if_empty(home: &Path) {
    let names = fs::read_dir(home).into_iter().flatten().flatten().map(|entry| entry.file_name());
    if names.into_iter().all(|name| name == OWNER_NAME) {
        // Another process may be recreating the folder right now; then it stays.
        let _ = fs::remove_file(home.join(OWNER_NAME));
        let _ = fs::remove_dir(home);
    }
}

/// Returns the folders that no data folder and no process needs.
pub fn find(shared_memory: &Path) -> Vec<Leftover> {
    let entries = fs::read_dir(shared_memory).into_iter().flatten().flatten();
    let folders = entries.filter(|entry| entry.file_type().is_ok_and(|it| it.is_dir()));
    let ours = folders.filter_map(|entry| {
        let name = entry.file_name();
        let id = name.to_str()?.strip_prefix(PREFIX)?.get(..32)?.to_owned();
        Some((entry.path(), id))
    });
    ours.filter(|(folder, id)| is_unused(folder, id))
        .map(|(folder, _)| Leftover::at(folder))
        .collect()
}

/// Removes what [`find`] has found.
pub fn remove(leftovers: &[Leftover]) -> std::io::Result<()> {
    leftovers.iter().try_for_each(|it| fs::remove_dir_all(&it.folder))
}

/// Returns the file system id of a path, or of its nearest existing ancestor.
fn disk_of(path: &Path) -> u64 {
    path.ancestors().find_map(|it| fs::metadata(it).ok()).map_or(0, |facts| facts.dev())
}

fn is_unused(folder: &Path, id: &str) -> bool {
    let signature = fs::read_to_string(folder.join(OWNER_NAME)).unwrap_or_default();
    let is_needed = match signature.split_once(' ') {
        Some((disk, data)) => {
            let data = Path::new(data);
            match fs::read_to_string(data.join("node")) {
                Ok(node) => node.contains(id) && !is_outdated(data, folder),
                // A lock without a `node` file means that a process is creating the folder. The disk may also be unmounted.
                Err(_) => data.join("lock").exists() || disk_of(data).to_string() != disk,
            }
        }
        // No owner file: made by an older version. Cursors can be recreated, but a log must be kept.
        None => folder.join("log").exists() || is_new(folder),
    };
    !is_needed && !is_in_use(folder)
}

/// Whether the folder is so new that its owner file may still be written.
fn is_new(folder: &Path) -> bool {
    let changed = fs::metadata(folder).and_then(|facts| facts.modified());
    changed.is_ok_and(|at| at.elapsed().is_ok_and(|age| age < OWNER_FILE_DELAY))
}

/// Keeps a folder `run` from being removed as a leftover until the result is dropped.
pub(crate) fn mark_in_use(run: &Path) -> Option<Arc<fs::File>> {
    fs::File::open(run).ok().filter(|it| it.lock_shared().is_ok()).map(Arc::new)
}

fn is_in_use(folder: &Path) -> bool {
    fs::File::open(folder.join("run")).is_ok_and(|run| run.try_lock().is_err())
}

fn size(folder: &Path) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .map(|entry| match entry.metadata() {
            Ok(facts) if facts.is_dir() => size(&entry.path()),
            Ok(facts) => facts.len(),
            Err(_) => 0,
        })
        .sum()
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;
    use crate::runtime::{Runtime, RuntimeOptions};

    #[test]
    fn what_belongs_to_no_folder_and_no_process_is_left_over() {
        let temp = tempfile::tempdir().unwrap();
        let (shared, data) = (temp.path().join("shm"), temp.path().join("data"));
        fs::create_dir(&shared).unwrap();
        fs::create_dir(&data).unwrap();
        let open = |log_id| {
            let mut options = RuntimeOptions::new(&data, log_id);
            options.shared_memory = shared.clone();
            Runtime::open(&options).unwrap()
        };
        fs::write(data.join("node"), format!("cluster {:032x}\n", 7)).unwrap();
        let (needed, left, used) = (open(7), open(8), open(9));
        let _cursors = used.cursors().unwrap();
        let found = find(&shared);
        assert_eq!(
            found.iter().map(|it| it.folder.as_path()).collect::<Vec<_>>(),
            [left.directory().parent().unwrap()]
        );
        assert!(found[0].bytes > 0);
        remove(&found).unwrap();
        assert_eq!(find(&shared), []);
        assert_eq!(fs::read_dir(&shared).unwrap().count(), 2);

        fs::remove_dir_all(&data).unwrap();
        assert_eq!(find(&shared).len(), 1);
        // An unmounted disk does not count as a removed data folder.
        let owner = needed.directory().with_file_name(OWNER_NAME);
        fs::write(&owner, format!("1{}", fs::read_to_string(&owner).unwrap())).unwrap();
        assert_eq!(find(&shared), []);
    }

    #[test]
    fn a_clean_end_leaves_nothing() {
        let temp = tempfile::tempdir().unwrap();
        let mut options = RuntimeOptions::new(&temp.path().join("data"), 7);
        options.shared_memory = temp.path().join("shm");
        fs::create_dir(&options.shared_memory).unwrap();
        assert!(Runtime::open(&options).unwrap().close().unwrap());
        assert_eq!(fs::read_dir(&options.shared_memory).unwrap().count(), 0);
    }
}
